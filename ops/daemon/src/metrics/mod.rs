//! The recorder of metrics, and the gauges that are computed for each request of `/metrics`.
//!
//! The other crates declare their own metrics. The gauges here need the whole member.

mod backup_timer;
pub(crate) mod member_gauges;
pub(crate) mod old_names;
pub(crate) mod pool_gauges;
pub(crate) mod radius_gauges;

use crate::disk_space::DiskSpace;
use crate::error::ServeError;
use crate::last_backup;
use crate::measurements::own_settled_index;
use crate::monitor::overview::Overview;
use crate::monitor::readings::{TapRecorder, Taps};
use crate::running_member::RunningMember;
use crate::scan::count_states;
use ::metrics::{Unit, counter, describe_counter, describe_gauge, gauge};
use member_gauges::MemberGauges;
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use ops_api::verdict::ProblemKind;
use ops_console::replies::{ReplyCounters, ReplyRecorder};
use ops_status::Assessment;
use pool_gauges::PoolGauges;
use replication_ledger::LedgerView;
use std::path::Path;
use std::sync::Arc;

/// Upper bounds of the buckets for durations, in seconds: from a memory access to the timeout of a
/// client.
const SECONDS_BUCKETS: [f64; 18] = [
    0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
    1.0, 2.0, 4.0, 8.0, 16.0,
];
/// Upper bounds of the buckets for counts.
const SIZE_BUCKETS: [f64; 13] =
    [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1024.0, 2048.0, 4096.0];

/// The recorded values.
#[derive(Clone)]
pub struct Counted {
    /// All metrics, for Prometheus.
    pub metrics: PrometheusHandle,
    /// The replies to clients, for the console.
    pub replies: Arc<ReplyCounters>,
    /// The values that alerts test, for `status`.
    pub(crate) taps: Taps,
}

/// Installs the recorder. Earlier counts are lost.
///
/// # Errors
/// One was installed before in this process.
pub fn install() -> Result<Counted, ServeError> {
    let twice = ServeError::InstalledTwice { what: "the metrics recorder" };
    let builder = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &SECONDS_BUCKETS)
        .and_then(|builder| {
            builder.set_buckets_for_metric(Matcher::Suffix("_size".to_owned()), &SIZE_BUCKETS)
        })
        .and_then(|builder| {
            builder.set_buckets_for_metric(Matcher::Suffix("_commands".to_owned()), &SIZE_BUCKETS)
        });
    // The only possible error is an empty list of buckets, and no list is empty.
    let Ok(builder) = builder else { return Err(twice) };
    let recorder = builder.build_recorder();
    let metrics = recorder.handle();
    let recorder = ReplyRecorder::new(recorder);
    let replies = recorder.counters();
    let taps = Taps::new();
    ::metrics::set_global_recorder(TapRecorder(recorder, taps.clone())).map_err(|_| twice)?;
    describe();
    radius_gauges::describe();
    start_counters_of_alerts();
    old_names::start();
    Ok(Counted { metrics, replies, taps })
}

/// Prometheus does not see the first increment of a counter that it has not read before. So the
/// counters in `ops/deploy/alerts.yml` are shown before they count anything. `server_dns` and
/// `server_net` do this for their own.
fn start_counters_of_alerts() {
    counter!("leasehold_admin_refused_calls_total").absolute(0);
}

