//! `/v1/subnets` and `/v1/subnets6`: the use of every pool.

use super::network::objects;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::usage::usage;
use crate::usage6::{Pool6, usage6};
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::subnets::{Pool, SUBNETS_PATH, Subnet, SubnetPage};
use ops_api::subnets6::SUBNETS6_PATH;
use ops_api::tokens::Permission::Read;
use ops_config::edit::{Family, SubnetName};
use ops_config::vpn_text;
use replication_ledger::{BindingState, LedgerView, MemberId, SubnetDescription, Vpn};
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
    let backend = api.backend.clone();
    let mut items = blocking(move || match family {
        Family::Ipv4 => subnets(&backend),
        Family::Ipv6 => subnets6(&backend),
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

fn subnets(backend: &RunningMember) -> Vec<Subnet> {
    let pools = usage(backend);
    let pools: BTreeMap<_, _> = pools.iter().map(|it| (it.pool.first_address(), it)).collect();
    backend.read(|view| {
        let shown = view.globals().settings.subnets.iter().map(|subnet| {
            let own = pools.range(subnet.first_address()..=subnet.range().last_address());
            let own = own.map(|(_, it)| {
                shown_pool(it.pool.addresses(), it.pool.size(), &it.states, &it.free)
            });
            Subnet {
                id: view.globals().subnet_ids.of(subnet),
                network: subnet.network.clone(),
                reservations: subnet.reservations.len() as u64,
                pools: own.collect(),
                ..described(&subnet.vpn, subnet.prefix, &subnet.description)
            }
        });
        shown.collect()
    })
}

fn subnets6(backend: &RunningMember) -> Vec<Subnet> {
    let mut pools: BTreeMap<_, Vec<Pool>> = BTreeMap::new();
    for usage in usage6(backend) {
        if let Pool6::Addresses { subnet, range } = usage.pool {
            let pool = shown_pool(range, usage.size, &usage.states, &usage.free);
            pools.entry((usage.vpn, subnet)).or_default().push(pool);
        }
    }
    backend.read(|view| {
        let settings = &view.globals().settings.ipv6;
        let shown = settings.subnets.iter().map(|subnet| Subnet {
            id: view.globals().subnet_ids.of6(subnet),
            network: subnet.network.clone(),
            reservations: subnet.reservations.len() as u64,
            pools: pools.remove(&(vpn_text(&subnet.vpn), subnet.prefix)).unwrap_or_default(),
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

pub(super) fn shown_pool(
    range: impl ToString,
    size: u64,
    states: &[u64],
    free: &BTreeMap<MemberId, u64>,
) -> Pool {
    let states = BindingState::ALL.iter().zip(states);
    Pool {
        range: range.to_string(),
        size,
        states: states.map(|(state, count)| (state.as_str().to_owned(), *count)).collect(),
        free: free.iter().map(|(id, count)| (id.to_string(), *count)).collect(),
    }
}
