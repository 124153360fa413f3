//! Gives parts of a TOML document new values. What stays keeps its spelling and its comments.

use super::entries::Keys;
use super::{json, pool_comments};
use crate::value;
use serde_json::Value as Json;
use std::collections::BTreeMap;
use std::mem::take;
use toml_edit::{Array, Item, RawString, TableLike, Value};

/// An item of a list after a change.
pub(super) enum Row {
    /// The one at this position of the old list.
    Kept(usize),
    /// The same with other values.
    Changed(usize, Json),
    /// The same at another place, maybe with other values.
    Moved(usize, Json),
    New(Json),
}

/// The keys by which an item of a list is recognised when its other values change.
const IDENTIFYING_KEYS: [&str; 3] = ["range", "address", "match"];

/// Makes an item equal to `wanted`.
pub(super) fn update(item: &mut Item, wanted: &Json) {
    let present = json::of_item(item);
    match (&mut *item, &present, wanted) {
        _ if present == *wanted => {}
        (Item::Table(table), _, Json::Object(keys)) => {
            let has_header = !table.is_dotted();
            let comments = pool_comments::of_ranges(table);
            update_keys(table, keys, has_header);
            pool_comments::give_to_tables(table, &comments);
        }
        (Item::Value(Value::InlineTable(table)), _, Json::Object(keys)) => {
            update_keys(table, keys, false);
            // On one line it has no comments.
            if !table.to_string().contains('\n') {
                table.fmt();
            }
        }
        (_, Json::Array(old), Json::Array(new)) => rewrite_list(item, aligned(old, new)),
        (Item::Value(value), ..) => {
            let decor = value.decor().clone();
            *value = json::value(wanted);
            *value.decor_mut() = decor;
        }
        _ => *item = Item::Value(json::value(wanted)),
    }
}

fn update_keys(table: &mut dyn TableLike, wanted: &Keys, has_header: bool) {
    // A table with a header cannot become a plain value in its place.
    let stays = |key: &str, item: &Item| match (item, wanted.get(key)) {
        (_, None) => false,
        (Item::Table(_), Some(new)) => new.is_object(),
        (Item::ArrayOfTables(_), Some(new)) => {
            new.as_array().is_some_and(|items| json::is_list_of_tables(items))
        }
        _ => true,
    };
    let gone = table.iter().filter(|(key, item)| !stays(key, item)).map(|(key, _)| key.to_owned());
    for key in Vec::from_iter(gone) {
        table.remove(&key);
    }
    for (key, new) in json::ordered(wanted) {
        match table.get_mut(key) {
            Some(item) => update(item, new),
            None if has_header => drop(table.insert(key, json::item(new))),
            None => drop(table.insert(key, Item::Value(json::value(new)))),
        }
    }
}

/// Finds the items of a new list in the old one. One that is not found replaces an old range that it
/// overlaps, or else the old item at its place, if that one is gone.
fn aligned(old: &[Json], new: &[Json]) -> Vec<Row> {
    let identity = |item: &Json| {
        IDENTIFYING_KEYS.iter().find_map(|key| item.get(key)).unwrap_or(item).to_string()
    };
    let mut positions: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (position, item) in old.iter().enumerate() {
        positions.entry(identity(item)).or_default().push(position);
    }
    let mut is_wanted = vec![false; old.len()];
    let range = |item: &Json| value::range(item.get("range").unwrap_or(item).as_str()?).ok();
    let ranges = old.iter().enumerate().filter_map(|(at, item)| Some((range(item)?, [at])));
    let by_last: BTreeMap<_, _> = ranges.map(|(range, at)| (range.last, (range, at))).collect();
    let overlapped = |item: &Json| {
        let new = range(item)?;
        let (_, (old, position)) = by_last.range(new.first..).next()?;
        old.intersection(&new).map(|_| &position[..])
    };
    let same =
        |item| positions.get(&identity(item)).map(Vec::as_slice).or_else(|| overlapped(item));
    let found: Vec<&[usize]> = new.iter().map(|item| same(item).unwrap_or_default()).collect();
    found.iter().filter_map(|same| same.first()).for_each(|first| is_wanted[*first] = true);
    let mut next = 0;
    let row = |(item, same): (&Json, &[usize])| {
        let later = same.get(same.partition_point(|position| *position < next)).copied();
        let Some(position) = later.or((is_wanted.get(next) == Some(&false)).then_some(next)) else {
            return Row::New(item.clone());
        };
        next = position + 1;
        Row::Changed(position, item.clone())
    };
    new.iter().zip(found).map(row).collect()
}

