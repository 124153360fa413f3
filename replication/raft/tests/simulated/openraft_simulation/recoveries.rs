//! Damaged members, replacements and restores. Each may follow any fault, or another one of them.

use super::machine::Machine;
use super::world::World;
use crate::support::runtime::SimRuntime;
use crate::support::{TIMEOUT, in_quorum};
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Role};
use replication_member::Mode;
use std::sync::atomic::Ordering;
use std::time::Duration;

impl World {
    /// Returns the position of a server.
    pub(crate) fn draw_server(&mut self) -> usize {
        let is_server = |position: &usize| self.machines[*position].role == Role::Server;
        let servers: Vec<usize> = (0..self.machines.len()).filter(is_server).collect();
        servers[self.draws.below(servers.len() as u64) as usize]
    }

    /// Destroys the log and the ledger of a member, unless no other member would have them.
    pub(crate) async fn damage(&mut self, position: usize) {
        let is_quiet = self.under_way.load(Ordering::Relaxed) == 0;
        if self.machines[position].up && is_quiet && self.all_vote_and_are_whole() {
            self.lose_stores(position).await;
        }
    }

    async fn lose_stores(&mut self, position: usize) {
        let machine = &mut self.machines[position];
        self.oracle.note(|| format!("{} loses its log and its ledger", machine.id));
        self.oracle.count(|counts| counts.damaged += 1);
        if !machine.journal_is_empty() {
            self.oracle.lost_journal();
        }
        machine.lose_stores().await;
    }

    /// Damages two members of three at once.
    // proves [AV-F4]
    pub(crate) async fn damage_majority(&mut self) {
        self.recover().await;
        self.live(2_000).await;
        let intact = self.draws.below(3) as usize;
        self.oracle.lost_entries();
        (0..3).for_each(|position| self.cut_off(position));
        for position in (0..3).filter(|position| *position != intact) {
            self.lose_stores(position).await;
        }
        let millis = self.draws.below(10_000);
        self.live(millis).await;
        self.recover().await;
    }

    /// Removes one member of three while it is cut off and serves. Later it rejoins.
    // proves [AV-Q9] [AV-R2]
    pub(crate) async fn replace(&mut self) {
        self.recover().await;
        let position = self.draws.below(3) as usize;
        let id = self.machines[position].id;
        self.oracle.note(|| format!("{id} is cut off, and replaced"));
        self.oracle.count(|counts| counts.replacements += 1);
        self.cut_off(position);
        let millis = 8_000 + self.draws.below(30_000);
        self.live(millis).await;
        let is_other = |it: &&Machine| it.id != id && it.role == Role::Server;
        let at = &self.machines.iter().find(is_other).expect("there are two servers").member;
        at.remove(MemberId(id)).await.expect("the others are a majority");
        let millis = self.draws.below(30_000);
        self.live(millis).await;
        self.mend().await;
        let removed = self.machines.remove(position);
        self.machines.sort_by_key(|machine| machine.role != Role::Server);
        self.hand_over(&removed).await;
        drop(removed.member.abandon().await);
        self.add(removed.role, 0).await;
    }

    /// Makes a backup at a member, if that is a server with complete data.
    pub(crate) fn back_up(&mut self, position: usize) {
        let machine = &self.machines[position];
        if machine.serves() {
            self.oracle.note(|| format!("{} makes a backup", machine.id));
            self.backup = machine.copy_of_ledger();
        }
    }

    /// Loses all members, whatever state they are in, and restores the newest backup. Some of the
    /// old members hand over their promises later.
    // proves [AV-E3]
    pub(crate) async fn restore(&mut self) {
        self.oracle.note(|| "all members are lost".to_owned());
        let cluster = self.machines.iter().find_map(|machine| machine.member.cluster_id());
        let may_return = self.all_vote_and_are_whole();
        self.comes_back.clear();
        let mut lost = std::mem::take(&mut self.machines);
        for machine in lost.iter_mut().filter(|machine| machine.up) {
            machine.lose_power().await;
        }
        self.oracle.lost_entries();
        self.oracle.count(|counts| counts.restores += 1);
        SimRuntime::sleep(Duration::from_millis(self.draws.below(20_000))).await;
        self.mend().await;
        let (id, cluster) = (self.new_id(), cluster.expect("there was a cluster"));
        let restored = Machine::restored(id, cluster, &self.backup, &self.around).await;
        self.oracle.note(|| format!("{id} is restored"));
        let mode = restored.member.wait_for_mode(Mode::commits, TIMEOUT).await;
        assert!(mode.commits(), "{:#?}", restored.member.status());
        self.machines.push(restored);
        // Only one of them runs at a time, and no client reaches it.
        for machine in &mut lost {
            let millis = self.draws.below(10_000);
            self.live(millis).await;
            if may_return && self.draws.below(2) == 0 {
                machine.set_sync(1);
                machine.start().await;
                self.hand_over(machine).await;
                machine.end_process().await;
            }
        }
        lost.sort_by_key(|machine| machine.role != Role::Server);
        for machine in &lost[1..] {
            self.add(machine.role, 0).await;
            in_quorum(&self.machines[0].member).await;
        }
    }
}
