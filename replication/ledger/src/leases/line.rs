//! Lines: where clients are connected, as their relay agents report it in option 82.
//!
//! The limits for one line count its addresses. These counts are kept, so that they cost the same
//! however many old records the line has.

use crate::{Binding, BindingState, Details};
use std::net::{Ipv4Addr, Ipv6Addr};

/// Sub-option Agent Circuit ID (RFC 3046 §3.1).
const CIRCUIT_ID: u8 = 1;
/// Sub-option Agent Remote ID (RFC 3046 §3.2).
const REMOTE_ID: u8 = 2;

/// Clients that a relay agent describes by the same sub-options of option 82. The same values in
/// another VPN mean other clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Line<'a> {
    /// One circuit of the relay agent that this Agent Remote ID names.
    CircuitOfRemote(&'a [u8], &'a [u8]),
    /// One circuit of the relay agent at this giaddr, which sends no Agent Remote ID. An Agent
    /// Circuit ID is unique only within one relay agent (RFC 3046 §3.1).
    Circuit(Ipv4Addr, &'a [u8]),
    /// All clients with this Agent Remote ID.
    Remote(&'a [u8]),
    /// All clients of the relay agent at this giaddr for which it sends neither sub-option. The
    /// giaddr of clients without a relay agent is 0.0.0.0.
    Unnamed(Ipv4Addr),
    /// One Interface-Id on the IPv6 link with this address, without a Remote-ID.
    Circuit6(Ipv6Addr, &'a [u8]),
    /// All clients on the IPv6 link with this address that have neither option.
    Unnamed6(Ipv6Addr),
}

impl<'a> Line<'a> {
    /// The smallest line that these values describe.
    pub fn new(giaddr: Ipv4Addr, remote: Option<&'a [u8]>, circuit: Option<&'a [u8]>) -> Line<'a> {
        match (remote, circuit) {
            (Some(remote), Some(circuit)) => Line::CircuitOfRemote(remote, circuit),
            (None, Some(circuit)) => Line::Circuit(giaddr, circuit),
            (Some(remote), None) => Line::Remote(remote),
            (None, None) => Line::Unnamed(giaddr),
        }
    }

    /// The same for DHCPv6.
    pub fn new6(link: Ipv6Addr, remote: Option<&'a [u8]>, circuit: Option<&'a [u8]>) -> Line<'a> {
        match Line::new(Ipv4Addr::UNSPECIFIED, remote, circuit) {
            Line::Circuit(_, circuit) => Line::Circuit6(link, circuit),
            Line::Unnamed(_) => Line::Unnamed6(link),
            of_remote => of_remote,
        }
    }
}

/// How many addresses the clients of one line have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LineCounts {
    /// Addresses that are promised to them.
    pub active: u32,
    /// Addresses in quarantine because they declined them.
    pub declined: u32,
}

/// The smallest line of a client with these stored details.
pub(crate) fn line_of(giaddr: Ipv4Addr, details: &Details) -> Line<'_> {
    if let Some(lease) = details.v6() {
        return lease.path().line(lease.link());
    }
    Line::new(giaddr, details.relay_sub_option(REMOTE_ID), details.relay_sub_option(CIRCUIT_ID))
}

impl Binding {
    /// The smallest line of the client, by its stored option 82.
    pub fn line(&self) -> Line<'_> {
        line_of(self.giaddr, &self.details)
    }

    /// The lines that the binding counts for: its smallest one, and all clients with its Agent
    /// Remote ID. There are none if it is neither a promise nor a quarantine.
    pub fn counted_lines(&self) -> impl Iterator<Item = Line<'_>> {
        let line = self.is_held().then(|| self.line());
        let remote = match line {
            Some(Line::CircuitOfRemote(remote, _)) => Some(Line::Remote(remote)),
            _ => None,
        };
        line.into_iter().chain(remote)
    }

    /// True if the address is promised to the client, or in quarantine because the client declined
    /// it.
    pub fn is_held(&self) -> bool {
        matches!(self.state, BindingState::Active | BindingState::Declined)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binding_counts_for_its_circuit_and_for_its_remote_id() {
        let mut binding = crate::view::contract::sample();
        binding.giaddr = Ipv4Addr::new(10, 0, 0, 1);
        let mut check = |information: &[u8], expected: &[Line<'_>]| {
            binding.details = Details::relayed(information.into());
            binding.state = BindingState::Active;
            assert!(binding.counted_lines().eq(expected.iter().copied()), "{information:?}");
            binding.state = BindingState::Free;
            assert_eq!(binding.counted_lines().count(), 0);
        };
        let relay = Ipv4Addr::new(10, 0, 0, 1);
        check(&[1, 1, 7, 2, 1, 8], &[Line::CircuitOfRemote(&[8], &[7]), Line::Remote(&[8])]);
        check(&[1, 1, 7], &[Line::Circuit(relay, &[7])]);
        check(&[2, 1, 8], &[Line::Remote(&[8])]);
        check(&[], &[Line::Unnamed(relay)]);
    }
}
