//! The text of network.toml, which may be several files, as documents that can be changed.

use super::entries::Keys;
use super::json;
use super::merge::{self, Row, raw};
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};
use toml_edit::{DocumentMut, Item, Table};

const BYTE_ORDER_MARK: char = '\u{feff}';

pub(super) struct NetworkText<'a> {
    /// Never empty.
    files: Vec<File<'a>>,
}

struct File<'a> {
    /// The line with its name.
    heading: &'a str,
    text: &'a str,
    document: DocumentMut,
    is_changed: bool,
}

impl<'a> NetworkText<'a> {
    pub(super) fn parse(text: &'a str) -> Result<NetworkText<'a>, toml_edit::TomlError> {
        let files = ops_config_file::split_files(text).into_iter().map(|(heading, text)| {
            Ok(File { heading, text, document: text.parse()?, is_changed: false })
        });
        Ok(NetworkText { files: files.collect::<Result<_, toml_edit::TomlError>>()? })
    }

    /// Returns the tables of a list such as `[[subnet]]`, from all files.
    pub(super) fn list(&self, key: &str) -> Vec<Json> {
        let lists = self.files.iter().filter_map(|file| file.document.get(key).map(json::of_item));
        lists.flat_map(|list| if let Json::Array(items) = list { items } else { vec![] }).collect()
    }

    /// Returns the keys of a table such as `[options]`, from all files.
    pub(super) fn table(&self, key: &str) -> Keys {
        let mut all = Json::Object(Keys::new());
        let tables = self.files.iter().filter_map(|file| file.document.get(key));
        tables.for_each(|table| join(&mut all, json::of_item(table)));
        if let Json::Object(keys) = all { keys } else { Keys::new() }
    }

    /// Rewrites a list. A new row goes into the file of the row before it.
    pub(super) fn rewrite_list(&mut self, key: &str, rows: Vec<Row>) {
        let lens = self.files.iter().map(|file| file.document.get(key).map_or(0, list_len));
        let places: Vec<(usize, usize)> = (lens.enumerate())
            .flat_map(|(file, len)| (0..len).map(move |position| (file, position)))
            .collect();
        let mut by_file: Vec<Vec<Row>> = self.files.iter().map(|_| Vec::new()).collect();
        let mut file = places.first().map_or(self.files.len() - 1, |(file, _)| *file);
        for row in rows {
            if let Row::Kept(position) | Row::Changed(position, _) = row {
                file = places[position].0;
            }
            by_file[file].push(match row {
                Row::Moved(position, table) => match self.lift(key, places[position], file) {
                    Some(position) => Row::Moved(position, table),
                    None => Row::New(table),
                },
                Row::Kept(position) => Row::Kept(places[position].1),
                Row::Changed(position, table) => Row::Changed(places[position].1, table),
                new @ Row::New(_) => new,
            });
        }
        self.files.iter_mut().zip(by_file).for_each(|(file, rows)| file.rewrite_list(key, rows));
    }

    /// Prepares an item of a list for a move into the file `to`, and returns its position there. A
    /// table is copied to the end without a place of its own, and the original will be removed.
    fn lift(&mut self, key: &str, (from, position): (usize, usize), to: usize) -> Option<usize> {
        let Some(tables) = self.files[from].document.get(key)?.as_array_of_tables() else {
            return (from == to).then_some(position);
        };
        let mut table = tables.get(position)?.clone();
        let before = raw(table.decor().prefix()).replace('\r', "");
        let own = before.rsplit("\n\n").next().unwrap_or_default().trim_start_matches('\n');
        table.decor_mut().set_prefix(format!("\n{own}"));
        let mut item = Item::Table(table);
        each_table(&mut item, &mut |table| table.set_position(None));
        let tables = self.files[to].document.get_mut(key)?.as_array_of_tables_mut()?;
        tables.push(item.into_table().ok()?);
        Some(tables.len() - 1)
    }

    /// Sets or removes one key of a table.
    pub(super) fn set(&mut self, table: &str, key: &str, value: Option<&Json>) {
        let has_key =
            |file: &File<'_>| file.document.get(table).and_then(|it| it.get(key)).is_some();
        let home = self.files.iter().position(has_key);
        let home = home.or(self.files.iter().position(|file| file.document.contains_key(table)));
        let home = home.unwrap_or(self.files.len() - 1);
        for (position, file) in self.files.iter_mut().enumerate() {
            let value = value.filter(|_| position == home);
            if value.is_none() && !has_key(file) {
                continue;
            }
            let item = file.document.entry(table).or_insert_with(toml_edit::table);
            let mut keys = json::of_item(item).as_object().cloned().unwrap_or_default();
            keys.remove(key);
            keys.extend(value.map(|value| (key.to_owned(), value.clone())));
            merge::update(item, &Json::Object(keys));
            file.place_new_tables(table);
        }
    }

    pub(super) fn write(&self) -> String {
        self.files.iter().flat_map(|file| [file.heading.to_owned(), file.write()]).collect()
    }
}

/// Joins the tables of two files.
fn join(known: &mut Json, more: Json) {
    match (known, more) {
        (Json::Object(known), Json::Object(more)) => {
            more.into_iter()
                .for_each(|(key, value)| join(known.entry(key).or_insert(Json::Null), value));
        }
        (known, more) => *known = more,
    }
}

fn list_len(item: &Item) -> usize {
    let of_array = || item.as_array().map_or(0, |array| array.len());
    item.as_array_of_tables().map_or_else(of_array, |tables| tables.len())
}

impl File<'_> {
    fn rewrite_list(&mut self, key: &str, rows: Vec<Row>) {
        let len = self.document.get(key).map_or(0, list_len);
        if rows.len() == len && rows.iter().all(|row| matches!(row, Row::Kept(_))) {
            return;
        }
        let list = self.document.entry(key).or_insert_with(toml_edit::array);
        let staying: BTreeSet<usize> = rows.iter().filter_map(Row::origin).collect();
        let tables = list.as_array_of_tables().into_iter().flat_map(|it| it.iter().enumerate());
        let gone = tables.filter(|(position, _)| !staying.contains(position));
        let comments = gone.filter_map(|(_, table)| detached_comment(table)).collect();
        merge::rewrite_list(list, rows);
        self.keep_comments(comments);
        self.place_new_tables(key);
    }

