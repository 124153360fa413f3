//! Subnets, pools, classes and global options as resources. They are views of network.toml, and each
//! change makes a revision of it.

mod change;
mod classes;
mod options;
mod pools;
mod state;
mod subnets;

use crate::http::openapi::{CHANGE, Operation};
use crate::http::routes::Route;
pub(super) use change::{ChangeQuery, Changer};
use ops_api::network::NetworkOutcome;
pub(crate) use state::NetworkState;
pub(super) use state::{objects, option_names};

pub(super) fn routes() -> Vec<Route> {
    let resources = [subnets::routes(), pools::routes(), classes::routes(), options::routes()];
    resources.into_iter().flatten().collect()
}

/// Describes what all changes have in common.
fn changing(operation: Operation) -> Operation {
    operation
        .query::<ChangeQuery>()
        .returns::<NetworkOutcome>()
        .refuses(&[404, 412, 422])
        .refuses(CHANGE)
}
