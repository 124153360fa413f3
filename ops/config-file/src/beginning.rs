//! Refuses a long file whose beginning is full of mistakes, without parsing the rest.
//!
//! The TOML parser needs many times the memory of its text. A file of another kind, or one from a
//! program that misspells a key, is recognized long before that.

use crate::limits::{BEGINNING_LEN, PROBLEMS_LEN_MAX};
use crate::{InvalidFile, Problems, Section, parse};

/// A file with fewer beginnings than this is cheap enough to parse whole.
const BEGINNINGS_MIN: usize = 8;

/// Checks the beginning of a long text with `read`, which reads the keys as for the whole.
///
/// # Errors
/// It has more syntax errors or unknown keys than are listed. The cut itself causes only a few.
pub fn check_beginning(
    file: &str,
    text: &str,
    read: impl FnOnce(Section<'_>),
) -> Result<(), InvalidFile> {
    if text.len() < BEGINNINGS_MIN * BEGINNING_LEN {
        return Ok(());
    }
    let beginning = (BEGINNING_LEN..).find_map(|end| text.get(..end)).unwrap_or(text);
    let beginning = beginning.rfind('\n').map_or(beginning, |end| &beginning[..=end]);
    let problems = Problems::of_beginning(beginning);
    if let Some(table) = parse(beginning, &problems) {
        read(Section::root(&table, &problems));
    }
    match problems.conclude(file, Some(())) {
        Err(invalid) if invalid.problems.len() > PROBLEMS_LEN_MAX => Err(invalid),
        _ => Ok(()),
    }
}
