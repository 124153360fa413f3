//! Loads the leases that a batch of messages refers to into the processor's cache.
//!
//! A renewal or a leasequery reads an index, a record and its option 82, and each is a cache miss
//! that depends on the one before. The misses of different messages are independent, so they overlap
//! if each step is done for the whole batch.

use crate::limits::BATCH_LEN_MAX;
use replication_ledger::{LedgerView, VpnAddress};
use std::hint::black_box;
use std::net::Ipv4Addr;

/// The position of `ciaddr` in a message (RFC 2131 section 2).
const CIADDR_OFFSET: usize = 12;

fn ciaddr(message: &[u8]) -> Option<Ipv4Addr> {
    let octets: [u8; 4] = *message.get(CIADDR_OFFSET..)?.first_chunk()?;
    Some(Ipv4Addr::from(octets)).filter(|address| !address.is_unspecified())
}

/// Covers only the global address space, because the messages are not decoded yet.
pub(super) fn prefetch_leases<'m>(
    view: &impl LedgerView,
    messages: impl Iterator<Item = &'m [u8]>,
) {
    let mut leases = [None; BATCH_LEN_MAX];
    for (lease, address) in leases.iter_mut().zip(messages.filter_map(ciaddr)) {
        *lease = view.binding(VpnAddress::global(address));
    }
    for lease in leases.iter().flatten() {
        // A record spans several cache lines.
        black_box((lease.state, lease.until, lease.client.octets().len(), lease.is_ipv4()));
    }
    for lease in leases.iter().flatten() {
        black_box(lease.details.relay_agent_information().last().copied());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_nonzero_ciaddr_is_used() {
        let message = [[0; 4], [0; 4], [0; 4], [10, 0, 0, 1]].concat();
        assert_eq!(ciaddr(&message), Some(Ipv4Addr::new(10, 0, 0, 1)));
        assert_eq!([&message[..15], &[], &[0; 300]].map(ciaddr), [None; 3]);
    }
}
