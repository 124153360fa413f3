//! Required classes, and a class for each subscriber.

use super::check;
use serde_json::{Value, json};

const EXACT: &str = "Everything was carried over.";

fn option(code: u16, data: &str) -> Value {
    json!([{"code": code, "data": data}])
}

fn required(name: &str, test: &str, options: Value) -> Value {
    json!({"name": name, "test": test, "only-if-required": true, "option-data": options})
}

/// Returns a shared network with two subnets, of which the first has these keys.
fn site(classes: Value, mut first: Value) -> String {
    first["subnet"] = "10.0.1.0/24".into();
    let network = json!({"name": "site", "subnet4": [first, {"subnet": "10.0.2.0/24"}]});
    json!({"Dhcp4": {"client-classes": classes, "shared-networks": [network]}}).to_string()
}

#[test]
fn a_required_class_applies_only_to_its_subnet() {
    let class = required("east", "member('ALL')", option(15, "east"));
    let subnet = "id = 1\nnetwork = \"site\"\noptions = { domain-name = \"east\" }";
    let keys = json!({"require-client-classes": ["east"]});
    check(&site(json!([class]), keys.clone()), &[subnet, "![[class]]", EXACT]);
    let own = json!({"require-client-classes": ["east"], "option-data": option(15, "own")});
    check(&site(json!([class]), own), &["!\"east\"", EXACT]);
    let other = required("later", "member('east')", option(26, "1400"));
    let both = json!({"require-client-classes": ["east", "later"]});
    check(
        &site(json!([class, other]), both),
        &["domain-name = \"east\", interface-mtu = 1400", EXACT],
    );
    let tagged = json!({"name": "a", "option-data": [{"code": 26, "data": "1400", "client-classes": ["east"]}]});
    check(&site(json!([class, tagged]), keys), &["NOT CARRIED OVER", "no longer members"]);
}

#[test]
fn other_classes_outrank_the_required_class_of_a_pool() {
    let classes = json!([
        required("late", "option[12].exists", option(15, "late")),
        {"name": "early", "test": "option[77].exists", "option-data": option(15, "early")},
    ]);
    let pools = json!({"pools": [
        {"pool": "10.0.1.8/30", "require-client-classes": ["late"]},
        {"pool": "10.0.1.16/30", "option-data": option(15, "pool")},
    ]});
    let order = "[[subnet.pool.when]]\nmatch = 'member \"early\"'\noptions = { domain-name = \"early\" }\n\n\
        # kea.conf:1\n[[subnet.pool.when]]\nmatch = \"exists option.host-name\"";
    check(&site(classes, pools), &[order, "![[subnet.when]]", EXACT]);
}

#[test]
fn a_prefix_pool_can_require_a_class() {
    let pool = json!({"prefix": "fd01::", "prefix-len": 48, "delegated-len": 56, "require-client-classes": ["a"]});
    let config = json!({"Dhcp6": {
        "client-classes": [required("a", "option[15].exists", option(23, "fd00::53"))],
        "subnet6": [{"subnet": "fd00::/64", "pd-pools": [pool]}],
    }});
    let when =
        r#"when = [{ match = "exists option6.user-class", options = { dns-servers = ["fd00::53"]"#;
    check(&config.to_string(), &[when, "![[class]]", "!require-client-classes"]);
}

fn subscribers(subnet_options: Value) -> String {
    let classes = (0..300).map(|n| {
        let test = format!("hexstring(substring(relay4[1].hex, -2, 2), '') == '{n:04x}'");
        json!({"name": format!("c{n}"), "test": test, "option-data": option(66, &format!("s{n}"))})
    });
    let pools = (0..300).map(|n| json!({"pool": format!("10.0.{}.{}/32", 1 + n / 100, n % 100), "client-class": format!("c{n}")}));
    let subnet = json!({"subnet": "10.0.0.0/16", "pools": Value::from_iter(pools), "option-data": subnet_options});
    json!({"Dhcp4": {"client-classes": Value::from_iter(classes), "subnet4": [subnet]}}).to_string()
}

#[test]
fn classes_of_subscribers_become_hosts() {
    let host =
        r#"["subscriber=012b"],"address":["10.0.3.99"],"options":{"tftp-server-name":"s299"}"#;
    check(&subscribers(option(3, "10.0.0.1")), &[host, EXACT]);
    let everywhere = subscribers(option(66, "own"));
    check(&everywhere, &["10.0.3.99", "!s299", "!NOT CARRIED OVER"]);
    let mut config: Value = serde_json::from_str(&everywhere).expect("JSON");
    let mut add = |key: &str, item| config["Dhcp4"][key].as_array_mut().expect("a list").push(item);
    add("subnet4", json!({"subnet": "10.1.0.0/16"}));
    add("client-classes", json!({"name": "ALL", "option-data": option(66, "all")}));
    let moved = "[[when]]\nmatch = 'member \"ALL\"'";
    check(&config.to_string(), &[host, moved, "NOT CARRIED OVER", "of 301 classes"]);
}

