//! The allocation policy that both families share: offers, limits, quarantine and the search for free
//! leases. Code that reads a message is in `v4/allocation/` and `v6/allocation/`.

pub(crate) mod conflict;
pub(crate) mod contested;
pub(crate) mod doubts;
pub(crate) mod free_search;
mod least_used;
pub(crate) mod no_address;
pub(crate) mod offers;
mod pool_order;
pub(crate) mod quarantine;
pub(crate) mod quota;
pub(crate) mod starved;
pub(crate) mod transfer;
mod uncommitted;

#[cfg(test)]
mod tests;
