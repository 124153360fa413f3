//! A change is in effect on every server when its command returns, or the reply says why not.

use std::fs;
use std::net::Ipv4Addr;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::MemberProcess;
use tests::packet::Packet;
use tests::wait::{self, TIMEOUT};

const PENDING: &str = "not yet in effect";

fn network() -> String {
    let ipv6 = NETWORK6.replace("[\"2001:db8:1::/64\"]", "[\"2001:db8:1::1:0/112\"]");
    format!("{NETWORK}{ipv6}")
}

fn mac(number: u32) -> String {
    Client::new(number).mac.map(|octet| format!("{octet:02x}")).join(":")
}

/// Runs a command that must succeed, and returns its standard error.
fn warnings(member: &MemberProcess, command: &str) -> Result<String> {
    let output = member.command(&Vec::from_iter(command.split(' ')))?;
    let warnings = String::from_utf8(output.stderr)?;
    ensure!(output.status.success(), "{command}: {warnings}");
    Ok(warnings)
}

/// Returns the first offer of a server. With `secs`, it also answers for the other's hash buckets.
fn offer(cluster: &Cluster, server: usize, client: u32) -> Result<Ipv4Addr> {
    let discover = Packet { secs: 60, ..Client::new(client).discover() };
    Ok(cluster.relay(1, server)?.exchange(&discover, TIMEOUT)?.yiaddr)
}

/// Tries each combination of the server that gets the command, the server that the client asks,
/// and an address outside the pools or in either server's share of them.
fn reservations_work_at_once(trials: u32) -> Result<()> {
    let cluster = Cluster::start6(2, true, &network())?;
    for trial in 0..trials {
        let (at, asked) = (&cluster.members[trial as usize % 2], trial as usize / 2 % 2);
        let (host, place) = (trial + 2, trial as usize / 4 % 3);
        let address = format!("{}.{host}", ["10.16.0", "10.17.0", "10.30.0"][place]);
        let add = format!("host add v4-{trial} --mac {} --address {address}", mac(trial));
        let said = warnings(at, &add)?;
        assert_eq!(offer(&cluster, asked, trial)?.to_string(), address, "{add}: {said}");
        let leased = Client::new(trial).obtain(&cluster.relay(1, asked)?)?;
        assert_eq!(leased.yiaddr.to_string(), address, "{add}");

        let group = [0x2000, 0x1000, 0xe000][place] + host;
        let address = format!("2001:db8:1::{}:{group:x}", [2, 1, 1][place]);
        let prefix = format!("2001:db8:{}:{host:x}00::/56", ["900", "110", "1e0"][place]);
        let (client, key) = (Client6::new(1000 + trial), mac(1000 + trial).replace(':', ""));
        let add = format!(
            "host add v6-{trial} --duid 00030001{key} --address {address} --prefix {prefix}"
        );
        let said = warnings(at, &add)?;
        let leased = client.obtain(&cluster.relay6(asked)?)?.leases().join(" ");
        ensure!(leased.contains(&address) && leased.contains(&prefix), "{add}: {leased} {said}");
    }
    Ok(())
}

#[test]
fn a_client_that_starts_when_host_add_returns_gets_its_reserved_address() -> Result<()> {
    reservations_work_at_once(12)
}

#[test]
#[ignore = "test-long/endurance: 200 trials in each address family"]
fn reservations_work_at_once_in_200_trials() -> Result<()> {
    reservations_work_at_once(200)
}

#[test]
#[ignore = "test-system/load: entries of 2,000 hosts cost a busy machine its quorum"]
fn imports_configurations_and_replaced_devices_work_at_once() -> Result<()> {
    let cluster = Cluster::start6(2, true, &network())?;
    let (at, file) = (&cluster.members[0], cluster.folder().join("input.csv"));
    // Only the first request of this import has addresses in the pool.
    let address = |number: u32| Ipv4Addr::from(Ipv4Addr::new(10, 30, 0, 0).to_bits() + number * 2);
    let row = |number| {
        let address = if number < 2000 { address(number).to_string() } else { String::new() };
        format!("h{number},{},{address}\n", mac(number))
    };
    fs::write(&file, format!("name,mac,address\n{}", String::from_iter((0..2001).map(row))))?;
    let said = warnings(at, &format!("host import {}", file.display()))?;
    assert_eq!(offer(&cluster, 1, 1999)?, address(1999), "{said}");

    let leased = Client::new(1999).obtain(&cluster.relay(1, 1)?)?.yiaddr;
    let said = warnings(at, &format!("host set h1999 --mac {} --now", mac(5000)))?;
    assert_eq!(offer(&cluster, 1, 5000)?, leased, "{said}");

    let file = cluster.folder().join("network.toml");
    let reserve = |client| {
        let entry =
            format!("[[subnet.reservation]]\nmac = '{}'\naddress = '10.29.0.1'", mac(client));
        fs::write(&file, network().replace("[leasequery]", &format!("{entry}\n[leasequery]")))?;
        warnings(at, &format!("config apply {} --replaces any --yes", file.display()))
    };
    for client in [6000, 6001] {
        let said = reserve(client)?;
        assert_eq!(offer(&cluster, 1, client)?, Ipv4Addr::new(10, 29, 0, 1), "{said}");
    }
    Client::new(6001).obtain(&cluster.relay(1, 1)?)?;
    for said in [reserve(6002)?, reserve(6002)?] {
        let held = format!("{PENDING}: 10.29.0.1 cannot be assigned until 20");
        ensure!(said.contains(&held) && said.contains("lease release 10.29.0.1 --now`"), "{said}");
    }
    warnings(at, "lease release 10.29.0.1 --now --yes")?;
    assert_eq!(offer(&cluster, 1, 6002)?, Ipv4Addr::new(10, 29, 0, 1));

    let taken = Client::new(7000).obtain(&cluster.relay(1, 0)?)?.yiaddr;
    for _ in 0..2 {
        let said = warnings(at, &format!("host set h2000 --address {taken}"))?;
        ensure!(said.contains(&format!("{PENDING}: h2000: another client")), "{said}");
    }
    Ok(())
}

