//! Subnets, pools, classes and global options as resources. They are views of network.toml, and each
//! change makes a revision of it.

mod change;
mod classes;
mod options;
mod pools;
mod prefix_pools;
mod state;
mod subnets;

use crate::http::openapi::{CHANGE, Operation};
use crate::http::routes::Route;
pub(super) use change::{ChangeQuery, Changer};
use ops_api::network::NetworkOutcome;
use ops_config::edit::Family;
pub(crate) use state::NetworkState;
pub(super) use state::{objects, option_names, option_names6, redacted};

pub(super) fn routes() -> Vec<Route> {
    let of_families = Family::ALL.into_iter().flat_map(|family| {
        let resources = [subnets::routes(family), pools::routes(family), options::routes(family)];
        resources.into_iter().flatten().map(move |route| route.of_family(family))
    });
    of_families.chain(classes::routes()).chain(prefix_pools::routes()).collect()
}

/// Describes what all changes have in common.
fn changing(operation: Operation) -> Operation {
    operation
        .query::<ChangeQuery>()
        .returns::<NetworkOutcome>()
        .refuses(&[404, 412, 422])
        .refuses(CHANGE)
}
