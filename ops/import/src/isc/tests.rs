mod dns_names;
mod expressions;
mod lease_limits;
mod subscribers;
mod values;

use crate::fixture::{Texts, check_pieces, shown};
use crate::report::Weight;
use crate::{Import, ImportError};
use proptest::prelude::*;

const CABLE: &str = include_str!("../../samples/dhcpd/cable.conf");
const OFFICE: &str = include_str!("../../samples/dhcpd/office.conf");
const RARE: &str = include_str!("../../samples/dhcpd/rare.conf");
const HOSTING: &str = include_str!("../../samples/dhcpd/hosting.conf");
const CUSTOMERS: &str = include_str!("../../samples/dhcpd/hosting-customers.inc");

fn import(text: &str) -> Result<Import, ImportError> {
    let files = [("dhcpd.conf", text), ("hosting-customers.inc", CUSTOMERS)];
    Texts::new(files).isc_dhcpd(&[])
}

fn check(text: &str, pieces: &[&str]) {
    let import = import(text).expect("the configuration is valid");
    if let Err(error) = ops_config::network("network.toml", &import.network) {
        panic!("{error}\n{}", shown(&import));
    }
    check_pieces(Ok(import), pieces);
}

#[test]
fn the_review_names_conditional_settings_that_do_not_fit() {
    let branch = |n| format!("if option host-name = \"h{n}\" {{ option domain-name \"d{n}\"; }}\n");
    let subnet = "subnet 10.0.0.0 netmask 255.255.255.0 { range 10.0.0.10 10.0.0.99; }";
    let text = String::from_iter((0..65).map(branch)) + subnet;
    check(&text, &["conditional settings (option 15) for option.host-name = \"h0\""]);
}

#[test]
fn a_cable_operator_moves_in() {
    check(
        CABLE,
        &[
            "match = 'option.vendor-class-identifier starts-with \"docsis\"'",
            "lease = { default = \"7d\", max = \"7d\" }",
            "vi-vendor-specific = { 4491 = { tftp-servers = [\"192.0.2.69\"] } }",
            "limit = { addresses = 4, per = \"customer\" }",
            "match = \"chaddr in [00:16:3e:00:00:01, 00:16:3e:00:00:02, 00:16:3e:00:00:03]\"",
            "classes = [\"modem\", \"mta\"]",
            "match = 'not member \"modem\" and not member \"mta\"'",
            "and chaddr = 00:16:3e:00:00:03'\nboot = { file = \"gold-test.cm\" }",
            "{\"name\":\"modem-8\",\"mac\":[\"00:16:3e:00:00:08\"],\"boot\":{\"file\":\"silver.cm\"}}",
            "\"boot\":{\"file\":\"headend.cm\"},\"blocked\":true",
            "dhcpd.conf:24: failover peer \"north\" { … }",
            "!addresses_per_remote_id = 4",
        ],
    );
}

#[test]
fn an_office_moves_in() {
    check(
        OFFICE,
        &[
            "match = 'exists option.user-class and option.user-class = \"iPXE\"'",
            "option.client-system-architecture = 0x0007 or option.client-system-architecture = 0x0009",
            r#"digits(chaddr[0..3], 16, 8, ":") = "0:4:f2" or option.vendor-class-identifier starts"#,
            "classless-static-routes = [\"172.16.0.0/16 10.0.10.254\", \"0.0.0.0/0 10.0.10.1\"]",
            "name_suffix = \"office.example.com\"",
            "secret = \"bm90IGEgc2VjcmV0IGF0IGFsbCE=\"",
            "\"hostname\":\"laser\"",
            "\"mac\":[\"00:16:3e:00:0a:01\",\"00:16:3e:00:0a:02\"],\"address\":[\"10.0.10.30\"]",
            "\"address\":[\"10.0.10.40\",\"10.0.20.5\"]",
            "!NOT CARRIED OVER",
        ],
    );
}

#[test]
fn a_hosting_provider_moves_in() {
    check(
        HOSTING,
        &[
            "known_only = true",
            "authoritative = \"no\"",
            "pools = [\"203.0.113.1-203.0.113.63\"]",
            "domain-name-servers = [\"192.0.2.53\", \"192.0.2.54\"]",
            "vendor-specific-information = { unifi-address = \"192.0.2.80\" }",
            "hosting-customers.inc:3: host vm-102: 172.31.0.9",
            "on commit { … }",
            "The importer replaced this DNS name",
        ],
    );
}

