//! The answer to one bulk query, in either dialect.

use super::dtv::{self, EmptyAnswer};
use super::filter::Filter;
use super::request::{BulkRequest, Failure, Target};
use super::rfc6926;
use crate::leasequery::select::is_managed;
use crate::leasequery::tcp::counters::QueryResult;
use crate::leasequery::tcp::cursor::{Cursor, Found, STEP_LEN, configured_ranges};
use crate::leasequery::tcp::message_writer::{AnswerContext, AnswerTemplate, AnsweringMember};
use crate::leasequery::tcp::source::LeasequerySource;
use replication_ledger::{
    Binding, BindingKey, ClientKey, DraftNumbers, LeasequeryDialect, LeasequeryKind, LedgerView,
    PastUnreadable, PastView, Present, VpnAddress,
};
use replication_member::Knowledge;
use server_wire::DhcpState;

/// The document that an answer follows.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BulkDialect {
    /// RFC 6926.
    Rfc,
    /// The draft of 2008, with these numbers.
    Draft(DraftNumbers),
}

/// A query and the state of its answer.
#[derive(Debug)]
pub(crate) struct BulkQuery<P> {
    pub(crate) template: AnswerTemplate,
    dialect: BulkDialect,
    request: BulkRequest,
    filter: Filter,
    reach: Reach<P>,
    /// The number of messages about a binding or an address.
    sent: u64,
}

/// The source of the bindings in an answer.
#[derive(Debug)]
enum Reach<P> {
    /// The present ledger. Few bindings are read under one lock, so they show one state without a
    /// snapshot.
    Glance,
    /// A snapshot of the ledger from the time of the query.
    Walk(Cursor<P>),
}

/// The state of an answer after one step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Turn {
    /// There is more.
    Going,
    /// The last message is written.
    Ended(QueryResult),
    /// The answer is not complete, and the dialect has no message for that. The connection must be
    /// closed.
    Broken,
}

/// The time of a message, and the member that writes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    pub(crate) me: AnsweringMember,
    pub(crate) knowledge: Knowledge,
}

impl Now {
    pub(crate) fn time(&self) -> Present {
        self.knowledge.now
    }
}

impl BulkDialect {
    /// Returns the dialect of the document.
    pub(crate) fn family(&self) -> LeasequeryDialect {
        match self {
            BulkDialect::Rfc => LeasequeryDialect::Rfc,
            BulkDialect::Draft(_) => LeasequeryDialect::Draft,
        }
    }

    fn context<'v, V: LedgerView>(&self, view: &'v V, now: Now) -> AnswerContext<'v, V> {
        let time = match self {
            BulkDialect::Rfc => rfc6926::base_time(now.time()),
            BulkDialect::Draft(_) => now.time(),
        };
        AnswerContext::new(view, now.me, time)
    }

    /// Writes a message about one address if the query matches it. Returns whether it does.
    fn write_binding(
        &self,
        out: &mut Vec<u8>,
        template: &AnswerTemplate,
        context: &AnswerContext<'_, impl LedgerView>,
        (request, filter): (&BulkRequest, &Filter),
        found: &Found<'_>,
        is_first: bool,
    ) -> bool {
        // Indexes by key contain the bindings of all VPNs and both families.
        if !request.scope.holds(found.address.vpn)
            || !found.binding.is_none_or(Binding::is_ipv4)
            || !filter.admits(found.binding, context.view, context.now)
        {
            return false;
        }
        match self {
            BulkDialect::Rfc => {
                rfc6926::write_binding(out, template, context, request, found, is_first)
            }
            BulkDialect::Draft(numbers) => {
                dtv::write_binding(out, template, context, numbers, found, is_first)
            }
        }
    }

    /// Writes the message that ends a failed query, with the reason.
    pub(crate) fn fail<V: LedgerView>(
        &self,
        out: &mut Vec<u8>,
        template: &AnswerTemplate,
        (view, now): (&V, Now),
        is_first: bool,
        failure: (Failure, &str),
    ) {
        let context = self.context(view, now);
        match self {
            BulkDialect::Rfc => rfc6926::done(out, template, &context, is_first, Some(failure)),
            BulkDialect::Draft(numbers) => dtv::fail(out, template, &context, numbers, failure),
        }
    }
}