fn describe() {
    let gauge = |name: &'static str, text: &'static str| describe_gauge!(name, Unit::Count, text);
    gauge("leasehold_build_info", "Always 1; the label contains the program version.");
    gauge("leasehold_member_info", "Always 1; the labels contain this member's ID, name and role.");
    gauge(
        "leasehold_mode",
        "The member's operating mode: 1 for the current mode, and 0 for all other modes.",
    );
    gauge("leasehold_leader", "1 if this member is the leader.");
    gauge("leasehold_raft_term", "The current Raft term known to this member.");
    gauge("leasehold_raft_last_log_index", "Index of the last entry in this member's Raft log.");
    gauge(
        "leasehold_raft_committed_index",
        "Index of the last Raft log entry known to be committed.",
    );
    gauge(
        "leasehold_raft_applied_index",
        "Index of the last Raft log entry applied by this member.",
    );
    gauge(
        "leasehold_raft_settled_index",
        "Index of the last Raft log entry on this member's disk that is known to match the \
         leader's log.",
    );
    gauge("leasehold_peer_contact", "1 if the peer is reachable from this member.");
    gauge(
        "leasehold_peer_one_way_contact",
        "1 if connections between this member and the peer can be opened in only one direction.",
    );
    gauge(
        "leasehold_peer_slow_link",
        "1 if a slow link to the peer was detected within the last hour.",
    );
    gauge(
        "leasehold_peer_lag_entries",
        "Number of log entries by which the peer lags behind the leader. Reported only by the \
         leader.",
    );
    describe_gauge!(
        "leasehold_peer_round_trip_seconds",
        Unit::Seconds,
        "Round-trip time to the peer."
    );
    describe_gauge!(
        "leasehold_peer_clock_skew_seconds",
        Unit::Seconds,
        "Clock skew: the peer's clock minus this member's clock."
    );
    describe_counter!(
        "leasehold_lease_conflicts_total",
        Unit::Count,
        "Total number of duplicate address assignments detected in the cluster."
    );
    describe_counter!(
        "leasehold_values_discarded_total",
        Unit::Count,
        "Total number of computed values that were discarded, because they were too long or did not \
         fit the format of their option or boot field."
    );
    describe_gauge!(
        "leasehold_certificate_end_seconds",
        Unit::Seconds,
        "Expiry time of the TLS certificate on each port, as a Unix timestamp."
    );
    describe_counter!(
        "leasehold_admin_refused_calls_total",
        Unit::Count,
        "Admin API requests rejected because the token was missing, was invalid or lacked the \
         required role."
    );
    describe_counter!(
        "leasehold_admin_connections_closed_total",
        Unit::Count,
        "Number of unauthenticated admin API connections that were closed to make room for newer \
         ones."
    );
    describe_gauge!(
        "leasehold_disk_free_bytes",
        Unit::Bytes,
        "Free space on the disk that holds the data directory."
    );
    describe_gauge!(
        "leasehold_backup_last_success_timestamp_seconds",
        Unit::Seconds,
        "Time of the last verified backup taken from this member, as a Unix timestamp; 0 if there \
         has been no backup."
    );
    describe_gauge!(
        "leasehold_backup_timer_enabled_timestamp_seconds",
        Unit::Seconds,
        "Time at which `leasehold-backup.timer` was enabled on this member's machine, as a Unix \
         timestamp; 0 if the timer is not enabled."
    );
    gauge(
        "leasehold_damaged_folders",
        "Number of subdirectories under `damaged` in the data directory. Each automatic repair \
         moves the damaged files into a new subdirectory.",
    );
    gauge(
        "leasehold_hook_failed_requests",
        "Consecutive failed webhook requests, by destination host; reset to 0 by a successful \
         delivery.",
    );
    gauge(
        "leasehold_all_served",
        "1 if all clients are being served, as far as this member knows.",
    );
    gauge(
        "leasehold_problems",
        "Number of problems that `leasehold status` reports on this member, by kind. Faults that \
         another member reports about itself are counted only by that member.",
    );
    gauge("leasehold_redundant", "1 if any one member can be stopped without affecting clients.");
    gauge(
        "leasehold_member_can_stop",
        "1 if `leasehold cluster can-stop` reports that the member is safe to stop.",
    );
    gauge(
        "leasehold_member_drained",
        "1 if the member is drained (taken out of service for \
                                       maintenance).",
    );
    gauge("leasehold_cluster_info", "Always 1; the label contains the cluster ID.");
    gauge(
        "leasehold_pool_size",
        "Number of addresses or delegated prefixes in a pool. The `kind` label is ipv4, ipv6 or \
         prefix, and the `name` label is the name of the subnet or the prefix pool.",
    );
    gauge("leasehold_pool_leased", "Number of active leases in a pool.");
    gauge(
        "leasehold_pool_available",
        "Number of addresses or prefixes in a pool that new clients can get now, across all \
         servers.",
    );
    gauge(
        "leasehold_pool_held",
        "Number of unassigned addresses or prefixes in a pool that no client can get now, such as \
         those of an unreachable server.",
    );
    gauge("leasehold_addresses", "Number of leases in a pool, by state.");
    gauge(
        "leasehold_free_addresses",
        "Number of free addresses that each server can assign from a pool.",
    );
    gauge("leasehold_leases6", "Number of IPv6 address or prefix leases in a pool, by state.");
    gauge(
        "leasehold_free_addresses6",
        "Number of free addresses that each server can assign from an IPv6 pool.",
    );
    gauge(
        "leasehold_free_prefixes",
        "Number of free prefixes that each server can delegate from a pool.",
    );
    gauge(
        "leasehold_waiting_prefixes",
        "Number of prefixes in a pool that cannot be delegated because they overlap leases with a \
         different prefix length.",
    );
    // The exporter keeps one text for each name, whatever the kind of the metric.
    for (name, text) in storage::metrics::METRICS.iter().chain(replication_raft::metrics::METRICS) {
        describe_gauge!(*name, *text);
    }
}

