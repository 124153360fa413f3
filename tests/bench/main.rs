//! `leasehold-bench`: measures our server and others with the same work, in the same run.
//!
//! Every server runs in equal network namespaces (`tests/namespaces`) and gets the same load
//! from the same generator. It is started afresh for each round, and the servers take turns. So the
//! machine's other work disturbs all of them alike. All servers and the generator share the cores:
//! a pair would be faster on two hosts.

mod attacker;
mod attacks;
mod bindings;
mod case;
mod failover;
mod goal_run;
mod goals;
mod history;
mod leasequery;
mod measure;
mod new_member;
mod relaying;
mod report;
mod scale;
mod slow_disk;
mod turns;

use std::fmt::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use tests::load::parse_duration;

use case::{Case, Lab};
use goal_run::Scale;
use goals::{GoalOptions, Goals, MORE_BINDINGS};
use measure::Measure;

/// The default number of bindings. The texts of the goals name this number.
const BINDINGS: u32 = 1_000_000;

#[derive(Parser)]
#[command(name = "leasehold-bench", version, about = "Measures our server beside its peers")]
#[command(args_override_self = true)]
struct Options {
    #[command(flatten)]
    goals: GoalOptions,

    /// Rounds; the tables show medians
    #[arg(long, default_value_t = 3)]
    rounds: u32,

    /// How long each load lasts
    #[arg(long, default_value = "5s", value_parser = parse_duration)]
    duration: Duration,

    /// Into how many turns a load is divided if servers are compared
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=40))]
    turns: u32,

    /// Run only the cases whose name contains one of these; may be repeated
    #[arg(long)]
    only: Vec<String>,

    /// Run only the measures whose name contains one of these; may be repeated
    #[arg(long)]
    measure: Vec<String>,

    /// How many bindings to load for memory and restart time; 0 leaves this part out
    #[arg(long, default_value_t = BINDINGS)]
    bindings: u32,

    /// Cases for the bindings part
    #[arg(
        long,
        default_value = "leasehold-pair,leasehold-single,kea-single",
        value_delimiter = ','
    )]
    bindings_of: Vec<String>,

    /// How many bindings to load for the leasequery part; 0 leaves this part out
    #[arg(long, default_value_t = 1_000_000)]
    leasequery: u32,

    /// Cases for the leasequery part
    #[arg(long, default_value = "leasehold-single,null-server,isc-single", value_delimiter = ',')]
    leasequery_of: Vec<String>,

    /// How often to hit a server of each group under load, in each of three ways (a minute each); 0
    /// leaves this part out
    #[arg(long, default_value_t = 0)]
    failover: u32,

    /// Cases for the failover part
    #[arg(
        long,
        default_value = "leasehold-pair,leasehold-pair-witness,kea-hot-standby,isc-failover",
        value_delimiter = ','
    )]
    failover_of: Vec<String>,

    /// Run only the attacks whose name contains one of these; may be repeated
    #[arg(long)]
    attack: Vec<String>,

    /// Cases for the attacks
    #[arg(
        long,
        default_value = "leasehold-single,kea-single,kea-hot-standby,isc-single",
        value_delimiter = ','
    )]
    attacks_on: Vec<String>,

    /// How many subnets, with 40 reservations each, for the part about a large configuration; 0
    /// leaves this part out
    #[arg(long, default_value_t = 5_000)]
    subnets: u32,

    /// How many subscribers the table of leasehold-relay gets, for the part about relay agents; 0
    /// leaves this part out
    #[arg(long, default_value_t = 100_000)]
    subscribers: u32,

    /// Where the servers keep their state: a folder on the disk to measure
    #[arg(long, default_value = "/var/tmp/leasehold-bench")]
    state: PathBuf,

    /// Write the tables to this file as well
    #[arg(long)]
    output: Option<PathBuf>,
}

impl Options {
    fn scale(&self) -> Scale {
        let Options { rounds, duration, turns, bindings, .. } = *self;
        Scale { rounds, duration, turns, bindings, more_bindings: self.goals.more_bindings }
    }
}

fn main() -> ExitCode {
    match run(&Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("leasehold-bench: {error:#}");
            ExitCode::from(1)
        }
    }
}

