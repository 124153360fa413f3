//! The local address to which each relay agent last sent a message.
//!
//! A Reconfigure answers no request, so a wildcard socket takes its source address from here.

use crate::packets::local_address::LocalAddress;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::net::Ipv6Addr;

/// The table is cleared at this size, so that spoofed sources cannot exhaust memory.
const RELAYS_MAX: usize = 65_536;

#[derive(Default)]
pub(crate) struct RelayTargets(Mutex<HashMap<Ipv6Addr, LocalAddress>>);

impl RelayTargets {
    pub(crate) fn set(&self, relay: Ipv6Addr, local: LocalAddress) {
        let mut targets = self.0.lock();
        if targets.len() >= RELAYS_MAX {
            targets.clear();
        }
        targets.insert(relay, local);
    }

    pub(crate) fn get(&self, relay: Ipv6Addr) -> Option<LocalAddress> {
        self.0.lock().get(&relay).copied()
    }
}
