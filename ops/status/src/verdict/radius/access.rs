//! The problems of RADIUS authorization.

use super::{APPLY_SECRET, CHECK_SERVER, failed_server};
use crate::evidence::{Evidence, has_quorum, is_in_service};
use crate::radius::{AccessFindings, INCOMPLETE_HOSTS_MAX, RadiusServer, ServerState};
use crate::verdict::{Judged, Service, problem};
use ops_api::cluster::Member;
use ops_api::verdict::Severity::{Critical, Notice, Warning};
use ops_api::verdict::{ProblemKind, ServiceProblem};
use std::collections::BTreeMap;

pub(super) fn problems(evidence: &Evidence) -> Vec<Judged> {
    let serving = Vec::from_iter(evidence.servers().filter(|server| is_in_service(server)));
    let reports = serving.iter().filter_map(|own| Some((*own, evidence.radius_access_of(own.id)?)));
    let reports = Vec::from_iter(reports);
    let mut all = unavailable(&serving, evidence);
    all.extend(full_queues(&reports));
    all.extend(unusual_rejects(&reports));
    let others = failed_servers(&reports).into_iter().chain(unknown(&serving, evidence));
    let others = others.chain(incomplete(evidence)).chain(no_witness(evidence));
    all.extend(others.map(|problem| (problem, Service::Unaffected)));
    all
}

fn names(members: &[&Member]) -> String {
    Vec::from_iter(members.iter().map(|member| member.name.as_str())).join(" and ")
}

/// Attributes a problem to a member, if it concerns only one.
fn of_members(members: &[&Member], found: ServiceProblem) -> ServiceProblem {
    ServiceProblem { member: (members.len() == 1).then(|| members[0].id), ..found }
}

/// The reason why a server cannot authorize new subscribers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    UnreadableSecret,
    BadSignature,
    NoReply,
    NoQuorum,
}

fn cause(server: &Member, evidence: &Evidence) -> Option<Cause> {
    let failed = evidence.radius_access_of(server.id);
    match failed.filter(|access| access.reaches_radius() == Some(false)) {
        Some(access) if access.is_secret_unreadable => Some(Cause::UnreadableSecret),
        Some(access) if access.servers.iter().any(|server| server.state.has_bad_signature()) => {
            Some(Cause::BadSignature)
        }
        Some(_) => Some(Cause::NoReply),
        None => (!has_quorum(server)).then_some(Cause::NoQuorum),
    }
}

fn unavailable(serving: &[&Member], evidence: &Evidence) -> Vec<Judged> {
    let mut by_cause: BTreeMap<Cause, Vec<&Member>> = BTreeMap::new();
    for server in serving {
        if let Some(cause) = cause(server, evidence) {
            by_cause.entry(cause).or_default().push(server);
        }
    }
    let has_substitute = evidence.allocating().any(|server| cause(server, evidence).is_none());
    let judge = |(cause, members): (Cause, Vec<&Member>)| {
        let (reason, advice) = match cause {
            Cause::UnreadableSecret => ("the RADIUS secret cannot be decrypted", APPLY_SECRET),
            Cause::BadSignature => (
                "no RADIUS reply has a valid signature",
                "Correct the secret or the signatures, as advised for each RADIUS server.",
            ),
            Cause::NoReply => ("no RADIUS server replies", CHECK_SERVER),
            Cause::NoQuorum => (
                "RADIUS answers cannot be stored without a quorum",
                "Start or reconnect the other members. If they are permanently lost, run \
                 `leasehold cluster partner-down`.",
            ),
        };
        let admits_all = evidence.ledger.radius.admits_all && cause >= Cause::NoReply;
        let is_idle = evidence.allocating().all(|own| members.iter().all(|one| one.id != own.id));
        let (service, impact) = match has_substitute {
            true if is_idle => (Service::Unaffected, "The other servers answer all clients."),
            _ if admits_all => {
                (Service::Unaffected, "New clients get 5-minute leases without authorization.")
            }
            true => (Service::MayFail, "New subscribers are served only by another server."),
            false => (Service::Fails, "New subscribers get no address."),
        };
        let found = problem(
            ProblemKind::RadiusUnavailable,
            if has_substitute { Warning } else { Critical },
            format!("{} cannot authorize new subscribers: {reason}", names(&members)),
            format!("{impact} Known subscribers are still served."),
            advice,
        );
        (of_members(&members, found), service)
    };
    by_cause.into_iter().map(judge).collect()
}

