//! The problems that keep addresses from clients: waits, pools, limits, links and buffers.

use super::findings::{CLIENTS_MAX, Findings, UnservedClient};
use super::{Evidence, SOON_SECONDS, problem};
use ops_api::console::PoolTrend;
use ops_api::verdict::Severity::{Critical, Warning};
use ops_api::verdict::{ProblemKind, ServiceProblem};
use ops_api::waits::{Wait, WaitKind};
use std::collections::{BTreeMap, BTreeSet};

/// A pool with less free addresses is a problem, as in the alert `LeaseholdPoolNearlyFull`.
const NEARLY_FULL_PERCENT: u64 = 5;

pub(super) fn problems(evidence: &Evidence) -> Vec<ServiceProblem> {
    let mut all: Vec<ServiceProblem> = evidence.cluster.waits.iter().filter_map(wait).collect();
    // After a restore no pool has free addresses, and a larger one would not help.
    if all.iter().all(|problem| problem.kind != ProblemKind::UnseenLeases) {
        all.extend(evidence.pools.iter().filter_map(|it| pool(it, evidence)));
    }
    all.extend(unserved(evidence));
    for (member, findings) in &evidence.findings {
        let found = sockets(&evidence.name_of(*member), findings).into_iter();
        all.extend(found.map(|problem| ServiceProblem { member: Some(*member), ..problem }));
    }
    all
}

fn wait(wait: &Wait) -> Option<ServiceProblem> {
    let (kind, severity, title) = match wait.kind {
        WaitKind::UnseenLeases => (
            ProblemKind::UnseenLeases,
            Critical,
            "Leases may be missing since a restore or a partner-down",
        ),
        WaitKind::LostServer => (ProblemKind::Wait, Warning, "Addresses wait for a lost server"),
        WaitKind::LostJournal => (ProblemKind::Wait, Warning, "Addresses wait for lost leases"),
        // The problem of the member names the others.
        _ => return None,
    };
    let detail = format!("Kept back from clients: {}.", wait.scope);
    let advice = format!("If {}: `{}`.", wait.statement, wait.command);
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
    let advice = "Give it more addresses, or shorten its leases if many of its clients are gone. \
                  `leasehold wait list` shows addresses that are kept back.";
    if *free == 0 {
        let title = format!("{name} has no free address in {range}");
        let detail = "New clients get no address from this pool. Clients that have one keep it.";
        return Some(place(problem(ProblemKind::PoolFull, Critical, title, detail, advice)));
    }
    let deadline = pool.full_at.filter(|at| *at < evidence.now + SOON_SECONDS);
    if deadline.is_none() && free * 100 >= pool.size * NEARLY_FULL_PERCENT {
        return None;
    }
    let title = format!("{name} runs out of addresses");
    let detail = format!("Of {range}, {free} are left.");
    let found = problem(ProblemKind::PoolFilling, Warning, title, detail, advice);
    Some(ServiceProblem { deadline, ..place(found) })
}

/// Returns one problem for each reason. A client that several servers have heard counts once.
fn unserved(evidence: &Evidence) -> impl Iterator<Item = ServiceProblem> {
    let mut by_reason: BTreeMap<&str, (&UnservedClient, BTreeSet<&str>)> = BTreeMap::new();
    for client in evidence.findings.values().flat_map(|findings| &findings.unserved) {
        by_reason.entry(&client.reason).or_insert((client, BTreeSet::new())).1.insert(&client.mac);
    }
    by_reason.into_iter().map(|(reason, (newest, all))| {
        let kind = match reason {
            "circuit_id_limit" | "hardware_limit" => ProblemKind::DefaultLimit,
            "no_address" => ProblemKind::PoolFull,
            _ => ProblemKind::Unserved,
        };
        let clients = match all.len() {
            1 => "One client gets".to_owned(),
            CLIENTS_MAX.. => format!("{CLIENTS_MAX} or more clients get"),
            count => format!("{count} clients get"),
        };
        let UnservedClient { mac, place, .. } = newest;
        let title = format!("{clients} no address (`{reason}`)");
        let detail = format!("The last was {mac} {place}: `leasehold why --mac {mac}`.");
        let found = problem(kind, Critical, title, detail, server_rules::advice(reason));
        ServiceProblem { reason: Some(reason.to_owned()), ..found }
    })
}

fn sockets(name: &str, findings: &Findings) -> Vec<ServiceProblem> {
    let links = findings.links.iter().map(|(interface, reason)| {
        problem(
            ProblemKind::Link,
            Warning,
            format!("{name} does not serve the link of {interface} (`{reason}`)"),
            "Its clients depend on another server on that link.",
            format!("Bring {interface} up with a cable and an IPv4 address. No restart is needed."),
        )
    });
    let absent = findings.absent.iter().map(|address| {
        problem(
            ProblemKind::Link,
            Warning,
            format!("{name} does not have the address {address}"),
            "Relay agents and renewing clients get no answer there.",
            "Give an interface this address, or correct `dhcp.listen` and restart the service.",
        )
    });
    let overflow = findings.has_overflowed.then(|| {
        problem(
            ProblemKind::Buffer,
            Warning,
            format!("{name} has lost messages of clients"),
            "They came faster than it could read them.",
            match findings.is_buffer_small {
                true => server_rules::advice("socket_full"),
                false => {
                    "Clients repeat their messages. If this happens often, the machine lacks \
                          processor time."
                }
            },
        )
    });
    let refused = findings.refused_reply.iter().map(|(to, error)| {
        let found = problem(
            ProblemKind::Unserved,
            Critical,
            format!("{name} cannot send replies to {to}"),
            format!("Its system says: {error}."),
            server_rules::advice("send_failed"),
        );
        ServiceProblem { reason: Some("send_failed".to_owned()), ..found }
    });
    links.chain(absent).chain(overflow).chain(refused).collect()
}
