//! The routes of the API as data. The router and its description are both made from them.

use super::state::Api;
use axum::extract::DefaultBodyLimit;
use axum::handler::Handler;
use axum::routing::{self, MethodRouter};
use ops_api::tokens::Permission;
use utoipa::openapi::HttpMethod;

/// All routes: the path and its endpoint. A path has one endpoint for each method.
pub(super) struct Routes(pub(super) Vec<(&'static str, Endpoint)>);

/// The handler of one method of a path.
pub(super) struct Endpoint {
    pub(super) method: HttpMethod,
    pub(super) handler: MethodRouter<Api>,
    /// The permission that a caller needs. `None`: no token is needed.
    pub(super) permission: Option<Permission>,
}

impl Routes {
    pub(super) fn route(mut self, path: &'static str, endpoint: Endpoint) -> Routes {
        self.0.push((path, endpoint));
        self
    }
}

impl Endpoint {
    fn new(method: HttpMethod, handler: MethodRouter<Api>) -> Endpoint {
        Endpoint { method, handler, permission: None }
    }

    /// Sets the most bytes of a body.
    pub(super) fn with_body_len_max(self, len: usize) -> Endpoint {
        Endpoint { handler: self.handler.layer(DefaultBodyLimit::max(len)), ..self }
    }
}

pub(super) fn needs(permission: Permission, endpoint: Endpoint) -> Endpoint {
    Endpoint { permission: Some(permission), ..endpoint }
}

pub(super) fn get<T: 'static>(handler: impl Handler<T, Api>) -> Endpoint {
    Endpoint::new(HttpMethod::Get, routing::get(handler))
}

pub(super) fn post<T: 'static>(handler: impl Handler<T, Api>) -> Endpoint {
    Endpoint::new(HttpMethod::Post, routing::post(handler))
}

pub(super) fn put<T: 'static>(handler: impl Handler<T, Api>) -> Endpoint {
    Endpoint::new(HttpMethod::Put, routing::put(handler))
}

pub(super) fn delete<T: 'static>(handler: impl Handler<T, Api>) -> Endpoint {
    Endpoint::new(HttpMethod::Delete, routing::delete(handler))
}
