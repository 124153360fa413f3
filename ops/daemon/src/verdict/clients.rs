//! The problems that keep addresses from clients: waits, pools, limits, links and buffers.

use super::findings::{CLIENTS_MAX, Findings, UnservedClient};
use super::{Evidence, SOON_SECONDS, problem};
use crate::usage6::{Pool6, PoolUsage6};
use ops_api::console::PoolTrend;
use ops_api::verdict::Severity::{Critical, Warning};
use ops_api::verdict::{ProblemKind, ServiceProblem};
use ops_api::waits::{Wait, WaitKind};
use std::collections::{BTreeMap, BTreeSet};

/// A pool with less free addresses is a problem, as in the alert `LeaseholdPoolNearlyFull`.
const NEARLY_FULL_PERCENT: u64 = 5;
/// The maximum number of pools that are named for each family.
const POOLS_MAX: usize = 10;

pub(super) fn problems(evidence: &Evidence) -> Vec<ServiceProblem> {
    let mut all: Vec<ServiceProblem> = Vec::new();
    let findings = || evidence.findings.values();
    // A pool of one address is meant to be full, so it is a problem only if a client is refused.
    let refuses = findings().any(|it| !it.unserved.is_empty());
    let refuses6 = findings().any(|it| !it.unserved6.is_empty());
    // After a restore no pool has free addresses, and a larger one would not help.
    if evidence.cluster.waits.iter().all(|wait| wait.kind != WaitKind::UnseenLeases) {
        let pools = evidence.pools.iter().filter(|it| it.size != 1 || refuses);
        all.extend(pools.filter_map(|it| pool(it, evidence)).take(POOLS_MAX));
    }
    let is_unseen = |it: &Wait| matches!(it.kind, WaitKind::UnseenLeases | WaitKind::UnseenLeases6);
    let has_unseen_leases = evidence.cluster.waits.iter().any(is_unseen);
    if !has_unseen_leases {
        let pools = evidence.pools6.iter().filter(|it| it.size != 1 || refuses6);
        all.extend(pools.filter_map(pool6).take(POOLS_MAX).map(of_ipv6));
    }
    all.extend(unserved(findings().flat_map(|it| &it.unserved), "an address", "mac"));
    all.extend(
        unserved(findings().flat_map(|it| &it.unserved6), "an IPv6 lease", "duid").map(of_ipv6),
    );
    // Clients that were refused during a hold-down remain listed until they try again.
    let is_retrying =
        |it: &ServiceProblem| !has_unseen_leases && it.reason.as_deref() == Some("unseen_promises");
    for problem in all.iter_mut().filter(|it| is_retrying(it)) {
        problem.advice = "No action is needed. The addresses are no longer withheld, and the \
                          clients have not tried again yet."
            .to_owned();
    }
    let lacks_addresses = !all.iter().all(is_retrying);
    all.splice(..0, evidence.cluster.waits.iter().filter_map(|it| wait(it, lacks_addresses)));
    for (member, findings) in &evidence.findings {
        let name = evidence.name_of(*member);
        let missing =
            findings.missing_sections.iter().map(|it| missing_family(&name, it, evidence));
        let found = sockets(&name, findings).into_iter().chain(missing);
        all.extend(found.map(|problem| ServiceProblem { member: Some(*member), ..problem }));
    }
    all
}

fn of_ipv6(problem: ServiceProblem) -> ServiceProblem {
    ServiceProblem { family: Some("ipv6".to_owned()), ..problem }
}

fn missing_family(name: &str, section: &String, evidence: &Evidence) -> ServiceProblem {
    let lacks =
        |id| evidence.findings.get(&id).is_some_and(|it| it.missing_sections.contains(section));
    let (severity, detail) = match evidence.allocating().all(|server| lacks(server.id)) {
        true => (Critical, "No server is answering clients in the affected subnets."),
        false => (
            Warning,
            "Clients that this server would normally answer must wait until another server takes \
             over.",
        ),
    };
    let family = if section == "dhcp" { "IPv4" } else { "IPv6" };
    let title = format!("{name} does not serve the {family} subnets");
    let advice = format!(
        "Add a `[{section}]` section to that server's member.toml, and restart the service."
    );
    let found = problem(ProblemKind::MissingFamily, severity, title, detail, advice);
    if section == "dhcp" { found } else { of_ipv6(found) }
}

