//! Routers that change their DUID or IAID, among clones and forgers. The oracle knows each by its
//! true MAC address.

use super::{ADDRESSES, PREFIXES};
use crate::leased::Leased;
use crate::world::World;
use replication_ledger::{BindingState, Command, IdentifyBy, LedgerView, ReservationKey, Settings};

/// The DUID that all routers of one model share. No client has this number.
const CLONED_DUID: usize = 100;

/// The identifiers in a client's messages, each as the number of a client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Identity {
    pub(super) duid: usize,
    pub(super) iaid: u32,
    pub(super) mac: usize,
    pub(super) line: usize,
}

impl Identity {
    pub(crate) fn of(client: usize) -> Identity {
        Identity { duid: client, iaid: 1, mac: client, line: client }
    }
}

impl World {
    // proves [AV-Q13]
    /// An isolated server renews leases that the majority transfers.
    pub(super) fn identities_change_while_away(&mut self) -> Option<()> {
        let (away, _) = self.outvotable_follower()?;
        let me = self.server_besides(away)?;
        self.with_tight_limits(me, |world| {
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
    pub(super) fn devices_are_imitated(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.with_tight_limits(me, |world| {
            // These ask for one lease at a time, and have no reservation.
            for client in (1..world.clients.len()).step_by(2) {
                let victim = world.draws.below(world.clients.len());
                world.reset_router(me, victim);
                for position in [PREFIXES, ADDRESSES] {
                    world.imitate(me, client, victim, position);
                }
            }
        })
    }

    /// Plays a story in which each line and MAC address may have one lease of a type, and the
    /// reservation is for a line.
    fn with_tight_limits(&mut self, me: usize, story: impl FnOnce(&mut World)) -> Option<()> {
        self.packets.as_ref()?;
        self.undisturbed(|world| {
            let mut settings = Box::new(Settings::clone(&world.nodes[me].table.globals().settings));
            let subnet = settings.ipv6.subnets.first_mut()?;
            let rules =
                Some(&mut subnet.clients).filter(|it| it.identify_by == IdentifyBy::Duid)?;
            (rules.addresses_per_line_max, rules.prefixes_per_line_max) = (Some(1), Some(1));
            (rules.addresses_per_mac_max, rules.prefixes_per_mac_max) = (Some(1), Some(1));
            subnet.reservations.first_mut()?.key = ReservationKey::RemoteId([0][..].into());
            let replaces_revision = settings.revision;
            world.propose(me, vec![Command::Configure { replaces_revision, settings }]);
            world.all_renew(me);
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
        self.solicit(me, self.nodes[me].standing.number, client, self.busy_vpn);
        self.quiet_second();
    }

    /// The client gets nothing, or a lease of its own beside the victim's reserved one.
    fn imitate(&mut self, me: usize, client: usize, victim: usize, position: usize) {
        let (own, new) = (self.clients[client].identity, self.new_identity(client));
        for identity in [Identity { mac: victim, ..new }, Identity { line: victim, ..new }] {
            let held = self.held6(victim, position);
            let binding = held.and_then(|it| Leased::V6(it).binding(&self.nodes[me].table));
            if victim != client && binding.is_some_and(|it| it.state == BindingState::Active) {
                let promises = self.oracle.promises;
                self.clients[client].identity = identity;
                self.solicit(me, self.nodes[me].standing.number, client, position);
                self.clients[client].identity = own;
                self.quiet_second();
                if self.oracle.promises > promises {
                    self.reset_router(me, client);
                }
            }
        }
    }
}