/// Makes a list of these rows. Their old positions must ascend, unless they have moved.
pub(super) fn rewrite_list(list: &mut Item, rows: Vec<Row>) {
    match list {
        Item::ArrayOfTables(tables) => {
            let mut old: Vec<Item> = take(tables).into_iter().map(Item::Table).collect();
            let new = |json: &Json| Item::Table(json::table(json));
            let items = rows.iter().map(|row| row.item(&mut old, new));
            tables.extend(items.filter_map(|item| item.into_table().ok()));
        }
        Item::Value(Value::Array(array)) => rewrite_array(array, &rows),
        _ => {}
    }
}

impl Row {
    /// Returns its position in the old list.
    pub(super) fn origin(&self) -> Option<usize> {
        match self {
            Row::Kept(position) | Row::Changed(position, _) | Row::Moved(position, _) => {
                Some(*position)
            }
            Row::New(_) => None,
        }
    }

    fn item(&self, old: &mut [Item], new: impl Fn(&Json) -> Item) -> Item {
        match self {
            Row::Kept(position) => take(&mut old[*position]),
            Row::Changed(position, wanted) | Row::Moved(position, wanted) => {
                update(&mut old[*position], wanted);
                take(&mut old[*position])
            }
            Row::New(wanted) => new(wanted),
        }
    }
}

pub(super) fn raw(text: Option<&RawString>) -> &str {
    text.and_then(RawString::as_str).unwrap_or_default()
}

/// Returns the text before each value, and before the closing bracket: the rest of the line before,
/// and what follows it.
pub(super) fn gaps(array: &Array) -> Vec<(String, String)> {
    let mut gaps = vec![String::new(); array.len() + 1];
    for (position, value) in array.iter().enumerate() {
        gaps[position].push_str(raw(value.decor().prefix()));
        gaps[position + 1].push_str(raw(value.decor().suffix()));
    }
    gaps[array.len()].push_str(raw(Some(array.trailing())));
    let split = |mut gap: String| {
        let rest = gap.split_off(gap.find('\n').unwrap_or(0));
        (gap, rest)
    };
    gaps.into_iter().map(split).collect()
}

/// Rewrites a list in square brackets. The comment at the end of a line stays with the value of
/// that line, although the parser keeps it before the next one.
fn rewrite_array(array: &mut Array, rows: &[Row]) {
    let gaps = gaps(array);
    let gaps: Vec<(&str, &str)> = gaps.iter().map(|(one, other)| (&one[..], &other[..])).collect();
    let mut old: Vec<Item> = array.iter().cloned().map(Item::Value).collect();
    let indent = gaps[..old.len()].iter().rev().find_map(|(_, gap)| gap.rsplit_once('\n'));
    let fresh_line = format!("\n{}", indent.map_or("    ", |(_, indent)| indent));
    array.clear();
    let mut comment = gaps[0].0;
    for row in rows {
        let item = row.item(&mut old, |json| Item::Value(json::value(json)));
        let Ok(value) = item.into_value() else { continue };
        let before = row.origin().map_or(&fresh_line[..], |position| gaps[position].1);
        let before = if comment.is_empty() || before.contains('\n') { before } else { &fresh_line };
        array.push_formatted(value.decorated(format!("{comment}{before}"), ""));
        comment = row.origin().map_or("", |position| gaps[position + 1].0);
    }
    let end = gaps[old.len()].1;
    let end = if comment.is_empty() || end.contains('\n') { end } else { "\n" };
    array.set_trailing(format!("{comment}{end}"));
    array.set_trailing_comma(end.contains('\n'));
    if gaps.iter().all(|(_, gap)| !gap.contains('\n')) {
        array.fmt();
    }
}
