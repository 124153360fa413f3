//! Selects the pools from which a client gets a new address.

use replication_ledger::{Allocation, PoolRules, Subnet, VpnRange};

/// A range of a pool that the client may use.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pool<'a> {
    pub(crate) subnet: &'a Subnet,
    pub(crate) range: VpnRange,
    pub(crate) allocation: Allocation,
}

/// Returns the pools that a client may use, in the order of allocation. `subnets` are those
/// that serve the client.
pub(crate) fn permitted<'a>(
    subnets: impl Iterator<Item = &'a Subnet> + Clone,
    may_use: impl Fn(Option<&PoolRules>) -> bool + Copy,
) -> impl Iterator<Item = Pool<'a>> {
    let of_subnet = move |subnet: &'a Subnet, wants_restricted: bool| {
        subnet.pool_ranges().filter_map(move |range| {
            let rules = subnet.pool_rules_of(range.first);
            let is_restricted = rules.is_some_and(PoolRules::is_restricted);
            let allocation = rules.map_or(subnet.allocation, |rules| rules.allocation);
            (is_restricted == wants_restricted && may_use(rules)).then_some(Pool {
                subnet,
                range,
                allocation,
            })
        })
    };
    // Restricted pools come first, in all subnets of the link. The others are left for the clients
    // that have no such pool.
    let restricted = subnets.clone().flat_map(move |subnet| of_subnet(subnet, true));
    restricted.chain(subnets.flat_map(move |subnet| of_subnet(subnet, false)))
}
