//! Tests of conditions. The expected results are those of dhcpd 4.4.3.

use super::check_condition;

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
            "relay.remote-id starts-with 0x01 or (not exists relay.remote-id and htype = 1)",
        ),
        ("extract-int(suffix(option agent.circuit-id, 4), 16) = 20", ""),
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
