//! Keys, holders and lifetimes.

use super::*;
use replication_ledger::{ConfigPreview, Range6};
use replication_member::{Journal, JournalGate};

// proves [AV-S1]
#[test]
fn a_lease_is_refused_under_another_key() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    assert!(is_bound(cluster.lease6("100::/56", 1)));
    for address in [cluster.key(prefix("100:100::/56")), ip("10.0.0.1")] {
        let bind = Bind { address, ..cluster.bind6(prefix("100::/56"), 2) };
        assert_eq!(cluster.alone(&[], bind.clone()), Err(Refusal::WrongKey));
        assert_eq!(cluster.grant6(bind), refused(Refusal::WrongKey));
    }
}

#[test]
fn the_salt_and_the_server_duid_never_change() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    let before = (cluster.twins(), cluster.table.globals().server_duid());
    assert_ne!(before.1, Cluster::new().table.globals().server_duid());
    assert_eq!(cluster.command(A, Command::SetSalt(Salt(8))), Outcome::Done { count: 0 });
    cluster.configure(&[], &[]);
    cluster.change_to(settings6(60));
    assert_eq!((cluster.twins(), cluster.table.globals().server_duid()), before);
}

// proves [AV-S2]
#[test]
fn two_addresses_with_one_key_exclude_each_other() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    let [first, second] = cluster.twins().map(|address| cluster.bind6(address, 1));
    let unconfirmed = [promise(first.clone())];
    assert_eq!(cluster.alone(&unconfirmed, first.clone()), Ok(()));
    assert_eq!(cluster.alone(&unconfirmed, second.clone()), Err(Refusal::NotWhileIsolated));
    assert!(is_bound(cluster.grant6(first)));
    assert_eq!(cluster.alone(&[], second.clone()), Err(Refusal::HeldByAnother));
    assert_eq!(cluster.grant6(second.clone()), refused(Refusal::HeldByAnother));
    cluster.go_on(VALID_SECONDS + 5, &[A, B]);
    assert!(is_bound(cluster.grant6(second)));
    assert_eq!(cluster.twins().map(|it| cluster.state6(it)), [None, Some(BindingState::Active)]);
}

// proves [AV-S2]
#[test]
fn a_lease_follows_a_change_of_identity_but_not_a_cloned_duid() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    let [router, successor] = [1, 2].map(|number| cluster.bind6(prefix("100::/56"), number));
    assert!(is_bound(cluster.grant6(router.clone())));
    assert!(is_bound(cluster.grant6(on_line(7, router.clone()))));
    assert_eq!(cluster.grant6(on_line(8, router)), refused(Refusal::HeldByAnother));
    assert!(is_bound(cluster.grant6(on_line(7, successor))));
    assert_eq!([1, 2].map(|duid| cluster.table.bindings_of_duid(&[duid]).count()), [0, 1]);
    assert_eq!(invariants::events_follow_leases(&cluster.table), Ok(()));
}

// proves [AV-S5]
#[test]
fn a_promise_outlasts_a_lifetime_that_counts_from_a_late_reply() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    assert!(is_bound(cluster.lease6("100::/56", 1)));
    cluster.go_on(VALID_SECONDS + 4, &[A, B]);
    assert_eq!(cluster.lease6("100::/56", 2), refused(Refusal::HeldByAnother));
    cluster.go_on(1, &[A, B]);
    assert!(is_bound(cluster.lease6("100::/56", 2)));
}

// proves [AV-S6]
#[test]
fn an_isolated_member_tells_less_than_the_mclt() {
    let mut cluster = Cluster::with_ipv6(Settings { mclt_seconds: VALID_SECONDS, ..settings6(56) });
    assert!(is_bound(cluster.lease6("100::/56", 1)));
    let (gate, _) = isolated(&cluster, Narrowing::default());
    assert_eq!(gate.view(&cluster.table).valid_limit_seconds(), Some(VALID_SECONDS - 5));
    assert_eq!(cluster.alone(&[], cluster.bind6(prefix("100::/56"), 1)), Err(Refusal::NoAuthority));
}

