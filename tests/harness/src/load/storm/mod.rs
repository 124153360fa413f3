//! A boot storm: all dual-stack subscribers of a region start at about the same time, and
//! retransmit until they are served. Their relay agents run bulk leasequeries meanwhile.

mod bulk;
mod client;
mod engine;
mod population;
mod program;
mod region;
mod timeline;
mod wheel;
mod wire;

use std::net::{SocketAddrV4, SocketAddrV6};
use std::time::Duration;

pub use bulk::{BulkQueries, query_in_bulk};
pub use engine::{Served, boot};
pub use program::Program;
pub use region::{Region, RelayAgent};
pub use timeline::Timeline;

/// The settings of a boot storm.
pub struct Storm {
    /// The subscribers and their relay agents.
    pub region: Region,
    /// The DHCPv4 clients, which the subscribers run in equal shares.
    pub programs: Vec<Program>,
    /// The DHCPv4 servers. Each gets every message.
    pub servers: Vec<SocketAddrV4>,
    /// The same for DHCPv6.
    pub servers6: Vec<SocketAddrV6>,
    /// All subscribers and bulk leasequeries start within this time.
    pub window: Duration,
    /// The storm ends after this time at the latest.
    pub limit: Duration,
}
