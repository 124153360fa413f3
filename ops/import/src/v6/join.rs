//! Adds the hosts of DHCPv6 to those of IPv4.
//!
//! A host applies to IPv6 on one link or on all, and is merged with the IPv4 host that has its key.
//! Where that is impossible, it becomes a `[[subnet6.reservation]]`.

use super::options::Options6;
use super::{Link, Subnet6};
use crate::hosts::{Host, HostKey, KeyKind};
use crate::parameters::Parameters;
use crate::report::ImportReport;
use std::collections::{BTreeMap, BTreeSet};

const NOT_IMPORTED: &str = "This host could not be imported. If another host has the same \
    identifier, merge the two in hosts.jsonl. If not, the host uses a type of identifier that is \
    valid only within a subnet; add a [[subnet6.reservation]] to the client's subnet.";

/// Where the client of a host that is limited to one link counted as `known`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Known {
    /// No setting depends on it.
    Unused,
    OnOwnLink,
    Everywhere,
}

/// The keys that are in use, each on one link or on all.
type UsedKeys = BTreeSet<(HostKey, Option<Link>)>;

pub(super) fn join(
    hosts: &mut Vec<Host>,
    hosts6: Vec<Host>,
    subnets: &mut [Subnet6],
    known: Known,
    known_class: Option<&String>,
    report: &mut ImportReport,
) {
    report_order(&hosts6, report);
    let (by_key, by_key6) = (positions(hosts), positions(&hosts6));
    let (mut used, mut own) = (UsedKeys::new(), Vec::new());
    for mut host in hosts6 {
        let is_unique = is_unique(&host, &by_key6);
        if is_unique && known != Known::OnOwnLink {
            free_from_link(&mut host);
        }
        let twins: BTreeSet<usize> =
            host.keys.iter().filter_map(|key| by_key.get(key)).flatten().copied().collect();
        report_block(&host, twins.iter().map(|twin| &hosts[*twin]), report);
        let (link, shown) = (own_link(&host, subnets), format!("host {}", host.name));
        if twins.is_empty() && host.keys.iter().all(|key| key.0 != KeyKind::CircuitId) {
            match claim(&mut used, &host, link) {
                true => own.push(host),
                false => report.missing(&host.place, &shown, NOT_IMPORTED),
            }
            continue;
        }
        let twin = twins.first().filter(|twin| {
            twins.len() == 1 && is_unique && may_join(&hosts[**twin], &host, &by_key)
        });
        if known == Known::Everywhere
            && twin.is_none_or(|twin| link.is_some() && hosts[*twin].subnet.is_some())
        {
            let advice = "This reservation's client counts as `known` only on the link of the \
                reservation. If it also uses other links, add a reservation there.";
            report.changed(&host.place, &shown, advice);
        }
        match twin {
            Some(twin) => absorb(&mut hosts[*twin], host, report),
            None => reserve(host, subnets, &mut used, report),
        }
    }
    let others = own.iter().filter(|_| known == Known::Everywhere);
    let others: Vec<Host> =
        others.filter_map(|host| elsewhere(host, known_class, &mut used)).collect();
    hosts.extend(own.into_iter().chain(others));
}

/// Records the keys of a host. False if another host has one of them on this link.
fn claim(used: &mut UsedKeys, host: &Host, link: Option<Link>) -> bool {
    let keys = host.keys.iter().map(|key| (key.clone(), link.clone()));
    let is_free = keys.clone().all(|key| !used.contains(&key));
    used.extend(keys.filter(|_| is_free));
    is_free
}

fn own_link(host: &Host, subnets: &[Subnet6]) -> Option<Link> {
    let prefix = host.ipv6.as_ref()?.own_subnet()?;
    Some(subnets[Subnet6::find(subnets, prefix.address)?].link())
}

/// Returns a host that only makes this one's client known on other links, unless it is already.
fn elsewhere(host: &Host, known_class: Option<&String>, used: &mut UsedKeys) -> Option<Host> {
    let keys = host.keys.iter().filter(|key| host.is_known && used.insert(((*key).clone(), None)));
    let keys: BTreeSet<HostKey> = keys.cloned().collect();
    (!keys.is_empty()).then(|| Host {
        keys,
        classes: known_class
            .into_iter()
            .filter(|name| host.classes.contains(*name))
            .cloned()
            .collect(),
        note: Some("known to the pools of other links".to_owned()),
        ipv6: Some(Box::default()),
        ..Host::new(&format!("{}-elsewhere", host.name), &host.place)
    })
}

/// Reports once that hosts use different kinds of keys, which the old servers try in another order.
fn report_order(hosts: &[Host], report: &mut ImportReport) {
    let kind = |host: &Host| host.keys.first().map(|key| key.0);
    if let Some(host) = hosts.iter().find(|host| kind(host) != kind(&hosts[0])) {
        let advice = "The DHCPv6 hosts use different types of identifiers. If a client matches \
            several hosts, Leasehold chooses by DUID, MAC address, Interface-Id, Remote-ID and \
            Subscriber-ID, in that order. Merge any hosts that belong to one client.";
        report.changed(&host.place, &format!("host {}", host.name), advice);
    }
}

