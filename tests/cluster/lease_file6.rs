//! IPv6 leases are imported from a file, and their clients renew them.

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK6};
use tests::packet6::{kind, option};
use tests::wait;

fn import(cluster: &Cluster, file: &str) -> Result<String> {
    let output = cluster.members[0].command_with_input(&["lease", "import", "/dev/stdin"], file)?;
    Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
}

#[test]
fn an_export_does_not_end_an_imported_lease_before_its_client_does() -> Result<()> {
    let cluster = Cluster::start6(1, false, NETWORK6)?;
    let now = std::time::UNIX_EPOCH.elapsed()?.as_secs();
    let (cltt, expires) = (now - 20 * 86_400, now + 86_400);
    let file =
        format!("prefix,duid,iaid,cltt,expires\n2001:db8:100::/56,000301,8,{cltt},{expires}");
    let said = import(&cluster, &file)?;
    let exported = cluster.members[0].succeed(&["lease", "export", "--family", "ipv6"])?;
    let lease: Value = serde_json::from_str(&exported).context(said)?;
    ensure!(lease["expires"].as_u64().is_some_and(|end| end.abs_diff(expires) < 60), "{lease}");
    Ok(())
}

#[test]
fn imported_leases_are_renewed_and_the_others_are_explained() -> Result<()> {
    let network = format!(
        "former_server_duids = ['00:03:09']{NETWORK6}clients.identify_by = 'remote-id'\n\
         [[subnet6.reservation]]\nduid = '00:03:05'\naddress = '2001:db8:1::5'"
    );
    let cluster = Cluster::start6(2, false, &network)?;
    let rows = [
        ("2001:db8:1:0:a:b:c:d,000301,7,2099-01-01,", ""),
        ("2001:db8:1ab:cd00::/56,000301,8,never,", ""),
        ("2001:db8:1::6,,,2099-01-01,declined", ""),
        (
            "2001:db8:1ab:cd00::/56,000302,8,never,",
            "cd00::/56: the address or prefix is leased to another client",
        ),
        ("2001:db8:1ab:cd10::/60,000302,8,never,", "cd10::/60: the lease is not in any pool"),
        ("2001:db8:200::/56,000302,8,never,", "200::/56: the lease is not in any pool"),
        ("2001:db8:1::5,000302,8,never,", "::5: the address or prefix is reserved"),
        ("2001:db8:1::7,000302,8,2020-01-01,", "::7: it is over"),
    ];
    let file = format!("prefix,duid,iaid,expires,state\n{}", rows.map(|(row, _)| row).join("\n"));
    for _ in 0..2 {
        let said = import(&cluster, &file)?;
        ensure!(said.contains("8 leases read, 3 imported, 5 left out"), "{said}");
        ensure!(rows.iter().all(|(_, reason)| said.contains(reason)), "{said}");
    }
    ensure!(cluster.members[0].leases()?.leases.is_empty(), "none of them is listed for IPv4");

    let leases = [("2001:db8:1:0:a:b:c:d".parse()?, 128), ("2001:db8:1ab:cd00::".parse()?, 56)];
    let renew = (Client6 { duid: vec![0, 3, 1], ..Client6::new(1) }.message(kind::RENEW))
        .with(option::SERVER_ID, [0, 3, 9])
        .with_ia(option::IA_NA, 7, &leases[..1])
        .with_ia(option::IA_PD, 8, &leases[1..]);
    let reply = cluster.relay6(1)?.exchange(&renew, wait::TIMEOUT)?;
    let renewed =
        reply.addresses().into_iter().chain(reply.prefixes()).filter(|it| it.valid == 7200);
    ensure!(renewed.map(|lease| (lease.address, lease.len)).eq(leases), "{reply:?}");
    Ok(())
}
