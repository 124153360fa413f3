use super::*;

const SMALL: &str = r#"
[relay]
servers = ["192.0.2.1", "192.0.2.2:1067"]

[[interface]]
name = "sub0"
"#;

const LARGE: &str = r#"
[relay]
servers = ["192.0.2.1"]
state_dir = "/srv/relay"
address = "192.0.2.9"
source_port = 6767
server_id_override = true
hops_max = 4
circuit_id = "olt7/{vlan}"
remote_id = "{client-mac}"

[[interface]]
name = "eth1.100"
gateway = "10.9.0.1"
networks = ["10.9.0.0/24", "10.10.0.0/16"]
guard = "learn"

[[interface]]
name = "sub0"
circuit_id = "{interface}"
remote_id = "house"
vpn = "red"

[[static]]
interface = "sub0"
address = "10.11.0.250"
mac = "02:00:00:00:00:01"

[guard]
when_no_server = "closed"
host_routes = true

[leasequery]
tcp = false
tcp_port = 1067

[metrics]
listen = "127.0.0.1:9467"

[log]
format = "json"
level = "debug"
"#;

#[test]
fn a_small_file_has_defaults_for_the_rest() {
    let settings = settings("relay.toml", SMALL).expect("it is valid");
    let servers: Vec<String> = settings.servers.iter().map(ToString::to_string).collect();
    assert_eq!(servers, ["192.0.2.1:67", "192.0.2.2:1067"]);
    assert_eq!(settings.state_dir.to_str(), Some(STATE_DIR));
    let interface = &settings.interfaces[0];
    assert_eq!(interface.circuit_id.value(&interface.name, &[]), "sub0");
    assert_eq!((interface.guard, interface.trusts_option_82), (GuardMode::Filter, false));
    assert!(settings.guard.opens_without_server && settings.leasequery.tcp);
}

#[test]
fn a_large_file_says_everything() {
    let settings = settings("relay.toml", LARGE).expect("it is valid");
    let [vlan, sub0] = &settings.interfaces[..] else { panic!("two interfaces") };
    assert_eq!(vlan.circuit_id.value(&vlan.name, &[]), "olt7/100");
    assert_eq!((vlan.networks.len(), vlan.guard), (2, GuardMode::Learn));
    assert_eq!(sub0.remote_id.as_ref().map(|id| id.value("", &[])), Some("house".to_owned()));
    assert_eq!(sub0.vpn.as_deref(), Some("red"));
    assert_eq!(settings.static_hosts[0].interface, InterfaceIndex(1));
    assert_eq!((settings.source_port, settings.hops_max), (Some(6767), 4));
    assert!(settings.guard.host_routes && !settings.guard.opens_without_server);
    assert!(settings.log.json && settings.metrics.is_some());
}

#[test]
fn problems_have_their_line_and_say_what_to_write() {
    let check = |text: &str, expected: &str| {
        let found = settings("relay.toml", text).expect_err("it is wrong").to_string();
        assert_eq!(found, expected);
    };
    check(
        "",
        "relay.toml:1: relay: missing section; add a [relay] section with a line such as \
         servers = [\"192.0.2.1\"]\n\
         relay.toml:1: interface: missing section; add an [[interface]] section for each \
         client-facing interface, with a line such as name = \"eth1\"",
    );
    let text = SMALL.replace("192.0.2.1\"", "dhcp-a\"") + "gard = \"off\"\n";
    check(
        &text,
        "relay.toml:3: relay.servers[0]: `dhcp-a` is not an IPv4 address; use a value such as \
         \"192.0.2.1\" or \"192.0.2.1:1067\"\n\
         relay.toml:7: interface[0].gard: unknown key; did you mean `guard`? valid keys: circuit_id, \
         gateway, guard, guard6, link_address, name, networks, prefixes_max, prefixes_per_client, \
         remote_id, slaac, trust_option_82, vpn",
    );
    check(
        &(SMALL.to_owned() + "[[interface]]\nname = \"sub1\"\ncircuit_id = \"sub0\"\n"),
        "relay.toml:5: interface: sub0 and sub1 have the same circuit ID; add {interface} or \
         {vlan} to circuit_id",
    );
    check(
        &(SMALL.to_owned() + "networks = [\"10.9.0.1/24\"]\ncircuit_id = \"{vlan}\"\n"),
        "relay.toml:5: interface[0]: the interface name sub0 contains no VLAN ID to substitute for {vlan}; set circuit_id = \"{interface}\" for this interface\n\
         relay.toml:7: interface[0].networks[0]: `10.9.0.1/24` has host bits set; use \"10.9.0.0/24\"",
    );
}

#[test]
fn the_example_of_the_package_loads_with_every_line_of_it_in_force() {
    let example = include_str!("../../../../ops/deploy/relay.toml");
    let usual = settings("relay.toml", example).expect("it is valid");
    let small = settings("relay.toml", &SMALL.replace(":1067", "")).expect("it is valid");
    assert_eq!(usual, small, "it shows the defaults");
    let example = example.replace("\"192.0.2.2\"", "\"2001:db8:ff::1\"");
    let opened = settings("relay.toml", &example.replace("\n# ", "\n")).expect("it is valid");
    assert_eq!((opened.static_hosts.len(), opened.guard), (1, usual.guard));
}

#[test]
fn each_family_is_guarded_only_if_it_has_servers() {
    let only6 = SMALL.replace("192.0.2.1", "2001:db8::1").replace("192.0.2.2", "[2001:db8::2]");
    let found = settings("relay.toml", &only6).expect("it is valid");
    let servers: Vec<String> = found.servers6.iter().map(ToString::to_string).collect();
    assert_eq!(servers, ["[2001:db8::1]:547", "[2001:db8::2]:1067"]);
    let interface = &found.interfaces[0];
    assert_eq!((interface.guard, interface.ipv6.guard), (GuardMode::Off, GuardMode::Learn));
    for (text, expected) in [
        (format!("{only6}guard = \"filter\""), "7: interface[0].guard: requires an IPv4 address"),
        (format!("{SMALL}guard6 = \"filter\""), "7: interface[0].guard6: requires an IPv6"),
        (format!("{only6}networks = [\"2001:db8::1/48\"]"), "use \"2001:db8::/48\""),
        (only6.replace("2001:db8::1", "fe80::1"), "`fe80::1` is not a global IPv6 address"),
    ] {
        let problem = settings("relay.toml", &text).expect_err("it is wrong").to_string();
        assert!(problem.contains(expected), "{problem}");
    }
}

#[test]
fn tls_needs_three_usable_files_and_tcp() {
    let read = |more: &str| settings("relay.toml", &format!("{SMALL}[leasequery]\n{more}"));
    let files = "tls.ca = '/dev/null'\ntls.certificate = '/b'\n";
    for (more, problem) in [
        ("", "leasequery.tls.key"),
        ("tls.key = 'c'", "must be an absolute path"),
        ("tls.key = '/c'\ntls.server_name = 'a b'", "not a DNS name"),
        ("tls.key = '/c'\ntcp = false", "protects only TCP"),
    ] {
        let error = read(&format!("{files}{more}")).expect_err(more).to_string();
        assert!(error.contains(problem), "{error}");
    }
    let valid = read(&format!("{files}tls.key = '/c'")).expect("valid").leasequery;
    let error = crate::program::credentials::Credentials::read(&valid).err().expect("no CA");
    assert_eq!(error.to_string(), "leasequery.tls.ca: cannot use /dev/null: no certificate found");
}
