//! `/v1/tokens`: makes, lists and removes tokens of this member.

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json};
use ops_api::tokens::Permission::Admin;
use ops_api::tokens::{NewToken, TOKEN_PATH, TOKENS_PATH, TokenEntry, TokenPage, TokenSecret};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(TOKENS_PATH, "Lists the tokens of this member, without secrets")
            .returns::<TokenPage>()
            .route(Admin, list),
        Operation::post(TOKENS_PATH, "Makes a token for this member")
            .body::<NewToken>()
            .returns::<TokenSecret>()
            .refuses(&[409])
            .route(Admin, make),
        Operation::delete(TOKEN_PATH, "Removes a token; its next call is refused")
            .returns_nothing()
            .refuses(&[404, 409])
            .route(Admin, remove),
    ]
}

async fn make(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(NewToken { name, role }): Body<NewToken>,
) -> Result<Json<TokenSecret>, ApiError> {
    let token = name.clone();
    let secret = blocking(move || api.tokens.make(name, role)).await?;
    let what = "token new";
    tracing::info!(
        target: targets::API_TOKENS, event = events::ADMIN_CHANGE, caller = caller.0, what, token,
        %role
    );
    Ok(Json(TokenSecret { secret }))
}

async fn list(State(api): State<Api>) -> Json<TokenPage> {
    let tokens = api.tokens.list().into_iter();
    let items = tokens.map(|(name, role)| TokenEntry { name, role }).collect();
    Json(TokenPage { items, next: None })
}

async fn remove(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Path(name): Path<String>,
) -> Result<StatusCode, ApiError> {
    let token = name.clone();
    blocking(move || api.tokens.remove(&name)).await?;
    let what = "token remove";
    tracing::info!(
        target: targets::API_TOKENS, event = events::ADMIN_CHANGE, caller = caller.0, what, token
    );
    Ok(StatusCode::NO_CONTENT)
}

/// Changes files on a thread where that delays no other call.
async fn blocking<T: Send + 'static>(
    change: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    match tokio::task::spawn_blocking(change).await {
        Ok(changed) => changed,
        Err(panic) => std::panic::resume_unwind(panic.into_panic()),
    }
}
