//! Outages that leave a server with old data or none: a boot without contact, an empty reinstall, and
//! a firewall that drops one direction.

use crate::faults::DAY_MILLIS;
use crate::members::MEMBERS_LEN_MAX;
use crate::world::{World, trace};

/// The wall clock of a machine after a power failure.
#[derive(Clone, Copy, Debug)]
pub(crate) enum WallClockAtBoot {
    /// It has kept running.
    Kept,
    /// It is a day behind. A smaller error would lengthen the member's authority
    /// (docs/develop/promises.md, "What is not proven").
    SetBack,
}

impl World {
    pub(crate) fn cause_any_outage(&mut self) {
        self.prologue();
        let Some(me) = self.any_server() else { return };
        match self.draws.below(8) {
            0..=2 => self.boot_without_contact(me, WallClockAtBoot::Kept),
            3 => self.boot_without_contact(me, WallClockAtBoot::SetBack),
            4 => self.reinstall(me),
            _ => self.drop_one_direction(me),
        }
        self.mend_all();
    }

    pub(crate) fn power_off(&mut self, me: usize, clock: WallClockAtBoot) {
        self.stop(me, true);
        if let WallClockAtBoot::SetBack = clock {
            let clocks = &mut self.nodes[me].clocks;
            clocks.set_wall(clocks.wall_offset - DAY_MILLIS);
        }
    }

    /// A server is off for up to three times the MCLT. Its clients move meanwhile, if the run has churn.
    fn boot_without_contact(&mut self, me: usize, clock: WallClockAtBoot) {
        self.power_off(me, clock);
        self.others_elect(me);
        for _ in 0..1 + self.draws.below(6) {
            self.move_any_client();
            self.busy_up_to(30);
        }
        self.cut_off(me);
        self.restart(me);
        self.busy_up_to(40);
    }

    /// A server loses its disk, and runs without a cluster until an operator lets it join.
    fn reinstall(&mut self, me: usize) {
        let Some(other) = self.server_besides(me) else { return };
        if self.nodes.len() == MEMBERS_LEN_MAX {
            return;
        }
        trace!(self, "member {me} is reinstalled");
        self.counts.reinstalls += 1;
        self.stop(me, true);
        (self.nodes[me].destroyed, self.nodes[me].refuses) = (true, true);
        let role = self.nodes[me].role;
        let empty = self.new_member(role, self.lineages);
        self.cut_off(empty);
        self.others_elect(me);
        if self.draws.one_in(2) {
            self.stop(other, false);
            self.restart(other);
            self.others_elect(me);
        }
        self.busy(8);
        self.busy_up_to(80);
        match self.leader_now().filter(|_| self.voters_now().len() > 1) {
            Some(leader) => self.remove_from(leader, self.nodes[me].id),
            None => self.assert_at(other, false),
        }
        self.busy(4);
        match self.leader_now().filter(|leader| !self.nodes[*leader].is_changing()) {
            Some(leader) => {
                self.nodes[empty].lineage = self.lineages;
                self.add_learner(leader, empty, role);
            }
            None => (self.nodes[empty].up, self.nodes[empty].destroyed) = (false, true),
        }
    }

    /// A server hears none of the others, or none of them hears it.
    fn drop_one_direction(&mut self, me: usize) {
        let is_inbound = self.draws.one_in(2);
        trace!(
            self,
            "a firewall drops the messages {} member {me}",
            if is_inbound { "to" } else { "of" }
        );
        for other in 0..MEMBERS_LEN_MAX {
            let (from, to) = if is_inbound { (other, me) } else { (me, other) };
            self.cut[from][to] = true;
        }
        for _ in 0..1 + self.draws.below(4) {
            self.move_any_client();
            self.busy_up_to(30);
        }
    }
}
