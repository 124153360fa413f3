//! Tests of a member's phases, event by event.

use replication_ledger::{
    AutoPartnerDown, Batch, Checksum, Command, Globals, LedgerView, LogTime, MemberId, Outcome,
    Proposal, ReferenceTable, Role, Session, Settings, Timestamp, Version, apply,
};
use replication_member::{
    Action, AuthorityTerms, BootTime, DiskFacts, Event, Facts, LogEvent, Member, Mode, Observation,
    Phase, RaftFacts, Repair, ReplacedReason, Report, SendTime, Sign, SilentReason, Start, Ticket,
    partner_down_case,
};
use std::collections::BTreeSet;

const ME: MemberId = MemberId(1);

/// A member that leads as the only voter, with the ledger that results from its log.
struct OnlyVoter {
    member: Member,
    table: ReferenceTable,
    raft: RaftFacts,
    disk: DiskFacts,
    now: i64,
    turn: u64,
    index: u64,
}

impl OnlyVoter {
    fn new() -> OnlyVoter {
        OnlyVoter::with_role(Role::Server)
    }

    fn with_role(role: Role) -> OnlyVoter {
        OnlyVoter::start(role, None)
    }

    fn start(role: Role, repair: Option<Repair>) -> OnlyVoter {
        let member = Member::start(Start {
            me: ME,
            role,
            boot_id: 1,
            run: 1,
            boot: BootTime(0),
            wall: Timestamp(0),
            session: Session(4),
            authority: None,
            clock: None,
            knowledge: Default::default(),
            log_end: 0,
            assertion: None,
            replaced: None,
            repair,
            newest: Version::FIRST,
        });
        let voters = BTreeSet::from([ME]);
        let raft = RaftFacts {
            term: 1,
            leader: Some(ME),
            leads: true,
            own_term_applied: true,
            voters: vec![voters.clone()],
            voter_sets: vec![voters.clone()],
            members: voters,
            ..RaftFacts::default()
        };
        let (table, disk) = (ReferenceTable::default(), DiskFacts::default());
        let mut voter = OnlyVoter { member, table, raft, disk, now: 0, turn: 0, index: 0 };
        voter.commit(vec![Command::Enroll {
            member: ME,
            name: "a".to_owned(),
            role,
            server_identifier: None,
            key: None,
        }]);
        voter
    }

    fn commit(&mut self, commands: Vec<Command>) -> Vec<Outcome> {
        self.index += 1;
        let proposal =
            Proposal { member: ME, session: self.member.session(), sequence: self.index, commands };
        let log_time = LogTime::of(Timestamp(1 + self.now.unsigned_abs()));
        let batch = Batch { log_time, proposals: vec![proposal] };
        self.disk.durable_index = self.index;
        apply(&mut self.table, self.index, batch).remove(0)
    }

    fn handle(&mut self, event: Event) -> Vec<Action> {
        self.turn += 1;
        self.now += 10;
        // Every turn commits an empty entry, because a quorum works only while the log moves.
        self.commit(Vec::new());
        let facts = facts(self.now, self.turn, &self.raft, self.disk);
        self.member.handle(event, &facts, &self.table)
    }

    fn globals(&self) -> &Globals {
        self.table.globals()
    }

    fn mode(&self) -> Mode {
        let facts = facts(self.now, self.turn, &self.raft, self.disk);
        self.member.mode(&facts, self.globals())
    }

    /// Carries out the member's actions until it requests its return. Returns the ticket and the
    /// commands of that request.
    fn ask(&mut self) -> (Ticket, Vec<Command>) {
        let mut event = Event::Tick;
        loop {
            let actions = self.handle(std::mem::replace(&mut event, Event::Tick));
            for action in actions {
                match action {
                    Action::StoreSession(session) => event = Event::SessionStored(session),
                    Action::Propose(ticket, commands) if self.member.phase() == Phase::Asking => {
                        return (ticket, commands);
                    }
                    _ => {}
                }
            }
            assert!(self.turn < 100, "it never asks: {:?}", self.member.phase());
        }
    }

    /// Carries out the member's actions until it serves.
    fn serve(&mut self) -> Vec<Action> {
        let mut all = Vec::new();
        let mut events = vec![Event::Tick];
        while self.member.phase() != Phase::Serving {
            let event = events.pop().unwrap_or(Event::Tick);
            for action in self.handle(event) {
                match &action {
                    Action::StoreSession(session) => events.push(Event::SessionStored(*session)),
                    Action::Propose(ticket, commands) => {
                        let outcomes = self.commit(commands.clone());
                        events.push(Event::Outcome(*ticket, Some(outcomes)));
                    }
                    _ => {}
                }
                all.push(action);
            }
            assert!(self.turn < 100, "it does not come to serve: {:?}", self.member.phase());
        }
        all
    }
}

