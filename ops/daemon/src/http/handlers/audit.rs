//! `/v1/audit`: the recent changes made through any member.

use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::audit::{AUDIT_PATH, AuditPage};
use ops_api::tokens::Permission::Admin;
use serde::Deserialize;
use utoipa::IntoParams;

const DEFAULT_LIMIT: usize = 200;

/// The query parameters.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct AuditQuery {
    /// The maximum number of entries to return. The default is 200.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(AUDIT_PATH, "Lists recent changes made through any member, newest first")
            .query::<AuditQuery>()
            .returns::<AuditPage>()
            .route(Admin, list),
    ]
}

async fn list(State(api): State<Api>, Query(query): Query<AuditQuery>) -> Json<AuditPage> {
    Json(api.shared.audit(&api.backend.status(), query.limit.unwrap_or(DEFAULT_LIMIT)))
}
