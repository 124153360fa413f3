//! Chooses the address that a client is offered.

use crate::allocation::free_search::{FreeSearch, is_available};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::records::recent;
use crate::v4::allocation::pools::{Pool, permitted};
use crate::v4::allocation::{admission, infrastructure, line_leases};
use crate::v4::identity;
use crate::v4::parsed_message::RelayOptions;
use crate::v4::request::Request;
use crate::v4::subnet_selection::Link;
use crate::why::unused_reservation::UnusedReservation;
use replication_ledger::may_bind;
use replication_ledger::{
    Allocation, Binding, BindingState, Claim, LedgerView, Reserved, Subnet, VpnAddress, VpnRange,
};
use std::net::Ipv4Addr;

/// The number of free addresses that are compared to find the one that was unused for longest. They
/// follow the address that was given last, so they were given before all others.
const CANDIDATES_LEN_MAX: usize = 32;

/// An address that this member may offer to the client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Choice<'a> {
    pub(crate) address: VpnAddress,
    pub(crate) subnet: &'a Subnet,
    /// The reservation that gives it to the client.
    pub(crate) reservation: Option<Reserved<'a>>,
}

/// Returns the address for this client. `None` if there is none.
// [H-32] A reservation comes first, because the administrator made it. Then comes the order of RFC
// 2131 section 4.3.1.
pub(crate) fn choose<'a, V: LedgerView>(
    request: &Request<'a>,
    link: Link<'a>,
    context: &DecisionContext<'a, V>,
    offers: &mut Offers,
) -> Option<Choice<'a>> {
    let search = Search { request, link, relay: &request.relay, context };
    search
        .reserved(offers)
        .or_else(|| search.bound(offers, |state| state == BindingState::Active))
        .or_else(|| search.last_of_line(offers))
        .or_else(|| search.bound(offers, |state| state != BindingState::Active))
        .or_else(|| search.offered(offers))
        .or_else(|| search.usable(request.message.requested_ip_address()?, offers))
        .or_else(|| search.new_address(offers))
}

/// Returns the address on this link that the client has and may keep.
// [H-30] A client has one address on a link. Otherwise it could request all addresses of the pool,
// one by one.
pub(crate) fn held<'a, V: LedgerView>(
    request: &Request<'a>,
    link: Link<'a>,
    context: &DecisionContext<'a, V>,
    offers: &Offers,
) -> Option<VpnAddress> {
    let search = Search { request, link, relay: &request.relay, context };
    let held = search.bound(offers, |state| state == BindingState::Active)?;
    Some(held.address)
}

/// Returns the address that is reserved for the client, if it may have it now.
pub(crate) fn reserved<'a, V: LedgerView>(
    request: &Request<'a>,
    link: Link<'a>,
    relay: &RelayOptions<'a>,
    context: &DecisionContext<'a, V>,
    offers: &Offers,
) -> Option<Choice<'a>> {
    Search { request, link, relay, context }.reserved(offers)
}

/// Returns the reservation of this address if it is for this client. A reservation of the network
/// or broadcast address is for no client.
pub(crate) fn reservation_at<'a>(
    request: &Request<'a>,
    subnet: &'a Subnet,
    address: Ipv4Addr,
    relay: &RelayOptions<'_>,
) -> Option<Reserved<'a>> {
    let is_assignable = || subnet.prefix.host_range().contains(address);
    let reservation = subnet.reservation_of(address);
    if let Some(reservation) = reservation {
        let is_meant = identity::is_meant(reservation, request, relay);
        return (is_meant && is_assignable()).then_some(Reserved::Reservation(reservation));
    }
    let host = request.host.filter(|host| host.addresses.contains(&address))?;
    (host.counts_in(subnet) && is_assignable()).then_some(Reserved::Host(host))
}

/// Returns the addresses of the client's reservations on this link, and all those of its host.
pub(super) fn reserved_addresses<'a, 'r, V: LedgerView>(
    request: &'r Request<'a>,
    link: Link<'a>,
    relay: &'r RelayOptions<'a>,
    context: &DecisionContext<'a, V>,
) -> impl Iterator<Item = Ipv4Addr> {
    let reservations =
        context.index.reservations(context.settings(), link.positions, request, relay);
    let of_host = request.host.map_or(&[][..], |host| &host.addresses);
    reservations.map(|reservation| reservation.address).chain(of_host.iter().copied())
}

/// Returns the address if the configuration permits it for this client on this link.
pub(super) fn configured<'a>(
    ip: Ipv4Addr,
    request: &Request<'a>,
    link: Link<'a>,
    relay: &RelayOptions<'_>,
) -> Option<Choice<'a>> {
    let subnet = link.subnet_of(ip)?;
    let reservation = reservation_at(request, subnet, ip, relay);
    let rules = subnet.pool_rules_of(ip);
    let address = subnet.at(ip);
    if reservation.is_none()
        && !(admission::serves(subnet, request) && request.inputs.may_use(rules))
    {
        return None;
    }
    Some(Choice { address, subnet, reservation })
}

struct Search<'s, 'a, V> {
    request: &'s Request<'a>,
    link: Link<'a>,
    /// The option 82 of the message, or the stored one if the client sends without its relay agent.
    relay: &'s RelayOptions<'a>,
    context: &'s DecisionContext<'a, V>,
}

