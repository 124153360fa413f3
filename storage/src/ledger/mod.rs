//! The second database: the image of the ledger, with its snapshots, backups and revisions.

pub(crate) mod backup;
pub(crate) mod committed_entry;
pub(crate) mod examination;
mod former_identifiers;
mod generations;
pub(crate) mod host_revisions;
pub(crate) mod image;
pub(crate) mod journaled;
pub(crate) mod key_search;
pub(crate) mod past;
pub(crate) mod revisions;
pub mod snapshot;
pub(crate) mod store;
