//! RFC 9915: DHCPv6, through a relay agent. tests/namespaces/ipv6.sh has the direct clients.

use std::net::Ipv6Addr;
use std::sync::LazyLock;

use anyhow::{Result, anyhow};
use tests::client6::{Client6, LINK, Relay6};
use tests::cluster::{Cluster, NETWORK6};
use tests::packet6::option::{self, CLIENT_ID, IA_NA, IA_PD, SERVER_ID};
use tests::packet6::{Layer, Packet6, find, kind, status};
use tests::wait::TIMEOUT;

/// A second link, which has Rapid Commit and no prefixes.
const OTHER_LINK: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 2, 0, 0, 0, 0, 1);
const OTHER_SUBNET: &str = r#"
[[subnet6]]
prefix = "2001:db8:2::/64"
pools = ["2001:db8:2::100-2001:db8:2::1ff"]
clients = { rapid_commit = true }
"#;

static SERVER: LazyLock<Result<Cluster>> =
    LazyLock::new(|| Cluster::start6(1, false, &format!("{NETWORK6}{OTHER_SUBNET}")));

fn relay() -> Result<Relay6> {
    SERVER.as_ref().map_err(|error| anyhow!("{error:#}"))?.relay6(0)
}

fn ask(packet: &Packet6) -> Result<Packet6> {
    relay()?.exchange(packet, TIMEOUT)
}

fn ask_elsewhere(packet: &Packet6) -> Result<Packet6> {
    relay()?.on_link(OTHER_LINK).exchange(packet, TIMEOUT)
}

// proves [V-06] [V-16] [V-18] [V-23] [V-24] [V-27] [V-39]
#[test]
fn several_ias_keep_their_leases_from_the_advertise_on() -> Result<()> {
    let ias = vec![(IA_NA, 1), (IA_NA, 2), (IA_PD, 1), (IA_PD, 2)];
    let client = Client6 { ias, ..Client6::new(1) };
    let advertise = ask(&client.solicit())?;
    assert_eq!(std::collections::BTreeSet::from_iter(advertise.leases()).len(), 4);
    for message in [Client6::request, Client6::request, Client6::renew, Client6::rebind] {
        let reply = ask(&message(&client, &advertise))?;
        assert_eq!((reply.kind, reply.leases()), (kind::REPLY, advertise.leases()));
        assert_eq!(reply.option(CLIENT_ID), Some(&client.duid[..]));
        assert_eq!(reply.option(option::DNS_SERVERS).map(<[u8]>::len), Some(16));
        let ias = [reply.ias(IA_NA), reply.ias(IA_PD)].concat();
        for ia in &ias {
            assert_eq!(ia.timers, ias[0].timers);
            assert!([1, ia.timers[0], ia.timers[1], ia.leases[0].preferred].is_sorted());
            assert_eq!((ia.leases[0].preferred, ia.leases[0].valid), (3600, 7200));
        }
    }
    Ok(())
}

// proves [V-10] [V-12] [V-13] [V-14] [V-15] [V-26]
#[test]
fn invalid_messages_get_no_answer() -> Result<()> {
    let (relay, client) = (relay()?, Client6::new(2));
    let reply = client.obtain(&relay)?;
    let as_type = |kind| Packet6 { kind, ..client.renew(&reply) };
    let mut invalid = vec![
        client.solicit().without(CLIENT_ID),
        client.renew(&reply).without(SERVER_ID),
        client.release(&reply).without(SERVER_ID).with(SERVER_ID, [0, 2, 9, 9]),
        client.message(kind::CONFIRM),
    ];
    invalid.extend(
        [kind::SOLICIT, kind::REBIND, kind::INFORMATION_REQUEST, kind::REPLY, 200].map(as_type),
    );
    for message in invalid {
        assert_eq!(relay.answer_if_any(&message)?, None, "{message:?}");
    }
    assert_eq!(ask(&client.renew(&reply).with(60_000, "unknown"))?.leases(), reply.leases());
    Ok(())
}

