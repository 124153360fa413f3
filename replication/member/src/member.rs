//! The state machine for the whole life of a member.
//!
//! A member must know at any moment whether it may promise an address to a client. That depends on
//! its log, disk, clocks and peers, and each can fail and recover at any time. [`Member`] is a
//! plain value. The driver passes it an [`Event`] with the [`Facts`] of the moment, and carries out
//! the [`Action`]s that it returns. Nothing else changes a member. Its [`Phase`] decides what it
//! may promise; `phase.rs` has the table.
//!
//! A phase is left in one order (AV-G2): its gate closes, the new standing is published, and then
//! the actions of the new phase follow. So each promise either entered before and is counted, or is
//! refused. Two things may still arrive late:
//!
//! - *An outcome of an earlier phase.* Each ticket is used once, so it is ignored.
//! - *A journal record.* It may enter in the very turn in which the gate closes. So the journal's
//!   length counts only from the next turn on.

use crate::alarms::Alarms;
use crate::authority::{Authority, BootTime, SendTime, StoredAuthority};
use crate::balance::PoolRotation;
use crate::drain::{DrainProgress, Drains};
use crate::event::{Action, Event, LogEvent, Observation, ReplacedReason, Ticket};
use crate::facts::Facts;
use crate::knowledge_tracker::{KnowledgeTracker, StoredKnowledge, Turn};
use crate::leading::{Leading, best_heir};
use crate::lease_clock::{LeaseClock, StoredClock};
use crate::limits;
use crate::lookout::{Lookout, Sign};
use crate::merge_progress::MergeProgress;
use crate::mode::{Mode, SilentReason};
use crate::needs::OwnNeeds;
use crate::phase::Phase;
use crate::quorum::Quorum;
use crate::repair::Repair;
use crate::report::{Peers, Report};
use crate::standing::Standing;
use crate::state_check::StateCheck;
use replication_ledger::{
    Globals, LedgerView, LogTime, MemberId, Outcome, PartnerDown, Role, Session, Timestamp,
    Version, merged_sequence,
};
use std::collections::BTreeMap;
use std::sync::Arc;

mod duties;
mod phases;

/// Everything that a member needs when its process starts.
#[derive(Clone, Debug)]
pub struct Start {
    /// Its id.
    pub me: MemberId,
    /// Server or witness.
    pub role: Role,
    /// Identifies this boot of the machine.
    pub boot_id: u128,
    /// Identifies this run of the boot clock. The number was never used before.
    pub run: u128,
    /// The boot clock now.
    pub boot: BootTime,
    /// The wall clock now.
    pub wall: Timestamp,
    /// The newest session number that this member ever used.
    pub session: Session,
    /// The authority that was stored last.
    pub authority: Option<StoredAuthority>,
    /// The clocks that were stored last.
    pub clock: Option<StoredClock>,
    /// What was stored with the clocks for leasequery replies.
    pub knowledge: StoredKnowledge,
    /// Index of the last entry in the log.
    pub log_end: u64,
    /// The first command of a new epoch, if this member has to start one.
    pub assertion: Option<PartnerDown>,
    /// Set if the cluster continued without this member.
    pub replaced: Option<ReplacedReason>,
    /// Set if a damaged log was replaced, and the repair is not over.
    pub repair: Option<Repair>,
    /// The newest version that this program supports.
    pub newest: Version,
}

/// The state machine of one member.
#[derive(Clone, Debug)]
pub struct Member {
    me: MemberId,
    role: Role,
    newest: Version,
    started_at: BootTime,

    phase: Phase,
    /// When the phase was entered.
    since: BootTime,
    /// When it last left a phase in which clients are served.
    served_until: Option<BootTime>,
    /// It was paused, and has not begun to serve since. `served_until` then looks too recent.
    was_paused: bool,
    number: u64,
    session: Session,
    /// The session number is durable, and own commands may be sent in this session.
    has_session: bool,
    had_contact: bool,
    assertion: Option<PartnerDown>,
    replaced: Option<ReplacedReason>,
    repair: Option<Repair>,
    /// The log may lack entries that were committed before this start.
    lacks_entries: bool,
    /// No voter may have those entries any more.
    is_lossy: bool,

    authority: Authority,
    lookout: Lookout,
    /// It has logged that it goes on alone.
    goes_on_alone: bool,
    needs: OwnNeeds,
    clock: LeaseClock,
    knowledge: KnowledgeTracker,
    quorum: Quorum,
    peers: Peers,
    leading: Option<Leading>,
    drains: Drains,
    drain_progress: BTreeMap<MemberId, DrainProgress>,
    state_check: StateCheck,
    alarms: Alarms,
    settled_index: u64,

