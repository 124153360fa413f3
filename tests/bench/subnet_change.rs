//! Measures how long the change of one subnet among thousands takes, until every server of three
//! offers the new value. The members run on loopback.

use std::fmt::Write;
use std::net::Ipv4Addr;
use std::time::Instant;

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::wait::TIMEOUT;

use crate::report::{median, thousands};

/// The changes of each kind. The median counts.
const CHANGES: u8 = 7;
const ROUTERS: u8 = 3;

fn network(subnets: u32, router: Ipv4Addr) -> String {
    let mut text = NETWORK.replace("10.16.0.1", &router.to_string());
    for number in 1..subnets {
        let start = format!("100.{}.{}", 64 + number / 256, number % 256);
        // Writing to a String does not fail.
        let _ = writeln!(
            text,
            "# Floor {number}\n[[subnet]]\nprefix = \"{start}.0/24\"\nname = \"floor {number}\"\n\
             pools = [\"{start}.50-{start}.250\"]\noptions = {{ routers = [\"{start}.1\"] }}\n"
        );
    }
    text
}

/// Returns the part's table as Markdown.
pub(crate) fn measure(subnets: u32) -> Result<String> {
    let cluster = Cluster::start_with(3, false, &network(subnets, Ipv4Addr::new(10, 16, 0, 1)))?;
    let follower = &cluster.members[(cluster.leader()? + 1) % 3];
    let file = cluster.folder().join("large.toml").display().to_string();
    let (mut seconds, mut clients) = ([Vec::new(), Vec::new()], 1..);
    for turn in 0..2 * CHANGES {
        let router = Ipv4Addr::new(10, 16, 0, 2 + turn);
        std::fs::write(&file, network(subnets, router))?;
        let start = Instant::now();
        match turn % 2 {
            0 => follower.succeed(&[
                "subnet",
                "set",
                "10.16.0.0",
                "--yes",
                "--router",
                &router.to_string(),
            ])?,
            _ => follower.succeed(&["config", "apply", "--replaces", "any", "--yes", &file])?,
        };
        for member in 0..cluster.members.len() {
            let relay = cluster.relay(1, member)?;
            for client in clients.by_ref().map(Client::new) {
                ensure!(start.elapsed() < TIMEOUT, "server {member} offers the old router");
                // Only one server answers the first message of a client.
                let mut discover = client.discover();
                discover.secs = 10;
                if relay.exchange(&discover, TIMEOUT)?.address(ROUTERS) == Some(router) {
                    break;
                }
            }
        }
        seconds[usize::from(turn % 2)].push(start.elapsed().as_secs_f64());
    }
    let slowest = seconds[0].iter().copied().fold(0.0, f64::max);
    let [object, whole] = seconds.each_ref().map(median);
    Ok(format!(
        "### One changed subnet\n\n| {} subnets, until three servers offer the new value | |\n|---|---:|\n\
         | `subnet set`, s | {object:.2} |\n| the slowest of {CHANGES}, s | {slowest:.2} |\n\
         | `config apply` of the whole file, s | {whole:.2} |\n| ratio | {:.2} |\n\n",
        thousands(subnets.into()),
        object / whole
    ))
}
