//! Members under virtual time. Their machines can lose power, their disks need time, and their
//! network can be cut.

#![allow(dead_code, unreachable_pub, reason = "each suite uses a part of it")]

use super::runtime::{SimRuntime, elapsed};
use super::{configure, in_quorum, join, options, owned, until};
use openraft::AsyncRuntime;
use replication_ledger::Role;
use replication_raft::transport::memory::{MemoryNetwork, MemoryTransport};
use replication_raft::{
    Clock, Entropy, KEPT_MARKS, MemberHandle, MemberResources, MemoryLedger, mark_as_unproven,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use storage::LogStore;
use storage::memory::{MemoryLogStore, OnSyncDue};
use tokio::sync::Notify;

pub type SimMember = MemberHandle<SimRuntime, MemoryLedger>;

/// Virtual time for both clocks. The wall clock is ahead by `skew_millis`.
pub struct SimClock {
    pub skew_millis: u64,
}

impl Clock for SimClock {
    fn wall_nanos(&self) -> u64 {
        1_700_000_000_000_000_000 + self.skew_millis * 1_000_000 + self.boot_nanos()
    }

    fn boot_nanos(&self) -> u64 {
        u64::try_from(elapsed().as_nanos()).expect("a simulation is short")
    }

    fn boot_id(&self) -> u128 {
        1
    }
}

/// Counts instead of drawing random numbers. In these tests, ids need only be different.
#[derive(Default)]
pub struct Counter(AtomicU64);

impl Entropy for Counter {
    fn draw(&self) -> std::io::Result<u128> {
        Ok(u128::from(self.0.fetch_add(1, Ordering::Relaxed)) + 1)
    }
}

/// Random numbers (xorshift) that depend on the seed only.
pub struct Draws(pub u64);

impl Draws {
    pub fn below(&mut self, end: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % end
    }
}

/// A machine: the parts that survive a power failure, and the member that runs on it.
pub struct Machine {
    pub id: u64,
    pub role: Role,
    pub network: Arc<MemoryNetwork>,
    pub entropy: Arc<Counter>,
    pub log: Arc<MemoryLogStore>,
    pub ledger: MemoryLedger,
    pub member: SimMember,
}

pub fn address(id: u64) -> String {
    format!("member-{id}")
}

/// Creates a disk that syncs all waiting writes together, in 1 ms.
fn spinning(make: impl FnOnce(OnSyncDue) -> MemoryLogStore) -> Arc<MemoryLogStore> {
    let sync_due = Arc::new(Notify::new());
    let raise = Arc::clone(&sync_due);
    let store = make(Arc::new(move || raise.notify_one()));
    let now = || Duration::from_nanos(SimClock { skew_millis: 0 }.boot_nanos());
    let log = Arc::new(store.timed_by(Arc::new(now)));
    let weak = Arc::downgrade(&log);
    drop(SimRuntime::spawn(async move {
        loop {
            sync_due.notified().await;
            SimRuntime::sleep(Duration::from_millis(1)).await;
            let Some(log) = weak.upgrade() else { return };
            log.sync();
        }
    }));
    log
}

impl Machine {
    pub async fn new(
        id: u64,
        role: Role,
        network: &Arc<MemoryNetwork>,
        entropy: &Arc<Counter>,
    ) -> Self {
        let log = spinning(MemoryLogStore::manual);
        let ledger = MemoryLedger::default();
        let (network, entropy) = (Arc::clone(network), Arc::clone(entropy));
        let member = start(id, role, &network, &entropy, &log, &ledger).await;
        Machine { id, role, network, entropy, log, ledger, member }
    }

    /// Simulates a power failure and a restart: writes that were not synced are lost.
    pub async fn lose_power(&mut self) {
        let crashed = Arc::clone(&self.log);
        self.log = spinning(|on_sync_due| crashed.crash(Some(on_sync_due)));
        self.ledger = self.ledger.crash().expect("the image is readable");
        // openraft may report that its disk failed. That is expected after a power failure.
        drop(self.member.abandon().await);
        self.member =
            start(self.id, self.role, &self.network, &self.entropy, &self.log, &self.ledger).await;
    }

    /// Restarts the member with an empty disk, as after a reinstallation.
    pub async fn reinstall(&mut self) {
        drop(self.member.abandon().await);
        *self = Machine::new(self.id, self.role, &self.network, &self.entropy).await;
    }

    /// Restarts the member after the worst damage: only the second copy of its marks is left.
    pub async fn lose_stores(&mut self) {
        let log = spinning(MemoryLogStore::manual);
        keep_marks(&self.log, &log);
        drop(self.member.abandon().await);
        (self.log, self.ledger) = (log, MemoryLedger::default());
        self.member =
            start(self.id, self.role, &self.network, &self.entropy, &self.log, &self.ledger).await;
    }
}

/// Writes the marks that survive the loss of a log into an empty one.
pub fn keep_marks(damaged: &MemoryLogStore, new: &MemoryLogStore) {
    let kept = |key: &&str| Some(((*key).to_owned(), damaged.mark(key).expect("read")?));
    let mut marks = KEPT_MARKS.iter().filter_map(kept).collect();
    mark_as_unproven(&mut marks, damaged.journal_bounds().first.is_some()).expect("marked");
    for (key, value) in marks {
        new.put_mark(&key, value, None).expect("written");
    }
    new.sync();
}

async fn start(
    id: u64,
    role: Role,
    network: &Arc<MemoryNetwork>,
    entropy: &Arc<Counter>,
    log: &Arc<MemoryLogStore>,
    ledger: &MemoryLedger,
) -> SimMember {
    let resources = MemberResources {
        log: Arc::clone(log) as Arc<dyn LogStore>,
        ledger: Arc::new(ledger.clone()),
        transport: Arc::new(MemoryTransport::<SimRuntime>::new(Arc::clone(network), &address(id))),
        clock: Arc::new(SimClock { skew_millis: id * 300 }),
        entropy: Arc::clone(entropy) as Arc<dyn Entropy>,
        has_threads: false,
    };
    MemberHandle::start(options(id, role, &address(id)), resources).await.expect("starts")
}

/// Starts one cluster with members of these roles. The first two must be servers, and own addresses
/// when this returns.
pub async fn group(network: &Arc<MemoryNetwork>, roles: &[Role]) -> Vec<Machine> {
    network.set_latency(Duration::from_micros(150));
    let entropy = Arc::new(Counter::default());
    let mut machines: Vec<Machine> = Vec::new();
    for (id, role) in (1..).zip(roles) {
        let machine = Machine::new(id, *role, network, &entropy).await;
        match machines.first() {
            None => {
                machine.member.init().await.expect("founds a cluster");
                in_quorum(&machine.member).await;
            }
            Some(first) => join(&first.member, &machine.member).await,
        }
        machines.push(machine);
    }
    configure(&machines[0].member).await;
    let second = &machines[1].member;
    until::<SimRuntime>("space moves to the second server", || !owned(second, 1).is_empty()).await;
    machines
}
