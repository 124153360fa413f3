//! Waits until a committed change of hosts or of the configuration is in effect on all servers.
//!
//! A commit is not enough. A newly reserved address or a new pool may first have to leave its
//! previous owner (AV-Q5). A server may be left without a free address in a pool, until another one
//! has transferred some. And the other servers apply each entry a moment later.
//! The wait is bounded and never fails: whatever is left becomes a warning.

mod delay;
mod warnings;

use crate::peers::{SHORT_TIMEOUT, ask};
use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use crate::scan::SCAN_LEN;
use delay::{Cause, Delay, Judge, end_of_service};
use futures_util::future::join_all;
use ops_status::capacity::Shortage;
use ops_status::report::Report;
use replication_ledger::{
    Host, KeyRange, KeyUse, Layout, LeaseKey, LedgerView, MemberId, Ownership, Reserved, Role,
};
use replication_raft::MemberStatus;
use std::collections::BTreeSet;
use std::time::Duration;
use storage::encoding;
use tokio::time::{Instant, sleep};

/// The wait for transfers ends after this time without progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(3);
/// The longest wait for transfers. Commands wait 60 s for a reply.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(20);
/// The longest wait for the other servers after that.
const APPLY_TIMEOUT: Duration = Duration::from_secs(2);
const TRANSFER_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The first and the longest pause between two questions to a server.
const QUESTION_PAUSES: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(50));

/// The addresses that a change has made available to new clients or to reservations.
#[derive(Debug, Default)]
pub(crate) struct Activation {
    reserved: Vec<LeaseKey>,
    ranges: Vec<KeyRange>,
    /// The pools in which the change may have left a server without a free address.
    pools: BTreeSet<KeyRange>,
    /// The change cannot have caused a long wait for a pool, so only transfers count.
    omits_held_pools: bool,
    /// The caller reports the leases of other clients itself.
    omits_leases: bool,
}

/// The state before a change of the configuration.
pub(crate) struct Before {
    index: u64,
    reserved: BTreeSet<LeaseKey>,
    short_pools: BTreeSet<KeyRange>,
}

impl Before {
    /// Reads the state. A whole configuration is answerable for all its reservations and pools,
    /// even if it is applied a second time. An edit is answerable only for new reservations, and
    /// for pools that had no shortage.
    pub(crate) fn read(running: &RunningMember, is_edit: bool) -> Before {
        let reachable = reachable(running);
        running.read(|view| Before {
            index: view.globals().applied_index,
            short_pools: Layout::of(view)
                .pools()
                .filter(|pool| is_edit && Shortage::of(*pool, view, &reachable).is_some())
                .collect(),
            reserved: Layout::of(view).reservations().filter(|_| is_edit).collect(),
        })
    }
}

impl Activation {
    /// Returns the activation of a configuration that has just been committed.
    pub(crate) fn of_configuration(running: &RunningMember, before: &Before) -> Activation {
        running.read(|view| {
            let layout = Layout::of(view);
            let new = layout.reservations().filter(|key| !before.reserved.contains(key));
            let pools = layout.pools().filter(|pool| !before.short_pools.contains(pool)).collect();
            let mut activation =
                Activation { reserved: new.collect(), pools, ..Activation::default() };
            for (part, key_use) in transfers(view, before.index).flat_map(|part| layout.parts(part))
            {
                match key_use {
                    KeyUse::Pool => activation.ranges.push(part),
                    KeyUse::Reserved => activation.reserved.extend(keys(part)),
                    KeyUse::Outside => {}
                }
            }
            activation
        })
    }

    /// Returns the activation of an address that was freed, if it is reserved.
    pub(crate) fn of_reserved(running: &RunningMember, key: LeaseKey) -> Option<Activation> {
        let is_reserved = running.read(|view| Reserved::of(view, key).is_some());
        is_reserved.then(|| Activation { reserved: vec![key], ..Activation::default() })
    }

