//! Metrics of replication.

use crate::clock::Clocks;
use crate::consensus::types::Metrics;
use crate::error::{HandshakeRefusal, ProposalFault, ProposeError};
use crate::limits;
use crate::published::Published;
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Merged, Timestamp};
use replication_member::{Mode, PromiseLimit, Repair};
use std::time::Duration;

/// Names and help texts of every metric that this crate emits, for the exporter's registry.
pub const METRICS: &[(&str, &str)] = &[
    (
        "leasehold_mode",
        "Operating mode of this member: 1 if the `mode` label matches the current mode, otherwise \
         0",
    ),
    (
        "leasehold_silent",
        "1 if this member is not answering DHCP clients, otherwise 0; the `reason` label shows why",
    ),
    ("leasehold_leader", "1 if this member is the leader"),
    ("leasehold_raft_term", "Current Raft term"),
    ("leasehold_raft_last_log_index", "Index of the last entry in this member's Raft log"),
    ("leasehold_raft_committed_index", "Index of the last Raft log entry known to be committed"),
    (
        "leasehold_raft_applied_index",
        "Index of the last Raft log entry that this member has applied",
    ),
    (
        "leasehold_raft_settled_index",
        "Index of the last Raft log entry on this member's disk that is known to match the \
         leader's log",
    ),
    ("leasehold_peer_contact", "1 if the peer has responded within the last second"),
    ("leasehold_peer_lag_entries", "Number of Raft log entries that the peer has not applied yet"),
    ("leasehold_peer_round_trip_seconds", "Round-trip time to the peer"),
    ("leasehold_peer_clock_skew_seconds", "Clock skew: the peer's clock minus this member's clock"),
    (
        "leasehold_members_replaced_total",
        "Number of times this member, as leader, automatically replaced an unreachable member \
         whose machine had been reinstalled",
    ),
    ("leasehold_peer_refusals_total", "Refused peer connections, by reason"),
    (
        "leasehold_proposals_refused_total",
        "Raft proposals from other members that the leader dropped, by reason",
    ),
    (
        "leasehold_peer_heartbeat_delay_seconds",
        "Delay of the leader's heartbeats beyond the expected heartbeat interval",
    ),
    (
        "leasehold_commit_seconds",
        "Time from proposing a change until it is committed and stored on this member's disk",
    ),
    ("leasehold_log_entry_commands", "Number of database changes batched into each Raft log entry"),
    (
        "leasehold_apply_longest_seconds",
        "Longest time that this member has taken to apply one batch of Raft log entries, measured \
         since startup",
    ),
    ("leasehold_proposals_failed_total", "Failed Raft proposals, by reason"),
    (
        "leasehold_journal_unmerged_records",
        "Leases that were granted without a quorum and have not been replicated yet",
    ),
    (
        "leasehold_isolated_service_remaining_seconds",
        "Remaining time for which this member may keep granting leases while it cannot reach a \
         quorum. The value is infinite in a cluster that consists of only two servers",
    ),
    (
        "leasehold_partner_may_serve",
        "1 while this server cannot reach its failover partner and suspects that the partner is \
         serving clients independently",
    ),
    (
        "leasehold_second_cluster",
        "1 if a former member is still running after `cluster restore` or `cluster partner-down` \
         excluded it from the cluster",
    ),
    (
        "leasehold_journal_merged_records_total",
        "Lease changes that this member made without a quorum and later merged into the Raft log, \
         by result",
    ),
    (
        "leasehold_store_repair",
        "1 while the member is recovering from database damage. The `state` label is `rebuilding` \
         (copying data from other members) or `keeping_back` (withholding addresses whose lease \
         records may be missing)",
    ),
    (
        "leasehold_disk_oldest_write_seconds",
        "Age of the oldest pending disk write; the member stops serving clients if this exceeds 1 \
         s",
    ),
];

