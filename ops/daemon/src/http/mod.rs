//! The admin API.
//!
//! There is one file for each noun. [`ops_api`] has the JSON shapes, [`error`] the problem documents.
//! Each member answers all calls. It reads its own ledger, and sends changes to the leader as
//! proposals.
//!
//! Consider before a change:
//! - Only [`router`] defines the permission of a route.
//! - A handler must not hold the lock of the ledger while it waits or reads many bindings.

pub mod auth;
mod connections;
mod error;
pub(crate) mod handlers;
mod openapi;
mod operations;
pub mod port;
mod request;
pub(crate) mod router;
mod routes;
pub(crate) mod state;

#[cfg(test)]
mod tests;
