//! Replies that grant a lease: a DHCPACK with an address, also that of rapid commit, and a
//! BOOTREPLY with an address.
//!
//! Their octets reach a caller's buffer only in exchange for an [`AckPermit`] (AV-G4). Until the
//! permit comes, they wait in [`HeldAcks`], which nobody else can read.

use super::{ReplyPlan, encode_reply, nak_instead_of};
use crate::policy::granted_times::GrantedTimes;
use replication_ledger::ClientKey;
use replication_member::AckPermit;
use server_wire::{MessageType, OptionSet};
use std::net::Ipv4Addr;
use std::ops::Range;

/// A reply that grants a lease.
#[derive(Debug)]
pub struct LeaseAck<'m>(ReplyPlan<'m>);

impl<'m> LeaseAck<'m> {
    /// Adds a lease to a reply that has only parameters. `granted_times` is `None` for BOOTP.
    pub(crate) fn new(
        configuration: ReplyPlan<'m>,
        yiaddr: Ipv4Addr,
        granted_times: Option<GrantedTimes>,
        rapid_commit: bool,
    ) -> LeaseAck<'m> {
        LeaseAck(ReplyPlan { yiaddr, granted_times, rapid_commit, ..configuration })
    }

    /// Replaces the lease time, and with it T1 and T2.
    pub(crate) fn set_lease_seconds(&mut self, lease_seconds: u32, client: &ClientKey) {
        let times = self.0.parameters.map(|parameters| parameters.lease_times());
        self.0.granted_times = times.map(|times| GrantedTimes::new(&times, lease_seconds, client));
    }

    /// Returns the message type. `None` for a BOOTREPLY to a BOOTP client.
    pub fn message_type(&self) -> Option<MessageType> {
        self.0.message_type
    }

    /// Returns the address of the lease.
    pub fn yiaddr(&self) -> Ipv4Addr {
        self.0.yiaddr
    }

    /// See [`ReplyPlan::is_always_broadcast`].
    pub fn is_always_broadcast(&self) -> bool {
        self.0.is_always_broadcast()
    }

    /// Writes the reply to the end of `buffer`. Returns the options for which there was no room.
    // [AV-G4] The permit is used up.
    pub fn encode(&self, _permit: AckPermit, buffer: &mut Vec<u8>) -> OptionSet {
        encode_reply(&self.0, buffer)
    }
}

/// Encoded replies that wait for their permits.
#[derive(Debug, Default)]
pub struct HeldAcks(Vec<u8>);

/// The position of a reply in [`HeldAcks`].
#[derive(Debug)]
pub struct HeldAck(Range<usize>);

impl HeldAcks {
    /// Encodes a reply while its request is available. Also returns the options for which there was
    /// no room.
    pub fn hold(&mut self, ack: &LeaseAck<'_>) -> (HeldAck, OptionSet) {
        let start = self.0.len();
        let left_out = encode_reply(&ack.0, &mut self.0);
        (HeldAck(start..self.0.len()), left_out)
    }

    /// Moves all replies into a new value. This one keeps its memory.
    pub fn take(&mut self) -> HeldAcks {
        HeldAcks(self.0.split_off(0))
    }

    /// Drops all replies.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Writes a reply to the end of `buffer`.
    // [AV-G4] The permit is used up.
    pub(crate) fn release(&self, ack: &HeldAck, _permit: AckPermit, buffer: &mut Vec<u8>) {
        buffer.extend_from_slice(&self.0[ack.0.clone()]);
    }

    /// Writes a DHCPNAK in the place of a reply to the end of `buffer`.
    pub(crate) fn refuse(&self, ack: &HeldAck, explanation: &'static str, buffer: &mut Vec<u8>) {
        nak_instead_of(&self.0[ack.0.clone()], explanation, buffer);
    }

    /// Holds one reply that a test has encoded.
    #[cfg(any(test, fuzzing))]
    pub(crate) fn of_octets(octets: &[u8]) -> (HeldAcks, HeldAck) {
        (HeldAcks(octets.to_vec()), HeldAck(0..octets.len()))
    }
}