fn facts(now: i64, turn: u64, raft: &RaftFacts, disk: DiskFacts) -> Facts<'_> {
    Facts {
        boot: BootTime(now),
        wall: Timestamp(now.unsigned_abs()),
        turn,
        has_cluster: true,
        raft,
        disk,
        offered: &|_| Vec::new(),
    }
}

fn place(actions: &[Action], is_it: impl Fn(&Action) -> bool) -> usize {
    actions.iter().position(is_it).expect("the member does it")
}

fn is_return(action: &Action) -> bool {
    matches!(action, Action::Propose(_, commands)
        if matches!(commands[..], [Command::ContactRestored { .. }]))
}

// proves [AV-G2] [AV-Q3]
#[test]
fn a_member_stores_a_new_session_returns_and_only_then_takes_promises() {
    let mut voter = OnlyVoter::new();
    let actions = voter.serve();
    let stored = place(&actions, |action| *action == Action::StoreSession(Session(5)));
    let returned = place(&actions, is_return);
    let opened = place(&actions, |action| matches!(action, Action::OpenProposals(_)));
    assert!(stored < returned && returned < opened, "{actions:?}");
    assert_eq!(voter.globals().members[&ME].session, Session(5));
    assert_eq!(voter.mode(), Mode::Quorum);
}

// proves [AV-F2]
#[test]
fn a_member_with_a_replaced_log_returns_only_when_it_has_caught_up() {
    let mut voter = OnlyVoter::start(Role::Server, Some(Repair::after_damage(None, false)));
    voter.handle(Event::Tick);
    voter.handle(Event::SessionStored(voter.member.session()));
    for _ in 0..3 {
        voter.now += 1_000;
        voter.handle(Event::Tick);
        assert_eq!(voter.member.phase(), Phase::Waiting);
    }
    let actions = voter.handle(Event::CaughtUp { is_lossy: false });
    let Action::Propose(_, commands) = &actions[place(&actions, is_return)] else { unreachable!() };
    voter.commit(commands.clone());
    let actions = voter.serve();
    assert!(actions.contains(&Action::StoreRepair(None)), "{actions:?}");
}

// proves [AV-F4]
#[test]
fn partner_down_with_a_replaced_log_is_lossy_even_in_a_pair() {
    for repair in [None, Some(Repair::after_damage(None, false))] {
        let mut voter = OnlyVoter::start(Role::Server, repair);
        let pair = vec![BTreeSet::from([ME, MemberId(2)])];
        (voter.raft.voters, voter.raft.voter_sets) = (pair.clone(), pair);
        let facts = facts(0, 0, &voter.raft, voter.disk);
        let case = partner_down_case(&voter.member, ME, 0, &facts, voter.globals());
        assert_eq!(case.map(|case| case.lossy), Ok(repair.is_some()));
    }
}

// proves [AV-F3]
#[test]
fn a_member_that_lost_journal_records_settles_nothing_for_one_mclt() {
    let mut voter = OnlyVoter::start(Role::Server, Some(Repair::after_damage(None, true)));
    voter.raft.committed_index = 1;
    voter.member.handle(
        Event::CaughtUp { is_lossy: false },
        &Facts { has_cluster: false, ..facts(0, 0, &voter.raft, voter.disk) },
        &voter.table,
    );
    voter.serve();
    let Some(Repair::KeepsBack { until }) = voter.member.repair() else { panic!("it waits") };
    assert!(until > Timestamp::from_seconds(3_600));
    let again = Repair::after_damage(voter.member.repair(), false);
    assert_eq!(again, Repair::Unproven { lacks_journal: true });
    while voter.globals().log_time.at < until {
        assert_eq!(voter.member.settled_index(), 0);
        voter.now += 900;
        voter.handle(Event::Tick);
    }
    assert_eq!((voter.member.repair(), voter.member.settled_index()), (None, 1));
}

