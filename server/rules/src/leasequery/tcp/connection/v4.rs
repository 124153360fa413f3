//! Starts the answers to DHCPv4 messages.

use super::{Call, LeasequeryConnection};
use crate::leasequery::tcp::active::{ActiveQuery, Follower};
use crate::leasequery::tcp::active_rfc7724::{self, ActiveQueryError, ActiveRequest};
use crate::leasequery::tcp::bulk::query::{BulkDialect, BulkQuery};
use crate::leasequery::tcp::bulk::request::{BulkRequest, Failure};
use crate::leasequery::tcp::message_writer::{AnswerContext, AnswerTemplate};
use crate::leasequery::tcp::request_parser::{ParsedRequest, parse_request};
use crate::leasequery::tcp::running_query::RunningQuery;
use crate::leasequery::{CloseReason, LeasequerySource, QueryResult};
use replication_ledger::{LeasequeryDialect, LeasequeryKind, PastView};
use server_wire::StatusCode;

impl<P: PastView> LeasequeryConnection<P> {
    pub(super) fn take_message<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        octets: &[u8],
        dialect: LeasequeryDialect,
    ) {
        match parse_request(octets, dialect, self.rights.permitted) {
            ParsedRequest::Forbidden => self.abort(call, out, CloseReason::MessageType),
            ParsedRequest::Bulk { template, request } => {
                if self.is_in_use(template.xid()) {
                    return self.abort(call, out, CloseReason::DuplicateXid);
                }
                let bulk_dialect = match dialect {
                    LeasequeryDialect::Rfc => BulkDialect::Rfc,
                    LeasequeryDialect::Draft => BulkDialect::Draft(self.rights.numbers),
                };
                self.begin_bulk(call, out, (template, bulk_dialect), request);
            }
            ParsedRequest::Active { template, request } => {
                self.begin_active(call, out, template, request);
            }
            ParsedRequest::Tls { template } => self.begin_tls(call, out, |out, is_accepted| {
                call.source.with_view(|view| {
                    let context = AnswerContext::new(view, call.now.me, call.now.time());
                    active_rfc7724::write_tls(out, &template, &context, is_accepted);
                });
            }),
        }
    }

    fn begin_bulk<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        (template, dialect): (AnswerTemplate, BulkDialect),
        request: Result<BulkRequest, Failure>,
    ) {
        let kind = request.as_ref().ok().map(|request| request.kind);
        let admitted = kind.map_or(Ok(()), |kind| self.admit(kind));
        let mut refuse = |failure: (Failure, &str)| {
            call.source.with_view(|view| {
                dialect.fail(out, &template, (view, call.now), true, failure);
            });
            self.counts.count(dialect.family(), kind, failure.0.into());
        };
        let request = match request {
            Ok(request) => request,
            Err(failure) => return refuse((failure, failure.explanation())),
        };
        if let Err(text) = admitted {
            return refuse((Failure::NotAllowed, text));
        }
        match BulkQuery::begin(template.clone(), dialect, request, call.source, call.now) {
            Ok(query) => self.queries.push(RunningQuery::V4(query)),
            Err(lost) => refuse((Failure::Unspecified, &lost.reason)),
        }
    }

    fn begin_active<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        template: AnswerTemplate,
        request: Result<ActiveRequest, ActiveQueryError>,
    ) {
        if self.is_in_use(template.xid()) {
            return self.abort(call, out, CloseReason::DuplicateXid);
        }
        let not_allowed = |message| ActiveQueryError { code: StatusCode::NotAllowed, message };
        let accepted =
            active_rfc7724::permit(&self.rights.active, self.security()).and(request).and_then(
                |request| self.admit(LeasequeryKind::Active).map(|()| request).map_err(not_allowed),
            );
        let result = match &accepted {
            Ok(_) => QueryResult::Started,
            Err(refused) if refused.code == StatusCode::MalformedQuery => QueryResult::Malformed,
            Err(_) => QueryResult::NotAllowed,
        };
        self.counts.count(LeasequeryDialect::Rfc, Some(LeasequeryKind::Active), result);
        let late = call.source.late_changes(call.now.time());
        call.source.with_view(|view| match accepted {
            Ok(request) => {
                let present = (view, call.now);
                let follower = Follower::V4 { template, scope: request.scope, is_first: true };
                let start = request.start.map(|start| (start, &late));
                let query = ActiveQuery::begin(follower, start, present, call.uptime, out);
                self.active = Some(query);
            }
            Err(ActiveQueryError { code, message }) => {
                let context = AnswerContext::new(view, self.me, call.now.time());
                active_rfc7724::write_status(out, &template, &context, true, (code, message));
                // The connection is closed, unless that would end other queries.
                if self.is_unused() {
                    self.closed = Some(CloseReason::ActiveRefused);
                }
            }
        });
    }
}
