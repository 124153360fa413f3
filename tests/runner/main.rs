//! Runs one tier of the tests, and counts what passed, failed and was skipped.
//!
//! `parts.rs` assigns every suite to a tier. No test is run a second time after a failure.

mod jobs;
mod parts;
mod report;
mod rust_suites;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use clap::Parser;

use crate::jobs::{Job, Machine};
use crate::parts::{PARTS, Part, Step, Tier};
use crate::report::Report;
use crate::rust_suites::Suites;

/// Runs one tier of the tests. Start it with `make test`, `make test-system` or `make test-long`.
#[derive(Parser)]
struct Arguments {
    tier: Tier,
    /// The parts to run (default: all), or `list` to describe them
    parts: Vec<String>,
    /// Test the programs of this cargo profile, instead of each part's own
    #[arg(long)]
    profile: Option<String>,
}

fn main() -> Result<ExitCode> {
    let Arguments { tier, parts: names, profile } = Arguments::parse();
    if names == ["list"] {
        for part in PARTS.iter().filter(|part| part.tier == tier) {
            println!("{:14}{}", part.name, part.about);
        }
        return Ok(ExitCode::SUCCESS);
    }
    let parts = parts::select(tier, &names)?;
    ensure!(Path::new("tests/runner").is_dir(), "run this in the top folder of the repository");
    let machine = Machine::check(tier, &parts, target_folder()?)?;

    let mut jobs = Vec::new();
    let mut suites = Suites::default();
    let groups = BTreeSet::from_iter(parts.iter().flat_map(|part| part.packages).copied());
    machine.install(&Vec::from_iter(groups))?;
    for part in parts {
        jobs.extend(plan(part, profile.as_deref().unwrap_or(part.profile), &mut suites)?);
    }
    let start = Instant::now();
    let report: Report = machine.run(&jobs);
    println!("\n{} took {} s after the build", tier.name(), start.elapsed().as_secs());
    print!("{report}");
    let is_ci = std::env::var("CI").is_ok_and(|value| !["", "0", "false"].contains(&&*value));
    Ok(if report.is_success(is_ci) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn target_folder() -> Result<PathBuf> {
    let program = std::env::current_exe()?;
    Ok(program.ancestors().nth(2).context("not in cargo's target folder")?.to_owned())
}

/// Builds what a part needs, and returns its jobs.
fn plan(part: &'static Part, profile: &str, suites: &mut Suites) -> Result<Vec<Job>> {
    suites.build_programs(profile)?;
    let mut jobs: Vec<Job> = Vec::new();
    for (number, step) in (1..).zip(part.steps) {
        let commands = match *step {
            Step::Script(name, command) => vec![(name.to_owned(), command.to_owned())],
            Step::Rust(selection, arguments) => suites.commands(profile, selection, arguments)?,
        };
        ensure!(!commands.is_empty(), "a step of the part `{}` selects no test", part.name);
        for (name, command) in commands {
            let name = if name == part.name { name } else { format!("{}.{name}", part.name) };
            // Several steps can run the same suite, and each needs its own log file.
            let is_taken = jobs.iter().any(|job| job.name == name);
            let name = if is_taken { format!("{name}.{number}") } else { name };
            let is_rust = matches!(step, Step::Rust(..));
            jobs.push(Job { name, command, part, profile: profile.to_owned(), is_rust });
        }
    }
    Ok(jobs)
}
