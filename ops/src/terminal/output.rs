//! Listings: a table for people, JSON and CSV for scripts.

use clap::{Args, ValueEnum};
use ops_tables::TableWriter;
use serde::Serialize;
use std::io::{self, Write};

/// The format of a listing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum OutputFormat {
    /// A human-readable table.
    #[default]
    Table,
    /// A JSON array of objects.
    Json,
    /// Comma-separated values with a header row (RFC 4180).
    Csv,
}

/// The argument of every listing.
#[derive(Debug, Clone, Args)]
pub(crate) struct Output {
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    pub(crate) output: OutputFormat,
}

/// A row of a listing.
pub(crate) trait Row: Serialize {
    /// The names of the columns in lower case.
    const COLUMNS: &'static [&'static str];

    /// Columns that a table leaves out until a row has a value for them.
    const RARE: &'static [&'static str] = &[];

    /// Returns one text for each column. A missing value is an empty text.
    fn cells(&self) -> Vec<String>;

    /// Returns each column whose value people see in another form, and that form.
    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        None
    }
}

/// Prints rows page by page.
pub(crate) struct Listing<W> {
    out: W,
    format: OutputFormat,
    printed: usize,
    /// The width of each column of a table. `None` if the column is left out.
    widths: Vec<Option<usize>>,
    omits_empty_tables: bool,
}

impl<W: Write> Listing<W> {
    pub(crate) fn new(out: W, format: OutputFormat) -> Listing<W> {
        Listing { out, format, printed: 0, widths: Vec::new(), omits_empty_tables: false }
    }

    /// Prints no heading for a table without rows.
    pub(crate) fn omit_empty_tables(&mut self) {
        self.omits_empty_tables = true;
    }

    /// Prints some rows. The first page determines the widths of a table. If a later page needs a
    /// rare column, the heading is printed again.
    pub(crate) fn page<R: Row>(&mut self, rows: &[R]) -> io::Result<()> {
        match self.format {
            OutputFormat::Table if rows.is_empty() && self.omits_empty_tables => Ok(()),
            OutputFormat::Table => self.table_page(rows),
            OutputFormat::Csv => self.csv_page(rows),
            OutputFormat::Json => self.json_page(rows),
        }
    }

    /// Lets rows of another type follow. They get a table of their own, or go into the same array.
    pub(crate) fn next_table(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.widths).is_empty() { Ok(()) } else { writeln!(self.out) }
    }

    /// Prints the text after the last row.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        if self.format == OutputFormat::Json {
            self.out.write_all(if self.printed == 0 { b"[]\n" } else { b"\n]\n" })?;
        }
        self.out.flush()
    }

    fn table_page<R: Row>(&mut self, rows: &[R]) -> io::Result<()> {
        let cells: Vec<Vec<String>> = rows.iter().map(table_cells).collect();
        let longest: Vec<usize> = (0..R::COLUMNS.len())
            .map(|column| cells.iter().map(|row| row[column].chars().count()).max().unwrap_or(0))
            .collect();
        let known = |column: usize| self.widths.get(column).copied().flatten();
        let columns = R::COLUMNS.iter().zip(longest).enumerate();
        let widths: Vec<Option<usize>> = columns
            .map(|(column, (name, longest))| match known(column) {
                None if longest == 0 && R::RARE.contains(name) => None,
                width => Some(width.unwrap_or_else(|| longest.max(heading(name).len()))),
            })
            .collect();
        if widths != self.widths {
            self.widths = widths;
            let names: Vec<String> = R::COLUMNS.iter().map(|name| heading(name)).collect();
            self.table_line(&names)?;
        }
        for row in cells {
            let shown: Vec<String> = row
                .into_iter()
                .map(|cell| if cell.is_empty() { "-".to_owned() } else { cell })
                .collect();
            self.table_line(&shown)?;
        }
        Ok(())
    }

    fn table_line(&mut self, cells: &[String]) -> io::Result<()> {
        let mut line = String::new();
        for (cell, width) in cells.iter().zip(&self.widths) {
            if let Some(width) = width {
                line.push_str(&format!("{cell:width$}  "));
            }
        }
        writeln!(self.out, "{}", line.trim_end())
    }

    fn csv_page<R: Row>(&mut self, rows: &[R]) -> io::Result<()> {
        let mut page = TableWriter::new(&mut self.out);
        if self.printed == 0 {
            page.row(R::COLUMNS)?;
        }
        rows.iter().try_for_each(|row| page.row(&row.cells()))?;
        page.flush()?;
        // The header is printed once, even if the first page is empty.
        self.printed += rows.len().max(1);
        Ok(())
    }

    fn json_page<R: Row>(&mut self, rows: &[R]) -> io::Result<()> {
        for row in rows {
            self.out.write_all(if self.printed == 0 { b"[\n" } else { b",\n" })?;
            serde_json::to_writer(&mut self.out, row)?;
            self.printed += 1;
        }
        Ok(())
    }
}

