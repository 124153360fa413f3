//! `/v1/problems`: gathers the evidence for the verdict on the service.

use super::{cluster, console};
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::{Api, blocking};
use crate::questions::ServerQuestion;
use crate::verdict::{Evidence, judge};
use crate::{redundancy, usage6};
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use ops_api::cluster::{Member, MemberRole};
use ops_api::redundancy::Redundancy;
use ops_api::tokens::Permission::Read;
use ops_api::verdict::{PROBLEMS_PATH, Verdict};
use replication_ledger::MemberId;
use std::collections::BTreeMap;
use std::time::Duration;

/// The most pools that are named.
const POOLS_MAX: usize = 10;
/// A server that has just stopped must not delay the answer for longer.
const QUESTION_TIMEOUT: Duration = Duration::from_millis(700);

pub(super) fn routes() -> Vec<Route> {
    let summary = "Reports whether all clients are being served and lists current problems";
    vec![Operation::get(PROBLEMS_PATH, summary).returns::<Verdict>().route(Read, show)]
}

async fn show(State(api): State<Api>, headers: HeaderMap) -> Json<Verdict> {
    // Only the console calls without a token, and each of its screens repeats this call.
    if !headers.contains_key(header::AUTHORIZATION) {
        tokio::spawn(console::read_ahead(api.clone()));
    }
    api.coverage.refresh(&api.backend).await;
    Json(verdict(&api, |_| true).await.0)
}

/// Returns the verdict and the redundancy, with the findings of those servers in contact for which `asks` holds.
pub(super) async fn verdict(
    api: &Api,
    asks: impl Fn(MemberId) -> bool + Send,
) -> (Verdict, Redundancy) {
    let shared = api.clone();
    let (cluster, pools, pools6, reports) = blocking(move || {
        let pools6 = usage6::fullest(&shared.backend, POOLS_MAX);
        let cluster = cluster::shown(&shared);
        let reports = redundancy::evidence(&cluster, &shared.backend, &shared.coverage);
        (cluster, console::data::fullest(&shared, POOLS_MAX), pools6, reports)
    })
    .await;
    let answers = |member: &&Member| member.role == MemberRole::Server && member.contact;
    let servers: Vec<MemberId> =
        cluster.members.iter().filter(answers).map(|it| MemberId(it.id)).collect();
    let mut findings = BTreeMap::new();
    for server in servers {
        if asks(server)
            && let asked = api.backend.ask_one(server, &ServerQuestion::Findings)
            && let Ok(Ok(answer)) = tokio::time::timeout(QUESTION_TIMEOUT, asked).await
        {
            // A server of an earlier release answers nothing.
            findings.extend(serde_json::from_slice(&answer).ok().map(|found| (server.0, found)));
        }
    }
    let checked = redundancy::check::judge(&cluster, &reports);
    let (relays, now) = (reports.gaps, api.now().seconds());
    let bootstrap = api.bootstrap.as_ref().and_then(|bootstrap| bootstrap.waits_for());
    let verdict = Verdict {
        redundant: Some(checked.redundant),
        redundancy: Some(checked.headline.clone()),
        ..judge(&Evidence { cluster, pools, pools6, findings, relays, bootstrap, now })
    };
    (verdict, checked)
}
