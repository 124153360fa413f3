//! Takes a sample every few seconds, and then copies new records from the other members.

use super::sample::{SAMPLE_SECONDS, Sample, round_down};
use super::{Presence, Run, SharedRecords, audit};
use crate::peers;
use crate::questions::{RecordsRequest, ServerQuestion};
use crate::running_member::RunningMember;
use crate::runtime::now;
use futures_util::future::join_all;
use ops_status::report::Report;
use replication_raft::MemberStatus;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::{Duration, Instant};
use storage::encoding;

/// Responses stay small, so that they do not delay heartbeats on a slow link.
const SAMPLES_PER_RESPONSE: usize = 64;
const CHANGES_PER_RESPONSE: usize = 32;
/// The most requests to one member in one round.
const REQUESTS_MAX: usize = 64;
/// The time for the other servers to take their samples.
const COPY_DELAY: Duration = Duration::from_millis(500);
/// A round ends before the next sample is due. The next round continues where it stopped.
const ROUND_TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct RecordsResponse {
    run: Run,
    uptime_seconds: u64,
    last_backup: Option<u64>,
    samples: Vec<(Run, Sample)>,
    changes: Vec<audit::Entry>,
}

impl SharedRecords {
    pub(super) fn request(&self, now: u64) -> RecordsRequest {
        let state = self.state();
        RecordsRequest { now, activity: state.activity.positions(), audit: state.audit.positions() }
    }

    pub(crate) fn respond(&self, request: &RecordsRequest) -> RecordsResponse {
        let uptime_seconds = self.uptime_seconds(self.run.member).unwrap_or_default();
        let state = self.state();
        let samples = state.activity.after(&request.activity, request.now);
        RecordsResponse {
            run: self.run,
            uptime_seconds,
            last_backup: state.last_backup,
            samples: samples.take(SAMPLES_PER_RESPONSE).collect(),
            changes: state.audit.after(&request.audit).take(CHANGES_PER_RESPONSE).collect(),
        }
    }

    /// Returns true if the sender may have more records.
    pub(super) fn merge(&self, response: RecordsResponse, received: Instant) -> bool {
        let RecordsResponse { run, uptime_seconds, last_backup, samples, changes } = response;
        let is_full =
            samples.len() >= SAMPLES_PER_RESPONSE || changes.len() >= CHANGES_PER_RESPONSE;
        let mut state = self.state();
        state.present.insert(run.member, Presence { run, uptime_seconds, received });
        state.last_backup = state.last_backup.max(last_backup);
        samples.into_iter().for_each(|(run, sample)| state.activity.add(run, sample));
        if !changes.is_empty() {
            state.audit.extend(changes);
            self.audit_changed.notify_one();
        }
        is_full
    }
}

/// Runs until it is aborted.
pub(crate) async fn run(records: Arc<SharedRecords>, running: RunningMember) {
    const SAMPLE_MILLIS: u64 = SAMPLE_SECONDS * 1000;
    loop {
        tokio::time::sleep(Duration::from_millis(SAMPLE_MILLIS - now().0 % SAMPLE_MILLIS)).await;
        // The timer does not follow the wall clock, so it may fire slightly early.
        records.measure(round_down(now().seconds() + 1, SAMPLE_SECONDS));
        tokio::time::sleep(COPY_DELAY).await;
        let _ = tokio::time::timeout(ROUND_TIMEOUT, copy_from_all(&records, &running)).await;
    }
}

pub(crate) async fn copy_from_all(records: &SharedRecords, running: &RunningMember) {
    let status = running.status();
    let peers = status.members.into_iter().filter(|member| member.id != status.me);
    let copies = peers.map(|peer| async move {
        if copy_from(&peer, records, running).await.is_none() {
            records.state().present.remove(&peer.id);
        }
    });
    join_all(copies).await;
}

/// Returns `None` if the peer does not answer.
async fn copy_from(
    peer: &MemberStatus,
    records: &SharedRecords,
    running: &RunningMember,
) -> Option<()> {
    for _ in 0..REQUESTS_MAX {
        let question = ServerQuestion::Records(records.request(now().seconds()));
        let decode = |answer: &[u8]| encoding::decode(answer, "shared records").ok();
        let asked = peers::ask(running, peer, &question, ROUND_TIMEOUT, decode);
        let Report::Answered(response) = asked.await else { return None };
        if !records.merge(response, Instant::now()) {
            break;
        }
    }
    Some(())
}
