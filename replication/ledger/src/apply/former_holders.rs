//! Remembers the devices that lost an unexpired IPv4 lease because they seemed to be gone [AV-Q16].
//!
//! Such a device may only have ignored the probe. Its next renewal is then a conflict [AV-W4].

use super::vacate::make_room;
use super::{Applied, Applying};
use crate::leases::binding::BindingEvent;
use crate::{Binding, ClientKey, Globals, LeaseKey, LedgerTable, Outcome, Timestamp};

/// The most former holders. Beyond that, the one whose promise ends first is forgotten.
const FORMER_HOLDERS_MAX: usize = 4096;
/// The same for one address, so that one line cannot push out the entries of all others.
const FORMER_HOLDERS_PER_ADDRESS_MAX: usize = 4;

impl Globals {
    /// Returns the end of the client's promise, if it lost the address before that time.
    pub fn former_holder_until(&self, address: LeaseKey, client: &ClientKey) -> Option<Timestamp> {
        let until = self.former_holders.get(&(address, client.clone()));
        until.copied().filter(|until| *until > self.log_time.at)
    }
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Applies a [`crate::Command::ReleaseMoved`].
    pub(super) fn release_moved(
        &mut self,
        address: LeaseKey,
        client: ClientKey,
        base_index: u64,
    ) -> Applied {
        let until = self.table.binding(address).map_or(self.now, Binding::promised_until);
        let outcome =
            self.end_for_client(address, &client, base_index, BindingEvent::Release, None)?;
        if outcome == (Outcome::Done { count: 1 }) {
            self.remember_former_holder(address, client, until);
        }
        Ok(outcome)
    }

    pub(super) fn remember_former_holder(
        &mut self,
        address: LeaseKey,
        client: ClientKey,
        until: Timestamp,
    ) {
        let now = self.now;
        if until <= now {
            return;
        }
        let holders = &mut self.table.globals_mut().former_holders;
        let key = (address, client);
        let until = holders.remove(&key).map_or(until, |earlier| earlier.max(until));
        let of_address = || holders.iter().filter(|((known, _), _)| *known == address);
        if of_address().count() >= FORMER_HOLDERS_PER_ADDRESS_MAX
            && let Some((soonest, _)) = of_address().min_by_key(|(_, until)| **until)
        {
            holders.remove(&soonest.clone());
        }
        make_room(holders, FORMER_HOLDERS_MAX, now);
        holders.insert(key, until);
    }
}
