//! Records when leases begin, change their names and end, and what listeners have taken.

use super::Applying;
use crate::cluster::partner_down::finite_lease_seconds_max;
use crate::leases::held_since::Ending;
use crate::leases::reuse;
use crate::log::command::Bind;
use crate::view::LedgerTable;
use crate::{
    AssignedName, Binding, BindingState, Event, EventId, HeldSince, Holding, Hostnames, LeaseEnd,
    LeaseKey, Outcome, Timestamp,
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
        let stays = known.has_holder(&bind.client, &bind.hardware, &bind.details)
            && !self.table.globals().changes_accounted_name(known, bind.giaddr, &bind.details);
        if !stays {
            let holding = Holding::of(known, self.now, &self.table.globals().wall_clock);
            self.record_end(holding, LeaseEnd::Moved);
        }
        stays
    }

    /// Records that the client of this address got it just now.
    pub(super) fn began(&mut self, address: LeaseKey) {
        let Some(binding) = self.table.binding(address) else { return };
        let holding = Holding::of(binding, binding.until, &self.table.globals().wall_clock);
        if binding.details.name_state().deferred_from().is_some() {
            self.clear_deferred_names(address);
        }
        self.table.record_event(Event::LeaseBegan(holding));
    }

    /// Reports that a running lease no longer has the names that consumers know, unless the rate
    /// limit defers that.
    // [AV-J5]
    pub(super) fn report_names(&mut self, address: LeaseKey, known: Hostnames) {
        let Some(binding) = self.table.binding(address) else { return };
        let Some((holding, previous)) = self.change_of(binding, known) else {
            return self.clear_deferred_names(address);
        };
        let state = binding.details.name_state().after_change(&previous, self.now);
        if state.deferred_from().is_none() {
            self.table.record_event(Event::LeaseChanged(holding, previous));
        }
        self.table.amend(address, |binding| binding.details.set_name_state(state));
    }

    /// Reports the names of a lease that is about to end, regardless of the rate limit. Its end then
    /// has the names that consumers know.
    // [AV-J5]
    pub(super) fn report_final_names(&mut self, binding: &Binding, known: Hostnames) {
        if let Some((holding, previous)) = self.change_of(binding, known) {
            self.table.record_event(Event::LeaseChanged(holding, previous));
        }
    }

    /// Returns the parts of the event, if there is a change to report.
    fn change_of(&self, binding: &Binding, known: Hostnames) -> Option<(Holding, Box<Hostnames>)> {
        let globals = self.table.globals();
        let previous = known.changed_to(&binding.details.hostnames())?;
        let holding = Holding::of(binding, binding.promised_until(), &globals.wall_clock);
        (globals.version >= AssignedName::SINCE).then(|| (holding, Box::new(previous)))
    }

    fn clear_deferred_names(&mut self, address: LeaseKey) {
        self.table.amend(address, |binding| binding.details.clear_deferred_names());
    }

    /// Records the end of the committed holding of an address, after a change that was deferred.
    pub(super) fn record_end(&mut self, holding: Holding, why: LeaseEnd) {
        if let Some(binding) = self.table.binding(holding.address)
            && let Some(known) = binding.details.name_state().deferred_from()
        {
            self.report_final_names(&binding.clone(), known.clone());
            self.clear_deferred_names(holding.address);
        }
        self.table.record_event(Event::LeaseEnded(holding, why));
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
        self.record_end(holding, why);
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
