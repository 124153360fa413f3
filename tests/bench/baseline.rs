//! Compares the rates of this build of Leasehold with those of another build, the baseline.

use std::fmt::Write;

use crate::case::Case;
use crate::measure;
use crate::report::{median, thousands};
use crate::turns::Compared;

/// Writes the table of ratios, unless no baseline was measured.
///
/// Only samples of the same round are divided, because only they took turns with each other.
pub(crate) fn table(out: &mut String, cases: &[Case], compared: &Compared) {
    let mut rows = String::new();
    for case in cases {
        let Some(baseline) = case.baseline() else { continue };
        for measure in measure::ALL.into_iter().filter(|measure| measure.is_rate()) {
            let rates = compared.paired_rates([case.name, baseline.name], measure);
            if rates.is_empty() {
                continue;
            }
            let ratios: Vec<f64> = rates.iter().map(|[now, before]| now / before).collect();
            let each: Vec<String> = ratios.iter().map(|ratio| format!("{ratio:.3}")).collect();
            // Writing to a String does not fail.
            let _ = writeln!(
                rows,
                "| {} | {} | {} | {} | {:.3} | {} |",
                case.name,
                measure.name(),
                thousands(median(rates.iter().map(|[now, _]| now))),
                thousands(median(rates.iter().map(|[_, before]| before))),
                median(&ratios),
                each.join(", "),
            );
        }
    }
    if !rows.is_empty() {
        let _ = writeln!(
            out,
            "### This build beside the baseline\n\n\
             | server | load | this build, per second | baseline, per second | median ratio | \
             ratio in each round |\n|---|---|---:|---:|---:|---|\n{rows}"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::{self, PAIR};
    use crate::measure::Sample;

    fn table_of(rounds: &[&[(&'static str, f64)]]) -> String {
        let samples = |round: &&[(&'static str, f64)]| {
            round.iter().map(|(case, rate)| Sample::with_rate(case, *rate)).collect()
        };
        let compared = Compared { rounds: rounds.iter().map(samples).collect(), failures: vec![] };
        let mut text = String::new();
        table(&mut text, &case::ALL, &compared);
        text
    }

    #[test]
    fn only_rates_of_the_same_round_are_divided() {
        let text = table_of(&[
            &[(PAIR, 900.0), ("baseline-pair", 1000.0)],
            &[(PAIR, 50.0)],
            &[("baseline-pair", 2000.0), (PAIR, 2000.0)],
        ]);
        let row = "| leasehold-pair | dora-64 | 1,450 | 1,500 | 0.950 | 0.900, 1.000 |";
        assert!(text.contains(row), "{text}");
    }

    #[test]
    fn there_is_no_table_without_a_baseline() {
        assert_eq!(table_of(&[&[(PAIR, 900.0)]]), "");
    }
}
