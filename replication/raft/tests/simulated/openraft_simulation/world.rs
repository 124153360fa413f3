//! A cluster with its clients, from its founding to the end of the run. At the end all faults are
//! repaired, and all members must agree.

use super::clients::Clients;
use super::machine::{Machine, Surroundings};
use super::network::Network;
use super::oracle::Oracle;
use super::requestor::Requestor;
use crate::support::runtime::SimRuntime;
use crate::support::simulated::{Draws, SimMember};
use crate::support::{TIMEOUT, in_quorum, join, owned, until};
use openraft::AsyncRuntime;
use replication_ledger::{
    Command, LeaseKey, LedgerView, MemberId, Outcome, ReferenceTable, Role, Salt,
};
use replication_member::Mode;
use replication_raft::MemoryLedger;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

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
    pub(crate) requestor: Requestor,
    pub(crate) clocks: Clocks,
    /// Machines to switch on: the milliseconds until then, and the position of the machine.
    pub(crate) comes_back: Vec<(u64, usize)>,
    /// Number of operators' requests that are not done yet.
    pub(crate) under_way: Arc<AtomicUsize>,
    /// True if a firewall was set up since the network was last healed.
    pub(crate) has_firewall: bool,
    /// The operator's newest backup.
    pub(crate) backup: MemoryLedger,
    last_id: u64,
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
        let network = Network { len: 12 + draws.below(40) as u32 };
        oracle.note(|| format!("{shape:?}, clocks {clocks:?}, {network:?}"));
        let clients = Clients::new(oracle.clone(), network);
        let mut world = World {
            draws,
            oracle,
            around,
            machines: Vec::new(),
            clients,
            requestor: Requestor::new(seed),
            clocks,
            comes_back: Vec::new(),
            under_way: Arc::default(),
            has_firewall: false,
            backup: MemoryLedger::default(),
            last_id: 0,
        };
        for role in shape {
            let ahead = world.draw_ahead();
            world.add(*role, ahead).await;
        }
        world.configure(seed.into()).await;
        world.back_up(0);
        world
    }

    fn draw_ahead(&mut self) -> u64 {
        if self.clocks == Clocks::Right { 0 } else { self.draws.below(AHEAD_MILLIS_MAX + 1) }
    }

    /// Returns an id that no member has had.
    pub(crate) fn new_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Adds a new machine. It joins the cluster, or founds it if it is the first one.
    pub(crate) async fn add(&mut self, role: Role, ahead_millis: u64) {
        let id = self.new_id();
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

    async fn configure(&self, salt: u128) {
        let first = &self.machines[0].member;
        let settings = Box::new(self.clients.network.settings(0));
        let configure = Command::Configure { replaces_revision: 0, settings };
        first.propose(Command::SetSalt(Salt(salt))).await.expect("a quorum takes it");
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
        self.around.network.cut(self.host(from), self.host(to));
    }

    pub(crate) fn host(&self, position: usize) -> &str {
        &self.machines[position].place.host
    }

    /// Lets time pass. Clients act, machines are switched on when they are due, and answers are
    /// checked.
    pub(crate) async fn live(&mut self, millis: u64) {
        let mut left = millis;
        while self.oracle.failure().is_none() {
            self.clients.step(&mut self.draws, &self.machines);
            if left == 0 {
                return;
            }
            let slice = left.min(1 + self.draws.below(2 * SLICE_MILLIS));
            SimRuntime::sleep(Duration::from_millis(slice)).await;
            left -= slice;
            self.bring_back(slice).await;
            self.check_answers();
            self.check_returns();
            self.query_if_due();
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

    /// Ends all cuts and firewalls.
    pub(crate) fn heal(&mut self) {
        self.around.network.heal_all();
        self.has_firewall = false;
    }

    /// Ends all faults. From here on the cluster must recover by itself.
    pub(crate) async fn mend(&mut self) {
        self.oracle.note(|| "everything is mended".to_owned());
        self.heal();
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

    /// Ends all faults and drains, and waits until every member has a quorum and votes.
    pub(crate) async fn recover(&mut self) {
        self.mend().await;
        self.undrain().await;
        for machine in &self.machines {
            // [AV-D3] After several failed returns, the log must move for a minute first.
            machine.member.wait_for_mode(Mode::commits, 2 * TIMEOUT).await;
            in_quorum(&machine.member).await;
        }
        until::<SimRuntime>("all vote and are whole", || self.all_vote_and_are_whole()).await;
    }

    pub(crate) fn all_vote_and_are_whole(&self) -> bool {
        self.machines.iter().map(|machine| &machine.member).all(|member| {
            let all_vote = member.status().members.iter().all(|seen| seen.voter);
            let view = member.view();
            let globals = view.globals();
            all_vote && globals.draining.is_empty() && member.incomplete(globals).is_none()
        })
    }

    /// Ends the run. Checks invariants 4 to 6, and every promise that still runs.
    pub(crate) async fn settle(&mut self) {
        self.recover().await;
        until::<SimRuntime>("journals are empty and ledgers equal", || {
            self.are_equal() && self.machines.iter().all(Machine::journal_is_empty)
        })
        .await;
        for machine in &self.machines {
            let lease_time = machine.member.lease_time();
            self.oracle.check_kept(machine.id, &machine.member.view(), lease_time);
        }
        self.check_answers();
        let conflicts = self.machines[0].member.view().globals().conflicts;
        self.oracle.count(|counts| counts.conflicts += conflicts);
        self.clients.renew_all(&self.machines).await;
        self.check_waits_end().await;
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
