use super::*;
use crate::fixture::{Ledger, hardware, prefix6};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use replication_ledger::{
    AddressRange, Class, Command, Condition, OptionValue, Outcome, Reservation, Subnet, VpnNumber,
};
use std::collections::BTreeMap;

fn prefix4(third: u8) -> Prefix {
    Prefix { address: [10, 0, third, 0].into(), len: 24 }
}

/// Two subnets on one link and a third, and two IPv6 links of which the first has a prefix pool.
fn configure(settings: &mut Settings) {
    let subnet = |third: u8| {
        let mut subnet = Subnet::new(prefix4(third));
        subnet.clients.uses_radius = true;
        subnet.network = (third < 2).then(|| "shared".to_owned());
        subnet.options = vec![OptionValue::new(3, &[10, 0, third, 1][..])];
        subnet.pools = vec![AddressRange {
            first: [10, 0, third, 100].into(),
            last: [10, 0, third, 199].into(),
        }];
        subnet
    };
    let subnet6 = |text, prefix_pools| {
        let mut subnet = Subnet6 { prefix_pools, ..Subnet6::new(prefix6(text)) };
        subnet.clients.uses_radius = true;
        subnet
    };
    settings.subnets = (0..3).map(subnet).collect();
    let reserved = Reservation::new(ReservationKey::Hardware(hardware(99)), [10, 0, 0, 99].into());
    settings.subnets[0].reservations = vec![reserved];
    settings.ipv6.subnets =
        vec![subnet6("2001:db8:1::/64", vec![0]), subnet6("2001:db8:2::/64", Vec::new())];
    settings.classes = vec![Class::new("gold", Condition { steps: Vec::new() })];
}

impl Ledger {
    fn try_change(&mut self, hosts: Vec<HostChange>) -> Outcome {
        self.try_commit(Command::ChangeHosts { change: Box::default(), hosts })
    }

    fn plan(&self, subscriber: &Subscriber, answer: &Accept) -> Plan {
        accept(subscriber, answer, Refused::Nothing, &self.table)
    }

    /// Commits an Access-Accept, and returns the host.
    fn accept(&mut self, subscriber: &Subscriber, answer: &Accept) -> Host {
        let changes = self.plan(subscriber, answer).changes;
        assert!(matches!(self.try_change(changes), Outcome::Done { .. }));
        self.host(subscriber).unwrap().clone()
    }

    fn host(&self, subscriber: &Subscriber) -> Option<&Host> {
        subscriber.host(self.table.hosts(), &self.table.globals().settings)
    }
}

fn subscriber(number: u8, link: impl Into<HostScope>) -> Subscriber {
    Subscriber {
        vpn: VpnNumber::GLOBAL,
        link: link.into(),
        key: ReservationKey::Hardware(hardware(number)),
        hardware: hardware(number),
        circuit_id: b"port"[..].into(),
    }
}

fn with_address(third: u8, last: u8) -> Accept {
    Accept { address: Some([10, 0, third, last].into()), ..Accept::default() }
}

fn with_lease6(text: &str) -> Accept {
    Accept { leases6: vec![prefix6(text)], ..Accept::default() }
}

fn ignored(host: &Host) -> String {
    host.radius.as_ref().unwrap().ignored.join("; ")
}

#[test]
fn unchanged_answer_commits_nothing() {
    let mut ledger = Ledger::with(configure);
    let answers = [
        (
            subscriber(1, prefix4(0)),
            Accept { pools: vec!["gold".to_owned()], ..with_address(1, 7) },
        ),
        (subscriber(1, prefix6("2001:db8:1::/64")), with_lease6("2001:db8:100:100::/56")),
        (subscriber(2, prefix4(0)), with_address(1, 7)),
    ];
    for (subscriber, answer) in &answers {
        ledger.accept(subscriber, answer);
    }
    for (subscriber, answer) in &answers {
        let moved = Subscriber { circuit_id: b"other"[..].into(), ..subscriber.clone() };
        assert_eq!(ledger.plan(&moved, answer).changes, []);
    }
    let host = ledger.host(&answers[0].0).unwrap();
    assert!(host.name.starts_with("radius-02:00:00:00:00:01-"), "{}", host.name);
    assert_eq!(host.subnet, Some(prefix4(1)), "the address is in the link's second subnet");
    assert_eq!(*host.classes, ["gold".into()]);
}

