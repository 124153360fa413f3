//! Wrong files as tables: each row has a text and the exact lines that the operator gets.

use super::*;
use replication_ledger::{MemberId, ReservationKey, Role};
use std::path::Path;

/// The example of the manual.
const NETWORK: &str = r#"
[cluster]
mclt = "1h"

[lease]
default = "12h"

[options]
domain-name-servers = ["192.0.2.53"]
own = { code = 150, value = "0xc0000201" }

[[subnet]]
prefix = "10.20.0.0/16"
network = "cable-north"
pools = ["10.20.1.0-10.20.255.250"]
relays = ["10.20.0.1"]
options = { routers = ["10.20.0.1"] }
lease = { default = "1h" }

[[subnet.reservation]]
mac = "00:16:3e:00:00:07"
address = "10.20.0.7"
hostname = "head-end"

[leasequery]
permitted = ["10.20.0.0/16"]
max_connections = 10
data_timeout = "30s"
max_queries_per_connection = 4
dialects = ["rfc", "draft"]
"#;

const MEMBER: &str = r#"
[member]
id = 1
name = "dhcp-a"
data_dir = "/var/lib/leasehold"
role = "server"

[dhcp]
listen = ["192.0.2.1:67"]
interfaces = ["eth1"]
server_id = "192.0.2.1"

[leasequery]
listen_tcp = ["192.0.2.1"]
[leasequery.tls]

[peer]
listen = "198.51.100.1:6747"
advertise = "198.51.100.1:6747"
[peer.tls]
certificate = "member.pem"
key = "member.key"
ca = "/etc/leasehold/ca.pem"

[admin]
listen = "127.0.0.1:6780"
token_file = "/etc/leasehold/tokens.toml"
[admin.tls]
"#;

#[test]
fn the_network_of_the_manual_loads() {
    let settings = network("network.toml", NETWORK).expect("it is the manual's");
    assert_eq!((settings.mclt_seconds, settings.mclt_max_seconds), (3600, 3600));
    let codes: Vec<u8> = settings.options.iter().map(|option| option.code).collect();
    assert_eq!(codes, [6, 150]);
    assert_eq!(&settings.options[1].data[..], [192, 0, 2, 1]);
    let subnet = &settings.subnets[0];
    assert_eq!(subnet.lease.default_seconds, 3600);
    assert_eq!(subnet.lease.max_seconds, 24 * 3600);
    assert_eq!(subnet.pools[0].to_string(), "10.20.1.0-10.20.255.250");
    assert_eq!(subnet.options[0].code, 3);
    let reservation = &subnet.reservations[0];
    assert!(matches!(reservation.key, ReservationKey::Hardware(_)));
    assert_eq!(reservation.host_name.as_deref(), Some("head-end"));
    assert_eq!(settings.leasequery.permitted.len(), 1);
}

#[test]
fn the_member_of_the_manual_loads() {
    let config = member("/etc/leasehold/member.toml", MEMBER).expect("it is the manual's");
    assert_eq!((config.id, config.role), (MemberId(1), Role::Server));
    let tls = config.peer.tls.expect("three files are named");
    assert_eq!(tls.certificate, Path::new("/etc/leasehold/member.pem"));
    assert_eq!(config.leasequery.tls, None);
    assert_eq!(config.dhcp.expect("a server").interfaces, ["eth1"]);
}

#[test]
fn option_82_is_trusted_only_on_links_with_direct_clients() {
    let trusting = |name: &str| {
        let interfaces = "interfaces = [\"eth1\"]";
        MEMBER.replace(interfaces, &format!("{interfaces}\ntrust_option_82 = [\"{name}\"]"))
    };
    let config = member("m.toml", &trusting("eth1")).expect("it is one of `interfaces`");
    assert_eq!(config.dhcp.expect("a server").trust_option_82, ["eth1"]);
    let error = lines(member("m.toml", &trusting("eth2")).expect_err("it is not"));
    let reason = "eth2 is not in `interfaces`; add it to `interfaces`, or remove it from this list";
    assert_eq!(error, [format!("m.toml:11: dhcp.trust_option_82: {reason}")]);
}

