//! A global and a unique local address in one IA_NA.

use super::*;

const LOCAL_POOL: &str = "fd00:1::10/127";

fn reserved() -> [Prefix6; 2] {
    ["2001:db8:1::7", "fd00:1::7"].map(lease)
}

fn dual_link(global_and_local: bool) -> Fixture6 {
    dual_link_with("2001:db8:1::/64", global_and_local)
}

/// Adds a unique local subnet to the first link. Client 1 has a reservation in both subnets.
fn dual_link_with(global_pool: &str, global_and_local: bool) -> Fixture6 {
    let fixture = Fixture6::with(|settings| {
        let (subnets, pools) =
            (&mut settings.ipv6.subnets, vec![AddressPool6::new(lease(LOCAL_POOL).range())]);
        subnets[0].pools = vec![AddressPool6::new(lease(global_pool).range())];
        subnets.push(Subnet6 { pools, ..Subnet6::new(lease("fd00:1::/64")) });
        for (position, address) in [0, 3].into_iter().zip(reserved()) {
            let (subnet, own) =
                (&mut subnets[position], Reservation6::new(ReservationKey::Duid(duid(1).into())));
            subnet.network = Some("lan".into());
            subnet.clients.global_and_local = global_and_local;
            subnet.reservations.push(Reservation6 { address: Some(address.address), ..own });
        }
    });
    fixture.upgraded()
}

fn host(number: u16) -> Ask {
    Ask::solicit(number).only(NA)
}

/// Returns the addresses of a reply that has one IA, without a status or lifetimes of 0.
#[track_caller]
fn addresses(fixture: &mut Fixture6, ask: &Ask) -> Vec<Prefix6> {
    let reply = fixture.reply(ask);
    assert_eq!((reply.statuses(), reply.revoked()), (vec![StatusCode::SUCCESS], vec![]));
    reply.leases()
}

#[track_caller]
fn start(fixture: &mut Fixture6, solicit: &Ask) -> Vec<Prefix6> {
    let offered = addresses(fixture, solicit);
    assert_eq!(addresses(fixture, &solicit.then(Type::REQUEST, &offered)), offered);
    offered
}

#[test]
fn by_default_only_reserved_addresses_are_paired() {
    let mut fixture = dual_link(false);
    assert_eq!(start(&mut fixture, &host(1)), reserved());
    assert_eq!(start(&mut fixture, &host(2)).len(), 1);
}

#[test]
fn a_client_waits_briefly_for_a_pair_that_was_just_reserved() {
    let (mut fixture, pair) = (dual_link(false), ["2001:db8:1::8", "fd00:1::8"].map(lease));
    fixture.configure(|settings| {
        for (position, address) in [0, 3].into_iter().zip(pair) {
            let own = Reservation6::new(ReservationKey::Duid(duid(2).into()));
            let reservations = &mut settings.ipv6.subnets[position].reservations;
            reservations.push(Reservation6 { address: Some(address.address), ..own });
        }
    });
    let pending = DropReason::Refused(replication_ledger::Refusal::Disowned);
    assert_eq!(fixture.serve(&host(2)).err(), Some(pending));
    fixture.cluster.pass(crate::limits::PARTIAL_AFTER_SECONDS.into());
    assert_eq!(addresses(&mut fixture, &host(2)), [pair[1]]);
    fixture.cluster.settle();
    let range = replication_ledger::KeyRange::one(fixture.key(pair[0]));
    fixture.succeed(Command::Grant { range, owner: None });
    assert_eq!(start(&mut fixture, &host(2)), pair);
}

#[test]
fn both_addresses_are_extended_reported_and_released() {
    for (mut fixture, client) in [(dual_link(false), host(1)), (dual_link(true), host(2))] {
        let pair = start(&mut fixture, &client);
        assert!(pair.iter().map(|it| it.address.is_unique_local()).eq([false, true]));
        for mode in [Mode::Isolated, Mode::Quorum] {
            fixture.cluster.mode = mode;
            for message_type in [Type::RENEW, Type::REBIND] {
                fixture.cluster.pass(10);
                assert_eq!(addresses(&mut fixture, &client.then(message_type, &pair)), pair);
                assert!(
                    pair.iter()
                        .all(|it| fixture.binding(*it).cltt.log_time() == fixture.cluster.now)
                );
            }
        }
        assert_eq!(fixture.query(pair[1]), [(pair[0], true), (pair[1], true)]);
        fixture.reply(&client.then(Type::RELEASE, &pair));
        assert!(pair.iter().all(|it| fixture.binding(*it).state == BindingState::Released));
    }
}

