//! `--family`: whether a command is about IPv4, IPv6 or both.

use super::pages::Page;
use crate::client::AdminClient;
use crate::terminal::output::{Listing, OutputFormat};
use anyhow::{Result, bail};
use clap::{Args, ValueEnum};
use serde::de::IgnoredAny;
use std::io::{self, BufWriter, StdoutLock};

/// The address families that a command shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Family {
    Ipv4,
    Ipv6,
    All,
}

type Printed = Listing<BufWriter<StdoutLock<'static>>>;

impl Family {
    /// Prints one listing with the rows of the chosen families.
    pub(crate) fn list(
        self,
        format: OutputFormat,
        ipv4: impl FnOnce(&mut Printed) -> Result<()>,
        ipv6: impl FnOnce(&mut Printed) -> Result<()>,
    ) -> Result<()> {
        if self == Family::All && format == OutputFormat::Csv {
            bail!(
                "IPv4 and IPv6 listings have different columns; for CSV, use --family ipv4 or ipv6"
            );
        }
        let mut listing = Listing::new(BufWriter::new(io::stdout().lock()), format);
        if self != Family::Ipv6 {
            ipv4(&mut listing)?;
        }
        if self != Family::Ipv4 {
            listing.next_table()?;
            ipv6(&mut listing)?;
        }
        Ok(listing.finish()?)
    }
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct FamilyArgument {
    /// The address family. The default is ipv6 if you specify an IPv6 address or a DUID, and ipv4
    /// otherwise
    #[arg(long, value_enum)]
    family: Option<Family>,
}

impl FamilyArgument {
    /// Says on standard error that the default family has hidden IPv6 items. `path` lists them, and
    /// `query` selects them. The caller must not have arguments that exist only in IPv4.
    pub(crate) fn note_omitted(self, api: &AdminClient, what: &str, path: &str, query: &str) {
        if self.is_default() {
            let rest =
                format!("{what} are not shown; to see them, add --family ipv6 or --family all");
            note_ipv6(api, &format!("{path}?{query}"), &rest);
        }
    }

    /// True if the user has named no family.
    pub(crate) fn is_default(self) -> bool {
        self.family.is_none()
    }

    /// Returns the families to show. The parameters say whether another argument exists only in IPv4,
    /// or only in IPv6.
    pub(crate) fn choose(self, needs_ipv4: bool, needs_ipv6: bool) -> Result<Family> {
        match (self.family, needs_ipv4, needs_ipv6) {
            (_, true, true) => bail!("IPv4 and IPv6 arguments cannot be combined"),
            (Some(Family::Ipv4), _, true) => {
                bail!("an IPv6 address or a DUID cannot be combined with --family ipv4")
            }
            (Some(Family::Ipv6), true, _) => {
                bail!(
                    "an IPv4 address or a client identifier cannot be combined with --family ipv6"
                )
            }
            (_, _, true) => Ok(Family::Ipv6),
            (Some(family), false, _) => Ok(family),
            _ => Ok(Family::Ipv4),
        }
    }
}

/// Prints "N IPv6 `rest`" on standard error if `path` lists any items.
pub(crate) fn note_ipv6(api: &AdminClient, path: &str, rest: &str) {
    // The note is optional, and release 0.1.0 has no IPv6.
    let Ok(page) = api.get::<Page<IgnoredAny>>(path) else { return };
    let more = if page.next.is_some() { " or more" } else { "" };
    if let count @ 1.. = page.items.len() {
        eprintln!("{count}{more} IPv6 {rest}");
    }
}

#[cfg(test)]
mod tests {
    use super::Family::{All, Ipv4, Ipv6};
    use super::*;

    #[test]
    fn other_arguments_imply_a_family_and_must_not_contradict_it() {
        let check = |family, expected: [Option<Family>; 4]| {
            let needs = [(false, false), (true, false), (false, true), (true, true)];
            let chosen = needs.map(|(v4, v6)| FamilyArgument { family }.choose(v4, v6).ok());
            assert_eq!(chosen, expected, "{family:?}");
        };
        check(None, [Some(Ipv4), Some(Ipv4), Some(Ipv6), None]);
        check(Some(Ipv4), [Some(Ipv4), Some(Ipv4), None, None]);
        check(Some(Ipv6), [Some(Ipv6), None, Some(Ipv6), None]);
        check(Some(All), [Some(All), Some(Ipv4), Some(Ipv6), None]);
    }
}
