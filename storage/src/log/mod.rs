//! The first database: the Raft log, the vote and the journal.

pub(crate) mod examination;
mod flusher;
mod format;
pub(crate) mod journal;
pub(crate) mod salvage;
pub(crate) mod side_files;
pub(crate) mod state;
pub mod store;
