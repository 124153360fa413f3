use super::sweep::{Sweep, Usage};
use crate::fixture::{Ledger, bind, radius, radius_host};
use crate::limits::{HOST_REMOVALS_MAX, UNUSED_HOST_SECONDS};
use replication_ledger::{Host, LedgerView, Settings, Timestamp, UserNameSource};

const ALL_SENT: Option<Timestamp> = Some(Timestamp::NEVER);

/// Runs a pass and commits its removals. Returns the names of their hosts.
fn pass(ledger: &mut Ledger, usage: &mut Usage, sent_until: Option<Timestamp>) -> Vec<String> {
    let mut sweep = Sweep::new(&ledger.table, true);
    let mut names = Vec::new();
    loop {
        let step = sweep.step(&ledger.table, usage, ledger.now.at, sent_until);
        assert!(step.removals.len() <= HOST_REMOVALS_MAX);
        for removal in step.removals {
            names.push(removal.name.to_string());
            ledger.change(removal);
        }
        if step.is_last {
            return names;
        }
    }
}

#[test]
fn host_is_removed_a_day_after_its_lease_and_not_before_its_stop() {
    let (mut ledger, mut usage) = (Ledger::new(), Usage::default());
    ledger.put(Host { radius: None, ..radius_host(4, &[]) });
    ledger.put(radius_host(5, &[]));
    ledger.put(radius_host(6, &[]));
    let address = ledger.grant(bind(0, 5));
    ledger.grant(bind(0, 6));
    let released = ledger.now.at;
    ledger.release(address);
    for seconds in [0, 600, UNUSED_HOST_SECONDS - 1] {
        ledger.pass(seconds);
        assert_eq!(pass(&mut ledger, &mut usage, ALL_SENT), [""; 0]);
    }
    ledger.pass(1);
    assert_eq!(pass(&mut ledger, &mut usage, None), [""; 0]);
    assert_eq!(pass(&mut ledger, &mut usage, Some(released)), [""; 0]);
    assert_eq!(pass(&mut ledger, &mut usage, ALL_SENT), ["radius-5"]);
}

#[test]
fn short_lease_between_two_passes_restarts_the_day() {
    let mut ledger = Ledger::with(|all| radius(all).accounting_servers.clear());
    let mut usage = Usage::default();
    ledger.put(radius_host(5, &[]));
    ledger.put(radius_host(6, &[]));
    pass(&mut ledger, &mut usage, None);
    ledger.pass(UNUSED_HOST_SECONDS);
    let address = ledger.grant(bind(0, 5));
    ledger.release(address);
    assert_eq!(pass(&mut ledger, &mut usage, None), ["radius-6"]);
    assert_eq!(pass(&mut ledger, &mut usage, None), [""; 0]);
}

#[test]
fn lease_that_is_granted_during_a_pass_keeps_its_host() {
    let (mut ledger, mut usage) = (Ledger::new(), Usage::default());
    (1..=200).for_each(|number| ledger.put(radius_host(number, &[])));
    pass(&mut ledger, &mut usage, ALL_SENT);
    ledger.pass(UNUSED_HOST_SECONDS);
    let mut sweep = Sweep::new(&ledger.table, true);
    let first = sweep.step(&ledger.table, &mut usage, ledger.now.at, ALL_SENT);
    ledger.grant(bind(0, 99));
    let second = sweep.step(&ledger.table, &mut usage, ledger.now.at, ALL_SENT);
    assert_eq!((first.removals.len(), second.removals.len()), (128, 71));
    assert!(second.is_last && second.removals.iter().all(|host| &*host.name != "radius-99"));
}

#[test]
fn hosts_that_no_longer_match_the_configuration_are_removed_at_once() {
    let changes: [fn(&mut Settings); 5] = [
        |all| all.subnets[0].clients.uses_radius = false,
        |all| drop(all.subnets.remove(0)),
        |all| radius(all).user_name = UserNameSource::CircuitId,
        |all| radius(all).servers.clear(),
        |all| {
            all.subnets[0].clients.uses_radius = false;
            all.ipv6.subnets[0].clients.uses_radius = false;
            all.radius = None;
        },
    ];
    for change in changes {
        let (mut ledger, mut usage) = (Ledger::new(), Usage::default());
        ledger.put(radius_host(5, &[]));
        ledger.grant(bind(0, 5));
        ledger.configure(|all| radius(all).user_name6 = UserNameSource::ClientId);
        assert_eq!(pass(&mut ledger, &mut usage, None), [""; 0]);
        ledger.configure(change);
        assert_eq!(pass(&mut ledger, &mut usage, None), ["radius-5"]);
        assert!(ledger.table.hosts().radius().is_empty());
    }
}
