//! `/v1/classes`: the classes of clients.

use super::change::{Changer, refusal};
use super::{changing, objects};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path};
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::network::{CLASS_PATH, CLASSES_PATH, ClassPage, NetworkOutcome};
use ops_api::tokens::Permission::{Network, Read};
use ops_config::edit::{ClassEntry, Edit, Family};
use serde::Deserialize;
use utoipa::IntoParams;

/// The parameters of a new or replaced class.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct PlaceQuery {
    /// Insert the class before the named class. If this parameter is omitted, an existing class
    /// keeps its position, and a new class is added at the end.
    before: Option<String>,
    /// Replace the class only if its current version matches this value.
    version: Option<String>,
}

/// The parameters of a removal.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
pub(super) struct RemoveQuery {
    /// Delete the resource only if its current version matches this value.
    pub(super) version: Option<String>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(CLASSES_PATH, "Lists the client classes")
            .returns::<ClassPage>()
            .route(Read, list),
        Operation::get(CLASS_PATH, "Shows a client class")
            .returns::<ClassEntry>()
            .refuses(&[404])
            .route(Read, show),
        changing(Operation::post(CLASSES_PATH, "Adds a client class"))
            .query::<PlaceQuery>()
            .body::<ClassEntry>()
            .route(Network, add),
        changing(Operation::put(CLASS_PATH, "Adds or replaces a client class"))
            .query::<PlaceQuery>()
            .body::<ClassEntry>()
            .route(Network, put),
        changing(Operation::delete(CLASS_PATH, "Removes a client class"))
            .query::<RemoveQuery>()
            .route(Network, remove),
    ]
}

async fn list(State(api): State<Api>) -> Result<Json<ClassPage>, ApiError> {
    Ok(Json(ClassPage { items: objects(&api, Family::Ipv4).await?.classes.clone(), next: None }))
}

async fn show(
    State(api): State<Api>,
    Path(name): Path<String>,
) -> Result<Json<ClassEntry>, ApiError> {
    let objects = objects(&api, Family::Ipv4).await?;
    let position = objects.find_class(&name).map_err(|error| refusal(error, Family::Ipv4, None))?;
    Ok(Json(objects.classes[position].clone()))
}

async fn add(
    changer: Changer<PlaceQuery>,
    Body(entry): Body<ClassEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    changer.make(Edit::AddClass(entry, changer.query.before.clone()), "class add").await
}

async fn put(
    changer: Changer<PlaceQuery>,
    Path(name): Path<String>,
    Body(mut entry): Body<ClassEntry>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    if entry.name != name {
        let reason = format!(
            "the name in the URL is {name}, but the name in the body is {}; a class cannot be \
             renamed",
            entry.name
        );
        return Err(ApiError::BadRequest { reason });
    }
    let PlaceQuery { before, version } = &changer.query;
    entry.version = version.clone().or(entry.version);
    changer.make(Edit::PutClass(entry, before.clone()), "class set").await
}

async fn remove(
    changer: Changer<RemoveQuery>,
    Path(name): Path<String>,
) -> Result<Json<NetworkOutcome>, ApiError> {
    changer.make(Edit::RemoveClass(name, changer.query.version.clone()), "class remove").await
}
