//! Leases, globals, commands and journal records as format 5 stored them.

use super::Frozen;
use super::frozen::{frozen_enums, frozen_structs};
use super::settings::{AddressRange, ReservationKey, Settings};
use replication_ledger::{
    self as today, BindingKey, BindingState, ClientKey, DnsResult, LimitedClasses, MemberId,
    Octets, Ownership, OwnershipMap, RequestedNames, Session, Timestamp, VpnAddress, VpnNumber,
};
use serde::Deserialize;
use std::net::Ipv4Addr;

/// The time of a log entry: the wall clocks of the members in contact.
#[derive(Clone, Copy, Default, Deserialize)]
pub(in crate::format::v5) struct Stamp {
    /// The slowest clock, which decided when something ended.
    pub(in crate::format::v5) earliest: Timestamp,
    /// The fastest clock, from which a lease counted.
    pub(in crate::format::v5) latest: Timestamp,
}

/// The log position of an image or a backup.
#[derive(Default, Deserialize)]
pub(in crate::format::v5) struct Head {
    _index: u64,
    _index_of_last_batch: u64,
    pub(in crate::format::v5) stamp: Stamp,
    /// The encoded id of the last applied entry.
    pub(in crate::format::v5) position: Option<Vec<u8>>,
    /// The encoded Raft membership.
    pub(in crate::format::v5) membership: Option<Vec<u8>>,
}

/// The fields with an underscore are also in [`Head`], stored apart, or void in a new epoch.
#[derive(Deserialize)]
pub(in crate::format::v5) struct Globals {
    _applied_index: u64,
    _stamp: Stamp,
    epoch: u64,
    members: Vec<(MemberId, MemberRecord)>,
    _buckets: Vec<MemberId>,
    _settings: Settings,
    holders: Vec<(VpnRange, Holder)>,
    conflicts: u64,
    conflict_events: Vec<Conflict>,
    assertion: Option<Assertion>,
    _draining: Vec<MemberId>,
    _version: u8,
    vpns: Vec<(VpnNumber, Octets)>,
}

impl Frozen for Globals {
    type Today = today::Globals;

    fn today(self) -> today::Globals {
        let mut ownership = OwnershipMap::default();
        for (range, holder) in self.holders.today() {
            ownership.set(range, Some(holder));
        }
        today::Globals {
            epoch: self.epoch,
            members: self.members.today().into_iter().collect(),
            ownership,
            conflicts: self.conflicts,
            conflict_events: self.conflict_events.today().into(),
            assertion: self.assertion.today(),
            vpns: self.vpns.into_iter().collect(),
            ..Default::default()
        }
    }
}

#[derive(Deserialize)]
enum Holder {
    Owned(MemberId),
    Disowned { last: Option<MemberId>, index: u64 },
    Reserved,
}

impl Frozen for Holder {
    type Today = Ownership;

    fn today(self) -> Ownership {
        match self {
            Holder::Owned(owner) => Ownership::Owned(owner),
            Holder::Disowned { last, index } => Ownership::Disowned { last, index },
            Holder::Reserved => Ownership::Reserved,
        }
    }
}

#[derive(Deserialize)]
pub(in crate::format::v5) struct VpnRange(VpnNumber, AddressRange);

impl Frozen for VpnRange {
    type Today = today::VpnRange;

    fn today(self) -> today::VpnRange {
        self.1.0.within(self.0)
    }
}

#[derive(Clone, Copy, Deserialize)]
pub(in crate::format::v5) struct HardwareAddress {
    htype: u8,
    hlen: u8,
    chaddr: [u8; 16],
}

impl Frozen for HardwareAddress {
    type Today = today::HardwareAddress;

    fn today(self) -> today::HardwareAddress {
        let octets = self.chaddr.get(..usize::from(self.hlen)).unwrap_or(&self.chaddr);
        today::HardwareAddress::new(self.htype, octets)
    }
}

frozen_structs! {
    MemberRecord {
        name: String,
        role: Role,
        server_identifier: Option<Ipv4Addr>,
        session: Session,
        settled_index: u64,
        lost: Option<ContactLoss>,
        removed: bool,
        merged_sequence: u64,
    } with { key: None };
    ContactLoss { at: Timestamp, index: u64 };
    // No member of format 5 can hand leases over to a later format, so no entry counts as known.
    Assertion {
        at: Timestamp,
        index: u64,
        survivor: MemberId,
        lossy: Option<LossyRecovery>,
        wait_until: Timestamp,
    } with { ipv6_wait_until: Timestamp(0), known_index: 0, lacks_entries: false };
    PartnerDown {
        epoch: u64,
        survivor: MemberId,
        set_aside: Vec<VpnRange>,
        ended: Vec<VpnAddress>,
        lossy: Option<LossyRecovery>,
    } with { known_index: 0 };
    LossyRecovery { lease_seconds_max: u32, authority_over: bool };
    Conflict {
        at: Timestamp,
        index: u64,
        address: VpnAddress,
        member: MemberId,
        session: Session,
        sequence: u64,
        client: ClientKey,
        hardware: HardwareAddress,
        until: Timestamp,
        cltt: PastMillis,
        committed: Option<CommittedBinding>,
    } with { ipv6: None, is_of_transfer: false };
    CommittedBinding {
        client: ClientKey,
        hardware: HardwareAddress,
        state: BindingState,
        until: Timestamp,
        promised_by: MemberId,
    };
    // The replay sets `held_since`, see `Ledger::load`.
    Binding {
        address: VpnAddress,
        state: BindingState,
        client: ClientKey,
        hardware: HardwareAddress,
        state_since: PastMillis,
        until: Timestamp,
        cltt: PastMillis,
        end_index: u64,
        changed_index: u64,
        promised_by: MemberId,
        giaddr: Ipv4Addr,
        details: Details,
        classes: LimitedClasses,
    } with { held_since: Default::default() };
    Bind {
        address: VpnAddress,
        client: ClientKey,
        hardware: HardwareAddress,
        lease_seconds: u32,
        reservation: Option<ReservationKey>,
        giaddr: Ipv4Addr,
        details: Details,
        classes: LimitedClasses,
        names: RequestedNames,
    } with { is_renewal: false };
}

