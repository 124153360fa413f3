//! # server-guard: a packet filter for the source addresses of subscribers
//!
//! Lets the kernel drop packets whose source address does not belong to their sender. Otherwise a
//! subscriber that uses a neighbour's address would get the neighbour's packets. The access
//! concentrator knows the client of each address, but it cannot check every packet itself.
//!
//! A [`PacketSource`] is an address, its interface, and the hardware address of its client. The
//! caller decides which sources are permitted, and [`KernelTable`] gives them to the kernel. The
//! rules are in `rules.nft`. [`RefusedSources`] receives some of the sources that the kernel
//! refused, and the destinations that no source has. [`TableChanges`] reports when the table must be loaded again. [`HostRoutes`] adds
//! neighbour entries and routes for single subscribers.
//!
//! IPv6 has a table of its own, [`GuardTable6`], whose rules are in `rules6.nft`. [`PrefixRoutes`]
//! adds the routes of delegated prefixes.
//!
//! One transaction changes everything that belongs together, so a reload interrupts no subscriber.
//! The table stays when the process ends.
//!
//! Consider before a change:
//! - Subscribers choose the octets of the packets that are reported. The kernel limits the number
//!   of reports.
//! - Other programs may remove the table. Then all packets are permitted.
//! - While any program receives the kernel's notices about nftables (`nft monitor`), a transaction
//!   needs 8 KiB of kernel memory for each element. This applies even if the program is in another
//!   namespace.
//! - The program `nft` is not needed, and must not become a dependency.
//! - The rules work only on Ethernet interfaces. Frames with a tag are refused,
//!   except those of [`Ruleset::vlans`].

mod downstream;
mod error;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod guard_table;
mod host_routes;
mod instruction;
mod kernel_table;
mod link_message;
mod links_by_name;
mod netlink_message;
mod netlink_socket;
mod passing;
mod refused_packet;
mod refused_sources;
mod route_message;
mod rules;
mod ruleset;
mod source;
mod table_changes;
mod transaction;
mod v6;
mod vlans;

pub use error::GuardError;
pub use guard_table::GuardTable;
pub use host_routes::HostRoutes;
pub use kernel_table::KernelTable;
pub use refused_sources::{PacketReport, RefusedSources};
pub use ruleset::{GuardCounters, GuardedInterface, Ruleset, Vlan};
pub use source::{InterfaceName, InvalidInterfaceName, PacketSource, SourceChange};
pub use table_changes::{TableChange, TableChanges};
pub use v6::{COUNTERS6, GuardTable6, Ipv6Prefix, PrefixRoutes, RouteEntry, Ruleset6};
pub use vlans::vlans;
