//! Checks the token of a call before its handler runs.

use super::callers::Callers;
use super::refusals::RefusedCalls;
use super::sign_in;
use super::tokens::{CallerName, CallerPermission};
use crate::http::error::ApiError;
use crate::http::port::{self, CallerConnection};
use crate::process::{events, targets};
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::Response;
use ops_api::tokens::Permission;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The delay of a refusal because of a missing token. It makes guessing slow.
pub(crate) const REFUSAL_DELAY: Duration = Duration::from_secs(1);
/// The time for this member to apply a session that has just begun at another one.
const NEW_SESSION_DELAY: Duration = Duration::from_millis(250);
/// The longest path in the log about a refused call, in characters.
const LOGGED_PATH_LEN: usize = 100;

#[derive(Clone)]
pub(crate) struct Gate {
    pub(crate) callers: Arc<Callers>,
    pub(crate) refusals: Arc<Mutex<RefusedCalls>>,
    pub(crate) permission: Permission,
    /// Callers that are limited to a label may call, too.
    pub(crate) admits_limited: bool,
}

/// Forwards a call if its token permits it. The body is read only after that.
pub(crate) async fn admit(
    State(gate): State<Gate>,
    Extension(connection): Extension<Arc<CallerConnection>>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let has_token = request.headers().contains_key(header::AUTHORIZATION);
    let mut admitted = match has_token {
        true => gate.callers.admit(request.headers(), gate.permission),
        false => sign_in::admit(&gate.callers, &request, gate.permission),
    };
    let has_cookie = sign_in::cookie_values(request.headers()).next().is_some();
    if !has_token && has_cookie && matches!(admitted, Err(ApiError::Unauthorized)) {
        tokio::time::sleep(NEW_SESSION_DELAY).await;
        admitted = sign_in::admit(&gate.callers, &request, gate.permission);
    }
    let admitted = admitted.and_then(|caller| match &caller.label {
        Some(label) if !gate.admits_limited => Err(ApiError::OutsideLabel {
            label: label.clone(),
            reason: "this call can affect other subnets as well".to_owned(),
        }),
        _ => Ok(caller),
    });
    let has_valid_token =
        !matches!(admitted, Err(ApiError::Unauthorized | ApiError::Expired { .. }));
    connection.has_valid_token.store(has_valid_token, Ordering::Relaxed);
    let caller = match admitted {
        Ok(admitted) => admitted,
        Err(refusal) => {
            record_refusal(&gate, &connection, &request, &refusal);
            tokio::time::sleep(REFUSAL_DELAY).await;
            return Err(refusal);
        }
    };
    let mut request = request.map(port::with_timeout);
    let name = CallerName(format!("{} at {}", caller.name, connection.address));
    request.extensions_mut().insert(name);
    request.extensions_mut().insert(CallerPermission(caller.role));
    request.extensions_mut().insert(caller);
    Ok(next.run(request).await)
}

fn record_refusal(
    gate: &Gate,
    connection: &CallerConnection,
    request: &Request,
    refusal: &ApiError,
) {
    metrics::counter!("leasehold_admin_refused_calls_total").increment(1);
    let caller = connection.address;
    let mut refusals = gate.refusals.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(count) = refusals.add(caller.ip(), Instant::now()) else { return };
    drop(refusals);
    let path: String = request.uri().path().chars().take(LOGGED_PATH_LEN).collect();
    let what = format!("{} {path}", request.method());
    tracing::warn!(
        target: targets::API, event = events::ADMIN_REFUSED, %caller, what, reason = %refusal,
        count
    );
}
