//! The two traits by which a ledger is read and written, and the tests that every implementation
//! must pass.
//!
//! `apply` is written once, for every [`LedgerTable`]. [`crate::ReferenceTable`] is the simple
//! implementation for the simulation and unit tests. The fast one, for a million subscribers, is in
//! `storage`. [`contract::check`] compares the answers of both.

use crate::{
    Binding, Checksum, Claim, ClassNumber, ClientKey, ConfigRevision, Event, Globals,
    HardwareAddress, Holding, Host, HostRevision, HostTable, JournalOffsets, KeyRange, LeaseKey,
    Line, LineCounts, LogTime, MemberId, NameEntry, NameTable, Prefix6, REPLY_SECONDS, Timestamp,
    VpnNumber,
};
use std::net::Ipv6Addr;
use std::sync::Arc;

pub use crate::testing::contract;

/// A consistent state of the ledger for reading.
///
/// After a year, a client, a hardware address or a remote-id may have a hundred thousand old
/// records. The methods that list them return promises and quarantines first, then the other
/// records, the latest CLTT first. So callers can stop early. A member's journal may change this
/// order.
pub trait LedgerView {
    /// The members, settings, client buckets and owners.
    fn globals(&self) -> &Globals;

    /// The record of an address, if it was ever given out.
    fn binding(&self, address: LeaseKey) -> Option<&Binding>;

    /// For a binding from this member's journal: the member's clocks at its last transaction. The log
    /// does not know the outages of an isolated member.
    fn journal_offsets(&self, _binding: &Binding) -> Option<JournalOffsets> {
        None
    }

    /// The view from which leasequeries are answered. It may show leases that are not known to be
    /// committed, so no promise may be based on it.
    fn for_queries(&self) -> &Self {
        self
    }

