//! Measures how a server with an empty disk joins a cluster with many bindings, while another
//! server serves clients.
//!
//! One server of a pair with a witness is killed and removed. Then the rate of the other one is
//! measured, and again while a new server catches up.

use std::fmt::Write;
use std::net::SocketAddrV4;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use ::tests::load::{LoadOptions, Summary, run};
use anyhow::{Context, Result, ensure};

use crate::bindings::{fill, large_network};
use crate::case::{Case, Lab};
use crate::measure::RELAY;
use crate::report::thousands;

/// The server that is replaced: its name, its id, and the id of the new one.
const LOST: [&str; 3] = ["server2", "2", "4"];
/// The longest load beside the new server.
const LOAD_LIMIT: Duration = Duration::from_secs(600);
/// The first client numbers of the measured loads.
const BEFORE: u32 = 1_000_000_000;
const DURING: u32 = 2_000_000_000;

/// The results of one round.
pub(crate) struct NewMember {
    /// The time from the start of the new server until all members are ready.
    caught_up: Duration,
    /// The load of new clients on the other server without the new one, and while the new one
    /// catches up.
    before: Summary,
    during: Summary,
}

/// Replaces a server once in each round.
pub(crate) fn measure(
    lab: &Lab,
    case: &Case,
    bindings: u32,
    duration: Duration,
    rounds: u32,
) -> Result<Vec<NewMember>> {
    (0..rounds).map(|_| replace_server(lab, case, bindings, duration)).collect()
}

/// Loads so many bindings, and replaces a server.
fn replace_server(lab: &Lab, case: &Case, bindings: u32, duration: Duration) -> Result<NewMember> {
    // The free addresses of the killed server cannot be promised for a while. So the pool must be
    // large enough for the other server.
    let network = large_network(lab, "")?;
    let running = lab.start_with(case, &[("NETWORK", &network)])?;
    fill(lab, case, &running, bindings, &[])?;
    let [name, old_id, new_id] = LOST;
    lab.drive(case, &["kill", name])?;
    lab.drive(case, &["admin", "server1", "cluster", "remove", old_id, "--yes"])?;
    let server: SocketAddrV4 = running.targets()?.first().context("no server")?.parse()?;
    let options = |first_client, duration| -> Result<LoadOptions> {
        let options = LoadOptions::new(vec![server], RELAY.parse()?);
        Ok(LoadOptions { first_client, duration, clients: u32::MAX, ..options })
    };
    let load =
        |options: LoadOptions, stop: &AtomicBool| lab.namespace("load").run(|| run(&options, stop));
    let before = load(options(BEFORE, duration)?, &AtomicBool::new(false))?;
    let (stop, options) = (AtomicBool::new(false), options(DURING, LOAD_LIMIT)?);
    let (caught_up, during) = std::thread::scope(|scope| {
        let load = scope.spawn(|| load(options, &stop));
        let start = Instant::now();
        let joined = lab
            .drive(case, &["replace", name, new_id])
            .and_then(|()| lab.drive(case, &["ready"]))
            .map(|()| start.elapsed());
        stop.store(true, Ordering::Relaxed);
        (joined, load.join().expect("the load does not panic"))
    });
    let caught_up = caught_up?;
    let held = lab.metric(case, name, "leasehold_addresses", &["state=\"active\""])?;
    ensure!(held >= f64::from(bindings), "the new server has only {held} bindings");
    Ok(NewMember { caught_up, before, during: during? })
}

pub(crate) fn table(out: &mut String, bindings: u32, rounds: &[NewMember]) {
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### An empty server joins a cluster with {} leases\n\n\
         | it serves after s | new clients per second at the other server, before | meanwhile | \
         ratio |\n|---:|---:|---:|---:|",
        thousands(bindings.into())
    );
    for NewMember { caught_up, before, during } in rounds {
        let _ = writeln!(
            out,
            "| {:.1} | {} | {} | {:.2} |",
            caught_up.as_secs_f64(),
            thousands(before.rate),
            thousands(during.rate),
            during.rate / before.rate,
        );
    }
    let _ = writeln!(out);
}
