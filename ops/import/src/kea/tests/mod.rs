//! Tests of the Kea importer, and the helpers that they share.

mod classes;
mod completeness;
mod expressions;
mod hooks;
mod options;
mod radius;
mod settings;

use crate::fixture::{Texts, check_pieces, shown};
use crate::report::Weight;
use crate::{Import, ImportError};
use proptest::prelude::*;

const CABLE: &str = include_str!("../../../samples/kea/cable.json");
const MODEMS: &str = include_str!("../../../samples/kea/cable-modems.inc");
const OFFICE: &str = include_str!("../../../samples/kea/office.json");

fn texts(text: &str) -> Texts {
    Texts::new([("kea.conf", text), ("cable-modems.inc", MODEMS), ("tsig.key", "c2VjcmV0\n")])
}

fn import(text: &str) -> Result<Import, ImportError> {
    texts(text).kea(&[])
}

/// Checks that network.toml is valid, and that the files have these pieces.
fn check(text: &str, pieces: &[&str]) {
    let import = import(text).expect("the file is valid");
    if let Err(error) = ops_config::network("network.toml", &import.network) {
        panic!("{error}\n{}", import.network);
    }
    check_pieces(Ok(import), pieces);
}

/// Returns a file with these keys in `Dhcp4` or `Dhcp6`.
fn server(family: u8, keys: &str) -> String {
    format!(r#"{{"Dhcp{family}": {{{keys}}}}}"#)
}

/// True if a finding that requires attention shows this text.
fn is_listed(import: &Import, text: &str) -> bool {
    let mut findings = import.report.findings().iter();
    findings.any(|it| it.weight != Weight::Unneeded && it.statement.contains(text))
}

#[test]
fn a_cable_operator_moves_in() {
    check(
        CABLE,
        &[
            "renew = \"12h\"",
            "time-offset = { send = \"always\", value = -3600 }",
            "vi-vendor-specific = { 4491 = { tftp-servers = [\"192.0.2.69\"] } }",
            "match = 'not member \"modem\" and exists relay.remote-id'",
            "match = 'network = \"cable-north\" and (exists option.125.4491 or option.43.1 = 0x00ff)'",
            "modem-note = \"slow lane, sorry\"",
            "relays = [\"203.0.113.1\"]",
            "classes = [\"customer\"]",
            "permitted = [\"198.51.100.9/32\"]",
            "\"remote-id\":[\"modem-9\"],\"boot\":{\"file\":\"silver.cm\"}",
            "\"circuit-id\":[\"eth 0/7\"]",
            "\"note\":\"pays on time\"",
            "[[when]]\nmatch = 'member \"modem\"'",
            "kea.conf:16: \"library\": \"/usr/lib/kea/hooks/libdhcp_ha.so\"",
            "prefix = \"10.20.0.0/16\"\nid = 1\n",
        ],
    );
}

#[test]
fn an_office_moves_in() {
    check(
        OFFICE,
        &[
            "rebind = 0.8",
            "dns = { client_updates = false, generated = \"dhcp-\", replacement = \"\" }",
            "classless-static-routes = [\"172.16.0.0/16 10.0.10.254\"]",
            "bootfile-name = \"EST5EDT4,M3.2.0/02:00\"",
            "vendor-specific-information = { controller = \"192.0.2.80\" }",
            r#"option.vendor-class-identifier = "Cisco" or hex(chaddr[0..3], ":") = "00:04:f2""#,
            "classes = [\"known-clients\"]",
            "name = \"unknown-clients\"\nmatch = \"not known\"",
            "classes = [\"unknown-clients\"]",
            "match = \"option.client-identifier starts-with 0xff and option.client-identifier[5..] = 0x0102030405\"",
            "servers = [\"192.0.2.53:5353\"]",
            "is ignored in subnets that set `ignore_client_id`.",
            "!NOT CARRIED OVER",
        ],
    );
}

/// Checks the `match` of a class with this test. An empty `expected` means that it is reported.
fn check_test(test: &str, expected: &str) {
    let class = serde_json::json!({"name": "c", "test": test});
    let text = serde_json::json!({"Dhcp4": {"client-classes": [class]}}).to_string();
    let import = import(&text).expect("the class is valid");
    ops_config::network("network.toml", &import.network).unwrap_or_else(|error| panic!("{error}"));
    let line = import.network.lines().find(|line| line.starts_with("match = "));
    let found = line.unwrap_or_default().trim_start_matches("match = ");
    let found = found.trim_matches(found.chars().next().unwrap_or_default());
    let is_reported = import.report.count(Weight::Missing) > 0;
    assert_eq!((found, is_reported), (expected, expected.is_empty()), "{test:.200}");
}

#[test]
fn tests_become_expressions_or_are_reported() {
    let check = check_test;
    check("option[host-name].text == 'x'", "option.host-name = \"x\"");
    check("not option[12].hex == 'x'", "option.host-name != \"x\"");
    check(
        "option[61].exists and not relay4[1].exists",
        "exists option.client-identifier and not exists relay.circuit-id",
    );
    check("substring(option[60].hex,0,all) == 'x'", "option.vendor-class-identifier = \"x\"");
    check(
        "substring(option[60].hex,2,3) == 0x0102ff",
        "option.vendor-class-identifier[2..5] = 0x0102ff",
    );
    check("pkt4.giaddr == 10.0.0.1 or pkt4.hlen == 6", "giaddr = 10.0.0.1 or hlen = 6");
    check("pkt4.mac == 0x00163e000007", "chaddr = 00:16:3e:00:00:07");
    check("option[12].hex == ''", "not exists option.host-name or option.host-name = \"\"");
    check(
        "(option[1].exists or option[2].exists) and vendor[9].option[1].hex == 'a'",
        "(exists option.subnet-mask or exists option.time-offset) and option.125.9.1 = \"a\"",
    );
    check("lcase (option[12].hex) == 'x'", "option.host-name ignoring-case = \"x\"");
    check(
        "substring(ucase(option[12].text),0,1) == 'X'",
        "option.host-name ignoring-case starts-with \"X\"",
    );
    check("lcase(option[12].hex) == 'X' sor option[12].exists", "exists option.host-name");
    for reported in [
        "pkt.iface == 'eth0'",
        "split(option[60].hex, ':', 1) == 'x'",
        "int8totext(option[60].hex) == '-1'",
        "option[93].text == '7'",
        "option[12].hex",
        "option[12",
    ] {
        check(reported, "");
    }
}

#[test]
fn zones_take_over_names_if_kea_did() {
    let with = |resolves: bool, piece| {
        let text = serde_json::json!({
            "Dhcp4": {"ddns-use-conflict-resolution": resolves, "dhcp-ddns": {"enable-updates": true}},
            "DhcpDdns": {"forward-ddns": {"ddns-domains": [
                {"name": "example.net.", "dns-servers": [{"ip-address": "192.0.2.53"}]}]}},
        });
        check(&text.to_string(), &["[[dns.zone]]", piece]);
    };
    with(true, "!take_over");
    with(false, "take_over = \"all\"");
}

#[test]
fn pools_of_a_balanced_pair_are_for_everybody() {
    check(
        r#"{"Dhcp4": {"subnet4": [{"subnet": "10.0.0.0/8", "pools": [
            {"pool": "10.0.1.0/24", "client-class": "HA_server1"},
            {"pool": "10.0.2.0/24", "client-class": "HA_server2"}]}]}}"#,
        &["pools = [\"10.0.1.0-10.0.1.255\", \"10.0.2.0-10.0.2.255\"]", "![[class]]"],
    );
}

