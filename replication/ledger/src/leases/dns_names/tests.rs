use super::*;
use crate::testing::invariants;
use crate::{
    AddressRange, Batch, Bind, Command, Details, HardwareAddress, LedgerTable, LedgerView, LogTime,
    MemberId, Outcome, Prefix, Proposal, ReferenceTable, Reservation, ReservationKey, Role,
    Session, Settings, Subnet, apply,
};
use proptest::prelude::*;
use std::net::Ipv4Addr;

const SERVER: MemberId = MemberId(1);
const RESERVED: u8 = 9;

fn hardware(number: u8) -> HardwareAddress {
    HardwareAddress::new(1, &[2, 0, 0, 0, 0, number])
}

fn ip(address: u8) -> LeaseKey {
    LeaseKey::global(Ipv4Addr::new(10, 0, 0, address))
}

fn records(name: u8) -> DnsNames {
    DnsNames { name: vec![1, name, 0].into(), ttl_seconds: 600, forward: true, reverse: true }
}

fn request(name: u8) -> RequestedNames {
    RequestedNames::Names(Box::new(records(name)))
}

/// A ledger with one server, whose time is counted in seconds.
struct SoleServer {
    table: ReferenceTable,
    index: u64,
    now: u64,
}

impl SoleServer {
    fn new() -> SoleServer {
        let mut server = SoleServer { table: ReferenceTable::default(), index: 0, now: 1_000_000 };
        let enroll = Command::Enroll {
            member: SERVER,
            name: "a".into(),
            role: Role::Server,
            server_identifier: None,
            key: None,
        };
        server.commit(enroll);
        server.commit(Command::ContactRestored { member: SERVER, session: Session(1) });
        server.configure();
        server
    }

    /// Reserves `.9` for a hardware address, whatever client identifier its clients send.
    fn configure(&mut self) {
        let prefix = Prefix { address: ip(0).ip, len: 24 };
        let key = ReservationKey::Hardware(hardware(RESERVED));
        let reservation = Reservation::new(key, ip(RESERVED).ip);
        let subnet = Subnet {
            pools: vec![AddressRange { first: ip(1).ip, last: ip(4).ip }],
            reservations: vec![reservation],
            ..Subnet::new(prefix)
        };
        let replaces_revision = self.table.globals().settings.revision;
        let settings = Box::new(Settings { subnets: vec![subnet], ..Settings::default() });
        self.commit(Command::Configure { replaces_revision, settings });
    }

    fn commit(&mut self, command: Command) -> Outcome {
        self.index += 1;
        let (member, session, sequence) = (SERVER, Session(1), self.index);
        let proposal = Proposal { member, session, sequence, commands: vec![command] };
        let log_time = LogTime::of(Timestamp::from_seconds(self.now));
        let outcomes =
            apply(&mut self.table, self.index, Batch { log_time, proposals: vec![proposal] });
        outcomes.into_iter().flatten().next().expect("one outcome per command")
    }

    fn bind(&mut self, address: u8, client: u8, names: RequestedNames) -> Outcome {
        let reserved = address == RESERVED;
        self.commit(Command::Bind(Box::new(Bind {
            address: ip(address),
            client: ClientKey::from_hardware(&hardware(client)),
            hardware: hardware(if reserved { RESERVED } else { client }),
            lease_seconds: 100,
            reservation: reserved.then(|| ReservationKey::Hardware(hardware(RESERVED))),
            giaddr: Ipv4Addr::UNSPECIFIED,
            details: Details::default(),
            classes: Default::default(),
            names,
            is_renewal: false,
        })))
    }

    fn entry(&self, address: u8) -> Option<NameEntry> {
        self.table.names().get(ip(address)).map(|entry| NameEntry::clone(entry))
    }

    fn due(&self) -> Vec<LeaseKey> {
        let now = self.table.globals().log_time.at;
        self.table.names().due(now).map(|entry| entry.address).collect()
    }

    fn conclude(&mut self, address: u8, serial: u64, result: DnsResult) -> Outcome {
        let address = ip(address);
        self.commit(Command::RecordDnsResult { address, serial, result, again_seconds: 60 })
    }

