//! `/v1/subnets/{subnet}/pools`: the pools of a subnet. `/v1/subnets6` has the same.

use super::change::Changer;
use super::changing;
use super::subnets::{VpnQuery, find};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::network::{NetworkOutcome, POOL_PATH, POOLS_PATH, PoolPage};
use ops_api::subnets6::{ADDRESS_POOL6_PATH, ADDRESS_POOLS6_PATH};
use ops_api::tokens::Permission::{Network, Read};
use ops_config::edit::{Edit, Family, PoolEntry, SubnetName};

pub(super) fn routes(family: Family) -> Vec<Route> {
    let all = family.pick(POOLS_PATH, ADDRESS_POOLS6_PATH);
    let one = family.pick(POOL_PATH, ADDRESS_POOL6_PATH);
    let reading = |operation: Operation| operation.query::<VpnQuery>().refuses(&[404]);
    let changing = |operation| changing(operation).query::<VpnQuery>();
    vec![
        reading(Operation::get(all, "Lists the pools in a subnet"))
            .returns::<PoolPage>()
            .route(Read, list),
        reading(Operation::get(one, "Shows a pool")).returns::<PoolEntry>().route(Read, show),
        changing(Operation::post(all, "Adds a pool"))
            .body::<PoolEntry>()
            .route(Network, add)
            .checking_label(),
        changing(Operation::put(
            one,
            "Adds a pool, or replaces an existing pool's range and settings",
        ))
        .body::<PoolEntry>()
        .route(Network, put)
        .checking_label(),
        changing(Operation::delete(one, "Removes a pool")).route(Network, remove).checking_label(),
    ]
}

async fn list(
    State(api): State<Api>,
    Extension(family): Extension<Family>,
    Path(subnet): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<Json<PoolPage>, ApiError> {
    let items = find(&api, family, &subnet, query.vpn.as_deref()).await?.all_pools();
    Ok(Json(PoolPage { items, next: None }))
}

async fn show(
    State(api): State<Api>,
    Extension(family): Extension<Family>,
    Path((subnet, range)): Path<(String, String)>,
    Query(query): Query<VpnQuery>,
) -> Result<Json<PoolEntry>, ApiError> {
    let pool = find(&api, family, &subnet, query.vpn.as_deref()).await?.find_pool(&range);
    pool.map(Json)
        .ok_or_else(|| ApiError::NotFound { what: format!("pool {range} in subnet {subnet}") })
}

async fn add(
    changer: Changer<VpnQuery>,
    Path(subnet): Path<String>,
    Body(pool): Body<PoolEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    let subnet = SubnetName::new(&subnet, changer.query.vpn.as_deref());
    changer.make(Edit::AddPool(subnet, pool), "pool add").await
}

async fn put(
    changer: Changer<VpnQuery>,
    Path((subnet, range)): Path<(String, String)>,
    Body(pool): Body<PoolEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    let subnet = SubnetName::new(&subnet, changer.query.vpn.as_deref());
    changer.make(Edit::SetPool(subnet, range, Some(pool)), "pool set").await
}

async fn remove(
    changer: Changer<VpnQuery>,
    Path((subnet, range)): Path<(String, String)>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    let subnet = SubnetName::new(&subnet, changer.query.vpn.as_deref());
    changer.make(Edit::SetPool(subnet, range, None), "pool remove").await
}