#[test]
fn an_empty_network_is_a_network() {
    let settings = network("network.toml", "").expect("nothing is required");
    assert_eq!(settings, replication_ledger::Settings::default());
}

fn lines(error: InvalidFile) -> Vec<String> {
    error.to_string().lines().map(str::to_owned).collect()
}

#[test]
fn a_bad_network_is_refused_with_line_key_and_reason() {
    let check = |text: &str, expected: &[&str]| {
        let error = network("n.toml", text).expect_err(text);
        assert_eq!(lines(error), expected, "{text}");
    };
    check(
        "a =",
        &["n.toml:1: not valid TOML: string values must be quoted, expected literal string"],
    );
    check(
        "\nsubnets = 1",
        &["n.toml:2: subnets: unknown key; did you mean `subnet`? valid keys: boot, class, \
             clients, clients6, cluster, dns, former_server_duids, history, hook, key, lease, lease6, \
             leasequery, network, option_definition, option_definition6, options, options6, \
             prefix_pool, radius, server_duid, subnet, subnet6, \
             vendor_class, when, when6"],
    );
    check(
        "[cluster]\nauto_partner_down = { after = \"59s\" }",
        &[
            "n.toml:2: cluster.auto_partner_down.member: missing; specify the ID of the member \
             that may automatically declare its partner down",
            "n.toml:2: cluster.auto_partner_down.after: this delay is too short, so a restart of \
             the other server could be mistaken for a failure; use at least \"1m\"",
        ],
    );
    check("[cluster]\nmclt = 3600", &["n.toml:2: cluster.mclt: must be a quoted string"]);
    check(
        "[cluster]\nmclt = \"0s\"",
        &["n.toml:2: cluster.mclt: must not be 0; the usual value is \"1h\""],
    );
    check(
        "[cluster]\nmclt = \"1 hour\"",
        &[
            "n.toml:2: cluster.mclt: `1 hour` is not a duration; use a value such as \"12h\" or \"1h30m\"",
        ],
    );
    check(
        "[lease]\ndefault = \"2h\"\nmax = \"1h\"",
        &[
            "n.toml:2: lease.default: the default lease time (2h) is above the maximum (1h); lower `default` or raise `max`",
        ],
    );
    check(
        "[lease]\ndefault = \"1m\"\nmin = \"1h\"",
        &[
            "n.toml:2: lease.default: the default lease time (1m) is below the minimum (1h); raise `default` or lower `min`",
        ],
    );
    check(
        "[lease]\nrenew = 0.9",
        &["n.toml:2: lease.renew: renew must be less than rebind; typical values are renew = \
             0.5 and rebind = 0.875"],
    );
    check(
        "[lease]\nrenew = \"2h\"\nrebind = \"90m\"",
        &[
            "n.toml:2: lease.renew: renew must be less than rebind; typical values are 1/2 and 7/8 of the lease time",
        ],
    );
    check(
        "[lease]\nrebind = \"90m\"",
        &["n.toml:2: lease.rebind: `rebind` is a duration rather than a fraction of the lease \
            time, so `renew` must also be a duration, such as \"30m\""],
    );
    check(
        "[lease]\nrenew = 2.0",
        &["n.toml:2: lease.renew: must be a number between 0 and 1, such as 0.5"],
    );
    check(
        "[options]\ncolour = \"red\"",
        &["n.toml:2: options.colour: unknown option; to set an option by its numeric code, use \
             colour = { code = N, value = \"0x…\" }"],
    );
    check(
        "[options]\nrouters = [\"10.0.0\"]",
        &[
            "n.toml:2: options.routers: invalid value for option routers: `10.0.0` is not an IPv4 address",
        ],
    );
    check(
        "[options]\nip-address-lease-time = 5",
        &[
            "n.toml:2: options.ip-address-lease-time: option ip-address-lease-time cannot be configured; use the `lease` section instead",
        ],
    );
    check(
        "[options]\nrouters = \"10.0.0.1\"\nx = { code = 3, value = \"0x0a000002\" }",
        &["n.toml:3: options.x: option 3 is already set by options.routers"],
    );
    check(
        "[options]\nx = { code = 300, value = \"a\" }",
        &["n.toml:2: options.x.code: must be an integer from 1 to 254"],
    );
    check(
        "[cluster]\nafter_restart = \"stop\"",
        &["n.toml:2: cluster.after_restart: must be \"serve\" or \"wait\""],
    );
    check(
        "[leasequery]\npermitted = [\"10.0.0.1/8\"]\ndialects = [\"kea\"]\nmax_connections = 0",
        &[
            "n.toml:2: leasequery.permitted[0]: `10.0.0.1/8` has host bits set; use \"10.0.0.0/8\"",
            "n.toml:3: leasequery.dialects[0]: `kea` is not a leasequery dialect; use \"rfc\" or \
             \"draft\"",
            "n.toml:4: leasequery.max_connections: must be an integer from 1 to 10000",
        ],
    );
}

