//! The gauges about each member.
//!
//! The exporter keeps every gauge for ever, so an alert about a member would outlive its removal.
//! Therefore a value that is not known any more is NaN.

use super::one_if;
use crate::measurements::Measurements;
use metrics::gauge;
use replication_ledger::MemberId;
use replication_raft::ClusterStatus;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// The name of a gauge, the name of its label, and the member.
type Series = (&'static str, &'static str, MemberId);

/// The values that were set last. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct MemberGauges(Arc<Mutex<BTreeMap<Series, f64>>>);

impl MemberGauges {
    /// Shows all members.
    pub(crate) fn show(&self, status: &ClusterStatus) {
        let mut values = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        values.values_mut().for_each(|value| *value = f64::NAN);
        for member in &status.members {
            let drained = one_if(member.drain.is_some());
            values.insert(("leasehold_member_drained", "member", member.id), drained);
        }
        for member in status.members.iter().filter(|member| member.id != status.me) {
            let is_one_way =
                status.reaches(status.me, member.id) != status.reaches(member.id, status.me);
            let is_slow = member.slow_link_bits_per_second.is_some();
            let measured = Measurements::from_status(status, member);
            let all = [
                ("leasehold_peer_contact", Some(one_if(member.in_contact))),
                ("leasehold_peer_one_way_contact", Some(one_if(member.in_contact && is_one_way))),
                ("leasehold_peer_slow_link", Some(one_if(is_slow))),
                ("leasehold_peer_lag_entries", measured.lag_entries.map(|entries| entries as f64)),
                ("leasehold_peer_round_trip_seconds", measured.round_trip_seconds),
                ("leasehold_peer_clock_skew_seconds", measured.clock_skew_seconds),
            ];
            for (name, value) in all {
                values.insert((name, "peer", member.id), value.unwrap_or(f64::NAN));
            }
        }
        for ((name, label, member), value) in &*values {
            gauge!(*name, *label => member.to_string()).set(*value);
        }
    }
}
