//! Allocation for one IA: which lease it may have, which one it gets, and the limits of its line.

mod admission;
mod allocator;
mod infrastructure;
mod pools;
mod search;
mod transfer;
mod window;

pub use infrastructure::Infrastructure;
pub(crate) use pools::{Pool, pools_of};
pub(super) use pools::{place_of, pools_len};
pub(super) use search::{Choice, Search};
