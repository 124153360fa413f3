//! The addresses that an isolated server offers while a configuration may or may not be committed.

use super::*;
use replication_ledger::Range6;

/// Returns the numbers of free IPv4 addresses and prefixes of A, which owns 4 and 8.
fn free_with(change: impl FnOnce(&mut Settings)) -> [u64; 2] {
    let cluster = Cluster::with_ipv6(settings6(56));
    let mut settings = settings6(56);
    change(&mut settings);
    let mut narrowing = Narrowing::default();
    narrowing.by_log(&[cluster.configuring(settings)]);
    let (gate, _) = isolated(&cluster, narrowing);
    let view = gate.view(&cluster.table);
    let pool_of = |key| Layout::of(&cluster.table).pool_of(key).expect("a pool");
    [ip("10.0.0.1"), cluster.key(prefix("100::/56"))].map(|key| view.free_count(A, pool_of(key)))
}

// proves [AV-I2]
#[test]
fn an_unconfirmed_configuration_bars_only_what_it_changes() {
    assert_eq!(free_with(|it| it.takeover_secs += 1), [4, 8]);

    let pools =
        |pools, reserved| move |it: &mut Settings| it.subnets = settings(pools, reserved).subnets;
    assert_eq!(free_with(pools(&["10.0.0.1-10.0.0.20"], &[])), [4, 8], "a larger pool");
    assert_eq!(free_with(pools(&["10.0.0.2-10.0.0.3"], &[])), [2, 8], "a smaller pool");
    assert_eq!(free_with(pools(&["10.0.0.1-10.0.0.8"], &[("10.0.0.2", 1)])), [3, 8]);
    assert_eq!(free_with(|it| it.subnets[0].prefix.len += 1), [0, 8], "another subnet");

    assert_eq!(free_with(|it| *it = settings6(60)), [4, 0], "another length");
    let larger = PrefixPool::new("homes", prefix("100::/48"), 56);
    assert_eq!(free_with(|it| it.ipv6.prefix_pools = vec![larger]), [4, 8]);
    let part =
        Range6 { first: prefix("100:200::/56").address, last: prefix("100:400::/56").last() };
    assert_eq!(free_with(|it| it.ipv6.prefix_pools[0].ranges = vec![part]), [4, 3]);
    let reserved = Reservation6 {
        prefix: Some(prefix("100::/56")),
        ..Reservation6::new(ReservationKey::Hardware(hardware(1)))
    };
    assert_eq!(free_with(|it| it.ipv6.subnets[0].reservations.push(reserved)), [4, 7]);
}
