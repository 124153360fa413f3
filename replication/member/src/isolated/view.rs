//! The view of packet threads: the applied state, with the journal and the restrictions of
//! isolation over it.

use super::Isolated;
use crate::journal::{Journal, Key};
use crate::unapplied_leases::UnappliedLeases;
use replication_ledger::{
    Binding, BindingKey, BindingState, Claim, ClassNumber, ClientKey, Globals, HardwareAddress,
    HostTable, JournalOffsets, KeyRange, LeaseKey, LedgerView, Line, LineCounts, MemberId,
    NameTable, Ownership, Prefix6, Reserved, Timestamp, VpnNumber,
};
use std::net::Ipv6Addr;

/// A member's view while it is isolated, or while its journal is not empty.
#[derive(Debug)]
pub(crate) struct JournalView<'a, V> {
    applied: &'a V,
    journal: &'a Journal,
    me: MemberId,
    /// Set while the member is isolated.
    isolated: Option<&'a Isolated>,
    /// Set only in a view for leasequeries.
    unapplied: Option<&'a UnappliedLeases>,
}

impl<'a, V: LedgerView> JournalView<'a, V> {
    pub(crate) fn new(
        applied: &'a V,
        journal: &'a Journal,
        me: MemberId,
        isolated: Option<&'a Isolated>,
    ) -> JournalView<'a, V> {
        JournalView { applied, journal, me, isolated, unapplied: None }
    }

    /// Makes this a view for leasequeries, which also shows these leases while they are pending.
    pub(crate) fn reporting(self, unapplied: &'a UnappliedLeases) -> JournalView<'a, V> {
        JournalView { unapplied: Some(unapplied), ..self }
    }

    fn journaled(&self, address: LeaseKey) -> Option<&Binding> {
        if self.unapplied.is_none() {
            return self.journal.shown(self.applied, self.me, address);
        }
        let record = self.journal.reported(self.applied, self.me, address);
        let Some(pending) = self.pending() else { return record };
        let is_newest = |unapplied: &&Binding| match record {
            // [AV-T4] The lease clock of the record may include an outage of the log.
            Some(_) => self.journal.recorded_at(address) < pending.recorded_at(address),
            // An entry may have the time of the one before it.
            None => self.applied.binding(address).is_none_or(|known| {
                known.cltt < unapplied.cltt || known.changed_index == unapplied.changed_index
            }),
        };
        pending.get(address).filter(is_newest).or(record)
    }

    fn pending(&self) -> Option<&'a UnappliedLeases> {
        self.unapplied.filter(|unapplied| unapplied.are_pending(self.applied))
    }

    fn unapplied_binding(&self, address: LeaseKey) -> Option<&Binding> {
        self.pending()?.get(address)
    }

    fn unapplied_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> {
        self.pending().into_iter().flat_map(move |unapplied| unapplied.bindings_from(first))
    }

    /// Addresses from `first` on that may differ from the applied state, ascending.
    fn addresses_from(&self, first: LeaseKey) -> impl Iterator<Item = LeaseKey> {
        let unapplied = self.unapplied_from(first).map(|binding| binding.address);
        union(self.journal.addresses_from(first), unapplied)
    }

    /// Those of them that had no committed binding.
    fn new_addresses(&self, first: LeaseKey) -> impl Iterator<Item = LeaseKey> {
        let unapplied = self.unapplied_from(first).filter(|binding| binding.changed_index == 0);
        union(self.journal.new_addresses(first), unapplied.map(|binding| binding.address))
    }

    /// Those of them that may have this key, unless the applied state finds them by it.
    fn addresses_by(
        &self,
        key: Key<'_>,
        first: LeaseKey,
    ) -> impl Iterator<Item = LeaseKey> + use<'a, V> {
        let unapplied = self.pending().map(|unapplied| unapplied.addresses_by(key, first));
        union(self.journal.addresses_by(key, first), unapplied.into_iter().flatten())
    }

    /// See [`MemberView::visit_journaled`](crate::MemberView::visit_journaled).
    pub(crate) fn visit_journaled(
        &self,
        first: LeaseKey,
        limit: usize,
        visit: impl FnMut(&Binding),
    ) -> Option<LeaseKey> {
        let mut addresses = self.addresses_from(first);
        let examined = addresses.by_ref().take(limit);
        examined.filter_map(|address| self.journaled(address)).for_each(visit);
        addresses.next()
    }

    /// See [`MemberView::copy_new_records`](crate::MemberView::copy_new_records).
    pub(crate) fn copy_new_records(
        &self,
        key: Option<&BindingKey>,
        first: LeaseKey,
        limit: usize,
        copies: &mut Vec<Binding>,
    ) -> Option<LeaseKey> {
        let addresses: &mut dyn Iterator<Item = LeaseKey> = match key {
            Some(key) => &mut self.indexed(key, first),
            None => &mut self.addresses_from(first),
        };
        let records = addresses.take(limit).filter_map(|address| self.journaled(address));
        let wanted = records.filter(|it| key.map_or(it.is_ipv4(), |key| key.matches(it)));
        copies.extend(wanted.filter(|it| self.has_new_keys(it)).cloned());
        addresses.next()
    }

    fn indexed(&self, key: &BindingKey, first: LeaseKey) -> impl Iterator<Item = LeaseKey> {
        let key = match key {
            BindingKey::Hardware(hardware) => Key::Hardware(hardware),
            BindingKey::ClientIdentifier(id) => Key::Client(&ClientKey::from_identifier(id)),
            BindingKey::RemoteId(id) => Key::RemoteId(id),
            BindingKey::RelayId(id) => Key::RelayId(id),
        };
        self.addresses_by(key, first)
    }

    /// True if the address has no committed binding, or one of another client or line.
    fn has_new_keys(&self, record: &Binding) -> bool {
        self.applied.binding(record.address).is_none_or(|old| {
            (&old.client, old.hardware) != (&record.client, record.hardware)
                || BindingKey::remembered_of(record).any(|key| !key.matches(old))
        })
    }

    /// Bindings that have this key now: first those that only the journal has, then the applied
    /// ones.
    fn by_key<'k>(
        &'k self,
        applied: impl Iterator<Item = &'k Binding> + 'k,
        key: Key<'k>,
    ) -> impl Iterator<Item = &'k Binding> + 'k {
        let known = applied.filter_map(move |binding| match self.journaled(binding.address) {
            Some(journaled) => Some(journaled).filter(|journaled| key.matches(journaled)),
            None => Some(binding),
        });
        let new = self.addresses_by(key, LeaseKey::FIRST).filter_map(move |address| {
            let found_already = self.applied.binding(address).is_some_and(|b| key.matches(b));
            let journaled = self.journaled(address).filter(|journaled| key.matches(journaled));
            journaled.filter(|_| !found_already)
        });
        new.chain(known)
    }
}

