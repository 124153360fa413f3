//! An operator builds an IPv6 network with commands alone, and clients get what they say.

use anyhow::{Context, Result, ensure};
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK};
use tests::wait;

/// Runs a command that must succeed, and returns all that it prints.
fn run(cluster: &Cluster, line: &str) -> Result<String> {
    let output = cluster.members[0].command(&Vec::from_iter(line.split(' ')))?;
    let said = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(output.status.success(), "{line}: {said}");
    Ok(said)
}

fn prefix_of(cluster: &Cluster, client: &Client6) -> Result<String> {
    let prefixes = client.obtain(&cluster.relay6(0)?)?.prefixes();
    let lease = prefixes.first().context("no prefix")?;
    Ok(format!("{}/{}", lease.address, lease.len))
}

#[test]
fn commands_make_subnets_prefix_pools_classes_and_hosts() -> Result<()> {
    let mut cluster = Cluster::start6(1, false, NETWORK)?;
    let (first, second) = (Client6::new(1), Client6::new(2));
    let mac = second.mac.map(|octet| format!("{octet:02x}")).join(":");
    for line in [
        "prefix-pool add homes 2001:db8:100::/48 --length 56 --lease 3h",
        "subnet add 2001:db8:1::/64 --name lab --prefix-pool homes --lease 2h",
        "class add all --family ipv6 --match link-address=2001:db8:1::/64",
        "pool add lab 2001:db8:1::/80 --family ipv6 --class all",
        "option set --family ipv6 dns-servers 2001:db8::53",
        &format!("host add shop --mac {mac} --address 2001:db8:1:0:1::7 --prefix fd00::/48"),
    ] {
        run(&cluster, line)?;
    }
    cluster.members[0].stop()?;
    cluster.members[0].start()?;
    cluster.wait_ready()?;
    let reply = first.obtain(&cluster.relay6(0)?)?;
    let lifetimes = reply.addresses().into_iter().chain(reply.prefixes()).map(|it| it.valid);
    ensure!(lifetimes.eq([7200, 10_800]), "{reply:?}");
    ensure!(prefix_of(&cluster, &second)? == "fd00::/48");
    for (line, words) in [
        ("subnet list --family all", "2001:db8:1::/80 homes"),
        ("prefix-pool list --output csv", "homes,,2001:db8:100::/48,56,256,1,255,0,1,"),
        ("host list", "2001:db8:1:0:1::7 fd00::/48"),
        (
            "prefix-pool set homes --length 60 --check",
            "cannot be delegated until the leases expire",
        ),
    ] {
        let said = run(&cluster, line)?;
        ensure!(said.contains(words), "{line}: {said}");
    }

    let taken = prefix_of(&cluster, &first)?;
    let warning = run(&cluster, &format!("host set shop --prefix {taken} --now"))?;
    let advice = format!("lease release {taken} --now");
    ensure!(warning.contains(&advice), "{warning}");
    run(&cluster, &format!("{advice} --yes"))?;
    wait::success(|| {
        ensure!(prefix_of(&cluster, &second)? == taken);
        Ok(())
    })
}
