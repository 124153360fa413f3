//! Checks for tests and simulation: a reference ledger, contract tests and the invariants.

pub mod contract;
pub mod invariants;
pub(crate) mod reference_table;
