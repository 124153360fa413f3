//! The table of the part `worst-day`, with a column for each run.

use tests::load::storm::BulkQueries;

use super::Day;
use crate::failover::time_text;
use crate::report::thousands;

/// The causes of failed bulk leasequeries go to `details`, which is printed but not published.
pub(crate) fn table(out: &mut String, details: &mut String, days: &[Day]) {
    let names: Vec<&str> = days.iter().map(|day| day.case.title).collect();
    let (names, alignment) = (names.join(" | "), "---:|".repeat(days.len()));
    *out += &format!("### A provider's worst day\n\n| | {names} |\n|---|{alignment}\n");
    let mut row = |title: &str, cell: &dyn Fn(&Day) -> String| {
        let cells: Vec<String> = days.iter().map(cell).collect();
        *out += &format!("| {title} | {} |\n", cells.join(" | "));
    };
    row("Subscribers", &|day| thousands(day.region.subscribers.into()));
    row("Leader killed after", &|day| time_text(Some(day.kill.after)));
    row("99% served after", &|day| time_text(day.served.time_until(99)));
    row("100% served after", &|day| time_text(day.served.time_until(100)));
    row("Unserved subscribers", &|day| thousands(day.served.unserved as f64));
    row("Duplicate addresses and prefixes", &|day| thousands(day.served.duplicates as f64));
    row("Peak memory of the largest server", &|day| format!("{} MiB", day.memory >> 20));
    row("Relative to a tenth of the subscribers", &|day| memory_ratio(day, days));
    row("Peak rate, exchanges per second", &|day| thousands(day.served.timeline.peak_rate()));
    row("All exchanges at the peak rate", &|day| time_text(day.served.time_at_peak_rate()));
    row("Time until 99% are served, relative to that", &time_ratio);
    row("Rate during the backlog, of the peak", &|day| of_peak(day, day.served.timeline.backlog()));
    row("The same while clients offer the peak load", &|day| {
        of_peak(day, day.served.timeline.saturated_backlog())
    });
    row(
        "Bulk leasequeries completed",
        &bulk(|it| {
            [it.completed, BulkQueries::TOTAL].map(|count| thousands(count.into())).join(" of ")
        }),
    );
    row(
        "Clients in their responses, IPv4 and IPv6",
        &bulk(|it| it.clients.map(|count| thousands(count.into())).join(" and ")),
    );
    row(
        "Bulk leasequery attempts that failed",
        &bulk(|queries| thousands(queries.failures.values().sum::<u32>().into())),
    );
    row("Slowest bulk leasequery, with retries", &bulk(|it| time_text(Some(it.slowest))));
    row("Generator: CPU time", &|day| format!("{:.1} s", day.served.cpu_seconds));
    row("Generator: longest lag", &|day| time_text(Some(day.served.longest_lag)));
    *out += "\n";
    details.extend(days.iter().filter_map(retries));
}

fn bulk(cell: fn(&BulkQueries) -> String) -> impl Fn(&Day) -> String {
    move |day| day.bulk.as_ref().map_or("-".to_owned(), cell)
}

fn memory_ratio(day: &Day, days: &[Day]) -> String {
    let small = days.iter().find(|other| {
        other.case.name == day.case.name && other.region.subscribers < day.region.subscribers
    });
    small.map_or("-".to_owned(), |small| format!("{:.1}", day.memory as f64 / small.memory as f64))
}

fn time_ratio(day: &Day) -> String {
    match (day.served.time_until(99), day.served.time_at_peak_rate()) {
        (Some(time), Some(ideal)) => format!("{:.2}", time.div_duration_f64(ideal)),
        _ => "-".to_owned(),
    }
}

fn of_peak(day: &Day, (seconds, rate): (u32, f64)) -> String {
    match seconds {
        0 => "-".to_owned(),
        _ => format!("{:.2} for {seconds} s", rate / day.served.timeline.peak_rate()),
    }
}

fn retries(day: &Day) -> Option<String> {
    let failures = day.bulk.as_ref()?.failures.iter();
    let causes: Vec<String> = failures.map(|(cause, count)| format!("{cause} ({count})")).collect();
    let (title, size) = (day.case.title, thousands(day.region.subscribers.into()));
    (!causes.is_empty())
        .then(|| format!("Bulk leasequery retries ({title}; {size}): {}.\n\n", causes.join("; ")))
}
