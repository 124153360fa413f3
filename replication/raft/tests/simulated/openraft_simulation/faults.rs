//! The faults of a run. The seed draws one after the other, and some time passes after each.

use super::network::VARIANTS_LEN;
use super::world::{AHEAD_MILLIS_MAX, Clocks, World};
use crate::support::runtime::SimRuntime;
use crate::support::simulated::SimMember;
use openraft::AsyncRuntime;
use replication_ledger::{Command, LedgerView, MemberId, Outcome};
use replication_raft::transport::memory::Firewall;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

impl World {
    /// Causes one fault, and lets some time pass.
    pub(crate) async fn hurt(&mut self) {
        let len = self.machines.len() as u64;
        let one = self.draws.below(len) as usize;
        let other = (one + 1 + self.draws.below(len - 1) as usize) % self.machines.len();
        let (id, other_id) = (self.machines[one].id, self.machines[other].id);
        match self.draws.below(28) {
            0 => self.lose_power(one).await,
            1 => {
                for position in 0..self.machines.len() {
                    self.lose_power(position).await;
                }
            }
            2 => self.stop(one).await,
            3 => {
                self.oracle.note(|| format!("nothing gets from {id} to {other_id}"));
                self.cut(one, other);
            }
            4 => {
                self.oracle.note(|| format!("{id} and {other_id} are cut apart"));
                self.cut(one, other);
                self.cut(other, one);
            }
            5 | 6 => {
                self.oracle.note(|| format!("{id} is cut off"));
                self.cut_off(one);
            }
            7 => self.flap(one, other).await,
            8 => self.set_clock(one),
            9 => self.operate(one, other, "hands over to", |at, member| async move {
                at.transfer_leader(member).await.is_ok()
            }),
            10 => self.drain(one, other),
            11 => {
                self.oracle.note(|| format!("{id} flushes"));
                drop(self.machines[one].member.flush().await);
            }
            12 => {
                let millis = [1, 1, 20, 100, 400][self.draws.below(5) as usize];
                self.oracle.note(|| format!("{id}'s disk needs {millis} ms"));
                self.machines[one].set_sync(millis);
            }
            13 => {
                let writes = self.draws.below(10);
                self.oracle.note(|| format!("{id}'s disk refuses writes, {writes} from now"));
                self.machines[one].refuse_writes(writes);
                let after = 500 + self.draws.below(8_000);
                self.comes_back.push((after, one));
            }
            14 => {
                let micros = [50, 150, 1_000, 5_000, 20_000, 80_000][self.draws.below(6) as usize];
                self.oracle.note(|| format!("frames need {micros} us"));
                self.around.network.set_latency(Duration::from_micros(micros));
            }
            15..=17 => self.change_configuration(one),
            18 => {
                self.change_configuration(one);
                let millis = self.draws.below(3_000);
                self.live(millis).await;
                self.change_configuration(other);
            }
            19 => self.back_up(one),
            20 => self.damage(one).await,
            21 => {
                self.oracle.note(|| format!("{id} is cut off before it boots"));
                self.cut_off(one);
                self.lose_power(one).await;
            }
            22 | 23 => self.set_up_firewall(one, other),
            _ => {
                self.oracle.note(|| "cuts are healed".to_owned());
                self.heal();
            }
        }
        let millis = match self.draws.below(12) {
            0..=4 => self.draws.below(1_500),
            5..=7 => self.draws.below(6_000),
            8 | 9 => self.draws.below(15_000),
            // This is long enough for an authority to run out, and for its addresses to move to
            // other servers.
            _ => self.draws.below(90_000),
        };
        self.live(millis).await;
    }

    /// Draws for how many milliseconds a machine is off. Half of them are started again at once.
    fn draw_absence(&mut self) -> u64 {
        match self.draws.below(4) {
            0 | 1 => 0,
            2 => self.draws.below(5_000),
            _ => self.draws.below(60_000),
        }
    }

    async fn lose_power(&mut self, position: usize) {
        let absence = self.draw_absence();
        let id = self.machines[position].id;
        if !self.machines[position].up {
            return;
        }
        self.oracle.note(|| format!("{id} loses power for {absence} ms"));
        self.machines[position].lose_power().await;
        self.comes_back.push((absence, position));
        if absence == 0 {
            self.switch_on(position).await;
        }
    }

