//! What all tables share: rows, medians and the format of numbers. Also the tables of the part
//! `loads`.

use std::borrow::Borrow;
use std::fmt::Write;

use crate::case::Case;
use crate::measure::{Measure, Sample};
use crate::turns::Compared;

/// Begins a table with a column for each case.
pub(crate) fn head(out: &mut String, cases: &[Case], corner: &str) {
    row(out, cases, corner, |case| Some(case.title.to_owned()));
    *out += &format!("|---|{}\n", "---:|".repeat(cases.len()));
}

/// Writes a row with a cell for each case, unless all cells are empty.
pub(crate) fn row(
    out: &mut String,
    cases: &[Case],
    title: &str,
    cell: impl Fn(&Case) -> Option<String>,
) {
    let cells: Vec<Option<String>> = cases.iter().map(cell).collect();
    if cells.iter().any(Option::is_some) {
        let cells: Vec<&str> = cells.iter().map(|cell| cell.as_deref().unwrap_or("-")).collect();
        *out += &format!("| {title} | {} |\n", cells.join(" | "));
    }
}

/// Writes a table for each load.
pub(crate) fn loads(out: &mut String, cases: &[Case], measures: &[Measure], compared: &Compared) {
    for &measure in measures {
        // Writing to a String does not fail.
        let _ = writeln!(
            out,
            "### {}\n\n\
             | server | per second | lowest to highest | p50 ms | p99 ms | drops % | server CPU µs each | \
             generator CPU µs each | other processes, % of a core | addresses given twice |\n\
             |---|---:|---:|---:|---:|---:|---:|---:|---:|---:|",
            measure.title()
        );
        for case in cases {
            let samples = || compared.of(case.name, measure);
            let of = |value: fn(&Sample) -> f64| median(samples().map(value));
            let rates: Vec<f64> = samples().map(|sample| sample.rate).collect();
            if rates.is_empty() {
                continue;
            }
            let _ = writeln!(
                out,
                "| {} | {} | {} | {:.2} | {:.2} | {:.2} | {:.0} | {:.0} | {:.0} | {} |",
                case.name,
                thousands(median(&rates)),
                range(&rates),
                of(|sample| sample.p50_ms),
                of(|sample| sample.p99_ms),
                of(|sample| sample.drop_percent),
                of(|sample| sample.server_us),
                of(|sample| sample.generator_us),
                of(|sample| sample.other_percent),
                samples().map(|sample| sample.duplicates).sum::<u64>(),
            );
        }
        let _ = writeln!(out);
    }
}

/// Returns the median, or NaN if there are no values.
pub(crate) fn median(values: impl IntoIterator<Item = impl Borrow<f64>>) -> f64 {
    let mut values: Vec<f64> = values.into_iter().map(|value| *value.borrow()).collect();
    values.sort_by(f64::total_cmp);
    match values.len() {
        0 => f64::NAN,
        count if count % 2 == 1 => values[count / 2],
        count => f64::midpoint(values[count / 2 - 1], values[count / 2]),
    }
}

/// Divides the two values of each round, and returns "MEDIAN (FIRST, SECOND, ...)".
pub(crate) fn ratios(rounds: impl IntoIterator<Item = [f64; 2]>) -> String {
    let ratios: Vec<f64> = rounds.into_iter().map(|[one, other]| one / other).collect();
    let each: Vec<String> = ratios.iter().map(|ratio| format!("{ratio:.2}")).collect();
    format!("{:.2} ({})", median(&ratios), each.join(", "))
}

/// Returns a table row with the medians of two values over the rounds, and their [`ratios`].
pub(crate) fn ratio_row<R>(
    title: &str,
    rounds: &[R],
    pair: fn(&R) -> [f64; 2],
    format: fn(f64) -> String,
) -> String {
    let [own, reference] =
        [0, 1].map(|index| format(median(rounds.iter().map(|round| pair(round)[index]))));
    format!("| {title} | {own} | {reference} | {} |\n", ratios(rounds.iter().map(pair)))
}

/// Returns a number with two decimal places.
pub(crate) fn decimals(value: f64) -> String {
    format!("{value:.2}")
}

/// Returns "LOWEST to HIGHEST".
pub(crate) fn range(values: &[f64]) -> String {
    let extreme =
        |pick: fn(f64, f64) -> f64| thousands(values.iter().copied().fold(f64::NAN, pick));
    format!("{} to {}", extreme(f64::min), extreme(f64::max))
}

/// Returns a number with a comma between thousands.
pub(crate) fn thousands(value: f64) -> String {
    let digits = format!("{value:.0}");
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_grouped_by_thousands() {
        let check = |value, expected| assert_eq!(thousands(value), expected);
        check(7.4, "7");
        check(999.0, "999");
        check(1000.0, "1,000");
        check(1_234_567.0, "1,234,567");
    }

    #[test]
    fn the_median_of_an_even_number_is_between_the_two_in_the_middle() {
        assert_eq!(median([1.0, 5.0, 2.0]), 2.0);
        assert_eq!(median([1.0, 5.0]), 3.0);
        assert!(median([0.0; 0]).is_nan());
    }
}