impl<'a, V: LedgerView> Search<'_, 'a, V> {
    fn reserved(&self, offers: &Offers) -> Option<Choice<'a>> {
        let (request, context) = (self.request, self.context);
        let mut unusable = None;
        for ip in reserved_addresses(request, self.link, self.relay, context) {
            if let Some(choice) = self.usable(ip, offers) {
                return Some(choice);
            }
            let choice = configured(ip, request, self.link, self.relay);
            unusable = unusable.or(choice.filter(|it| it.reservation.is_some()));
        }
        context.skips_reservation(UnusedReservation::at(unusable?.address, context));
        None
    }

    /// Returns the address of the client's newest record in one of these states, if the client may
    /// still have it.
    fn bound(&self, offers: &Offers, wanted: impl Fn(BindingState) -> bool) -> Option<Choice<'a>> {
        let records = recent(self.context.view.bindings_of_client(&self.request.client));
        let usable = records
            // In another VPN, another client may have the same identifier.
            .filter(|binding: &&Binding| {
                binding.address.vpn == self.link.vpn && wanted(binding.state)
            })
            .filter_map(|binding| Some((binding.cltt, self.usable(binding.address.ip, offers)?)));
        usable.max_by_key(|(cltt, _)| *cltt).map(|(_, choice)| choice)
    }

    /// Returns the free address that the client's line had last [AV-Q16].
    fn last_of_line(&self, offers: &Offers) -> Option<Choice<'a>> {
        let last = line_leases::last_free(self.request, self.link, self.context)?;
        self.usable(last.address.ip, offers)
    }

    fn offered(&self, offers: &Offers) -> Option<Choice<'a>> {
        let offered = offers.offered_to(self.link.vpn, &self.request.client, self.context.now)?;
        self.usable(offered.ip, offers)
    }

    /// Returns the address if it is on the client's link, not offered to another client, and the
    /// ledger would let this member promise it.
    fn usable(&self, ip: Ipv4Addr, offers: &Offers) -> Option<Choice<'a>> {
        let DecisionContext { view, me, now, .. } = *self.context;
        let request = self.request;
        let Choice { address, subnet, reservation } =
            configured(ip, request, self.link, self.relay)?;
        let key = reservation.and_then(|r| r.key_of(&request.client, &request.hardware));
        may_bind(view, me.id, address, &request.client, key).ok()?;
        if !view.may_offer(Claim::ipv4(address, &request.client, None), now) {
            return None;
        }
        let stays_behind = |record: &Binding| {
            record.client == request.client
                && line_leases::is_of_other_line(record, request.location(), self.context)
        };
        if reservation.is_none()
            && self.context.index.has_line_addresses()
            && view.binding(address).is_some_and(stays_behind)
        {
            return None;
        }
        let is_unfit = offers.was_declined(address, &request.client, now)
            || reservation.is_none() && infrastructure::has(address, request, self.context);
        // A lease that runs stays with its client, or the client would get a second one.
        if is_unfit && view.binding(address).is_none_or(|it| it.state != BindingState::Active) {
            return None;
        }
        is_available(address, &request.client, self.context, offers).then_some(Choice {
            address,
            subnet,
            reservation,
        })
    }

    fn serves(&self, subnet: &Subnet) -> bool {
        admission::serves(subnet, self.request)
    }

    /// Returns a free address that this member owns.
    fn new_address(&self, offers: &mut Offers) -> Option<Choice<'a>> {
        if self.context.globals().gives_away(self.context.me.id) {
            return None;
        }
        let subnets = self.link.subnets().filter(|subnet| self.serves(subnet));
        let pools = permitted(subnets, |rules| self.request.inputs.may_use(rules));
        for Pool { subnet, range, allocation } in pools {
            if let Some(address) = self.unheld(range, allocation, offers) {
                return Some(Choice { address, subnet, reservation: None });
            }
            if self.free_search().waits_for(range, offers) {
                return None;
            }
        }
        None
    }

    fn free_search(&self) -> FreeSearch<'_, 'a, V, impl Fn(VpnAddress, &Offers) -> bool> {
        let (request, context) = (self.request, self.context);
        let fits = move |address, _: &Offers| !infrastructure::has(address, request, context);
        FreeSearch { context, client: &request.client, fits }
    }

    /// Returns a free address of the pool that is not offered to any client.
    fn unheld(
        &self,
        pool: VpnRange,
        allocation: Allocation,
        offers: &mut Offers,
    ) -> Option<VpnAddress> {
        let free = self.free_search();
        // [AV-W5]
        if self.context.globals().resumed_now().is_some()
            && let Some(address) = free.least_likely_used(pool, offers)
        {
            return Some(address);
        }
        let (first, addresses) = (pool.first, pool.addresses());
        let cursor = pool.first_address();
        let after_last = || Some(offers.cursor(cursor)).filter(|next| addresses.contains(*next));
        let address = match allocation {
            Allocation::Sequential => free.free_from(pool, first, offers).next(),
            Allocation::Random => {
                // A pool has fewer than 2^32 addresses, so the number fits.
                let drawn = (offers.draw() % pool.size()) as u32;
                return free.free_from(pool, (u32::from(first) + drawn).into(), offers).next();
            }
            Allocation::Rotating => {
                free.free_from(pool, after_last().unwrap_or(first), offers).next()
            }
            Allocation::LeastRecentlyUsed => {
                let candidates = free.free_from(pool, after_last().unwrap_or(first), offers);
                // An address without a record was never used, so it counts as free for longest.
                let free_since = |address: &VpnAddress| {
                    self.context.view.binding(*address).map(|binding| binding.state_since)
                };
                candidates.take(CANDIDATES_LEN_MAX).min_by_key(free_since)
            }
        }?;
        let next = u32::from(address.ip).wrapping_add(1).into();
        offers.set_cursor(cursor, if addresses.contains(next) { next } else { first });
        Some(address)
    }
}
