//! Chooses the lease that an IA gets, or finds the reason why there is none.

use super::pools::{Pool, pools};
use super::search::{Choice, Search};
use super::window;
use crate::allocation::free_search::FreeSearch;
use crate::allocation::no_address;
use crate::allocation::offers::Offers;
use crate::limits::{PARTIAL_AFTER_SECONDS, POOLS_EXPLAINED_MAX, RANGES_EXPLAINED_MAX};
use crate::why::drop_reason::DropReason;
use crate::why::unused_reservation::UnusedReservation;
use replication_ledger::{
    BindingState, KeyRange, LedgerView, Ownership, Prefix6, Refusal, waiting_keys,
};
use server_wire::v6::MessageType;

impl<'a, V: LedgerView> Search<'_, 'a, V> {
    /// Returns the lease for this IA. The order is: its reservation, a lease or offer of its own that
    /// it names, its running lease, its former one, the one it wishes for, its offer, a new one.
    // [V-18] [V-24] Solicit and Request both come here, so they get the same lease.
    pub(in crate::v6) fn choose(&self, offers: &mut Offers) -> Result<Choice<'a>, DropReason> {
        let choice = self.reserved(offers).or_else(|| self.named_own(offers));
        let choice = choice.or_else(|| match self.ia.preferred_length() {
            Some(hint) if !self.ia.is_for_addresses() => self.nearest_to(hint, offers),
            _ => self.with_length(None, offers),
        });
        choice.ok_or_else(|| self.reason_for_nothing(offers))
    }

    /// Returns the lease that is reserved for the client, if this IA may have it now.
    pub(in crate::v6) fn reserved(&self, offers: &Offers) -> Option<Choice<'a>> {
        let usable = self.request.reserved().filter_map(|(lease, _)| self.usable(lease, offers));
        let is_unused = |it: &Choice<'_>| {
            self.context.view.binding(it.key).is_none_or(|it| it.state != BindingState::Active)
        };
        // Only the first IA takes a lease from another IA or DUID of the same machine.
        let permitted = usable.filter(|it| self.ia.is_first || self.has(it) || is_unused(it));
        let choice = permitted.min_by_key(|it| !self.has(it));
        let choice = choice.or_else(|| self.reservations().find_map(|it| self.transferred(it)));
        if choice.is_none()
            && let Some(reason) = self.unused_reservation(offers)
        {
            self.context.skips_reservation(reason);
        }
        choice
    }

    /// True if a lease was just reserved for the client, and is usable as soon as all servers have
    /// settled that [AV-Q5]. While they are in contact, it takes less than a second.
    pub(in crate::v6) fn awaits_reservation(&self) -> bool {
        let (view, globals) = (self.context.view, self.context.globals());
        self.reservations().any(|it| {
            matches!(globals.ownership.of(it.key), Some(Ownership::Disowned { last: Some(_), .. }))
                && view.is_free(it.key)
        }) && globals.servers().all(|(_, server)| server.lost.is_none())
    }

    /// Returns the client's reserved leases that fit this IA and its link.
    fn reservations(&self) -> impl Iterator<Item = Choice<'a>> {
        self.request.reserved().filter_map(|(lease, _)| self.configured(lease).ok())
    }

    /// Returns the reason why no IA of the message gets a reserved lease.
    fn unused_reservation(&self, offers: &Offers) -> Option<UnusedReservation> {
        let unused = self.reservations().find(|it| {
            let held = self.context.view.binding(it.key);
            !self.is_given_already(it.key) && !held.is_some_and(|held| self.is_of_sibling(held))
        })?;
        Some(match self.check(&unused, offers) {
            Err(DropReason::NotOnLink) => UnusedReservation::OnOtherLink,
            _ => UnusedReservation::at(unused.key, self.context),
        })
    }

    fn named_own(&self, offers: &Offers) -> Option<Choice<'a>> {
        // [AV-Q7] An offer is obsolete if the IA has meanwhile got another lease of its space.
        let is_obsolete = |offer: &Choice<'_>| {
            let own = self.own_records().filter_map(|(_, lease)| self.usable(lease, offers));
            own.filter(|it| it.key.vpn == offer.key.vpn).any(|it| self.has(&it))
        };
        self.ia.named().filter_map(|lease| self.usable(lease, offers)).find(|choice| {
            let client = offers.client_of(choice.key, self.context.now);
            client == Some(&self.ia.client) && !is_obsolete(choice) || self.has(choice)
        })
    }

    // The hinted length comes first, then shorter ones, then longer ones. That holds also for
    // a client that had another length before. Only a prefix that it names comes earlier.
    fn nearest_to(&self, hint: u8, offers: &mut Offers) -> Option<Choice<'a>> {
        let wished = self
            .ia
            .named()
            .find(|lease| lease.len != hint && self.usable(*lease, offers).is_some());
        let lengths = self
            .permitted_pools()
            .fold(0u128, |all, pool| all | 1u128.unbounded_shl(pool.length.into()));
        let order =
            wished.map(|lease| lease.len).into_iter().chain((1..=hint).rev()).chain(hint + 1..128);
        let mut existing = order.filter(|length| lengths.unbounded_shr((*length).into()) & 1 == 1);
        existing.find_map(|length| self.with_length(Some(length), offers))
    }

    /// `None` permits every length.
    fn with_length(&self, length: Option<u8>, offers: &mut Offers) -> Option<Choice<'a>> {
        let fits = move |own: u8| length.is_none_or(|length| length == own);
        let pools = self.permitted_pools().filter(move |pool| fits(pool.length));
        // Restricted pools come first. The others are left for the clients that have no such pool.
        let set_aside = pools.clone().filter(|pool| pool.rules.is_restricted());
        let mut ordered = set_aside.chain(pools.clone().filter(|pool| !pool.rules.is_restricted()));
        let mut wishes = self.ia.named().filter(|lease| fits(lease.len));
        (self.recorded(fits, offers))
            .or_else(|| wishes.find_map(|lease| self.wished(lease, offers)))
            .or_else(|| pools.clone().find_map(|pool| self.offered(pool, offers)))
            .or_else(|| ordered.find_map(|pool| self.new_lease(pool, offers)))
    }

    pub(in crate::v6) fn permitted_pools(&self) -> impl Iterator<Item = Pool<'a>> + Clone {
        pools(self.request.link, self.ia.sent.ia_type).filter(|pool| {
            self.ia.covers(pool.subnet.prefix.address) && self.check_pool(*pool).is_ok()
        })
    }

    /// Returns the IA's running lease, or else its newest one that it may still have.
    pub(in crate::v6) fn recorded(
        &self,
        fits: impl Fn(u8) -> bool,
        offers: &Offers,
    ) -> Option<Choice<'a>> {
        let records = self.own_records().filter(|(_, lease)| fits(lease.len));
        let usable =
            records.filter_map(|(binding, lease)| Some((binding, self.usable(lease, offers)?)));
        let best = usable.max_by_key(|(it, _)| (it.state == BindingState::Active, it.cltt));
        best.map(|(_, choice)| choice)
    }

    /// Returns a lease of a pool that the client names, if it may choose that one.
    pub(in crate::v6) fn wished(&self, lease: Prefix6, offers: &mut Offers) -> Option<Choice<'a>> {
        let choice = self.usable(lease, offers).filter(|choice| choice.reservation.is_none())?;
        let mut ranges = choice.pool?.keys(&self.context.globals().spaces);
        let (keys, _) = ranges.find(|(keys, _)| keys.contains(choice.key))?;
        window::permits(keys, choice.key, self.context.view, self.context.me.id, offers)
            .then_some(choice)
    }

    fn offered(&self, pool: Pool<'a>, offers: &Offers) -> Option<Choice<'a>> {
        let (spaces, client) = (&self.context.globals().spaces, &self.ia.client);
        pool.keys(spaces).find_map(|(keys, range)| {
            let key = offers
                .offered_to(keys.vpn, client, self.context.now)
                .filter(|key| keys.contains(*key))?;
            self.usable(spaces.prefix_in(key, range, spaces.draw(client))?, offers)
        })
    }

    /// Returns a free lease that this member owns.
    // [V-08] The keys follow each other, but the addresses of a large pool depend on a secret.
    fn new_lease(&self, pool: Pool<'a>, offers: &mut Offers) -> Option<Choice<'a>> {
        let (context, client) = (self.context, &self.ia.client);
        if context.globals().gives_away(context.me.id) {
            return None;
        }
        // Later, and in a renewal, the client would get a reply without this lease.
        let message = self.request.message;
        let may_wait = matches!(message.message_type, MessageType::SOLICIT | MessageType::REQUEST)
            && message.elapsed_centiseconds().is_some_and(|it| it / 100 < PARTIAL_AFTER_SECONDS);
        let spaces = &context.globals().spaces;
        let drawn = spaces.draw(client);
        pool.keys(spaces).find_map(|(keys, range)| {
            if self.is_waiting() {
                return None;
            }
            let lease_at = |key| spaces.prefix_in(key, range, drawn);
            let fits = |key, offers: &Offers| {
                !self.is_given_already(key)
                    && lease_at(key).is_some_and(|it| self.is_for_clients(it, offers))
            };
            let search = FreeSearch { context, client, fits };
            let Some(key) = window::next_free(keys, &search, offers) else {
                if may_wait {
                    search.waits_for(keys, offers);
                }
                return None;
            };
            let (prefix, subnet) = (lease_at(key)?, pool.subnet);
            Some(Choice {
                key,
                prefix,
                subnet,
                pool: Some(pool),
                reservation: None,
                is_adopted: false,
                transferred: None,
            })
        })
    }

    /// True if an IA of this type waits for a lease from an earlier pool. The halves of a split IA
    /// wait separately.
    fn is_waiting(&self) -> bool {
        let starved = self.context.findings.get().starved;
        let mut spaces =
            starved.iter().filter_map(|key| self.context.globals().spaces.get(key.vpn));
        spaces.any(|it| {
            it.has_addresses() == self.ia.is_for_addresses() && self.ia.covers(it.base.address)
        })
    }

    /// False if the other servers have only free addresses that no client gets, such as their own.
    fn others_can_give(&self, offers: &Offers) -> bool {
        let (context, globals) = (self.context, self.context.globals());
        let drawn = globals.spaces.draw(&self.ia.client);
        let pools = self.permitted_pools().flat_map(|pool| pool.keys(&globals.spaces));
        pools.take(POOLS_EXPLAINED_MAX).any(|(keys, range)| {
            let others = globals.servers().filter(|(id, _)| *id != context.me.id);
            let free = others.flat_map(|(id, _)| {
                std::iter::successors(context.view.next_free(id, keys), move |key| {
                    let rest = (key.ip < keys.last)
                        .then(|| keys.part((key.number() + 1).into(), keys.last));
                    context.view.next_free(id, rest?)
                })
            });
            let mut leases = free
                .take(RANGES_EXPLAINED_MAX)
                .filter_map(|key| globals.spaces.prefix_in(key, range, drawn));
            leases.any(|lease| self.is_for_clients(lease, offers))
        })
    }

    fn reason_for_nothing(&self, offers: &Offers) -> DropReason {
        let context = self.context;
        let keys = self.permitted_pools().flat_map(|pool| pool.keys(&context.globals().spaces));
        let keys: Vec<KeyRange> = keys.map(|(keys, _)| keys).take(POOLS_EXPLAINED_MAX).collect();
        if keys.is_empty() {
            let mut all = pools(self.request.link, self.ia.sent.ia_type);
            return (self.reservations().find_map(|choice| self.check(&choice, offers).err()))
                .or_else(|| all.find_map(|pool| self.check_pool(pool).err()))
                .unwrap_or(DropReason::Refused(Refusal::NoPool));
        }
        if self.is_waiting() {
            return DropReason::AddressesElsewhere;
        }
        let findings = context.findings.get();
        match no_address::reason_in(&keys, context, offers) {
            DropReason::AddressesElsewhere
                if self.ia.is_for_addresses() && !self.others_can_give(offers) =>
            {
                context.findings.set(findings);
                DropReason::NoAddress
            }
            DropReason::NoAddress
                if keys.iter().any(|keys| waiting_keys(context.view, *keys) > 0) =>
            {
                DropReason::PrefixesOverlap
            }
            DropReason::NoAddress if !self.ia.is_for_addresses() => DropReason::NoPrefix,
            reason => reason,
        }
    }
}
