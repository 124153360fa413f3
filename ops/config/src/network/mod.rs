//! network.toml: the settings that all members share, from text to [`Settings`].

pub(crate) mod boot;
mod classes;
pub(crate) mod clients;
mod computed;
mod conditionals;
pub(crate) mod definitions;
mod description;
mod dns;
mod draft_numbers;
pub(crate) mod hooks;
mod key_secret;
mod keys;
mod layer;
mod lease;
mod leasequery;
mod mistakes;
mod names;
pub(crate) mod option_names;
pub(crate) mod options;
mod outline;
mod placed;
mod pools;
mod radius;
mod span;
pub(crate) mod v6;
pub(crate) mod validate;
pub(crate) mod vendor_options;
pub(crate) mod vpns;

use super::expression::Names;
use super::{named_key, old_names, value};
use boot::BootKeys;
use layer::{Layer, NetworkKeys};
use ops_config_file::{ConfigValue, InvalidFile, Problem, Problems, Section, parse};
use outline::Outline;
use placed::{listed, placed, values};
use pools::Pools;
use replication_ledger::{
    AddressRange, Allocation, AutoPartnerDown, Boot, ClientRules, Conditional, KeyDefinition,
    LeaseTimes, MemberId, OptionValue, Prefix, Prefix6, Reservation, ReservationKey, Settings,
    Subnet, SubnetDescription, Vpn, VpnAddress, VpnNumber,
};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::rc::Rc;
use vendor_options::VendorSubOptions;

/// A subnet with the positions of values that may conflict with other parts of the file.
pub(super) struct SubnetDraft<'a> {
    item: ConfigValue<'a>,
    prefix: Prefix,
    network: Option<String>,
    pools: Pools<'a>,
    allocation: Allocation,
    relays: Vec<(Ipv4Addr, ConfigValue<'a>)>,
    options: Vec<OptionValue>,
    lease: LeaseTimes,
    boot: Boot,
    reservations: Vec<(Reservation, ConfigValue<'a>)>,
    clients: ClientRules,
    vpn: Vpn,
    conditionals: Vec<Conditional>,
    description: SubnetDescription,
}

impl<'a> SubnetDraft<'a> {
    fn outline(&self) -> Outline<'_, Prefix, AddressRange> {
        let reservations = self.reservations.iter();
        Outline {
            item: &self.item,
            id: self.description.id,
            vpn: &self.vpn,
            prefix: self.prefix,
            network: self.network.as_deref(),
            pools: &self.pools.ranges,
            excluded: &self.pools.excluded,
            relays: self.relays.iter().map(|(relay, item)| ((*relay).into(), item)).collect(),
            reservations: reservations
                .map(|(it, item)| (&it.key, Some(it.address.into()), item))
                .collect(),
        }
    }

    fn reservations(&self) -> impl Iterator<Item = (&Reservation, &ConfigValue<'a>, VpnNumber)> {
        let vpn = self.vpn.number();
        self.reservations.iter().map(move |(reservation, item)| (reservation, item, vpn))
    }
}

/// Parses network.toml. `file` is its name in messages. The settings have no revision and no text
/// yet.
///
/// # Errors
/// The first problems of the file.
pub fn network(file: &str, text: &str) -> Result<Settings, InvalidFile> {
    network_with_warnings(file, text).map(|(settings, _)| settings)
}

/// Does the same as [`network`], and returns warnings about values that are valid, but probably a
/// mistake.
///
/// # Errors
/// Those of [`network`].
pub fn network_with_warnings(
    file: &str,
    text: &str,
) -> Result<(Settings, Vec<Problem>), InvalidFile> {
    network_with_default(file, text, VendorSubOptions::MergeIfValid)
}

/// Does the same as [`network_with_warnings`], with this default of `cluster.vendor_sub_options`.
///
/// # Errors
/// Those of [`network`].
pub fn network_with_default(
    file: &str,
    text: &str,
    default: VendorSubOptions,
) -> Result<(Settings, Vec<Problem>), InvalidFile> {
    let invalid = match read_file(file, text, default) {
        Err(invalid) if default == VendorSubOptions::MergeIfValid => invalid,
        read => return read,
    };
    let excess = invalid.problems.iter().find(|it| it.reason.starts_with(conditionals::TOO_MANY));
    let Some(excess) = excess.cloned() else { return Err(invalid) };
    let (settings, mut warnings) = read_file(file, text, VendorSubOptions::Replace)?;
    let reason = "vendor sub-options are not merged across levels, because this section would \
                  inherit too many `when` entries; remove some entries, or set \
                  vendor_sub_options = \"replace\" in [cluster]";
    warnings.insert(0, Problem { reason: reason.into(), ..excess });
    Ok((settings, warnings))
}

