use super::*;
use crate::journal::plan_merges;
use crate::member_view::MemberView;
use replication_ledger::{
    Batch, BindingKey, ClassNumber, Command, Details, HardwareAddress, LedgerTable, Line, LogTime,
    Merge, Outcome, Prefix, Proposal, ReferenceTable, Reservation, ReservationKey, Role,
    RunningTime, Settings, Subnet, Timestamp, Vpn, VpnNumber, apply,
};

pub(super) const A: MemberId = MemberId(1);
pub(super) const B: MemberId = MemberId(2);
const NOW: u64 = 1_000_000;

pub(super) fn ip(last: u8) -> LeaseKey {
    LeaseKey::global(Ipv4Addr::new(10, 0, 0, last))
}

fn range(first: u8, last: u8) -> KeyRange {
    KeyRange { last: ip(last).ip, ..KeyRange::one(ip(first)) }
}

fn hardware(client: u8) -> HardwareAddress {
    HardwareAddress::new(1, &[2, 0, 0, 0, 0, client])
}

pub(super) fn client(number: u8) -> ClientKey {
    ClientKey::from_hardware(&hardware(number))
}

pub(super) fn bind(address: u8, number: u8) -> Bind {
    let reservation = (address == 9).then(|| ReservationKey::Hardware(hardware(42)));
    Bind {
        address: ip(address),
        client: client(number),
        hardware: hardware(number),
        lease_seconds: 40_000,
        reservation: reservation.filter(|_| number == 42),
        giaddr: Ipv4Addr::UNSPECIFIED,
        details: Details::relayed(vec![2, 1, number].into()),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    }
}

fn settings() -> Settings {
    let subnet = Subnet {
        pools: vec![range(1, 8).addresses()],
        reservations: vec![Reservation::new(ReservationKey::Hardware(hardware(42)), ip(9).ip)],
        ..Subnet::new(Prefix { address: ip(0).ip, len: 24 })
    };
    let of_red = Subnet { vpn: red(), ..subnet.clone() };
    Settings { subnets: vec![subnet, of_red], ..Settings::default() }
}

/// A VPN with the same pool, owners and reservation as the global one.
fn red() -> Vpn {
    Vpn::named(b"\0red"[..].into())
}

fn in_red(address: u8, number: u8) -> Bind {
    Bind { address: LeaseKey { vpn: red().number(), ..ip(address) }, ..bind(address, number) }
}

/// The committed state. A owns .1 to .4, and B owns .5 to .8. Client 1 has .1, client 2 had .2 and
/// released it, and client 5 has .5.
pub(super) fn applied() -> (ReferenceTable, u64) {
    let mut table = ReferenceTable::default();
    let mut index = 0;
    let mut commit = |sender: MemberId, command: Command| {
        index += 1;
        let proposal = Proposal {
            member: sender,
            session: Session(1),
            sequence: index,
            commands: vec![command],
        };
        let log_time = LogTime::of(Timestamp::from_seconds(NOW));
        apply(&mut table, index, Batch { log_time, proposals: vec![proposal] });
    };
    for (member, role) in [(A, Role::Server), (B, Role::Server)] {
        let name = format!("member-{member}");
        commit(A, Command::Enroll { member, name, role, server_identifier: None, key: None });
        commit(A, Command::ContactRestored { member, session: Session(1) });
    }
    commit(A, Command::Configure { replaces_revision: 0, settings: Box::new(settings()) });
    commit(A, Command::Bind(Box::new(bind(1, 1))));
    commit(A, Command::Bind(Box::new(bind(2, 2))));
    commit(A, Command::Release { address: ip(2), client: client(2), base_index: u64::MAX });
    commit(B, Command::Bind(Box::new(bind(5, 5))));
    (table, index)
}

/// The clocks so many seconds after the ledger was filled. The machine had run for 1,000 s then.
pub(super) fn at(seconds: u64) -> PromiseTime {
    PromiseTime {
        boot: BootTime(i64::try_from(seconds).expect("small") * 1000),
        lease: Timestamp::from_seconds(NOW + seconds),
        wall: Timestamp::from_seconds(NOW + seconds),
        running: RunningTime((1000 + seconds) * 1000),
        off_millis: 0,
        contact_off_millis: 0,
    }
}

