//! Counters of the concentrator since its start.

use crate::drop_reason::RelayDropReason;
use std::collections::BTreeMap;

/// Numbers since the start.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counters {
    /// DHCP messages that were relayed, in both directions.
    pub(crate) relayed: u64,
    /// DHCP messages that were dropped.
    pub(crate) dropped: BTreeMap<RelayDropReason, u64>,
    /// Addresses about which the servers were queried.
    pub(crate) asked: u64,
    /// Answers that named two clients for one address.
    pub(crate) conflicts: u64,
}

impl Counters {
    /// Counts a message as relayed or as dropped.
    pub(crate) fn count(&mut self, relayed: Result<(), RelayDropReason>) {
        match relayed {
            Ok(()) => self.relayed += 1,
            Err(reason) => *self.dropped.entry(reason).or_default() += 1,
        }
    }
}
