//! The state of one leasequery connection over TCP: takes octets of the requestor, and returns the
//! octets of the answers.
//!
//! One TCP port has two dialects of bulk leasequery, active leasequery and DHCPTLS (groups D, B and
//! A of `docs/develop/rules.md`). Requestors may be slow, faulty or hostile, and an answer may be
//! larger than memory. A connection over IPv6 has the messages of DHCPv6 instead (group Y).
//!
//! A [`LeasequeryConnection`] has neither a socket nor a clock. `receive` stores octets. `proceed`
//! takes whole messages from them, writes as many whole replies as there is room for, and returns
//! what it waits for next. Queries that run at the same time take turns.
//!
//! The caller must do the rest: limit the number of connections, do the TLS handshake, and close
//! connections that block writing for longer than `send_timeout`.
//!
//! Replies are written only into the caller's `out`. The caller passes it again, empty, when the
//! requestor has read everything. So a slow requestor costs one buffer and a cursor.

mod v4;
mod v6;

use super::active::ActiveQuery;
use super::active_rfc7724::Security;
use super::bulk::query::{Now, Turn};
use super::caller::{CallTime, CloseReason, Connected, Next, TlsOffer};
use super::counters::{QueryCounts, QueryResult};
use super::message_reader::{MessageReader, StreamError};
use super::message_writer::AnsweringMember;
use super::requestor_rights::RequestorRights;
use super::running_query::RunningQuery;
use super::source::LeasequerySource;
use super::timeouts::ConnectionTimeouts;
use crate::limits::{LEASEQUERY_RETURN_WAIT, TURNS_MAX};
use replication_ledger::{
    LeasequeryDialect, LeasequeryKind, LeasequerySettings, LedgerView, PastView,
};
use replication_member::Currency;
use std::time::Duration;

/// The interval at which a waiting query checks whether the member serves.
const RETURN_POLL: Duration = Duration::from_millis(50);

/// One leasequery connection.
#[derive(Debug)]
pub struct LeasequeryConnection<P> {
    connected: Connected,
    me: AnsweringMember,
    reader: MessageReader,
    /// The settings for this requestor. They were read at `rights_revision`.
    rights: RequestorRights,
    rights_revision: Option<u64>,
    queries: Vec<RunningQuery<P>>,
    /// The query whose turn is next.
    turn: usize,
    active: Option<ActiveQuery>,
    message_count: u64,
    awaits_tls: bool,
    is_ended: bool,
    is_shutting_down: bool,
    closed: Option<CloseReason>,
    /// The uptime until which queries wait for a member that does not serve.
    waits_until: Duration,
    timeouts: ConnectionTimeouts,
    counts: QueryCounts,
}

/// The arguments of one call of [`LeasequeryConnection::proceed`].
struct Call<'a, S> {
    source: &'a S,
    now: Now,
    uptime: Duration,
    /// The length in octets at which `out` is full.
    len_max: usize,
}

impl<P: PastView> LeasequeryConnection<P> {
    /// Returns the state of a connection that was just accepted.
    pub fn new(connected: Connected, me: AnsweringMember, call_time: CallTime) -> Self {
        let requestor = connected.requestor;
        LeasequeryConnection {
            connected,
            me,
            reader: if requestor.is_ipv6() {
                MessageReader::dhcp6()
            } else {
                MessageReader::new(None)
            },
            rights: RequestorRights::from_settings(&LeasequerySettings::default(), requestor),
            rights_revision: None,
            queries: Vec::new(),
            turn: 0,
            active: None,
            message_count: 0,
            awaits_tls: false,
            is_ended: false,
            is_shutting_down: false,
            closed: None,
            waits_until: call_time.uptime + LEASEQUERY_RETURN_WAIT,
            timeouts: ConnectionTimeouts::new(call_time.uptime),
            counts: QueryCounts::default(),
        }
    }

