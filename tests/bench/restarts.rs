//! Counts the clients that notice rolling restarts without `drain`. The members run on loopback.

use anyhow::{Result, ensure};
use tests::rolling_restart::restart_under_load;

use crate::case::{Case, WITNESS};
use crate::report::thousands;

const ROUNDS: u32 = 20;
/// At most one of this many exchanges may need a retransmission.
const EXCHANGES_PER_RETRANSMISSION: u32 = 10_000;

pub(crate) const HEAD: &str = "### Rolling restarts\n\n\
    | server | rolling restarts | exchanges | unserved | retransmissions |\n|---|---:|---:|---:|---:|\n";

/// Returns a row of the table.
pub(crate) fn measure(case: &Case) -> Result<String> {
    let counts = restart_under_load(case.name == WITNESS, ROUNDS)?;
    let allowed = counts.served / EXCHANGES_PER_RETRANSMISSION;
    ensure!(counts.unserved == 0 && counts.retransmissions <= allowed, "{counts:?}");
    let (name, served) = (case.name, thousands(counts.served.into()));
    Ok(format!(
        "| {name} | {ROUNDS} | {served} | {} | {} |\n",
        counts.unserved, counts.retransmissions
    ))
}