#[test]
fn clients_that_are_dropped_get_no_answer() {
    let class = r#"{"name": "DROP", "test": "option[12].exists"}"#;
    check(
        &format!(r#"{{"Dhcp4": {{"client-classes": [{class}]}}}}"#),
        &["match = \"exists option.host-name\"\nignore = true"],
    );
}

#[test]
fn comments_of_people_are_kept() {
    check(
        r#"{"Dhcp4": {"subnet4": [
            {"subnet": "10.0.0.0/8", "comment": "Building A"},
            {"subnet": "11.0.0.0/8", "user-context": {"comment": "B", "floor": 2}}]}}"#,
        &[
            "# kea.conf:2: Building A\n",
            "# kea.conf:3: B\n",
            "Only comments are carried over from `user-context`.",
        ],
    );
}

#[test]
fn old_keys_for_names_are_carried_over() {
    check(
        r#"{"Dhcp4": {"dhcp-ddns": {"enable-updates": false, "qualifying-suffix": "example.com.",
            "replace-client-name": "always", "generated-prefix": "h", "server-port": 53001}}}"#,
        &["name_suffix = \"example.com\"", "generated = \"h-\"", "\"server-port\": 53001"],
    );
}

#[test]
fn replacements_that_names_can_have_are_carried_over() {
    let kea = |given: &str| format!(r#"{{"Dhcp4": {{"hostname-char-replacement": "{given}"}}}}"#);
    check(&kea("-"), &["replacement = \"-\""]);
    check(&kea(""), &["replacement = \"\""]);
    check(&kea("x"), &["!replacement = \"x\"", "\"hostname-char-replacement\": \"x\""]);
}

#[test]
fn classes_that_do_not_exist_are_added() {
    check(
        r#"{"Dhcp4": {"client-classes": [
            {"name": "a", "test": "member('b')"}, {"name": "b", "test": "member('c')"}
          ], "subnet4": [{"subnet": "10.0.0.0/8", "pools": [{"pool": "10.0.0.0/24", "client-class": "d"}]}]}}"#,
        &[
            "name = \"a\"\nmatch = 'member \"c\"'",
            "kea.conf:2: class c",
            "kea.conf:3: class d",
            "name = \"d\"\n\n",
        ],
    );
}

