//! Reads the tables of docs/reference/format-5.md, so that tests can check them.

use std::fs;

use anyhow::{Result, ensure};

/// A row of a table: the words in backquotes of its first two cells.
pub(crate) struct Row {
    pub(crate) old: Vec<String>,
    pub(crate) today: Vec<String>,
}

/// Returns the rows below a heading of the third level.
pub(crate) fn rows(heading: &str) -> Result<Vec<Row>> {
    let page = fs::read_to_string(tests::pages::root().join("docs/reference/format-5.md"))?;
    let below = page.lines().skip_while(|line| line.strip_prefix("### ") != Some(heading)).skip(1);
    let lines = below.take_while(|line| !line.starts_with('#'));
    let rows = lines.filter_map(|line| {
        let quoted = |cell: &str| cell.split('`').skip(1).step_by(2).map(str::to_owned).collect();
        let mut cells = line.strip_prefix('|')?.split('|').map(quoted);
        Some(Row { old: cells.next()?, today: cells.next()? })
    });
    let rows: Vec<Row> = rows.filter(|row| !row.old.is_empty()).collect();
    ensure!(!rows.is_empty(), "format-5.md has no table below `{heading}`");
    Ok(rows)
}
