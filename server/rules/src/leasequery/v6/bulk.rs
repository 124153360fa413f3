//! Walks over the bindings of one bulk query (RFC 5460).
//!
//! The walk goes by ascending keys, and sends a client at its lowest matching one. So nothing is
//! remembered of earlier clients. Each message has the client's present state. A client whose
//! leases change during the answer may be sent twice, but a lease that runs all the time is never
//! left out.

use super::stream::Stream;
use crate::leasequery::binding_options::is_leased;
use crate::leasequery::scope::Scope;
use crate::leasequery::tcp::bulk::filter::Filter;
use crate::leasequery::tcp::bulk::query::Turn;
use crate::leasequery::tcp::bulk::request::Failure;
use crate::leasequery::tcp::cursor::{Cursor, STEP_LEN};
use crate::leasequery::{LeasequerySource, QueryResult};
use replication_ledger::{
    Binding, BindingKey, LeaseKey, LedgerView, PastUnreadable, PastView, Present, Timestamp,
};
use replication_member::{Knowledge, LateChanges};
use server_wire::v6::StatusCode;
use server_wire::v6::leasequery::QueryKey;

/// The number of bindings that one step of a scan reads. Most of them are not sent.
const SCAN_STEP_LEN: usize = 4 * STEP_LEN;

/// A query and the state of its answer.
#[derive(Debug)]
pub(crate) struct BulkQuery6<P> {
    pub(crate) stream: Stream,
    filter: Filter,
    walk: Walk<P>,
    /// The log index and the time at which the query arrived.
    began: (u64, Timestamp),
    sent: u64,
}

#[derive(Debug)]
enum Walk<P> {
    /// The first step chooses one of the others.
    Unbegun,
    /// A few keys from an index in memory, with the next one at the end.
    Listed(Vec<LeaseKey>),
    /// The index by Relay-ID, which is on disk.
    OfRelay(Cursor<P>),
    /// All IPv6 bindings from this key on.
    Scan(LeaseKey),
}

impl<P: PastView> BulkQuery6<P> {
    pub(crate) fn new(
        stream: Stream,
        view: &impl LedgerView,
        knowledge: Knowledge,
        late: &LateChanges,
    ) -> BulkQuery6<P> {
        BulkQuery6 {
            filter: Filter::new((stream.selection.request.window, true), view, knowledge, late),
            stream,
            walk: Walk::Unbegun,
            began: (view.globals().applied_index, knowledge.now.lease),
            sent: 0,
        }
    }

