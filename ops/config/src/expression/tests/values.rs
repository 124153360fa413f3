//! Values in tests: their results, their mistakes, and the examples of their page.

use super::*;

const VALUES_PAGE: &str = include_str!("../../../../../docs/reference/values.md");

/// Checks that a value has this result for the sample client.
fn is(value: &str, expected: &str) {
    let condition =
        read(&format!("{value} = {expected}")).unwrap_or_else(|fault| panic!("{value}: {fault:?}"));
    assert!(holds(&condition, &Message::decode(&sample()).expect("a message")), "{value}");
}

#[test]
fn each_form_has_the_documented_result() {
    is(r#"hex(chaddr, ":")"#, r#""00:16:3e:00:00:07""#);
    is(r#"upper(hex(chaddr[1..3], ""))"#, r#""163E""#);
    is(r#"hex(chaddr, "")[2..5]"#, r#""163""#);
    is(r#"digits(giaddr, 10, 8, "-")"#, r#""10-20-0-1""#);
    is(r#"digits(chaddr, 16, 16, "/")"#, r#""16/3e00/7""#);
    is(r#"lower(option.60[..3]) + "-" + option.user-class"#, r#""pxe-iPXE""#);
    is("htype + chaddr", "01:00:16:3e:00:00:07");
    is("0x01 + 02:03 + 10.0.0.1 + ::1[-1..]", "0x0102030a00000101");
    is("relay.circuit-id[-3..]", r#""0/7""#);
    is("relay.circuit-id[..-4][1..]", r#""th""#);
    is(r#"("0" + digits(hops, 16, 8, ""))[-2..]"#, r#""01""#);
    is(r#"first(relay.subscriber-id, option.81, option.host-name, "none")"#, r#""phone-17""#);
    is("chaddr[-1..]", "7");
}

#[test]
fn either_side_of_a_comparison_can_be_a_value() {
    check("chaddr[-1..] = option.93[1..]", true, false);
    check("hops != relay.subscriber-id", true, true);
    check("relay.subscriber-id = relay.subscriber-id", false, false);
    check(r#"option.60 ends-with "0" + digits(chaddr[5..], 10, 8, "")"#, true, false);
    check(r#"option.60 starts-with option.user-class[1..]"#, true, false);
    check(r#"option.60 ignoring-case contains upper("client")"#, true, false);
    check(r#"upper(option.60) ignoring-case in ["udhcp"]"#, false, true);
    check(r#""iPXE" = option.user-class"#, true, false);
    check(r#"exists relay.circuit-id + relay.remote-id"#, true, false);
    check("giaddr[-2..] in [1, 5] and giaddr[-1..] < 2", true, false);
    check("((htype + hlen) = 0x0106 or (secs = 9)) and not (hops + hops)[1..] = 0", true, false);
}

#[test]
fn values_use_text_options_without_their_trailing_nul() {
    let octets = datagram(&[(12, b"pc\0"), (81, b"\x04\0\0\x02pc\x03net\0")], |_| {});
    let condition = read(r#"option.host-name + "." = fqdn.hostname + ".""#).expect("valid");
    assert!(holds(&condition, &Message::decode(&octets).expect("a message")));
}

#[test]
fn tests_of_earlier_releases_keep_their_encoding() {
    for text in ["chaddr[0..3] = 00:16:3e", "exists option.12", "(file ignoring-case contains 'a')"]
    {
        let steps = read(text).expect(text).steps;
        assert!(matches!(steps[..], [Step { question: Question::Value(..), .. }]), "{text}");
    }
}

#[test]
fn mistakes_in_values_say_where_and_what_to_write() {
    let long = format!("{} = 'a'", ["chaddr"; 33].join(" + "));
    let deep = format!("{}hops{} = 'a'", "hops + (".repeat(8), ")".repeat(8));
    let nested = format!("{}hops{} = 'a'", "lower(".repeat(9000), ")".repeat(9000));
    let many = ["hops + hops + hops = 'a'"; 43].join(" or ");
    for (text, at, reason) in [
        ("hex(chaddr) = 'a'", 10, "expected a separator in quotes"),
        ("digits(chaddr, 17, 8, '') = 'a'", 15, "expected a base from 2 to 16"),
        ("digits(chaddr, 10, 4, '') = 'a'", 19, "expected 8, 16 or 32 bits"),
        ("concat(chaddr, hops) = 'a'", 0, "expected one of the functions"),
        ("lower(file, sname) = 'a'", 10, "expected `)` after the arguments of `lower`"),
        ("hops + 1 = 'a'", 7, "a number has no fixed length"),
        ("hex(chaddr, '') = 1234", 18, "expected text in quotes"),
        ("address = 10.0.0.1", 0, "only `compute` can use it"),
        ("hops = relay.curcuit-id", 7, "an option 82 sub-option"),
        ("hops + = 'a'", 7, "expected a field"),
        ("hops + duid = 'a'", 7, "DHCPv6 fields require"),
        (&long, long.len() - 5, "more than 64 operations"),
        (&deep, 68, "nested too deeply"),
        (&nested, 186, "nested too deeply"),
        (&many, many.len(), "too many comparisons"),
    ] {
        let fault = read(text).expect_err(text);
        assert!(fault.at == at && fault.reason.contains(reason), "{:.50}: {fault:?}", text);
    }
}

#[test]
fn the_examples_of_the_values_page_work() {
    let blocks = |start: &'static str| {
        VALUES_PAGE.split(start).skip(1).map(|block| block.split_once("\n```").expect("an end").0)
    };
    let modem =
        datagram(&[(82, b"\x01\x06\0\x04\0\x14\0\x03\x02\x06\x02\0\0\0\0\x07")], |header| {
            header.set_chaddr(1, &[2, 0, 0, 0, 0, 7]);
        });
    for example in blocks("```class\n") {
        check(example, false, false);
        let condition = read(example).expect(example);
        assert!(holds(&condition, &Message::decode(&modem).expect("a message")), "{example}");
    }
    for text in blocks("```toml network\n") {
        crate::network("network.toml", text).unwrap_or_else(|error| panic!("{error}"));
    }
    assert_eq!((blocks("```class\n").count(), blocks("```toml network\n").count()), (2, 4));
}
