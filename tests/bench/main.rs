//! `leasehold-bench`: measures our server and others with the same work, in the same run.
//!
//! Every server runs in equal network namespaces (`tests/namespaces`) and gets the same load
//! from the same generator. It is started afresh for each round, and the servers take turns. So the
//! machine's other work disturbs all of them alike. All servers and the generator share the cores:
//! a pair would be faster on two hosts.

mod attacker;
mod attacks;
mod baseline;
mod bindings;
mod case;
mod chart;
mod console;
mod coverage;
mod dashboards;
mod failover;
mod history;
mod idle;
mod ipv6;
mod journal;
mod kea_api;
mod leasequery;
mod many_subnets;
mod measure;
mod new_member;
mod overload;
mod overview;
mod paced;
mod page;
mod parts;
mod provenance;
mod radius;
mod relaying;
mod replay;
mod report;
mod restarts;
mod routes;
mod scale;
mod slow_disk;
mod subnet_change;
mod subscribers;
mod turns;
mod worst_day;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Parser;
use clap::builder::PossibleValuesParser;
use tests::load::parse_duration;

use case::Lab;
use page::Page;
use parts::{Bench, Part};
use turns::Schedule;

/// Measures Leasehold beside ISC Kea and ISC dhcpd, and prints Markdown
///
/// If BASELINE_BIN names another build of leasehold, it takes the same turns in the parts
/// `overview` and `loads`, and a further table compares the rates of both builds. In the parts
/// `bindings`, `everyday`, `idle` and `overload` it has rows of its own.
#[derive(Parser)]
#[command(name = "leasehold-bench", version, args_override_self = true)]
struct Options {
    /// What to measure [default: every part with a section in --page, or else overview]
    #[arg(long, value_enum, value_delimiter = ',')]
    part: Vec<Part>,

    /// Rewrite each part's section in this page as soon as the part has succeeded
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,

    /// Measure these servers instead of each part's default ones
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(case::names()))]
    servers: Vec<String>,

    /// Rounds; the tables show medians
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,

    /// How long each load lasts in each round
    #[arg(long, default_value = "3s", value_parser = parse_duration)]
    duration: Duration,

    /// Into how many turns a load is divided. An even number treats the baseline alike
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=40))]
    turns: u32,

    /// How many leases to load where a part needs a full server
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1..))]
    bindings: u32,

    /// How long the load goes on after a server has failed
    #[arg(long, default_value = "20s", value_parser = parse_duration)]
    after_fault: Duration,

    /// Part `attacks`: only the attacks whose name contains one of these
    #[arg(long, value_delimiter = ',')]
    attack: Vec<String>,

    /// How many subnets a large site has. In the part `large-config` each has 40 reservations
    #[arg(long, default_value_t = 5_000)]
    subnets: u32,

    /// Parts `relay-agents`, `subscribers` and `radius`: the number of subscribers
    #[arg(long, default_value_t = 100_000)]
    subscribers: u32,

    #[command(flatten)]
    worst_day: worst_day::Settings,

    /// Part `latency`: write its chart to this SVG file
    #[arg(long, value_name = "FILE")]
    chart: Option<PathBuf>,

    /// Where the servers keep their state: a folder on the disk to measure
    #[arg(long, default_value = "/var/tmp/leasehold-bench")]
    state: PathBuf,

    /// Write everything that is printed to this file as well
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Options {
    fn parts<'a>(&'a self, page: Option<&'a Page>) -> &'a [Part] {
        match page {
            _ if !self.part.is_empty() => &self.part,
            Some(page) => &page.parts,
            None => &[Part::Overview],
        }
    }

    fn schedule(&self) -> Schedule {
        Schedule { rounds: self.rounds, duration: self.duration, turns: self.turns }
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
    let page = options.page.as_deref().map(Page::open).transpose()?;
    let parts = options.parts(page.as_ref());
    ensure!(
        page.as_ref().is_none_or(|page| parts.iter().any(|part| page.parts.contains(part))),
        "--page: the page has no section `<!-- bench:PART -->` for any part of this run"
    );
    let has_curves = parts.contains(&Part::Latency);
    ensure!(options.chart.is_none() || has_curves, "--chart needs the part `latency`");
    let lab = Lab::up(&options.state)?;
    let (mut bench, mut printed) = (Bench::new(&lab, options), String::new());
    for &part in parts {
        let (start, provenance) =
            (Instant::now(), provenance::line(lab.leasehold(), part, options));
        let tables = bench.run(part)?;
        eprintln!("leasehold-bench: `{part}` took {} s", start.elapsed().as_secs());
        let text = format!("{}{provenance}\n\n{}", tables.own, tables.details);
        print!("{text}");
        printed += &text;
        if let Some(path) = &options.output {
            write_file(path, &printed)?;
        }
        if let (Some(path), Some(svg)) = (&options.chart, &tables.chart) {
            write_file(path, svg)?;
        }
        if let Some(page) = &page {
            page.write(part, &tables, &provenance)?;
        }
    }
    bench.finish()
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}
