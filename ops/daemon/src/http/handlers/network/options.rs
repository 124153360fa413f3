//! `/v1/options` and `/v1/options6`: the options for all subnets.

use super::change::Changer;
use super::{changing, objects};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path};
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use ops_api::network::{GlobalOption, NetworkOutcome, OPTION_PATH, OPTIONS_PATH, OptionPage};
use ops_api::subnets6::{OPTION6_PATH, OPTIONS6_PATH};
use ops_api::tokens::Permission::{Network, Read};
use ops_config::edit::{Edit, Family};

pub(super) fn routes(family: Family) -> Vec<Route> {
    let all = family.pick(OPTIONS_PATH, OPTIONS6_PATH);
    let one = family.pick(OPTION_PATH, OPTION6_PATH);
    vec![
        Operation::get(all, "Lists the global options").returns::<OptionPage>().route(Read, list),
        Operation::get(one, "Shows a global option")
            .returns::<GlobalOption>()
            .refuses(&[404])
            .route(Read, show),
        changing(Operation::put(one, "Sets a global option"))
            .if_match()
            .body::<GlobalOption>()
            .route(Network, put),
        changing(Operation::delete(one, "Removes a global option"))
            .if_match()
            .route(Network, remove),
    ]
}

async fn list(
    State(api): State<Api>,
    Extension(family): Extension<Family>,
) -> Result<Json<OptionPage>, ApiError> {
    let options = objects(&api, family).await?.options.clone().into_iter();
    let items = options.map(|(name, value)| GlobalOption { name, value }).collect();
    Ok(Json(OptionPage { items, next: None }))
}

async fn show(
    State(api): State<Api>,
    Extension(family): Extension<Family>,
    Path(name): Path<String>,
) -> Result<Json<GlobalOption>, ApiError> {
    match objects(&api, family).await?.options.get(&name).cloned() {
        Some(value) => Ok(Json(GlobalOption { name, value })),
        None => Err(ApiError::NotFound { what: format!("global option {name}") }),
    }
}

async fn put(
    changer: Changer,
    headers: HeaderMap,
    Path(name): Path<String>,
    Body(option): Body<GlobalOption>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    if !option.name.is_empty() && option.name != name {
        let reason =
            format!("the name in the URL is {name}, but the name in the body is {}", option.name);
        return Err(ApiError::BadRequest { reason });
    }
    changer.if_match(&headers).make(Edit::SetOption(name, Some(option.value)), "option set").await
}

async fn remove(
    changer: Changer,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    changer.if_match(&headers).make(Edit::SetOption(name, None), "option remove").await
}
