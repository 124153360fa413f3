//! The settings of a guard, and its counters.

use crate::source::InterfaceName;
use std::net::Ipv4Addr;

/// An access interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardedInterface {
    /// Its name. The interface need not exist.
    pub name: InterfaceName,
    /// True if relay agents are behind it, so that DHCP messages from it may have a giaddr.
    pub may_set_giaddr: bool,
    /// True if all sources are permitted. They are counted and reported as if they were refused.
    pub learns: bool,
}

/// A VLAN that has an interface of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vlan {
    /// The interface on which its frames arrive with their tag.
    pub parent: InterfaceName,
    /// The tag as it is in a frame, with the priority 0.
    pub tag: [u8; 4],
}

/// The settings of a guard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ruleset {
    /// The access interfaces.
    pub interfaces: Vec<GuardedInterface>,
    /// The VLANs whose frames pass their parent. Their own interfaces decide about them.
    pub vlans: Vec<Vlan>,
    /// The networks of the subscribers, with the lengths of their prefixes. Other sources are
    /// refused without a report.
    pub attached: Vec<(Ipv4Addr, u8)>,
    /// The addresses of the relay agent. DHCP messages to them are dropped, because its packet
    /// sockets have received them.
    pub relay: Vec<Ipv4Addr>,
    /// The addresses that this machine has in the attached networks.
    pub own: Vec<Ipv4Addr>,
    /// The addresses of the DHCP servers. DHCP messages to them are permitted from every source,
    /// but not with the address of a neighbour.
    pub dhcp_to: Vec<Ipv4Addr>,
    /// The group of [`crate::RefusedSources`].
    pub log_group: u16,
    /// The most permitted sources.
    pub bound_max: u32,
}

/// The numbers of packets that were refused, or would have been if their interface did not learn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GuardCounters {
    /// Packets from the address of a subscriber that another host sent.
    pub spoofed: u64,
    /// From an address outside of the attached networks.
    pub foreign: u64,
    /// Packets from an address without a client.
    pub unknown: u64,
    /// DHCP messages with the address of a neighbour or with a giaddr, and replies of DHCP servers
    /// that subscribers run.
    pub forged_dhcp: u64,
    /// Frames of other protocols, and those with a tag that is not permitted.
    pub other_frames: u64,
}
