//! Events for changed hostnames, from renewals and from merges. Client 2 has the lease of .2.

use super::*;
use crate::{AssignedName, Event, NameState, RENAME_BURST_MAX, RENAME_INTERVAL_SECONDS, Version};

fn details(name: &str, circuit_id: u8, assigned: AssignedName) -> Details {
    let mut details = Details::ipv4(&[1, 1, circuit_id], name.as_bytes(), &[]);
    details.set_name_state(NameState::new(assigned));
    details
}

fn named(name: &str) -> Details {
    details(name, 1, AssignedName::Absent)
}

fn assigned(name: AssignedName) -> Details {
    details("own", 1, name)
}

impl Cluster {
    fn with_lease(version: Version, details: Details) -> Cluster {
        let mut cluster = Cluster::new();
        cluster.commit(A, Command::RaiseVersion { version });
        cluster.renew(details);
        cluster.table.events.clear();
        cluster
    }

    fn renew(&mut self, details: Details) {
        let outcome = self.commit(A, Command::Bind(Box::new(Bind { details, ..bind_of(2, 2) })));
        assert!(matches!(outcome, Outcome::Bound { .. }), "{outcome:?}");
    }

    /// Returns a record that B makes now, knowing the present state of the lease.
    fn isolated(&mut self, kind: JournalKind, details: Details) -> JournalRecord {
        self.now += 10;
        let cltt = ran(self.now - NOW);
        let record = promise(self, B, 2, 2, self.now - NOW + 600);
        let until = if kind == JournalKind::Promise { record.until } else { cltt };
        let base_index = self.table.binding(ip(2)).expect("a lease").changed_index;
        JournalRecord { kind, details, cltt, since: cltt, until, base_index, ..record }
    }

    fn exhaust_burst(&mut self) {
        (1..=RENAME_BURST_MAX).for_each(|number| self.renew(named(&format!("n{number}"))));
        assert_eq!(self.take_events().len(), RENAME_BURST_MAX as usize);
    }

    /// Describes the new events by the name that applies.
    fn take_events(&mut self) -> Vec<String> {
        let name = |supplied: &[u8], assigned: &AssignedName| {
            assigned.text().map_or(String::from_utf8_lossy(supplied).into_owned(), str::to_owned)
        };
        let events = self.table.events.drain(..).filter_map(|(_, event)| {
            let lease = event.holding()?;
            let current = name(&lease.host_name, &lease.assigned_name);
            Some(match &event {
                Event::LeaseChanged(_, old) => {
                    format!("{} to {current}", name(&old.supplied, &old.assigned))
                }
                Event::LeaseEnded(_, why) => format!("{why:?} {current}"),
                _ => format!("Began {current}"),
            })
        });
        events.collect()
    }
}

fn with_name(name: &str) -> Cluster {
    Cluster::with_lease(AssignedName::SINCE, named(name))
}

// proves [AV-J5]
#[test]
fn a_renewal_reports_only_what_changes() {
    let reserved = |name: &str| assigned(AssignedName::Reserved(name.into()));
    let computed = |name: &str| assigned(AssignedName::Computed(name.into()));
    let imported = || assigned(AssignedName::Unknown);
    for (before, after, expected) in [
        (named("a"), named("a"), &[][..]),
        (named("a"), named(""), &[]),
        (named("a"), named("b"), &["a to b"]),
        (named(""), named("b"), &[" to b"]),
        (named("own"), reserved("r"), &["own to r"]),
        (reserved("r"), reserved("r"), &[]),
        (reserved("r"), reserved("s"), &["r to s"]),
        (reserved("r"), named(""), &["r to own"]),
        (reserved("r"), computed(""), &["r to own"]),
        (reserved("r"), imported(), &[]),
        (computed("c"), computed("d"), &["c to d"]),
        (computed("c"), computed(""), &[]),
        (computed("c"), named("own"), &["c to own"]),
        (imported(), named("own"), &[]),
        (imported(), reserved("r"), &[]),
        (imported(), computed("c"), &["own to c"]),
        (named("a"), details("b", 2, AssignedName::Absent), &["Moved a", "Began b"]),
    ] {
        let case = format!("{:?} to {:?}", before.hostnames(), after.hostnames());
        let mut renewed = Cluster::with_lease(AssignedName::SINCE, before.clone());
        renewed.renew(after.clone());
        renewed.renew(after.clone());
        assert_eq!(renewed.take_events(), expected, "{case}");

        let mut merged = Cluster::with_lease(AssignedName::SINCE, before);
        let record = merged.isolated(JournalKind::Promise, after);
        merged.merge(record.clone());
        merged.merge(record);
        assert_eq!(merged.take_events(), expected, "merge of {case}");
    }
}

