//! Takes over leases of other DHCP servers.

use super::record::{renew, unpromised};
use super::{Applied, Applying};
use crate::leases::binding::BindingEvent;
use crate::log::command::ImportedLease;
use crate::view::LedgerTable;
use crate::{BindingState, MemberId, Outcome, Refusal, Reserved, Timestamp};

impl<T: LedgerTable> Applying<'_, T> {
    /// Puts each lease into the ledger if nobody else has its address. The outcome has the number
    /// of leases that are there now. An import can be repeated.
    // [AV-Q3] Only the owner gives out a free address. The owners are in contact, so a promise of
    // theirs that comes later in the log is refused.
    pub(super) fn import_leases(
        &mut self,
        sender: MemberId,
        leases: Vec<ImportedLease>,
    ) -> Applied {
        let mut servers = self.table.globals().servers();
        if servers.any(|(_, server)| !server.removed && server.lost.is_some()) {
            return Err(Refusal::ServerMissing);
        }
        drop(servers);
        let mut count = 0;
        for lease in leases {
            let address = lease.bind.address;
            if self.import_lease(sender, lease) {
                count += 1;
            }
            if let Some(binding) = self.table.binding(address) {
                self.checksum.binding(binding);
            }
        }
        Ok(Outcome::Done { count })
    }

    fn import_lease(&mut self, sender: MemberId, lease: ImportedLease) -> bool {
        let ImportedLease { bind, seen_seconds_ago, is_declined } = lease;
        let (address, client, now) = (bind.address, bind.client.clone(), self.now);
        let until = now.lease_end(bind.lease_seconds);
        let is_held = match self.table.binding(address).filter(|b| b.state != BindingState::Free) {
            Some(known)
                if known.client != client || known.state != BindingState::Active || is_declined =>
            {
                return false;
            }
            known => known.is_some(),
        };
        let cltt = Timestamp(now.0.saturating_sub(u64::from(seen_seconds_ago) * 1000));
        let mut binding = unpromised(bind, sender, self.index, cltt);
        renew(&mut binding, BindingEvent::Allocate, until, cltt);
        let is_here = match Reserved::of(&*self.table, address) {
            Some(reserved) => reserved.fits_holder(&binding),
            None => self.table.globals().settings.in_pool(address),
        };
        if !is_here {
            return false;
        }
        if is_held {
            // The client has been here meanwhile. Its lease may be longer than the imported one.
            self.table.amend(address, |known| known.until = known.until.max(until));
            return true;
        }
        if is_declined {
            binding.advance(BindingEvent::Decline, now);
            binding.end_index = self.index;
        }
        self.table.put(binding);
        if !is_declined {
            self.began(address);
        }
        true
    }
}
