//! Writes the messages that answer one query.

use super::client::Lease;
use super::client_data::{self, Moment};
use replication_ledger::{Octets, Timestamp};
use server_wire::Framing;
use server_wire::v6::leasequery::xid_of;
use server_wire::v6::{MessageType, OptionCode, StatusCode, TransactionId, Writer};
use std::collections::BTreeSet;

/// The state of one answer. Its first message is the LEASEQUERY-REPLY [Y-14] [Y-26].
#[derive(Debug)]
pub(crate) struct Replies {
    transaction_id: TransactionId,
    requestor: Octets,
    server: Octets,
    /// Each known code once, so that a long list makes no long answer.
    requested: Vec<OptionCode>,
    has_begun: bool,
}

/// The contents of one message.
#[derive(Clone, Copy, Debug)]
pub(super) enum Content<'a> {
    Empty,
    Status(StatusCode, &'a str),
    Client(&'a [Lease<'a>], &'a Moment<'a>),
    /// One lease on each link of a client.
    Links(&'a [Lease<'a>]),
}

impl Replies {
    pub(super) fn new(
        transaction_id: TransactionId,
        requestor: Octets,
        server: Octets,
        requested: impl Iterator<Item = OptionCode>,
    ) -> Replies {
        let known: BTreeSet<_> = requested.filter(|code| code.definition().is_some()).collect();
        Replies {
            transaction_id,
            requestor,
            server,
            requested: known.into_iter().collect(),
            has_begun: false,
        }
    }

    pub(crate) fn xid(&self) -> u32 {
        xid_of(self.transaction_id)
    }

    /// Writes the only message of an answer over UDP.
    pub(super) fn datagram(&mut self, out: &mut Vec<u8>, now: Timestamp, content: Content<'_>) {
        self.write(out, MessageType::LEASEQUERY_REPLY, now, content);
    }

    /// Writes a framed message that does not end the answer.
    pub(super) fn data(&mut self, out: &mut Vec<u8>, now: Timestamp, content: Content<'_>) {
        frame(out, |out| self.write(out, MessageType::LEASEQUERY_DATA, now, content));
    }

    /// Ends a complete answer. [Y-15] An empty one is a LEASEQUERY-REPLY alone.
    pub(super) fn done(&mut self, out: &mut Vec<u8>, now: Timestamp) {
        frame(out, |out| self.write(out, MessageType::LEASEQUERY_DONE, now, Content::Empty));
    }

    /// Ends the answer with an error. [Y-17] An early one is in the LEASEQUERY-REPLY.
    pub(crate) fn fail(&mut self, out: &mut Vec<u8>, now: Timestamp, code: StatusCode, text: &str) {
        let status = Content::Status(code, text);
        frame(out, |out| self.write(out, MessageType::LEASEQUERY_DONE, now, status));
    }

    fn write(
        &mut self,
        out: &mut Vec<u8>,
        later_type: MessageType,
        now: Timestamp,
        content: Content<'_>,
    ) {
        let is_first = !std::mem::replace(&mut self.has_begun, true);
        // [Y-26] [Y-29] After these two, a requestor continues from the base time.
        let has_base_time = self.requested.contains(&OptionCode::LQ_BASE_TIME)
            || matches!(
                content,
                Content::Status(StatusCode::DATA_MISSING | StatusCode::QUERY_TERMINATED, _)
            );
        let written = Writer::append(out, |writer| {
            // [Y-16] Only the first message has the identifiers.
            if is_first {
                writer.header(MessageType::LEASEQUERY_REPLY, self.transaction_id);
                writer.option(OptionCode::CLIENT_ID, &self.requestor);
                writer.option(OptionCode::SERVER_ID, &self.server);
            } else {
                writer.header(later_type, self.transaction_id);
            }
            if has_base_time {
                writer.time(
                    OptionCode::LQ_BASE_TIME,
                    u32::try_from(now.seconds()).unwrap_or(u32::MAX),
                );
            }
            match content {
                Content::Empty => {}
                Content::Status(code, text) => writer.status(code, text),
                Content::Links(leases) => {
                    writer.client_links(leases.iter().filter_map(|lease| lease.link()))
                }
                Content::Client(leases, moment) => {
                    if let Some(vss) = leases.first().and_then(|lease| moment.vss(*lease)) {
                        writer.option(OptionCode::VSS, vss);
                    }
                    client_data::write(writer, leases, &self.requested, moment);
                }
            }
        });
        debug_assert_eq!(written, Ok(()), "leases, paths and options have their limits");
    }
}

/// Writes the answer to a STARTTLS. [Y-23] Without a status, TLS may start.
pub(crate) fn write_tls(out: &mut Vec<u8>, transaction_id: TransactionId, is_accepted: bool) {
    frame(out, |out| {
        Writer::append(out, |writer| {
            writer.header(MessageType::REPLY, transaction_id);
            if !is_accepted {
                writer.status(StatusCode::TLS_CONNECTION_REFUSED, "");
            }
        })
    });
}

fn frame<T>(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>) -> T) {
    let framed = Framing::Dhcp6.frame(out, write);
    debug_assert!(framed.is_ok(), "a frame has room for every message");
}
