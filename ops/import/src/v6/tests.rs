//! The lease files of the samples were written by kea-dhcp6 2.2 and dhcpd 4.4. Their dhclient had the
//! IAID 0a:0b:0c:0d.

use crate::fixture::{NOW, Texts, check_pieces, shown};
use crate::{Import, ImportError};

const KEA: &str = include_str!("../../samples/kea6/kea-dhcp6.conf");
const KEA_LEASES: &str = include_str!("../../samples/kea6/kea-leases6.csv");
const KEA_DUID: &str = include_str!("../../samples/kea6/kea-dhcp6-serverid");
const DHCPD: &str = include_str!("../../samples/dhcpd6/dhcpd6.conf");
const DHCPD_LEASES: &str = include_str!("../../samples/dhcpd6/dhcpd6.leases");
const PARTNER_LEASES: &str = include_str!("../../samples/dhcpd6/partner.leases");

type Imported = Result<Import, ImportError>;

pub(crate) fn kea(config: &str, leases: &str) -> Imported {
    Texts::new([("kea.conf", config), ("a/leases", leases), ("a/kea-dhcp6-serverid", KEA_DUID)])
        .kea(&["a/leases"])
}

pub(crate) fn dhcpd(config: Option<&str>, config6: &str, [a, b]: [&str; 2]) -> Imported {
    let mut files =
        Texts::new([("4", config.unwrap_or_default()), ("6", config6), ("a", a), ("b", b)]);
    crate::isc_dhcpd6(config.and(Some("4")), "6", &["a".into(), "b".into()], &mut files, NOW)
}

/// Checks that the new files are valid, and have these pieces.
pub(crate) fn check(import: Imported, pieces: &[&str]) {
    let Import { network, hosts, .. } = import.as_ref().expect("the files can be read");
    let settings = ops_config::network("network.toml", network);
    let settings = settings.unwrap_or_else(|error| panic!("{error}\n{network}"));
    let globals = replication_ledger::Globals { settings, ..Default::default() };
    for line in hosts {
        ops_config::host(&serde_json::from_str(line).expect(line), &globals).expect(line);
    }
    check_pieces(import, pieces);
}

#[test]
fn docsis_and_remote_id_mac_sources_are_translated() {
    let config = r#"{"Dhcp6": {"mac-sources": ["docsis-modem", "docsis-cmts", "rfc4649"]}}"#;
    let expected = r#"mac_from = ["docsis-modem", "docsis-cmts", "remote-id"]"#;
    check(kea(config, ""), &[expected, "!mac-sources"]);
}

