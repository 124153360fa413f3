//! The hooks `flex_id`, `flex_option` and `limits`, and template classes.

use super::{check, import};
use crate::report::Weight;
use serde_json::{Value, json};

const EXACT: &str = "!NOT CARRIED OVER";

fn config(family: u8, hook: &str, parameters: Value, mut keys: Value) -> String {
    keys["hooks-libraries"] =
        json!([{"library": format!("libdhcp_{hook}.so"), "parameters": parameters}]);
    json!({format!("Dhcp{family}"): keys}).to_string()
}

fn flex_id(expression: &str, is_replaced: bool) -> String {
    let hosts = (1..200)
        .map(|n| json!({"flex-id": format!("'id{n}'"), "ip-address": format!("10.0.0.{n}")}));
    let parameters = json!({"identifier-expression": expression, "replace-client-id": is_replaced});
    let subnet = json!({"subnet": "10.0.0.0/24", "reservations": Value::from_iter(hosts)});
    config(4, "flex_id", parameters, json!({"subnet4": [subnet]}))
}

#[test]
fn a_flexible_identifier_becomes_a_key() {
    let host = r#""subnet":"10.0.0.0/24","key":["flex-id=id199"],"address":["10.0.0.199"]"#;
    for (expression, value) in [
        ("substring(relay4[1].hex, 2, 5)", r#"value = "relay.circuit-id[2..7]""#),
        (
            "concat(relay4[2].hex, relay4[1].hex)",
            r#"'first(relay.remote-id, "") + first(relay.circuit-id, "")'"#,
        ),
        ("lcase(option[12].text)", "lower(option.host-name)"),
        ("ifelse(option[77].exists, relay4[1].hex, '')", "match = \"exists option.user-class\""),
    ] {
        check(&flex_id(expression, false), &[value, host, EXACT, "does not list that type"]);
    }
    let both = "ifelse(relay4[1].exists, relay4[1].hex, relay4[2].hex)";
    check(&flex_id(both, false), &[r#"["flex-id=id7","flex-id-2=id7"]"#, EXACT]);
    check(&flex_id("relay4[2].hex", false), &[r#""remote-id":["id7"]"#, "![[key]]"]);
    for refused in ["split(relay4[1].hex, '/', 1)", "ifelse(member('a'), relay4[1].hex, '')"] {
        check(&flex_id(refused, false), &["Use another identifier", "![[key]]"]);
    }
}

#[test]
fn a_replaced_client_id_transfers_the_addresses_of_lines() {
    check(
        &flex_id("relay4[2].hex + relay4[1].hex", true),
        &["\"transfer\":true", "Pool addresses"],
    );
    check(&flex_id("lcase(option[12].hex)", true), &["!\"transfer\"", "NOT CARRIED OVER"]);
}

#[test]
fn each_family_has_its_own_flexible_identifier() {
    let mut both: Value =
        serde_json::from_str(&flex_id("lcase(relay4[1].hex)", false)).expect("JSON");
    let subnet = json!({"subnet": "fd00::/64", "reservations": [{"flex-id": "'a'", "prefixes": ["fd01::/56"]}]});
    let parameters =
        json!({"identifier-expression": "substring(relay6[-1].option[37].hex, 4, all)"});
    let ipv6 = config(6, "flex_id", parameters, json!({"subnet6": [subnet]}));
    both["Dhcp6"] = serde_json::from_str::<Value>(&ipv6).expect("JSON")["Dhcp6"].take();
    let key = "value = \"relay6.remote-id[4..]\"\nfamily = \"ipv6\"";
    check(
        &both.to_string(),
        &[key, r#"["flex-id-2=a"],"ipv6":{"prefix":["fd01::/56"]"#, "flex-id=id7"],
    );
}

#[test]
fn a_global_reservation_by_circuit_needs_a_key() {
    let hosts = json!({"reservations-global": true, "subnet4": [{"subnet": "10.0.0.0/24"}],
        "reservations": [{"flex-id": "'a'", "boot-file-name": "a.cfg"}]});
    let text = config(4, "flex_id", json!({"identifier-expression": "relay4[1].hex"}), hosts);
    check(&text, &[r#"["flex-id=a"],"boot""#, EXACT]);
}

fn flex_option(rules: Value, keys: Value) -> String {
    config(4, "flex_option", json!({"options": rules}), keys)
}

#[test]
fn added_options_are_computed() {
    let file = json!([{"name": "boot-file-name", "add": "hexstring(pkt4.mac, '') + '.cfg'"}]);
    let option = r#"[options]
bootfile-name = { compute = 'hex(chaddr, "") + ".cfg"', send = "always" }"#;
    check(&flex_option(file.clone(), json!({})), &[option, "Everything was carried over."]);
    let global = json!({"option-data": [{"code": 67, "data": "a"}]});
    check(&flex_option(file, global), &["bootfile-name = \"a\"", "!compute", "also configured"]);
    let server = json!([{"code": 66, "add": "relay4[1].hex", "client-class": "KNOWN"}]);
    let when = r#"match = 'known and exists relay.circuit-id and relay.circuit-id != ""'"#;
    check(&flex_option(server, json!({})), &[when, "printable ASCII", EXACT]);
    let url =
        json!({"options": [{"code": 59, "add": "'http://a/' + hexstring(option[1].hex, '')"}]});
    check(&config(6, "flex_option", url, json!({})), &["bootfile-url = { compute = "]);
}

#[test]
fn superseded_and_removed_options_outrank_all_levels() {
    let own = |data| json!([{"code": 66, "data": data}]);
    let mut keys = json!({
        "client-classes": [{"name": "c", "test": "option[77].exists", "option-data": own("class")}],
        "subnet4": [{"subnet": "10.0.0.0/24", "option-data": own("subnet")}],
    });
    let rules = json!([
        {"code": 66, "supersede": "ifelse(member('c'), 'new', '')"},
        {"code": 66, "remove": "option[12].exists"},
    ]);
    let order = |section| {
        format!(
            "{section}\nmatch = \"exists option.host-name\"\noptions = {{ tftp-server-name = {{ send = \
             \"never\" }} }}\n\n# kea.conf:1\n{section}\nmatch = 'member \"c\"'\noptions = {{ \
             tftp-server-name = {{ send = \"always\", value = \"new\" }} }}"
        )
    };
    check(
        &flex_option(rules.clone(), keys.clone()),
        &[&order("[[when]]"), &order("[[subnet.when]]"), EXACT],
    );
    keys["subnet4"][0]["reservations"] =
        json!([{"hw-address": "02:00:00:00:00:01", "option-data": own("host")}]);
    check(&flex_option(rules, keys), &["NOT CARRIED OVER", "now takes precedence over"]);
}

#[test]
fn vendor_sub_options_are_computed() {
    let rules = json!([{"code": 43, "sub-options": [
        {"code": 1, "add": "hexstring(pkt4.mac, '')"}, {"code": 2, "add": "'a'"}]}]);
    let value = r#"{ 1 = { compute = 'hex(chaddr, "")' }, 2 = "a" }"#;
    check(&flex_option(rules.clone(), json!({})), &[value, EXACT]);
    let whole = json!({"option-data": [{"code": 43, "csv-format": false, "data": "0101ff"}]});
    check(&flex_option(rules, whole), &["parent option is also set", "!compute = 'hex"]);
}

#[test]
fn rules_without_an_equivalent_are_reported() {
    for rule in [
        json!({"code": 51, "supersede": "7"}),
        json!({"code": 67, "add": "pkt4.mac"}),
        json!({"code": 119, "add": "option[15].hex"}),
        json!({"code": 3, "add": "addrtotext(pkt4.giaddr)", "csv-format": true}),
        json!({"code": 67, "add": "pkt.iface"}),
        json!({"code": 67, "add": "option[12].hex", "source": "response"}),
    ] {
        let text = flex_option(json!([rule]), json!({}));
        check(&text, &["![[when]]\n", "![options]"]);
        assert_eq!(import(&text).expect("valid").report.count(Weight::Missing), 1, "{rule}");
    }
}

fn template(limits: Value) -> Value {
    json!({"name": "line", "template-test": "hexstring(relay4[2].hex, '')", "user-context": {"limits": limits}})
}

#[test]
fn the_limit_of_a_template_applies_to_each_value() {
    let classes = |class: Value| json!({"client-classes": [class]});
    let limit = template(json!({"address-limit": 4}));
    let key = "name = \"line\"\nvalue = 'hex(relay.remote-id, \"\")'";
    let text = config(4, "limits", json!({}), classes(limit.clone()));
    check(
        &text,
        &[key, "limit = { addresses = 4, per = \"line\" }", "Everything was carried over."],
    );
    check(&json!({"Dhcp4": classes(limit)}).to_string(), &["!limit = ", "NOT CARRIED OVER"]);
    for limits in [json!({"address-limit": 0}), json!({"rate-limit": "1 packet per second"})] {
        check(&config(4, "limits", json!({}), classes(template(limits))), &["NOT CARRIED OVER"]);
    }
    let mut class = template(json!({"address-limit": 1, "prefix-limit": 2}));
    class["template-test"] = "relay6[-1].option[18].hex".into();
    let limit = "limit = { addresses6 = 1, per = \"line\", prefixes = 2 }";
    check(&config(6, "limits", json!({}), classes(class)), &[limit]);
    let plain = json!({"name": "a", "test": "option[12].exists", "user-context": {"limits": {"address-limit": 9}}});
    check(&config(4, "limits", json!({}), classes(plain)), &["addresses = 9", EXACT]);
}

#[test]
fn spawned_classes_match_their_value() {
    let keys = json!({
        "client-classes": [template(json!({})), {"name": "SPAWN_line_0a", "boot-file-name": "a"}],
        "subnet4": [{"subnet": "10.0.0.0/24", "pools": [{"pool": "10.0.0.8/30", "client-class": "SPAWN_line_0b"}]}],
    });
    let class = |value| format!("_{value}\"\nmatch = 'hex(relay.remote-id, \"\") = \"{value}\"'");
    check(
        &config(4, "limits", json!({}), keys),
        &[&class("0a"), &class("0b"), "Everything was carried over."],
    );
}

#[test]
fn flex_options_are_sent_to_unknown_dhcpv6_links() {
    let config = r#"{"Dhcp6": {"subnet6": [{"id": 1, "subnet": "fd00::/64"}], "hooks-libraries": [
        {"library": "libdhcp_flex_option.so", "parameters": {"options": [{"code": 59, "add": "'tftp://a/b'"}]}}]}}"#;
    super::check(config, &["answer_unknown_links = true"]);
}
