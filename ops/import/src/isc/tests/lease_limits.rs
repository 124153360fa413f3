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
    let limits = classes.filter(|line| line.starts_with("addresses") || line.starts_with("limit"));
    limits.map(|line| line.trim_start_matches("limit = ")).collect()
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

const FOUR: &str = r#"{ addresses = 4, per = "c" }"#;
const NINE: &str = r#"{ addresses = 9, per = "c" }"#;

#[test]
fn limit_applies_to_each_subclass() {
    for count in [1, 500, 1500] {
        let class = r#"class "c" { match option user-class; lease limit 4; }"#;
        check_exact(&format!("{class} {} {FIXED}", subclasses(count)), &[FOUR]);
    }
}

#[test]
fn subclass_can_have_its_own_limit() {
    let gold = r#"subclass "c" "gold" { lease limit 9; }"#;
    for (rule, count) in [("match", 2), ("match", 1500), ("spawn with", 2), ("spawn with", 1500)] {
        let class = |limit| {
            format!(
                "class \"c\" {{ {rule} option agent.remote-id; {limit} }} {} {gold}",
                subclasses(count)
            )
        };
        check_exact(&class("lease limit 4;"), &[NINE, FOUR]);
        check_exact(&class(""), &[NINE]);
        let others = if count == 2 {
            "relay.remote-id != \"gold\""
        } else {
            "not member \"c-with-limit-9\""
        };
        check(&class("lease limit 4;"), &[&format!("member \"c\" and {others}'\nlimit = {FOUR}")]);
    }
}

#[test]
fn value_of_spawn_with_becomes_the_key() {
    for (value, key) in [
        ("substring(option agent.circuit-id, 0, 5)", "relay.circuit-id[0..5]"),
        ("suffix(option agent.remote-id, 6)", "relay.remote-id[-6..]"),
        ("lcase(option agent.remote-id)", "lower(relay.remote-id)"),
        ("pick(option agent.remote-id, hardware)", "first(relay.remote-id, htype + chaddr)"),
    ] {
        let class = format!(
            "class \"c\" {{ match if exists user-class; spawn with {value}; lease limit 4; }}"
        );
        check(&class, &[&format!("value = \"{key}\""), FOUR, "Everything was carried over."]);
    }
}

#[test]
fn limit_without_room_for_its_key_is_reported() {
    let class = |n| {
        format!(
            "class \"c{n}\" {{ match if option user-class = \"{n}\"; lease limit 1;
             spawn with substring(option agent.circuit-id, {n}, 1); }}"
        )
    };
    check(
        &String::from_iter((0..9).map(class)),
        &["only 8 keys", "class \"c8\" { lease limit 1; }"],
    );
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
    let port = |number| format!("suffix(option agent.circuit-id, 2) = \"0{number}\"");
    check_exact(&classes(&port(1), &port(2)), &["addresses = 1", "addresses = 2"]);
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
    check_pieces(dhcpd(None, class, ["", ""]), &["does not enforce", "!addresses6 ="]);
}
