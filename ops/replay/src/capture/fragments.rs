//! Reassembles fragmented UDP datagrams of both families.

use super::frame::{Fragment, IpPacket};
use super::has_dhcp_port;
use crate::limits::{FRAGMENTED_DATAGRAMS_MAX, REASSEMBLY_MILLIS};
use crate::skipped::{Skip, Skipped};
use etherparse::IpNumber;
use etherparse::defrag::IpDefragBuf;
use replication_ledger::Timestamp;
use std::collections::VecDeque;
use std::net::IpAddr;

struct Partial {
    key: (u64, IpAddr, IpAddr, u32),
    began: Timestamp,
    buffer: IpDefragBuf,
    /// Only the first fragment has the ports.
    is_dhcp: bool,
}

/// Incomplete datagrams, oldest first.
#[derive(Default)]
pub(super) struct Fragments(VecDeque<Partial>);

impl Fragments {
    /// Returns the IP payload if this fragment completes it.
    pub(super) fn add(
        &mut self,
        packet: &IpPacket<'_>,
        fragment: Fragment,
        now: Timestamp,
        skipped: &mut Skipped,
    ) -> Result<Option<Vec<u8>>, Skip> {
        while self.0.len() >= FRAGMENTED_DATAGRAMS_MAX
            || self.0.front().is_some_and(|oldest| now.0 > oldest.began.0 + REASSEMBLY_MILLIS)
        {
            self.abandon_oldest(skipped);
        }
        let key = (packet.interface, packet.source, packet.destination, fragment.identification);
        let position = self.0.iter().position(|partial| partial.key == key).unwrap_or_else(|| {
            let buffer = IpDefragBuf::new(IpNumber::UDP, Vec::new(), Vec::new());
            self.0.push_back(Partial { key, began: now, buffer, is_dhcp: false });
            self.0.len() - 1
        });
        let partial = &mut self.0[position];
        partial.is_dhcp |= fragment.offset.value() == 0 && has_dhcp_port(packet, packet.payload);
        let added = partial.buffer.add(fragment.offset, fragment.has_more, packet.payload);
        added.map_err(|_| Skip::Malformed)?;
        if !partial.buffer.is_complete() {
            return Ok(None);
        }
        Ok(self.0.remove(position).map(|complete| complete.buffer.take_bufs().0))
    }

    pub(super) fn abandon_all(&mut self, skipped: &mut Skipped) {
        while !self.0.is_empty() {
            self.abandon_oldest(skipped);
        }
    }

    fn abandon_oldest(&mut self, skipped: &mut Skipped) {
        if let Some(partial) = self.0.pop_front() {
            skipped.add(if partial.is_dhcp { Skip::MissingFragment } else { Skip::NotDhcp });
        }
    }
}
