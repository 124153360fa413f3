//! The history of an address: which client had it, and when. Each record is made when a holding
//! ends.
//!
//! A holding begins with the first promise of an address to a client behind one relay agent. It
//! ends with its release, its end, or a move of the client to another line. Renewals do not count.
//!
//! Times are wall-clock time, because people ask with it. Leases are counted by the log's time,
//! which stands still while no member runs. [`WallClock`] remembers how far the two were apart.

use crate::{
    AssignedName, Binding, ClientKey, Details6, HardwareAddress, LeaseKey, MemberId, Octets,
    Timestamp, WallClock, relay_sub_option,
};
use std::net::Ipv4Addr;

/// The time for which one client had one address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holding {
    /// The address.
    pub address: LeaseKey,
    /// The first promise, by the wall clock.
    pub begin: Timestamp,
    /// The moment until which the client could use the address, by the wall clock.
    /// [`Timestamp::NEVER`] if it still may.
    pub end: Timestamp,
    /// The client.
    pub client: ClientKey,
    /// Its hardware address.
    pub hardware: HardwareAddress,
    /// The giaddr of its relay agent; 0.0.0.0 if there was none.
    pub giaddr: Ipv4Addr,
    /// Its option 82, without code and length.
    pub relay_agent_information: Octets,
    /// The name that it gave.
    pub host_name: Octets,
    /// The name that the configuration assigned. Events store it, but the history does not.
    pub assigned_name: AssignedName,
    /// The member that made the newest promise.
    pub member: MemberId,
    /// The IPv6 lease. `address` is then only its key.
    pub ipv6: Option<Box<Details6>>,
}

impl Holding {
    /// The holding of this binding until `end`, by the log's time.
    pub fn of(binding: &Binding, end: Timestamp, clock: &WallClock) -> Holding {
        Holding {
            address: binding.address,
            begin: binding.held_since.wall(clock),
            end: clock.wall_of(end),
            client: binding.client.clone(),
            hardware: binding.hardware,
            giaddr: binding.giaddr,
            relay_agent_information: binding.details.relay_agent_information().into(),
            host_name: binding.details.host_name().into(),
            assigned_name: binding.details.name_state().assigned().clone(),
            member: binding.promised_by,
            ipv6: binding.details.to_ipv6(),
        }
    }

    /// Like [`Binding::relay_sub_option`].
    pub fn relay_sub_option(&self, code: u8) -> Option<&[u8]> {
        match &self.ipv6 {
            Some(lease) => lease.path().sub_option(code),
            None => relay_sub_option(&self.relay_agent_information, code),
        }
    }
}
