//! Subnets, pools, classes and global options as objects that can be read and changed one by one.
//!
//! network.toml stays the only source. An [`Edit`] makes a new text of it, in which all comments
//! and all other values stay where they are. That text is then checked like any other.

mod changes;
mod entries;
mod family;
mod json;
mod label_limit;
mod merge;
mod objects;
mod pool_comments;
mod prefix_pools;
mod subnet_changes;
#[cfg(test)]
mod tests;
mod text;

pub use changes::{Edit, EditError, Edited};
pub use entries::{ClassEntry, Keys, PoolEntry, SubnetEntry};
pub use family::Family;
pub use json::of_toml;
pub use objects::{NetworkObjects, SubnetName};
pub use prefix_pools::PrefixPoolEntry;
