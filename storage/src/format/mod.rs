//! The stored formats: the encoding of records, and the keys of the databases.

pub mod encoding;
pub(crate) mod layout;
mod records;
pub(crate) mod rocksdb_log;
pub(crate) mod schema;
pub(crate) mod side_files;
mod stored;
mod tagged;
pub mod v5;
mod v6;

#[cfg(test)]
mod golden_tests;