// proves [AV-D2]
#[test]
fn a_disk_that_finishes_nothing_silences_its_member_until_it_works_again() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    voter.disk.oldest_write_millis = 1_900;
    voter.handle(Event::Tick);
    assert_eq!(voter.mode(), Mode::Quorum, "no other server serves: it may take two seconds");
    voter.disk.oldest_write_millis = 2_100;
    let actions = voter.handle(Event::Tick);
    assert_eq!(voter.mode(), Mode::Silent(SilentReason::DiskSlow));
    assert!(actions.contains(&Action::CloseProposals), "{actions:?}");
    voter.disk.oldest_write_millis = 0;
    voter.serve();
    assert_eq!(voter.globals().members[&ME].session, Session(6), "a new session");
}

#[test]
fn an_outcome_that_comes_late_says_nothing_of_the_present_phase() {
    let mut voter = OnlyVoter::new();
    let actions = voter.serve();
    let Action::Propose(ticket, _) = &actions[place(&actions, is_return)] else { unreachable!() };
    let ticket: Ticket = *ticket;
    voter.disk.has_failed = true;
    voter.handle(Event::Tick);
    voter.handle(Event::Outcome(ticket, Some(vec![Outcome::Done { count: 1 }])));
    assert_eq!(voter.mode(), Mode::Silent(SilentReason::DiskFailed), "only a restart helps");
}

/// Under load, an entry may be committed after its proposer has given it up.
#[test]
fn a_return_that_is_committed_late_counts_once_it_is_on_the_disk() {
    let mut voter = OnlyVoter::new();
    let (ticket, commands) = voter.ask();
    voter.handle(Event::Outcome(ticket, None));
    assert_eq!(voter.member.phase(), Phase::Asking, "it may still be committed");
    voter.commit(commands);
    voter.disk.durable_index = voter.index - 1;
    let late = voter.disk;
    let facts = facts(voter.now, voter.turn, &voter.raft, late);
    voter.member.handle(Event::Tick, &facts, &voter.table);
    assert_eq!(voter.member.phase(), Phase::Asking, "a crash would lose it");
    voter.handle(Event::Tick);
    assert_eq!(voter.member.phase(), Phase::Serving);
}

// proves [AV-D3]
#[test]
fn a_return_that_is_never_committed_is_a_failure_of_the_quorum() {
    let mut voter = OnlyVoter::new();
    let (ticket, _) = voter.ask();
    voter.handle(Event::Outcome(ticket, None));
    voter.now += 2_000;
    let actions = voter.handle(Event::Tick);
    assert!(actions.contains(&Action::Log(LogEvent::ReturnTimedOut)), "{actions:?}");
}

// proves [AV-J6] [AV-D3]
#[test]
fn a_large_journal_is_merged_without_a_pause_in_service_even_if_the_merge_stalls() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    (voter.disk.journal_len, voter.disk.journal_last) = (1_000, 1_000);
    voter.disk.journal_durable = 1_000;
    voter.commit(vec![Command::ContactRestored { member: ME, session: Session(6) }]);
    voter.handle(Event::Tick);
    let actions = voter.handle(Event::SessionStored(voter.member.session()));
    let is_batch = |action: &Action| matches!(action, Action::MergeJournal(_, 0, _));
    let Action::MergeJournal(ticket, ..) = actions[place(&actions, is_batch)] else {
        unreachable!()
    };
    assert_eq!(voter.mode(), Mode::Isolated);

    voter.handle(Event::Outcome(ticket, None));
    let mut actions = Vec::new();
    while !actions.contains(&Action::Log(LogEvent::ReturnTimedOut)) {
        actions = voter.handle(Event::Tick);
        assert_eq!(voter.mode(), Mode::Isolated);
        assert!(voter.now < 3_000, "the merge never times out");
    }
}

#[test]
fn a_change_of_voters_that_lost_its_leader_is_completed() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    // Both sets are alike, so that one member is a majority of each.
    let newest = BTreeSet::from([ME]);
    voter.raft.voters = vec![newest.clone(), newest.clone()];
    let actions = voter.handle(Event::Tick);
    assert!(actions.contains(&Action::AddVoters(newest)), "{actions:?}");
}

/// A report of another member, which can connect to these members.
fn report(member: u64, reached: &[u64]) -> Report {
    Report {
        member: MemberId(member),
        session: Session(1),
        mode: Mode::Quorum,
        last_index: 0,
        applied_index: 0,
        settled_index: 0,
        newest: Version::FIRST,
        checksum: Checksum::default(),
        wall: Timestamp(0),
        quorum_age_millis: None,
        send_time: SendTime { run: 7, at: BootTime(0) },
        seen: None,
        echo: None,
        reached: reached.iter().copied().map(MemberId).collect(),
        needs: None,
    }
}

