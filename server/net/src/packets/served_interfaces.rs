//! Decides which interfaces an entry of `interfaces` in member.toml serves.
//!
//! An entry is a name, or a pattern such as `ppp*` for point-to-point links that come and go.

use crate::packets::family::Family;
use server_link::{Interface, PacketSocket};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

/// States whether the clients of an interface are served, or why not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkState {
    /// The interface was not checked yet.
    Unknown,
    /// The clients are served.
    Serving,
    /// There is no interface of this name.
    Absent,
    /// The interface is not up.
    Down,
    /// The interface has no carrier. Its socket stays open.
    NoCarrier,
    /// The interface is neither Ethernet nor a point-to-point link that this family serves.
    NotEthernet,
    /// A pattern is used for something other than DHCPv6 on point-to-point links.
    UnsupportedPattern,
    /// The interface has no address of this family, so the subnet is unknown.
    NoAddress,
    /// The system refused to open a packet socket.
    Refused(io::ErrorKind),
}

impl LinkState {
    fn from_interface<F: Family>(found: Option<&Interface>) -> LinkState {
        let is_supported =
            |it: &Interface| it.is_ethernet || it.is_point_to_point && F::SERVES_POINT_TO_POINT;
        match found {
            None => LinkState::Absent,
            Some(interface) if !is_supported(interface) => LinkState::NotEthernet,
            Some(interface) if !interface.is_up => LinkState::Down,
            Some(interface) if F::addresses_of(interface).is_empty() => LinkState::NoAddress,
            Some(interface) if interface.lacks_carrier => LinkState::NoCarrier,
            Some(_) => LinkState::Serving,
        }
    }

    /// Returns the value of `reason` in events.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            LinkState::Unknown => "unknown",
            LinkState::Serving => "serving",
            LinkState::Absent => "absent",
            LinkState::Down => "down",
            LinkState::NoCarrier => "no_carrier",
            LinkState::NotEthernet => "not_ethernet",
            LinkState::UnsupportedPattern => "unsupported_pattern",
            LinkState::NoAddress => "no_address",
            LinkState::Refused(_) => "refused",
        }
    }
}

/// The interfaces of one entry whose clients are served.
#[derive(Debug)]
pub(crate) struct ServedInterfaces<F: Family> {
    /// Their addresses by interface index. No list is empty.
    pub(crate) addresses: BTreeMap<u32, Arc<[F::LinkAddress]>>,
    pub(crate) are_point_to_point: bool,
}

impl<F: Family> Default for ServedInterfaces<F> {
    fn default() -> Self {
        ServedInterfaces { addresses: BTreeMap::new(), are_point_to_point: false }
    }
}

impl<F: Family> ServedInterfaces<F> {
    fn add(&mut self, interface: &Interface) {
        self.addresses.insert(interface.index, F::addresses_of(interface).into());
        self.are_point_to_point = interface.is_point_to_point;
    }

    /// Returns the index and the addresses of the interface on which this peer's message arrived.
    pub(crate) fn towards(&self, peer: F::Address) -> Option<(u32, &[F::LinkAddress])> {
        let (index, own) = match F::scope_of(peer) {
            Some(index) => self.addresses.get_key_value(&index)?,
            None => self.addresses.first_key_value()?,
        };
        Some((*index, own))
    }
}

/// The decision about one entry.
pub(crate) struct Selection<'a, F: Family> {
    /// The interface index for its packet socket, if it needs one.
    pub(crate) socket: Option<u32>,
    pub(crate) served: ServedInterfaces<F>,
    /// The subject of `state`: the entry, or an unserved interface that matches its pattern.
    pub(crate) name: &'a str,
    pub(crate) state: LinkState,
}

impl<'a, F: Family> Selection<'a, F> {
    /// Decides about one of the `entries`, given `all` interfaces of the machine.
    pub(crate) fn of(
        entry: &'a str,
        entries: &[&str],
        all: &'a BTreeMap<String, Interface>,
    ) -> Self {
        let served = ServedInterfaces::default();
        let mut selection =
            Selection { socket: None, served, name: entry, state: LinkState::Serving };
        if !is_pattern(entry) {
            selection.add_named(all.get(entry));
        } else if F::SERVES_POINT_TO_POINT {
            selection.socket = Some(PacketSocket::ALL_BUT_ETHERNET);
            let matches = all.iter().filter(|(name, _)| entry_for(name, entries) == Some(entry));
            matches.for_each(|(name, interface)| selection.add_match(name, interface));
        } else {
            selection.state = LinkState::UnsupportedPattern;
        }
        selection
    }

    fn add_named(&mut self, found: Option<&Interface>) {
        self.state = LinkState::from_interface::<F>(found);
        if let (Some(interface), LinkState::Serving | LinkState::NoCarrier) = (found, self.state) {
            self.socket = Some(interface.index);
            self.served.add(interface);
        }
    }

