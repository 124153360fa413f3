//! The journal records of isolated members, and the commands that merge them into the log.
//!
//! The promises of an isolated member are only in its own journal. When it has a quorum again, all
//! members must apply each of them exactly once, even after crashes. No promise may be dropped
//! without a trace.
//!
//! A [`JournalRecord`] is the newest promise, release or decline of one holding by one member.
//! Records have ascending numbers. Each is sent as a [`Merge`], which also contains the number that
//! was sent before it. `apply` accepts a merge if the number before it is merged and its own is
//! not. So a late copy can neither be merged twice nor skip a record.
//!
//! The times of a record count by its member's *running time*: the milliseconds for which that
//! machine has run, over all its boots. A merge contains the running time at which it is sent. From
//! that, `apply` computes how long the promise still lasts.
//!
//! A *promise* is compared with the committed binding:
//!
//! - If both have the same client, the later end counts.
//! - If the address is free and the member could promise it, the binding becomes active.
//! - If another client has the address, its binding stands. A merged promise that still runs is
//!   then a conflict: it is counted, kept and shown.
//!
//! A *release* or a *decline* ends only the promise for which it was made. The binding must not
//! have changed since the member applied it.
//!
//! This module writes nothing to the disk. The member syncs its journal before the reply leaves
//! (AV-I5).

use crate::{
    Binding, BindingState, ClientKey, Details, Details6, Globals, HardwareAddress, LeaseKey,
    LimitedClasses, MemberId, RequestedNames, ReservationKey, Session, Timestamp, Version,
};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;

/// The kind of a journal record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalKind {
    /// The address was promised to the client until `until`.
    Promise,
    /// The client gave the address up.
    Release,
    /// The client found the address in use. No client may get it before `until`.
    Decline,
}

/// Milliseconds for which one member's machine has run, over all its boots. Running times of two
/// members cannot be compared.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct RunningTime(pub u64);

impl RunningTime {
    /// A moment that never comes: the end of an infinite promise.
    pub const NEVER: RunningTime = RunningTime(u64::MAX);

    /// The moment `millis` later, or earlier if `millis` is negative. [`RunningTime::NEVER`] does
    /// not change.
    pub fn plus_millis(self, millis: i64) -> RunningTime {
        match self {
            RunningTime::NEVER => RunningTime::NEVER,
            RunningTime(at) => RunningTime(at.saturating_add_signed(millis)),
        }
    }

    /// Milliseconds from `earlier` to this moment, negative if `earlier` is later.
    pub fn millis_since(self, earlier: RunningTime) -> i64 {
        i64::try_from(i128::from(self.0) - i128::from(earlier.0)).unwrap_or(i64::MAX)
    }
}

/// The newest promise, release or decline of one address by an isolated member. A replaced member
/// also hands over the promises of its log as such records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalRecord {
    /// The member that made the record.
    pub member: MemberId,
    /// The session in which the member was isolated or replaced.
    pub session: Session,
    /// The number of the record in the member's journal. Numbers begin at 1, ascend, and are never
    /// used twice.
    pub sequence: u64,
    /// The kind of the record.
    pub kind: JournalKind,
    /// The address.
    pub address: LeaseKey,
    /// The client.
    pub client: ClientKey,
    /// The client's hardware address.
    pub hardware: HardwareAddress,
    /// The end of the promise or of the quarantine. For a release, the moment at which it came.
    pub until: RunningTime,
    /// The client-last-transaction-time: when the client's last message came.
    pub cltt: RunningTime,
    /// The moment since which the client has had the address.
    pub since: RunningTime,
    /// The milliseconds for which the member's machine had been off, over all its boots, when the
    /// promise that ends at `until` was made.
    pub off_millis: u64,
    /// The further time off before the last transaction, if that made a shorter promise. Versions
    /// before 9 do not store it.
    pub later_off_millis: u64,
    /// [`Binding::changed_index`] of the address in the member's ledger, 0 if it had no binding.
    /// Changes of the address up to this log index are older than this record.
    pub base_index: u64,
    /// The reservation that gave the client this address, if one did.
    pub reservation: Option<ReservationKey>,
    /// The giaddr, 0.0.0.0 if there was none.
    pub giaddr: Ipv4Addr,
    /// The client's options. For IPv6, also the prefix.
    pub details: Details,
    /// The classes with an address limit that the promise counts towards.
    pub classes: LimitedClasses,
    /// The names that DNS should have after the merge.
    pub names: RequestedNames,
    /// The first transaction of this holding that the journal has had. Version 6 does not store it.
    pub first: Option<FirstTransaction>,
}