#[test]
fn what_cannot_stand_in_one_configuration_is_reported() {
    check(
        r#"{"Dhcp4": {"subnet4": [
            {"subnet": "10.0.0.0/8", "pools": [{"pool": "10.0.0.0/24"}], "relay": {"ip-addresses": ["192.0.2.1"]}},
            {"subnet": "10.1.0.0/16", "reservations": [{"hw-address": "00:16:3e:00:00:01"}]},
            {"subnet": "11.0.0.0/8", "relay": {"ip-addresses": ["192.0.2.1", "10.0.0.1"]},
             "reservations": [{"hw-address": "00:16:3e:00:00:02", "ip-address": "10.0.0.9"}]}
          ]}}"#,
        &[
            "This host's subnet was not imported.",
            "This reserved address is outside the host's subnet.",
            "{\"name\":\"00:16:3e:00:00:02\",\"subnet\":\"11.0.0.0/8\",\"mac\":[\"00:16:3e:00:00:02\"]}",
            "kea.conf:3: subnet 10.1.0.0/16",
            "This relay agent is also listed for subnet 10.0.0.0/8.",
            "kea.conf:4: relay 10.0.0.1",
            "prefix = \"11.0.0.0/8\"\nid = 3\n\n",
        ],
    );
}

const COLUMNS: &str = "address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,\
                       state,user_context,pool_id\n";

