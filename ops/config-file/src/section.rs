//! Reads a TOML text key by key. Each value keeps its position, so that problems can name the line.
//!
//! serde would stop at the first problem, and it does not keep positions. Here a wrong value is
//! reported and reading continues. Keys that the program never reads are reported as unknown.

use crate::files::{merge, moved, parts};
use crate::problem::{Problems, shortened};
use std::ops::RangeInclusive;
use toml::de::{DeTable, DeValue};

/// Parses a text, which may have several files. All errors of the TOML syntax are added to
/// `problems`.
pub fn parse<'a>(text: &'a str, problems: &Problems<'_>) -> Option<DeTable<'a>> {
    let (parts, mut is_valid) = (parts(text), true);
    let mut whole = DeTable::new();
    for (position, part) in parts.iter().enumerate() {
        let end = parts.get(position + 1).map_or(text.len(), |next| next.start);
        let (table, errors) = DeTable::parse_recoverable(&text[part.start..end]);
        for error in &errors {
            let offset = part.start + error.span().map_or(0, |span| span.start);
            problems.add_certain(offset, "", || format!("not valid TOML: {}", error.message()));
        }
        is_valid &= errors.is_empty();
        let table = moved(table.into_inner(), part.start);
        match position {
            0 => whole = table,
            _ => merge(&mut whole, table, "", &parts, problems),
        }
    }
    is_valid.then_some(whole)
}

/// A table of the file, read key by key.
pub struct Section<'a> {
    table: &'a DeTable<'a>,
    path: String,
    offset: usize,
    problems: &'a Problems<'a>,
    /// Every key that was read, in that order. A list is fast enough for so few keys.
    asked: Vec<&'static str>,
    /// Keys that were read, and that messages do not suggest.
    unlisted: Vec<&'static str>,
}

/// A value of the file with its position.
#[derive(Clone)]
pub struct ConfigValue<'a> {
    value: &'a DeValue<'a>,
    /// The key as a path.
    pub path: String,
    /// The position at which it starts, in octets.
    pub offset: usize,
    /// The position at which it ends.
    end: usize,
    problems: &'a Problems<'a>,
}