#[test]
fn keas_global_options_still_reach_links_without_a_subnet() {
    let options = r#""option-data": [{"name": "dns-servers", "data": "2001:db8::53"}]"#;
    let subnets = r#""subnet6": [{"subnet": "2001:db8:1::/64"}]"#;
    let import =
        |parts: &[&str]| kea(&format!(r#"{{"Dhcp6": {{{}}}}}"#, parts.join(",")), KEA_LEASES);
    check(import(&[options]), &["answer_unknown_links = true"]);
    check(import(&[options, subnets]), &["answer_unknown_links = true"]);
    assert!(!import(&[subnets]).expect("it is valid").network.contains("answer_unknown_links"));
}

#[test]
fn one_site_is_imported_alike_from_both_servers() {
    for import in [kea(KEA, KEA_LEASES), dhcpd(None, DHCPD, [DHCPD_LEASES, ""])] {
        check(
            import,
            &[
                "preferred = \"15h\"",
                "valid = \"1d\"",
                "renew = \"4s\"",
                "preference = 200",
                r#"dns-servers = ["2001:db8::53", "2001:db8::54"]"#,
                r#"domain-list = ["example.net"]"#,
                r#"relay6.subscriber-id = "gold""#,
                r#"vendor-opts = { 4491 = { 33 = "0x676f6c642e636667" } }"#,
                "option6.client-arch-type = 0x0007",
                "The northern homes\n[[subnet6]]",
                "prefix = \"2001:db8:100::/40\"\nlength = 56\nexclude = [",
                "\"2001:db8:180::/48\"]\n",
                r#"classes = ["gold"]"#,
                r#""ipv6":{"address":["2001:db8:1:0:2::2"],"prefix":["2001:db8:300::/48"],"subnet":"2001:db8:1::/64"}"#,
                r#""ipv6":{"duid":["00:03:00:01:02:00:00:00:00:09"],"prefix":["2001:db8:180::/48"]"#,
                r#""iaid":168496141"#,
                "![lease]",
            ],
        );
    }
}

#[test]
fn kea_hands_over_its_duid_and_the_relay_agents_of_its_leases() {
    let import = kea(KEA, KEA_LEASES);
    let leases = &import.as_ref().expect("valid").leases.ipv6;
    let path =
        leases.values().find_map(|lease| lease.path.as_ref()).expect("a relayed lease").view();
    assert_eq!(
        (leases.len(), path.hops().count(), path.sub_option(2)),
        (3, 2, Some(&b"modem-7"[..]))
    );
    let duid = format!("server_duid = \"{KEA_DUID}\"");
    check(import, &[&duid, "link_subnet = 255", r#""preferred_until":1798490965"#, "!NOT CARRIED"]);
    let own =
        r#"{"Dhcp6": {"server-id": {"type": "EN", "enterprise-id": 9, "identifier": "AB01"}}}"#;
    check(kea(own, ""), &["server_duid = \"00:02:00:00:00:09:ab:01\""]);
    check(
        Texts::new([("kea.conf", KEA)]).kea(&[]),
        &["!server_duid", "The old server's DUID was not found"],
    );
}

#[test]
fn dhcpd_hands_over_the_duids_of_a_pair_and_the_newer_leases() {
    let import = dhcpd(None, DHCPD, [DHCPD_LEASES, PARTNER_LEASES]);
    let lines: Vec<String> = import.as_ref().expect("valid").leases.lines6().collect();
    assert!(
        lines.len() == 3 && lines[2].contains("/56") && lines[2].contains(":12:b0:"),
        "{lines:?}"
    );
    check(
        import,
        &[
            "server_duid = \"00:01:00:01:32:c5:12:a9:02:00:00:00:00:01\"",
            "former_server_duids = [\"00:01:00:01:32:c5:12:af:02:00:00:00:00:01\"]",
            "(IA_TA)",
        ],
    );
    let big = DHCPD_LEASES.replace("little", "big");
    check(dhcpd(None, DHCPD, [&big, ""]), &[&format!("\"iaid\":{}", 0x0d0c_0b0a)]);
    let of_ipv4 = "server-duid 0:1:2:3; lease 10.0.0.1 { }";
    check(
        dhcpd(Some(""), "server-duid LL ethernet 2:0:0:0:0:1;", [of_ipv4, ""]),
        &["server_duid = \"00:03:00:01:02:00:00:00:00:01\"", "!former"],
    );
}

#[test]
fn leases_that_cannot_be_imported_are_named_and_kept_from_others() {
    let leases = "address,duid,valid_lifetime,expire,pref_lifetime,lease_type,iaid,prefix_len,state\n\
        2001:db8:101::,0:3:1,9,1800000002,9,2,1,56,0\n\
        2001:db8:101:10::,0:3:2,9,1800000001,9,2,1,60,0\n\
        2001:db8:102::,0:3:3,9,1800000000,9,2,1,48,0\n\
        2001:db8:103::,0:3:4,9,1800000000,9,2,1,96,0\n\
        2001:db8:104::,0:3:5,9,1800000000,9,2,1,56,0\n\
        2001:db8:104::,0:3:5,0,1800000000,0,2,1,56,0\n\
        2001:db8:1::101,00,9,1800000000,0,0,1,128,1\n";
    check(
        kea(KEA, leases),
        &[
            r#""prefix":"2001:db8:101::/56""#,
            "obtains a new lease.\n  a/leases:3: the lease 2001:db8:101:10::/60",
            r#"exclude = ["2001:db8:102::/48", "#,
            "a prefix in that range.\n  a/leases:5",
            "!2001:db8:104::",
            r#""state":"declined""#,
        ],
    );
}

#[test]
fn pools_are_cut_divided_and_shared() {
    let config = "default-lease-time -1;
        subnet6 2001:db8::/47 { range6 2001:db8::/47; prefix6 2001:db8:a1:: 2001:db8:a4:: /48; }
        subnet6 2001:db8:2::/48 { range6 2001:db8:2::/48; prefix6 2001:db8:a1:: 2001:db8:a4:: /48;
          prefix6 2001:db8:a5:: 2001:db8:a5:ff00:: /56; prefix6 2001:db8:a2:: 2001:db8:a2:: /56;
          prefix6 2001:db8:2:: 2001:db8:2:ff:: /64; }";
    check(
        dhcpd(None, config, [DHCPD_LEASES, ""]),
        &[
            "pools = [\"2001:db8:1::/64\"]\nprefix_pools = [\"pd-2001-db8-a1\", \"pd-2001-db8-a2\", \"pd-2001-db8-a4\"]",
            "pools = [\"2001:db8:2::/64\"]",
            "exclude = [\"2001:db8:2::/64\"]",
            "prefix = \"2001:db8:a2::/47\"",
            "`prefix_pools` list.\n  6:4: 2001:db8:a2::/56",
            "valid lifetime is outside the supported range",
        ],
    );
}

#[test]
fn both_families_share_hosts_but_not_classes() {
    let ipv4 = |host: &str| {
        format!(
        "class \"gold\" {{ match if exists user-class; }} subnet 10.0.0.0 netmask 255.0.0.0 {{ }}
         subnet 11.0.0.0 netmask 255.0.0.0 {{ }}
         host lp {{ hardware ethernet 2:0:0:0:0:2; fixed-address 10.0.0.2; {host} }}"
    )
    };
    check(
        dhcpd(Some(&ipv4("")), DHCPD, ["", ""]),
        &[
            r#"{"name":"lp","mac":["02:00:00:00:00:02"],"address":["10.0.0.2"],"ipv6":{"address""#,
            "!printer",
            r#"classes = ["gold-ipv6"]"#,
        ],
    );
    // This router must not follow the host to other links.
    check(
        dhcpd(Some(&ipv4("option routers 10.0.0.9;")), DHCPD, ["", ""]),
        &[
            r#""name":"lp","subnet":"10.0.0.0/8""#,
            "[[subnet6.reservation]]\nmac = \"02:00:00:00:00:02\"\naddress = \"2001:db8:1:0:2::2\"",
        ],
    );
}

#[test]
fn each_family_keeps_its_own_dns_rules() {
    for (ipv4, ipv6) in [(true, false), (false, true), (true, true)] {
        let config = serde_json::json!({
            "Dhcp4": {"dhcp-ddns": {"enable-updates": ipv4}, "ddns-qualifying-suffix": "example.net", "subnet4": [{"subnet": "10.0.0.0/8"}]},
            "Dhcp6": {"dhcp-ddns": {"enable-updates": ipv6}, "subnet6": [{"subnet": "2001:db8::/64"}]},
            "DhcpDdns": {"forward-ddns": {"ddns-domains": [{"name": "example.net.", "dns-servers": [{"ip-address": "::1"}]}]}},
        });
        let network = kea(&config.to_string(), "").expect("valid").network;
        let settings = ops_config::network("network.toml", &network).expect(&network);
        let (old, new) = (&settings.subnets[0].clients, &settings.ipv6.subnets[0].clients);
        assert_eq!((old.names.updates, new.names.updates, &new.name_suffix[..]), (ipv4, ipv6, ""));
        assert_eq!(settings.dns.map(|dns| dns.forward.len()), Some(1));
    }
}

#[test]
fn line_ends_and_a_byte_order_mark_change_nothing_in_either_family() {
    let all = |saved: fn(&str) -> String| {
        let kea4 = r#"{"Dhcp4": {"subnet4": [{"subnet": "10.0.0.0/8"}]}}"#;
        let dhcpd4 = saved("# One\nsubnet 10.0.0.0 netmask 255.0.0.0 { }\n");
        let imports = [
            kea(&saved(KEA), &saved(KEA_LEASES)),
            dhcpd(None, &saved(DHCPD), [&saved(DHCPD_LEASES), ""]),
            kea(kea4, &saved("address,valid_lifetime,expire\n10.0.0.1,9,1800000000\n")),
            dhcpd(Some(&dhcpd4), "", [&saved("# Two\nlease 10.0.0.1 { ends never; }\n"), ""]),
        ];
        imports.map(|import| shown(&import.expect("valid")))
    };
    let plain = all(str::to_owned);
    assert!(plain.iter().all(|files| files.contains("\"cltt\"")), "each has a lease");
    assert_eq!(all(|text| text.replace('\n', "\r")), plain);
    assert_eq!(all(|text| format!("\u{feff}{}", text.replace('\n', "\r\n"))), plain);
}

#[test]
fn a_lease_file_of_kea_that_another_program_has_saved_loses_nothing_silently() {
    let quoted = KEA_LEASES.replace('"', "\"\"").replace(",{", ",\"{").replace("},", "}\",");
    check(kea(KEA, &quoted), &["relay_path"]);
    check(kea(KEA, &KEA_LEASES.replace(',', ";")), &["spreadsheet.\n  a/leases:1"]);
}

#[test]
fn a_reserved_prefix_with_the_addresses_of_a_subnet_is_reported() {
    let config = format!("{DHCPD} subnet6 2001:db8:300:7::/64 {{ }}");
    check(dhcpd(None, &config, ["", ""]), &["host printer: 2001:db8:300::/48"]);
}

#[test]
fn an_address_of_dhcpd_may_begin_with_a_colon() {
    let config = "option dhcp6.name-servers 2001:db8::, ::1;";
    check(dhcpd(None, config, ["", ""]), &[r#"dns-servers = ["2001:db8::", "::1"]"#]);
}

#[test]
fn a_link_local_subnet_is_reported_and_the_rest_is_valid() {
    let config = format!("{DHCPD} subnet6 fe80::/64 {{ }}");
    check(dhcpd(None, &config, ["", ""]), &["cannot be link-local"]);
}

#[test]
fn the_prefix_of_a_line_is_reserved_on_the_link_around_its_host() {
    let host = r#"host a { host-identifier v6relopt 1 dhcp6.interface-id "ge-1";
        fixed-prefix6 2001:db8:500::/48; }"#;
    let import = |inside: &str, outside: &str| {
        let config = format!(
            "subnet6 2001:db8:1::/64 {{ }} subnet6 2001:db8:2::/64 {{ {inside} }} {outside}"
        );
        dhcpd(None, &config, ["", ""])
    };
    let reserved = [
        "circuit-id = \"ge-1\"\nprefix = \"2001:db8:500::/48\"",
        "link that contains subnet 2001:db8:2::/64",
    ];
    check(import(host, ""), &reserved);
    check(import("range6 2001:db8:2::/96;", host), &reserved);
    check(import("", host), &["valid only within a subnet", "!ge-1"]);
}

#[test]
fn conditions_about_vendors_compare_the_octets_of_their_options() {
    let modem = "option6.vendor-opts starts-with 0x0000118b and \
        option6.vendor-opts contains 0x0002000345434d";
    for (test, piece) in [
        ("vendor.enterprise == 4491", "option6.vendor-opts starts-with 0x0000118b"),
        ("vendor-class.enterprise == 9", "option6.vendor-class starts-with 0x00000009"),
        ("not vendor[*].exists", "not exists option6.vendor-opts"),
        ("vendor[4491].option[2].hex == 'ECM'", modem),
        ("vendor-class[9].data == 'ab'", "09 and option6.vendor-class[4..] starts-with 0x00026162"),
        ("substring(vendor-class[*].data[0],0,3) == 'PXE'", r#"[6..] starts-with "PXE""#),
        ("substring(vendor-class[*].data,1,2) == 'XE'", r#"[7..] starts-with "XE""#),
        ("member('VENDOR_CLASS_ab')", "option6.vendor-class[4..] starts-with 0x00026162"),
        ("relay6[0].linkaddr == 2001:db8::1", "link-address = 2001:db8::1"),
        ("vendor[4491].option[2].exists", "the class matches no clients"),
        ("vendor-class[9].data[1] == 'ab'", "only the first data item"),
        ("pkt6.msgtype == 5", "do not support `pkt6.msgtype`"),
    ] {
        let config =
            serde_json::json!({"Dhcp6": {"client-classes": [{"name": "a", "test": test}]}});
        check(kea(&config.to_string(), ""), &[piece]);
    }
    let config = r#"option space docsis code width 2 length width 2;
        option docsis.device-type code 2 = text;
        option vsio.docsis code 4491 = encapsulate docsis;
        class "modems" { match if option docsis.device-type = "ECM"; }"#;
    check(dhcpd(None, config, ["", ""]), &[modem]);
}

#[test]
fn softwire_containers_get_the_options_of_their_own_list() {
    let config = r#"{"Dhcp6": {"option-data": [{"name": "s46-cont-mapt"}],
        "subnet6": [{"subnet": "2001:db8:1::/64", "option-data": [
        {"space": "s46-cont-mapt-options", "name": "s46-dmr", "data": "2001:db8:64::/64"},
        {"name": "s46-cont-mape"}, {"code": 96},
        {"space": "s46-cont-mape-options", "code": 89, "data": "1, 16, 24, 192.0.2.0, 2001:db8:100::/40"},
        {"space": "s46-cont-mape-options", "name": "s46-br", "data": "2001:db8:ff::1"},
        {"space": "s46-rule-options", "name": "s46-portparams", "data": "6, 3/4"},
        {"space": "s46-cont-lw-options", "name": "s46-br", "data": "2001:db8:ff::1"},
        {"space": "s46-cont-lw-options", "name": "s46-v4v6bind", "data": "192.0.2.3, 2001:db8:1:cafe::/64"}
    ]}]}}"#;
    let network = kea(config, "").expect("valid").network;
    let settings = ops_config::network("network.toml", &network).expect(&network);
    // kea-dhcp6 2.2 sends these values.
    let border = "005a001020010db800ff00000000000000000001";
    for (code, sent) in [
        (94, format!("00590015011018c00002002820010db801005d000406043000{border}")),
        (96, format!("{border}005c000dc00002034020010db80001cafe")),
    ] {
        let option = settings.ipv6.subnets[0].options.iter().find(|it| it.code == code);
        assert_eq!(option.map(|it| it.data.to_vec()), crate::option_type::hexadecimal(&sent));
    }
    check(kea(config, ""), &["kea.conf:1: option s46-cont-mapt", "kea.conf:3: option s46-dmr"]);
    let map_t = config.replace("mape", "mapt");
    check(kea(&map_t, ""), &["kea.conf:6: option s46-br"]);
    let without_border =
        map_t.replace(r#"mapt-options", "name": "s46-br"#, r#"lw-options", "name": "s46-br"#);
    check(kea(&without_border, ""), &["\"dmr 2001:db8:64::/64\""]);
}

#[test]
fn statements_that_dhcpd_ignores_for_ipv6_refuse_no_client() {
    let config = "boot-unknown-clients false;
        subnet6 2001:db8:1::/64 { range6 2001:db8:1::/80; deny unknown-clients; }
        class \"c\" { match if exists dhcp6.user-class; ignore booting; }
        host a { hardware ethernet 2:0:0:0:0:1; deny booting; }";
    let named = ["6:1: boot-unknown", "6:2: deny unknown", "6:3: ignore booting", "6:4: deny boot"];
    check(dhcpd(None, config, ["", ""]), &named);
    check(dhcpd(None, config, ["", ""]), &["!known_only =", "!\"blocked\"", "!ignore = true"]);
}

#[test]
fn a_host_of_one_link_takes_nothing_to_others() {
    let import = |keys: &str, is_global: bool| {
        let hosts = format!(r#""reservations": [{{"hw-address": "02:00:00:00:00:01", {keys}}}]"#);
        let subnet = r#""subnet6": [{"subnet": "2001:db8:1::/64""#;
        let config = match is_global {
            true => format!(r#""reservations-global": true, {hosts}, {subnet}"#),
            false => format!("{subnet}, {hosts}"),
        };
        kea(&format!(r#"{{"Dhcp6": {{{config}}}]}}}}"#), "")
    };
    let (limited, address) =
        (r#""subnet":"2001:db8:1::/64""#, r#""ip-addresses": ["2001:db8:1::7"]"#);
    let prefix = format!(r#"{address}, "prefixes": ["2001:db8:400::/56"]"#);
    let options = r#""option-data": [{"name": "dns-servers", "data": "::1"}]"#;
    for keys in [&prefix, options, r#""client-classes": ["DROP"]"#] {
        check(import(keys, false), &[limited]);
    }
    for import in [import(address, false), import(&prefix, true)] {
        check(import, &["2001:db8:1::7", &format!("!{limited}")]);
    }
    let ipv4 = "host lp { hardware ethernet 2:0:0:0:0:2; }";
    check(dhcpd(Some(ipv4), DHCPD, ["", ""]), &["now apply on all links", &format!("!{limited}")]);
    let both = r#"{"Dhcp4": {"subnet4": [{"subnet": "10.0.0.0/8", "reservations": [
        {"hw-address": "02:00:00:00:00:02", "ip-address": "10.0.0.2"}]}]},"#;
    check(kea(&KEA.replacen('{', both, 1), ""), &[r#""subnet":"10.0.0.0/8""#, limited]);
}

#[test]
fn a_block_that_reaches_ipv6_is_reported() {
    let ipv4 = "host lp { hardware ethernet 2:0:0:0:0:2; deny booting; }";
    check(
        dhcpd(Some(ipv4), DHCPD, ["", ""]),
        &["ignores its DHCPv4 requests.\n  6:32: host printer"],
    );
}

#[test]
fn a_second_server_without_a_duid_is_reported() {
    let advice = "more lease files than server DUIDs";
    let without = PARTNER_LEASES.replace("server-duid", "# server-duid");
    check(dhcpd(None, DHCPD, [DHCPD_LEASES, &without]), &[advice]);
    check(dhcpd(None, DHCPD, [DHCPD_LEASES, PARTNER_LEASES]), &[&format!("!{advice}")]);
    let files = [("kea.conf", KEA), ("a/l", KEA_LEASES), ("b/l", KEA_LEASES)];
    let [config, a, b] = files;
    let duids = [("a/kea-dhcp6-serverid", "00"), ("kea-dhcp6-serverid", KEA_DUID)];
    let import = Texts::new([config, a, b, duids[0], duids[1]]).kea(&["a/l", "b/l"]);
    check(import, &[advice, &format!("server_duid = \"{KEA_DUID}\"")]);
}

#[test]
fn the_report_names_leases_that_no_configuration_has() {
    let leases = "address,duid,valid_lifetime,expire,pref_lifetime,lease_type,iaid,prefix_len,state\n\
        2001:db8:1::200,0:3:1,9,1800000002,9,0,1,128,0\n\
        2001:db8:500::,0:3:2,9,1800000001,9,2,1,56,0\n";
    check(kea(KEA, leases), &["a/leases:2: the lease 2001:db8:1::200", "a/leases:3: the lease"]);
    check(kea(r#"{"Dhcp4": {}}"#, leases), &["a/leases:2: 2 IPv6 leases"]);
    check(
        dhcpd(None, DHCPD, [leases, ""]),
        &["not a dhcpd lease file", "!Everything before this point"],
    );
}

#[test]
fn options_of_the_protocol_get_advice_that_fits() {
    for (name, data, advice) in [
        ("unicast", "2001:db8::1", "Remove the option from the old server"),
        ("reconf-accept", "", "`reconfigure = true`"),
        ("elapsed-time", "7", "cannot be set directly"),
    ] {
        let option = serde_json::json!({"Dhcp6": {"option-data": [{"name": name, "data": data}]}});
        let statement = format!("option dhcp6.{name} {data};");
        for import in [kea(&option.to_string(), ""), dhcpd(None, &statement, ["", ""])] {
            check(import, &[advice, "!in `options6`"]);
        }
    }
}

#[test]
fn a_host_keeps_its_valid_lifetime() {
    let import = |of_group: &str, own: &str| {
        let host = format!("host a {{ hardware ethernet 2:0:0:0:0:1; {own} }}");
        dhcpd(None, &format!("subnet6 fd00::/64 {{ }} group {{ {of_group} {host} }}"), ["", ""])
    };
    let (valid, preferred) = ("default-lease-time 7200;", "preferred-lifetime 3600;");
    check(import(valid, preferred), &[r#""ipv6":{"lease":"2h"}"#, "!half the valid", "!--lease6"]);
    check(import(valid, "default-lease-time 600;"), &[r#"{"lease":"10m"}"#, "half the valid"]);
    check(import("", "default-lease-time -1;"), &[r#"{"lease":"#, "half the valid"]);
    check(import("", preferred), &[r#"!"lease":"#, "--lease6"]);
    check(import(valid, "fixed-address6 fd00::7;"), &[r#""lease":"2h","subnet":"fd00::/64""#]);
}
