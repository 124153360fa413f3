//! Advice about single addresses and single clients.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::{Client, Relay};
use tests::cluster::Cluster;
use tests::packet::{Packet, kind};
use tests::wait;

use super::{advice_for, command_in, has_no_problem, problem};
use crate::waits::{NETWORK, follow, mac};

fn decline(client: &Client, relay: &Relay) -> Result<()> {
    let ack = client.obtain(relay)?;
    relay.send(&client.decline(ack.yiaddr, ack.address(54).context("option 54")?)).map(drop)
}

#[test]
fn the_advice_about_an_address_gets_it_to_the_client_that_requests_it() -> Result<()> {
    let cluster = Cluster::start_with(1, false, NETWORK)?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let [first, second, third] = [1, 2, 3].map(Client::new);
    let offer = relay.exchange(&first.discover(), wait::TIMEOUT)?;
    let ip = first.obtain(&relay)?.yiaddr.to_string();
    let with_address = |advice: &str, word| -> Result<String> {
        Ok(command_in(advice, word)?.replace("ADDRESS", &ip))
    };

    let advice = advice_for(at, &relay, &second.request_offered(&offer), "held_by_another")?;
    ensure!(follow(at, &with_address(&advice, "show")?, &[])?.contains(&mac(&first)));
    follow(at, &with_address(&advice, "release")?, &["--yes"])?;
    second.obtain(&relay)?;

    at.succeed(&["lease", "release", &ip, "--yes"])?;
    let advice = advice_for(at, &relay, &third.request_offered(&offer), "not_yet_free")?;
    let show = with_address(&advice, "show")?;
    let shown = at.command(&show.split(' ').skip(1).collect::<Vec<_>>())?;
    follow(at, command_in(&String::from_utf8(shown.stderr)?, "release")?, &["--yes"])?;

    decline(&third, &relay)?;
    let advice = advice_for(at, &relay, &first.request_offered(&offer), "declined")?;
    follow(at, &with_address(&advice, "release")?, &["--yes"])?;
    first.obtain(&relay)?;

    let reserved = Ipv4Addr::new(198, 18, 0, 50);
    let reserve = |client: &Client| {
        let line = format!("reservation = [{{ mac = '{}', address = '{reserved}' }}]", mac(client));
        cluster.apply(&format!("{NETWORK}{line}"))
    };
    reserve(&third)?;
    let request = second.request_offered(&Packet { yiaddr: reserved, ..offer });
    ensure!(
        advice_for(at, &relay, &request, "reserved_for_another")?
            .contains("correct the reservation's identifier")
    );
    reserve(&second)?;
    ensure!(second.obtain(&relay)?.yiaddr == reserved);
    Ok(())
}

#[test]
fn a_faulty_client_is_served_when_it_stops_as_the_advice_says() -> Result<()> {
    let network = NETWORK.replace(".10\"", ".10-198.18.0.99\"");
    let cluster = Cluster::start_with(1, false, &format!("{network}clients.rates.client = 1"))?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let hasty = Client::new(1);
    let advice = advice_for(at, &relay, &hasty.discover(), "client_rate")?;
    ensure!(advice.contains("when the rate drops"), "{advice}");
    wait::hold(Duration::from_secs(3));
    ensure!(relay.exchange(&hasty.discover(), wait::TIMEOUT)?.kind() == kind::OFFER);

    cluster.apply(&network)?;
    let declining = Client::new(2);
    wait::success(|| {
        decline(&declining, &relay)?;
        let text = at.succeed(&["why", "--mac", &mac(&declining)])?;
        ensure!(text.contains("Find the hosts that are using addresses without a lease"), "{text}");
        Ok(())
    })?;
    declining.obtain(&relay)?;
    has_no_problem(at)
}

#[test]
fn a_bootp_client_is_served_when_the_other_member_is_back() -> Result<()> {
    let network = NETWORK.replace(".10\"", ".10-198.18.0.99\"") + "clients.bootp = 'automatic'";
    let mut cluster = Cluster::start_with(2, false, &network)?;
    tests::cluster::has_its_share(&cluster.members[0], 2)?;
    cluster.members[1].kill()?;
    let (relay, request) = (cluster.relay(1, 0)?, Client::new(1).discover().without(53));
    problem(&cluster.members[0], "isolated")?;
    let advice = advice_for(&cluster.members[0], &relay, &request, "no_permanent_promise")?;
    ensure!(advice.ends_with("Start or reconnect another member."), "{advice}");
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    let request = Packet { secs: 60, ..request };
    ensure!(!relay.exchange(&request, wait::TIMEOUT)?.yiaddr.is_unspecified());
    Ok(())
}