    /// The names to add to DNS and the names to remove from it, as letters.
    fn changes(&self, address: u8) -> (String, String) {
        let letter = |names: &ClientDnsNames| char::from(names.records.name[1]);
        let entry = self.entry(address);
        let requested = entry.iter().filter_map(|entry| entry.to_add().map(letter)).collect();
        let gone = entry.iter().flat_map(|entry| entry.to_remove().map(letter)).collect();
        (requested, gone)
    }
}

#[test]
fn a_name_is_added_to_dns_once_and_renewals_write_nothing() {
    let mut server = SoleServer::new();
    server.bind(1, 1, request(b'a'));
    let entry = server.entry(1).expect("DNS needs an update");
    assert_eq!(server.due(), [ip(1)]);
    assert_eq!(server.conclude(1, entry.serial, DnsResult::Done), Outcome::Done { count: 1 });
    assert!(server.due().is_empty());
    let added = server.entry(1);
    for renewal in [request(b'a'), RequestedNames::Unsaid] {
        server.bind(1, 1, renewal);
        assert_eq!(server.entry(1), added, "a renewal that changes nothing");
    }
    // A different time to live alone is not worth an update.
    let other_ttl = DnsNames { ttl_seconds: 700, ..records(b'a') };
    server.bind(1, 1, RequestedNames::Names(Box::new(other_ttl)));
    assert_eq!(server.entry(1), added);
    server.bind(1, 1, RequestedNames::Nothing);
    assert_eq!(
        server.changes(1),
        (String::new(), "a".into()),
        "the client wants no records any more"
    );
}

// proves [O-58]
#[test]
fn every_end_of_a_promise_takes_its_name_away() {
    type End = fn(&mut SoleServer);
    let ends: [(&str, End); 4] = [
        ("release", |server| {
            let client = ClientKey::from_hardware(&hardware(1));
            let base_index = u64::MAX;
            server.commit(Command::Release { address: ip(1), client, base_index });
        }),
        ("decline", |server| {
            let client = ClientKey::from_hardware(&hardware(1));
            let (base_index, quarantine_seconds) = (u64::MAX, 60);
            let address = ip(1);
            server.commit(Command::Decline { address, client, base_index, quarantine_seconds });
        }),
        ("reset", |server| {
            server.commit(Command::Reset { address: ip(1) });
        }),
        ("expiry", |server| {
            server.now += 101;
            server.commit(Command::Expire { addresses: vec![ip(1)] });
        }),
    ];
    for (what, end) in ends {
        let mut server = SoleServer::new();
        server.bind(1, 1, request(b'a'));
        let serial = server.entry(1).expect("the address has names").serial;
        server.conclude(1, serial, DnsResult::Done);
        end(&mut server);
        assert_eq!(server.changes(1), (String::new(), "a".into()), "{what}");
        assert_eq!(server.due(), [ip(1)], "{what}");
        let serial = server.entry(1).expect("to be removed").serial;
        server.conclude(1, serial, DnsResult::Done);
        assert_eq!(server.entry(1), None, "{what}: nothing is left to remember");
    }
}

#[test]
fn a_name_that_may_be_in_dns_is_removed_even_if_no_result_confirmed_it() {
    let mut server = SoleServer::new();
    server.bind(1, 1, request(b'a'));
    let first = server.entry(1).expect("the address has names").serial;
    server.bind(1, 1, request(b'b'));
    assert_eq!(server.changes(1), ("b".into(), "a".into()));
    // The result for `a` comes after the request for `b`, so it has no effect.
    assert_eq!(server.conclude(1, first, DnsResult::Done), Outcome::Done { count: 0 });
    assert_eq!(server.changes(1), ("b".into(), "a".into()));
    let second = server.entry(1).expect("the address has names").serial;
    server.conclude(1, second, DnsResult::Done);
    assert_eq!(server.changes(1), ("b".into(), String::new()));
}

#[test]
fn a_client_that_changes_its_name_while_dns_is_away_fills_no_memory() {
    let mut server = SoleServer::new();
    for name in b'a'..=b'z' {
        server.bind(1, 1, request(name));
    }
    let entry = server.entry(1).expect("the address has names");
    assert_eq!(entry.maybe_in_dns.len(), MAYBE_IN_DNS_LEN_MAX);
    assert_eq!(server.changes(1), (String::new(), "abcd".into()), "`z` waits for room");
    server.conclude(1, entry.serial, DnsResult::Done);
    assert_eq!(server.changes(1), ("z".into(), String::new()));
    assert_eq!(server.due(), [ip(1)], "and is added now");
}

