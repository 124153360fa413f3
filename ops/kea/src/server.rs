//! What the commands need to know about the member.

use crate::Caches;
use ops_config::KeaVersion;
use ops_config::edit::Family;
use replication_ledger::{LedgerView, Prefix6, Timestamp, VpnNumber};
use std::net::IpAddr;

/// The member that answers. Its methods may block.
pub trait Server: Clone + Send + 'static {
    /// Its ledger.
    type View<'a>: LedgerView;

    /// Reads the ledger. No log entry is applied meanwhile, so `read` must be short.
    fn read<R>(&self, read: impl for<'a> FnOnce(&Self::View<'a>) -> R) -> R;

    /// The caches, which all clones share.
    fn caches(&self) -> &Caches;

    /// The release of Kea that the replies follow.
    fn version(&self) -> KeaVersion;

    /// The family for a request to Kea 3.2 that names none.
    fn default_service(&self) -> Family;

    /// The time of day.
    fn now(&self) -> Timestamp;

    /// The state of the process.
    fn status(&self) -> Status;

    /// The reason why the member does not serve this family, if there is one.
    fn outage(&self, family: Family) -> Option<String>;

    /// The numbers of leases of this family.
    fn lease_counts(&self, family: Family) -> Vec<LeaseCount>;

    /// The member's metrics in the text format of Prometheus.
    fn metrics(&self) -> String;
}

/// The state of the process.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// The process ID.
    pub pid: u32,
    /// The time since the start, in seconds.
    pub uptime_seconds: u64,
    /// The address of the Kea API.
    pub listen: std::net::SocketAddr,
}

/// The size of a group of leases.
#[derive(Clone, Debug)]
pub struct LeaseCount {
    /// Their VPN.
    pub vpn: VpnNumber,
    /// An address in their clients' subnet, if that is known.
    pub link: Option<IpAddr>,
    /// True for delegated prefixes.
    pub is_prefix: bool,
    /// Their prefix pool.
    pub prefix_pool: Option<Prefix6>,
    /// The number of active leases.
    pub active: u64,
    /// The number of declined addresses.
    pub declined: u64,
    /// Those of the leases that are in address pools.
    pub address_pools: Vec<PoolCount>,
}

/// The number of leases in an address pool.
#[derive(Clone, Copy, Debug)]
pub struct PoolCount {
    /// The first address of the pool.
    pub first: IpAddr,
    /// The number of active leases.
    pub active: u64,
    /// The number of declined addresses.
    pub declined: u64,
}
