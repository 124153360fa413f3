//! Addresses that belong to a port.

use super::*;
use tests::cluster::status;

fn network(clients: &str) -> String {
    format!(
        "[[subnet]]\nprefix = '198.18.0.0/24'\nrelays = ['127.0.1.1']\n\
         pools = ['198.18.0.10-198.18.0.39']\n{clients}\n"
    )
}

fn on_port(device: u8, switch: &str, port: &str) -> Client {
    let sub_option = |code, text: &str| [&[code, text.len() as u8], text.as_bytes()].concat();
    let relay_agent = Some([sub_option(1, port), sub_option(2, switch)].concat());
    Client { mac: [2, 0x5d, 0, 0, 0, device], client_id: None, relay_agent }
}

fn start(network: &str) -> Result<Cluster> {
    let cluster = Cluster::start_with(1, false, &self::network(""))?;
    wait::until("format 9", wait::TIMEOUT, || {
        status(&cluster.members[0]).ok()?["version"].as_u64().filter(|format| *format >= 9)
    })?;
    cluster.apply(network)?;
    Ok(cluster)
}

// proves [AV-Q16] [AV-W4]
#[test]
fn a_replaced_device_that_still_runs_is_shown_until_the_advice_is_followed() -> Result<()> {
    let cluster = start(&network("clients.identify_by = 'circuit-id'"))?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let [first, second] = [1, 2].map(|device| on_port(device, "sw1", "7"));
    let address = first.obtain(&relay)?.yiaddr;
    assert_ne!(on_port(3, "sw2", "7").obtain(&relay)?.yiaddr, address);
    assert_eq!(second.obtain(&relay)?.yiaddr, address);
    wait::until("the metric", wait::TIMEOUT, || {
        at.metric("leasehold_dhcp_transfers_total", &[]).ok()?.filter(|count| *count == 1.0)
    })?;

    // The first renewals may count as delayed ones.
    let conflict = wait::until("the conflict", wait::TIMEOUT, || {
        let reply = relay.exchange(&first.request_extension(address), wait::TIMEOUT).ok()?;
        assert_eq!(reply.kind(), kind::NAK);
        json(at, &["lease", "conflicts", "--family", "ipv4"]).ok()?.get(0).cloned()
    })?;
    ensure!(conflict["cause"] == "replaced" && conflict["open"] == true, "{conflict}");
    let advice = problem(at, "conflict")?;
    ensure!(advice.contains("`identify_by`"), "{advice}");
    cluster.apply(&network(""))?;
    follow(at, command_in(&advice, "release")?, &["--yes"])?;
    assert_ne!(first.obtain(&relay)?.yiaddr, address);
    assert_eq!(second.obtain(&relay)?.yiaddr, address);
    has_no_problem(at)
}

// proves [AV-Q16]
#[test]
fn a_host_on_a_switch_port_passes_its_address_on_and_survives_an_export() -> Result<()> {
    let cluster = start(&network(""))?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let key = "switch-port=sw1,Gi1/0/7";
    at.succeed(&["host", "add", "till", "--key", key, "--address", "198.18.0.7", "--transfer"])?;
    for device in [1, 2] {
        let address = on_port(device, "sw1", "Gi1/0/7").obtain(&relay)?.yiaddr;
        assert_eq!(address.to_string(), "198.18.0.7");
    }
    assert_ne!(on_port(3, "sw2", "Gi1/0/7").obtain(&relay)?.yiaddr.to_string(), "198.18.0.7");

    let diagnosis = at.succeed(&["why", "till"])?;
    ensure!(diagnosis.contains("02:5d:00:00:00:02"), "{diagnosis}");
    let listed = json(at, &["host", "list", "--key", key])?;
    ensure!(listed[0]["key"][0] == key && listed[0]["transfer"] == true, "{listed}");
    let table = at.succeed(&["host", "export", "--format", "csv"])?;
    ensure!(
        table.contains(",key,transfer") && table.contains(&format!("\"{key}\",true")),
        "{table}"
    );
    let refused = at.command(&["host", "add", "pc", "--mac", "02:00:00:00:00:01", "--transfer"])?;
    let error = String::from_utf8_lossy(&refused.stderr);
    ensure!(!refused.status.success() && error.contains("turn off `transfer`"), "{error}");
    Ok(())
}
