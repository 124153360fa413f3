//! The routes of the API as data. The router and the OpenAPI description are both made from them.

use super::complete_data;
use super::openapi::Operation;
use super::router::BODY_LEN_MAX;
use super::state::Api;
use axum::Extension;
use axum::handler::Handler;
use axum::routing::{self, MethodRouter};
use ops_api::tokens::Permission;
use ops_config::edit::Family;
use utoipa::openapi::HttpMethod;

/// The longest body with hosts or leases in bytes.
pub(super) const CHANGES_BODY_LEN_MAX: usize = 8 << 20;

/// One method of a path.
pub(crate) struct Route {
    pub(super) operation: Operation,
    pub(super) handler: MethodRouter<Api>,
    /// The permission that a caller needs. `None`: no token is needed.
    pub(super) permission: Option<Permission>,
    /// Its handler refuses changes outside of the label to which a caller is limited.
    pub(super) checks_label: bool,
    /// The longest body in bytes.
    pub(super) body_len_max: usize,
}

impl Operation {
    /// Returns a route for callers whose token has this permission.
    pub(super) fn route<T: 'static>(
        self,
        needs: Permission,
        handler: impl Handler<T, Api>,
    ) -> Route {
        Route { permission: Some(needs), ..self.public_route(handler) }
    }

    /// Returns a route that needs no token.
    pub(super) fn public_route<T: 'static>(self, handler: impl Handler<T, Api>) -> Route {
        let handler = match self.method {
            HttpMethod::Get => routing::get(handler),
            HttpMethod::Put => routing::put(handler),
            HttpMethod::Delete => routing::delete(handler),
            _ => routing::post(handler),
        };
        let body_len_max = BODY_LEN_MAX;
        let operation =
            if complete_data::is_needed_by(&self) { self.refuses(&[503]) } else { self };
        Route { operation, handler, permission: None, checks_label: false, body_len_max }
    }
}

impl Route {
    /// Admits callers that are limited to a label. Without this, they can only read.
    pub(super) fn checking_label(self) -> Route {
        Route { checks_label: true, ..self }
    }

    /// Tells a handler that serves both families which one this route is for.
    pub(super) fn of_family(self, family: Family) -> Route {
        Route { handler: self.handler.route_layer(Extension(family)), ..self }
    }

    /// Sets the most bytes of a body.
    pub(super) fn with_body_len_max(self, len: usize) -> Route {
        Route { body_len_max: len, ..self }
    }
}
