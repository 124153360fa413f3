//! `/v1/single-sign-on`: this member's OpenID Connect settings.

use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::sign_in::{SINGLE_SIGN_ON_PATH, SignOnGroup, SignOnProvider, SingleSignOnStatus};
use ops_api::tokens::Permission::Admin;
use ops_oidc::Provider;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(SINGLE_SIGN_ON_PATH, "Shows this member's single sign-on settings")
            .returns::<SingleSignOnStatus>()
            .route(Admin, show),
    ]
}

async fn show(State(api): State<Api>) -> Json<SingleSignOnStatus> {
    let provider = api.callers.single_sign_on.as_ref().map(|it| settings_of(it.provider()));
    Json(SingleSignOnStatus { provider })
}

fn settings_of(provider: &Provider) -> SignOnProvider {
    let config = provider.config().clone();
    let groups = config.groups.into_iter();
    SignOnProvider {
        issuer: config.issuer,
        client_id: config.client_id,
        redirect_uri: provider.redirect_uri().to_owned(),
        groups_claim: config.groups_claim,
        session_seconds: config.session_seconds,
        groups: groups.map(|it| SignOnGroup { name: it.name, role: it.role.into() }).collect(),
    }
}
