//! The log lines in the form of ISC dhcpd.

use anyhow::{Context, Result};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::packet::option;
use tests::wait;

const HOST_NAME: u8 = 12;

#[test]
fn each_reply_has_its_line_and_no_name_forges_one() -> Result<()> {
    let mut cluster = Cluster::start6(1, false, &[NETWORK, NETWORK6].concat())?;
    cluster.members[0].stop()?;
    let config = cluster.members[0].config_path();
    let text = std::fs::read_to_string(&config)?;
    let text = if text.contains("[log]") { text } else { text + "\n[log]\n" };
    std::fs::write(config, text.replace("[log]", "[log]\ndhcpd = true"))?;
    cluster.members[0].start()?;
    cluster.wait_ready()?;

    let (relay, client) = (cluster.relay(1, 0)?, Client::new(1));
    let offer = relay.exchange(&client.discover(), wait::TIMEOUT)?;
    let ip = offer.yiaddr;
    relay.exchange(&client.request_offered(&offer).with(HOST_NAME, "tern"), wait::TIMEOUT)?;
    let renewal = client.request_extension(ip).with(HOST_NAME, "x) via y\nDHCPACK on");
    relay.exchange(&renewal, wait::TIMEOUT)?;
    relay.exchange(&client.request_reboot([192, 0, 2, 9].into()), wait::TIMEOUT)?;
    relay.send(&client.release(ip, offer.address(option::SERVER_ID).context("a server")?))?;

    let (relay6, router) = (cluster.relay6(0)?, Client6::new(1));
    let reply = router.obtain(&relay6)?;
    relay6.exchange(&router.release(&reply), wait::TIMEOUT)?;
    let (address, prefix) = (reply.addresses()[0].address, reply.prefixes()[0].address);
    let duid = "00:03:00:01:02:5a:00:00:00:01";

    let mac = client.mac.map(|octet| format!("{octet:02x}")).join(":");
    let via = relay.giaddr();
    let expected = [
        format!("DHCPOFFER on {ip} to {mac} via {via}"),
        format!("DHCPACK on {ip} to {mac} (tern) via {via}"),
        format!("DHCPACK on {ip} to {mac} (Hostname Unsuitable for Printing) via {via}"),
        format!("DHCPNAK on 192.0.2.9 to {mac} via {via}"),
        format!("DHCPRELEASE of {ip} from {mac} via {via} (found)"),
        format!("Advertise NA: address {address} to client with duid {duid} iaid = 1 valid for "),
        format!("Reply PD: address {prefix}/56 to client with duid {duid} iaid = 2 valid for "),
        format!("Client {duid} releases address {address}"),
        format!("Client {duid} releases prefix {prefix}/56"),
    ];
    wait::until("all lines", wait::TIMEOUT, || {
        let log = cluster.members[0].log();
        expected.iter().all(|line| log.contains(line)).then_some(())
    })
    .with_context(|| cluster.last_words())
}
