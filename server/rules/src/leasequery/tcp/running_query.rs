//! A bulk query of either family, while a connection answers it.

use super::bulk::query::{BulkQuery, Now, Turn};
use super::bulk::request::Failure;
use super::source::LeasequerySource;
use crate::leasequery::v6::bulk::BulkQuery6;
use replication_ledger::{LeasequeryDialect, LeasequeryKind, PastView};
use server_wire::v6::StatusCode;

#[derive(Debug)]
pub(super) enum RunningQuery<P> {
    V4(BulkQuery<P>),
    V6(BulkQuery6<P>),
}

impl<P: PastView> RunningQuery<P> {
    pub(super) fn xid(&self) -> u32 {
        match self {
            RunningQuery::V4(query) => query.template.xid(),
            RunningQuery::V6(query) => query.stream.replies.xid(),
        }
    }

    pub(super) fn dialect(&self) -> LeasequeryDialect {
        match self {
            RunningQuery::V4(query) => query.dialect(),
            RunningQuery::V6(_) => LeasequeryDialect::Rfc,
        }
    }

    pub(super) fn kind(&self) -> LeasequeryKind {
        match self {
            RunningQuery::V4(query) => query.kind(),
            RunningQuery::V6(query) => query.stream.selection.request.kind(),
        }
    }

    /// See [`BulkQuery::turn`].
    pub(super) fn turn<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> (Turn, u64) {
        match self {
            RunningQuery::V4(query) => query.turn(source, now, out, len_max),
            RunningQuery::V6(query) => query.turn(source, now.time(), out, len_max),
        }
    }

    /// Ends the answer with QueryTerminated.
    pub(super) fn terminate<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
        reason: &str,
    ) {
        match self {
            RunningQuery::V4(query) => query.fail(source, now, out, (Failure::Terminated, reason)),
            RunningQuery::V6(query) => query.stream.replies.fail(
                out,
                now.time().wall,
                StatusCode::QUERY_TERMINATED,
                reason,
            ),
        }
    }
}