impl<P: PastView> BulkQuery<P> {
    /// Starts an answer. Takes a snapshot of the ledger unless one step reads the whole answer.
    ///
    /// # Errors
    /// The store cannot be read.
    pub(crate) fn begin<S: LeasequerySource<Past = P>>(
        template: AnswerTemplate,
        dialect: BulkDialect,
        request: BulkRequest,
        source: &S,
        Now { me, knowledge }: Now,
    ) -> Result<BulkQuery<P>, PastUnreadable> {
        let late = source.late_changes(knowledge.now);
        let filter =
            source.with_view(|view| Filter::new((request.window, false), view, knowledge, &late));
        let reach = match &request.target {
            // The present ledger has no index by relay-id. Usually, a relay-id has many bindings.
            Target::Key(key @ BindingKey::RelayId(_)) => {
                Reach::Walk(Cursor::of_key(source.past(Some(key))?, key.clone()))
            }
            Target::Address(_) | Target::Key(_) => Reach::Glance,
            Target::Everything => {
                let past = source.past(None)?;
                let ranges = source.with_view(|view| configured_ranges(view, me.id, request.scope));
                // An address that was never leased did not change in any time window.
                Reach::Walk(Cursor::of_ranges(past, ranges, !request.window.is_open()))
            }
        };
        Ok(BulkQuery { template, dialect, request, filter, reach, sent: 0 })
    }

    /// Returns the dialect of the query.
    pub(crate) fn dialect(&self) -> LeasequeryDialect {
        self.dialect.family()
    }

    /// Returns the kind of the query.
    pub(crate) fn kind(&self) -> LeasequeryKind {
        self.request.kind
    }

    /// Continues the answer until it ends, some hundred bindings were read, or `out` has `len_max`
    /// octets. The returned number counts the messages about bindings.
    pub(crate) fn turn<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> (Turn, u64) {
        let before = self.sent;
        let turn = match self.step(source, now, out, len_max) {
            Ok(turn) => turn,
            Err(lost) => {
                let failure = (Failure::Unspecified, lost.reason.as_str());
                self.fail(source, now, out, failure);
                match self.dialect {
                    // [D-35] The closed connection shows that the answer is not complete.
                    BulkDialect::Draft(_) if self.sent > 0 => Turn::Broken,
                    _ => Turn::Ended(QueryResult::Failed),
                }
            }
        };
        (turn, self.sent - before)
    }

    fn step<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> Result<Turn, PastUnreadable> {
        match &mut self.reach {
            Reach::Glance => {
                if !self.glance(source, now, out)
                    && let Target::Key(key) = &self.request.target
                {
                    self.reach = Reach::Walk(Cursor::of_key(source.past(Some(key))?, key.clone()));
                    return Ok(Turn::Going);
                }
            }
            Reach::Walk(cursor) => {
                cursor.recall()?;
                let (dialect, sent) = (&self.dialect, &mut self.sent);
                source.with_view(|view| {
                    let context = dialect.context(view, now);
                    cursor.step(view, &mut |found| {
                        let is_first = *sent == 0;
                        let is_sent = dialect.write_binding(
                            out,
                            &self.template,
                            &context,
                            (&self.request, &self.filter),
                            &found,
                            is_first,
                        );
                        *sent += u64::from(is_sent);
                        out.len() < len_max
                    });
                });
                if !cursor.is_at_end() {
                    return Ok(Turn::Going);
                }
            }
        }
        let result = self.end(source, now, out)?;
        Ok(Turn::Ended(result))
    }