#[test]
fn what_does_not_fit_together_is_refused_with_both_places() {
    let check = |text: &str, expected: &[&str]| {
        let error = network("n.toml", text).expect_err(text);
        assert_eq!(lines(error), expected, "{text}");
    };
    check(
        "[[subnet]]\npools = []",
        &["n.toml:1: subnet[0].prefix: missing; add a setting such as prefix = \"10.20.0.0/16\""],
    );
    check(
        "[[subnet]]\nprefix = \"10.1.0.0/16\"\n[[subnet]]\nprefix = \"10.0.0.0/8\"\n",
        &[
            "n.toml:1: subnet[0]: 10.1.0.0/16 overlaps 10.0.0.0/8 in subnet[1]; subnets must not overlap",
        ],
    );
    check(
        "[[subnet]]\nprefix = \"10.0.0.0/24\"\npools = [\"10.0.1.1-10.0.1.9\",\n\"10.0.0.0/25\",\n\"10.0.0.9-10.0.0.20\"]",
        &[
            "n.toml:3: subnet[0].pools[0]: 10.0.1.1-10.0.1.9 is not inside 10.0.0.0/24; use \
         10.0.0.1-10.0.0.254",
            "n.toml:4: subnet[0].pools[1]: 10.0.0.0 is the network address of 10.0.0.0/24; use \
         10.0.0.1-10.0.0.254",
            "n.toml:5: subnet[0].pools[2]: 10.0.0.9-10.0.0.20 overlaps 10.0.0.0-10.0.0.127 in subnet[0].pools[1]; merge them",
        ],
    );
    let reservations = "[[subnet]]\nprefix = \"10.0.0.0/24\"\n\
        [[subnet.reservation]]\nmac = \"00:00:00:00:00:01\"\naddress = \"10.0.0.5\"\n\
        [[subnet.reservation]]\nmac = \"00:00:00:00:00:01\"\naddress = \"10.0.0.5\"\n\
        [[subnet.reservation]]\naddress = \"10.0.1.5\"\n\
        [[subnet.reservation]]\nremote-id = \"x\"\naddress = \"10.0.1.5\"\n";
    check(
        reservations,
        &[
            "n.toml:6: subnet[0].reservation[1]: 10.0.0.5 is already reserved by \
             subnet[0].reservation[0]; remove one of the reservations",
            "n.toml:6: subnet[0].reservation[1]: mac 00:00:00:00:00:01 already has a reservation in this subnet (subnet[0].reservation[0]); merge the two, or remove one",
            "n.toml:9: subnet[0].reservation[2]: the reservation has 0 client identifiers; \
             specify exactly one of mac, client-id, circuit-id, remote-id, subscriber-id, \
             relay-id, key or match",
            "n.toml:11: subnet[0].reservation[3]: 10.0.1.5 is not inside 10.0.0.0/24; use \
         10.0.0.1-10.0.0.254",
        ],
    );
    let relays = "[[subnet]]\nprefix = \"10.0.0.0/24\"\nrelays = [\"10.9.0.1\", \"10.0.1.1\"]\n\
        [[subnet]]\nprefix = \"10.0.1.0/24\"\nrelays = [\"10.9.0.1\"]\n";
    check(
        relays,
        &[
            "n.toml:3: subnet[0].relays[1]: 10.0.1.1 is inside 10.0.1.0/24 (subnet[1]), which is on another link; remove this relay address, or put both subnets in the same shared network",
            "n.toml:6: subnet[1].relays[0]: relay agent 10.9.0.1 is also listed for another link (subnet[0].relays[0]); remove one of the entries, or put both subnets in the same shared network",
        ],
    );
    let one_link = relays.replace("prefix", "network = \"n\"\nprefix");
    assert!(network("n.toml", &one_link).is_ok(), "subnets of one network share their relays");
}

