//! The page of `--page`, in which each part rewrites its own section.

use std::fs;
use std::path::{Path, PathBuf};

use ::tests::figures::{quotes, sections};
use anyhow::{Context, Result};
use clap::ValueEnum;

use crate::chart;
use crate::parts::{Part, Tables};

pub(crate) struct Page {
    path: PathBuf,
    /// The parts that have a section, in the page's order.
    pub(crate) parts: Vec<Part>,
}

impl Page {
    /// Checks all markers, so that a mistake is reported before minutes of measuring.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let text = sections::read(path)?;
        let part = |name| {
            sections::get(&text, name)?;
            Part::from_str(name, false).ok().with_context(|| format!("there is no part `{name}`"))
        };
        let parts = sections::names(&text).map(part).collect::<Result<_>>();
        let parts = parts.with_context(|| path.display().to_string())?;
        Ok(Page { path: fs::canonicalize(path)?, parts })
    }

    /// Rewrites the part's section and chart, and the quotes in other pages. A failed part leaves
    /// its previous figures in place.
    pub(crate) fn write(&self, part: Part, tables: &Tables, provenance: &str) -> Result<()> {
        if tables.has_failed || !self.parts.contains(&part) {
            eprintln!("leasehold-bench: `{part}` was not written to {}", self.path.display());
            return Ok(());
        }
        let mut text = String::new();
        if let Some(svg) = &tables.chart {
            let name = format!("{part}.svg");
            crate::write_file(&self.path.with_file_name(&name), svg)?;
            text += &format!("![{}]({name})\n\n", chart::TITLE);
        }
        text.extend([without_heading(&tables.own).trim(), "\n\n", provenance]);
        sections::rewrite(&self.path, &part.to_string(), &text)?;
        let root = self.path.ancestors().find(|root| root.join(quotes::SOURCE) == self.path);
        root.map_or(Ok(()), quotes::update)
    }
}

/// The page has its own heading for each section.
fn without_heading(text: &str) -> &str {
    text.strip_prefix('#').and_then(|rest| rest.split_once('\n')).map_or(text, |(_, body)| body)
}

#[cfg(test)]
mod tests {
    use ::tests::pages::root;

    use super::*;

    #[test]
    fn the_sections_of_our_pages_name_parts() -> Result<()> {
        for path in [quotes::SOURCE, "docs/develop/benchmarks.md"] {
            assert!(!Page::open(&root().join(path))?.parts.is_empty(), "{path}");
        }
        Ok(())
    }

    #[test]
    fn only_a_successful_part_replaces_its_section_and_chart() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("page.md");
        fs::write(&path, "<!-- bench:latency -->old<!-- /bench -->")?;
        let new = "![Latency against offered load](latency.svg)\n\nnew\n\n*here*";
        for (has_failed, expected) in [(true, "old"), (false, new)] {
            let (own, chart) = ("### Title\n\nnew\n".to_owned(), Some("<svg/>".to_owned()));
            let tables = Tables { own, details: "baseline".to_owned(), chart, has_failed };
            Page::open(&path)?.write(Part::Latency, &tables, "*here*")?;
            assert_eq!(sections::get(&sections::read(&path)?, "latency")?, expected);
            assert_eq!(path.with_file_name("latency.svg").exists(), !has_failed);
        }
        Ok(())
    }
}
