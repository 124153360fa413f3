//! Selects the pools from which a client gets a new address.

use crate::policy::classes::ClassSet;
use replication_ledger::{Allocation, Subnet, VpnRange};

/// A range of a pool that the client may use.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pool<'a> {
    pub(crate) subnet: &'a Subnet,
    pub(crate) range: VpnRange,
    pub(crate) allocation: Allocation,
}

/// Returns the pools that these classes may use, in the order of allocation. `subnets` are those
/// that serve the client.
pub(crate) fn permitted<'a>(
    subnets: impl Iterator<Item = &'a Subnet> + Clone,
    classes: ClassSet,
) -> impl Iterator<Item = Pool<'a>> {
    let of_subnet = move |subnet: &'a Subnet, wants_class_pool: bool| {
        subnet.pool_ranges().filter_map(move |range| {
            let rules = subnet.pool_rules_of(range.first);
            let is_class_pool = rules.is_some_and(|rules| !rules.classes.is_empty());
            let allocation = rules.map_or(subnet.allocation, |rules| rules.allocation);
            (is_class_pool == wants_class_pool && classes.may_use(rules)).then_some(Pool {
                subnet,
                range,
                allocation,
            })
        })
    };
    // Pools for the client's classes come first, in all subnets of the link. The others are left
    // for clients without one.
    let of_classes = subnets.clone().flat_map(move |subnet| of_subnet(subnet, true));
    of_classes.chain(subnets.flat_map(move |subnet| of_subnet(subnet, false)))
}