    next_ticket: u64,
    /// The pending command without which the phase cannot end (a merge, a return or partner-down),
    /// and when the next one may be sent.
    way_back: Option<Ticket>,
    way_back_at: BootTime,
    merge: MergeProgress,
    /// When this member requested its return last.
    asked_at: Option<SendTime>,
    /// The ledger refused the return that this member has requested.
    is_return_refused: bool,
    /// The applied index when the requested return was first seen in the ledger.
    returned_index: Option<u64>,
    /// The applied index when it began to serve with a quorum last.
    serving_index: u64,
    /// The pending housekeeping proposal, and when each kind of housekeeping is due again.
    duty: Option<Ticket>,
    settle_at: BootTime,
    housekeeping_at: BootTime,
    pool_rotation: PoolRotation,
    drains_at: BootTime,
    /// A request to Raft is pending, and when the next one may be sent.
    is_request_pending: bool,
    request_at: BootTime,
    /// The newest revision of the configuration, and until when a large entry may be on its way.
    revision: u64,
    transfer_until: BootTime,

    /// The turn in which the gate to the journal closed last.
    closed_turn: u64,
    /// The applied index when the whole journal was merged. The journal is deleted once the log is
    /// durable up to this index.
    merged_at: Option<u64>,
    /// When a write was last unfinished for more than 1 s.
    disk_slow_at: Option<BootTime>,
    clocks_stored: Option<(BootTime, Timestamp)>,
}

impl Member {
    /// Creates a member whose process has just started.
    pub fn start(start: Start) -> Member {
        let Start { me, role, boot_id, run, boot, wall, .. } = start;
        let followed = start.clock.map_or(0, |clock| clock.followed);
        Member {
            me,
            role,
            newest: start.newest,
            started_at: boot,
            phase: Phase::NoCluster,
            since: boot,
            served_until: None,
            was_paused: false,
            number: 1,
            session: start.session,
            has_session: false,
            had_contact: false,
            assertion: start.assertion,
            replaced: start.replaced,
            repair: start.repair,
            lacks_entries: start.repair.is_some_and(Repair::is_unproven),
            is_lossy: false,
            authority: Authority::start(boot_id, run, boot, wall, start.authority),
            lookout: Lookout::new(boot),
            goes_on_alone: false,
            needs: OwnNeeds::default(),
            clock: LeaseClock::start(boot_id, boot, wall, start.clock, start.log_end),
            knowledge: KnowledgeTracker::start(start.knowledge, boot_id, followed),
            quorum: Quorum::new(boot),
            peers: Peers::default(),
            leading: None,
            drains: Drains::default(),
            drain_progress: BTreeMap::new(),
            state_check: StateCheck::default(),
            alarms: Alarms::default(),
            settled_index: 0,
            next_ticket: 1,
            way_back: None,
            way_back_at: boot,
            merge: MergeProgress::begin(0, boot),
            asked_at: None,
            is_return_refused: false,
            returned_index: None,
            serving_index: 0,
            duty: None,
            settle_at: boot,
            housekeeping_at: boot,
            pool_rotation: PoolRotation::default(),
            drains_at: boot,
            is_request_pending: false,
            request_at: boot,
            revision: 0,
            transfer_until: boot,
            closed_turn: 0,
            merged_at: None,
            disk_slow_at: None,
            clocks_stored: None,
        }
    }

    /// Handles one event. Nothing else changes a member.
    pub fn handle(
        &mut self,
        event: Event,
        facts: &Facts<'_>,
        ledger: &impl LedgerView,
    ) -> Vec<Action> {
        let globals = ledger.globals();
        let mut actions = Vec::new();
        self.read_clocks(facts, globals, &mut actions);
        self.take(event, facts, globals, &mut actions);
        if facts.disk.oldest_write_millis > limits::DISK_SLOW_MILLIS {
            self.disk_slow_at = Some(facts.boot);
        }
        self.watch_quorum(facts, globals);
        self.compare_states(facts, globals, &mut actions);
        self.watch_merge(facts, globals, &mut actions);
        self.watch_return(globals);
        while let Some(next) = self.next_phase(facts, globals) {
            self.enter(next, facts, globals, &mut actions);
        }
        self.watch_lookout(facts, globals, &mut actions);
        self.go_on(facts, globals, &mut actions);
        self.follow_repair(globals, &mut actions);
        self.settle(facts);
        self.keep_house(facts, ledger, &mut actions);
        self.watch_transfers(facts, globals);
        self.ask_raft(facts, globals, &mut actions);
        self.forget_journal(facts, globals, &mut actions);
        self.knowledge.follow(&Turn {
            boot: facts.boot,
            own_wall: facts.wall,
            lease: self.clock.lease(facts.boot, globals.log_time),
            is_serving: self.phase == Phase::Serving,
            repair: self.repair,
            globals,
        });
        self.store_clocks(facts, globals, &mut actions);
        let news = self.alarms.update(&self.peers, facts, globals);
        actions.extend(news.into_iter().map(Action::Log));
        actions
    }

