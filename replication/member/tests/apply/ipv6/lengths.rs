//! Changes of the delegated length.

use super::*;
use replication_ledger::{AnnouncedImport, ImportedLease, WaitKind, wait_of, waiting_keys};

/// The pool has changed to /60 while `100::/56` was leased.
fn changed() -> (Cluster, KeyRange) {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    assert!(is_bound(cluster.lease6("100::/56", 1)));
    cluster.change_to(settings6(60));
    let pool = Layout::of(&cluster.table).pool_of(cluster.key(prefix("100::/60")));
    (cluster, pool.expect("it is configured"))
}

// proves [AV-S3]
#[test]
fn a_new_length_waits_for_old_owners_and_old_leases() {
    let (mut cluster, pool) = changed();
    cluster.go_on(1, &[A]);
    assert_eq!(cluster.lease6("100:f00::/60", 2), refused(Refusal::Disowned), "B may be isolated");
    cluster.go_on(1, &[A, B]);
    assert!(is_bound(cluster.lease6("100:f00::/60", 2)));
    assert_eq!(
        (waiting_keys(&cluster.table, pool), plan_grants(&cluster.table, &[])),
        (16, vec![])
    );
    cluster.done(A, Command::Grant { range: pool, owner: Some(A) });
    assert_eq!(cluster.lease6("100:f0::/60", 3), refused(Refusal::Disowned));
    assert_eq!(
        wait_of(&cluster.table, pool.first_address()).map(|it| it.kind),
        Some(WaitKind::EndedLease)
    );
    cluster.go_on(VALID_SECONDS + 5, &[A, B]);
    assert!(is_bound(cluster.lease6("100:f0::/60", 3)));
}

#[test]
fn the_rest_of_a_waiting_pool_is_balanced() {
    let (mut cluster, pool) = changed();
    cluster.go_on(1, &[A, B]);
    for me in [A, B] {
        for command in plan_disowns(&cluster.table, me, |_| Vec::new()) {
            cluster.done(me, command);
        }
    }
    cluster.go_on(1, &[A, B]);
    assert_eq!([A, B].map(|owner| cluster.table.free_count(owner, pool)), [120, 120]);
}

#[test]
fn a_change_that_is_taken_back_leaves_nothing_waiting() {
    let (mut cluster, _) = changed();
    cluster.change_to(settings6(56));
    assert!(is_bound(cluster.lease6("100::/56", 1)));
    cluster.go_on(1, &[A, B]);
    assert!(!cluster.table.awaits_settling());
}

// proves [AV-S3]
#[test]
fn an_address_pool_waits_for_the_prefix_around_it() {
    let (mut cluster, _) = changed();
    let (mut settings, link) = (settings(&[], &[]), prefix("100:7::/64"));
    settings.ipv6.subnets =
        vec![Subnet6 { pools: vec![AddressPool6::new(link.range())], ..Subnet6::new(link) }];
    cluster.change_to(settings);
    cluster.go_on(1, &[A, B]);
    assert_eq!(cluster.lease6("100:7::9", 2), refused(Refusal::Disowned));
    cluster.go_on(VALID_SECONDS + 5, &[A, B]);
    assert!(is_bound(cluster.lease6("100:7::9", 2)));
}

// proves [AV-S3]
#[test]
fn no_prefix_is_imported_or_adopted_inside_an_old_lease() {
    let (mut cluster, _) = changed();
    let [inside, beside] = ["100:10::/60", "100:100::/60"].map(|it| cluster.bind6(prefix(it), 2));
    let leases = [inside.clone(), beside].map(|bind| ImportedLease {
        bind,
        seen_seconds_ago: 0,
        is_declined: false,
    });
    cluster.done(A, Command::AnnounceImport(AnnouncedImport::ranges_of(&leases)));
    cluster.go_on(1, &[A, B]);
    assert_eq!(
        cluster.command(A, Command::ImportLeases(leases.into())),
        Outcome::Done { count: 1 }
    );
    cluster.done(A, Command::Resume { base_index: cluster.index });
    assert_eq!(cluster.command(A, Command::Adopt(Box::new(inside))), refused(Refusal::Overlaps));
}

// proves [AV-S3]
#[test]
fn an_unconfirmed_change_of_the_length_counts_as_done() {
    let cluster = Cluster::with_ipv6(settings6(56));
    let alone = |length| {
        cluster
            .alone(&[cluster.configuring(settings6(length))], cluster.bind6(prefix("100::/56"), 1))
    };
    assert_eq!([alone(56), alone(60)], [Ok(()), Err(Refusal::NotWhileIsolated)]);
}
