//! The router of the admin port.

use super::auth::gate::{Gate, admit};
use super::auth::refusals::RefusedCalls;
use super::auth::sign_in;
use super::error::ApiError;
use super::handlers::cluster::{self, backup, partner_down};
use super::handlers::config::{self, history as config_history};
use super::handlers::console::{self, data as console_data};
use super::handlers::hosts::{self, history as host_history, list as host_list};
use super::handlers::leases::{self, import as lease_import};
use super::handlers::{
    conflicts, dns, event_stream, health, history, subnets, tokens as token_calls, why,
};
use super::openapi;
use super::routes::{Endpoint, Routes, delete, get, needs, post, put};
use super::state::Api;
use axum::extract::{DefaultBodyLimit, Request};
use axum::middleware::from_fn_with_state;
use axum::{Extension, Router};
use ops_api::tokens::Permission;
use std::sync::{Arc, Mutex};

/// The longest configuration in bytes. It has room for several hundred thousand reservations.
const CONFIG_LEN_MAX: usize = 32 << 20;
/// The longest body with hosts or leases in bytes.
const HOSTS_LEN_MAX: usize = 8 << 20;
/// The longest body of every other call in bytes.
pub(super) const BODY_LEN_MAX: usize = 64 << 10;

/// Returns the routes, each with the permission that it needs.
pub(super) fn routes() -> Routes {
    let put_config = put(config::put).with_body_len_max(CONFIG_LEN_MAX);
    let post_leases = post(lease_import::post).with_body_len_max(HOSTS_LEN_MAX);
    let post_hosts = post(hosts::post).with_body_len_max(HOSTS_LEN_MAX);
    use Permission::{Admin, Operate, Read};
    Routes(Vec::new())
        .route("/", get(console::show))
        .route("/console/{file}", get(console::file))
        .route("/sign-in", get(sign_in::show))
        .route("/sign-in", needs(Read, post(sign_in::begin)))
        .route("/sign-in", put(sign_in::open_link))
        .route("/sign-in", delete(sign_in::end))
        .route("/sign-in/link", needs(Read, post(sign_in::make_link)))
        .route("/openapi.json", get(openapi::show))
        .route("/livez", get(health::livez))
        .route("/readyz", get(health::readyz))
        .route("/metrics", needs(Read, get(health::metrics)))
        .route("/v1/cluster", needs(Read, get(cluster::show)))
        .route("/v1/cluster/events", needs(Read, get(console_data::events)))
        .route("/v1/cluster/consoles", needs(Read, get(console_data::consoles)))
        .route("/v1/cluster/authority", needs(Read, get(cluster::authority)))
        .route("/v1/cluster/address", needs(Admin, post(cluster::address)))
        .route("/v1/cluster/init", needs(Admin, post(cluster::init)))
        .route("/v1/cluster/token", needs(Admin, post(cluster::token)))
        .route("/v1/cluster/join", needs(Admin, post(cluster::join)))
        .route("/v1/cluster/transfer", needs(Operate, post(cluster::transfer)))
        .route("/v1/cluster/partner-down", needs(Read, get(partner_down::show)))
        .route("/v1/cluster/partner-down", needs(Admin, post(partner_down::assert)))
        .route("/v1/cluster/drain", needs(Operate, post(cluster::drain)))
        .route("/v1/cluster/undrain", needs(Operate, post(cluster::undrain)))
        .route("/v1/cluster/backup", needs(Admin, get(backup::send)))
        .route("/v1/cluster/remove", needs(Admin, post(cluster::remove)))
        .route("/v1/leases", needs(Read, get(leases::list)))
        .route("/v1/leases", needs(Operate, post_leases))
        .route("/v1/leases/{ip}", needs(Read, get(leases::show)))
        .route("/v1/leases/{ip}", needs(Operate, delete(leases::release)))
        .route("/v1/history", needs(Read, get(history::list)))
        .route("/v1/events", needs(Read, get(event_stream::show)))
        .route("/v1/hosts", needs(Read, get(host_list::list)))
        .route("/v1/hosts", needs(Operate, post_hosts))
        .route("/v1/hosts/{name}", needs(Read, get(hosts::show)))
        .route("/v1/hosts/{name}", needs(Operate, put(hosts::put)))
        .route("/v1/hosts/{name}", needs(Operate, delete(hosts::remove)))
        .route("/v1/hosts/{name}/history", needs(Read, get(host_history::list)))
        .route("/v1/hosts/{name}/rollback", needs(Operate, post(host_history::rollback)))
        .route("/v1/conflicts", needs(Read, get(conflicts::list)))
        .route("/v1/why", needs(Read, get(why::show)))
        .route("/v1/dns", needs(Read, get(dns::list)))
        .route("/v1/subnets", needs(Read, get(subnets::list)))
        .route("/v1/pools", needs(Read, get(console_data::pools)))
        .route("/v1/series", needs(Read, get(console_data::series)))
        .route("/v1/config", needs(Read, get(config::show)))
        .route("/v1/config", needs(Admin, put_config))
        .route("/v1/config/history", needs(Read, get(config_history::list)))
        .route("/v1/config/rollback", needs(Admin, post(config_history::rollback)))
        .route("/v1/tokens", needs(Admin, get(token_calls::list)))
        .route("/v1/tokens", needs(Admin, post(token_calls::make)))
        .route("/v1/tokens/{name}", needs(Admin, delete(token_calls::remove)))
}

/// Returns the router. It checks the permission of a call first.
pub(crate) fn router(api: Api) -> Router {
    let routes = routes();
    let description = openapi::Description(openapi::text(&routes).into());
    let refusals = Arc::new(Mutex::new(RefusedCalls::default()));
    let mut router = Router::new();
    for (path, Endpoint { handler, permission, .. }) in routes.0 {
        let handler = match permission {
            Some(permission) => {
                let (tokens, refusals) = (api.tokens.clone(), refusals.clone());
                let gate = Gate { tokens, refusals, permission };
                handler.route_layer(from_fn_with_state(gate, admit))
            }
            None => handler,
        };
        router = router.route(path, handler);
    }
    router
        .method_not_allowed_fallback(no_method)
        .layer(Extension(description))
        .layer(DefaultBodyLimit::max(BODY_LEN_MAX))
        .fallback(no_route)
        .with_state(api)
}

async fn no_route(request: Request) -> ApiError {
    ApiError::NotFound { what: format!("{} here", request.uri().path()) }
}

async fn no_method(request: Request) -> ApiError {
    ApiError::NoMethod { what: format!("{} {}", request.method(), request.uri().path()) }
}
