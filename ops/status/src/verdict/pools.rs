//! The problems of capacity: supplies that are full or running out, and held addresses.

use super::{Judged, Service, of_family, problem};
use crate::capacity::{Counts, Level, SupplyUse};
use crate::evidence::Evidence;
use ops_api::utilization::UtilizationKind;
use ops_api::verdict::Severity::{Critical, Warning};
use ops_api::verdict::{ProblemKind, ServiceProblem};
use ops_api::waits::{Wait, WaitKind};
use std::cmp::Reverse;

/// The maximum number of supplies that are named for each family.
const SUPPLIES_MAX: usize = 10;

pub(super) fn problems(evidence: &Evidence) -> Vec<Judged> {
    let short = [false, true].map(|is_ipv6| shortages(evidence, is_ipv6));
    let short = || short.iter().flatten();
    let findings = evidence.reports.findings().map(|(_, findings)| findings);
    let mut refused = findings.flat_map(|own| own.unserved.iter().chain(&own.unserved6));
    let hold_refuses = refused.any(|clients| clients.reason == "addresses_wait")
        || short().any(|supply| {
            supply.level() == Level::Full && supply.counts.held > supply.counts.waiting
        });
    let waits = evidence.cluster.waits.iter().filter_map(|own| wait(own, hold_refuses, evidence));
    waits.chain(short().map(|supply| shortage(supply, evidence))).collect()
}

/// Returns the most urgent supplies of one family.
fn shortages(evidence: &Evidence, is_ipv6: bool) -> Vec<&SupplyUse> {
    // In these states no pool has available addresses, and a larger one would not help.
    if evidence.serving().is_empty()
        || evidence.has_wait(&WaitKind::UnseenLeases)
        || is_ipv6 && evidence.has_wait(&WaitKind::UnseenLeases6)
    {
        return Vec::new();
    }
    // A pool of one address is meant to be full, so it is a problem only if a client is refused.
    let refuses = evidence.reports.findings().any(|(_, own)| {
        let refused = if is_ipv6 { &own.unserved6 } else { &own.unserved };
        !refused.is_empty()
    });
    let is_short = |supply: &&SupplyUse| {
        supply.is_ipv6() == is_ipv6
            && supply.level() > Level::Normal
            && (supply.counts.size > 1 || refuses)
    };
    let mut short = Vec::from_iter(evidence.supplies.iter().filter(is_short));
    short.sort_by_key(|supply| {
        let share = supply.counts.available * 10_000 / supply.counts.size;
        (Reverse(supply.level()), supply.deadline.unwrap_or(u64::MAX), share)
    });
    short.truncate(SUPPLIES_MAX);
    short
}

fn shortage(supply: &SupplyUse, evidence: &Evidence) -> Judged {
    let SupplyUse { kind, name, clients, subnet, vpn, counts, deadline } = supply;
    let (Counts { size, available, held, waiting, .. }, leases) = (counts, supply.leases());
    let mut detail = format!("Available to new clients: {available} of {size}.");
    if held > waiting {
        detail += &format!(" Temporarily held: {}.", held - waiting);
    }
    if *waiting > 0 {
        detail += &format!(
            " Prefixes that cannot be delegated until overlapping leases with a different prefix \
             length expire: {waiting}."
        );
    }
    let advice = match kind {
        _ if held - waiting > *available => {
            "`leasehold wait list` shows why the others are held, and how to end the hold. \
             Alternatively, add a pool."
        }
        UtilizationKind::PrefixPool => {
            "Add a pool. If many clients have left the network, you can instead shorten the valid \
             lifetime or the `hold` time, during which an expired prefix stays reserved for its \
             previous subscriber."
        }
        UtilizationKind::Subnet4 | UtilizationKind::Subnet6 => {
            "Enlarge the pool, or shorten the lease time if many clients have left the network. \
             `leasehold wait list` shows the addresses that cannot be reassigned yet."
        }
    };
    let advice = match evidence.servers().find(|server| !server.contact) {
        Some(absent) => format!(
            "Start or reconnect {}: without it, its free {leases} and those of ended leases may \
             not be reassigned yet. {advice}",
            absent.name
        ),
        None => advice.to_owned(),
    };
    let (found, service) = if supply.level() == Level::Full {
        let state = if held > waiting { "available" } else { "free" };
        let title = format!("{name} has no {state} {leases}{clients}");
        detail += " Existing leases are not affected.";
        (problem(ProblemKind::PoolFull, Critical, title, detail, advice), Service::Fails)
    } else {
        let title = format!("{name} is running out of {leases}{clients}");
        let found = problem(ProblemKind::PoolFilling, Warning, title, detail, advice);
        (ServiceProblem { deadline: *deadline, ..found }, Service::Unaffected)
    };
    let found = ServiceProblem { subnet: subnet.clone(), vpn: vpn.clone(), ..found };
    (of_family(supply.is_ipv6(), found), service)
}

fn wait(wait: &Wait, hold_refuses: bool, evidence: &Evidence) -> Option<Judged> {
    const RECOVERY: &str = "may be missing because a backup was restored, partner-down was \
                            declared, or Raft logs were damaged or reverted";
    const HELD: &str = "Some addresses are temporarily unavailable";
    let stopped = wait.member.and_then(|id| evidence.member(id));
    let stopped = stopped.filter(|member| member.stopped_at.is_some());
    let (is_recovery, title) = match (&wait.kind, stopped) {
        (WaitKind::UnseenLeases, _) => (true, format!("Leases {RECOVERY}")),
        (WaitKind::UnseenLeases6, _) => (true, format!("IPv6 leases {RECOVERY}")),
        (WaitKind::LostServer, Some(server)) => {
            (false, format!("{HELD} while {} is shut down", server.name))
        }
        (WaitKind::LostServer, None) => (false, format!("{HELD} after a server failure")),
        (WaitKind::LostJournal, _) => (false, format!("{HELD} because lease records were lost")),
        // The problem of the member names the others.
        _ => return None,
    };
    let detail = format!("Not available to clients: {}.", wait.scope);
    // Ending a hold-down risks duplicate addresses, so it is suggested only if clients need it.
    let advice = match is_recovery || hold_refuses {
        true => format!("If {}, run `{}`.", wait.statement, wait.command),
        false if evidence.has_wait(&WaitKind::UnseenLeases) => {
            "See `leasehold wait list`.".to_owned()
        }
        false => "No action is needed as long as the pools have free addresses. See `leasehold \
                  wait list`."
            .to_owned(),
    };
    let (kind, severity, service) = match is_recovery {
        true => (ProblemKind::UnseenLeases, Critical, Service::MayFail),
        false => (ProblemKind::Wait, Warning, Service::Unaffected),
    };
    let found = problem(kind, severity, title, detail, advice);
    Some((ServiceProblem { member: wait.member, until: wait.until, ..found }, service))
}
