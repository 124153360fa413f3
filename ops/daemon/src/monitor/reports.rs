//! Copies the findings of all members, and keeps the latest ones.

use super::Monitor;
use crate::peers::{self, SHORT_TIMEOUT};
use crate::questions::ServerQuestion;
use crate::runtime::lock;
use futures_util::future::join_all;
use ops_status::findings::Findings;
use ops_status::report::{Report, Reports};
use replication_ledger::MemberId;
use replication_raft::{ClusterStatus, MemberStatus};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

const READ_INTERVAL: Duration = Duration::from_secs(5);
/// A member that has not answered for this long is in an unknown state.
const REPORT_LIFETIME: Duration = Duration::from_secs(15);
/// The time for an answer that no earlier one can replace.
const LONG_TIMEOUT: Duration = Duration::from_secs(3);
/// A member that is busy or still starting is asked again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// How long a caller waits for a member that is slow to answer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Patience {
    /// Briefly, if the member's previous report is recent.
    Short,
    Long,
    /// As long, and the member first tests its firewall.
    Probing,
}

/// The last result for each reachable member, and the time of its last answer.
#[derive(Default)]
pub(super) struct ReportStore(Mutex<BTreeMap<MemberId, (Report<Findings>, Instant)>>);

impl ReportStore {
    /// Returns the reports of the reachable members. It asks none of them.
    pub(super) fn current(&self, status: &ClusterStatus) -> Reports {
        let mut stored = lock(&self.0);
        stored.retain(|id, _| status.members.iter().any(|own| own.id == *id && own.in_contact));
        let reports = stored.iter().map(|(id, (report, answered))| match report {
            Report::Answered(_) | Report::NoAnswer(_) if answered.elapsed() >= REPORT_LIFETIME => {
                (id.0, Report::NoAnswer(None))
            }
            _ => (id.0, report.clone()),
        });
        Reports(reports.collect())
    }

    fn has_recent(&self, member: MemberId) -> bool {
        lock(&self.0).get(&member).is_some_and(|(report, answered)| {
            report.latest().is_some() && answered.elapsed() + SHORT_TIMEOUT < REPORT_LIFETIME
        })
    }

    fn store(&self, member: MemberId, report: Report<Findings>, asked: Instant) {
        let mut stored = lock(&self.0);
        let entry = match (report, stored.remove(&member)) {
            (Report::NotAsked, _) => return,
            // Another caller has received an answer meanwhile.
            (Report::NoAnswer(_), Some((newer, answered))) if answered > asked => (newer, answered),
            (Report::NoAnswer(_), Some((previous, answered))) => {
                (Report::NoAnswer(previous.latest().cloned()), answered)
            }
            (report, _) => (report, Instant::now()),
        };
        stored.insert(member, entry);
    }
}

impl Monitor {
    /// Asks the members for which `is_wanted` holds.
    pub(super) async fn fetch_reports(
        &self,
        patience: Patience,
        is_wanted: impl Fn(MemberId) -> bool,
    ) {
        let mut members = self.sources.running.status().members;
        members.retain(|member| is_wanted(member.id));
        join_all(members.iter().map(|member| self.fetch_report(member, patience))).await;
    }

    /// Asks the reachable members that have not been asked yet.
    pub(super) async fn fetch_missing_reports(&self) {
        let known = self.reports.current(&self.sources.running.status());
        self.fetch_reports(Patience::Long, |id| *known.of(id.0) == Report::NotAsked).await;
    }

    async fn fetch_report(&self, member: &MemberStatus, patience: Patience) {
        let (running, asked) = (&self.sources.running, Instant::now());
        let is_brief = patience == Patience::Short && self.reports.has_recent(member.id);
        let timeout = if is_brief { SHORT_TIMEOUT } else { LONG_TIMEOUT };
        let answered = async {
            let mut question = match patience {
                Patience::Probing => ServerQuestion::ProbedFindings,
                Patience::Short | Patience::Long => ServerQuestion::Findings,
            };
            loop {
                let decode =
                    |answer: &[u8]| Findings::decode(answer, |to| self.coverage.is_relay(to));
                let left = timeout.saturating_sub(asked.elapsed());
                match peers::ask(running, member, &question, left, decode).await {
                    Report::OlderRelease if matches!(question, ServerQuestion::ProbedFindings) => {
                        question = ServerQuestion::Findings;
                    }
                    Report::NoAnswer(_) if asked.elapsed() + RETRY_INTERVAL < timeout => {
                        tokio::time::sleep(RETRY_INTERVAL).await;
                    }
                    report => return report,
                }
            }
        };
        // A member that has stopped stays in contact for a second. It withholds nothing.
        let is_reachable =
            || running.status().members.iter().any(|own| own.id == member.id && own.in_contact);
        let lost = async {
            while is_reachable() {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            Report::NotAsked
        };
        let report = tokio::select! { report = answered => report, report = lost => report };
        self.reports.store(member.id, report, asked);
    }
}

/// Keeps the reports recent. A member that has become reachable is asked at once. Runs until it is
/// aborted.
pub(super) async fn run(monitor: &Monitor) {
    const WATCH_INTERVAL: Duration = Duration::from_secs(1);
    let mut read_at: Option<Instant> = None;
    loop {
        if read_at.is_none_or(|at| at.elapsed() >= READ_INTERVAL - WATCH_INTERVAL / 2) {
            read_at = Some(Instant::now());
            monitor.fetch_reports(Patience::Long, |_| true).await;
        } else {
            monitor.fetch_missing_reports().await;
        }
        tokio::time::sleep(WATCH_INTERVAL).await;
    }
}
