//! Routes, parameters and fields of 9961a72 that today's API does not have. They are translated
//! around today's handlers, and are not in openapi.json. docs/reference/format-5.md lists them.

use super::error::ApiError;
use super::routes::Route;
use super::state::Api;
use super::{handlers, legacy_output};
use crate::runtime::blocking;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use ops_api::config::CONFIG_PATH;
use ops_api::conflicts::{CONFLICTS_PATH, Conflicts};
use ops_api::dns::{DNS_PATH, NamePage};
use ops_api::leases::{LEASES_PATH, LeasePage};
use ops_api::old_names::use_hexadecimal_ids;
use replication_ledger::{LedgerView, Refusal};
use utoipa::openapi::HttpMethod;

const NAMES_PATH: &str = "/v1/names";

/// A list that was not called `items`.
#[derive(Clone, Copy)]
struct OldList {
    key: &'static str,
    /// Reads today's page, and returns its entries as 9961a72 wrote them.
    entries: fn(&[u8]) -> serde_json::Result<String>,
}

const LEASES: OldList = OldList { key: "leases", entries: leases_with_hexadecimal_ids };
const CONFLICTS: OldList = OldList {
    key: "conflicts",
    entries: |page| serde_json::to_string(&serde_json::from_slice::<Conflicts>(page)?.items),
};
const NAMES: OldList = OldList {
    key: "names",
    entries: |page| serde_json::to_string(&serde_json::from_slice::<NamePage>(page)?.items),
};

/// Returns today's routes with the old names. Each keeps its permission.
pub(super) fn add_to(mut routes: Vec<Route>, api: &Api) -> Vec<Route> {
    for mut route in handlers::routes().into_iter().filter(|it| it.operation.path == DNS_PATH) {
        route.operation.path = NAMES_PATH;
        routes.push(route);
    }
    let listing = |list| from_fn_with_state(list, add_old_list);
    let translated = routes.into_iter().map(|mut route| {
        route.handler = match (&route.operation.method, route.operation.path) {
            (HttpMethod::Get, LEASES_PATH) => route.handler.route_layer(listing(LEASES)),
            (HttpMethod::Get, CONFLICTS_PATH) => route.handler.route_layer(listing(CONFLICTS)),
            (HttpMethod::Get, NAMES_PATH) => route.handler.route_layer(listing(NAMES)),
            (HttpMethod::Put, CONFIG_PATH) => {
                route.handler.route_layer(from_fn_with_state(api.clone(), translate_replaces))
            }
            _ => route.handler,
        };
        route
    });
    translated.map(|route| legacy_output::add_to(route, api)).collect()
}

/// Repeats the entries of a page under their old key, unless the caller declines that.
async fn add_old_list(State(list): State<OldList>, request: Request, next: Next) -> Response {
    let is_declined = prefers_minimal(request.headers());
    let mut response = next.run(request).await;
    response.headers_mut().append(header::VARY, HeaderValue::from_static("prefer"));
    if is_declined || !response.status().is_success() {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    // The handler has the whole page in memory, so reading it cannot fail.
    let page = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let body = blocking(move || match ((list.entries)(&page), page.strip_suffix(b"}")) {
        // Today's fields keep their order, for scripts that read them as text.
        (Ok(entries), Some(fields)) => {
            Body::from([fields, format!(",\"{}\":{entries}}}", list.key).as_bytes()].concat())
        }
        _ => Body::from(page.clone()),
    });
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, body.await)
}

/// True with `Prefer: return=minimal` (RFC 7240). A parameter would not do, because members of
/// fc4ce52 refuse those that they do not know.
pub(super) fn prefers_minimal(headers: &HeaderMap) -> bool {
    let values = headers.get_all("prefer").iter().filter_map(|value| value.to_str().ok());
    let mut preferences = values.flat_map(|value| value.split(','));
    preferences.any(|preference| preference.trim().eq_ignore_ascii_case("return=minimal"))
}

fn leases_with_hexadecimal_ids(page: &[u8]) -> serde_json::Result<String> {
    let mut leases = serde_json::from_slice::<LeasePage>(page)?.items;
    leases.iter_mut().for_each(use_hexadecimal_ids);
    serde_json::to_string(&leases)
}

/// Turns `?replaces=NUMBER` into `If-Match`, and its refusal into that of 9961a72.
async fn translate_replaces(
    State(api): State<Api>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let query = request.uri().query().unwrap_or_default();
    let (named, others): (Vec<_>, Vec<_>) =
        query.split('&').partition(|parameter| parameter.starts_with("replaces="));
    // The handler refuses a call that names its revision twice.
    let ([named], false) = (&named[..], request.headers().contains_key(header::IF_MATCH)) else {
        return Ok(next.run(request).await);
    };
    let number = named.trim_start_matches("replaces=").parse::<u64>();
    let number =
        number.map_err(|_| bad_request("the `replaces` parameter must be a revision number"))?;
    let active = api.backend.read(|view| view.globals().settings.as_revision());
    // A dry run did not compare revisions.
    let tag = match active.number == number || others.contains(&"dry_run=true") {
        true => ops_config::revision_tag(&active),
        false => number.to_string(),
    };
    let uri = format!("{CONFIG_PATH}?{}", others.join("&")).parse::<Uri>();
    let (Ok(uri), Ok(tag)) = (uri, HeaderValue::try_from(tag)) else {
        return Err(bad_request("the query string is malformed"));
    };
    *request.uri_mut() = uri;
    request.headers_mut().insert(header::IF_MATCH, tag);
    let response = next.run(request).await;
    match response.status() {
        StatusCode::PRECONDITION_FAILED => Err(ApiError::Refused(Refusal::RevisionChanged)),
        _ => Ok(response),
    }
}

fn bad_request(reason: &str) -> ApiError {
    ApiError::BadRequest { reason: reason.to_owned() }
}
