//! The toy simulation: real members, a toy log, and every fault that we know of.
//!
//! Some rules of docs/develop/promises.md matter only after ten or more events on several members,
//! clocks and disks. No list of test cases reaches them. So a run has one thread, one seed and
//! simulated time, and draws its events. Its members (members.rs) are production code: `Member`,
//! both gates and `apply`. driver.rs runs them as the driver of `replication-raft` does. Everything
//! else is a toy:
//!
//! - a log with terms, joint memberships, purges and snapshots (raft.rs, images.rs);
//! - disks that hang, refuse writes, lose unsynced data or are set back (disk.rs);
//! - links that lose, delay and reorder messages; wrong clocks, suspended and paused machines, and
//!   operators (faults.rs);
//! - clients that renew, move, release and return, in three VPNs with the same addresses
//!   (clients.rs), also beyond their rate (beyond_rate.rs);
//! - operators who change hosts and import leases (imports.rs);
//! - in some runs, IPv6 prefixes whose length changes, and addresses that share keys (ipv6/);
//! - in some runs, copies of messages, and clients that move and restart in loops (churn.rs);
//! - in some runs, boots without contact, empty reinstalls and one-way firewalls (outages.rs);
//! - in some runs, addresses that belong to ports, and devices that change ports (ports.rs);
//! - requestors that ask and follow all servers by leasequery (leasequery/).
//!
//! The oracle (oracle.rs) has the true time and every reply. Each step is followed by a check of
//! the invariants of section 6, for the addresses that it changed. At the end of a run all faults
//! are repaired. Then the members must return, merge their journals, have equal ledgers, and serve.
//! Every promise that still runs must be in the ledger or be a recorded conflict.
//!
//! The seed draws most of a run. Sequences that it would draw too rarely are scripted as stories
//! (stories.rs, and the other files with this ending). `make mutations` breaks each rule, and checks
//! that this simulation or another test fails.
//!
//! A seed gives another run after every change that draws more or fewer random numbers. So
//! `seeds.txt` keeps a failure only until then. A failure that must not come back gets a story or a
//! unit test.
//!
//! In some runs the clients send DHCP messages, which `server-rules` answers (packets.rs). In the
//! others they go to the gates directly, some with a random address: safety must not depend on the
//! allocator.
//!
//! Every failure prints its seed and the command that replays it step by step:
//!
//! ```text
//! SIMULATE_SEED=n [SIMULATE_STORY=name] \
//!   cargo test -p tests-simulation -- replay --nocapture
//! ```

mod beyond_rate;
mod change_stories;
mod churn;
mod clients;
mod devices;
mod disk;
mod draws;
mod driver;
mod failure_stories;
mod faults;
mod history;
mod images;
mod imports;
mod ipv6;
mod leased;
mod leasequery;
mod long_stories;
mod members;
mod oracle;
mod outages;
mod packets;
mod ports;
mod radius;
mod raft;
mod service;
mod stories;
mod wait_stories;
mod workload;
mod world;

use ipv6::stories::Story6;
use ports::{Declaration, PortStory};
use std::sync::Mutex;
use std::time::Instant;
use stories::Story;
use world::{Counts, World};

/// Steps of one seed. A step is one event: a message arrives, a disk syncs, a member reads its
/// clock, or a client sends a request.
const STEPS_PER_SEED: u64 = 10_000;
/// In runs with hosts, steps between two changes of hosts.
const STEPS_PER_HOST_CHANGE: u64 = 100;
/// In the same runs, steps between two looks of an operator at an import.
const STEPS_PER_IMPORT_STEP: u64 = 10;
/// In the same runs, one in so many requests is beyond a rate limit.
const BEYOND_RATE_ONE_IN: usize = 3;
/// In runs with churn, the average number of steps between two moves, loops or repeated steps.
const STEPS_PER_STIR: usize = 100;
/// In runs with outages, the average number of random steps between two of them.
const STEPS_PER_OUTAGE: usize = 60;
/// In runs with ports, the average number of steps between two exchanges of devices.
const STEPS_PER_SWAP: usize = 50;
/// The average number of steps between two Access-Accepts.
const STEPS_PER_ACCEPT: usize = 25;
/// How often a story is played in one run.
const STORY_PLAYS: usize = 2;
/// Steps after each story.
const STEPS_AFTER_STORY: usize = 120;
/// Number of lines of a failure's trace that are printed.
const TAIL_LEN: usize = 50;

