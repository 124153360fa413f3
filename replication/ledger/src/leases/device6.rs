//! The client of an IPv6 lease. There are millions, so the layout is chosen for size.
//!
//! All that is particular to a client is in one allocation, which its address and its prefix share.
//! The rest is its [`Attachment`], which it can share with the other clients of its link.

use crate::types::relay_path::PathHead;
use crate::types::short_octets::InlineOctets;
use crate::{NameState, Octets, PathView, RelayPath, VpnNumber};
use std::fmt;
use std::net::Ipv6Addr;
use triomphe::{Arc, ThinArc};

/// A DHCPv6 client, and where it is connected. Clones share their memory.
// The octets are the `Lengths`, the DUID, the tail of the path and the host name.
#[derive(Clone, PartialEq, Eq)]
pub struct Device6(ThinArc<Attachment, u8>);

/// The lengths of the DUID and of the path's tail. As fields, they would be padded to 8 bytes.
type Lengths = [[u8; 2]; 2];

/// The values that are equal for all clients of one relay agent on one link, unless the
/// configuration assigns them names. Clones share their memory.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Attachment(Arc<AttachmentValues>);

#[derive(Clone, PartialEq, Eq, Hash)]
struct AttachmentValues {
    vpn: VpnNumber,
    link: Ipv6Addr,
    path_head: Option<PathHead>,
    name_state: NameState,
}

impl Attachment {
    /// True if a clone exists.
    pub fn is_shared(&self) -> bool {
        !self.0.is_unique()
    }
}

impl Device6 {
    /// A client whose link is unknown. `host_name` is empty if it has sent none.
    ///
    /// # Panics
    /// If the DUID or the path is longer than a DHCPv6 option can be.
    pub fn new(vpn: VpnNumber, duid: &[u8], host_name: &[u8], path: RelayPath) -> Device6 {
        let PathView { head, tail } = path.view();
        let common = AttachmentValues {
            vpn,
            link: Ipv6Addr::UNSPECIFIED,
            path_head: head.copied(),
            name_state: NameState::default(),
        };
        let lengths: Lengths = [duid, tail].map(|part| {
            u16::try_from(part.len()).expect("it fits into a DHCPv6 option").to_ne_bytes()
        });
        let parts = [lengths.as_flattened(), duid, tail, host_name];
        let octets = InlineOctets::<{ RelayPath::USUAL_LEN_MAX }>::concat(parts);
        Device6(ThinArc::from_header_and_slice(Attachment(Arc::new(common)), &octets))
    }

    /// The same client on this link.
    pub fn on_link(mut self, link: Ipv6Addr) -> Device6 {
        self.set_link(link);
        self
    }

    /// Changes the link. Like all changes, this does not affect clones.
    pub fn set_link(&mut self, link: Ipv6Addr) {
        self.change_attachment(|it| Arc::make_mut(&mut it.0).link = link);
    }

    /// Changes the VPN.
    pub fn set_vpn(&mut self, vpn: VpnNumber) {
        self.change_attachment(|it| Arc::make_mut(&mut it.0).vpn = vpn);
    }

    /// Changes the path.
    pub fn set_path(&mut self, path: RelayPath) {
        let name_state = self.name_state().clone();
        *self = Device6::new(self.vpn(), self.duid(), self.host_name(), path).on_link(self.link());
        self.set_name_state(name_state);
    }

    /// Changes [`crate::Details::name_state`].
    pub fn set_name_state(&mut self, state: NameState) {
        if state != *self.name_state() {
            self.change_attachment(|own| Arc::make_mut(&mut own.0).name_state = state);
        }
    }

    pub(super) fn name_state(&self) -> &NameState {
        &self.attachment().0.name_state
    }

    /// Replaces the attachment by an equal one, to share its memory.
    pub fn share_attachment(&mut self, equal: &Attachment) {
        debug_assert!(self.attachment() == equal);
        self.change_attachment(|it| *it = equal.clone());
    }