#[test]
fn a_bad_member_is_refused_with_line_key_and_reason() {
    let check = |text: &str, expected: &[&str]| {
        let error = member("m.toml", text).expect_err(text);
        assert_eq!(lines(error), expected, "{text}");
    };
    check(
        "",
        &[
            "m.toml:1: member: missing section; add [member] and set `id`, `name` and `data_dir`",
            "m.toml:1: peer: missing section; add [peer] and set `listen`",
        ],
    );
    check(
        "[member]\nid = 1\ndata_dir = \"d\"\n[peer]\nlisten = \"127.0.0.1:1\"",
        &[
            "m.toml:1: dhcp: missing section; a server needs a [dhcp] section (with `listen` and `server_id`) or a [dhcp6] section",
        ],
    );
    let witness = "[member]\nid = 3\ndata_dir = \"d\"\nrole = \"witness\"\n";
    check(
        &format!("{witness}[dhcp]\n[peer]\nlisten = \"127.0.0.1:1\""),
        &[
            "m.toml:5: dhcp: a witness does not serve DHCP; remove the section or set role = \"server\"",
        ],
    );
    check(
        &format!("{witness}[leasequery]\n[peer]\nlisten = \"127.0.0.1:1\""),
        &["m.toml:5: leasequery: a witness does not answer leasequeries; remove the section"],
    );
    check(
        &format!("{witness}[peer]\nlisten = \"0.0.0.0:1\""),
        &[
            "m.toml:5: peer.advertise: missing; specify the address that other members use to reach this member",
        ],
    );
    let peer = format!("{witness}[peer]\nlisten = \"127.0.0.1:1\"\n");
    check(
        &format!(
            "{peer}[peer.tls]\ncertificate = \"c\"\nkey = \"k\"\nca = \"a\"\n\
             [admin]\nlisten = \"10.0.0.1:1\""
        ),
        &["m.toml:11: admin.tls: missing; specify a certificate and key (TLS is required because \
            10.0.0.1:1 is not a loopback address; the cluster's built-in CA is not available when \
            `peer.tls` is set)"],
    );
    check(
        &format!("{peer}[admin.tls]\nkey = \"k\""),
        &[
            "m.toml:7: admin.tls.certificate: missing; specify the PEM file containing the certificate chain",
        ],
    );
    check(
        &format!("{peer}[log]\nformat = \"xml\""),
        &["m.toml:8: log.format: `xml` is not a valid log format; use \"text\" or \"json\""],
    );
    check(
        &peer.replace("id = 3", "id = 0"),
        &["m.toml:2: member.id: must be an integer from 1 to 4294967295"],
    );
    check(
        &peer.replace("role", "rôle"),
        &["m.toml:4: not valid TOML: invalid unquoted key, expected letters, numbers, `-`, `_`"],
    );
}