/// Member A while it serves without a quorum.
pub(super) struct IsolatedMember {
    pub(super) table: ReferenceTable,
    pub(super) journal: Journal,
    pub(super) isolated: Isolated,
}

impl IsolatedMember {
    pub(super) fn new(unconfirmed: &[Command], barred: Vec<KeyRange>) -> IsolatedMember {
        let (table, _) = applied();
        let mut narrowing = Narrowing::default();
        narrowing.by_log(unconfirmed);
        let journal = Journal::default();
        let isolated = Isolated::begin(&table, &journal, A, Session(2), narrowing, barred);
        IsolatedMember { table, journal, isolated }
    }

    fn judge(&self, bind: &Bind, seconds: u64, limit: PromiseLimit) -> Result<u32, Refusal> {
        let promise = self.isolated.promise(&self.table, &self.journal, bind, at(seconds), limit);
        promise.map(|promise| promise.lease_seconds)
    }

    /// Makes and records a promise that the rules permit.
    pub(super) fn promise(&mut self, bind: &Bind, seconds: u64) -> JournalRecord {
        let promise = self.isolated.promise(
            &self.table,
            &self.journal,
            bind,
            at(seconds),
            PromiseLimit::Open,
        );
        self.record(promise.expect("it may be promised").record, seconds)
    }

    fn end(&mut self, address: LeaseKey, number: u8, seconds: u64) -> Result<u64, Refusal> {
        let (table, journal) = (&self.table, &self.journal);
        let record =
            self.isolated.end(table, journal, address, &client(number), None, at(seconds))?;
        Ok(self.record(record, seconds).sequence)
    }

    fn record(&mut self, record: JournalRecord, seconds: u64) -> JournalRecord {
        self.isolated.record(&self.table, &mut self.journal, &record, at(seconds));
        record
    }

    pub(super) fn view(&self) -> MemberView<'_, ReferenceTable> {
        MemberView::new(&self.table, &self.journal, A, Some(&self.isolated))
    }
}

/// The result of promising the address to the client under these restrictions.
fn promised(
    unconfirmed: &[Command],
    barred: Vec<KeyRange>,
    address: u8,
    number: u8,
) -> Result<u32, Refusal> {
    let member = IsolatedMember::new(unconfirmed, barred);
    member.judge(&bind(address, number), 10, PromiseLimit::Open)
}

// proves [AV-I1] [AV-I2] [AV-I3]
#[test]
fn an_isolated_member_renews_what_is_active_and_allocates_what_is_its_own() {
    let check = |address, number, expected| {
        assert_eq!(promised(&[], vec![], address, number), expected, "{address} to {number}");
    };
    check(1, 1, Ok(3600));
    check(5, 5, Ok(3600));
    check(3, 7, Ok(3600));
    check(9, 42, Ok(3600));
    check(1, 7, Err(Refusal::HeldByAnother));
    check(2, 2, Err(Refusal::NotYetFree));
    check(2, 7, Err(Refusal::NotYetFree));
    check(6, 7, Err(Refusal::NotOwner));
    check(9, 7, Err(Refusal::ReservedForAnother));
    check(77, 7, Err(Refusal::NoPool));
}

