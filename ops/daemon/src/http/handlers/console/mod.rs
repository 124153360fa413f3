//! `/` and `/console/{file}`: the pages of the console.
//!
//! They have no data and need no token. Their scripts get the data from the API.

pub(crate) mod data;

use super::network;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Path;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use ops_api::console::{CONSOLE_FILE_PATH, CONSOLE_PATH};
use ops_console::files::{self, CONTENT_POLICY, File, PAGE};

pub(super) fn routes() -> Vec<Route> {
    let own = vec![
        Operation::get(CONSOLE_PATH, "Returns the web console")
            .returns_text(200, "text/html", "The console's HTML page")
            .public_route(show),
        Operation::get(CONSOLE_FILE_PATH, "Returns one of the web console's static files")
            .returns_text(200, "text/plain", "The file")
            .refuses(&[404])
            .public_route(file),
    ];
    [own, data::routes()].into_iter().flatten().collect()
}

async fn show(headers: HeaderMap) -> Result<Response, ApiError> {
    send(PAGE, &headers)
}

async fn file(Path(name): Path<String>, headers: HeaderMap) -> Result<Response, ApiError> {
    send(&name, &headers)
}

/// Sends a file, unless the browser has it already.
fn send(name: &str, headers: &HeaderMap) -> Result<Response, ApiError> {
    let not_found = || ApiError::NotFound { what: format!("console file `{name}`") };
    let File { content_type, text, cache_control } = files::find(name).ok_or_else(not_found)?;
    let tag = files::etag();
    let known = headers.get(header::IF_NONE_MATCH).and_then(|value| value.to_str().ok());
    let is_known = known.is_some_and(|known| known.split(',').any(|one| one.trim() == tag));
    let fixed = [
        (header::CONTENT_TYPE, content_type),
        (header::ETAG, &tag),
        (header::CACHE_CONTROL, cache_control),
        (header::CONTENT_SECURITY_POLICY, CONTENT_POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "same-origin"),
    ];
    Ok(match is_known {
        true => (StatusCode::NOT_MODIFIED, fixed).into_response(),
        false => (fixed, text).into_response(),
    })
}

/// Fills the caches that the screens read, so that they need not wait for a large
/// network.toml to be parsed. A member whose console nobody opens spends no memory on them.
pub(super) async fn read_ahead(api: Api) {
    blocking(crate::makers::installed).await;
    // The calls that need them report errors.
    for family in ops_config::edit::Family::ALL {
        let _ = network::objects(&api, family).await;
    }
    let _ = network::option_names(&api).await;
    let _ = network::option_names6(&api).await;
    let _ = network::redacted(&api, super::config::in_force(&api).source).await;
}
