//! The driver is the task that runs a member's state machine.
//!
//! It waits for an urgent event, for at most 50 ms. Then it takes one *turn*: it reads the facts,
//! passes the events to [`Member`], carries out the returned actions, and publishes the standing.
//!
//! A member must notice at once if its disk hangs, its quorum is gone or its machine was paused. So
//! the driver must never wait for anything that can block, and has its own thread in production.
//! The gates work in memory. The disk worker writes marks and journal records. A task of the shared
//! runtime handles the requests to openraft and to other members. If the driver hangs all the same,
//! the standing that it published becomes invalid after 1 s.
//!
//! The clock of openraft stands still while the machine is suspended. So the driver never converts
//! openraft's times into its own. It notes the start of each turn by openraft's clock. The newest
//! turn that a quorum has confirmed is one of the facts.

use crate::clock::Clocks;
use crate::clock_mark::ClockMark;
use crate::consensus::RaftHandle;
use crate::consensus::leadership::LeadershipChanges;
use crate::consensus::log_tail::{Curbs, LogTail};
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{Metrics, voter_sets};
use crate::inbox::Inbox;
use crate::lifecycle::Lifecycle;
use crate::marks;
use crate::metrics;
use crate::operations::DriverRequest;
use crate::outcome_log;
use crate::peers::identity::Identity;
use crate::proposals::entry_builder::EntryBuilder;
use crate::proposals::gate::{OnOutcome, ProposalGate};
use crate::proposals::journal::{IsolatedPromises, read_journal};
use crate::published::{Publication, Published};
use openraft::async_runtime::Select3;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, Instant, ServerState};
use parking_lot::RwLock;
use replication_ledger::{Command, KeyRange, LeaseKey, LedgerView, MemberId, Outcome};
use replication_member::{
    Action, BootTime, DiskFacts, Event, Facts, LogEvent, Member, Mode, Phase, PromiseLimit,
    PromiseTime, Proposer, RaftFacts, Repair, ReplacedReason, Ticket, limits, plan_merges,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use storage::{LogStore, StorageError};
use tokio::sync::{mpsc, oneshot};

/// Returns the addresses of a range that are on offer to clients, in ascending order.
pub type OfferedCheck = Arc<dyn Fn(KeyRange) -> Vec<LeaseKey> + Send + Sync>;
/// Receives every new mode. It runs on the driver's thread and must return quickly.
pub type ModeListener = Arc<dyn Fn(Mode) + Send + Sync>;

pub(crate) struct Driver<RT: AsyncRuntime, S: StateMachineStore> {
    pub(crate) me: MemberId,
    pub(crate) member: Member,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) requests: mpsc::UnboundedSender<DriverRequest>,
    pub(crate) raft: RaftHandle<RT, S>,
    pub(crate) leadership: LeadershipChanges<RT>,
    pub(crate) ledger: Arc<S>,
    pub(crate) log: Arc<dyn LogStore>,
    pub(crate) clocks: Clocks,
    pub(crate) identity: Arc<Identity>,
    pub(crate) tail: Arc<LogTail>,
    pub(crate) clock_mark: Arc<ClockMark>,
    pub(crate) proposals: Arc<ProposalGate>,
    pub(crate) journal: Arc<IsolatedPromises<S>>,
    pub(crate) builder: Arc<EntryBuilder>,
    pub(crate) publication: Arc<Publication>,
    pub(crate) lifecycle: Arc<Lifecycle>,
    pub(crate) offered: Arc<RwLock<OfferedCheck>>,
    pub(crate) mode_listeners: Arc<RwLock<Vec<ModeListener>>>,
    /// Number of the newest turn.
    pub(crate) turn: u64,
    /// Start of each recent turn by openraft's clock, until a quorum has confirmed it.
    pub(crate) turns: VecDeque<(u64, RT::Instant)>,
    /// Last time at which the metrics were set.
    pub(crate) shown_at: Option<BootTime>,
}

/// Largest number of turns that wait for a quorum's confirmation: 13 s at one turn per 50 ms.
const TURNS_MAX: usize = 256;
/// Interval at which the driver sets the metrics. A new mode is shown at once.
const SHOWN_INTERVAL_MILLIS: i64 = 250;

