//! The problems of relay agents and links that do not reach all servers.

use super::{Judged, Service, problem};
use crate::evidence::Evidence;
use crate::relays::{Relay, first_of};
use ops_api::cluster::Member;
use ops_api::redundancy::RelayCoverage;
use ops_api::verdict::Severity::{Critical, Warning};
use ops_api::verdict::{ProblemKind, ServiceProblem};
use server_rules::coverage::Reach;

pub(super) fn problems(evidence: &Evidence) -> impl Iterator<Item = Judged> {
    let cluster = &evidence.cluster;
    // A lacking address family and the loss of all servers are problems of their own.
    let is_unserved = |relay: &&Relay| {
        let servers = evidence.allocating().filter(|it| relay.servers.contains_key(&it.id));
        let is_online = |id: &u64| {
            !evidence
                .findings_of(*id)
                .is_some_and(|own| own.is_offline(relay.path.address.is_ipv6()))
        };
        let mut servers = servers.map(|server| server.id).filter(is_online).peekable();
        let may_listen = |id: u64| {
            let own = evidence.findings_of(id);
            let interfaces = own.and_then(|own| own.interfaces(relay.path.address.is_ipv6()));
            !relay.path.is_direct || interfaces.is_none_or(|served| !served.is_empty())
        };
        servers.peek().is_some()
            && !servers
                .any(|id| relay.may_reach(id) || relay.is_unconfirmed_at(id) && may_listen(id))
    };
    let uncovered = evidence.gaps.iter().filter(|relay| {
        relay.has_gap()
            && relay.servers.len() > 1
            && (is_unserved(relay) || relay.coverage() == RelayCoverage::NotCovered)
    });
    let (unserved, exposed): (Vec<&Relay>, Vec<&Relay>) = uncovered.partition(is_unserved);
    let unserved = first_of(&unserved).map(|relays| {
        let title = format!("{relays} is not reaching any server that is in service");
        let detail = "Clients on the affected network cannot get a lease. `leasehold cluster \
                      relays` shows which servers each relay agent reaches.";
        let advice = unserved[0].advice(cluster);
        let found = problem(ProblemKind::Unserved, Critical, title, detail, advice);
        (ServiceProblem { reason: Some("relay_not_covered".to_owned()), ..found }, Service::Fails)
    });
    let exposed = first_of(&exposed).map(|relays| {
        let reached = |relay: &Relay| relay.names(Reach::Receives, cluster).into_iter().next();
        let first = reached(exposed[0]);
        let title = match &first {
            Some(server) if exposed.iter().all(|relay| reached(relay) == first) => {
                format!("{relays} reaches only {server}")
            }
            _ => format!("{relays} reaches at most one server"),
        };
        let detail = "Clients on the affected network have no failover. `leasehold cluster \
                      relays` shows which servers each relay agent reaches.";
        let advice = exposed[0].advice(cluster);
        (problem(ProblemKind::RelayCoverage, Warning, title, detail, advice), Service::Unaffected)
    });
    let is_unconfirmed = |relay: &&Relay| {
        let reaches = |server: &Member| relay.may_reach(server.id);
        relay.has_gap()
            && !is_unserved(relay)
            && evidence.allocating().any(|server| relay.is_unconfirmed_at(server.id))
            && !evidence.allocating().any(reaches)
    };
    let unconfirmed = Vec::from_iter(evidence.gaps.iter().filter(is_unconfirmed));
    let unconfirmed = first_of(&unconfirmed).map(|relays| {
        let title = format!("{relays} has not reached any server that is in service yet");
        let detail =
            "Its clients are served only if their requests arrive at one of these servers.";
        let advice = unconfirmed[0].advice_if_unconfirmed();
        (problem(ProblemKind::RelayCoverage, Warning, title, detail, advice), Service::Unaffected)
    });
    unserved.into_iter().chain(exposed).chain(unconfirmed)
}
