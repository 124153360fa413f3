//! The goals for the speed of the program, with their figures and verdicts in one table.
//!
//! Most goals are ratios: two servers get the same load in the same run. The others are figures of
//! one part of the bench. A goal that cannot be measured here is shown with the reason.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use clap::Args;

use crate::case::{Absent, KEA, KEA_PAIR, KEA3, OLD_PAIR, OLD_SINGLE, PAIR, SINGLE};
use crate::measure::{Measure, Sample};
use crate::report::{median, of, thousands};

/// The lines of a page before and after the table.
const BEGIN: &str = "<!-- The goals, written by `make bench`. -->";
const END: &str = "<!-- The end of the goals. -->";

/// The default number of bindings for the goals about 5,000,000 bindings.
pub(crate) const MORE_BINDINGS: u32 = 5_000_000;

/// The number that a figure must reach.
#[derive(Clone, Copy)]
enum Asked {
    AtLeast(f64),
    AtMost(f64),
    /// The figure is shown for comparison.
    Nothing,
}

impl Asked {
    fn text(self, unit: &str) -> String {
        let (sign, number) = match self {
            Asked::AtLeast(least) => ("≥", least),
            Asked::AtMost(most) => ("≤", most),
            Asked::Nothing => return "-".to_owned(),
        };
        let number = if number < 1000.0 { number.to_string() } else { thousands(number) };
        format!("{sign} {number} {unit}").trim_end().to_owned()
    }

    fn verdict(self, value: f64) -> &'static str {
        let is_met = match self {
            Asked::AtLeast(least) => value >= least,
            Asked::AtMost(most) => value <= most,
            Asked::Nothing => return "for comparison",
        };
        if is_met { "met" } else { "**missed**" }
    }
}

/// The value of a load that is compared.
#[derive(Clone, Copy)]
pub(crate) enum Quantity {
    Rate,
    ServerTime,
    Median,
    Slowest,
}

impl Quantity {
    fn title(self) -> &'static str {
        match self {
            Quantity::Rate => "rate",
            Quantity::ServerTime => "server CPU for each",
            Quantity::Median => "latency, p50",
            Quantity::Slowest => "latency, p99",
        }
    }

    fn unit(self) -> &'static str {
        match self {
            Quantity::Rate => "/s",
            Quantity::ServerTime => "µs",
            Quantity::Median | Quantity::Slowest => "ms",
        }
    }

    fn value(self, sample: &Sample) -> f64 {
        match self {
            Quantity::Rate => sample.rate,
            Quantity::ServerTime => sample.server_us,
            Quantity::Median => sample.p50_ms,
            Quantity::Slowest => sample.p99_ms,
        }
    }
}

/// A part of the bench that measures the figures of some goals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    SlowDisk,
    Leasequery,
    Bindings,
    ManyMacs,
    OneMac,
    History,
    NewMember,
}

pub(crate) const PARTS: [Part; 7] = [
    Part::SlowDisk,
    Part::Leasequery,
    Part::Bindings,
    Part::ManyMacs,
    Part::OneMac,
    Part::History,
    Part::NewMember,
];

impl Part {
    /// Returns the name with which a failure of the part is recorded.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Part::SlowDisk => "slow disk",
            Part::Leasequery => "leasequeries",
            Part::Bindings => "many bindings",
            Part::ManyMacs => "more bindings",
            Part::OneMac => "more bindings with one MAC",
            Part::History => "history",
            Part::NewMember => "new member",
        }
    }
}

/// The measurement that a goal's figure comes from.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    /// The median of one case over that of another, with the same load.
    Ratio {
        load: Measure,
        quantity: Quantity,
        cases: [&'static str; 2],
    },
    Part {
        part: Part,
        figure: &'static str,
    },
}

pub(crate) struct Goal {
    name: &'static str,
    work: &'static str,
    asked: Asked,
    /// The unit of the figure. Ratios have none.
    unit: &'static str,
    pub(crate) source: Source,
}

impl Source {
    pub(crate) fn is_part(self, wanted: Part) -> bool {
        matches!(self, Source::Part { part, .. } if part == wanted)
    }
}

impl Goal {
    /// Returns a description of the figure.
    fn figure(&self) -> String {
        match self.source {
            Source::Ratio { quantity, cases: [_, other], .. } => {
                format!("{}, over {other}", quantity.title())
            }
            Source::Part { figure, .. } => figure.to_owned(),
        }
    }
}

