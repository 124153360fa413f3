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
//! Most stories need less than one processor core, and run two at a time. The others run alone, at
//! the end. Each story is a process with its own mount and network namespace, and its child
//! processes end with it. So the suite leaves nothing behind.
//!
//! Drifting clocks are tested by the simulations. `tests/bench` measures how
//! long clients wait.
//!
//! Usage: `availability [--list] [TEXT...]`: the stories whose names contain one of the texts. With
//! `LEASEHOLD_LONG=1`, stories that take minutes run, too. With the program of a release in
//! `LEASEHOLD_OLD_BIN`, so do the upgrades from it. The suite needs root.

mod attack;
mod bootstrap;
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
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use tests::lab;

use crate::stories::Story;

/// The flag of a process that plays one story. The whole name of the story follows.
const ONE_STORY: &str = "--story";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (flags, texts): (Vec<String>, Vec<String>) =
        arguments.into_iter().partition(|argument| argument.starts_with('-'));
    let has_flag = |wanted: &str| flags.iter().any(|flag| flag == wanted);
    let mut chosen = stories::all(tests::tier::is_long());
    chosen.retain(|story| {
        texts.is_empty() || texts.iter().any(|text| story.name.contains(text.as_str()))
    });
    if has_flag("--list") {
        chosen.iter().for_each(|story| println!("{}", story.name));
        return ExitCode::SUCCESS;
    }
    let good = match lab::inside() {
        Ok(()) if has_flag(ONE_STORY) => {
            chosen.iter().find(|story| texts.contains(&story.name)).is_some_and(play)
        }
        Ok(()) => tell(&chosen),
        Err(error) => {
            eprintln!("availability: {error:#}");
            false
        }
    };
    if good { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

/// Plays a story in this process, and returns whether it passed.
fn play(story: &Story) -> bool {
    let start = Instant::now();
    let result = (story.play)();
    let took = start.elapsed().as_secs_f64();
    match &result {
        Ok(()) => println!("ok    {} ({took:.1} s)", story.name),
        Err(error) => println!("error {} ({took:.1} s): {error:#}", story.name),
    }
    result.is_ok()
}

fn tell(chosen: &[Story]) -> bool {
    let names = |alone: bool| -> Vec<&str> {
        let stories = chosen.iter().filter(|story| story.alone == alone);
        stories.map(|story| story.name.as_str()).collect()
    };
    let failed = count_failures(&names(false), 2) + count_failures(&names(true), 1);
    println!("availability: {} stories, {failed} failed", chosen.len());
    // A text that no story has in its name must not pass for a success.
    failed == 0 && !chosen.is_empty()
}

/// Plays each story in a process of its own, so many at a time.
fn count_failures(names: &[&str], at_a_time: usize) -> usize {
    let (next, failed) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let play_the_rest = || {
        while let Some(name) = names.get(next.fetch_add(1, Ordering::Relaxed)) {
            if let Err(error) = lab::run_apart(&[ONE_STORY, name]) {
                println!("FAIL  {name}: {error:#}");
                failed.fetch_add(1, Ordering::Relaxed);
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..at_a_time {
            scope.spawn(play_the_rest);
        }
    });
    failed.into_inner()
}
