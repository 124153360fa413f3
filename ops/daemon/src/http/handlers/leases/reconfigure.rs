//! `/v1/leases6/{ip}/reconfigure`: tells the client of a lease to renew now.

use super::VpnQuery;
use super::v6::meant;
use crate::http::auth::callers::Caller;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Path, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use ops_api::leases6::RECONFIGURE6_PATH;
use ops_api::tokens::Permission::Operate;
use server_rules::v6::NoReconfigure;

pub(super) fn route() -> Route {
    Operation::post(RECONFIGURE6_PATH, "Starts sending Reconfigure messages to a DHCPv6 client")
        .query::<VpnQuery>()
        .returns_nothing()
        .refuses(&[404, 409])
        .route(Operate, reconfigure)
        .checking_label()
}

async fn reconfigure(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<StatusCode, ApiError> {
    let (binding, lease) = meant(&api, &ip, query, label)?;
    let address = lease.assignment.prefix;
    api.reconfigurer.start(binding.address).map_err(|refusal| ApiError::NotNow {
        reason: format!(
            "cannot send Reconfigure to the client that holds {address}: {}",
            explain(refusal)
        ),
    })?;
    tracing::info!(
        target: targets::API_LEASES, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "lease reconfigure", %address
    );
    Ok(StatusCode::NO_CONTENT)
}

fn explain(refusal: NoReconfigure) -> &'static str {
    match refusal {
        NoReconfigure::NoLease => "the lease has expired or has been released",
        NoReconfigure::NoKey => {
            "the client has no reconfigure key. With `clients6.reconfigure = true`, a client that \
             sends Reconfigure Accept receives a key in the next Reply"
        }
        NoReconfigure::NoQuorum => "this member has no quorum; see `leasehold cluster status`",
        NoReconfigure::NoPath => {
            "this member has no DHCPv6 socket that can reach the client; use a server whose \
             `[dhcp6]` section specifies an interface on the client's link or a `listen` address"
        }
        NoReconfigure::TooMany => {
            "too many Reconfigure messages are still unanswered; try again in 5 minutes"
        }
    }
}