/// Sets every gauge.
pub(crate) fn show<RT: AsyncRuntime>(
    published: &Published,
    me: MemberId,
    clocks: &Clocks,
    raft: &Metrics<RT>,
) {
    let (now, standing) = (clocks.boot(), &published.standing);
    for mode in ["quorum", "isolated", "silent", "sole"] {
        let value = if standing.mode.as_str() == mode { 1.0 } else { 0.0 };
        metrics::gauge!("leasehold_mode", "mode" => mode).set(value);
    }
    for mode in Mode::ALL {
        let Mode::Silent(reason) = mode else { continue };
        let value = if standing.mode == mode { 1.0 } else { 0.0 };
        metrics::gauge!("leasehold_silent", "reason" => reason.as_str()).set(value);
    }
    let last_index = published.raft.last_index;
    metrics::gauge!("leasehold_leader").set(f64::from(u8::from(published.raft.leads)));
    metrics::gauge!("leasehold_raft_term").set(published.raft.term as f64);
    metrics::gauge!("leasehold_raft_last_log_index").set(last_index as f64);
    metrics::gauge!("leasehold_raft_committed_index").set(published.raft.committed_index as f64);
    let applied_index = raft.last_applied.map_or(0, |id| id.index);
    metrics::gauge!("leasehold_raft_applied_index").set(applied_index as f64);
    metrics::gauge!("leasehold_raft_settled_index").set(published.member.settled_index() as f64);
    metrics::gauge!("leasehold_journal_unmerged_records").set(published.disk.journal_len as f64);
    let is_unproven = published.member.repair().map(Repair::is_unproven);
    for (state, when) in [("rebuilding", true), ("keeping_back", false)] {
        let value = f64::from(u8::from(is_unproven == Some(when)));
        metrics::gauge!("leasehold_store_repair", "state" => state).set(value);
    }
    let disk_waits = published.disk.oldest_write_millis as f64 / 1000.0;
    metrics::gauge!("leasehold_disk_oldest_write_seconds").set(disk_waits);
    let remaining = match standing.limit {
        PromiseLimit::Open => f64::INFINITY,
        PromiseLimit::Until(end) => end.millis_since(now).max(0) as f64 / 1000.0,
        PromiseLimit::Over => 0.0,
    };
    metrics::gauge!("leasehold_isolated_service_remaining_seconds").set(remaining);
    metrics::gauge!("leasehold_partner_may_serve").set(u8::from(published.member.sign().is_some()));
    // Prometheus sees the first increase only if the series already exists.
    members_replaced(0);
    let apart = clocks.wall().millis_since(Timestamp(0)) - now.0;
    for (peer, state) in published.member.peers().iter().filter(|(peer, _)| *peer != me) {
        let in_contact = published.member.peers().in_contact(peer, now).is_some();
        let lag_entries = last_index.saturating_sub(state.report.applied_index);
        let label = peer.to_string();
        metrics::gauge!("leasehold_peer_contact", "peer" => label.clone())
            .set(f64::from(u8::from(in_contact)));
        metrics::gauge!("leasehold_peer_lag_entries", "peer" => label.clone())
            .set(lag_entries as f64);
        metrics::gauge!("leasehold_peer_round_trip_seconds", "peer" => label.clone())
            .set(state.round_trips.usual_millis() as f64 / 1000.0);
        metrics::gauge!("leasehold_peer_clock_skew_seconds", "peer" => label)
            .set(state.clock_skew_millis(apart) as f64 / 1000.0);
    }
}

pub(crate) fn second_cluster(is_running: bool) {
    metrics::gauge!("leasehold_second_cluster").set(u8::from(is_running));
}

pub(crate) fn members_replaced(count: u64) {
    metrics::counter!("leasehold_members_replaced_total").increment(count);
}

pub(crate) fn proposal_refused(fault: ProposalFault) {
    let reason = fault.as_str();
    metrics::counter!("leasehold_proposals_refused_total", "reason" => reason).increment(1);
}

pub(crate) fn peer_refused(refusal: HandshakeRefusal) {
    metrics::counter!("leasehold_peer_refusals_total", "reason" => refusal.as_str()).increment(1);
}

/// Records by how much a heartbeat of the leader was late. `gap` is the time since the heartbeat
/// before it on the same connection.
pub(crate) fn heartbeat_after(gap: Duration) {
    let late = gap.saturating_sub(limits::REPORT_INTERVAL);
    metrics::histogram!("leasehold_peer_heartbeat_delay_seconds").record(late.as_secs_f64());
}

pub(crate) fn committed(took: Duration) {
    metrics::histogram!("leasehold_commit_seconds").record(took.as_secs_f64());
}

pub(crate) fn longest_apply(took: Duration) {
    metrics::gauge!("leasehold_apply_longest_seconds").set(took.as_secs_f64());
}

pub(crate) fn merged(merged: Merged) {
    metrics::counter!("leasehold_journal_merged_records_total", "outcome" => merged.as_str())
        .increment(1);
}

pub(crate) fn entry_packed(commands: usize) {
    metrics::histogram!("leasehold_log_entry_commands").record(commands as f64);
}

pub(crate) fn proposal_failed(error: ProposeError) {
    let reason = match error {
        ProposeError::Overloaded => "overloaded",
        ProposeError::NoQuorum => "no_quorum",
        ProposeError::Stopping => "stopping",
        ProposeError::Witness => "witness",
        ProposeError::TooNew(_) => "too_new",
    };
    metrics::counter!("leasehold_proposals_failed_total", "reason" => reason).increment(1);
}