    /// Adds the addresses of the hosts with these names, as the ledger has them now.
    pub(crate) fn add_hosts<'a>(
        &mut self,
        running: &RunningMember,
        names: impl Iterator<Item = &'a str>,
    ) {
        running.read(|view| {
            let own = |host: &Host| Vec::from_iter(host.vpn_addresses().chain(host.lease_keys()));
            self.reserved
                .extend(names.flat_map(|name| view.hosts().get(name)).flat_map(|host| own(host)));
            let layout = Layout::of(view);
            self.pools.extend(self.reserved.iter().filter_map(|key| layout.pool_of(*key)));
        });
        self.omits_held_pools = true;
    }

    /// Returns the activation of all addresses that are still being transferred to reservations,
    /// or to servers that have none.
    pub(crate) fn of_earlier_changes(running: &RunningMember) -> Activation {
        let reachable = reachable(running);
        running.read(|view| {
            let judge = Judge { view, index: u64::MAX, reachable: &reachable };
            let parts = transfers(view, 0).flat_map(|part| Layout::of(view).parts(part));
            let reserved = parts.filter(|(_, key_use)| *key_use == KeyUse::Reserved);
            let is_moving = |key: &LeaseKey| judge.reservation(*key).is_some_and(is_transfer);
            let reserved = reserved.flat_map(|(part, _)| keys(part)).filter(is_moving).collect();
            let pools = Layout::of(view).pools().collect();
            Activation { reserved, pools, omits_held_pools: true, ..Activation::default() }
        })
    }

    /// Leaves out the warnings about the leases of other clients.
    pub(crate) fn without_leases(self) -> Activation {
        Activation { omits_leases: true, ..self }
    }

    /// Waits for at most about `limit`, and returns warnings about all that is not in effect then.
    /// With a limit of zero, it reports only the long delays.
    pub(crate) async fn wait(mut self, running: &RunningMember, limit: Duration) -> Vec<String> {
        self.reserved.sort_unstable();
        self.reserved.dedup();
        let (start, index) = (Instant::now(), applied_index(running));
        let (mut progress_at, mut delays) = (start, Vec::new());
        let mut moving = self.sift(running, index, &mut delays);
        while !moving.is_empty() && start.elapsed() < limit && progress_at.elapsed() < STALL_TIMEOUT
        {
            // A large change must leave the ledger to the clients in between.
            sleep(TRANSFER_POLL_INTERVAL * if moving.len() > SCAN_LEN { 25 } else { 1 }).await;
            let left = self.sift(running, index, &mut delays);
            if left.len() < moving.len() {
                progress_at = Instant::now();
            }
            moving = left;
        }
        let mut of_servers = Vec::new();
        if !limit.is_zero() {
            delays.append(&mut moving);
            of_servers = wait_for_servers(running).await;
        }
        delays.retain(|(_, (cause, _))| !(self.omits_leases && *cause == Cause::Lease));
        let mut all = running.read(|view| warnings::of_addresses(view, &delays));
        all.extend(of_servers);
        all
    }

    /// Keeps only the addresses that are being transferred, and returns them. Long delays go to
    /// `delays`.
    fn sift(
        &mut self,
        running: &RunningMember,
        index: u64,
        delays: &mut Vec<(KeyRange, Delay)>,
    ) -> Vec<(KeyRange, Delay)> {
        let reachable = reachable(running);
        let mut moving = Vec::new();
        let mut is_moving = |range, delay: Option<Delay>| match delay {
            Some(delay) if is_transfer(delay) => {
                moving.push((range, delay));
                true
            }
            _ => {
                delays.extend(delay.map(|delay| (range, delay)));
                false
            }
        };
        for portion in std::mem::take(&mut self.reserved).chunks(SCAN_LEN) {
            running.read(|view| {
                let judge = Judge { view, index, reachable: &reachable };
                let keeps =
                    |key: &&LeaseKey| is_moving(KeyRange::one(**key), judge.reservation(**key));
                self.reserved.extend(portion.iter().filter(keeps));
            });
        }
        running.read(|view| {
            let judge = Judge { view, index, reachable: &reachable };
            self.ranges.retain(|range| is_moving(*range, judge.range(*range)));
        });
        for portion in Vec::from_iter(std::mem::take(&mut self.pools)).chunks(SCAN_LEN) {
            running.read(|view| {
                let judge = Judge { view, index, reachable: &reachable };
                for pool in portion {
                    let Some((part, delay)) = judge.pool(*pool) else { continue };
                    if (is_transfer(delay) || !self.omits_held_pools)
                        && is_moving(part, Some(delay))
                    {
                        self.pools.insert(*pool);
                    }
                }
            });
        }
        moving
    }
}