impl<'a> Section<'a> {
    /// Returns the whole file.
    pub fn root(table: &'a DeTable<'a>, problems: &'a Problems<'a>) -> Section<'a> {
        let (asked, unlisted) = (Vec::new(), Vec::new());
        Section { table, path: String::new(), offset: 0, problems, asked, unlisted }
    }

    /// Returns the value of a key, if it exists.
    pub fn take(&mut self, key: &'static str) -> Option<ConfigValue<'a>> {
        if !self.asked.contains(&key) {
            self.asked.push(key);
        }
        self.find(key)
    }

    /// Does the same as [`Section::take`] for an old key, which messages do not suggest.
    pub fn take_unlisted(&mut self, key: &'static str) -> Option<ConfigValue<'a>> {
        self.unlisted.push(key);
        self.find(key)
    }

    fn find(&self, key: &str) -> Option<ConfigValue<'a>> {
        let (_, value) = self.table.iter().find(|(name, _)| name.get_ref() == key)?;
        Some(ConfigValue {
            value: value.get_ref(),
            path: self.path_of(key),
            offset: value.span().start,
            end: value.span().end,
            problems: self.problems,
        })
    }

    /// Returns the value of a key that must exist. `what` tells the operator what to write.
    pub fn need(&mut self, key: &'static str, what: &str) -> Option<ConfigValue<'a>> {
        let item = self.take(key);
        if item.is_none() {
            self.fail(key, format!("missing; {what}"));
        }
        item
    }

    /// Returns the table of a key, if it exists and is a table.
    pub fn section(&mut self, key: &'static str) -> Option<Section<'a>> {
        self.take(key)?.section()
    }

    /// Returns every key with its value, for tables with any keys.
    pub fn entries(&self) -> Vec<(&'a str, ConfigValue<'a>)> {
        let entry = |(name, value): (&'a toml::Spanned<_>, &'a toml::Spanned<DeValue<'a>>)| {
            let name: &'a std::borrow::Cow<'a, str> = name.get_ref();
            let item = ConfigValue {
                value: value.get_ref(),
                path: self.path_of(name),
                offset: value.span().start,
                end: value.span().end,
                problems: self.problems,
            };
            (name.as_ref(), item)
        };
        self.table.iter().map(entry).collect()
    }

    /// Reports a problem with a key of this table, which need not exist.
    pub fn fail(&self, key: &str, reason: impl Into<String>) {
        let offset = self
            .table
            .iter()
            .find(|(name, _)| name.get_ref() == key)
            .map_or(self.offset, |(_, value)| value.span().start);
        self.problems.add(offset, &self.path_of(key), reason);
    }

    /// Reports every key that was not read.
    pub fn finish(self) {
        for (name, _) in self.table {
            let key = name.get_ref();
            let offset = name.span().start;
            if !self.asked.iter().chain(&self.unlisted).any(|read| read == key) {
                self.problems.add_certain(offset, &self.path_of(key), || {
                    let mut known = self.asked.clone();
                    known.sort_unstable();
                    let suggestion = self.problems.suggestion(offset, key, known.iter().copied());
                    format!("unknown key; {suggestion}valid keys: {}", known.join(", "))
                });
            }
        }
    }

    fn path_of(&self, key: &str) -> String {
        // Each item of a list has a copy of the path.
        let key = shortened(key);
        match self.path.is_empty() {
            true => key.into_owned(),
            false => format!("{}.{key}", self.path),
        }
    }
}

impl<'a> ConfigValue<'a> {
    /// Reports a problem.
    pub fn fail(&self, reason: impl Into<String>) {
        self.problems.add(self.offset, &self.path, reason);
    }

    /// Returns "did you mean …? " if a known word is similar to one that is written here.
    pub fn suggestion<'k>(
        &self,
        written: &str,
        known: impl IntoIterator<Item = &'k str>,
    ) -> String {
        self.problems.suggestion(self.offset, written, known)
    }

    /// Reports a warning: the value is valid, but probably a mistake.
    pub fn warn(&self, reason: impl Into<String>) {
        self.problems.warn(self.offset, &self.path, reason);
    }

    /// Reports a problem at a position in a string, `at` octets after its start. The message has
    /// the column, too.
    pub fn fail_within(&self, at: usize, reason: &str) {
        // Finding the column reads the whole line.
        if !self.problems.has_room_at(self.offset) {
            return;
        }
        let written = self.problems.text().get(self.place()).unwrap_or_default();
        let offset = self.offset + place_in_string(written, at);
        let column = self.problems.column(offset);
        self.problems.add(offset, &self.path, format!("column {column}: {reason}"));
    }

    /// Returns the positions of the value in the text.
    pub fn place(&self) -> std::ops::Range<usize> {
        self.offset..self.end
    }

    /// Returns a string. Any other type is reported.
    pub fn text(&self) -> Option<&'a str> {
        self.expect(self.value.as_str(), "a quoted string")
    }

    /// Returns the result of `parse` for a string. Its error is reported.
    pub fn parse<T>(&self, parse: impl FnOnce(&str) -> Result<T, String>) -> Option<T> {
        match parse(self.text()?) {
            Ok(value) => Some(value),
            Err(reason) => {
                self.fail(reason);
                None
            }
        }
    }

    /// Returns a boolean. Any other type is reported.
    pub fn boolean(&self) -> Option<bool> {
        self.expect(self.value.as_bool(), "true or false")
    }

    /// Returns a whole number within these bounds. Any other value is reported.
    pub fn integer(&self, bounds: RangeInclusive<u64>) -> Option<u64> {
        let number = self.value.as_integer().and_then(|integer| {
            let sign_and_digits = integer.as_str();
            u64::from_str_radix(sign_and_digits, integer.radix()).ok()
        });
        let wanted = format!("an integer from {} to {}", bounds.start(), bounds.end());
        self.expect(number.filter(|number| bounds.contains(number)), &wanted)
    }

    /// Returns a part of 1 such as 0.875. Any other value is reported.
    pub fn fraction(&self) -> Option<f64> {
        let number = match self.value {
            DeValue::Float(float) => float.as_str().parse().ok(),
            _ => None,
        };
        let inside = number.filter(|number: &f64| *number > 0.0 && *number < 1.0);
        self.expect(inside, "a number between 0 and 1, such as 0.5")
    }

    /// Returns the items of a list. Any other type is reported.
    pub fn items(&self) -> Vec<ConfigValue<'a>> {
        let array = self.expect(self.value.as_array(), "a list in square brackets");
        let item = |(position, value): (usize, &'a toml::Spanned<DeValue<'a>>)| ConfigValue {
            value: value.get_ref(),
            path: format!("{}[{position}]", self.path),
            offset: value.span().start,
            end: value.span().end,
            problems: self.problems,
        };
        array.map(|array| array.iter().enumerate().map(item).collect()).unwrap_or_default()
    }

    /// Parses every string of a list. Strings with an error are reported and left out.
    pub fn parse_each<T>(&self, parse: impl Fn(&str) -> Result<T, String>) -> Vec<T> {
        self.items().iter().filter_map(|item| item.parse(&parse)).collect()
    }

    /// Returns a table. Any other type is reported.
    pub fn section(&self) -> Option<Section<'a>> {
        let table = self.expect(self.value.as_table(), "a table")?;
        Some(Section {
            table,
            path: self.path.clone(),
            offset: self.offset,
            problems: self.problems,
            asked: Vec::new(),
            unlisted: Vec::new(),
        })
    }

    /// True if it is a string, for values of two forms.
    pub fn is_text(&self) -> bool {
        self.value.as_str().is_some()
    }

    /// True if it is a table, for values of two forms.
    pub fn is_table(&self) -> bool {
        self.value.is_table()
    }

    /// Returns the value as text: one text for a plain value, and several for a list.
    pub fn texts(&self) -> Option<Vec<String>> {
        match self.value {
            DeValue::Array(_) => {
                self.items().iter().map(|item| item.plain()).collect::<Option<Vec<_>>>()
            }
            _ => self.plain().map(|text| vec![text]),
        }
    }

    fn plain(&self) -> Option<String> {
        let text = match self.value {
            DeValue::String(text) => Some(text.to_string()),
            DeValue::Integer(integer) if integer.radix() == 10 => Some(integer.to_string()),
            DeValue::Boolean(value) => Some(value.to_string()),
            _ => None,
        };
        self.expect(text, "a string, a decimal number, true or false, or a list of these")
    }

    fn expect<T>(&self, value: Option<T>, wanted: &str) -> Option<T> {
        if value.is_none() {
            self.fail(format!("must be {wanted}"));
        }
        value
    }
}