    fn add_match(&mut self, name: &'a str, interface: &Interface) {
        let fault = match LinkState::from_interface::<F>(Some(interface)) {
            _ if !interface.is_point_to_point => LinkState::UnsupportedPattern,
            LinkState::Serving | LinkState::NoCarrier => return self.served.add(interface),
            LinkState::NoAddress if interface.link_local().is_some() => LinkState::NoAddress,
            // The session is starting or ending, or has not negotiated IPv6.
            _ => return,
        };
        if self.state == LinkState::Serving {
            (self.name, self.state) = (name, fault);
        }
    }
}

pub(crate) fn is_pattern(entry: &str) -> bool {
    entry.ends_with('*')
}

/// Returns the only entry that serves an interface: its name, or else the first matching pattern.
fn entry_for<'e>(name: &str, entries: &[&'e str]) -> Option<&'e str> {
    let matches = |entry: &&str| entry.strip_suffix('*').is_some_and(|it| name.starts_with(it));
    let entries = || entries.iter().copied();
    entries().find(|entry| *entry == name).or_else(|| entries().find(matches))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v4::Dhcp4;
    use crate::v6::Dhcp6;
    use server_link::{LinkAddress, LinkAddress6};
    use std::net::Ipv4Addr;

    #[test]
    fn an_interface_is_served_if_it_is_up_and_has_an_address() {
        let check = |change: fn(&mut Interface), expected| {
            let address = LinkAddress { address: Ipv4Addr::LOCALHOST, mask: Ipv4Addr::UNSPECIFIED };
            let mut interface = Interface {
                index: 7,
                is_up: true,
                is_ethernet: true,
                addresses: vec![address],
                ..Interface::default()
            };
            change(&mut interface);
            assert_eq!(LinkState::from_interface::<Dhcp4>(Some(&interface)), expected);
        };
        check(|_| {}, LinkState::Serving);
        check(|interface| interface.is_up = false, LinkState::Down);
        check(|interface| interface.lacks_carrier = true, LinkState::NoCarrier);
        check(|interface| interface.is_ethernet = false, LinkState::NotEthernet);
        check(|interface| interface.addresses.clear(), LinkState::NoAddress);
        assert_eq!(LinkState::from_interface::<Dhcp4>(None), LinkState::Absent);
    }

    /// Returns the served indexes and the state of the first entry, after a change to ppp2.
    fn select<F: Family>(entries: &[&str], change: fn(&mut Interface)) -> String {
        let address =
            |text: &str| LinkAddress6 { address: text.parse().expect(text), prefix_len: 64 };
        let session = |index| Interface {
            index,
            is_up: true,
            is_point_to_point: true,
            addresses6: vec![address("fe80::1"), address("2001:db8::1")],
            ..Interface::default()
        };
        let mut all = [("ppp1", 1), ("ppp2", 2), ("tun0", 3)]
            .map(|(name, index)| (name.to_owned(), session(index)));
        change(&mut all[1].1);
        let all = BTreeMap::from(all);
        let Selection { served, name, state, .. } = Selection::<F>::of(entries[0], entries, &all);
        format!("{:?} {name} {}", served.addresses.keys(), state.as_str())
    }

    #[test]
    fn each_point_to_point_interface_is_served_by_one_entry() {
        let check =
            |entries: &[&str], expected| assert_eq!(select::<Dhcp6>(entries, |_| {}), expected);
        check(&["ppp2"], "[2] ppp2 serving");
        check(&["ppp*", "*"], "[1, 2] ppp* serving");
        check(&["ppp*", "ppp2"], "[1] ppp* serving");
        check(&["l2tp*"], "[] l2tp* serving");
        assert_eq!(entry_for("ppp1", &["*", "ppp*"]), Some("*"));
    }

    #[test]
    fn a_pattern_reports_only_interfaces_that_need_the_operator() {
        let check = |change: fn(&mut Interface), expected| {
            assert_eq!(select::<Dhcp6>(&["ppp*"], change), expected)
        };
        check(|it| it.is_up = false, "[1] ppp* serving");
        check(|it| it.addresses6.clear(), "[1] ppp* serving");
        check(|it| it.addresses6.truncate(1), "[1] ppp2 no_address");
        check(|it| it.is_point_to_point = false, "[1] ppp2 unsupported_pattern");
    }

    #[test]
    fn dhcpv4_needs_named_ethernet_interfaces() {
        assert_eq!(select::<Dhcp4>(&["ppp1"], |_| {}), "[] ppp1 not_ethernet");
        assert_eq!(select::<Dhcp4>(&["ppp*"], |_| {}), "[] ppp* unsupported_pattern");
    }
}
