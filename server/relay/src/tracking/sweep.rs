//! Queries one lease after the other while no server sends all leases or their changes. Otherwise a
//! lease that a server has ended would pass for most of its time.

use super::{Family, SubscriberState, Table, Tracker};
use crate::boot_time::BootTime;
use std::time::Duration;

/// The interval at which the table is compared with the servers. So an ended lease passes for less
/// than a minute, and a standby has the clients of the machine that relays.
pub(crate) const COMPARE_EVERY: Duration = Duration::from_secs(45);
/// The leases are queried in this time, so a round has room for answers that are slow.
const ROUND: Duration = Duration::from_secs(40);
/// The interval of the steps of a round.
const STEP: Duration = Duration::from_millis(100);
/// The most queries in a step. So a round of more than 20,000 leases takes longer.
const STEP_LEN_MAX: usize = 50;
/// A step waits while so many queries are open. Subscribers who do not pass yet come first. The
/// queries of 12 s must fit, because they stay open that long while a server is off.
const OPEN_MAX: usize = 8_192;

/// The position in the table.
#[derive(Debug)]
pub(crate) struct Sweep<K> {
    /// The time of the next step. `None` while a server sends all leases.
    step_at: Option<BootTime>,
    /// The start of this round, and the address that it has queried last.
    round: Option<(BootTime, K)>,
}

impl<K> Sweep<K> {
    pub(super) const STOPPED: Self = Sweep { step_at: None, round: None };

    /// True while no server completes bulk leasequeries.
    pub(crate) fn is_running(&self) -> bool {
        self.step_at.is_some()
    }

    pub(crate) fn start(&mut self, now: BootTime) {
        self.step_at.get_or_insert(now.plus(COMPARE_EVERY));
    }

    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        self.step_at
    }
}

impl<F: Family> Tracker<F> {
    /// Queries the next leases if that is due.
    pub(crate) fn sweep_if_due(&mut self, now: BootTime) {
        if self.sweep.step_at.is_none_or(|at| at > now) {
            return;
        }
        self.sweep.step_at = Some(now.plus(STEP));
        if self.queries.waiting_len() >= OPEN_MAX {
            return;
        }
        let steps = (ROUND.as_millis() / STEP.as_millis()) as usize;
        let step_len = self.leases.len().div_ceil(steps).min(STEP_LEN_MAX);
        let (began_at, last) = self.sweep.round.unzip();
        let began_at = began_at.unwrap_or(now);
        let leases =
            self.leases.after(last).filter(|(_, holder)| holder.state == SubscriberState::Leased);
        let next =
            leases.map(|(address, _)| address).take(if self.is_followed { 0 } else { step_len });
        let next: Vec<F::Key> = next.collect();
        self.sweep.round = next.last().map(|last| (began_at, *last));
        if next.is_empty() {
            self.sweep.step_at = Some(began_at.plus(COMPARE_EVERY).max(now.plus(STEP)));
        }
        next.into_iter().for_each(|address| self.recheck(now, address));
    }
}