#[test]
fn rare_statements_are_carried_over_too() {
    check(
        RARE,
        &[
            "pxelinux-magic = { send = \"always\", value = \"f1:00:74:7e\" }",
            "slp-directory-agent = [\"mandatory\", \"192.0.2.7\", \"192.0.2.8\"]",
            "site-list = \"c0:00:02:09:ff:c0:00:02:0a:02\"",
            "bootp = \"no\"",
            "!automatic",
            r#""host-" + digits(address, 10, 8, "-")"#,
            "limit = { addresses = 2, per = ",
            r#"first(option.client-identifier, htype + chaddr) in [0x0100163e000001, "text"]"#,
            "match = 'known and not member \"odd\"'",
        ],
    );
}

/// Returns the positions of statements without a block, from their first character to the
/// semicolon.
fn statements(text: &str) -> Vec<(usize, usize)> {
    let (mut found, mut start) = (Vec::new(), None);
    let (mut is_text, mut is_comment, mut is_record) = (false, false, false);
    for (position, octet) in text.bytes().enumerate() {
        match octet {
            b'\n' => is_comment = false,
            _ if is_comment => {}
            b'"' => is_text = !is_text,
            _ if is_text => {}
            b'#' => is_comment = true,
            b'=' => is_record = true,
            b';' => {
                found.extend(start.take().map(|start| (start, position)));
                is_record = false;
            }
            b'{' | b'}' if !is_record => start = None,
            b'{' | b'}' => (start, is_record) = (None, false),
            octet if octet.is_ascii_whitespace() => {}
            _ => start = start.or(Some(position)),
        }
    }
    found
}

#[test]
fn no_statement_is_dropped_silently() {
    // Inner statements of blocks that are reported completely, and statements that have no effect
    // without them.
    let without_effect = [
        "primary",
        "address 192.0.2.2",
        "port 647",
        "peer address 192.0.2.3",
        "peer port 647",
        "max-response-delay 30",
        "mclt 1800",
        "split 128",
        "set client = \"x\"",
        "execute(\"/usr/local/bin/lease\", \"commit\")",
        "not authoritative",
        "update-optimization false",
        "match if exists agent.circuit-id",
        "option subnet-mask 255.255.255.0",
        "ddns-domainname \"office.example.com.\"",
        "secret c2VjcmV0IG9mIG9tYXBpQQ==",
    ];
    for sample in [CABLE, OFFICE, HOSTING, RARE] {
        let all = shown(&import(sample).expect("the sample is valid"));
        let statements = statements(sample);
        assert!(statements.len() > 10);
        let mut dropped = Vec::new();
        for (start, end) in statements {
            let statement = &sample[start..end];
            let rest = format!("{}{}{}", &sample[..start], " ".repeat(end - start), &sample[end..]);
            let without = import(&rest).map(|import| shown(&import)).unwrap_or_default();
            if without == all && !without_effect.contains(&statement) {
                dropped.push(statement);
            }
        }
        assert_eq!(dropped, [""; 0]);
    }
}

/// Checks the `match` of a class with this condition. If `expected` is empty, it must be reported.
fn check_condition(definitions: &str, condition: &str, expected: &str) {
    let text = format!("{definitions} class \"c\" {{ match if {condition}; }}");
    let import = import(&text).expect("the class is valid");
    let line = import.network.lines().find(|line| line.starts_with("match = "));
    let found = line.unwrap_or_default().trim_start_matches("match = ");
    let found = found.trim_matches(found.chars().next().unwrap_or_default());
    let is_reported = import.report.count(Weight::Missing) > 0;
    assert_eq!((found, is_reported), (expected, expected.is_empty()), "{condition:.200}");
}

