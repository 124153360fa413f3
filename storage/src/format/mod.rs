//! The stored formats: the encoding of records, and the keys of the databases.

pub mod encoding;
pub(crate) mod schema;
