//! The gauges about each member.
//!
//! The exporter keeps every gauge for ever, so an alert about a member would outlive its removal.
//! Therefore a value that is not known any more is NaN.

use super::one_if;
use crate::measurements::Measurements;
use metrics::{Gauge, gauge};
use ops_api::redundancy::Redundancy;
use replication_ledger::MemberId;
use replication_raft::{ClusterStatus, MemberStatus};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// The gauges that were set last, by member and position. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct MemberGauges(Arc<Mutex<BTreeMap<(MemberId, usize), Gauge>>>);

impl MemberGauges {
    /// Shows all members.
    pub(crate) fn show(&self, status: &ClusterStatus, redundancy: &Redundancy) {
        let mut shown = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut stale = std::mem::take(&mut *shown);
        for member in &status.members {
            let can_stop =
                redundancy.members.iter().any(|it| it.member == member.id.0 && it.can_stop);
            for (position, (gauge, value)) in
                values_of(member, status, can_stop).into_iter().enumerate()
            {
                gauge.set(value.unwrap_or(f64::NAN));
                stale.remove(&(member.id, position));
                shown.insert((member.id, position), gauge);
            }
        }
        stale.values().for_each(|gauge| gauge.set(f64::NAN));
    }
}

fn values_of(
    member: &MemberStatus,
    status: &ClusterStatus,
    can_stop: bool,
) -> Vec<(Gauge, Option<f64>)> {
    let id = || member.id.to_string();
    let flag = |is_set| Some(one_if(is_set));
    let drained = gauge!("leasehold_member_drained", "member" => id());
    let mut values = vec![
        (drained, flag(member.drain.is_some())),
        (gauge!("leasehold_member_can_stop", "member" => id()), flag(can_stop)),
    ];
    if member.id == status.me {
        return values;
    }
    let is_one_way = member.in_contact
        && status.reaches(status.me, member.id) != status.reaches(member.id, status.me);
    let is_slow = member.slow_link_bits_per_second.is_some();
    let measured = Measurements::from_status(status, member);
    let lag = measured.lag_entries.map(|entries| entries as f64);
    values.extend([
        (gauge!("leasehold_peer_contact", "peer" => id()), flag(member.in_contact)),
        (gauge!("leasehold_peer_one_way_contact", "peer" => id()), flag(is_one_way)),
        (gauge!("leasehold_peer_slow_link", "peer" => id()), flag(is_slow)),
        (gauge!("leasehold_peer_lag_entries", "peer" => id()), lag),
        (gauge!("leasehold_peer_round_trip_seconds", "peer" => id()), measured.round_trip_seconds),
        (gauge!("leasehold_peer_clock_skew_seconds", "peer" => id()), measured.clock_skew_seconds),
    ]);
    values
}