fn read_file(
    file: &str,
    text: &str,
    default: VendorSubOptions,
) -> Result<(Settings, Vec<Problem>), InvalidFile> {
    let none = RefusedReservations::default();
    ops_config_file::check_beginning(file, text, |root| drop(read(root, &none, default)))?;
    let problems = Problems::new(text);
    let table = parse(text, &problems);
    let settings =
        table.as_ref().map(|table| read(Section::root(table, &problems), &none, default));
    drop(table);
    problems.conclude(file, settings)
}

/// Problems of reservations that only a cluster can find, by what they reserve.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RefusedReservations {
    /// Those of `[[subnet.reservation]]`.
    pub ipv4: BTreeMap<VpnAddress, String>,
    /// Those of `[[subnet6.reservation]]`.
    pub ipv6: BTreeMap<(VpnNumber, Prefix6), String>,
}

/// Returns these problems of reservations with their lines. `text` is valid except for them.
pub fn reservation_problems(text: &str, reasons: &RefusedReservations) -> Vec<Problem> {
    let problems = Problems::new(text);
    let table = parse(text, &problems);
    let read = table
        .as_ref()
        .map(|table| read(Section::root(table, &problems), reasons, VendorSubOptions::Replace));
    drop(table);
    let invalid = problems.conclude("", read).err();
    let mut found = invalid.map(|invalid| invalid.problems).unwrap_or_default();
    // An encrypted secret is a problem, too.
    let is_asked = |problem: &Problem| {
        reasons.ipv4.values().chain(reasons.ipv6.values()).any(|reason| *reason == problem.reason)
    };
    let has_asked = found.iter().any(is_asked);
    // The entry without a key says that more follow.
    found.retain(|problem| is_asked(problem) || has_asked && problem.key.is_empty());
    found
}

fn read(
    mut root: Section<'_>,
    refused: &RefusedReservations,
    default: VendorSubOptions,
) -> Settings {
    let merges_vendor_options = default != VendorSubOptions::Replace;
    let mut settings = Settings { merges_vendor_options, ..Settings::default() };
    if let Some(cluster) = root.section("cluster") {
        read_cluster(cluster, &mut settings);
    }
    let mut cluster = Layer::read(&mut root, &mut settings);
    if let Some(section) = root.section("options") {
        settings.options = options::read(&section, &cluster.definitions);
    }
    settings.vendor_classes = layer::vendor_classes(&mut root, &cluster.definitions);
    settings.keys = keys::read(&mut root, &cluster.definitions);
    cluster.keys = settings.keys[..].into();
    let radius_section = root.take("radius");
    cluster.has_radius = radius_section.is_some();
    settings.classes = classes::read(&mut root, &cluster);
    cluster.class_names = Rc::new(settings.classes.iter().map(|c| c.name.clone()).collect());
    cluster.class_families = settings.classes.iter().map(|class| class.family).collect();
    let fits_default = cluster.lease.fits_default();
    cluster.conditionals = conditionals::read(&mut root, cluster.names(), fits_default, Vec::new());
    cluster.ipv6 =
        Rc::new((*cluster.ipv6).clone().with_conditionals(root.take("when6"), cluster.names()));
    let networks = layer::networks(&mut root, &cluster);
    let subnets = root.take("subnet").map(|item| item.items()).unwrap_or_default();
    let mut drafts: Vec<SubnetDraft<'_>> =
        subnets.into_iter().filter_map(|item| read_subnet(item, &cluster, &networks)).collect();
    validate::subnets(&mut drafts);
    mistakes::warn(&drafts, &settings);
    for (reservation, item, vpn) in drafts.iter().flat_map(SubnetDraft::reservations) {
        if let Some(reason) = refused.ipv4.get(&VpnAddress { vpn, ip: reservation.address }) {
            item.fail(reason);
        }
    }
    settings.subnets = drafts.into_iter().map(finish_subnet).collect();
    // They are sorted by the number of their VPN, and the global one has the lowest.
    let last = settings.subnets.last();
    settings.packet_rules.vss = last.is_some_and(|s| s.vpn.number() != VpnNumber::GLOBAL);
    v6::read(&mut root, &cluster, &networks, &refused.ipv6, &mut settings);
    layer::check_used(&networks, &settings);
    if let Some(section) = root.section("leasequery") {
        settings.leasequery = leasequery::read(section, &settings);
    }
    if let Some(mut section) = root.section("history") {
        if let Some(seconds) = section.take("keep").and_then(|item| item.parse(value::duration)) {
            settings.history_keep_seconds = seconds;
        }
        section.finish();
    }
    radius::read(radius_section, &mut settings);
    settings.hooks = hooks::read(root.take("hook"));
    // Zones do not count as uses. After a VPN's last subnet is removed, its names must still be
    // deleted from its zone.
    cluster.vpns.check_used(&settings);
    settings.dns = root.section("dns").map(|section| Box::new(dns::read(section, &cluster.vpns)));
    // A file without vendor options has the same settings in every data format.
    settings.merges_vendor_options &= vendor_options::are_configured(&settings);
    root.finish();
    settings
}

