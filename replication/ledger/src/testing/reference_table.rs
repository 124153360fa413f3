//! A simple ledger of ordered maps and full scans. It is slow, and the fast ledger of `storage` is
//! compared with it.

use crate::view::{LedgerTable, LedgerView};
use crate::{
    Binding, BindingKey, BindingState, Checksum, ClassNumber, ClientKey, ConfigRevision, Event,
    EventId, Globals, HardwareAddress, Holding, Host, HostRevision, HostTable, KeyRange, LeaseKey,
    Line, LineCounts, LogTime, MemberId, NameEntry, NameTable, Ownership, PastUnreadable, PastView,
    VpnNumber,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

/// A ledger in ordered maps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReferenceTable {
    globals: Globals,
    bindings: BTreeMap<LeaseKey, Binding>,
    names: NameTable,
    hosts: HostTable,
    /// Every event.
    pub events: Vec<(EventId, Event)>,
    /// The holdings that are in the history without an event.
    pub holdings: Vec<Holding>,
    /// Remote-IDs and Relay-IDs that a record has or ever had.
    remembered: BTreeSet<BindingKey>,
    /// The history of the configuration, by number.
    revisions: BTreeMap<u64, ConfigRevision>,
    /// The history of hosts, by name and log index.
    host_revisions: BTreeMap<(Box<str>, u64), HostRevision>,
}

/// A copy of a [`ReferenceTable`] that does not change any more.
#[derive(Clone, Debug)]
pub struct ReferencePast(ReferenceTable);

impl LedgerView for ReferenceTable {
    fn globals(&self) -> &Globals {
        &self.globals
    }

    fn binding(&self, address: LeaseKey) -> Option<&Binding> {
        self.bindings.get(&address)
    }

    fn bindings_of_client<'a>(
        &'a self,
        client: &'a ClientKey,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.newest_first(move |b| b.client == *client)
    }

    fn bindings_of_hardware<'a>(
        &'a self,
        hardware: &'a HardwareAddress,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.newest_first(move |b| b.hardware == *hardware)
    }

    fn bindings_of_remote_id<'a>(
        &'a self,
        remote_id: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.newest_first(move |b| b.relay_sub_option(2) == Some(remote_id))
    }

    fn committed_with_sub_option<'a>(
        &'a self,
        code: u8,
        value: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.newest_first(move |binding| binding.relay_sub_option(code) == Some(value))
    }

    fn bindings_of_duid<'a>(&'a self, duid: &'a [u8]) -> impl Iterator<Item = &'a Binding> + 'a {
        self.newest_first(move |b| b.ipv6().is_some_and(|lease| *lease.duid() == *duid))
    }

    fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>) -> LineCounts {
        let mut counts = LineCounts::default();
        let of_vpn = self.bindings.values().filter(|binding| binding.address.vpn == vpn);
        for binding in of_vpn.filter(|binding| binding.counted_lines().any(|each| each == line)) {
            match binding.state {
                BindingState::Declined => counts.declined += 1,
                _ => counts.active += 1,
            }
        }
        counts
    }

    fn bindings_changed_after(
        &self,
        after: (u64, LeaseKey),
    ) -> impl Iterator<Item = &Binding> + '_ {
        let mut changed: Vec<_> = self.bindings.values().collect();
        changed.sort_by_key(|b| (b.changed_index, b.address));
        changed.into_iter().filter(move |b| (b.changed_index, b.address) > after)
    }

    fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> + '_ {
        self.bindings.range(first..).map(|(_, binding)| binding)
    }

    fn held_in_class(&self, class: ClassNumber) -> u64 {
        let counts = |b: &&Binding| b.state == BindingState::Active && b.classes.contains(class);
        self.bindings.values().filter(counts).count() as u64
    }

    fn next_free(&self, owner: MemberId, range: KeyRange) -> Option<LeaseKey> {
        self.free(owner, range).next()
    }

    fn free_count(&self, owner: MemberId, range: KeyRange) -> u64 {
        // An IPv6 pool has too many keys to visit each.
        let taken = |part| self.bindings_in(part).filter(|b| b.state != BindingState::Free).count();
        let parts = self.globals.ownership.within(range);
        let owned = parts.filter(|(_, ownership)| *ownership == Ownership::Owned(owner));
        owned.map(|(part, _)| part.size() - taken(part) as u64).sum()
    }

    fn due(&self, limit: usize) -> Vec<LeaseKey> {
        let now = self.globals.log_time.at;
        let is_due = |b: &&Binding| {
            matches!(b.state, BindingState::Active | BindingState::Declined) && b.until <= now
        };
        self.bindings.values().filter(is_due).map(|b| b.address).take(limit).collect()
    }

    fn ended(&self, limit: usize) -> Vec<LeaseKey> {
        let now = self.globals.log_time.at;
        let ended = self.bindings.values().filter(|b| b.state.is_ended() && b.until <= now);
        let mut ended: Vec<_> = ended.map(|b| (b.end_index, b.address)).collect();
        ended.sort();
        ended.into_iter().map(|(_, address)| address).take(limit).collect()
    }

    fn names(&self) -> &NameTable {
        &self.names
    }

    fn hosts(&self) -> &HostTable {
        &self.hosts
    }
}

