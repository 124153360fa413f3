//! Compares servers by short loads in turns.
//!
//! The speed of a virtual machine changes within seconds, so one long load for each server would
//! compare moments instead of servers. All cases therefore run at the same time, each in namespaces
//! of its own, and only one has a load. Some work is done after a load, such as compactions. So a
//! server's processor time also counts while it waits for its next turn.

use std::collections::HashSet;
use std::net::Ipv4Addr;

use ::tests::load::read_acks;
use anyhow::{Context, Result};

use crate::case::{Absent, Case, Lab, RunningCase};
use crate::goal_run::Scale;
use crate::measure::{self, Measure, Sample, servers_seconds};

/// The results of all rounds.
#[derive(Default)]
pub(crate) struct Compared {
    /// One sample for each round, case and measure.
    pub(crate) samples: Vec<Sample>,
    pub(crate) failed: Vec<Absent>,
}

/// A running case, and the measures that are wanted of it.
struct Contender<'a> {
    lab: &'a Lab,
    case: &'a Case,
    running: RunningCase<'a>,
    measures: &'a [Measure],
}

/// Starts all cases afresh for each round, and takes their measures. If one fails, the others
/// continue.
pub(crate) fn compare(
    lab: &Lab,
    loads: &[(&Case, Vec<Measure>)],
    scale: Scale,
) -> Result<Compared> {
    let loads: Vec<_> = loads.iter().filter(|(_, measures)| !measures.is_empty()).collect();
    let labs = (0..loads.len()).map(|number| lab.further(number)).collect::<Result<Vec<_>>>()?;
    let mut compared = Compared::default();
    for round in 0..scale.rounds as usize {
        let mut contenders = Vec::new();
        for (lab, (case, measures)) in labs.iter().zip(&loads) {
            match lab.start(case) {
                Ok(running) => contenders.push(Contender { lab, case, running, measures }),
                Err(error) => compared.failed.push(Absent::failed(case.name, &error)),
            }
        }
        for measure in measure::ALL {
            let is_wanted = |each: &&Contender<'_>| {
                each.measures.contains(&measure) && each.case.knows(measure)
            };
            let mut wanted: Vec<_> = contenders.iter().filter(is_wanted).collect();
            let first = round % wanted.len().max(1);
            wanted.rotate_left(first);
            compared.take_turns(&wanted, measure, scale);
        }
    }
    Ok(compared)
}

impl Compared {
    fn take_turns(&mut self, contenders: &[&Contender<'_>], measure: Measure, scale: Scale) {
        // A short load would have too few replies for the slowest per cent.
        let turns = if measure.is_rate() { scale.turns } else { 1 };
        let mut taken: Vec<_> = contenders
            .iter()
            .map(|each| (each, servers_seconds(&each.running), Vec::new()))
            .collect();
        for turn in 0..turns {
            for (Contender { lab, case, running, .. }, _, samples) in &mut taken {
                let (arguments, each) = (measure.arguments(running, turn), scale.duration / turns);
                samples.push(measure::take_with(lab, case, running, measure, &arguments, each));
            }
            // No server shall always follow the same one.
            taken.reverse();
        }
        for (Contender { case, running, .. }, before, samples) in taken {
            let sample = before.and_then(|before| {
                let samples = samples.into_iter().collect::<Result<Vec<_>>>()?;
                let mut sample = joined(&samples, servers_seconds(running)? - before);
                if matches!(measure, Measure::Dora64 | Measure::Dora512) {
                    let given = (0..turns).map(|turn| {
                        let acks = read_acks(&measure.acks(running, turn))?;
                        Ok(acks.iter().map(|ack| ack.address).collect())
                    });
                    sample.duplicates += given_again(&given.collect::<Result<Vec<_>>>()?);
                }
                Ok(sample)
            });
            match sample.context(measure.name()) {
                Ok(sample) => {
                    eprintln!("{:24} {:20} {:>9.0} /s", case.name, measure.name(), sample.rate);
                    self.samples.push(sample);
                }
                Err(error) => self.failed.push(Absent::failed(case.name, &error)),
            }
        }
    }
}

/// Returns one sample for all turns. It has means, because medians would hide the compactions.
fn joined(turns: &[Sample], server_seconds: f64) -> Sample {
    let sum = |of: fn(&Sample) -> f64| turns.iter().map(of).sum::<f64>();
    let mean = |of| sum(of) / turns.len() as f64;
    let done = sum(|turn| turn.done);
    Sample {
        done,
        rate: mean(|turn| turn.rate),
        p50_ms: mean(|turn| turn.p50_ms),
        p99_ms: mean(|turn| turn.p99_ms),
        drop_percent: mean(|turn| turn.drop_percent),
        server_us: server_seconds * 1e6 / done,
        generator_us: sum(|turn| turn.generator_us * turn.done) / done,
        other_percent: mean(|turn| turn.other_percent),
        duplicates: turns.iter().map(|turn| turn.duplicates).sum(),
        ..turns[0]
    }
}

/// Counts the addresses that a client of an earlier turn has, too. The generator finds only the
/// duplicates within its own turn.
fn given_again(turns: &[HashSet<Ipv4Addr>]) -> u64 {
    let mut given = HashSet::new();
    turns.iter().flatten().filter(|address| !given.insert(**address)).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_of_an_earlier_turn_is_a_duplicate() {
        let turns = [[1, 2], [3, 4], [5, 1]].map(|turn| turn.map(Ipv4Addr::from_bits).into());
        assert_eq!(given_again(&turns[..2]), 0);
        assert_eq!(given_again(&turns), 1);
    }
}
