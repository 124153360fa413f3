//! Joins several files, such as those of a folder, so that they are read as one.
//!
//! The joined text is stored, shown and compared like that of a single file. Before each file there
//! is a line with its name. Each file is TOML by itself: its first keys do not belong to the last
//! table of the file before.
//!
//! Tables with the same name become one, and so do lists of tables such as `[[subnet]]`. Any other
//! key may be in only one file.

use crate::Problems;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The start and the end of the line before each file.
const NAME_LINE: (&str, &str) = ("#=== ", " ===");

/// Joins files, each with its name. A single file is not changed.
pub fn join_files<'a>(files: impl ExactSizeIterator<Item = (&'a str, &'a str)>) -> String {
    let is_alone = files.len() == 1;
    let mut joined = String::new();
    for (name, text) in files {
        if is_alone {
            return text.to_owned();
        }
        joined.push_str(&(name_line(name) + text));
        if !text.is_empty() && !text.ends_with('\n') {
            joined.push('\n');
        }
    }
    joined
}

/// Returns the line that precedes a file.
pub(crate) fn name_line(name: &str) -> String {
    format!("{}{name}{}\n", NAME_LINE.0, NAME_LINE.1)
}

/// Returns the files of a joined text, each with the line before it. There is always at least one.
pub fn split_files(text: &str) -> Vec<(&str, &str)> {
    let mut files = Vec::new();
    let mut end = text.len();
    for part in parts(text).iter().rev() {
        let line = text[..part.start].trim_end_matches('\n');
        let start = line.rfind('\n').map_or(0, |at| at + 1);
        files.push((&text[start..part.start], &text[part.start..end]));
        end = start;
    }
    files.reverse();
    files
}

/// A file in a joined text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FilePart<'a> {
    /// The name. `None` before the first name.
    pub(crate) name: Option<&'a str>,
    /// The position in the joined text at which the file starts.
    pub(crate) start: usize,
}

/// Returns the files of a text in order. There is always at least one.
pub(crate) fn parts(text: &str) -> Vec<FilePart<'_>> {
    let mut parts = vec![FilePart { name: None, start: 0 }];
    for (offset, _) in text.match_indices(NAME_LINE.0) {
        let begins_line = offset == 0 || text.as_bytes()[offset - 1] == b'\n';
        if !begins_line {
            continue;
        }
        let rest = &text[offset + NAME_LINE.0.len()..];
        let line = rest.split('\n').next().unwrap_or_default();
        let name = line.trim_end_matches('\r').strip_suffix(NAME_LINE.1);
        if let Some(name) = name {
            let end = offset + NAME_LINE.0.len() + line.len();
            parts.push(FilePart { name: Some(name), start: (end + 1).min(text.len()) });
        }
    }
    parts
}

/// Returns the file that has this position.
pub(crate) fn part_of<'a>(parts: &[FilePart<'a>], offset: usize) -> FilePart<'a> {
    let after = parts.partition_point(|part| part.start <= offset);
    parts[after.saturating_sub(1)]
}

