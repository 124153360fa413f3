//! The view of the ledger from which a member answers packets and leasequeries.
//!
//! A member mostly answers from its applied state, and sometimes from that state with its journal
//! over it (AV-I6). [`MemberView`] is one type for both cases, so the code that decides on packets
//! does not depend on this. If the journal is empty, each call goes to the applied state. That
//! costs one branch, and no allocation.
//!
//! The caller must keep both states unchanged while the view exists.

use crate::isolated::{Isolated, JournalView};
use crate::journal::Journal;
use replication_ledger::{
    Binding, BindingKey, Claim, ClassNumber, ClientKey, Globals, HardwareAddress, HostTable,
    JournalOffsets, KeyRange, LeaseKey, LedgerView, Line, LineCounts, MemberId, NameTable, Prefix6,
    Timestamp, VpnNumber,
};
use std::net::Ipv6Addr;

/// A member's view of the ledger: its applied state, with its journal over it unless that is empty.
#[derive(Debug)]
pub struct MemberView<'a, V> {
    applied: &'a V,
    journal: Option<JournalView<'a, V>>,
    /// The view for leasequeries, if it may differ.
    for_queries: Option<Box<MemberView<'a, V>>>,
}

impl<'a, V: LedgerView> MemberView<'a, V> {
    /// Creates a view with the journal of `me` over the applied state. `isolated` restricts it
    /// while the member is isolated.
    pub fn new(
        applied: &'a V,
        journal: &'a Journal,
        me: MemberId,
        isolated: Option<&'a Isolated>,
    ) -> MemberView<'a, V> {
        let counts = isolated.is_some() || !journal.is_empty();
        let journal = counts.then(|| JournalView::new(applied, journal, me, isolated));
        MemberView { applied, journal, for_queries: None }
    }

    /// Makes leasequeries use `reported` instead of this view.
    pub(crate) fn reporting(self, reported: JournalView<'a, V>) -> MemberView<'a, V> {
        let reported =
            MemberView { journal: Some(reported), ..MemberView::of_applied(self.applied) };
        MemberView { for_queries: Some(Box::new(reported)), ..self }
    }

    /// Creates a view of the applied state, without a journal.
    pub fn of_applied(applied: &'a V) -> MemberView<'a, V> {
        MemberView { applied, journal: None, for_queries: None }
    }

    /// Visits the bindings that differ from the applied ones.
    ///
    /// One call examines at most `limit` records, merged or not, in ascending order from `first`.
    /// It returns the address at which to continue.
    pub fn visit_journaled(
        &self,
        first: LeaseKey,
        limit: usize,
        visit: impl FnMut(&Binding),
    ) -> Option<LeaseKey> {
        self.journal.as_ref()?.visit_journaled(first, limit, visit)
    }

    /// Copies the journal records with this key that the indexes of the applied state may not find
    /// [AV-I6]. Without a key, it copies all such IPv4 records.
    ///
    /// One call examines at most `limit` records, in ascending order from `first`. It returns the
    /// address at which to continue.
    pub fn copy_new_records(
        &self,
        key: Option<&BindingKey>,
        first: LeaseKey,
        limit: usize,
        copies: &mut Vec<Binding>,
    ) -> Option<LeaseKey> {
        self.for_queries().journal.as_ref()?.copy_new_records(key, first, limit, copies)
    }
}

/// Calls a method of the journal's view if there is one, and of the applied state otherwise.
macro_rules! ask {
    ($self:ident, $method:ident ( $($argument:expr),* )) => {
        match &$self.journal {
            None => $self.applied.$method($($argument),*),
            Some(journal) => journal.$method($($argument),*),
        }
    };
}

/// The same for methods that return an iterator of bindings.
macro_rules! records {
    ($self:ident, $method:ident ( $($argument:expr),* )) => {
        match &$self.journal {
            None => Records::Applied($self.applied.$method($($argument),*)),
            Some(journal) => Records::Journaled(journal.$method($($argument),*)),
        }
    };
}

impl<V: LedgerView> LedgerView for MemberView<'_, V> {
    fn globals(&self) -> &Globals {
        ask!(self, globals())
    }

    fn binding(&self, address: LeaseKey) -> Option<&Binding> {
        ask!(self, binding(address))
    }

    fn journal_offsets(&self, binding: &Binding) -> Option<JournalOffsets> {
        ask!(self, journal_offsets(binding))
    }

    fn for_queries(&self) -> &Self {
        self.for_queries.as_deref().unwrap_or(self)
    }

    fn bindings_of_client<'a>(
        &'a self,
        client: &'a ClientKey,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        records!(self, bindings_of_client(client))
    }

    fn bindings_of_hardware<'a>(
        &'a self,
        hardware: &'a HardwareAddress,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        records!(self, bindings_of_hardware(hardware))
    }

    fn bindings_of_remote_id<'a>(
        &'a self,
        remote_id: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        records!(self, bindings_of_remote_id(remote_id))
    }

    fn committed_with_sub_option<'a>(
        &'a self,
        code: u8,
        value: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        records!(self, committed_with_sub_option(code, value))
    }

    fn bindings_of_duid<'a>(&'a self, duid: &'a [u8]) -> impl Iterator<Item = &'a Binding> + 'a {
        records!(self, bindings_of_duid(duid))
    }

    fn binding6(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<&Binding> {
        ask!(self, binding6(vpn, prefix))
    }

    fn bindings_around(&self, vpn: VpnNumber, address: Ipv6Addr) -> impl Iterator<Item = &Binding> {
        records!(self, bindings_around(vpn, address))
    }

    fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>) -> LineCounts {
        ask!(self, counts_of_line(vpn, line))
    }

    fn prefetch(&self, client: &ClientKey, hardware: &HardwareAddress, remote: Option<&[u8]>) {
        ask!(self, prefetch(client, hardware, remote));
    }

    fn bindings_changed_after(
        &self,
        after: (u64, LeaseKey),
    ) -> impl Iterator<Item = &Binding> + '_ {
        records!(self, bindings_changed_after(after))
    }

    fn change_position(&self, binding: &Binding) -> (u64, LeaseKey) {
        ask!(self, change_position(binding))
    }

    fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> + '_ {
        records!(self, bindings_from(first))
    }

    fn held_in_class(&self, class: ClassNumber) -> u64 {
        ask!(self, held_in_class(class))
    }

    fn next_free(&self, owner: MemberId, range: KeyRange) -> Option<LeaseKey> {
        ask!(self, next_free(owner, range))
    }

    fn free_count(&self, owner: MemberId, range: KeyRange) -> u64 {
        ask!(self, free_count(owner, range))
    }

    fn unassigned_count(&self, range: KeyRange) -> u64 {
        ask!(self, unassigned_count(range))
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
        ask!(self, lease_limit_seconds())
    }

    fn may_offer(&self, claim: Claim<'_>, now: Timestamp) -> bool {
        ask!(self, may_offer(claim, now))
    }

    fn awaits_settling(&self) -> bool {
        ask!(self, awaits_settling())
    }

    fn is_free(&self, address: LeaseKey) -> bool {
        ask!(self, is_free(address))
    }
}

/// An iterator from one of the two views, without an allocation.
enum Records<A, J> {
    Applied(A),
    Journaled(J),
}

impl<'a, A, J> Iterator for Records<A, J>
where
    A: Iterator<Item = &'a Binding>,
    J: Iterator<Item = &'a Binding>,
{
    type Item = &'a Binding;

    #[inline]
    fn next(&mut self) -> Option<&'a Binding> {
        match self {
            Records::Applied(applied) => applied.next(),
            Records::Journaled(journaled) => journaled.next(),
        }
    }

    #[inline]
    fn size_hint(&self) -> (usize, Option<usize>) {
        match self {
            Records::Applied(applied) => applied.size_hint(),
            Records::Journaled(journaled) => journaled.size_hint(),
        }
    }
}
