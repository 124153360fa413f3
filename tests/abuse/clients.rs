//! DHCP clients that never pause, devices that simulate thousands of clients, and datagrams that
//! are no DHCP messages.

use std::net::Ipv4Addr;

use anyhow::{Result, ensure};
use tests::client::{Client, Relay};
use tests::cluster::{Cluster, NETWORK};
use tests::hostile::Line;
use tests::packet::{Packet, kind, option};
use tests::random::junk;
use tests::wait::{self, TIMEOUT};

use crate::{FLOODING_RELAY, Scale, Victim, victim};

/// The line of all hostile clients.
const ABUSERS: Line = Line { first_client: 0x0200_0000 };
/// The most addresses that the clients of one circuit may put into quarantine. The server has the
/// same limit.
const DECLINED_PER_CIRCUIT_MAX: usize = 16;

fn dropped(victim: &Victim, reason: &str) -> Result<f64> {
    let name = "leasehold_dhcp_drops_total";
    let label = format!("reason=\"{reason}\"");
    Ok(victim.cluster.members[0].metric(name, &[&label])?.unwrap_or(0.0))
}

/// Sends the datagrams for the numbers 0, 1, 2 and so on through the second relay agent, and then
/// the same ones again. Meanwhile other clients must be served.
fn flood(
    victim: &mut Victim,
    scale: Scale,
    datagram: impl Fn(u32) -> Vec<u8> + Send + 'static,
) -> Result<()> {
    let least = scale.of(100_000) as u32;
    // The flood lasts until the other clients are served. The numbers are repeated, so that the
    // memory of the server does not depend on that time.
    victim.flood(scale, least, move |number| datagram(number % least))
}

/// Returns the datagram of a message from the second relay agent.
fn relayed(packet: Packet, xid: u32) -> Vec<u8> {
    Packet { xid, giaddr: FLOODING_RELAY, ..packet }.encode()
}

#[test]
fn a_client_that_never_stops_asking_gets_its_rate() -> Result<()> {
    let mut victim = victim()?;
    victim.withstands(|victim, scale| {
        let discover = ABUSERS.client(1).discover();
        flood(victim, scale, move |xid| relayed(discover.clone(), xid))
    })?;
    let dropped = dropped(&victim, "client_rate")?;
    ensure!(dropped > 10_000.0, "{dropped} dropped");
    Ok(())
}

#[test]
fn a_client_that_never_stops_renewing_gets_its_rate() -> Result<()> {
    let mut victim = victim()?;
    victim.withstands(|victim, scale| {
        let client = ABUSERS.client(2);
        let address = client.obtain(&victim.relay)?.yiaddr;
        let messages = [
            client.request_extension(address),
            client.request_reboot(address),
            client.inform(address),
            client.release(address, *victim.dhcp().ip()),
        ];
        flood(victim, scale, move |xid| {
            relayed(messages[xid as usize % messages.len()].clone(), xid)
        })
    })
}

#[test]
fn a_device_that_plays_thousands_of_clients_gets_its_rate() -> Result<()> {
    let mut victim = victim()?;
    victim.withstands(|victim, scale| {
        flood(victim, scale, |number| relayed(ABUSERS.client(number).discover(), number))
    })?;
    let dropped = dropped(&victim, "circuit_rate")?;
    ensure!(dropped > 10_000.0, "{dropped} dropped");
    Ok(())
}

#[test]
fn thousands_of_devices_that_nobody_has_seen_cost_no_memory() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        flood(victim, scale, |number| {
            let words = junk(number.into(), 60);
            let relay_agent = [&[1, 28][..], &words[..28], &[2, 30], &words[28..58]].concat();
            let client = Client { relay_agent: Some(relay_agent), ..ABUSERS.client(number) };
            // Some clients have no address, some claim to have one, and some request the address of
            // another client.
            let packet = match number % 3 {
                0 => client.discover(),
                1 => client.request_reboot(Ipv4Addr::new(10, 17, (number >> 8) as u8, 1)),
                _ => client.request_extension(Ipv4Addr::new(10, 18, (number >> 8) as u8, 1)),
            };
            relayed(packet, number)
        })
    })
}

#[test]
fn what_is_no_message_costs_a_look() -> Result<()> {
    let mut victim = victim()?;
    victim.withstands(|victim, scale| {
        let good = relayed(ABUSERS.client(3).discover(), 7);
        flood(victim, scale, move |number| {
            let noise = junk(number.into(), 600);
            match number % 4 {
                // These are random octets of any length, a message with a random end, the start of
                // a message, and a message with a random option 82.
                0 => noise[..number as usize % 600].to_vec(),
                1 => {
                    let at = usize::from(u16::from_be_bytes([noise[0], noise[1]])) % good.len();
                    [&good[..at], &noise[..good.len() - at]].concat()
                }
                2 => good[..number as usize % good.len()].to_vec(),
                _ => {
                    let words = noise[..usize::from(noise[599])].to_vec();
                    let client = Client { relay_agent: Some(words), ..ABUSERS.client(number) };
                    relayed(client.discover(), number)
                }
            }
        })
    })
}

