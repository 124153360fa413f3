//! Address allocation: admission, the choice of an address, probes and offers.

pub(crate) mod admission;
pub(crate) mod adoption;
pub(crate) mod allocator;
pub(crate) mod doubts;
pub(crate) mod free_search;
pub(crate) mod infrastructure;
mod least_used;
pub(crate) mod left_address;
pub(crate) mod no_address;
pub(crate) mod offers;
mod pool_order;
pub(crate) mod probe;
pub(crate) mod quarantine;
