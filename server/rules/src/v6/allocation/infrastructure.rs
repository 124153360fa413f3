//! IPv6 addresses of servers and relay agents that no configuration names. A pool may cover them.

use crate::limits::RELAY_KNOWN_SECONDS;
use crate::sightings::Sightings;
use replication_ledger::Timestamp;
use std::net::Ipv6Addr;

/// Addresses of the global VPN that no new client gets, except by a reservation.
#[derive(Debug, Default)]
pub struct Infrastructure {
    /// The addresses of the members, as far as this one knows them.
    pub members: Vec<Ipv6Addr>,
    /// The sources of relay agents. One whose address is leased would count as a client.
    relays: Sightings,
}

impl Infrastructure {
    pub(crate) fn seeded(seed: u64) -> Infrastructure {
        Infrastructure { members: Vec::new(), relays: Sightings::seeded(seed) }
    }

    pub(in crate::v6) fn note_relay(&mut self, source: Ipv6Addr, now: Timestamp) {
        *self.relays.note(source, now) = now;
    }

    pub(super) fn has(&self, address: Ipv6Addr, now: Timestamp) -> bool {
        self.members.contains(&address)
            || self.relays.get(address).is_some_and(|at| now < at.plus_seconds(RELAY_KNOWN_SECONDS))
    }
}