const fn ratio(
    name: &'static str,
    work: &'static str,
    asked: Asked,
    load: Measure,
    quantity: Quantity,
    cases: [&'static str; 2],
) -> Goal {
    Goal { name, work, asked, unit: "", source: Source::Ratio { load, quantity, cases } }
}

const fn part(
    name: &'static str,
    work: &'static str,
    figure: &'static str,
    asked: Asked,
    unit: &'static str,
    part: Part,
) -> Goal {
    Goal { name, work, asked, unit, source: Source::Part { part, figure } }
}

/// The name of the goal whose figure needs Kea 3.
pub(crate) const QUERY_KEA3: &str = "query-kea3";

const NEW_64: &str = "new clients, pair, 64 in flight";
const NEW_SINGLE: &str = "new clients, one member, 64 in flight";
const PACED: &str = "new clients, pair, 1,000 a second";
const QUERIES: &str = "leasequeries, 1,000,000 bindings";
const MILLION: &str = "1,000,000 bindings with option 82";
const FIVE_MILLION: &str = "5,000,000 bindings are loaded";
const CATCH_UP: &str = "an empty member joins, 1,000,000 bindings";

/// Every goal, in the order of the table.
const GOALS: &[Goal] = {
    use Asked::{AtLeast, AtMost, Nothing};
    use Measure::{Dora64, Dora512, Paced, Renew};
    use Quantity::{Median, Rate, ServerTime, Slowest};
    &[
        ratio("pair-cpu", NEW_64, AtMost(0.5), Dora64, ServerTime, [PAIR, OLD_PAIR]),
        ratio("pair-rate", NEW_64, AtLeast(1.6), Dora64, Rate, [PAIR, OLD_PAIR]),
        ratio("pair-kea-standby", NEW_64, AtLeast(5.0), Dora64, Rate, [PAIR, KEA_PAIR]),
        ratio("pair-kea", NEW_64, AtLeast(1.1), Dora64, Rate, [PAIR, KEA]),
        ratio(
            "pair-512",
            "new clients, pair, 512 in flight",
            AtLeast(9.0),
            Dora512,
            Rate,
            [PAIR, KEA_PAIR],
        ),
        ratio("single-rate", NEW_SINGLE, AtLeast(1.5), Dora64, Rate, [SINGLE, OLD_SINGLE]),
        ratio("single-kea", NEW_SINGLE, AtLeast(2.0), Dora64, Rate, [SINGLE, KEA]),
        ratio("renewals", "renewals, pair", AtLeast(1.5), Renew, Rate, [PAIR, OLD_PAIR]),
        ratio("latency-p50", PACED, AtMost(1.0), Paced, Median, [PAIR, OLD_PAIR]),
        ratio("latency-p99", PACED, AtMost(1.0), Paced, Slowest, [PAIR, OLD_PAIR]),
        ratio("latency-p50-kea", PACED, AtMost(1.0), Paced, Median, [PAIR, KEA_PAIR]),
        ratio("latency-p99-kea", PACED, AtMost(1.0), Paced, Slowest, [PAIR, KEA_PAIR]),
        part(
            "slow-disk",
            "every sync delayed by 2 ms, pair, 512 in flight",
            "rate over that without the delay",
            AtLeast(0.7),
            "",
            Part::SlowDisk,
        ),
        part(
            "query-udp",
            QUERIES,
            "rate over UDP, over a server that only answers",
            AtLeast(0.8),
            "",
            Part::Leasequery,
        ),
        part(
            QUERY_KEA3,
            QUERIES,
            "rate over UDP, over Kea 3 with 100,000 bindings",
            Nothing,
            "",
            Part::Leasequery,
        ),
        part(
            "query-bulk",
            QUERIES,
            "addresses a second in bulk",
            AtLeast(3e6),
            "/s",
            Part::Leasequery,
        ),
        part("apply", FIVE_MILLION, "longest pause of `apply`", AtMost(20.0), "ms", Part::ManyMacs),
        part(
            "apply-one-mac",
            "the same, all with one MAC",
            "longest pause of `apply`",
            AtMost(20.0),
            "ms",
            Part::OneMac,
        ),
        part(
            "history",
            "each kind of message after a simulated year",
            "server CPU, over that on an empty ledger",
            AtMost(1.1),
            "",
            Part::History,
        ),
        part("memory", MILLION, "resident", AtMost(400.0), "MiB", Part::Bindings),
        part(
            "memory-linear",
            "5,000,000 bindings",
            "memory for each, over that with 1,000,000",
            AtMost(1.1),
            "",
            Part::ManyMacs,
        ),
        part(
            "start-stopped",
            MILLION,
            "serving again after a clean stop",
            AtMost(2.0),
            "s",
            Part::Bindings,
        ),
        part(
            "start-killed",
            MILLION,
            "serving again after SIGKILL",
            AtMost(4.0),
            "s",
            Part::Bindings,
        ),
        part("join", CATCH_UP, "until it serves", AtMost(20.0), "s", Part::NewMember),
        part(
            "join-others",
            CATCH_UP,
            "rate of the other server, over that before",
            AtLeast(0.7),
            "",
            Part::NewMember,
        ),
        part(
            "disk",
            FIVE_MILLION,
            "written to disk for each, with compaction",
            AtMost(2.0),
            "KiB",
            Part::ManyMacs,
        ),
    ]
};

/// The options of the goals.
#[derive(Args)]
pub(crate) struct GoalOptions {
    /// Measure our goals, and nothing else: all of them, or those whose name contains one of these.
    /// A wrong name shows the right ones
    #[arg(long, value_name = "NAME", num_args = 0.., value_delimiter = ',')]
    pub(crate) goals: Option<Vec<String>>,

    /// Write the table of all goals into this page as well, between its two comments
    #[arg(long, value_name = "FILE", requires = "goals")]
    pub(crate) page: Option<PathBuf>,

    /// How many bindings to load for the goals about 5,000,000 bindings
    #[arg(long, default_value_t = MORE_BINDINGS)]
    pub(crate) more_bindings: u32,
}

/// The figure of a goal.
#[derive(Clone)]
pub(crate) struct Figure {
    pub(crate) value: f64,
    /// The values behind a ratio, or "".
    pub(crate) detail: String,
    /// Processor time of the generator for each exchange, in microseconds.
    pub(crate) generator_us: Option<f64>,
}

impl Figure {
    /// Returns a figure that does not come from a load of the generator.
    pub(crate) fn plain(value: f64) -> Self {
        Figure { value, detail: String::new(), generator_us: None }
    }

    /// Returns the median of the first samples, divided by that of the second ones.
    pub(crate) fn ratio(quantity: Quantity, samples: [&[&Sample]; 2]) -> Self {
        let [ours, other] = samples.map(|samples| median(samples, |each| quantity.value(each)));
        let generator_us = Some(median(samples[0], |sample| sample.generator_us));
        Figure { generator_us, ..Figure::quotient(ours, other, quantity.unit()) }
    }

    /// Returns the first value, divided by the second one.
    pub(crate) fn quotient(ours: f64, other: f64, unit: &str) -> Self {
        let detail = format!("{} / {} {unit}", short(ours), short(other));
        Figure { value: ours / other, detail, generator_us: None }
    }
}

/// Returns a number with few digits.
fn short(value: f64) -> String {
    match value.abs() {
        size if size >= 100.0 => thousands(value),
        size if size >= 10.0 => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}

fn with_unit(value: f64, unit: &str) -> String {
    format!("{} {unit}", short(value)).trim_end().to_owned()
}

/// The goals of a run, with all that was measured for them.
pub(crate) struct Goals {
    pub(crate) chosen: Vec<&'static Goal>,
    pub(crate) samples: Vec<Sample>,
    /// The figures of the parts, by the name of the goal.
    pub(crate) figures: Vec<(&'static str, Figure)>,
    /// Cases and parts that could not be measured.
    pub(crate) absent: Vec<Absent>,
}

impl Goals {
    /// Chooses the goals whose names contain one of these, or all if there is none.
    pub(crate) fn choose(names: &[String]) -> Result<Self> {
        if let Some(wrong) = names.iter().find(|name| !GOALS.iter().any(|g| g.name.contains(*name)))
        {
            let all: Vec<&str> = GOALS.iter().map(|goal| goal.name).collect();
            bail!("no goal is called {wrong:?}; there are {}", all.join(", "));
        }
        let is_chosen = |goal: &&Goal| {
            names.is_empty() || names.iter().any(|name| goal.name.contains(name.as_str()))
        };
        let chosen = GOALS.iter().filter(is_chosen).collect();
        Ok(Goals { chosen, samples: Vec::new(), figures: Vec::new(), absent: Vec::new() })
    }

    /// True if the run measures every goal.
    pub(crate) fn is_complete(&self) -> bool {
        self.chosen.len() == GOALS.len()
    }

    /// Returns the figure of a goal, or the reason why there is none.
    fn figure(&self, goal: &Goal) -> Result<Figure, String> {
        let reason = |names: &[&str]| {
            let absent = self.absent.iter().find(|absent| names.contains(&absent.name));
            absent.map_or_else(|| "the load failed".to_owned(), |absent| absent.reason.clone())
        };
        match goal.source {
            Source::Ratio { load, quantity, cases } => {
                let [ours, other] = cases.map(|name| of(&self.samples, name, load));
                match ours.is_empty() || other.is_empty() {
                    true => Err(reason(&cases)),
                    false => Ok(Figure::ratio(quantity, [&ours, &other])),
                }
            }
            Source::Part { part, .. } => {
                let figure = self.figures.iter().find(|(name, _)| *name == goal.name);
                let peer = if goal.name == QUERY_KEA3 { KEA3 } else { "" };
                figure.map(|(_, figure)| figure.clone()).ok_or_else(|| reason(&[part.name(), peer]))
            }
        }
    }

    /// The table as Markdown.
    pub(crate) fn table(&self) -> String {
        let mut text = String::from(
            "| goal | work | figure | asked | measured | verdict | generator µs each |\n\
             |---|---|---|---:|---|---|---:|\n",
        );
        for goal in &self.chosen {
            let (measured, verdict, generator_us) = match self.figure(goal) {
                Err(reason) => ("-".to_owned(), format!("not measured: {reason}"), None),
                Ok(Figure { value, detail, generator_us }) => {
                    let detail = if detail.is_empty() { detail } else { format!(" ({detail})") };
                    let verdict = goal.asked.verdict(value).to_owned();
                    (with_unit(value, goal.unit) + &detail, verdict, generator_us)
                }
            };
            let generator = generator_us.map_or("-".to_owned(), |each| format!("{each:.0}"));
            let (name, work, figure) = (goal.name, goal.work, goal.figure());
            let asked = goal.asked.text(goal.unit);
            // Writing to a String does not fail.
            let _ = writeln!(
                text,
                "| {name} | {work} | {figure} | {asked} | {measured} | {verdict} | {generator} |"
            );
        }
        text
    }
}

/// Replaces the text between the two comments of a page.
pub(crate) fn write_page(path: &Path, text: &str) -> Result<()> {
    let page = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    let page = with_goals(&page, text)
        .with_context(|| format!("{} has no lines {BEGIN:?} and {END:?}", path.display()))?;
    fs::write(path, page).with_context(|| format!("cannot write {}", path.display()))
}

fn with_goals(page: &str, text: &str) -> Option<String> {
    let (before, rest) = page.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}\n\n{}\n\n{END}{after}", text.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(case: &'static str, rate: f64) -> Sample {
        Sample {
            done: rate,
            case,
            measure: Measure::Dora64,
            rate,
            p50_ms: 1.0,
            p99_ms: 1.0,
            drop_percent: 0.0,
            server_us: 1e6 / rate,
            generator_us: 30.0,
            other_percent: 0.0,
            duplicates: 0,
        }
    }

    #[test]
    fn a_goal_is_met_missed_or_not_measured() {
        let mut goals = Goals::choose(&["pair-cpu".to_owned(), "pair-rate".to_owned()]).unwrap();
        goals.samples = vec![sample(PAIR, 15_000.0), sample(OLD_PAIR, 10_000.0)];
        let lines: Vec<String> = goals.table().lines().skip(2).map(str::to_owned).collect();
        assert!(lines[0].contains("| ≤ 0.5 | 0.67 (66.7 / 100 µs) | **missed** | 30 |"));
        assert!(lines[1].contains("| ≥ 1.6 | 1.50 (15,000 / 10,000 /s) | **missed** | 30 |"));
        goals.samples[0] = sample(PAIR, 20_000.0);
        assert_eq!(goals.table().matches("| met |").count(), 2);
        goals.samples.pop();
        goals.absent.push(Absent { name: OLD_PAIR, reason: "no such commit".to_owned() });
        assert_eq!(goals.table().matches("| not measured: no such commit |").count(), 2);
    }

    #[test]
    fn a_wrong_name_shows_the_right_ones() {
        let error = Goals::choose(&["pear".to_owned()]).err().expect("no such goal").to_string();
        assert!(error.contains("pair-cpu"), "{error}");
        assert!(Goals::choose(&[]).expect("all").is_complete());
    }

    #[test]
    fn only_the_text_between_the_comments_is_replaced() {
        let page = format!("before\n{BEGIN}\nold\n{END}\nafter\n");
        let new = with_goals(&page, "new\n\n").expect("both comments");
        assert_eq!(new, format!("before\n{BEGIN}\n\nnew\n\n{END}\nafter\n"));
        assert_eq!(with_goals(&new, "new"), Some(new.clone()));
        assert_eq!(with_goals("before\nafter\n", "new"), None);
    }
}