#[test]
fn an_earlier_offer_to_another_client_does_not_delay_a_reservation() -> Result<()> {
    let cluster = Cluster::start6(1, false, &network())?;
    let (at, relay) = (&cluster.members[0], cluster.relay6(0)?);
    let address = offer(&cluster, 0, 1)?;
    let advertised = relay.exchange(&Client6::new(1).solicit(), TIMEOUT)?.leases();
    let (address6, prefix) = (advertised[0].trim_end_matches("/128"), &advertised[1]);
    let (mac, duid) = (mac(2), format!("00030001{}", mac(2).replace(':', "")));
    let addresses = format!("--address {address} --address {address6} --prefix {prefix}");
    warnings(at, &format!("host add new --mac {mac} --duid {duid} {addresses}"))?;
    assert_eq!(Client::new(2).obtain(&cluster.relay(1, 0)?)?.yiaddr, address);
    assert_eq!(Client6::new(2).obtain(&relay)?.leases(), advertised);
    Ok(())
}

#[test]
fn a_change_succeeds_without_a_server_and_says_until_when_it_waits() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    cluster.members[0].succeed(&["cluster", "transfer", "--to", "1"])?;
    cluster.members[1].kill()?;
    // Each server owns one of these addresses.
    let addresses = [Ipv4Addr::new(10, 16, 200, 1), Ipv4Addr::new(10, 31, 200, 1)];
    let mut held = None;
    for (client, address) in (0..).zip(addresses) {
        let add = format!("host add h{client} --mac {} --address {address}", mac(client));
        let said = warnings(&cluster.members[0], &add)?;
        let unreachable = format!("{PENDING} on m2, which is unreachable");
        ensure!(said.contains(&unreachable) && said.contains("settings until 20"), "{said}");
        let waits = said.contains(&format!("{address} cannot be assigned until 20"));
        assert_eq!(offer(&cluster, 0, client)? != address, waits, "{said}");
        held = held.or(waits.then_some((client, address)));
    }
    let said =
        warnings(&cluster.members[0], "subnet add 10.40.0.0/24 --pool 10.40.0.10-10.40.0.99")?;
    ensure!(said.contains(&format!("{PENDING} on m2")), "{said}");

    let (client, address) = held.context("no address waited for m2")?;
    cluster.members[1].start()?;
    wait::until("the reserved address", TIMEOUT, || {
        offer(&cluster, 0, client).ok().filter(|offered| *offered == address)
    })?;
    Ok(())
}

/// Pools at the two ends of those in [`network`], each within the share of one server.
const ENDS: [[&str; 2]; 2] = [
    ["10.16.2.1-10.16.2.20", "2001:db8:1::1:100/120"],
    ["10.31.2.1-10.31.2.20", "2001:db8:1::1:f100/120"],
];

/// Replaces the pool of each family, and returns the warnings of the two commands.
fn shrink(member: &MemberProcess, [ipv4, ipv6]: [&str; 2]) -> Result<[String; 2]> {
    let set = |subnet, pool| warnings(member, &format!("subnet set {subnet} --pool {pool} --yes"));
    Ok([set("10.16.0.0/12", ipv4)?, set("2001:db8:1::/64", ipv6)?])
}

/// Checks that each of the first `servers` offers an address in reply to the first message.
fn offer_at_once(cluster: &Cluster, servers: usize, is_ipv6: bool, client: u32) -> Result<()> {
    for server in 0..servers {
        if is_ipv6 {
            let solicit = Client6::new(client).solicit();
            let leases = cluster.relay6(server)?.exchange(&solicit, TIMEOUT)?.leases();
            ensure!(leases.iter().any(|lease| lease.starts_with("2001:db8:1::")), "{leases:?}");
        } else {
            offer(cluster, server, client)?;
        }
    }
    let history = cluster.members[0].succeed(&["why", "--mac", &mac(client)])?;
    ensure!(!history.contains("addresses_") && !history.contains("no_address"), "{history}");
    Ok(())
}

