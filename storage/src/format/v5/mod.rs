//! Reads format 5, which the commit 9961a72 wrote. Only `leasehold cluster restore` uses it.
//!
//! The input is a backup, or the data directories of stopped members. A directory has an image of
//! the ledger, the log entries after it, and a journal. The migration takes the most up-to-date
//! log, as a Raft election would, applies all of it, and merges every journal. The result is a
//! ledger in today's types, which a restore continues in a new epoch.
//!
//! | module | job |
//! | --- | --- |
//! | `bytes` | the stored types, frozen, and their conversion |
//! | `replay` | the rules by which format 5 applied its log, frozen |
//! | `choice` | which directories belong together, and whose log counts |
//! | `closing` | the steps after the log: journals, free addresses and time |
//! | `directory` | reads one data directory, and never writes to it |
//! | `migration` | the steps in their order |

mod bytes;
mod choice;
mod closing;
mod directory;
mod error;
#[cfg(any(test, fuzzing))]
pub(crate) mod fuzz;
mod migration;
mod replay;
#[cfg(test)]
mod tests;

pub use directory::is_data_directory;
pub use error::MigrationError;
pub use migration::{Migration, MigrationSource, is_backup};