    /// False while it has the permitted number of queries, or octets that `proceed` has not
    /// processed.
    // [B-56] [D-60] [Y-18] Further queries stay in the socket, so flow control stops the requestor.
    pub fn wants_octets(&self) -> bool {
        self.closed.is_none()
            && !self.is_ended
            && !self.awaits_tls
            && !self.reader.may_have_message()
            && self.queries.len() < self.rights.queries_max
    }

    /// Handles received octets.
    pub fn receive(&mut self, octets: &[u8], call_time: CallTime) {
        if octets.is_empty() || self.is_ended {
            return;
        }
        self.reader.receive(octets);
        self.timeouts.received_octets(call_time.uptime);
    }

    /// Records that the requestor has closed its side.
    pub fn end_of_stream(&mut self) {
        self.is_ended = true;
    }

    /// Records that the handshake after [`Next::StartTls`] has succeeded.
    pub fn secured(&mut self, certificate_checked: bool, call_time: CallTime) {
        self.connected.secured = true;
        self.connected.certificate_checked = certificate_checked;
        self.awaits_tls = false;
        self.timeouts = ConnectionTimeouts::new(call_time.uptime);
    }

    /// Records that the server stops. The next `proceed` informs the requestor and ends the
    /// connection.
    pub fn shut_down(&mut self) {
        self.is_shutting_down = true;
    }

    /// Returns the dialect of the connection when it is known.
    pub fn dialect(&self) -> Option<LeasequeryDialect> {
        self.reader.dialect()
    }

    /// Returns the time for which writing may block: ACTIVE_LQ_SEND_TIMEOUT if an active leasequery
    /// runs, else BULK_LQ_DATA_TIMEOUT.
    // The first one is two minutes.
    pub fn send_timeout(&self) -> Duration {
        match self.active {
            Some(_) => self.rights.active_send_timeout(),
            None => self.rights.data_timeout(self.reader.dialect()),
        }
    }

    /// Returns the queries that were answered since the last call.
    pub fn take_counts(&mut self) -> QueryCounts {
        std::mem::take(&mut self.counts)
    }

    /// Appends whole framed messages to `out`, about `len_max` octets. Returns what it waits for.
    pub fn proceed<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        call_time: CallTime,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> Next {
        let now = Now { me: self.me, knowledge: call_time.knowledge };
        // Without any room, an answer would never end.
        let len_max = out.len().saturating_add(len_max.max(1));
        let call = Call { source, now, uptime: call_time.uptime, len_max };
        self.learn(source);
        if self.closed.is_none() {
            self.advance(&call, out);
        }
        match self.closed {
            Some(reason) => Next::Close(reason),
            None if self.awaits_tls => Next::StartTls,
            None if self.awaits_return(&call) => {
                Next::Wait { until: Some(call.uptime + RETURN_POLL), for_changes: false }
            }
            None => self.rest(&call, out),
        }
    }

    /// True while the first query waits for a member that may serve in a moment. Requestors reconnect
    /// as soon as a server has restarted, and would otherwise get an incomplete answer each time.
    fn awaits_return<S>(&self, call: &Call<'_, S>) -> bool {
        call.now.knowledge.currency == Currency::Behind
            && call.uptime < self.waits_until
            && self.is_unused()
    }

    /// Reads the settings again if they have changed.
    fn learn<S: LeasequerySource<Past = P>>(&mut self, source: &S) {
        source.with_view(|view| {
            let (settings, requestor) = (&view.globals().settings, self.connected.requestor);
            if self.rights_revision != Some(settings.revision) {
                self.rights = RequestorRights::from_settings(&settings.leasequery, requestor);
                self.rights_revision = Some(settings.revision);
            }
        });
    }

