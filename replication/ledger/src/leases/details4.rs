//! The details of an IPv4 lease. There are millions, so all options share one allocation.

use crate::{Octets, Version};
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
    const NONE: RelaySource =
        RelaySource { giaddr: Ipv4Addr::UNSPECIFIED, source: Ipv4Addr::UNSPECIFIED };
}

/// Options of a DHCPv4 client, without code and length. Missing ones are empty.
#[derive(Clone, PartialEq, Eq)]
pub struct Details4 {
    octets: Box<[u8]>,
    relay_len: u32,
    host_name_len: u32,
    /// [`RelaySource::NONE`] if there is none. An `Option` would make every record larger.
    relay_source: RelaySource,
}

impl Details4 {
    pub(super) fn new(options: [&[u8]; 3]) -> Details4 {
        // No message or record has 4 GiB.
        let [relay_len, host_name_len, _] = options.map(|option| option.len() as u32);
        Details4 {
            octets: options.concat().into(),
            relay_len,
            host_name_len,
            relay_source: RelaySource::NONE,
        }
    }

    #[inline]
    pub(super) fn relay_agent_information(&self) -> &[u8] {
        &self.octets[..self.relay_len as usize]
    }

    pub(super) fn host_name(&self) -> &[u8] {
        &self.octets[self.relay_len as usize..][..self.host_name_len as usize]
    }

    pub(super) fn vendor_class_identifier(&self) -> &[u8] {
        &self.octets[self.relay_len as usize..][self.host_name_len as usize..]
    }

    pub(super) fn relay_source(&self) -> Option<RelaySource> {
        Some(self.relay_source).filter(|source| *source != RelaySource::NONE)
    }

    pub(super) fn set_relay_source(&mut self, relay_source: Option<RelaySource>) {
        self.relay_source = relay_source.unwrap_or(RelaySource::NONE);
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
        let relay_source = newer.relay_source().unwrap_or(self.relay_source);
        if is_changed {
            *self = Details4::new(options);
        }
        self.relay_source = relay_source;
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
        known.update(&Details4::new([b"", b"longer name", b""]));
        assert_eq!(known.options(), [&b"line"[..], b"longer name", b"vendor"]);
    }
}
