//! The problems of RADIUS accounting. Only the leader knows the backlog.

use super::{APPLY_SECRET, failed_server};
use crate::evidence::Evidence;
use crate::radius::AccountingFindings;
use crate::verdict::problem;
use ops_api::verdict::Severity::Warning;
use ops_api::verdict::{ProblemKind, ServiceProblem};
use ops_config::value::display_duration;

const BACKLOG_SECONDS_MAX: u64 = 300;
/// A loss is shown for this long.
const LOSS_SECONDS: u64 = 24 * 3600;
const QUEUED: &str =
    "Records stay queued for as long as lease events are kept. DHCP is not affected.";

pub(super) fn problems(evidence: &Evidence) -> Vec<ServiceProblem> {
    let reports = evidence.reports.findings();
    let reports = reports.filter_map(|(id, own)| Some((id, own.radius_accounting.as_ref()?)));
    let leader = reports.clone().find(|(_, own)| own.is_sending || own.is_secret_unreadable);
    let mut all = match leader {
        Some((id, own)) => of_leader(own, &evidence.name_of(id)),
        None => vec![problem(
            ProblemKind::RadiusAccounting,
            Warning,
            "No reachable member is sending RADIUS accounting records".to_owned(),
            format!("Only the leader sends them, so the backlog is unknown. {QUEUED}"),
            "If this lasts for more than a few seconds, restore the quorum.",
        )],
    };
    let loss_age = reports.filter_map(|(_, own)| own.loss_age).min();
    all.extend(loss_age.filter(|age| *age < LOSS_SECONDS).map(|age| ServiceProblem {
        until: Some(evidence.now + LOSS_SECONDS - age),
        ..problem(
            ProblemKind::RadiusAccountingLoss,
            Warning,
            format!("RADIUS accounting records were lost {} ago", display_duration(age)),
            "Their lease events were deleted first, or the servers kept ignoring them. Some sessions \
             lack their Start or Stop. DHCP is not affected.",
            "See the log events `radius_accounting_lost` and `radius_accounting_abandoned`. \
             `leasehold lease history` shows who had an address.",
        )
    }));
    all
}

fn of_leader(own: &AccountingFindings, name: &str) -> Vec<ServiceProblem> {
    let delayed =
        |title, advice| problem(ProblemKind::RadiusAccounting, Warning, title, QUEUED, advice);
    let impact = format!("It is an accounting server. {QUEUED}");
    let mut all = Vec::from_iter(
        own.servers.iter().filter_map(|server| failed_server(server, name, &impact)),
    );
    if own.is_secret_unreadable {
        let title = format!("{name} cannot decrypt the secret for RADIUS accounting");
        all.push(delayed(title, APPLY_SECRET));
    }
    if own.backlog_seconds > BACKLOG_SECONDS_MAX {
        all.push(delayed(
            format!("RADIUS accounting is {} behind", display_duration(own.backlog_seconds)),
            "Check that the accounting servers reply, and that their database keeps up.",
        ));
    }
    all
}
