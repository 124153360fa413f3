//! Two running clients that share a MAC address and a line.

use super::site::{Client, Kind, Policy, Site, client, for_each_kind_in};
use super::transfers::{ONE_PER_LINE, merge_of};
use crate::fixture::{Ask, OUR_ID, Seen};
use crate::v6::fixture as fixture6;
use replication_ledger::*;
use replication_member::Mode;
use server_wire::v6;

fn identity(id: u8) -> Client {
    client(id, 1, "a")
}

/// Runs a test with a lease that was transferred from identity 1 to identity 2 a minute ago. The
/// binding is that of identity 1.
fn after_transfer(test: impl Fn(&mut Site, LeaseKey, Binding)) {
    for_each_kind_in(Version(9), ONE_PER_LINE, |site| {
        let key = site.obtain(identity(1)).expect("a lease");
        let old = site.lease(key);
        site.fixture.cluster.pass(60);
        assert_eq!(site.obtain(identity(2)), Ok(key));
        site.fixture.cluster.pass(60);
        test(site, key, old);
    });
}

impl Site {
    fn globals(&self) -> &Globals {
        self.fixture.cluster.table.globals()
    }

    fn lease(&self, key: LeaseKey) -> Binding {
        self.fixture.cluster.table.binding(key).expect("a lease").clone()
    }

    /// Returns the report that a renewal would propose.
    fn report(&mut self, client: Client, key: LeaseKey) -> Option<Command> {
        let commands = match self.lease(key).ipv6() {
            None => {
                match self.fixture.cluster.see(&client.ask4(Ask::rebinding(client.mac, key.ip))) {
                    Seen::Promised { command, .. } => vec![command],
                    _ => Vec::new(),
                }
            }
            Some(held) => {
                let rebind =
                    client.solicit(self.kind).then(v6::MessageType::REBIND, &[held.prefix]);
                match self.fixture.see(&rebind.encode()) {
                    Ok(fixture6::Seen::Promised(commands, ..)) => commands,
                    _ => Vec::new(),
                }
            }
        };
        commands.into_iter().find(|command| matches!(command, Command::ReportConflict(_)))
    }

    /// Merges a promise of ten minutes, which an isolated server made to `old` so long ago.
    fn merge(&mut self, old: Binding, seconds_ago: u64, has_restarted: Option<bool>) {
        let mut command = merge_of(old, JournalKind::Promise, RunningTime(600_000));
        let Command::Merge(merge) = &mut command else { panic!("{command:?}") };
        merge.sent_at = RunningTime(seconds_ago * 1000);
        merge.record.first = Some(FirstTransaction { has_restarted, ..Default::default() });
        assert_eq!(self.fixture.cluster.commit(2, command), Outcome::Merged(Merged::Active));
    }
}

// proves [AV-Q13] [AV-W4]
#[test]
fn a_renewal_of_the_displaced_identity_is_one_conflict() {
    after_transfer(|site, key, old| {
        let of_second_server = site.report(identity(1), key).expect("a report");
        assert!(!site.renews(identity(1), key));
        assert_eq!(site.fixture.cluster.commit(2, of_second_server), Outcome::Done { count: 0 });
        assert!((1..100).all(|id| site.report(identity(id), key).is_none()), "a flood");
        assert!(site.renews(identity(2), key));

        let (globals, table) = (site.globals(), &site.fixture.cluster.table);
        let shown = &globals.conflict_events[0];
        assert_eq!((globals.conflicts, &shown.client, shown.until), (1, &old.client, old.until));
        assert!(shown.is_of_transfer && globals.is_open(shown));
        let events = table.events.iter().filter_map(|(_, event)| match event {
            Event::Conflict(overlap) => {
                Some((&overlap.client, overlap.end.millis_since(overlap.begin)))
            }
            _ => None,
        });
        assert_eq!(Vec::from_iter(events), [(&old.client, 60_000)]);
    });
}

// proves [AV-Q13] [AV-W4]
#[test]
fn a_conflict_suspends_transfers_until_the_displaced_promise_ends() {
    after_transfer(|site, key, old| {
        let decided_before = site.proposal(identity(3));
        assert!(!site.renews(identity(1), key));
        let outcome = site.fixture.cluster.commit(1, decided_before);
        assert_eq!(outcome, Outcome::Refused(Refusal::HeldByAnother));
        let Binding { address, client, changed_index: base_index, .. } = site.lease(key);
        site.fixture.cluster.commit(1, Command::Release { address, client, base_index });

        for (millis, expected) in [(-5_000, None), (0, Some(key))] {
            let cluster = &mut site.fixture.cluster;
            cluster.now = old.until.plus_millis(millis);
            cluster.offers.expire(cluster.now);
            assert!(site.renews(identity(2), key));
            assert_eq!(site.obtain(identity(1)).ok(), expected);
        }
        assert_eq!(site.globals().conflicts, 1);
    });
}