    // Clocks and peers.

    // [AV-T1] The lease clock follows the log. On a leader it runs with the boot clock. [AV-T3] A
    // pause counts as a restart: reports from before it are outdated.
    fn read_clocks(&mut self, facts: &Facts<'_>, globals: &Globals, actions: &mut Vec<Action>) {
        let passed = facts.wall.millis_since(self.authority.wall_read());
        if self.authority.read_clocks(facts.boot, facts.wall) {
            actions.push(Action::Log(LogEvent::Paused(passed)));
            self.was_paused = true;
            self.lookout.paused(facts.boot);
            self.peers.forget();
            self.quorum.paused(facts.boot);
            self.leading = None;
        }
        let arrival = facts.raft.applied_arrival.unwrap_or(facts.boot);
        if globals.log_time == LogTime::default() {
            self.clock.begin(facts.boot, facts.wall);
        } else if facts.raft.own_term_applied {
            self.clock.lead(globals.applied_index, globals.log_time, arrival);
        } else {
            self.clock.follow(globals.applied_index, globals.log_time, arrival);
        }
    }

    fn take(
        &mut self,
        event: Event,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        match event {
            Event::Tick => {}
            Event::Report(report) => self.take_report(report, false, facts.boot),
            Event::Answer(report) => self.take_report(report, true, facts.boot),
            Event::RoutineReport { report, is_answer, arrived_at } => {
                self.take_report(report, is_answer, arrived_at);
            }
            Event::PeerDown(member) => self.peers.refused(member, facts.boot),
            Event::Refused(reason) => {
                if self.replaced.is_none() {
                    self.replaced = Some(reason);
                    actions.push(Action::StoreReplaced(reason));
                }
            }
            Event::CaughtUp { is_lossy } => (self.lacks_entries, self.is_lossy) = (false, is_lossy),
            Event::SessionStored(session) => {
                if session == self.session && self.phase == Phase::Renewing {
                    self.has_session = true;
                    actions.push(Action::BeginSession(session));
                }
            }
            Event::ClocksStored(boot, wall) => {
                if self.clocks_stored.is_none_or(|(known, _)| known < boot) {
                    self.clocks_stored = Some((boot, wall));
                }
            }
            Event::Outcome(ticket, outcomes) => self.take_outcome(ticket, outcomes, facts),
            Event::RequestEnded => self.is_request_pending = false,
            Event::DrainEnding(member, begins) => {
                match begins {
                    true => self.drains.ending.insert(member),
                    false => self.drains.ending.remove(&member),
                };
            }
            Event::Observed(Observation::Sign(sign)) => {
                if self.is_unconfirmed(facts, globals) && self.lookout.saw(sign, facts.boot) {
                    actions.push(Action::Log(LogEvent::PartnerMayServe(sign)));
                }
            }
            Event::Observed(Observation::Paired { run }) => {
                // [AV-T3] An answer from before a pause is outdated.
                if run == self.run() {
                    self.lookout.paired(facts.boot);
                }
            }
            Event::Observed(Observation::Client) => self.lookout.heard_client(facts.boot),
            Event::Observed(Observation::Deaf(is_deaf)) => self.needs.is_deaf = is_deaf,
            Event::Observed(Observation::Leaving) => self.needs.is_leaving = true,
            Event::Observed(Observation::Exiting) => self.needs.is_exiting = true,
            Event::Observed(Observation::Starved(pool)) => self.needs.starved(pool, facts.boot),
        }
    }

    fn take_report(&mut self, report: Report, is_answer: bool, now: BootTime) {
        let member = report.member;
        if let Some(echo) = report.echo {
            self.authority.echoed(echo);
        }
        if let Some(leading) = &mut self.leading {
            leading.received(member, report.send_time);
        }
        let run = self.run();
        // [AV-I7] A silent partner may be about to begin a new epoch.
        if report.mode.serves() && report.seen.is_some_and(|seen| seen.run == run) {
            self.lookout.met_partner();
        }
        if let Some(at) = self.peers.received(report, run, now) {
            self.quorum.had_contact(at, now);
        }
        if is_answer {
            self.peers.answered(member, now);
        }
    }

