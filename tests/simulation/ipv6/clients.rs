//! DHCPv6 clients that go to the gates without messages.

use super::network::{LINK, duid_of, lease_of, leases_of};
use crate::clients::Asker;
use crate::leased::Leased;
use crate::oracle::HOSTS_LEN;
use crate::world::World;
use replication_ledger::{
    Bind, ClientKey, Command, Details6, Host6, IaType, IdentifyBy, Identity6, LedgerView, Prefix6,
    ReservationKey, Reserved, VpnNumber, may_promise,
};

impl World {
    /// Lets a client ask for the lease that it has, or for one that the view permits. Some ask for any
    /// lease or lifetime, and the gates must refuse the wrong ones.
    pub(crate) fn client_requests6(&mut self, me: usize, client: usize, position: usize) {
        let is_wild = !self.healed && self.draws.one_in(6);
        let (ignores_limit, start) = (self.draws.one_in(8), self.draws.below(HOSTS_LEN));
        self.nodes[me].update_journal(self.now);
        let node = &self.nodes[me];
        let (view, now) = (node.journal.view(&node.table), node.promise_time(self.now).lease);
        let limit = view.valid_limit_seconds().filter(|_| !ignores_limit);
        let valid_seconds = self.valid_seconds().min(limit.unwrap_or(u32::MAX));
        let is_usable = |lease: &Prefix6| {
            self.bind6(me, client, *lease, valid_seconds).is_some_and(|bind| {
                may_promise(&view, node.id, bind.claim()).is_ok()
                    && view.may_offer(bind.claim(), now)
            })
        };
        let held = self.held6(client, position).filter(|_| !is_wild);
        let others = leases_of(position).cycle().skip(start).take(HOSTS_LEN);
        let chosen = held.into_iter().chain(others).find(|lease| is_wild || is_usable(lease));
        if let Some(lease) = chosen {
            self.client_asks_for(me, client, lease, valid_seconds);
        }
    }

    /// Proposes exactly this promise.
    pub(super) fn client_asks_for(
        &mut self,
        me: usize,
        client: usize,
        lease: Prefix6,
        valid_seconds: u32,
    ) {
        let Some(bind) = self.bind6(me, client, lease, valid_seconds) else { return };
        if self.nodes[me].awake(self.now) && self.passes_rate(me, client, &bind) {
            let number = self.nodes[me].standing_now(self.now).0.number;
            let asker = Asker { client, requested_at: self.now, held: None };
            self.promise_now_or_late(me, number, asker, vec![Command::Bind(Box::new(bind))]);
        }
    }

    /// Returns the lease that a client believes to have.
    pub(super) fn held6(&self, client: usize, position: usize) -> Option<Prefix6> {
        self.oracle.held_by(&self.clients[client].key, position, self.now)?.ipv6()
    }

    /// Returns the promise as this member would word it. None if it has no key for the lease.
    pub(crate) fn bind6(
        &self,
        me: usize,
        client: usize,
        lease: Prefix6,
        valid_seconds: u32,
    ) -> Option<Bind> {
        let (table, hardware, duid) =
            (&self.nodes[me].table, self.clients[client].hardware, duid_of(client));
        let key = Leased::V6(lease).key(table)?;
        let identity = match table.globals().settings.ipv6.subnets.first()?.clients.identify_by {
            IdentifyBy::Duid => Identity6::Duid(&duid, 1),
            IdentifyBy::Mac => Identity6::Hardware(&hardware),
            _ => Identity6::RemoteId(&[client as u8]),
        };
        let mut details =
            Details6 { valid_seconds, ..Details6::new(VpnNumber::GLOBAL, lease, &duid, 1) };
        details.device.set_link(LINK);
        let bind = Bind::ipv6(key, ClientKey::ipv6(IaType::of(lease), identity), hardware, details);
        let mut own =
            self.clients[client].keys().into_iter().chain([ReservationKey::Duid(duid[..].into())]);
        let reservation =
            Reserved::of(table, key).and_then(|it| own.find(|key| it.has_key(Some(key))));
        Some(Bind { reservation, ..bind })
    }

    /// True if this member knows of a lease that is reserved for the client.
    pub(crate) fn has_reservation6(&self, me: usize, client: usize, position: usize) -> bool {
        leases_of(position)
            .filter_map(|lease| self.bind6(me, client, lease, 0))
            .any(|bind| bind.reservation.is_some())
    }

    /// Draws the IPv6 part of a host.
    pub(crate) fn any_host6(&mut self, position: usize) -> Box<Host6> {
        let lease = lease_of(position, self.draws.below(HOSTS_LEN));
        Box::new(match lease.is_address() {
            true => Host6 { addresses: [lease.address].into(), ..Host6::default() },
            false => Host6 { prefixes: [lease].into(), ..Host6::default() },
        })
    }
}
