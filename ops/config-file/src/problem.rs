//! The problems of a file. They are collected, so that the operator gets many at once.

use crate::files::{part_of, parts};
use crate::limits::{MESSAGE_LEN_MAX, PROBLEMS_LEN_MAX, SUGGESTIONS_MAX};
use crate::suggestion::suggestion;
use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::fmt;
use thiserror::Error;

/// One problem of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The name of the file, if the text has several.
    pub file: Option<String>,
    /// The line in the file, from 1.
    pub line: usize,
    /// The key as a path, such as `subnet[1].pools[0]`. Empty if the file has a syntax error there.
    pub key: String,
    /// The problem and how to correct it, in one sentence.
    pub reason: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.key.is_empty() {
            true => write!(f, "{}: {}", self.line, self.reason),
            false => write!(f, "{}: {}: {}", self.line, self.key, self.reason),
        }
    }
}

/// A file that is refused. Displays one line for each problem: `file:line: key: reason`.
#[derive(Debug, Error)]
pub struct InvalidFile {
    /// The name of the file, as the operator wrote it.
    pub file: String,
    /// The problems in the order of their lines. Never empty. If there are more than
    /// [`PROBLEMS_LEN_MAX`], a last entry without a key says so.
    pub problems: Vec<Problem>,
}

impl fmt::Display for InvalidFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, problem) in self.problems.iter().enumerate() {
            let separator = if position == 0 { "" } else { "\n" };
            let file = problem.file.as_deref().unwrap_or(&self.file);
            write!(f, "{separator}{file}:{problem}")?;
        }
        Ok(())
    }
}

/// The first problems of a text, each with its position. Line numbers are computed at the end.
#[derive(Debug, Default)]
struct Noted(RefCell<Vec<(usize, Problem)>>);

impl Noted {
    /// True if a problem at this position is among the first ones so far. One more is kept than is
    /// listed, to say where the others begin.
    fn has_room_at(&self, offset: usize) -> bool {
        self.0.borrow().get(PROBLEMS_LEN_MAX).is_none_or(|(last, _)| offset < *last)
    }

    fn add(&self, offset: usize, key: &str, reason: impl Into<String>) {
        if !self.has_room_at(offset) {
            return;
        }
        let (key, reason) = (shortened(key).into_owned(), shortened(&reason.into()).into_owned());
        let mut noted = self.0.borrow_mut();
        noted.push((offset, Problem { file: None, line: 0, key, reason }));
        if noted.len() > PROBLEMS_LEN_MAX {
            noted.sort_by_key(|(offset, _)| *offset);
            noted.truncate(PROBLEMS_LEN_MAX + 1);
        }
    }
}

/// Returns a text without its middle if it is too long for a message. Messages quote their input
/// at the start, and have their advice at the end.
pub fn shortened(text: &str) -> Cow<'_, str> {
    if text.len() <= MESSAGE_LEN_MAX {
        return text.into();
    }
    let start = (0..=MESSAGE_LEN_MAX / 8).rev().find_map(|len| text.get(..len)).unwrap_or_default();
    let end =
        (text.len() - MESSAGE_LEN_MAX / 2..).find_map(|at| text.get(at..)).unwrap_or_default();
    format!("{start}…{end}").into()
}

/// Collects the problems of one text.
#[derive(Debug)]
pub struct Problems<'a> {
    text: &'a str,
    problems: Noted,
    /// Warnings about settings that are valid, but probably a mistake.
    warnings: Noted,
    /// The text is only the beginning of a file.
    is_beginning: bool,
    suggestions_left: Cell<usize>,
}

