//! The redundancy check: what would break if one member stopped.
//!
//! `watch` copies the reports of all servers, `relays` judges each relay agent, and `check` is the
//! pure function whose result the API, the metrics, `status` and `drain` share.

pub(crate) mod check;
mod coverage_file;
pub(crate) mod relays;
pub(crate) mod report;
pub(crate) mod watch;

use crate::running_member::RunningMember;
use check::{Evidence, UnsharedPool};
use ops_api::cluster::{Cluster, MemberRole};
use replication_ledger::{Layout, LedgerView, MemberId};
use watch::CoverageWatch;

/// Gathers the evidence from the ledger and the last reports. With many pools or relay agents this
/// takes long, so tasks that serve callers must not run it themselves.
pub(crate) fn evidence(
    cluster: &Cluster,
    running: &RunningMember,
    watch: &CoverageWatch,
) -> Evidence {
    let mut gaps = watch.relays(cluster, running, false);
    gaps.retain(relays::Relay::has_gap);
    let servers = cluster.members.iter().filter(|member| member.role == MemberRole::Server);
    let servers: Vec<MemberId> = servers.map(|member| MemberId(member.id)).collect();
    running.read(|view| {
        let globals = view.globals();
        let unshared = Layout::of(view).pools().filter_map(|pool| {
            let free = || servers.iter().map(move |id| (id.0, view.free_count(*id, pool)));
            free().any(|(_, count)| count == 0).then(|| UnsharedPool {
                first: (!globals.spaces.is_ipv6(pool.vpn)).then_some(pool.first),
                free: free().collect(),
            })
        });
        Evidence {
            has_ipv4: !globals.settings.subnets.is_empty(),
            has_ipv6: globals.settings.ipv6.serves_clients(),
            unshared: unshared.collect(),
            servers: watch.servers(),
            gaps,
        }
    })
}

#[cfg(test)]
mod golden_tests;
#[cfg(test)]
mod tests;
