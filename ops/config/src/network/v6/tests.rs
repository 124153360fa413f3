use crate::{network, network_with_warnings};
use proptest::prelude::*;
use replication_ledger::{
    ClassFamily, Field, IdentifyBy, OptionValue6, Prefix6, Question, Range6, Sending, Settings,
    Settings6, VpnNumber,
};
use std::net::Ipv6Addr;

const SUBNET: &str = "[[subnet6]]\nprefix = '2001:db8:1::/64'\n";
const OTHER: &str = "[[subnet6]]\nprefix = '2001:db8:2::/64'\n";
const POOL: &str = "[[prefix_pool]]\nname = 'homes'\nprefix = '2001:db8:100::/40'\nlength = 56\n";

fn read(text: &str) -> Settings {
    network("n.toml", text).unwrap_or_else(|invalid| panic!("{invalid}"))
}

/// Checks that a text has exactly one problem.
#[track_caller]
fn refused(text: &str, expected: &str) {
    let invalid = network("n.toml", text).expect_err(text);
    assert!(invalid.problems.len() == 1 && invalid.to_string().contains(expected), "{invalid}");
}

fn prefix(text: &str) -> Prefix6 {
    text.parse().unwrap()
}

fn shown(options: &[OptionValue6]) -> Vec<String> {
    options.iter().map(|option| format!("{} {}", option.code, option.data)).collect()
}

/// Older members can store only such settings.
#[test]
fn limits_of_a_mac_address_and_a_message_are_inherited() {
    let settings = read(
        "[clients6]\naddresses_per_mac = 0\nprefixes_per_mac = 2\nias_per_type = 16\n\
         [[subnet6]]\nprefix = '2001:db8::/64'\nclients = { prefixes_per_mac = 3 }",
    );
    let it = &settings.ipv6.subnets[0].clients;
    assert_eq!((it.addresses_per_mac_max, it.prefixes_per_mac_max), (Some(u32::MAX), Some(3)));
    assert_eq!(it.ias_per_type_max, Some(16));
}

#[test]
fn a_file_without_ipv6_has_no_ipv6_settings() {
    let settings = read("[clients]\nknown_only = true\n[[subnet]]\nprefix = '10.0.0.0/24'");
    assert_eq!(settings.ipv6, Settings6::default());
}

#[test]
fn unknown_links_get_the_global_settings() {
    let settings = read(
        "[clients6]\nanswer_unknown_links = true\nknown_only = true\naddress_registration = true\n\
         [[when6]]\nmatch = 'exists option6.vendor-class'\noptions.dns-servers = ['2001:db8::53']",
    );
    let link = settings.ipv6.unknown_link.expect("it is enabled");
    assert!(link.clients.known_only && !link.clients.address_registration);
    assert_eq!(link.conditionals.len(), 1);
    refused(&format!("{SUBNET}clients.answer_unknown_links = true"), "unknown key");
}

#[test]
fn a_second_dynamic_address_is_off_by_default() {
    let subnets = read(&format!("{SUBNET}{OTHER}clients.global_and_local = true")).ipv6.subnets;
    assert!(!subnets[0].clients.global_and_local && subnets[1].clients.global_and_local);
}

#[test]
fn the_examples_of_the_pages_are_valid() {
    let pages = [
        include_str!("../../../../../docs/reference/configuration.md"),
        include_str!("../../../../../docs/reference/classes.md"),
    ];
    let blocks = pages.iter().flat_map(|page| page.split("```"));
    let examples = blocks.filter_map(|block| block.strip_prefix("toml network"));
    let examples: Vec<_> = examples.filter(|text| text.contains("options6")).map(read).collect();
    assert_eq!(examples.len(), 4);
}

