//! Stories in which a client moves or a pool changes. They check what a leasequery would report.

use crate::leased::{Leased, device};
use crate::oracle::{ADDRESSES_LEN, address_of};
use crate::world::World;
use replication_ledger::{Binding, BindingState, LedgerView, Version};

/// Added to the circuit of a client that moves.
const MOVED: u8 = 100;
const CIRCUIT_ID: u8 = 1;

impl World {
    /// Returns the running leases that this member reports.
    fn reported_leases(&mut self, me: usize) -> Vec<(Leased, Binding)> {
        let shown = (0..ADDRESSES_LEN).filter_map(|it| Some((address_of(it), self.shown(me, it)?)));
        shown.filter(|(_, binding)| binding.state == BindingState::Active).collect()
    }

    /// Lets every client send a request in the busy VPN.
    pub(crate) fn all_renew(&mut self, me: usize) {
        for client in 0..self.clients.len() {
            self.client_requests_in(me, client, self.busy_vpn);
            self.quiet_second();
        }
    }

    /// Plays a story without lost or delayed messages, if the cluster has version 8.
    pub(crate) fn undisturbed<T>(
        &mut self,
        story: impl FnOnce(&mut World) -> Option<T>,
    ) -> Option<T> {
        if self.nodes[self.leader_now()?].table.globals().version < Version(8) {
            return None;
        }
        let was_healed = std::mem::replace(&mut self.healed, true);
        let played = story(self);
        self.healed = was_healed;
        played
    }

    // proves [AV-T2]
    /// A server renews leases while isolated, and loses power. Its clients move to other lines.
    pub(crate) fn clients_move_while_off(&mut self) -> Option<()> {
        self.undisturbed(|world| {
            let off = world.any_server()?;
            let other = world.server_besides(off)?;
            world.all_renew(other);
            world.cut_off(off);
            world.others_elect(off);
            world.all_renew(off);
            world.crash(off, true);
            (0..5).for_each(|_| world.quiet_second());
            world.clients.iter_mut().for_each(|client| client.circuit += MOVED);
            world.all_renew(other);
            world.clients.iter_mut().for_each(|client| client.circuit -= MOVED);
            let has_moved = |it: &Binding| it.relay_sub_option(CIRCUIT_ID) >= Some(&[MOVED][..]);
            let mut moved = world.reported_leases(other);
            moved.retain(|(_, binding)| has_moved(binding));
            (0..25).for_each(|_| world.quiet_second());
            world.mend_all();
            world.restart(off);
            // In a pair, either server may give the log its time.
            let leader = [off, other][world.draws.below(2)];
            world.start_election(leader);
            (0..15).for_each(|_| world.quiet_second());
            let are_clocks_right = world.nodes.iter().all(|node| !node.clocks.was_wrong);
            for (lease, before) in moved.into_iter().filter(|_| are_clocks_right) {
                let after = lease.binding(&world.nodes[other].table);
                let is_merged = world.nodes[other].journal.records_len() == 0;
                let is_same = |it: &&Binding| {
                    device(&it.client, &it.hardware) == device(&before.client, &before.hardware)
                };
                if is_merged && after.filter(is_same).is_some_and(|it| !has_moved(it)) {
                    world.fail(format!("{lease} is reported on its old line"));
                }
            }
            Some(())
        })
    }

    // proves [AV-Q5]
    /// Pools, lengths and reservations change. No client has been told yet, so all keep their routes.
    pub(crate) fn pools_change(&mut self) -> Option<()> {
        let me = self.undisturbed(|world| {
            let me = world.any_server()?;
            world.all_renew(me);
            let mut running = world.reported_leases(me);
            running.retain(|(lease, it)| {
                world.oracle.holds(*lease, &device(&it.client, &it.hardware), world.now + 10_000)
            });
            for _ in 0..2 {
                let variant = world.draws.below(5);
                world.configure(me, variant);
                (0..2).for_each(|_| world.quiet_second());
            }
            let reported = world.reported_leases(me);
            for (lease, _) in running {
                if reported.iter().all(|(it, _)| *it != lease) {
                    world.fail(format!("{lease} is cut off before its client is told"));
                }
            }
            Some(me)
        })?;
        self.serve_clients(me, 20);
        Some(())
    }
}
