//! Converts between the values of TOML and JSON.

use super::entries::Keys;
use serde_json::Value as Json;
use toml_edit::{Array, InlineTable, Item, Table, TableLike, Value};

/// The keys that come first in a new table. The others follow in the order of the alphabet.
const FIRST_KEYS: &[&str] = &[
    "prefix",
    "range",
    "length",
    "id",
    "name",
    "family",
    "match",
    "vpn",
    "note",
    "vlan",
    "labels",
    "network",
    "pools",
    "exclude",
    "prefix_pools",
    "relays",
    "classes",
    "mac",
    "duid",
    "address",
    "per",
    "code",
    "value",
];
/// A new table that is longer than this gets a header, and a line for each key.
const INLINE_LEN_MAX: usize = 90;

/// Reads a value as network.toml has it, such as `{ send = "never" }`.
pub fn of_toml(text: &str) -> Option<Json> {
    text.trim().parse().ok().as_ref().map(of_value)
}

pub(super) fn of_item(item: &Item) -> Json {
    match item {
        Item::None => Json::Null,
        Item::Value(value) => of_value(value),
        Item::Table(table) => of_table(table),
        Item::ArrayOfTables(tables) => tables.iter().map(|table| of_table(table)).collect(),
    }
}

fn of_table(table: &dyn TableLike) -> Json {
    table.iter().map(|(key, item)| (key, of_item(item))).collect()
}

fn of_value(value: &Value) -> Json {
    match value {
        Value::String(text) => text.value().as_str().into(),
        Value::Integer(number) => (*number.value()).into(),
        Value::Float(number) => (*number.value()).into(),
        Value::Boolean(is_true) => (*is_true.value()).into(),
        Value::Datetime(time) => time.value().to_string().into(),
        Value::Array(items) => items.iter().map(of_value).collect(),
        Value::InlineTable(table) => of_table(table),
    }
}

/// Returns the keys in the order in which they are written.
pub(super) fn ordered(keys: &Keys) -> Vec<(&String, &Json)> {
    let rank = |key: &str| FIRST_KEYS.iter().position(|first| *first == key).unwrap_or(usize::MAX);
    let mut all = Vec::from_iter(keys);
    all.sort_by_key(|(key, _)| (rank(key), *key));
    all
}

/// Returns a value that is written on one line.
pub(super) fn value(json: &Json) -> Value {
    match json {
        // On a line of its own, a text could look like the start of another file.
        Json::String(text) if text.contains('\n') => {
            let escaped = json.to_string().replace('\u{7f}', "\\u007f");
            escaped.parse().unwrap_or_else(|_| text.replace('\n', " ").into())
        }
        Json::String(text) => text.into(),
        Json::Bool(is_true) => (*is_true).into(),
        Json::Number(number) => match number.as_i64() {
            Some(whole) => whole.into(),
            None => number.as_f64().unwrap_or(f64::NAN).into(),
        },
        Json::Array(items) => items.iter().map(value).collect::<Array>().into(),
        Json::Object(keys) => {
            let keys = ordered(keys).into_iter().map(|(key, json)| (key, value(json)));
            keys.collect::<InlineTable>().into()
        }
        Json::Null => "".into(),
    }
}

/// Returns a table with a header.
pub(super) fn table(json: &Json) -> Table {
    let keys = json.as_object().into_iter().flat_map(ordered);
    keys.map(|(key, json)| (key, item(json))).collect()
}

/// Returns the value for a key of a table with a header.
pub(super) fn item(json: &Json) -> Item {
    match json {
        Json::Array(items) if is_list_of_tables(items) => {
            Item::ArrayOfTables(items.iter().map(table).collect())
        }
        Json::Object(keys) if value(json).to_string().len() > INLINE_LEN_MAX => {
            let keys = ordered(keys).into_iter().map(|(key, json)| (key, value(json)));
            Item::Table(keys.collect())
        }
        _ => Item::Value(value(json)),
    }
}

pub(super) fn is_list_of_tables(items: &[Json]) -> bool {
    !items.is_empty() && items.iter().all(Json::is_object)
}