fn run(options: &Options) -> Result<()> {
    ensure!(nix::unistd::geteuid().is_root(), "network namespaces need root");
    let wanted = |name: &str, filter: &[String]| {
        filter.is_empty() || filter.iter().any(|part| name.contains(part.as_str()))
    };
    if let Some(names) = &options.goals.goals {
        return measure_goals(options, names);
    }
    let lab = Lab::up(&options.state)?;
    let (cases, absent) = case::all(&lab)?;
    for absent in absent {
        eprintln!("leasehold-bench: no {}: {}", absent.name, absent.reason);
    }
    let chosen: Vec<&Case> = cases.iter().filter(|case| wanted(case.name, &options.only)).collect();
    let measures: Vec<Measure> = measure::ALL
        .into_iter()
        .filter(|measure| wanted(measure.name(), &options.measure))
        .collect();
    let loads: Vec<_> = chosen.iter().map(|case| (*case, measures.clone())).collect();
    let samples = turns::compare(&lab, &loads, options.scale())?.samples;
    let mut loaded = Vec::new();
    if options.bindings > 0 {
        for case in cases.iter().filter(|case| options.bindings_of.iter().any(|n| n == case.name)) {
            match bindings::load(&lab, case, options.bindings) {
                Ok(result) => loaded.push(result),
                Err(error) => eprintln!("leasehold-bench: {}: {error:#}", case.name),
            }
        }
    }
    let mut queried = Vec::new();
    if options.leasequery > 0 {
        for case in cases.iter().filter(|case| options.leasequery_of.iter().any(|n| n == case.name))
        {
            let rounds = options.rounds;
            match leasequery::query(&lab, case, options.leasequery, options.duration, rounds) {
                Ok(result) => queried.push(result),
                Err(error) => eprintln!("leasehold-bench: {}: {error:#}", case.name),
            }
        }
    }
    let struck = failovers(options, &lab, &cases);
    let mut attacked = Vec::new();
    for attack in attacks::ATTACKS.iter().filter(|attack| wanted(attack.name, &options.attack)) {
        for case in cases.iter().filter(|case| options.attacks_on.iter().any(|n| n == case.name)) {
            match attacks::attack(&lab, case, attack) {
                Ok(outcome) => attacked.extend(outcome),
                Err(error) => {
                    eprintln!("leasehold-bench: {}: {}: {error:#}", case.name, attack.name);
                }
            }
        }
    }
    let single = cases.iter().find(|case| case.is_ours() && options.subnets > 0);
    let measure =
        |case| scale::measure(&lab, case, options.subnets, options.duration, options.rounds);
    let scaled = single.map(measure);
    let scaled = scaled.and_then(|measured| {
        measured.inspect_err(|error| eprintln!("leasehold-bench: scale: {error:#}")).ok()
    });
    let null_server = cases.iter().find(|case| !case.is_real() && options.subscribers > 0);
    let relaying = null_server.and_then(|null_server| {
        let (duration, rounds) = (options.duration, options.rounds);
        let subscribers = options.subscribers;
        relaying::measure(&lab, null_server, &options.state, duration, rounds, subscribers)
            .inspect_err(|error| eprintln!("leasehold-bench: relay agents: {error:#}"))
            .ok()
    });
    drop(lab);
    let mut text = report::markdown(&cases, &measures, &samples, &loaded, options.rounds);
    leasequery::table(&mut text, &queried);
    failover::table(&mut text, &struck);
    attacks::table(&mut text, &attacked);
    scale::table(&mut text, scaled.as_ref());
    relaying::table(&mut text, relaying.as_ref());
    println!("{text}");
    if let Some(path) = &options.output {
        std::fs::write(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    let measured =
        !samples.is_empty() || !loaded.is_empty() || !queried.is_empty() || !struck.is_empty();
    let measured = measured || scaled.is_some() || !attacked.is_empty() || relaying.is_some();
    ensure!(measured, "nothing was measured");
    Ok(())
}

/// Lets each fault happen to each group this number of times. Prints each result as a line of JSON.
fn failovers(options: &Options, lab: &Lab, cases: &[Case]) -> Vec<failover::Outcome> {
    let mut struck = Vec::new();
    for case in cases.iter().filter(|case| options.failover_of.iter().any(|n| n == case.name)) {
        for hit in failover::HITS {
            for _ in 0..options.failover {
                match failover::strike(lab, case, hit) {
                    Ok(outcome) => {
                        eprintln!("{}", serde_json::to_string(&outcome).unwrap_or_default());
                        struck.push(outcome);
                    }
                    Err(error) => eprintln!("leasehold-bench: {}: {error:#}", case.name),
                }
            }
        }
    }
    struck
}

/// Measures our goals, and prints their table below those of the loads.
fn measure_goals(options: &Options, names: &[String]) -> Result<()> {
    let mut goals = Goals::choose(names)?;
    let page = options.goals.page.as_deref();
    let is_full = goals.is_complete()
        && options.bindings == BINDINGS
        && options.goals.more_bindings == MORE_BINDINGS;
    ensure!(
        is_full || page.is_none(),
        "--page needs all goals, with the usual numbers of bindings"
    );
    let lab = Lab::up(&options.state)?;
    let (cases, absent) = case::all(&lab)?;
    goals.absent = absent;
    goals.measure(&lab, &cases, options.scale())?;
    drop(lab);
    let (mut text, mut table) = (String::new(), String::new());
    for measure in measure::ALL {
        report::table(&mut text, &cases, &goals.samples, measure);
    }
    report::machine(&mut table, options.rounds);
    let (bindings, more) = (options.bindings.into(), options.goals.more_bindings.into());
    // Writing to a String does not fail.
    let _ = writeln!(
        table,
        "Loads of {} s in {} turns, {} and {} bindings.\n",
        options.duration.as_secs_f64(),
        options.turns,
        report::thousands(bindings),
        report::thousands(more)
    );
    table += &goals.table();
    text += &table;
    println!("{text}");
    if let Some(path) = &options.output {
        std::fs::write(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    page.map_or(Ok(()), |page| goals::write_page(page, &table))
}
