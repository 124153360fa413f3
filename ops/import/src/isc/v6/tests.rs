//! tests/differential compares these rules with the replies of dhcpd 4.4.3.

use crate::v6::tests::{self, dhcpd};

const LINKS: &str = "subnet6 fd00:1::/64 { pool6 { range6 fd00:1::/120; allow known-clients; } }
    subnet6 fd00:2::/64 { }";
const MAC: &str = "hardware ethernet 2:0:0:0:0:1;";

fn check(config: &str, pieces: &[&str]) {
    tests::check(dhcpd(None, config, ["", ""]), pieces);
}

#[test]
fn spaces_separate_abbreviated_addresses_in_a_record() {
    let config = "option dhcp6.route code 242 = { unsigned integer 8, ip6-address, ip6-address };
        option dhcp6.route 1 :: 2::;";
    check(config, &[&format!("0x01{}0002{}\"", "00".repeat(16), "00".repeat(14))]);
}

#[test]
fn conditions_keep_the_precedence_of_their_scope() {
    let branch = "if exists dhcp6.user-class { default-lease-time 800; }";
    let imported = r#"lease = { preferred = "8m20s", valid = "13m20s" }"#;
    check(branch, &["[[when6]]", imported, "![[class]]"]);
    check(&format!("subnet6 fd00::/64 {{ pool6 {{ range6 fd00::/120; {branch} }} }}"), &[imported]);
    check(&format!("{branch} default-lease-time 900;"), &["!13m20s"]);
    let dropped = "conditional settings (lease time) for ";
    check(&branch.repeat(65), &["too many conditional settings", dropped]);
    check("if exists user-class { default-lease-time 800; }", &["this field for DHCPv6"]);
    check("if known { default-lease-time 800; }", &["!13m20s"]);
}

#[test]
fn a_class_has_the_settings_of_its_group_and_hides_no_others() {
    let class = r#"group { default-lease-time 800; class "c" { } }"#;
    check(&format!("preferred-lifetime 300; {class}"), &[r#"lease6 = { valid = "13m20s" }"#]);
    check(&format!("{class} subnet6 fd00::/64 {{ preferred-lifetime 300; }}"), &["5/8"]);
    let config = r#"option space v; option v.a code 1 = text; option v.b code 2 = text;
        option vsio.v code 9 = encapsulate v; option v.a "a"; class "c" { option v.b "b"; }"#;
    check(config, &[r#"{ 9 = { 2 = "0x62" } }"#]);
}

#[test]
fn rapid_commit_is_global_and_unknown_links_stay_unanswered() {
    let options = "option dhcp6.rapid-commit; option dhcp6.name-servers fd00::53;";
    check(options, &["\nrapid_commit = true", "!answer_unknown_links"]);
    check(&format!("subnet6 fd00::/64 {{ {options} }}"), &["!{ rapid_commit", "had no effect"]);
}

#[test]
fn a_client_has_a_host_for_each_link_and_is_known_on_all() {
    let [a, b] = [1, 2].map(|n| format!("host h{n} {{ {MAC} fixed-address6 fd00:{n}::f00; }}"));
    check(&format!("{LINKS} {a}"), &["!\"subnet\"", "!elsewhere"]);
    let hosts = [r#""subnet":"fd00:1::/64""#, r#""subnet":"fd00:2::/64""#, "h1-elsewhere"];
    check(&format!("{LINKS} {a} {b}"), &hosts);
}

#[test]
fn a_host_from_omapi_keeps_its_duid_and_address() {
    let stored =
        "host h { dynamic; uid 00:03:00:01:02; fixed-address 253.0.0.2,0.0.0.0,0.0.0.0,0.0.0.7; }";
    let host = r#""address":["fd00:2::7"],"duid":["00:03:00:01:02"]"#;
    tests::check(dhcpd(None, LINKS, [stored, ""]), &[host]);
}

#[test]
fn differences_between_scopes_are_reported() {
    let config = "option dhcp-renewal-time 400; shared-network n {
        subnet6 fd00:1::/64 { range6 fd00:1::/120; preferred-lifetime 300; }
        subnet6 fd00:2::/64 { range6 fd00:2::/120; prefix6 fd01:: fd01:0:ff:: /48;
          pool6 { range6 fd00:2::100/120; default-lease-time 900; } } }";
    check(
        config,
        &[
            "if this matters.\n  6:2:",
            "raise `preferred`.\n  6:2:",
            "its own subnet.\n  6:3:",
            "[[prefix_pool]].\n  6:4:",
        ],
    );
}

#[test]
fn prefixes_that_a_reservation_cannot_hold_are_listed() {
    let host = r#"host h { host-identifier v6relopt 1 dhcp6.interface-id "a";
        fixed-prefix6 fd01::/56; fixed-prefix6 fd02::/56; }"#;
    check(&format!("{LINKS} {host}"), &["host h: fd02::/56"]);
}

#[test]
fn a_host_with_only_an_ipv4_address_is_known_but_has_no_settings() {
    let config = format!(
        "{LINKS} group {{ option dhcp6.name-servers fd00::53; host old {{ {MAC}
         fixed-address 10.0.0.1; fixed-prefix6 fd01::/56; default-lease-time 800; }} }}"
    );
    check(&config, &[r#""name":"old""#, "!fd00::53", "!fd01::", "!13m20s", "only an IPv4"]);
    let both = format!("{config} host new {{ {MAC} fixed-prefix6 fd02::/56; }}");
    check(&both, &[r#"!"name":"old""#, r#"["fd02::/56"]"#, "!could not be imported"]);
}

#[test]
fn the_duid_of_a_lease_file_without_leases_does_not_take_precedence() {
    let idle = r#"server-duid "\000\003\000\001\004";"#;
    tests::check(dhcpd(Some(""), LINKS, [idle, ""]), &["!server_duid", "DUID was not found"]);
    let served = include_str!("../../../samples/dhcpd6/dhcpd6.leases");
    let former = "former_server_duids = [\"00:03:00:01:04\"]";
    tests::check(dhcpd(None, LINKS, [idle, served]), &[former]);
    tests::check(dhcpd(None, LINKS, [idle, ""]), &["server_duid = \"00:03:00:01:04\""]);
}
