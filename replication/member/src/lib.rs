//! Decides what one member of the cluster may do, and when.
//!
//! Two members must never promise one address to two clients. Each member must also serve clients
//! whenever that is safe, after any failure of its log, disk, clocks or peers.
//!
//! [`Member`] is a state machine: it takes an event and the facts of the moment, and returns
//! actions. The driver in `replication-raft` carries them out, and publishes the member's
//! [`Standing`] for packet threads. Every promise passes one of two gates: [`Proposals`] leads to
//! the log, [`JournalGate`] to the journal of an isolated member. A DHCPACK needs an [`AckPermit`].
//!
//! The rules are in `docs/develop/promises.md` and are cited as `AV-…`. The table in `phase.rs`
//! lists when a member is silent.
//!
//! This crate must not use clocks, locks, threads, disks or the network: the driver has them. So
//! the simulation in `tests/simulation` can run the same code with simulated ones.

mod ack_permit;
mod alarms;
mod arrivals;
mod authority;
mod authority_terms;
mod balance;
mod cluster_clock;
mod distance;
mod drain;
mod event;
mod facts;
mod hand_over;
mod isolated;
mod journal;
mod journal_gate;
mod knowledge;
mod knowledge_tracker;
mod late_changes;
mod leading;
mod lease_clock;
pub mod limits;
mod lookout;
mod marks;
mod member;
mod member_view;
mod merge_progress;
mod mode;
mod narrowing;
mod needs;
mod new_epoch;
mod past_with_journal;
mod phase;
mod proposals;
mod quorum;
mod repair;
mod repeat;
mod report;
mod standing;
mod state_check;
#[cfg(test)]
mod test_support;
mod unapplied_leases;

pub use ack_permit::{AckPermit, GatedOutcome};
pub use arrivals::Arrivals;
pub use authority::{
    Authority, BootTime, EchoBook, PAUSE_MAX_MILLIS, PromiseLimit, SendTime, StoredAuthority,
    VotingPosition, may_be_lost, voting_position,
};
pub use authority_terms::AuthorityTerms;
pub use balance::{
    DrainLeft, PoolRotation, drain_left, plan_buckets, plan_disowns, plan_expiry, plan_frees,
    plan_grants, plan_last_addresses, plan_stop_transfers,
};
pub use distance::{RoundTrips, transfer_millis};
pub use drain::DrainProgress;
pub use event::{Action, Event, LogEvent, Observation, ReplacedReason, Ticket};
pub use facts::{DiskFacts, Facts, RaftFacts};
pub use hand_over::{Receiver, journal_to_hand_over, needs_log_of, plan_hand_over};
pub use isolated::{Isolated, JournaledPromise};
pub use journal::{Journal, PromiseTime, plan_merges};
pub use journal_gate::{HeldOutcome, JournalGate, Recorded, Unconfirmed};
pub use knowledge::{Currency, Gaps, Knowledge};
pub use knowledge_tracker::StoredKnowledge;
pub use late_changes::LateChanges;
pub use lease_clock::{LeaseClock, StoredClock};
pub use lookout::Sign;
pub use marks::{Marking, Marks, Undecided};
pub use member::{Member, Start};
pub use member_view::MemberView;
pub use mode::{Mode, SilentReason};
pub use narrowing::Narrowing;
pub use needs::Needs;
pub use new_epoch::{NoCase, PartnerDownCase, partner_down_case, plan_assertion};
pub use past_with_journal::PastWithJournal;
pub use phase::Phase;
pub use proposals::{Content, Proposals, Proposer, Rejected};
pub use repair::Repair;
pub use repeat::{BeyondRate, RepeatFacts, beyond_rate};
pub use report::{PeerState, Peers, Report};
pub use standing::Standing;
pub use unapplied_leases::UnappliedLeases;
