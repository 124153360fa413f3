//! Two running clients share a MAC address on a line with a limit of one address.

use super::*;
use tests::cluster::status;

fn network(limit: u8) -> String {
    format!(
        "[[subnet]]\nprefix = '198.18.0.0/24'\nrelays = ['127.0.1.1']\n\
         pools = ['198.18.0.10-198.18.0.39']\nclients.addresses_per_circuit_id = {limit}\n"
    )
}

// proves [AV-Q13] [AV-W4]
#[test]
fn a_transfer_between_running_clients_is_shown_until_the_advice_is_followed() -> Result<()> {
    let cluster = Cluster::start_with(1, false, &network(1))?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    wait::until("format 9", wait::TIMEOUT, || {
        status(at).ok()?["version"].as_u64().filter(|format| *format >= 9)
    })?;
    let [first, second] = [1, 2].map(|id| Client {
        mac: [2, 0x5c, 0, 0, 0, 1],
        client_id: Some(vec![0, id]),
        relay_agent: Some(vec![1, 1, 7]),
    });
    let address = first.obtain(&relay)?.yiaddr;
    assert_eq!(second.obtain(&relay)?.yiaddr, address);

    // The first renewals may count as delayed ones.
    let conflict = wait::until("the conflict", wait::TIMEOUT, || {
        let reply = relay.exchange(&first.request_extension(address), wait::TIMEOUT).ok()?;
        assert_eq!(reply.kind(), kind::NAK);
        json(at, &["lease", "conflicts", "--family", "ipv4"]).ok()?.get(0).cloned()
    })?;
    ensure!(conflict["cause"] == "shared_mac" && conflict["open"] == true, "{conflict}");
    ensure!(conflict["client_id"] == "0001" && conflict["standing"]["client_id"] == "0002");
    advice_for(at, &relay, &first.discover(), "circuit_id_limit")?;
    wait::until("the metric", wait::TIMEOUT, || {
        at.metric("leasehold_lease_conflicts_total", &[]).ok()?.filter(|count| *count == 1.0)
    })?;

    let advice = problem(at, "conflict")?;
    ensure!(advice.contains("raise the lease limit"), "{advice}");
    cluster.apply(&network(2))?;
    follow(at, command_in(&advice, "release")?, &["--yes"])?;
    assert_ne!(first.obtain(&relay)?.yiaddr, address);
    assert_eq!(second.obtain(&relay)?.yiaddr, address);
    has_no_problem(at)
}
