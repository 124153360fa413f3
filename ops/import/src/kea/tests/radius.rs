//! The hook `radius`.

use super::{check, import};
use serde_json::{Value, json};

const EXACT: &str = "!NOT CARRIED OVER";
const UNAUTHORIZED: &str = "SERVED WITHOUT AUTHORIZATION";

fn service(names: &[&str]) -> Value {
    let servers = names.iter().map(|name| json!({"name": name, "secret": "hidden-secret"}));
    json!({"servers": Value::from_iter(servers)})
}

/// Returns a server whose hook has working parameters, and also these.
fn section(family: u8, extra: Value) -> Value {
    let mut parameters = json!({"bindaddr": "192.0.2.7", "access": service(&["192.0.2.30"])});
    for (key, value) in extra.as_object().expect("an object") {
        parameters[key] = value.clone();
    }
    let (subnet, pool) =
        if family == 4 { ("10.0.0.0/24", "10.0.0.64/26") } else { ("fd00::/64", "fd00::/112") };
    let mut server = json!({
        "hooks-libraries": [{"library": "/usr/lib/libdhcp_radius.so", "parameters": parameters}],
        format!("subnet{family}"): [{"subnet": subnet, "pools": [{"pool": pool}]}],
    });
    if family == 6 {
        server["server-id"] = json!({"type": "LL", "htype": 1, "identifier": "020000000001"});
    }
    server
}

fn config(family: u8, extra: Value) -> String {
    json!({format!("Dhcp{family}"): section(family, extra)}).to_string()
}

#[test]
fn servers_and_constant_attributes_are_carried_over() {
    let mut access = service(&["192.0.2.30", "2001:db8::31"]);
    access["servers"][0]["port"] = json!(1645);
    access["attributes"] = json!([
        {"name": "User-Password", "data": "hidden-password"},
        {"type": 32, "data": "dhcp"},
        {"name": "NAS-IP-Address", "data": "192.0.2.9"},
    ]);
    let parameters = json!({
        "access": access, "accounting": service(&["192.0.2.32"]), "canonical-mac-address": true,
        "identifier-type4": "hw-address", "identifier-type6": "hw-address", "protocol": "UDP",
        "dictionary": "/etc/kea/radius/dictionary", "reselect-subnet-pool": false, "nas-ports": [],
    });
    for (family, user_name) in [(4, "user_name = \"mac\""), (6, "user_name6 = \"mac\"")] {
        check(
            &config(family, parameters.clone()),
            &[
                r#"servers = ["192.0.2.30:1645", "[2001:db8::31]:1812"]"#,
                r#"accounting_servers = ["192.0.2.32:1813"]"#,
                r#"secret = "hidden-secret""#,
                r#"password = "hidden-password""#,
                r#"nas_address = "192.0.2.9""#,
                r#"nas_identifier = "dhcp""#,
                r#"mac_format = "aa-bb-cc-dd-ee-ff""#,
                user_name,
                "radius = true",
                "Kea serves clients without authorization",
                "without a Message-Authenticator",
                "get no Stop",
                EXACT,
            ],
        );
    }
}

#[test]
fn a_service_without_servers_is_off() {
    check(&config(4, json!({})), &["accounting = false", "!access = false", "!get no Stop"]);
    let parameters = json!({"access": service(&[]), "accounting": service(&["192.0.2.32"])});
    check(&config(4, parameters), &["access = false", "!Message-Authenticator", EXACT]);
    check(&config(4, json!({"access": {}})), &["![radius]\n", "!radius = true", EXACT]);
}

#[test]
fn the_loss_of_authorization_is_announced() {
    let named = service(&["radius.example.net"]);
    check(&config(4, json!({"access": named})), &[UNAUTHORIZED, "instead of a name"]);
    let parameters = json!({"access": named, "accounting": service(&["192.0.2.32"])});
    check(&config(6, parameters), &[UNAUTHORIZED, "access = false"]);
    let tls = json!({"protocol": "TLS", "common-tls": service(&["192.0.2.30"]), "access": {}});
    check(&config(4, tls), &[UNAUTHORIZED, "!radius = true"]);
}

