//! The details of an IPv4 lease. There are millions, so all options share one allocation.

use crate::{NameState, Octets, Version};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::Ipv4Addr;

/// A relay agent that sends from another address than its giaddr, such as that of its uplink.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelaySource {
    /// The giaddr. Once the lease has another one, this source no longer counts.
    pub giaddr: Ipv4Addr,
    /// The IP source address.
    pub source: Ipv4Addr,
}

impl RelaySource {
    /// The first version that stores it.
    pub const SINCE: Version = Version(9);
}

/// Set in `host_name_len` if the octets end with a relay source. A field would make every record
/// larger.
const HAS_RELAY_SOURCE: u32 = 1 << 31;
type RelaySourceOctets = [[u8; 4]; 2];

/// Options of a DHCPv4 client, without code and length. Missing ones are empty.
#[derive(Clone, PartialEq, Eq)]
pub struct Details4 {
    octets: Box<[u8]>,
    relay_len: u32,
    host_name_len: u32,
    pub(super) name_state: NameState,
}

impl Details4 {
    pub(super) fn new(options: [&[u8]; 3]) -> Details4 {
        Details4::of(options, None)
    }

    fn of(options: [&[u8]; 3], relay_source: Option<RelaySource>) -> Details4 {
        // No message or record has 2 GiB.
        let [relay_len, host_name_len, _] = options.map(|option| option.len() as u32);
        let source = relay_source.map(|relay| [relay.giaddr.octets(), relay.source.octets()]);
        let tail = source.as_ref().map_or(&[][..], |octets| octets.as_flattened());
        Details4 {
            octets: [options[0], options[1], options[2], tail].concat().into(),
            relay_len,
            host_name_len: host_name_len | source.map_or(0, |_| HAS_RELAY_SOURCE),
            name_state: NameState::default(),
        }
    }

    #[inline]
    pub(super) fn relay_agent_information(&self) -> &[u8] {
        &self.octets[..self.relay_len as usize]
    }

    /// Returns the host name, the vendor class and the octets of the relay source.
    fn later_parts(&self) -> (&[u8], &[u8], &[u8]) {
        let host_name_len = (self.host_name_len & !HAS_RELAY_SOURCE) as usize;
        let (host_name, rest) = self.octets[self.relay_len as usize..].split_at(host_name_len);
        let has_source = self.host_name_len & HAS_RELAY_SOURCE != 0;
        let source_len = if has_source { size_of::<RelaySourceOctets>() } else { 0 };
        let (vendor_class, source) = rest.split_at(rest.len() - source_len);
        (host_name, vendor_class, source)
    }

    pub(super) fn host_name(&self) -> &[u8] {
        self.later_parts().0
    }

    pub(super) fn vendor_class_identifier(&self) -> &[u8] {
        self.later_parts().1
    }

    pub(super) fn relay_source(&self) -> Option<RelaySource> {
        let [giaddr, source] = *self.later_parts().2.as_chunks::<4>().0 else { return None };
        Some(RelaySource { giaddr: giaddr.into(), source: source.into() })
    }

    pub(super) fn set_relay_source(&mut self, relay_source: Option<RelaySource>) {
        if relay_source != self.relay_source() {
            self.take_octets_of(Details4::of(self.options(), relay_source));
        }
    }

    fn take_octets_of(&mut self, other: Details4) {
        *self = Details4 { name_state: std::mem::take(&mut self.name_state), ..other };
    }

    /// All options, in the order of [`Details4::new`] and of the stored form.
    pub(super) fn options(&self) -> [&[u8]; 3] {
        [self.relay_agent_information(), self.host_name(), self.vendor_class_identifier()]
    }

    /// Takes the options that a newer message has.
    pub(super) fn update(&mut self, newer: &Details4) {
        let (mut options, mut is_changed) = (self.options(), false);
        for (known, new) in options.iter_mut().zip(newer.options()) {
            if !new.is_empty() && *known != new {
                (*known, is_changed) = (new, true);
            }
        }
        let relay_source = newer.relay_source().or(self.relay_source());
        if is_changed || relay_source != self.relay_source() {
            self.take_octets_of(Details4::of(options, relay_source));
        }
        self.name_state.update(&newer.name_state);
    }
}

impl fmt::Debug for Details4 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.options().map(Octets::from).fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_keeps_the_options_that_the_message_lacks() {
        let mut known = Details4::new([b"line", b"name", b"vendor"]);
        let source = RelaySource { giaddr: [10, 0, 0, 1].into(), source: [10, 9, 9, 9].into() };
        known.set_relay_source(Some(source));
        known.update(&Details4::new([b"", b"longer name", b""]));
        assert_eq!(known.relay_source(), Some(source));
        assert_eq!(known.options(), [&b"line"[..], b"longer name", b"vendor"]);
    }
}