/// One run: random steps, or one story.
#[derive(Clone, Copy, Debug)]
struct Run {
    seed: u64,
    story: Option<Story>,
    /// True if operators change hosts and import leases, and clients exceed their rate.
    has_hosts: bool,
    /// True if the clients send DHCP messages.
    has_packets: bool,
    /// True if the cluster serves both families.
    has_ipv6: bool,
    /// True if messages are copied, and clients move and restart.
    has_churn: bool,
    /// True if servers boot without contact, are reinstalled, or are cut off in one direction.
    has_outages: bool,
    /// True if IPv4 addresses belong to ports. It needs [`Run::has_packets`].
    has_ports: bool,
    /// True if RADIUS assigns and moves addresses. It needs [`Run::has_packets`].
    has_radius: bool,
}

impl Run {
    /// `SIMULATE_HOSTS=1` sets [`Run::has_hosts`], and `SIMULATE_PACKETS=1` [`Run::has_packets`].
    /// `SIMULATE_IPV6=1` sets [`Run::has_ipv6`], and `SIMULATE_CHURN=1` [`Run::has_churn`].
    /// `SIMULATE_OUTAGES=1` sets [`Run::has_outages`], and `SIMULATE_PORTS=1` [`Run::has_ports`].
    /// `SIMULATE_RADIUS=1` sets [`Run::has_radius`].
    fn new(seed: u64, story: Option<Story>) -> Run {
        let is_set = |name| number(name, 0) == 1;
        Run {
            seed,
            story,
            has_hosts: is_set("SIMULATE_HOSTS"),
            has_packets: is_set("SIMULATE_PACKETS")
                || matches!(
                    story,
                    Some(
                        Story::Ipv6(
                            Story6::RenewOfUnseenLease
                                | Story6::ReleaseArrivesTwice
                                | Story6::ReleaseArrivesAfterMerge
                        ) | Story::Device(_)
                            | Story::Query(_)
                            | Story::Port(_)
                    )
                ),
            has_ipv6: is_set("SIMULATE_IPV6")
                || matches!(story, Some(Story::Ipv6(_) | Story::Device(_) | Story::Query(_))),
            has_churn: is_set("SIMULATE_CHURN"),
            has_outages: is_set("SIMULATE_OUTAGES"),
            has_ports: is_set("SIMULATE_PORTS") || matches!(story, Some(Story::Port(_))),
            has_radius: is_set("SIMULATE_RADIUS"),
        }
    }

    /// Plays the run, and returns the world at its end.
    fn play(self, tracing: bool) -> World {
        let mut world = World::new(self.seed, tracing);
        world.packets = self.has_packets.then(Default::default);
        world.churn = self.has_churn.then(Default::default);
        if self.has_ipv6 {
            world.begin_ipv6();
        }
        if self.has_ports {
            let story = if let Some(Story::Port(story)) = self.story { Some(story) } else { None };
            world.begin_ports(Declaration::of(self.seed, story));
        }
        if self.has_radius {
            world.begin_radius();
        }
        world.begin_queries(self.seed);
        match self.story {
            Some(story) => {
                for _ in 0..STORY_PLAYS {
                    world.play_story(story);
                    world.check_any_client();
                    world.plain_steps(STEPS_AFTER_STORY);
                }
            }
            None => {
                world.beyond_rate_one_in = self.has_hosts.then_some(BEYOND_RATE_ONE_IN);
                while world.steps < STEPS_PER_SEED && world.failure.is_none() {
                    world.step();
                    world.deliver_copies();
                    if self.has_churn && world.draws.one_in(STEPS_PER_STIR) {
                        world.stir();
                    }
                    if self.has_ports && world.draws.one_in(STEPS_PER_SWAP) {
                        world.swap_any_ports();
                    }
                    if self.has_radius && world.draws.one_in(STEPS_PER_ACCEPT) {
                        world.accept_any_subscriber();
                    }
                    if self.has_outages && world.draws.one_in(STEPS_PER_OUTAGE) {
                        world.cause_any_outage();
                    }
                    if self.has_hosts && world.steps.is_multiple_of(STEPS_PER_HOST_CHANGE) {
                        world.change_any_hosts();
                        world.import_any();
                    }
                    if self.has_hosts && world.steps.is_multiple_of(STEPS_PER_IMPORT_STEP) {
                        world.go_on_importing();
                    }
                }
            }
        }
        if world.failure.is_none() {
            world.heal_and_converge();
        }
        world
    }