// proves [AV-Q9]
#[test]
fn a_learner_gets_no_vote_while_the_leader_or_a_voter_in_contact_cannot_connect_to_it() {
    let check = |events: &[Event], unreached_from: &[u64]| {
        let mut voter = OnlyVoter::new();
        voter.serve();
        let learner = MemberId(3);
        for (member, name) in [(MemberId(2), "b"), (learner, "c")] {
            voter.commit(vec![Command::Enroll {
                member,
                name: name.to_owned(),
                role: Role::Server,
                server_identifier: None,
                key: None,
            }]);
        }
        voter.raft.voters = vec![BTreeSet::from([ME, MemberId(2)])];
        voter.raft.members = BTreeSet::from([ME, MemberId(2), learner]);
        voter.raft.matched.insert(learner, 1);
        let handled = events.iter().flat_map(|event| voter.handle(event.clone()));
        let actions: Vec<Action> = handled.collect();
        let gets_vote = actions.contains(&Action::AddVoters(BTreeSet::from([learner])));
        assert_eq!(gets_vote, unreached_from.is_empty(), "{events:?} {actions:?}");
        let facts = facts(voter.now, voter.turn, &voter.raft, voter.disk);
        let expected: Vec<MemberId> = unreached_from.iter().copied().map(MemberId).collect();
        assert_eq!(voter.member.unreached_from(learner, &facts), expected, "{events:?}");
    };
    let learner_answers = || Event::Answer(report(3, &[1, 2]));
    check(&[Event::Report(report(3, &[1, 2])), Event::Report(report(2, &[1, 3]))], &[1]);
    check(&[Event::Report(report(2, &[1])), learner_answers()], &[2]);
    check(&[Event::Report(report(2, &[1, 3])), learner_answers()], &[]);
    // Member 2 is not in contact, so it need not reach the learner.
    check(&[learner_answers()], &[]);
}

#[test]
fn only_an_unchanged_report_of_a_healthy_member_waits_for_the_next_turn() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    voter.raft.members.insert(MemberId(2));
    let same = Report { wall: Timestamp(100), ..report(2, &[1]) };
    let waits = |voter: &OnlyVoter, report: &Report, delay: i64| {
        let event = voter.member.event_of(report.clone(), true, BootTime(voter.now + delay));
        matches!(event, Event::RoutineReport { .. })
    };
    assert!(!waits(&voter, &same, 0), "the first report");
    voter.handle(Event::Answer(report(2, &[1])));
    assert!(waits(&voter, &same, 100));
    assert!(!waits(&voter, &same, 350), "the sender would count as not serving meanwhile");
    for changed in [
        Report { mode: Mode::Isolated, ..same.clone() },
        Report { applied_index: 1, ..same.clone() },
        Report { quorum_age_millis: Some(0), ..same.clone() },
    ] {
        assert!(!waits(&voter, &changed, 100), "{changed:?}");
    }
    let arrived_at = BootTime(voter.now + 1);
    voter.handle(voter.member.event_of(same.clone(), true, arrived_at));
    assert_eq!(voter.member.peers().state(same.member).map(|it| it.received_at), Some(arrived_at));
    voter.handle(Event::PeerDown(same.member));
    assert!(!waits(&voter, &same, 0), "the sender was taken for down");
}

#[test]
fn a_witness_that_leads_hands_over_to_a_server() {
    let check = |leader: Role, other: Role, expected: Option<MemberId>| {
        let mut voter = OnlyVoter::with_role(leader);
        voter.serve();
        voter.commit(vec![Command::Enroll {
            member: MemberId(2),
            name: "b".to_owned(),
            role: other,
            server_identifier: None,
            key: None,
        }]);
        voter.raft.members = BTreeSet::from([ME, MemberId(2)]);
        voter.raft.voters = vec![voter.raft.members.clone()];
        voter.raft.matched.insert(MemberId(2), 1);
        let handled = (0..600).flat_map(|_| voter.handle(Event::Report(report(2, &[1]))));
        let actions: Vec<Action> = handled.collect();
        let heir = actions.iter().find_map(|action| match action {
            Action::HandOverLead(to) => Some(*to),
            _ => None,
        });
        assert_eq!(heir, expected, "{leader:?} {other:?} {actions:?}");
    };
    check(Role::Witness, Role::Server, Some(MemberId(2)));
    check(Role::Witness, Role::Witness, None);
    check(Role::Server, Role::Server, None);
}