/// Returns the position in a written string of the octet `at` of its value. It is after the quotes
/// and after longer escapes.
fn place_in_string(written: &str, at: usize) -> usize {
    let quotes = ["\"\"\"", "'''", "\"", "'"];
    let open = quotes.into_iter().find(|quote| written.starts_with(quote)).unwrap_or_default();
    let mut place = open.len();
    if open.len() == 3 {
        // A line break directly after the quotes does not belong to the value.
        let rest = &written[place..];
        place += ["\r\n", "\n"].iter().find(|b| rest.starts_with(**b)).map_or(0, |b| b.len());
    }
    if open.starts_with('\'') {
        return (place + at).min(written.len());
    }
    let mut value_len = 0;
    while value_len < at {
        let rest = &written[place..];
        let Some(first) = rest.chars().next() else { break };
        let escape = rest.as_bytes().get(1).filter(|_| first == '\\');
        let (written_len, len) = match escape {
            None => (first.len_utf8(), first.len_utf8()),
            Some(b'u' | b'U' | b'x') => escaped_character(rest),
            // The line continues, so the line break and the spaces after it do not belong to the
            // value.
            Some(octet) if octet.is_ascii_whitespace() => {
                (rest.len() - rest[1..].trim_start().len(), 0)
            }
            Some(_) => (2, 1),
        };
        place += written_len;
        value_len += len;
    }
    place.min(written.len())
}

/// Returns the length of an escape with a number, and that of its character.
fn escaped_character(written: &str) -> (usize, usize) {
    let digits_len = match written.as_bytes()[1] {
        b'U' => 8,
        b'u' => 4,
        _ => 2,
    };
    let number = written.get(2..2 + digits_len).and_then(|d| u32::from_str_radix(d, 16).ok());
    let len = number.and_then(char::from_u32).map_or(1, char::len_utf8);
    ((2 + digits_len).min(written.len()), len)
}

#[cfg(test)]
mod tests {
    use super::place_in_string;

    #[test]
    fn places_in_strings_are_found_behind_quotes_and_escapes() {
        let check = |written: &str, at: usize, expected: &str| {
            assert_eq!(&written[place_in_string(written, at)..], expected, "{written} {at}");
        };
        check("'ab'", 1, "b'");
        check(r#""ab""#, 1, r#"b""#);
        check(r#""\"b""#, 1, r#"b""#);
        check(r#""\u00e9b""#, 2, r#"b""#);
        check(r#""éb""#, 2, r#"b""#);
        check("'''\nab'''", 1, "b'''");
        check("\"\"\"\r\nab\"\"\"", 1, "b\"\"\"");
        check("\"\"\"a\\\n  bc\"\"\"", 2, "c\"\"\"");
        check("\"ab\"", 99, "");
    }
}