/// The shortest `auto_partner_down`, in seconds.
const AUTO_PARTNER_DOWN_MIN: u32 = 60;

fn read_cluster(mut cluster: Section<'_>, settings: &mut Settings) {
    if let Some(item) = cluster.take("mclt") {
        match item.parse(value::duration) {
            Some(0) => item.fail("must not be 0; the usual value is \"1h\""),
            Some(seconds) => {
                settings.mclt_seconds = seconds;
                settings.mclt_max_seconds = seconds;
            }
            None => {}
        }
    }
    if let Some(seconds) = cluster.take("margin").and_then(|item| item.parse(value::duration)) {
        settings.margin_seconds = seconds;
    }
    if let Some(item) = cluster.take("takeover")
        && let Some(seconds) = item.parse(value::duration)
    {
        match u16::try_from(seconds) {
            Ok(seconds) => settings.takeover_secs = seconds,
            Err(_) => item.fail(
                "must fit in the 16-bit `secs` field of the DHCP header; use at \
                most \"18h\"",
            ),
        }
    }
    if let Some(order) = cluster.take("auto_partner_down").and_then(old_names::partner_down_table) {
        settings.auto_partner_down = read_auto_partner_down(order);
    }
    let choice = |text: &str| match text {
        "serve" => Ok(false),
        "wait" => Ok(true),
        _ => Err("must be \"serve\" or \"wait\"".to_owned()),
    };
    if let Some(waits) = cluster.take("after_restart").and_then(|item| item.parse(choice)) {
        settings.waits_after_restart = waits;
    }
    if let Some(item) = cluster.take("single_server_relays") {
        settings.single_server_relays = item.parse_each(network_of_any_family);
    }
    let merges = |text: &str| value::choice(text, &[("merge", true), ("replace", false)]);
    if let Some(merges) = cluster.take("vendor_sub_options").and_then(|item| item.parse(merges)) {
        settings.merges_vendor_options = merges;
    }
    cluster.finish();
}

/// Parses an address or a network. IPv4 is mapped into IPv6.
fn network_of_any_family(text: &str) -> Result<replication_ledger::Prefix6, String> {
    use ipnet::IpNet;
    let network = text.parse().or_else(|_| text.parse::<std::net::IpAddr>().map(IpNet::from));
    let (address, len) = match network {
        Ok(IpNet::V4(network)) => (network.addr().to_ipv6_mapped(), network.prefix_len() + 96),
        Ok(IpNet::V6(network)) => (network.addr(), network.prefix_len()),
        Err(_) => {
            return Err(format!(
                "`{text}` is not an address or a network; use a value such as \"10.30.0.1\" or \
                 \"2001:db8::/48\""
            ));
        }
    };
    (address, len).try_into().map_err(|reason| format!("`{text}`: {reason}"))
}

fn read_auto_partner_down(mut order: Section<'_>) -> Option<AutoPartnerDown> {
    let member = order
        .need(
            "member",
            "specify the ID of the member that may automatically declare its partner \
            down",
        )
        .and_then(|item| item.integer(1..=u64::from(u32::MAX)));
    let after = order.need("after", "add a setting such as after = \"5m\"").and_then(|item| {
        let seconds = item.parse(value::duration)?;
        if seconds < AUTO_PARTNER_DOWN_MIN {
            item.fail(
                "this delay is too short, so a restart of the other server could be mistaken for \
                 a failure; use at least \"1m\"",
            );
        }
        Some(seconds)
    });
    order.finish();
    Some(AutoPartnerDown { member: MemberId(member?), seconds: after? })
}

fn read_subnet<'a>(
    item: ConfigValue<'a>,
    cluster: &Layer<'a>,
    networks: &BTreeMap<&str, NetworkKeys<'a>>,
) -> Option<SubnetDraft<'a>> {
    let mut section = item.section()?;
    let prefix = section
        .need("prefix", "add a setting such as prefix = \"10.20.0.0/16\"")
        .and_then(|item| item.parse(subnet_prefix));
    let description = description::read(&mut section);
    let network = section.take("network").and_then(|item| item.text().map(str::to_owned));
    let relays = placed(section.take("relays"), value::address);
    let named = network.as_deref().and_then(|name| networks.get(name));
    let layer = named.map_or(cluster, |known| &known.layer).with(&mut section);
    let pools = Pools::read(&mut section, &layer);
    let reservations = listed(section.take("reservation"));
    let uses_radius = radius::is_used(&mut section, cluster.has_radius);
    section.finish();
    let names = layer.names();
    let reservations = reservations.filter_map(|item| read_reservation(item, names)).collect();
    Some(SubnetDraft {
        item,
        prefix: prefix?,
        network,
        pools,
        allocation: layer.allocation.unwrap_or_default(),
        relays,
        options: layer.options,
        lease: layer.lease.times(),
        boot: layer.boot,
        reservations,
        clients: ClientRules {
            uses_radius,
            ..layer.clients.rules(layer.lease.quarantine_seconds())
        },
        vpn: layer.vpn,
        conditionals: layer.conditionals,
        description,
    })
}

