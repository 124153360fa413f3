//! Refuses `dry_run` and `max_leases_ended` in a change that does not have them.
//!
//! Calls without parameters of their own ignore the query, and released programs may depend on that.
//! But a caller who sends one of these two believes that nothing happens, or little.

use super::error::ApiError;
use axum::extract::Request;

pub(super) async fn refuse(request: Request) -> Result<Request, ApiError> {
    let mut pairs = request.uri().query().unwrap_or_default().split('&');
    let safeguard = pairs.find_map(|pair| {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        match key.replace(['-', '_'], "").to_ascii_lowercase().as_str() {
            "dryrun" if value != "false" => Some("dry_run"),
            "maxleasesended" => Some("max_leases_ended"),
            _ => None,
        }
    });
    match safeguard {
        Some(name) => {
            let reason =
                format!("this call does not support the `{name}` parameter; nothing was changed");
            Err(ApiError::BadRequest { reason })
        }
        None => Ok(request),
    }
}
