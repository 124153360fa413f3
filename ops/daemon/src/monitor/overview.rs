//! Combines the evidence into one assessment. Polling callers share a cached one, so its cost does
//! not grow with the number of open dashboards.

use super::Monitor;
use super::reports::Patience;
use crate::runtime::{self, blocking};
use ops_api::cluster::{Cluster, Member};
use ops_status::capacity::{Capacity, UnsharedPool};
use ops_status::report::{Abilities, Reports};
use ops_status::{Assessment, Evidence, LedgerFacts, assess};
use replication_ledger::{LedgerView, MemberId};
use replication_member::{Mode, SilentReason};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

const MERGE_WAIT: Duration = Duration::from_secs(2);
const MERGE_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The state of the cluster, and the conclusions drawn from it.
pub(crate) struct Overview {
    pub(crate) cluster: Cluster,
    pub(crate) capacity: Capacity,
    pub(crate) assessment: Assessment,
}

/// How current the reports of the members must be.
#[derive(Clone, Copy)]
pub(crate) enum Currency {
    /// Every member tests its firewall, and a slow one is waited for. A stop depends on the result.
    Certain,
    /// Every member is asked. The recent report of a slow one is good enough.
    Fresh,
    /// Only this member is asked, so no other can delay the result.
    Local,
    /// A result of up to this age is good enough.
    Cached(Duration),
}

/// It is locked during the computation, so that concurrent callers share it.
#[derive(Default)]
pub(super) struct OverviewCache(Mutex<Option<(Instant, Inputs, Arc<Overview>)>>);

impl Monitor {
    pub(crate) async fn overview(self: &Arc<Self>, currency: Currency) -> Arc<Overview> {
        let running = &self.sources.running;
        let ask_all = async |patience| {
            tokio::join!(self.coverage.refresh(running), self.fetch_reports(patience, |_| true));
        };
        match currency {
            Currency::Certain => ask_all(Patience::Probing).await,
            Currency::Fresh => ask_all(Patience::Short).await,
            Currency::Local => {
                let me = running.member.member_id();
                self.fetch_reports(Patience::Short, |member| member == me).await;
            }
            Currency::Cached(max_age) => return self.cached_overview(max_age).await,
        }
        self.assess().await
    }

    async fn cached_overview(self: &Arc<Self>, max_age: Duration) -> Arc<Overview> {
        let mut cached = self.overview.0.lock().await;
        // A verdict without the findings of a reachable member could hide a problem.
        self.fetch_missing_reports().await;
        let (now, inputs) = (Instant::now(), Inputs::read(self));
        if let Some((computed, known, overview)) = &*cached
            && now - *computed <= max_age
            && *known == inputs
        {
            return Arc::clone(overview);
        }
        let overview = self.assess().await;
        *cached = Some((now, inputs, Arc::clone(&overview)));
        overview
    }

    /// Judges the service from this member's state and the latest reports.
    ///
    /// When its partner returns, the survivor of a pair pauses briefly to merge its journal, and
    /// then answers the waiting clients. That is an outage only if it lasts.
    async fn assess(self: &Arc<Self>) -> Arc<Overview> {
        let deadline = Instant::now() + MERGE_WAIT;
        loop {
            let overview = self.assess_once().await;
            let is_merging = |member: &Member| {
                member.reason.as_deref() == Some(SilentReason::Returning.as_str())
            };
            if overview.assessment.verdict.all_served
                || !overview.cluster.members.iter().any(is_merging)
                || Instant::now() >= deadline
            {
                return overview;
            }
            tokio::time::sleep(MERGE_POLL_INTERVAL).await;
        }
    }

    async fn assess_once(self: &Arc<Self>) -> Arc<Overview> {
        let monitor = Arc::clone(self);
        blocking(move || {
            let (evidence, capacity) = monitor.evidence();
            let assessment = assess(&evidence);
            Arc::new(Overview { cluster: evidence.cluster, capacity, assessment })
        })
        .await
    }

    fn evidence(&self) -> (Evidence, Capacity) {
        let running = &self.sources.running;
        let (cluster, reports, owners) = self.members();
        let capacity = self.capacity_of(&owners);
        let evidence = Evidence {
            ledger: running.read(|view| LedgerFacts::of(view)),
            supplies: capacity.supplies(),
            unshared: running.read(|view| UnsharedPool::all(view, &owners)),
            reports,
            abilities: self.coverage.servers(),
            gaps: self.coverage.relays(&cluster, running, false),
            bootstrap: self.sources.bootstrap.as_ref().and_then(|state| state.waits_for()),
            now: runtime::now().seconds(),
            cluster,
        };
        (evidence, capacity)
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
    reports: Reports,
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
    fn read(monitor: &Monitor) -> Inputs {
        let status = monitor.sources.running.status();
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
            config_revision: monitor.sources.running.read(|view| view.globals().settings.revision),
            own_changes: monitor.sources.shared.own_changes(),
            abilities: monitor.coverage.servers(),
            reports: monitor.reports.current(&status),
        }
    }
}
