//! `leasehold subnet`, `pool`, `prefix-pool`, `class` and `option`: the objects of network.toml.

mod change;
pub(super) mod class;
pub(super) mod option;
pub(super) mod pool;
pub(super) mod prefix_pool;
pub(super) mod subnet;
pub(super) mod values;