    /// Writes the whole answer from the present ledger. Returns false if there are too many
    /// bindings for one step, or if only a snapshot shows whether the key is known.
    fn glance<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
    ) -> bool {
        let is_enough = source.with_view(|view| {
            let Some(bindings) = few_bindings(view, &self.request.target) else { return false };
            let context = self.dialect.context(view, now);
            for binding in bindings {
                let (address, free) = (binding.address, DhcpState::Available);
                let found = Found { address, binding: Some(binding), free };
                let (template, request, is_first) =
                    (&self.template, (&self.request, &self.filter), self.sent == 0);
                let is_sent =
                    self.dialect.write_binding(out, template, &context, request, &found, is_first);
                self.sent += u64::from(is_sent);
            }
            true
        });
        // The draft distinguishes a remote-id that had leases from one that never had any.
        let is_remembered = self.request.kind == LeasequeryKind::RemoteId
            && matches!(self.dialect, BulkDialect::Draft(_));
        is_enough && !(self.sent == 0 && is_remembered)
    }

    /// Writes the last message, after all bindings.
    fn end<S: LeasequerySource<Past = P>>(
        &self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
    ) -> Result<QueryResult, PastUnreadable> {
        if !source.with_view(|view| self.is_complete(view)) {
            self.fail(source, now, out, (Failure::Incomplete, Failure::Incomplete.explanation()));
            return Ok(Failure::Incomplete.into());
        }
        let empty_answer = self.empty_answer(source)?;
        Ok(source.with_view(|view| {
            let context = self.dialect.context(view, now);
            match (&self.dialect, self.sent) {
                (BulkDialect::Rfc, sent) => {
                    rfc6926::done(out, &self.template, &context, sent == 0, None);
                    if sent == 0 { QueryResult::Empty } else { QueryResult::Active }
                }
                (BulkDialect::Draft(_), 0) => {
                    dtv::write_empty_answer(out, &self.template, &context, empty_answer);
                    match empty_answer {
                        EmptyAnswer::Unassigned => QueryResult::Unassigned,
                        EmptyAnswer::Unknown => QueryResult::Unknown,
                    }
                }
                (BulkDialect::Draft(numbers), _) => {
                    dtv::done(out, &self.template, &context, numbers);
                    QueryResult::Active
                }
            }
        }))
    }

    // [AV-I6] Success would tell the requestor that there are no other leases.
    fn is_complete(&self, view: &impl LedgerView) -> bool {
        match self.request.target {
            Target::Address(address) => {
                self.sent > 0 || self.filter.gaps.may_deny(view.binding(address))
            }
            Target::Key(_) | Target::Everything => !self.filter.gaps.may_lack_leases(),
        }
    }

    /// Chooses the draft's message for a query without results. RFC 6926 has no such message.
    fn empty_answer<S: LeasequerySource<Past = P>>(
        &self,
        source: &S,
    ) -> Result<EmptyAnswer, PastUnreadable> {
        let is_known = match (&self.request.target, &self.reach) {
            _ if self.sent > 0 || matches!(self.dialect, BulkDialect::Rfc) => false,
            (Target::Address(address), _) => source.with_view(|view| is_managed(view, *address)),
            // [D-19] [D-20] [D-21] A key is known if a binding has it, or ever had it.
            (
                Target::Key(key @ (BindingKey::RemoteId(_) | BindingKey::RelayId(_))),
                Reach::Walk(cursor),
            ) => cursor.past().knows(key)?,
            // As in RFC 4388, a client without a lease is not known.
            _ => false,
        };
        Ok(if is_known { EmptyAnswer::Unassigned } else { EmptyAnswer::Unknown })
    }

    /// Writes the message that ends the answer early.
    pub(crate) fn fail<S: LeasequerySource<Past = P>>(
        &self,
        source: &S,
        now: Now,
        out: &mut Vec<u8>,
        failure: (Failure, &str),
    ) {
        source.with_view(|view| {
            self.dialect.fail(out, &self.template, (view, now), self.sent == 0, failure);
        });
    }
}

/// Returns the bindings that the query matches. `None` if there are too many for one step.
fn few_bindings<'v, V: LedgerView>(view: &'v V, target: &Target) -> Option<Vec<&'v Binding>> {
    let addresses = match target {
        Target::Address(address) => vec![*address],
        Target::Key(BindingKey::Hardware(hardware)) => {
            first_addresses(view.bindings_of_hardware(hardware))
        }
        Target::Key(BindingKey::ClientIdentifier(identifier)) => {
            let client = ClientKey::from_identifier(identifier);
            first_addresses(view.bindings_of_client(&client))
        }
        Target::Key(BindingKey::RemoteId(value)) => {
            first_addresses(view.bindings_of_remote_id(value))
        }
        Target::Key(BindingKey::RelayId(_)) | Target::Everything => return None,
    };
    let are_few = addresses.len() <= STEP_LEN;
    are_few.then(|| addresses.into_iter().filter_map(|address| view.binding(address)).collect())
}

/// Returns up to [`STEP_LEN`] addresses in ascending order, and one more if there are more.
fn first_addresses<'a>(bindings: impl Iterator<Item = &'a Binding>) -> Vec<VpnAddress> {
    let mut addresses: Vec<_> =
        bindings.map(|binding| binding.address).take(STEP_LEN + 1).collect();
    addresses.sort_unstable();
    addresses
}