    /// Plays the run. If it fails, returns a report with the command that replays it.
    fn check(self) -> Result<World, String> {
        let world = self.play(false);
        let Some(why) = world.failure.clone() else { return Ok(world) };
        let traced = self.play(true);
        let trace = traced.trace.as_deref().unwrap_or_default();
        let tail = trace[trace.len().saturating_sub(TAIL_LEN)..].join("\n");
        let Run {
            seed,
            story,
            has_hosts,
            has_packets,
            has_ipv6,
            has_churn,
            has_outages,
            has_ports,
            has_radius,
        } = self;
        let story = story.map(Story::name);
        let mut named =
            story.as_ref().map_or(String::new(), |story| format!("SIMULATE_STORY={story} "));
        if has_hosts {
            named.push_str("SIMULATE_HOSTS=1 ");
        }
        if has_packets {
            named.push_str("SIMULATE_PACKETS=1 ");
        }
        if has_ipv6 {
            named.push_str("SIMULATE_IPV6=1 ");
        }
        if has_churn {
            named.push_str("SIMULATE_CHURN=1 ");
        }
        if has_outages {
            named.push_str("SIMULATE_OUTAGES=1 ");
        }
        if has_ports {
            named.push_str("SIMULATE_PORTS=1 ");
        }
        if has_radius {
            named.push_str("SIMULATE_RADIUS=1 ");
        }
        let with = VARIANTS.into_iter().zip([
            has_hosts,
            has_packets,
            has_ipv6,
            has_churn,
            has_outages,
            has_ports,
            has_radius,
        ]);
        let with =
            String::from_iter(with.filter(|(_, has)| *has).flat_map(|(name, _)| [" +", name]));
        Err(format!(
            "seed {seed} fails after {} steps: {why}\n{tail}\n{}\nreplay: SIMULATE_SEED={seed} {named}cargo test -p tests-simulation \
             -- replay --nocapture\nkeep: echo '{}{with}' >> tests/simulation/seeds.txt",
            world.steps,
            traced.describe(),
            story.map_or(seed.to_string(), |story| format!("{story} {seed}")),
        ))
    }

    /// Parses a line of seeds.txt: a seed, or a story and a seed.
    fn parse(line: &str) -> Option<Run> {
        let mut words = line.split(" +");
        let (line, with) = (words.next()?, Vec::from_iter(words));
        let [has_hosts, has_packets, has_ipv6, has_churn, has_outages, has_ports, has_radius] =
            VARIANTS.map(|name| with.contains(&name));
        let (story, seed) = match line.split_once(' ') {
            Some((name, seed)) => (Some(Story::named(name)?), seed),
            None => (None, line),
        };
        Some(Run {
            seed: seed.trim().parse().ok()?,
            story,
            has_hosts,
            has_packets,
            has_ipv6,
            has_churn,
            has_outages,
            has_ports,
            has_radius,
        })
    }
}

/// The names of the variants of a [`Run`] in seeds.txt.
const VARIANTS: [&str; 7] = ["hosts", "packets", "ipv6", "churn", "outages", "ports", "radius"];

/// The sizes for `make test`. `make simulate` starts with the same seeds, and goes much further.
const STEPS: u64 = 1_000_000;
const STORY_SEEDS: u64 = 5;

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

/// Sums of many runs.
#[derive(Default)]
struct Summary {
    runs: u64,
    steps: u64,
    promises: u64,
    isolated: u64,
    overlaps: u64,
    conflicts: u64,
    counts: Counts,
    failures: Vec<String>,
}

impl Summary {
    fn add(&mut self, run: Run, result: Result<World, String>) {
        self.runs += 1;
        match result {
            Ok(world) => {
                self.steps += world.steps;
                self.promises += world.oracle.promises;
                self.isolated += world.oracle.isolated;
                self.overlaps += world.oracle.overlaps;
                self.conflicts += world.oracle.conflicts;
                self.counts.add(&world.counts);
            }
            Err(report) => {
                println!("{report}\n");
                self.failures.push(format!("{run:?}"));
            }
        }
    }
}

