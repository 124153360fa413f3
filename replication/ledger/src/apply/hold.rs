//! Keeps an ended prefix for its line, for the time that `hold` sets.
//!
//! A hold begins where the binding would become `Free`: its end is settled and in the history. It is
//! an `until` after the beginning of the state `Expired` or `Released`, and promises nothing.

use super::Applying;
use crate::{
    Binding, BindingState, KeyRange, Layout, LeaseKey, LedgerTable, LedgerView, Reserved,
    Settings6, Timestamp, Version, VpnNumber,
};
use std::net::Ipv6Addr;

/// The version from which a merge does not take the end of a hold for the end of a promise.
pub(super) const SEPARATE_SINCE: Version = Version(8);

/// The version from which a line has at most one hold.
const ONE_PER_LINE_SINCE: Version = Version(8);

fn was_given_up(binding: &Binding) -> bool {
    binding.client.names_line()
        && matches!(binding.state, BindingState::Expired | BindingState::Released)
}

/// A link without a subnet holds nothing.
fn hold_seconds(settings: &Settings6, vpn: VpnNumber, link: Ipv6Addr) -> u32 {
    settings.subnet_of(vpn, link).map_or(0, |subnet| subnet.clients.hold_seconds)
}

/// True if some link holds prefixes for less time than before.
pub(super) fn has_shorter_holds(before: &Settings6, after: &Settings6) -> bool {
    before.subnets.iter().any(|subnet| {
        hold_seconds(after, subnet.vpn.number(), subnet.prefix.address)
            < subnet.clients.hold_seconds
    })
}

/// The end of the hold that is due for this key. Each end gets one, so `Vacate` can cut it short.
fn hold_end(view: &impl LedgerView, key: LeaseKey) -> Option<Timestamp> {
    let binding =
        view.binding(key).filter(|it| was_given_up(it) && it.until <= it.state_since.log_time())?;
    let (lease, settings) = (binding.ipv6()?, &view.globals().settings.ipv6);
    settings.prefix_pool_of(lease.vpn(), lease.prefix)?;
    let seconds = hold_seconds(settings, lease.vpn(), lease.link());
    Reserved::of(view, key).is_none().then(|| binding.until.plus_seconds(seconds))
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Returns true if a hold has begun.
    pub(super) fn hold_for_line(&mut self, key: LeaseKey) -> bool {
        let Some(end) = hold_end(self.table, key).filter(|end| *end > self.now) else {
            return false;
        };
        if self.table.globals().version >= ONE_PER_LINE_SINCE && !self.replace_holds(key) {
            return false;
        }
        self.hold_until(key, end);
        true
    }

    /// Ends the other holds of this key's line. Returns false, and changes nothing, if the line has
    /// a running or a newer lease.
    fn replace_holds(&mut self, key: LeaseKey) -> bool {
        let Some(own) = self.table.binding(key) else { return false };
        let mut held = Vec::new();
        for other in self.table.bindings_of_client(&own.client) {
            if other.address == key || other.vpn() != own.vpn() {
                continue;
            }
            if other.state == BindingState::Active || was_given_up(other) && other.cltt > own.cltt {
                return false;
            }
            if was_given_up(other) && other.until > self.now {
                held.push(other.address);
            }
        }
        // Tables list the records of a client in different orders.
        held.sort_unstable();
        held.into_iter().for_each(|other| self.hold_until(other, self.now));
        true
    }

    /// Ends the holds of prefixes that their lines cannot get from a pool any more.
    pub(super) fn end_holds(&mut self, range: KeyRange) {
        let held =
            self.table.bindings_in(range).filter(|it| was_given_up(it) && it.until > self.now);
        for key in held.map(|binding| binding.address).collect::<Vec<_>>() {
            self.hold_until(key, self.now);
        }
    }

    /// Cuts the running holds to the time that the settings permit.
    pub(super) fn shorten_holds(&mut self) {
        let (table, now) = (&*self.table, self.now);
        let layout = Layout::of(table);
        let pools = layout.pools().filter(|pool| layout.spaces.is_ipv6(pool.vpn));
        let held = pools.flat_map(|pool| table.bindings_in(pool)).filter(|it| was_given_up(it));
        let shortened = held.filter_map(|binding| {
            let lease = binding.ipv6()?;
            let seconds = hold_seconds(&layout.settings.ipv6, lease.vpn(), lease.link());
            let end = binding.state_since.log_time().plus_seconds(seconds).max(now);
            (end < binding.until).then_some((binding.address, end))
        });
        for (key, end) in shortened.collect::<Vec<_>>() {
            self.hold_until(key, end);
        }
    }

    fn hold_until(&mut self, key: LeaseKey, until: Timestamp) {
        let index = self.index;
        self.table.amend(key, |binding| (binding.until, binding.changed_index) = (until, index));
    }
}
