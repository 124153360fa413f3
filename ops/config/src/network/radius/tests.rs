use crate::{network, restore_hidden, without_secrets};
use replication_ledger::UserNameSource;

const SUBNETS: &str = r#"
[[subnet]]
prefix = "10.0.0.0/24"
network = "access"
radius = true

[[subnet]]
prefix = "10.0.1.0/24"
network = "access"

[[subnet]]
prefix = "10.0.2.0/24"
"#;

fn file(keys: &str) -> String {
    format!(
        "[radius]\nservers = [\"192.0.2.30\", \"[2001:db8::30]:1645\"]\nsecret = \"hunter2\"\n\
         nas_address = \"192.0.2.1\"\n{keys}\n{SUBNETS}"
    )
}

fn problem(text: &str) -> String {
    network("network.toml", text).unwrap_err().to_string()
}

#[test]
fn defaults_include_accounting_on_the_next_port() {
    let settings = network("network.toml", &file("user_name = \"client-id\"")).unwrap();
    let radius = settings.radius.unwrap();
    let texts =
        |servers: &[std::net::SocketAddr]| servers.iter().map(ToString::to_string).collect();
    let access: Vec<String> = texts(&radius.servers);
    let accounting: Vec<String> = texts(&radius.accounting_servers);
    assert_eq!(access, ["192.0.2.30:1812", "[2001:db8::30]:1645"]);
    assert_eq!(accounting, ["192.0.2.30:1813", "[2001:db8::30]:1646"]);
    assert_eq!(radius.user_name6, UserNameSource::ClientId);
    assert!(!radius.admits_all_if_unreachable);
}

#[test]
fn one_subnet_opts_in_for_its_whole_link() {
    let settings = network("network.toml", &file("")).unwrap();
    let used: Vec<bool> =
        settings.subnets.iter().map(|subnet| subnet.clients.uses_radius).collect();
    assert_eq!(used, [true, true, false]);
}

#[test]
fn mistakes_name_the_key_and_the_remedy() {
    assert!(problem(SUBNETS).contains("there is no [radius] section"));
    let cases = [
        ("user_name = \"login\"", "or the name of a [[key]]"),
        ("mac_format = \"aa:BB:cc:dd:ee:ff\"", "in lower or upper case"),
        ("interim = \"5m\"", "at least \"10m\""),
        ("recheck = \"0s\"", "must not be 0"),
        ("accounting_servers = [\"radius.example\"]", "not the IP address of a server"),
        ("accounting_servers = []", "list 1 to 4 servers"),
        ("access = false\naccounting = false", "both off"),
        (
            "user_name = \"model\"\n[[key]]\nname = \"model\"\nvalue = \"option.60\"",
            "a field that leases do not store",
        ),
    ];
    for (keys, expected) in cases {
        let problem = problem(&file(keys));
        assert!(problem.contains(expected), "{keys}: {problem}");
    }
}

#[test]
fn secret_and_password_are_hidden_and_restored() {
    let text = file("password = \"swordfish\"");
    let shown = without_secrets(&text);
    assert!(!shown.contains("hunter2") && !shown.contains("swordfish"), "{shown}");
    assert_eq!(restore_hidden(&shown, &text), text);
    assert!(problem(&shown).contains("placeholder"));
}