    fn take_outcome(&mut self, ticket: Ticket, outcomes: Option<Vec<Outcome>>, facts: &Facts<'_>) {
        if self.duty == Some(ticket) {
            self.duty = None;
        }
        if self.way_back != Some(ticket) {
            return;
        }
        self.way_back = None;
        let is_refused = outcomes.as_ref().is_some_and(|outcomes| {
            outcomes.iter().any(|outcome| matches!(outcome, Outcome::Refused(_)))
        });
        if self.phase == Phase::Asking {
            // Without an outcome, the return may still be committed. It is the first command.
            let first = outcomes.iter().flatten().next();
            self.is_return_refused = matches!(first, Some(Outcome::Refused(_)));
        } else if is_refused || outcomes.is_none() {
            self.way_back_at = facts.boot.plus_millis(limits::SETTLE_INTERVAL_MILLIS);
        }
    }

    /// Notes the log index at which this member's return was applied at the latest.
    fn watch_return(&mut self, globals: &Globals) {
        let own = globals.members.get(&self.me).filter(|own| self.is_in_session(own));
        if self.phase == Phase::Asking && own.is_some() {
            self.returned_index.get_or_insert(globals.applied_index);
        }
    }

    fn watch_quorum(&mut self, facts: &Facts<'_>, globals: &Globals) {
        let now = facts.boot;
        self.peers.retain(&facts.raft.members);
        let voters = facts.raft.voters.iter().flatten().copied();
        self.quorum.patience_millis = self.peers.patience_millis(voters);
        if facts.raft.leads {
            let same_term = |leading: &Leading| leading.term == facts.raft.term;
            let leading = self.leading.take().filter(same_term);
            let mut leading = leading.unwrap_or_else(|| Leading::new(facts.raft.term, now));
            leading.turn(facts, globals);
            let is_only_voter = facts.raft.voters.iter().flatten().all(|voter| *voter == self.me);
            let confirmed_at = if is_only_voter { Some(now) } else { leading.confirmed_at() };
            if let Some(at) = confirmed_at {
                self.quorum.had_contact(at, now);
            }
            let anchor = leading.anchor(self.me, facts, globals);
            if let Some(at) = anchor.or(is_only_voter.then_some(now)) {
                self.authority.had_contact(at);
            }
            self.leading = Some(leading);
        } else {
            self.leading = None;
        }
        let may_run = |member: MemberId| member == self.me || self.peers.may_run(member);
        if !facts.raft.is_quorum(may_run) {
            // The host of a killed process refuses connections. If a majority is down, the member
            // does not wait for the isolation delay of 1 s.
            self.quorum.forget_contact();
        }
        self.quorum.observe(globals.applied_index, now);
        if self.quorum.is_in_contact(now) {
            self.had_contact = true;
            self.clock.settle(now, facts.wall);
        }
    }

    fn compare_states(&mut self, facts: &Facts<'_>, globals: &Globals, actions: &mut Vec<Action>) {
        let differing = self.state_check.compare(globals.published_checksum, &self.peers, facts);
        for (member, index) in differing {
            actions.push(Action::Log(LogEvent::StateDiffers(member, index)));
        }
    }

    // Functions that only read.

    /// Returns the event for a report that has just arrived.
    pub fn event_of(&self, report: Report, is_answer: bool, now: BootTime) -> Event {
        let is_routine = self.phase == Phase::Serving
            && self.quorum.away_millis(now) < limits::ROUTINE_MILLIS
            && self.peers.is_routine(&report, now);
        match (is_routine, is_answer) {
            (true, _) => Event::RoutineReport { report, is_answer, arrived_at: now },
            (false, true) => Event::Answer(report),
            (false, false) => Event::Report(report),
        }
    }

    /// Returns this member's report for another one.
    pub fn report_to(&self, peer: MemberId, facts: &Facts<'_>, globals: &Globals) -> Report {
        let confirmed_at = match &self.leading {
            Some(_) if facts.raft.voters.iter().flatten().all(|voter| *voter == self.me) => {
                Some(facts.boot)
            }
            Some(leading) => leading.confirmed_at(),
            None => None,
        };
        let age = |at: BootTime| u32::try_from(facts.boot.millis_since(at)).ok();
        Report {
            member: self.me,
            session: self.session,
            mode: self.mode(facts, globals),
            last_index: facts.raft.last_index,
            applied_index: globals.applied_index,
            settled_index: self.settled_index,
            newest: self.newest,
            checksum: globals.published_checksum,
            wall: facts.wall,
            quorum_age_millis: confirmed_at.and_then(age),
            send_time: self.authority.send_time(facts.boot),
            seen: self.peers.state(peer).map(|state| state.report.send_time),
            echo: self.leading.as_ref().and_then(|leading| leading.echo(peer, facts, globals)),
            reached: self.peers.reached(facts.boot),
            needs: (globals.version > Version::FIRST).then(|| self.needs.at(facts.boot)),
        }
    }