// proves [V-21] [V-25] [V-27]
#[test]
fn a_client_that_has_moved_is_told_so() -> Result<()> {
    let client = Client6::new(3).only(IA_NA);
    let reply = client.obtain(&relay()?)?;
    assert_eq!(ask(&client.confirm(&reply))?.status(), Some(status::SUCCESS));
    assert_eq!(ask_elsewhere(&client.confirm(&reply))?.status(), Some(status::NOT_ON_LINK));
    let refused = ask_elsewhere(&client.request(&reply))?;
    assert_eq!(refused.ias(IA_NA)[0].status, Some(status::NOT_ON_LINK));
    let (old, rebound) = (reply.addresses()[0].address, ask_elsewhere(&client.rebind(&reply))?);
    assert!(rebound.ias(IA_NA)[0].leases.iter().any(|it| it.address == old && it.valid == 0));
    Ok(())
}

// proves [V-17] [V-19]
#[test]
fn rapid_commit_needs_its_setting_and_each_ia_has_its_own_status() -> Result<()> {
    let solicit = Client6::new(4).solicit().with(option::RAPID_COMMIT, []);
    assert_eq!(ask(&solicit)?.kind, kind::ADVERTISE);
    let reply = ask_elsewhere(&solicit)?;
    assert_eq!((reply.kind, reply.option(option::RAPID_COMMIT)), (kind::REPLY, Some(&[][..])));
    assert_eq!(reply.addresses().len(), 1);
    assert_eq!(reply.ias(IA_PD)[0].status, Some(status::NO_PREFIX_AVAIL));
    Ok(())
}

// proves [V-32] [V-33]
#[test]
fn only_its_holder_ends_a_lease() -> Result<()> {
    let (relay, client) = (relay()?, Client6::new(5));
    let reply = client.obtain(&relay)?;
    let foreign = ask(&Client6::new(6).release(&reply))?;
    assert_eq!(foreign.ias(IA_PD)[0].status, Some(status::NO_BINDING));
    assert_eq!(ask(&client.decline(&reply))?.status(), Some(status::SUCCESS));
    let next = client.obtain(&relay)?;
    assert_ne!(next.addresses()[0].address, reply.addresses()[0].address);
    assert_eq!(next.prefixes()[0].address, reply.prefixes()[0].address);
    assert_eq!(ask(&client.release(&next))?.status(), Some(status::SUCCESS));
    Ok(())
}

// proves [V-31] [V-42]
#[test]
fn an_anonymous_client_gets_the_options_that_it_requests() -> Result<()> {
    let request = Client6::new(7).message(kind::INFORMATION_REQUEST).without(CLIENT_ID);
    let reply = ask(&request)?;
    assert!(reply.option(CLIENT_ID).is_none() && reply.option(option::DNS_SERVERS).is_some());
    assert_eq!(ask(&request.without(option::OPTION_REQUEST))?.option(option::DNS_SERVERS), None);
    Ok(())
}

// proves [V-07] [V-35] [V-36] [X-03]
#[test]
fn each_relay_agent_gets_its_own_layer_back() -> Result<()> {
    let mut solicit = Client6::new(8).solicit();
    let outer = Layer::forward(LINK, vec![(option::INTERFACE_ID, b"uplink".to_vec())]);
    solicit.layers.push(Layer { hops: 1, ..outer });
    for (inner_link, subnet) in [(Ipv6Addr::UNSPECIFIED, 1), (OTHER_LINK, 2)] {
        solicit.layers[0].link = inner_link;
        let (sent, advertise) = (relay()?.forwarded(&solicit), ask(&solicit)?);
        assert_eq!(
            (advertise.addresses()[0].address.segments()[2], advertise.layers.len()),
            (subnet, 2)
        );
        for (sent, back) in sent.layers.iter().zip(&advertise.layers) {
            assert_eq!((back.kind, back.hops), (kind::RELAY_REPLY, sent.hops));
            assert_eq!((back.link, back.peer), (sent.link, sent.peer));
            for code in [option::INTERFACE_ID, option::RELAY_SOURCE_PORT] {
                assert_eq!(find(&back.options, code), find(&sent.options, code));
            }
        }
    }
    Ok(())
}