// proves [H-11]
#[test]
fn other_machines_get_an_address_of_the_console_that_they_reach() {
    let url = |admin: &str| {
        let text = format!(
            "[member]\nid = 3\ndata_dir = \"d\"\nrole = \"witness\"\n[peer]\n\
             listen = \"0.0.0.0:6747\"\nadvertise = \"192.0.2.3:6747\"\n{admin}"
        );
        member("m.toml", &text).expect("it is valid").console_url()
    };
    assert_eq!(url(""), "http://127.0.0.1:6780");
    assert_eq!(url("[admin]\nlisten = \"0.0.0.0:443\""), "https://192.0.2.3:443");
    assert_eq!(url("[admin]\nlisten = \"[2001:db8::3]:6780\""), "https://[2001:db8::3]:6780");
}

#[test]
fn a_server_never_listens_where_clients_do() {
    let text = MEMBER.replacen("192.0.2.1:67", "192.0.2.1:68", 1);
    let error = member("m.toml", &text).expect_err("the port of clients");
    let expected =
        "m.toml:9: dhcp.listen[0]: `192.0.2.1:68` uses the client port; servers listen on port 67";
    assert_eq!(lines(error), [expected]);
}

#[test]
fn the_examples_of_the_page_of_configuration_load() {
    let page = include_str!("../../../docs/reference/configuration.md");
    let mut counts = (0, 0);
    for block in page.split("```toml ").skip(1) {
        let (kind, rest) = block.split_once('\n').expect("a kind and a line");
        let (text, _) = rest.split_once("```").expect("every block ends");
        match kind {
            "network" => {
                network("configuration.md", text).expect("an example of network.toml");
                counts.0 += 1;
            }
            "member" => {
                member("configuration.md", text).expect("an example of member.toml");
                counts.1 += 1;
            }
            _ => panic!("an example of {kind}"),
        }
    }
    assert!(counts.0 >= 1 && counts.1 >= 1, "{counts:?}");
}

#[test]
fn options_of_leasequeries_and_sub_option_0_can_be_sent_to_clients() {
    let text = r#"
        [[option_definition]]
        name = "call-server"
        code = 151
        format = "address"
        [[option_definition]]
        name = "image"
        code = 0
        vendor = true
        format = "text"
        [options]
        call-server = "10.0.0.5"
        phones = { code = 156, value = "country=7" }
        vendor-specific-information = { image = "a", 1 = "b" }
        vi-vendor-specific = { 2636 = { 0 = "c" } }
    "#;
    let settings = crate::network("n.toml", text).expect("valid");
    let options: Vec<_> = settings.options.iter().map(|it| (it.code, &it.data[..])).collect();
    let expected: [(u8, &[u8]); 4] = [
        (43, b"\x00\x01a\x01\x01b"),
        (125, b"\x00\x00\x0a\x4c\x03\x00\x01c"),
        (151, &[10, 0, 0, 5]),
        (156, b"country=7"),
    ];
    assert_eq!(options, expected);
    for refused in ["[options]\ndhcp-state = 1", &text.replace("code = 151", "code = 0")] {
        assert!(crate::network("n.toml", refused).is_err(), "{refused}");
    }
}

#[test]
fn a_limit_for_hardware_addresses_is_hard_also_if_it_has_the_value_of_the_default() {
    let is_default = |keys: &str| {
        let text = format!("[[subnet]]\nprefix = \"10.0.0.0/24\"\nclients = {{ {keys} }}");
        crate::network("n.toml", &text).expect("valid").subnets[0].clients.has_default_mac_limit
    };
    assert!(is_default("") && !is_default("addresses_per_mac = 4"));
}

#[test]
fn two_vendors_may_define_one_code_and_a_class_needs_no_match() {
    let text = r#"
        option_definition = [
            { name = "controller", code = 1, vendor = true, format = "address" },
            { name = "url", code = 1, vendor = true, format = "text" },
        ]
        [[class]]
        name = "radios"
        options.vendor-specific-information = { controller = "10.0.0.5" }
        [[class]]
        name = "phones"
        options.vendor-specific-information = { url = "a" }
        lease.default = "infinite"
    "#;
    let classes = network("n.toml", text).expect("valid").classes;
    let values: Vec<&[u8]> = classes.iter().map(|class| &class.options[0].data[..]).collect();
    assert_eq!(values, [&[1, 4, 10, 0, 0, 5][..], b"\x01\x01a"]);
    assert!(!classes[0].condition.holds(|_| true));
    assert_eq!(classes[1].lease.default_seconds, Some(u32::MAX));
    let both = text.replace("{ url", "{ controller = \"10.0.0.5\", url");
    assert!(lines(network("n.toml", &both).expect_err("one code"))[0].contains("set twice"));
}

