//! Routers that change their client identifier, DUID or IAID, among clones and forgers. The oracle
//! knows each by its true MAC address.

use crate::ipv6::{ADDRESSES, PREFIXES};
use crate::leased::{Leased, device};
use crate::oracle::{VPNS_LEN, vpn_of};
use crate::packets::{CIRCUIT_ID, Sent};
use crate::world::{World, trace};
use replication_ledger::{
    BindingState, ClientKey, Command, Conflict, IdentifyBy, LedgerView, ReservationKey, Settings,
};

/// The DUID that all routers of one model share. No client has this number.
const CLONED_DUID: usize = 100;
const FIRST_IAID: u32 = 1;

/// The identifiers in a client's messages, each as the number of a client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Identity {
    pub(crate) duid: usize,
    pub(crate) iaid: u32,
    pub(crate) mac: usize,
    pub(crate) line: usize,
    /// The number of its IPv6 link.
    pub(crate) link: u8,
}

impl Identity {
    pub(crate) fn of(client: usize) -> Identity {
        Identity { duid: client, iaid: FIRST_IAID, mac: client, line: client, link: 0 }
    }

    /// Returns option 61, which a client sends after its first reset.
    pub(crate) fn client_identifier(self, client: usize) -> Option<Vec<u8>> {
        (self.iaid != FIRST_IAID)
            .then(|| [&[0][..], &self.iaid.to_be_bytes(), &[client as u8]].concat())
    }
}

/// A scripted run that needs both families and DHCP messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeviceStory {
    /// Routers get new identities at the majority, while an isolated server renews the old ones.
    IdentitiesChangeWhileAway,
    /// The same in DHCPv4.
    ClientIdsChangeWhileAway,
    /// Routers forge the MAC address of another one, or share its line.
    DevicesAreImitated,
    /// The same in DHCPv4.
    Ipv4DevicesAreImitated,
    /// Two running routers share a MAC address and a line. The displaced one renews its prefix.
    MacIsShared,
    /// The same in DHCPv4.
    Ipv4MacIsShared,
    /// A host with a reserved prefix moves to another link, and its clones ask on a third one.
    HostChangesLink,
    /// All routers are behind one modem, whose MAC address has a reservation.
    ModemIsShared,
}

impl DeviceStory {
    pub(crate) const ALL: [DeviceStory; 8] = [
        DeviceStory::IdentitiesChangeWhileAway,
        DeviceStory::ClientIdsChangeWhileAway,
        DeviceStory::DevicesAreImitated,
        DeviceStory::Ipv4DevicesAreImitated,
        DeviceStory::MacIsShared,
        DeviceStory::Ipv4MacIsShared,
        DeviceStory::HostChangesLink,
        DeviceStory::ModemIsShared,
    ];
}

/// Gives each MAC address and IPv6 line one lease of a type, and all reservations to the first line.
fn tighten(settings: &mut Settings) {
    for subnet in &mut settings.subnets {
        let rules = &mut subnet.clients;
        (rules.addresses_per_mac_max, rules.has_default_mac_limit) = (1, false);
        subnet
            .reservations
            .iter_mut()
            .for_each(|it| it.key = ReservationKey::CircuitId([0][..].into()));
    }
    for subnet in &mut settings.ipv6.subnets {
        let rules = &mut subnet.clients;
        (rules.addresses_per_line_max, rules.prefixes_per_line_max) = (Some(1), Some(1));
        (rules.addresses_per_mac_max, rules.prefixes_per_mac_max) = (Some(1), Some(1));
        subnet
            .reservations
            .iter_mut()
            .for_each(|it| it.key = ReservationKey::RemoteId([0][..].into()));
    }
}

impl World {
    /// Returns `None` if the present members do not fit the story.
    pub(crate) fn play_device_story(&mut self, story: DeviceStory) -> Option<()> {
        use DeviceStory::*;
        self.packets.as_ref()?;
        if matches!(story, ClientIdsChangeWhileAway | Ipv4DevicesAreImitated | Ipv4MacIsShared) {
            self.busy_vpn = self.draws.below(VPNS_LEN);
        }
        match story {
            IdentitiesChangeWhileAway | ClientIdsChangeWhileAway => {
                self.identities_change_while_away()
            }
            DevicesAreImitated => self.devices_are_imitated(&[PREFIXES, ADDRESSES]),
            Ipv4DevicesAreImitated => self.devices_are_imitated(&[self.busy_vpn]),
            MacIsShared => self.mac_is_shared(PREFIXES),
            Ipv4MacIsShared => self.mac_is_shared(self.busy_vpn),
            HostChangesLink => self.host_changes_link(),
            ModemIsShared => self.modem_is_shared(),
        }
    }