fn failed_servers(reports: &[(&Member, &AccessFindings)]) -> Vec<ServiceProblem> {
    let mut states: Vec<(&RadiusServer, Vec<&Member>)> = Vec::new();
    for (member, access) in reports {
        // If none replies, that is one problem.
        let is_outage = access.reaches_radius() == Some(false)
            && access.servers.iter().all(|server| matches!(server.state, ServerState::Down(_)));
        for server in access.servers.iter().filter(|_| !is_outage) {
            match states.iter_mut().find(|(known, _)| *known == server) {
                Some((_, observers)) => observers.push(member),
                None => states.push((server, vec![member])),
            }
        }
    }
    let describe = |(server, observers): (_, Vec<&Member>)| {
        let impact = "Subscribers can be authorized only by another RADIUS server.";
        Some(of_members(&observers, failed_server(server, &names(&observers), impact)?))
    };
    states.into_iter().filter_map(describe).collect()
}

fn unusual_rejects(reports: &[(&Member, &AccessFindings)]) -> impl Iterator<Item = Judged> {
    let all = reports.iter().flat_map(|(_, access)| &access.unusual_rejects);
    BTreeMap::from_iter(all.map(|sample| (sample.server, *sample))).into_values().map(|sample| {
        let found = problem(
            ProblemKind::RadiusRejects,
            Critical,
            format!(
                "The RADIUS server {} rejected {} of {} known subscribers",
                sample.server, sample.rejected, sample.answered
            ),
            "Its database may be broken, so its rejections block no known subscriber. New \
             subscribers that it rejects get no address.",
            "Check the RADIUS server's database and log. If you have cancelled this many \
             subscribers on purpose, set `radius.reject_limit = 100` until they are blocked.",
        );
        (found, Service::MayFail)
    })
}

fn full_queues(reports: &[(&Member, &AccessFindings)]) -> Option<Judged> {
    let full = reports.iter().filter(|(_, access)| access.was_queue_full);
    let members = Vec::from_iter(full.map(|(member, _)| *member));
    let found = problem(
        ProblemKind::RadiusQueue,
        Warning,
        format!("The RADIUS queue of {} has overflowed", names(&members)),
        "New clients arrive faster than RADIUS answers. Those that find no room must retransmit.",
        "After a mass reboot, no action is needed. Otherwise, check the response time of the RADIUS \
         servers, and look for a flood of invented clients with `leasehold why`.",
    );
    (!members.is_empty()).then(|| (of_members(&members, found), Service::MayFail))
}

/// A server that has not reported at all has a problem of its own.
fn unknown(serving: &[&Member], evidence: &Evidence) -> Option<ServiceProblem> {
    let is_unknown = |server: &&Member| {
        evidence.findings_of(server.id).is_some() && evidence.reaches_radius(server.id).is_none()
    };
    let members = Vec::from_iter(serving.iter().copied().filter(is_unknown));
    let found = problem(
        ProblemKind::RadiusUnknown,
        Notice,
        format!("It is unknown whether RADIUS replies to {}", names(&members)),
        "No request has been answered or has timed out yet. RADIUS can be tested only after the \
         first subscriber has asked for a lease.",
        "Connect a subscriber, and run `leasehold status` again.",
    );
    (!members.is_empty()).then(|| of_members(&members, found))
}

fn incomplete(evidence: &Evidence) -> Option<ServiceProblem> {
    let facts = &evidence.ledger.radius;
    let (host, part) = facts.incomplete_example.as_ref()?;
    let subscribers = match facts.incomplete_hosts {
        1 => "One subscriber does".to_owned(),
        INCOMPLETE_HOSTS_MAX.. => format!("{INCOMPLETE_HOSTS_MAX} or more subscribers do"),
        count => format!("{count} subscribers do"),
    };
    Some(problem(
        ProblemKind::RadiusIncomplete,
        Warning,
        format!("{subscribers} not get the address or pool that RADIUS assigns"),
        format!("The ordinary pools are used instead. The host {host} lacks {part}."),
        "Correct the RADIUS database or the configuration. The change takes effect after the \
         subscriber's next renewal.",
    ))
}

fn no_witness(evidence: &Evidence) -> Option<ServiceProblem> {
    let impact = match evidence.ledger.radius.admits_all {
        true => "new clients get 5-minute leases without authorization",
        false => "new subscribers get no address",
    };
    (evidence.cluster.members.len() == 2).then(|| {
        problem(
            ProblemKind::RadiusNoWitness,
            Warning,
            "RADIUS authorization has no failover in a cluster of two members".to_owned(),
            format!("If one member fails, the other has no quorum, and {impact}."),
            "Add a third member, such as a witness. Until then, drain a server before you stop it.",
        )
    })
}
