//! The handlers of the admin API, by resource.

mod activity;
mod audit;
pub(crate) mod cluster;
pub(crate) mod config;
mod conflicts;
pub(crate) mod console;
mod dns;
mod event_batch;
mod event_stream;
mod freshness;
mod health;
mod history;
pub(super) mod hosts;
pub(super) mod leases;
pub(crate) mod network;
mod problems;
mod search;
mod single_sign_on;
mod subnets;
mod subscribers;
mod tokens;
mod waits;
pub(crate) mod why;

use super::routes::Route;

/// Returns the routes of all resources.
pub(super) fn routes() -> Vec<Route> {
    let resources = [
        activity::routes(),
        audit::routes(),
        cluster::routes(),
        config::routes(),
        conflicts::routes(),
        console::routes(),
        dns::routes(),
        event_stream::routes(),
        event_batch::routes(),
        health::routes(),
        history::routes(),
        hosts::routes(),
        leases::routes(),
        network::routes(),
        problems::routes(),
        search::routes(),
        single_sign_on::routes(),
        subnets::routes(),
        subscribers::routes(),
        tokens::routes(),
        waits::routes(),
        why::routes(),
    ];
    resources.into_iter().flatten().collect()
}
