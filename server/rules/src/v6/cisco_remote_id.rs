//! Recognizes the Remote-ID that a Cisco router sends for a whole interface or VLAN.
//!
//! A Cisco switch that acts as a lightweight relay agent uses the same format for one subscriber
//! port, but sends no link-address (RFC 6221 section 6.1).

use std::net::Ipv6Addr;

/// The enterprise number 9, and the type 0x0200.
const START: [u8; 6] = [0, 0, 0, 9, 2, 0];

/// True if the Remote-ID names a link, so that the default limits for lines must not apply. `layers`
/// has the link-address and the Remote-ID option of each relay agent, the innermost first.
pub(crate) fn names_link<'a>(
    mut layers: impl Iterator<Item = (Ipv6Addr, Option<&'a [u8]>)>,
) -> bool {
    layers.find_map(|(link, option)| Some((link, option?))).is_some_and(|(link, option)| {
        has_format(option) && !link.is_unspecified() && !link.is_unicast_link_local()
    })
}

/// The port, the VLAN, the length of the relay agent's DUID, and that DUID follow the start.
fn has_format(option: &[u8]) -> bool {
    matches!(option.strip_prefix(&START), Some([_, _, _, _, high, low, duid @ ..])
        if usize::from(u16::from_be_bytes([*high, *low])) == duid.len())
}