#[test]
fn a_provider_has_subnets_prefix_pools_and_reservations() {
    let Settings { ipv6, leasequery, .. } = read(&format!(
        "server_duid = '00:03:00:01:02:00:00:00:00:01'
        leasequery.permitted = ['10.20.0.1/32', '2001:db8:ff::20/128']
        leasequery.requestor = [{{ prefix = '2001:db8:fe::/64', queries = ['relay_id'] }}]
        [[prefix_pool]]
        name = 'shops'
        prefix = '2001:db8:200::/40'
        length = 48
        {POOL}exclude = ['2001:db8:1ff::/48', '2001:db8:100:1::/64']
        link_subnet = 255
        {SUBNET}pools = ['2001:db8:1::/64']
        exclude = ['2001:db8:1::/65']
        prefix_pools = ['shops', 'homes']
        [[subnet6.reservation]]
        mac = '00:16:3e:00:00:07'
        address = '2001:db8:1::7'
        prefix = '2001:db8:1ff::/48'"
    ));
    let (subnet, homes) = (&ipv6.subnets[0], &ipv6.prefix_pools[0]);
    assert!(ipv6.prefix_pools_of(subnet).map(|pool| &pool.name).eq(["shops", "homes"]));
    assert_eq!(homes.size(), 65_536 - 256 - 1);
    let in_pool = |text| ipv6.in_pool(VpnNumber::GLOBAL, prefix(text));
    assert!(in_pool("2001:db8:100:100::/56") && in_pool("2001:db8:1:0:8000::1"));
    assert!(
        !in_pool("2001:db8:100::/56") && !in_pool("2001:db8:101::/60") && !in_pool("2001:db8:1::1")
    );
    assert_eq!(
        homes.link_prefix(prefix("2001:db8:101::/56")),
        Some(prefix("2001:db8:101:ff::/64"))
    );
    let reserved = subnet.reservation_of(prefix("2001:db8:1::7").address).unwrap();
    assert_eq!(reserved.prefix, Some(prefix("2001:db8:1ff::/48")));
    assert_eq!(ipv6.server_duid.as_ref().map(|duid| duid.len()), Some(10));
    let permits = |text| leasequery.permits6(prefix(text).address);
    assert!(permits("2001:db8:ff::20") && permits("2001:db8:fe::9") && !permits("2001:db8:ff::21"));
    assert_eq!((leasequery.permitted.len(), leasequery.requestors.len()), (1, 0));
}

#[test]
fn the_innermost_level_with_a_key_counts() {
    let settings = read(&format!(
        "clients = {{ known_only = true, rapid_commit = true, name_suffix = 'example.net' }}
        clients6 = {{ identify_by = 'remote-id', hold = '1h' }}
        lease6.valid = '2h'
        [[network]]
        name = 'north'
        vpn = 'red'
        lease6.preferred = '30m'
        options6 = {{ sol-max-rt = 60, inf-max-rt = 60 }}
        {SUBNET}clients = {{ identify_by = 'duid', known_only = false }}
        {OTHER}network = 'north'
        lease.valid = '10m'
        options.sol-max-rt = 255"
    ));
    let found = settings.ipv6.subnets.iter().map(|subnet| {
        let (times, rules) = (subnet.lifetimes, &subnet.clients);
        assert!(rules.name_suffix == "example.net" && !rules.rapid_commit);
        (
            times.preferred_seconds,
            times.valid_seconds,
            rules.identify_by,
            rules.hold_seconds,
            rules.known_only,
        )
    });
    let expected =
        [(3600, 7200, IdentifyBy::Duid, 0, false), (600, 600, IdentifyBy::RemoteId, 3600, true)];
    assert_eq!(found.collect::<Vec<_>>(), expected);
    assert_eq!(shown(&settings.ipv6.subnets[1].options), ["82 000000ff", "83 0000003c"]);
    assert!(!settings.packet_rules.vss, "IPv4 messages are read as before");
}

// proves [V-43]
#[test]
fn options_are_read_by_name_code_and_definition() {
    let settings = read(
        "option_definition6 = [
            { name = 'site', code = 65000, format = 'u16' },
            { name = 'config-file', code = 33, format = 'text', enterprise = 4491 },
        ]
        [options6]
        aftr-name = { value = 'a.b', send = 'always' }
        dns-servers = { send = 'never' }
        site = 7
        raw = { code = 999, value = '0x0102' }
        vendor-opts = { 4491 = { config-file = 'a', 2 = '0xff' }, 9 = { 1 = 'b' } }",
    );
    let options = settings.ipv6.options;
    let expected = [
        "17 000000090001000162",
        "17 0000118b00020001ff0021000161",
        "23 ",
        "64 0161016200",
        "999 0102",
        "65000 0007",
    ];
    assert_eq!(shown(&options), expected);
    assert_eq!((options[2].sending, options[3].sending), (Sending::Never, Sending::Always));
    let check = |keys: &str, expected| refused(&format!("[options6]\n{keys}"), expected);
    check("vendor-opts.9.1 = 'a'\nx = { code = 17, value = '0x00000009' }", "17 is already set");
    check("dns-servers = ['10.0.0.1']", "n.toml:2: options6.dns-servers: invalid value");
    check("domain-name-servers = ['::1']", "did you mean `dns-servers`?");
    check("ntp-servers = ['::1']", "did you mean `ntp-server`?");
    refused("[options]\ndns-servers = ['::1']", "`domain-name-servers`? this is a DHCPv6 option");
    check("x = { code = 3, value = 'a' }", "ia-na cannot be configured");
    check("preference = 255", "set `preference`");
    check(&format!("x = {{ code = 999, value = '{}' }}", "a".repeat(70_000)), "the limit is");
}