    /// All records of this client, the held ones first.
    fn bindings_of_client<'a>(
        &'a self,
        client: &'a ClientKey,
    ) -> impl Iterator<Item = &'a Binding> + 'a;

    /// All records with this hardware address, the held ones first.
    fn bindings_of_hardware<'a>(
        &'a self,
        hardware: &'a HardwareAddress,
    ) -> impl Iterator<Item = &'a Binding> + 'a;

    /// All records whose stored option 82 has this Agent Remote ID, the held ones first.
    fn bindings_of_remote_id<'a>(
        &'a self,
        remote_id: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a;

    /// All committed records with this circuit ID, remote ID or subscriber ID, the held ones first.
    /// `code` is that of the sub-option. A member's journal is not searched.
    fn committed_with_sub_option<'a>(
        &'a self,
        code: u8,
        value: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a;

    /// All IPv6 records with this DUID, the held ones first.
    fn bindings_of_duid<'a>(&'a self, duid: &'a [u8]) -> impl Iterator<Item = &'a Binding> + 'a;

    /// The record of exactly this IPv6 address or delegated prefix.
    fn binding6(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<&Binding> {
        let binding = self.binding(self.globals().spaces.key_of(vpn, prefix)?)?;
        (binding.ipv6()?.prefix == prefix).then_some(binding)
    }

    /// The records whose prefixes contain this address. At most one of them is not `Free`.
    fn bindings_around(&self, vpn: VpnNumber, address: Ipv6Addr) -> impl Iterator<Item = &Binding> {
        let lengths = self.globals().spaces.lengths();
        lengths.filter_map(move |len| self.binding6(vpn, Prefix6::new(address, len)))
    }

    /// How many addresses of this VPN or IPv6 space the clients of this line have.
    fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>) -> LineCounts;

    /// Announces that the records of these keys will be read next. A large table waits for the
    /// memory at each of its indexes, and can do that for all of them at the same time.
    fn prefetch(&self, _client: &ClientKey, _hardware: &HardwareAddress, _remote: Option<&[u8]>) {}

    /// The records in order of their newest change and their address, beginning after `after`.
    fn bindings_changed_after(&self, after: (u64, LeaseKey))
    -> impl Iterator<Item = &Binding> + '_;

    /// The place of a record in that order, from which a reader continues. A journal record takes
    /// the place of the committed record that it hides, which may have changed after it was made.
    fn change_position(&self, binding: &Binding) -> (u64, LeaseKey) {
        (binding.changed_index, binding.address)
    }

    /// The records in order of address, beginning at `first`.
    fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> + '_;

    /// The records of this range, in order.
    fn bindings_in(&self, range: KeyRange) -> impl Iterator<Item = &Binding> + '_ {
        self.bindings_from(range.first_address()).take_while(move |it| range.contains(it.address))
    }

    /// The number of active promises that count towards the address limit of this class.
    fn held_in_class(&self, class: ClassNumber) -> u64;

    /// The lowest address of `range` that `owner` may give to a new client: it owns the address,
    /// and no client has it.
    fn next_free(&self, owner: MemberId, range: KeyRange) -> Option<LeaseKey>;

    /// The number of addresses of `range` that `owner` may give to new clients.
    fn free_count(&self, owner: MemberId, range: KeyRange) -> u64;

    /// The number of addresses of `range` that no client has, regardless of their owner.
    fn unassigned_count(&self, range: KeyRange) -> u64 {
        let assigned = self.bindings_in(range).filter(|binding| !self.is_free(binding.address));
        range.size() - assigned.count() as u64
    }

    /// Promises and quarantines that are over by the log's time and still without a committed end,
    /// at most `limit`.
    fn due(&self, limit: usize) -> Vec<LeaseKey>;

    /// Ended bindings whose promise is over by the log's time, oldest end first, at most `limit`. A
    /// promise that was ended early is listed only after its `until`: before that it cannot be
    /// freed, and would take the place of others.
    fn ended(&self, limit: usize) -> Vec<LeaseKey>;

    /// The same for IPv4 only.
    fn ended_ipv4(&self, limit: usize) -> Vec<LeaseKey> {
        let all = self.ended(usize::MAX).into_iter();
        all.filter(|key| !self.globals().spaces.is_ipv6(key.vpn)).take(limit).collect()
    }

    /// The DNS names of all addresses. Names of promises that a member made while isolated are
    /// missing until the promises are merged.
    fn names(&self) -> &NameTable;

    /// The clients that the operator knows.
    fn hosts(&self) -> &HostTable;

    /// The longest lease that may be promised by this view, in seconds. None if only the settings
    /// limit it.
    fn lease_limit_seconds(&self) -> Option<u32> {
        None
    }

    /// The same for the valid lifetime of an IPv6 lease [AV-S6].
    fn valid_limit_seconds(&self) -> Option<u32> {
        self.lease_limit_seconds().map(|seconds| seconds.saturating_sub(REPLY_SECONDS))
    }

    /// False if a promise of the address to this client would be refused for a reason that
    /// [`crate::may_bind`] does not check. The server then offers another address.
    fn may_offer(&self, _claim: Claim<'_>, _now: Timestamp) -> bool {
        true
    }

    /// True if an ended binding, disowned space or a lower MCLT waits until servers have settled it.
    fn awaits_settling(&self) -> bool {
        !self.ended(1).is_empty()
            || self.globals().awaits_lower_mclt()
            || self
                .globals()
                .ownership
                .iter()
                .any(|(_, ownership)| matches!(ownership, crate::Ownership::Disowned { .. }))
    }

    /// True if the address has no binding, or one in state `Free`.
    fn is_free(&self, address: LeaseKey) -> bool {
        self.binding(address).is_none_or(|b| b.state == crate::BindingState::Free)
    }
}

/// A ledger that `apply` can change. No other code changes it.
pub trait LedgerTable: LedgerView {
    /// The members, settings, client buckets and owners.
    fn globals_mut(&mut self) -> &mut Globals;

    /// Stores a record in place of the earlier one for its address.
    fn put(&mut self, binding: Binding);

    /// Changes a record in place. `change` must not alter the address, the client, its DUID or its
    /// hardware address, because indexes depend on them. Returns none if there is no record.
    fn amend<R>(&mut self, address: LeaseKey, change: impl FnOnce(&mut Binding) -> R) -> Option<R>;

    /// Stores the DNS names of an address, or removes them.
    fn set_names(&mut self, address: LeaseKey, entry: Option<NameEntry>);

    /// Stores an event. Members keep it, and the holding that has ended with it, for some days.
    fn record_event(&mut self, event: Event);

    /// Adds a holding to the history, without an event.
    fn record_holding(&mut self, holding: Holding);

    /// Stores a host in place of the earlier one with this name, or removes it.
    fn set_host(&mut self, name: &str, host: Option<Arc<Host>>);

    /// Adds a change of a host to the history. If the same log entry has changed the host before,
    /// both are one change.
    fn keep_host_revision(&mut self, revision: HostRevision);

    /// Adds a revision of the configuration to the history.
    fn keep_revision(&mut self, revision: ConfigRevision);

    /// Sets the index and the time of the newest log entry.
    fn advance(&mut self, index: u64, time: LogTime);

    /// Sets the checksum of the state after the newest log entry.
    fn set_checksum(&mut self, checksum: Checksum);
}