    /// Puts each comment before the next table after its position.
    fn keep_comments(&mut self, comments: Vec<(isize, String)>) {
        let mut positions = BTreeSet::new();
        each_table(self.document.as_item_mut(), &mut |table| positions.extend(table.position()));
        let mut by_table: BTreeMap<Option<isize>, String> = BTreeMap::new();
        for (position, comment) in comments {
            let next = positions.range(position + 1..).next().copied();
            by_table.entry(next).or_default().push_str(&comment);
        }
        if let Some(comments) = by_table.remove(&None) {
            let end = format!("{comments}{}", raw(Some(self.document.trailing())));
            self.document.set_trailing(end);
        }
        each_table(self.document.as_item_mut(), &mut |table| {
            if let Some(comments) = by_table.remove(&table.position()) {
                let own = raw(table.decor().prefix()).trim_start_matches(['\r', '\n']).to_owned();
                table.decor_mut().set_prefix(comments + &own);
            }
        });
    }

    /// Puts each new table below a key after all tables that come before it there. Otherwise it
    /// could get between a `[[subnet]]` and one of its pools, and so take that pool.
    fn place_new_tables(&mut self, key: &str) {
        self.is_changed = true;
        let (mut end, mut first) = (None, None::<isize>);
        each_table(self.document.as_item_mut(), &mut |table| end = end.max(table.position()));
        let Some(item) = self.document.get_mut(key) else { return };
        each_table(item, &mut |table| first = first.into_iter().chain(table.position()).min());
        let mut last = first.unwrap_or(end.unwrap_or_default() + 1);
        each_table(item, &mut |table| match table.position() {
            Some(position) => last = last.max(position),
            None => table.set_position(Some(last)),
        });
    }

    fn write(&self) -> String {
        if !self.is_changed {
            return self.text.to_owned();
        }
        let mut text = self.document.to_string();
        // A file without keys has only comments, and they stay at its top.
        let comments = self.text.trim_start_matches(BYTE_ORDER_MARK).replace('\r', "");
        if let Some(tables) = text.strip_suffix(&comments).filter(|_| has_only_comments(&comments))
        {
            let separator = if comments.trim().is_empty() { "" } else { "\n\n" };
            text = format!("{}{separator}{tables}", comments.trim_end());
        }
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        if self.text.contains("\r\n") {
            text = text.replace("\r\n", "\n").replace('\n', "\r\n");
        }
        let mark = self.text.starts_with(BYTE_ORDER_MARK).then_some(BYTE_ORDER_MARK);
        mark.into_iter().chain(text.chars()).collect()
    }
}

fn has_only_comments(text: &str) -> bool {
    text.lines().map(str::trim).all(|line| line.is_empty() || line.starts_with('#'))
}

/// Returns the comments that an empty line separates from a table. They are about something else.
fn detached_comment(table: &Table) -> Option<(isize, String)> {
    let before = raw(table.decor().prefix()).replace('\r', "");
    let comment = &before[..before.rfind("\n\n")? + 2];
    comment.contains('#').then_some((table.position()?, comment.to_owned()))
}

/// Visits the tables in the order in which a document writes those of equal position.
fn each_table(item: &mut Item, visit: &mut dyn FnMut(&mut Table)) {
    let tables = match item {
        Item::Table(table) => vec![table],
        Item::ArrayOfTables(tables) => tables.iter_mut().collect(),
        Item::None | Item::Value(_) => Vec::new(),
    };
    for table in tables {
        visit(table);
        table.iter_mut().for_each(|(_, inner)| each_table(inner, visit));
    }
}
