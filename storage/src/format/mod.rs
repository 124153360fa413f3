//! The stored formats: the encoding of records, and the keys of the databases.

pub mod encoding;
pub(crate) mod layout;
mod records;
pub(crate) mod schema;
mod stored;
mod tagged;
pub mod v5;
mod v6;

#[cfg(test)]
mod golden_tests;