impl LedgerTable for ReferenceTable {
    fn globals_mut(&mut self) -> &mut Globals {
        &mut self.globals
    }

    fn put(&mut self, binding: Binding) {
        self.remembered.extend(BindingKey::remembered_of(&binding).filter(|_| binding.is_ipv4()));
        self.bindings.insert(binding.address, binding);
    }

    fn amend<R>(&mut self, address: LeaseKey, change: impl FnOnce(&mut Binding) -> R) -> Option<R> {
        let binding = self.bindings.get_mut(&address)?;
        let answer = change(binding);
        self.remembered.extend(BindingKey::remembered_of(binding).filter(|_| binding.is_ipv4()));
        Some(answer)
    }

    fn set_names(&mut self, address: LeaseKey, entry: Option<NameEntry>) {
        self.names.set(address, entry);
    }

    fn record_event(&mut self, event: Event) {
        let before = self.events.last().map(|(id, _)| *id);
        self.events.push((EventId::next(before, &self.globals), event));
    }

    fn record_holding(&mut self, holding: Holding) {
        self.holdings.push(holding);
    }

    fn set_checksum(&mut self, checksum: Checksum) {
        self.globals.set_checksum(checksum);
    }

    fn set_host(&mut self, name: &str, host: Option<Arc<Host>>) {
        self.hosts.set(name, host);
    }

    fn keep_host_revision(&mut self, revision: HostRevision) {
        let key = (revision.name.clone(), revision.index);
        HostRevision::join(self.host_revisions.entry(key), revision);
    }

    fn keep_revision(&mut self, revision: ConfigRevision) {
        self.revisions.insert(revision.number, revision);
    }

    fn advance(&mut self, index: u64, time: LogTime) {
        self.globals.applied_index = index;
        self.globals.log_time = time;
    }
}

impl PastView for ReferencePast {
    fn index(&self) -> u64 {
        self.0.globals.applied_index
    }

    fn binding(&self, address: LeaseKey) -> Result<Option<Binding>, PastUnreadable> {
        Ok(self.0.bindings.get(&address).cloned())
    }

    fn addresses(
        &self,
        key: &BindingKey,
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, PastUnreadable> {
        let first = after.map_or(Unbounded, Excluded);
        let found = self.0.bindings.range((first, Unbounded)).filter(|(_, b)| key.matches(b));
        Ok(found.map(|(address, _)| *address).take(limit).collect())
    }

    fn knows(&self, key: &BindingKey) -> Result<bool, PastUnreadable> {
        Ok(self.0.remembered.contains(key)
            || self.0.bindings.values().any(|b| b.is_ipv4() && key.matches(b)))
    }
}

impl ReferenceTable {
    /// Returns a copy of the present state, to be read later.
    pub fn past(&self) -> ReferencePast {
        ReferencePast(self.clone())
    }

    /// The changes of the host with this name, ascending.
    pub fn host_revisions(&self, name: &str) -> impl DoubleEndedIterator<Item = &HostRevision> {
        let at = |index| (Box::<str>::from(name), index);
        self.host_revisions.range(at(0)..=at(u64::MAX)).map(|(_, known)| known)
    }

    /// All revisions of the configuration, ascending.
    pub fn revisions(&self) -> impl DoubleEndedIterator<Item = &ConfigRevision> {
        self.revisions.values()
    }

    /// Remote-IDs and Relay-IDs that a record has or ever had, ascending.
    pub fn remembered(&self) -> impl Iterator<Item = &BindingKey> {
        self.remembered.iter()
    }

    /// Adds keys that another table remembered. They do not follow from its present bindings.
    pub fn remember(&mut self, keys: impl IntoIterator<Item = BindingKey>) {
        self.remembered.extend(keys);
    }

    /// The records that match: promises and quarantines first, then the latest CLTT.
    fn newest_first(
        &self,
        matches: impl Fn(&Binding) -> bool,
    ) -> impl Iterator<Item = &Binding> + '_ {
        let mut found: Vec<_> = self.bindings.values().filter(|binding| matches(binding)).collect();
        found.sort_by_key(|binding| (!binding.is_held(), Reverse(binding.cltt)));
        found.into_iter()
    }

    fn free(&self, owner: MemberId, range: KeyRange) -> impl Iterator<Item = LeaseKey> + '_ {
        self.globals
            .ownership
            .within(range)
            .filter(move |(_, ownership)| *ownership == Ownership::Owned(owner))
            .flat_map(|(part, _)| {
                (u32::from(part.first)..=u32::from(part.last)).map(move |ip| part.at(ip.into()))
            })
            .filter(|address| self.is_free(*address))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_plain_table_keeps_its_own_contract() {
        crate::view::contract::check(super::ReferenceTable::default(), 1);
    }
}