#[test]
fn what_is_left_undone_comes_back_after_its_pause() {
    for result in [DnsResult::Conflict, DnsResult::Denied, DnsResult::NoZone] {
        let mut server = SoleServer::new();
        server.bind(1, 1, request(b'a'));
        let serial = server.entry(1).expect("the address has names").serial;
        server.conclude(1, serial, result);
        assert!(server.due().is_empty(), "{result:?}");
        server.now += 61;
        server.bind(1, 1, request(b'a'));
        assert_eq!(server.due(), [ip(1)], "{result:?}");
        let entry = server.entry(1).expect("the address has names");
        assert_eq!((entry.tries, entry.result), (1, Some(result)));
        assert_eq!(server.changes(1).0, "a", "it may have been added: {result:?}");
        // Another name is due at once.
        server.bind(1, 1, request(b'b'));
        assert_eq!(server.entry(1).expect("the address has names").tries, 0);
        assert_eq!(server.due(), [ip(1)]);
    }
}

#[test]
fn a_reserved_address_that_goes_over_to_another_client_takes_no_name_along() {
    let mut server = SoleServer::new();
    assert!(matches!(server.bind(RESERVED, 1, request(b'a')), Outcome::Bound { .. }));
    assert!(matches!(server.bind(RESERVED, 2, RequestedNames::Unsaid), Outcome::Bound { .. }));
    assert_eq!(server.changes(RESERVED), (String::new(), "a".into()));
    assert!(matches!(server.bind(RESERVED, 3, request(b'a')), Outcome::Bound { .. }));
    assert_eq!(server.changes(RESERVED), ("a".into(), "a".into()), "one name, two clients");
}

/// One step of the property test: a command, or work of the DNS executor.
#[derive(Clone, Debug)]
enum Step {
    Bind {
        address: u8,
        client: u8,
        name: Option<u8>,
    },
    End {
        address: u8,
    },
    Expire,
    /// The executor does the next `parts` changes for the entry that is due first.
    Work {
        parts: usize,
    },
    /// The results of the executor are committed. Other commands may have come in between.
    Commit,
    /// The executor stops, and a new one begins from the committed entries.
    Crash,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        4 => (1..4u8, 1..4u8, proptest::option::of(b'a'..b'd'))
            .prop_map(|(address, client, name)| Step::Bind { address, client, name }),
        2 => (1..4u8).prop_map(|address| Step::End { address }),
        1 => Just(Step::Expire),
        5 => (0..4usize).prop_map(|parts| Step::Work { parts }),
        3 => Just(Step::Commit),
        1 => Just(Step::Crash),
    ];
    proptest::collection::vec(step, 1..120)
}

/// The records in DNS: address, client and name.
type Dns = BTreeSet<(LeaseKey, Vec<u8>, Vec<u8>)>;

#[derive(Default)]
struct Executor {
    /// The entry in work, and the number of its changes that are done.
    working: Option<(NameEntry, usize)>,
    added: Vec<(LeaseKey, u64)>,
}

impl Executor {
    fn work(&mut self, server: &SoleServer, dns: &mut Dns, parts: usize) {
        if self.working.is_none() {
            let due = server.due();
            let busy = |address: &&LeaseKey| self.added.iter().any(|(added, _)| added == *address);
            let next = due.iter().find(|address| !busy(address));
            let entry = next.and_then(|address| server.table.names().get(*address));
            self.working = entry.map(|entry| (NameEntry::clone(entry), 0));
        }
        let Some((entry, done)) = &mut self.working else { return };
        let key = |names: &ClientDnsNames| {
            (entry.address, names.client.octets().to_vec(), names.records.name.to_vec())
        };
        let removals: Vec<_> = entry.to_remove().map(key).collect();
        let addition = entry.to_add().map(key);
        for part in *done..*done + parts {
            match removals.get(part) {
                Some(gone) => {
                    dns.remove(gone);
                }
                None => {
                    dns.extend(addition.clone());
                    self.added.push((entry.address, entry.serial));
                    self.working = None;
                    return;
                }
            }
        }
        *done += parts;
    }
}

