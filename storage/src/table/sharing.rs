//! Lets IPv6 records share the memory of equal values.
//!
//! Each decoded record has its own copy of its client. But a subscriber's address and prefix have
//! the same client, and all clients of a link have the same [`Attachment`].

use super::Table;
use replication_ledger::{Attachment, Details, Device6};
use std::collections::HashSet;

/// The most attachments that are remembered. Each subscriber may have its own link, and a sender
/// can invent link-addresses.
const ATTACHMENTS_MAX: usize = 25_000;

/// The attachments of recent records.
#[derive(Default)]
pub(super) struct Attachments(HashSet<Attachment>);

impl Attachments {
    fn share(&mut self, device: &mut Device6) {
        if let Some(known) = self.0.get(device.attachment()) {
            return device.share_attachment(known);
        }
        if self.0.len() == ATTACHMENTS_MAX {
            self.0.clear();
        }
        self.0.insert(device.attachment().clone());
    }
}

impl Table {
    /// Shares the client of a record with another record of its DUID, or else its attachment.
    pub(super) fn share_device(&mut self, slot: u32, duid_hash: u64) {
        let device_of = |slot| Some(&self.slot(slot).binding.ipv6()?.device);
        // Most renewals keep a client that was shared before.
        let Some(own) = device_of(slot).filter(|it| !it.attachment().is_shared()) else { return };
        let others = self.by_duid.few(duid_hash).into_iter().flat_map(|few| few.slots());
        let twin = others.filter(|it| *it != slot).filter_map(device_of).find(|it| *it == own);
        let twin = twin.cloned();
        if let Details::V6(lease) = &mut self.slab.get_mut(slot).binding.details {
            match twin {
                Some(twin) => lease.device = twin,
                None => self.attachments.share(&mut lease.device),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::{RelayPath, VpnNumber};

    #[test]
    fn the_number_of_remembered_attachments_is_limited() {
        let mut attachments = Attachments::default();
        for vpn in (0..).map(VpnNumber).take(ATTACHMENTS_MAX + 1) {
            attachments.share(&mut Device6::new(vpn, &[1], &[], RelayPath::default()));
        }
        assert!(attachments.0.len() <= ATTACHMENTS_MAX);
    }
}
