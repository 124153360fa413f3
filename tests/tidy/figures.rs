//! The README and the sizing guide agree with the performance page.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use tests::figures::{quotes, sections};

use crate::samples::assert_rejected;
use crate::sources::{read, root};

fn check_quotes(root: &Path) -> Result<()> {
    for (path, expected) in quotes::expected(root)? {
        let page = sections::read(&root.join(path))?;
        let present = sections::get(&page, quotes::SECTION)?;
        ensure!(present == expected, "{path} is stale: run with UPDATE_DOCS=1");
    }
    Ok(())
}

#[test]
fn quoted_figures_are_those_of_the_performance_page() -> Result<()> {
    if std::env::var_os("UPDATE_DOCS").is_some() {
        quotes::update(&root())?;
    }
    check_quotes(&root())
}

#[test]
fn a_changed_quote_is_rejected() -> Result<()> {
    let copy = tempfile::tempdir()?;
    let write = |path: &str, text: &str| -> Result<()> {
        let path = copy.path().join(path);
        fs::create_dir_all(path.parent().context("no parent folder")?)?;
        Ok(fs::write(path, text)?)
    };
    write(quotes::SOURCE, &read(quotes::SOURCE)?)?;
    let pages = quotes::expected(copy.path())?;
    for (changed, _) in &pages {
        for (path, quote) in &pages {
            let quote = if path == changed { quote.replace('0', "1") } else { quote.clone() };
            write(path, &format!("<!-- bench:{} -->{quote}<!-- /bench -->", quotes::SECTION))?;
        }
        assert_rejected(check_quotes(copy.path()), &format!("{changed} is stale"));
    }
    Ok(())
}
