//! Removes what a concentrator has left in the kernel.

use crate::program::kernel::Forwarding;
use crate::v4::concentrator::V4;
use crate::v6::concentrator::V6;
use server_guard::{GuardError, GuardTable, KernelTable};
use std::collections::BTreeSet;

/// Removes all tables, routes and neighbour entries of any earlier run.
///
/// # Errors
/// The kernel refuses it.
pub fn remove_all() -> Result<(), GuardError> {
    remove::<V4>()?;
    remove::<V6>()
}

/// Removes the tables, routes and neighbour entries of one family.
pub(crate) fn remove<F: Forwarding>() -> Result<(), GuardError> {
    remove_tables_but(F::TABLE, &BTreeSet::new()).and(F::remove_routes())
}

/// Removes our tables of one family, except those with these names.
pub(crate) fn remove_tables_but(global: &str, kept: &BTreeSet<String>) -> Result<(), GuardError> {
    let names = KernelTable::open(global)?.names()?;
    let mut old =
        names.iter().filter(|name| name.split('_').next() == Some(global) && !kept.contains(*name));
    old.try_for_each(|name| KernelTable::open(name)?.remove())
}

pub(crate) fn report_removal(result: Result<(), GuardError>) {
    if let Err(error) = result {
        tracing::warn!(event = "old_guard_stays", %error);
    }
}