fn do_step(step: Step, server: &mut SoleServer, executor: &mut Executor, dns: &mut Dns) {
    server.now += 3;
    match step {
        Step::Bind { address, client, name } => {
            server.bind(address, client, name.map_or(RequestedNames::Unsaid, request));
        }
        Step::End { address } => {
            server.commit(Command::Reset { address: ip(address) });
        }
        Step::Expire => {
            server.now += 50;
            let addresses = server.table.due(usize::MAX);
            server.commit(Command::Expire { addresses });
            let addresses = server.table.ended(usize::MAX);
            server.commit(Command::Settle { indexes: vec![(SERVER, server.index)] });
            server.commit(Command::Free { addresses });
        }
        Step::Work { parts } => executor.work(server, dns, parts),
        Step::Commit => {
            for (address, serial) in std::mem::take(&mut executor.added) {
                let result = DnsResult::Done;
                let conclude =
                    Command::RecordDnsResult { address, serial, result, again_seconds: 0 };
                server.commit(conclude);
            }
        }
        Step::Crash => *executor = Executor::default(),
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]
    /// The executor may stop at any moment. Once it has had time for all due updates, DNS has the
    /// requested records and no others.
    #[test]
    fn nothing_is_lost_and_nothing_is_left_behind(steps in steps()) {
        let (mut server, mut dns, mut executor) =
            (SoleServer::new(), Dns::new(), Executor::default());
        for step in steps {
            do_step(step, &mut server, &mut executor, &mut dns);
            prop_assert_eq!(invariants::names_follow_promises(&server.table), Ok(()));
            for entry in server.table.names().from(LeaseKey::FIRST) {
                prop_assert!(entry.maybe_in_dns.len() <= MAYBE_IN_DNS_LEN_MAX);
            }
        }
        executor = Executor::default();
        for _ in 0..40 {
            do_step(Step::Work { parts: 9 }, &mut server, &mut executor, &mut dns);
            do_step(Step::Commit, &mut server, &mut executor, &mut dns);
        }
        prop_assert!(server.due().is_empty());
        let requested = server.table.names().from(LeaseKey::FIRST).filter_map(|entry| {
            let requested = entry.requested.as_ref()?;
            Some((entry.address, requested.client.octets().to_vec(), requested.records.name.to_vec()))
        });
        prop_assert_eq!(&dns, &requested.collect::<Dns>());
    }
}

#[test]
fn entries_come_when_they_are_due_and_oldest_first() {
    let entry = |address: u8, due: Option<u64>, serial| NameEntry {
        address: ip(address),
        requested: None,
        maybe_in_dns: Vec::new(),
        serial,
        due: due.map(Timestamp),
        tries: 0,
        result: None,
        written: None,
    };
    let mut table = NameTable::default();
    for (address, due, serial) in
        [(1, Some(0), 9), (2, Some(50), 1), (3, None, 2), (4, Some(0), 3), (5, Some(51), 4)]
    {
        table.set(ip(address), Some(entry(address, due, serial)));
    }
    let due = |table: &NameTable| -> Vec<_> {
        table.due(Timestamp(50)).map(|entry| entry.address).collect()
    };
    assert_eq!(due(&table), [ip(4), ip(1), ip(2)]);
    assert_eq!((table.len(), table.counts(false).waiting), (5, 4));
    table.set(ip(4), Some(entry(4, Some(0), 3)));
    table.set(ip(1), Some(entry(1, None, 9)));
    table.set(ip(2), None);
    assert_eq!(due(&table), [ip(4)]);
    assert_eq!((table.len(), table.counts(false).waiting), (4, 2));
    let mut server = SoleServer::new();
    server.table.set_names(ip(1), None);
    assert!(server.table.names().is_empty());
}

#[test]
fn a_requested_update_repeats_only_the_names_that_exist() {
    let mut server = SoleServer::new();
    server.bind(1, 1, request(b'a'));
    server.bind(2, 2, RequestedNames::Nothing);
    let serial = server.entry(1).expect("it has a name").serial;
    server.conclude(1, serial, DnsResult::Done);
    assert_eq!(server.due(), []);
    let outcome = server.commit(Command::UpdateNames(vec![ip(1), ip(2)]));
    assert_eq!((outcome, server.due()), (Outcome::Done { count: 1 }, vec![ip(1)]));
    // The result of the earlier update says nothing about this one.
    assert_eq!(server.conclude(1, serial, DnsResult::Done), Outcome::Done { count: 0 });
}