#[test]
fn addresses_that_cannot_be_bound_together_are_refused() {
    let check = |listen: &str, rest: &str, expected: &str| {
        let text = format!(
            "[member]\ndata_dir = 'd'\n[peer]\nlisten = '192.0.2.1:6747'\n\
             [dhcp]\nserver_id = '192.0.2.1'\nlisten = [{listen}]\n{rest}"
        );
        let found = member("m.toml", &text).err().map(lines).unwrap_or_default().concat();
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{found}");
    };
    check("'0.0.0.0:67'", "vrf = 'blue'", "");
    check("'0.0.0.0:67', '192.0.2.1:67'", "", "cannot listen on both");
    check("'192.0.2.1:67', '192.0.2.1:67'", "", "cannot listen on both");
    check("'255.255.255.255:67'", "", "not a unicast address");
    check("'192.0.2.1:67'", "[admin]\nlisten = '0.0.0.0:6747'", "in use by `peer.listen`");
    check("'192.0.2.1:67'", "[leasequery]\nlisten_tcp = ['0.0.0.0:6747']", "in use by `leasequery");
}

#[test]
fn the_kea_api_needs_its_own_port_and_a_certificate_beyond_loopback() {
    let read = |more: &str| {
        let start = "member = { data_dir = 'd', role = 'witness' }\npeer.listen = '127.0.0.1:1'";
        crate::member("m.toml", &format!("{start}\n{more}")).map(|config| config.admin.kea)
    };
    assert_eq!(read("").ok(), Some(None));
    let own_ca = "peer.tls = { certificate = 'c', key = 'k', ca = 'a' }";
    for (more, expected) in [
        ("[admin.kea]", "admin.kea.listen"),
        ("admin.kea = { listen = '127.0.0.1:2', version = '3.0' }", "use \"3.2\" or \"2.2\""),
        ("admin.kea = { listen = '127.0.0.1:2', default_service = 'dhcp6' }", "version = \"3.2\""),
        ("admin.kea.listen = '0.0.0.0:6780'", "in use by `admin.listen`"),
        (&format!("{own_ca}\nadmin.kea.listen = '192.0.2.1:8000'"), "TLS is required"),
    ] {
        let said = read(more).unwrap_err().to_string();
        assert!(said.contains(expected), "{said}");
    }
}

#[test]
fn an_invalid_key_or_secret_is_not_also_reported_as_missing() {
    let dns = "[[dns.zone]]\nname = 'z'\nservers = ['::1']\nkey = 'k'\n[[dns.key]]\nname = 'k'";
    let leasequery = "[leasequery]\nauthentication_required = true\n\
        requestor = [{ prefix = '192.0.2.1/32', secret_ids = [7] }]\n\
        [[leasequery.secret]]\nid = 7";
    for (start, rest, expected) in [
        (dns, "secret = '?'", "dns.key[0].secret"),
        (dns, "secret = 'c2VjcmV0'\nalgorithm = 'x'", "dns.key[0].algorithm"),
        (dns, "algorithm = 'gss-tsig'\nprincipal = 'a@B'", "dns.key[0].password"),
        (leasequery, "protocol = 'token'\nsecret = ''", "leasequery.secret[0].secret"),
        (leasequery, "protocol = 'x'\nsecret = 's'", "leasequery.secret[0].protocol"),
    ] {
        let error = network("n.toml", &format!("{start}\n{rest}")).expect_err(rest);
        assert_eq!(Vec::from_iter(error.problems.iter().map(|it| &it.key)), [expected]);
    }
}
