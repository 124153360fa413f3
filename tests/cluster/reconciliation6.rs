//! DHCPv6 servers that disagree: each tells what it knows, and the requestor prints the newest.

use std::net::SocketAddrV6;

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK6, status};
use tests::packet6::option;
use tests::wait::{self, TIMEOUT};

const PERMITTED: &str = "\n[leasequery]\npermitted = ['::1/128']\n";

/// Returns the prefix and the verdict of each line that the requestor prints.
fn printed(cluster: &Cluster, servers: &[SocketAddrV6], key: &str) -> Result<Vec<[String; 2]>> {
    let servers: String = servers.iter().map(|server| format!(" --server {server}")).collect();
    let line = format!("leasequery --output json --source-port 0 {key}{servers}");
    let text = cluster.members[0].succeed(&line.split(' ').collect::<Vec<_>>())?;
    let cells = |line: &Value| {
        ["prefix", "verdict"].map(|key| line[key].as_str().unwrap_or_default().to_owned())
    };
    Ok(serde_json::from_str::<Vec<Value>>(&text)?.iter().map(cells).collect())
}

// proves [Y-10]
#[test]
fn of_two_overlapping_prefixes_that_of_the_later_transaction_counts() -> Result<()> {
    let network = NETWORK6.replace("/40", "/56") + PERMITTED;
    let wide = Cluster::start6(1, false, &network)?;
    let narrow = Cluster::start6(1, false, &network.replace("length = 56", "length = 60"))?;
    let servers = [wide.servers6()[0], narrow.servers6()[0]];
    let [one, two] = [1, 2].map(|number| Client6::new(number).only(option::IA_PD));
    let (first, second) = (one.obtain(&wide.relay6(0)?)?, two.obtain(&narrow.relay6(0)?)?);
    let by_address = format!("--ip {} --show-all", second.prefixes()[0].address);
    for (cluster, client, newer, older) in
        [(&narrow, &two, &second, &first), (&wide, &one, &first, &second)]
    {
        // Times over UDP may be wrong by a second, and one second of difference decides nothing.
        wait::until("four seconds without a transaction", TIMEOUT, || {
            printed(cluster, &servers, "--all --start-time 3s").is_err().then_some(())
        })?;
        cluster.relay6(0)?.exchange(&client.renew(newer), TIMEOUT)?;
        for servers in [servers, [servers[1], servers[0]]] {
            for key in [&by_address, "--link 2001:db8:1::1 --show-all"] {
                let lines = printed(cluster, &servers, key)?;
                ensure!(lines.len() == 2 && lines[0][0] == newer.leases()[0], "{key}: {lines:?}");
                ensure!(
                    lines[1] == [&older.leases()[0], "older: other has later last transaction"],
                    "{key}: {lines:?}"
                );
            }
            ensure!(printed(cluster, &servers, "--all")?.len() == 1);
        }
    }
    Ok(())
}

// proves [AV-I6]
#[test]
fn an_isolated_server_reports_the_leases_of_its_journal() -> Result<()> {
    let mut cluster = Cluster::start6(2, false, &format!("{NETWORK6}{PERMITTED}"))?;
    let (relay, servers) = (cluster.relay6(0)?, cluster.servers6());
    let behind = |relay_id: &str, number| {
        let mut client = Client6::new(number);
        client.relay_options.push((53, relay_id.into()));
        client
    };
    let moving = behind("relay-1", 1).obtain(&relay)?;
    cluster.wait_level()?;
    let lines = printed(&cluster, &servers, "--relay-id relay-1")?;
    ensure!(lines.iter().map(|line| &line[1]).eq(["agreed by 2"; 2]), "{lines:?}");

    cluster.members[1].kill()?;
    wait::until("isolation", TIMEOUT, || {
        (status(&cluster.members[0]).ok()?["mode"] == "isolated").then_some(())
    })?;
    // The committed index has the first client under its former relay agent, and lacks the second.
    relay.exchange(&behind("relay-2", 1).renew(&moving), TIMEOUT)?;
    let expected = [moving.leases(), behind("relay-2", 2).obtain(&relay)?.leases()].concat();
    for key in ["--relay-id relay-2", "--link 2001:db8:1::1"] {
        let lines = printed(&cluster, &servers[..1], key)?;
        ensure!(
            lines.len() == 4 && lines.iter().all(|line| expected.contains(&line[0])),
            "{key}: {lines:?}"
        );
    }
    for (relay_id, count) in [("relay-1", 0), ("relay-2", 4)] {
        let list =
            ["lease", "list", "--family", "ipv6", "--output", "json", "--relay-id", relay_id];
        let leases: Vec<Value> = serde_json::from_str(&cluster.members[0].succeed(&list)?)?;
        ensure!(leases.len() == count, "{relay_id}: {leases:?}");
    }
    Ok(())
}