#[test]
fn lease_files_of_the_clean_up_are_read_in_their_order() {
    let lease = |ip: &str, mac: &str, expire: i64| {
        format!("10.0.0.{ip},00:16:3e:00:00:{mac},,3600,{expire},1,0,0,,0,,0\n")
    };
    let file = |lines: &[String]| format!("{COLUMNS}{}", lines.concat());
    let now = crate::fixture::NOW;
    let old =
        file(&[lease("1", "01", now + 10), lease("2", "02", now + 10), lease("3", "03", now + 10)]);
    let middle = file(&[lease("2", "12", now + 20), lease("3", "13", now + 20)]);
    let new = file(&[lease("3", "23", now + 30)]);
    let config = r#"{"Dhcp4": {"subnet4": [{"subnet": "10.0.0.0/8"}]}}"#;
    let macs = |files: &[(&str, &str)]| {
        let with = |texts: Texts, (name, text): &(&str, &str)| texts.with(name, text.as_bytes());
        let mut texts = files.iter().fold(Texts::new([("kea.conf", config)]), with);
        let import = texts.kea(&["l.csv"]).expect("the files are valid");
        let mac = |line: String| line.split('"').nth(9).map(|mac| mac[15..].to_owned());
        import.leases.lines().filter_map(mac).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(macs(&[("l.csv", &new)]), "23");
    assert_eq!(macs(&[("l.csv.2", &old), ("l.csv.1", &middle), ("l.csv", &new)]), "01 12 23");
    // The clean-up has ended, but its files still exist.
    let completed = file(&[lease("1", "31", now + 10), lease("2", "12", now + 20)]);
    let files = [
        ("l.csv.completed", &completed[..]),
        ("l.csv.2", &old),
        ("l.csv.1", &middle),
        ("l.csv", &new),
    ];
    assert_eq!(macs(&files), "31 12 23");
    // The clean-up was interrupted.
    let files = [("l.csv.output", &completed[..]), ("l.csv.2", &old), ("l.csv", &new)];
    assert_eq!(macs(&files), "01 02 23");
}

#[test]
fn leases_keep_all_that_kea_knows() {
    let leases = format!(
        "{COLUMNS}\
        10.0.0.1,00:16:3e:00:00:01,01:00:16:3e:00:00:01,3600,1766001000,1,1,1,a&#x2cb&#x26&#xf6,0,\
        {{ \"ISC\": {{ \"relay-agent-info\": {{ \"sub-options\": \"0x0102AABB\" }} }} }},0\n\
        10.0.0.2,,ff:01,4294967295,6060967295,1,0,0,,0,{{ \"ISC\": {{ \"relay-agent-info\": \"0x0101AA\" }} }},0\n\
        10.0.0.3,,,86400,1766086400,1,0,0,,1,,0\n\
        10.0.0.4,00:16:3e:00:00:04,,3600,1766001000,1,0,0,,2,,0\n\
        10.0.0.5,00:16:3e:00:00:05,,3600,1766001000,1,0,0,,0,,0\n\
        10.0.0.5,00:16:3e:00:00:05,,0,1766001000,1,0,0,,0,,0\n\
        10.0.0.6,torn"
    );
    let config = r#"{"Dhcp4": {"subnet4": [{"subnet": "10.0.0.0/8"}]}}"#;
    let import = Texts::new([("kea.conf", config), ("l.csv", &leases)]).kea(&["l.csv"]);
    let import = import.expect("the files are valid");
    assert_eq!(
        import.leases.lines().collect::<Vec<_>>(),
        [
            r#"{"ip":"10.0.0.1","vpn":null,"mac":"00:16:3e:00:00:01","client_id":"0100163e000001","hostname":"a,b&\\xf6","expires":1766001000,"cltt":1765997400,"giaddr":null,"relay_agent_information":"0102aabb"}"#,
            r#"{"ip":"10.0.0.2","vpn":null,"mac":null,"client_id":"ff01","hostname":null,"expires":null,"cltt":1766000000,"giaddr":null,"relay_agent_information":"0101aa"}"#,
            r#"{"ip":"10.0.0.3","vpn":null,"state":"declined","mac":null,"client_id":null,"hostname":null,"expires":1766086400,"cltt":1766000000,"giaddr":null,"relay_agent_information":null}"#,
        ]
    );
    assert!(shown(&import).contains("l.csv:8: 10.0.0.6,torn"));
}

#[test]
fn what_cannot_be_read_is_said_with_its_place() {
    let check = |text: &str, expected: &str| {
        let error = import(text).expect_err("not valid").to_string();
        assert!(error.starts_with(expected), "{error}");
    };
    check("{\n\"a\": ", "kea.conf:2: unexpected end of file");
    check("{\n\"a\" 1}", "kea.conf:2: expected `:` after the key");
    check("{ a: 1}", "kea.conf:1: expected a quoted key");
    check("{} {}", "kea.conf:1: unexpected text after the last `}`");
    check("{ \"a\": \"b }", "kea.conf:1: unterminated string");
    check("{ /* }", "kea.conf:1: unterminated comment");
    check("<?include \"kea.conf\"?>", "kea.conf: the included files exceed a limit");
    check(&"[".repeat(100), "kea.conf:1: values are nested more than 64 levels deep");
}

/// Pieces that reach much of the importer's code.
const PIECES: &[&str] = &[
    "{",
    "}",
    "[",
    "]",
    ",",
    ":",
    "\"Dhcp4\"",
    "\"subnet4\"",
    "\"subnet\"",
    "\"10.0.0.0/8\"",
    "\"pools\"",
    "\"pool\"",
    "\"10.0.0.1-10.0.0.9\"",
    "\"reservations\"",
    "\"hw-address\"",
    "\"00:16:3e:00:00:07\"",
    "\"option-data\"",
    "\"name\"",
    "\"routers\"",
    "\"data\"",
    "\"client-classes\"",
    "\"test\"",
    "\"member('a')\"",
    "1",
    "true",
    "null",
    "#",
    "\n",
    "//",
    "\"option-def\"",
    "\"type\"",
    "\"record\"",
];

const WORDS: &[&str] = &[
    "option[60]",
    "option[",
    "]",
    ".hex",
    ".exists",
    "relay4[1]",
    "pkt4.mac",
    "==",
    "'x'",
    "0x01",
    "not",
    "and",
    "or",
    "(",
    ")",
    "member('a')",
    "substring(",
    ",",
    "0",
    "all",
    "hexstring(",
    "':'",
    "+",
    "vendor[1]",
    ".option[2]",
    "é",
];

proptest! {
    #[test]
    fn no_octets_stop_the_importer(octets in prop::collection::vec(any::<u8>(), 0..300)) {
        let mut files = Texts::new([]).with("kea.conf", &octets).with("leases", &octets);
        let _ = files.kea(&["leases"]);
        let mut files = Texts::new([("kea.conf", "{}")]).with("leases", &octets);
        let _ = files.kea(&["leases"]);
    }

    #[test]
    fn no_row_of_pieces_stops_the_importer(
        pieces in prop::collection::vec(prop::sample::select(PIECES), 0..60),
    ) {
        let _ = import(&pieces.join(" "));
    }

    #[test]
    fn no_expression_stops_the_importer(
        words in prop::collection::vec(prop::sample::select(WORDS), 0..40),
    ) {
        let class = serde_json::json!({"name": "c", "test": words.join(" ")});
        let text = serde_json::json!({"Dhcp4": {"client-classes": [class]}}).to_string();
        prop_assert!(import(&text).is_ok());
    }

    #[test]
    fn a_damaged_configuration_stops_nothing(position in 0..OFFICE.len(), octet in any::<u8>()) {
        let mut octets = OFFICE.as_bytes().to_vec();
        octets[position] = octet;
        let _ = Texts::new([]).with("kea.conf", &octets).kea(&[]);
    }
}