/// Plays runs on all processors, up to a number of steps or the first failure. `SIMULATE_FAILURES`
/// sets after how many failures it stops.
fn run_all(runs: impl Iterator<Item = Run> + Send, steps_max: u64) -> Counts {
    let begun = Instant::now();
    let failures_max = number("SIMULATE_FAILURES", 1) as usize;
    let state = Mutex::new((runs, Summary::default()));
    let next = || {
        let (runs, summary) = &mut *state.lock().unwrap();
        let goes_on = summary.steps < steps_max && summary.failures.len() < failures_max;
        if goes_on { runs.next() } else { None }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(run) = next() {
                    let result = run.check();
                    state.lock().unwrap().1.add(run, result);
                }
            });
        }
    });
    let (_, sum) = state.into_inner().unwrap();
    let seconds = begun.elapsed().as_secs_f64();
    println!(
        "{} runs, {} steps in {seconds:.1} s ({:.0} a second), {} promises, {} of them isolated, \
         {} overlaps after false assertions, {} conflicts\n{:?}",
        sum.runs,
        sum.steps,
        sum.steps as f64 / seconds,
        sum.promises,
        sum.isolated,
        sum.overlaps,
        sum.conflicts,
        sum.counts
    );
    assert_eq!(sum.failures, Vec::<String>::new(), "these fail; each is explained above");
    sum.counts
}

#[test]
fn seeds_that_once_failed_hold() {
    let lines = include_str!("seeds.txt").lines().filter(|line| !line.starts_with('#'));
    let runs: Vec<Run> = lines.clone().filter_map(Run::parse).collect();
    assert_eq!(
        runs.len(),
        lines.count(),
        "a line of seeds.txt is neither a seed nor a story and a seed"
    );
    run_all(runs.into_iter(), u64::MAX);
}

/// `SIMULATE_FIRST` sets the first seed, and `SIMULATE_STEPS` the number of steps.
#[test]
fn every_invariant_holds_under_every_fault() {
    let seeds = number("SIMULATE_FIRST", 1)..;
    let runs = seeds.map(|seed| Run::new(seed, None));
    run_all(runs, number("SIMULATE_STEPS", STEPS));
}

/// Hosts get, lose and exchange addresses meanwhile. Leases are imported, and clients exceed their
/// rate.
#[test]
fn every_invariant_holds_while_hosts_change() {
    let seeds = number("SIMULATE_FIRST", 1)..;
    let runs = seeds.map(|seed| Run { has_hosts: true, ..Run::new(seed, None) });
    run_all(runs, number("SIMULATE_STEPS", STEPS) / 2);
}

/// The same, and each story, with clients that send DHCP messages.
#[test]
fn every_invariant_holds_on_the_packet_path() {
    let first = number("SIMULATE_FIRST", 1);
    let run = |seed, story| Run { has_hosts: true, has_packets: true, ..Run::new(seed, story) };
    let runs = (first..).map(|seed| run(seed, None));
    let counts = run_all(runs, number("SIMULATE_STEPS", STEPS) / 4);
    assert!(counts.encoded_acks > 0 && counts.repeats > 0, "{counts:?}");
    let seeds = first..first + number("SIMULATE_STORY_SEEDS", STORY_SEEDS).div_ceil(20);
    run_all(seeds.flat_map(|seed| Story::ALL.map(|story| run(seed, Some(story)))), u64::MAX);
}

/// Random steps and each story with both families. Some runs have hosts, and some DHCP messages.
#[test]
fn every_invariant_holds_with_both_families() {
    let first = number("SIMULATE_FIRST", 1);
    let run = |seed, story| Run {
        seed,
        story,
        has_hosts: seed % 3 == 0,
        has_packets: seed % 2 == 0,
        has_ipv6: true,
        has_churn: false,
        has_outages: false,
        has_ports: false,
        has_radius: false,
    };
    let runs = (first..).map(|seed| run(seed, None));
    let counts = run_all(runs, number("SIMULATE_STEPS", STEPS) / 2);
    assert!(counts.leases6 > counts.encoded_replies && counts.encoded_replies > 0, "{counts:?}");
    assert!(counts.double_replies > 0 && counts.second_decisions > 0, "{counts:?}");
    let seeds = first..first + number("SIMULATE_STORY_SEEDS", STORY_SEEDS).div_ceil(10);
    let stories = |seed| Story::with_ipv6().map(move |story| run(seed, Some(story)));
    run_all(seeds.flat_map(stories), u64::MAX);
}

