//! Writes DHCPv6 messages.

use super::options::ia::mask;
use super::{
    IaLease, IaType, MessageType, OptionCode, RelayHeader, StatusCode, TooLong, TransactionId,
};
use std::net::Ipv6Addr;

/// The longest payload of UDP over IPv6.
const DATAGRAM_LEN_MAX: usize = 65_527;

/// Appends headers and options to a buffer. It exists only within [`Writer::append`], which checks
/// the length once: if the whole fits into a datagram, so does each option.
#[derive(Debug)]
pub struct Writer<'a> {
    out: &'a mut Vec<u8>,
    start: usize,
}

impl<'a> Writer<'a> {
    /// Appends what `write` writes, and returns its result.
    ///
    /// # Errors
    /// It is longer than a datagram. Then `out` is unchanged.
    pub fn append<R>(
        out: &'a mut Vec<u8>,
        write: impl FnOnce(&mut Self) -> R,
    ) -> Result<R, TooLong> {
        let mut writer = Self { start: out.len(), out };
        let result = write(&mut writer);
        if writer.position() > DATAGRAM_LEN_MAX {
            writer.out.truncate(writer.start);
            return Err(TooLong);
        }
        Ok(result)
    }

    /// Returns the number of octets that this writer has appended.
    pub fn position(&self) -> usize {
        self.out.len() - self.start
    }

    pub(super) fn written_since(&mut self, position: usize) -> &mut [u8] {
        &mut self.out[self.start + position..]
    }

    /// Appends octets as they are.
    pub fn octets(&mut self, octets: &[u8]) {
        self.out.extend_from_slice(octets);
    }

    /// Begins a message.
    pub fn header(&mut self, message_type: MessageType, transaction_id: TransactionId) {
        self.octets(&[message_type.0]);
        self.octets(&transaction_id);
    }

    /// Begins a relay layer.
    pub fn relay_header(&mut self, header: &RelayHeader) {
        self.octets(&[header.message_type.0, header.hop_count]);
        self.octets(&header.link_address.octets());
        self.octets(&header.peer_address.octets());
    }

    /// Appends an option.
    pub fn option(&mut self, code: OptionCode, value: &[u8]) {
        self.nested(code, |option| option.octets(value));
    }

    /// Appends an option whose value is what `value` writes.
    pub fn nested<R>(&mut self, code: OptionCode, value: impl FnOnce(&mut Self) -> R) -> R {
        let [high, low] = code.0.to_be_bytes();
        self.octets(&[high, low, 0, 0]);
        let value_at = self.out.len();
        let result = value(self);
        // `append` refuses a value that is too long for this cast.
        let len = (self.out.len() - value_at) as u16;
        self.out[value_at - 2..value_at].copy_from_slice(&len.to_be_bytes());
        result
    }

    /// Appends an Option Request or Echo Request option.
    pub fn codes(&mut self, list: OptionCode, codes: &[OptionCode]) {
        self.nested(list, |option| {
            codes.iter().for_each(|code| option.octets(&code.0.to_be_bytes()))
        });
    }

    /// Appends a Status Code option.
    pub fn status(&mut self, code: StatusCode, text: &str) {
        self.nested(OptionCode::STATUS_CODE, |option| {
            option.octets(&code.0.to_be_bytes());
            option.octets(text.as_bytes());
        });
    }

    /// Appends an IA with the leases or the status that `content` writes.
    pub fn ia(
        &mut self,
        ia_type: IaType,
        iaid: u32,
        t1: u32,
        t2: u32,
        content: impl FnOnce(&mut Self),
    ) {
        self.nested(ia_type.code(), |ia| {
            ia.octets([iaid, t1, t2].map(u32::to_be_bytes).as_flattened());
            content(ia);
        });
    }

    /// Appends an IA Address or IA Prefix.
    pub fn lease(&mut self, lease: &IaLease<'_>) {
        self.lease_excluding(lease, None);
    }

    /// Appends a lease with a Prefix Exclude option for a longer prefix within it.
    pub fn lease_excluding(&mut self, lease: &IaLease<'_>, excluded: Option<(Ipv6Addr, u8)>) {
        let lifetimes = [lease.preferred_seconds, lease.valid_seconds].map(u32::to_be_bytes);
        self.nested(lease.ia_type.lease_code(), |option| {
            match lease.ia_type {
                IaType::Address => {
                    option.octets(&lease.address.octets());
                    option.octets(lifetimes.as_flattened());
                }
                IaType::Prefix => {
                    option.octets(lifetimes.as_flattened());
                    option.octets(&[lease.length]);
                    option.octets(&lease.address.octets());
                }
            }
            option.octets(lease.options.raw());
            if let Some((prefix, length)) = excluded
                && let Some(subnet_len) = lease.subnet_len(length)
            {
                let subnet = (prefix.to_bits() & mask(length)) << lease.length;
                option.nested(OptionCode::PREFIX_EXCLUDE, |exclude| {
                    exclude.octets(&[length]);
                    exclude.octets(&subnet.to_be_bytes()[..subnet_len]);
                });
            }
        });
    }
}
