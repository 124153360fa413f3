//! Legacy output: the replies of 9961a72 to calls that fc4ce52 answers differently.
//!
//! No reply can suit the programs of both commits, so the cluster has a switch, which a migration
//! from format 5 turns on. The console and our commands send `Prefer: return=minimal`, and always
//! get today's form. docs/reference/format-5.md lists the differences.

use super::old_names::prefers_minimal;
use super::routes::Route;
use super::state::Api;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, Uri, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use ops_api::config::CONFIG_PATH;
use ops_api::leases::{LEASE_PATH, Lease};
use ops_api::old_names::use_hexadecimal_ids;
use ops_api::subnets::{SUBNETS_PATH, SubnetPage};
use replication_ledger::LedgerView;
use utoipa::openapi::HttpMethod;

/// The difference between today's reply and that of 9961a72.
#[derive(Clone, Copy)]
enum Difference {
    /// This function turns today's body into the old one.
    Body(fn(&[u8]) -> serde_json::Result<Vec<u8>>),
    /// Administrators got the secrets without asking for them.
    Secrets,
}

/// Returns the route with its legacy output, if it has one.
pub(super) fn add_to(mut route: Route, api: &Api) -> Route {
    let difference = match (&route.operation.method, route.operation.path) {
        (HttpMethod::Get, LEASE_PATH) => Difference::Body(lease_with_hexadecimal_ids),
        (HttpMethod::Get, SUBNETS_PATH) => Difference::Body(subnets_as_array),
        (HttpMethod::Get, CONFIG_PATH) => Difference::Secrets,
        _ => return route,
    };
    let layer = from_fn_with_state((api.clone(), difference), answer);
    route.handler = route.handler.route_layer(layer);
    route
}

async fn answer(
    State((api, difference)): State<(Api, Difference)>,
    request: Request,
    next: Next,
) -> Response {
    // A browser has a cookie instead of this header, and 9961a72 had no cookies.
    let is_program = request.headers().contains_key(header::AUTHORIZATION);
    let is_legacy = is_program
        && !prefers_minimal(request.headers())
        && api.backend.read(|view| view.globals().has_legacy_output);
    let mut response = match difference {
        Difference::Body(convert) if is_legacy => converted(next.run(request).await, convert).await,
        // The call had no parameters, so a caller with one was written for a later commit.
        Difference::Secrets if is_legacy && request.uri().query().is_none_or(str::is_empty) => {
            with_secrets_if_permitted(request, next).await
        }
        _ => next.run(request).await,
    };
    response.headers_mut().append(header::VARY, HeaderValue::from_static("prefer"));
    response
}

/// Lets the handler decide as for `?secrets=true`. If it refuses the caller, or this member cannot
/// decrypt the secrets, the reply is that of the plain call.
async fn with_secrets_if_permitted(request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let mut asking = Request::from_parts(parts.clone(), Body::empty());
    *asking.uri_mut() = Uri::from_static("/v1/config?secrets=true");
    let response = next.clone().run(asking).await;
    match response.status().is_success() {
        true => response,
        false => next.run(Request::from_parts(parts, body)).await,
    }
}

async fn converted(
    response: Response,
    convert: fn(&[u8]) -> serde_json::Result<Vec<u8>>,
) -> Response {
    if !response.status().is_success() {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    // The handler has the whole body in memory, so reading it cannot fail.
    let today = to_bytes(body, usize::MAX).await.unwrap_or_default();
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, convert(&today).map_or_else(|_| Body::from(today), Body::from))
}

fn lease_with_hexadecimal_ids(body: &[u8]) -> serde_json::Result<Vec<u8>> {
    let mut lease: Lease = serde_json::from_slice(body)?;
    use_hexadecimal_ids(&mut lease);
    serde_json::to_vec(&lease)
}

fn subnets_as_array(body: &[u8]) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&serde_json::from_slice::<SubnetPage>(body)?.items)
}
