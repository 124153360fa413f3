//! # ops-status: judges the state of the service
//!
//! The daemon gathers [`Evidence`], and [`assess`] turns it into the problems and the answer to
//! `can-stop`. The commands, routes, metrics and console are views of that result.
//!
//! [`capacity`] counts addresses, and [`trend`] forecasts their exhaustion. Each member reports its
//! [`findings`], which come from its [`recent_clients`], its sockets and its [`readings`].
//! [`conditions`] classifies them. [`relays`] says which servers each relay agent reaches.
//!
//! This crate has no clock and does no I/O.

pub mod capacity;
pub mod cidr;
pub mod conditions;
mod evidence;
pub mod findings;
pub mod lease_counts;
pub mod links;
pub mod radius;
pub mod readings;
pub mod recent_clients;
pub mod relays;
pub mod report;
#[cfg(test)]
mod samples;
mod stop;
pub mod trend;
mod verdict;

pub use evidence::{Evidence, LedgerFacts, WAS_REMOVED};

use ops_api::redundancy::Redundancy;
use ops_api::verdict::{ProblemKind, Verdict};

/// The conclusions from one set of evidence.
#[derive(Clone, Debug)]
pub struct Assessment {
    /// Whether all clients are served, and the problems.
    pub verdict: Verdict,
    /// Whether each member can be stopped.
    pub redundancy: Redundancy,
    /// The kind of each problem, except the conditions of other members. Those members export them
    /// as their own metrics.
    pub exported: Vec<ProblemKind>,
}

/// Judges the service.
pub fn assess(evidence: &Evidence) -> Assessment {
    let redundancy = stop::judge(evidence);
    let (mut verdict, exported) = verdict::judge(evidence);
    verdict.redundant = Some(redundancy.redundant);
    verdict.redundancy = Some(redundancy.headline.clone());
    Assessment { verdict, redundancy, exported }
}
