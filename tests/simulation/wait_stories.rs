//! Stories in which a wait becomes shorter: by a smaller MCLT, or by an operator.

use crate::world::{MCLT_SECONDS, World};
use replication_ledger::{Command, LedgerView, MemberId, Version};
use replication_member::Mode;

impl World {
    // proves [AV-Q12]
    /// A server settles a smaller MCLT, and starts isolated from an image that has the larger one.
    pub(crate) fn smaller_mclt_forgotten(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        self.configure(leader, 0);
        self.serve_clients(me, 3);
        self.nodes[me].write_image();
        // This configuration has half the MCLT.
        self.configure(leader, 4);
        (0..4).for_each(|_| self.quiet_second());
        self.crash(me, false);
        self.cut_off(me);
        // The commit index on the disk is that of the image.
        self.nodes[me].commit = self.nodes[me].image.0;
        self.restart(me);
        for _ in 0..MCLT_SECONDS / 2 {
            self.serve_clients(me, 1);
            self.serve_clients(other, 1);
        }
        Some(())
    }

    // proves [AV-I7]
    /// Both servers of a pair lose power for longer than their authority, and one comes back. Later
    /// its clock is set forward.
    pub(crate) fn one_of_pair_boots(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let other = self.server_besides(leader)?;
        if self.nodes[leader].voters()?.all().len() != 2 {
            return None;
        }
        self.configure(leader, 0);
        self.serve_clients(leader, 3);
        self.serve_clients(other, 3);
        let me = [leader, other][self.draws.below(2)];
        let globals = self.nodes[me].table.globals();
        let is_ordinary = globals.version > Version::FIRST
            && globals.settings.auto_partner_down.is_none()
            && self.nodes[me].standing_now(self.now).1 == Mode::Quorum
            && self.nodes[me].commit == self.nodes[me].log.len();
        self.nodes[me].write_image();
        self.crash(leader, true);
        self.crash(other, true);
        self.now += 3 * i64::from(MCLT_SECONDS) * 1000;
        self.restart(me);
        for offset in [0, 7_200_000] {
            self.set_wall_clock(me, offset);
            (0..4).for_each(|_| self.quiet_second());
            if is_ordinary && self.nodes[me].standing_now(self.now).1 != Mode::Isolated {
                self.fail(format!("member {me} does not serve alone"));
            }
            self.serve_clients(me, 5);
            self.check_any_client();
        }
        Some(())
    }

    // proves [AV-W3]
    /// A server is switched off, and the operator ends the wait for it once its clients are gone.
    pub(crate) fn resumed_without_server(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        self.serve_clients(me, 3);
        (0..2).for_each(|_| self.quiet_second());
        let globals = self.nodes[leader].table.globals();
        if globals.version == Version::FIRST || self.nodes[me].journal.records_len() > 0 {
            return None;
        }
        self.crash(me, true);
        self.nodes[me].destroyed = true;
        (0..5).for_each(|_| self.quiet_second());
        let (lost, globals) = (MemberId(me as u64 + 1), self.nodes[leader].table.globals());
        // The statement must be true of every server that is waited for.
        if globals.servers().any(|(id, server)| (id == lost) != server.lost.is_some()) {
            return None;
        }
        self.propose(leader, vec![Command::Resume { base_index: globals.applied_index }]);
        (0..4).for_each(|_| self.quiet_second());
        self.serve_clients(other, 10);
        self.check_any_client();
        Some(())
    }
}