/// Keeps the text of users from controlling the terminal.
pub(crate) fn printable(text: &str) -> String {
    text.replace(char::is_control, "\u{fffd}")
}

fn table_cells<R: Row>(row: &R) -> Vec<String> {
    let mut cells = row.cells();
    for (column, text) in row.for_people() {
        if let Some(position) = R::COLUMNS.iter().position(|name| *name == column) {
            cells[position] = text;
        }
    }
    cells
}

/// Returns the heading of a column in a table. CSV keeps the released name.
fn heading(column: &str) -> String {
    let suffix = ["stands_for_", "standing_"].iter().find_map(|prefix| column.strip_prefix(prefix));
    match suffix {
        Some(suffix) => format!("CURRENT_{}", suffix.to_uppercase()),
        None if column == "settled" => "DURABLE".to_owned(),
        None => column.to_uppercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Serialize)]
    struct Pair {
        name: &'static str,
        value: &'static str,
    }

    impl Row for Pair {
        const COLUMNS: &'static [&'static str] = &["name", "value"];

        fn cells(&self) -> Vec<String> {
            vec![self.name.to_owned(), self.value.to_owned()]
        }
    }

    #[derive(Serialize)]
    struct Rarely(Option<&'static str>, u8);

    impl Row for Rarely {
        const COLUMNS: &'static [&'static str] = &["rare", "number"];
        const RARE: &'static [&'static str] = &["rare"];

        fn cells(&self) -> Vec<String> {
            vec![self.0.unwrap_or_default().to_owned(), self.1.to_string()]
        }
    }

    #[test]
    fn a_rare_column_stands_in_a_table_from_where_a_row_has_it() {
        let check = |format: OutputFormat, pages: &[&[Rarely]], expected: &str| {
            let mut out = Vec::new();
            let mut listing = Listing::new(&mut out, format);
            for page in pages {
                listing.page(page).expect("memory takes it");
            }
            listing.finish().expect("memory takes it");
            assert_eq!(String::from_utf8_lossy(&out), expected);
        };
        let (without, with) =
            (&[Rarely(None, 1)][..], &[Rarely(None, 2), Rarely(Some("x"), 3)][..]);
        check(OutputFormat::Table, &[without, without], "NUMBER\n1\n1\n");
        check(OutputFormat::Table, &[with], "RARE  NUMBER\n-     2\nx     3\n");
        let expected = "NUMBER\n1\nRARE  NUMBER\n-     2\nx     3\n-     1\n";
        check(OutputFormat::Table, &[without, with, without], expected);
        check(OutputFormat::Csv, &[without], "rare,number\n,1\n");
    }

    #[derive(Serialize)]
    struct Reworded;

    impl Row for Reworded {
        const COLUMNS: &'static [&'static str] = &["stands_for_mac", "settled"];

        fn cells(&self) -> Vec<String> {
            vec!["a".to_owned(), "b".to_owned()]
        }

        fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
            [("settled", "y".to_owned()), ("stands_for_mac", "x".to_owned())]
        }
    }

    #[test]
    fn csv_keeps_the_released_names_and_values() {
        for (format, expected) in [
            (OutputFormat::Table, "CURRENT_MAC  DURABLE\nx            y\n"),
            (OutputFormat::Csv, "stands_for_mac,settled\na,b\n"),
        ] {
            let mut out = Vec::new();
            Listing::new(&mut out, format).page(&[Reworded]).unwrap();
            assert_eq!(String::from_utf8_lossy(&out), expected);
        }
    }

    #[test]
    fn rows_are_printed_in_every_form() {
        let rows = [Pair { name: "a", value: "1,2" }, Pair { name: "long", value: "" }];
        let check = |format: OutputFormat, rows: &[Pair], expected: &str| {
            let mut out = Vec::new();
            let mut listing = Listing::new(&mut out, format);
            for row in rows.chunks(1) {
                listing.page(row).expect("memory takes it");
            }
            if rows.is_empty() {
                listing.page(rows).expect("memory takes it");
            }
            listing.finish().expect("memory takes it");
            assert_eq!(String::from_utf8_lossy(&out), expected);
        };
        check(OutputFormat::Table, &rows, "NAME  VALUE\na     1,2\nlong  -\n");
        check(OutputFormat::Table, &[], "NAME  VALUE\n");
        check(OutputFormat::Csv, &rows, "name,value\na,\"1,2\"\nlong,\n");
        check(OutputFormat::Csv, &[], "name,value\n");
        check(
            OutputFormat::Json,
            &rows,
            "[\n{\"name\":\"a\",\"value\":\"1,2\"},\n{\"name\":\"long\",\"value\":\"\"}\n]\n",
        );
        check(OutputFormat::Json, &[], "[]\n");
    }
}