// proves [V-39]
#[test]
fn mistakes_of_subnets_are_named() {
    let check = |keys: &str, expected| refused(&format!("{SUBNET}{keys}"), expected);
    refused("[[subnet6]]\nprefix = '2001:db8::1/64'", "use \"2001:db8::/64\"");
    refused("[[subnet6]]\nprefix = 'fe80::/64'", "link-local");
    refused("[[subnet]]\nprefix = '2001:db8::/64'", "[[subnet6]]");
    check(SUBNET, "overlaps 2001:db8:1::/64 in subnet6[0]");
    check(
        "pools = ['2001:db8:1::/48']",
        "n.toml:3: subnet6[0].pools[0]: 2001:db8:1::/48 is not inside one /64",
    );
    check("lease = { preferred = '2h', valid = '1h' }", "exceeds the valid lifetime");
    check("lease.valid = 'infinite'", "is too long");
    check("lease.renew = 0.9", "renew must be less than rebind");
    check("clients.hold = '1d'", "set `identify_by`");
    check("clients.identify_by = 'line'", "\"subscriber-id\" or \"interface-id\"");
    check(
        &format!("interface_ids = ['a']\n{OTHER}interface_ids = ['a']"),
        "interface ID a is also listed for another link",
    );
    check(
        &format!("network = 'n'\n{OTHER}network = 'n'\nclients.mac_from = []"),
        "same `identify_by`",
    );
    check(
        "network = 'n'\nvpn = 'red'\n[[subnet]]\nprefix = '10.0.0.0/8'\nnetwork = 'n'",
        "a different VPN",
    );
}

#[test]
fn mistakes_of_prefix_pools_are_named() {
    let check = |pool: &str, expected| {
        refused(&format!("{SUBNET}prefix_pools = ['homes']\n{pool}"), expected)
    };
    check(&POOL.replace("homes", "home"), "did you mean `home`?");
    check(&POOL.replace("56", "32"), "length: must be an integer from 40 to 64");
    check(&format!("{POOL}link_subnet = 256"), "from 0 to 255");
    check(&format!("{POOL}exclude = ['2001:db8:200::/48']"), "is not inside");
    check(&format!("{POOL}vpn = 'red'"), "a different VPN");
    check(&POOL.repeat(2), "another prefix pool");
    check(&(POOL.replace("homes", "more") + POOL), "prefix pools must not overlap");
    let (around, advice) = (POOL.replace(":100::", "::"), "exclude = [\"2001:db8:1::/64\"]");
    check(&around, advice);
    let (_, warnings) = network_with_warnings("", &format!("{SUBNET}{around}{advice}")).unwrap();
    assert!(warnings[0].reason.contains("until a subnet lists homes"), "{warnings:?}");
}

// proves [V-09]
#[test]
fn reservations_never_overlap() {
    let check = |keys: &[&str], expected| {
        let tables = (1..)
            .zip(keys)
            .map(|(n, keys)| format!("[[subnet6.reservation]]\nduid = '0:2:{n}'\n{keys}\n"));
        refused(&format!("{POOL}{SUBNET}{}", tables.collect::<String>()), expected);
    };
    check(&[""], "has no address or prefix");
    check(&["address = '2001:db8:1::'"], "reserved interface identifier");
    check(&["address = '2001:db8:2::1'"], "is not inside");
    check(&["address = '2001:db8:1::1'\nremote-id = 'a'"], "has 2 client identifiers");
    check(&["address = '2001:db8:1::1'"; 2], "in subnet6[0].reservation[0]; remove one");
    check(&["prefix = '2001:db8:9::/80'"], "must be /16 to /64");
    check(&["prefix = '2001:db8:100::/48'"], "which delegates /56");
    check(&["prefix = '2001:db8:1::/48'"], "overlaps the subnet");
    check(&["prefix = '2001:db8:9:100::/56'", "prefix = '2001:db8:9::/48'"], "remove one");
}

