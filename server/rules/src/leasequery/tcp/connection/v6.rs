//! Starts the answers to DHCPv6 messages (RFC 5460 section 7, RFC 7653 section 9).

use super::{Call, LeasequeryConnection};
use crate::leasequery::tcp::active::{ActiveQuery, Follower};
use crate::leasequery::tcp::active_rfc7724::permit;
use crate::leasequery::tcp::running_query::RunningQuery;
use crate::leasequery::v6::bulk::BulkQuery6;
use crate::leasequery::v6::replies::write_tls;
use crate::leasequery::v6::request::{self, Refusal, Request};
use crate::leasequery::v6::selection::Selection;
use crate::leasequery::v6::stream::Stream;
use crate::leasequery::{CloseReason, LeasequerySource, QueryResult};
use replication_ledger::{LeasequeryDialect, LeasequeryKind, LedgerView, PastView};
use server_wire::v6::leasequery::xid_of;
use server_wire::v6::{Message, MessageType, StatusCode};

impl<P: PastView> LeasequeryConnection<P> {
    pub(super) fn take_message6<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        octets: &[u8],
    ) {
        let Ok(message) = Message::decode(octets) else {
            return self.abort(call, out, CloseReason::MessageType);
        };
        match message.message_type {
            _ if self.is_in_use(xid_of(message.transaction_id)) => {
                self.abort(call, out, CloseReason::DuplicateXid)
            }
            MessageType::STARTTLS => self.begin_tls(call, out, |out, is_accepted| {
                write_tls(out, message.transaction_id, is_accepted)
            }),
            MessageType::LEASEQUERY | MessageType::ACTIVE_LEASEQUERY => {
                call.source.with_view(|view| self.begin_query6(call, out, &message, view));
            }
            _ => self.abort(call, out, CloseReason::MessageType),
        }
    }

    fn begin_query6<S: LeasequerySource>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        message: &Message<'_>,
        view: &impl LedgerView,
    ) {
        // [Y-01]
        let Ok((mut replies, request)) = request::read(message, view.globals()) else {
            return self.counts.count(LeasequeryDialect::Rfc, None, QueryResult::Malformed);
        };
        let is_active = message.message_type == MessageType::ACTIVE_LEASEQUERY;
        let kind_of =
            |request: &Request| if is_active { LeasequeryKind::Active } else { request.kind() };
        let kind = request.as_ref().ok().map(kind_of);
        let selection = request.and_then(|request| {
            self.admit6(kind_of(&request))?;
            Selection::new(request, view, call.now.knowledge.gaps(view.globals(), true))
        });
        let late = call.source.late_changes(call.now.time());
        match selection {
            Ok(selection) if is_active => {
                self.counts.count(LeasequeryDialect::Rfc, kind, QueryResult::Started);
                let start = selection.request.window.start.map(|start| (start, &late));
                let follower = Follower::V6(Stream { selection, replies });
                self.active =
                    Some(ActiveQuery::begin(follower, start, (view, call.now), call.uptime, out));
            }
            Ok(selection) => {
                let stream = Stream { selection, replies };
                let query = BulkQuery6::new(stream, view, call.now.knowledge, &late);
                self.queries.push(RunningQuery::V6(query));
            }
            Err(refusal) => {
                self.counts.count(LeasequeryDialect::Rfc, kind, refusal.result());
                replies.fail(out, call.now.time().wall, refusal.code, refusal.text);
                // Other bulk queries may follow a refused one (RFC 5460 section 6.5.1), but [Y-23]
                // not without the TLS that this server requires.
                if is_active && self.is_unused() {
                    self.closed = Some(CloseReason::ActiveRefused);
                } else if self.connected.lacks_tls() {
                    self.closed = Some(CloseReason::NotPermitted);
                }
            }
        }
    }

    fn admit6(&self, kind: LeasequeryKind) -> Result<(), Refusal> {
        if kind == LeasequeryKind::Active {
            // [Y-22] [Y-24]
            let settings = &self.rights.active;
            let code =
                if settings.enabled { StatusCode::NOT_ALLOWED } else { StatusCode::NOT_SUPPORTED };
            permit(settings, self.security())
                .map_err(|error| Refusal { code, text: error.message })?;
        }
        self.admit(kind).map_err(Refusal::not_allowed)
    }
}