#[test]
fn unusable_values_are_left_out_with_a_reason() {
    let link6 = prefix6("2001:db8:2::/64");
    let cases = [
        (prefix4(0).into(), with_address(2, 7), "on the client's link"),
        (prefix4(0).into(), with_address(0, 255), "on the client's link"),
        (prefix4(0).into(), with_address(0, 1), "router"),
        (prefix4(0).into(), with_address(0, 99), "network.toml reserves it"),
        (prefix4(0).into(), Accept { pools: vec!["tin".to_owned()], ..Accept::default() }, "class"),
        (link6.into(), with_lease6("2001:db8:1::7/128"), "on the client's link"),
        (link6.into(), with_lease6("2001:db8:2::/128"), "on the client's link"),
        (link6.into(), with_lease6("2001:db8:100:100::/56"), "prefix pool of another link"),
        (link6.into(), with_lease6("2001:db8:1::/48"), "overlaps a subnet"),
        (HostScope::from(link6), with_lease6("ff00::/48"), "cannot be delegated"),
    ];
    for (link, answer, reason) in cases {
        let mut ledger = Ledger::with(configure);
        let host = ledger.accept(&subscriber(1, link), &answer);
        assert!(ignored(&host).contains(reason), "{answer:?}: {}", ignored(&host));
        assert_eq!(host.addresses.len() + host.leases6().count() + host.classes.len(), 0);
        assert_eq!(ledger.table.hosts().incomplete_radius_hosts().len(), 1);
    }
}

#[test]
fn address_moves_only_after_its_holder_has_lost_it() {
    let mut ledger = Ledger::with(configure);
    let holder = subscriber(1, prefix4(0));
    let newcomer = subscriber(2, prefix4(0));
    let answer = with_address(0, 7);
    let held = ledger.accept(&holder, &answer);
    assert_eq!(ledger.plan(&newcomer, &answer).rivals, std::slice::from_ref(&holder));
    assert!(ignored(&ledger.accept(&newcomer, &answer)).contains(&*held.name));

    ledger.try_change(vec![block(&held)]);
    assert_eq!(ledger.accept(&newcomer, &answer).addresses, held.addresses);
    assert!(ledger.host(&holder).unwrap().addresses.is_empty());
    assert!(ledger.table.hosts().incomplete_radius_hosts().is_empty());
}

#[test]
fn prefix_follows_its_subscriber_to_another_link() {
    let mut ledger = Ledger::with(configure);
    let answer = with_lease6("2001:db8:900::/48");
    let before = subscriber(1, prefix6("2001:db8:1::/64"));
    ledger.accept(&before, &answer);
    let moved = ledger.accept(&subscriber(1, prefix6("2001:db8:2::/64")), &answer);
    assert_eq!(moved.leases6().collect::<Vec<_>>(), answer.leases6);
    assert_eq!(ledger.host(&before), None);
}

/// Members plan from outdated ledgers while the database assigns duplicate addresses and moves them.
#[test]
fn duplicate_and_moving_addresses_have_one_host_and_converge() {
    for seed in 0..200 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut ledger = Ledger::with(configure);
        let subscribers: Vec<Subscriber> = (0..6).map(|n| subscriber(n, prefix4(0))).collect();
        let mut delayed: Vec<Vec<HostChange>> = Vec::new();
        for _ in 0..60 {
            let subscriber = &subscribers[random.random_range(0..subscribers.len())];
            let answer = with_address(random.random_range(0..2), random.random_range(98..102));
            match (random.random_range(0..5), ledger.host(subscriber)) {
                (0, Some(host)) => delayed.push(vec![block(host)]),
                _ => delayed.push(ledger.plan(subscriber, &answer).changes),
            }
            while !delayed.is_empty() && random.random_bool(0.5) {
                ledger.try_change(delayed.swap_remove(random.random_range(0..delayed.len())));
            }
            let mut owners = BTreeMap::new();
            for host in ledger.table.hosts().after(None) {
                for address in &host.addresses {
                    assert_eq!(owners.insert(*address, &host.name), None, "seed {seed}");
                }
            }
            assert!(ledger.table.hosts().len() <= subscribers.len(), "seed {seed}");
        }
        // Once the database is consistent, the second round of rechecks completes every host.
        for round in 0..2 {
            for (subscriber, last) in subscribers.iter().zip(96..) {
                let host = ledger.accept(subscriber, &with_address(1, last));
                let is_complete = *host.addresses == [Ipv4Addr::new(10, 0, 1, last)];
                assert!(is_complete || round == 0, "seed {seed}: {host:?}");
            }
        }
    }
}
