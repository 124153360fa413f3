//! `/v1/cluster/events`: the recent events of the cluster.

use crate::feed::recent_events::complete_since;
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::console::{CLUSTER_EVENTS_PATH, ClusterEventPage};
use ops_api::tokens::Permission::Read;
use replication_ledger::{LedgerView, MemberId};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(CLUSTER_EVENTS_PATH, "Lists recent cluster events, newest first")
            .returns::<ClusterEventPage>()
            .route(Read, list),
    ]
}

async fn list(State(api): State<Api>) -> Json<ClusterEventPage> {
    let mut items = api.records.events();
    api.backend.read(|view| {
        for item in &mut items {
            let member = item.event.member.and_then(|id| view.globals().members.get(&MemberId(id)));
            item.member_name = member.map(|member| member.name.clone());
        }
    });
    Json(ClusterEventPage { since: complete_since(&items), items, next: None })
}
