//! Compares the capacity with what the real allocators do, on generated networks.

mod site;

use super::*;
use proptest::prelude::*;
use site::{Client, Lease, Site};
use std::fmt::Write;

const CLASS: &str = r#"
[[class]]
name = "phones"
family = "all"
match = 'option.vendor-class-identifier = "phone" or option6.vendor-class contains "phone"'
"#;

#[derive(Clone, Debug)]
struct PoolPlan {
    lease: Lease,
    size: u8,
    /// The second subnet of a shared network.
    is_secondary: bool,
    is_for_phones: bool,
    has_exclusion: bool,
}

#[derive(Clone, Debug)]
struct LinkPlan {
    pools: Vec<PoolPlan>,
    is_known_only: bool,
    /// The router's address lies in the first pool.
    has_router_in_pool: bool,
}

fn link_plan() -> impl Strategy<Value = LinkPlan> {
    let lease = prop::sample::select(&Lease::ALL[..]);
    let pool = (lease, 3..6_u8, any::<[bool; 3]>()).prop_map(|(lease, size, flags)| {
        let [is_secondary, is_for_phones, has_exclusion] = flags;
        PoolPlan { lease, size, is_secondary, is_for_phones, has_exclusion }
    });
    (prop::collection::vec(pool, 1..6), prop::bool::weighted(0.3), any::<bool>()).prop_map(
        |(pools, is_known_only, has_router_in_pool)| LinkPlan {
            pools,
            is_known_only,
            has_router_in_pool,
        },
    )
}

/// Link 1 is in a VPN, and has the same prefixes as link 0.
fn network(links: &[LinkPlan]) -> Result<String, std::fmt::Error> {
    let mut text = CLASS.to_owned();
    for (link, plan) in (0..).zip(links) {
        let vpn = if link == 1 { "vpn = \"red\"\n" } else { "" };
        let pools = |lease| (0..).zip(&plan.pools).filter(move |(_, pool)| pool.lease == lease);
        let classes =
            |pool: &PoolPlan| if pool.is_for_phones { "classes = [\"phones\"]\n" } else { "" };
        write!(text, "[[network]]\nname = \"link{link}\"\n{vpn}")?;
        let mut delegated = Vec::new();
        for (slot, pool) in pools(Lease::Prefix) {
            delegated.push(format!("link{link}-{slot}"));
            write!(text, "[[prefix_pool]]\nname = \"link{link}-{slot}\"\nlength = 56\n{vpn}")?;
            write!(text, "prefix = \"2001:db8:f{slot}::/54\"\n{}", classes(pool))?;
        }
        for (lease, subnet) in
            [(Lease::Ipv4, 0), (Lease::Ipv4, 1), (Lease::Ipv6, 0), (Lease::Ipv6, 1)]
        {
            let (table, base, prefix, relay) = match lease {
                Lease::Ipv4 => {
                    ("subnet", format!("10.{subnet}.0."), "0/24", site::relay(link).to_string())
                }
                _ => (
                    "subnet6",
                    format!("2001:db8:{subnet}::"),
                    "/64",
                    site::relay6(link).to_string(),
                ),
            };
            write!(text, "[[{table}]]\nprefix = \"{base}{prefix}\"\nnetwork = \"link{link}\"\n")?;
            if subnet == 0 {
                writeln!(text, "relays = [\"{relay}\"]")?;
            }
            match (lease, subnet) {
                (Lease::Ipv6, 0) => writeln!(text, "prefix_pools = {delegated:?}")?,
                (Lease::Ipv4, 0) if plan.has_router_in_pool => {
                    writeln!(text, "options = {{ routers = [\"{base}11\"] }}")?;
                }
                (_, 1) if plan.is_known_only => {
                    writeln!(text, "clients = {{ known_only = true }}")?;
                }
                _ => {}
            }
            for (slot, pool) in
                pools(lease).filter(|(_, pool)| u8::from(pool.is_secondary) == subnet)
            {
                let first = 11 + 10 * slot;
                let last = first + pool.size - 1;
                write!(
                    text,
                    "[[{table}.pool]]\nrange = \"{base}{first}-{base}{last}\"\n{}",
                    classes(pool)
                )?;
                if pool.has_exclusion {
                    writeln!(text, "exclude = [\"{base}{}\"]", first + 1)?;
                }
            }
        }
    }
    Ok(text)
}

