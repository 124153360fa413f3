//! Notations of options, sub-options and class tags.

use super::{check, server};

fn with_options(family: u8, options: &str, pieces: &[&str]) {
    check(&server(family, &format!(r#""option-data": [{options}]"#)), pieces);
}

#[test]
fn predefined_notations_are_encoded() {
    for (family, name, data, expected) in [
        (
            4,
            "classless-static-route",
            "10.0.0.0/8-192.0.2.2, 0.0.0.0/0 - 192.0.2.1",
            r#"["10.0.0.0/8 192.0.2.2", "0.0.0.0/0 192.0.2.1"]"#,
        ),
        (
            4,
            "v4-dnr",
            r"1, a.test., 192.0.2.1, alpn=dot\\,doq | 2, b.test.",
            r#"alpn=dot,doq", "2 b.test"]"#,
        ),
        (4, "v4-portparams", "6, 52/8", "\"6 52/8\""),
        (4, "v4-sztp-redirect", "https://a.test", "= \"https://a.test\""),
        (4, "option-6rd", "8, 32, 2001:db8::, 192.0.2.1", "8 2001:db8::/32 192.0.2.1"),
        (
            4,
            "rdnss-selection",
            "1, 192.0.2.1, 192.0.2.2, a.test",
            "high 192.0.2.1 192.0.2.2 a.test",
        ),
        (6, "v6-dnr", "7, a.", "\"00:07:00:03:01:61:00\""),
        (6, "v6-dnr", "7, a., ::9, alpn=dot", "00:09:00:01:00:04:03:64:6f:74\""),
        (6, "rdnss-selection", "::9, 1, a", "000901016100\""),
        (6, "link-address", "::9", "code = 80"),
        (6, "bootfile-param", r"a\\,b, c", r#"["a,b", "c"]"#),
        (6, "addr-reg-enable", "", "address_registration = true"),
        (6, "ero", "18", "cannot be set directly"),
    ] {
        with_options(family, &format!(r#"{{"name": "{name}", "data": "{data}"}}"#), &[expected]);
    }
}

#[test]
fn sub_options_are_nested_in_both_families() {
    let keys = r#""option-def": [
        {"name": "outer", "code": 230, "type": "uint8", "encapsulate": "a"},
        {"name": "middle", "code": 1, "space": "a", "type": "empty", "encapsulate": "b"},
        {"name": "inner", "code": 2, "space": "b", "type": "tuple"}],
      "option-data": [{"name": "outer", "data": "9"}, {"name": "middle", "space": "a"},
        {"name": "inner", "space": "b", "data": "A"}]"#;
    check(&server(4, keys), &["0x09010402020141"]);
    check(&server(6, keys), &["0x090001000700020003000141"]);
    let cycle = keys.replace(r#""encapsulate": "b""#, r#""encapsulate": "a""#);
    check(&server(6, &cycle), &["nested too deeply", "option inner"]);
    let ntp = r#"{"code": 56}, {"space": "v6-ntp-server-suboptions", "code": 3, "data": "a.test"}"#;
    with_options(6, ntp, &["ntp-server = \"a.test\""]);
}

#[test]
fn a_definition_in_a_class_does_not_affect_other_classes() {
    let keys = r#""client-classes": [
        {"name": "a", "option-def": [{"name": "x", "code": 43, "type": "string"}],
         "option-data": [{"code": 43, "data": "ab"}]},
        {"name": "b", "option-data": [{"code": 43, "data": "ab"}]}]"#;
    check(&server(4, keys), &["information = \"61:62\"", "information = \"ab\""]);
}

#[test]
fn tagged_options_reach_only_their_classes() {
    for (family, code, name) in [(4, 67, "bootfile-name"), (6, 42, "new-tzdb-timezone")] {
        let options = format!(
            r#""option-data": [{{"code": {code}, "data": "one", "client-classes": ["a", "b"]}},
            {{"code": {code}, "data": "all"}},
            {{"code": {code}, "data": "two", "client-classes": ["KNOWN"]}}]"#
        );
        let case = |test, value| format!("match = '{test}'\noptions = {{ {name} = \"{value}\" }}");
        let cases =
            [case(r#"member "a" or member "b""#, "one"), case(r#"member "known-clients""#, "two")];
        check(&server(family, &options), &[&cases[0], &cases[1], &format!("]\n{name} = \"all\"")]);
        let class = format!(r#""client-classes": [{{"name": "c", {options}}}]"#);
        let both = case(r#"member "c" and member "known-clients""#, "two");
        check(&server(family, &class), &[&both, &case(r#"member "c""#, "all")]);
        let host = format!(
            r#""early-global-reservations-lookup": true,
            "reservations": [{{"hw-address": "02:00:00:00:00:01", {options}}}]"#
        );
        check(&server(family, &host), &[":\"all\"", "!\"two\"", &format!("option {code}: two")]);
    }
}

#[test]
fn competing_tagged_values_are_listed() {
    let option =
        |code, tag| format!(r#"{{"code": {code}, "data": "{tag}", "client-classes": ["{tag}"]}}"#);
    for (code, expected) in [(67, "Kea does not define"), (66, "!Kea does not define")] {
        with_options(4, &[option(67, "a"), option(code, "b")].join(","), &[expected]);
    }
}

#[test]
fn always_send_on_a_tagged_value_is_listed() {
    let option = r#"{"code": 67, "data": "a", "client-classes": ["a"], "always-send": true}"#;
    with_options(4, option, &["clients outside these"]);
}

#[test]
fn a_tagged_sub_option_extends_its_container() {
    let space = r#""space": "vendor-encapsulated-options-space""#;
    let options = format!(
        r#"{{"code": 43}}, {{{space}, "code": 1, "data": "'x'"}},
        {{{space}, "code": 2, "data": "'y'", "client-classes": ["a"]}}"#
    );
    with_options(4, &options, &[r#"= { 1 = "x" }"#, r#"= { 1 = "x", 2 = "y" }"#]);
}

#[test]
fn a_repeated_option_is_listed() {
    let options = r#"{"code": 144, "data": "1, a."}, {"code": 144, "data": "2, b."}"#;
    with_options(6, options, &["option 144: 1, a."]);
}

#[test]
fn ipv6_subnets_override_classes_and_inherit_always_send() {
    let keys = r#""option-data": [{"code": 42, "data": "all", "always-send": true}],
        "client-classes": [{"name": "a", "option-data": [{"code": 42, "data": "class"}]}],
        "subnet6": [{"subnet": "fd00::/64", "option-data": [{"code": 42, "data": "link"}]}]"#;
    check(
        &server(6, keys),
        &["[[when6]]\nmatch = 'member \"a\"'", r#"send = "always", value = "link""#],
    );
}

#[test]
fn a_host_name_option_is_reported_as_a_difference() {
    let config = r#"{"Dhcp4": {"option-data": [{"name": "host-name", "data": "desk"}]}}"#;
    check(config, &["host-name = \"desk\"", "only on request", "!NOT CARRIED OVER"]);
}
