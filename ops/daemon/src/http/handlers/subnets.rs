//! `/v1/subnets`: the use of every pool.

use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::usage::{PoolUsage, usage};
use axum::Json;
use axum::extract::State;
use ops_api::subnets::{Pool, SUBNETS_PATH, Subnet, SubnetPage};
use ops_api::tokens::Permission::Read;
use ops_config::vpn_text;
use replication_ledger::{BindingState, LedgerView};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(SUBNETS_PATH, "Lists the subnets, and how much of each pool is used")
            .returns::<SubnetPage>()
            .route(Read, list),
    ]
}

async fn list(State(api): State<Api>) -> Json<SubnetPage> {
    let backend = api.backend.clone();
    let counted = tokio::task::spawn_blocking(move || usage(&backend)).await;
    let pools = match counted {
        Ok(pools) => pools,
        Err(panic) => std::panic::resume_unwind(panic.into_panic()),
    };
    let items = api.backend.read(|view| {
        let subnets = view.globals().settings.subnets.iter();
        let shown = subnets.map(|subnet| Subnet {
            vpn: vpn_text(&subnet.vpn),
            prefix: subnet.prefix.to_string(),
            name: subnet.description.name.clone(),
            note: subnet.description.note.clone(),
            vlan: subnet.description.vlan,
            labels: subnet.description.labels.clone(),
            network: subnet.network.clone(),
            reservations: subnet.reservations.len() as u64,
            pools: pools
                .iter()
                .filter(|pool| subnet.range().contains(pool.pool.first_address()))
                .map(show)
                .collect(),
        });
        shown.collect()
    });
    Json(SubnetPage { items, next: None })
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