/// Gets an address and declines it. Checks that the server does not answer the DHCPDECLINE.
fn declines(relay: &Relay, client: &Client, server: Ipv4Addr) -> Result<()> {
    let offer = relay.exchange(&client.discover(), TIMEOUT)?;
    let ack = relay.exchange(&client.request_offered(&offer), TIMEOUT)?;
    ensure!(ack.kind() == kind::ACK, "{ack:?}");
    relay.stays_silent(&client.decline(ack.yiaddr, server))
}

/// Returns the number of addresses in quarantine.
fn declined(victim: &Victim) -> Result<usize> {
    let server = &victim.cluster.members[0];
    let count = server.metric("leasehold_addresses", &["state=\"declined\""])?;
    Ok(count.unwrap_or(0.0) as usize)
}

#[test]
fn a_device_that_declines_everything_takes_few_addresses_from_the_others() -> Result<()> {
    let mut victim = victim()?;
    let (server, before) = (*victim.dhcp().ip(), declined(&victim)?);
    for number in 0..3 * DECLINED_PER_CIRCUIT_MAX as u32 {
        declines(&victim.relay, &ABUSERS.client(0x1000 + number), server)?;
    }
    let after = declined(&victim)? - before;
    ensure!((1..=DECLINED_PER_CIRCUIT_MAX).contains(&after), "{after} addresses are in quarantine");
    // One client without option 82 declines again and again.
    let (alone, before) =
        (Client { relay_agent: None, ..ABUSERS.client(0x2000) }, declined(&victim)?);
    for _ in 0..10 {
        declines(&victim.relay, &alone, server)?;
    }
    let after = declined(&victim)? - before;
    ensure!((1..DECLINED_PER_CIRCUIT_MAX).contains(&after), "{after} addresses are in quarantine");
    let held = victim.relay.exchange(&alone.discover(), TIMEOUT)?;
    ensure!(held.kind() == kind::OFFER, "{held:?}");
    ensure!(held.option(option::LEASE_TIME).is_some(), "it keeps its last one: {held:?}");
    victim.others_are_served()
}

/// The configured rates are much lower than usual ones, so that a few messages exceed them.
#[test]
fn the_rates_are_the_operators() -> Result<()> {
    let rates = "\n[dhcp.rates]\nclient = 1\ncircuit = 5\nrelay = 20\n";
    let cluster = Cluster::start_configured(1, false, NETWORK, rates)?;
    let relay = cluster.relay(1, 0)?;
    let member = &cluster.members[0];
    let count = |name: &str, label: &str| -> Result<f64> {
        Ok(member.metric(name, &[label])?.unwrap_or(0.0))
    };
    let drops = |reason: &str| count("leasehold_dhcp_drops_total", &format!("reason=\"{reason}\""));
    let mut sent = 0;
    let mut send_all = |messages: Vec<Packet>| -> Result<()> {
        sent += messages.len();
        messages.iter().try_for_each(|message| relay.send(message).map(drop))?;
        wait::until("all messages taken", TIMEOUT, || {
            let taken = count("leasehold_dhcp_messages_total", "type=\"discover\"").ok()?;
            (taken >= sent as f64).then_some(())
        })
    };
    let anonymous = |number| Client { relay_agent: None, ..ABUSERS.client(number) };
    let without = drops("client_rate")? + drops("circuit_rate")? + drops("relay_rate")?;
    ensure!(without == 0.0, "{without} dropped before");
    // The server receives these messages at once. They are many more than a client may send in some
    // seconds.
    send_all(vec![anonymous(1).discover(); 150])?;
    ensure!(drops("client_rate")? > 50.0, "of a client: {}", drops("client_rate")?);
    ensure!(drops("circuit_rate")? == 0.0 && drops("relay_rate")? == 0.0, "only of a client");
    send_all((100..300).map(|number| ABUSERS.client(number).discover()).collect())?;
    ensure!(drops("circuit_rate")? > 50.0, "of a circuit: {}", drops("circuit_rate")?);
    ensure!(drops("relay_rate")? == 0.0, "only of a circuit");
    send_all((1000..1500).map(|number| anonymous(number).discover()).collect())?;
    ensure!(drops("relay_rate")? > 50.0, "of a relay agent: {}", drops("relay_rate")?);
    // Another relay agent has a rate of its own.
    let other = cluster.relay(2, 0)?;
    anonymous(2000).obtain(&other).map(drop)
}
