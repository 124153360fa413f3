//! Subnets of several VPNs with the same addresses, and the problems of wrong files.

use super::*;
use crate::network;
use replication_ledger::{Settings, Vpn, VpnAddress, VpnNumber};

/// Two names with the same number. They were found by trying.
const TWINS: [&str; 2] = ["customer-539599", "customer-722382"];

fn read(text: &str) -> Settings {
    network("n.toml", text).expect(text)
}

fn number(name: &str) -> VpnNumber {
    Vpn::named([b"\0", name.as_bytes()].concat().into()).number()
}

#[test]
fn every_vpn_may_have_the_same_subnet_relay_and_reservation() {
    let subnet = |vpn: &str| {
        format!(
            "[[subnet]]\n{vpn}prefix = \"10.0.0.0/24\"\npools = [\"10.0.0.10-10.0.0.20\"]\n\
             relays = [\"192.0.2.1\"]\n\
             [[subnet.reservation]]\nmac = \"02:00:00:00:00:01\"\naddress = \"10.0.0.9\"\n"
        )
    };
    let vpns = ["vpn = \"red\"\n", "", "vpn = \"blue\"\n"].map(subnet);
    let wide = "[[subnet]]\nprefix = \"10.0.0.0/8\"\nvpn = \"green\"\n";
    let settings = read(&format!("{}{wide}", vpns.concat()));
    let mut expected = [VpnNumber::GLOBAL, number("red"), number("blue"), number("green")];
    expected.sort();
    let found: Vec<VpnNumber> = settings.subnets.iter().map(|s| s.vpn.number()).collect();
    assert_eq!(found, expected);
    let ip = [10, 0, 0, 9].into();
    for vpn in expected {
        let address = VpnAddress { vpn, ip };
        let subnet = settings.subnet_of(address).expect("each has it");
        assert_eq!(subnet.vpn.number(), vpn);
        let reserved = settings.reservation_of(address).map(|reservation| reservation.address);
        assert_eq!(reserved, (vpn != number("green")).then_some(ip), "{vpn:?}");
    }
    assert!(settings.subnet_of(VpnAddress { vpn: number("grey"), ip }).is_none());
    assert!(settings.packet_rules.vss);
}

#[test]
fn what_can_not_be_told_apart_is_refused() {
    let check = |text: &str, expected: &[&str]| {
        let error = network("n.toml", text).expect_err(text);
        let lines: Vec<String> = error.to_string().lines().map(str::to_owned).collect();
        assert_eq!(lines, expected, "{text}");
    };
    let [one, other] = TWINS;
    assert_eq!(number(one), number(other), "else nothing is proved");
    check(
        &format!(
            "[[network]]\nname = \"a\"\nvpn = \"{one}\"\n[[subnet]]\nnetwork = \"a\"\n\
             prefix = \"10.0.0.0/24\"\n[[dns.zone]]\nname = \"z\"\nservers = [\"::1\"]\n\
             vpn = \"{other}\"\n"
        ),
        &["n.toml:10: dns.zone[0].vpn: the names of VPNs customer-722382 and customer-539599 (in \
            network[0].vpn) hash to the same internal ID (6ebb41c2); rename one of them"],
    );
    let red = "[[subnet]]\nvpn = \"red\"\nprefix =";
    check(
        &format!(
            "{red} \"10.0.0.0/8\"\n{red} \"10.1.0.0/16\"\n[[subnet]]\nprefix = \"10.1.0.0/24\""
        ),
        &[
            "n.toml:4: subnet[1]: 10.1.0.0/16 overlaps 10.0.0.0/8 in subnet[0]; subnets must not overlap",
        ],
    );
    let relay = "relays = [\"10.0.0.1\"]\n";
    check(
        &format!("{red} \"10.1.0.0/16\"\n{relay}{red} \"10.2.0.0/16\"\n{relay}"),
        &[
            "n.toml:8: subnet[1].relays[0]: relay agent 10.0.0.1 is also listed for another link (subnet[0].relays[0]); remove one of the entries, or put both subnets in the same shared network",
        ],
    );
    check(
        &format!("{red} \"10.1.0.0/16\"\n{relay}{red} \"10.0.0.0/16\"\n"),
        &[
            "n.toml:4: subnet[0].relays[0]: 10.0.0.1 is inside 10.0.0.0/16 (subnet[1]), which is on another link; remove this relay address, or put both subnets in the same shared network",
        ],
    );
    // The address is in a subnet of the global VPN, which is another one.
    read(&format!("{red} \"10.1.0.0/16\"\n{relay}[[subnet]]\nprefix = \"10.0.0.0/16\"\n"));
    let pings = "[clients]\nping_check = \"300ms\"\n";
    check(
        &format!("{pings}[[subnet]]\nprefix = \"10.0.0.0/8\"\n{red} \"10.0.0.0/8\"\n"),
        &[
            "n.toml:5: subnet[1]: 10.0.0.0/8 is in a VPN, where ping_check is not supported; set clients = { ping_check = \"0s\" } in the subnet or its shared network",
        ],
    );
    read(&format!("{pings}{red} \"10.0.0.0/8\"\nclients = {{ ping_check = \"0s\" }}\n"));
    check(
        "[clients]\nvpn_option = [\"red\", \"rde\"]\n[[subnet]]\nprefix = \"10.0.0.0/8\"\nvpn = \"red\"",
        &["n.toml:2: clients.vpn_option[1]: no subnet is in VPN rde; correct the name, or \
             assign a subnet to this VPN with the `vpn` key"],
    );
}

