//! # ops-tables: files of hosts and leases, as people save them
//!
//! The command line, the API and the console read all such files here. A file has a JSON object on
//! each line, or is a table from a spreadsheet, from PowerShell or from our own export. Its content
//! decides, and not its name.
//!
//! A file is read twice. [`check`] finds all wrong lines before anything is imported. Then
//! [`records`] returns the rows one by one, so a file of any length needs little memory. An
//! ambiguous value is refused or reported, and is never guessed silently.
//!
//! [`TableWriter`] writes all CSV, so that no cell is a formula.

mod circuit_ids;
mod formula;
mod hosts;
mod leases;
mod leases6;
pub mod limits;
pub mod powershell;
mod problems;
mod records;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod times;
mod writer;

pub use circuit_ids::CircuitIdSpaces;
pub use hosts::{DUAL_STACK_HOST_COLUMNS_LEN, IPV4_HOST_COLUMNS_LEN};
pub use leases::SPREADSHEET_DATES;
pub use leases6::has_ipv6_leases;
pub use problems::{Problem, Problems};
pub use records::{Checked, Record, RowReader, check, read_all, records};
pub use table::{Row, Table};
pub use text::{decoded, text_of};
pub use times::{TimeError, Times};
pub use writer::TableWriter;
