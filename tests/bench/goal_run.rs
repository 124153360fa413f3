//! Measures all figures that the chosen goals need.

use std::time::Duration;

use anyhow::{Context, Result};

use crate::bindings::{self, LoadedMore};
use crate::case::{Absent, Case, KEA3, Lab, NULL_SERVER, PAIR, SINGLE, WITNESS};
use crate::goals::{Figure, Goals, PARTS, Part, QUERY_KEA3, Quantity, Source};
use crate::leasequery::{self, Queried};
use crate::measure::{self, Measure};
use crate::{history, new_member, slow_disk, turns};

const MIB: f64 = (1 << 20) as f64;

/// The amount of work for the measurements.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    pub(crate) rounds: u32,
    pub(crate) duration: Duration,
    /// The number of turns into which a load is divided if servers are compared.
    pub(crate) turns: u32,
    pub(crate) bindings: u32,
    /// The number of bindings for the goals about 5,000,000 bindings.
    pub(crate) more_bindings: u32,
}

impl Goals {
    /// Measures the figures of all chosen goals. If one measurement fails, its reason is recorded,
    /// and the others continue.
    pub(crate) fn measure(&mut self, lab: &Lab, cases: &[Case], scale: Scale) -> Result<()> {
        let loads: Vec<_> = cases.iter().map(|case| (case, self.loads_of(case.name))).collect();
        let compared = turns::compare(lab, &loads, scale)?;
        self.samples = compared.samples;
        self.absent.extend(compared.failed);
        for part in PARTS {
            let is_chosen = self.chosen.iter().any(|goal| goal.source.is_part(part));
            if is_chosen && let Err(error) = self.measure_part(lab, cases, part, scale) {
                self.absent.push(Absent::failed(part.name(), &error));
            }
        }
        Ok(())
    }

    /// Returns the loads for a case, in their order.
    fn loads_of(&self, name: &str) -> Vec<Measure> {
        let needed: Vec<Measure> = self
            .chosen
            .iter()
            .filter_map(|goal| match goal.source {
                Source::Ratio { load, cases, .. } => cases.contains(&name).then_some(load),
                Source::Part { .. } => None,
            })
            .collect();
        let uses_leases = needed.iter().any(|load| load.uses_leases());
        let is_needed =
            |load: &Measure| needed.contains(load) || uses_leases && *load == Measure::Dora64;
        measure::ALL.into_iter().filter(is_needed).collect()
    }

    fn measure_part(&mut self, lab: &Lab, cases: &[Case], part: Part, scale: Scale) -> Result<()> {
        let case = |name: &str| {
            let found = cases.iter().find(|case| case.name == name);
            found.with_context(|| format!("{name} is missing"))
        };
        let Scale { rounds, duration, bindings, more_bindings, .. } = scale;
        let figures = match part {
            Part::SlowDisk => {
                let measured = slow_disk::measure(lab, case(PAIR)?, duration, rounds)?;
                let [delayed, usual] =
                    [&measured.delayed, &measured.usual].map(|all| all.iter().collect::<Vec<_>>());
                vec![("slow-disk", Figure::ratio(Quantity::Rate, [&delayed, &usual]))]
            }
            Part::Leasequery => {
                let ask = |name| leasequery::query(lab, case(name)?, bindings, duration, rounds);
                let (ours, null_server) = (ask(SINGLE)?, ask(NULL_SERVER)?);
                let bulk = ours.bulk_rate().context("no bulk leasequery")?;
                let mut figures = vec![
                    ("query-udp", over(&ours, &null_server)),
                    ("query-bulk", Figure::plain(bulk)),
                ];
                // If the case is missing, that is recorded already.
                if case(KEA3).is_ok() {
                    match ask(KEA3) {
                        Ok(kea3) => figures.push((QUERY_KEA3, over(&ours, &kea3))),
                        Err(error) => self.absent.push(Absent::failed(KEA3, &error)),
                    }
                }
                figures
            }
            Part::Bindings => {
                let loaded = bindings::load(lab, case(SINGLE)?, bindings)?;
                let (_, resident) = loaded.resident.first().context("no process")?;
                vec![
                    ("memory", Figure::plain(*resident as f64 / MIB)),
                    ("start-stopped", Figure::plain(loaded.stopped.as_secs_f64())),
                    ("start-killed", Figure::plain(loaded.killed.as_secs_f64())),
                ]
            }
            Part::ManyMacs => {
                let few = bindings::load_more(lab, case(SINGLE)?, bindings, false)?;
                let many = bindings::load_more(lab, case(SINGLE)?, more_bindings, false)?;
                let each = |loaded: &LoadedMore| loaded.resident as f64 / loaded.bindings as f64;
                let written = many.written as f64 / many.bindings as f64 / 1024.0;
                vec![
                    ("apply", longest_apply(&many)),
                    ("memory-linear", Figure::quotient(each(&many), each(&few), "octets")),
                    ("disk", Figure::plain(written)),
                ]
            }
            Part::OneMac => {
                let loaded = bindings::load_more(lab, case(SINGLE)?, more_bindings, true)?;
                vec![("apply-one-mac", longest_apply(&loaded))]
            }
            Part::History => {
                let costs = history::measure(lab, case(SINGLE)?, bindings, duration, rounds)?;
                let figure = |cost: &history::MessageCost| {
                    let unit = format!("µs, {}", cost.message);
                    let generator_us = Some(cost.generator_us);
                    Figure { generator_us, ..Figure::quotient(cost.year_us, cost.empty_us, &unit) }
                };
                let figures = costs.iter().map(figure);
                let worst = figures.max_by(|a, b| a.value.total_cmp(&b.value));
                vec![("history", worst.context("no message was measured")?)]
            }
            Part::NewMember => {
                let joined = new_member::measure(lab, case(WITNESS)?, bindings, duration, rounds)?;
                let rates = Figure::quotient(joined.during.rate, joined.before.rate, "/s");
                let generator_us = joined.during.cpu_seconds * 1e6 / joined.during.done as f64;
                vec![
                    ("join", Figure::plain(joined.caught_up.as_secs_f64())),
                    ("join-others", Figure { generator_us: Some(generator_us), ..rates }),
                ]
            }
        };
        self.figures.extend(figures);
        Ok(())
    }
}

/// Returns the rate of leasequeries over UDP, divided by that of another server.
fn over(ours: &Queried, other: &Queried) -> Figure {
    let figure = Figure::quotient(ours.udp_rate(), other.udp_rate(), "/s");
    Figure { generator_us: Some(ours.generator_us()), ..figure }
}

fn longest_apply(loaded: &LoadedMore) -> Figure {
    let rate = loaded.bindings as f64 / loaded.seconds;
    let detail = format!("while {rate:.0} clients a second came");
    Figure { detail, ..Figure::plain(loaded.longest_apply.as_secs_f64() * 1e3) }
}