/// Options 82, 12 and 60.
#[derive(Deserialize)]
pub(in crate::format::v5) struct Details(Octets, Octets, Octets);

impl Frozen for Details {
    type Today = today::Details;

    fn today(self) -> today::Details {
        let Details(relay_agent_information, host_name, vendor_class_identifier) = self;
        today::Details::ipv4(&relay_agent_information, &host_name, &vendor_class_identifier)
    }
}

frozen_enums! {
    Role { Server, Witness }
}

/// The content of a log entry.
#[derive(Deserialize)]
pub(in crate::format::v5) struct Batch {
    pub(in crate::format::v5) stamp: Stamp,
    pub(in crate::format::v5) proposals: Vec<Proposal>,
}

#[derive(Deserialize)]
pub(in crate::format::v5) struct Proposal {
    pub(in crate::format::v5) member: MemberId,
    pub(in crate::format::v5) session: Session,
    _sequence: u64,
    pub(in crate::format::v5) commands: Vec<Command>,
}

#[derive(Deserialize)]
pub(in crate::format::v5) enum Command {
    Bind(Box<Bind>),
    Release { address: VpnAddress, client: ClientKey, base_index: u64 },
    Decline { address: VpnAddress, client: ClientKey, base_index: u64, quarantine_seconds: u32 },
    Reset { address: VpnAddress },
    Expire { addresses: Vec<VpnAddress> },
    Free { addresses: Vec<VpnAddress> },
    Disown { range: VpnRange },
    Grant { range: VpnRange, owner: Option<MemberId> },
    Enroll { member: MemberId, name: String, role: Role, server_identifier: Option<Ipv4Addr> },
    Remove { member: MemberId },
    ContactLost { member: MemberId },
    ContactRestored { member: MemberId, session: Session },
    Settle { indexes: Vec<(MemberId, u64)> },
    SetBuckets { _buckets: Vec<MemberId> },
    Configure { replaces_revision: u64, settings: Box<Settings> },
    Merge(Box<JournalRecord>),
    AssertPartnerDown(Box<PartnerDown>),
    Drain { _member: MemberId, _draining: bool },
    RaiseVersion { _version: u8 },
    RecordDnsResult { address: VpnAddress, serial: u64, result: DnsResult, again_seconds: u32 },
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(in crate::format::v5) enum JournalKind {
    Promise,
    Release,
    Decline,
}

/// One promise, release or decline of an isolated member. Its times are of the member's wall clock.
#[derive(Deserialize)]
pub(in crate::format::v5) struct JournalRecord {
    pub(in crate::format::v5) member: MemberId,
    pub(in crate::format::v5) session: Session,
    /// The number of the record: from 1 on, without gaps.
    pub(in crate::format::v5) sequence: u64,
    pub(in crate::format::v5) kind: JournalKind,
    pub(in crate::format::v5) address: VpnAddress,
    pub(in crate::format::v5) client: ClientKey,
    pub(in crate::format::v5) hardware: HardwareAddress,
    pub(in crate::format::v5) until: Timestamp,
    pub(in crate::format::v5) cltt: Timestamp,
    /// `changed_index` of the binding that the member knew, or 0.
    pub(in crate::format::v5) base_index: u64,
    /// True if a later record ends this promise. It is set for the merge, and not in the journal.
    pub(in crate::format::v5) given_up: bool,
    pub(in crate::format::v5) reservation: Option<ReservationKey>,
    pub(in crate::format::v5) giaddr: Ipv4Addr,
    pub(in crate::format::v5) details: Details,
    pub(in crate::format::v5) classes: LimitedClasses,
    pub(in crate::format::v5) names: RequestedNames,
}

/// Decodes a Remote-ID or Relay-ID that a lease had: the code of its sub-option, and its value.
pub(in crate::format::v5) fn identifier(bytes: &[u8]) -> Option<BindingKey> {
    match bytes.split_first()? {
        (2, value) => Some(BindingKey::RemoteId(value.into())),
        (12, value) => Some(BindingKey::RelayId(value.into())),
        _ => None,
    }
}

/// A past time, which this format stored like a deadline.
#[derive(serde::Deserialize)]
struct PastMillis(Timestamp);

impl Frozen for PastMillis {
    type Today = replication_ledger::PastTime;

    fn today(self) -> Self::Today {
        replication_ledger::PastTime::at(self.0)
    }
}