    fn change_attachment(&mut self, change: impl FnOnce(&mut Attachment)) {
        if !self.0.with_arc(Arc::is_unique) {
            self.0 = ThinArc::from_header_and_slice(self.attachment().clone(), &self.0.slice);
        }
        self.0.with_arc_mut(|own| {
            let own = Arc::get_mut(own).expect("a shared client was copied above");
            change(own.header_mut());
        });
    }

    /// Returns the DUID, the tail of the path and the host name.
    #[inline]
    fn parts(&self) -> (&[u8], &[u8], &[u8]) {
        let (lengths, rest) = self.0.slice.split_at(size_of::<Lengths>());
        let len = |part: usize| usize::from(u16::from_ne_bytes(lengths.as_chunks().0[part]));
        let (duid, rest) = rest.split_at(len(0));
        let (tail, host_name) = rest.split_at(len(1));
        (duid, tail, host_name)
    }

    /// The values that other clients of the link have too.
    pub fn attachment(&self) -> &Attachment {
        &self.0.header.header
    }

    pub(super) fn vpn(&self) -> VpnNumber {
        self.attachment().0.vpn
    }

    pub(super) fn link(&self) -> Ipv6Addr {
        self.attachment().0.link
    }

    pub(super) fn duid(&self) -> &[u8] {
        self.parts().0
    }

    pub(super) fn host_name(&self) -> &[u8] {
        self.parts().2
    }

    pub(super) fn path(&self) -> PathView<'_> {
        let (_, tail, _) = self.parts();
        PathView { head: self.attachment().0.path_head.as_ref(), tail }
    }

    /// This client, with the path and the name of `older` if it lacks them.
    pub(super) fn or(self, older: &Device6) -> Device6 {
        let path = if self.path().is_empty() { older.path() } else { self.path() };
        let name = if self.host_name().is_empty() { older.host_name() } else { self.host_name() };
        if path.is_empty() == self.path().is_empty() && name.len() == self.host_name().len() {
            return self;
        }
        Device6::new(self.vpn(), self.duid(), name, path.to_path()).on_link(self.link())
    }
}

impl fmt::Debug for Device6 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Device6")
            .field("vpn", &self.vpn())
            .field("link", &self.link())
            .field("path", &self.path().to_path())
            .field("duid", &Octets::from(self.duid()))
            .field("host_name", &Octets::from(self.host_name()))
            .field("name_state", self.name_state())
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relayed_client_takes_80_bytes() {
        // The header, an Interface-Id, a Remote-ID and a link-layer address.
        let relay_message = [0; 34 + 8 + 14 + 12];
        let path = RelayPath::new("[2001:db8::1]:547".parse().unwrap(), &relay_message).unwrap();
        let device = Device6::new(VpnNumber::GLOBAL, &[7; 10], &[], path);
        let reference_count = size_of::<usize>();
        assert!(reference_count + size_of_val(&*device.0) <= 80);
    }

    #[test]
    fn values_of_any_length_survive_and_changes_leave_clones_alone() {
        let octets: Vec<u8> = (0..=u8::MAX).collect();
        for path in (0..octets.len()).filter_map(|len| RelayPath::from_octets(&octets[..len])) {
            let first = Device6::new(VpnNumber(1), b"duid", b"name", path.clone());
            let mut second = first.clone().on_link(Ipv6Addr::LOCALHOST);
            second.set_vpn(VpnNumber(2));
            assert_eq!((first.vpn(), first.link()), (VpnNumber(1), Ipv6Addr::UNSPECIFIED));
            assert_eq!((second.vpn(), second.link()), (VpnNumber(2), Ipv6Addr::LOCALHOST));
            assert_eq!([second.duid(), second.host_name()], [b"duid", b"name"]);
            assert_eq!(second.path().to_path(), path);
            assert_eq!(second.path().sender().is_none(), path.is_empty());
        }
    }
}
