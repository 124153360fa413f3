//! The numbers of the VPNs in relay.toml.

use crate::settings::{AccessInterface, ConcentratorSettings, InterfaceIndex};
use server_wire::Vss;

/// The type of a VPN name in the value of sub-option 151 (RFC 6607 section 3.4).
pub(crate) const VPN_NAME: u8 = 0;

/// A VPN, by the position of its name in the settings. 0 is the global one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct VpnIndex(pub(crate) u16);

/// The VPNs that have an interface, and the global one.
#[derive(Debug)]
pub(crate) struct Vpns {
    /// The names of the VPNs after the global one.
    names: Vec<String>,
    by_interface: Vec<VpnIndex>,
}

impl Vpns {
    pub(crate) fn of(settings: &ConcentratorSettings) -> Vpns {
        let mut names: Vec<String> =
            settings.interfaces.iter().filter_map(|interface| interface.vpn.clone()).collect();
        names.sort_unstable();
        names.dedup();
        let number = |interface: &AccessInterface| {
            let position = interface.vpn.as_ref().and_then(|name| names.binary_search(name).ok());
            // There are at most as many VPNs as interfaces.
            VpnIndex(position.map_or(0, |position| position as u16 + 1))
        };
        let by_interface = settings.interfaces.iter().map(number).collect();
        Vpns { names, by_interface }
    }

    pub(crate) fn of_interface(&self, interface: InterfaceIndex) -> VpnIndex {
        self.by_interface[usize::from(interface.0)]
    }

    /// Returns the name of a VPN. `None` for the global one.
    pub(crate) fn name(&self, vpn: VpnIndex) -> Option<&str> {
        self.names.get(usize::from(vpn.0).checked_sub(1)?).map(String::as_str)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = VpnIndex> + use<> {
        (0..=self.names.len() as u16).map(VpnIndex)
    }

    /// Returns the VPN of a record with this VSS option. `None` if no interface belongs to it.
    pub(crate) fn of_option(&self, vss: Option<&[u8]>) -> Option<VpnIndex> {
        match vss.map(Vss::decode) {
            None | Some(Ok(Vss::Global)) => Some(VpnIndex::default()),
            Some(Ok(Vss::Name(name))) => {
                self.all().find(|vpn| self.name(*vpn).map(str::as_bytes) == Some(name))
            }
            Some(_) => None,
        }
    }
}
