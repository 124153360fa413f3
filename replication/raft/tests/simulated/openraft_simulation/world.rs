//! A cluster with its clients, from its founding to the end of the run. At the end all faults are
//! repaired, and all members must agree.

use super::clients::{Clients, pools};
use super::machine::{Machine, Surroundings};
use super::oracle::{Oracle, Promise};
use crate::support::runtime::SimRuntime;
use crate::support::simulated::{Draws, SimMember, address};
use crate::support::{FIRST, TIMEOUT, in_quorum, join, owned, red, until};
use openraft::AsyncRuntime;
use replication_ledger::{
    Binding, Command, KeyRange, LeaseKey, LedgerView, MemberId, Outcome, Prefix, ReferenceTable,
    Role, Settings, Subnet, Vpn,
};
use replication_member::Mode;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// The MCLT, in seconds. It is short, so that an authority runs out within a run.
pub(crate) const MCLT_SECONDS: u32 = 30;
/// The margin of every wait, in seconds, as in production. An answer may be 2 s late, and a pause
/// may last 5 s.
pub(crate) const MARGIN_SECONDS: u32 = 10;
/// The most by which a wall clock is ahead of the true time, in milliseconds.
pub(crate) const AHEAD_MILLIS_MAX: u64 = 4_000;

/// The clusters from which a seed draws, by the roles of their members.
pub(crate) const SHAPES: [&[Role]; 3] = [
    &[Role::Server, Role::Server],
    &[Role::Server, Role::Server, Role::Witness],
    &[Role::Server, Role::Server, Role::Server],
];

/// The wall clocks in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clocks {
    Right,
    /// They differ, but are not set during the run.
    Skewed,
    /// They differ, and are set during the run.
    Stepped,
}

pub(crate) struct World {
    pub(crate) draws: Draws,
    pub(crate) oracle: Oracle,
    pub(crate) around: Surroundings,
    pub(crate) machines: Vec<Machine>,
    pub(crate) clients: Clients,
    pub(crate) clocks: Clocks,
    /// Machines to switch on: the milliseconds until then, and the position of the machine.
    pub(crate) comes_back: Vec<(u64, usize)>,
    /// Number of operators' requests that are not done yet.
    pub(crate) under_way: Arc<AtomicUsize>,
}

/// Average time between two steps, in milliseconds. In each step some clients act, and the oracle
/// checks the answers.
const SLICE_MILLIS: u64 = 200;

