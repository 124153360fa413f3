//! Compares servers by short loads in turns.
//!
//! The speed of a virtual machine changes within seconds, so one long load for each server would
//! compare moments instead of servers. All cases therefore run at the same time, each in namespaces
//! of its own, and only one has a load. Some work is done after a load, such as compactions. So a
//! server's processor time also counts while it waits for its next turn.

use std::collections::HashSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use ::tests::load::{overlaps_in, read_acks};
use anyhow::{Context, Result, ensure};

use crate::case::{Case, Lab, RunningCase};
use crate::measure::{self, Measure, Sample, servers_seconds};
use crate::report::{ratio_row, thousands};

#[derive(Clone, Copy)]
pub(crate) struct Schedule {
    pub(crate) rounds: u32,
    /// The length of each load in each round.
    pub(crate) duration: Duration,
    /// The number of turns into which a load is divided.
    pub(crate) turns: u32,
}

/// The results of all rounds.
#[derive(Default)]
pub(crate) struct Compared {
    /// For each round, one sample for each case and measure.
    pub(crate) rounds: Vec<Vec<Sample>>,
    pub(crate) failures: Vec<(Case, anyhow::Error)>,
}

impl Compared {
    /// Returns the rates of two cases, for each round in which both were measured.
    pub(crate) fn paired_rates(&self, cases: [&str; 2], measure: Measure) -> Vec<[f64; 2]> {
        let pair = |round: &Vec<Sample>| {
            let rate = |case| Some(round.iter().find(|sample| sample.is(case, measure))?.rate);
            Some([rate(cases[0])?, rate(cases[1])?])
        };
        self.rounds.iter().filter_map(pair).collect()
    }

    /// Returns a table row with the rates of two cases with 64 in flight, and their ratios.
    pub(crate) fn ratio_row(&self, title: &str, cases: &[Case; 2]) -> Option<String> {
        let rates = self.paired_rates(cases.map(|case| case.name), Measure::Dora64);
        (!rates.is_empty()).then(|| ratio_row(title, &rates, |rates| *rates, thousands))
    }

    /// Returns the samples of one case and measure.
    pub(crate) fn of(&self, case: &str, measure: Measure) -> impl Iterator<Item = &Sample> {
        self.rounds.iter().flatten().filter(move |sample| sample.is(case, measure))
    }
}

/// Starts all cases afresh for each round, and takes their measures. If one fails, the others
/// continue.
///
/// A group is one server, or a server and its baseline. Its cases take their turns next to each
/// other.
pub(crate) fn compare(
    lab: &Lab,
    groups: &[Vec<Case>],
    measures: &[Measure],
    schedule: Schedule,
) -> Result<Compared> {
    let cases = groups.concat();
    let sizes: Vec<usize> = groups.iter().map(Vec::len).collect();
    let labs = (0..cases.len()).map(|number| lab.further(number)).collect::<Result<Vec<_>>>()?;
    let mut compared = Compared::default();
    for round in 0..schedule.rounds {
        let mut contenders: Vec<Option<Contender<'_>>> = cases.iter().map(|_| None).collect();
        for at in order(&sizes, round, 0) {
            let (lab, case) = (&labs[at], &cases[at]);
            match lab.start(case) {
                Ok(running) => contenders[at] = Some(Contender { lab, case, running }),
                Err(error) => compared.failures.push((*case, error)),
            }
        }
        let mut samples = Vec::new();
        for &measure in measures {
            // A short load would have too few replies for the slowest per cent.
            let turns = if measure.is_rate() { schedule.turns } else { 1 };
            let mut loads: Vec<Option<Load<'_>>> =
                contenders.iter().map(|each| Load::begin(each.as_ref()?, measure)).collect();
            for turn in 0..turns {
                for at in order(&sizes, round, turn) {
                    if let Some(load) = &mut loads[at] {
                        load.take_turn(turn, schedule.duration / turns);
                    }
                }
            }
            for load in loads.into_iter().flatten() {
                let case = load.contender.case;
                match load.finish().context(measure.name()) {
                    Ok(sample) => {
                        eprintln!("{:24} {:20} {:>9.0} /s", case.name, measure.name(), sample.rate);
                        samples.push(sample);
                    }
                    Err(error) => compared.failures.push((*case, error)),
                }
            }
        }
        compared.rounds.push(samples);
    }
    Ok(compared)
}