#[test]
fn ipv6_classes_of_subscribers_become_hosts() {
    let classes = (0..300).map(|n| {
        let test = format!("relay6[-1].option[18].hex == 'line{n}'");
        json!({"name": format!("c{n}"), "test": test, "valid-lifetime": 7200, "option-data": option(23, &format!("fd00::{n}"))})
    });
    let pools = (0..300).map(|n| {
        json!({"prefix": format!("fd01:{n}::"), "prefix-len": 48, "delegated-len": 48, "client-class": format!("c{n}")})
    });
    let subnet = json!({"subnet": "fd00::/64", "pd-pools": Value::from_iter(pools)});
    let config =
        json!({"Dhcp6": {"client-classes": Value::from_iter(classes), "subnet6": [subnet]}});
    let host = r#"["subscriber=line299"],"classes":["subscriber-lifetimes"],"ipv6":{"options":{"dns-servers":["fd00::299"]},"prefix":["fd01:299::/48"],"subnet":"fd00::/64"}"#;
    check(&config.to_string(), &[host, "![[prefix_pool]]", "!would refuse", "!precedence"]);
}

#[test]
fn subscribers_by_the_end_of_a_field_share_one_key() {
    let classes = (0..300).map(|n| {
        let test = format!("relay4[2].hex + substring(relay4[1].hex, -4, 4) == 'sw{n:04}'");
        json!({"name": format!("c{n}"), "test": test, "boot-file-name": format!("{n}.cfg")})
    });
    let config = json!({"Dhcp4": {"client-classes": Value::from_iter(classes)}});
    check(&config.to_string(), &[r#""key":["subscriber=sw0299"]"#, EXACT]);
}

#[test]
fn differences_between_the_subnets_of_a_network_are_reported() {
    let class =
        required("a", "member('ALL')", json!([{"code": 15, "data": "a", "always-send": true}]));
    let own = json!({"require-client-classes": ["a"], "option-data": option(15, "own")});
    check(&site(json!([class]), own), &["in this required class also forced"]);
    let host = json!({"circuit-id": "'a'", "ip-address": "10.0.1.7", "boot-file-name": "a"});
    check(&site(json!([]), json!({"reservations": [host]})), &["Further devices"]);
}

#[test]
fn the_choice_of_the_relay_agent_is_reported_once() {
    let classes = ["a", "b"]
        .map(|name| json!({"name": name, "test": format!("relay6[0].option[18].hex == '{name}'")}));
    let config = json!({"Dhcp6": {"client-classes": classes}});
    check(&config.to_string(), &["closest to the client", "== 'a'", "!== 'b'"]);
}

/// Returns a server with 300 classes that have these further keys, each with a pool. `#` is their
/// number.
fn with_subscribers(family: u8, keys: &str) -> String {
    let list = |each: &str| {
        let items = (100..400).map(|number: u32| {
            let address = format!("10.{}.{}", number / 100, number % 100);
            each.replace('#', &number.to_string()).replace('@', &address)
        });
        Vec::from_iter(items).join(",")
    };
    let (field, subnet, pool) = match family {
        4 => ("relay4[1]", "10.0.0.0/8", "@.1 - @.4"),
        _ => ("relay6[-1].option[18]", "fd00::/64", "fd00::#:0/120"),
    };
    let classes = list(&format!(r#"{{"name": "c#", "test": "{field}.hex == 'p#'" {keys}}}"#));
    let pools = list(&format!(r#"{{"pool": "{pool}", "client-class": "c#"}}"#));
    format!(
        r#"{{"Dhcp{family}": {{"hooks-libraries": [{{"library": "libdhcp_limits.so"}}],
        "client-classes": [{classes}],
        "subnet{family}": [{{"id": 1, "subnet": "{subnet}", "pools": [{pools}]}}]}}}}"#
    )
}

#[test]
fn subscribers_keep_their_pools_limits_and_lifetimes() {
    let limit = r#", "user-context": {"limits": {"address-limit": 2}}"#;
    for (family, counted) in [(4, "addresses"), (6, "addresses6")] {
        check(&with_subscribers(family, ""), &["= \"p399\"'", "![[class]]"]);
        let per_key = format!("limit = {{ {counted} = 2, per = \"subscriber\" }}");
        check(&with_subscribers(family, limit), &[&per_key, "!name = \"c399\""]);
        let lifetimes = with_subscribers(family, r#", "valid-lifetime": #0"#);
        check(&lifetimes, &[r#""lease":"1h6m30s""#, "!was left out"]);
    }
}