impl JournalRecord {
    /// The milliseconds for which the machine had been off at the last transaction.
    pub fn off_millis_at_cltt(&self) -> u64 {
        self.off_millis.saturating_add(self.later_off_millis)
    }
}

/// The moment at which a journal got its first record of a holding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FirstTransaction {
    /// The running time.
    pub at: RunningTime,
    /// [`JournalRecord::off_millis`] at that moment.
    pub off_millis: u64,
    /// False if the client has only renewed or rebound from that moment on, true if it has also
    /// requested the lease anew. Versions before 9 do not store it.
    pub has_restarted: Option<bool>,
}

/// A journal record as it is sent into the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Merge {
    /// The journal record.
    pub record: JournalRecord,
    /// The number of the record that was sent before this one, or of the newest merged one if this
    /// is the first.
    pub follows: u64,
    /// The member's running time when it sent the record.
    pub sent_at: RunningTime,
    /// True if the promise is over when the time counts for which the member's machine was off. It
    /// then causes no conflict with another client. If no other client has the address, its own
    /// client keeps it.
    pub is_over: bool,
    /// [`JournalRecord::off_millis`] when the record was sent. Version 6 does not store it.
    #[serde(skip)]
    pub off_millis: u64,
    /// The cluster's wall time when the record was sent. Versions before 9 do not store it.
    #[serde(skip)]
    pub sent_wall: Option<Timestamp>,
}

/// The result of a merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Merged {
    /// The client has the address, until the later of both ends.
    Active,
    /// The binding has ended or is in quarantine, as the record requires.
    Ended,
    /// The record makes and ends no promise, because it is over or was overtaken by a newer change.
    History,
    /// The record was merged before.
    Known,
    /// Another client or another server has the address. The committed state stands, and the
    /// conflict is kept.
    Conflict,
}

impl Merged {
    /// The lower-case name used in metrics, events and JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Merged::Active => "active",
            Merged::Ended => "ended",
            Merged::History => "history",
            Merged::Known => "known",
            Merged::Conflict => "conflict",
        }
    }
}

/// The record of one address that was promised to two clients. This can only follow a false
/// statement of an operator, a broken clock, or a transfer between two running clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// The moment at which the conflict was found, by the log's time.
    pub at: Timestamp,
    /// The log index at which it was found.
    pub index: u64,
    /// The address.
    pub address: LeaseKey,
    /// The member that made the rejected promise.
    pub member: MemberId,
    /// The session in which the member made it.
    pub session: Session,
    /// The number of its journal record; 0 if the conflict was not found by a merge.
    pub sequence: u64,
    /// The client of the rejected promise.
    pub client: ClientKey,
    /// That client's hardware address.
    pub hardware: HardwareAddress,
    /// The end of the rejected promise, by the log's time.
    pub until: Timestamp,
    /// The client-last-transaction-time of the rejected promise, by the log's time.
    pub cltt: crate::PastTime,
    /// The committed binding, which remains. None if the address never had one.
    pub committed: Option<CommittedBinding>,
    /// The rejected IPv6 lease. `address` is then only its key.
    pub ipv6: Option<Box<Details6>>,
    /// True if the client is an identity that a transfer has displaced [AV-Q13].
    pub is_of_transfer: bool,
}

impl Conflict {
    /// The version from which conflicts stay open, and transfers can cause them.
    pub const OPEN_SINCE: Version = Version(9);
}

/// The committed binding that a merge found in a conflict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommittedBinding {
    /// The client of the binding.
    pub client: ClientKey,
    /// That client's hardware address.
    pub hardware: HardwareAddress,
    /// The state of the binding.
    pub state: BindingState,
    /// The end of the promise or of the quarantine.
    pub until: Timestamp,
    /// The member that made the promise.
    pub promised_by: MemberId,
}

impl CommittedBinding {
    pub(crate) fn from_binding(binding: &Binding) -> CommittedBinding {
        CommittedBinding {
            client: binding.client.clone(),
            hardware: binding.hardware,
            state: binding.state,
            until: binding.until,
            promised_by: binding.promised_by,
        }
    }
}

/// The number of conflicts that are kept. [`Globals::conflicts`] counts all of them.
pub const CONFLICTS_LEN_MAX: usize = 256;

/// The number of a member's newest journal record that is merged in this state. The member may
/// delete its journal up to this number once it has applied this state and has the merge on its own
/// disk. Otherwise a power loss could destroy both.
// [AV-I5] The journal is kept until its own member has applied the merge and has it on disk.
pub fn merged_sequence(globals: &Globals, member: MemberId) -> u64 {
    globals.members.get(&member).map_or(0, |member| member.merged_sequence)
}
