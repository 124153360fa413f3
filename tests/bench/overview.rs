//! The table of docs/develop/performance.md: a column for each server, and a row for each figure.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

use crate::Options;
use crate::bindings::Loaded;
use crate::case::Case;
use crate::failover::{self, Hit, Outcome};
use crate::measure::{Measure, Sample};
use crate::report::{median, range, thousands};
use crate::turns::Compared;

pub(crate) const MEASURES: [Measure; 5] =
    [Measure::Paced, Measure::Dora64, Measure::Renew, Measure::QueryIp, Measure::Dora512];
pub(crate) const HITS: [Hit; 2] = [Hit::Kill, Hit::Stop];

/// The lines of a page before and after the table.
const BEGIN: &str = "<!-- `make bench` writes from here. -->";
const END: &str = "<!-- `make bench` writes up to here. -->";

/// Everything that was measured for the table.
pub(crate) struct Overview<'a> {
    pub(crate) cases: &'a [Case],
    pub(crate) compared: Compared,
    pub(crate) failovers: Vec<Outcome>,
    pub(crate) loaded: Vec<Loaded>,
}

// Writing to a String does not fail, so the results of `write!` are ignored.
impl Overview<'_> {
    /// Writes the parameters of the run, and the table.
    pub(crate) fn table(&self, out: &mut String, options: &Options) {
        let samples = self.compared.rounds.iter().flatten();
        let _ = writeln!(
            out,
            "Rounds: {}, each with loads of {} s in {} turns. The table has their medians, and in \
             brackets the lowest and highest rate. Other processes used {:.0} % of one core \
             (median). The load went on for {} s after each fault.\n",
            options.rounds,
            options.duration.as_secs_f64(),
            options.turns,
            median(samples.map(|sample| sample.other_percent)),
            options.after_fault.as_secs_f64(),
        );
        self.row(out, "", |case| Some(case.title.to_owned()));
        let _ = writeln!(out, "|---|{}", "---:|".repeat(self.cases.len()));
        self.row(out, "At its DHCPACK, a lease is", |case| Some(case.durability.to_owned()));
        self.load_rows(out);
        self.failover_rows(out);
        self.bindings_rows(out, options.bindings);
        let _ = writeln!(out);
    }

    fn row(&self, out: &mut String, title: &str, cell: impl Fn(&Case) -> Option<String>) {
        let cell = |case| cell(case).unwrap_or_else(|| "-".to_owned());
        let cells: Vec<String> = self.cases.iter().map(cell).collect();
        let _ = writeln!(out, "| {title} | {} |", cells.join(" | "));
    }

    fn load_rows(&self, out: &mut String) {
        let values = |case: &Case, measure, value: fn(&Sample) -> f64| {
            let values: Vec<f64> = self.compared.of(case.name, measure).map(value).collect();
            (!values.is_empty()).then_some(values)
        };
        for (title, measure) in [
            ("New clients per second, 64 in flight", Measure::Dora64),
            ("New clients per second, 512 in flight", Measure::Dora512),
            ("Renewals per second", Measure::Renew),
            ("Leasequeries per second, UDP", Measure::QueryIp),
        ] {
            self.row(out, title, |case| {
                let rates = values(case, measure, |sample| sample.rate)?;
                Some(format!("{} ({})", thousands(median(&rates)), range(&rates)))
            });
        }
        self.row(out, "CPU time per new client, 64 in flight", |case| {
            let times = values(case, Measure::Dora64, |sample| sample.server_us)?;
            Some(format!("{} µs", thousands(median(times))))
        });
        let mut latency = |title, value| {
            self.row(out, title, |case| {
                Some(format!("{:.2} ms", median(values(case, Measure::Paced, value)?)))
            });
        };
        latency("Time to a lease at 1,000 new clients per second, p50", |sample| sample.p50_ms);
        latency("Time to a lease at 1,000 new clients per second, p99", |sample| sample.p99_ms);
        self.row(out, "Addresses given to two clients", |case| {
            let samples = self.compared.rounds.iter().flatten().filter(|s| s.case == case.name);
            let faults = self.failovers.iter().filter(|outcome| outcome.case == case.name);
            let counts =
                samples.map(|each| each.duplicates).chain(faults.map(|each| each.duplicates));
            counts.reduce(|sum, count| sum + count).map(|sum| sum.to_string())
        });
    }

    fn failover_rows(&self, out: &mut String) {
        for hit in HITS {
            let mut row = |figure: &str, cell: fn(&Outcome) -> String| {
                self.row(out, &format!("{}: {figure}", hit.title()), |case| {
                    let mut outcomes = self.failovers.iter();
                    outcomes.find(|each| each.case == case.name && each.hit == hit).map(cell)
                });
            };
            row("time without any DHCPACK", |each| failover::time_text(each.gap));
            row("time until full service", |each| failover::time_text(each.restored));
            row("leases that the survivor lacks", |each| {
                format!("{} of {}", each.lost, thousands(each.acked_before as f64))
            });
        }
    }

    fn bindings_rows(&self, out: &mut String, bindings: u32) {
        let mut row = |figure: &str, cell: fn(&Loaded) -> Option<String>| {
            self.row(out, &format!("{} leases: {figure}", thousands(bindings.into())), |case| {
                self.loaded.iter().find(|each| each.case == case.name).and_then(cell)
            });
        };
        row("resident memory", |each| Some(format!("{} MiB", each.resident.first()?.1 >> 20)));
        row("start after SIGKILL", |each| Some(format!("{:.2} s", each.killed.as_secs_f64())));
        row("start after a clean stop", |each| {
            Some(format!("{:.2} s", each.stopped.as_secs_f64()))
        });
        row("bulk leasequery, addresses per second", |each| each.bulk_rate.map(thousands));
    }
}

