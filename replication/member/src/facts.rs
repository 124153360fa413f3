//! Facts that the driver reads before every event. They are plain values, so a member cannot change
//! its surroundings.

use crate::authority::BootTime;
use crate::authority_terms::AuthorityTerms;
use replication_ledger::{KeyRange, LeaseKey, MemberId, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Everything that a member decides on at one moment, besides its own state and the ledger.
pub struct Facts<'a> {
    /// The boot clock. It includes time in suspend, and time services do not adjust it.
    pub boot: BootTime,
    /// The wall clock. It shows for how long the machine was off or paused (AV-T3), and gives a new
    /// log its first time.
    pub wall: Timestamp,
    /// The number of this turn of the driver.
    pub turn: u64,
    /// This member belongs to a cluster.
    pub has_cluster: bool,
    /// The state of Raft.
    pub raft: &'a RaftFacts,
    /// The state of the disk.
    pub disk: DiskFacts,
    /// Lists the addresses of a range that are on offer to clients, ascending.
    pub offered: &'a dyn Fn(KeyRange) -> Vec<LeaseKey>,
}

/// The state of Raft, as this member sees it.
#[derive(Clone, Debug, Default)]
pub struct RaftFacts {
    /// The term.
    pub term: u64,
    /// The member that this one follows as the leader, if there is one.
    pub leader: Option<MemberId>,
    /// This member leads.
    pub leads: bool,
    /// Index of the last entry in this member's log.
    pub last_index: u64,
    /// Index of the last entry that this member knows to be committed.
    pub committed_index: u64,
    /// A moment at which the log had the entry that the ledger has applied last.
    pub applied_arrival: Option<BootTime>,
    /// This member leads and has applied an entry of its own term.
    pub own_term_applied: bool,
    /// The newest turn of the driver that began before a heartbeat that a quorum has confirmed.
    pub confirmed_turn: Option<u64>,
    /// The voter sets of the newest membership. There are two while the membership changes.
    pub voters: Vec<BTreeSet<MemberId>>,
    /// All voter sets from the last committed membership to the end of the log.
    pub voter_sets: Vec<BTreeSet<MemberId>>,
    /// All members of the newest membership, including learners.
    pub members: BTreeSet<MemberId>,
    /// On a leader: the index up to which each member's log matches the leader's.
    pub matched: BTreeMap<MemberId, u64>,
    /// Members whose loss or removal is in the log, but not applied. Empty while this member serves
    /// with a quorum: the driver then saves the work of decoding the log's end.
    pub losses: BTreeSet<MemberId>,
    /// The terms of the configurations that are in the log, but not applied. Empty like `losses`.
    pub unapplied_terms: Vec<AuthorityTerms>,
    /// This member is writing an entry with a loss or a removal, and has not applied it yet.
    pub is_writing_loss: bool,
    /// The size of the largest entry that this leader has written and not committed, in bytes.
    pub uncommitted_bytes: usize,
    /// Number of this member's own commands whose outcome is unknown.
    pub unknown_commands: usize,
    /// How long the oldest promise to a client has been waiting for its outcome, in milliseconds.
    pub oldest_promise_millis: i64,
}

impl RaftFacts {
    /// True if this member votes in the newest membership.
    pub fn is_voter(&self, member: MemberId) -> bool {
        self.voters.iter().any(|set| set.contains(&member))
    }

    /// True if `has` holds for a majority of every voter set.
    pub fn is_quorum(&self, has: impl Fn(MemberId) -> bool) -> bool {
        let majority = |set: &BTreeSet<MemberId>| {
            set.iter().filter(|member| has(**member)).count() > set.len() / 2
        };
        !self.voters.is_empty() && self.voters.iter().all(majority)
    }

    /// Number of entries in this leader's log that the member is not known to have.
    pub fn entries_behind(&self, member: MemberId) -> u64 {
        self.last_index.saturating_sub(self.matched.get(&member).copied().unwrap_or(0))
    }
}

/// The state of this member's disk.
#[derive(Clone, Copy, Debug, Default)]
pub struct DiskFacts {
    /// Age of the oldest unfinished write, in milliseconds; 0 if there is none.
    pub oldest_write_millis: i64,
    /// The disk refused a write or a sync, or an entry could not be applied.
    pub has_failed: bool,
    /// Index of the last entry that is durable in this member's log.
    pub durable_index: u64,
    /// Number of the newest journal record; 0 if the journal is empty.
    pub journal_last: u64,
    /// Number of the newest journal record that is durable.
    pub journal_durable: u64,
    /// Number of addresses that have a record in the journal.
    pub journal_len: u64,
}