#[test]
fn vpns_that_clients_may_choose_are_listed_once_for_all() {
    let subnet = |name: &str| format!("[[subnet]]\nprefix = \"10.0.0.0/8\"\nvpn = \"{name}\"\n");
    let subnets = ["red", "blue"].map(subnet).concat();
    let chosen = |list: &str| read(&format!("{list}\n{subnets}")).packet_rules.vpn_option;
    assert_eq!(chosen(""), [], "nobody chooses unless it is written");
    let mut both = [number("red"), number("blue")];
    both.sort();
    assert_eq!(chosen("[clients]\nvpn_option = [\"red\", \"blue\"]"), both);
}

fn globals() -> Globals {
    let mut globals = Globals::default();
    for text in ["red", "0x00000500000001"] {
        let vpn = vpn(text).expect(text);
        let identifier = vpn.identifier().expect("not the global one");
        globals.vpns.insert(vpn.number(), identifier.into());
    }
    globals
}

#[test]
fn a_vpn_is_shown_as_it_can_be_asked_for() {
    let globals = globals();
    let check = |text: &str, number: u32, shown: Option<&str>| {
        assert_eq!(number_of_vpn(&globals, text), Ok(VpnNumber(number)), "{text}");
        assert_eq!(vpn_of_number(&globals, VpnNumber(number)).as_deref(), shown, "{text}");
    };
    check("", 0, None);
    check("red", 0x94c1_7bd6, Some("red"));
    check("%94c17bd6", 0x94c1_7bd6, Some("red"));
    check("%94C17BD7", 0x94c1_7bd7, Some("%94c17bd7"));
    let id = vpn("0x00000500000001").expect("a VPN-ID").number().0;
    check("0x00:00:05:00:00:00:01", id, Some("0x00000500000001"));
}

#[test]
fn an_address_is_read_as_it_is_shown() {
    let ip = [10, 0, 0, 1].into();
    for vpn in [0, 1, 0x94c1_7bd6, u32::MAX] {
        let address = VpnAddress { vpn: VpnNumber(vpn), ip };
        assert_eq!(vpn_address(&address.to_string()), Ok(address));
    }
    let check = |text: &str, expected: &str| {
        assert_eq!(vpn_address(text).expect_err(text), expected);
    };
    check("ten", "`ten` is not an IPv4 address");
    check(
        "10.0.0.1%",
        "`10.0.0.1%` has an invalid VPN suffix; expected eight hexadecimal digits after `%`",
    );
    check(
        "10.0.0.1%+0000001",
        "`10.0.0.1%+0000001` has an invalid VPN suffix; expected eight hexadecimal digits after \
         `%`",
    );
}

#[test]
fn an_unknown_vpn_is_none() {
    for text in ["blue", "0x01", "é", "%94c17bd"] {
        let unknown = number_of_vpn(&globals(), text).expect_err(text);
        assert_eq!(
            unknown.to_string(),
            format!("VPN {text} in the current configuration or any earlier one")
        );
    }
}
