//! `/v1/utilization`: subnets of both families and prefix pools in one list, and their trends.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::tokens::Permission::Read;
use ops_api::utilization::{
    UTILIZATION_PATH, UTILIZATION_TREND_PATH, Utilization, UtilizationKind, UtilizationLevel,
    UtilizationPage, UtilizationTrend,
};
use ops_console::makers::Makers;
use ops_console::ranking::push_text;
use ops_console::terms::Term;
use ops_status::capacity::{Entry, EntryId};
use ops_status::cidr::Cidr;
use replication_ledger::VpnNumber;
use serde::Deserialize;
use std::net::IpAddr;
use utoipa::{IntoParams, ToSchema};

/// So many entries with the requested prefix or name are counted again, each at one moment.
const EXACT_ROWS_MAX: usize = 4;

/// The query parameters of the list.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct UtilizationSearch {
    /// Search terms, each of which must occur in the prefix, name, note, VLAN, labels, shared
    /// network or VPN. An IP address or prefix also matches the entries that it overlaps.
    text: String,
    /// Return only entries of this type.
    #[param(inline)]
    kind: Option<UtilizationKind>,
    /// Return only entries with exactly this prefix.
    prefix: Option<String>,
    /// Return only entries with exactly this name.
    name: Option<String>,
    /// Return only entries whose prefix contains this IP address.
    #[param(value_type = Option<String>)]
    contains: Option<IpAddr>,
    /// Return only entries in this VPN. An empty value selects the global address space. By
    /// default, all VPNs are included.
    vpn: Option<String>,
    /// The field to sort by. The default is `prefix`. `exhaustion` lists full entries first, then
    /// those projected to run out within 30 days, then the others from fullest to emptiest.
    #[param(inline)]
    sort: Option<UtilizationOrder>,
    /// Sort in descending order.
    descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// The field by which subnets and prefix pools are sorted.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum UtilizationOrder {
    Prefix,
    Name,
    Vlan,
    Size,
    Used,
    Free,
    Utilization,
    Exhaustion,
}

/// The query parameters that select one subnet or prefix pool.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub(super) struct EntryQuery {
    /// The subnet's prefix. Specify either this parameter or `prefix_pool`.
    prefix: Option<String>,
    /// The VPN that the subnet belongs to. The default is the global address space.
    vpn: Option<String>,
    /// The name of a prefix pool.
    prefix_pool: Option<String>,
}

impl EntryQuery {
    pub(super) fn id(&self, api: &Api) -> Result<EntryId, ApiError> {
        let vpn = super::vpn(api, self.vpn.as_deref())?.unwrap_or(VpnNumber::GLOBAL);
        let (kind, vpn, prefix) =
            match (super::cidr("prefix", self.prefix.as_deref())?, &self.prefix_pool) {
                (Some(prefix @ Cidr::V4(_)), None) => (UtilizationKind::Subnet4, vpn, prefix),
                (Some(prefix), None) => (UtilizationKind::Subnet6, vpn, prefix),
                (None, Some(name)) => {
                    let pool = super::prefix_pool(api, name)?;
                    (UtilizationKind::PrefixPool, pool.vpn.number(), Cidr::V6(pool.prefix))
                }
                _ => {
                    return Err(super::bad_parameter("prefix", "specify either it or prefix_pool"));
                }
            };
        Ok(EntryId { kind, vpn, prefix })
    }
}

pub(super) fn route() -> Route {
    Operation::get(UTILIZATION_PATH, "Lists subnets and prefix pools with their utilization")
        .query::<UtilizationSearch>()
        .returns::<UtilizationPage>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<UtilizationSearch>| {
            blocking(move || search(&api, &query)).await.map(Json)
        })
}

pub(super) fn trend_route() -> Route {
    Operation::get(UTILIZATION_TREND_PATH, "Shows the past utilization of a subnet or prefix pool")
        .query::<EntryQuery>()
        .returns::<UtilizationTrend>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<EntryQuery>| {
            blocking(move || trend(&api, query.id(&api)?)).await.map(Json)
        })
}

