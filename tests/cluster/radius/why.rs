//! `leasehold why`, in both address families.

use super::{mac, network, shows};
use anyhow::{Result, ensure};
use std::net::Ipv6Addr;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::Cluster;
use tests::packet6::option::IA_NA;
use tests::radius::attribute::{FRAMED_IP_ADDRESS, FRAMED_IPV6_ADDRESS, FRAMED_POOL};
use tests::radius::{Fault, RadiusServer};
use tests::wait;

/// Lets a client ask in both families, until `why` has these texts for each.
fn explains(cluster: &Cluster, number: u32, texts: &[&str]) -> Result<()> {
    let (relay, relay6) = (cluster.relay(1, 0)?, cluster.relay6(0)?);
    wait::success(|| {
        relay.send(&Client::new(number).discover())?;
        relay6.send(&Client6::new(number).only(IA_NA).solicit())?;
        for family in ["ipv4", "ipv6"] {
            let why = ["why", "--mac", &mac(number), "--family", family];
            let printed = cluster.members[0].succeed(&why)?;
            ensure!(texts.iter().all(|text| printed.contains(text)), "{texts:?}: {printed}");
        }
        Ok(())
    })
}

#[test]
fn answers_of_radius_are_explained() -> Result<()> {
    let radius = RadiusServer::start()?;
    let cluster = Cluster::start6(1, false, &network(&[&radius], "recheck = '1s'"))?;
    let member = &cluster.members[0];
    let user = format!("RADIUS user {}: no Access-Accept", mac(1));
    explains(&cluster, 1, &["\nradius_rejected: ", &user])?;
    shows(member, &["why"], &[&mac(1)])?;

    let off_link = Ipv6Addr::new(0x2001, 0xdb8, 9, 0, 0, 0, 0, 9).octets();
    radius
        .accept(&mac(1), &[(FRAMED_IP_ADDRESS, &[10, 9, 9, 9]), (FRAMED_IPV6_ADDRESS, &off_link)]);
    explains(&cluster, 1, &["\nradius_incomplete: ", "Not used: Framed-IP", "client's link"])?;
    shows(member, &["status"], &["2 subscribers do not get the address or pool"])?;
    radius.accept(&mac(2), &[(FRAMED_POOL, b"gold")]);
    Client::new(2).obtain(&cluster.relay(1, 0)?)?;
    shows(member, &["why", &mac(2)], &["Not used: pool gold: there is no DHCPv4 class"])?;

    radius.reject(&mac(1));
    explains(&cluster, 1, &["radius_rejected", "is blocked"])?;
    shows(member, &["status"], &["One subscriber does not get"])?;

    // The clients send no Subscriber-ID.
    cluster.apply(&network(&[&radius], "user_name = 'subscriber-id'"))?;
    explains(&cluster, 3, &["\nradius_no_user_name: "])
}

#[test]
fn an_outage_is_explained() -> Result<()> {
    let radius = RadiusServer::start()?;
    radius.set_fault(Some(Fault::Silent));
    let cluster = Cluster::start6(1, false, &network(&[&radius], ""))?;
    explains(&cluster, 1, &["\nradius_pending: ", "\nradius_unreachable: "])?;
    cluster.apply(&network(&[&radius], "unreachable = 'all'"))?;
    explains(&cluster, 2, &["\nradius_provisional: "])
}
