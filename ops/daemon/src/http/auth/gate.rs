//! Checks the token of a call before its handler runs.

use super::callers::{Caller, Callers};
use super::refusals::RefusedCalls;
use super::sign_in;
use super::tokens::{CallerName, CallerPermission};
use crate::http::error::ApiError;
use crate::http::port::{self, CallerConnection};
use crate::process::{events, targets};
use crate::runtime::now;
use crate::shared_records::SharedRecords;
use crate::shared_records::audit::Change;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::Response;
use ops_api::tokens::{Permission, TOKENS_PATH};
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
    pub(crate) shared: Arc<SharedRecords>,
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
    let attempt = match &admitted {
        Ok(Caller { name, .. }) | Err(ApiError::Forbidden { name, .. }) => {
            attempted_change(&gate, &request).map(|action| (caller_name(name, &connection), action))
        }
        Err(_) => None,
    };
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
            let what = describe(&request, request.uri().path());
            refuse(&gate, &connection, &what, attempt, &refusal).await;
            return Err(refusal);
        }
    };
    let mut request = request.map(port::with_timeout);
    request.extensions_mut().insert(caller_name(&caller.name, &connection));
    request.extensions_mut().insert(CallerPermission(caller.role));
    request.extensions_mut().insert(caller);
    let response = next.run(request).await;
    if !response.status().is_success() {
        audit_failure(&gate, attempt, response.status());
    }
    Ok(response)
}

/// Records a refused call, and delays its answer. `attempt` is the caller and the action of a change.
pub(crate) async fn refuse(
    gate: &Gate,
    connection: &CallerConnection,
    what: &str,
    attempt: Option<(CallerName, String)>,
    refusal: &ApiError,
) {
    record_refusal(gate, connection, what, refusal);
    audit_failure(gate, attempt, StatusCode::FORBIDDEN);
    tokio::time::sleep(REFUSAL_DELAY).await;
}

fn caller_name(name: &str, connection: &CallerConnection) -> CallerName {
    CallerName(format!("{name} at {}", connection.address))
}

fn describe(request: &Request, path: &str) -> String {
    let path: String = path.chars().take(LOGGED_PATH_LEN).collect();
    format!("{} {path}", request.method())
}

/// Describes a request for the audit trail, unless it only reads or previews.
fn attempted_change(gate: &Gate, request: &Request) -> Option<String> {
    let uri = request.uri();
    let is_preview = uri.query().unwrap_or_default().split('&').any(|it| it == "dry_run=true");
    let is_change = gate.permission > Permission::Read && !request.method().is_safe();
    // A caller may have given a token's secret instead of its name.
    let path = if uri.path().starts_with(TOKENS_PATH) { TOKENS_PATH } else { uri.path() };
    (is_change && !is_preview).then(|| describe(request, path))
}

/// Handlers log their successful changes, which reach the audit trail from there.
pub(crate) fn audit_failure(
    gate: &Gate,
    attempt: Option<(CallerName, String)>,
    status: StatusCode,
) {
    let Some((CallerName(caller), action)) = attempt else { return };
    let failure = Some(status.as_u16());
    gate.shared.record_change(Change { at: now(), caller, action, failure, ..Change::default() });
}

fn record_refusal(gate: &Gate, connection: &CallerConnection, what: &str, refusal: &ApiError) {
    metrics::counter!("leasehold_admin_refused_calls_total").increment(1);
    let caller = connection.address;
    let mut refusals = gate.refusals.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(count) = refusals.add(caller.ip(), Instant::now()) else { return };
    drop(refusals);
    tracing::warn!(
        target: targets::API, event = events::ADMIN_REFUSED, %caller, what, reason = %refusal,
        count
    );
}