fn wait(wait: &Wait, lacks_addresses: bool) -> Option<ServiceProblem> {
    let (kind, severity, title) = match wait.kind {
        WaitKind::UnseenLeases => (
            ProblemKind::UnseenLeases,
            Critical,
            "Leases may be missing because a backup was restored, partner-down was declared, or \
             Raft logs were damaged or reverted",
        ),
        WaitKind::UnseenLeases6 => (
            ProblemKind::UnseenLeases,
            Critical,
            "IPv6 leases may be missing because a backup was restored, partner-down was declared, \
             or Raft logs were damaged or reverted",
        ),
        WaitKind::LostServer => (
            ProblemKind::Wait,
            Warning,
            "Some addresses are temporarily unavailable after a server failure",
        ),
        WaitKind::LostJournal => (
            ProblemKind::Wait,
            Warning,
            "Some addresses are temporarily unavailable because lease records were lost",
        ),
        // The problem of the member names the others.
        _ => return None,
    };
    let detail = format!("Not available to clients: {}.", wait.scope);
    // Ending a hold-down risks duplicate addresses, so it is suggested only if clients need it.
    let advice = match severity == Critical || lacks_addresses {
        true => format!("If {}, run `{}`.", wait.statement, wait.command),
        false => {
            "No action is needed as long as the pools have free addresses. See `leasehold wait \
             list`."
                .to_owned()
        }
    };
    let found = problem(kind, severity, title.to_owned(), detail, advice);
    Some(ServiceProblem { member: wait.member, until: wait.until, ..found })
}

fn pool(pool: &PoolTrend, evidence: &Evidence) -> Option<ServiceProblem> {
    let PoolTrend { free, range, .. } = pool;
    let name = pool.name.as_ref().or(pool.network.as_ref()).unwrap_or(&pool.subnet);
    let place = |found| ServiceProblem {
        subnet: Some(pool.subnet.clone()),
        vpn: pool.vpn.clone(),
        ..found
    };
    let advice = "Enlarge the pool, or shorten the lease time if many clients have left the \
                  network. `leasehold wait list` shows the addresses that cannot be reassigned \
                  yet.";
    if *free == 0 {
        let title = format!("{name} has no free addresses in {range}");
        let detail = "New clients cannot get an address from this pool. Existing leases are not \
                      affected.";
        return Some(place(problem(ProblemKind::PoolFull, Critical, title, detail, advice)));
    }
    let deadline = pool.full_at.filter(|at| *at < evidence.now + SOON_SECONDS);
    if deadline.is_none() && free * 100 >= pool.size * NEARLY_FULL_PERCENT {
        return None;
    }
    let title = format!("{name} is running out of addresses");
    let detail = format!("Free addresses in {range}: {free}.");
    let found = problem(ProblemKind::PoolFilling, Warning, title, detail, advice);
    Some(ServiceProblem { deadline, ..place(found) })
}

fn pool6(usage: &PoolUsage6) -> Option<ServiceProblem> {
    let (free, PoolUsage6 { size, waiting, .. }) = (usage.free.values().sum::<u64>(), usage);
    if free * 100 >= size * NEARLY_FULL_PERCENT {
        return None;
    }
    let (name, leases, subnet) = match &usage.pool {
        Pool6::Addresses { subnet, range } => (format!("Pool {range}"), "addresses", Some(subnet)),
        Pool6::Prefixes(name) => (format!("Prefix pool {name}"), "prefixes", None),
    };
    let (kind, severity, title) = match free {
        0 => (ProblemKind::PoolFull, Critical, format!("{name} has no free {leases}")),
        _ => (ProblemKind::PoolFilling, Warning, format!("{name} is running out of {leases}")),
    };
    let mut detail = format!("Available to new clients: {free} of {size}.");
    if *waiting > 0 {
        detail += &format!(
            " {waiting} prefix(es) cannot be delegated until overlapping leases with a different \
             prefix length expire."
        );
    }
    let advice = "Add a pool. If many clients have left the network, you can instead shorten the \
                  valid lifetime or the `hold` time, during which an expired prefix stays \
                  reserved for its previous subscriber.";
    let found = problem(kind, severity, title, detail, advice);
    Some(ServiceProblem {
        subnet: subnet.map(ToString::to_string),
        vpn: usage.vpn.clone(),
        ..found
    })
}

