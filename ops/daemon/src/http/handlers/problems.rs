//! `/v1/problems`: gathers the evidence for the verdict on the service.

use super::overview::Freshness;
use super::{cluster, console};
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::questions::ServerQuestion;
use crate::runtime::{self, blocking};
use crate::verdict::{Evidence, conflicts, judge, kerberos};
use crate::{redundancy, usage6};
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use futures_util::future::join_all;
use ops_api::cluster::Cluster;
use ops_api::redundancy::Redundancy;
use ops_api::tokens::Permission::Read;
use ops_api::verdict::{PROBLEMS_PATH, Verdict};
use replication_ledger::{LedgerView, MemberId, Role};
use std::collections::BTreeMap;
use std::time::Duration;

/// A server that has just stopped must not delay the answer for longer.
const QUESTION_TIMEOUT: Duration = Duration::from_millis(700);

/// The encoded findings of the servers that have answered, by member ID.
pub(super) type ServerFindings = BTreeMap<u64, Vec<u8>>;

/// The state of the cluster, and the conclusions drawn from it.
pub(super) struct Overview {
    pub(super) cluster: Cluster,
    pub(super) verdict: Verdict,
    pub(super) redundancy: Redundancy,
}

pub(super) fn routes() -> Vec<Route> {
    let summary = "Reports whether all clients are being served and lists current problems";
    vec![
        Operation::get(PROBLEMS_PATH, summary)
            .added_query::<Freshness>()
            .returns::<Verdict>()
            .route(Read, show),
    ]
}

async fn show(
    State(api): State<Api>,
    Query(freshness): Query<Freshness>,
    headers: HeaderMap,
) -> Json<Verdict> {
    // Only the console calls without a token, and each of its screens repeats this call.
    if !headers.contains_key(header::AUTHORIZATION) {
        tokio::spawn(console::read_ahead(api.clone()));
    }
    if let Some(overview) = freshness.cached(&api).await {
        return Json(overview.verdict.clone());
    }
    api.coverage.refresh(&api.backend).await;
    Json(assess(&api, &ask_servers(&api, |_| true).await).await.verdict)
}

/// Fetches the findings of the reachable servers for which `asks` holds.
pub(super) async fn ask_servers(
    api: &Api,
    asks: impl Fn(MemberId) -> bool + Send,
) -> ServerFindings {
    let mut servers = api.backend.status().members;
    servers.retain(|it| it.role == Role::Server && it.in_contact && asks(it.id));
    let answers = servers.into_iter().map(|server| async move {
        let asked = api.backend.ask_one(server.id, &ServerQuestion::Findings);
        Some((server.id.0, tokio::time::timeout(QUESTION_TIMEOUT, asked).await.ok()?.ok()?))
    });
    join_all(answers).await.into_iter().flatten().collect()
}

/// Judges the service from this member's state and these findings. It asks no other member.
pub(super) async fn assess(api: &Api, findings: &ServerFindings) -> Overview {
    let shared = api.clone();
    let (cluster, pools, pools6, reports) = blocking(move || {
        let pools6 = usage6::fullest(&shared.backend);
        let cluster = cluster::shown(&shared);
        let reports = redundancy::evidence(&cluster, &shared.backend, &shared.coverage);
        (cluster, console::data::fullest(&shared, ""), pools6, reports)
    })
    .await;
    // A server of an earlier release answers nothing.
    let decode = |id| Some((id, serde_json::from_slice(findings.get(&id)?).ok()?));
    let reachable = cluster.members.iter().filter(|member| member.contact);
    let findings = reachable.filter_map(|member| decode(member.id)).collect();
    let checked = redundancy::check::judge(&cluster, &reports);
    let (relays, now) = (reports.gaps, runtime::now().seconds());
    let bootstrap = api.bootstrap.as_ref().and_then(|bootstrap| bootstrap.waits_for());
    let recovery = api.backend.read(|view| view.globals().assertion?.lossy);
    let verdict = Verdict {
        redundant: Some(checked.redundant),
        redundancy: Some(checked.headline.clone()),
        ..judge(&Evidence {
            cluster: cluster.clone(),
            pools,
            pools6,
            findings,
            relays,
            bootstrap,
            conflicts: api.backend.read(|view| conflicts::open(view.globals())),
            kerberos: api.backend.read(|view| kerberos::faults(view.globals())),
            refuses_known_leases: recovery.is_some_and(|it| it.authority_over),
            now,
        })
    };
    Overview { cluster, verdict, redundancy: checked }
}
