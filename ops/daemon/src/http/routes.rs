//! The routes of the API as data. The router and its description are both made from them.

use super::state::Api;
use axum::extract::DefaultBodyLimit;
use axum::handler::Handler;
use axum::routing::{self, MethodRouter};
use ops_api::tokens::Permission;
use utoipa::openapi::HttpMethod;

/// All routes: the path and its endpoint. A path has one endpoint for each method.
pub(super) struct Routes<R>(pub(super) Vec<(&'static str, Endpoint<R>)>);

/// The handler of one method of a path.
pub(super) struct Endpoint<R> {
    pub(super) method: HttpMethod,
    pub(super) handler: MethodRouter<Api<R>>,
    /// The permission that a caller needs. `None`: no token is needed.
    pub(super) permission: Option<Permission>,
}

impl<R> Routes<R> {
    pub(super) fn route(mut self, path: &'static str, endpoint: Endpoint<R>) -> Routes<R> {
        self.0.push((path, endpoint));
        self
    }
}

impl<R: Clone + Send + Sync + 'static> Endpoint<R> {
    fn new(method: HttpMethod, handler: MethodRouter<Api<R>>) -> Endpoint<R> {
        Endpoint { method, handler, permission: None }
    }

    /// Sets the most bytes of a body.
    pub(super) fn with_body_len_max(self, len: usize) -> Endpoint<R> {
        Endpoint { handler: self.handler.layer(DefaultBodyLimit::max(len)), ..self }
    }
}

pub(super) fn needs<R>(permission: Permission, endpoint: Endpoint<R>) -> Endpoint<R> {
    Endpoint { permission: Some(permission), ..endpoint }
}

pub(super) fn get<R, T>(handler: impl Handler<T, Api<R>>) -> Endpoint<R>
where
    R: Clone + Send + Sync + 'static,
    T: 'static,
{
    Endpoint::new(HttpMethod::Get, routing::get(handler))
}

pub(super) fn post<R, T>(handler: impl Handler<T, Api<R>>) -> Endpoint<R>
where
    R: Clone + Send + Sync + 'static,
    T: 'static,
{
    Endpoint::new(HttpMethod::Post, routing::post(handler))
}

pub(super) fn put<R, T>(handler: impl Handler<T, Api<R>>) -> Endpoint<R>
where
    R: Clone + Send + Sync + 'static,
    T: 'static,
{
    Endpoint::new(HttpMethod::Put, routing::put(handler))
}

pub(super) fn delete<R, T>(handler: impl Handler<T, Api<R>>) -> Endpoint<R>
where
    R: Clone + Send + Sync + 'static,
    T: 'static,
{
    Endpoint::new(HttpMethod::Delete, routing::delete(handler))
}
