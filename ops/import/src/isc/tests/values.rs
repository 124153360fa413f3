//! Tests of computed settings, variables and `switch`. The expected results are those of dhcpd 4.4.3.

use super::check;
use crate::fixture::check_pieces;
use crate::v6::tests::dhcpd;

const EXACT: &str = "!NOT CARRIED OVER";
const REPORTED: &str = "NOT CARRIED OVER";
const SUBNET: &str = "subnet 10.0.0.0 netmask 255.0.0.0";
const MAC: &str = "hardware ethernet 2:0:0:0:0:1;";

#[test]
fn constant_expressions_are_folded() {
    check(
        r#"filename = concat("images/", ucase("a")); option interface-mtu = encode-int(9000, 16);
           default-lease-time = encode-int(600, 32);"#,
        &[r#"file = "images/A""#, "interface-mtu = 9000", r#"default = "10m""#, EXACT],
    );
}

#[test]
fn options_and_boot_fields_are_computed() {
    check(
        r#"next-server = packet(24, 4); option routers = leased-address;
           filename = binary-to-ascii(16, 8, "", reverse(2, leased-address));
           option space z; option z.a code 1 = text; vendor-option-space z;
           option z.a = concat(option host-name, ".conf");"#,
        &[
            r#"next_server = { compute = "giaddr" }"#,
            r#"routers = { compute = "address" }"#,
            r#"digits(address[2..4] + address[0..2], 16, 8, "")"#,
            r#"{ a = { compute = 'option.host-name + ".conf"' } }"#,
            EXACT,
        ],
    );
    let url = r#"option dhcp6.bootfile-url = concat("http://a/", binary-to-ascii(16, 8, "", option dhcp6.client-id));"#;
    check_pieces(dhcpd(None, url, ["", ""]), &[r#""http://a/" + digits(option6.client-id"#]);
}

#[test]
fn padded_mac_address_becomes_hex() {
    let octet = |at| {
        format!(
            r#"suffix(concat("0", binary-to-ascii(16, 8, "", substring(hardware, {at}, 1))), 2)"#
        )
    };
    for separator in [":", ""] {
        let mac = Vec::from_iter((1..=6).map(octet)).join(&format!(", \"{separator}\", "));
        let expected = format!(r#"'"cm/" + hex(chaddr[0..6], "{separator}") + ".cfg"'"#);
        check(&format!(r#"filename = concat("cm/", {mac}, ".cfg");"#), &[&expected, "Everything"]);
    }
}

#[test]
fn values_that_the_server_would_omit_are_reported() {
    check("filename = option agent.circuit-id;", &["compute =", "printable ASCII", EXACT]);
    for statement in [
        "filename = hardware;",
        "filename = concat(option host-name, 0a);",
        "option domain-search = option host-name;",
        "option space z; option z.a code 1 = text; option c code 200 = encapsulate z; option z.a = hardware;",
    ] {
        check(statement, &[REPORTED, "!compute ="]);
    }
    let digits =
        r#"option own code 224 = text; option own = binary-to-ascii(16, 8, "", hardware);"#;
    check(digits, &["format = \"text\""]);
    check("option own code 150 = string; option own = hardware;", &["Leasehold omits"]);
    check("option own code 224 = string; option own = hardware;", &["format = \"hex\"", EXACT]);
}

#[test]
fn evident_variables_are_inlined() {
    check(
        &format!(
            r#"set port = suffix(option agent.circuit-id, 2); {SUBNET} {{ if port = "07" {{ filename "a"; }} }}"#
        ),
        &[r#"match = 'relay.circuit-id ends-with "07"'"#, "Everything"],
    );
    let ambiguous =
        r#"set v = "a"; if exists user-class { set v = "b"; } if v = "a" { filename "a"; }"#;
    check(ambiguous, &[REPORTED, "![[when]]\nmatch"]);
}

#[test]
fn boot_fields_see_the_last_value_of_a_variable() {
    check(
        &format!(
            r#"set dir = "a"; filename = concat(dir, "/f");
               {SUBNET} {{ set dir = "b"; if exists user-class {{ set dir = "c"; }} }}
               host h {{ {MAC} set dir = "d"; }}"#
        ),
        &[
            "[boot]\nfile = \"a/f\"",
            "boot = { file = \"b/f\" }",
            "match = \"exists option.user-class\"\nboot = { file = \"c/f\" }",
            r#""boot":{"file":"d/f"}"#,
            "Everything",
        ],
    );
}

#[test]
fn options_see_only_the_variables_of_the_startup() {
    let option = r#"option root-path = pick(v, "none");"#;
    for (statements, expected) in [
        (r#"set v = "a";"#.to_owned(), "a"),
        ("set v = option host-name;".to_owned(), "none"),
        (r#"if exists user-class { set v = "a"; } else { set v = "b"; }"#.to_owned(), "b"),
        (format!(r#"{SUBNET} {{ set v = "a"; }}"#), "none"),
    ] {
        check(
            &format!("{statements} {option}"),
            &[&format!("root-path = \"{expected}\""), "!when"],
        );
    }
}

#[test]
fn config_option_is_the_value_that_the_client_gets() {
    check(
        &format!(
            r#"option domain-name "g"; option root-path = concat("/", config-option domain-name);
               {SUBNET} {{ option domain-name "s"; }}"#
        ),
        &[r#"root-path = "/g""#, r#"root-path = "/s""#, "Everything"],
    );
    check(r#"option root-path = concat("/", config-option root-path);"#, &[REPORTED, "!$"]);
}

#[test]
fn boot_fields_have_the_host_name_only_for_a_fixed_address() {
    let settings =
        r#"filename = concat(host-decl-name, ".cfg"); option root-path = host-decl-name;"#;
    let config = |fixed| format!("{settings} {SUBNET} {{ }} host h {{ {MAC} {fixed} }}");
    check(&config("fixed-address 10.0.0.9;"), &[r#""file":"h.cfg""#, r#""root-path":"h""#]);
    check(&config(""), &["!h.cfg", r#""root-path":"h""#]);
}

#[test]
fn option_12_outside_a_host_overrides_the_declared_name() {
    let host = format!("use-host-decl-names on; host h {{ {MAC} }}");
    check(&format!("option host-name \"all\"; {host}"), &["host-name = \"all\"", "!\"hostname\""]);
    check(&format!("class \"c\" {{ option host-name \"c\"; }} {host}"), &["dhcpd sent the other"]);
}

#[test]
fn switch_falls_through_until_break() {
    check(
        r#"switch (option host-name) {
             case "a": filename "a";
             case "b": server-name "b"; break;
             default: next-server 10.0.0.1;
             case "c": option root-path "c"; break;
             case "a": case "d": }"#,
        &[
            "match = 'option.host-name = \"a\"'\nboot = { file = \"a\" }",
            "match = 'option.host-name in [\"a\", \"b\"]'\nboot = { server_name",
            "match = 'not option.host-name in [\"a\", \"b\", \"c\", \"d\"]'\nboot = { next_server",
            "match = 'not option.host-name in [\"a\", \"b\", \"d\"]'\noptions",
            "Everything",
        ],
    );
    check(
        "switch (option host-name) { case \"a\":\n\nmin-secs 3; }",
        &["dhcpd.conf:3: min-secs 3"],
    );
    let variable = r#"set v = option host-name; switch (v) { case "a": filename "a"; break; default: filename "d"; }"#;
    check(variable, &["[boot]\nfile = \"d\"", "!\"a\""]);
    let numeric = r#"switch (extract-int(option host-name, 8)) { case 97: filename "a"; }"#;
    check(numeric, &["option.host-name starts-with \"a\""]);
    check(r#"switch (lease-time) { case 1: filename "a"; }"#, &[REPORTED]);
}

#[test]
fn request_list_forces_options() {
    let list =
        "option dhcp-parameter-request-list = concat(option dhcp-parameter-request-list, 1a);";
    let (mtu, always) =
        ("option interface-mtu 1480;", "interface-mtu = { send = \"always\", value = 1480 }");
    check(
        &format!("if exists dhcp-parameter-request-list {{ {list} }} {SUBNET} {{ {mtu} }}"),
        &[always, "!when", "Everything"],
    );
    check(
        &format!("{mtu} class \"c\" {{ match if exists user-class; {list} }}"),
        &["\ninterface-mtu = 1480", &format!("match = 'member \"c\"'\noptions = {{ {always} }}")],
    );
    check(
        &format!("{mtu} option dhcp-parameter-request-list 26;"),
        &[always, "also sends the other"],
    );
    check(&format!("{list} {SUBNET} {{ {} }}", list.replace("1a", "2a")), &["only the last"]);
}

#[test]
fn option_forced_in_one_branch_is_not_forced_in_the_other() {
    check(
        "option interface-mtu 1480; if exists user-class { } else { option dhcp-parameter-request-list 26; }",
        &[
            "match = \"not exists option.user-class\"\noptions = { interface-mtu = { send = \"always\"",
        ],
    );
}

#[test]
fn forced_option_of_a_host_is_not_copied_from_another_subnet() {
    check(
        &format!(
            r#"shared-network n {{ {SUBNET} {{ }} subnet 11.0.0.0 netmask 255.0.0.0 {{ option domain-name "b"; }} }}
               host h {{ {MAC} option dhcp-parameter-request-list = concat(option dhcp-parameter-request-list, 0f); }}"#
        ),
        &["!\"domain-name\"", "only on request"],
    );
}

#[test]
fn quirks_of_dhcpd_are_reported() {
    check(r#"filename = binary-to-ascii(10, 32, "", suffix(hardware, 4));"#, &["leading zero"]);
    let variable = "set url = option dhcp6.user-class; option dhcp6.bootfile-url = url;";
    check_pieces(dhcpd(None, variable, ["", ""]), &[r#"compute = "option6.user-class""#]);
    let reply = "option dhcp6.bootfile-url = option dhcp6.user-class;";
    check_pieces(dhcpd(None, reply, ["", ""]), &["reads the reply", "!compute ="]);
}

#[test]
fn option_125_can_have_a_space_of_its_own() {
    let spaces = r#"option space i; option i.url code 1 = text;
        option space o code width 4 length width 1; option o.i code 42623 = encapsulate i;
        option o.padding code 0 = string; option own code 125 = encapsulate o; option i.url "u";"#;
    check(
        &format!("{spaces} if exists user-class {{ option o.padding 01:01:01; }}"),
        &["[[when]]", r#"42623 = { url = "u" }"#, r#"0 = { 1 = "0x01" }"#, "!\n[options]", EXACT],
    );
    let branches =
        r#"option i.mode code 2 = text; if exists user-class { } else { option i.mode "m"; }"#;
    check(
        &format!("{spaces} {branches}"),
        &["match = \"not exists option.user-class\"", "!\n[options]"],
    );
    check(spaces, &[r#"42623 = { url = "u" }"#, "Now they do."]);
}

#[test]
fn logging_is_only_a_difference() {
    check(
        r#"set a = lease-time; set b = a; if static { log(info, b); } on commit { log(b); }"#,
        &["custom log messages", "No reply depends", EXACT],
    );
    check(r#"on commit { set a = "x"; execute("/bin/true", a); }"#, &[REPORTED]);
}

#[test]
fn variables_cannot_grow_without_bound() {
    for start in ["\"a\"", "option host-name"] {
        let doubling = "set v = concat(v, v);".repeat(100);
        check(&format!("set v = {start}; {doubling} filename = v;"), &[REPORTED]);
    }
}

#[test]
fn a_later_computed_host_name_replaces_a_constant_one() {
    let host = r#"host h { hardware ethernet 2:0:0:0:0:1; option host-name "first";
        if exists user-class { filename "a"; }
        option host-name = concat("pc-", binary-to-ascii(10, 8, "-", leased-address)); }"#;
    check(host, &["pc-", "!first"]);
}

#[test]
fn an_absent_sub_option_of_a_host_hides_the_outer_one() {
    let config = r#"option space z; option z.a code 1 = text; option z.b code 2 = text;
        option vendor.z code 9 = encapsulate z; option z.a "a"; option z.b "b";
        set item = option user-class;
        host h { hardware ethernet 2:0:0:0:0:1; option z.b = concat("x", item); }"#;
    check(config, &["\"00:00:00:09:03:01:01:61\""]);
}