// proves [AV-I1]
#[test]
fn what_is_not_known_to_be_committed_restricts_and_never_permits() {
    let command = |address, number| Command::Bind(Box::new(bind(address, number)));
    let check = |unconfirmed: Vec<Command>, address, number, expected: Result<u32, Refusal>| {
        let found = promised(&unconfirmed, vec![], address, number);
        assert_eq!(found, expected, "{unconfirmed:?}: {address} to {number}");
    };
    let refused = Err(Refusal::NotWhileIsolated);
    check(vec![command(3, 7)], 3, 7, Ok(3600));
    check(vec![command(3, 7)], 3, 8, refused);
    check(vec![command(3, 7), command(3, 8)], 3, 7, refused);
    check(vec![command(6, 7)], 6, 7, Err(Refusal::NotOwner));
    check(
        vec![Command::Release { address: ip(1), client: client(1), base_index: u64::MAX }],
        1,
        1,
        refused,
    );
    check(vec![Command::Expire { addresses: vec![ip(1)] }], 1, 1, refused);
    check(vec![Command::Free { addresses: vec![ip(2)] }], 2, 7, refused);
    let journaled = |kind| {
        let record = IsolatedMember::new(&[], vec![]).promise(&bind(1, 1), 10);
        let record = JournalRecord { kind, ..record };
        plan_merges([record], 0, at(20)).remove(0)
    };
    check(vec![journaled(JournalKind::Promise)], 1, 1, Ok(3600));
    check(vec![journaled(JournalKind::Promise)], 1, 2, refused);
    check(vec![journaled(JournalKind::Release)], 1, 1, refused);
    check(vec![journaled(JournalKind::Decline)], 1, 1, refused);
    let moved = range(3, 6);
    check(vec![Command::Disown { range: moved }], 3, 7, Err(Refusal::Disowned));
    check(vec![Command::Disown { range: moved }], 5, 5, Ok(3600));
    check(vec![Command::Grant { range: moved, owner: Some(A) }], 6, 7, Err(Refusal::Disowned));
    let mut other = settings();
    other.subnets[0].pools[0].last = ip(3).ip;
    let configure = Command::Configure { replaces_revision: 1, settings: Box::new(other) };
    check(vec![configure.clone()], 4, 7, refused);
    check(vec![configure], 3, 7, Ok(3600));
    let barred = vec![range(0, 255)];
    assert_eq!(promised(&[], barred.clone(), 3, 7), refused);
    assert_eq!(promised(&[], barred, 1, 1), Ok(3600), "what is bound is not barred");
}

// proves [AV-I4]
#[test]
fn a_promise_ends_by_its_limit_and_what_expired_is_not_revived_under_one() {
    let member = IsolatedMember::new(&[], vec![]);
    let check = |seconds: u64, limit: PromiseLimit, expected: Result<u32, Refusal>| {
        let judged = member.judge(&bind(1, 1), seconds, limit);
        assert_eq!(judged, expected, "at {seconds} under {limit:?}");
    };
    check(10, PromiseLimit::Open, Ok(3600));
    check(10, PromiseLimit::Until(BootTime(110_900)), Ok(100));
    check(10, PromiseLimit::Until(BootTime(10_900)), Err(Refusal::NoAuthority));
    check(10, PromiseLimit::Over, Err(Refusal::NoAuthority));
    // The lease of 40,000 s is over.
    check(40_041, PromiseLimit::Open, Ok(3600));
    check(40_041, PromiseLimit::Until(BootTime(90_000_000)), Err(Refusal::NotWhileIsolated));
}

// proves [AV-I2]
#[test]
fn an_address_that_had_a_former_client_is_not_free_after_a_promise() {
    let (mut member, pool) = (IsolatedMember::new(&[], vec![]), range(1, 8));
    member.table.amend(ip(2), |binding| binding.state = BindingState::Free);
    let free = |it: &IsolatedMember| (it.view().next_free(A, pool), it.view().free_count(A, pool));
    assert_eq!(free(&member), (Some(ip(2)), 3));
    let record = member.promise(&bind(2, 7), 10);
    assert_eq!(free(&member), (Some(ip(3)), 2));

    member.isolated.update(&member.table, &member.journal, Narrowing::default());
    assert_eq!(free(&member), (Some(ip(3)), 2), "after a change of the applied state");

    let mut restarted = IsolatedMember::new(&[], vec![]);
    restarted.journal = Journal::load(&member.table, [record].into_iter(), 1, at(20));
    restarted.table = member.table;
    restarted.isolated.update(&restarted.table, &restarted.journal, Narrowing::default());
    assert_eq!(free(&restarted), (Some(ip(3)), 2), "after a restart");
}

