//! The last packets that the kernel refused. They answer the question why a subscriber has no
//! service.

use super::Sender;
use crate::boot_time::BootTime;
use std::collections::VecDeque;

/// The number of refused packets that are kept.
const KEPT_MAX: usize = 4096;

/// One refused packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PacketRefusal<K> {
    /// The time at which it was refused.
    pub(crate) at: BootTime,
    /// The IP address of its sender.
    pub(crate) address: K,
    /// The interface on which it arrived, and the host that sent it.
    pub(crate) sender: Sender,
    /// The reason.
    pub(crate) reason: RefusalReason,
}

/// The reason why a packet was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RefusalReason {
    /// The address belongs to no attached network of the interface.
    Foreign,
    /// No lease is known. The servers are queried.
    NoLease,
    /// Another client has the address.
    OtherClient,
    /// The client has the address on another interface.
    OtherInterface,
}

impl RefusalReason {
    /// Returns the reason as a text for the operator.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            RefusalReason::Foreign => "address of another network",
            RefusalReason::NoLease => "no lease",
            RefusalReason::OtherClient => "another client has the address",
            RefusalReason::OtherInterface => "the lease is for another interface",
        }
    }
}

/// The last refused packets.
#[derive(Debug)]
pub(crate) struct PacketRefusals<K> {
    last: VecDeque<PacketRefusal<K>>,
}

impl<K> Default for PacketRefusals<K> {
    fn default() -> Self {
        PacketRefusals { last: VecDeque::new() }
    }
}

impl<K: Copy + Ord> PacketRefusals<K> {
    /// Adds one, and drops the oldest if there are too many.
    pub(crate) fn add(&mut self, refusal: PacketRefusal<K>) {
        if self.last.len() >= KEPT_MAX {
            self.last.pop_front();
        }
        self.last.push_back(refusal);
    }

    /// All of them, the newest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &PacketRefusal<K>> {
        self.last.iter().rev()
    }
}