impl<RT: AsyncRuntime, S: StateMachineStore> Driver<RT, S> {
    /// Runs until the member stops.
    pub(crate) async fn run(mut self) {
        let mut leadership = self.leadership.clone();
        let mut next: Vec<Event> = Vec::new();
        while !self.lifecycle.is_stopping() {
            let number = self.publication.load().standing.number;
            self.take_turn(std::mem::take(&mut next));
            if self.publication.load().standing.number != number {
                // The phase has changed. The new phase may have work to do, so the driver does not
                // wait.
                continue;
            }
            let interval = Duration::from_millis(limits::TURN_INTERVAL_MILLIS.unsigned_abs());
            let waited = RT::select3(
                self.inbox.urgent.notified(),
                leadership.changed(),
                RT::sleep(interval),
            )
            .await;
            if let Select3::Second(Err(_)) = waited {
                // openraft has stopped. The next turn reads the reason from its metrics.
                RT::sleep(interval).await;
            }
            next = self.inbox.take();
        }
    }

    fn take_turn(&mut self, events: Vec<Event>) {
        // The boot clock is read before anything else. So an anchor is never later than the contact
        // that it stands for.
        let (boot, wall) = (self.clocks.boot(), self.clocks.wall());
        self.turn += 1;
        self.turns.push_back((self.turn, RT::Instant::now()));
        if self.turns.len() > TURNS_MAX {
            self.turns.pop_front();
        }
        let raft_metrics = self.raft.metrics().borrow_watched().clone();
        let mut raft = self.raft_facts(&raft_metrics);
        let disk = self.disk_facts();
        let offered = Arc::clone(&self.offered.read());
        let has_cluster = self.identity.lineage().is_some();
        let (actions, standing, before) = {
            let view = self.ledger.view();
            raft.applied_arrival =
                self.tail.arrival(view.globals().applied_index, || self.clocks.boot());
            let facts = Facts {
                boot,
                wall,
                turn: self.turn,
                has_cluster,
                raft: &raft,
                disk,
                offered: &|range| offered(range),
            };
            let mut actions = Vec::new();
            for event in
                self.clock_mark.take_receipt().into_iter().chain(events).chain([Event::Tick])
            {
                actions.extend(self.member.handle(event, &facts, &*view));
            }
            if let Some((authority, clock)) = self.member.clocks_to_store(boot, view.globals()) {
                let clocks = marks::StoredClocks { authority, clock };
                self.clock_mark.set(clocks, self.member.knowledge_to_store(), wall);
            }
            self.identity.update(view.globals(), &raft, self.member.peers(), boot);
            let before = self.publication.load().standing.mode;
            (actions, self.member.standing(&facts, view.globals()), before)
        };
        let (mode, limit) = (standing.mode, standing.limit);
        // [AV-G2] The gates are closed before the new standing is published. They are also opened
        // before that: otherwise the first promises under the new number would be refused. The
        // marks of addresses from before the return must be gone by then, too.
        let (gates, rest): (Vec<_>, Vec<_>) = actions.into_iter().partition(is_of_gates);
        gates.into_iter().for_each(|action| self.carry_out(action, standing.limit));
        self.publication.store(Arc::new(Published {
            standing,
            member: self.member.clone(),
            raft: Arc::new(raft),
            disk,
            turn: self.turn,
            has_cluster,
        }));
        // Connections depend on the published phase too: a replaced member answers nobody.
        self.identity.set_ready();
        rest.into_iter().for_each(|action| self.carry_out(action, limit));
        self.disk_worker().go_on();
        if mode == Mode::Isolated {
            self.journal.follow_limit();
        }
        if before.commits() && self.member.phase() == Phase::Renewing {
            tracing::warn!(event = "contact_lost", in_contact = self.member.is_in_contact(boot));
        }
        if mode != before {
            tracing::info!(event = "mode_changed", from = %before, to = %mode);
            self.mode_listeners.read().iter().for_each(|listener| listener(mode));
        }
        let is_due =
            |at: BootTime| boot.millis_since(at) >= SHOWN_INTERVAL_MILLIS || mode != before;
        if self.shown_at.is_none_or(is_due) {
            self.shown_at = Some(boot);
            metrics::show(&self.publication.load(), self.me, &self.clocks, &raft_metrics);
        }
    }

