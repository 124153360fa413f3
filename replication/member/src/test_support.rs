//! Helpers for unit tests.

use replication_ledger::{
    Bind, ClientKey, Command, Details, HardwareAddress, LeaseKey, RequestedNames,
};
use std::net::Ipv4Addr;

/// An address of the global VPN.
pub(crate) fn ip(text: &str) -> LeaseKey {
    LeaseKey::global(text.parse().expect("an address"))
}

/// A command that promises this address for a minute.
pub(crate) fn bind(address: LeaseKey) -> Command {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    Command::Bind(Box::new(Bind {
        address,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        lease_seconds: 60,
        reservation: None,
        giaddr: Ipv4Addr::UNSPECIFIED,
        details: Details::default(),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    }))
}