    // proves [AV-Q13]
    /// An isolated server renews leases that the majority transfers.
    fn identities_change_while_away(&mut self) -> Option<()> {
        let (away, _) = self.outvotable_follower()?;
        let me = self.server_besides(away)?;
        self.with_settings(me, tighten, |world| {
            world.all_renew(me);
            world.cut_off(away);
            (0..3).for_each(|_| world.quiet_second());
            for client in 0..world.clients.len() {
                world.client_requests_in(away, client, world.busy_vpn);
                world.quiet_second();
                world.reset_router(me, client);
                if world.draws.one_in(4) {
                    world.client_gives_up(me, client, false);
                }
            }
            world.serve_clients(away, 3);
            world.mend_all();
            world.serve_clients(me, 10);
        })
    }

    // proves [AV-Q13]
    /// Routers ask with the MAC address of another one, or from its line.
    fn devices_are_imitated(&mut self, positions: &[usize]) -> Option<()> {
        let me = self.any_server()?;
        self.with_settings(me, tighten, |world| {
            world.all_renew(me);
            // These ask for one lease at a time, and have no reservation.
            for client in (1..world.clients.len()).step_by(2) {
                let victim = world.draws.below(world.clients.len());
                world.reset_router(me, victim);
                for &position in positions {
                    world.imitate(me, client, victim, position);
                }
            }
        })
    }

    // proves [AV-Q13] [AV-W4]
    /// The displaced identity renews at the majority, or only at an isolated server.
    fn mac_is_shared(&mut self, position: usize) -> Option<()> {
        let away = self.outvotable_follower().map(|(away, _)| away);
        let away = away.filter(|_| self.draws.one_in(2));
        let me = match away {
            Some(away) => self.server_besides(away)?,
            None => self.any_server()?,
        };
        (self.nodes[me].table.globals().version >= Conflict::OPEN_SINCE).then_some(())?;
        self.with_settings(me, tighten, |world| {
            // These ask for one lease at a time, and have no reservation.
            let client = 1 + 2 * world.draws.below(world.clients.len() / 2);
            world.share_lease(me, away, client, position);
            world.mend_all();
            // The oracle knows one router, which must not renew the leases of two identities.
            world.reset_router(me, client);
        })
    }

    /// Returns `None` if earlier faults keep the client from getting or transferring a lease.
    fn share_lease(
        &mut self,
        me: usize,
        away: Option<usize>,
        client: usize,
        position: usize,
    ) -> Option<()> {
        let (first, second) = (self.clients[client].identity, self.new_identity(client));
        self.client_starts(me, client, position);
        self.quiet_second();
        let lease = self.oracle.held_by(&self.clients[client].key, position, self.now)?;
        let (key, displaced) = (lease.key(&self.nodes[me].table)?, self.holder(me, lease)?);
        if let Some(away) = away {
            self.holder(away, lease).filter(|known| *known == displaced)?;
            self.cut_off(away);
            self.others_elect(away);
            (0..3).for_each(|_| self.quiet_second());
        }
        self.clients[client].identity = second;
        self.client_starts(me, client, position);
        (0..3).for_each(|_| self.quiet_second());
        let holder = self.holder(me, lease).filter(|holder| *holder != displaced)?;

        let (conflicts, promises) =
            (self.nodes[me].table.globals().conflicts, self.oracle.promises);
        self.clients[client].identity = first;
        // An isolated server answers a DHCPv6 client only after it has waited.
        for _ in 0..6 {
            self.renew_lease(away.unwrap_or(me), client, position, lease);
            self.quiet_second();
        }
        self.clients[client].identity = second;
        if let Some(away) = away {
            (self.oracle.promises > promises).then_some(())?;
            self.mend_all();
            self.await_merge(me, away)?;
        }
        self.holder(me, lease)?;
        let globals = self.nodes[me].table.globals();
        trace!(self, "the displaced identity has renewed {lease}; isolated server: {away:?}");
        let is_shown = globals.conflicts == conflicts + 1
            && globals.conflict_events.back().is_some_and(|shown| shown.client == displaced);
        if !is_shown {
            self.fail(format!("member {me} does not show one conflict at {lease}"));
        }

        self.clients[client].identity = first;
        self.client_starts(me, client, position);
        self.clients[client].identity = second;
        self.quiet_second();
        if self.nodes[me].table.globals().has_open_conflict(key)
            && self.holder(me, lease)? != holder
        {
            self.fail(format!("{lease} is transferred in spite of its conflict"));
        }
        Some(())
    }

