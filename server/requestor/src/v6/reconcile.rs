//! Decides which of two DHCPv6 records is newer (RFC 5007 section 4.3.4).
//!
//! The later transaction wins. A lease expires without a transaction, so at the same time the end
//! of a client's lease beats that lease, and another client's lease beats the end.
//!
//! After a change of the delegated length, one server may report a /56 and another a /60 inside it.
//! The running lease with the later transaction then invalidates the other record.

use crate::answer::near;
use crate::reconcile::DOUBT_SECONDS;
use crate::{Reason, Reconcile, Record6, ServerIndex};
use server_wire::v6::OptionCode;
use server_wire::v6::leasequery::addresses_of;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::net::Ipv6Addr;
use std::ops::RangeInclusive;

impl Reconcile for Record6 {
    type Key = (Ipv6Addr, u8);

    fn key(&self) -> Self::Key {
        (self.address, self.len)
    }

    fn server(&self) -> ServerIndex {
        self.server
    }

    fn vss(&self) -> Option<&[u8]> {
        Record6::vss(self)
    }

    fn agrees_with(&self, other: &Record6) -> bool {
        self.is_active() == other.is_active()
            && self.duid() == other.duid()
            && [OptionCode::INTERFACE_ID, OptionCode::REMOTE_ID, OptionCode::RELAY_ID]
                .iter()
                .all(|code| self.relay_option(*code) == other.relay_option(*code))
            && near(Some(self.last_transaction), Some(other.last_transaction))
    }

    fn compare(&self, other: &Record6) -> (Ordering, Reason) {
        match self.server == other.server {
            true => (self.sent_at.cmp(&other.sent_at).then(Ordering::Less), Reason::SentLater),
            false => self.by_transaction(other),
        }
    }

    fn prefix_len(&self) -> Option<u8> {
        Some(self.len)
    }

    fn overlapping(
        &self,
        lengths: &BTreeSet<u8>,
    ) -> impl Iterator<Item = RangeInclusive<Self::Key>> {
        let key_of = |len: &u8| (*addresses_of(self.address, *len).start(), *len);
        let around = lengths.range(..self.len).map(key_of).map(|key| key..=key);
        let last = *addresses_of(self.address, self.len).end();
        around.chain([self.key()..=(last, u8::MAX)])
    }

    fn supersedes(&self, other: &Record6) -> Option<Reason> {
        // A router's address may lie in its own prefix (RFC 6603).
        let coexist = || self.is_address() != other.is_address() && self.duid() == other.duid();
        if self.key() == other.key() || !self.is_active() || !other.is_active() || coexist() {
            return None;
        }
        let (order, reason) = self.by_transaction(other);
        order.is_gt().then_some(reason)
    }
}

impl Record6 {
    // [Y-10]
    fn by_transaction(&self, other: &Record6) -> (Ordering, Reason) {
        let apart = self.last_transaction.seconds_since(other.last_transaction);
        let doubt = if self.exact && other.exact { 0 } else { DOUBT_SECONDS };
        match self.is_active().cmp(&other.is_active()) {
            _ if apart.abs() > doubt => (apart.cmp(&0), Reason::LastTransaction),
            Ordering::Equal => (other.server.cmp(&self.server), Reason::Order),
            order if self.duid() == other.duid() => (order.reverse(), Reason::LaterState),
            order => (order, Reason::Active),
        }
    }
}
