//! Finds the heading and the separator of a table, and returns its rows.

use crate::formula::restored;
use crate::limits::{ROW_LEN_MAX, TITLE_LINES_MAX};
use crate::problems::Problem;
use crate::text::text_of;
use csv::{ByteRecord, ReaderBuilder};
use std::io::{self, Cursor, Read};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// The heading is searched in so many octets.
const START_LEN: u64 = 64 << 10;
/// A row that follows the file. If a cell has it, that cell's quote was never closed.
const END: &[u8] = b"\n\0end\0";

/// A table whose heading was read.
pub struct Table<'f> {
    /// The names of the columns as they are written. A column may have none.
    pub heading: Vec<String>,
    /// The line of the heading.
    pub line: u64,
    reader: csv::Reader<Bounded<Box<dyn Read + 'f>>>,
    record: ByteRecord,
    has_ended: bool,
}

/// A row with at least one value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// Its first line.
    pub line: u64,
    /// Its cells without spaces around them. They may be fewer than the columns.
    pub cells: Vec<String>,
}

/// Fails if a row is too long, before all of it is in memory.
struct Bounded<R> {
    file: R,
    read_len: u64,
    until: u64,
    /// Lines end with a carriage return alone, as on old Macs. It becomes a line feed.
    has_only_returns: bool,
}

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.read_len > self.until {
            let text =
                format!("this row is longer than {ROW_LEN_MAX} bytes; check for an unclosed quote");
            return Err(io::Error::other(text));
        }
        let len = self.file.read(buffer)?;
        self.read_len += len as u64;
        if self.has_only_returns {
            buffer[..len]
                .iter_mut()
                .filter(|octet| **octet == b'\r')
                .for_each(|octet| *octet = b'\n');
        }
        Ok(len)
    }
}

impl<'f> Table<'f> {
    /// Reads a [decoded](crate::decoded) file up to its heading: the first of the lines with most
    /// names that `knows` accepts. It gets them as [`Table::key`] returns them.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(mut file: impl Read + 'f, knows: fn(&str) -> bool) -> Result<Table<'f>, Problem> {
        let mut start = Vec::new();
        let read = file.by_ref().take(START_LEN).read_to_end(&mut start);
        read.map_err(|error| Problem::new(1, error.to_string()))?;
        let (line, offset, separator) = find_heading(&start, knows);
        let has_only_returns = !start.contains(&b'\n');
        let file: Box<dyn Read> =
            Box::new(Cursor::new(start.split_off(offset)).chain(file).chain(END));
        let bounded = Bounded { file, read_len: 0, until: 0, has_only_returns };
        let reader = builder(separator).from_reader(bounded);
        let record = ByteRecord::new();
        let mut table = Table { heading: Vec::new(), line, reader, record, has_ended: false };
        table.heading = table.next_row().transpose()?.map(|row| row.cells).unwrap_or_default();
        Ok(table)
    }

    /// Returns the name of a column in lower case, with only its letters and digits.
    pub fn key(name: &str) -> String {
        name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
    }

    /// Returns the position of the first column with this key.
    pub fn column(&self, key: &str) -> Option<usize> {
        self.heading.iter().position(|name| Table::key(name) == key)
    }

    fn next_row(&mut self) -> Option<Result<Row, Problem>> {
        while !self.has_ended {
            self.reader.get_mut().until = self.reader.position().byte() + ROW_LEN_MAX as u64;
            let read = self.reader.read_byte_record(&mut self.record);
            let octets = self.record.as_slice();
            // The parser has passed the end of this row, and any empty lines before it.
            let inside = octets.iter().filter(|octet| **octet == b'\n').count() as u64;
            let is_whole = read.is_ok() && !octets.ends_with(END);
            let after = self.line - 1 + self.reader.position().line();
            let line = after.saturating_sub(inside + u64::from(is_whole)).max(self.line);
            let cause = match read {
                Err(error) => error.to_string(),
                Ok(has_row) if !has_row || octets == &END[1..] => break,
                Ok(_) if octets.ends_with(END) => "a closing quote is missing".to_owned(),
                Ok(_) => {
                    let cells: Vec<String> = self.record.iter().map(cell).collect();
                    if cells.iter().all(String::is_empty) {
                        continue;
                    }
                    return Some(Ok(Row { line, cells }));
                }
            };
            self.has_ended = true;
            return Some(Err(Problem::new(line, cause)));
        }
        None
    }
}

impl Iterator for Table<'_> {
    type Item = Result<Row, Problem>;

    fn next(&mut self) -> Option<Result<Row, Problem>> {
        Some(self.next_row()?.and_then(|row| {
            let is_unnamed =
                |position: &usize| self.heading.get(*position).is_none_or(String::is_empty);
            let mut filled =
                (0..row.cells.len()).filter(|position| !row.cells[*position].is_empty());
            match filled.find(is_unnamed) {
                None => Ok(row),
                Some(position) => Err(Problem::new(
                    row.line,
                    format!(
                        "column {}: `{}` is in a column that has no header; if a value contains \
                         the field separator, enclose the value in double quotes",
                        position + 1,
                        row.cells[position]
                    ),
                )),
            }
        }))
    }
}

fn builder(separator: u8) -> ReaderBuilder {
    let mut builder = ReaderBuilder::new();
    // So each row ends with the end of its line. A carriage return counts as a space.
    builder.terminator(csv::Terminator::Any(b'\n'));
    builder.delimiter(separator).has_headers(false).flexible(true);
    builder
}

fn cell(octets: &[u8]) -> String {
    let text = text_of(octets);
    let trimmed = text.trim();
    // The parser sees no quotes after a space.
    let quoted = trimmed.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    match quoted.filter(|_| text.starts_with(' ')) {
        Some(inner) => restored(inner.replace("\"\"", "\"").trim()).into_owned(),
        None => restored(trimmed).into_owned(),
    }
}

/// Returns the line of the heading, its position in octets, and its separator.
fn find_heading(start: &[u8], knows: fn(&str) -> bool) -> (u64, usize, u8) {
    let (mut best, mut offset) = (None, 0);
    let ending = if start.contains(&b'\n') { b'\n' } else { b'\r' };
    let lines = start.split_inclusive(|octet| *octet == ending).take(TITLE_LINES_MAX + 1);
    for (number, line) in (1..).zip(lines) {
        for separator in SEPARATORS {
            let record = builder(separator).from_reader(line).into_byte_records().next();
            let cells: Vec<String> = record.iter().flatten().flatten().map(cell).collect();
            let known_len = cells.iter().filter(|name| knows(&Table::key(name))).count();
            let is_filled = cells.iter().any(|name| !name.is_empty());
            if is_filled && best.is_none_or(|(most, _)| known_len > most) {
                best = Some((known_len, (number, offset, separator)));
            }
        }
        // A row with values that look like names must not become the heading.
        if best.is_some_and(|(most, _)| most >= 2) {
            break;
        }
        offset += line.len();
    }
    best.map_or((1, 0, b','), |(_, place)| place)
}
