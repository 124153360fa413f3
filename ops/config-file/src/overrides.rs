//! Values from outside a file, such as the environment, that replace its keys.
//!
//! Each is appended to the text like a further file, so that a problem names its origin.

use crate::files::{moved, name_line};
use crate::problem::Problems;
use crate::section::parse;
use std::net::SocketAddr;
use toml::de::{DeTable, DeValue};

/// A text with overrides.
#[derive(Debug)]
pub struct Overridden {
    text: String,
    file_len: usize,
    /// The start and the end of each override's line.
    lines: Vec<(usize, usize)>,
}

impl Overridden {
    /// Starts with the text of the file.
    pub fn new(text: &str) -> Overridden {
        Overridden { text: format!("{text}\n"), file_len: text.len(), lines: Vec::new() }
    }

    /// Sets a key, which is given by its path. `origin` is its name in messages. A value that is
    /// not a number, a boolean, a list, a table or a quoted string is taken as text.
    pub fn set(&mut self, origin: &str, path: &[String], value: &str) {
        let quoted = |text: &str| toml::Value::from(text).to_string();
        // An IPv6 socket address begins like a list.
        let is_toml = value.starts_with(['[', '{', '"']) && value.parse::<SocketAddr>().is_err()
            || ["true", "false"].contains(&value)
            || value.parse::<u32>().is_ok_and(|number| number.to_string() == value);
        let value = if is_toml { value.to_owned() } else { quoted(value) };
        let key: Vec<String> = path.iter().map(|name| quoted(name)).collect();
        self.text += &name_line(origin);
        let start = self.text.len();
        self.text += &format!("{} = {value}\n", key.join("."));
        self.lines.push((start, self.text.len()));
    }

    /// Returns the text that the [`Problems`] refer to.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Like [`parse`], with the overrides.
    pub fn parse(&self, problems: &Problems<'_>) -> Option<DeTable<'_>> {
        let mut table = parse(&self.text[..self.file_len], problems)?;
        for &(start, end) in &self.lines {
            match DeTable::parse(&self.text[start..end]) {
                Ok(line) => replace(&mut table, moved(line.into_inner(), start)),
                Err(error) => {
                    problems.add(start, "", format!("not valid TOML: {}", error.message()))
                }
            }
        }
        Some(table)
    }
}

fn replace<'a>(table: &mut DeTable<'a>, other: DeTable<'a>) {
    for (name, mut value) in other {
        match (table.get_mut(&name).map(|known| known.get_mut()), value.get_mut()) {
            (Some(DeValue::Table(known)), DeValue::Table(more)) => {
                replace(known, std::mem::take(more));
            }
            _ => {
                // The key's position counts too, for the message about an unknown one.
                table.remove(&name);
                table.insert(name, value);
            }
        }
    }
}
