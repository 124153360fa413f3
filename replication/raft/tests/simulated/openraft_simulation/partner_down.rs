//! An operator asserts that the others are down, rightly or wrongly. Then they return, and hand
//! over their promises.

use super::machine::Machine;
use super::world::World;
use crate::support::runtime::SimRuntime;
use crate::support::{TIMEOUT, in_quorum, until};
use replication_ledger::Role;
use replication_member::{Mode, SilentReason};

impl World {
    /// Lets one server continue as the only voter of a new epoch. If `truthful`, the machines of
    /// the others are off meanwhile.
    pub(crate) async fn assert_partner_down(&mut self, truthful: bool) {
        self.recover().await;
        let survivor = self.draw_server();
        self.part(survivor, truthful).await;
        self.go_on_alone(survivor, truthful).await;
        let millis = self.draws.below(90_000);
        self.live(millis).await;
        self.take_back(survivor).await;
    }

    /// Asserts partner-down at a server, and waits until it is the only voter.
    pub(crate) async fn go_on_alone(&mut self, survivor: usize, truthful: bool) {
        let id = self.machines[survivor].id;
        let at = self.machines[survivor].member.clone();
        until::<SimRuntime>("the others are out of contact", || at.partner_down_case().is_ok())
            .await;
        let case = at.partner_down_case().expect("nobody answers");
        self.oracle.note(|| format!("{id} asserts partner-down: {case:?}"));
        if !truthful {
            self.oracle.asserted_falsely();
        }
        if case.lossy {
            self.oracle.lossy_recovery();
        }
        let asserted =
            at.assert_partner_down(case.epoch, case.lossy, case.entries_behind, false).await;
        asserted.expect("asserts");
        self.machines[survivor].end_process().await;
        self.switch_on(survivor).await;
        let at = self.machines[survivor].member.clone();
        let mode = at.wait_for_mode(|mode| mode == Mode::Sole, TIMEOUT).await;
        assert_eq!(mode, Mode::Sole, "{:#?}", at.status());
    }

    /// Separates the others from the survivor. Their machines lose power one after the other, or
    /// are only cut off.
    async fn part(&mut self, survivor: usize, truthful: bool) {
        let id = self.machines[survivor].id;
        self.oracle.note(|| format!("{id} loses all others, truthfully: {truthful}"));
        let cut_first = self.draws.below(2) == 0;
        if cut_first || !truthful {
            self.cut_off(survivor);
            let millis = self.draws.below(10_000);
            self.live(millis).await;
        }
        if truthful {
            for position in (0..self.machines.len()).filter(|position| *position != survivor) {
                self.machines[position].lose_power().await;
                let millis = self.draws.below(1_000);
                self.live(millis).await;
            }
        }
        // A machine without power does not even refuse connections. Cutting it off has the same
        // effect.
        self.cut_off(survivor);
    }

    /// Brings the others back. They learn of the new epoch and hand over their promises. Then new
    /// members take their places.
    pub(crate) async fn take_back(&mut self, survivor: usize) {
        self.mend().await;
        let kept = self.machines.remove(survivor);
        let others = std::mem::replace(&mut self.machines, vec![kept]);
        self.rejoin(others).await;
    }

    /// Lets former members hand over their promises, and adds a new member in place of each.
    pub(crate) async fn rejoin(&mut self, former: Vec<Machine>) {
        for other in &former {
            let is_replaced = || other.member.is_replaced();
            until::<SimRuntime>("it learns that it is replaced", is_replaced).await;
            let silent = Mode::Silent(SilentReason::Replaced);
            other.member.wait_for_mode(|mode| mode == silent, TIMEOUT).await;
            self.hand_over(other).await;
        }
        for other in former {
            drop(other.member.abandon().await);
            self.add(other.role, 0).await;
            in_quorum(&self.machines[0].member).await;
        }
    }

    pub(crate) async fn hand_over(&self, other: &Machine) {
        if other.role == Role::Witness {
            return;
        }
        let receiver = &self.machines[0].member;
        let token = receiver.mint_join_token().expect("belongs to a cluster");
        let handed = other.member.hand_over(receiver.peer_address(), &token).await;
        self.oracle.note(|| format!("{} hands over: {handed:?}", other.id));
        handed.expect("hands over");
    }
}
