//! `/v1/pools6`: the pools of delegated prefixes.

use super::change::{Changer, refusal};
use super::classes::RemoveQuery;
use super::{changing, objects};
use crate::http::error::ApiError;
use crate::http::handlers::subnets::shown_pool;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::network::NetworkOutcome;
use ops_api::subnets::Pool;
use ops_api::subnets6::{PREFIX_POOL_PATH, PREFIX_POOLS_PATH, PrefixPool, PrefixPoolPage};
use ops_api::tokens::Permission::{Network, Read};
use ops_api::utilization::UtilizationKind;
use ops_config::edit::{Edit, Family, PrefixPoolEntry};
use serde::Deserialize;
use std::collections::BTreeMap;
use utoipa::IntoParams;

/// The query parameters. Unknown ones are ignored, as in earlier releases.
#[derive(Debug, Deserialize, IntoParams)]
struct PoolQuery {
    /// Return only the prefix pool with this name.
    name: Option<String>,
}

/// Subnets of several labels may share a pool, so a limited caller changes none.
pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(PREFIX_POOLS_PATH, "Lists the prefix pools and their utilization")
            .query::<PoolQuery>()
            .returns::<PrefixPoolPage>()
            .route(Read, list),
        Operation::get(PREFIX_POOL_PATH, "Shows a prefix pool")
            .returns::<PrefixPoolEntry>()
            .refuses(&[404])
            .route(Read, show),
        changing(Operation::post(PREFIX_POOLS_PATH, "Adds a prefix pool"))
            .body::<PrefixPoolEntry>()
            .route(Network, add),
        changing(Operation::put(PREFIX_POOL_PATH, "Adds or replaces a prefix pool"))
            .body::<PrefixPoolEntry>()
            .route(Network, put),
        changing(Operation::delete(PREFIX_POOL_PATH, "Removes a prefix pool"))
            .query::<RemoveQuery>()
            .route(Network, remove),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<PoolQuery>,
) -> Result<Json<PrefixPoolPage>, ApiError> {
    let objects = objects(&api, Family::Ipv6).await?;
    let mut pools = blocking(move || count(&api, query.name.as_deref())).await;
    let mut subnets: BTreeMap<&String, Vec<String>> = BTreeMap::new();
    for subnet in &objects.subnets {
        for name in &subnet.prefix_pools {
            subnets.entry(name).or_default().push(objects.key(subnet).text);
        }
    }
    let items = objects.prefix_pools.iter().filter_map(|entry| {
        let (usage, waiting) = pools.remove(&entry.name)?;
        Some(PrefixPool {
            settings: entry.clone(),
            subnets: subnets.remove(&entry.name).unwrap_or_default(),
            usage: Pool { range: entry.prefix.clone(), ..usage },
            waiting,
        })
    });
    Ok(Json(PrefixPoolPage { items: items.collect(), next: None }))
}

/// Counts the prefix pool with this name, or all of them. Each has its number of waiting prefixes.
fn count(api: &Api, name: Option<&str>) -> BTreeMap<String, (Pool, u64)> {
    let capacity = api.monitor.capacity();
    let pools = capacity.pools().filter(|used| {
        used.entry.kind == UtilizationKind::PrefixPool
            && name.is_none_or(|name| name == used.pool.label)
    });
    pools
        .map(|used| (used.pool.label.clone(), (shown_pool(api, used), used.counts.waiting)))
        .collect()
}

async fn show(
    State(api): State<Api>,
    Path(name): Path<String>,
) -> Result<Json<PrefixPoolEntry>, ApiError> {
    let objects = objects(&api, Family::Ipv6).await?;
    let position = objects.find_prefix_pool(&name).map_err(|it| refusal(it, Family::Ipv6, None))?;
    Ok(Json(objects.prefix_pools[position].clone()))
}

async fn add(
    changer: Changer,
    Body(entry): Body<PrefixPoolEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    changer.make(Edit::AddPrefixPool(entry), "prefix-pool add").await
}

async fn put(
    changer: Changer,
    Path(name): Path<String>,
    Body(entry): Body<PrefixPoolEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    if entry.name != name {
        let reason = format!(
            "the name in the URL is {name}, but the name in the body is {}; a pool cannot be \
             renamed",
            entry.name
        );
        return Err(ApiError::BadRequest { reason });
    }
    changer.make(Edit::PutPrefixPool(entry), "prefix-pool set").await
}

async fn remove(
    changer: Changer<RemoveQuery>,
    Path(name): Path<String>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    let edit = Edit::RemovePrefixPool(name, changer.query.version.clone());
    changer.make(edit, "prefix-pool remove").await
}
