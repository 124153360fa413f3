//! `/v1/cluster/events`: the recent events of the cluster.

use crate::feed::recent_events::complete_since;
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::console::{CLUSTER_EVENTS_PATH, ClusterEventPage};
use ops_api::tokens::Permission::Read;
use replication_ledger::{EventId, Globals, LedgerView, MemberId};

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
            let restore = item.event.id.parse().ok().filter(|_| item.restored);
            item.backup_time = restore.map(|id| backup_time(view.globals(), id));
        }
    });
    Json(ClusterEventPage { since: complete_since(&items), items, next: None })
}

/// Returns the wall time of the backup's last log entry. A restored log continues one second of log
/// time after that entry (`WallClock::after_restore`), and an idle log has two entries a second.
fn backup_time(globals: &Globals, restore: EventId) -> u64 {
    globals.wall_clock.wall_of(restore.at.plus_millis(-1000)).seconds()
}
