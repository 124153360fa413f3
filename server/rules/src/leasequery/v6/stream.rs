//! The answer over TCP: turns the bindings that a bulk or active query meets into messages.

use super::client::Client;
use super::client_data::Moment;
use super::replies::{Content, Replies};
use super::selection::Selection;
use replication_ledger::{Binding, LedgerView, Present, Timestamp};
use server_wire::v6::StatusCode;

/// A query over TCP with its answer.
#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) selection: Selection,
    pub(crate) replies: Replies,
}

impl Stream {
    /// Reports a binding that matches the query, and returns the number of messages. `was_met` says
    /// whether this was called for a binding with a lower key, and so has sent the client.
    pub(crate) fn report(
        &mut self,
        out: &mut Vec<u8>,
        (view, now): (&impl LedgerView, Present),
        binding: &Binding,
        was_met: impl Fn(&Binding) -> bool,
    ) -> u64 {
        let Some(lease) = self.selection.matching(binding) else { return 0 };
        let mut client = Client::of(lease, view, now);
        // Each lease of such a client has its own message, which need not repeat the others.
        if !client.is_complete() {
            client.leases.retain(|other| other.binding.address == binding.address);
        }
        let was_sent = |other: &Binding| was_met(other) && self.selection.matching(other).is_some();
        if lease.runs(view, now) && client.was_sent_before(lease, was_sent) {
            return 0;
        }
        // An ended lease goes alone, with its own last transaction. With that of the client's other
        // leases, it could beat another server's report of its next holder.
        let ended = Some(lease).filter(|lease| !lease.runs(view, now));
        let mut sent = 0;
        for leases in
            [ended.as_slice(), &client.leases].into_iter().filter(|leases| !leases.is_empty())
        {
            self.replies.data(
                out,
                now.wall,
                Content::Client(leases, &Moment::new(view, now, leases)),
            );
            sent += 1;
        }
        sent
    }

    /// Writes a message without a client.
    pub(crate) fn remark(&mut self, out: &mut Vec<u8>, now: Timestamp, status: Option<StatusCode>) {
        self.replies.data(
            out,
            now,
            status.map_or(Content::Empty, |code| Content::Status(code, "")),
        );
    }
}
