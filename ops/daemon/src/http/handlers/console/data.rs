//! `/v1/series`, `/v1/pools` and `/v1/cluster/consoles`: the member's records for the console.

use crate::feed::console_records::ConsoleRecords;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::console::{
    CONSOLES_PATH, Console, ConsolePage, POOLS_PATH, PoolTrend, PoolTrendPage, ReplyInterval,
    ReplySeries, ReplySeriesPage, SERIES_PATH,
};
use ops_api::tokens::Permission::Read;
use ops_console::day::Interval;
use serde::Deserialize;
use utoipa::IntoParams;

/// The default number of pools in one answer.
const POOLS: usize = 100;
/// The most pools in one answer.
const POOLS_MAX: usize = 10_000;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct PoolQuery {
    /// Return only pools whose address range, subnet, name, shared network or VPN contains this
    /// text.
    search: String,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(CONSOLES_PATH, "Lists each member's console URL")
            .returns::<ConsolePage>()
            .route(Read, consoles),
        Operation::get(
            POOLS_PATH,
            "Lists pools and their free addresses, ordered by time to exhaustion",
        )
        .query::<PoolQuery>()
        .returns::<PoolTrendPage>()
        .route(Read, pools),
        Operation::get(
            SERIES_PATH,
            "Returns DHCP reply counts for the last 24 hours, in five-minute intervals",
        )
        .returns::<ReplySeriesPage>()
        .route(Read, series),
    ]
}

async fn series(State(api): State<Api>) -> Json<ReplySeriesPage> {
    let answers = api.backend.replies_of_servers().await.into_iter();
    let items = answers.map(|(member, answer)| ReplySeries {
        member: member.0,
        intervals: answer.ok().and_then(|answer| serde_json::from_slice(&answer).ok()),
    });
    Json(ReplySeriesPage { items: items.collect(), next: None })
}

/// Answers another member with the replies of this one.
pub(crate) fn answer(records: &ConsoleRecords) -> Vec<u8> {
    let intervals = records.intervals().into_iter().map(reply_interval);
    // Numbers always have a JSON form.
    serde_json::to_vec(&intervals.collect::<Vec<_>>()).unwrap_or_default()
}

async fn consoles(State(api): State<Api>) -> Json<ConsolePage> {
    let answers = api.backend.consoles_of_servers().await.into_iter();
    let items = answers.map(|(member, url)| Console {
        member: member.0,
        // A server that does not know the question answers nothing.
        url: url.ok().and_then(|url| String::from_utf8(url).ok()).filter(|url| !url.is_empty()),
    });
    Json(ConsolePage { items: items.collect(), next: None })
}

async fn pools(State(api): State<Api>, Query(query): Query<PoolQuery>) -> Json<PoolTrendPage> {
    // With thousands of pools this takes some milliseconds.
    Json(blocking(move || find(&api, &query)).await)
}

fn find(api: &Api, query: &PoolQuery) -> PoolTrendPage {
    let (capacity, search) = (api.monitor.capacity(), query.search.to_lowercase());
    let mut items = capacity.pool_trends(&api.monitor.trends());
    items.retain(|pool| search.is_empty() || has_text(pool, &search));
    // Full pools come first, then those that will be full soonest, then those with the smallest
    // free part.
    items.sort_by_key(|pool| {
        let full_at = if pool.free == 0 { 0 } else { pool.full_at.unwrap_or(u64::MAX) };
        (full_at, pool.free.saturating_mul(10_000) / pool.size.max(1))
    });
    let total = items.len() as u64;
    items.truncate(query.limit.unwrap_or(POOLS).clamp(1, POOLS_MAX));
    PoolTrendPage { items, next: None, total }
}

fn has_text(pool: &PoolTrend, search: &str) -> bool {
    let texts = [Some(&pool.range), Some(&pool.subnet), pool.network.as_ref(), pool.vpn.as_ref()];
    texts.into_iter().flatten().chain(&pool.name).any(|text| text.to_lowercase().contains(search))
}

fn reply_interval(interval: Interval) -> ReplyInterval {
    let Interval { at, seconds, served, offered, refused, unserved, reply_seconds } = interval;
    ReplyInterval { at, seconds, served, offered, refused, unserved, reply_seconds }
}