#[test]
fn conditions_become_expressions_or_are_reported() {
    let check = |condition: &str, expected: &str| check_condition("", condition, expected);
    check("option user-class = \"x\"", "option.user-class = \"x\"");
    check("option host-name != \"x\"", "option.host-name != \"x\"");
    check("not exists agent.circuit-id", "not exists relay.circuit-id");
    check("hardware = 1:0:16:3e:0:0:7", "chaddr = 00:16:3e:00:00:07");
    check("substring(hardware, 0, 4) = 1:0:16:3e", "htype = 1 and chaddr[0..3] = 00:16:3e");
    check("substring(hardware, 1, 3) = 0:16:3e", "chaddr[0..3] = 00:16:3e");
    check("substring(option host-name, 2, 2) = \"ab\"", "option.host-name[2..4] = \"ab\"");
    check("suffix(option host-name, 2) = \"ab\"", "option.host-name ends-with \"ab\"");
    check("packet(24, 4) = 0a:00:00:01", "giaddr = 10.0.0.1");
    check("option host-name ~= \"^a\"", "option.host-name starts-with \"a\"");
    check("option host-name ~= \"b$\"", "option.host-name ends-with \"b\"");
    check("option host-name ~= \"c\"", "option.host-name contains \"c\"");
    check(
        "extract-int(option dhcp-max-message-size, 16) = 1500",
        "option.maximum-dhcp-message-size starts-with 0x05dc",
    );
    check("option host-name ~~ \"c\"", "option.host-name ignoring-case contains \"c\"");
    check("lcase(option host-name) = \"a\"", "option.host-name ignoring-case = \"a\"");
    // `and` and `or` have the same precedence, from the left.
    check(
        "exists host-name or exists user-class and exists routers",
        "(exists option.host-name or exists option.user-class) and exists option.routers",
    );
    check(
        "exists host-name and (exists user-class or exists routers)",
        "exists option.host-name and (exists option.user-class or exists option.routers)",
    );
    for reported in [
        "option host-name ~= \"a.*b\"",
        "leased-address = 0a:00:00:01",
        "static",
        "option host-name",
        "exists",
    ] {
        check(reported, "");
    }
}

