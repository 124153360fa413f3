//! A cluster for the tests of both families, which decide when it commits.

use crate::backend::{LeaseBackend, OnOutcomes};
use parking_lot::{Mutex, RwLock};
use replication_ledger::{
    Batch, Command, LeasequerySecret, LogTime, MemberId, Outcome, Proposal, ReferenceTable, Role,
    Session, Settings, Timestamp, VpnAddress, apply,
};
use replication_member::{
    BootTime, Content, GatedOutcome, Knowledge, Mode, Observation, Proposals, Proposer, RepeatFacts,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// The longest time for a reply on a slow machine. Tests that pass do not wait so long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(20);

/// Commands whose outcome is held back.
type HeldProposal = (Vec<Command>, OnOutcomes<&'static str>);

/// A cluster of one member, with its ledger in memory.
pub(crate) struct Cluster {
    pub(crate) table: RwLock<ReferenceTable>,
    pub(crate) next_index: AtomicUsize,
    pub(crate) calls: AtomicUsize,
    /// The held proposals. `None` if proposals are committed immediately.
    pub(crate) held: Mutex<Option<Vec<HeldProposal>>>,
    pub(crate) unreachable: AtomicBool,
    pub(crate) panics_left: AtomicUsize,
    pub(crate) durable_index: AtomicU64,
    /// The number of the standing.
    pub(crate) standing: AtomicU64,
    pub(crate) holds_messages: AtomicBool,
    /// How often a thread has found `holds_messages` set.
    pub(crate) holds: AtomicUsize,
    pub(crate) serving: Mutex<Vec<MemberId>>,
}

impl Cluster {
    pub(crate) fn new(settings: Settings) -> Arc<Cluster> {
        let cluster = Cluster {
            table: RwLock::default(),
            next_index: AtomicUsize::new(1),
            calls: AtomicUsize::new(0),
            held: Mutex::new(None),
            unreachable: AtomicBool::new(false),
            panics_left: AtomicUsize::new(0),
            durable_index: AtomicU64::new(u64::MAX),
            standing: AtomicU64::new(1),
            holds_messages: AtomicBool::new(false),
            holds: AtomicUsize::new(0),
            serving: Mutex::default(),
        };
        let member = MemberId(1);
        let (name, role, server_identifier) = ("m1".into(), Role::Server, None);
        let settings = Box::new(settings);
        cluster.commit(vec![
            Command::Enroll { member, name, role, server_identifier, key: None },
            Command::ContactRestored { member, session: Session(1) },
            Command::Configure { replaces_revision: 0, settings },
        ]);
        Arc::new(cluster)
    }

    pub(crate) fn commit(&self, commands: Vec<Command>) -> Vec<Outcome> {
        let index = self.next_index.fetch_add(1, Ordering::Relaxed) as u64;
        let (member, session) = (MemberId(1), Session(1));
        let proposal = Proposal { member, session, sequence: index, commands };
        let batch = Batch { log_time: LogTime::of(now()), proposals: vec![proposal] };
        apply(&mut *self.table.write(), index, batch).remove(0)
    }

    pub(crate) fn hold_proposals(&self) {
        *self.held.lock() = Some(Vec::new());
    }

    /// Changes the phase while a proposal is in flight, and stops holding proposals.
    pub(crate) fn interrupt(&self) {
        let (commands, done) = until(|| self.held.lock().as_mut()?.pop());
        *self.held.lock() = None;
        done(commands.iter().map(|_| Err("the phase has ended")).collect());
        self.standing.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn commit_held(&self) {
        let held = self.held.lock().take().unwrap_or_default();
        for (commands, done) in held {
            done(gated(self.commit(commands)));
        }
    }
}

#[derive(Clone)]
struct AnyCommands;

impl Content for AnyCommands {
    fn commands_len(&self) -> usize {
        1
    }

    fn bytes_len(&self) -> usize {
        1
    }
}

/// Passes outcomes through a gate to the log, as applied and durable.
fn gated(outcomes: Vec<Outcome>) -> Vec<Result<GatedOutcome, &'static str>> {
    let (mut gate, now) = (Proposals::default(), BootTime(0));
    gate.begin_session(Session(1));
    let number = gate.number(Proposer::Member, 1, now).expect("a session has begun");
    gate.take(Proposer::Member, number, AnyCommands, (), now).expect("a session has begun");
    let ((), outcomes) = gate.applied(1, Some(1), number.1, outcomes, now).expect("durable");
    outcomes.into_iter().map(Ok).collect()
}

impl LeaseBackend for Cluster {
    type View<'v> = ReferenceTable;
    type Error = &'static str;

    fn propose_many(&self, _standing: u64, commands: Vec<Command>, done: OnOutcomes<&'static str>) {
        self.calls.fetch_add(1, Ordering::Relaxed);
        if self.unreachable.load(Ordering::Relaxed) {
            return done(commands.iter().map(|_| Err("no quorum")).collect());
        }
        if let Some(held) = &mut *self.held.lock() {
            return held.push((commands, done));
        }
        done(gated(self.commit(commands)));
    }

    fn with_view<R>(&self, look: impl FnOnce(&ReferenceTable) -> R) -> R {
        let once = |left: usize| left.checked_sub(1);
        if self.panics_left.try_update(Ordering::Relaxed, Ordering::Relaxed, once).is_ok() {
            panic!("a test wants this");
        }
        look(&self.table.read())
    }

    fn standing(&self) -> (u64, Mode) {
        (self.standing.load(Ordering::Relaxed), Mode::Quorum)
    }

    fn holds_messages(&self) -> bool {
        let holds = self.holds_messages.load(Ordering::Relaxed);
        self.holds.fetch_add(usize::from(holds), Ordering::Relaxed);
        holds
    }

    fn repeat_facts(&self, _: VpnAddress) -> RepeatFacts {
        RepeatFacts {
            me: MemberId(1),
            mode: Mode::Quorum,
            durable_index: self.durable_index.load(Ordering::Relaxed),
            peers: Vec::new(),
            is_end_pending: false,
        }
    }

    fn serving(&self) -> Vec<MemberId> {
        self.serving.lock().clone()
    }

    fn is_unconfirmed(&self) -> bool {
        false
    }

    fn heeds_client_signs(&self) -> bool {
        false
    }

    fn run(&self) -> u128 {
        1
    }

    fn observe(&self, _observation: Observation) {}

    fn now(&self) -> Timestamp {
        now()
    }

    fn knowledge(&self, globals: &replication_ledger::Globals) -> Knowledge {
        Knowledge::complete(self.now().max(globals.log_time.at))
    }

    fn decrypt(&self, secrets: &[LeasequerySecret]) -> Vec<LeasequerySecret> {
        secrets.to_vec()
    }
}

/// The time in all tests.
pub(crate) fn now() -> Timestamp {
    Timestamp::from_seconds(1_000_000)
}

/// Waits until `found` returns something.
pub(crate) fn until<T>(mut found: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    let pauses = std::iter::repeat_with(|| std::thread::sleep(Duration::from_millis(1)));
    pauses.take_while(|()| start.elapsed() < TIMEOUT).find_map(|()| found()).expect("in time")
}