fn report_block<'h>(
    host: &Host,
    mut twins: impl Iterator<Item = &'h Host>,
    report: &mut ImportReport,
) {
    if !host.blocked && twins.any(|twin| twin.blocked && twin.subnet.is_none()) {
        let advice = "The IPv4 host with this identifier is blocked, and blocking applies to \
            both IPv4 and IPv6. To serve the client over IPv6 only, unblock the host and add \
            a [[class]] that ignores its DHCPv4 requests.";
        report.missing(&host.place, &format!("host {}", host.name), advice);
    }
}

/// Lets a host count everywhere if no other link would treat it differently for that.
fn free_from_link(host: &mut Host) {
    let Some(own) = &mut host.ipv6 else { return };
    own.is_of_one_link &= host.blocked
        || !host.classes.is_empty()
        || own.valid.is_some()
        || own.options != Options6::default()
        || own.leases.iter().any(|lease| !lease.is_address());
}

fn positions(hosts: &[Host]) -> BTreeMap<HostKey, Vec<usize>> {
    let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (position, host) in hosts.iter().enumerate() {
        host.keys.iter().for_each(|key| by_key.entry(key.clone()).or_default().push(position));
    }
    by_key
}

/// True if its keys mean this host on every link. Two relay agents may use one Interface-Id.
fn is_unique(host: &Host, by_key: &BTreeMap<HostKey, Vec<usize>>) -> bool {
    let is_shared = |key| by_key.get(key).is_some_and(|positions| positions.len() > 1);
    !host.keys.iter().any(|key| key.0 == KeyKind::CircuitId || is_shared(key))
}

/// True if one host can stand for both. It may lose its `subnet`, and settings for one link would spread.
fn may_join(ipv4: &Host, ipv6: &Host, by_key: &BTreeMap<HostKey, Vec<usize>>) -> bool {
    let is_plain = ipv4.parameters == Parameters::default() && ipv4.classes.is_empty();
    let is_anywhere = ipv4.subnet.is_none() || is_plain && !ipv4.blocked && is_unique(ipv4, by_key);
    is_anywhere && ipv4.ipv6.is_none() && ipv4.blocked == ipv6.blocked
}

fn absorb(ipv4: &mut Host, mut ipv6: Host, report: &mut ImportReport) {
    if let Some((own, other)) = ipv4.host_name.as_ref().zip(ipv6.host_name.as_ref())
        && !own.eq_ignore_ascii_case(other)
    {
        let advice = "A host reservation uses the same host name for IPv4 and IPv6. The name \
            from the IPv4 configuration was kept.";
        report.changed(&ipv6.place, other, advice);
    }
    ipv4.keys.append(&mut ipv6.keys);
    ipv4.classes.append(&mut ipv6.classes);
    ipv4.host_name = ipv4.host_name.take().or(ipv6.host_name);
    ipv4.note = ipv4.note.take().or(ipv6.note);
    match ipv6.ipv6.as_deref_mut().filter(|own| own.own_subnet().is_some()) {
        Some(own) if ipv4.subnet.is_none() => {
            own.is_of_one_link = false;
            let advice = "This host's IPv4 and IPv6 reservations were merged. The IPv4 \
                reservation is not limited to a subnet, so the IPv6 prefix and settings now apply \
                on all links too. To restrict them, set `subnet` and `ipv6.subnet` in \
                hosts.jsonl.";
            report.changed(&ipv6.place, &format!("host {}", ipv4.name), advice);
        }
        Some(_) => {}
        None => ipv4.subnet = None,
    }
    ipv4.ipv6 = ipv6.ipv6;
}

/// Makes a reservation of a host.
fn reserve(
    mut host: Host,
    subnets: &mut [Subnet6],
    used: &mut UsedKeys,
    report: &mut ImportReport,
) {
    let shown = format!("host {}", host.name);
    let own = host.ipv6.get_or_insert_default();
    let position = own.subnet.and_then(|prefix| Subnet6::find(subnets, prefix.address));
    let subnet = position.filter(|_| !own.leases.is_empty()).map(|at| &mut subnets[at]);
    let Some(subnet) = subnet.filter(|subnet| claim(used, &host, Some(subnet.link()))) else {
        return report.missing(&host.place, &shown, NOT_IMPORTED);
    };
    let own = host.ipv6.get_or_insert_default();
    let len = own.leases.len();
    own.leases.retain(|lease| !lease.is_address() || subnet.prefix.covers(lease));
    for prefix in own.texts(false).skip(1) {
        let advice = "This host was imported as a [[subnet6.reservation]], which holds only one \
            prefix. To keep this additional prefix from being delegated to another client, add it \
            to the pool's `exclude` list.";
        report.missing(&host.place, &format!("{shown}: {prefix}"), advice);
    }
    let has_more = own.leases.len() < len || own.valid.is_some();
    if has_more || host.keys.len() > 1 || !host.classes.is_empty() || host.blocked {
        let advice = "This host was imported as a [[subnet6.reservation]], which holds only one \
            identifier and one address. Add a reservation for each additional identifier or \
            address. If the host had its own lifetime or classes, define a [[class]] for it.";
        report.missing(&host.place, &shown, advice);
    }
    subnet.reservations.push(host);
}