// proves [AV-I3] [AV-I6]
#[test]
fn the_view_shows_the_journal_over_the_applied_state() {
    let mut member = IsolatedMember::new(&[], vec![]);
    let pool = range(1, 8);
    assert_eq!(member.view().next_free(A, pool), Some(ip(3)));
    let record = member.promise(&bind(3, 7), 10);
    assert_eq!((record.sequence, record.base_index), (1, 0));
    assert_eq!(member.view().next_free(A, pool), Some(ip(4)));
    assert_eq!(member.view().free_count(A, pool), 1);

    assert_eq!(member.end(ip(3), 7, 20), Ok(2));
    let again = member.judge(&bind(3, 8), 30, PromiseLimit::Open);
    assert_eq!(again, Err(Refusal::NotYetFree));
    assert_eq!(member.end(ip(1), 7, 20), Err(Refusal::NoSuchBinding));

    member.promise(&bind(1, 1), 40);
    let view = member.view();
    let shown = view.binding(ip(1)).expect("bound");
    assert_eq!(shown.cltt.log_time(), at(40).lease);
    assert_eq!(shown.until, at(0).lease.lease_end(40_000), "longer than in the last reply");
    let all: Vec<_> = view.bindings_from(ip(0)).map(|b| (b.address, b.state)).collect();
    let expected = [
        (ip(1), BindingState::Active),
        (ip(2), BindingState::Released),
        (ip(3), BindingState::Released),
        (ip(5), BindingState::Active),
    ];
    assert_eq!(all, expected);
    let of_client: Vec<_> = view.bindings_of_client(&client(1)).map(|b| b.address).collect();
    assert_eq!(of_client, [ip(1)]);
    let of_hardware: Vec<_> = view.bindings_of_hardware(&hardware(7)).map(|b| b.address).collect();
    assert_eq!(of_hardware, [ip(3)]);
    let of_remote: Vec<_> = view.bindings_of_remote_id(&[7]).map(|b| b.address).collect();
    assert_eq!(of_remote, [ip(3)]);
    assert_eq!(view.bindings_changed_after((0, ip(0))).count(), 4);
    assert_eq!(view.globals().buckets.owner(0), Some(A), "every client is its own");
}

// proves [AV-J1]
#[test]
fn an_address_has_one_record_with_the_latest_end_that_its_client_was_told() {
    let mut member = IsolatedMember::new(&[], vec![]);
    let long = member.promise(&Bind { lease_seconds: 3000, ..bind(3, 7) }, 10);
    let short = member.promise(&Bind { lease_seconds: 60, ..bind(3, 7) }, 20);
    assert_eq!((short.until, short.since), (long.until, long.since));
    assert_eq!((short.sequence, member.journal.len()), (2, 1));
    member.promise(&bind(4, 8), 30);
    assert_eq!(member.journal.len(), 2);
    // Each merge names the record before it. So a late copy can neither be merged twice nor skip a
    // record.
    let merges = plan_merges([short.clone(), JournalRecord { sequence: 9, ..short }], 0, at(40));
    let follows = merges.iter().map(|command| match command {
        Command::Merge(merge) => (merge.follows, merge.record.sequence, merge.is_over),
        other => panic!("{other:?}"),
    });
    assert_eq!(follows.collect::<Vec<_>>(), [(0, 2, false), (2, 9, false)]);
}

// proves [AV-I6]
#[test]
fn a_lossy_recovery_that_arrives_during_the_isolation_is_a_gap() {
    let mut member = IsolatedMember::new(&[], vec![]);
    let (index, log_time) = (member.table.globals().applied_index + 1, LogTime::of(at(5).lease));
    let commands = vec![Command::AssertLostEntries];
    let proposals = vec![Proposal { member: B, session: Session(1), sequence: 99, commands }];
    apply(&mut member.table, index, Batch { log_time, proposals });
    member.isolated.update(&member.table, &member.journal, Narrowing::default());
    let gaps = crate::Knowledge::complete(at(6).lease).gaps(member.view().globals(), false);
    assert!(gaps.may_lack_leases());
}

