//! The examples of the how-to pages give clients what the pages say.

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::packet::Packet;
use tests::wait;

const VENDOR_OPTIONS: u8 = 43;
const VENDOR_CLASS: u8 = 60;
const USER_CLASS: u8 = 77;
const ARCHITECTURE: u8 = 93;

/// Returns all examples of a page as one network.toml.
fn examples(page: &str) -> Result<String> {
    let path = format!("{}/../docs/operate/{page}.md", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path)?;
    Ok(text.split("```").filter_map(|block| block.strip_prefix("toml network")).collect())
}

#[test]
fn each_firmware_gets_its_boot_file() -> Result<()> {
    let cluster = Cluster::start_with(1, false, &(examples("network-boot")? + NETWORK))?;
    let relay = cluster.relay(1, 0)?;
    let machine = Client::new(1);
    let firmware = |class: &str, architecture: u16| {
        let class = format!("{class}:Arch:{architecture:05}:UNDI:003016");
        machine.discover().with(VENDOR_CLASS, class).with(ARCHITECTURE, architecture.to_be_bytes())
    };
    let check = |discover: Packet, file: &str, class: Option<&str>| {
        let offer = relay.exchange(&discover, wait::TIMEOUT)?;
        let found = String::from_utf8_lossy(&offer.file);
        ensure!(found.trim_end_matches('\0') == file, "{found} instead of {file}");
        ensure!(offer.option(VENDOR_CLASS).as_deref() == class.map(str::as_bytes), "{offer:?}");
        let is_tftp = !file.is_empty() && !file.starts_with("http:");
        ensure!(!is_tftp || offer.siaddr.octets() == [192, 0, 2, 66], "{offer:?}");
        Ok(())
    };
    check(firmware("PXEClient", 0), "undionly.kpxe", None)?;
    check(firmware("PXEClient", 7), "ipxe.efi", None)?;
    check(firmware("PXEClient", 9), "ipxe.efi", None)?;
    check(firmware("PXEClient", 11), "ipxe-arm64.efi", None)?;
    check(firmware("HTTPClient", 16), "http://192.0.2.66/ipxe.efi", Some("HTTPClient"))?;
    for architecture in [0, 7] {
        let ipxe = firmware("PXEClient", architecture).with(USER_CLASS, "iPXE");
        check(ipxe, "http://192.0.2.66/menu.ipxe", None)?;
    }
    check(machine.discover(), "", None)?;
    let system = Client { client_id: Some(vec![255, 1, 2, 3, 4, 0, 4, 9]), ..Client::new(1) };
    ensure!(machine.obtain(&relay)?.yiaddr == system.obtain(&relay)?.yiaddr);
    Ok(())
}

#[test]
fn each_access_point_gets_its_controllers() -> Result<()> {
    let page =
        examples("access-points")?.replace("[[subnet]]", "[[subnet]]\nrelays = ['127.0.1.2']");
    let cluster = Cluster::start_with(1, false, &(page + &NETWORK.replace("\"127.0.1.2\", ", "")))?;
    let relays = [cluster.relay(1, 0)?, cluster.relay(2, 0)?];
    let cases: [(usize, &str, &[u8]); 6] = [
        (0, "Cisco AP c9120", &[0xf1, 8, 192, 0, 2, 10, 192, 0, 2, 11]),
        (0, "ubnt", &[1, 4, 192, 0, 2, 10]),
        (0, "Ruckus CPE", b"\x06\x15192.0.2.10,192.0.2.11"),
        (0, "ArubaAP", b"192.0.2.10"),
        (0, "MSFT 5.0", &[]),
        (1, "another", &[0x2a, 4, 192, 0, 2, 10]),
    ];
    for (number, (relay, class, expected)) in (1..).zip(cases) {
        let discover = Client::new(number).discover().with(VENDOR_CLASS, class);
        let offer = relays[relay].exchange(&discover, wait::TIMEOUT)?;
        ensure!(offer.option(VENDOR_OPTIONS).unwrap_or_default() == expected, "{class}: {offer:?}");
        ensure!(class != "ArubaAP" || offer.option(VENDOR_CLASS) == Some(class.into()));
    }
    Ok(())
}

#[test]
fn a_relay_agent_outside_of_a_network_selects_all_its_subnets() -> Result<()> {
    let page = examples("relay-agents")?.replace("198.51.100.7", "127.0.1.1");
    let cluster = Cluster::start_with(1, false, &page)?;
    let relay = cluster.relay(1, 0)?;
    let mut in_second = 0;
    for number in 0..120 {
        let [ten, subnet, ..] = Client::new(number).obtain(&relay)?.yiaddr.octets();
        ensure!(ten == 10 && matches!(subnet, 40 | 41), "{ten}.{subnet}");
        in_second += usize::from(subnet == 41);
    }
    ensure!((20..=100).contains(&in_second), "{in_second}");
    Ok(())
}
