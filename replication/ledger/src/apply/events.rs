//! Records when leases begin and end, and what listeners have taken.

use super::Applying;
use crate::log::command::Bind;
use crate::view::LedgerTable;
use crate::{BindingState, Event, EventId, Holding, LeaseEnd, Outcome, VpnAddress};

impl<T: LedgerTable> Applying<'_, T> {
    /// True if the client keeps the address that it has. The lease of another client of the same
    /// host, or of the same client behind another line, ends.
    pub(super) fn continues(&mut self, bind: &Bind) -> bool {
        let known = self.table.binding(bind.address);
        let Some(known) = known.filter(|known| known.state == BindingState::Active) else {
            return false;
        };
        let information = &bind.relay_agent_information;
        let stays = known.client == bind.client
            && known.hardware == bind.hardware
            && (information.is_empty() || *information == known.relay_agent_information);
        if !stays {
            let holding = Holding::of(known, self.now, &self.table.globals().wall_clock);
            self.table.record_event(Event::LeaseEnded(holding, LeaseEnd::Moved));
        }
        stays
    }

    /// Records that the client of this address got it just now.
    pub(super) fn began(&mut self, address: VpnAddress) {
        let Some(binding) = self.table.binding(address) else { return };
        let holding = Holding::of(binding, binding.until, &self.table.globals().wall_clock);
        self.table.record_event(Event::LeaseBegan(holding));
    }

    /// Records that the client of this address had it until now.
    pub(super) fn lease_ended(&mut self, address: VpnAddress) {
        let Some(binding) = self.table.binding(address) else { return };
        let (end, why) = match binding.state {
            BindingState::Released => (self.now, LeaseEnd::Released),
            BindingState::Declined => (self.now, LeaseEnd::Declined),
            BindingState::Expired => (binding.until, LeaseEnd::Expired),
            // The client may use the address until the end that it was promised.
            _ => (binding.until, LeaseEnd::Reset),
        };
        let holding = Holding::of(binding, end, &self.table.globals().wall_clock);
        self.table.record_event(Event::LeaseEnded(holding, why));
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
