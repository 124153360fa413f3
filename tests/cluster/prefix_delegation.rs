//! The page on prefix delegation, followed with scripted routers.

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::net::Ipv6Addr;
use tests::client6::{Client6, Relay6};
use tests::cluster::{Cluster, NETWORK6};
use tests::packet6::{Packet6, kind, option};
use tests::wait::{self, TIMEOUT};

const PAGE: &str = include_str!("../../docs/operate/prefix-delegation.md");
const AUTHENTICATION: u16 = 11;
const RECONFIGURE_MESSAGE: u16 = 19;
const RECONFIGURE_ACCEPT: u16 = 20;
const ADDR_REG_INFORM: u8 = 36;
const ADDR_REG_REPLY: u8 = 37;

/// Waits for a Reconfigure, and checks it as a client does that has got this Reply.
fn await_reconfigure(relay: &Relay6, reply: &Packet6) -> Result<()> {
    let given = reply.option(AUTHENTICATION).context("no key")?;
    loop {
        let message = relay.receive(TIMEOUT)?.context("no Reconfigure")?;
        let is_fresh =
            |proof: &&[u8]| message.kind == kind::RECONFIGURE && proof[3..11] > given[3..11];
        let Some(proof) = message.option(AUTHENTICATION).filter(is_fresh) else { continue };
        let unsigned = Packet6 { layers: Vec::new(), ..message.clone() }.without(AUTHENTICATION);
        let unsigned = unsigned.with(AUTHENTICATION, [&proof[..12], &[0; 16]].concat());
        assert_eq!(proof[12..], hmac_md5(&given[12..], &unsigned.encode())?);
        assert_eq!(message.option(option::SERVER_ID), reply.option(option::SERVER_ID));
        assert_eq!(message.option(RECONFIGURE_MESSAGE), Some(&[kind::RENEW][..]));
        return Ok(());
    }
}

/// Computes the digest with another implementation than that of the server.
fn hmac_md5(key: &[u8], message: &[u8]) -> Result<Vec<u8>> {
    let digest = format!("hmac.digest(bytes({key:?}), bytes({message:?}), 'md5')");
    let program = format!("import hmac, sys; sys.stdout.buffer.write({digest})");
    Ok(std::process::Command::new("python3").args(["-c", &program]).output()?.stdout)
}

// proves [V-46] [V-48] [V-49]
#[test]
#[ignore = "test-system: needs Python"]
fn a_replaced_router_gets_the_prefix_of_its_line_and_renews_when_any_server_tells_it_to()
-> Result<()> {
    let example = PAGE.split("```").find_map(|it| it.strip_prefix("toml")).context("no example")?;
    let cluster = Cluster::start6(2, false, example)?;
    let (mut relay, old) = (cluster.relay6(0)?, Client6::new(1));
    let first = old.obtain(&relay)?;
    let prefix = format!("{}/56", first.prefixes()[0].address);
    let refusal = cluster.members[0]
        .succeed(&["lease", "reconfigure", &prefix])
        .err()
        .context("no refusal")?;
    ensure!(format!("{refusal:#}").contains("has no reconfigure key"), "{refusal:#}");

    let new = Client6 { relay_options: old.relay_options, ..Client6::new(2) };
    let advertise = relay.exchange(&new.solicit(), TIMEOUT)?;
    let mut reply =
        relay.exchange(&new.request(&advertise).with(RECONFIGURE_ACCEPT, []), TIMEOUT)?;
    for (server, clients) in [(1, &prefix[..]), (0, "--subnet=2001:db8:1::/64")] {
        // Otherwise the server may not know the key, or take the last Renew for the answer.
        let applied = |at: usize| cluster.members[at].metric("leasehold_raft_applied_index", &[]);
        let of_the_other = applied(1 - server)?;
        wait::until("level ledger", TIMEOUT, || {
            (applied(server).ok()? >= of_the_other).then_some(())
        })?;
        relay.toward(cluster.servers6()[server]);
        cluster.members[server].succeed(&["lease", "reconfigure", clients])?;
        await_reconfigure(&relay, &reply)?;
        reply = relay.exchange(&new.renew(&reply).with(RECONFIGURE_ACCEPT, []), TIMEOUT)?;
        assert_eq!(reply.leases(), first.leases());
    }
    wait::success(|| {
        let said = cluster.members[0].succeed(&[
            "why",
            "--ip",
            &first.prefixes()[0].address.to_string(),
        ])?;
        ensure!(said.contains("renew"), "{said}");
        Ok(())
    })
}

// proves [X-20]
#[test]
fn a_registered_address_is_in_the_history_of_every_server() -> Result<()> {
    let network = format!("{NETWORK6}[clients6]\naddress_registration = true\n");
    let cluster = Cluster::start6(2, false, &network)?;
    let address: Ipv6Addr = "2001:db8:1::5".parse()?;
    let reported = [&address.octets()[..], &[0, 0, 1, 0, 0, 4, 0, 0]].concat();
    let inform = Client6::new(1).message(ADDR_REG_INFORM).without(option::OPTION_REQUEST);
    let mut inform = inform.with(option::IA_ADDRESS, reported.clone());
    inform.layers[0].peer = address;
    let reply = cluster.relay6(0)?.exchange(&inform, TIMEOUT)?;
    assert_eq!(
        (reply.kind, reply.option(option::IA_ADDRESS)),
        (ADDR_REG_REPLY, Some(&reported[..]))
    );
    for member in &cluster.members {
        wait::success(|| {
            let said = member.succeed(&[
                "lease",
                "history",
                "--ip",
                "2001:db8:1::5",
                "--output",
                "json",
            ])?;
            let record = &serde_json::from_str::<Value>(&said)?[0];
            let seconds = record["end"]
                .as_u64()
                .zip(record["begin"].as_u64())
                .map(|(end, begin)| end - begin);
            ensure!(record["registered"] == true && seconds == Some(0x4_0000), "{said}");
            Ok(())
        })?;
    }
    Ok(())
}