fn subnet_prefix(text: &str) -> Result<Prefix, String> {
    match value::prefix6(text) {
        Ok(_) => Err(format!("`{text}` is not an IPv4 prefix; use [[subnet6]] for an IPv6 subnet")),
        Err(_) => value::prefix(text),
    }
}

fn read_reservation<'a>(
    item: ConfigValue<'a>,
    names: Names<'_>,
) -> Option<(Reservation, ConfigValue<'a>)> {
    let mut section = item.section()?;
    let address = section
        .need("address", "specify the address to reserve")
        .and_then(|item| item.parse(value::address));
    let host_name = section.take("hostname").and_then(|item| item.text().map(str::to_owned));
    let options = section.section("options").map(|keys| options::read(&keys, names.definitions));
    let boot =
        section.section("boot").map(|section| BootKeys::read(section, names.definitions).values);
    let client_id: ReadKey = |text| value::hex(text).map(ReservationKey::ClientIdentifier);
    let mut keys = take_keys(&mut section, names.keys, false);
    keys.extend(section.take("client-id").map(|item| item.parse(client_id)));
    let expression = section.take("match");
    let condition = expression.as_ref().and_then(|item| classes::condition(item, names));
    if let Some(item) = &expression {
        keys.push(item.text().map(|text| ReservationKey::Matching(text.as_bytes().into())));
    }
    let transfer = section.take("transfer").filter(|item| item.boolean() == Some(true));
    section.finish();
    if keys.len() != 1 {
        item.fail(format!(
            "the reservation has {} client identifiers; specify exactly one of mac, client-id, \
             circuit-id, remote-id, subscriber-id, relay-id, key or match",
            keys.len()
        ));
        return None;
    }
    let key = keys.pop().flatten()?;
    let options = options.unwrap_or_default();
    let boot = boot.unwrap_or_default();
    let condition = condition.map(Box::new);
    if let Some(transfer) = transfer.as_ref().filter(|_| !key.names_line(names.keys)) {
        transfer.fail(crate::hosts::TRANSFER_NEEDS_LINE);
    }
    let (address, allows_transfer) = (address?, transfer.is_some());
    Some((Reservation { key, address, host_name, options, boot, condition, allows_transfer }, item))
}

type ReadKey = fn(&str) -> Result<ReservationKey, String>;

/// Reads the keys by which reservations of both families name a client. Wrong ones are `None`.
fn take_keys(
    section: &mut Section<'_>,
    defined: &[KeyDefinition],
    is_ipv6: bool,
) -> Vec<Option<ReservationKey>> {
    let mut keys = Vec::new();
    let mut key = |name, read: ReadKey| {
        if let Some(item) = section.take(name) {
            keys.push(item.parse(read));
        }
    };
    key("mac", |text| value::mac(text).map(ReservationKey::Hardware));
    key("circuit-id", |text| value::identifier(text).map(ReservationKey::CircuitId));
    key("remote-id", |text| value::identifier(text).map(ReservationKey::RemoteId));
    key("subscriber-id", |text| value::identifier(text).map(ReservationKey::SubscriberId));
    key("relay-id", |text| value::identifier(text).map(ReservationKey::RelayId));
    let named = |text: &str| {
        let key = named_key::parse(text)?;
        named_key::check(&key, defined, &[is_ipv6]).map(|()| key)
    };
    keys.extend(section.take("key").map(|item| item.parse(named)));
    keys
}

fn finish_subnet(draft: SubnetDraft<'_>) -> Subnet {
    Subnet {
        prefix: draft.prefix,
        network: draft.network,
        pools: draft.pools.left(),
        pool_rules: draft.pools.rules,
        allocation: draft.allocation,
        relays: values(&draft.relays),
        options: draft.options,
        lease: draft.lease,
        boot: draft.boot,
        reservations: draft.reservations.into_iter().map(|(reserved, _)| reserved).collect(),
        clients: draft.clients,
        vpn: draft.vpn,
        conditionals: draft.conditionals,
        description: draft.description,
    }
}
