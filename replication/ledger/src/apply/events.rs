//! Records when leases begin and end, and what listeners have taken.

use super::Applying;
use crate::cluster::partner_down::finite_lease_seconds_max;
use crate::leases::held_since::Ending;
use crate::leases::reuse;
use crate::log::command::Bind;
use crate::view::LedgerTable;
use crate::{
    BindingState, Event, EventId, HeldSince, Holding, LeaseEnd, LeaseKey, Outcome, Timestamp,
};

impl<T: LedgerTable> Applying<'_, T> {
    /// True if the client keeps the address that it has. The lease of another client of the same
    /// host, or of the same client behind another line, ends.
    pub(super) fn continues(&mut self, bind: &Bind) -> bool {
        let known = self.table.binding(bind.address);
        let Some(known) = known.filter(|known| known.has_open_holding()) else { return false };
        if known.state != BindingState::Active {
            self.lease_ended(bind.address);
            return false;
        }
        let stays = known.has_holder(&bind.client, &bind.hardware, &bind.details);
        if !stays {
            let holding = Holding::of(known, self.now, &self.table.globals().wall_clock);
            self.table.record_event(Event::LeaseEnded(holding, LeaseEnd::Moved));
        }
        stays
    }

    /// Records that the client of this address got it just now.
    pub(super) fn began(&mut self, address: LeaseKey) {
        let Some(binding) = self.table.binding(address) else { return };
        let holding = Holding::of(binding, binding.until, &self.table.globals().wall_clock);
        self.table.record_event(Event::LeaseBegan(holding));
    }

    /// Records that the client of this address had it until now.
    pub(super) fn lease_ended(&mut self, address: LeaseKey) {
        let Some(binding) = self.table.binding(address) else { return };
        let (end, why) = match binding.state {
            BindingState::Released => (self.now, LeaseEnd::Released),
            BindingState::Declined => (self.now, LeaseEnd::Declined),
            BindingState::Expired => (binding.until, LeaseEnd::Expired),
            // A record without an end would name this client for all later leases, too.
            BindingState::Reset if binding.until == Timestamp::NEVER => {
                let longest = finite_lease_seconds_max(self.table.globals());
                (self.now.plus_seconds(longest), LeaseEnd::Reset)
            }
            // The client may use the address until the end that it was promised.
            _ => (binding.until, LeaseEnd::Reset),
        };
        let holding = Holding::of(binding, end, &self.table.globals().wall_clock);
        self.table.record_event(Event::LeaseEnded(holding, why));
    }

    /// Keeps an expiry out of the history and the events, if a lost server may be renewing the lease.
    /// It is published when the address becomes free or is promised again. Returns true if it waits.
    // [AV-J3] An end that a merge may take back is not published.
    pub(super) fn withhold_end(&mut self, address: LeaseKey) -> bool {
        let globals = self.table.globals();
        let waits = globals.version >= HeldSince::SINCE && reuse::lost_server_may_renew(globals);
        if waits {
            self.set_ending(address, Ending::Withheld);
        }
        waits
    }

    pub(super) fn set_ending(&mut self, address: LeaseKey, ending: Ending) {
        self.table.amend(address, |it| it.held_since = it.held_since.with_ending(ending));
    }

    /// Two leaders may have sent the same events. The later one counts.
    pub(super) fn advance_hook(&mut self, url: &str, taken: EventId) -> Outcome {
        // A hook that is not configured any more has no record.
        let known = self.table.globals().hooks.get(url).copied();
        let advances = known.is_some_and(|known| known < taken);
        if advances {
            self.table.globals_mut().hooks.insert(url.to_owned(), taken);
        }
        Outcome::Done { count: u64::from(advances) }
    }
}
