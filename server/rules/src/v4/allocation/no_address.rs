//! Finds the reason why the allocator has no address for a client.
//!
//! Each reason needs another action of the operator: add addresses, add a host, correct a class, or
//! wait.

use crate::allocation::no_address::reason_in;
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::POOLS_EXPLAINED_MAX;
use crate::v4::allocation::{admission, allocator, pools};
use crate::v4::request::Request;
use crate::v4::subnet_selection::Link;
use crate::why::drop_reason::DropReason;
use replication_ledger::{Claim, LedgerView, Refusal, VpnRange, may_bind};

/// Returns the reason why [`allocator::choose`] has found nothing on this link.
pub(crate) fn reason<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
    offers: &Offers,
) -> DropReason {
    let (me, relay) = (context.me.id, &request.relay);
    // This comes first, because a client whose reserved address waits needs one from a pool.
    let of_pools = reason_of_pools(request, link, context, offers);
    let reserved = allocator::reserved_addresses(request, link, relay, context);
    let mut reserved = reserved.filter_map(|ip| Some((ip, link.subnet_of(ip)?)));
    if let Some((ip, subnet)) = reserved.next()
        && let Some(reserved) = allocator::reservation_at(request, subnet, ip, relay)
    {
        let key = reserved.key_of(&request.client, &request.hardware);
        if let Err(refusal) = may_bind(context.view, me, subnet.at(ip), &request.client, key) {
            return DropReason::Refused(refusal);
        }
        if !context.view.may_offer(Claim::ipv4(subnet.at(ip), &request.client, key), context.now) {
            return DropReason::Refused(Refusal::NotWhileIsolated);
        }
    }
    of_pools
}

fn reason_of_pools<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
    offers: &Offers,
) -> DropReason {
    if !context.findings.get().starved.is_empty() {
        return DropReason::AddressesElsewhere;
    }
    if link.subnets().all(|subnet| subnet.pool_ranges().next().is_none()) {
        return DropReason::Refused(Refusal::NoPool);
    }
    let served = || link.subnets().filter(|subnet| admission::serves(subnet, request));
    if served().all(|subnet| subnet.pools.is_empty()) {
        return DropReason::NotKnown;
    }
    let usable = pools::permitted(served(), |rules| request.inputs.may_use(rules));
    let usable: Vec<VpnRange> = usable.map(|pool| pool.range).take(POOLS_EXPLAINED_MAX).collect();
    reason_in(&usable, context, offers)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Ask, Fixture, global, ip, settings};
    use replication_ledger::{
        Class, Command, Condition, FAILS, Field, HOLDS, MemberId, Part, PoolRules, Question,
        Settings, Step, Test,
    };

    fn reason_in(mut fixture: Fixture, number: u8) -> DropReason {
        fixture.serve(&Ask::discover(number)).expect_err("there is no address")
    }

    /// Returns the fixture's settings with this change. The pool of the first subnet has one
    /// address, 10.0.0.16.
    fn with_one_address(change: fn(&mut Settings)) -> Settings {
        let mut settings = settings();
        settings.subnets[0].pools = vec![global("10.0.0.16", "10.0.0.16").addresses()];
        settings.subnets[1].pools.clear();
        change(&mut settings);
        settings
    }

    #[test]
    fn each_reason_for_no_address_is_told_apart() {
        let check = |change: fn(&mut Settings), expected| {
            let fixture = Fixture::with_settings(with_one_address(change));
            assert_eq!(reason_in(fixture, 1), expected);
        };
        check(|settings| settings.subnets[0].clients.known_only = true, DropReason::NotKnown);
        check(|settings| settings.subnets[0].pools.clear(), DropReason::Refused(Refusal::NoPool));
        check(
            |settings| {
                let question = Question::Value(
                    Part::whole(Field::Option(77)),
                    Test::Among(vec![Default::default()]),
                );
                let steps = vec![Step { question, yes: HOLDS, no: FAILS }];
                settings.classes = vec![Class::new("phones", Condition { steps })];
                let range = settings.subnets[0].pools[0];
                settings.subnets[0].pool_rules =
                    vec![PoolRules { classes: vec![0], ..PoolRules::new(range) }];
            },
            DropReason::NotForClass,
        );
        check(|_| {}, DropReason::AddressesElsewhere);
    }

    // proves [AV-Q5]
    #[test]
    fn the_next_pool_serves_only_if_the_address_of_the_first_does_not_come() {
        let with_second_pool = || {
            Fixture::with_settings(with_one_address(|settings| {
                settings.subnets[0].pools.push(global("10.0.0.30", "10.0.0.39").addresses());
            }))
        };
        let offered = |it: &mut Fixture| it.serve(&Ask::discover(1)).map(|it| it.header.yiaddr);
        let (mut fixture, range) = (with_second_pool(), global("10.0.0.16", "10.0.0.16"));
        assert_eq!(offered(&mut fixture), Err(DropReason::AddressesElsewhere));
        fixture.commit(2, Command::Disown { range });
        assert_eq!(offered(&mut fixture), Err(DropReason::AddressesElsewhere));
        fixture.settle();
        fixture.commit(1, Command::Grant { range, owner: Some(MemberId(1)) });
        assert_eq!(offered(&mut fixture), Ok(ip("10.0.0.16")));

        let mut late = with_second_pool();
        assert_eq!(offered(&mut late), Err(DropReason::AddressesElsewhere));
        late.pass(3);
        assert_eq!(offered(&mut late), Ok(ip("10.0.0.30")));
        let mut alone = with_second_pool();
        alone.serving.clear();
        assert_eq!(offered(&mut alone), Ok(ip("10.0.0.30")));
    }

    // proves [AV-Q5]
    #[test]
    fn addresses_of_a_lost_server_are_waited_for_until_its_authority_is_over() {
        let mut fixture = Fixture::with_settings(with_one_address(|_| {}));
        fixture.commit(1, Command::ContactLost { member: MemberId(2) });
        let ask = Ask::discover(1);
        assert_eq!(fixture.serve(&ask).expect_err("none"), DropReason::AddressesWait);
        fixture.pass(2 * 3600);
        let range = global("10.0.0.16", "10.0.0.16");
        fixture.commit(1, Command::Disown { range });
        fixture.commit(1, Command::Grant { range, owner: Some(MemberId(1)) });
        assert_eq!(fixture.serve(&ask).expect("an offer").header.yiaddr, ip("10.0.0.16"));
    }

    #[test]
    fn a_reservation_whose_address_is_taken_is_the_reason() {
        let mut fixture = Fixture::with_settings(with_one_address(|settings| {
            settings.subnets[0].pools.clear();
            let range = global("10.0.0.200", "10.0.0.200").addresses();
            settings.subnets[0].pools.push(range);
            settings.subnets[0].reservations.clear();
        }));
        let taken = fixture.obtain(1);
        let mut reserved = settings();
        reserved.revision = 2;
        reserved.subnets[0].pools.clear();
        reserved.subnets[1].pools.clear();
        let settings = Box::new(reserved);
        fixture.commit(1, Command::Configure { replaces_revision: 1, settings });
        assert_eq!(taken, ip("10.0.0.200"));
        assert_eq!(reason_in(fixture, 200), DropReason::Refused(Refusal::HeldByAnother));
    }
}