/// Waits until both servers own a part of each pool, by repeating the configuration.
fn with_shared_pools() -> Result<Cluster> {
    let cluster = Cluster::start6(2, true, &network())?;
    let file = cluster.folder().join("network.toml");
    fs::write(&file, network())?;
    let apply = format!("config apply {} --replaces any --yes", file.display());
    let said = warnings(&cluster.members[0], &apply)?;
    ensure!(!said.contains(PENDING), "{said}");
    Ok(cluster)
}

#[test]
fn both_servers_have_addresses_when_a_pool_has_shrunk_or_was_added() -> Result<()> {
    let cluster = with_shared_pools()?;
    let at = &cluster.members[0];
    // The first pools lie within one share. The second ones are new.
    for (client, [ipv4, ipv6]) in (0..).zip(ENDS) {
        let said = warnings(at, &format!("subnet set 10.16.0.0/12 --pool {ipv4} --yes"))?;
        offer_at_once(&cluster, 2, false, client).with_context(|| format!("{ipv4}: {said}"))?;
        let said = warnings(at, &format!("subnet set 2001:db8:1::/64 --pool {ipv6} --yes"))?;
        offer_at_once(&cluster, 2, true, client).with_context(|| format!("{ipv6}: {said}"))?;
    }
    Ok(())
}

#[test]
fn both_servers_have_addresses_when_hosts_have_taken_the_share_of_one() -> Result<()> {
    let network = NETWORK.replace("10.16.1.0-10.31.255.0", "10.16.1.1-10.16.1.8");
    let cluster = Cluster::start_with(2, true, &network)?;
    tests::cluster::has_its_share(&cluster.members[0], 2)?;
    let file = cluster.folder().join("hosts.csv");
    let rows = (1..=4).map(|host| format!("h{host},{},10.16.1.{host}\n", mac(host)));
    fs::write(&file, format!("name,mac,address\n{}", String::from_iter(rows)))?;
    let said = warnings(&cluster.members[0], &format!("host import {}", file.display()))?;
    offer_at_once(&cluster, 2, false, 9).context(said)
}

#[test]
fn a_pool_that_shrinks_to_the_share_of_an_unreachable_server_is_reported_as_held() -> Result<()> {
    let mut held = [0, 0];
    for pools in ENDS {
        let mut cluster = with_shared_pools()?;
        cluster.members[0].succeed(&["cluster", "transfer", "--to", "1"])?;
        cluster.members[1].kill()?;
        let said = shrink(&cluster.members[0], pools)?;
        let is_held = said.each_ref().map(|said| {
            let is_warning = |line: &str| {
                line.contains("are held until 20") && line.contains("because m2 is unavailable")
            };
            said.lines().any(is_warning)
        });
        ensure!(!is_held[0] || said[0].contains(pools[0]), "{said:?}");
        ensure!(!said[1].contains(pools[0]), "an edit reports only its own pools: {said:?}");
        for family in 0..2 {
            match is_held[family] {
                true => held[family] += 1,
                false => {
                    offer_at_once(&cluster, 1, family == 1, 1).context(said[family].clone())?
                }
            }
        }
    }
    assert_eq!(held, [1, 1], "each server owns one end of each pool");
    Ok(())
}

#[test]
fn the_advice_to_release_names_the_vpn_and_the_release_reports_a_further_wait() -> Result<()> {
    let subnet = |vpn| {
        format!(
            "[[subnet]]\nprefix = '10.1.0.0/24'\npools = ['10.1.0.10-10.1.0.19']\n\
             relays = ['127.0.1.1']\n{vpn}\n"
        )
    };
    let network = subnet("") + &subnet("vpn = 'red'");
    let mut cluster = Cluster::start_with(2, true, &network)?;
    cluster.members[0].succeed(&["cluster", "transfer", "--to", "1"])?;
    let address = Client::new(1).within(b"\0red").obtain(&cluster.relay(1, 0)?)?.yiaddr;
    let file = cluster.folder().join("network.toml");
    let entry = format!("[[subnet.reservation]]\nmac = '{}'\naddress = '{address}'", mac(2));
    fs::write(&file, network + &entry)?;
    let apply = format!("config apply {} --replaces any --yes", file.display());
    let said = warnings(&cluster.members[0], &apply)?;
    ensure!(said.contains(&format!("{address} in VPN red cannot be assigned until 20")), "{said}");
    let release = format!("lease release {address} --vpn 'red' --now");
    ensure!(said.contains(&format!("`leasehold {release}`")), "{said}");

    cluster.members[1].kill()?;
    let said = warnings(&cluster.members[0], &format!("{} --yes", release.replace('\'', "")))?;
    ensure!(said.contains(&format!("warning: {PENDING} on m2, which is unreachable")), "{said}");
    ensure!(said.contains(&format!("{address} in VPN red cannot be assigned until 20")), "{said}");
    Ok(())
}
