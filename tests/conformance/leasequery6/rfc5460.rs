//! RFC 5460 §5 and §7: bulk queries.

use std::collections::BTreeSet;

use anyhow::ensure;

use super::*;

fn answer(query: &Packet6) -> Result<Vec<Packet6>> {
    bulk(query)?.iter().map(|octets| Packet6::decode(octets)).collect()
}

// proves [Y-12] [Y-14] [Y-15] [Y-16] [Y-20]
#[test]
fn a_relay_agent_gets_each_of_its_clients_in_one_message() -> Result<()> {
    let empty = answer(&by_relay(10))?;
    ensure!(
        matches!(&empty[..], [only] if only.kind == REPLY && only.options.len() == 2),
        "{empty:?}"
    );
    let expected = (1..=3).map(|number| Ok(subscriber(10, number)?.1.leases()));
    let expected = expected.collect::<Result<BTreeSet<_>>>()?;
    let (elsewhere, its_reply) = subscriber(11, 1)?;

    let replies = answer(&by_relay(10))?;
    let outline = replies.iter().map(|reply| (reply.kind, reply.options.len()));
    ensure!(outline.eq([(REPLY, 3), (DATA, 1), (DATA, 1), (DONE, 0)]), "{replies:?}");
    ensure!(replies.iter().all(|reply| reply.xid == by_relay(10).xid));
    ensure!(replies[..3].iter().map(leases).collect::<Result<BTreeSet<_>>>()? == expected);

    let replies = answer(&query(5, ANY, elsewhere.relay_options[1].clone()))?;
    ensure!(replies.len() == 2 && leases(&replies[0])? == its_reply.leases(), "{replies:?}");
    for key in ["--link 2001:db8:1::1", "--all"] {
        let printed = command(server()?, key)?;
        ensure!(expected.iter().flatten().all(|lease| printed.contains(lease)), "{printed}");
    }
    Ok(())
}

// proves [Y-17]
#[test]
fn an_unknown_link_is_not_configured() -> Result<()> {
    let replies = answer(&query(3, "2001:db8:9::1".parse()?, (RELAY_ID, relay_id(12))))?;
    ensure!(replies.iter().map(|it| (it.kind, it.status())).eq([(REPLY, Some(9))]), "{replies:?}");
    Ok(())
}

#[test]
fn dhcpv4_does_not_know_a_relay_agent_with_ipv6_clients_only() -> Result<()> {
    subscriber(13, 1)?;
    let member = &cluster()?.members[0];
    for dialect in ["--dialect draft", "--vpn all"] {
        let line = format!(
            "leasequery --server {} --relay-id 0x{} {dialect}",
            member.addresses.leasequery,
            hex(&relay_id(13))
        );
        let output = member.command(&line.split(' ').collect::<Vec<_>>())?;
        ensure!(output.status.code() == Some(3), "{output:?}");
    }
    Ok(())
}
