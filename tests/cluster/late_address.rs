//! After a power cut, a server may start before its interface has an address.

use std::net::{Ipv4Addr, SocketAddrV4};

use anyhow::{Context, Result, ensure};
use tests::client::{Client, Relay};
use tests::cluster::{Cluster, NETWORK};
use tests::member::{ListenAddresses, MemberProcess, Role};
use tests::wait;

use crate::advice::{has_no_problem, problem};
use crate::own_host::Host;

const RELAY: Ipv4Addr = Ipv4Addr::new(127, 0, 1, 1);

#[test]
#[ignore = "test-system: needs root"]
fn members_that_start_without_their_addresses_serve_when_they_come() -> Result<()> {
    let host = Host::new("late-address")?;
    let namespace = &host.namespace;
    let addresses =
        |verb| (1..=2).try_for_each(|id| host.ip(&format!("addr {verb} 192.0.2.{id}/32 dev lo")));
    let folder = tempfile::tempdir()?;
    let mut members = Vec::new();
    addresses("add")?;
    for id in 1..=2 {
        let at = |port| SocketAddrV4::new(Ipv4Addr::new(192, 0, 2, id), port);
        let admin = SocketAddrV4::new(Ipv4Addr::new(127, 0, 0, id), 6780);
        let listen = ListenAddresses { dhcp: at(67), peer: at(6747), admin, leasequery: at(67) };
        let folder = folder.path().join(id.to_string());
        let mut member = MemberProcess::new(folder, id.into(), Role::Server, listen)?;
        member.live_in(namespace.clone());
        member.start()?;
        members.push(member);
    }
    let mut cluster = Cluster::of(members, folder, 67);
    cluster.form()?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;

    cluster.members.iter_mut().try_for_each(MemberProcess::kill)?;
    addresses("delete")?;
    // The admin port of the second member waits for its address, too.
    let second = &mut cluster.members[1];
    let config = std::fs::read_to_string(second.config_path())?;
    std::fs::write(second.config_path(), config.replace("127.0.0.2:6780", "192.0.2.2:6780"))?;
    second.start_with(&second.config_path())?;
    cluster.members[0].start()?;
    let second = &cluster.members[1];
    let warnings = || second.log().matches("listen_address_absent").count();
    wait::until("warning for each port", wait::TIMEOUT, || (warnings() == 4).then_some(()))
        .with_context(|| second.last_words())?;
    ensure!(
        problem(&cluster.members[0], "link")?.starts_with("Assign this address to an interface")
    );

    addresses("add")?;
    for (number, member) in (1..).zip(&cluster.members) {
        wait::until("quorum", wait::TIMEOUT, || {
            let status = member.succeed(&["cluster", "status", "--output", "json"]).ok()?;
            let status: serde_json::Value = serde_json::from_str(&status).ok()?;
            (status["mode"] == "quorum").then_some(())
        })?;
        namespace.run(|| {
            std::net::TcpStream::connect(member.addresses.leasequery)?;
            let relay = Relay::bind(SocketAddrV4::new(RELAY, 67), member.addresses.dhcp)?;
            Client::new(number).obtain(&relay)
        })?;
    }
    has_no_problem(&cluster.members[0])?;

    // A machine that answers for the whole pool itself must not put all of it into quarantine.
    host.ip("route add local 10.16.0.0/12 dev lo")?;
    cluster.apply(&format!("{NETWORK}\n[clients]\nping_check = \"100ms\"\n"))?;
    let server = cluster.members[0].addresses.dhcp;
    namespace.run(|| Client::new(3).obtain(&Relay::bind(SocketAddrV4::new(RELAY, 67), server)?))?;
    Ok(())
}