#[test]
fn a_class_is_for_ipv4_unless_it_says_otherwise() {
    let class = |keys: &str| format!("[[class]]\nname = 'c'\n{keys}\n");
    refused(&class("match = 'exists duid'"), "family = \"ipv6\"");
    refused(&class("options6.sol-max-rt = 60"), "`family` to \"all\"");
    refused(&class("family = 'ipv6'\nmatch = 'not exists option.60'"), "only in DHCPv4");
    refused(&class("family = 'ipv6'\naddresses = 5"), "only to DHCPv4");
    refused(&class("prefixes = 5"), "only to DHCPv6");
    let own =
        &read(&class("family = 'ipv6'\nprefixes = 5\naddresses_per_line = 2")).classes[0].ipv6;
    assert_eq!((own.prefixes.total, own.addresses.per_line), (Some(5), Some(2)));
    refused(
        &(class("") + POOL + "classes = ['c']"),
        "does not apply to this pool's address family",
    );
    let expression = "link-address in [2001:db8::/48, 2001:db8::5] or exists relay6.interface-id";
    let settings =
        read(&class(&format!("family = 'all'\nmatch = '{expression}'\nlease6.valid = '1m'")));
    let class = &settings.classes[0];
    assert_eq!((class.family, class.ipv6.lifetimes.valid_seconds), (ClassFamily::All, Some(60)));
    let holds = |field, text| {
        class.condition.holds(|question| match question {
            Question::Value(part, test) => {
                part.field == field && part.passes(test, &prefix(text).address.octets())
            }
            _ => false,
        })
    };
    assert!(holds(Field::LinkAddress, "2001:db8::6") && holds(Field::Relay6(18), "::"));
    assert!(!holds(Field::LinkAddress, "2001:db8:1::"));
}

#[test]
fn an_inner_level_replaces_the_conditional_settings_around_it() {
    let outer = "[[when6]]\nmatch = 'exists duid'\nlease.valid = '1m'\noptions.sol-max-rt = 60\n";
    let inner = "options.sol-max-rt = 90\n[[subnet6.when]]\nmatch = 'known'\nlease.valid = '2m'\n";
    let subnets = read(&format!("{outer}{SUBNET}{inner}{OTHER}lease.valid = '1h'")).ipv6.subnets;
    let left = |at: usize| {
        Vec::from_iter(
            subnets[at]
                .conditionals
                .iter()
                .map(|it| (it.lifetimes.valid_seconds, it.options.len())),
        )
    };
    assert_eq!(left(0), [(Some(120), 0), (Some(60), 0)]);
    assert_eq!(left(1), [(None, 1)]);
    refused(&format!("{POOL}[[prefix_pool.when]]\nmatch = 'exists option.60'"), "only in DHCPv4");
}

#[test]
fn a_server_may_have_only_dhcp6() {
    let member = |keys: &str| {
        let text = format!("member.data_dir = 'd'\npeer.listen = '[::1]:6747'\n[dhcp6]\n{keys}");
        crate::member("m.toml", &text).map_err(|invalid| invalid.to_string())
    };
    let config = member("listen = ['[::]:547']\ninterfaces = ['eth1']").unwrap();
    assert!(config.dhcp.is_none() && config.dhcp6.is_some_and(|it| it.interfaces == ["eth1"]));
    assert!(member("listen = []").unwrap_err().contains("no address or interface"));
    assert!(member("listen = ['[::1]:546']").unwrap_err().contains("the client port"));
    assert!(member("listen = ['[::1]:547', '[::]:547']").unwrap_err().contains("listen on both"));
}

proptest! {
    /// The ranges lie at both ends of IPv6.
    #[test]
    fn a_pool_keeps_exactly_the_addresses_that_are_not_excluded(
        pool in (-8i128..8, -8i128..8),
        cuts in prop::collection::vec((-8i128..8, -8i128..8), 0..4),
    ) {
        let at = |number: i128| Ipv6Addr::from(number as u128);
        let range = |(a, b)| Range6 { first: at(a).min(at(b)), last: at(a).max(at(b)) };
        let mut cuts: Vec<Range6> = cuts.into_iter().map(range).collect();
        cuts.sort();
        let left = range(pool).without(cuts.iter().copied());
        prop_assert!(left.is_sorted_by(|one, next| one.last < next.first));
        for address in (-9..9).map(at) {
            let has = |ranges: &[Range6]| ranges.iter().any(|range| range.contains(address));
            prop_assert_eq!(has(&left), has(&[range(pool)]) && !has(&cuts));
        }
    }
}