    fn disk_worker(&self) -> &crate::disk_worker::DiskWorker {
        &self.journal.disk
    }

    fn raft_facts(&mut self, metrics: &Metrics<RT>) -> RaftFacts {
        // In a final phase, this member has stopped openraft itself.
        if let Err(error) = &metrics.running_state
            && !self.member.phase().is_final()
        {
            self.lifecycle.fail(error);
        }
        let leads = metrics.state == ServerState::Leader;
        let committed_index = metrics.local_committed.map_or(0, |id| id.index);
        let voters = voter_sets(metrics.membership_config.membership());
        let mut all_sets = voter_sets(metrics.committed_membership_config.membership());
        all_sets.extend(voters.iter().cloned());
        all_sets.extend(self.tail.voter_sets_after(committed_index));
        all_sets.sort_unstable();
        all_sets.dedup();
        let serves = self.member.phase() == Phase::Serving;
        let curbs = if serves { Curbs::default() } else { self.tail.curbs() };
        let matched = metrics.replication.iter().flatten();
        let matched = matched.filter_map(|(id, matched)| matched.map(|log_id| (id, log_id.index)));
        RaftFacts {
            term: metrics.current_term,
            leader: metrics.current_leader.map(MemberId),
            leads,
            last_index: metrics.last_log_index.unwrap_or(0),
            committed_index,
            applied_arrival: None,
            own_term_applied: leads
                && metrics.last_applied.is_some_and(|id| id.leader_id.term == metrics.current_term),
            confirmed_turn: self.confirmed_turn(metrics),
            voters,
            voter_sets: all_sets,
            members: metrics.membership_config.nodes().map(|(id, _)| MemberId(*id)).collect(),
            matched: matched.map(|(id, index)| (MemberId(*id), index)).collect::<BTreeMap<_, _>>(),
            losses: curbs.losses,
            unapplied_terms: curbs.terms,
            is_writing_loss: self.builder.is_writing_loss(),
            uncommitted_bytes: self.builder.uncommitted_bytes(),
            unknown_commands: self.proposals.unknown_commands_len(),
            oldest_promise_millis: self.proposals.oldest_promise_millis(),
        }
    }

    /// Returns the newest turn that began before the last heartbeat that a quorum has confirmed.
    /// Returns `None` if no further turn was confirmed since the last call.
    fn confirmed_turn(&mut self, metrics: &Metrics<RT>) -> Option<u64> {
        let sent_at = **metrics.last_quorum_acked.as_ref()?;
        let begun = self.turns.iter().take_while(|(_, began)| *began <= sent_at).count();
        self.turns.drain(..begun).next_back().map(|(turn, _)| turn)
    }

    fn disk_facts(&self) -> DiskFacts {
        let gate = self.journal.gate.read();
        let waiting = self.log.oldest_write().unwrap_or_default();
        DiskFacts {
            oldest_write_millis: i64::try_from(waiting.as_millis()).unwrap_or(i64::MAX),
            has_failed: self.lifecycle.has_disk_failed(),
            durable_index: self.log.durable_index().unwrap_or(0),
            // An empty journal counts as number 0: it has no record that must still be merged.
            journal_last: if gate.records_len() > 0 { gate.last_sequence() } else { 0 },
            journal_durable: self.journal.durable_sequence.load(Ordering::Acquire),
            journal_len: gate.records_len() as u64,
        }
    }