/// Adds `by` to all positions in a table, because its file starts there in the joined text.
pub(crate) fn moved(table: DeTable<'_>, by: usize) -> DeTable<'_> {
    if by == 0 {
        return table;
    }
    let entries = table.into_iter().map(|(name, value)| {
        let place = name.span();
        (Spanned::new(place.start + by..place.end + by, name.into_inner()), moved_value(value, by))
    });
    entries.collect()
}

fn moved_value(value: Spanned<DeValue<'_>>, by: usize) -> Spanned<DeValue<'_>> {
    let place = value.span();
    let value = match value.into_inner() {
        DeValue::Table(table) => DeValue::Table(moved(table, by)),
        DeValue::Array(items) => {
            DeValue::Array(items.into_iter().map(|item| moved_value(item, by)).collect())
        }
        other => other,
    };
    Spanned::new(place.start + by..place.end + by, value)
}

/// Adds the keys of another file to a table. `path` is the key of the table.
pub(crate) fn merge<'a>(
    table: &mut DeTable<'a>,
    other: DeTable<'a>,
    path: &str,
    parts: &[FilePart<'_>],
    problems: &Problems<'_>,
) {
    for (name, value) in other {
        let Some(known) = table.get_mut(&name) else {
            table.insert(name, value);
            continue;
        };
        let key = match path.is_empty() {
            true => name.get_ref().to_string(),
            false => format!("{path}.{}", name.get_ref()),
        };
        let (offset, known_offset) = (value.span().start, known.span().start);
        match (known.get_mut(), value.into_inner()) {
            (DeValue::Table(known), DeValue::Table(more)) => {
                merge(known, more, &key, parts, problems);
            }
            (DeValue::Array(known), DeValue::Array(more))
                if known.iter().chain(more.iter()).all(|item| item.get_ref().is_table()) =>
            {
                more.into_iter().for_each(|item| known.push(item));
            }
            _ => {
                let file = part_of(parts, known_offset).name.unwrap_or("an earlier file");
                problems.add(
                    offset,
                    &key,
                    format!("this key is also set in {file}; set it in only one file"),
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Section, parse};

    fn read(files: &[(&str, &str)]) -> Result<Vec<String>, String> {
        let text = join_files(files.iter().copied());
        let problems = Problems::new(&text);
        let table = parse(&text, &problems);
        let found = table.as_ref().map(|table| {
            let mut root = Section::root(table, &problems);
            let subnets = root.take("subnet").map(|list| list.items()).unwrap_or_default();
            let mut found = Vec::new();
            for item in subnets {
                let Some(mut subnet) = item.section() else { continue };
                let prefix = subnet.take("prefix");
                found.extend(prefix.map(|prefix| text[prefix.place()].to_owned()));
                subnet.finish();
            }
            let mut lease = root.section("lease");
            let keys = ["min", "max"].map(|key| lease.as_mut()?.take(key));
            found.extend(keys.into_iter().flatten().map(|key| text[key.place()].to_owned()));
            root.finish();
            found
        });
        drop(table);
        let read = problems.conclude("all", found);
        read.map(|(found, _)| found).map_err(|refused| refused.to_string())
    }

    #[test]
    fn files_are_read_as_one_and_problems_name_the_file() {
        let check = |files: &[(&str, &str)], expected: Result<&[&str], &str>| {
            let expected = expected.map(|texts| texts.iter().map(|t| (*t).to_owned()).collect());
            assert_eq!(read(files), expected.map_err(str::to_owned), "{files:?}");
        };
        let one = "[lease]\nmin = 1\n[[subnet]]\nprefix = 2";
        check(&[("a", one)], Ok(&["2", "1"]));
        check(&[("a", one), ("b", "[[subnet]]\nprefix = 3\n")], Ok(&["2", "3", "1"]));
        check(&[("a", one), ("b", "[lease]\nmax = 4\n"), ("c", "")], Ok(&["2", "1", "4"]));
        check(
            &[("a", one), ("b", "\n[lease]\nmin = 5")],
            Err("b:3: lease.min: this key is also set in a; set it in only one file"),
        );
        // The key does not belong to the subnet of the file before.
        check(
            &[("a", one), ("b", "vpn = 7\n"), ("c", "[[subnet]]\n\nx = 1")],
            Err("b:1: vpn: unknown key; valid keys: lease, subnet\n\
                 c:3: subnet[1].x: unknown key; valid keys: prefix"),
        );
        check(&[("a", "\nx = 1")], Err("all:2: x: unknown key; valid keys: lease, subnet"));
        let refused = read(&[("a", one), ("b", "\n=")]).expect_err("a key is missing");
        assert!(refused.starts_with("b:2: not valid TOML: "), "{refused}");
    }
}
