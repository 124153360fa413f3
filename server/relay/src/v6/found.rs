//! Combines the leases that an earlier run has left in its file and in the kernel.
//!
//! After a crash, the kernel is up to a minute newer. But it has neither DUIDs nor lifetimes, and
//! after a reboot it has nothing.

use super::leases::{Attachment, Lease6};
use crate::tracking::SubscriberState;
use server_guard::Ipv6Prefix;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the leases for [`Concentrator6::new`](super::concentrator::Concentrator6::new).
/// `in_kernel` has a route with its next hop, and an entry of the guard with its hardware address.
pub(crate) fn combine(
    in_file: Vec<(Ipv6Prefix, Lease6)>,
    in_kernel: Vec<(Ipv6Prefix, Attachment)>,
) -> Vec<(Ipv6Prefix, Lease6)> {
    let complete = |at: &mut Attachment, other: Attachment| {
        at.next_hop = at.next_hop.or(other.next_hop);
        at.hardware = at.hardware.or(other.hardware);
    };
    // Without the guard, the kernel knows only the prefixes of an interface.
    let known: BTreeSet<_> =
        in_kernel.iter().map(|(prefix, at)| (at.interface, prefix.is_address())).collect();
    let mut newer = BTreeMap::new();
    for (prefix, at) in in_kernel {
        complete(&mut newer.entry((prefix, at.interface)).or_insert(Lease6::at(at)).at, at);
    }
    let mut all = Vec::new();
    for (prefix, lease) in in_file {
        match newer.get_mut(&(prefix, lease.at.interface)) {
            Some(found) if found.at.may_be(lease.at) => {
                complete(&mut found.at, lease.at);
                *found = Lease6 { at: found.at, ..lease };
            }
            _ if known.contains(&(lease.at.interface, prefix.is_address())) => {}
            _ => all.push((prefix, lease)),
        }
    }
    all.extend(newer.into_iter().map(|((prefix, _), lease)| (prefix, lease)));
    // Only the present relay.toml names static hosts.
    all.retain(|(_, lease)| lease.state != SubscriberState::Static);
    all
}
