//! Tests of `ddns-hostname` and `ddns-domainname`.

use crate::fixture::check_pieces;
use crate::v6::tests::dhcpd;

const DDNS: &str = "ddns-update-style standard; zone a.example. { primary 192.0.2.53; }";
const FROM_ADDRESS: &str = r#"concat("IP-", binary-to-ascii(10, 8, "-", leased-address))"#;
const REPORTED: &str = "NOT CARRIED OVER";
const EXACT: &str = "!NOT CARRIED OVER";

fn check(statements: &str, pieces: &[&str]) {
    super::check(&format!("{statements} {DDNS}"), pieces);
}

fn subnet(body: &str) -> String {
    format!("subnet 10.0.0.0 netmask 255.0.0.0 {{ {body} }}")
}

#[test]
fn expression_decides_the_name() {
    let statement = format!("ddns-hostname = pick(option agent.circuit-id, {FROM_ADDRESS});");
    let name = r#"compute = 'first(relay.circuit-id, "IP-" + digits(address, 10, 8, "-"))'"#;
    check(&statement, &[name, EXACT, "update DNS itself"]);
    check(&format!("ignore client-updates; {statement}"), &[name, "!update DNS itself"]);
    // Without DNS updates, the name is not used.
    super::check(&statement, &["!compute", EXACT]);
}

#[test]
fn name_that_cannot_be_computed_is_reported() {
    for statement in [
        r#"ddns-hostname = binary-to-ascii(10, 8, ".", leased-address);"#,
        r#"class "c" { ddns-hostname = option host-name; }"#,
        "ddns-hostname = config-option domain-name;",
    ] {
        check(statement, &[REPORTED, "dhcpd.conf:1: ddns-hostname = ", "!compute ="]);
    }
}

#[test]
fn name_of_a_host_declaration_is_filled_in() {
    check(
        "ddns-hostname = pick(host-decl-name, option host-name);
         host www { hardware ethernet 2:0:0:0:0:1; }",
        &["compute = \"option.host-name\"", "\"hostname\":\"www\"", EXACT],
    );
}

#[test]
fn host_name_that_would_change_is_reported() {
    let host = |body| format!("host h {{ hardware ethernet 2:0:0:0:0:1; {body} }}");
    check(&host("ddns-hostname \"www\";"), &["\"hostname\":\"www\"", EXACT]);
    check(&host("ddns-hostname \"www.lab\";"), &[REPORTED, "fully qualified"]);
    check(&host("ddns-hostname \"www\"; option host-name \"pc\";"), &[REPORTED]);
}

#[test]
fn host_whose_records_would_differ_is_reported() {
    let host = |body| format!("host h {{ hardware ethernet 2:0:0:0:0:1; {body} }}");
    let reserved_name = "registers the reserved `hostname`";
    check(&host("option host-name \"pc\";"), &[reserved_name]);
    check(&format!("use-host-decl-names on; {}", host("")), &[reserved_name]);
    check(&host("option host-name \"pc\"; ddns-hostname \"pc\";"), &[&format!("!{reserved_name}")]);
    super::check(&host("option host-name \"pc\";"), &[&format!("!{reserved_name}")]);

    let fixed = format!("{} {}", subnet(""), host("fixed-address 10.0.0.9;"));
    check(&fixed, &["Without `update-static-leases on`"]);
    check(&format!("update-static-leases on; {fixed}"), &["!Without `update-static-leases on`"]);
}

#[test]
fn domain_name_option_is_the_default_suffix() {
    let option = "option domain-name \"a.example\";";
    let suffix = "name_suffix = \"a.example\"";
    let no_suffix = &format!("!{suffix}");
    check(&format!("{option} {}", subnet("")), &[suffix, EXACT]);
    check(&subnet(option), &[suffix, EXACT]);
    check(&format!("ddns-domainname \"b.example\"; {}", subnet(option)), &[no_suffix, EXACT]);
    super::check(&subnet(option), &[no_suffix]);
    for body in [
        format!("pool {{ range 10.0.0.9; {option} }}"),
        format!("if exists user-class {{ {option} }}"),
        format!("class \"c\" {{ {option} }}"),
        "option domain-name \"a.example b.example\";".to_owned(),
    ] {
        check(&subnet(&body), &[REPORTED, "Without `ddns-domainname`", "!name_suffix ="]);
    }
}

#[test]
fn client_without_its_own_updates_cannot_choose_its_domain() {
    check("ignore client-updates;", &["client_domain = false"]);
}

#[test]
fn dhcpv6_has_its_own_names() {
    let name = format!(
        "{DDNS} ddns-hostname = pick(option fqdn.hostname, option host-name, {FROM_ADDRESS});"
    );
    check_pieces(dhcpd(None, &name, ["", ""]), &[REPORTED, "!compute ="]);
    let own = format!("{DDNS} ddns-hostname = pick(option fqdn.hostname, option host-name);");
    check_pieces(dhcpd(None, &own, ["", ""]), &["compute = \"fqdn.hostname\""]);
    check_pieces(dhcpd(Some(&name), DDNS, ["", ""]), &["name = \"client\""]);
    let domain = format!("{DDNS} option domain-name \"a.example\"; subnet6 fd00::/64 {{ }}");
    check_pieces(dhcpd(None, &domain, ["", ""]), &["Without `ddns-domainname`"]);
}