    fn advance<S: LeasequerySource<Past = P>>(&mut self, call: &Call<'_, S>, out: &mut Vec<u8>) {
        // [B-53] [D-56] This ends the connection immediately, also in the middle of an answer.
        if !self.rights.is_permitted {
            return self.abort(call, out, CloseReason::NotPermitted);
        }
        if self.is_shutting_down {
            return self.abort(call, out, CloseReason::ShutDown);
        }
        if call.now.knowledge.currency == Currency::Unreliable {
            return self.abort(call, out, CloseReason::DataIncomplete);
        }
        if self.awaits_tls || self.awaits_return(call) {
            return;
        }
        if let Some(dialect) = self.rights.dialect {
            self.reader.expect(dialect);
        }
        self.take_messages(call, out);
        self.end_if_asked();
        self.answer_queries(call, out);
        self.end_if_asked();
    }

    /// Takes messages as long as another query may start.
    // [B-57] [D-59] A new query runs beside those that are being answered.
    fn take_messages<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
    ) {
        while self.closed.is_none()
            && !self.awaits_tls
            && self.queries.len() < self.rights.queries_max
            && out.len() < call.len_max
        {
            let octets = match self.reader.next() {
                Ok(Some(octets)) => octets,
                Ok(None) => break,
                Err(StreamError::Junk) => return self.abort(call, out, CloseReason::Junk),
                Err(StreamError::Frame(error)) => {
                    return self.abort(call, out, CloseReason::Frame(error));
                }
            };
            // If there is a message, its dialect is known.
            let Some(dialect) = self.reader.dialect() else { break };
            self.message_count += 1;
            self.timeouts.received_message(call.uptime, self.reader.pending_len() > 0);
            if !self.rights.speaks(dialect) {
                return self.abort(call, out, CloseReason::DialectOff);
            }
            if self.is_ended && !self.answers_after_end() {
                break;
            }
            match self.connected.requestor.is_ipv6() {
                true => self.take_message6(call, out, &octets),
                false => self.take_message(call, out, &octets, dialect),
            }
        }
    }

    /// True if a reply with this xid could belong to another query.
    fn is_in_use(&self, xid: u32) -> bool {
        let active = self.active.iter().map(ActiveQuery::xid);
        self.queries.iter().map(RunningQuery::xid).chain(active).any(|used| used == xid)
    }

    /// True if no query is being answered.
    fn is_unused(&self) -> bool {
        self.active.is_none() && self.queries.is_empty()
    }

    fn security(&self) -> Security {
        Security {
            is_secured: self.connected.secured,
            is_certified: self.connected.certificate_checked,
        }
    }

    /// Checks whether a query of this kind may start now. The error is the text for NotAllowed.
    // [A-13] [Y-25] An active leasequery is alone on its connection.
    fn admit(&self, kind: LeasequeryKind) -> Result<(), &'static str> {
        self.rights.allow(kind, &self.connected)?;
        match kind {
            LeasequeryKind::Active if !self.is_unused() => {
                Err("another query is using this connection")
            }
            _ if self.active.is_some() => Err("an active leasequery is using this connection"),
            _ => Ok(()),
        }
    }

    /// Answers DHCPTLS or STARTTLS. `write` is told whether TLS is accepted.
    fn begin_tls<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        write: impl FnOnce(&mut Vec<u8>, bool),
    ) {
        let is_first = self.message_count == 1 && !self.connected.secured;
        // The number of queries or connections does not matter here.
        let is_accepted = is_first && self.connected.tls != TlsOffer::Absent;
        if is_accepted && self.reader.pending_len() > 0 {
            // An attacker may have sent them. They would be processed as if TLS protected them.
            return self.abort(call, out, CloseReason::Junk);
        }
        write(out, is_accepted);
        self.awaits_tls = is_accepted;
    }

    /// Answers the queries in turns until there is no room, no query, or no turn left.
    fn answer_queries<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
    ) {
        for _ in 0..TURNS_MAX {
            if out.len() >= call.len_max || self.closed.is_some() {
                return;
            }
            if self.turn >= self.queries.len() {
                self.turn = 0;
            }
            let Some(query) = self.queries.get_mut(self.turn) else { return };
            let (turn, sent) = query.turn(call.source, call.now, out, call.len_max);
            self.counts.bindings += sent;
            let result = match turn {
                Turn::Going => {
                    self.turn += 1;
                    continue;
                }
                Turn::Ended(result) => result,
                Turn::Broken => QueryResult::Failed,
            };
            let ended = self.queries.remove(self.turn);
            self.counts.count(ended.dialect(), Some(ended.kind()), result);
            // The idle timer starts with the last message of an answer.
            self.timeouts.pause(call.uptime);
            if turn == Turn::Broken {
                self.abort(call, out, CloseReason::Failed);
            }
        }
    }

    /// True if bulk queries are answered after the requestor has closed its side.
    // [D-66] [Y-20] The draft and DHCPv6 require that. [B-61] The RFCs for DHCPv4 do not.
    fn answers_after_end(&self) -> bool {
        self.connected.requestor.is_ipv6() || self.dialect() == Some(LeasequeryDialect::Draft)
    }

    /// Ends the connection if the requestor has closed its side and waits for no answer.
    fn end_if_asked(&mut self) {
        if !self.is_ended || self.closed.is_some() {
            return;
        }
        let is_owed = self.answers_after_end()
            && (!self.queries.is_empty() || self.reader.may_have_message());
        if !is_owed {
            for query in std::mem::take(&mut self.queries) {
                self.counts.count(query.dialect(), Some(query.kind()), QueryResult::Terminated);
            }
            self.closed = Some(CloseReason::EndOfStream);
        }
    }

    /// Ends every query with a status, and then the connection.
    // [B-60] [D-65] The status has the reason.
    fn abort<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
        reason: CloseReason,
    ) {
        let explanation = reason.explanation();
        for mut query in std::mem::take(&mut self.queries) {
            query.terminate(call.source, call.now, out, explanation);
            self.counts.count(query.dialect(), Some(query.kind()), QueryResult::Terminated);
        }
        if let Some(mut active) = self.active.take() {
            call.source.with_view(|view| {
                active.terminate((view, call.now), call.uptime, out, explanation);
            });
        }
        self.closed = Some(reason);
    }

    /// Returns what the caller must do after all possible work is done.
    fn rest<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
    ) -> Next {
        if !self.queries.is_empty() {
            self.timeouts.pause(call.uptime);
            return Next::More;
        }
        if self.reader.may_have_message() || self.follow(call, out) {
            return Next::More;
        }
        self.wait(call.uptime)
    }

    /// Sends changes if there is an active leasequery. Returns whether there may be more.
    fn follow<S: LeasequerySource<Past = P>>(
        &mut self,
        call: &Call<'_, S>,
        out: &mut Vec<u8>,
    ) -> bool {
        let Some(active) = &mut self.active else { return false };
        let idle = self.rights.idle_timeout();
        for _ in 0..TURNS_MAX {
            let (more, sent) = call.source.with_view(|view| {
                let present = (view, call.now);
                let turn = active.turn(present, call.uptime, out, call.len_max);
                if !turn.0 {
                    active.keep_alive(present, call.uptime, idle, out);
                }
                turn
            });
            self.counts.bindings += sent;
            if !more {
                return false;
            }
            if out.len() >= call.len_max {
                break;
            }
        }
        true
    }

    /// Waits, or ends the connection if a timeout has passed.
    fn wait(&mut self, uptime: Duration) -> Next {
        let is_followed = self.active.is_some();
        let end = self.timeouts.end(&self.rights, self.reader.dialect(), is_followed);
        if let Some((at, reason)) = end
            && uptime >= at
        {
            self.closed = Some(reason);
            return Next::Close(reason);
        }
        let idle = self.rights.idle_timeout();
        let keep_alive = self.active.as_ref().map(|active| active.last_sent_at + idle);
        let until = end.map(|(at, _)| at).into_iter().chain(keep_alive).min();
        Next::Wait { until, for_changes: is_followed }
    }
}

#[cfg(test)]
mod tests;