impl<V: LedgerView> LedgerView for JournalView<'_, V> {
    fn globals(&self) -> &Globals {
        self.isolated.map_or(self.applied.globals(), |isolated| &isolated.globals)
    }

    fn binding(&self, address: LeaseKey) -> Option<&Binding> {
        self.journaled(address).or_else(|| self.applied.binding(address))
    }

    fn journal_offsets(&self, binding: &Binding) -> Option<JournalOffsets> {
        let offsets = self.journal.offsets(binding)?;
        let is_same_promise = |logged: &&Binding| {
            [logged, binding].iter().all(|either| either.state == BindingState::Active)
                && logged.client == binding.client
        };
        let logged =
            [self.applied.binding(binding.address), self.unapplied_binding(binding.address)];
        let ends = logged.into_iter().flatten().filter(is_same_promise).map(|logged| logged.until);
        Some(JournalOffsets { logged_until: ends.max().unwrap_or(Timestamp(0)), ..offsets })
    }

    fn bindings_of_client<'a>(
        &'a self,
        client: &'a ClientKey,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.by_key(self.applied.bindings_of_client(client), Key::Client(client))
    }

    fn bindings_of_hardware<'a>(
        &'a self,
        hardware: &'a HardwareAddress,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.by_key(self.applied.bindings_of_hardware(hardware), Key::Hardware(hardware))
    }

    fn bindings_of_remote_id<'a>(
        &'a self,
        remote_id: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.by_key(self.applied.bindings_of_remote_id(remote_id), Key::RemoteId(remote_id))
    }

    fn committed_with_sub_option<'a>(
        &'a self,
        code: u8,
        value: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.applied.committed_with_sub_option(code, value)
    }

    fn bindings_of_duid<'a>(&'a self, duid: &'a [u8]) -> impl Iterator<Item = &'a Binding> + 'a {
        self.by_key(self.applied.bindings_of_duid(duid), Key::Duid(duid))
    }

    // [AV-I6] A record is found by its prefix even if the applied state cannot compute its key.
    fn binding6(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<&Binding> {
        let binding = match self.globals().spaces.key_of(vpn, prefix) {
            Some(key) => self.binding(key),
            None => self.journaled(self.journal.key_without_space(vpn, prefix)?),
        };
        binding.filter(|it| it.ipv6().is_some_and(|lease| lease.prefix == prefix))
    }

    fn bindings_around(&self, vpn: VpnNumber, address: Ipv6Addr) -> impl Iterator<Item = &Binding> {
        let spaces = &self.globals().spaces;
        let is_missing = |len: &u8| spaces.lengths().all(|known| known != *len);
        // The journal's records are the newer ones.
        let lengths =
            self.journal.lengths_without_space().filter(is_missing).chain(spaces.lengths());
        lengths.filter_map(move |len| self.binding6(vpn, Prefix6::new(address, len)))
    }

    fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>) -> LineCounts {
        self.journal.counts_of_line(self.applied.counts_of_line(vpn, line), vpn, line)
    }

    fn bindings_changed_after(
        &self,
        after: (u64, LeaseKey),
    ) -> impl Iterator<Item = &Binding> + '_ {
        // A journal record has no log index of its own. It is listed in place of the applied
        // binding, or with index 0 if there is none.
        let (index, last) = after;
        let new = (index == 0).then(|| self.new_addresses(last)).into_iter().flatten();
        let is_new =
            move |address: &LeaseKey| *address != last && self.applied.binding(*address).is_none();
        let new = new.filter(is_new).filter_map(|address| self.journaled(address));
        let applied = self.applied.bindings_changed_after(after);
        new.chain(applied.map(|binding| self.journaled(binding.address).unwrap_or(binding)))
    }

    fn change_position(&self, binding: &Binding) -> (u64, LeaseKey) {
        let applied = self.applied.binding(binding.address);
        (applied.map_or(0, |applied| applied.changed_index), binding.address)
    }

    fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> + '_ {
        let applied = self.applied.bindings_from(first).map(|binding| binding.address);
        union(applied, self.addresses_from(first)).filter_map(|address| self.binding(address))
    }

    fn held_in_class(&self, class: ClassNumber) -> u64 {
        let applied = self.applied.held_in_class(class);
        applied.saturating_add_signed(self.journal.held_in_class(class))
    }

    fn next_free(&self, owner: MemberId, range: KeyRange) -> Option<LeaseKey> {
        let free = |part| self.applied.next_free(owner, part);
        self.owned(owner, range).find_map(free)
    }

    fn free_count(&self, owner: MemberId, range: KeyRange) -> u64 {
        self.owned(owner, range).map(|part| self.applied.free_count(owner, part)).sum()
    }

    fn unassigned_count(&self, range: KeyRange) -> u64 {
        // Clients wait while this runs, so it must not read a million records [AV-J6]. The merged
        // addresses of these ranges are already assigned in the applied state.
        let allocated = self.journal.allocated_within(range);
        let assigned: u64 = allocated.map(|part| self.applied.unassigned_count(part)).sum();
        self.applied.unassigned_count(range) - assigned
    }

    fn due(&self, limit: usize) -> Vec<LeaseKey> {
        self.applied.due(limit)
    }

    fn ended(&self, limit: usize) -> Vec<LeaseKey> {
        self.applied.ended(limit)
    }

    fn names(&self) -> &NameTable {
        self.applied.names()
    }

    fn hosts(&self) -> &HostTable {
        self.applied.hosts()
    }

    fn lease_limit_seconds(&self) -> Option<u32> {
        self.isolated.map(|isolated| isolated.lease_limit_seconds)
    }

    fn may_offer(&self, claim: Claim<'_>, now: Timestamp) -> bool {
        let Some(isolated) = self.isolated else { return true };
        let taken = isolated.binding_for(self.applied, self.journal, claim);
        let taken = taken.filter(|it| it.state != BindingState::Free);
        // The caller sees a released lease of its client, so it has checked no owner or holder.
        if isolated.is_taken_back(self.applied, self.journal, claim) {
            let is_available = match taken {
                Some(it) => it.state == BindingState::Active && claim.continues(it),
                None => isolated.check_unused(self.applied, claim.address).is_ok(),
            };
            if !is_available {
                return false;
            }
        }
        let usable = |binding: &Binding| match binding.state {
            BindingState::Active => !(isolated.is_limited && binding.until <= now),
            state => !state.is_ended(),
        };
        // [AV-I2] A reservation that may fit several devices is only renewed. If it were offered,
        // its client would request it in vain until there is a quorum.
        let needs_quorum = || {
            !taken.is_some_and(|binding| claim.continues(binding))
                && Reserved::of(self.applied, claim.address)
                    .is_some_and(|it| !isolated.narrowing.fits_one_device(it, claim, self.applied))
        };
        isolated.narrowing.allows(claim, self.applied)
            && taken.is_none_or(usable)
            && !needs_quorum()
    }
}

impl<V: LedgerView> JournalView<'_, V> {
    /// Ranges that this owner may offer from. While the member is isolated, they exclude all
    /// addresses that it might not be allowed to promise.
    fn owned(&self, owner: MemberId, range: KeyRange) -> impl Iterator<Item = KeyRange> + '_ {
        let parts = self.globals().ownership.within(range);
        parts.filter(move |(_, of)| *of == Ownership::Owned(owner)).map(|(part, _)| part)
    }
}

/// Returns the addresses of two ascending lists, ascending and each once.
fn union(
    one: impl Iterator<Item = LeaseKey>,
    other: impl Iterator<Item = LeaseKey>,
) -> impl Iterator<Item = LeaseKey> {
    let (mut one, mut other) = (one.peekable(), other.peekable());
    std::iter::from_fn(move || {
        let next = one.peek().into_iter().chain(other.peek()).min().copied()?;
        one.next_if_eq(&next);
        other.next_if_eq(&next);
        Some(next)
    })
}
