//! The `max_age` parameter of `/v1/problems`, `/v1/cluster` and `/v1/cluster/redundancy`.

use crate::monitor::overview::Currency;
use serde::Deserialize;
use std::time::Duration;
use utoipa::IntoParams;

/// The query parameters.
#[derive(Debug, Deserialize, IntoParams)]
pub(super) struct Freshness {
    /// Accept a cached result that is up to this many seconds old. Use this parameter for polling,
    /// but not to decide whether to stop a member: the reports of other servers may be a further
    /// five seconds old. A change to a member's state or to the configuration clears the cache.
    max_age: Option<u32>,
}

impl Freshness {
    /// Returns `None` if the caller wants a fresh result.
    pub(super) fn cached(&self) -> Option<Currency> {
        let max_age = self.max_age.filter(|seconds| *seconds > 0)?;
        Some(Currency::Cached(Duration::from_secs(max_age.into())))
    }
}