// proves [AV-T4]
#[test]
fn a_journal_record_keeps_its_time_across_a_reboot() {
    let mut member = IsolatedMember::new(&[], vec![]);
    let before = member.promise(&bind(3, 7), 10);
    let rebooted =
        |seconds| PromiseTime { off_millis: 600_000, wall: at(seconds + 600).wall, ..at(seconds) };
    let after = JournalRecord { off_millis: 600_000, ..member.promise(&bind(4, 8), 30) };
    member.journal = Journal::load(&member.table, [before, after].into_iter(), 2, rebooted(40));
    let view = member.view();
    let ages = [1, 3, 4].map(|last| {
        let binding = view.binding(ip(last)).expect("bound");
        let time = replication_ledger::BindingTimes::of(binding, &view).past(binding.cltt);
        rebooted(40).wall.seconds_since(time)
    });
    assert_eq!(ages, [640, 630, 10]);
}

// proves [AV-I6]
#[test]
fn after_a_restart_a_record_does_not_hide_a_later_committed_transaction() {
    let record = IsolatedMember::new(&[], vec![]).promise(&bind(1, 1), 10);
    let (mut table, index) = applied();
    let commands = vec![Command::Bind(Box::new(bind(1, 1)))];
    let proposals = vec![Proposal { member: B, session: Session(1), sequence: 99, commands }];
    apply(&mut table, index + 1, Batch { log_time: LogTime::of(at(20).lease), proposals });
    let journal = Journal::load(&table, [record].into_iter(), 1, at(30));
    let view = crate::MemberView::new(&table, &journal, A, None);
    assert_eq!(view.binding(ip(1)).map(|binding| binding.promised_by), Some(B));
}

// proves [AV-T2]
#[test]
fn a_promise_is_over_for_others_when_the_machine_was_off_for_long() {
    let record = IsolatedMember::new(&[], vec![]).promise(&bind(3, 7), 10);
    let merged = |off_millis| {
        let now = PromiseTime { off_millis, ..at(20) };
        match plan_merges([record.clone()], 0, now).remove(0) {
            Command::Merge(merge) => *merge,
            other => panic!("{other:?}"),
        }
    };
    let is_over = |merge: Merge| merge.is_over;
    assert!(!is_over(merged(3_500_000)) && is_over(merged(3_600_000)));
    // The client keeps the rest of its lease, by the clock of the member that promised it.
    let (mut table, index) = applied();
    let merge = Command::Merge(Box::new(merged(3_600_000)));
    let proposal = Proposal { member: A, session: Session(1), sequence: 99, commands: vec![merge] };
    let log_time = LogTime::of(at(3_700).lease);
    let outcomes = apply(&mut table, index + 1, Batch { log_time, proposals: vec![proposal] });
    assert!(matches!(outcomes[0][0], Outcome::Merged(_)));
    let left =
        table.binding(ip(3)).map(|binding| binding.until.lease_seconds_left(at(3_700).lease));
    assert_eq!(left, Some(3590), "10 s of it had passed");
}

#[test]
fn a_member_that_restarts_goes_on_where_its_journal_ends() {
    let mut before = IsolatedMember::new(&[], vec![]);
    let record = before.promise(&bind(3, 7), 10);
    let journal = Journal::load(&before.table, [record].into_iter(), 1, at(15));
    let narrowing = Narrowing::default();
    let isolated = Isolated::begin(&before.table, &journal, A, Session(3), narrowing, Vec::new());
    let mut after = IsolatedMember { table: before.table.clone(), journal, isolated };
    assert_eq!(after.view().binding(ip(3)), before.view().binding(ip(3)));
    let next = after.promise(&bind(4, 8), 20);
    assert_eq!((next.sequence, next.session), (2, Session(3)));
}

