//! Tests of configurations with a subclass or a class for each subscriber.

use super::check;
use crate::fixture::check_pieces;
use crate::v6::tests::dhcpd;

const EVERYTHING: &str = "Everything was carried over.";
const PORTS: &str = r#"class "ports" { match option agent.circuit-id; }"#;

fn repeat(count: usize, each: impl Fn(usize) -> String) -> String {
    (0..count).map(each).collect::<Vec<_>>().join("\n")
}

fn subclasses(count: usize, body: impl Fn(usize) -> String) -> String {
    repeat(count, |n| format!("subclass \"ports\" \"p{n}\" {{ {} }}", body(n)))
}

fn subnet(body: &str) -> String {
    format!("subnet 10.0.0.0 netmask 255.0.0.0 {{ {body} }}")
}

fn own_pools(class_body: &str, pool_body: &str) -> String {
    repeat(250, |n| {
        format!(
            "class \"c{n}\" {{ match if substring(option agent.circuit-id, 2, 3) = \"{n:03}\"; {class_body} }}
             pool {{ range 10.0.1.{n}; allow members of \"c{n}\"; {pool_body} }}"
        )
    })
}

#[test]
fn many_subclasses_become_hosts_of_a_key() {
    let class = PORTS.replace("{", "{ match if exists user-class;");
    check(
        &format!("{class} {}", subclasses(1001, |_| String::new())),
        &[
            "value = \"relay.circuit-id\"\nmatch = \"exists option.user-class\"",
            r#"{"name":"p7","key":["ports=p7"],"classes":["ports"]}"#,
            EVERYTHING,
        ],
    );
}

#[test]
fn shared_settings_of_subclasses_stay_in_classes() {
    let plans = subclasses(1001, |n| ["filename \"gold\";", "deny booting;"][n % 2].to_owned());
    let pieces =
        ["boot = { file = \"gold\" }", "ignore = true", "!\"boot\"", "!\"blocked\"", EVERYTHING];
    check(&format!("{PORTS} {plans} {}", subnet("")), &pieces);
}

#[test]
fn individual_settings_move_to_hosts() {
    let files = format!("{PORTS} {}", subclasses(100, |n| format!("filename \"{n}.cfg\";")));
    check(&files, &[r#""key":["ports=p7"],"boot":{"file":"7.cfg"}"#, EVERYTHING]);
    let earlier = r#"class "pxe" { match if exists user-class; filename "pxe"; }"#;
    check(&format!("{earlier} {files}"), &["can now take precedence"]);
    check(&format!("{files} {earlier}"), &[EVERYTHING]);
    let host = "host h { hardware ethernet 2:0:0:0:0:1; }";
    check(&format!("{files} {host}"), &["only its first matching host"]);
}

#[test]
fn sub_options_of_a_subclass_extend_those_of_its_class() {
    let class = r#"option space z; option z.a code 1 = text; option z.b code 2 = text;
        class "ports" { match option agent.circuit-id; vendor-option-space z; option z.a "all"; }"#;
    check(
        &format!("{class} {}", subclasses(30, |n| format!("option z.b \"{n}\";"))),
        &[r#"{"vendor-specific-information":{"a":"all","b":"29"}}"#, "!NOT CARRIED OVER"],
    );
}

#[test]
fn members_of_subclasses_stay_unknown() {
    let pool = subnet("pool { range 10.0.0.9; deny unknown-clients; }");
    let host = "host h { hardware ethernet 2:0:0:0:0:1; }";
    check(
        &format!("{PORTS} {} {pool} {host}", subclasses(1001, |_| String::new())),
        &["match = 'member \"declared-hosts\"'", r#""classes":["declared-hosts"]"#, EVERYTHING],
    );
}

#[test]
fn class_with_a_pool_of_one_address_becomes_a_host() {
    let denied = repeat(250, |n| format!("deny members of \"c{n}\";"));
    check(
        &subnet(&format!(
            "{} pool {{ range 10.0.2.1 10.0.2.9; {denied} }}",
            own_pools("filename \"a\";", "")
        )),
        &[
            "value = \"relay.circuit-id[2..5]\"",
            r#"{"name":"c7","key":["subscriber=007"],"address":["10.0.1.7"],"classes":["subscriber-settings","subscribers"]}"#,
            "match = 'not member \"subscribers\"'",
            "name = \"subscriber-settings\"\nboot = { file = \"a\" }",
            "!bootp",
            EVERYTHING,
        ],
    );
}

#[test]
fn settings_of_such_a_pool_stay_on_its_link() {
    let host = r#""subnet":"10.0.0.0/8","key":["subscriber=007"],"address":["10.0.1.7"],"boot""#;
    check(&subnet(&own_pools("", "filename \"a\";")), &[host, "other devices on this link"]);
}

#[test]
fn dhcpv6_classes_with_their_own_prefixes_become_hosts() {
    let classes = repeat(250, |n| {
        format!("class \"c{n}\" {{ match if v6relay(1, option dhcp6.interface-id) = \"p{n}\"; }}")
    });
    let pools = repeat(250, |n| {
        format!("pool6 {{ prefix6 fd01:{n}:: fd01:{n}:: /48; allow members of \"c{n}\"; }}")
    });
    check_pieces(
        dhcpd(None, &format!("{classes} subnet6 fd00::/64 {{ {pools} }}"), ["", ""]),
        &[
            "family = \"ipv6\"",
            r#""key":["subscriber=p7"]"#,
            r#""prefix":["fd01:7::/48"]"#,
            "![[class]]",
            "!left out",
        ],
    );
}

#[test]
fn classes_stay_while_there_is_room() {
    let classes =
        repeat(200, |n| format!("class \"c{n}\" {{ match if option user-class = \"{n}\"; }}"));
    check(&classes, &["name = \"c199\"", "![[key]]"]);
}

#[test]
fn limits_of_classes_become_a_limit_per_key() {
    let limit = r#"limit = { addresses = 2, per = "subscriber" }"#;
    check(
        &subnet(&own_pools("lease limit 2;", "")),
        &[limit, "one more address", "!NOT CARRIED OVER"],
    );
    let classes = repeat(1500, |n| {
        format!(
            "class \"c{n}\" {{ match if option agent.circuit-id = \"{n}\"; lease limit {}; }}",
            1 + n % 2
        )
    });
    check(&classes, &[limit, &limit.replace('2', "1"), EVERYTHING]);
}

#[test]
fn pool_for_the_unknown_clients_of_a_subscriber_becomes_a_host() {
    let own = r#"class "own" { match if exists user-class; }
        pool { range 10.0.2.1; allow members of "own"; deny known-clients; }"#;
    check(
        &subnet(&format!("{own} {}", own_pools("", "deny known-clients;"))),
        &[
            r#""address":["10.0.1.7"]"#,
            "match = 'member \"own\" and not member \"declared-hosts\"'",
            "range = \"10.0.2.1\"\nclasses = [\"pool-2\"]",
        ],
    );
}

/// Returns 300 classes and a subnet with a pool of four addresses for each. `#` is their number.
fn larger_pools(class_body: &str, pool_body: &str) -> String {
    subnet(&repeat(300, |n| {
        let start = format!("10.{}.{}", n / 100, n % 100);
        format!(
            "class \"c{n}\" {{ match if option agent.circuit-id = \"p{n}\"; {class_body} }}
             pool {{ range {start}.1 {start}.4; allow members of \"c{n}\"; {pool_body} }}"
        )
        .replace('#', &n.to_string())
    }))
}

#[test]
fn larger_pools_get_an_expression_in_place_of_their_class() {
    let pool = "\"10.2.99.1-10.2.99.4\"\nmatch = 'relay.circuit-id = \"p299\"'";
    check(&larger_pools("", ""), &[pool, "![[class]]", "![[key]]", EVERYTHING]);
    let host = r#""key":["subscriber=p299"],"boot":{"file":"299"}"#;
    check(&larger_pools("filename \"#\";", ""), &[pool, host, EVERYTHING]);
    check(&larger_pools("lease limit 2;", ""), &[pool, "addresses = 2, per =", EVERYTHING]);
}

#[test]
fn pools_for_known_clients_of_a_subscriber_get_an_expression() {
    let denied = "deny unknown-clients;";
    check(&subnet(&own_pools("", denied)), &["= \"249\" and known'", "![[class]]", EVERYTHING]);
    let with_hosts = ["= \"p299\" and member \"declared-hosts\"'", EVERYTHING];
    check(&larger_pools("filename \"#\";", denied), &with_hosts);
}

#[test]
fn lease_times_beyond_the_classes_are_fixed_in_hosts() {
    let classes = larger_pools("default-lease-time 1#0;", "");
    let pieces = [r#"=p299"],"lease":"3h36m30s""#, "a fixed `lease`", "!NOT CARRIED OVER"];
    check(&classes, &pieces);
    check(&format!("max-lease-time 7200; {classes}"), &[r#"=p299"],"lease":"2h""#]);
}

#[test]
fn classes_that_nothing_can_replace_are_left_out_and_listed() {
    let classes = larger_pools("filename \"#\";", "")
        .replace("match if", "match if option agent.remote-id ~= \"^a\" or");
    let phones = r#"class "phones" { match if exists user-class; filename "phone"; }"#;
    check(
        &format!("{classes} {phones}"),
        &["name = \"phones\"", "name = \"c254\"", "!name = \"c255\"", ": class c255\n", "\"p299\""],
    );
}

#[test]
fn dhcpv6_pools_get_an_expression() {
    let pools = repeat(300, |n| {
        format!(
            "class \"c{n}\" {{ match if v6relay(1, option dhcp6.interface-id) = \"p{n}\"; }}
             pool6 {{ range6 fd00::{n}:0/120; allow members of \"c{n}\"; deny unknown-clients; }}
             pool6 {{ prefix6 fd01:{n}:: fd01:{n}:0:300:: /56; allow members of \"c{n}\"; }}"
        )
    });
    let import = dhcpd(None, &format!("subnet6 fd00::/64 {{ {pools} }}"), ["", ""]);
    crate::v6::tests::check(import, &["\"p299\" and known'", "\"p299\"'\n", "![[class]]"]);
}

#[test]
fn the_conditions_of_a_host_can_test_a_class_of_subscribers() {
    let class = r#"class "ports" { match option agent.circuit-id; option ntp-servers 10.0.0.1; }"#;
    let host = "host h { hardware ethernet 2:0:0:0:0:1;
        option dhcp-parameter-request-list = concat(option dhcp-parameter-request-list, 2a); }";
    check(
        &format!("{class} {} {} {host}", subclasses(1001, |_| String::new()), subnet("")),
        &[r#""classes":["ports","ports-assigned"]"#, "!defined later"],
    );
}

#[test]
fn an_overridden_setting_of_a_group_is_reported() {
    let earlier = r#"group { filename "pxe"; class "pxe" { match if exists user-class; } }"#;
    let files = subclasses(100, |n| format!("filename \"{n}.cfg\";"));
    check(&format!("{earlier} {PORTS} {files}"), &["can now take precedence"]);
}

#[test]
fn a_dhcpv6_host_stays_known_on_other_links() {
    let class = r#"class "ports" { match v6relay(1, option dhcp6.interface-id); }"#;
    let rest = "subnet6 fd00:1::/64 { pool6 { range6 fd00:1::/120; deny unknown-clients; } }
        subnet6 fd00:2::/64 { host h { hardware ethernet 2:0:0:0:0:1; fixed-address6 fd00:2::7; } }";
    let config = format!("{class} {} {rest}", subclasses(1001, |_| String::new()));
    let host = r#""h-elsewhere","mac":["02:00:00:00:00:01"],"classes":["declared-hosts"]"#;
    check_pieces(dhcpd(None, &config, ["", ""]), &[host]);
}
