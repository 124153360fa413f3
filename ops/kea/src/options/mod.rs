//! `option-data` in both directions.

pub(crate) mod read;
pub(crate) mod show;

use ops_config::KeaVersion;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// An item of `option-data`, with the defaults that Kea fills in.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct OptionData {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<u16>,
    space: String,
    data: String,
    csv_format: bool,
    always_send: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    never_send: bool,
    #[serde(skip_serializing_if = "Map::is_empty")]
    user_context: Map<String, Value>,
}

/// Returns the list `option-data`. Kea 2.2 lacks `never-send`, so it appears there only if it is set.
pub(crate) fn shown(options: &[OptionData], version: KeaVersion) -> Value {
    let items = options.iter().map(|option| {
        let mut item = json!(option);
        if version == KeaVersion::V3_2 {
            item["never-send"] = option.never_send.into();
        }
        item
    });
    items.collect()
}
