//! The details of an IPv6 lease. There are millions, so their layout is chosen for size.

use crate::types::short_octets::ShortOctets;
use crate::{Device6, PathView, Prefix6, RelayPath, VpnNumber};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::net::Ipv6Addr;

/// One IPv6 address or delegated prefix of one IA. Its size sets that of all records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Details6 {
    /// The delegated prefix, or the address as a /128.
    pub prefix: Prefix6,
    /// The IAID.
    pub iaid: u32,
    /// The valid lifetime that the client was told last.
    pub valid_seconds: u32,
    /// The preferred lifetime that the client was told last.
    pub preferred_seconds: u32,
    /// True if the client accepts Reconfigure messages.
    pub accepts_reconfigure: bool,
    /// The client. Its address and its prefix usually share this.
    pub device: Device6,
}

impl Details6 {
    /// A lease without lifetimes, link, path or name.
    pub fn new(vpn: VpnNumber, prefix: Prefix6, duid: &[u8], iaid: u32) -> Details6 {
        Details6::of(Device6::new(vpn, duid, &[], RelayPath::default()), prefix, iaid)
    }

    /// A lease of this client, without lifetimes.
    pub fn of(device: Device6, prefix: Prefix6, iaid: u32) -> Details6 {
        let (valid_seconds, preferred_seconds, accepts_reconfigure) = Default::default();
        Details6 { prefix, iaid, valid_seconds, preferred_seconds, accepts_reconfigure, device }
    }

    /// The VPN. The key of a lease has the number of a space in its place.
    pub fn vpn(&self) -> VpnNumber {
        self.device.vpn()
    }

    /// The first address of the client's subnet; `::` if it is unknown.
    pub fn link(&self) -> Ipv6Addr {
        self.device.link()
    }

    /// The way of the client's newest message.
    pub fn path(&self) -> PathView<'_> {
        self.device.path()
    }

    /// The client's DUID.
    #[inline]
    pub fn duid(&self) -> &[u8] {
        self.device.duid()
    }

    /// The name of option 39 as text; empty if the client sent none.
    pub fn host_name(&self) -> &[u8] {
        self.device.host_name()
    }

    /// Takes the details of a newer message with the same DUID. A path or name that it lacks stays.
    pub(super) fn update(&mut self, newer: Details6) {
        let mut name_state = self.device.name_state().clone();
        name_state.update(newer.device.name_state());
        let mut device = newer.device.or(&self.device);
        device.set_name_state(name_state);
        let older = std::mem::replace(self, Details6 { device, ..newer }).device;
        // The older one may be shared with another lease.
        if self.device == older {
            self.device = older;
        }
    }
}

/// The stored form.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Details6")]
struct Stored {
    vpn: VpnNumber,
    prefix: Prefix6,
    link: Ipv6Addr,
    duid: ShortOctets,
    iaid: u32,
    valid_seconds: u32,
    preferred_seconds: u32,
    path: RelayPath,
    host_name: ShortOctets,
    accepts_reconfigure: bool,
}

impl Serialize for Details6 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = Stored {
            vpn: self.vpn(),
            prefix: self.prefix,
            link: self.link(),
            duid: ShortOctets::joined(self.duid(), &[]),
            iaid: self.iaid,
            valid_seconds: self.valid_seconds,
            preferred_seconds: self.preferred_seconds,
            path: self.path().to_path(),
            host_name: ShortOctets::joined(self.host_name(), &[]),
            accepts_reconfigure: self.accepts_reconfigure,
        };
        stored.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Details6 {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Details6, D::Error> {
        let it = Stored::deserialize(deserializer)?;
        if it.duid.len().max(it.path.len()) > usize::from(u16::MAX) {
            return Err(D::Error::custom("a DUID or relay path is longer than a DHCPv6 option"));
        }
        let device = Device6::new(it.vpn, &it.duid, &it.host_name, it.path).on_link(it.link);
        Ok(Details6 {
            valid_seconds: it.valid_seconds,
            preferred_seconds: it.preferred_seconds,
            accepts_reconfigure: it.accepts_reconfigure,
            ..Details6::of(device, it.prefix, it.iaid)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_keeps_what_the_message_lacks_and_changes_no_other_lease() {
        let (vpn, prefix) = (VpnNumber::GLOBAL, "2001:db8::/56".parse().unwrap());
        let path = RelayPath::new("[2001:db8::1]:547".parse().unwrap(), &[]).unwrap();
        let other = Details6::of(Device6::new(vpn, &[7; 20], b"router", path), prefix, 1);
        let mut lease = other.clone();
        lease.update(Details6::new(vpn, prefix, &[7; 20], 1));
        assert!(std::ptr::eq(lease.duid(), other.duid()));
        let renamed = Device6::new(vpn, &[7; 20], b"box", RelayPath::default());
        lease.update(Details6::of(renamed, prefix, 1));
        assert_eq!((lease.duid(), lease.path()), (&[7; 20][..], other.path()));
        assert_eq!([lease.host_name(), other.host_name()], [&b"box"[..], b"router"]);
    }
}
