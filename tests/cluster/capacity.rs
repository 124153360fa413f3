//! The metrics, routes and commands show the same capacity.

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::cluster::{Cluster, seen, wait_until_redundant};
use tests::member::MemberProcess;
use tests::subscribers::Subscribers;
use tests::wait;

const SIZE: u64 = 100;
const CLIENTS: u64 = 10;

/// The exclusion splits the pool into a range that the clients fill, and one with room.
fn network(first_range: &str) -> String {
    format!(
        r#"[[subnet]]
prefix = "10.16.0.0/24"
pools = ["{first_range}-10.16.0.110"]
exclude = ["10.16.0.12"]
relays = ["127.0.1.1"]
"#
    )
}

fn sum(values: &Value, field: &str) -> u64 {
    values.as_array().into_iter().flatten().filter_map(|item| item[field].as_u64()).sum()
}

/// Checks that every view of the one subnet has these numbers of available and held addresses.
fn shows(member: &MemberProcess, expected: [u64; 2]) -> Result<()> {
    let read = |path| Ok::<Value, anyhow::Error>(serde_json::from_str(&member.get(path)?.1)?);
    let of = |values: &Value| [sum(values, "available"), sum(values, "held")];
    let gauge = |name| member.metric(name, &[]).map(|value| value.unwrap_or(f64::MAX) as u64);
    let cluster = read("/v1/cluster")?;
    let total = |field: &str| cluster[field].as_u64().unwrap_or(u64::MAX);
    let views = [
        ("metrics", [gauge("leasehold_pool_available")?, gauge("leasehold_pool_held")?]),
        ("cluster", [total("available_addresses"), total("held_addresses")]),
        ("subnets", of(&read("/v1/subnets")?["items"][0]["pools"])),
        ("pools", of(&read("/v1/pools")?["items"])),
        ("search", of(&read("/v1/search/subnets")?["items"])),
        ("utilization", of(&read("/v1/utilization")?["items"])),
    ];
    ensure!(views.iter().all(|(_, view)| *view == expected), "not {expected:?}: {views:?}");
    Ok(())
}

#[test]
fn all_views_agree_on_available_and_held_addresses() -> Result<()> {
    let mut cluster = Cluster::start_with(2, true, &network("10.16.0.10"))?;
    wait_until_redundant(&cluster)?;
    ensure!(u64::from(Subscribers::v4(&cluster, 1)?.serve(CLIENTS.try_into()?)?) == CLIENTS);
    for member in &cluster.members {
        wait::success(|| shows(member, [SIZE - CLIENTS, 0]))?;
    }

    cluster.members[1].kill()?;
    let survivor = &cluster.members[0];
    wait::success(|| {
        let own = seen(survivor, 1)?["free_addresses"].as_u64().unwrap_or(0);
        ensure!((1..SIZE - CLIENTS).contains(&own), "the survivor owns {own} addresses");
        shows(survivor, [own, SIZE - CLIENTS - own])
    })?;
    let status = survivor.succeed(&["status", "--check"])?;
    ensure!(!status.contains("cluster resume"), "{status}");
    Ok(())
}

#[test]
fn a_removed_pool_reports_zero() -> Result<()> {
    let cluster = Cluster::start_with(1, false, &network("10.16.0.10"))?;
    let available = || {
        cluster.members[0].metric("leasehold_pool_available", &["pool=\"10.16.0.10-10.16.0.11\""])
    };
    let becomes = |expected| {
        wait::success(|| {
            let value = available()?;
            ensure!(value == Some(expected), "the gauge is {value:?}");
            Ok(())
        })
    };
    becomes(2.0)?;
    cluster.apply(&network("10.16.0.13").replace("exclude", "# exclude"))?;
    becomes(0.0)
}

#[test]
fn pools_are_used_in_address_order() -> Result<()> {
    let network =
        network("10.16.0.10").replace("pools = [", "pools = [\"10.16.0.200-10.16.0.250\", ");
    let cluster = Cluster::start_with(1, false, &network)?;
    let address = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr;
    ensure!(address.octets()[3] < 200, "the first client got {address}");
    Ok(())
}
