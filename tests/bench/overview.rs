//! The tables of the parts `overview` and `ipv6`: a column for each server, and a row for each figure.

use crate::Options;
use crate::bindings::Loaded;
use crate::case::Case;
use crate::failover::{self, Hit, Outcome};
use crate::measure::{Measure, Sample};
use crate::report::{self, median, range, ratios, thousands};
use crate::turns::Compared;

pub(crate) const MEASURES: [Measure; 4] =
    [Measure::Dora64, Measure::Renew, Measure::QueryIp, Measure::Dora512];
pub(crate) const HITS: [Hit; 2] = [Hit::Kill, Hit::Stop];

/// Everything that was measured for the table.
pub(crate) struct Overview<'a> {
    pub(crate) cases: &'a [Case],
    pub(crate) compared: Compared,
    pub(crate) failovers: Vec<Outcome>,
    pub(crate) loaded: Vec<Loaded>,
}

impl Overview<'_> {
    /// Writes the table, and the parameters of the run.
    pub(crate) fn table(&self, out: &mut String, options: &Options) {
        *out += "### Throughput, failover and memory\n\n";
        report::head(out, self.cases, "");
        self.row(out, "At its DHCPACK, a lease is", |case| Some(case.durability.to_owned()));
        self.load_rows(out);
        self.failover_rows(out);
        self.bindings_rows(out, options.bindings);
        let samples = self.compared.rounds.iter().flatten();
        *out += &format!(
            "\nTurns per load: {}. Other processes used {:.0}% of one core. The load continued for \
             {} s after each fault.\n\n",
            options.turns,
            median(samples.map(|sample| sample.other_percent)),
            options.after_fault.as_secs_f64(),
        );
    }

    fn row(&self, out: &mut String, title: &str, cell: impl Fn(&Case) -> Option<String>) {
        report::row(out, self.cases, title, cell);
    }

    pub(crate) fn load_rows(&self, out: &mut String) {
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
        self.row(out, "New clients, 64 in flight, relative to Kea's hot standby", |case| {
            let kea = self.cases.iter().find(|other| case.is_compared_with(other))?;
            Some(ratios(self.compared.paired_rates([case.name, kea.name], Measure::Dora64)))
        });
        self.row(out, "CPU time per new client, 64 in flight", |case| {
            let times = values(case, Measure::Dora64, |sample| sample.server_us)?;
            Some(format!("{} µs", thousands(median(times))))
        });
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

    pub(crate) fn bindings_rows(&self, out: &mut String, bindings: u32) {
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

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::case::{self, KEA, KEA_PAIR, PAIR};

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
    fn only_pairs_are_compared_with_keas_hot_standby() {
        let rates = [(PAIR, 800.0), (KEA, 400.0), (KEA_PAIR, 100.0)];
        let cases: Vec<Case> =
            case::ALL.into_iter().filter(|case| rates.iter().any(|it| it.0 == case.name)).collect();
        let rounds = vec![rates.map(|(case, rate)| Sample::with_rate(case, rate)).into()];
        let (compared, mut text) = (Compared { rounds, failures: vec![] }, String::new());
        Overview { cases: &cases, compared, failovers: vec![], loaded: vec![] }
            .load_rows(&mut text);
        assert!(text.contains("hot standby | 8.00 (8.00) | - | - |"), "{text}");
    }
}
