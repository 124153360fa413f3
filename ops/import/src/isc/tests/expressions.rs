//! Tests of conditions. The expected results are those of dhcpd 4.4.3.

use super::{check, check_condition};
use crate::fixture::check_pieces;
use crate::v6::tests::dhcpd;

/// Checks a condition that is false for every client. A class without `match` would look like one
/// that was reported, so the condition gets an alternative.
fn check_false(definitions: &str, condition: &str) {
    let condition = format!("({condition}) or exists host-name");
    check_condition(definitions, &condition, "exists option.host-name");
}

#[test]
fn extract_int_reads_only_the_leading_octets() {
    for (condition, expected) in [
        ("extract-int(option agent.circuit-id, 8) = 4", "relay.circuit-id starts-with 0x04"),
        ("extract-int(option agent.circuit-id, 32) = 4", "relay.circuit-id starts-with 0x00000004"),
        (
            "extract-int(substring(option agent.circuit-id, 2, 4), 16) != 20",
            "relay.circuit-id[2..4] != 0x0014",
        ),
        (
            "extract-int(suffix(option agent.circuit-id, 2), 16) = 3",
            "relay.circuit-id ends-with 0x0003",
        ),
        ("extract-int(hardware, 8) = 6", "htype = 6"),
        ("extract-int(substring(hardware, 1, 6), 16) = 22", "chaddr[0..2] = 00:16"),
        ("extract-int(packet(24, 4), 8) = 10", "giaddr[0..1] = 0x0a"),
        (
            "extract-int(pick(option agent.remote-id, hardware), 8) = 1",
            "first(relay.remote-id, htype + chaddr)[0..1] = 0x01",
        ),
        (
            "extract-int(suffix(option agent.circuit-id, 4), 16) = 20",
            "relay.circuit-id[-4..][0..2] = 0x0014",
        ),
        ("extract-int(option agent.circuit-id, 32) = 3232235521", ""),
        ("extract-int(option agent.circuit-id, 24) = 1", ""),
    ] {
        check_condition("", condition, expected);
    }
    check_false("", "extract-int(option agent.circuit-id, 8) = 260");
    check_false("", "extract-int(option agent.circuit-id, 16) = 65540");
    check_false("", "substring(hardware, 0, 4) = 01");
}

#[test]
fn long_or_deep_conditions_are_reported() {
    for link in ["not ", "(", "lcase(", "concat(\"a\", "] {
        check_condition("", &format!("{}exists host-name", link.repeat(20_000)), "");
    }
    let choice = |start| format!("substring(option host-name, {start}, 1), ");
    let choices: String = (0..20_000).map(choice).collect();
    check_condition("", &format!("pick(option user-class, {choices} hardware) = \"a\""), "");
}

const SPACE: &str = "option space s; option s.one code 1 = text;";

#[test]
fn built_in_spaces_are_found_in_their_own_options() {
    for (definition, field) in [
        ("option vendor-class.x code 9 = string;", "option.124.9"),
        ("option vendor-class.x code 4491 = string;", "option.124.4491"),
        ("option vendor.x code 9 = string;", "option.125.9"),
        ("option nwip.x code 20 = string;", "option.63.20"),
    ] {
        let name = definition.split(' ').nth(1).unwrap_or_default();
        check_condition(definition, &format!("exists {name}"), &format!("exists {field}"));
    }
    check_condition("option isc.x code 9 = text;", "exists isc.x", "");
    let redefined = "option vendor.x code 9 = string; option raw code 125 = string;";
    check_condition(redefined, "exists vendor.x", "");
}

#[test]
fn space_that_no_option_encapsulates_is_never_present() {
    for usage in ["", "vendor-option-space s;", "site-option-space \"s\";"] {
        let definitions = format!("{SPACE} {usage}");
        check_false(&definitions, "exists s.one");
        check_false(&definitions, "substring(option s.one, 0, 1) = \"a\"");
        check_false(&definitions, "not (option s.one != \"a\")");
    }
    let branch = "vendor-option-space s; parse-vendor-option; if exists s.one { filename \"a\"; }";
    check(&format!("{SPACE} {branch}"), &["exists option.43.1"]);
}