// proves [AV-I3] [AV-I6]
#[test]
fn what_is_promised_in_isolation_counts_only_in_its_vpn() {
    let mut member = IsolatedMember::new(&[], vec![range(0, 255)]);
    let judge = |member: &IsolatedMember, bind: &Bind| member.judge(bind, 10, PromiseLimit::Open);
    // The barred block is one of the global VPN. Only there, .1 is in use and .2 is ended.
    assert_eq!(judge(&member, &bind(3, 7)), Err(Refusal::NotWhileIsolated));
    for (address, number) in [(1, 7), (2, 8), (9, 42)] {
        member.promise(&in_red(address, number), 10);
    }
    assert_eq!(judge(&member, &in_red(5, 5)), Err(Refusal::NotOwner));
    assert_eq!(judge(&member, &in_red(1, 1)), Err(Refusal::HeldByAnother));
    assert!(judge(&member, &bind(1, 1)).is_ok());
    assert_eq!(member.end(in_red(1, 1).address, 1, 20), Err(Refusal::NoSuchBinding));

    let view = member.view();
    let pool = range(1, 8).addresses().within(red().number());
    assert_eq!(view.next_free(A, pool), Some(in_red(3, 7).address));
    assert_eq!((view.free_count(A, pool), view.next_free(A, range(1, 8))), (2, None));
    let shown: Vec<_> = view.bindings_from(ip(5)).map(|b| b.address).collect();
    let red_ones = [1, 2, 9].map(|address| in_red(address, 7).address);
    assert_eq!(shown, [&[ip(5)], &red_ones[..]].concat());
    let of_client: Vec<_> = view.bindings_of_client(&client(1)).map(|b| b.address).collect();
    assert_eq!(of_client, [ip(1)]);
}

// proves [AV-I2]
#[test]
fn a_reservation_that_several_clients_may_use_is_given_to_nobody_new() {
    let mut settings = settings();
    let key = ReservationKey::CircuitId(b"port 7"[..].into());
    settings.subnets[0].reservations = vec![Reservation::new(key.clone(), ip(9).ip)];
    let mut member = IsolatedMember::new(&[], vec![]);
    member.table.globals_mut().settings = settings;
    let behind_it = Bind { reservation: Some(key), ..bind(9, 7) };
    // Another member may serve another client behind the same circuit.
    assert_eq!(member.judge(&behind_it, 10, PromiseLimit::Open), Err(Refusal::NotWhileIsolated));
}

#[test]
fn promises_of_the_journal_count_for_their_lines() {
    let mut member = IsolatedMember::new(&[], vec![]);
    let behind = |bind: Bind, line: u8| Bind {
        details: Details::relayed(vec![1, 1, line, 2, 1, 7].into()),
        ..bind
    };
    let check = |member: &IsolatedMember, line: u8, expected: (u32, u32)| {
        let of = |line: Line<'_>| {
            let counts = member.view().counts_of_line(VpnNumber::GLOBAL, line);
            (counts.active, counts.declined)
        };
        assert_eq!(of(Line::CircuitOfRemote(&[7], &[line])), expected, "line {line}");
        of(Line::Remote(&[7]))
    };
    member.promise(&behind(bind(3, 7), 1), 10);
    assert_eq!(check(&member, 1, (1, 0)), (1, 0));
    member.promise(&behind(bind(4, 8), 2), 20);
    assert_eq!(check(&member, 2, (1, 0)), (2, 0));
    // The client moved to another line.
    member.promise(&behind(bind(3, 7), 2), 30);
    assert_eq!(check(&member, 1, (0, 0)), (2, 0));
    member.end(ip(3), 7, 99).expect("client 7 has it");
    assert_eq!(check(&member, 2, (1, 0)), (1, 0));
}

#[test]
fn promises_of_the_journal_count_for_their_classes() {
    let class = ClassNumber(7);
    let of_class = |bind: Bind| Bind { classes: [class].into_iter().collect(), ..bind };
    let mut member = IsolatedMember::new(&[], vec![]);
    member.table.amend(ip(1), |binding| binding.classes = of_class(bind(1, 1)).classes);
    let check = |member: &IsolatedMember, held: u64| {
        assert_eq!(member.view().held_in_class(class), held);
    };
    member.promise(&of_class(bind(1, 1)), 10);
    check(&member, 1);
    member.promise(&of_class(bind(3, 7)), 20);
    check(&member, 2);
    member.promise(&bind(4, 8), 30);
    check(&member, 2);
    // The newest promise no longer counts for the class.
    member.promise(&bind(1, 1), 40);
    check(&member, 1);
    member.end(ip(3), 7, 99).expect("client 7 has it");
    check(&member, 0);
    // The ledger no longer counts the earlier promise for the class, so the journal must not
    // subtract it.
    member.table.amend(ip(1), |binding| binding.classes = Default::default());
    check(&member, 0);
}

