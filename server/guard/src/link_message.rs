//! Messages about interfaces (`rtnetlink(7)`).

use crate::netlink_message::{DUMP, NetlinkMessage, NetlinkWriter, attribute, field, text};
use crate::route_message::TABLE_MAIN;
use crate::rules::ETHERNET;
use crate::source::InterfaceName;

/// Types of messages (RTM_*).
const NEW_LINK: u16 = 16;
const GET_LINKS: u16 = 18;
const HEADER_LEN: usize = 16;

/// Attributes of an interface (IFLA_*).
const NAME: u16 = 3;
const PARENT: u16 = 5;
const INFORMATION: u16 = 18;
const PARENT_NAMESPACE: u16 = 37;
/// Attributes in [`INFORMATION`].
const KIND: u16 = 1;
const DATA: u16 = 2;
const PORT_KIND: u16 = 4;
const PORT_DATA: u16 = 5;
/// Attribute in the [`PORT_DATA`] of an interface in a VRF.
const VRF_TABLE: u16 = 1;
/// Attributes in the [`DATA`] of a VLAN.
const VLAN_ID: u16 = 1;
const VLAN_PROTOCOL: u16 = 5;

/// An interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) index: u32,
    pub(crate) name: InterfaceName,
    /// For a VLAN on an interface of this network namespace: the number of that, and the tag.
    pub(crate) vlan: Option<(u32, [u8; 4])>,
    /// The routing table of its VRF.
    pub(crate) table: Option<u32>,
    pub(crate) is_ethernet: bool,
}

impl Link {
    /// Returns the table for routes to its hosts.
    pub(crate) fn routing_table(&self) -> u32 {
        self.table.unwrap_or(TABLE_MAIN)
    }
}

/// Returns a request for all interfaces.
pub(crate) fn request() -> Vec<u8> {
    let mut writer = NetlinkWriter::default();
    writer.message((GET_LINKS, DUMP, 0), &[0; HEADER_LEN], |_| {});
    writer.finish()
}

/// Returns the interface in a part of the answer.
pub(crate) fn read(message: &NetlinkMessage) -> Option<Link> {
    let attributes = message.body.get(HEADER_LEN..).filter(|_| message.kind == NEW_LINK)?;
    Some(Link {
        index: u32::from_ne_bytes(field(message.body, 4)?),
        name: InterfaceName::from_kernel(attribute(attributes, NAME)?)?,
        vlan: read_vlan(attributes),
        table: read_table(attributes),
        is_ethernet: field(message.body, 2)? == ETHERNET,
    })
}

fn read_table(attributes: &[u8]) -> Option<u32> {
    let information = attribute(attributes, INFORMATION)?;
    attribute(information, PORT_KIND).filter(|kind| text(kind) == "vrf")?;
    field(attribute(attribute(information, PORT_DATA)?, VRF_TABLE)?, 0).map(u32::from_ne_bytes)
}

fn read_vlan(attributes: &[u8]) -> Option<(u32, [u8; 4])> {
    let information = attribute(attributes, INFORMATION)?;
    let is_vlan = text(attribute(information, KIND)?) == "vlan";
    if !is_vlan || attribute(attributes, PARENT_NAMESPACE).is_some() {
        return None;
    }
    let data = attribute(information, DATA)?;
    let [a, b] = field(attribute(data, VLAN_PROTOCOL)?, 0)?;
    let [c, d] = u16::from_ne_bytes(field(attribute(data, VLAN_ID)?, 0)?).to_be_bytes();
    Some((u32::from_ne_bytes(field(attribute(attributes, PARENT)?, 0)?), [a, b, c, d]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netlink_message::messages;

    fn link(kind: &str, is_parent_elsewhere: bool) -> Option<Link> {
        let mut header = [0; HEADER_LEN];
        header[4..8].copy_from_slice(&9_u32.to_ne_bytes());
        let mut writer = NetlinkWriter::default();
        writer.message((NEW_LINK, 0, 0), &header, |writer| {
            writer.text(NAME, "office");
            writer.octets(PARENT, &2_u32.to_ne_bytes());
            if is_parent_elsewhere {
                writer.number(PARENT_NAMESPACE, 0);
            }
            writer.nested(INFORMATION, |writer| {
                writer.text(KIND, kind);
                writer.text(PORT_KIND, "vrf");
                writer.nested(PORT_DATA, |writer| writer.octets(VRF_TABLE, &7_u32.to_ne_bytes()));
                writer.nested(DATA, |writer| {
                    writer.octets(VLAN_ID, &300_u16.to_ne_bytes());
                    writer.octets(VLAN_PROTOCOL, &[0x88, 0xa8]);
                });
            });
        });
        messages(&writer.finish()).find_map(|message| read(&message))
    }

    #[test]
    fn only_a_vlan_on_one_of_our_interfaces_has_a_tag() {
        let (index, table, name) = (9, Some(7), "office".parse().expect("a name"));
        let vlan = Some((2, [0x88, 0xa8, 0x01, 0x2c]));
        let untagged = Link { index, name, table, vlan: None, is_ethernet: false };
        assert_eq!(link("vlan", false), Some(Link { vlan, ..untagged }));
        assert_eq!(link("vlan", true), Some(untagged));
        assert_eq!(link("macvlan", false), Some(untagged));
    }
}