#[test]
fn earlier_versions_report_no_change_and_keep_no_state() {
    let unknown = |name| details(name, 1, AssignedName::Unknown);
    let mut cluster = Cluster::with_lease(Version(8), unknown("a"));
    cluster.renew(unknown("b"));
    let record = cluster.isolated(JournalKind::Release, unknown("c"));
    cluster.merge(record);
    assert_eq!(cluster.take_events(), ["Released c"]);
    assert_eq!(cluster.table.binding(ip(2)).expect("a record").details, unknown("c"));
}

// proves [AV-J5]
#[test]
fn a_flipping_name_is_limited_and_the_last_one_is_reported_later() {
    let mut cluster = with_name("a");
    cluster.exhaust_burst();
    for number in 0..1000 {
        cluster.now += 1;
        cluster.renew(named(["x", "y"][number % 2]));
    }
    assert!(cluster.take_events().is_empty() && cluster.table.holdings.is_empty());
    assert_eq!(cluster.table.binding(ip(2)).expect("a lease").details.host_name(), b"y");
    cluster.now = NOW + u64::from(RENAME_INTERVAL_SECONDS);
    cluster.renew(named(""));
    cluster.renew(named("z"));
    assert_eq!(cluster.take_events(), ["n4 to y"]);
}

#[test]
fn a_deferred_change_that_is_undone_is_never_reported() {
    let mut cluster = with_name("a");
    cluster.exhaust_burst();
    cluster.renew(named("x"));
    cluster.renew(named("n4"));
    cluster.commit(A, Command::Reset { address: ip(2) });
    assert_eq!(cluster.take_events(), ["Reset n4"]);
}

// proves [AV-J5]
#[test]
fn every_end_is_preceded_by_a_deferred_change() {
    type End = fn(&mut Cluster);
    let ends: [(End, &[&str]); 5] = [
        (|cluster| _ = cluster.commit(A, Command::Reset { address: ip(2) }), &["Reset x"]),
        (
            |cluster| {
                cluster.now += 4000;
                cluster.commit(A, Command::Expire { addresses: vec![ip(2)] });
            },
            &["Expired x"],
        ),
        (|cluster| cluster.renew(details("", 2, AssignedName::Absent)), &["Moved x", "Began x"]),
        (
            |cluster| {
                let moved = details("", 2, AssignedName::Absent);
                let record = cluster.isolated(JournalKind::Promise, moved);
                cluster.merge(record);
            },
            &["Moved x", "Began x"],
        ),
        (
            |cluster| {
                let record = cluster.isolated(JournalKind::Release, named(""));
                cluster.merge(record);
            },
            &["Released x"],
        ),
    ];
    for (end, expected) in ends {
        let mut cluster = with_name("a");
        cluster.exhaust_burst();
        cluster.renew(named("x"));
        end(&mut cluster);
        assert_eq!(cluster.take_events(), [&["n4 to x"], expected].concat());
        let state = cluster.table.binding(ip(2)).expect("a record").details.name_state();
        assert_eq!(state.deferred_from(), None);
    }
}

#[test]
fn a_merged_release_reports_the_rename_that_it_replaced_in_the_journal() {
    let mut cluster = with_name("a");
    let record = cluster.isolated(JournalKind::Release, named("b"));
    cluster.merge(record);
    assert_eq!(cluster.take_events(), ["a to b", "Released b"]);
}

#[test]
fn an_outdated_merge_does_not_rename_the_lease() {
    let mut cluster = with_name("a");
    let record = cluster.isolated(JournalKind::Promise, named("b"));
    cluster.now += 100;
    cluster.renew(named("c"));
    cluster.merge(record);
    assert_eq!(cluster.take_events(), ["a to c"]);
}