    async fn stop(&mut self, position: usize) {
        let absence = self.draw_absence();
        let id = self.machines[position].id;
        if !self.machines[position].up {
            return;
        }
        self.oracle.note(|| format!("{id} is stopped for {absence} ms"));
        self.machines[position].stop().await;
        self.comes_back.push((absence, position));
        if absence == 0 {
            self.switch_on(position).await;
        }
    }

    async fn flap(&mut self, one: usize, other: usize) {
        let (from, to) = (self.machines[one].id, self.machines[other].id);
        let (times, both_ways) = (2 + self.draws.below(5), self.draws.below(2) == 0);
        self.oracle.note(|| format!("{from} and {to} flap {times} times, both ways: {both_ways}"));
        for _ in 0..times {
            self.cut(one, other);
            if both_ways {
                self.cut(other, one);
            }
            let (bad, good) = (self.draws.below(2_500), self.draws.below(2_000));
            self.live(bad).await;
            self.around.network.heal(self.host(one), self.host(other));
            self.around.network.heal(self.host(other), self.host(one));
            self.live(good).await;
        }
    }

    /// Blocks the connections that one machine opens to another, or those to one peer port.
    fn set_up_firewall(&mut self, one: usize, other: usize) {
        let kinds =
            [Firewall::DropsAll, Firewall::DropsAll, Firewall::DropsNew, Firewall::RefusesNew];
        let (firewall, blocks_all) =
            (kinds[self.draws.below(4) as usize], self.draws.below(2) == 0);
        for from in
            (0..self.machines.len()).filter(|from| *from == one || blocks_all && *from != other)
        {
            let (from, to) = (self.host(from), self.host(other));
            self.oracle.note(|| format!("a firewall between {from} and {to}: {firewall:?}"));
            self.around.network.block(from, to, firewall);
        }
        self.has_firewall = true;
    }

    fn set_clock(&mut self, position: usize) {
        if self.clocks == Clocks::Stepped {
            let ahead = self.draws.below(AHEAD_MILLIS_MAX + 1);
            let id = self.machines[position].id;
            self.oracle.note(|| format!("{id}'s wall clock is set to {ahead} ms ahead"));
            self.machines[position].set_ahead(ahead);
        }
    }

    /// Changes pools, identities and reservations at once.
    fn change_configuration(&mut self, at: usize) {
        let variant = self.draws.below(VARIANTS_LEN as u64) as usize;
        self.oracle.note(|| format!("the next configuration is variant {variant}"));
        let (settings, oracle) =
            (Box::new(self.clients.network.settings(variant)), self.oracle.clone());
        self.operate(at, at, "configures", |at, _| async move {
            let replaces_revision = at.view().globals().settings.revision;
            let outcome = at.propose(Command::Configure { replaces_revision, settings }).await;
            let is_done = matches!(outcome, Ok(Outcome::Done { .. }));
            oracle.count(|counts| counts.configurations += u64::from(is_done));
            is_done
        });
    }

    fn drain(&mut self, one: usize, other: usize) {
        let member = MemberId(self.machines[one].id);
        let drained = |machine: &super::machine::Machine| {
            machine.member.view().globals().draining.contains(&member)
        };
        let is_drained = self.machines.iter().filter(|machine| machine.up).any(drained);
        match is_drained {
            true => self.operate(other, one, "undrains", |at, member| async move {
                at.undrain(member).await.is_ok()
            }),
            false => self.operate(other, one, "drains", |at, member| async move {
                at.drain(member).await.is_ok()
            }),
        }
    }

    /// Sends an operator's request about one member to another one. The run goes on meanwhile.
    fn operate<F>(
        &self,
        at: usize,
        other: usize,
        what: &'static str,
        ask: impl FnOnce(SimMember, MemberId) -> F,
    ) where
        F: Future<Output = bool> + Send + 'static,
    {
        let (from, member) = (self.machines[at].id, MemberId(self.machines[other].id));
        if !self.machines[at].up {
            return;
        }
        self.oracle.note(|| format!("{from} {what} {member}"));
        let (oracle, under_way) = (self.oracle.clone(), Arc::clone(&self.under_way));
        let request = ask(self.machines[at].member.clone(), member);
        under_way.fetch_add(1, Ordering::Relaxed);
        drop(SimRuntime::spawn(async move {
            let done = request.await;
            under_way.fetch_sub(1, Ordering::Relaxed);
            oracle.note(|| format!("{from} {what} {member}: done {done}"));
        }));
    }
}
