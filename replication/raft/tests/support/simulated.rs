//! Members under virtual time. Their machines can lose power, their disks need time, and their
//! network can be cut.

#![allow(dead_code, unreachable_pub, reason = "each suite uses a part of it")]

use super::runtime::{SimRuntime, elapsed};
use super::{configure, in_quorum, join, options, owned, until};
use openraft::AsyncRuntime;
use replication_ledger::Role;
use replication_raft::transport::memory::{MemoryNetwork, MemoryTransport};
use replication_raft::{
    Clock, Entropy, KEPT_MARKS, MemberHandle, MemberOptions, MemberResources, MemoryLedger,
    is_rebuild_due, mark_as_unproven,
};
use std::cell::RefCell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;
use storage::memory::{MemoryLogStore, OnSyncDue};
use storage::{LogStore, Marks};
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
    pub place: Place,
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

/// The position of a machine in the network. A clone has another one than its original.
#[derive(Clone)]
pub struct Place {
    /// The name by which cuts and firewalls know the machine.
    pub host: String,
    /// The address on which it listens. Of two machines, the one that started last gets the calls.
    pub listen: String,
}

impl Place {
    pub fn of(id: u64) -> Place {
        Place { host: address(id), listen: address(id) }
    }

    /// Returns the place of a clone of the machine that is here.
    pub fn of_clone(&self, takes_over_address: bool) -> Place {
        let host = format!("clone-of-{}", self.host);
        Place { listen: if takes_over_address { &self.listen } else { &host }.clone(), host }
    }

    pub fn options(&self, id: u64, role: Role) -> MemberOptions {
        MemberOptions { advertise: address(id), ..options(id, role, &self.listen) }
    }
}

/// A snapshot of a machine's disk.
pub struct DiskImage {
    pub log: MemoryLogStore,
    pub ledger: MemoryLedger,
}

impl DiskImage {
    pub fn of(log: &MemoryLogStore, ledger: &MemoryLedger) -> DiskImage {
        DiskImage { log: log.copy(None), ledger: ledger.crash().expect("the image is readable") }
    }
}

/// True once after a member has asked its process for a restart.
pub async fn wants_restart(member: &SimMember) -> bool {
    SimRuntime::timeout(Duration::from_micros(1), member.wants_restart()).await.is_ok()
}

thread_local! {
    /// A simulation runs on one thread.
    static HUNG_DISK: RefCell<Weak<MemoryLogStore>> = const { RefCell::new(Weak::new()) };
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
            if !HUNG_DISK.with_borrow(|hung| hung.ptr_eq(&weak)) {
                log.sync();
            }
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
        let place = Place::of(id);
        let member = start(id, role, &place, &network, &entropy, &log, &ledger).await;
        Machine { id, place, role, network, entropy, log, ledger, member }
    }

    pub fn image(&self) -> DiskImage {
        DiskImage::of(&self.log, &self.ledger)
    }

    /// Starts a machine with this member's id from a snapshot.
    pub async fn start_copy(&self, image: &DiskImage, place: Place) -> Machine {
        let log = spinning(|on_sync_due| image.log.copy(Some(on_sync_due)));
        let ledger = image.ledger.crash().expect("the image is readable");
        let (id, role) = (self.id, self.role);
        let (network, entropy) = (Arc::clone(&self.network), Arc::clone(&self.entropy));
        let member = start(id, role, &place, &network, &entropy, &log, &ledger).await;
        Machine { id, place, role, network, entropy, log, ledger, member }
    }

    /// Reverts the machine to a snapshot, and starts it.
    pub async fn revert(&mut self, image: &DiskImage) {
        drop(self.member.abandon().await);
        *self = self.start_copy(image, self.place.clone()).await;
    }

    async fn start(&mut self) {
        if must_rebuild(&self.log) {
            let log = spinning(MemoryLogStore::manual);
            keep_journal(&self.log, &log);
            (self.log, self.ledger) = (log, MemoryLedger::default());
        }
        let Machine { id, role, place, network, entropy, log, ledger, .. } = &*self;
        self.member = start(*id, *role, place, network, entropy, log, ledger).await;
    }

    /// Lets the disk complete no more syncs until the next power failure.
    pub fn hang_disk(&self) {
        HUNG_DISK.set(Arc::downgrade(&self.log));
    }

    /// Simulates a power failure and a restart: writes that were not synced are lost.
    pub async fn lose_power(&mut self) {
        let crashed = Arc::clone(&self.log);
        self.log = spinning(|on_sync_due| crashed.crash(Some(on_sync_due)));
        self.ledger = self.ledger.crash().expect("the image is readable");
        // openraft may report that its disk failed. That is expected after a power failure.
        drop(self.member.abandon().await);
        self.start().await;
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
        self.start().await;
    }
}

/// Writes the marks that survive the loss of a log into an empty one.
pub fn keep_marks(damaged: &MemoryLogStore, new: &MemoryLogStore) {
    let lacks_journal = damaged.journal_bounds().first.is_some();
    write_as_unproven(read_marks(damaged, KEPT_MARKS), lacks_journal, new);
}

/// True if the stores of a rolled-back member must be replaced before it starts.
pub fn must_rebuild(log: &MemoryLogStore) -> bool {
    is_rebuild_due(&read_marks(log, KEPT_MARKS))
}

/// Writes the journal and the marks of a rolled-back log into an empty one.
pub fn keep_journal(old: &MemoryLogStore, new: &MemoryLogStore) {
    let records = old.read_journal(0, usize::MAX).expect("read").into_iter();
    // A store takes no list with gaps. The numbers inside the records stay as they are.
    let records = (1..).zip(records).map(|(number, (_, record))| (number, record));
    new.replace_journal(records.collect(), Box::new(drop)).expect("written");
    write_as_unproven(read_marks(old, &[KEPT_MARKS, &["session", "clocks"]].concat()), true, new);
}

fn read_marks(log: &MemoryLogStore, keys: &[&str]) -> Marks {
    let read = |key: &&str| Some(((*key).to_owned(), log.mark(key).expect("read")?));
    keys.iter().filter_map(read).collect()
}

fn write_as_unproven(mut marks: Marks, lacks_journal: bool, new: &MemoryLogStore) {
    mark_as_unproven(&mut marks, lacks_journal).expect("marked");
    for (key, value) in marks {
        new.put_mark(&key, value, None).expect("written");
    }
    new.sync();
}

async fn start(
    id: u64,
    role: Role,
    place: &Place,
    network: &Arc<MemoryNetwork>,
    entropy: &Arc<Counter>,
    log: &Arc<MemoryLogStore>,
    ledger: &MemoryLedger,
) -> SimMember {
    let resources = MemberResources {
        log: Arc::clone(log) as Arc<dyn LogStore>,
        ledger: Arc::new(ledger.clone()),
        transport: Arc::new(MemoryTransport::<SimRuntime>::new(Arc::clone(network), &place.host)),
        clock: Arc::new(SimClock { skew_millis: id * 300 }),
        entropy: Arc::clone(entropy) as Arc<dyn Entropy>,
        has_threads: false,
    };
    MemberHandle::start(place.options(id, role), resources).await.expect("starts")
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