// proves [AV-W4]
#[test]
fn an_operator_clears_the_conflict_of_a_reserved_lease() {
    let ends: [fn(Binding) -> Command; 2] = [
        |Binding { address, .. }| Command::Reset { address },
        |Binding { address, client, cltt, .. }| Command::Vacate { address, client, cltt },
    ];
    for end in ends {
        for_each_kind_in(Version(9), Policy::default(), |site| {
            let office = |id| client(id, 1, "office");
            let reserved = site.obtain(office(1)).expect("a lease");
            assert_eq!(site.obtain(office(2)), Ok(reserved));
            site.fixture.cluster.pass(1);
            assert!(!site.renews(office(1), reserved));
            assert!(site.obtain(office(3)).is_ok_and(|from_pool| from_pool != reserved));
            let command = end(site.lease(reserved));
            site.fixture.cluster.commit(1, command);
            assert!(!site.globals().has_open_conflict(reserved));
            assert_eq!(site.obtain(office(4)), Ok(reserved));
        });
    }
}

// proves [AV-Q13]
#[test]
fn every_identity_of_a_chain_of_transfers_reveals_the_conflict() {
    after_transfer(|site, key, _| {
        assert_eq!(site.obtain(identity(3)), Ok(key));
        site.fixture.cluster.pass(1);
        assert!([1, 2].into_iter().all(|id| site.report(identity(id), key).is_some()));
    });
}

// proves [AV-Q13]
#[test]
fn a_machine_that_boots_through_several_identities_is_no_conflict() {
    after_transfer(|site, key, _| {
        if site.kind == Kind::Ipv4 {
            for ask in [Ask::init_reboot(1, key.ip), Ask::selecting(1, OUR_ID, key.ip)] {
                let _refused = site.fixture.cluster.serve(&identity(1).ask4(ask));
            }
        }
        for (id, previous) in [(3, 2), (1, 3), (2, 1), (1, 2)] {
            assert_eq!(site.obtain(identity(id)), Ok(key));
            assert!(!site.renews(identity(previous), key), "it was delayed in the network");
        }
        assert_eq!(site.globals().conflicts, 0);
    });
}

// proves [AV-Q13]
#[test]
fn only_the_same_device_with_a_running_promise_is_reported() {
    after_transfer(|site, key, old| {
        for other in [client(1, 2, "a"), client(1, 1, "b")] {
            assert_eq!(site.report(other, key), None, "{other:?}");
        }
        site.fixture.cluster.mode = Mode::Isolated;
        assert_eq!(site.report(identity(1), key), None);
        site.fixture.cluster.mode = Mode::Quorum;
        site.fixture.cluster.now = old.until;
        assert!(site.renews(identity(2), key));
        assert_eq!(site.report(identity(1), key), None);
    });
}

#[test]
fn a_renewal_by_unicast_reveals_the_conflict() {
    let mut site = Site::new(Kind::Ipv4, ONE_PER_LINE, Version(9));
    let [key, _] = [1, 2].map(|id| site.obtain(identity(id)).expect("a lease"));
    site.fixture.cluster.pass(1);
    let reply = site.fixture.cluster.serve(&client(1, 1, "").ask4(Ask::renewing(1, key.ip)));
    assert_eq!(reply.map(|reply| reply.message_type), Ok(server_wire::MessageType::Nak));
    assert_eq!(site.globals().conflicts, 1);
}

#[test]
fn version_8_shows_no_conflict_of_a_transfer() {
    for_each_kind_in(Version(8), ONE_PER_LINE, |site| {
        let key = site.obtain(identity(1)).expect("a lease");
        let old = site.lease(key);
        assert_eq!(site.obtain(identity(2)), Ok(key));
        site.fixture.cluster.pass(60);
        assert!(!site.renews(identity(1), key));
        site.merge(old, 0, Some(false));
        assert_eq!((site.obtain(identity(1)), site.globals().conflicts), (Ok(key), 0));
    });
}

// proves [AV-Q13] [AV-W4]
#[test]
fn a_merge_shows_a_renewal_that_certainly_followed_the_transfer() {
    for (seconds_ago, has_restarted, conflicts) in
        [(30, Some(false), 1), (59, Some(false), 0), (90, Some(false), 0), (30, None, 0)]
    {
        after_transfer(|site, key, old| {
            site.merge(old, seconds_ago, has_restarted);
            assert_eq!(site.globals().conflicts, conflicts, "{seconds_ago} s ago");
            assert!(site.globals().conflict_events.iter().all(|shown| shown.is_of_transfer));
            assert!(site.renews(identity(2), key));
            assert_eq!(site.obtain(identity(1)).is_ok(), conflicts == 0);
        });
    }
}

// proves [AV-Q13]
#[test]
fn a_merge_returns_the_lease_to_an_identity_that_has_restarted_since() {
    for (seconds_ago, holder, displaced) in [(30, 1, 2), (90, 2, 1)] {
        after_transfer(|site, key, old| {
            let promised = site.lease(key).until;
            site.merge(old, seconds_ago, Some(true));
            assert!(site.globals().conflicts == 0 && site.lease(key).until >= promised);
            assert!(site.renews(identity(holder), key));
            assert!(site.report(identity(displaced), key).is_some());
        });
    }
}
