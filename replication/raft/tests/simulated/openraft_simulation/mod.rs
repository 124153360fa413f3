//! The openraft simulation: the real Raft, journal and store under virtual time.
//!
//! The toy simulation (tests/simulation) checks the rules of docs/develop/promises.md with a toy
//! log. The real log has elections, sessions, leader leases, snapshots, queues and timeouts. The
//! rules must hold with all of these, and their timing matters.
//!
//! A seed draws a cluster (world.rs): a plain pair, a pair with a witness, or three servers. Its
//! machines (machine.rs) have slow and failing disks and wrong clocks, and lose power. One fault
//! follows the other (faults.rs). Meanwhile operators change the configuration (network.rs), drain
//! members, hand over the lead and make backups. Half of the runs have one recovery or two in a
//! row: a partner-down (partner_down.rs), a replacement, a damaged majority or a restore
//! (recoveries.rs), or a reinstallation, a rollback or a clone (lost_disks.rs).
//! Clients of both families (clients.rs) use any server that they reach.
//! Leases last 20 to 60 s, and the MCLT is 30 s. So leases expire, addresses are reused, and
//! authorities run out within a run.
//!
//! The oracle (oracle.rs) has the true time and every answer. It checks after every step that no
//! two clients have overlapping leases. The newest answer of all members must name the client of
//! the newest promise, and its line (answers.rs). At random moments a requestor sends leasequeries
//! to all running servers (queries.rs), and judges the replies (requestor.rs).
//! At the end all faults are repaired. Then all members must be in
//! quorum mode, with equal ledgers, empty journals and no conflict. Every promise that still runs
//! must be in the ledgers for its full time, and any server must renew it.
//!
//! Two things are easily missed:
//!
//! - *A seed gives another run after every change of the code that draws numbers or waits
//!   differently.* So `seeds.txt` keeps a failure only until then. A failure that must not come
//!   back gets its own test.
//! - *No process is paused (SIGSTOP).* The simulated runtime cannot stop the tasks of one member
//!   only. The tests with real processes do that. They also have DHCP packets, TCP and RocksDB.

mod answers;
mod clients;
mod faults;
mod lost_disks;
mod machine;
mod network;
mod oracle;
mod partner_down;
mod queries;
mod recoveries;
mod requestor;
mod requests;
mod salt;
mod service;
mod world;

use self::oracle::{Counts, Oracle};
use self::world::World;
use crate::support::runtime::SimRuntime;
use openraft::AsyncRuntime;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

/// Range of the number of faults in a run; 4 are added.
const FAULTS_LEN: u64 = 14;
/// Number of seeds, unless `SIMULATE_SEEDS` is set.
const SEEDS_LEN: u64 = 4;
/// Number of the newest lines of `seeds.txt` that `make test` replays. `make simulate` replays all.
const RECENT_SEEDS_LEN: usize = 2;
/// Lines of a failure's trace that are printed.
const TAIL_LEN: usize = 60;

async fn play(seed: u64, oracle: Oracle) {
    let mut world = World::found(seed, oracle.clone()).await;
    let faults = 4 + world.draws.below(FAULTS_LEN);
    let recoveries = [0, 0, 1, 2][world.draws.below(4) as usize];
    for fault in 0..faults {
        for _ in (0..recoveries).filter(|_| fault == faults / 2) {
            let has_three = world.machines.len() == 3;
            match world.draws.below(14) {
                _ if oracle.failure().is_some() => {}
                0 | 1 => world.restore().await,
                2 | 3 if has_three => world.replace().await,
                4 if has_three => world.damage_majority().await,
                8 | 9 => world.reinstall().await,
                10 | 11 => world.revert(1).await,
                12 if has_three => world.revert(2).await,
                13 if has_three => world.start_clone().await,
                other => world.assert_partner_down(other != 7).await,
            }
        }
        world.hurt().await;
        if fault % 3 == 0 {
            world.check_service(fault).await;
        }
        if oracle.failure().is_some() {
            break;
        }
    }
    if oracle.failure().is_none() {
        world.settle().await;
    }
    world.end().await;
}

/// Runs one seed. Returns the oracle, and the reason if the run failed.
fn run(seed: u64, counts: Counts) -> (Oracle, Option<String>) {
    let oracle = Oracle::counting_from(counts);
    let playing = oracle.clone();
    let played = catch_unwind(AssertUnwindSafe(|| {
        SimRuntime::with_seed(seed).block_on(play(seed, playing));
    }));
    let panicked = played.err().map(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        format!("it panicked: {}", text.unwrap_or("without a message"))
    });
    let failure = oracle.failure().or(panicked);
    (oracle, failure)
}

fn report(seed: u64, oracle: &Oracle, why: &str) -> String {
    let trace = oracle.trace();
    let tail = trace[trace.len().saturating_sub(TAIL_LEN)..].join("\n");
    format!(
        "seed {seed} fails: {why}\n{tail}\nreplay: SIMULATE_FIRST={seed} SIMULATE_SEEDS=1 SIMULATE_TRACE=1 cargo test \
         -p replication-raft --test simulated -- promises_hold_under --nocapture\nkeep: echo {seed} >> replication/raft/tests/simulated/openraft_simulation/seeds.txt"
    )
}

fn run_all(seeds: impl Iterator<Item = u64>) {
    let begun = Instant::now();
    let (mut len, mut counts, mut failures) = (0, Counts::default(), Vec::new());
    for seed in seeds {
        let (oracle, failure) = run(seed, counts);
        (len, counts) = (len + 1, oracle.counts());
        if std::env::var_os("SIMULATE_TRACE").is_some() {
            println!("{}", oracle.trace().join("\n"));
        }
        if let Some(why) = failure {
            println!("{}\n", report(seed, &oracle, &why));
            failures.push(seed);
        }
        if failures.len() as u64 >= number("SIMULATE_FAILURES", 1) {
            break;
        }
    }
    println!("{len} seeds in {:.1} s: {counts:?}", begun.elapsed().as_secs_f64());
    assert_eq!(failures, Vec::<u64>::new(), "these fail; each is explained above");
    assert!(counts.promises >= 20 * len, "hardly anybody was served: {counts:?}");
    let judged = counts.queries.ages.min(counts.queries.right);
    assert!(judged >= 5 * len, "the requestor judged hardly any answer: {counts:?}");
}

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

/// `SIMULATE_FIRST` sets the first seed, and `SIMULATE_SEEDS` their number.
#[test]
fn promises_hold_under_whatever_chance_brings() {
    let first = number("SIMULATE_FIRST", 1);
    run_all(first..first + number("SIMULATE_SEEDS", SEEDS_LEN));
}

#[test]
fn seeds_that_once_failed_hold() {
    let lines = include_str!("seeds.txt").lines().filter(|line| !line.starts_with('#'));
    let count = std::env::var_os("LEASEHOLD_LONG").map_or(RECENT_SEEDS_LEN, |_| usize::MAX);
    run_all(
        lines.rev().take(count).map(|line| line.parse().expect("a line of seeds.txt is a seed")),
    );
}

#[test]
fn a_seed_decides_everything() {
    let trace = || run(3, Counts::default()).0.trace();
    assert_eq!(trace(), trace());
}