    /// Continues the answer until it ends, some hundred bindings were read, or `out` has `len_max`
    /// octets. The returned number counts the messages about clients.
    pub(crate) fn turn<S: LeasequerySource<Past = P>>(
        &mut self,
        source: &S,
        now: Present,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> (Turn, u64) {
        if let Err(lost) = self.prepare(source) {
            // [Y-17] [Y-20] The connection is closed after this.
            self.stream.replies.fail(out, now.wall, StatusCode::UNSPEC_FAIL, &lost.reason);
            return (Turn::Broken, 0);
        }
        let (filter, (index, began)) = (&self.filter, self.began);
        // A record of the journal has no log index of its own, so its time must be checked too.
        let is_unchanged =
            |binding: &Binding| binding.changed_index <= index && binding.cltt.log_time() <= began;
        let mut sent = 0;
        let has_more = source.with_view(|view| {
            // A query with times fills a gap of an active one, so it also reports ended leases.
            let is_reported = |binding: &Binding| {
                (filter.is_by_time() || is_leased(binding, view, now))
                    && filter.admits(Some(binding), view, now)
            };
            self.walk.step(view, |binding| {
                if is_reported(binding) {
                    let was_met = |other: &Binding| {
                        is_unchanged(binding) && is_unchanged(other) && is_reported(other)
                    };
                    sent += self.stream.report(out, (view, now), binding, was_met);
                }
                out.len() < len_max
            })
        });
        self.sent += sent;
        if has_more {
            return (Turn::Going, sent);
        }
        if !source.with_view(|view| self.is_complete(view)) {
            let text = Failure::Incomplete.explanation();
            self.stream.replies.fail(out, now.wall, StatusCode::QUERY_TERMINATED, text);
            return (Turn::Ended(Failure::Incomplete.into()), sent);
        }
        self.stream.replies.done(out, now.wall);
        (Turn::Ended(if self.sent == 0 { QueryResult::Empty } else { QueryResult::Active }), sent)
    }

    // [AV-I6] Success would tell the requestor that there are no other leases.
    fn is_complete(&self, view: &impl LedgerView) -> bool {
        let (selection, gaps) = (&self.stream.selection, self.filter.gaps);
        match (&selection.request.key, selection.request.scope) {
            (QueryKey::Address(_), Scope::Vpn(_)) if !self.filter.is_by_time() => {
                self.sent > 0 || selection.may_deny(view, gaps)
            }
            _ => !gaps.may_lack_leases(),
        }
    }

    /// Reads from disk what the next step needs. The ledger must not be locked meanwhile.
    fn prepare<S: LeasequerySource<Past = P>>(&mut self, source: &S) -> Result<(), PastUnreadable> {
        let request = &self.stream.selection.request;
        if let Walk::Unbegun = self.walk {
            self.walk = match (&request.key, request.scope) {
                (QueryKey::RelayId(id), _) => {
                    let key = BindingKey::RelayId(id[..].into());
                    Walk::OfRelay(Cursor::of_key(source.past(Some(&key))?, key))
                }
                (QueryKey::Duid(duid), _) => {
                    source.with_view(|view| Walk::over(view.bindings_of_duid(duid)))
                }
                (QueryKey::RemoteId { id, .. }, _) => {
                    source.with_view(|view| Walk::over(view.bindings_of_remote_id(id)))
                }
                (QueryKey::Address(address), Scope::Vpn(vpn)) => {
                    source.with_view(|view| Walk::over(view.bindings_around(vpn, *address)))
                }
                (QueryKey::Address(_), Scope::All) | (QueryKey::Link, _) => {
                    Walk::Scan(LeaseKey::FIRST)
                }
            };
        }
        match &mut self.walk {
            Walk::OfRelay(cursor) => cursor.recall(),
            _ => Ok(()),
        }
    }
}

impl<P: PastView> Walk<P> {
    /// Lists these bindings, unless they are too many for one step.
    fn over<'v>(bindings: impl Iterator<Item = &'v Binding>) -> Walk<P> {
        let mut keys: Vec<_> =
            bindings.map(|binding| binding.address).take(SCAN_STEP_LEN).collect();
        keys.sort_unstable_by(|one, other| other.cmp(one));
        if keys.len() < SCAN_STEP_LEN { Walk::Listed(keys) } else { Walk::Scan(LeaseKey::FIRST) }
    }

    /// Calls `meet` with the next bindings until it returns false. Returns whether there are more.
    fn step(&mut self, view: &impl LedgerView, mut meet: impl FnMut(&Binding) -> bool) -> bool {
        match self {
            Walk::Unbegun => true,
            Walk::Listed(keys) => {
                while keys.pop().is_some_and(|key| view.binding(key).is_none_or(&mut meet)) {}
                !keys.is_empty()
            }
            Walk::OfRelay(cursor) => {
                cursor.step(view, &mut |found| view.binding(found.address).is_none_or(&mut meet));
                !cursor.is_at_end()
            }
            Walk::Scan(next) => {
                // Spaces have the highest numbers, so this skips nearly all IPv4 bindings.
                let Some((lowest, _)) = view.globals().spaces.iter().next() else { return false };
                let mut bindings = view.bindings_from(LeaseKey::new(lowest, 0).max(*next));
                bindings.by_ref().take(SCAN_STEP_LEN).all(meet);
                bindings.next().map(|binding| *next = binding.address).is_some()
            }
        }
    }
}
