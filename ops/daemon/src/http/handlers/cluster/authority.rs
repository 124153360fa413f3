//! `/v1/cluster/authority`: the CA of the admin port, and the names that it permits.

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::Body;
use crate::http::routes::Route;
use crate::http::state::{Api, commit, version_in_force};
use crate::process::{events, targets};
use axum::extract::State;
use axum::{Extension, Json};
use ipnet::IpNet;
use ops_api::certificates::{
    AUTHORITY_NAMES_PATH, AUTHORITY_PATH, AuthorityNames, NewAuthorityNames,
};
use ops_api::tokens::Permission::{Admin, Read};
use ops_config::CaNames;
use replication_ledger::{Command, Globals};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(
            AUTHORITY_PATH,
            "Returns the CA certificate that signed the admin port's certificate",
        )
        .returns_text(200, "text/plain", "A certificate in PEM format")
        .refuses(&[404])
        .route(Read, authority),
        Operation::get(
            AUTHORITY_NAMES_PATH,
            "Lists the names and networks that were added to the name constraints of the cluster's CA",
        )
        .returns::<AuthorityNames>()
        .route(Read, names),
        Operation::post(
            AUTHORITY_NAMES_PATH,
            "Adds DNS names or networks to the name constraints of the cluster's CA",
        )
        .body::<NewAuthorityNames>()
        .returns::<AuthorityNames>()
        .refuses(CHANGE)
        .route(Admin, add_names),
    ]
}

/// Sends the authority that callers of this port must trust, as a PEM text.
async fn authority(State(api): State<Api>) -> Result<String, ApiError> {
    api.backend.renew_certificate();
    let what = "built-in CA: this port uses the certificate in `admin.tls`, or does not use TLS";
    api.certificates.authority().ok_or_else(|| ApiError::NotFound { what: what.to_owned() })
}

async fn names(State(api): State<Api>) -> Json<AuthorityNames> {
    api.backend.renew_certificate();
    let added = api.backend.authority_names().into_iter().collect();
    Json(AuthorityNames { added, lacking: api.backend.lacking_names() })
}

async fn add_names(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(request): Body<NewAuthorityNames>,
) -> Result<Json<AuthorityNames>, ApiError> {
    let bad = |reason| ApiError::BadRequest { reason };
    let checked: Result<Vec<_>, _> =
        request.names.iter().map(|it| ops_config::ca_name(it)).collect();
    let added: Vec<String> = checked.map_err(bad)?;
    let networks = CaNames::of(added.clone()).networks;
    let is_too_large = |network: &&IpNet| network.prefix_len() < network.max_prefix_len() / 4;
    if let Some(network) = networks.iter().find(is_too_large) {
        return Err(bad(format!(
            "{network} is too large, and cannot be removed again; add only the members' addresses \
             or networks"
        )));
    }
    let mut all = api.backend.authority_names();
    all.extend(added.iter().cloned());
    if all.len() > Globals::AUTHORITY_NAMES_MAX {
        let most = Globals::AUTHORITY_NAMES_MAX;
        return Err(bad(format!(
            "at most {most} names can be added; add their parent domain instead"
        )));
    }
    let has_cluster = api.backend.status().cluster.is_some();
    let (since, what, release) = match networks.is_empty() {
        true => (Globals::AUTHORITY_NAMES_SINCE, "DNS names", "0.3.0"),
        false => (Globals::AUTHORITY_NETWORKS_SINCE, "addresses", "0.4.0"),
    };
    if has_cluster && version_in_force(&api).await < since {
        let reason = format!("adding {what} to the CA requires release {release} on all members");
        return Err(ApiError::NotNow { reason });
    }
    commit(&api, Command::AddAuthorityNames(added.clone())).await?;
    let added = added.join(" ");
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster certificates", names = added
    );
    Ok(names(State(api)).await)
}