impl World {
    pub(crate) async fn found(seed: u64, oracle: Oracle) -> World {
        let mut draws = Draws(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
        let around = Surroundings { network: Arc::default(), entropy: Arc::default() };
        around.network.set_latency(Duration::from_micros(150));
        let shape = SHAPES[draws.below(3) as usize];
        let clocks = [Clocks::Right, Clocks::Skewed, Clocks::Stepped][draws.below(3) as usize];
        if clocks == Clocks::Stepped {
            oracle.allow_clock_error(AHEAD_MILLIS_MAX);
        }
        let pools = pools(12 + draws.below(40) as u32, draws.below(6) as u32);
        oracle.note(|| format!("{shape:?}, clocks {clocks:?}, pools {pools:?}"));
        let clients = Clients { oracle: oracle.clone(), pools };
        let mut world = World {
            draws,
            oracle,
            around,
            machines: Vec::new(),
            clients,
            clocks,
            comes_back: Vec::new(),
            under_way: Arc::default(),
        };
        for (id, role) in (1..).zip(shape) {
            let ahead = world.draw_ahead();
            world.add(id, *role, ahead).await;
        }
        world.configure().await;
        world
    }

    fn draw_ahead(&mut self) -> u64 {
        if self.clocks == Clocks::Right { 0 } else { self.draws.below(AHEAD_MILLIS_MAX + 1) }
    }

    /// Adds a new machine. It joins the cluster, or founds it if it is the first one.
    pub(crate) async fn add(&mut self, id: u64, role: Role, ahead_millis: u64) {
        let machine = Machine::new(id, role, ahead_millis, &self.around).await;
        match self.machines.first() {
            None => {
                machine.member.init().await.expect("founds a cluster");
                in_quorum(&machine.member).await;
            }
            Some(first) => join(&first.member, &machine.member).await,
        }
        self.oracle.note(|| format!("{id} ({role:?}) has joined, {ahead_millis} ms ahead"));
        self.machines.push(machine);
    }

    async fn configure(&self) {
        let first = &self.machines[0].member;
        let prefix = Prefix { address: FIRST.into(), len: 16 };
        let subnet = |vpn: Vpn, pool: KeyRange| Subnet {
            pools: vec![pool.addresses()],
            vpn,
            ..Subnet::new(prefix)
        };
        let [pool, of_red] = self.clients.pools;
        let settings = Settings {
            revision: 1,
            subnets: vec![subnet(Vpn::GLOBAL, pool), subnet(red(), of_red)],
            mclt_seconds: MCLT_SECONDS,
            mclt_max_seconds: MCLT_SECONDS,
            margin_seconds: MARGIN_SECONDS,
            ..Settings::default()
        };
        let configure = Command::Configure { replaces_revision: 0, settings: Box::new(settings) };
        let outcome = first.propose(configure).await.expect("a quorum takes it");
        assert!(matches!(outcome, Outcome::Done { .. }), "{outcome:?}");
        for server in self.machines.iter().filter(|machine| machine.role == Role::Server) {
            until::<SimRuntime>("every server owns space", || owned(&server.member, 2).len() == 2)
                .await;
        }
    }

    /// Cuts one member off from all others, in both directions.
    pub(crate) fn cut_off(&self, position: usize) {
        for other in (0..self.machines.len()).filter(|other| *other != position) {
            self.cut(position, other);
            self.cut(other, position);
        }
    }

    pub(crate) fn cut(&self, from: usize, to: usize) {
        let (from, to) = (self.machines[from].id, self.machines[to].id);
        self.around.network.cut(&address(from), &address(to));
    }

    /// Lets time pass. Clients act, machines are switched on when they are due, and answers are
    /// checked.
    pub(crate) async fn live(&mut self, millis: u64) {
        let mut left = millis;
        while self.oracle.failure().is_none() {
            for _ in 0..self.draws.below(4) {
                self.clients.act(&mut self.draws, &self.machines);
            }
            if left == 0 {
                return;
            }
            let slice = left.min(1 + self.draws.below(2 * SLICE_MILLIS));
            SimRuntime::sleep(Duration::from_millis(slice)).await;
            left -= slice;
            self.bring_back(slice).await;
            self.check_answers();
        }
    }

    async fn bring_back(&mut self, passed: u64) {
        let mut due = Vec::new();
        self.comes_back.retain_mut(|(left, position)| {
            *left = left.saturating_sub(passed);
            if *left == 0 {
                due.push(*position);
            }
            *left > 0
        });
        for position in due {
            self.switch_on(position).await;
        }
    }

    pub(crate) async fn switch_on(&mut self, position: usize) {
        let machine = &mut self.machines[position];
        if !machine.up {
            machine.start().await;
            let id = machine.id;
            self.oracle.note(|| format!("{id} is started"));
        }
    }

    /// Checks invariant 6 of docs/develop/promises.md for the newest promise of each address, if
    /// the member that made it has been running since. The newest answer of all running members
    /// must name the client.
    fn check_answers(&self) {
        for promise in self.oracle.running(0) {
            let knows = |machine: &Machine| {
                machine.up && machine.id == promise.promised_by && machine.start == promise.start
            };
            if !self.machines.iter().any(knows) {
                continue;
            }
            let (newest, at) = self.newest_answer(&promise);
            if !is_truthful(newest.as_ref(), &promise) {
                self.oracle
                    .fail(format!("{at} answers {newest:?}, but it was promised: {promise:?}"));
            }
        }
    }

    /// After a false partner-down two logs go on, whose times cannot be compared. Then only the side
    /// of the promise answers.
    fn newest_answer(&self, promise: &Promise) -> (Option<Binding>, u64) {
        let (address, is_split) = (promise.address, self.oracle.was_asserted_falsely());
        let running = self.machines.iter().filter(|machine| {
            machine.up && (!is_split || machine.member.status().epoch == promise.epoch)
        });
        let answers = running.map(|machine| {
            let binding = machine.member.with_view(|view| view.binding(address).cloned());
            (binding, machine.id)
        });
        answers.max_by_key(|(binding, _)| binding.as_ref().map(|b| b.cltt)).unwrap_or((None, 0))
    }

    /// Ends all faults. From here on the cluster must recover by itself.
    pub(crate) async fn mend(&mut self) {
        self.oracle.note(|| "everything is mended".to_owned());
        self.around.network.heal_all();
        self.around.network.set_latency(Duration::from_micros(150));
        self.comes_back.clear();
        for position in 0..self.machines.len() {
            let machine = &mut self.machines[position];
            machine.set_sync(1);
            if machine.disk_refuses && machine.up {
                machine.end_process().await;
            }
            self.switch_on(position).await;
        }
        // Connections that were cut for a moment may break up to 1 s later.
        SimRuntime::sleep(Duration::from_secs(3)).await;
        let is_done = || self.under_way.load(Ordering::Relaxed) == 0;
        until::<SimRuntime>("operators have their answers", is_done).await;
    }

    /// Ends the run. Checks invariants 4 to 6, and every promise that still runs.
    pub(crate) async fn settle(&mut self) {
        self.mend().await;
        self.undrain().await;
        for machine in &self.machines {
            in_quorum(&machine.member).await;
        }
        until::<SimRuntime>("journals are empty and ledgers equal", || {
            self.are_equal() && self.machines.iter().all(Machine::journal_is_empty)
        })
        .await;
        for machine in &self.machines {
            let lease_time = machine.member.lease_time();
            self.oracle.check_kept(machine.id, &machine.member.view(), lease_time);
        }
        self.check_answers();
        self.clients.renew_all(&self.machines).await;
    }

    fn are_equal(&self) -> bool {
        self.machines.windows(2).all(|pair| {
            let (left, right) = (pair[0].member.view(), pair[1].member.view());
            let (left, right): (&ReferenceTable, &ReferenceTable) = (&left, &right);
            left.globals() == right.globals()
                && left.bindings_from(LeaseKey::FIRST).eq(right.bindings_from(LeaseKey::FIRST))
        })
    }

    /// Ends the drain of every member.
    pub(crate) async fn undrain(&self) {
        let draining = |member: &SimMember| -> Vec<MemberId> {
            member.view().globals().draining.iter().copied().collect()
        };
        let begun = super::oracle::true_millis();
        loop {
            let at = self.machines.iter().find(|machine| machine.member.mode() == Mode::Quorum);
            let left = at.map(|machine| draining(&machine.member));
            if left.as_ref().is_some_and(Vec::is_empty) {
                return;
            }
            for member in left.into_iter().flatten() {
                let done = match at {
                    Some(machine) => machine.member.undrain(member).await,
                    None => Ok(()),
                };
                self.oracle.note(|| format!("undrains {member:?}: {done:?}"));
            }
            let waited = super::oracle::true_millis() - begun;
            assert!(u128::from(waited) < 3 * TIMEOUT.as_millis(), "somebody stays drained");
            SimRuntime::sleep(Duration::from_millis(50)).await;
        }
    }

    pub(crate) async fn end(&self) {
        for machine in &self.machines {
            drop(machine.member.abandon().await);
        }
    }
}

fn is_truthful(answer: Option<&Binding>, promise: &Promise) -> bool {
    answer.is_some_and(|binding| binding.client == super::clients::key(promise.client))
}