/// A Markdown page with the two markers.
pub(crate) struct Page<'a> {
    path: &'a Path,
    before: String,
    after: String,
}

impl<'a> Page<'a> {
    pub(crate) fn read(path: &'a Path) -> Result<Self> {
        let name = path.display();
        let text = fs::read_to_string(path).with_context(|| format!("cannot read {name}"))?;
        let parts = text.split_once(BEGIN).and_then(|(before, rest)| {
            Some((before.to_owned(), rest.split_once(END)?.1.to_owned()))
        });
        let (before, after) =
            parts.with_context(|| format!("{name} lacks the lines {BEGIN} and {END}"))?;
        Ok(Page { path, before, after })
    }

    /// Replaces the text between the markers.
    pub(crate) fn write(self, text: &str) -> Result<()> {
        let Page { path, before, after } = self;
        fs::write(path, format!("{before}{BEGIN}\n\n{}\n\n{END}{after}", text.trim()))
            .with_context(|| format!("cannot write {}", path.display()))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::case::{self, KEA, PAIR};

    #[test]
    fn the_table_has_medians_of_its_own_servers_only() {
        let cases: Vec<Case> =
            case::ALL.into_iter().filter(|case| [PAIR, KEA].contains(&case.name)).collect();
        let round =
            |rate| vec![Sample::with_rate(PAIR, rate), Sample::with_rate("baseline-pair", 777.0)];
        let rounds = [3000.0, 1000.0, 1500.0].map(round).into();
        let compared = Compared { rounds, failures: vec![] };
        let overview = Overview { cases: &cases, compared, failovers: vec![], loaded: vec![] };
        let mut text = String::new();
        overview.table(&mut text, &Options::parse_from(["leasehold-bench"]));
        let row = "| New clients per second, 64 in flight | 1,500 (1,000 to 3,000) | - |";
        assert!(text.contains(row), "{text}");
        assert!(!text.contains("777"), "{text}");
    }

    #[test]
    fn only_the_text_between_the_markers_is_replaced() -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, format!("before\n{BEGIN}\nold\n{END}\nafter\n"))?;
        for _ in 0..2 {
            Page::read(file.path())?.write("new\n\n")?;
            assert_eq!(
                fs::read_to_string(&file)?,
                format!("before\n{BEGIN}\n\nnew\n\n{END}\nafter\n")
            );
        }
        fs::write(&file, format!("{END}\n{BEGIN}\n"))?;
        assert!(Page::read(file.path()).is_err());
        Ok(())
    }

    #[test]
    fn the_performance_page_has_the_markers() -> Result<()> {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/develop/performance.md");
        Page::read(&path).map(drop)
    }
}
