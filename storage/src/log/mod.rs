//! The first database: the Raft log, the vote and the journal.

mod flusher;
mod format;
pub(crate) mod journal;
pub(crate) mod state;
pub mod store;
