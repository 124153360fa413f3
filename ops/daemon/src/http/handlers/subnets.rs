//! `/v1/subnets` and `/v1/subnets6`: the use of every pool.

use super::network::objects;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use crate::scan::count_states;
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::subnets::{Pool, SUBNETS_PATH, Subnet, SubnetPage};
use ops_api::subnets6::SUBNETS6_PATH;
use ops_api::tokens::Permission::Read;
use ops_api::utilization::UtilizationKind;
use ops_config::edit::{Family, SubnetName};
use ops_config::vpn_text;
use ops_status::capacity::PoolUse;
use ops_status::cidr::Cidr;
use replication_ledger::{BindingState, LedgerView, SubnetDescription, Vpn, VpnNumber};
use serde::Deserialize;
use std::collections::BTreeMap;
use utoipa::IntoParams;

/// The parameters of a listing. Released programs may send others, which are ignored.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SubnetQuery {
    /// Return only subnets with this label.
    label: Option<String>,
    /// Include each subnet's settings from network.toml.
    settings: bool,
}

pub(super) fn routes() -> Vec<Route> {
    let route = |family: Family| {
        let path = family.pick(SUBNETS_PATH, SUBNETS6_PATH);
        Operation::get(path, "Lists the subnets and the utilization of their pools")
            .query::<SubnetQuery>()
            .returns::<SubnetPage>()
            .route(Read, list)
            .of_family(family)
    };
    Family::ALL.map(route).into()
}

async fn list(
    State(api): State<Api>,
    Extension(family): Extension<Family>,
    Query(query): Query<SubnetQuery>,
) -> Result<Json<SubnetPage>, ApiError> {
    let shared = api.clone();
    let mut items = blocking(move || match family {
        Family::Ipv4 => subnets(&shared),
        Family::Ipv6 => subnets6(&shared),
    })
    .await;
    items.retain(|subnet| query.label.as_ref().is_none_or(|label| subnet.labels.contains(label)));
    if query.settings {
        let objects = objects(&api, family).await?;
        let by_key: BTreeMap<_, _> =
            objects.subnets.iter().map(|it| (objects.key(it), it)).collect();
        for item in &mut items {
            let key = SubnetName::new(&item.prefix, item.vpn.as_deref());
            item.settings = by_key.get(&key).map(|entry| (*entry).clone());
        }
    }
    Ok(Json(SubnetPage { items, next: None }))
}

/// Counts the pools of one type, by the VPN and prefix of their subnet.
fn pools_by_subnet(api: &Api, kind: UtilizationKind) -> BTreeMap<(VpnNumber, Cidr), Vec<Pool>> {
    let mut pools: BTreeMap<_, Vec<Pool>> = BTreeMap::new();
    for used in api.monitor.capacity().pools().filter(|used| used.entry.kind == kind) {
        pools.entry((used.entry.vpn, used.entry.prefix)).or_default().push(shown_pool(api, used));
    }
    pools
}

fn subnets(api: &Api) -> Vec<Subnet> {
    let mut pools = pools_by_subnet(api, UtilizationKind::Subnet4);
    api.backend.read(|view| {
        let shown = view.globals().settings.subnets.iter().map(|subnet| Subnet {
            id: view.globals().subnet_ids.of(subnet),
            network: subnet.network.clone(),
            reservations: subnet.reservations.len() as u64,
            pools: pools
                .remove(&(subnet.vpn.number(), Cidr::V4(subnet.prefix)))
                .unwrap_or_default(),
            ..described(&subnet.vpn, subnet.prefix, &subnet.description)
        });
        shown.collect()
    })
}

fn subnets6(api: &Api) -> Vec<Subnet> {
    let mut pools = pools_by_subnet(api, UtilizationKind::Subnet6);
    api.backend.read(|view| {
        let settings = &view.globals().settings.ipv6;
        let shown = settings.subnets.iter().map(|subnet| Subnet {
            id: view.globals().subnet_ids.of6(subnet),
            network: subnet.network.clone(),
            reservations: subnet.reservations.len() as u64,
            pools: pools
                .remove(&(subnet.vpn.number(), Cidr::V6(subnet.prefix)))
                .unwrap_or_default(),
            prefix_pools: settings.prefix_pools_of(subnet).map(|pool| pool.name.clone()).collect(),
            ..described(&subnet.vpn, subnet.prefix, &subnet.description)
        });
        shown.collect()
    })
}

fn described(vpn: &Vpn, prefix: impl ToString, description: &SubnetDescription) -> Subnet {
    let SubnetDescription { name, note, vlan, labels, .. } = description.clone();
    let (vpn, prefix) = (vpn_text(vpn), prefix.to_string());
    Subnet { vpn, prefix, name, note, vlan, labels, ..Subnet::default() }
}

/// Reads the leases of a pool, so this may take long.
pub(super) fn shown_pool(api: &Api, PoolUse { pool, counts, .. }: PoolUse<'_>) -> Pool {
    let states = BindingState::ALL.iter().zip(count_states(&api.backend, pool));
    Pool {
        range: pool.label.clone(),
        size: counts.size,
        states: states.map(|(state, count)| (state.as_str().to_owned(), count)).collect(),
        free: counts.owned.iter().map(|(id, count)| (id.to_string(), *count)).collect(),
        available: Some(counts.available),
        held: counts.held,
    }
}
