//! Compares lease times and renewal timers.

use crate::cause::{Cause, Difference};
use crate::ledger::OldLease;
use crate::limits::{TIME_TOLERANCE_SECONDS, TIMER_TOLERANCE_PERCENT};
use ops_config::value::display_lease_time;
use replication_ledger::Timestamp;

/// The circumstances in which a server does not send its configured lease time.
#[derive(Clone, Copy)]
pub(crate) struct Circumstances {
    pub(crate) now: Timestamp,
    /// The old server's previous lease of the address.
    pub(crate) previous: Option<OldLease>,
    /// A DHCPv4 client may get a new lease, which a failover pair limits to its MCLT.
    pub(crate) is_first_lease: bool,
    /// Leasehold returns the rest of a running lease.
    pub(crate) continues_lease: bool,
}

fn difference(cause: Cause, name: &str, old: u32, new: u32) -> Difference {
    Difference::new(cause, name, display_lease_time(old), display_lease_time(new))
}

pub(crate) fn compare_exactly(name: &str, old: u32, new: u32) -> Option<Difference> {
    let differs = old.abs_diff(new) > TIME_TOLERANCE_SECONDS;
    differs.then(|| difference(Cause::LeaseTime, name, old, new))
}

pub(crate) fn compare(name: &str, old: u32, new: u32, case: Circumstances) -> Option<Difference> {
    let fault = compare_exactly(name, old, new)?;
    let is_remaining = case.previous.is_some_and(|previous| {
        previous.until.seconds_since(case.now).abs_diff(old) <= TIME_TOLERANCE_SECONDS
    });
    // By default, dhcpd reuses a lease during the first quarter of its time.
    let may_be_remaining = old >= new - new / 4
        && !case.previous.is_some_and(|previous| previous.is_captured && previous.until > case.now);
    let cause = if case.continues_lease || old < new && is_remaining {
        return Some(difference(Cause::RemainingTime, "", old, new));
    } else if old < new && may_be_remaining {
        Cause::ShorterLeaseTime
    } else if old < new && case.is_first_lease {
        Cause::FirstLeaseTime
    } else {
        Cause::LeaseTime
    };
    Some(Difference { cause, ..fault })
}

pub(crate) fn compare_timer(name: &str, old: u32, new: u32) -> Option<Difference> {
    let tolerance = u64::from(old.max(new)) * TIMER_TOLERANCE_PERCENT / 100;
    compare_exactly(name, old, new).filter(|_| u64::from(old.abs_diff(new)) > tolerance)
}
