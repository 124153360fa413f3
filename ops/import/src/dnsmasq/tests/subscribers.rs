//! Configurations with a tag for each subscriber.

use super::{check, import};
use crate::Weight::{Changed, Missing};
use crate::fixture::{Texts, check_pieces, weight_at};

const COMMON: &str = "port=0\ndhcp-option=3,10.0.0.1\n";
const SHARED: &str = "dhcp-range=10.0.200.1,10.0.200.99,255.255.0.0\n";
const EXACT: &str = "Everything was carried over.";

/// Repeats lines, with a number in place of `#` and an address in place of `@`.
fn each(count: u32, lines: &str) -> String {
    let address = |number| format!("10.0.{}.{}", 1 + number / 100, 1 + number % 100);
    let own = |number: u32| lines.replace('#', &number.to_string()).replace('@', &address(number));
    (0..count).map(|number| own(number) + "\n").collect()
}

fn check_lines(parts: &[&str], pieces: &[&str]) {
    check([("dnsmasq.conf", &format!("{COMMON}{}", parts.concat()))], pieces);
}

#[test]
fn a_range_of_one_address_becomes_a_reservation() {
    let lines = "dhcp-circuitid=set:c#,flat#\ndhcp-range=tag:c#,set:r#,@,@,255.255.0.0\n\
        dhcp-option=tag:c#,42,@\ndhcp-option=tag:r#,26,1#";
    let host = r#""key":["circuit=flat290"],"address":["10.0.3.91"],"options":{"interface-mtu":1290,"ntp-servers":["10.0.3.91"]}"#;
    check_lines(&[&each(300, lines)], &[host, "![[class]]", "!pools =", EXACT]);
}

#[test]
fn options_apply_in_all_ranges() {
    let ranges =
        each(40, "dhcp-range=set:r#,10.1.#.1,10.1.#.9,255.255.255.0\ndhcp-option=tag:r#,6,@");
    for (kind, key) in
        [("circuitid", "circuit"), ("remoteid", "remote"), ("subscrid", "subscriber")]
    {
        let lines = format!("dhcp-{kind}=set:c#,flat#\ndhcp-option=tag:c#,42,@");
        let host = format!(
            r#"{{"name":"c29","key":["{key}=flat29"],"options":{{"ntp-servers":["10.0.1.30"]}}}}"#
        );
        check_lines(&[&ranges, &each(30, &lines)], &[&host, EXACT]);
    }
}

