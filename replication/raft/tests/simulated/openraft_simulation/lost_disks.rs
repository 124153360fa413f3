//! Machines that are reinstalled, reverted to a snapshot, or cloned. None of this may stop an intact
//! server.
//!
//! Section 9 of docs/develop/promises.md excludes a copy that serves before anybody can refuse it.
//! So every snapshot is older than the MCLT when it boots, and reverted members meet an intact one
//! before they meet each other.

use super::machine::Machine;
use super::oracle::true_millis;
use super::world::World;
use crate::support::in_quorum;
use crate::support::simulated::{DiskImage, wants_restart};
use replication_ledger::{MemberId, Role};
use replication_member::{Mode, SilentReason};

/// Longer than the MCLT, and than the time after which the others notice a rollback.
const AGE_MILLIS: u64 = 36_000;
/// The time within which a rolled-back member must recover, once it reaches all others.
const RECOVERY_MILLIS: u64 = 30_000;
const REPLACED: Mode = Mode::Silent(SilentReason::Replaced);

impl World {
    /// Reinstalls a member, and reboots a server meanwhile. Later a new member takes its place.
    // proves [AV-I7]
    pub(crate) async fn reinstall(&mut self) {
        self.recover().await;
        self.live(2_000).await;
        let intact = self.draw_server();
        self.machines.swap(0, intact);
        let position = 1 + self.draws.below(self.machines.len() as u64 - 1) as usize;
        let mut lost = self.machines.remove(position);
        self.oracle.note(|| format!("{} is reinstalled", lost.id));
        self.oracle.count(|counts| counts.reinstalled += 1);
        self.destroy(&mut lost).await;
        let empty = Machine::new(lost.id, lost.role, 0, &self.around).await;
        self.machines[0].lose_power().await;
        self.switch_on(0).await;
        self.live(AGE_MILLIS).await;
        if !self.machines[0].serves() {
            return self.oracle.fail(format!("the empty member {} stops an intact one", lost.id));
        }
        if self.machines.len() == 1 {
            self.go_on_alone(0, true).await;
        } else {
            let removed = self.machines[0].member.remove(MemberId(lost.id)).await;
            removed.expect("the others are a majority");
        }
        drop(empty.member.abandon().await);
        self.add(lost.role, 0).await;
    }

    /// Reverts so many members to snapshots. In a pair, the operator then rejoins the member.
    // proves [AV-R1] [AV-F3] [AV-F4]
    pub(crate) async fn revert(&mut self, count: usize) {
        let (len, first) = (self.machines.len(), self.draws.below(6) as usize);
        let victims: Vec<usize> = (first..first + count).map(|position| position % len).collect();
        let images = self.take_snapshots(&victims).await;
        let cut_at = true_millis();
        if self.draws.below(2) == 0 {
            // The lost disk has a journal, or entries that the intact member lacks.
            self.cut_off(if count == 1 { victims[0] } else { (first + count) % len });
            let millis = self.draws.below(10_000);
            self.live(millis).await;
        }
        for position in &victims {
            let machine = &mut self.machines[*position];
            machine.lose_power().await;
            if !machine.journal_is_empty() {
                self.oracle.lost_journal();
            }
        }
        self.heal();
        if let [one, other] = victims[..] {
            self.oracle.lost_entries();
            self.oracle.lost_entries_since(cut_at);
            self.cut(one, other);
            self.cut(other, one);
        }
        for (position, image) in victims.iter().zip(images) {
            let machine = &mut self.machines[*position];
            self.oracle.note(|| format!("{} is reverted to its snapshot", machine.id));
            self.oracle.count(|counts| counts.reverted += 1);
            *machine = machine.boot_copy(image, machine.place.clone()).await;
        }
        self.live(1_500).await;
        self.heal();
        if len == 2 {
            self.expect_mode(victims[0], REPLACED).await;
            if self.oracle.failure().is_none() {
                self.go_on_alone(1 - victims[0], true).await;
                self.take_back(1 - victims[0]).await;
            }
            return;
        }
        for _ in 0..self.draws.below(3) {
            // The recovery must survive a power failure at any step.
            let millis = self.draws.below(1_000);
            self.live_with_restarts(millis).await;
            self.machines[victims[0]].lose_power().await;
            self.switch_on(victims[0]).await;
        }
        for position in victims {
            self.expect_mode(position, Mode::Quorum).await;
        }
    }

    /// Boots a clone of a server. If the original is cut off, the clone takes over its address and
    /// its id. Clients reach both.
    // proves [AV-R1] [AV-F3]
    pub(crate) async fn start_clone(&mut self) {
        let (original, clone) = (self.draw_server(), self.machines.len());
        let image = self.take_snapshots(&[original]).await.remove(0);
        let is_cut_off = self.draws.below(3) > 0;
        let place = self.machines[original].place.of_clone(is_cut_off);
        self.oracle.note(|| format!("{} boots, the original is cut off: {is_cut_off}", place.host));
        self.oracle.count(|counts| counts.clones += 1);
        if is_cut_off {
            self.cut_off(original);
            self.machines[original].place.listen = "nowhere".to_owned();
        }
        let copy = self.machines[original].boot_copy(image, place).await;
        self.machines.push(copy);
        if is_cut_off {
            self.expect_mode(clone, Mode::Quorum).await;
            let millis = self.draws.below(60_000);
            self.live(millis).await;
            self.heal();
        }
        let loser = if is_cut_off { original } else { clone };
        self.expect_mode(loser, REPLACED).await;
        let mut loser = self.machines.swap_remove(loser);
        self.destroy(&mut loser).await;
        self.machines.sort_by_key(|machine| machine.role != Role::Server);
    }

    async fn destroy(&self, machine: &mut Machine) {
        machine.lose_power().await;
        if !machine.journal_is_empty() {
            self.oracle.lost_journal();
        }
    }

    /// Takes snapshots of running machines, and lets them age. A reboot gives each member a new
    /// session, by which all others notice the rollback.
    async fn take_snapshots(&mut self, positions: &[usize]) -> Vec<DiskImage> {
        self.recover().await;
        self.live(2_000).await;
        let mut images = Vec::new();
        for position in positions {
            images.push(self.machines[*position].image());
            self.machines[*position].lose_power().await;
            self.switch_on(*position).await;
            in_quorum(&self.machines[*position].member).await;
        }
        self.recover().await;
        self.live(AGE_MILLIS).await;
        images
    }

    /// Lets time pass, and restarts the members that ask for it.
    async fn live_with_restarts(&mut self, millis: u64) {
        for _ in 0..millis.div_ceil(100) {
            for position in 0..self.machines.len() {
                if wants_restart(&self.machines[position].member).await {
                    self.machines[position].end_process().await;
                    self.switch_on(position).await;
                }
            }
            self.live(100).await;
        }
    }

    async fn expect_mode(&mut self, position: usize, expected: Mode) {
        for _ in 0..RECOVERY_MILLIS / 500 {
            if self.machines[position].member.mode() == expected {
                return;
            }
            self.live_with_restarts(500).await;
        }
        let (host, mode) = (self.host(position), self.machines[position].member.mode());
        self.oracle.fail(format!("{host} stays {mode} instead of {expected}"));
    }
}
