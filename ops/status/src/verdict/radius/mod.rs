//! The problems of RADIUS. A fault that several members observe is one problem.

mod access;
mod accounting;
#[cfg(test)]
mod tests;

use super::{Judged, Service, problem};
use crate::evidence::Evidence;
use crate::radius::{RadiusServer, ServerState};
use ops_api::verdict::Severity::Warning;
use ops_api::verdict::{ProblemKind, ServiceProblem};

const CHECK_SERVER: &str = "Check that the RADIUS server is running and reachable. It must list the \
    address of every Leasehold server as a client, with the secret in `radius.secret`; otherwise it \
    silently discards the requests.";
const APPLY_SECRET: &str = "Apply network.toml again, with the secret in plain text. This is needed \
    after a restore from a backup without the cluster's keys.";

pub(super) fn problems(evidence: &Evidence) -> Vec<Judged> {
    let mut all = Vec::new();
    if evidence.ledger.radius.has_access {
        all.extend(access::problems(evidence));
    }
    if evidence.ledger.radius.has_accounting {
        let found = accounting::problems(evidence).into_iter();
        all.extend(found.map(|problem| (problem, Service::Unaffected)));
    }
    all
}

/// Describes a server that has failed, as seen by the members in `observers`.
fn failed_server(server: &RadiusServer, observers: &str, impact: &str) -> Option<ServiceProblem> {
    let address = server.address;
    let (kind, title, detail, advice) = match &server.state {
        ServerState::Unknown | ServerState::Up => return None,
        ServerState::Down(reason) => (
            ProblemKind::RadiusServer,
            format!("The RADIUS server {address} does not reply to {observers}"),
            format!("{impact} Cause: {reason}."),
            CHECK_SERVER,
        ),
        ServerState::WrongSecret => (
            ProblemKind::RadiusSignature,
            format!(
                "The RADIUS server {address} signs its replies to {observers} with another secret"
            ),
            format!("The replies are discarded. {impact}"),
            "Set the same secret in `radius.secret` and in the RADIUS server's entry for each \
             Leasehold server.",
        ),
        ServerState::Unsigned => (
            ProblemKind::RadiusSignature,
            format!("The RADIUS server {address} does not sign its replies to {observers}"),
            format!(
                "Replies without Message-Authenticator can be forged, and are discarded. {impact}"
            ),
            "Upgrade the RADIUS server, or configure it to add Message-Authenticator to every \
             Access-Accept and Access-Reject.",
        ),
    };
    Some(problem(kind, Warning, title, detail, advice))
}
