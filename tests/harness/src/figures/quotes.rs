//! The figures that the README and the sizing guide quote from the performance page.

use std::path::Path;

use anyhow::{Context, Result};

use super::sections;

/// The page that is quoted.
pub const SOURCE: &str = "docs/develop/performance.md";
/// The name of the generated section in each quoting page.
pub const SECTION: &str = "quote";

const COLUMNS: [&str; 2] = ["Leasehold, pair", "Kea, hot standby"];
/// The rows of the README: the title there, and the section and row in the source.
const HEADLINES: [[&str; 3]; 6] = [
    ["new clients per second, 64 in flight", "overview", "New clients per second, 64 in flight"],
    ["a lease is acknowledged when it is", "overview", "At its DHCPACK, a lease is"],
    ["outage after a server is killed", "overview", "killed: time without any DHCPACK"],
    ["outage after a server hangs", "overview", "hangs: time without any DHCPACK"],
    ["at 1,000 clients per second: CPU time per client", "everyday", "CPU time per client"],
    ["at 1,000 clients per second: median latency", "everyday", "Time to a lease, p50"],
];

/// Returns the path of each quoting page below `root`, and the text that its section must have.
pub fn expected(root: &Path) -> Result<[(&'static str, String); 2]> {
    let source = sections::read(&root.join(SOURCE))?;
    Ok([("README.md", readme(&source)?), ("docs/operate/scale.md", sizing(&source)?)])
}

/// Rewrites the quotes in the pages below `root`.
pub fn update(root: &Path) -> Result<()> {
    let quotes = expected(root)?;
    quotes.iter().try_for_each(|(path, text)| sections::rewrite(&root.join(path), SECTION, text))
}

fn readme(source: &str) -> Result<String> {
    let mut text = format!("| | {} |\n| --- | ---: | ---: |\n", COLUMNS.join(" | "));
    for [title, section, row] in HEADLINES {
        let [ours, kea] = COLUMNS.map(|column| figure(source, section, row, column));
        text += &format!("| {title} | {} | {} |\n", ours?.value, kea?.value);
    }
    let (overview, everyday) = (setup(source, "overview")?, setup(source, "everyday")?);
    text += &format!("\nMeasured with {overview}.");
    if everyday != overview {
        text += &format!(" The rows at 1,000 clients per second are from {everyday}.");
    }
    Ok(text)
}

fn sizing(source: &str) -> Result<String> {
    let memory = |section, kind| -> Result<String> {
        let Figure { prefix: count, value } =
            figure(source, section, " leases: resident memory", "Leasehold, single")?;
        Ok(format!("{value} for {count} {kind} leases"))
    };
    let (ipv4, ipv6) = (memory("overview", "IPv4")?, memory("ipv6", "IPv6 address")?);
    Ok(format!("Every server keeps all leases in memory: {ipv4}, and {ipv6}."))
}

/// Returns the build and the CPU, with which a section's provenance line begins.
fn setup<'a>(source: &'a str, section: &str) -> Result<&'a str> {
    let line = sections::get(source, section)?.lines().next_back();
    let setup = line.and_then(|line| line.strip_prefix('*')?.split(';').next());
    setup.with_context(|| format!("{SOURCE}: section `{section}` has no provenance line"))
}

struct Figure<'a> {
    /// The row's title, without the ending by which it was found.
    prefix: &'a str,
    /// The cell, without the range in parentheses.
    value: &'a str,
}

/// Looks up a cell in a section's first table. `row` is the ending of the row's title.
fn figure<'a>(source: &'a str, section: &str, row: &str, column: &str) -> Result<Figure<'a>> {
    let lines = sections::get(source, section)?.lines().skip_while(|line| !line.starts_with('|'));
    let mut rows = lines.map_while(|line| Some(line.strip_prefix('|')?.split('|').map(str::trim)));
    let at = rows.next().and_then(|head| head.skip(1).position(|title| title == column));
    let figure = rows.find_map(|mut cells| {
        let prefix = cells.next()?.strip_suffix(row)?;
        let value = cells.nth(at?)?.split(" (").next()?;
        (value != "-").then_some(Figure { prefix, value })
    });
    figure.with_context(|| format!("{SOURCE}: section `{section}` lacks {row:?} for {column:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_measured_cell_is_quoted() {
        let page =
            "<!-- bench:s -->\n| | A | B |\n|-|-|-|\n| rate | - | 2 (1 to 3) |\n<!-- /bench -->";
        let value = |column| figure(page, "s", "rate", column).ok().map(|it| it.value);
        assert_eq!(["A", "B", "C"].map(value), [None, Some("2"), None]);
    }
}
