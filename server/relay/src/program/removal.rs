//! Removes what a concentrator has left in the kernel.

use server_guard::{GuardError, HostRoutes, KernelTable, PrefixRoutes, SourceChange};
use std::collections::BTreeSet;

/// The name of the nftables table of the global VPN. The names of all others begin with it.
pub(crate) const TABLE: &str = "leasehold";
/// The same for IPv6.
pub(crate) const TABLE6: &str = "leasehold6";

/// Removes all tables, routes and neighbour entries of any earlier run.
///
/// # Errors
/// The kernel refuses it.
pub fn remove_all() -> Result<(), GuardError> {
    remove_tables_but(TABLE, &BTreeSet::new())?;
    remove_ipv6()?;
    remove_routes()
}

/// Removes the tables, routes and neighbour entries for IPv6.
pub(crate) fn remove_ipv6() -> Result<(), GuardError> {
    remove_tables_but(TABLE6, &BTreeSet::new())?;
    PrefixRoutes::open()?.load(&BTreeSet::new())
}

/// Removes our tables of one family, except those with these names.
pub(crate) fn remove_tables_but(global: &str, kept: &BTreeSet<String>) -> Result<(), GuardError> {
    let names = KernelTable::open(TABLE)?.names()?;
    let mut old =
        names.iter().filter(|name| name.split('_').next() == Some(global) && !kept.contains(*name));
    old.try_for_each(|name| KernelTable::open(name)?.remove())
}

/// Removes our routes and neighbour entries.
pub(crate) fn remove_routes() -> Result<(), GuardError> {
    let mut routes = HostRoutes::open()?;
    let changes: Vec<_> = routes.read()?.into_iter().map(SourceChange::Remove).collect();
    routes.change(&changes)
}