#[test]
fn a_member_that_will_never_serve_leaves_raft() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    let actions = voter.handle(Event::Refused(ReplacedReason::OlderDisk));
    assert!(actions.contains(&Action::StopRaft), "{actions:?}");
}

// proves [AV-I5]
#[test]
fn a_merged_journal_is_kept_until_its_merge_is_on_the_disk() {
    let mut voter = OnlyVoter::new();
    voter.serve();
    (voter.disk.journal_len, voter.disk.journal_last) = (1, 0);
    let forgets = |voter: &mut OnlyVoter, durable_index| {
        voter.turn += 1;
        voter.disk.durable_index = durable_index;
        let facts = facts(voter.now, voter.turn, &voter.raft, voter.disk);
        let actions = voter.member.handle(Event::Tick, &facts, &voter.table);
        actions.iter().any(|action| matches!(action, Action::ForgetJournal(_)))
    };
    let applied = voter.index;
    assert!(!forgets(&mut voter, applied - 1), "a crash would lose both");
    assert!(forgets(&mut voter, applied));
}

// proves [AV-I4]
#[test]
fn a_server_that_has_just_returned_goes_on_alone_without_an_echo() {
    let mut voter = OnlyVoter::new();
    let pair = vec![BTreeSet::from([ME, MemberId(2)])];
    (voter.raft.voters, voter.raft.voter_sets) = (pair.clone(), pair);
    voter.raft.members = voter.raft.voters[0].clone();
    (voter.raft.leader, voter.raft.leads) = (Some(MemberId(2)), false);
    voter.raft.own_term_applied = false;
    let seen = Some(SendTime { run: 1, at: BootTime(0) });
    let of_leader = Report { seen, quorum_age_millis: Some(0), ..report(2, &[1]) };
    voter.handle(Event::Report(of_leader));
    voter.handle(Event::SessionStored(voter.member.session()));
    voter.commit(vec![Command::ContactRestored { member: ME, session: voter.member.session() }]);
    voter.serve();
    voter.handle(Event::PeerDown(MemberId(2)));
    voter.handle(Event::SessionStored(voter.member.session()));
    assert_eq!(voter.mode(), Mode::Isolated);
}

// proves [AV-I7] [AV-E2]
#[test]
fn after_a_restart_a_server_of_a_pair_goes_on_unless_something_forbids_it() {
    let order = |member| Some(AutoPartnerDown { member: MemberId(member), seconds: 60 });
    let usual = Settings::default;
    let cases = [
        (7, usual(), 2, None, true),
        (7, Settings { auto_partner_down: order(1), ..usual() }, 2, None, true),
        (7, Settings { auto_partner_down: order(2), ..usual() }, 2, None, false),
        (7, Settings { waits_after_restart: true, ..usual() }, 2, None, false),
        (7, usual(), 2, Some(Sign::PeerPort), false),
        (7, usual(), 3, None, false),
        (6, usual(), 2, None, false),
    ];
    for (position, (version, in_log, voters, sign, goes_on)) in cases.into_iter().enumerate() {
        let mut voter = OnlyVoter::new();
        voter.commit(vec![Command::RaiseVersion { version: Version(version) }]);
        voter.serve();
        let set = vec![(1..=voters).map(MemberId).collect::<BTreeSet<_>>()];
        (voter.raft.voters, voter.raft.voter_sets) = (set.clone(), set);
        (voter.raft.leads, voter.raft.own_term_applied) = (false, false);
        voter.raft.unapplied_terms = vec![AuthorityTerms::of(&in_log)];
        // A pause counts as a restart.
        voter.now += 7_200_000;
        voter.handle(Event::Tick);
        voter.handle(Event::SessionStored(voter.member.session()));
        sign.into_iter().for_each(|it| drop(voter.handle(Event::Observed(Observation::Sign(it)))));
        assert!(!voter.mode().serves(), "it looks first");
        voter.now += 2_000;
        let is_logged = voter.handle(Event::Tick).contains(&Action::Log(LogEvent::GoesOnAlone));
        assert_eq!((voter.mode().serves(), is_logged), (goes_on, goes_on), "case {position}");
    }
}