    /// Carries out one action. `limit` is that of the standing of this turn.
    fn carry_out(&self, action: Action, limit: PromiseLimit) {
        match action {
            Action::CloseJournal => self.journal.close(),
            Action::CloseProposals => self.proposals.close(),
            Action::BeginSession(session) => {
                self.identity.set_session(session);
                self.proposals.begin_session(session);
            }
            Action::OpenProposals(number) => self.proposals.open(number),
            Action::OpenJournal(number) => {
                if let Err(error) = self.journal.open(number, self.member.session(), limit) {
                    self.lifecycle.fail(&error);
                }
            }
            Action::Returned(session) => {
                self.proposals.resolve_before(session);
                self.journal.forget_marks();
            }
            Action::StoreSession(session) => {
                let ceiling = marks::encode(&marks::session_ceiling(session));
                self.disk_worker().queue(|log| log.put_mark(marks::SESSION_CEILING, ceiling, None));
                self.store_and_then(marks::SESSION, &session, move || {
                    Event::SessionStored(session)
                });
            }
            // The mark has the values of this turn already.
            Action::StoreClocks(..) => {
                let mark = Arc::clone(&self.clock_mark);
                self.disk_worker().queue(move |log| mark.sync(log));
            }
            Action::StoreReplaced(reason) => {
                match reason {
                    ReplacedReason::RolledBack => tracing::error!(event = "disk_rolled_back"),
                    _ => tracing::error!(event = "member_replaced", ?reason),
                }
                self.store(marks::REPLACED, &reason);
            }
            Action::StoreRepair(Some(repair)) => {
                if let Repair::KeepsBack { until } = repair {
                    let seconds = until.seconds_since(self.ledger.view().globals().log_time.at);
                    tracing::warn!(event = "addresses_kept_back", seconds);
                }
                self.store(marks::REPAIR, &repair);
            }
            Action::StoreRepair(None) => {
                tracing::info!(event = "store_repaired");
                self.clear(marks::REPAIR);
            }
            Action::EpochStarted(epoch) => {
                tracing::warn!(event = "new_epoch_started", epoch);
                self.clear(marks::PLAN);
            }
            Action::Propose(ticket, commands) => self.propose(ticket, commands),
            Action::MergeJournal(ticket, follows, len) => self.merge_journal(ticket, follows, len),
            Action::ForgetJournal(through) => {
                tracing::info!(event = "journal_merged", session = self.member.session().0);
                let records = self.journal.gate.write().forget(through);
                self.disk_worker().queue(move |log| {
                    let forgotten = log.forget_journal(through);
                    drop(records);
                    forgotten
                });
            }
            Action::HandOverLead(to) => self.ask(DriverRequest::HandOverLead(to)),
            Action::AddVoters(voters) => self.ask(DriverRequest::AddVoters(voters)),
            Action::RemoveVoters(voters) => self.ask(DriverRequest::RemoveVoters(voters)),
            Action::AssertPartnerDown => self.ask(DriverRequest::AssertPartnerDown),
            Action::StopRaft => self.ask(DriverRequest::StopRaft),
            Action::Log(event) => log_event(event),
        }
    }

    fn ask(&self, request: DriverRequest) {
        // Sending fails only when the member stops. The request does not matter then.
        drop(self.requests.send(request));
    }

    /// Stores a mark without waiting for it. The log syncs a mark only if there is a callback, so
    /// this has an empty one. Then a disk that hangs shows in `oldest_write`.
    fn store(&self, key: &'static str, value: &impl serde::Serialize) {
        let bytes = marks::encode(value);
        self.disk_worker().queue(move |log| log.put_mark(key, bytes, Some(Box::new(|_| ()))));
    }

    fn clear(&self, key: &'static str) {
        let empty = bytes::Bytes::new();
        self.disk_worker().queue(move |log| log.put_mark(key, empty, Some(Box::new(|_| ()))));
    }

    fn store_and_then(
        &self,
        key: &'static str,
        value: &impl serde::Serialize,
        stored: impl FnOnce() -> Event + Send + 'static,
    ) {
        let inbox = Arc::clone(&self.inbox);
        let (bytes, lifecycle) = (marks::encode(value), Arc::clone(&self.lifecycle));
        self.disk_worker().queue(move |log| {
            let on_durable = Box::new(move |durable: Result<(), StorageError>| match durable {
                Ok(()) => inbox.send(stored()),
                Err(error) => lifecycle.fail(&error),
            });
            log.put_mark(key, bytes, Some(on_durable))
        });
    }

    fn propose(&self, ticket: Ticket, commands: Vec<Command>) {
        let on_outcome = outcome_log::logging(&commands, self.on_outcome(ticket));
        self.proposals.propose(Proposer::Member, commands, on_outcome);
    }

    fn on_outcome(&self, ticket: Ticket) -> OnOutcome {
        let inbox = Arc::clone(&self.inbox);
        Box::new(move |outcomes| {
            let outcomes: Option<Vec<Outcome>> = outcomes.into_iter().map(Result::ok).collect();
            for outcome in outcomes.iter().flatten() {
                if let Outcome::Merged(merged) = outcome {
                    metrics::merged(*merged);
                }
            }
            inbox.send(Event::Outcome(ticket, outcomes));
        })
    }

