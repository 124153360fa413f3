//! The DHCPv6 exchanges that have ended leases recently.
//!
//! Every server gets a copy of each Release and Decline. A late copy must not end the lease that
//! the client has got since.

use crate::{Timestamp, Version};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A client retransmits for about 15 s. The rest is for delays in the network.
const KEPT_SECONDS: u32 = 60;
/// The list is part of each image of the ledger, so it must stay small.
const LEN_MAX: usize = 4096;

/// A hash of each exchange, with the time until which it is kept; the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecentEnds(VecDeque<(u64, Timestamp)>);

impl RecentEnds {
    /// The version from which the ledger has this list.
    pub const SINCE: Version = Version(8);

    /// True if this exchange has already ended its leases.
    pub fn contains(&self, exchange: u64, now: Timestamp) -> bool {
        self.exchanges(now).any(|known| known == exchange)
    }

    /// The exchanges that are still kept.
    pub fn exchanges(&self, now: Timestamp) -> impl Iterator<Item = u64> {
        self.0.iter().filter(move |(_, until)| *until > now).map(|(exchange, _)| *exchange)
    }

    /// Appends the exchanges of another list. The result is for lookups only: it is not ordered.
    pub fn extend(&mut self, other: &RecentEnds) {
        self.0.extend(&other.0);
    }

    /// Keeps an exchange from now on.
    pub fn add(&mut self, exchange: u64, now: Timestamp) {
        if self.0.len() >= LEN_MAX {
            self.0.pop_front();
        }
        self.0.push_back((exchange, now.plus_seconds(KEPT_SECONDS)));
    }

    pub(crate) fn has_expired(&self, now: Timestamp) -> bool {
        self.0.front().is_some_and(|(_, until)| *until <= now)
    }

    pub(crate) fn drop_expired(&mut self, now: Timestamp) {
        while self.has_expired(now) {
            self.0.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_is_bounded_in_time_and_length() {
        let (mut ends, now) = (RecentEnds::default(), Timestamp(0));
        (0..=LEN_MAX as u64).for_each(|exchange| ends.add(exchange, now));
        assert!(!ends.contains(0, now) && ends.contains(1, now));
        let later = now.plus_seconds(KEPT_SECONDS);
        assert!(!ends.contains(1, later));
        ends.drop_expired(later);
        assert_eq!(ends, RecentEnds::default());
    }
}
