//! # ops-replay: compares Leasehold with a packet capture of another DHCP server
//!
//! A [`Capture`] yields DHCP datagrams, and `exchanges` pairs each request with its reply. `v4` and
//! `v6` pass the request to the production code of `server-rules`, which runs on the `ledger` of a
//! cluster with one member, and compare both replies. `findings` groups the differences for the
//! [`Report`]. The only I/O is reading the capture, and the only clock is its timestamps.
//!
//! The captured clients act on the old server's replies, not on ours. So after each comparison the
//! ledger is corrected to hold the leases that the old server granted. Otherwise one harmless
//! difference, such as another free address, would cause a fault in every later message.
//!
//! A difference that the capture cannot explain is [`Severity::Unknown`], never harmless.

mod capture;
mod cause;
mod coverage;
mod dependence;
mod dns_name;
mod excess;
mod exchanges;
mod findings;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod inputs;
mod lease_times;
mod ledger;
mod limits;
mod links;
mod placement;
mod replay;
mod report;
mod server;
mod silences;
mod skipped;
#[cfg(test)]
mod tests;
mod transaction;
mod v4;
mod v6;

pub use capture::{Capture, CaptureError};
pub use cause::Severity;
pub use inputs::InputError;
pub use ledger::Database;
pub use replay::{Attachment, Replay};
pub use report::{
    Example, Family, Group, LeaseCounts, OldServer, Report, SkippedPackets, Totals, Verdict,
};
