//! `/v1/conflicts` and `/v1/conflicts6`: addresses that were promised to two clients.

use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::conflicts::{CONFLICTS_PATH, Conflict, Conflicts};
use ops_api::leases6::{CONFLICTS6_PATH, Conflict6, Conflicts6};
use ops_api::tokens::Permission::Read;
use replication_ledger::LedgerView;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(
            CONFLICTS_PATH,
            "Lists addresses that were assigned to two clients, newest first",
        )
        .returns::<Conflicts>()
        .route(Read, list),
        Operation::get(
            CONFLICTS6_PATH,
            "Lists overlapping IPv6 leases that were granted to different clients, newest first",
        )
        .returns::<Conflicts6>()
        .route(Read, list6),
    ]
}

async fn list(State(api): State<Api>) -> Json<Conflicts> {
    Json(api.backend.read(|view| {
        let globals = view.globals();
        let newest_first = globals.conflict_events.iter().rev().filter(|it| it.ipv6.is_none());
        let shown = newest_first.map(|conflict| Conflict::from_ledger(conflict, globals));
        Conflicts { items: shown.collect(), next: None, total: globals.conflicts }
    }))
}

async fn list6(State(api): State<Api>) -> Json<Conflicts6> {
    Json(api.backend.read(|view| {
        let globals = view.globals();
        let shown =
            globals.conflict_events.iter().filter_map(|it| Conflict6::from_ledger(it, globals));
        Conflicts6 { items: shown.rev().collect(), next: None, total: globals.conflicts }
    }))
}
