//! Converts the status of the cluster to its JSON form.

use crate::measurements::{Measurements, own_settled_index};
use crate::tls::certificates::PortCertificate;
use ops_api::certificates::Certificate;
use ops_api::cluster::{Cluster, Drain, Member, Removed};
use replication_ledger::{Globals, MemberId, Octets, Settings, Timestamp, authority_end};
use replication_member::{DrainProgress, Mode, Repair};
use replication_raft::{CLUSTER_AUTHORITY, ClusterStatus, MemberStatus};

/// Converts the status of the cluster. `free` returns the number of free addresses of a member.
pub(crate) fn from_status(
    status: &ClusterStatus,
    globals: &Globals,
    free: impl Fn(u64) -> u64,
) -> Cluster {
    let buckets = |member: MemberId| {
        let owners = globals.buckets.owners().iter();
        owners.filter(|owner| **owner == member).count() as u64
    };
    let member = |member: &MemberStatus| {
        let measurements = Measurements::from_status(status, member);
        let mode = member.mode.filter(|_| member.in_contact);
        let plan = globals.drain_plan(member.id);
        Member {
            id: member.id.0,
            name: member.name.clone(),
            role: member.role.into(),
            address: member.address.clone(),
            server_id: globals.members.get(&member.id).and_then(|it| it.server_identifier),
            leader: status.leader == Some(member.id),
            voter: member.voter,
            contact: member.in_contact,
            hears: member.in_contact && status.reaches(status.me, member.id),
            heard: member.in_contact && status.reaches(member.id, status.me),
            heard_seconds_ago: member.heard_ago.map(|ago| ago.as_secs()),
            unreached_from: member.unreached_from.iter().map(|from| from.0).collect(),
            settled_index: member.settled_index,
            lag_entries: measurements.lag_entries,
            replication_lag_entries: measurements.replication_lag_entries,
            uptime_seconds: None,
            clock_skew_seconds: measurements.clock_skew_seconds,
            round_trip_seconds: measurements.round_trip_seconds,
            slow_link_bits_per_second: member.slow_link_bits_per_second,
            free_addresses: free(member.id.0),
            mode: mode.map(Into::into),
            reason: mode.and_then(reason_of),
            buckets: buckets(member.id),
            reads_version: member.newest.map(|version| version.0),
            release: member.release.clone(),
            drain: member.drain.map(drain_of),
            drained_until_restart: plan.ends_after.is_some(),
            drain_suspended_by: plan.resumes_after.map(|(server, _)| server.0),
        }
    };
    let members: Vec<Member> = status.members.iter().map(member).collect();
    Cluster {
        cluster: status.cluster.map(|cluster| cluster.to_string()),
        member: status.me.0,
        mode: status.mode.into(),
        reason: reason_of(status.mode),
        isolated_seconds_left: status
            .isolated_service_left
            .filter(|_| status.mode == Mode::Isolated)
            .map(|left| left.as_secs()),
        rebuilding: status.repair.is_some_and(Repair::is_unproven),
        keeps_back_until: match status.repair {
            Some(Repair::KeepsBack { until }) => Some(globals.log_time.to_wall(until).seconds()),
            _ => None,
        },
        leader: status.leader.map(|id| id.0),
        term: status.term,
        last_log_index: status.last_log_index,
        committed_index: status.committed_index,
        applied_index: globals.applied_index,
        settled_index: own_settled_index(status),
        config_revision: globals.settings.revision,
        version: globals.version.0,
        legacy_output: globals.has_legacy_output,
        free_addresses: members.iter().map(|member| member.free_addresses).sum(),
        conflicts: globals.conflicts,
        members,
        removed: all_removed(globals),
        waits: crate::waits::of_cluster(status, globals),
        removal_wait_seconds: removal_wait_seconds(globals),
        next_id: globals.members.keys().map(|id| id.0).max().unwrap_or(0) + 1,
        last_backup: None,
        needs_id: false,
        certificates: Vec::new(),
    }
}

fn reason_of(mode: Mode) -> Option<String> {
    match mode {
        Mode::Silent(reason) => Some(reason.as_str().to_owned()),
        _ => None,
    }
}

fn removal_wait_seconds(globals: &Globals) -> u64 {
    let Settings { mclt_max_seconds, margin_seconds, .. } = globals.settings;
    let wait = mclt_max_seconds.saturating_add(margin_seconds);
    Timestamp::from_seconds(0).lease_end(wait).seconds()
}

/// Returns the removed servers whose addresses are not free yet.
fn all_removed(globals: &Globals) -> Vec<Removed> {
    let waited_for = globals.servers().filter_map(|(id, member)| {
        let at = member.lost.filter(|_| member.removed)?.at;
        let waits_until = authority_end(globals, member)?;
        (waits_until > globals.log_time.at).then(|| Removed {
            id: id.0,
            name: member.name.clone(),
            removed: globals.wall_clock.time_of(replication_ledger::PastTime::at(at)).seconds(),
            waits_until: globals.log_time.to_wall(waits_until).seconds(),
        })
    });
    waited_for.collect()
}

fn drain_of(progress: DrainProgress) -> Drain {
    Drain {
        done: progress.is_done(),
        leads: progress.leads,
        buckets: progress.left.buckets as u64,
        owned_addresses: progress.left.owned,
        moving_addresses: progress.left.moving,
        unsettled_members: progress.left.unsettled as u64,
        vote_needed: progress.vote_needed,
    }
}

/// The keys of all members, and the certificates of `me`.
pub(crate) fn all_certificates(
    globals: &Globals,
    me: MemberId,
    own: Vec<PortCertificate>,
) -> Vec<Certificate> {
    let members = globals.members.iter().filter(|(_, member)| !member.removed);
    let keys = members.filter_map(|(id, member)| {
        Some(Certificate {
            member: id.0,
            port: "peer".to_owned(),
            issuer: CLUSTER_AUTHORITY.to_owned(),
            end: None,
            file: None,
            key: Some(Octets::from(&member.key?.0[..]).to_string()),
        })
    });
    let certificates = own.into_iter().map(|certificate| Certificate {
        member: me.0,
        port: certificate.port.to_owned(),
        issuer: certificate.issuer,
        end: Some(certificate.end),
        file: certificate.file.map(|file| file.display().to_string()),
        key: None,
    });
    keys.chain(certificates).collect()
}
