//! Records that members copy from each other outside the Raft log: DHCP activity, the audit trail,
//! uptimes and the time of the last backup.
//!
//! Each run of a member's process appends to its own sequences, so copies never conflict. Every
//! member keeps all sequences, which therefore outlive their author, and API calls read only memory.
//! `exchange` and `files` do the I/O.

mod activity;
pub(crate) mod audit;
mod chart;
pub(crate) mod exchange;
pub(crate) mod files;
#[cfg(test)]
mod golden_tests;
mod sample;
#[cfg(test)]
mod tests;

use crate::process::audit_hook::AdminChange;
use crate::questions::{Positions, Run};
use crate::runtime;
use activity::ActivityLog;
use audit::{AuditTrail, Change};
use ops_api::activity::Activity;
use ops_api::audit::AuditPage;
use ops_console::replies::ReplyCounters;
use replication_ledger::{MemberId, Role};
use replication_raft::{ClusterStatus, MemberStatus};
use sample::{SAMPLE_SECONDS, Sampler, round_down};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio::sync::Notify;

/// Charts wait this long for a reachable server's samples before they continue without it.
const SAMPLE_WAIT_SECONDS: u64 = 3 * SAMPLE_SECONDS;

/// A member's last report about itself.
struct Presence {
    run: Run,
    uptime_seconds: u64,
    received: Instant,
}

#[derive(Default)]
struct State {
    /// `None` on a witness.
    sampler: Option<Sampler>,
    activity: ActivityLog,
    audit: AuditTrail,
    own_changes: u64,
    last_backup: Option<u64>,
    /// This member, and those that answered the last request.
    present: BTreeMap<MemberId, Presence>,
}

impl State {
    /// Returns the time up to which a server's traffic is known, unless it is not reporting.
    fn reported_until(&self, server: &MemberStatus, now: u64) -> Option<u64> {
        let run = self.present.get(&server.id).filter(|_| server.in_contact)?.run;
        let until = self.activity.end_of(run).unwrap_or(run.started.seconds());
        (until + SAMPLE_WAIT_SECONDS >= now).then_some(until)
    }
}

/// One member's copy of the records. Times are Unix timestamps.
pub(crate) struct SharedRecords {
    run: Run,
    name: String,
    state: Mutex<State>,
    audit_changed: Notify,
}

impl SharedRecords {
    /// Creates empty records for the member with this name. A witness has no `replies`.
    pub(crate) fn new(run: Run, name: String, replies: Option<Arc<ReplyCounters>>) -> Self {
        let presence = Presence { run, uptime_seconds: 0, received: Instant::now() };
        let state = State {
            sampler: replies.map(|replies| Sampler::new(replies, run.started.seconds())),
            present: BTreeMap::from([(run.member, presence)]),
            ..State::default()
        };
        SharedRecords { run, name, state: Mutex::new(state), audit_changed: Notify::new() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the current sample at `until`.
    pub(crate) fn measure(&self, until: u64) {
        let mut state = self.state();
        if let Some(sample) = state.sampler.as_mut().and_then(|sampler| sampler.take(until)) {
            state.activity.add(self.run, sample);
        }
        state.activity.compact(until);
    }

    /// Returns the traffic of the last `seconds`, without lease counts. It ends at the last time
    /// that all reporting servers have measured, so that the newest point is not too low.
    pub(crate) fn activity(
        &self,
        status: &ClusterStatus,
        seconds: u64,
        step: u64,
        now: u64,
    ) -> Activity {
        let state = self.state();
        let (mut end, mut missing) = (now, Vec::new());
        for server in status.members.iter().filter(|member| member.role == Role::Server) {
            match state.reported_until(server, now) {
                Some(until) => end = end.min(until),
                None => missing.push(server.name.clone()),
            }
        }
        let start = now.saturating_sub(seconds).next_multiple_of(step);
        let samples = state.activity.within(start..round_down(end, SAMPLE_SECONDS));
        let since = samples.first().map(|sample| sample.from);
        Activity { step, since, missing, points: chart::points(&samples, step), leases: None }
    }

    /// Returns a function that adds successful changes to the audit trail.
    pub(crate) fn recorder(self: &Arc<Self>) -> impl Fn(AdminChange) + Send + Sync + 'static {
        let records = Arc::clone(self);
        move |AdminChange { caller, action, details }| {
            let at = runtime::now();
            records.record_change(Change { at, caller, action, details, failure: None });
        }
    }

    /// Adds a change that was requested through this member to the audit trail.
    pub(crate) fn record_change(&self, change: Change) {
        let mut state = self.state();
        state.own_changes += 1;
        let (number, member) = (state.own_changes, self.name.clone());
        state.audit.extend([audit::Entry { run: self.run, number, member, change }]);
        self.audit_changed.notify_one();
    }

    /// Returns the newest entries of the audit trail.
    pub(crate) fn audit(&self, status: &ClusterStatus, limit: usize) -> AuditPage {
        let state = self.state();
        let is_missing = |it: &&MemberStatus| !it.in_contact || !state.present.contains_key(&it.id);
        let missing = status.members.iter().filter(is_missing).map(|it| it.name.clone()).collect();
        AuditPage { items: state.audit.newest(limit), next: None, missing }
    }

    /// Returns the number of changes requested through this member since it started.
    pub(crate) fn own_changes(&self) -> u64 {
        self.state().own_changes
    }

    pub(crate) fn record_backup(&self, at: u64) {
        let mut state = self.state();
        state.last_backup = state.last_backup.max(Some(at));
    }

    pub(crate) fn last_backup(&self) -> Option<u64> {
        self.state().last_backup
    }

    pub(crate) fn uptime_seconds(&self, member: MemberId) -> Option<u64> {
        self.state()
            .present
            .get(&member)
            .map(|it| it.uptime_seconds + it.received.elapsed().as_secs())
    }
}
