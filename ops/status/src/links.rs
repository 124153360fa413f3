//! Finds the subnets and the number of active leases behind each relay agent.

use crate::capacity::{Entry, Snapshot};
use crate::cidr::Cidr;
use crate::lease_counts::LeaseCounts;
use crate::relays::Relay;
use ops_api::utilization::UtilizationKind;
use std::collections::BTreeMap;
use std::sync::Arc;

/// One subnet, or the subnets of one address family in a shared network.
#[derive(Debug, Default)]
pub struct Link {
    /// The prefix and name of each subnet.
    pub subnets: Vec<(Cidr, Option<String>)>,
    /// The number of active leases in the subnets.
    pub active_leases: u64,
}

/// A relay agent, and the link of its most recent client.
#[derive(Debug)]
pub struct LinkedRelay {
    /// The relay agent.
    pub relay: Relay,
    /// Its link.
    pub link: Arc<Link>,
}

/// Adds the link to each relay agent.
pub fn attach(relays: Vec<Relay>, snapshot: &Snapshot, counts: &LeaseCounts) -> Vec<LinkedRelay> {
    let active = counts.active_by(|group| Some((group.vpn, group.subnet?)));
    let mut links: BTreeMap<_, Link> = BTreeMap::new();
    let subnets = snapshot.entries.iter().filter(|it| it.id.kind != UtilizationKind::PrefixPool);
    for Entry { id, row } in subnets {
        let standalone = row.network.is_none().then_some(id.prefix);
        let link = links.entry((id.vpn, id.kind, &row.network, standalone)).or_default();
        link.subnets.push((id.prefix, row.name.clone()));
        link.active_leases += active.get(&(id.vpn, id.prefix)).unwrap_or(&0);
    }
    let mut by_subnet = BTreeMap::new();
    for ((vpn, ..), link) in links {
        let link = Arc::new(link);
        by_subnet
            .extend(link.subnets.iter().map(|(prefix, _)| ((vpn, *prefix), Arc::clone(&link))));
    }
    let linked = relays.into_iter().map(|relay| {
        let link = by_subnet.get(&(relay.path.vpn, relay.subnet)).cloned().unwrap_or_default();
        LinkedRelay { relay, link }
    });
    linked.collect()
}
