//! Tests of class expressions. The expected results are those of Kea 2.2.

use super::{check, check_test};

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
fn hexstring_matches_only_the_text_that_kea_writes() {
    let oui = "substring(pkt4.mac, 0, 3)";
    for test in [
        format!("hexstring({oui}, ':') == '00:16:3e'"),
        format!("hexstring({oui}, '') == '00163e'"),
        format!("hexstring({oui}, '0') == '0001603e'"),
        format!("hexstring({oui}, ', ') == '00, 16, 3e'"),
        format!("ucase(hexstring({oui}, 'x')) == '00X16X3E'"),
        format!("lcase(ucase(hexstring({oui}, '-'))) == '00-16-3e'"),
    ] {
        check_test(&test, "chaddr[0..3] = 00:16:3e");
    }
    for text in ["00:16:3E", "00-16-3e", "00163e", "0:16:3e", "0016:3e", "00:16:3e:", "00:16:3g"] {
        check_false(&format!("hexstring({oui}, ':') == '{text}'"));
    }
    check_false(&format!("hexstring({oui}, '') == '0x00163e'"));
    check_false(&format!("hexstring({oui}, '') == '0163e'"));
    check_false(&format!("ucase(hexstring({oui}, ':')) == '00:16:3e'"));
    check_test(
        "hexstring(relay4[1].hex, ':') == ''",
        "not exists relay.circuit-id or relay.circuit-id = \"\"",
    );
}

#[test]
fn header_numbers_have_four_octets() {
    check_test("pkt4.htype == 0x00000001", "htype = 1");
    check_test("substring(pkt4.msgtype, 3, 1) == 0x03", "message-type = 3");
    check_test("substring(pkt4.hlen, 2, all) == 0x0006", "hlen = 6");
    check_test("substring(substring(pkt4.hlen, 1, 9), 2, 1) == 0x06", "hlen = 6");
    check_test("hexstring(pkt4.htype, '') == '00000001'", "htype = 1");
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
        "hexstring(pkt4.htype, '') == '01'",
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
