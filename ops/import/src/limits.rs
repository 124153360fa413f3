//! The limits of the importer.

/// The most octets of all files of a configuration together.
pub const CONFIG_LEN_MAX: usize = 256 << 20;
/// The most files that a configuration may include. A repeated file counts each time.
pub const INCLUDES_MAX: usize = 10_000;
/// The most levels at which files may include one another.
pub const INCLUDE_DEPTH_MAX: usize = 16;
/// The most levels of nested blocks, lists and expressions.
pub const DEPTH_MAX: usize = 64;

/// The most hardware addresses in the expression of a class. If there are more, they become hosts.
pub const CLASS_ADDRESSES_MAX: usize = 1000;
