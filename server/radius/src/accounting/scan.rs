//! Finds the running leases that need a record, since renewals create no events.
//!
//! An Interim-Update is due at each multiple of the interval after the beginning of its lease. Each
//! pass reads all leases, and selects those that became due since the previous pass. So no state is
//! kept per session. A pass also starts the older leases of subnets that have just become accounted.

use super::record::Status;
use crate::limits::{INTERIM_PASS_SECONDS, SCAN_LEN, SCAN_RECORDS_MAX};
use replication_ledger::{Binding, BindingState, LeaseKey, LedgerView, Timestamp};

/// A pass ends this far in the past, so that it knows every entry of the log from its period.
const COMMIT_MARGIN_MILLIS: i64 = 10_000;

pub(super) struct Scan {
    /// The end of the period that the last complete pass has covered.
    pub(super) done_until: Option<Timestamp>,
    pass: Option<Pass>,
}

#[derive(Clone, Copy)]
struct Pass {
    until: Timestamp,
    next: LeaseKey,
}

impl Scan {
    pub(super) fn after(done_until: Option<Timestamp>) -> Scan {
        Scan { done_until, pass: None }
    }

    /// Reads the next few leases if a pass is due, and returns those that need a record.
    pub(super) fn step<'v>(
        &mut self,
        view: &'v impl LedgerView,
        now: Timestamp,
    ) -> Vec<(Status, &'v Binding)> {
        let globals = view.globals();
        let mut found = Vec::new();
        let (Some(state), Some(radius)) = (&globals.accounting, &globals.settings.radius) else {
            return found;
        };
        let Some(pass) = self.pass.take().or_else(|| {
            let settled = now.plus_millis(-COMMIT_MARGIN_MILLIS);
            let latest_since = state.latest_since();
            let is_due = self.done_until.is_none_or(|done| {
                done < latest_since
                    || (radius.interim_seconds > 0
                        && settled >= done.plus_seconds(INTERIM_PASS_SECONDS))
            });
            is_due.then(|| Pass { until: settled.max(latest_since), next: LeaseKey::from_bits(0) })
        }) else {
            return found;
        };

        for (count, lease) in view.bindings_from(pass.next).enumerate() {
            if count == SCAN_LEN || found.len() == SCAN_RECORDS_MAX {
                self.pass = Some(Pass { next: lease.address, ..pass });
                return found;
            }
            let is_running = lease.state == BindingState::Active && lease.has_open_holding();
            let since = globals.accounted_since(lease);
            let Some(since) = since.filter(|since| is_running && *since <= pass.until) else {
                continue;
            };
            let begin = lease.held_since.in_log().unwrap_or_else(|| {
                globals.log_time.from_wall(lease.held_since.wall(&globals.wall_clock))
            });
            let intervals =
                |at: Timestamp| at.seconds_since(begin).checked_div(radius.interim_seconds);
            let from = self.done_until.map_or(since, |done| done.max(since));
            if self.done_until < Some(since) && begin <= since {
                found.push((Status::Start, lease));
            } else if intervals(pass.until) > intervals(from) && now < lease.until {
                found.push((Status::InterimUpdate, lease));
            }
        }
        self.done_until = Some(pass.until);
        found
    }
}