#[test]
fn other_settings_are_listed_without_credentials() {
    let mut access = service(&["10.1.0.1", "10.1.0.2", "10.1.0.3", "10.1.0.4", "10.1.0.5"]);
    access["servers"][1]["secret"] = json!("hidden-too");
    access["max-pending-requests"] = json!(10);
    access["attributes"] = json!([
        {"name": "User-Password", "expr": "'hidden'"},
        {"name": "User-Password", "data": "hidden".repeat(30)},
        {"name": "Connect-Info", "raw": "6869"},
    ]);
    let parameters = json!({
        "access": access, "bindaddr": "*", "retries": 5, "realm": "example", "novel": 1,
        "reselect-subnet-address": true, "nas-ports": [{"port": 7}],
    });
    let text = config(4, parameters);
    let pieces = [
        "RADIUS server 10.1.0.2",
        "the same secret",
        "only 4 servers",
        "attribute User-Password",
        "attribute Connect-Info",
        "Replace the placeholder",
        "\"retries\": 5",
        "\"realm\"",
        "\"novel\"",
        "\"reselect-subnet-address\"",
        "\"nas-ports\"",
        "\"max-pending-requests\"",
    ];
    check(&text, &pieces);
    assert!(!import(&text).expect("it is valid").report.to_string().contains("hidden"));
}

#[test]
fn user_names_that_change_are_announced() {
    let (notation, unknown, duid) = ("another notation", "no equivalent", "RFC 4361");
    let circuit =
        |is_text| json!({"identifier-type4": "circuit-id", "client-id-printable": is_text});
    check(&config(4, json!({})), &["user_name = \"client-id\"", duid, EXACT]);
    check(&config(4, json!({"extract-duid": false})), &["!RFC 4361", EXACT]);
    check(&config(6, json!({})), &["user_name6 = \"duid\"", "!RFC 4361", EXACT]);
    check(&config(6, json!({"client-id-printable": true})), &[notation]);
    check(&config(4, json!({"client-id-pop0": true})), &[notation]);
    check(&config(4, circuit(true)), &["user_name = \"circuit-id\"", EXACT]);
    check(&config(4, circuit(false)), &["user_name = \"circuit-id\"", notation]);
    check(&config(4, json!({"identifier-type4": "duid"})), &[unknown]);
    check(&config(6, json!({"identifier-type6": "flex-id"})), &[unknown]);
}

#[test]
fn a_flexible_identifier_becomes_the_user_name() {
    for (family, expression, expected) in [
        (4, "relay4[2].hex", "user_name = \"remote-id\""),
        (4, "substring(relay4[1].hex, 2, 5)", "user_name = \"flex-id\""),
        (4, "option[12].text", "no equivalent for this identifier"),
        (6, "relay6[0].option[18].hex", "user_name6 = \"interface-id\""),
        (6, "relay6[0].option[37].hex", "no equivalent for this identifier"),
    ] {
        let mut server =
            section(family, json!({"client-id-pop0": true, "client-id-printable": true}));
        let parameters = json!({"identifier-expression": expression, "replace-client-id": true});
        let hooks = server["hooks-libraries"].as_array_mut().expect("a list");
        hooks.push(json!({"library": "libdhcp_flex_id.so", "parameters": parameters}));
        let text = json!({format!("Dhcp{family}"): server}).to_string();
        check(&text, &[expected, "!another notation"]);
    }
}

#[test]
fn both_families_share_the_section() {
    let both = |ipv4: &Value, ipv6: &Value| json!({"Dhcp4": ipv4, "Dhcp6": ipv6}).to_string();
    let count = |text: &str| import(text).expect("valid").network.matches("radius = true").count();
    let (mut ipv4, mut ipv6) = (section(4, json!({})), section(6, json!({})));
    check(&both(&ipv4, &ipv6), &["user_name = \"client-id\"\nuser_name6 = \"duid\"", EXACT]);
    assert_eq!(count(&both(&ipv4, &ipv6)), 2);
    assert_eq!(count(&both(&json!({"subnet4": ipv4["subnet4"]}), &ipv6)), 1);
    assert_eq!(count(&both(&ipv4, &json!({"subnet6": ipv6["subnet6"]}))), 1);

    let other = section(6, json!({"access": service(&["192.0.2.99"])}));
    check(&both(&ipv4, &other), &["libdhcp_radius: servers", "!libdhcp_radius: secret"]);

    ipv4["subnet4"][0]["pools"][0]["client-class"] = json!("gold");
    check(&both(&ipv4, &ipv6), &["name = \"gold\"", "!-ipv6"]);
    ipv6["subnet6"][0]["pools"][0]["client-class"] = json!("gold");
    check(&both(&ipv4, &ipv6), &["name = \"gold-ipv6\"", "If Framed-Pool names it"]);
}
