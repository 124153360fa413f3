//! The client keys of DHCPv6. Each names one identity association (IA) of a client.

use super::identity::ClientKey;
use super::short_octets::ShortOctets;
use crate::{HardwareAddress, Prefix6};
use std::net::Ipv6Addr;

/// The first octet of the key. The IA type, the kind of identity and the identity follow.
const IPV6: u8 = 2;

const BY_DUID: u8 = 0;
const BY_HARDWARE: u8 = 1;
const BY_REMOTE_ID: u8 = 2;
const BY_SUBSCRIBER_ID: u8 = 3;
const BY_INTERFACE_ID: u8 = 4;

/// The type of an IA. The numbers are the option codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum IaType {
    /// IA_NA.
    Address = 3,
    /// IA_PD.
    Prefix = 25,
}

impl IaType {
    /// The type of the IA that holds such a lease.
    pub fn of(prefix: Prefix6) -> IaType {
        if prefix.is_address() { IaType::Address } else { IaType::Prefix }
    }
}

/// The value by which a DHCPv6 client is recognised, as `identify_by` chooses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Identity6<'a> {
    /// The DUID and the IAID.
    Duid(&'a [u8], u32),
    /// The hardware address.
    Hardware(&'a HardwareAddress),
    /// The Remote-ID (RFC 4649).
    RemoteId(&'a [u8]),
    /// The Subscriber-ID (RFC 4580).
    SubscriberId(&'a [u8]),
    /// The link-address and the Interface-Id, which is unique only within one relay agent.
    InterfaceId(Ipv6Addr, &'a [u8]),
}

impl ClientKey {
    /// The key of one IA of a DHCPv6 client.
    pub fn ipv6(ia_type: IaType, identity: Identity6<'_>) -> ClientKey {
        let key = |kind, fixed: &[u8], rest| {
            let head = ShortOctets::joined(&[IPV6, ia_type as u8, kind], fixed);
            ClientKey(ShortOctets::joined(&head, rest))
        };
        match identity {
            Identity6::Duid(duid, iaid) => key(BY_DUID, &iaid.to_be_bytes(), duid),
            Identity6::Hardware(it) => key(BY_HARDWARE, &[it.htype()], it.octets()),
            Identity6::RemoteId(id) => key(BY_REMOTE_ID, &[], id),
            Identity6::SubscriberId(id) => key(BY_SUBSCRIBER_ID, &[], id),
            Identity6::InterfaceId(link, id) => key(BY_INTERFACE_ID, &link.octets(), id),
        }
    }

    /// True for the key of a DHCPv6 client.
    pub fn is_ipv6(&self) -> bool {
        self.octets().first() == Some(&IPV6)
    }

    /// The type of the IA. None for IPv4.
    pub fn ia_type(&self) -> Option<IaType> {
        let is_own = |ia_type: &IaType| self.octets().starts_with(&[IPV6, *ia_type as u8]);
        [IaType::Address, IaType::Prefix].into_iter().find(is_own)
    }

    /// True if the key names a line, whichever device is connected to it.
    pub fn names_line(&self) -> bool {
        matches!(self.identity_kind(), Some(BY_REMOTE_ID | BY_SUBSCRIBER_ID | BY_INTERFACE_ID))
    }

    /// True if the key names an interface of one particular relay agent.
    pub fn names_relay_interface(&self) -> bool {
        self.identity_kind() == Some(BY_INTERFACE_ID)
    }

    /// Returns the link-address and the Interface-Id of a key that consists of them.
    pub fn relay_interface(&self) -> Option<(Ipv6Addr, &[u8])> {
        let rest = self.octets().get(3..).filter(|_| self.names_relay_interface())?;
        let (link, id) = rest.split_first_chunk::<16>()?;
        Some((Ipv6Addr::from(*link), id))
    }

    /// The variant of [`Identity6`] that the key was made from. None for IPv4.
    pub(crate) fn identity_kind(&self) -> Option<u8> {
        self.octets().get(2).copied().filter(|_| self.is_ipv6())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_keys_keep_their_octets() {
        let by_duid = ClientKey::ipv6(IaType::Prefix, Identity6::Duid(&[0, 3, 9], 7));
        assert_eq!(by_duid.octets(), [2, 25, 0, 0, 0, 0, 7, 0, 3, 9]);
        assert_eq!((by_duid.ia_type(), by_duid.names_line()), (Some(IaType::Prefix), false));
        let by_line = ClientKey::ipv6(IaType::Address, Identity6::RemoteId(&[9]));
        assert_eq!(by_line.octets(), [2, 3, 2, 9]);
        assert!(by_line.names_line() && by_line.identifier().is_none());
        assert!(!ClientKey::from_identifier(&[3, 2, 9]).names_line());
    }
}
