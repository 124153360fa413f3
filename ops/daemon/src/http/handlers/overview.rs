//! The cached result that `/v1/problems`, `/v1/cluster` and `/v1/cluster/redundancy` share for
//! callers that pass `max_age`. Its cost does not grow with the number of open dashboards.

use super::problems::{self, Overview, ServerFindings};
use crate::http::state::Api;
use crate::redundancy::report::Abilities;
use replication_ledger::{LedgerView, MemberId};
use replication_member::Mode;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use utoipa::IntoParams;

/// Expired findings are used for this much longer while new ones are fetched, so that a server that
/// hangs does not delay a polling caller.
const FINDINGS_GRACE: Duration = Duration::from_secs(5);

/// The query parameters.
#[derive(Debug, Deserialize, IntoParams)]
pub(super) struct Freshness {
    /// Accept a cached result that is up to this many seconds old. Use this parameter for polling,
    /// but not to decide whether to stop a member: the reports of other servers may be a further
    /// five seconds old. A change to a member's state or to the configuration clears the cache.
    max_age: Option<u32>,
}

impl Freshness {
    /// Returns the shared result, or `None` if the caller wants a fresh one.
    pub(super) async fn cached(&self, api: &Api) -> Option<Arc<Overview>> {
        let max_age = self.max_age.filter(|seconds| *seconds > 0)?;
        Some(overview(api, Duration::from_secs(max_age.into())).await)
    }
}

#[derive(Default)]
pub(crate) struct OverviewCache {
    /// Locked during the computation, so that concurrent callers share it.
    overview: Mutex<Option<(Instant, Inputs, Arc<Overview>)>>,
    findings: Mutex<Option<(Instant, Arc<ServerFindings>)>>,
    /// Held while the servers are asked.
    fetching: Mutex<()>,
}

impl OverviewCache {
    async fn findings_within(&self, max_age: Duration) -> Option<Arc<ServerFindings>> {
        let (fetched, findings) = self.findings.lock().await.clone()?;
        (fetched.elapsed() <= max_age).then_some(findings)
    }
}

/// The inputs that are cheap to read. A change to any of them invalidates the result.
#[derive(PartialEq)]
struct Inputs {
    mode: Mode,
    members: Vec<MemberState>,
    config_revision: u64,
    own_changes: u64,
    abilities: BTreeMap<u64, Abilities>,
    findings: Arc<ServerFindings>,
}

#[derive(PartialEq)]
struct MemberState {
    id: MemberId,
    /// `None` if it is unreachable.
    mode: Option<Mode>,
    leader: bool,
    voter: bool,
    drain_done: Option<bool>,
}

impl Inputs {
    fn read(api: &Api, findings: Arc<ServerFindings>) -> Inputs {
        let status = api.backend.status();
        let members = status.members.iter().map(|member| MemberState {
            id: member.id,
            mode: member.mode.filter(|_| member.in_contact),
            leader: member.leader,
            voter: member.voter,
            drain_done: member.drain.map(|drain| drain.is_done()),
        });
        Inputs {
            mode: status.mode,
            members: members.collect(),
            config_revision: api.backend.read(|view| view.globals().settings.revision),
            own_changes: api.shared.own_changes(),
            abilities: api.coverage.servers(),
            findings,
        }
    }
}

async fn overview(api: &Api, max_age: Duration) -> Arc<Overview> {
    let findings = recent_findings(api, max_age).await;
    let mut cached = api.overview.overview.lock().await;
    let (now, inputs) = (Instant::now(), Inputs::read(api, findings));
    if let Some((computed, known, overview)) = &*cached
        && now - *computed <= max_age
        && *known == inputs
    {
        return Arc::clone(overview);
    }
    let overview = Arc::new(problems::assess(api, &inputs.findings).await);
    *cached = Some((now, inputs, Arc::clone(&overview)));
    overview
}

/// The first caller after a pause waits, because a verdict without findings could hide a problem.
async fn recent_findings(api: &Api, max_age: Duration) -> Arc<ServerFindings> {
    let refresh = refresh_findings(api.clone(), max_age);
    match api.overview.findings_within(max_age + FINDINGS_GRACE).await {
        Some(findings) => {
            tokio::spawn(refresh);
            findings
        }
        None => refresh.await,
    }
}

/// Asks the servers if the cached findings have expired.
async fn refresh_findings(api: Api, max_age: Duration) -> Arc<ServerFindings> {
    let _fetching = api.overview.fetching.lock().await;
    if let Some(findings) = api.overview.findings_within(max_age).await {
        return findings;
    }
    let findings = Arc::new(problems::ask_servers(&api, |_| true).await);
    *api.overview.findings.lock().await = Some((Instant::now(), Arc::clone(&findings)));
    findings
}