/// Sets the gauges. With many bindings this takes long, so tasks that serve callers must not run it
/// themselves.
pub(crate) fn refresh(
    backend: &RunningMember,
    pools: &PoolGauges,
    members: &MemberGauges,
    overview: &Overview,
) {
    let redundancy = &overview.assessment.redundancy;
    show_verdict(&overview.assessment);
    gauge!("leasehold_build_info", "version" => env!("CARGO_PKG_VERSION")).set(1.0);
    let status = backend.status();
    for mode in ["quorum", "isolated", "silent", "sole"] {
        gauge!("leasehold_mode", "mode" => mode).set(one_if(status.mode.as_str() == mode));
    }
    gauge!("leasehold_leader").set(one_if(status.leader == Some(status.me)));
    gauge!("leasehold_raft_term").set(status.term as f64);
    gauge!("leasehold_raft_last_log_index").set(status.last_log_index as f64);
    gauge!("leasehold_raft_committed_index").set(status.committed_index as f64);
    let (applied_index, conflicts) = backend.read(|view| {
        let globals = view.globals();
        (globals.applied_index, globals.conflicts)
    });
    gauge!("leasehold_raft_applied_index").set(applied_index as f64);
    gauge!("leasehold_raft_settled_index").set(own_settled_index(&status) as f64);
    for me in status.members.iter().filter(|member| member.id == status.me) {
        let (id, name, role) = (me.id.to_string(), me.name.clone(), me.role.as_str());
        gauge!("leasehold_member_info", "member" => id, "name" => name, "role" => role).set(1.0);
    }
    if let Some(cluster) = status.cluster {
        gauge!("leasehold_cluster_info", "cluster_id" => cluster.to_string()).set(1.0);
    }
    members.show(&status, redundancy);
    gauge!("leasehold_redundant").set(one_if(redundancy.redundant));
    // The count is committed. So it is the same on every member, even after a restart.
    counter!("leasehold_lease_conflicts_total").absolute(conflicts);
    for reason in server_rules::Discarded::ALL {
        counter!("leasehold_values_discarded_total", "reason" => reason.as_str())
            .absolute(reason.total());
    }
    // Alerts use the highest free count of all members, so missing leases would hide a full pool.
    if backend.incomplete().is_none() {
        pools.show(overview.capacity.pools().map(|used| (used, count_states(backend, used.pool))));
    }
}

/// Shows the verdict on the service.
fn show_verdict(Assessment { verdict, exported, .. }: &Assessment) {
    gauge!("leasehold_all_served").set(one_if(verdict.all_served));
    for kind in ProblemKind::ALL {
        let count = exported.iter().filter(|other| **other == kind).count();
        gauge!("leasehold_problems", "kind" => kind.to_string()).set(count as f64);
    }
}

/// Shows the free space on the disk of the data directory, the damaged files in it, and the state
/// of backups. If the disk hangs, this call waits.
pub(crate) fn show_disk(data_dir: &Path) {
    let free = DiskSpace::of(data_dir).map_or(f64::NAN, |disk| disk.free_bytes as f64);
    gauge!("leasehold_disk_free_bytes").set(free);
    gauge!("leasehold_damaged_folders").set(storage::repairs_kept(data_dir) as f64);
    last_backup::show(data_dir);
    backup_timer::show();
}

fn one_if(holds: bool) -> f64 {
    f64::from(u8::from(holds))
}
