//! Tests of class expressions. The expected results are those of Kea 2.2.

use super::{check, check_test};
use proptest::prelude::*;

#[test]
fn long_concatenation_does_not_overflow_the_stack() {
    let chain = |len| format!("option[12].hex == {}'a'", "'a' + ".repeat(len));
    check_test(&chain(999), &format!("option.host-name = \"{}\"", "a".repeat(1000)));
    check_test(&chain(200_000), "");
}

#[test]
fn long_or_deep_conditions_are_reported() {
    for link in ["option[12].exists and ", "option[12].exists or ", "not ", "(", "lcase("] {
        check_test(&format!("{}option[12].exists", link.repeat(20_000)), "");
    }
}

/// Checks a test that is false for every client. A class without `match` would look like one that
/// was reported, so the test gets an alternative.
fn check_false(test: &str) {
    check_test(&format!("{test} or option[12].exists"), "exists option.host-name");
}

#[test]
fn functions_are_translated() {
    for (test, expected) in [
        (
            "hexstring(substring(pkt4.mac, 0, 3), ':') == '00:16:3E'",
            r#"hex(chaddr[0..3], ":") = "00:16:3E""#,
        ),
        ("ucase(hexstring(pkt4.mac, 'x')) == '0AX0B'", r#"upper(hex(chaddr, "x")) = "0AX0B""#),
        (
            "hexstring(relay4[1].hex, ':') == ''",
            r#"not exists relay.circuit-id or relay.circuit-id = """#,
        ),
        (
            "substring(hexstring(relay4[2].hex, ''), 0, 3) == '02c'",
            r#"hex(relay.remote-id[0..3], "")[0..3] = "02c""#,
        ),
        ("substring(relay4[1].hex, -2, all) == 'ab'", r#"relay.circuit-id ends-with "ab""#),
        ("substring(relay4[1].hex, -1, -2) == 'ab'", r#"relay.circuit-id[-3..-1] = "ab""#),
        ("relay4[1].hex == pkt4.mac", r#"first(relay.circuit-id, "") = chaddr"#),
        ("(pkt4.mac + 'a') == 0xa61", r#"chaddr + "a" = 0x0a61"#),
        (
            "ifelse(option[12].exists, 'a', relay4[1].hex) == 'b'",
            r#"not exists option.host-name and relay.circuit-id = "b""#,
        ),
        ("addrtotext(pkt4.giaddr) == '10.0.0.1'", r#"digits(giaddr, 10, 8, ".") = "10.0.0.1""#),
        (
            "uint8totext(substring(relay4[1].hex, 5, 1)) == '7'",
            r#"digits(relay.circuit-id[5..6], 10, 8, "") = "7""#,
        ),
    ] {
        check_test(test, expected);
    }
    check_false("ucase(hexstring(pkt4.mac, ':')) == '00:16:3e'");
    let class = serde_json::json!({"name": "c", "test": "uint16totext(relay4[1].hex) == '7'"});
    check(
        &serde_json::json!({"Dhcp4": {"client-classes": [class]}}).to_string(),
        &["always send this length"],
    );
}

#[test]
fn long_lists_of_alternatives_are_one_comparison() {
    for (value, shown) in [
        ("relay4[1].hex", "relay.circuit-id"),
        ("lcase(hexstring(pkt4.mac, ''))", r#"lower(hex(chaddr, ""))"#),
    ] {
        let tests = Vec::from_iter((0..300).map(|number| format!("{value} == '{number}'")));
        let constants = Vec::from_iter((0..300).map(|number| format!("\"{number}\"")));
        check_test(&tests.join(" or "), &format!("{shown} in [{}]", constants.join(", ")));
    }
}

#[test]
fn only_patterns_of_plain_text_are_translated() {
    check_test(r"match('^a\.b$', relay4[1].hex)", r#"relay.circuit-id = "a.b""#);
    check_test(
        "match('.*a', relay4[1].hex)",
        r#"relay.circuit-id ends-with "a" and not relay.circuit-id contains 0x0a and not relay.circuit-id contains 0x0d"#,
    );
    for pattern in ["a.b", "[0-9]", "(a|b)c", r"a\|b", r"\d", "a.*b", "a$b"] {
        check_test(&format!("match('{pattern}', relay4[1].hex)"), "");
    }
}

fn values() -> impl Strategy<Value = String> {
    let leaves = [
        "pkt4.mac",
        "pkt4.msgtype",
        "pkt4.hlen",
        "pkt4.transid",
        "pkt4.giaddr",
        "relay4[1].hex",
        "option[12].text",
        "''",
        "'ab'",
        "7",
        "0x01",
    ];
    prop::sample::select(leaves.to_vec()).prop_map(str::to_owned).prop_recursive(
        4,
        16,
        3,
        |inner| {
            (0..7u8, [inner.clone(), inner.clone(), inner], -5..5, -5..5).prop_map(
                |(kind, [a, b, c], start, len)| match kind {
                    0 => format!("concat({a}, {b})"),
                    1 => format!("ifelse({a} == {b}, {c}, {a})"),
                    2 => format!("hexstring({a}, ':')"),
                    3 => format!("ucase({a})"),
                    4 => format!("uint16totext({a})"),
                    _ => format!("substring({a}, {start}, {len})"),
                },
            )
        },
    )
}

proptest! {
    #[test]
    fn every_expression_gives_a_valid_configuration(left in values(), right in values()) {
        let hooks = serde_json::json!([
            {"library": "libdhcp_flex_id.so", "parameters": {"identifier-expression": left}},
            {"library": "libdhcp_flex_option.so", "parameters": {"options": [{"code": 67, "add": right}]}},
        ]);
        let class = serde_json::json!({"name": "c", "test": format!("{left} == {right}")});
        check(&serde_json::json!({"Dhcp4": {"client-classes": [class], "hooks-libraries": hooks}}).to_string(), &[]);
    }
}

#[test]
fn header_numbers_have_four_octets() {
    check_test("pkt4.htype == 0x00000001", "htype = 1");
    check_test("substring(pkt4.msgtype, 3, 1) == 0x03", "message-type[0..1] = 0x03");
    check_test("substring(pkt4.hlen, 2, all) == 0x0006", "hlen = 6");
    check_test("substring(substring(pkt4.hlen, 1, 9), 2, 1) == 0x06", "hlen = 6");
    check_test(
        "hexstring(pkt4.htype, '') == '00000001'",
        r#"hex(0x000000 + htype, "") = "00000001""#,
    );
    check_test("substring(pkt4.htype, 0, 3) == 0x000000 and pkt4.hlen == 6", "hlen = 6");
    check_test("pkt4.transid == 7", "xid = 7");
    for test in [
        "pkt4.htype == 0x01",
        "pkt4.htype == 257",
        "pkt4.hlen == 0x0006",
        "pkt4.msgtype == ''",
        "pkt4.transid == 0x07",
        "substring(pkt4.htype, 0, 1) == 0x01",
        "substring(pkt4.htype, 4, 1) == 0x01",
    ] {
        check_false(test);
    }
}

#[test]
fn text_of_an_option_that_is_no_string_is_reported() {
    for option in ["option[77]", "option[61]", "option[209]", "relay4[1]", "vendor[9].option[1]"] {
        check_test(&format!("{option}.text == 'x'"), "");
    }
    let class = |family: &str, code: u16, kind: &str| {
        serde_json::json!({family: {
            "option-def": [{"name": "own", "code": code, "type": kind}],
            "client-classes": [{"name": "c", "test": format!("option[{code}].text == '5'")}],
        }})
        .to_string()
    };
    check(&class("Dhcp4", 200, "string"), &["option.own = \"5\"", "!NOT CARRIED OVER"]);
    check(&class("Dhcp6", 1000, "string"), &["option6.1000 = \"5\"", "!`.text`"]);
    for (family, code, kind) in
        [("Dhcp4", 200, "uint16"), ("Dhcp4", 224, "string"), ("Dhcp6", 1000, "binary")]
    {
        check(&class(family, code, kind), &["NOT CARRIED OVER", "`.text`"]);
    }
}

#[test]
fn sub_options_that_kea_has_not_decoded_are_reported() {
    for option in ["option[43]", "option[63]", "option[124]", "option[125]", "vendor[0]"] {
        check_test(&format!("{option}.option[1].exists"), "");
    }
    check_test("vendor[0].exists", "exists option.125");
    check_test("option[82].option[1].exists", "exists relay.circuit-id");
    check_test("member('KNOWN') and option[43].option[1].exists", "known and exists option.43.1");
    let config = serde_json::json!({"Dhcp4": {
        "option-def": [{"name": "box", "code": 200, "type": "empty", "encapsulate": "box"}],
        "client-classes": [{"name": "c", "test": "option[200].option[1].hex == 'a'"}],
    }});
    check(&config.to_string(), &["option.200.1 = \"a\"", "!NOT CARRIED OVER"]);
}
