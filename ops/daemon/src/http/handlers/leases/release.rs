//! Ends a lease or a quarantine for an operator.

use super::{VpnQuery, meant, name6, no_lease, v6};
use crate::activation::Activation;
use crate::http::auth::callers::Caller;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::{Body, Path, Query};
use crate::http::routes::Route;
use crate::http::state::{Api, commit};
use crate::process::{events, targets};
use crate::runtime;
use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{AppendHeaders, IntoResponse, Response};
use ops_api::leases::{LEASE_PATH, Lease};
use ops_api::tokens::Permission::Operate;
use ops_api::waits::{VACATE_PATH, Vacate, WARNING_HEADER};
use replication_ledger::{
    Binding, BindingState, Command, LedgerView, Outcome, Refusal, VpnAddress, VpnNumber,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        ending(Operation::delete(
            LEASE_PATH,
            "Releases a lease, or ends the quarantine of a declined address",
        ))
        .route(Operate, release)
        .checking_label(),
        ending(Operation::post(
            VACATE_PATH,
            "Frees the address of a device that has left the network, so that it can be \
             reassigned immediately",
        ))
        .body::<Vacate>()
        .route(Operate, vacate)
        .checking_label(),
    ]
}

/// Describes the parameters and responses of an operation that calls [`end_lease`].
pub(super) fn ending(operation: Operation) -> Operation {
    let meaning = "If the freed address is reserved, a reason why its reservation is not yet in \
                   effect. The header may occur several times";
    let operation = operation.query::<VpnQuery>().returns_header(WARNING_HEADER, meaning);
    operation.refuses(&[404]).refuses(CHANGE)
}

async fn release(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<Response, ApiError> {
    let address = meant(&api, &ip, query.vpn)?;
    check_label(&api, address, label)?;
    let is_declined = |binding: &&Binding| binding.state == BindingState::Declined;
    let end = api.backend.read(|view| view.binding(address).filter(is_declined).map(vacating));
    end_lease(&api, end.unwrap_or(Command::Reset { address }), address, caller, "lease release")
        .await
}

async fn vacate(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
    Body(shown): Body<Vacate>,
) -> Result<Response, ApiError> {
    let address = meant(&api, &ip, query.vpn)?;
    check_label(&api, address, label)?;
    let found = api.backend.read(|view| {
        view.binding(address)
            .map(|it| (Lease::from_binding(it, view, runtime::now()), vacating(it)))
    });
    let (lease, command) = found.ok_or_else(|| no_lease(&api, address))?;
    // The same moment of the log's time may be shown a second apart.
    let is_same = (&lease.mac, &lease.client_id) == (&shown.mac, &shown.client_id)
        && lease.cltt.abs_diff(shown.cltt) <= 1;
    if !is_same {
        return Err(is_in_use(&lease.mac));
    }
    end_lease(&api, command, address, caller, "lease release --now").await
}

/// Deletes a lease of either family for the Kea API. Returns the reasons why a reservation of its
/// address is not yet in effect.
pub(crate) async fn delete(
    api: &Api,
    caller: CallerName,
    label: Option<String>,
    binding: &Binding,
) -> Result<Vec<String>, ApiError> {
    let address = binding.address;
    match binding.ipv6() {
        Some(lease) => api.backend.read(|view| v6::check_label(lease, label, view.globals()))?,
        None => check_label(api, address, label)?,
    }
    let command = if binding.state == BindingState::Declined {
        vacating(binding)
    } else if api.backend.read(|view| view.globals().version) < Command::DELETE_LEASE_SINCE {
        Command::Reset { address }
    } else {
        Command::DeleteLease { address, client: binding.client.clone(), cltt: binding.cltt }
    };
    commit_end(api, command, address, caller, "lease release").await
}

/// Refuses an address outside the subnets to which the caller is limited.
fn check_label(api: &Api, address: VpnAddress, label: Option<String>) -> Result<(), ApiError> {
    let Some(label) = label else { return Ok(()) };
    let is_own = api.backend.read(|view| {
        view.globals()
            .settings
            .subnet_of(address)
            .is_some_and(|it| it.description.has_label(&label))
    });
    match is_own {
        true => Ok(()),
        false => Err(ApiError::OutsideLabel {
            label,
            reason: format!("{address} is not in a subnet with that label"),
        }),
    }
}

pub(super) fn vacating(binding: &Binding) -> Command {
    Command::Vacate { address: binding.address, client: binding.client.clone(), cltt: binding.cltt }
}

pub(super) fn is_in_use(by: &str) -> ApiError {
    let reason =
        format!("{by} has just acquired or renewed the address, so the device is still active");
    ApiError::NotNow { reason }
}

pub(super) async fn end_lease(
    api: &Api,
    command: Command,
    address: VpnAddress,
    caller: CallerName,
    what: &'static str,
) -> Result<Response, ApiError> {
    let warnings = commit_end(api, command, address, caller, what).await?;
    let values = warnings.into_iter().filter_map(|text| HeaderValue::try_from(text).ok());
    let headers = AppendHeaders(values.map(|value| (WARNING_HEADER, value)));
    Ok((StatusCode::NO_CONTENT, headers, ()).into_response())
}

/// Returns the reasons why a reservation of the freed address is not yet in effect.
async fn commit_end(
    api: &Api,
    command: Command,
    address: VpnAddress,
    caller: CallerName,
    what: &'static str,
) -> Result<Vec<String>, ApiError> {
    let is_freed = matches!(command, Command::Vacate { .. } | Command::DeleteLease { .. });
    match commit(api, command).await? {
        Outcome::Refused(Refusal::NoSuchBinding) => Err(no_lease(api, address)),
        Outcome::Refused(Refusal::PromisedSince) => Err(is_in_use("the client")),
        Outcome::Refused(refusal) => Err(ApiError::Refused(refusal)),
        Outcome::Bound { .. } | Outcome::Done { .. } | Outcome::Merged(_) => {
            let key = address;
            let address = match name6(api, address) {
                None => address.to_string(),
                Some((prefix, VpnNumber::GLOBAL)) => prefix,
                Some((prefix, VpnNumber(vpn))) => format!("{prefix}%{vpn:08x}"),
            };
            tracing::info!(
                target: targets::API_LEASES, event = events::ADMIN_CHANGE, caller = caller.0, what,
                %address
            );
            // The new device of a reservation may start as soon as the command returns.
            Ok(match Activation::of_reserved(&api.backend, key).filter(|_| is_freed) {
                Some(activation) => activation.wait(&api.backend, api.activation_limit).await,
                None => Vec::new(),
            })
        }
    }
}