// proves [AV-I7]
#[test]
fn only_a_fresh_report_of_a_serving_partner_confirms_the_pair() {
    let cases = [
        (Mode::Isolated, Some(2), true),
        (Mode::Quorum, Some(2), true),
        (Mode::Isolated, Some(1), false),
        (Mode::Isolated, None, false),
        (Mode::Silent(SilentReason::Starting), Some(2), false),
    ];
    for (mode, seen_run, confirms) in cases {
        let mut voter = OnlyVoter::new();
        voter.serve();
        // The pause begins run 2.
        voter.now += 60_000;
        voter.handle(Event::Tick);
        let seen = seen_run.map(|run| SendTime { run, at: BootTime(voter.now) });
        voter.handle(Event::Answer(Report { mode, seen, ..report(2, &[1]) }));
        assert_eq!(voter.member.has_met_partner(), confirms, "{mode:?}, {seen_run:?}");
    }
}

// proves [AV-I7]
#[test]
fn after_a_pause_the_first_client_waits_until_the_others_could_have_refused() {
    let heard = |observation| Event::Observed(observation);
    let cases = [
        (Event::Tick, 4_000, false),
        (heard(Observation::Client), 2_700, false),
        (heard(Observation::Client), 2_800, true),
        (heard(Observation::Paired { run: 2 }), 0, true),
        (heard(Observation::Paired { run: 1 }), 0, false),
        (Event::PeerDown(MemberId(2)), 0, true),
    ];
    for (position, (event, millis, answers)) in cases.into_iter().enumerate() {
        let mut voter = OnlyVoter::new();
        voter.commit(vec![Command::RaiseVersion { version: Version(7) }]);
        voter.serve();
        let pair = vec![BTreeSet::from([ME, MemberId(2)])];
        voter.raft.members = pair[0].clone();
        (voter.raft.voters, voter.raft.voter_sets) = (pair.clone(), pair);
        (voter.raft.leads, voter.raft.own_term_applied) = (false, false);
        voter.now += 60_000;
        voter.handle(Event::Tick);
        voter.handle(Event::SessionStored(voter.member.session()));
        voter.now += 3_000;
        voter.handle(event);
        voter.now += millis;
        voter.handle(Event::Tick);
        let facts = facts(voter.now, voter.turn, &voter.raft, voter.disk);
        let standing = voter.member.standing(&facts, voter.globals());
        assert_eq!(standing.mode, Mode::Isolated, "case {position}");
        let mode = standing.mode_for_clients(facts.boot, facts.wall);
        assert_eq!(mode.serves(), answers, "case {position}");
    }
}

// proves [AV-T1]
#[test]
fn the_lease_clock_counts_from_the_arrival_of_an_entry_that_is_committed_late() {
    let OnlyVoter { mut member, table, raft, disk, .. } = OnlyVoter::new();
    let (written, now) = (table.globals().log_time, 40_000);
    let raft = RaftFacts { own_term_applied: false, applied_arrival: Some(BootTime(0)), ..raft };
    let facts = facts(now, 1, &raft, disk);
    member.handle(Event::Tick, &facts, &table);
    let time =
        member.standing(&facts, table.globals()).promise_time(facts.boot, facts.wall, written);
    assert_eq!(time.lease.millis_since(written.at), now);
}

#[test]
fn a_member_stops_serving_only_if_two_others_agree_on_another_state() {
    // Each other member reports the own checksum plus its offset.
    let check = |offsets: &[u64], expected: Mode| {
        let mut voter = OnlyVoter::new();
        voter.serve();
        while voter.globals().published_checksum.index == 0 {
            voter.handle(Event::Tick);
        }
        let own = voter.globals().published_checksum;
        let (mut actions, mut differing) = (Vec::new(), Vec::new());
        for (member, offset) in (2..).zip(offsets) {
            voter.raft.members.insert(MemberId(member));
            let checksum = Checksum { value: own.value.wrapping_add(*offset), ..own };
            for _ in 0..2 {
                let report = Report { checksum, ..report(member, &[1]) };
                actions.extend(voter.handle(Event::Report(report)));
            }
            let logged = Action::Log(LogEvent::StateDiffers(MemberId(member), own.index));
            differing.extend((*offset != 0).then_some(logged));
        }
        actions.retain(|action| matches!(action, Action::Log(LogEvent::StateDiffers(..))));
        assert_eq!(actions, differing, "{offsets:?}");
        assert_eq!(voter.mode(), expected, "{offsets:?}");
    };
    check(&[0, 0], Mode::Quorum);
    check(&[1], Mode::Quorum);
    check(&[1, 2], Mode::Quorum);
    check(&[0, 1, 1], Mode::Quorum);
    check(&[1, 1], Mode::Silent(SilentReason::StateDiffers));
}