/// Checks every supply of one link against the allocator's answer to each kind of client.
fn check(site: &mut Site, link: u8, lease: Lease) {
    let capacity = site.capacity();
    let mut supplies = Vec::new();
    for position in 0..capacity.links.len() {
        let all = capacity.supplies_of(position);
        supplies
            .extend(all.filter_map(|(supply, counts, _)| capacity.describe(supply, counts, None)));
    }
    supplies.retain(|supply| {
        supply.kind == lease.kind() && supply.name.contains(&format!("link{link}"))
    });
    let mut is_any_refused = false;
    for (is_known, is_phone, clients) in [
        (false, false, ""),
        (true, false, " for known clients"),
        (false, true, " for class phones"),
        (true, true, " for known clients of class phones"),
    ] {
        let is_refused = site.lacks_address(Client { link, lease, is_known, is_phone, number: 0 });
        is_any_refused |= is_refused;
        for supply in supplies.iter().filter(|supply| supply.clients == clients) {
            assert_eq!(supply.level() == Level::Full, is_refused, "{supply:?}");
        }
    }
    let mut reported = capacity.supplies();
    reported.retain(|supply| {
        supply.kind == lease.kind() && supply.name.contains(&format!("link{link}"))
    });
    assert_eq!(
        reported.iter().any(|supply| supply.level() == Level::Full),
        is_any_refused,
        "{reported:?}"
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    #[test]
    fn a_supply_is_full_exactly_when_the_allocator_has_nothing_for_its_clients(
        links in [link_plan(), link_plan()],
        kinds in prop::collection::vec(any::<(bool, bool)>(), usize::from(site::CLIENTS_MAX - 1)),
    ) {
        let mut site = Site::new(&network(&links).unwrap());
        for (link, lease) in [0, 1].into_iter().flat_map(|link| Lease::ALL.map(|lease| (link, lease))) {
            for (number, &(is_known, is_phone)) in (1..).zip(&kinds) {
                if site.obtain(Client { link, lease, is_known, is_phone, number }) {
                    check(&mut site, link, lease);
                }
            }
        }
    }
}

const SPLIT: &str = r#"
[[subnet]]
prefix = "10.0.0.0/24"
relays = ["172.16.0.1"]
pools = ["10.0.0.1-10.0.0.241"]
exclude = ["10.0.0.6"]
"#;

fn plain(number: u8) -> Client {
    Client { link: 0, lease: Lease::Ipv4, is_known: false, is_phone: false, number }
}

#[test]
fn a_full_range_does_not_make_its_subnet_full() {
    let mut site = Site::new(SPLIT);
    assert!((1..=10).all(|number| site.obtain(plain(number))));
    let capacity = site.capacity();
    let by_range = Vec::from_iter(capacity.pools().map(|pool| pool.counts.available));
    assert_eq!(by_range, [0, 230]);
    let [supply] = &capacity.supplies()[..] else { panic!("one supply") };
    assert_eq!((supply.level(), supply.counts.size), (Level::Normal, 240));
}

#[test]
fn the_addresses_of_an_unreachable_server_are_free_but_held() {
    let mut site = Site::new(SPLIT);
    site.evidence.cluster.members[0].mode = None;
    let capacity = site.capacity();
    let [supply] = &capacity.supplies()[..] else { panic!("one supply") };
    assert_eq!((supply.counts.free(), supply.counts.available, supply.counts.held), (240, 0, 240));
}

#[test]
fn steady_growth_gives_the_problem_and_the_utilization_the_same_date() {
    const DAY: u64 = 86_400;
    let pools = Lease::ALL.map(|lease| PoolPlan {
        lease,
        size: 5,
        is_secondary: false,
        is_for_phones: false,
        has_exclusion: false,
    });
    let plan = LinkPlan { pools: pools.into(), is_known_only: false, has_router_in_pool: false };
    let (mut site, mut trends) = (Site::new(&network(&[plan]).unwrap()), Trends::default());
    for day in 1..=3 {
        assert!(Lease::ALL.into_iter().all(|lease| site.obtain(Client { lease, ..plain(day) })));
        let mut capacity = Capacity { at: u64::from(day) * DAY, ..site.capacity() };
        trends.record(&capacity.snapshot(&Default::default()), &capacity);
        capacity.forecast(&trends);
        let entries = capacity.snapshot(&Default::default()).entries;
        let dates = Vec::from_iter(entries.iter().filter_map(|entry| entry.row.full_at));
        let deadlines =
            Vec::from_iter(capacity.supplies().iter().filter_map(|supply| supply.deadline));
        assert_eq!(dates, deadlines);
        assert_eq!(dates, if day == 3 { vec![5 * DAY, 5 * DAY, 4 * DAY] } else { Vec::new() });
    }
}