/// Both families, with copies of messages, moving and restarting clients, and repeated steps.
#[test]
fn every_invariant_holds_under_churn() {
    let run = |seed| Run {
        seed,
        story: None,
        has_hosts: seed % 4 == 0,
        has_packets: seed % 3 != 0,
        has_ipv6: true,
        has_churn: true,
        has_outages: false,
        has_ports: false,
        has_radius: false,
    };
    let runs = (number("SIMULATE_FIRST", 1)..).map(run);
    let counts = run_all(runs, number("SIMULATE_STEPS", STEPS) / 4);
    assert!(counts.copies > 0 && counts.lines > 0, "{counts:?}");
}

/// Both families and moving clients, while servers have old data or none.
#[test]
fn every_invariant_holds_during_outages() {
    let run = |seed| Run {
        seed,
        story: None,
        has_hosts: false,
        has_packets: seed % 3 != 0,
        has_ipv6: true,
        has_churn: true,
        has_outages: true,
        has_ports: false,
        has_radius: false,
    };
    let runs = (number("SIMULATE_FIRST", 1)..).map(run);
    let Counts { queries, .. } = run_all(runs, number("SIMULATE_STEPS", STEPS) / 4);
    assert!(queries.ages > 0 && queries.right > 0 && queries.followed > 0, "{queries:?}");
}

/// Addresses belong to ports, and devices are replaced, move and move back.
// proves [AV-Q16]
#[test]
fn every_invariant_holds_while_devices_change_ports() {
    let first = number("SIMULATE_FIRST", 1);
    let run = |seed, story| Run { has_ports: true, has_packets: true, ..Run::new(seed, story) };
    let runs = (first..).map(|seed| run(seed, None));
    let counts = run_all(runs, number("SIMULATE_STEPS", STEPS) / 4);
    assert!(counts.transfers > 0, "{counts:?}");
    for story in PortStory::ALL {
        let seeds = first..first + 2 * number("SIMULATE_STORY_SEEDS", STORY_SEEDS);
        let counts = run_all(seeds.map(|seed| run(seed, Some(Story::Port(story)))), u64::MAX);
        assert!(counts.port_conflicts > 0, "{story:?} never reaches its conflict");
        assert!(story != PortStory::MovedDeviceIgnoresProbes || counts.vacated_ports > 0);
    }
}

/// RADIUS assigns an address twice, or moves it to another subscriber, in both families.
#[test]
fn every_invariant_holds_while_radius_moves_addresses() {
    let run = |seed| Run {
        has_radius: true,
        has_packets: true,
        has_ipv6: seed % 3 != 0,
        has_hosts: seed % 4 == 0,
        ..Run::new(seed, None)
    };
    let runs = (number("SIMULATE_FIRST", 1)..).map(run);
    let counts = run_all(runs, number("SIMULATE_STEPS", STEPS) / 4);
    assert!(counts.radius_leases.iter().all(|count| *count > 0), "{counts:?}");
}

/// `SIMULATE_FIRST` sets the first seed, and `SIMULATE_STORY_SEEDS` the number of seeds for each
/// story. `SIMULATE_STORY` selects one story.
#[test]
fn every_story_ends_well() {
    let first = number("SIMULATE_FIRST", 1);
    let seeds = first..first + number("SIMULATE_STORY_SEEDS", STORY_SEEDS);
    let only = std::env::var("SIMULATE_STORY").ok();
    let only = only.map(|name| Story::named(&name).expect("SIMULATE_STORY names a story"));
    let is_selected = move |story: &Story| only.is_none_or(|only| only == *story);
    let of_seed = |seed| {
        let stories = Story::with_ipv6().filter(is_selected);
        stories.map(move |story| Run::new(seed, Some(story)))
    };
    run_all(seeds.flat_map(of_seed), u64::MAX);
}

/// Replays the seed of `SIMULATE_SEED`. Without it, replays a seed that succeeds.
#[test]
fn replay() {
    let seed = number("SIMULATE_SEED", 1);
    let story = std::env::var("SIMULATE_STORY").ok();
    let story = story.map(|name| Story::named(&name).expect("SIMULATE_STORY names a story"));
    let world = Run::new(seed, story).play(true);
    if std::env::var_os("SIMULATE_SEED").is_some() {
        println!("{}\n{}", world.trace.as_deref().unwrap_or_default().join("\n"), world.describe());
    }
    assert_eq!(world.failure, None, "seed {seed}");
}

#[test]
fn a_seed_decides_everything() {
    for has_packets in [false, true] {
        let run = Run { has_packets, ..Run::new(7, None) };
        assert!(run.play(true).trace == run.play(true).trace, "two runs of {run:?} differ");
    }
}
