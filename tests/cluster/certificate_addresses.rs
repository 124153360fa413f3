//! Members that know each other by DNS name, as callers see them that connect by address.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use anyhow::{Context, Result, ensure};
use tests::cluster::Cluster;
use tests::member::{MemberProcess, binary};
use tests::wait;

use crate::certificates::configure;
use crate::name_constraints::{save_authority, shell};
use crate::own_host::Host;

/// The third member is outside the networks that the first one can foresee.
const ADDRESSES: [&str; 3] = ["192.0.2.1", "192.0.2.2", "198.51.100.3"];

/// Forms a cluster whose members get their addresses only when they join.
fn cluster_by_name(host: &Host, admin_of_third: &str) -> Result<Cluster> {
    let mut cluster = Cluster::unformed(3, false)?;
    let [hosts, wrapper] = ["hosts", "wrapper"].map(|name| cluster.folder().join(name));
    let lines = (1..).zip(ADDRESSES).map(|(id, address)| format!("{address} m{id}.test\n"));
    fs::write(&hosts, format!("127.0.0.1 localhost\n{}", String::from_iter(lines)))?;
    let (hosts, program) = (hosts.display(), binary()?);
    let script = format!("mount --bind {hosts} /etc/hosts && exec {} \"$@\"", program.display());
    fs::write(&wrapper, format!("#!/bin/sh\nexec unshare --mount sh -c '{script}' - \"$@\"\n"))?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755))?;
    let first = format!("m1.test:{}", cluster.members[0].addresses.peer.port());
    for (place, address) in ADDRESSES.into_iter().enumerate() {
        host.ip(&format!("addr add {address}/32 dev lo"))?;
        let member = &mut cluster.members[place];
        let (peer, admin) = (member.addresses.peer, member.addresses.admin);
        let advertised = format!("advertise = \"m{}.test:{}\"", member.id, peer.port());
        configure(member, &format!("advertise = \"{peer}\""), &advertised)?;
        let admin_address = if place == 2 { admin_of_third } else { "0.0.0.0" };
        for (listen, ip) in [(peer, "0.0.0.0"), (admin, admin_address)] {
            configure(member, &format!("\"{listen}\""), &format!("\"{ip}:{}\"", listen.port()))?;
        }
        member.live_in(host.namespace.clone());
        member.install(&wrapper);
        member.start_with(&member.config_path())?;
        wait::success(|| member.succeed(&["console"]).map(drop)).context(member.last_words())?;
        if place == 0 {
            member.succeed(&["cluster", "init"])?;
            continue;
        }
        let token = cluster.members[0].succeed(&["cluster", "token"])?;
        let join = ["cluster", "join", "--peer", &first, "--wait", "30s"];
        let joined = cluster.members[place].command_with_input(&join, &token)?;
        ensure!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    }
    Ok(cluster)
}

/// True if curl can verify the member at this address with a CA file in the cluster's folder.
fn answers(
    host: &Host,
    cluster: &Cluster,
    member: &MemberProcess,
    address: &str,
    ca: &str,
) -> bool {
    let curl = format!(
        "{} curl --silent --max-time 30 --noproxy '*' --cacert {ca} --output /dev/null \
         --write-out '%{{http_code}}' https://{address}:{}/livez",
        host.namespace.prefix().join(" "),
        member.addresses.admin.port()
    );
    shell(cluster.folder(), &curl).is_ok_and(|status| status == "200")
}

#[test]
#[ignore = "test-system: needs root and curl"]
fn a_server_with_its_own_ca_is_reported_and_switches_when_its_address_is_added() -> Result<()> {
    let host = Host::new("own-ca")?;
    let cluster = cluster_by_name(&host, ADDRESSES[2])?;
    let (first, third) = (&cluster.members[0], &cluster.members[2]);
    let is_reported = || {
        let status = first.command(&["status"]).map(|output| output.stdout).unwrap_or_default();
        String::from_utf8_lossy(&status).contains("CA does not cover 198.51.100.3")
    };
    wait::until("the notice", wait::TIMEOUT, || is_reported().then_some(()))?;
    first.succeed(&["cluster", "certificates", "--add-name", "198.51.100.0/24"])?;
    save_authority(first, cluster.folder())?;
    wait::until("a certificate of the cluster's CA", wait::TIMEOUT, || {
        (answers(&host, &cluster, third, ADDRESSES[2], "ca.pem") && !is_reported()).then_some(())
    })?;
    third.succeed(&["cluster", "status"]).map(drop)
}

#[test]
#[ignore = "test-system: needs root and curl"]
fn an_address_outside_the_ca_is_reported_and_can_be_added_without_breaking_callers() -> Result<()> {
    let host = Host::new("ca-addresses")?;
    let cluster = cluster_by_name(&host, "0.0.0.0")?;
    let (folder, [first, second, third]) = (cluster.folder(), &cluster.members[..]) else {
        anyhow::bail!("there are three members");
    };
    let answers = |member, address, authority| answers(&host, &cluster, member, address, authority);
    let status = || Ok::<_, anyhow::Error>(String::from_utf8(first.command(&["status"])?.stdout)?);
    save_authority(first, folder)?;
    fs::rename(folder.join("ca.pem"), folder.join("old.pem"))?;
    wait::success(|| {
        ensure!(answers(second, ADDRESSES[1], "old.pem"), "the founder's network is covered");
        let said = status()?.split_whitespace().collect::<Vec<_>>().join(" ");
        ensure!(said.contains("certificate of m3 does not cover m3.test, 198.51.100.3"), "{said}");
        ensure!(said.contains("--add-name m3.test --add-name 198.51.100.3"), "{said}");
        ensure!(!said.contains("certificate of m1") && !said.contains("192.0.2.2`"), "{said}");
        Ok(())
    })?;
    ensure!(!answers(third, ADDRESSES[2], "old.pem"));

    let add = |name| first.succeed(&["cluster", "certificates", "--add-name", name]);
    ["m2.test", "m3.test", ADDRESSES[2]].into_iter().try_for_each(|name| add(name).map(drop))?;
    ensure!(add(ADDRESSES[2])?.starts_with("unchanged") && add("0.0.0.0/0").is_err());
    save_authority(first, folder)?;
    wait::success(|| {
        ensure!(answers(third, ADDRESSES[2], "ca.pem"), "the added address is covered");
        let said = status()?;
        ensure!(!said.contains("does not cover"), "{said}");
        Ok(())
    })?;
    for authority in ["old.pem", "ca.pem"] {
        ensure!(answers(third, "127.0.0.1", authority) && answers(third, ADDRESSES[0], authority));
        ensure!(answers(second, ADDRESSES[1], authority));
    }
    Ok(())
}
