//! Measures the CPU time that open dashboards add at peak load. A browser would compete with the
//! servers for the cores, so its recorded requests are replayed instead, in half of the turns.

use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use ::tests::cluster::Cluster;
use ::tests::load::{self, LoadOptions};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use ureq::Agent;

use crate::measure::{admin_seconds, cluster_seconds};
use crate::report::thousands;

const DASHBOARDS: u32 = 5;
/// The same clients return in each turn, because new ones would multiply the size of the site.
const CLIENTS: u32 = 200_000;
const ROUNDS: u32 = 12;
/// How often each dashboard replays the whole recording.
const PASSES: u32 = 2;
/// The lifetime of the member's caches. Each turn with dashboards pays for refreshing them.
const TURN: Duration = Duration::from_secs(5);
/// The console's longest polling interval.
pub(crate) const RECORDING: Duration = TURN.saturating_mul(ROUNDS);

/// The requests of one dashboard.
#[derive(Deserialize)]
pub(crate) struct Recording {
    cookie: String,
    requests: Vec<Request>,
}

#[derive(Deserialize)]
struct Request {
    path: String,
    start_ms: f64,
}

impl Recording {
    /// Returns the delay and path of each request that a dashboard sends in a round. Dashboards
    /// start at different points of the recording, and wrap around at its end.
    fn schedule(&self, dashboard: u32, round: u32) -> Vec<(Duration, &str)> {
        let from = (TURN * round + (RECORDING - TURN) * dashboard / DASHBOARDS).as_secs_f64();
        let all = self.requests.iter().map(|request| {
            let delay = (request.start_ms / 1e3 - from).rem_euclid(RECORDING.as_secs_f64());
            (Duration::from_secs_f64(delay), request.path.as_str())
        });
        let mut due = Vec::from_iter(all.filter(|(delay, _)| *delay < TURN));
        due.sort_unstable();
        due
    }

    fn replay(&self, url: &str, dashboard: u32, round: u32) -> Result<()> {
        let config = Agent::config_builder().proxy(None).timeout_global(Some(TURN)).build();
        let (agent, start) = (Agent::new_with_config(config), Instant::now());
        for (delay, path) in self.schedule(dashboard, round) {
            thread::sleep(delay.saturating_sub(start.elapsed()));
            let request = agent.get(format!("{url}{path}")).header("cookie", &self.cookie);
            let response = request.header("prefer", "return=minimal").call();
            response.with_context(|| format!("GET {path}"))?.body_mut().read_to_vec()?;
        }
        Ok(())
    }
}

/// The CPU time per client in one turn, in microseconds.
#[derive(Clone, Copy, Default)]
struct Cost {
    total: f64,
    /// The part of the threads that serve the admin API. It varies much less than the total, which
    /// includes occasional storage work.
    admin: f64,
}

/// Runs one turn of the load.
fn turn(
    cluster: &Cluster,
    options: &LoadOptions,
    recording: &Recording,
    dashboards: u32,
    round: u32,
) -> Result<Cost> {
    let url = &cluster.members[0].admin_url();
    let (total, admin) = (cluster_seconds(cluster)?, admin_seconds(cluster)?);
    thread::scope(|scope| {
        let open = |dashboard| scope.spawn(move || recording.replay(url, dashboard, round));
        let replays = Vec::from_iter((0..dashboards).map(open));
        let summary = load::run(options, &AtomicBool::new(false))?;
        ensure!(summary.drop_percent < 1.0, "{} exchanges were dropped", summary.drops);
        for replay in replays {
            replay.join().ok().context("a replay panicked")??;
        }
        let per_client = |seconds: f64| seconds * 1e6 / summary.done as f64;
        Ok(Cost {
            total: per_client(cluster_seconds(cluster)? - total),
            admin: per_client(admin_seconds(cluster)? - admin),
        })
    })
}

/// Returns the table as Markdown.
pub(crate) fn measure(cluster: &Cluster, recording: &Recording) -> Result<String> {
    ensure!(!recording.requests.is_empty(), "the dashboard sent no requests");
    let options = |duration, count| LoadOptions {
        clients: CLIENTS,
        duration,
        count,
        ..LoadOptions::new(cluster.servers(), cluster.relay_address(1))
    };
    load::run(&options(RECORDING, Some(u64::from(CLIENTS))), &AtomicBool::new(false))?;
    let mut rounds = Vec::new();
    for round in 0..ROUNDS * PASSES {
        let mut costs = [Cost::default(); 2];
        for side in [round % 2, 1 - round % 2] {
            costs[side as usize] =
                turn(cluster, &options(TURN, None), recording, side * DASHBOARDS, round)?;
        }
        rounds.push(costs);
    }
    Ok(table(&rounds, recording.requests.len() as f64 * f64::from(DASHBOARDS * PASSES)))
}

/// Shows means, because a median would hide work that occurs in only a few turns.
fn table(rounds: &[[Cost; 2]], requests: f64) -> String {
    let count = rounds.len() as f64;
    let mean = |value: &dyn Fn(&[Cost; 2]) -> f64| rounds.iter().map(value).sum::<f64>() / count;
    let one_percent = mean(&|it| it[0].total) / 100.0;
    let row = |name: &str, part: fn(Cost) -> f64| {
        let (without, with) = (mean(&|it| part(it[0])), mean(&|it| part(it[1])));
        let variance = mean(&|it| (part(it[1]) - part(it[0]) - (with - without)).powi(2));
        let error = (variance / (count - 1.0)).sqrt() / one_percent;
        let added = (with - without) / one_percent;
        format!("| {name} | {without:.1} | {with:.1} | {added:.1} | {error:.1} |\n")
    };
    format!(
        "| {DASHBOARDS} dashboards, {} requests | µs per client without | with | \
         added, % of the total | standard error |\n|---|---:|---:|---:|---:|\n{}{}",
        thousands(requests),
        row("all threads", |cost| cost.total),
        row("admin API threads", |cost| cost.admin),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_dashboard_replays_each_request_once() {
        let requests = [("/a", 0.0), ("/b", 5_000.0), ("/c", 59_999.0)]
            .map(|(path, start_ms)| Request { path: path.to_owned(), start_ms });
        let recording = Recording { cookie: String::new(), requests: requests.into() };
        for dashboard in 0..DASHBOARDS {
            let sent = (0..ROUNDS).flat_map(|round| recording.schedule(dashboard, round));
            let mut paths = Vec::from_iter(sent.map(|(_, path)| path));
            paths.sort_unstable();
            assert_eq!(paths, ["/a", "/b", "/c"]);
        }
    }
}