    /// The mode that operators see for the present phase.
    pub fn mode(&self, facts: &Facts<'_>, globals: &Globals) -> Mode {
        let is_only_voter = facts.raft.voters.iter().flatten().all(|voter| *voter == self.me);
        let asserted = globals.assertion.is_some_and(|assertion| assertion.survivor == self.me);
        let is_voter = facts.raft.is_voter(self.me);
        if self.phase == Phase::Replaced && self.is_rolled_back() {
            return Mode::Silent(SilentReason::Starting);
        }
        self.phase.mode(asserted && is_only_voter, is_voter, self.had_contact)
    }

    /// The standing for packet threads. It is valid for 1 s.
    pub fn standing(&self, facts: &Facts<'_>, globals: &Globals) -> Standing {
        Standing {
            number: self.number,
            phase: self.phase,
            mode: self.mode(facts, globals),
            session: self.session,
            valid_until: facts.boot.plus_millis(limits::STANDING_VALID_MILLIS),
            limit: self.limit(facts, globals),
            clock: self.clock,
            writes_log_time: self.writes_log_time(facts),
            is_unconfirmed: self.is_unconfirmed(facts, globals),
            awaits_network: self.awaits_network(facts),
            holds_until: self.holds_until(facts),
            serving_peers: self.peers.serving(facts.boot).collect(),
            published: (facts.boot, facts.wall),
            cluster_clock: self
                .knowledge
                .clock(globals, self.clock.lease(self.started_at, globals.log_time)),
            tracker: self.knowledge.clone(),
            is_interrupted: self.authority.is_interrupted() || self.was_paused,
            has_journal: merged_sequence(globals, self.me) < facts.disk.journal_last,
            version: globals.version,
        }
    }

    /// The value to store with the clocks, for [`Start::knowledge`].
    pub fn knowledge_to_store(&self) -> Arc<StoredKnowledge> {
        Arc::clone(self.knowledge.stored())
    }

    /// The phase.
    pub fn phase(&self) -> Phase {
        self.phase
    }

    /// True once this member has begun to hand over its clients before it stops.
    pub fn is_leaving(&self) -> bool {
        self.needs.is_leaving
    }

    /// The session.
    pub fn session(&self) -> Session {
        self.session
    }

    /// The highest log index that this member has settled.
    pub fn settled_index(&self) -> u64 {
        self.settled_index
    }

    /// The reason why the cluster continued without this member, if it did.
    pub fn replaced(&self) -> Option<ReplacedReason> {
        self.replaced
    }

    fn is_rolled_back(&self) -> bool {
        self.replaced == Some(ReplacedReason::RolledBack)
    }

    /// The state of the repair of a damaged or rolled-back log, while that is not over.
    pub fn repair(&self) -> Option<Repair> {
        self.is_rolled_back().then_some(Repair::Unproven { lacks_journal: true }).or(self.repair)
    }

    /// True from the discovery of such a log until the next return.
    pub fn is_unproven(&self) -> bool {
        self.repair().is_some_and(Repair::is_unproven)
    }

    /// The sign because of which this server of a pair keeps to its authority.
    pub fn sign(&self) -> Option<Sign> {
        self.lookout.sign()
    }

    /// Identifies the time since the last start or pause.
    pub fn run(&self) -> u128 {
        self.authority.run()
    }

    /// True if the partner has confirmed, since the last start or pause, that both are a pair.
    pub fn has_met_partner(&self) -> bool {
        self.lookout.has_met_partner()
    }

    /// The other members, by their newest reports.
    pub fn peers(&self) -> &Peers {
        &self.peers
    }

    /// The progress of a member's drain; `None` if it is not being drained.
    pub fn drain_progress(&self, member: MemberId, globals: &Globals) -> Option<DrainProgress> {
        let seen = self.drain_progress.get(&member).copied();
        let is_drained = globals.draining.contains(&member);
        is_drained.then(|| seen.unwrap_or_else(|| DrainProgress::begun(globals, member)))
    }

    /// The member that would take over the lead from this one.
    pub fn heir(&self, facts: &Facts<'_>, globals: &Globals) -> Option<MemberId> {
        best_heir(self.me, facts, &self.peers, globals)
    }

    /// True if this member is in contact with a leader that has a quorum.
    pub fn is_in_contact(&self, now: BootTime) -> bool {
        self.quorum.is_in_contact(now)
    }
}
