//! Refuses calls that depend on the ledger while this member's copy is incomplete.
//!
//! Changes are refused too: their handlers compute dry runs, differences and "not found" locally.

use super::error::ApiError;
use super::openapi::Operation;
use super::state::Api;
use axum::extract::{Request, State};
use ops_api::activity::ACTIVITY_PATH;
use ops_api::audit::AUDIT_PATH;
use ops_api::cluster::{BACKUP_PATH, CLUSTER_PATH};
use ops_api::console::SERIES_PATH;
use ops_api::sign_in::SINGLE_SIGN_ON_PATH;
use ops_api::tokens::{ADOPT_TOKENS_PATH, TOKEN_PATH, TOKENS_PATH};
use ops_api::verdict::PROBLEMS_PATH;
use utoipa::openapi::HttpMethod;

/// True unless operators need the call to diagnose or recover the member. New resources are
/// protected by default.
pub(super) fn is_needed_by(operation: &Operation) -> bool {
    match operation.path {
        BACKUP_PATH | ADOPT_TOKENS_PATH => true,
        // A member's local tokens can be created and revoked at any time.
        TOKENS_PATH | TOKEN_PATH => operation.method == HttpMethod::Get,
        PROBLEMS_PATH | SERIES_PATH | ACTIVITY_PATH | AUDIT_PATH | SINGLE_SIGN_ON_PATH => false,
        path => path.starts_with("/v1/") && !path.starts_with(CLUSTER_PATH),
    }
}

pub(super) async fn require(State(api): State<Api>, request: Request) -> Result<Request, ApiError> {
    match api.backend.incomplete() {
        Some(reason) => Err(ApiError::Incomplete(reason)),
        None => Ok(request),
    }
}
