//! `/v1/subnets`: the use of every pool.

use super::network::objects;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::{Api, blocking};
use crate::usage::{PoolUsage, usage};
use axum::Json;
use axum::extract::State;
use ops_api::subnets::{Pool, SUBNETS_PATH, Subnet, SubnetPage};
use ops_api::tokens::Permission::Read;
use ops_config::edit::SubnetName;
use ops_config::vpn_text;
use replication_ledger::{BindingState, LedgerView};
use serde::Deserialize;
use std::collections::BTreeMap;
use utoipa::IntoParams;

/// The parameters of a listing. Released programs may send others, which are ignored.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SubnetQuery {
    /// Only subnets with this label.
    label: Option<String>,
    /// Includes the table of each subnet in network.toml.
    settings: bool,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(SUBNETS_PATH, "Lists the subnets, and how much of each pool is used")
            .query::<SubnetQuery>()
            .returns::<SubnetPage>()
            .route(Read, list),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<SubnetQuery>,
) -> Result<Json<SubnetPage>, ApiError> {
    let backend = api.backend.clone();
    let pools = blocking(move || usage(&backend)).await;
    let pools: BTreeMap<_, _> = pools.iter().map(|it| (it.pool.first_address(), it)).collect();
    let is_wanted = |subnet: &&replication_ledger::Subnet| {
        query.label.as_ref().is_none_or(|label| subnet.description.has_label(label))
    };
    let mut items: Vec<Subnet> = api.backend.read(|view| {
        let subnets = view.globals().settings.subnets.iter().filter(is_wanted);
        let shown = subnets.map(|subnet| {
            let own = pools.range(subnet.first_address()..=subnet.range().last_address());
            Subnet {
                vpn: vpn_text(&subnet.vpn),
                prefix: subnet.prefix.to_string(),
                name: subnet.description.name.clone(),
                note: subnet.description.note.clone(),
                vlan: subnet.description.vlan,
                labels: subnet.description.labels.clone(),
                network: subnet.network.clone(),
                reservations: subnet.reservations.len() as u64,
                pools: own.map(|(_, pool)| show(pool)).collect(),
                settings: None,
            }
        });
        shown.collect()
    });
    if query.settings {
        let objects = objects(&api).await?;
        let by_key: BTreeMap<_, _> =
            objects.subnets.iter().map(|it| (objects.key(it), it)).collect();
        for item in &mut items {
            let key = SubnetName::new(&item.prefix, item.vpn.as_deref());
            item.settings = by_key.get(&key).map(|entry| (*entry).clone());
        }
    }
    Ok(Json(SubnetPage { items, next: None }))
}

fn show(usage: &PoolUsage) -> Pool {
    let states = BindingState::ALL.iter().zip(usage.states);
    Pool {
        range: usage.pool.addresses().to_string(),
        size: usage.pool.size(),
        states: states.map(|(state, count)| (state.as_str().to_owned(), count)).collect(),
        free: usage.free.iter().map(|(id, count)| (id.to_string(), *count)).collect(),
    }
}
