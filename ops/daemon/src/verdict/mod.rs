//! The one verdict on the service, for the console, `leasehold status` and the alerts.
//!
//! [`judge`] is a pure function of the cluster's status, its pools and the [`Findings`] of its servers.

mod clients;
pub(crate) mod conflicts;
pub(crate) mod findings;
pub(crate) mod kerberos;
mod members;
mod relays;

use crate::redundancy::relays::Relay;
use crate::usage6::PoolUsage6;
use conflicts::OpenConflict;
use findings::Findings;
use ops_api::cluster::{Cluster, Member, MemberMode, MemberRole};
use ops_api::console::PoolTrend;
use ops_api::verdict::{ProblemKind, ServiceProblem, Severity, Verdict};
use ops_api::waits::WaitKind;
use replication_ledger::KerberosFault;
use std::collections::BTreeMap;

/// A pool or a certificate that ends within this time is a problem, in seconds.
const SOON_SECONDS: u64 = 14 * 86_400;

/// Everything from which the verdict follows.
pub(crate) struct Evidence {
    pub(crate) cluster: Cluster,
    /// All IPv4 pools, the most urgent first.
    pub(crate) pools: Vec<PoolTrend>,
    /// All IPv6 pools, the fullest first.
    pub(crate) pools6: Vec<PoolUsage6>,
    /// The findings of the servers that have answered, by member id.
    pub(crate) findings: BTreeMap<u64, Findings>,
    /// The relay agents that are not known to reach all servers.
    pub(crate) relays: Vec<Relay>,
    /// The reason why `[bootstrap]` has not formed or configured the cluster yet.
    pub(crate) bootstrap: Option<String>,
    /// The failures of Kerberos authentication, each with its principal.
    pub(crate) kerberos: Vec<(String, KerberosFault)>,
    /// The newest open conflicts.
    pub(crate) conflicts: Vec<OpenConflict>,
    /// True if leases from before the last recovery are not renewed during its hold-down.
    pub(crate) refuses_known_leases: bool,
    /// The time of day, in seconds since 1970.
    pub(crate) now: u64,
}

impl Evidence {
    fn name_of(&self, id: u64) -> String {
        let member = self.cluster.members.iter().find(|member| member.id == id);
        member.map_or_else(|| format!("member {id}"), |member| member.name.clone())
    }

    /// True during a rebuild, and until a new member has received the list of members.
    fn lacks_data(&self) -> bool {
        let cluster = &self.cluster;
        cluster.rebuilding || cluster.cluster.is_some() && cluster.members.is_empty()
    }

    /// True while a hold-down of this kind blocks renewals as well as new leases.
    fn is_suspended_by(&self, kind: WaitKind) -> bool {
        self.refuses_known_leases && self.cluster.waits.iter().any(|wait| wait.kind == kind)
    }

    fn servers(&self) -> impl Iterator<Item = &Member> {
        self.cluster.members.iter().filter(|member| member.role == MemberRole::Server)
    }

    /// The servers that give addresses to new clients.
    fn allocating(&self) -> impl Iterator<Item = &Member> {
        self.servers().filter(|server| {
            server.mode.as_ref().is_some_and(|it| *it != MemberMode::Silent)
                && server.drain.is_none_or(|drain| drain.buckets > 0)
        })
    }

    /// The names of the servers that answer clients.
    fn serving(&self) -> Vec<&str> {
        let serves =
            |member: &&Member| member.mode.as_ref().is_some_and(|it| *it != MemberMode::Silent);
        self.servers().filter(serves).map(|member| &member.name[..]).collect()
    }
}

/// Returns the verdict.
pub(crate) fn judge(evidence: &Evidence) -> Verdict {
    let mut items = members::problems(evidence);
    items.extend(clients::problems(evidence));
    items.extend(conflicts::problems(evidence));
    items.extend(relays::problems(evidence));
    items.extend(kerberos::problems(evidence));
    let rank = |severity: &Severity| {
        [Severity::Critical, Severity::Warning].iter().take_while(|it| *it != severity).count()
    };
    items.sort_by_key(|problem| (rank(&problem.severity), problem.deadline));
    let (cluster, serving) = (&evidence.cluster, evidence.serving());
    let has = |kind| items.iter().any(|problem| problem.kind == kind);
    let lacking = [ProblemKind::PoolFull, ProblemKind::DefaultLimit, ProblemKind::Unserved];
    let may_lack = [ProblemKind::Link, ProblemKind::Buffer, ProblemKind::UnseenLeases];
    let lacks_family = items
        .iter()
        .any(|it| it.kind == ProblemKind::MissingFamily && it.severity == Severity::Critical);
    let (all_served, headline) = match serving[..] {
        [] if evidence.lacks_data() => (false, "This member's data is incomplete".to_owned()),
        _ if cluster.config_revision == 0 => (false, "DHCP service has not started yet".to_owned()),
        [] if evidence.servers().all(|server| server.contact) => {
            (false, "No clients are being served".into())
        }
        [] => (false, "No reachable server is serving clients".to_owned()),
        _ if has(ProblemKind::SecondCluster) => (false, "A second cluster is running".to_owned()),
        _ if evidence.is_suspended_by(WaitKind::UnseenLeases) => {
            (false, "DHCP service has not resumed yet".to_owned())
        }
        _ if evidence.is_suspended_by(WaitKind::UnseenLeases6) => {
            (false, "DHCPv6 service has not resumed yet".to_owned())
        }
        _ if lacks_family || lacking.into_iter().any(has) => {
            (false, "Some clients cannot get an address".to_owned())
        }
        _ if may_lack.into_iter().any(has) => {
            (false, "Some clients may be unable to get an address".into())
        }
        _ if cluster.mode == MemberMode::Isolated => (
            true,
            format!(
                "{} is serving all clients that can reach it",
                evidence.name_of(cluster.member)
            ),
        ),
        [only] if evidence.servers().count() > 1 => {
            (true, format!("All clients are served, but {only} is the only active server"))
        }
        _ => (true, "All clients are served".to_owned()),
    };
    Verdict { all_served, headline, redundant: None, redundancy: None, items, next: None }
}

/// Returns a problem of no particular member or time.
fn problem(
    kind: ProblemKind,
    severity: Severity,
    title: String,
    detail: impl Into<String>,
    advice: impl Into<String>,
) -> ServiceProblem {
    let (detail, advice) = (detail.into(), advice.into());
    let (member, reason, deadline, until) = (None, None, None, None);
    let (subnet, vpn) = (None, None);
    ServiceProblem {
        kind,
        severity,
        member,
        family: None,
        subnet,
        vpn,
        reason,
        title,
        detail,
        advice,
        deadline,
        until,
    }
}

#[cfg(test)]
mod tests;
