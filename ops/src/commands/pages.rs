//! Queries of the admin API, and listings that it answers page by page.

use crate::client::{AdminClient, escape};
use anyhow::Result;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// The number of items in one call.
const PAGE_LEN: usize = 5000;

/// The shape that all lists of the API have.
#[derive(Deserialize)]
pub(super) struct Page<T> {
    pub(super) items: Vec<T>,
    pub(super) next: Option<String>,
    /// Only the history has this field and the next.
    #[serde(default)]
    pub(super) complete_since: u64,
    pub(super) records_since: Option<u64>,
}

/// Returns `&key=value` for each parameter that is given.
pub(super) fn query(parameters: &[(&str, &Option<String>)]) -> String {
    let given = parameters.iter().filter_map(|(key, text)| Some((key, text.as_deref()?)));
    given.map(|(key, text)| format!("&{key}={}", escape(text))).collect()
}

/// Reads all pages of a listing with this [`query`].
pub(super) fn for_each<T: DeserializeOwned>(
    api: &AdminClient,
    path: &str,
    query: &str,
    mut take: impl FnMut(Page<T>) -> std::io::Result<()>,
) -> Result<()> {
    let mut next = Some(String::new());
    while let Some(after) = next {
        let page: Page<T> = api.get(&format!("{path}?limit={PAGE_LEN}{query}{after}"))?;
        next = page.next.as_ref().map(|next| format!("&after={}", escape(next)));
        take(page)?;
    }
    Ok(())
}