// proves [AV-I6]
#[test]
fn a_journaled_lease_is_found_without_its_space() {
    let (cluster, older) = (Cluster::with_ipv6(settings6(56)), Cluster::new());
    let (mut gate, now) = isolated(&cluster, Narrowing::default());
    let [address, twin] = cluster.twins();
    let leases = [prefix("100::/56"), address];
    let records = leases.map(|lease| {
        let command = promise(cluster.bind6(lease, 1));
        gate.promise(5, &cluster.table, &command, now, PromiseLimit::Open)
            .expect("A owns it")
            .expect("a promise has a record")
            .record
    });
    let gate = JournalGate::new(A, Journal::load(&older.table, records.into_iter(), 2, now));
    // Before and after the member has caught up.
    for view in [gate.view(&older.table), gate.view(&cluster.table)] {
        for lease in leases {
            let found = view.bindings_around(GLOBAL, lease.last()).map(|it| it.address);
            assert_eq!(found.collect::<Vec<_>>(), [cluster.key(lease)]);
        }
        assert_eq!(view.binding6(GLOBAL, twin), None);
    }
}

#[test]
fn each_server_owns_a_part_of_a_small_pool_that_shares_its_keys() {
    let (mut settings, small) = (settings6(56), prefix("1::100/120").range());
    settings.ipv6.subnets[0].pools =
        [small, prefix("1:0:1::/80").range()].map(AddressPool6::new).into();
    let cluster = Cluster::with_ipv6(settings);
    let keys = cluster.table.globals().spaces.keys_of_pool(GLOBAL, small, 128);
    assert_eq!([A, B].map(|owner| cluster.table.free_count(owner, keys[0])), [128, 128]);
}

#[test]
fn an_address_that_leaves_its_pool_ends_although_its_key_stays() {
    let mut cluster = Cluster::with_ipv6(settings6(56));
    assert!(is_bound(cluster.lease6("1::7", 1)) && is_bound(cluster.lease6("1:0:9::7", 2)));
    let mut settings = settings6(56);
    settings.ipv6.subnets[0].pools[0].range =
        Range6 { first: prefix("1:0:1::").address, ..prefix("1::/64").range() };
    let ended6 = vec![KeyRange::one(cluster.key(prefix("1::7")))];
    assert_eq!(
        ConfigPreview::new(&cluster.table, &settings),
        ConfigPreview { ended6, ..ConfigPreview::default() }
    );
    cluster.change_to(settings);
    assert_eq!(cluster.state6(prefix("1::7")), Some(BindingState::Reset));
    assert_eq!(cluster.lease6("1::7", 1), refused(Refusal::NoPool));
    assert_eq!(cluster.state6(prefix("1:0:9::7")), Some(BindingState::Active));
}

#[test]
fn from_version_8_on_a_configuration_deletes_unused_spaces() {
    for (version, expected) in [(7, 7), (8, 4)] {
        let mut cluster = Cluster::with_ipv6(settings6(56));
        cluster.command(A, Command::RaiseVersion { version: Version(version) });
        assert!(is_bound(cluster.lease6("1::9/128", 1)));
        let mut numbers = Vec::new();
        for link in (2..7).map(|number| prefix(&format!("{number}::/64"))) {
            let mut settings = settings6(56);
            let pools = vec![AddressPool6::new(link.range())];
            settings.ipv6.subnets = vec![Subnet6 { pools, ..Subnet6::new(link) }];
            cluster.change_to(settings);
            cluster.go_on(1, &[A, B]);
            numbers.push(cluster.key(Prefix6::single(link.address)).vpn);
        }
        // The prefixes, the /64 with a lease, the present /64 and the one before it stay.
        assert_eq!(cluster.table.globals().spaces.iter().len(), expected);
        assert!(numbers.is_sorted_by(|earlier, later| earlier > later), "no number is reused");
        assert!(cluster.state6(prefix("1::9/128")).is_some());
    }
}

// proves [AV-Q7]
#[test]
fn two_servers_that_answer_one_message_give_one_lease() {
    for (version, is_refused) in [(7, false), (8, true)] {
        let mut cluster = Cluster::with_ipv6(settings6(56));
        cluster.command(A, Command::RaiseVersion { version: Version(version) });
        assert!(is_bound(cluster.lease6("100::/56", 1)));
        let second = cluster.lease6("100:f00::/56", 1);
        assert_eq!(second == refused(Refusal::PromisedSince), is_refused, "{second:?}");
        let renewal = promise(cluster.bind6(prefix("100::/56"), 1));
        assert!(
            is_bound(cluster.command(B, renewal)),
            "the second server confirms the first lease"
        );
        assert!(is_bound(cluster.lease6("100:e00::/56", 2)), "another client");
        cluster.go_on(5, &[A, B]);
        assert!(is_bound(cluster.lease6("100:100::/56", 2)), "a later message");
    }
}
