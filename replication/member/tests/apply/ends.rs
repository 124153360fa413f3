//! Tests of promises that an operator or a new configuration ends: when do their addresses become
//! free?

use super::*;

fn lease(address: &str, number: u8, lease_seconds: u32) -> Command {
    let Command::Bind(bind) = bind(address, number) else { unreachable!("bind makes binds") };
    Command::Bind(Box::new(Bind { lease_seconds, ..*bind }))
}

/// Lets seconds pass. In each of them, the leader frees at most ten addresses.
fn pass(cluster: &mut Cluster, seconds: u64) {
    for _ in 0..seconds {
        cluster.now += 1;
        cluster.settle(&[A, B]);
        for command in plan_frees(&cluster.table, 10) {
            cluster.command(W, command);
        }
    }
}

// proves [AV-Q4]
#[test]
fn leases_of_a_removed_pool_do_not_hold_up_others() {
    const DAY: u32 = 86_400;
    let mut cluster = Cluster::new();
    cluster.configure(&["10.0.0.1-10.0.0.8", "10.0.0.101-10.0.0.110"], &[]);
    for number in 101..=110 {
        let address = format!("10.0.0.{number}");
        let Some(Ownership::Owned(owner)) = cluster.owner(&address) else { panic!("it is owned") };
        assert!(is_bound(cluster.command(owner, lease(&address, number, DAY))));
    }
    cluster.configure(&["10.0.0.1-10.0.0.8"], &[]);
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    let release =
        Command::Release { address: ip("10.0.0.1"), client: client(1), base_index: u64::MAX };
    cluster.done(A, release);
    pass(&mut cluster, 3);
    assert_eq!(cluster.state("10.0.0.1"), Some(BindingState::Free));
    assert_eq!(cluster.state("10.0.0.101"), Some(BindingState::Reset), "its client believes in it");
    cluster.now += u64::from(DAY);
    pass(&mut cluster, 3);
    assert_eq!(cluster.state("10.0.0.101"), Some(BindingState::Free));
}

// proves [AV-Q4]
#[test]
fn a_lease_without_end_can_be_ended() {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.command(A, lease("10.0.0.1", 1, u32::MAX))));
    // The reply with the shorter lease may be lost on its way to the client, so the longer one
    // stands.
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    assert_eq!(cluster.table.binding(ip("10.0.0.1")).map(|b| b.until), Some(Timestamp::NEVER));
    cluster.done(A, Command::Reset { address: ip("10.0.0.1") });
    let longest = replication_ledger::lease_seconds_max(cluster.table.globals());
    pass(&mut cluster, 3);
    assert_eq!(cluster.state("10.0.0.1"), Some(BindingState::Reset));
    cluster.now += u64::from(longest);
    pass(&mut cluster, 3);
    assert_eq!(cluster.state("10.0.0.1"), Some(BindingState::Free));
}

// proves [AV-Q4] [AV-W1]
#[test]
fn the_address_of_a_revoked_infinite_lease_is_held_until_it_is_vacated() {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::RaiseVersion { version: Version(8) });
    let address = ip("10.0.0.1");
    assert!(is_bound(cluster.command(A, lease("10.0.0.1", 1, u32::MAX))));
    cluster.done(A, Command::Reset { address });
    cluster.now += 100_000_000;
    pass(&mut cluster, 3);
    assert_eq!(cluster.bind(A, "10.0.0.1", 2), refused(Refusal::NotYetFree));
    let wait = replication_ledger::wait_of(&cluster.table, address);
    assert_eq!(wait.map(|wait| wait.until), Some(Timestamp::NEVER));
    let cltt = cluster.table.binding(address).expect("a record").cltt;
    cluster.done(A, Command::Vacate { address, client: client(1), cltt });
    pass(&mut cluster, 3);
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 2)));
    let mut ended = cluster.table.events.iter().filter_map(|(_, event)| event.ended_holding());
    assert!(ended.next().is_some_and(|holding| holding.end < time(cluster.now)));
}

// proves [AV-Q5]
#[test]
fn a_lease_whose_pool_is_gone_runs_until_it_is_revoked_and_a_rollback_restores_it() {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::RaiseVersion { version: Version(8) });
    for (address, number) in [("10.0.0.1", 1), ("10.0.0.2", 2), ("10.0.0.3", 3)] {
        assert!(is_bound(cluster.bind(A, address, number)));
    }
    cluster.configure(&["10.0.0.5-10.0.0.8"], &[("10.0.0.3", 4)]);
    cluster.settle(&[A, B]);
    cluster.housekeeping();
    assert_eq!(cluster.state("10.0.0.1"), Some(BindingState::Active));
    assert_eq!(cluster.bind(A, "10.0.0.1", 1), refused(Refusal::NoPool));
    let reserved = bind_by("10.0.0.3", 4, Some(ReservationKey::Hardware(hardware(4))));
    assert_eq!(cluster.command(A, reserved), refused(Refusal::HeldByAnother));
    let base_index = cluster.index;
    cluster.done(A, Command::Revoke { address: ip("10.0.0.2"), base_index });
    assert_eq!(cluster.state("10.0.0.2"), Some(BindingState::Reset));

    cluster.configure(&["10.0.0.1-10.0.0.8"], &[]);
    pass(&mut cluster, 3);
    assert!(is_bound(cluster.bind(B, "10.0.0.1", 1)));
    assert_eq!(cluster.bind(A, "10.0.0.2", 9), refused(Refusal::NotYetFree));
    let late = Command::Revoke { address: ip("10.0.0.1"), base_index };
    assert_eq!(cluster.command(A, late), refused(Refusal::PromisedSince));
}