/// Returns the indexes of all cases, whose groups have these sizes, in the order of one turn.
///
/// A server is slowed by what its predecessor still has to do. So a server and its baseline change
/// places in every turn, and the order of the groups is reversed in every round.
fn order(sizes: &[usize], round: u32, turn: u32) -> Vec<usize> {
    let mut indexes = 0..;
    let mut groups: Vec<Vec<usize>> =
        sizes.iter().map(|size| indexes.by_ref().take(*size).collect()).collect();
    if (round + turn) % 2 == 1 {
        groups.iter_mut().for_each(|group| group.reverse());
    }
    if round % 2 == 1 {
        groups.reverse();
    }
    groups.concat()
}

/// A running case in namespaces of its own.
struct Contender<'a> {
    lab: &'a Lab,
    case: &'a Case,
    running: RunningCase<'a>,
}

/// The turns of one contender with one measure.
struct Load<'a> {
    contender: &'a Contender<'a>,
    measure: Measure,
    /// The CPU time of its servers before the first turn.
    seconds_before: Result<f64>,
    turns: Vec<Result<Sample>>,
}

impl<'a> Load<'a> {
    /// Returns `None` if the server cannot do this kind of work.
    fn begin(contender: &'a Contender<'a>, measure: Measure) -> Option<Self> {
        let seconds_before = servers_seconds(&contender.running);
        let load = Load { contender, measure, seconds_before, turns: Vec::new() };
        contender.case.knows(measure).then_some(load)
    }

    fn take_turn(&mut self, turn: u32, duration: Duration) {
        let Contender { lab, case, running } = self.contender;
        let arguments = self.measure.arguments(running, turn);
        self.turns.push(measure::take_with(lab, case, running, self.measure, &arguments, duration));
    }

    fn finish(self) -> Result<Sample> {
        let Load { contender: Contender { running, .. }, measure, seconds_before, turns } = self;
        let turns = turns.into_iter().collect::<Result<Vec<_>>>()?;
        let mut sample = joined(&turns, servers_seconds(running)? - seconds_before?);
        ensure!(sample.rate > 0.0, "nothing was answered");
        let has_new_clients = matches!(measure, Measure::Dora64 | Measure::Dora512);
        if has_new_clients && running.is_ipv6() {
            let files = (0..turns.len() as u32).map(|turn| measure.acks(running, turn));
            sample.duplicates = overlaps_in(files)?;
        } else if has_new_clients {
            let given = (0..turns.len() as u32).map(|turn| {
                let acks = read_acks(&measure.acks(running, turn))?;
                Ok(acks.iter().map(|ack| ack.address).collect())
            });
            sample.duplicates += given_again(&given.collect::<Result<Vec<_>>>()?);
        }
        Ok(sample)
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
        rate_under_load: mean(|turn| turn.rate_under_load),
        extra_replies: sum(|turn| turn.extra_replies),
        offered: mean(|turn| turn.offered),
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
    fn a_server_and_its_baseline_change_places_in_every_turn() {
        let sizes = [2, 2, 1];
        assert_eq!(order(&sizes, 0, 0), [0, 1, 2, 3, 4]);
        assert_eq!(order(&sizes, 0, 1), [1, 0, 3, 2, 4]);
        assert_eq!(order(&sizes, 1, 0), [4, 3, 2, 1, 0]);
        assert_eq!(order(&sizes, 1, 1), [4, 2, 3, 0, 1]);
    }

    #[test]
    fn an_address_of_an_earlier_turn_is_a_duplicate() {
        let turns = [[1, 2], [3, 4], [5, 1]].map(|turn| turn.map(Ipv4Addr::from_bits).into());
        assert_eq!(given_again(&turns[..2]), 0);
        assert_eq!(given_again(&turns), 1);
    }
}
