//! Tests of `lease limit`. tests/differential/cases.py has the same rules with real clients.

use super::{check, import};
use crate::fixture::{check_pieces, shown};
use crate::report::Weight;
use crate::v6::tests::dhcpd;

const SUBNET: &str = "subnet 10.0.0.0 netmask 255.0.0.0 { range 10.0.0.10 10.0.0.99; }";
const FIXED: &str = "host h { hardware ethernet 2:0:0:0:0:1; fixed-address 10.0.0.5; }";

/// Returns the limits in all classes, in their order.
fn limits(network: &str) -> Vec<&str> {
    let classes = network.split("[[class]]").skip(1).flat_map(str::lines);
    classes.filter(|line| line.starts_with("addresses")).collect()
}

fn check_exact(classes: &str, expected: &[&str]) {
    let import = import(&format!("{classes} {SUBNET}")).expect("the configuration is valid");
    assert_eq!(limits(&import.network), expected, "{}", shown(&import));
    assert_eq!(import.report.count(Weight::Missing), 0, "{}", import.report);
}

fn check_reported(classes: &str, reason: &str) {
    let import = import(&format!("{classes} {SUBNET}")).expect("the configuration is valid");
    assert_eq!(limits(&import.network), [""; 0], "{classes:.200}");
    check_pieces(Ok(import), &["NOT CARRIED OVER", "{ lease limit ", reason]);
}

fn subclasses(count: usize) -> String {
    (0..count).map(|number| format!("subclass \"c\" \"{number}\";")).collect()
}

#[test]
fn limit_of_a_class_without_subclasses_stays() {
    check_exact(r#"class "c" { match if exists user-class; lease limit 4; }"#, &["addresses = 4"]);
}

#[test]
fn limit_applies_to_each_subclass() {
    let class = |value, count| {
        format!("class \"c\" {{ match {value}; lease limit 4; }} {}", subclasses(count))
    };
    check_exact(&class("option agent.remote-id", 500), &["addresses_per_remote_id = 4"]);
    check_exact(&class("option agent.circuit-id", 500), &["addresses_per_circuit_id = 4"]);
    check_exact(&class("option user-class", 1), &["addresses = 4"]);
    check_exact(&class("option user-class", 3), &["addresses = 4"; 3]);
    check(
        &class("option user-class", 2),
        &["match = 'member \"c\" and option.user-class = \"1\"'\naddresses = 4"],
    );
    check_reported(&class("option user-class", 500), "separate limit for each subclass");
}

#[test]
fn subclass_can_have_its_own_limit() {
    let gold = r#"subclass "c" "gold" { lease limit 9; }"#;
    let both = ["addresses_per_remote_id = 9", "addresses_per_remote_id = 4"];
    for rule in ["match", "spawn with"] {
        let class = |limit| format!("class \"c\" {{ {rule} option agent.remote-id; {limit} }}");
        check_exact(&format!("{} {} {gold}", class("lease limit 4;"), subclasses(2)), &both);
        check_exact(&format!("{} {} {gold}", class(""), subclasses(2)), &both[..1]);
    }
}

#[test]
fn limit_per_line_needs_all_leases_of_the_line_in_the_class() {
    let class = |condition| {
        format!("class \"c\" {{ {condition} spawn with option agent.remote-id; lease limit 1; }}")
    };
    let limit = "addresses_per_remote_id = 1";
    check_exact(&class(""), &[limit]);
    check_exact(&class("match if substring(option agent.remote-id, 0, 1) = 02;"), &[limit]);
    check_reported(&class("match if exists agent.circuit-id;"), "clients outside the class");
    check_reported(&format!("{} {FIXED}", class("")), "hosts with a fixed address");
    let routers = class("match if option vendor-class-identifier = \"router\";");
    check_reported(&routers, "clients outside the class");
    let pool = "pool { range 10.0.0.9; allow members of \"c\"; }";
    check(&format!("{routers} subnet 10.0.0.0 netmask 255.0.0.0 {{ {pool} }}"), &[limit]);
}

#[test]
fn limit_per_circuit_id_is_listed_as_a_difference() {
    check(
        r#"class "c" { spawn with option agent.circuit-id; lease limit 2; }"#,
        &["addresses_per_circuit_id = 2", "separately for each", "!NOT CARRIED OVER"],
    );
}

#[test]
fn limit_with_a_computed_key_is_reported() {
    for value in [
        "substring(option agent.circuit-id, 0, 5)",
        "substring(option agent.remote-id, 2, 255)",
        "suffix(option agent.remote-id, 6)",
        "lcase(option agent.remote-id)",
        "concat(option agent.remote-id, option agent.circuit-id)",
        "pick-first-value(option agent.remote-id, hardware)",
        "option agent.subscriber-id",
    ] {
        let class = format!("class \"c\" {{ spawn with {value}; lease limit 1; }}");
        check_reported(&class, "`spawn with`");
    }
}

#[test]
fn empty_value_spawns_no_subclass() {
    check(
        r#"class "c" { spawn with substring(option agent.circuit-id, 4, 2); }"#,
        &[r#"exists relay.circuit-id and relay.circuit-id[4..6] != """#, "!NOT CARRIED OVER"],
    );
    check(r#"class "c" { spawn with reverse(1, option host-name); }"#, &["NOT CARRIED OVER"]);
}

#[test]
fn fixed_addresses_do_not_count() {
    let config = format!("class \"c\" {{ match if exists user-class; lease limit 4; }} {FIXED}");
    check_exact(&config, &["addresses = 4"]);
    check(
        &format!("{config} {SUBNET}"),
        &[
            "match = 'member \"c\" and not member \"fixed-address\"'\naddresses = 4",
            r#""classes":["fixed-address"]"#,
        ],
    );
}

#[test]
fn limits_of_overlapping_classes_are_reported() {
    let classes = |one: &str, other: &str| {
        format!(
            "class \"a\" {{ match if {one}; lease limit 1; }}
             class \"b\" {{ match if {other}; lease limit 2; }}"
        )
    };
    let prefix = "substring(option user-class, 0, 2) = \"ab\"";
    for other in ["exists host-name", "option user-class = \"abc\"", "option user-class ~~ \"^A\""]
    {
        check_reported(&classes(prefix, other), "another class with a limit");
    }
    for other in [
        "option user-class = \"acb\" or option user-class = \"xyz\"",
        "not exists user-class",
        &format!("exists host-name and not ({prefix})"),
    ] {
        check_exact(&classes(prefix, other), &["addresses = 1", "addresses = 2"]);
    }
}

#[test]
fn dhcpv6_limits_are_reported() {
    let class =
        "class \"c\" { match option dhcp6.client-id; } subclass \"c\" 0:1 { lease limit 2; }";
    check_pieces(dhcpd(None, class, ["", ""]), &["`addresses_per_line`", "!addresses6 ="]);
}
