//! Reads the ledger as it was at one log index, while the present ledger changes.
//!
//! A bulk leasequery is answered from one state, however long its requestor takes. The bindings are
//! read from the present ledger, which is in memory. A [`PastView`] is needed only for those that
//! changed since: their [`Binding::changed_index`] is above [`PastView::index`].

use crate::{Binding, HardwareAddress, LeaseKey, Octets};
use std::fmt;

/// Sub-option Agent Remote ID (RFC 3046 §3.2).
const REMOTE_ID: u8 = 2;
/// Sub-option Relay-ID (RFC 6925).
const RELAY_ID: u8 = 12;

/// A key by which bindings are found, besides their address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BindingKey {
    /// htype and chaddr.
    Hardware(HardwareAddress),
    /// The whole value of the client identifier (option 61).
    ClientIdentifier(Octets),
    /// Agent Remote ID (RFC 3046 §3.2) of the stored option 82.
    RemoteId(Octets),
    /// Relay-ID (RFC 6925) of the stored option 82.
    RelayId(Octets),
}

impl BindingKey {
    /// The Remote-ID and the Relay-ID of a binding. These keys are kept for ever, even if no
    /// binding has them any more.
    pub fn remembered_of(binding: &Binding) -> impl Iterator<Item = BindingKey> {
        let sub_option = |code| binding.relay_sub_option(code).map(Octets::from);
        let remote_id = sub_option(REMOTE_ID).map(BindingKey::RemoteId);
        remote_id.into_iter().chain(sub_option(RELAY_ID).map(BindingKey::RelayId))
    }

    /// True if the binding has this key.
    pub fn matches(&self, binding: &Binding) -> bool {
        match self {
            BindingKey::Hardware(hardware) => binding.hardware == *hardware,
            BindingKey::ClientIdentifier(identifier) => {
                binding.client.identifier() == Some(&identifier[..])
            }
            // [D-16] [D-17] The option 82 of the newest message that carried one counts: the
            // binding contains it as a whole.
            BindingKey::RemoteId(value) => binding.relay_sub_option(REMOTE_ID) == Some(&value[..]),
            BindingKey::RelayId(value) => binding.relay_sub_option(RELAY_ID) == Some(&value[..]),
        }
    }
}

/// The ledger as it was at one log index. It takes no memory for bindings that were not read yet.
pub trait PastView: Send + 'static {
    /// The log index of this state.
    fn index(&self) -> u64;

    /// The binding of an address, if the address had been given out.
    ///
    /// # Errors
    /// The past state cannot be read any more.
    fn binding(&self, address: LeaseKey) -> Result<Option<Binding>, PastUnreadable>;

    /// The addresses of bindings with this key, in any state. They are ascending, begin after
    /// `after`, and are at most `limit`.
    ///
    /// # Errors
    /// The past state cannot be read any more.
    fn addresses(
        &self,
        key: &BindingKey,
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, PastUnreadable>;

    /// True if an IPv4 binding has this key. A Remote-ID or Relay-ID also counts if one had it
    /// earlier. Only the draft of 2008 asks this.
    ///
    /// # Errors
    /// The past state cannot be read any more.
    fn knows(&self, key: &BindingKey) -> Result<bool, PastUnreadable>;
}

/// The past state cannot be read any more, because the disk failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastUnreadable {
    /// The error of the database.
    pub reason: String,
}

impl fmt::Display for PastUnreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot read the database snapshot: {}", self.reason)
    }
}

impl std::error::Error for PastUnreadable {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::contract;
    use crate::{LedgerTable, ReferenceTable};

    #[test]
    fn identifiers_are_remembered_after_their_record_is_gone() {
        let mut table = ReferenceTable::default();
        let mut binding = contract::sample();
        let address = binding.address;
        let put = |table: &mut ReferenceTable, information: &[u8], binding: &mut Binding| {
            binding.details = crate::Details::relayed(information.into());
            table.put(binding.clone());
        };
        put(&mut table, &[2, 1, 7, 12, 1, 8], &mut binding);
        put(&mut table, &[2, 1, 9], &mut binding);
        table.amend(address, |binding| {
            binding.details = crate::Details::relayed([12, 1, 3][..].into())
        });
        let past = table.past();
        let check = |key: BindingKey, known: bool, addresses: &[LeaseKey]| {
            assert_eq!(past.knows(&key), Ok(known), "{key:?}");
            assert_eq!(past.addresses(&key, None, 9), Ok(addresses.to_vec()), "{key:?}");
        };
        let of = |value: u8| Octets::from(&[value][..]);
        check(BindingKey::RemoteId(of(7)), true, &[]);
        check(BindingKey::RelayId(of(8)), true, &[]);
        check(BindingKey::RemoteId(of(9)), true, &[]);
        check(BindingKey::RelayId(of(3)), true, &[address]);
        // A Remote-ID does not count as a Relay-ID.
        check(BindingKey::RelayId(of(7)), false, &[]);
        check(BindingKey::Hardware(binding.hardware), true, &[address]);
        check(BindingKey::Hardware(HardwareAddress::new(6, &[1])), false, &[]);
    }
}