#[test]
fn encapsulation_applies_to_earlier_conditions() {
    for (carrier, field) in [
        ("option c code 43 = encapsulate s;", "option.43.1"),
        ("option c code 200 = encapsulate s;", "option.200.1"),
        ("option vendor.c code 9 = encapsulate s;", "option.125.9.1"),
    ] {
        check(
            &format!("{SPACE} class \"c\" {{ match if exists s.one; }} {carrier}"),
            &[&format!("\"exists {field}\""), "!NOT CARRIED OVER"],
        );
    }
}

#[test]
fn space_with_an_unsupported_encoding_is_reported() {
    let wide = "option space s code width 2 length width 2; option s.one code 1 = text;";
    for definitions in [
        format!("{wide} option c code 43 = encapsulate s;"),
        format!("{wide} option vendor.c code 9 = encapsulate s;"),
        format!("{SPACE} option c code 125 = encapsulate s;"),
        format!("{SPACE} option c code 43 = encapsulate s; option d code 200 = encapsulate s;"),
    ] {
        check_condition(&definitions, "exists s.one", "");
    }
    let class = "class \"c\" { match if option s.one = \"a\"; }";
    for definitions in [
        format!("{SPACE} option vsio.c code 9 = encapsulate s;"),
        format!("{wide} option vendor.c code 9 = encapsulate s;"),
    ] {
        let import = dhcpd(None, &format!("{definitions} {class}"), ["", ""]);
        check_pieces(import, &["do not support `option s.one`", "!vendor-opts"]);
    }
}

#[test]
fn values_that_dhcpd_sent_differently_are_reported() {
    for space in ["vendor-class", "nwip", "isc"] {
        check(
            &format!("option {space}.x code 20 = string; option {space}.x 01:01:61;"),
            &["NOT CARRIED OVER", "built-in option space", "!never sent"],
        );
    }
    let wide = "option space s code width 2 length width 2; option s.one code 1 = text;";
    check(
        &format!("{wide} option vendor.c code 9 = encapsulate s; option s.one \"a\";"),
        &["NOT CARRIED OVER", "`code width`"],
    );
}

#[test]
fn patterns_stop_at_a_nul_octet() {
    for (condition, expected) in [
        (
            r#"option agent.remote-id ~= "^ab$""#,
            r#"relay.remote-id = "ab" or relay.remote-id starts-with 0x616200"#,
        ),
        (
            r#"option user-class ~= "ab$""#,
            r#"option.user-class ends-with "ab" or option.user-class contains 0x616200"#,
        ),
        (r#"option agent.remote-id ~= "^ab\000cd""#, r#"relay.remote-id starts-with "ab""#),
        (r#"option host-name ~= "^ab$""#, r#"option.host-name = "ab""#),
        (
            r#"not (substring(option host-name, 5, 1) ~= "a")"#,
            r#"exists option.host-name and option.host-name[5..6] != "" and not option.host-name[5..6] contains "a""#,
        ),
        // Here the option is the pattern.
        (r#""ab" ~= option host-name"#, ""),
    ] {
        check_condition("", condition, expected);
    }
    let reported = ["NOT CARRIED OVER", "first NUL octet", r#"relay.circuit-id contains "Gi""#];
    check(r#"class "c" { match if option agent.circuit-id ~= "Gi"; }"#, &reported);
    check(r#"if option agent.circuit-id ~= "Gi" { filename "a"; }"#, &reported);
}

#[test]
fn computed_values_are_compared_as_they_are_written() {
    for (condition, expected) in [
        (
            r#"binary-to-ascii(10, 16, "", substring(option agent.circuit-id, 4, 2)) = "3""#,
            r#"digits(relay.circuit-id[4..6], 10, 16, "") = "3""#,
        ),
        ("substring(hardware, 1, 6) = option agent.remote-id", "chaddr[0..6] = relay.remote-id"),
        (r#"concat(option host-name, "x") ~= "^a""#, r#"option.host-name + "x" starts-with "a""#),
        ("packet(3, 1) = 02", "hops = 2"),
        ("packet(28, 16) = 02", ""),
        ("option host-name = unassigned", ""),
    ] {
        check_condition("", condition, expected);
    }
    check_false("", r#"concat("a", "b") = "ba""#);
}

#[test]
fn two_missing_values_are_equal() {
    check_condition(
        "",
        "option host-name = option user-class",
        "option.host-name = option.user-class or (not exists option.host-name and not exists \
         option.user-class)",
    );
}