fn trend(api: &Api, id: EntryId) -> Result<UtilizationTrend, ApiError> {
    let snapshot = api.monitor.utilization();
    let entry = snapshot.entries.iter().find(|entry| entry.id == id);
    let entry =
        entry.ok_or_else(|| ApiError::NotFound { what: format!("subnet {}", id.prefix) })?;
    Ok(api.monitor.trends().history(id, entry.point(snapshot.at)))
}

fn search(api: &Api, query: &UtilizationSearch) -> Result<UtilizationPage, ApiError> {
    let terms = super::words(&query.text, &Makers::default())?;
    let prefix = super::cidr("prefix", query.prefix.as_deref())?;
    let vpn = super::vpn(api, query.vpn.as_deref())?;
    let is_wanted = |entry: &&Entry| {
        query.kind.is_none_or(|kind| kind == entry.id.kind)
            && vpn.is_none_or(|vpn| vpn == entry.id.vpn)
            && prefix.is_none_or(|prefix| prefix == entry.id.prefix)
            && (query.name.is_none() || query.name == entry.row.name)
            && query.contains.is_none_or(|address| entry.id.prefix.contains(address))
            && terms.iter().all(|term| has(entry, term))
    };
    let snapshot = api.monitor.utilization();
    let mut ranking = super::ranking(query.after.as_deref(), query.descending, query.limit)?;
    let mut key = Vec::new();
    for entry in snapshot.entries.iter().filter(is_wanted) {
        write_key(&mut key, query.sort.unwrap_or(UtilizationOrder::Prefix), entry, snapshot.at);
        ranking.offer(&key, || entry);
    }
    let page = ranking.finish();
    let is_one = (prefix.is_some() || query.name.is_some()) && page.rows.len() <= EXACT_ROWS_MAX;
    let row = |mut entry: Entry| {
        if is_one {
            api.monitor.refresh(&mut entry);
        }
        entry.row
    };
    let items = page.rows.into_iter().cloned().map(row).collect();
    Ok(UtilizationPage { items, next: super::cursor(page.next), total: page.total })
}

fn has(Entry { id, row }: &Entry, term: &Term) -> bool {
    let vlan = row.vlan.map(|vlan| format!("vlan{vlan}"));
    let texts = [&row.name, &row.note, &row.network, &vlan, &row.vpn];
    term.matches_prefix(id.prefix.address(), id.prefix.length())
        || texts.into_iter().flatten().chain(&row.labels).any(|text| term.is_in_text(text))
}

fn write_key(key: &mut Vec<u8>, order: UtilizationOrder, Entry { id, row }: &Entry, now: u64) {
    let or_last = |number: Option<u64>| number.unwrap_or(u64::MAX).to_be_bytes();
    key.clear();
    match order {
        UtilizationOrder::Prefix => {}
        UtilizationOrder::Name => {
            push_text(key, row.name.as_deref().unwrap_or_default().as_bytes())
        }
        UtilizationOrder::Vlan => key.extend(or_last(row.vlan.map(u64::from))),
        UtilizationOrder::Size => key.extend(or_last(row.size)),
        UtilizationOrder::Used => key.extend(row.used.to_be_bytes()),
        UtilizationOrder::Free => key.extend(or_last(row.available)),
        UtilizationOrder::Utilization => {
            key.extend(share(row.used, row).unwrap_or(0).to_be_bytes())
        }
        UtilizationOrder::Exhaustion => {
            key.extend(or_last(seconds_left(row, now)));
            key.extend(or_last(row.available.and_then(|available| share(available, row))));
        }
    }
    key.push(id.kind as u8);
    super::push_address(key, id.vpn, id.prefix.address());
}

/// Returns a count as a fixed-point fraction of the size, unless that is zero or unlimited.
fn share(count: u64, row: &Utilization) -> Option<u64> {
    (count << 32).checked_div(row.size?)
}

/// Returns the time until exhaustion if it is near. A pool that runs out in five years must not
/// push one that is 95% full off the dashboard.
fn seconds_left(row: &Utilization, now: u64) -> Option<u64> {
    const NEAR_SECONDS: u64 = 30 * 86_400;
    if row.level == UtilizationLevel::Full && row.used > 0 {
        return Some(0);
    }
    Some(row.full_at?.saturating_sub(now)).filter(|seconds| *seconds <= NEAR_SECONDS)
}