// [AV-J1] [AV-J2]
#[test]
fn a_record_keeps_the_line_and_the_beginning_of_those_that_it_replaces() {
    let mut member = IsolatedMember::new(&[], Vec::new());
    let first = member.promise(&bind(3, 3), 10);
    let by_unicast = Bind { details: Details::default(), ..bind(3, 3) };
    let renewal = member.promise(&by_unicast, 20);
    let release =
        member.isolated.end(&member.table, &member.journal, ip(3), &client(3), None, at(30));
    assert_eq!(first.first.map(|first| first.at), Some(at(10).running));
    for later in [renewal, release.expect("it has the address")] {
        assert_eq!(
            later.details.relay_agent_information(),
            first.details.relay_agent_information()
        );
        assert_eq!(later.first, first.first);
    }
}

// [AV-J1]
#[test]
fn the_records_of_some_former_lines_stay() {
    let mut member = IsolatedMember::new(&[], Vec::new());
    let mut replaces_another = |line: u8| {
        let bind = Bind { details: Details::relayed(vec![1, 1, line].into()), ..bind(3, 3) };
        let IsolatedMember { table, journal, isolated } = &mut member;
        let now = at(line.into());
        let promise = isolated.promise(&*table, journal, &bind, now, PromiseLimit::Open);
        let record = promise.expect("it may be promised").record;
        assert_eq!(record.first.map(|first| first.at), Some(now.running));
        isolated.record(&*table, journal, &record, now).is_some()
    };
    let replaced: Vec<u8> = (1..=11).filter(|line| replaces_another(*line)).collect();
    assert_eq!(replaced, [10, 11]);
}

// proves [AV-I6]
#[test]
fn a_bulk_query_examines_only_the_journal_records_of_its_key() {
    let mut member = IsolatedMember::new(&[], Vec::new());
    let behind =
        |relay, bind| Bind { details: Details::relayed(vec![12, 1, relay].into()), ..bind };
    let identified = Bind { client: ClientKey::from_identifier(b"four"), ..bind(4, 4) };
    for bind in [behind(7, bind(1, 1)), bind(3, 3), behind(7, identified), bind(5, 5)] {
        member.promise(&bind, 10);
    }
    let octets = |octets: &[u8]| octets.into();
    for (key, examined, expected) in [
        (Some(BindingKey::RelayId(octets(&[7]))), 2, &[1, 4][..]),
        (Some(BindingKey::RemoteId(octets(&[3]))), 1, &[3]),
        (Some(BindingKey::Hardware(hardware(3))), 1, &[3]),
        (Some(BindingKey::ClientIdentifier(octets(b"four"))), 1, &[4]),
        // The snapshot finds the renewed lease .5.
        (None, 4, &[1, 3, 4]),
    ] {
        let mut copies = Vec::new();
        let portions = std::iter::successors(Some(LeaseKey::FIRST), |first| {
            member.view().copy_new_records(key.as_ref(), *first, 1, &mut copies)
        });
        assert_eq!(portions.count(), examined, "{key:?}");
        assert!(copies.iter().map(|it| it.address).eq(expected.iter().copied().map(ip)), "{key:?}");
    }
    let after = |last| {
        let view = member.view();
        view.bindings_changed_after((0, ip(last))).next().map(|it| it.address)
    };
    assert_eq!([2, 3, 4].map(after), [3, 4, 1].map(|last| Some(ip(last))));
}

// proves [AV-Q13]
#[test]
fn a_record_remembers_that_its_client_has_restarted() {
    let mut member = IsolatedMember::new(&[], vec![]);
    for (seconds, is_renewal, has_restarted) in
        [(1, true, false), (2, false, true), (3, true, true)]
    {
        let record = member.promise(&Bind { is_renewal, ..bind(1, 1) }, seconds);
        assert_eq!(record.first.and_then(|first| first.has_restarted), Some(has_restarted));
    }
}

#[test]
fn a_release_in_the_journal_is_no_hold_down() {
    let mut member = IsolatedMember::new(&[], vec![]);
    member.end(ip(1), 1, 10).expect("client 1 has the lease");
    assert_eq!(replication_ledger::wait_of(&member.view(), ip(1)), None);
}
