//! Infers the server's address on the link of a directly attached client.
//!
//! A capture has no interface addresses, so they are learned from the old server's replies.

use std::collections::HashMap;
use std::net::IpAddr;

/// The links of one address family, by capture interface and VLAN.
#[derive(Default)]
pub(crate) struct Links {
    /// `None` if several links look alike, as in a Linux cooked capture of version 1.
    learned: HashMap<u64, Option<IpAddr>>,
}

impl Links {
    /// `is_same_link` compares the address with one that was learned earlier.
    pub(crate) fn learn(
        &mut self,
        interface: u64,
        address: IpAddr,
        is_same_link: impl FnOnce(IpAddr) -> bool,
    ) {
        let known = self.learned.entry(interface).or_insert(Some(address));
        *known = known.filter(|known| *known == address || is_same_link(*known));
    }

    pub(crate) fn address(&self, interface: u64) -> Option<IpAddr> {
        *self.learned.get(&interface)?
    }
}
