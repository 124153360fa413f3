//! An address that a client has chosen itself and reports (RFC 9686). It is no promise and has no
//! key: only the history and the events get it. A separate `Bind` holds an address of a pool.

use crate::{
    AssignedName, ClientKey, Details6, HardwareAddress, Holding, IaType, Identity6, LeaseKey,
    MemberId, Octets, Timestamp,
};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;

/// The key in the holding of a registration. No IPv6 lease has it.
const NO_KEY: LeaseKey = LeaseKey::FIRST;

/// The content of an ADDR-REG-INFORM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registration {
    /// The client's hardware address; empty if it is unknown.
    pub hardware: HardwareAddress,
    /// The address, its client and its lifetimes. The IAID is 0.
    pub details: Details6,
}

impl Registration {
    /// Its record for the history. `begin` is by the wall clock.
    pub(crate) fn into_holding(self, begin: Timestamp, member: MemberId) -> Holding {
        let Registration { hardware, details } = self;
        Holding {
            address: NO_KEY,
            begin,
            end: begin.plus_seconds(details.valid_seconds),
            client: ClientKey::ipv6(IaType::Address, Identity6::Duid(details.duid(), details.iaid)),
            hardware,
            giaddr: Ipv4Addr::UNSPECIFIED,
            relay_agent_information: Octets::default(),
            host_name: details.host_name().into(),
            assigned_name: AssignedName::Unknown,
            member,
            ipv6: Some(Box::new(details)),
        }
    }
}

impl Holding {
    /// True if the client has chosen the address itself.
    pub fn is_registration(&self) -> bool {
        self.ipv6.is_some() && self.address == NO_KEY
    }
}