fn is_transfer((cause, _): Delay) -> bool {
    cause == Cause::Transfer
}

/// Returns the ranges that have lost their owner after this log index, and have no new one.
fn transfers(view: &impl LedgerView, after: u64) -> impl Iterator<Item = KeyRange> {
    view.globals().ownership.iter().filter_map(move |(range, ownership)| {
        matches!(ownership, Ownership::Disowned { index, .. } if index > after).then_some(range)
    })
}

fn keys(range: KeyRange) -> impl Iterator<Item = LeaseKey> {
    (range.first..=range.last).map(move |ip| LeaseKey { vpn: range.vpn, ip })
}

/// Returns the index of the last log entry that this member has applied.
pub(crate) fn applied_index(running: &RunningMember) -> u64 {
    running.read(|view| view.globals().applied_index)
}

fn reachable(running: &RunningMember) -> Vec<MemberId> {
    let members = running.status().members.into_iter();
    members.filter(|member| member.in_contact).map(|member| member.id).collect()
}

/// Waits until the other servers have applied all that this member has. Returns warnings about
/// those that may still answer clients by an earlier state.
async fn wait_for_servers(running: &RunningMember) -> Vec<String> {
    let (status, index) = (running.status(), applied_index(running));
    let others = status
        .members
        .iter()
        .filter(|member| member.role == Role::Server && member.id != status.me);
    let behind = join_all(others.map(|server| wait_for_server(running, server.id, index))).await;
    running.read(|view| {
        let globals = view.globals();
        let warnings = behind.into_iter().flatten().filter_map(|server| {
            if server.in_contact {
                return Some(warnings::of_lagging(globals, server.id));
            }
            let until = end_of_service(globals, globals.members.get(&server.id)?);
            (until > globals.log_time.at)
                .then(|| warnings::of_unreachable(globals, server.id, until))
        });
        warnings.collect()
    })
}

/// Returns the state of the server if it has not applied `index` in time, and may serve clients.
async fn wait_for_server(
    running: &RunningMember,
    id: MemberId,
    index: u64,
) -> Option<MemberStatus> {
    let (start, (mut pause, pause_max)) = (Instant::now(), QUESTION_PAUSES);
    loop {
        let server = running.status().members.into_iter().find(|member| member.id == id)?;
        // A server that does not serve catches up before it does so again.
        let is_idle = server.in_contact && server.mode.is_some_and(|mode| !mode.serves());
        if server.applied_index >= index || is_idle {
            return None;
        }
        if !server.in_contact || start.elapsed() >= APPLY_TIMEOUT {
            return Some(server);
        }
        // Its reports come only ten times a second. Releases before 0.4.0 have nothing else.
        let decode = |answer: &[u8]| encoding::decode::<u64>(answer, "an applied index").ok();
        match ask(running, &server, &ServerQuestion::AppliedIndex, SHORT_TIMEOUT, decode).await {
            Report::Answered(applied) if applied >= index => return None,
            _ => sleep(pause).await,
        }
        pause = pause_max.min(pause * 2);
    }
}