    /// Proposes to merge the next records of the journal. The disk worker reads them, so that a
    /// slow disk does not delay the driver.
    fn merge_journal(&self, ticket: Ticket, follows: u64, len: usize) {
        // The journal may be open. Later records are left out, because they are newer than `now`.
        let last = self.journal.gate.read().last_sequence();
        let now = self.promise_time();
        let mut commands = {
            let view = self.ledger.view();
            self.journal.gate.read().plan_ends(&*view, now.lease)
        };
        let (proposals, on_outcome) = (Arc::clone(&self.proposals), self.on_outcome(ticket));
        let lifecycle = Arc::clone(&self.lifecycle);
        self.disk_worker().queue(move |log| {
            let records = read_journal(log, follows).take(len);
            let records = records.collect::<Result<Vec<_>, _>>()?;
            let records = records.into_iter().take_while(|record| record.sequence <= last);
            commands.extend(plan_merges(records, follows, now));
            // [AV-J6] The batch skips replaced records. If a crash undid their replacement, they
            // would reappear with numbers that count as merged.
            let on_durable = Box::new(move |durable: Result<(), StorageError>| match durable {
                Ok(()) => proposals.propose(Proposer::Member, commands, on_outcome),
                Err(error) => lifecycle.fail(&error),
            });
            log.append_journal(Vec::new(), on_durable)
        });
    }

    fn promise_time(&self) -> PromiseTime {
        let applied = self.ledger.view().globals().log_time;
        let published = self.publication.load();
        published.standing.promise_time(self.clocks.boot(), self.clocks.wall(), applied)
    }
}

fn is_of_gates(action: &Action) -> bool {
    matches!(
        action,
        Action::CloseJournal
            | Action::CloseProposals
            | Action::OpenJournal(_)
            | Action::OpenProposals(_)
            | Action::Returned(_)
    )
}

fn log_event(event: LogEvent) {
    match event {
        LogEvent::QuorumStandsStill => tracing::warn!(event = "quorum_stands_still"),
        LogEvent::ReturnTimedOut => tracing::warn!(event = "return_timed_out"),
        LogEvent::DrainDone(member) => tracing::info!(event = "drain_done", member = member.0),
        LogEvent::ContactLost(member) => {
            tracing::warn!(event = "quorum_lost", member = member.0);
        }
        LogEvent::ClockSkewed(member, millis) => {
            let seconds = millis / 1000;
            tracing::warn!(event = "clock_skewed", member = member.0, seconds);
        }
        LogEvent::FarAway(member, millis) => {
            tracing::warn!(event = "peer_far_away", member = member.0, millis);
        }
        LogEvent::ClockAgrees(member, millis) => {
            let seconds = millis / 1000;
            tracing::info!(event = "clock_skew_ended", member = member.0, seconds);
        }
        LogEvent::Paused(millis) => {
            tracing::warn!(event = "paused_or_clock_stepped", seconds = millis / 1000);
        }
        LogEvent::GoesOnAlone => tracing::warn!(event = "serving_without_partner"),
        LogEvent::PartnerMayServe(sign) => {
            tracing::warn!(event = "partner_may_serve", sign = sign.as_str());
        }
        LogEvent::StateDiffers(member, index) => {
            tracing::error!(event = "state_differs", member = member.0, index);
        }
    }
}

/// Starts the driver. With `ends` it gets its own thread, so that blocked workers of the shared
/// runtime do not delay it. In a simulation there is no `ends`, and the driver runs as a task.
///
/// # Errors
/// If the system cannot start the thread.
pub(crate) fn start<RT: AsyncRuntime, S: StateMachineStore>(
    driver: Driver<RT, S>,
    ends: Option<oneshot::Sender<()>>,
) -> std::io::Result<()> {
    let Some(ends) = ends else {
        drop(RT::spawn(driver.run()));
        return Ok(());
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
    let run = move || {
        runtime.block_on(driver.run());
        drop(runtime);
        drop(ends);
    };
    std::thread::Builder::new().name("driver".into()).spawn(run).map(drop)
}
