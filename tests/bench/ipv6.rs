//! The part `ipv6`: DHCPv6 beside our own DHCPv4 and beside Kea, and a second opinion by perfdhcp.

use std::fmt::Write;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::case::{Case, KEA, KEA_PAIR, Lab, PAIR, SINGLE};
use crate::measure::Measure;
use crate::overview::Overview;
use crate::report::{self, median, thousands};
use crate::turns::Compared;

pub(crate) const MEASURES: [Measure; 3] = [Measure::Dora64, Measure::Renew, Measure::Dora512];

pub(crate) const SINGLE6: &str = "leasehold6-single";
const PAIR6: &str = "leasehold6-pair";
const PAIR6_BOTH: &str = "leasehold6-pair-both";
const KEA6: &str = "kea6-single";
const KEA6_BOTH: &str = "kea6-single-both";
pub(crate) const KEA6_PAIR: &str = "kea6-hot-standby";

/// Each case of DHCPv6: its name and title, the case that it is made of, and what its clients ask for.
const CASES: [[&str; 4]; 6] = [
    [SINGLE6, "Leasehold, single", SINGLE, "address"],
    [PAIR6, "Leasehold, pair", PAIR, "address"],
    [PAIR6_BOTH, "Leasehold, pair, with prefix", PAIR, "both"],
    [KEA6, "Kea, single", KEA, "address"],
    [KEA6_BOTH, "Kea, single, with prefix", KEA, "both"],
    [KEA6_PAIR, "Kea, hot standby", KEA_PAIR, "address"],
];

const RATIOS: [[&str; 2]; 5] =
    [[PAIR6, PAIR], [PAIR6, KEA6], [PAIR6, KEA6_PAIR], [PAIR6_BOTH, PAIR], [PAIR6_BOTH, KEA6_BOTH]];

/// Returns the DHCPv6 forms of these cases, and our DHCPv4 pair.
pub(crate) fn cases(chosen: &[Case]) -> Vec<Case> {
    let find = |name| chosen.iter().find(|case| case.name == name);
    let ipv6 = CASES.into_iter().filter_map(|[name, title, of, ias]| {
        let mut case = find(of)?.with_ipv6(name, ias);
        case.title = title;
        Some(case)
    });
    find(PAIR).copied().into_iter().chain(ipv6).collect()
}

/// Writes the table for the page. `by_perfdhcp` has the results of [`perfdhcp`] by case.
pub(crate) fn table(
    out: &mut String,
    overview: &Overview<'_>,
    by_perfdhcp: &[(&str, f64)],
    leases: u32,
) {
    let Overview { cases, compared, .. } = overview;
    *out += "### DHCPv6\n\n";
    report::head(out, cases, "");
    overview.load_rows(out);
    report::row(out, cases, "New clients, 64 in flight, relative to DHCPv4", |case| {
        let rates = compared.paired_rates([case.name, PAIR], Measure::Dora64);
        RATIOS.contains(&[case.name, PAIR]).then(|| report::ratios(rates))
    });
    report::row(out, cases, "Served when perfdhcp offers the first row's rate", |case| {
        by_perfdhcp.iter().find(|(name, _)| *name == case.name).map(|(_, rate)| thousands(*rate))
    });
    overview.bindings_rows(out, leases);
    *out += "\n";
}

/// Writes the table of ratios.
pub(crate) fn ratios(out: &mut String, compared: &Compared) {
    *out += "### Ratios of the rates: median, and each round\n\n\
             | | new clients, 64 in flight | renewals | new clients, 512 in flight |\n|---|---|---|---|\n";
    for cases @ [one, other] in RATIOS {
        if compared.paired_rates(cases, Measure::Dora64).is_empty() {
            continue;
        }
        let cells = MEASURES.map(|measure| report::ratios(compared.paired_rates(cases, measure)));
        // Writing to a String does not fail.
        let _ = writeln!(out, "| {one} to {other} | {} |", cells.join(" | "));
    }
    *out += "\n";
}

/// Offers a fresh server the rate that our generator has found, and returns the rate served.
pub(crate) fn perfdhcp(
    lab: &Lab,
    case: &Case,
    compared: &Compared,
    duration: Duration,
) -> Result<f64> {
    let offered = median(compared.of(case.name, Measure::Dora64).map(|sample| sample.rate));
    let _running = lab.start(case)?;
    // perfdhcp has one destination, so the lab has an address that reaches both servers.
    let server = if case.to() == "all" { "2001:db8:ff::547" } else { "2001:db8:ff::1" };
    let wanted = if case.ias == Some("both") { "address-and-prefix" } else { "address-only" };
    let seconds = duration.as_secs().max(1);
    let line = format!(
        "perfdhcp -6 -A 1 -l 2001:db8:1::2 -g single -R 10000000 -e {wanted} \
         -r {offered:.0} -p {seconds} {server}"
    );
    let output = lab.namespace("load").command().args(line.split(' ')).output()?;
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let number = |name| text.rsplit_once(name)?.1.split_whitespace().next()?.parse::<f64>().ok();
    let served =
        number("Rate: ").filter(|rate| *rate > 0.0 && number("rejected leases: ") == Some(0.0));
    served.with_context(|| format!("{line}: {text}"))
}