    /// Returns the client that has this lease in the member's ledger.
    fn holder(&self, me: usize, lease: Leased) -> Option<ClientKey> {
        let binding = lease.binding(&self.nodes[me].table)?;
        (binding.state == BindingState::Active).then(|| binding.client.clone())
    }

    fn renew_lease(&mut self, me: usize, client: usize, position: usize, lease: Leased) {
        let number = self.nodes[me].standing.number;
        match lease {
            Leased::V4(key) => {
                self.exchange(me, number, (client, position), Sent::Rebinding(key.ip))
            }
            Leased::V6(prefix) => self.renew6(me, number, client, prefix),
        }
    }

    /// Returns `None` unless the server has merged its journal and is back within a few seconds.
    pub(crate) fn await_merge(&mut self, me: usize, away: usize) -> Option<()> {
        (0..8).find_map(|_| {
            self.quiet_second();
            let is_back = |server: usize| self.nodes[server].standing_now(self.now).1.commits();
            (is_back(me) && is_back(away)).then_some(())
        })
    }

    /// Plays a story under a changed configuration.
    pub(crate) fn with_settings(
        &mut self,
        me: usize,
        change: fn(&mut Settings),
        story: impl FnOnce(&mut World),
    ) -> Option<()> {
        self.undisturbed(|world| {
            let mut settings = Box::new(Settings::clone(&world.nodes[me].table.globals().settings));
            settings
                .ipv6
                .subnets
                .first()
                .filter(|it| it.clients.identify_by == IdentifyBy::Duid)?;
            change(&mut settings);
            let replaces_revision = settings.revision;
            world.propose(me, vec![Command::Configure { replaces_revision, settings }]);
            (0..3).for_each(|_| world.quiet_second());
            (world.nodes[me].table.globals().settings.revision > replaces_revision).then_some(())?;
            story(world);
            world.configure(me, 0);
            world.serve_clients(me, 3);
            Some(())
        })
    }

    /// Returns an identity that nobody has had: a new IAID, with the own or the cloned DUID.
    fn new_identity(&mut self, client: usize) -> Identity {
        let duid = if self.draws.one_in(2) { CLONED_DUID } else { client };
        Identity { duid, iaid: self.now as u32, ..Identity::of(client) }
    }

    fn reset_router(&mut self, me: usize, client: usize) {
        self.clients[client].identity = self.new_identity(client);
        self.oracle.reset_at.insert(self.clients[client].key.clone(), self.now);
        self.client_starts(me, client, self.busy_vpn);
        self.quiet_second();
    }

    /// True if an earlier forgery left another client with a lease for this MAC address and circuit.
    /// No server can tell the two clients apart [AV-Q13].
    fn is_another_device(&self, me: usize, client: usize, identity: Identity, vpn: usize) -> bool {
        let circuit = [self.clients[identity.line].circuit];
        self.nodes[me].table.bindings_of_hardware(&self.clients[identity.mac].hardware).any(|it| {
            it.vpn() == vpn_of(vpn).number()
                && it.state == BindingState::Active
                && it.relay_sub_option(CIRCUIT_ID) == Some(&circuit)
                && device(&it.client, &it.hardware) != self.clients[client].key
        })
    }

    /// The client gets nothing, or a lease of its own beside the victim's reserved one.
    fn imitate(&mut self, me: usize, client: usize, victim: usize, position: usize) {
        // DHCPv4 has only circuits. A forger on its victim's circuit is the same device, and one on
        // the first circuit gets the reservation in its own right.
        if position < VPNS_LEN
            && [self.clients[victim].circuit, 0].contains(&self.clients[client].circuit)
        {
            return;
        }
        let (own, new) = (self.clients[client].identity, self.new_identity(client));
        for identity in [Identity { mac: victim, ..new }, Identity { line: victim, ..new }] {
            if position < VPNS_LEN && self.is_another_device(me, client, identity, position) {
                continue;
            }
            let held = self.oracle.held_by(&self.clients[victim].key, position, self.now);
            let binding = held.and_then(|it| it.binding(&self.nodes[me].table));
            if victim != client && binding.is_some_and(|it| it.state == BindingState::Active) {
                let promises = self.oracle.promises;
                self.clients[client].identity = identity;
                self.client_starts(me, client, position);
                self.clients[client].identity = own;
                self.quiet_second();
                if self.oracle.promises > promises {
                    self.reset_router(me, client);
                }
            }
        }
    }
}
