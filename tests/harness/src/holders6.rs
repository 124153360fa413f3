//! Who holds which IPv6 address or prefix, as the clients see it. It finds overlaps.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::packet6::Lease6;

/// The leases that clients have received, by their first address. None of them overlap.
#[derive(Default)]
pub struct Holders6(BTreeMap<u128, Held>);

struct Held {
    client: u32,
    lease: Lease6,
    until: Instant,
}

impl Holders6 {
    /// Records a lease that a client has received at `now`.
    ///
    /// # Errors
    /// It overlaps a valid lease of another client.
    pub fn received(&mut self, client: u32, lease: Lease6, now: Instant) -> Result<()> {
        let first = lease.address.to_bits();
        while let Some((&at, held)) = self.0.range(..=last(&lease)).next_back()
            && last(&held.lease) >= first
        {
            let Held { client: other, lease: theirs, until } = *held;
            ensure!(
                other == client || until <= now,
                "client {client:08x} got {lease}, but {other:08x} has {theirs} for {:.1?} more",
                until - now
            );
            self.0.remove(&at);
        }
        let until = now + Duration::from_secs(lease.valid.into());
        self.0.insert(first, Held { client, lease, until });
        Ok(())
    }

    /// Records that a client has stopped using a lease.
    pub fn ended(&mut self, client: u32, lease: &Lease6) {
        let first = lease.address.to_bits();
        if self
            .0
            .get(&first)
            .is_some_and(|held| (held.client, held.lease.len) == (client, lease.len))
        {
            self.0.remove(&first);
        }
    }
}

fn last(lease: &Lease6) -> u128 {
    lease.address.to_bits() | u128::MAX.checked_shr(lease.len.into()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefixes_inside_and_around_a_valid_one_overlap() {
        let lease = |text: &str, len| Lease6 {
            address: text.parse().unwrap(),
            len,
            preferred: 5,
            valid: 9,
        };
        let (now, mut holders) = (Instant::now(), Holders6::default());
        holders.received(1, lease("2001:db8:0:100::", 56), now).unwrap();
        holders.received(2, lease("2001:db8:0:200::", 56), now).unwrap();
        holders.ended(2, &lease("2001:db8:0:100::", 56));
        for other in [
            lease("2001:db8:0:1f0::", 60),
            lease("2001:db8:0:100::1", 128),
            lease("2001:db8::", 48),
        ] {
            assert!(holders.received(2, other, now).is_err(), "{other}");
        }
        holders.received(2, lease("2001:db8::", 48), now + Duration::from_secs(9)).unwrap();
    }
}
