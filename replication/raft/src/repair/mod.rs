//! The repair of a member whose log or ledger is damaged or was rolled back
//! (docs/develop/promises.md, F1 to F4 and R1).
//!
//! | damage | with other voters | as the only voter |
//! |---|---|---|
//! | log, in entries that the ledger has | a new log with all the rest | the same |
//! | log, anywhere else | the others send the entries again; lossy if a majority is damaged | a lossy recovery |
//! | ledger, and the log was never purged | the log is applied again | the same |
//! | ledger | the leader sends a snapshot | no start: only a backup helps |
//! | both were rolled back | with three or more voters, both are discarded (`rollback.rs`) | not noticed |
//!
//! `stores.rs` examines and replaces the files before the member starts, by the decisions of
//! `plan.rs`. `rebuild.rs` then keeps the member from voting with what it has forgotten.

pub(crate) mod guard;
pub(crate) mod inquiry;
pub(crate) mod plan;
mod rebuild;
pub(crate) mod rollback;
pub(crate) mod stores;
pub(crate) mod survey;