impl<'a> Problems<'a> {
    /// Starts without problems.
    pub fn new(text: &'a str) -> Problems<'a> {
        let (problems, warnings) = (Noted::default(), Noted::default());
        let suggestions_left = Cell::new(SUGGESTIONS_MAX);
        Problems { text, problems, warnings, is_beginning: false, suggestions_left }
    }

    /// Starts with the beginning of a file. Only problems that its rest cannot solve are kept.
    pub(crate) fn of_beginning(text: &'a str) -> Problems<'a> {
        Problems { is_beginning: true, ..Problems::new(text) }
    }

    /// Adds a problem at a position of the text.
    pub fn add(&self, offset: usize, key: &str, reason: impl Into<String>) {
        if !self.is_beginning {
            self.problems.add(offset, key, reason);
        }
    }

    /// Adds a problem that does not depend on the text after it. `reason` is called only if the
    /// problem may be listed.
    pub(crate) fn add_certain(&self, offset: usize, key: &str, reason: impl FnOnce() -> String) {
        if self.has_room_at(offset) {
            self.problems.add(offset, key, reason());
        }
    }

    /// True if a problem at this position may be listed.
    pub(crate) fn has_room_at(&self, offset: usize) -> bool {
        self.problems.has_room_at(offset)
    }

    /// Returns "did you mean …? " for a wrong word at this position, if that is worth the search.
    pub(crate) fn suggestion<'k>(
        &self,
        offset: usize,
        written: &str,
        known: impl IntoIterator<Item = &'k str>,
    ) -> String {
        match self.suggestions_left.get().checked_sub(1).filter(|_| self.has_room_at(offset)) {
            Some(left) => {
                self.suggestions_left.set(left);
                suggestion(written, known)
            }
            None => String::new(),
        }
    }

    /// Adds a warning at a position of the text: the value is valid, but probably a mistake.
    pub fn warn(&self, offset: usize, key: &str, reason: impl Into<String>) {
        self.warnings.add(offset, key, reason);
    }

    /// Returns the whole text.
    pub fn text(&self) -> &'a str {
        self.text
    }

    /// Returns the column of a position in the text, in characters from 1.
    pub fn column(&self, offset: usize) -> usize {
        let before = self.text.get(..offset).unwrap_or_default();
        let line = before.rfind('\n').map_or(before, |end| &before[end + 1..]);
        1 + line.chars().count()
    }

    /// Returns the value with its warnings, if there are no problems.
    ///
    /// # Errors
    /// The first problems in the order of their lines.
    pub fn conclude<T>(
        self,
        file: &str,
        value: Option<T>,
    ) -> Result<(T, Vec<Problem>), InvalidFile> {
        let problems = with_lines(self.text, self.problems, "problems");
        match value {
            Some(value) if problems.is_empty() => {
                Ok((value, with_lines(self.text, self.warnings, "warnings")))
            }
            _ => Err(InvalidFile { file: file.to_owned(), problems }),
        }
    }
}

/// Returns problems in order of file and line. `kind` is their name in the plural.
fn with_lines(text: &str, noted: Noted, kind: &str) -> Vec<Problem> {
    let mut noted = noted.0.into_inner();
    if let Some((_, last)) = noted.get_mut(PROBLEMS_LEN_MAX) {
        last.key.clear();
        last.reason =
            format!("further {kind} are omitted; only the first {PROBLEMS_LEN_MAX} are listed");
    }
    let mut noted: Vec<_> = noted.into_iter().enumerate().collect();
    noted.sort_by_key(|(_, (offset, _))| *offset);
    let parts = parts(text);
    let (mut counted, mut line) = (0, 1);
    let mut found = Vec::new();
    for (number, (offset, problem)) in noted {
        let part = part_of(&parts, offset);
        if part.start > counted {
            (counted, line) = (part.start, 1);
        }
        let between = text.as_bytes().get(counted..offset.min(text.len())).unwrap_or_default();
        line += between.iter().filter(|octet| **octet == b'\n').count();
        counted = offset;
        let file = part.name.map(|name| shortened(name).into_owned());
        found.push(((part.start, line, number), Problem { file, line, ..problem }));
    }
    // Problems of one line stay in the order in which they were found.
    found.sort_by_key(|(place, _)| *place);
    found.into_iter().map(|(_, problem)| problem).collect()
}
