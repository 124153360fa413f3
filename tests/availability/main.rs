//! The availability suite: real processes in network namespaces, under load, while hosts hang and
//! fail, links are cut and clocks jump. The simulations test the rules, and this suite tests the
//! processes.
//!
//! Each story makes a cluster and clients behind relay agents. It causes faults, waits until
//! clients are served as they must be, and ends the faults. Then it compares every received DHCPACK
//! with all members (docs/develop/promises.md):
//!
//! - No address was promised to two clients at the same time.
//! - Every member knows every promise, and all members list the same bindings.
//! - All journals are empty, and no merge has found a conflict.
//!
//! Stories run one after another, because members and load share the processor cores. The suite has
//! its own mount and network namespace, and its child processes end with it. So it leaves nothing
//! behind.
//!
//! Reboots and drifting clocks are tested by the simulations. `tests/bench` measures how
//! long clients wait.
//!
//! Usage: `availability [--list] [TEXT...]`: the stories whose names contain one of the texts. With
//! `LEASEHOLD_LONG=1`, stories that take minutes run, too. With the program of fc4ce52 in
//! `LEASEHOLD_OLD_BIN`, so do the upgrades from it. Without root, the suite prints a notice and
//! succeeds.

mod attack;
mod fault;
mod files;
mod full_disk;
mod late_ack;
mod routers;
mod scarce;
mod sides;
mod soak;
mod stage;
mod stories;
mod upgrade;
mod vpns;

use std::process::ExitCode;
use std::time::Instant;

use tests::lab;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (flags, texts): (Vec<String>, Vec<String>) =
        arguments.into_iter().partition(|argument| argument.starts_with('-'));
    let long = std::env::var_os("LEASEHOLD_LONG").is_some();
    let mut chosen = stories::all(long);
    chosen.retain(|story| {
        texts.is_empty() || texts.iter().any(|text| story.name.contains(text.as_str()))
    });
    if flags.iter().any(|flag| flag == "--list") {
        chosen.iter().for_each(|story| println!("{}", story.name));
        return ExitCode::SUCCESS;
    }
    match lab::inside("availability") {
        Ok(true) => tell(&chosen),
        Ok(false) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("availability: {error:#}");
            ExitCode::from(1)
        }
    }
}

fn tell(chosen: &[stories::Story]) -> ExitCode {
    let mut failed = 0;
    for story in chosen {
        let start = Instant::now();
        let result = (story.play)();
        let took = start.elapsed().as_secs_f64();
        match result {
            Ok(()) => println!("ok    {} ({took:.1} s)", story.name),
            Err(error) => {
                failed += 1;
                println!("FAIL  {} ({took:.1} s): {error:#}", story.name);
            }
        }
    }
    println!("availability: {} stories, {failed} failed", chosen.len());
    // A text that no story has in its name must not pass for a success.
    let good = failed == 0 && !chosen.is_empty();
    if good { ExitCode::SUCCESS } else { ExitCode::from(1) }
}