#[test]
fn only_the_declined_address_is_replaced() {
    let mut fixture = dual_link(true);
    let old = start(&mut fixture, &host(2));
    fixture.reply(&host(2).then(Type::DECLINE, &old[1..]));
    let new = addresses(&mut fixture, &host(2).then(Type::RENEW, &old[..1]));
    assert!(new[0] == old[0] && new[1] != old[1]);
}

#[test]
fn an_exhausted_pool_leaves_the_other_address() {
    let mut fixture = dual_link(true);
    assert_eq!([2, 3, 4].map(|number| start(&mut fixture, &host(number)).len()), [2, 2, 1]);
}

#[test]
fn both_addresses_count_towards_the_line_limit() {
    let mut fixture = dual_link(true);
    fixture.configure(|settings| {
        settings.ipv6.subnets.iter_mut().for_each(|it| it.clients.addresses_per_line_max = Some(3));
    });
    assert_eq!([2, 3].map(|number| start(&mut fixture, &host(number).behind("a")).len()), [2, 1]);
}

#[test]
fn a_request_that_is_repeated_during_its_commit_counts_each_address_once() {
    let mut fixture = dual_link(true);
    fixture.configure(|settings| {
        settings.ipv6.subnets.iter_mut().for_each(|it| it.clients.addresses_per_line_max = Some(2));
    });
    let solicit = host(2).behind("a");
    let offered = fixture.reply(&solicit).leases();
    assert_eq!(offered.len(), 2);
    let request = solicit.then(Type::REQUEST, &offered).encode();
    for pending in [(); 2].map(|()| fixture.see(&request).expect("a promise")) {
        assert_eq!(fixture.finish(pending).expect("a reply").leases(), offered);
    }
}

#[test]
fn a_status_is_for_the_whole_ia() {
    let mut fixture = dual_link(true);
    for (message_type, address, status) in [
        (Type::REQUEST, "fd00:9::1", StatusCode::NOT_ON_LINK),
        (Type::REBIND, "fd00:1::10", StatusCode::NO_BINDING),
    ] {
        let reply = fixture.reply(&host(2).then(message_type, &[lease(address)]));
        assert_eq!((reply.statuses(), reply.leases()), (vec![status], vec![]));
    }
}

// proves [AV-S7]
#[test]
fn an_address_that_another_member_may_have_granted_is_left_alone() {
    let (mut fixture, unseen) = (dual_link(true), lease("fd00:1::10"));
    fixture.give_away(LOCAL_POOL);
    fixture.cluster.mode = Mode::Isolated;
    assert!(fixture.serve(&host(2).then(Type::RENEW, &[unseen])).is_err());
    let global = start(&mut fixture, &host(2));
    assert_eq!(addresses(&mut fixture, &host(2).then(Type::RENEW, &[global[0], unseen])), global);
}

#[test]
fn two_ias_keep_one_reserved_address_each() {
    let mut fixture = dual_link(false);
    let both = Ask { ias: vec![(NA, 1, Vec::new()), (NA, 2, Vec::new())], ..host(1) };
    assert_eq!(fixture.reply(&both.then(Type::REQUEST, &[])).leases(), reserved());
    let first = &reserved()[..1];
    assert_eq!(addresses(&mut fixture, &host(1).then(Type::RENEW, first)), first);
}

#[test]
fn why_finds_the_client_by_either_address() {
    for lease in reserved() {
        let search = ClientSearch::Address(lease.address, None);
        assert_eq!(why(&mut dual_link(false), &host(1), &search).len(), 1);
    }
}

/// A dual link on which another server owns the pool of global addresses.
fn without_global_addresses() -> Fixture6 {
    let pool = "2001:db8:1::10/127";
    let mut fixture = dual_link_with(pool, true);
    fixture.give_away(pool);
    fixture
}

// proves [AV-Q5]
#[test]
fn both_addresses_and_the_prefix_are_requested_from_their_owner_at_once() {
    let mut fixture = without_global_addresses();
    fixture.give_away(LOCAL_POOL);
    fixture.give_away("2001:db8:100::/52");
    assert_eq!(fixture.findings(&Ask::solicit(2)).starved.iter().count(), 3);
}

#[test]
fn an_isolated_server_without_global_addresses_offers_a_local_one() {
    let mut fixture = without_global_addresses();
    fixture.cluster.mode = Mode::Isolated;
    let offered = addresses(&mut fixture, &host(2));
    assert!(offered.iter().map(|it| it.address.is_unique_local()).eq([true]));
}