#[test]
fn an_if_counts_where_it_stands() {
    check(
        "subnet 10.0.0.0 netmask 255.0.0.0 { if exists user-class { filename \"a\"; } }",
        &["[[subnet.when]]\nmatch = \"exists option.user-class\""],
    );
    check(
        "shared-network n { if exists user-class { filename \"a\"; } else { filename \"b\"; }
           subnet 10.0.0.0 netmask 255.0.0.0 { filename \"c\"; } }",
        &[
            "[[network.when]]\nmatch = \"exists option.user-class\"\nboot = { file = \"a\" }",
            "name = \"n\"\nboot = { file = \"b\" }",
            "Everything was carried over.",
        ],
    );
    check(
        "class \"c\" { match if exists user-class; filename \"a\"; if exists host-name { filename \"b\"; } }",
        &["match = 'member \"c\" and exists option.host-name'\nboot = { file = \"b\" }"],
    );
    // After a condition without an equivalent, the rest would count for all clients.
    check(
        "if static { filename \"a\"; } else { filename \"b\"; }",
        &["dhcpd.conf:1: if static { … }", "dhcpd.conf:1: else { … }", "!\n[[when]]"],
    );
}

#[test]
fn comments_of_people_are_kept() {
    check(
        "# Building A,
         # second floor
         subnet 10.0.0.0 netmask 255.0.0.0 { } # behind the canteen

         # not about the next host

         host a { hardware ethernet 0:16:3e:0:0:1; } # Ann
         # host old { fixed-address 10.0.0.1; }
         host b { hardware ethernet 0:16:3e:0:0:2; }",
        &[
            "# dhcpd.conf:3: Building A, second floor\n[[subnet]]",
            "\"mac\":[\"00:16:3e:00:00:01\"],\"note\":\"Ann\"}",
            "\"mac\":[\"00:16:3e:00:00:02\"]}",
        ],
    );
}

#[test]
fn clients_that_get_no_answer_still_get_none() {
    check(
        "class \"c\" { match if exists user-class; deny booting; }
         if exists host-name { ignore booting; } else { allow booting; }
         subnet 10.0.0.0 netmask 255.0.0.0 { }",
        &["match = 'exists option.host-name or member \"c\"'\nignore = true"],
    );
}

#[test]
fn what_dhcpd_does_without_a_statement_stays_so() {
    // The longest lease is a day, even if the default is longer.
    check(
        "default-lease-time 604800;",
        &[
            "default = \"7d\"\nfit_default = true\nmax = \"1d\"",
            "authoritative = \"no\"",
            "ping_check = \"1s\"",
        ],
    );
    check(
        "subnet 10.0.0.0 netmask 255.0.0.0 { } subnet 10.1.0.0 netmask 255.255.0.0 { }",
        &["prefix = \"10.1.0.0/16\"", "!prefix = \"10.0.0.0/8\"", "subnet 10.0.0.0/8"],
    );
}

#[test]
fn hosts_of_one_client_are_told_apart_by_subnet() {
    let subnets = "subnet 10.1.0.0 netmask 255.255.0.0 { } subnet 10.2.0.0 netmask 255.255.0.0 { }";
    let host = |name: &str, rest: &str| {
        format!("host {name} {{ hardware ethernet 0:16:3e:0:0:1; {rest} }}")
    };
    let one = host("one", "fixed-address 10.1.0.5; filename \"a\";");
    let other = host("other", "fixed-address 10.2.0.5;");
    let anywhere = host("anywhere", "filename \"c\";");
    let again = host("again", "filename \"d\";");
    check(
        &format!("{subnets} {one} {other} {anywhere} {again}"),
        &[
            "{\"name\":\"one\",\"subnet\":\"10.1.0.0/16\"",
            "{\"name\":\"other\",\"subnet\":\"10.2.0.0/16\"",
            "{\"name\":\"anywhere\",\"mac\"",
            "!\"name\":\"again\"",
            "anywhere (dhcpd.conf:1) is a reservation for the same client.",
        ],
    );
}

#[test]
fn zones_take_over_the_names_that_dhcpd_did() {
    let zones =
        "zone example.net. { primary 192.0.2.53; } zone 10.in-addr.arpa. { primary 192.0.2.53; }";
    let with = |statements: &str, piece| check(&format!("{statements} {zones}"), &[piece]);
    with("ddns-update-style standard;", "!take_over");
    with("ddns-update-style interim;", "take_over = \"dhcpd\"\n\n");
    with("ddns-update-style interim; update-conflict-detection off;", "take_over = \"all\"");
}

#[test]
fn a_range_that_dhcpd_puts_into_another_pool_is_reported() {
    let subnet = |body: &str| format!("subnet 10.0.0.0 netmask 255.0.0.0 {{ {body} }}");
    let (pool, ranges) =
        ("pool { range 10.0.0.1; deny unknown-clients; }", "range 10.0.0.2;\nrange 10.0.0.3;");
    check(
        &subnet(&format!("{pool} {ranges}")),
        &["dhcpd.conf:2: range 10.0.0.3", "!dhcpd.conf:1: range"],
    );
    check(&subnet(&format!("{ranges} {pool}")), &["Everything was carried over."]);
}

#[test]
fn many_addresses_of_a_class_become_hosts() {
    let subclass = |n: u32| format!("subclass \"gold\" 1:0:16:3e:0:{:x}:{:x};\n", n / 256, n % 256);
    let subclasses: String = (0..1001).map(subclass).collect();
    let import = import(&format!("class \"gold\" {{ match hardware; }} {subclasses}"));
    let import = import.expect("the class is valid");
    assert_eq!(import.hosts.len(), 1001);
    assert!(import.hosts[1].ends_with("\"mac\":[\"00:16:3e:00:00:01\"],\"classes\":[\"gold\"]}"));
    assert!(!import.network.contains("match"));
}

#[test]
fn objects_created_through_omapi_are_imported() {
    let config = r#"omapi-port 7911; class "gold" { match hardware; lease limit 4; }
        class "old" { match if exists user-class; filename "old.0"; }
        subnet 10.0.0.0 netmask 255.255.255.0 { }"#;
    let stored = include_str!("../../samples/dhcpd/omapi.leases");
    let files = [("dhcpd.conf", config), ("a", stored), ("b", "class \"old\" { deleted; }")];
    check_pieces(
        Texts::new(files).isc_dhcpd(&["a", "b"]),
        &[
            r#""hostname":"a","boot":{"file":"pxelinux.0","next_server":"10.0.0.69"}"#,
            r#"{"domain-search":["a.example"]},"blocked":true"#,
            r#""client-id":["62:65:65"],"options":{"domain-name-servers":["10.0.0.53","10.0.0.54"]}"#,
            r#""classes":["lease-10m"]"#,
            "match = \"chaddr = 02:00:00:00:00:06\"",
            "!old.0",
            "!NOT CARRIED OVER",
        ],
    );
}

#[test]
fn a_reserved_lease_is_reported_unless_a_later_record_clears_it() {
    let leases = "lease 10.0.0.1 { reserved; } lease 10.0.0.2 { reserved; } lease 10.0.0.2 { }";
    let import = Texts::new([("dhcpd.conf", ""), ("a", leases)]).isc_dhcpd(&["a"]);
    check_pieces(import, &["the reserved lease 10.0.0.1", "!10.0.0.2"]);
}

#[test]
fn data_and_programs_outside_the_file_get_advice() {
    check("omapi-port 7911;", &["`--leases`", "`[admin.kea]`", "`/v1/hosts`", "!NOT NEEDED"]);
    check("on release or expiry { }", &["leasehold lease watch --exec PROGRAM --cursor FILE"]);
    check("ldap-password \"hunter2\";", &["ldap-debug-file", "!hunter2"]);
}

#[test]
fn a_statement_is_unneeded_only_with_a_harmless_value() {
    for (word, harmless, other) in [
        ("echo-client-id", "true", "off"),
        ("update-static-leases", "on", "false"),
        ("one-lease-per-client", "false", "true"),
        ("ddns-dual-stack-mixed-mode", "off", "on"),
        ("limited-broadcast-address", "255.255.255.255", "10.0.0.255"),
    ] {
        check(&format!("{word} {harmless};"), &["NOT NEEDED", "!CARRIED OVER"]);
        check(&format!("{word} {other};"), &["!NOT NEEDED", "CARRIED OVER"]);
    }
    check("always-broadcast = exists user-class;", &["NOT CARRIED OVER", "!always_broadcast"]);
    let ranges = "range dynamic-bootp 10.0.0.1; range 10.0.0.2;";
    check(&format!("subnet 10.0.0.0 netmask 255.0.0.0 {{ {ranges} }}"), &["to all pools"]);
}

#[test]
fn the_ping_timeout_is_independent_of_the_switch() {
    check("ping-check off; ping-timeout 2;", &["ping_check = \"0s\""]);
    let subnet = "subnet 10.0.0.0 netmask 255.0.0.0 { ping-check on; }";
    check(&format!("ping-timeout 9; ping-check off; {subnet}"), &["3000ms", "ping-timeout 9"]);
}

#[test]
fn a_zone_keeps_all_its_servers() {
    let zone = "ddns-update-style standard;
        zone example.net. { primary 192.0.2.53, 192.0.2.54; secondary6 2001:db8::53; }";
    check(zone, &[r#"servers = ["192.0.2.53", "192.0.2.54", "2001:db8::53"]"#]);
    check(&format!("{zone} ddns-update-style none;"), &["![[dns.zone]]"]);
}

#[test]
fn only_the_direct_subnets_of_one_declaration_share_a_link() {
    let [a, b, c] = [1, 2, 3].map(|n| format!("subnet 10.{n}.0.0 netmask 255.255.0.0 {{ }}"));
    check(
        &format!(
            "shared-network n {{ filename \"f\"; {a} group {{ {b} }} }} shared-network n {{ {c} }}"
        ),
        &["10.2.0.0/16\"\nboot = { file = \"f\" }", "10.3.0.0/16\"\nnetwork = \"n-2\""],
    );
}

const LEASES: &str = r#"
authoring-byte-order little-endian;
lease 10.0.0.1 {
  starts 3 2025/12/17 18:00:00;
  ends 4 2025/12/18 18:00:00;
  cltt 3 2025/12/17 18:00:00;
  binding state active;
  next binding state free;
  hardware ethernet 00:16:3e:00:00:01;
  uid "\001\000\026>\000\000\001";
  client-hostname "one";
  option agent.remote-id "modem-1";
  option agent.circuit-id 0:1;
  option agent.unknown-12 "re";
  option agent.DOCSIS-device-class 1;
  option agent.link-selection 10.0.0.0;
}
lease 10.0.0.2 { starts epoch 1765999000; ends never; binding state active; hardware ethernet 00:16:3e:00:00:02; }
lease 10.0.0.3 { starts 3 2025/12/17 18:00:00; ends 3 2025/12/17 19:00:00; binding state active; }
lease 10.0.0.4 { starts 3 2025/12/17 18:00:00; ends 5 2025/12/19 19:00:00; binding state abandoned; }
lease 10.0.0.5 { starts 3 2025/12/17 18:00:00; ends 5 2025/12/19 19:00:00; binding state active; }
lease 10.0.0.5 { starts 3 2025/12/17 18:10:00; ends 3 2025/12/17 18:10:00; binding state free; }
lease 172.16.0.1 { starts 3 2025/12/17 18:00:00; ends 5 2025/12/19 19:00:00; binding state active; }
host added { dynamic; hardware ethernet 00:16:3e:00:00:09; fixed-address 10.0.0.9; }
host gone { dynamic; hardware ethernet 00:16:3e:00:00:0a; }
host gone { dynamic; deleted; }
lease 10.0.0.6 { starts 3 2025/12"#;

/// The other server of the pair. Its record of the first client is newer, and that of the second
/// one is older.
const PEER: &str = r#"
lease 10.0.0.1 { ends 4 2025/12/18 19:00:00; cltt 3 2025/12/17 19:00:00; binding state active; hardware ethernet 00:16:3e:00:00:11; }
lease 10.0.0.2 { ends 4 2025/12/18 19:00:00; cltt 3 2025/12/17 08:00:00; binding state active; hardware ethernet 00:16:3e:00:00:12; }
lease 10.0.0.5 { ends 5 2025/12/19 19:00:00; cltt 3 2025/12/17 18:00:00; binding state active; hardware ethernet 00:16:3e:00:00:15; }
"#;

#[test]
fn billing_classes_are_kept_even_if_dhcpd_has_not_escaped_a_value() {
    let cases = [
        (r#"class "a b""#, r#""billing_class":"a b"}"#),
        (r#"subclass "cpe" "m"b\""#, r#""billing_class":"cpe"}"#),
        (r#"subclass "cpe" "m-0""#, r#""billing_class":"cpe","billing_subclass":"6d2d30"}"#),
        (r#"subclass "cpe" 00:01:ff"#, r#""billing_class":"cpe","billing_subclass":"0001ff"}"#),
    ];
    let leases = String::from_iter((1..).zip(cases).map(|(host, (billing, _))| {
        format!(
            "lease 10.0.0.{host} {{\n  ends never;\n  binding state active;\n  billing {billing};\n  \
             hardware ethernet 02:00:00:00:00:0{host};\n}}\n"
        )
    }));
    let files = [("dhcpd.conf", "subnet 10.0.0.0 netmask 255.0.0.0 { }"), ("a", &leases)];
    let import = Texts::new(files).isc_dhcpd(&["a"]).expect("the files are valid");
    let lines = Vec::from_iter(import.leases.lines());
    assert_eq!(lines.len(), cases.len(), "{lines:?}");
    for (line, (_, end)) in lines.iter().zip(cases) {
        assert!(line.ends_with(end), "{line}");
    }
}

#[test]
fn leases_that_run_are_taken_along() {
    let config = "subnet 10.0.0.0 netmask 255.0.0.0 { }";
    let files = [("dhcpd.conf", config), ("a", LEASES), ("b", PEER)];
    let import = Texts::new(files).isc_dhcpd(&["a"]).expect("the files are valid");
    let lines: Vec<String> = import.leases.lines().collect();
    assert_eq!(
        lines,
        [
            r#"{"ip":"10.0.0.1","vpn":null,"mac":"00:16:3e:00:00:01","client_id":"0100163e000001","hostname":"one","expires":1766080800,"cltt":1765994400,"giaddr":null,"relay_agent_information":"0102000102076d6f64656d2d3104040000000105040a0000000c027265"}"#,
            r#"{"ip":"10.0.0.2","vpn":null,"mac":"00:16:3e:00:00:02","client_id":null,"hostname":null,"expires":null,"cltt":1765999000,"giaddr":null,"relay_agent_information":null}"#,
            r#"{"ip":"10.0.0.4","vpn":null,"state":"declined","mac":null,"client_id":null,"hostname":null,"expires":1766170800,"cltt":1765994400,"giaddr":null,"relay_agent_information":null}"#,
        ]
    );
    assert_eq!(import.leases.outside(), 1);
    assert_eq!(import.hosts.len(), 1, "{:?}", import.hosts);
    assert!(shown(&import).contains("The file is truncated here"));

    // The newer record of each address counts, whatever the order of the files is.
    let macs = |leases: &[&str]| {
        let import = Texts::new(files).isc_dhcpd(leases).expect("the files are valid");
        let mac = |line: String| line.split('"').nth(9).map(str::to_owned).unwrap_or_default();
        import.leases.lines().take(2).map(mac).collect::<Vec<_>>()
    };
    let expected = ["00:16:3e:00:00:11", "00:16:3e:00:00:02"];
    assert_eq!(macs(&["a", "b"]), expected);
    assert_eq!(macs(&["b", "a"]), expected);
}

#[test]
fn what_cannot_be_read_is_said_with_its_place() {
    let check = |text: &str, expected: &str| {
        let error = import(text).expect_err("not valid").to_string();
        assert!(error.starts_with(expected), "{error}");
    };
    check("subnet 10.0.0.0 {\n\n  range 1;", "dhcpd.conf:1: this block has no closing `}`");
    check("\noption a b", "dhcpd.conf:2: the file ends in the middle of a statement");
    check("}", "dhcpd.conf:1: found `}` without a matching `{`");
    check("a { b }", "dhcpd.conf:1: a `;` is missing before this `}`");
    check(&"a {".repeat(100), "dhcpd.conf:1: blocks are nested more than 64 levels deep");
    check("include \"dhcpd.conf\";", "dhcpd.conf: the included files exceed a limit");
    let missing = import("include \"other.conf\";").expect("the rest counts");
    assert_eq!(missing.report.count(Weight::Missing), 1);
}

/// Words that reach much of the importer's code.
const PIECES: &[&str] = &[
    "{",
    "}",
    ";",
    "(",
    ")",
    "=",
    "!=",
    "~=",
    ",",
    ":",
    "\"x\"",
    "1",
    "0:1",
    "10.0.0.1",
    "255.0.0.0",
    "subnet",
    "netmask",
    "shared-network",
    "group",
    "pool",
    "range",
    "host",
    "class",
    "subclass",
    "match",
    "if",
    "else",
    "elsif",
    "option",
    "routers",
    "code",
    "array",
    "of",
    "ip-address",
    "space",
    "encapsulate",
    "hardware",
    "ethernet",
    "fixed-address",
    "allow",
    "deny",
    "members",
    "unknown-clients",
    "and",
    "or",
    "not",
    "exists",
    "substring",
    "concat",
    "pick",
    "agent.circuit-id",
    "default-lease-time",
    "zone",
    "key",
    "include",
    "lease",
    "ends",
    "never",
    "vendor-option-space",
    "spawn",
    "with",
    "limit",
    "switch",
    "case",
    "default",
    "break",
    "set",
    "config-option",
    "filename",
    "suffix",
];

proptest! {
    #[test]
    fn no_octets_stop_the_importer(octets in prop::collection::vec(any::<u8>(), 0..300)) {
        let mut files = Texts::new([]).with("dhcpd.conf", &octets).with("leases", &octets);
        let _ = files.isc_dhcpd(&["leases"]);
    }

    #[test]
    fn no_row_of_words_stops_the_importer(
        pieces in prop::collection::vec(prop::sample::select(PIECES), 0..80),
    ) {
        let text = pieces.join(" ");
        let mut files = Texts::new([("dhcpd.conf", &text[..]), ("leases", &text)]);
        let _ = files.isc_dhcpd(&["leases"]);
    }

    /// A changed octet may break a statement, but must not stop the importer.
    #[test]
    fn a_damaged_configuration_stops_nothing(position in 0..OFFICE.len(), octet in any::<u8>()) {
        let mut octets = OFFICE.as_bytes().to_vec();
        octets[position] = octet;
        let _ = Texts::new([]).with("dhcpd.conf", &octets).isc_dhcpd(&[]);
    }
}

#[test]
fn thousands_of_global_conditions_are_not_repeated_for_each_subnet() {
    let mut config = "option space v; option v.a code 1 = text; option v.b code 2 = text;
        vendor-option-space v;"
        .to_owned();
    for n in 0..2000 {
        let (high, low) = (n / 256, n % 256);
        config.push_str(&format!(
            r#"if option user-class = "{n}" {{ deny booting; option v.a "{n}"; }}
            subnet 10.{high}.{low}.0 netmask 255.255.255.0 {{ option v.b "b"; }}"#
        ));
    }
    config.push_str("subnet 11.0.0.0 netmask 255.0.0.0 { deny booting; }");
    check(&config, &["too complex", "too many different values", "subnet = 11.0.0.0"]);
}
