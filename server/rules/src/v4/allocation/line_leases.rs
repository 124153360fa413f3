//! Finds the leases of a DHCPv4 client's subscriber line [AV-Q16].

use crate::context::DecisionContext;
use crate::limits::LINE_SEARCH_STEPS_MAX;
use crate::v4::request::Request;
use crate::v4::subnet_selection::{self, Link};
use replication_ledger::{
    Binding, BindingState, IdentifyBy4, LedgerView, LineMatch, Location, MemberId, Ownership,
};

type Records<'a> = Box<dyn Iterator<Item = &'a Binding> + 'a>;

/// Returns the records on this link that have the client's line, by this identifier. A record may
/// be returned more than once.
///
/// No index has a line as its key. One circuit ID may be in use on thousands of switches, and one
/// remote ID on thousands of ports. But each list contains all records of the line, so the lists are
/// read in turn until the shortest one ends.
pub(super) fn on_line<'a, V: LedgerView>(
    identify_by: IdentifyBy4,
    location: Location<'a>,
    link: Link<'a>,
    context: &DecisionContext<'a, V>,
) -> impl Iterator<Item = &'a Binding> + use<'a, V> {
    let (view, settings) = (context.view, context.settings());
    let with_sub_option = |code| -> Option<Records<'a>> {
        Some(Box::new(view.committed_with_sub_option(code, location.identifier(code)?)))
    };
    let mut lists = Vec::from_iter(identify_by.sub_option().and_then(with_sub_option));
    if !lists.is_empty() {
        lists.push(Box::new(link.subnets().flat_map(|subnet| view.bindings_in(subnet.range()))));
        if identify_by == IdentifyBy4::CircuitId {
            lists.extend(with_sub_option(Location::REMOTE_ID));
        }
    }
    let turns = (0..lists.len()).cycle().take(LINE_SEARCH_STEPS_MAX);
    turns.map_while(move |turn| lists[turn].next()).filter(move |record| {
        record.address.vpn == link.vpn
            && link.subnet_of(record.address.ip).is_some()
            && identify_by.compare(record, location, settings) == LineMatch::Same
    })
}

/// Returns the records that belong to the client's line because of `identify_by`.
pub(super) fn of_line<'a, V: LedgerView>(
    request: &Request<'a>,
    link: Link<'a>,
    context: &DecisionContext<'a, V>,
) -> Vec<&'a Binding> {
    if !context.index.has_line_addresses() || !context.mode.commits() {
        return Vec::new();
    }
    let kinds = [IdentifyBy4::CircuitId, IdentifyBy4::RemoteId, IdentifyBy4::SubscriberId];
    let is_used = |kind: &IdentifyBy4| link.subnets().any(|net| net.clients.identify_by == *kind);
    let location = request.location();
    let records = kinds.into_iter().filter(is_used);
    records
        .flat_map(|kind| on_line(kind, location, link, context))
        .filter(|record| record.compare_line(location, context.settings()) == LineMatch::Same)
        .collect()
}

/// Returns the address that the client's line had last, if that is free now.
pub(super) fn last_free<'a, V: LedgerView>(
    request: &Request<'a>,
    link: Link<'a>,
    context: &DecisionContext<'a, V>,
) -> Option<&'a Binding> {
    let last = of_line(request, link, context).into_iter().max_by_key(|record| record.cltt)?;
    (last.state == BindingState::Free).then_some(last)
}

/// Returns the server that alone can assign [`last_free`] again [AV-Q3], if it takes new clients.
pub(crate) fn owner_of_last_free<'a, V: LedgerView>(
    request: &Request<'a>,
    context: &DecisionContext<'a, V>,
) -> Option<MemberId> {
    if !context.index.has_line_addresses() {
        return None;
    }
    let address = last_free(request, subnet_selection::select(request, context)?, context)?.address;
    let globals = context.globals();
    let Ownership::Owned(owner) = globals.ownership.of(address)? else { return None };
    let has_clients = (0..=u8::MAX).any(|bucket| globals.buckets.owner(bucket) == Some(owner));
    (has_clients && !globals.gives_away(owner)).then_some(owner)
}

/// True if the record belongs to another line than the one at this location. Its client has moved,
/// and the address stays behind.
pub(crate) fn is_of_other_line<V: LedgerView>(
    record: &Binding,
    location: Location<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    context.index.has_line_addresses()
        && record.compare_line(location, context.settings()) == LineMatch::Other
}
