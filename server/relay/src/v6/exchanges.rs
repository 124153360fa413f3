//! The senders of recent requests. A Relay-reply names only the client's link-local address, but
//! the guard needs the hardware address from which the request came.

use crate::boot_time::BootTime;
use crate::tracking::Sender;
use server_wire::v6::{Message, RelayLayer};
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

/// A request is remembered for at least this time, or for this many later ones.
const KEPT: Duration = Duration::from_secs(30);
const GENERATION_LEN_MAX: usize = 262_144;

/// A request that was relayed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Exchange {
    pub(super) sender: Sender,
    /// False if the leases in its Reply only repeat the request, as for a Release.
    pub(super) may_lease: bool,
}

/// Two generations of requests, by a keyed hash. So long identifiers take no more memory.
#[derive(Debug, Default)]
pub(super) struct Exchanges {
    hasher: RandomState,
    new: HashMap<u64, Exchange>,
    old: HashMap<u64, Exchange>,
    new_since: Option<BootTime>,
}

impl Exchanges {
    /// Hashes what a request and its reply have in common. `layer` is that of this relay agent.
    fn key(&self, layer: &RelayLayer<'_>, message: &Message<'_>) -> u64 {
        let peer = (layer.interface_id(), layer.header.peer_address);
        self.hasher.hash_one((peer, message.transaction_id, message.client_id))
    }

    /// Remembers a request. Returns false if it is the copy of another host's request.
    pub(super) fn add(
        &mut self,
        now: BootTime,
        layer: &RelayLayer<'_>,
        message: &Message<'_>,
        exchange: Exchange,
    ) -> bool {
        let age = now.since(*self.new_since.get_or_insert(now));
        if age >= KEPT || self.new.len() >= GENERATION_LEN_MAX {
            self.old = std::mem::take(&mut self.new);
            self.new_since = Some(now);
        }
        let is_own = self.get(layer, message).is_none_or(|first| first.sender == exchange.sender);
        if is_own {
            self.new.insert(self.key(layer, message), exchange);
        }
        is_own
    }

    /// Returns the request of a reply.
    pub(super) fn get(&self, layer: &RelayLayer<'_>, message: &Message<'_>) -> Option<Exchange> {
        let key = self.key(layer, message);
        self.new.get(&key).or_else(|| self.old.get(&key)).copied()
    }
}
