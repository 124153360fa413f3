//! The ledger: the state by which members promise addresses to clients.
//!
//! Several members give out addresses from the same pools, and each of them may stop, lag or be cut
//! off. No address may be promised to two clients at once, and no promise may be forgotten. So
//! every change enters a replicated log as a [`Batch`] of [`Command`]s. Every member applies the
//! same batches in the same order with [`apply`], the only function that changes a ledger.
//!
//! A ledger has one [`Binding`] for each address that was ever given out. The [`Globals`] are the
//! members, the settings, the bucket map, and the owner of each free address ([`OwnershipMap`]).
//!
//! The rules are in `docs/develop/promises.md` and are cited as `AV-Q1` … `AV-I6`. `apply` checks
//! each command against the state at the command's own place in the log. It does not rely on checks
//! that the proposer made.
//!
//! A change of this crate must respect the following:
//!
//! - *A command may be applied twice*, because its sender did not receive the outcome and sent it
//!   again. The second time changes nothing that matters.
//! - *A command may be applied late.* If its sender has begun a new session since, promises,
//!   releases and declines are refused.
//! - *All members must compute the same.* So the crate reads no clock: time is the [`LogTime`] of
//!   the batch. It uses no random numbers, and no hash maps, because their order could differ
//!   between members.

mod apply;
mod batch;
mod binding;
mod buckets;
mod checksum;
mod classes;
mod client_rules;
mod command;
mod dns_names;
mod dns_settings;
mod event;
mod globals;
mod holding;
mod host_revisions;
mod hosts;
mod identity;
pub mod invariants;
mod leasequery_settings;
mod limited_classes;
mod line;
mod log_time;
mod merge;
mod octets;
mod ownership;
mod partner_down;
mod past;
mod pools;
mod reference_table;
mod reservations;
mod reserved;
mod reuse;
mod revisions;
mod settings;
mod short_octets;
mod stable_hash;
mod version;
pub mod view;
mod vpn;

pub use apply::{ConfigPreview, apply, may_bind};
pub use batch::{Batch, Proposal};
pub use binding::{Binding, BindingEvent, BindingState, TRANSITIONS, Transition, relay_sub_option};
pub use buckets::{BUCKETS_LEN, BucketMap, bucket_of};
pub use checksum::Checksum;
pub use classes::{
    Class, Condition, FAILS, Field, HOLDS, LeaseTimeOverrides, Part, Question, Step, Test,
};
pub use client_rules::{
    Authoritative, Boot, BootpService, ClientRules, MessageRates, PacketRules, VendorClass,
};
pub use command::{Bind, Command, ImportedLease, Outcome, Refusal};
pub use dns_names::{
    ClientDnsNames, DnsNames, DnsResult, MAYBE_IN_DNS_LEN_MAX, NameEntry, NameTable, RequestedNames,
};
pub use dns_settings::{DnsKey, DnsKeyAlgorithm, DnsSettings, DnsZone, NameRules};
pub use event::{Event, EventId, EventKind, Hook, LeaseEnd};
pub use globals::{ContactLoss, Fingerprint, Globals, MemberRecord, Role};
pub use holding::{Holding, WallClock};
pub use host_revisions::HostRevision;
pub use hosts::{Host, HostChange, HostKey, HostTable, ReplacedHost};
pub use identity::{ClientKey, HardwareAddress, MemberId, Session};
pub use leasequery_settings::{
    ActiveLeasequerySettings, AuthenticationProtocol, DraftNumbers, LeasequeryDialect,
    LeasequeryKind, LeasequerySecret, LeasequerySettings, RequestorSettings,
};
pub use limited_classes::{ClassNumber, LimitedClasses};
pub use line::{Line, LineCounts};
pub use log_time::{LogTime, Timestamp};
pub use merge::{
    CONFLICTS_LEN_MAX, CommittedBinding, Conflict, JournalKind, JournalRecord, Merge, Merged,
    RunningTime, merged_sequence,
};
pub use octets::Octets;
pub use ownership::{Ownership, OwnershipMap};
pub use partner_down::{
    Assertion, LossyRecovery, PartnerDown, lease_seconds_max, waits_for_unseen,
};
pub use past::{BindingKey, PastUnreadable, PastView};
pub use pools::{Allocation, PoolRules};
pub use reference_table::{ReferencePast, ReferenceTable};
pub use reservations::{Reservation, ReservationKey};
pub use reserved::{Reserved, reserved_in, rival_of_hosts};
pub use reuse::{authority_over, settled_by, settled_everywhere};
pub use revisions::{ConfigChange, ConfigRevision};
pub use settings::{
    AddressRange, AutoPartnerDown, LeasePart, LeaseTimes, OptionValue, Prefix, Sending, Settings,
    Subnet,
};
pub use version::{ApplyVersion, Version};
pub use view::{LedgerTable, LedgerView};
pub use vpn::{Vpn, VpnAddress, VpnNumber, VpnRange};
