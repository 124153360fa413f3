//! RFC 5007 §4: single queries over UDP.

use anyhow::{Context, ensure};
use tests::packet6::find;

use super::*;

// proves [Y-03] [Y-06] [Y-07]
#[test]
fn an_address_inside_a_prefix_leads_to_the_client_and_its_line() -> Result<()> {
    let (client, leased) = subscriber(1, 1)?;
    let inside = leased.prefixes()[0].address.to_bits() + (0x42 << 64) + 7;
    let key = (option::IA_ADDRESS, [&inside.to_be_bytes()[..], &[0; 8]].concat());
    let reply = cluster()?.relay6(0)?.exchange(&query(1, ANY, key), TIMEOUT)?;
    ensure!(reply.kind == REPLY && leases(&reply)? == leased.leases(), "{reply:?}");
    ensure!(reply.option(option::CLIENT_ID) == Some(&REQUESTOR[..]));
    ensure!(reply.option(option::SERVER_ID) == leased.option(option::SERVER_ID));
    let data = client_data(&reply)?;
    ensure!(find(&data, option::CLIENT_ID) == Some(&client.duid) && find(&data, 46).is_some());
    let (head, options) = find(&data, 47).context("no relay data")?.split_at(50);
    let (sender, link) = (Ipv6Addr::LOCALHOST.octets(), tests::client6::LINK.octets());
    ensure!(head == [&sender[..], &[12, 0], &link, &client.link_local().octets()].concat());
    let options = decode_options(options)?;
    ensure!(client.relay_options.iter().all(|sent| options.contains(sent)), "{options:?}");
    ensure!(find(&options, option::RELAY_MESSAGE).is_none());
    Ok(())
}

// proves [Y-01] [Y-13]
#[test]
fn replies_and_relayed_queries_are_dropped_and_bulk_queries_refused() -> Result<()> {
    let (relay, client) = (cluster()?.relay6(0)?, Client6::new(1));
    let valid = query(2, ANY, (option::CLIENT_ID, client.duid.clone()));
    ensure!(relay.answer_if_any(&valid)?.is_some());
    for dropped in [
        Packet6 { kind: REPLY, ..valid.clone() },
        Packet6 { layers: client.solicit().layers, ..valid.clone() },
        valid.without(option::CLIENT_ID),
    ] {
        ensure!(relay.answer_if_any(&dropped)?.is_none(), "{dropped:?}");
    }
    ensure!(relay.exchange(&by_relay(2), TIMEOUT)?.status() == Some(10));
    Ok(())
}

// proves [Y-04] [Y-05]
#[test]
fn the_requestor_follows_the_links_of_a_client() -> Result<()> {
    let (client, first) = subscriber(3, 1)?;
    let relay = cluster()?.relay6(0)?.on_link("2001:db8:2::1".parse()?);
    let second = Client6 { ias: vec![(option::IA_NA, 9)], ..client.clone() }.obtain(&relay)?;
    let reply =
        relay.exchange(&query(2, ANY, (option::CLIENT_ID, client.duid.clone())), TIMEOUT)?;
    ensure!(
        reply.option(48).map(<[u8]>::len) == Some(32) && leases(&reply)?.is_empty(),
        "{reply:?}"
    );
    let printed = command(server()?, &format!("--source-port 0 --duid {}", hex(&client.duid)))?;
    ensure!(
        [first.leases(), second.leases()].concat().iter().all(|it| printed.contains(it)),
        "{printed}"
    );
    Ok(())
}