/// Returns one problem for each reason. A client that several servers have heard counts once.
/// `flag` is the one of `leasehold why` that takes its name.
fn unserved<'e>(
    clients: impl Iterator<Item = &'e UnservedClient>,
    lease: &str,
    flag: &str,
) -> impl Iterator<Item = ServiceProblem> {
    let mut by_reason: BTreeMap<&str, (&UnservedClient, BTreeSet<&str>)> = BTreeMap::new();
    for client in clients {
        by_reason.entry(&client.reason).or_insert((client, BTreeSet::new())).1.insert(&client.name);
    }
    by_reason.into_iter().map(move |(reason, (newest, all))| {
        let kind = match reason {
            "circuit_id_limit" | "hardware_limit" | "line_limit" => ProblemKind::DefaultLimit,
            "no_address" | "no_prefix" => ProblemKind::PoolFull,
            _ => ProblemKind::Unserved,
        };
        let clients = match all.len() {
            1 => "One client".to_owned(),
            CLIENTS_MAX.. => format!("{CLIENTS_MAX} or more clients"),
            count => format!("{count} clients"),
        };
        let UnservedClient { name, place, .. } = newest;
        let title = format!("{clients} cannot get {lease} (`{reason}`)");
        let detail = format!(
            "The most recently affected client was {name} {place}; see `leasehold why --{flag} \
             {name}`."
        );
        let found = problem(kind, Critical, title, detail, server_rules::advice(reason));
        ServiceProblem { reason: Some(reason.to_owned()), ..found }
    })
}

fn sockets(name: &str, findings: &Findings) -> Vec<ServiceProblem> {
    let link = |(interface, reason): &(String, String), address: &str| {
        problem(
            ProblemKind::Link,
            Warning,
            format!("{name} is not serving clients on {interface} (`{reason}`)"),
            "Clients on this interface's link are served only if another server is attached to \
             the same link.",
            link_advice(interface, reason, address),
        )
    };
    let links = findings.links.iter().map(|it| link(it, "an IPv4 address"));
    let links6 = findings.links6.iter().map(|it| of_ipv6(link(it, "a global IPv6 address")));
    let absent = findings.absent.iter().map(|address| {
        let key = if address.is_ipv4() { "dhcp.listen" } else { "dhcp6.listen" };
        problem(
            ProblemKind::Link,
            Warning,
            format!("The address {address} is not assigned to any interface on {name}"),
            "Relay agents and renewing clients get no reply from that address.",
            format!(
                "Assign this address to an interface, or correct `{key}` and restart the service."
            ),
        )
    });
    let overflow = findings.has_overflowed.then(|| {
        problem(
            ProblemKind::Buffer,
            Warning,
            format!("{name} has dropped client messages"),
            "The messages arrived faster than the server could process them.",
            match findings.is_buffer_small {
                true => server_rules::advice("socket_full"),
                false => "Clients will retransmit. If this happens often, check CPU and disk load.",
            },
        )
    });
    let refused = findings.refused_reply.iter().map(|(to, error)| {
        let found = problem(
            ProblemKind::Unserved,
            Critical,
            format!("{name} cannot send replies to {to}"),
            format!("The operating system reports: {error}."),
            server_rules::advice("send_failed"),
        );
        ServiceProblem { reason: Some("send_failed".to_owned()), ..found }
    });
    links.chain(links6).chain(absent).chain(overflow).chain(refused).collect()
}

/// Returns the next step for an unserved interface. `address` is the kind of address that it needs.
fn link_advice(interface: &str, reason: &str, address: &str) -> String {
    match reason {
        "not_ethernet" => format!(
            "DHCPv4 requires an Ethernet interface, and DHCPv6 an Ethernet or point-to-point \
             interface. Remove {interface} from `interfaces`, and restart the service."
        ),
        "unsupported_pattern" => "Patterns apply only to DHCPv6 on point-to-point interfaces. \
             List other interfaces by name in `interfaces`, and restart the service."
            .to_owned(),
        "no_address" => {
            format!("Assign {address} in the clients' subnet to {interface}. No restart is needed.")
        }
        "refused" => "The system refused to open a packet socket. See the event \
             `interface_not_serving` in the log for the cause."
            .to_owned(),
        _ => format!(
            "Bring {interface} up, and check that it has a carrier and {address}. No restart is \
             needed."
        ),
    }
}
