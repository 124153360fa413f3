//! Recognizes a device that has changed its client identifier, DUID or IAID [AV-Q13].

use super::line::line_of;
use crate::{
    Bind, Binding, Details, HardwareAddress, JournalRecord, Line, Location, Settings, VpnAddress,
    VpnNumber,
};
use std::net::Ipv4Addr;

/// Sub-option Subscriber-ID (RFC 3993 §3).
const SUBSCRIBER_ID: u8 = 6;

/// One MAC address on one line. A client can forge the address, but its relay agent names the line.
#[derive(Clone, Copy, Debug)]
pub struct Device<'a> {
    hardware: &'a HardwareAddress,
    line: Line<'a>,
    subscriber_id: Option<&'a [u8]>,
}

/// What is known about a client that may take over another client's lease.
#[derive(Clone, Copy, Debug)]
pub struct Successor<'a> {
    /// Its device, if it has a MAC address and a line [AV-Q13].
    pub device: Option<Device<'a>>,
    /// Its location, if it is a DHCPv4 client [AV-Q16].
    pub location: Option<Location<'a>>,
}

impl<'a> Successor<'a> {
    fn of(hardware: &'a HardwareAddress, giaddr: Ipv4Addr, details: &'a Details) -> Self {
        let location = Location { giaddr, information: details.relay_agent_information() };
        let location = details.v6().is_none().then_some(location);
        Successor { device: Device::of(hardware, giaddr, details), location }
    }
}

impl<'a> From<Device<'a>> for Successor<'a> {
    fn from(device: Device<'a>) -> Self {
        Successor { device: Some(device), location: None }
    }
}

impl<'a> Device<'a> {
    /// Returns `None` without a MAC address, or without any identifier of the line.
    pub fn new(
        hardware: &'a HardwareAddress,
        line: Line<'a>,
        subscriber_id: Option<&'a [u8]>,
    ) -> Option<Device<'a>> {
        let has_mac = hardware.octets().iter().any(|octet| *octet != 0);
        let has_line = match line {
            Line::CircuitOfRemote(remote, circuit) => !(remote.is_empty() && circuit.is_empty()),
            Line::Remote(id) | Line::Circuit(_, id) | Line::Circuit6(_, id) => !id.is_empty(),
            Line::Unnamed(_) | Line::Unnamed6(_) => false,
        };
        let is_located = has_line || subscriber_id.is_some_and(|id| !id.is_empty());
        (has_mac && is_located).then_some(Device { hardware, line, subscriber_id })
    }

    fn of(hardware: &'a HardwareAddress, giaddr: Ipv4Addr, details: &'a Details) -> Option<Self> {
        // [AV-Q15] Several devices may have a MAC address from any other source.
        if details.v6().is_some_and(|lease| !lease.path().has_client_mac(hardware)) {
            return None;
        }
        Device::new(hardware, line_of(giaddr, details), details.relay_sub_option(SUBSCRIBER_ID))
    }

    /// True if this device got the binding, under any identity.
    pub fn holds(self, binding: &Binding, settings: &Settings) -> bool {
        binding.device().is_some_and(|holder| {
            holder.hardware == self.hardware
                && holder.subscriber_id == self.subscriber_id
                && is_same_line([holder.line, self.line], binding.vpn(), settings)
        })
    }
}

/// True if the lines differ at most in their relay agents, and these have addresses in one subnet.
/// Relay agents that only share a pool may each have another subscriber on the same port.
pub(super) fn is_same_line(lines: [Line<'_>; 2], vpn: VpnNumber, settings: &Settings) -> bool {
    let are_redundant = |ip, other| {
        settings.subnet_of(VpnAddress { vpn, ip }).is_some_and(|it| it.prefix.contains(other))
    };
    let are_redundant6 =
        |one, other| settings.ipv6.subnet_of(vpn, one).is_some_and(|it| it.prefix.contains(other));
    match lines {
        [one, other] if one == other => true,
        [Line::Circuit(one, a), Line::Circuit(other, b)] => a == b && are_redundant(one, other),
        [Line::Circuit6(one, a), Line::Circuit6(other, b)] => a == b && are_redundant6(one, other),
        [Line::Unnamed(one), Line::Unnamed(other)] => are_redundant(one, other),
        [Line::Unnamed6(one), Line::Unnamed6(other)] => are_redundant6(one, other),
        _ => false,
    }
}

impl Binding {
    /// The device that has the address, or had it last.
    pub fn device(&self) -> Option<Device<'_>> {
        Device::of(&self.hardware, self.giaddr, &self.details)
    }
}

impl Bind {
    pub(crate) fn successor(&self) -> Successor<'_> {
        Successor::of(&self.hardware, self.giaddr, &self.details)
    }
}

impl JournalRecord {
    pub(crate) fn successor(&self) -> Successor<'_> {
        Successor::of(&self.hardware, self.giaddr, &self.details)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_empty_identifiers_name_no_device() {
        let is_device = |mac: &[u8], information: &[u8]| {
            let details = Details::relayed(information.into());
            Device::of(&HardwareAddress::new(1, mac), Ipv4Addr::LOCALHOST, &details).is_some()
        };
        for code in [1, 2, SUBSCRIBER_ID] {
            assert!(is_device(&[2; 6], &[code, 1, 7]) && !is_device(&[2; 6], &[code, 0]));
            assert!(!is_device(&[], &[code, 1, 7]) && !is_device(&[0; 6], &[code, 1, 7]));
        }
        assert!(!is_device(&[2; 6], &[]) && !is_device(&[2; 6], &[1, 0, 2, 0]));
    }
}