#[test]
fn a_shared_tag_becomes_a_class_of_hosts() {
    let lines = each(300, "dhcp-remoteid=set:c#,modem#\ntag-if=set:gold,tag:c#");
    let gold = "dhcp-range=tag:gold,10.0.9.1,10.0.9.9,255.255.0.0\ndhcp-boot=tag:gold,gold.cm\n";
    let host = r#""key":["remote=modem7"],"classes":["gold"]}"#;
    check_lines(&[SHARED, &lines, gold], &[host, "classes = [\"gold\"]", "member \"gold\"", EXACT]);
    let lines = each(5000, "dhcp-remoteid=set:gold,a-modem-with-number-#");
    check_lines(&[SHARED, &lines, gold], &[r#"number-4999"],"classes":["gold"]}"#, EXACT]);
}

#[test]
fn a_switch_and_a_port_become_one_key() {
    let ports = each(48, "dhcp-circuitid=set:p#,port#\ndhcp-range=tag:a,tag:p#,@,@,255.255.0.0");
    let value = r#"value = 'relay.remote-id + "|" + relay.circuit-id'"#;
    let host = r#""key":["remote-circuit=sw1|port7"],"address":["10.0.1.8"]"#;
    check_lines(
        &["dhcp-remoteid=set:a,sw1\n", &ports],
        &[value, host, "![[key]]\nname = \"circuit\"", EXACT],
    );
    let value = r#"hex(relay.remote-id, ":") + "|" + hex(relay.circuit-id, ":")"#;
    check_lines(&["dhcp-remoteid=set:a,|\n", &ports], &[value, "=7c|70:6f:72:74:37\""]);
}

#[test]
fn larger_ranges_become_pools_with_an_expression() {
    let lines = |tags: &str| {
        String::from_iter((0..300).map(|number| {
            let start = format!("10.{}.{}", 1 + number / 200, number % 200);
            let range =
                format!("tag:c{number}{tags},{start}.1,{start}.6,255.0.0.0,{}m", 9 + number);
            format!("dhcp-circuitid=set:c{number},flat{number}\ndhcp-range={range}\n")
        }))
    };
    let pool = "\"10.2.99.1-10.2.99.6\"\nmatch = 'relay.circuit-id = \"flat299\"'\nlease = { default = \"5h8m\"";
    check_lines(&[&lines("")], &[pool, "![[class]]", "![[key]]", EXACT]);
    check_lines(&[&lines(",tag:known")], &["= \"flat299\" and known'", "![[class]]", EXACT]);
}

#[test]
fn many_user_classes_become_hosts() {
    let lines = |count| each(count, "dhcp-userclass=set:c#,u#\ndhcp-option=tag:c#,42,@");
    let host =
        r#"{"name":"c2-c29-c299","key":["user-class=0x0475323939","user-class=u299"],"options""#;
    check_lines(&[SHARED, &lines(300)], &[host, "whose whole user class", "!NOT CARRIED OVER"]);
    check_lines(&[SHARED, &lines(10)], &["contains \"u9\"", "![[key]]"]);
}

#[test]
fn lease_times_beyond_the_classes_are_fixed_in_hosts() {
    let lines = each(300, "dhcp-circuitid=set:c#,flat#\ndhcp-range=tag:c#,@,@,255.255.0.0,1#m");
    check_lines(&[&lines], &[r#""address":["10.0.1.100"],"lease":"3h19m"}"#, "!NOT CARRIED OVER"]);
}

#[test]
fn excluded_and_ignored_subscribers_get_a_class() {
    let lines = each(30, "dhcp-circuitid=set:c#,flat#");
    let others = "dhcp-range=tag:!any,10.0.9.1,10.0.9.9,255.255.0.0\ndhcp-ignore=tag:c3\ndhcp-ignore=tag:c4\n";
    check_lines(
        &[others, "tag-if=set:any,tag:c*\n", &lines],
        &[
            r#"["circuit=flat2"],"classes":["subscribers-3"]"#,
            r#"["circuit=flat4"],"classes":["subscribers-3","subscribers-4"]"#,
            "match = 'not member \"subscribers-3\"'",
            "match = 'member \"subscribers-4\"'\nignore = true",
            EXACT,
        ],
    );
}

#[test]
fn subscribers_are_not_known() {
    let lines = each(70, "dhcp-circuitid=set:c#,flat#\ndhcp-option=tag:c#,42,@");
    let host = "dhcp-host=2:0:0:0:0:1,desk\ndhcp-option=tag:known,26,9000\n";
    check_lines(
        &[SHARED, &lines, host],
        &["member \"declared-hosts\"", "only its first matching host"],
    );
}

#[test]
fn a_host_gets_the_options_of_its_mac_address() {
    let lines = each(30, "dhcp-mac=set:c#,2:0:0:0:0:#\ndhcp-option=tag:c#,42,@");
    let host = r#""address":["10.0.0.9"],"options":{"ntp-servers":["10.0.1.8"]}"#;
    check_lines(
        &[SHARED, &lines, "dhcp-host=2:0:0:0:0:7,10.0.0.9"],
        &[host, "device=0x020000000007"],
    );
}

#[test]
fn differences_are_reported() {
    let subscribers = each(30, "dhcp-circuitid=set:c#,flat#\ndhcp-remoteid=set:m#,modem#");
    let own = "dhcp-range=tag:c2,10.0.1.1,10.0.1.1,255.255.0.0\n";
    for (line, weight) in [
        ("dhcp-range=tag:c1,10.0.1.2,10.0.1.2,255.255.0.0", None),
        ("dhcp-range=tag:c1,10.0.1.2,10.0.1.2,255.255.0.0,5h", None),
        ("dhcp-host=2:0:0:0:0:1,10.0.0.9", Some(Changed)),
        ("dhcp-option=tag:c1,tag:!m1,26,1400", Some(Missing)),
        ("tag-if=set:both,tag:c*,tag:m*", Some(Missing)),
        ("tag-if=set:others,tag:c*,tag:!c1", None),
    ] {
        let text = format!("{line}\n{COMMON}{SHARED}{own}{subscribers}");
        let import = import(Texts::new([("dnsmasq.conf", &text[..])]), &[], &[]).expect(line);
        assert_eq!(weight_at(&import, "dnsmasq.conf:1"), weight, "{line}");
    }
}

#[test]
fn a_lease_gets_the_line_of_its_reserved_address() {
    let text = each(30, "dhcp-circuitid=set:c#,f#\ndhcp-range=tag:c#,@,@,255.255.0.0");
    let files =
        Texts::new([("dnsmasq.conf", &text[..]), ("l", "0 02:00:00:00:00:01 10.0.1.8 * *")]);
    check_pieces(
        import(files, &[], &["l".to_owned()]),
        &[r#""relay_agent_information":"01026637""#],
    );
}

#[test]
fn devices_with_a_host_keep_the_address_of_their_line() {
    let lines = "dhcp-circuitid=set:c#,flat#\ndhcp-range=tag:c#,@,@,255.255.0.0";
    let host = "dhcp-host=2:0:0:0:0:1,5m\n";
    check_lines(&[host, &each(10, lines)], &["classes = [\"c9\"]", "![[key]]", EXACT]);
    check_lines(&[host, &each(90, lines)], &["match = 'relay.circuit-id = \"flat89\"'", EXACT]);
    check_lines(&[host, &each(300, lines)], &["![[subnet.pool]]", "only its first matching host"]);
}

#[test]
fn conditional_settings_that_may_compete_are_reported() {
    let lines = each(30, "dhcp-circuitid=set:c#,flat#\ndhcp-remoteid=set:m#,modem#");
    let phone = "dhcp-vendorclass=set:phone,a\ndhcp-option=tag:c1,tag:phone,26,1400\n";
    check_lines(&[SHARED, &lines, phone], &[EXACT]);
    check_lines(&[SHARED, "dhcp-option=tag:m1,26,1500\n", &lines, phone], &["no longer decides"]);
}

#[test]
fn a_rule_for_each_host_needs_no_class_for_each() {
    let lines =
        each(300, "dhcp-host=id:c#,set:own#\ntag-if=set:gold,tag:own#\ndhcp-option=tag:own#,42,@");
    let gold = "dhcp-range=tag:gold,10.0.9.1,10.0.9.9,255.255.0.0\n";
    check_lines(
        &[gold, &lines],
        &[r#"{"ntp-servers":["10.0.1.8"]},"classes":["gold"]}"#, "!own7", EXACT],
    );
}

#[test]
fn bootp_clients_do_not_get_the_address_of_their_line() {
    let lines = each(300, "dhcp-circuitid=set:c#,flat#\ndhcp-range=tag:c#,@,@,255.255.0.0");
    check_lines(&[&lines], &["bootp = \"no\""]);
    check_lines(&[&lines, "bootp-dynamic"], &["bootp = \"automatic\"", "!ignore = true"]);
    let ignored =
        "match = 'not exists message-type and not member \"declared-hosts\"'\nignore = true";
    check_lines(&[&lines, "dhcp-host=2:0:0:0:0:1,10.0.0.9"], &["bootp = \"reserved\"", ignored]);
}

#[test]
fn further_devices_keep_the_settings_of_the_shared_range() {
    let lines = "dhcp-circuitid=set:c#,flat#\ndhcp-range=tag:c#,@,@,255.255.0.0,5h";
    check_lines(&[SHARED, &each(90, lines)], &["match = 'relay.circuit-id = \"flat89\"'", EXACT]);
    check_lines(&[SHARED, &each(300, lines)], &["![[subnet.pool]]", "from another range"]);
}

#[test]
fn a_few_lines_are_not_combined_with_each_other() {
    let lines = each(10, "dhcp-circuitid=set:c#,flat#\ndhcp-option=tag:c#,encap:175,1#,a");
    check_lines(&[SHARED, &lines], &["match = 'member \"c9\"'", "!and member", EXACT]);
}

#[test]
fn the_tags_of_hosts_need_no_class_for_each_subscriber() {
    let lines = each(300, "dhcp-circuitid=set:c#,flat#\ndhcp-option=tag:c#,42,@");
    let known = "dhcp-host=2:0:0:0:0:1,set:desk\ndhcp-option=tag:known,42,10.0.0.2\ndhcp-option=tag:desk,42,10.0.0.3\n";
    let host = r#"flat299"],"options":{"ntp-servers":["10.0.3.100"]}}"#;
    check_lines(&[SHARED, &lines, known], &[host, "!NOT CARRIED OVER"]);
    let both = "dhcp-option=tag:known,tag:c1,26,1400";
    check_lines(
        &[SHARED, &each(30, "dhcp-circuitid=set:c#,flat#"), known, both],
        &["interface-mtu = 1400"],
    );
}

#[test]
fn an_ordinary_tag_keeps_its_class() {
    let lines = each(30, "dhcp-circuitid=set:c#,flat#\ndhcp-option=tag:c#,42,@");
    let office = "dhcp-circuitid=set:office,eth0\ndhcp-option=tag:office,26,1400";
    check_lines(&[SHARED, &lines, office], &["match = 'relay.circuit-id = \"eth0\"'", EXACT]);
}

#[test]
fn settings_that_another_host_would_hide_become_classes() {
    let circuits = |count| each(count, "dhcp-circuitid=set:c#,flat#\ndhcp-option=tag:c#,42,@");
    let modems = |count| each(count, "dhcp-remoteid=set:m#,modem#\ndhcp-option=tag:m#,26,10#");
    let [circuit, modem] =
        [r#"["circuit=flat7"],"classes":["c7"]}"#, r#"["remote=modem7"],"classes":["m7"]}"#];
    check_lines(&[SHARED, &circuits(13), &modems(13)], &[circuit, modem, EXACT]);
    check_lines(&[SHARED, &circuits(13), "dhcp-host=2:0:0:0:0:1,5m"], &[circuit, EXACT]);
    let first = "value = \"relay.circuit-id\"\n\n# dnsmasq.conf:604\n[[key]]";
    check_lines(&[SHARED, &circuits(300), &modems(13)], &[first, modem, EXACT]);
    check_lines(
        &[SHARED, &circuits(300), &modems(300)],
        &["NOT CARRIED OVER", "host c0 and others"],
    );
}
