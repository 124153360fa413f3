//! Limits leasequeries over UDP while others wait (RFC 4388 section 7).
//!
//! Clients and requestors share a socket. If one requestor sends more than this member can answer,
//! the socket's buffer fills, and all others wait. [`BACKLOG_BATCHES`] full batches in a row show
//! that this happens. Then each requestor gets at most [`LEASEQUERIES_PER_REQUESTOR_MAX`] answers
//! per batch, and its other queries are dropped.
//!
//! A requestor is not limited while nobody else sends messages. A concentrator that has lost its
//! table sends 100 to 200 queries at once (RFC 4388 section 6.6). That is no backlog.

use crate::limits::{
    BACKLOG_BATCHES, BATCH_LEN_MAX, LEASEQUERIES_PER_REQUESTOR_MAX, LIMITED_BATCHES,
};
use crate::packets::origin::Purpose;
use server_rules::DropReason;
use std::net::IpAddr;

/// The recent load of one receiving thread.
#[derive(Debug, Default)]
pub(crate) struct FloodGuard {
    /// The number of full batches in a row.
    full_batches: u32,
    /// The number of further batches in which queries are limited, because a client or a second
    /// requestor has sent a message.
    limited_batches: u32,
    /// The requestor that sent the last query.
    last_requestor: Option<IpAddr>,
    /// The number of queries in this batch by requestor, while there is a backlog.
    query_counts: Vec<(IpAddr, u32)>,
}

impl FloodGuard {
    /// Starts a batch of `len` datagrams.
    pub(crate) fn begin(&mut self, len: usize) {
        self.full_batches =
            if len < BATCH_LEN_MAX { 0 } else { self.full_batches.saturating_add(1) };
        self.limited_batches = self.limited_batches.saturating_sub(1);
        self.query_counts.clear();
    }

    /// Permits or refuses a message. `requestor` counts only for leasequeries.
    ///
    /// # Errors
    /// The requestor has sent too many queries in this batch.
    // Each requestor gets its share of a batch.
    pub(crate) fn admit(
        &mut self,
        purpose: impl Into<Purpose>,
        requestor: impl Into<IpAddr>,
    ) -> Result<(), DropReason> {
        if purpose.into() != Purpose::Leasequery {
            self.limited_batches = LIMITED_BATCHES;
        } else if !self.may_answer(requestor.into()) {
            return Err(DropReason::QueryFlood);
        }
        Ok(())
    }

    fn may_answer(&mut self, requestor: IpAddr) -> bool {
        if self.last_requestor.replace(requestor).is_some_and(|last| last != requestor) {
            self.limited_batches = LIMITED_BATCHES;
        }
        if self.full_batches < BACKLOG_BATCHES || self.limited_batches == 0 {
            return true;
        }
        let known = self.query_counts.iter().position(|(known, _)| *known == requestor);
        let position = known.unwrap_or_else(|| {
            self.query_counts.push((requestor, 0));
            self.query_counts.len() - 1
        });
        let (_, count) = &mut self.query_counts[position];
        *count += 1;
        *count <= LEASEQUERIES_PER_REQUESTOR_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use server_wire::MessageType;
    use std::net::Ipv4Addr;

    const FLOODER: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
    const OTHER: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 2);

    /// Returns how many queries of a batch are answered. `FLOODER` sends `len`, `OTHER` sends
    /// `others`.
    fn batch(guard: &mut FloodGuard, len: usize, client: bool, others: usize) -> (usize, usize) {
        guard.begin(len);
        if client {
            assert_eq!(guard.admit(MessageType::Discover, FLOODER), Ok(()));
        }
        let mut answered = |count, giaddr| {
            (0..count).filter(|_| guard.admit(MessageType::LeaseQuery, giaddr).is_ok()).count()
        };
        (answered(len, FLOODER), answered(others, OTHER))
    }

    fn backlog() -> FloodGuard {
        let mut guard = FloodGuard::default();
        for _ in 0..BACKLOG_BATCHES {
            assert_eq!(batch(&mut guard, BATCH_LEN_MAX, false, 0), (BATCH_LEN_MAX, 0));
        }
        guard
    }

    // proves
    #[test]
    fn a_flood_leaves_room_for_clients_and_other_requestors() {
        let share = LEASEQUERIES_PER_REQUESTOR_MAX as usize;
        let mut guard = backlog();
        assert_eq!(batch(&mut guard, BATCH_LEN_MAX, true, 0), (share, 0));
        assert_eq!(
            batch(&mut guard, BATCH_LEN_MAX, false, 0),
            (share, 0),
            "a client sent a message in the last batch"
        );
        let mut guard = backlog();
        assert_eq!(batch(&mut guard, BATCH_LEN_MAX, false, 3), (BATCH_LEN_MAX, 3));
        assert_eq!(
            batch(&mut guard, BATCH_LEN_MAX, false, 3),
            (share, 3),
            "a second requestor sends queries"
        );
    }

    // proves
    #[test]
    fn a_single_requestor_and_short_bursts_are_not_limited() {
        let mut guard = backlog();
        assert_eq!(batch(&mut guard, BATCH_LEN_MAX, false, 0), (BATCH_LEN_MAX, 0));
        let most = BATCH_LEN_MAX - 1;
        assert_eq!(batch(&mut guard, most, true, 0), (most, 0), "the backlog is gone");
        // A short burst, while clients are served.
        for _ in 1..BACKLOG_BATCHES {
            assert_eq!(batch(&mut guard, BATCH_LEN_MAX, true, 0), (BATCH_LEN_MAX, 0));
        }
        // No client has sent a message for a while.
        for _ in 0..LIMITED_BATCHES {
            batch(&mut guard, BATCH_LEN_MAX, false, 0);
        }
        assert_eq!(batch(&mut guard, BATCH_LEN_MAX, false, 0), (BATCH_LEN_MAX, 0));
    }
}
