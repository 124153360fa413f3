//! A server whose clients are in a Linux VRF. Its admin and peer ports are outside.

use anyhow::{Result, ensure};
use tests::client::Client;

use crate::advice::has_no_problem;
use crate::certificates::configure;
use crate::routed_site::{NETWORK, SERVER, Site};

#[test]
#[ignore = "test-system/vrf: needs root and a kernel with VRFs"]
fn a_server_in_a_vrf_answers_relay_agents_and_direct_clients_and_probes_there() -> Result<()> {
    let mut site = Site::start("vrf")?;
    site.server.ip("link add blue up type vrf table 10")?;
    site.server.ip("link set eth0 master blue")?;
    site.server.ip("route add 198.18.0.0/24 via 192.0.2.2 vrf blue")?;
    let (relay, own) = (site.relay()?, format!("listen = [\"{SERVER}\"]"));
    let in_vrf = format!("{own}\nvrf = 'blue'\ninterfaces = ['eth0']");
    for (number, from, to) in [(1, &own[..], &in_vrf[..]), (3, &own, "listen = ['0.0.0.0:67']")] {
        let member = &mut site.cluster.members[0];
        member.stop()?;
        configure(member, from, to)?;
        member.start()?;
        site.cluster.wait_ready()?;
        Client::new(number).obtain(&relay)?;
        site.direct_client_gets_an_offer(number + 1)?;
        has_no_problem(&site.cluster.members[0])?;
    }

    let small = NETWORK.replace("198.18.0.10-198.18.0.250", "198.18.0.251-198.18.0.252");
    site.cluster.apply(&format!("{small}[clients]\nping_check = '2s'"))?;
    site.router.ip("addr add 198.18.0.251/32 dev lo")?;
    let address = Client::new(5).obtain(&relay)?.yiaddr;
    ensure!(address.octets() == [198, 18, 0, 252], "{address} is in use");
    ensure!(site.cluster.members[0].log().contains("address_in_use"));
    Ok(())
}
