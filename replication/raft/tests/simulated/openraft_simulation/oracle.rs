//! The oracle: every promise that a client has received, in true time.
//!
//! The oracle is not a part of the cluster. It has the true time and every answer that was sent,
//! which no member has. A promise begins when its answer is delivered. It ends when its client
//! gives it up, or when it runs out. That time is counted from the request, as in RFC 2131 section
//! 4.4.1, and for DHCPv6 from the reply.

use super::machine::Machine;
use super::network::{Kind, Leased, hardware};
use super::requestor::QueryCounts;
use crate::support::runtime::elapsed;
use parking_lot::Mutex;
use replication_ledger::{BindingState, Globals, LedgerView, Outcome, ReferenceTable, Timestamp};
use replication_member::Mode;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The time of a correct wall clock at the start of a run, in milliseconds since 1970.
pub(crate) const BEGUN_AT_MILLIS: u64 = 1_700_000_000_000;

/// A proposal without a known outcome may still be written into the log for this long.
const UNDECIDED_MILLIS: u64 = 3_000;

/// Milliseconds of true time since the run began.
pub(crate) fn true_millis() -> u64 {
    u64::try_from(elapsed().as_millis()).expect("a simulation is short")
}

/// A promise that a client has received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Promise {
    pub(crate) client: u32,
    pub(crate) line: u8,
    pub(crate) lease: Leased,
    /// The time of the request. All times here are in true milliseconds.
    pub(crate) requested_at: u64,
    /// The time of the answer.
    pub(crate) acked_at: u64,
    /// The time at which the promise runs out.
    pub(crate) over: u64,
    /// The client-last-transaction-time that was recorded.
    pub(crate) cltt: Timestamp,
    pub(crate) promised_by: u64,
    /// The process start of that member, counted from 1.
    pub(crate) start: u64,
    pub(crate) epoch: u64,
    /// True if it was made without a quorum.
    pub(crate) is_isolated: bool,
}

/// A client's message that a server may have recorded, even if the client got no answer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transaction {
    pub(crate) client: u32,
    pub(crate) lease: Leased,
    /// `None` for a release or a decline.
    pub(crate) line: Option<u8>,
    pub(crate) server: u64,
    pub(crate) is_isolated: bool,
    /// It was recorded between these two true times, if at all.
    pub(crate) earliest: u64,
    pub(crate) latest: u64,
    is_refused: bool,
}

/// The oracle. Clones share its state.
#[derive(Clone, Default)]
pub(crate) struct Oracle(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    running: BTreeMap<Leased, Vec<Promise>>,
    transactions: Vec<Transaction>,
    given_up: BTreeMap<(u32, Leased), u64>,
    /// The last client of each address.
    last: BTreeMap<Leased, (u32, u64)>,
    /// Addresses that both sides of a false assertion have given to different clients.
    disputed: BTreeSet<Leased>,
    /// The line of each client that has moved, and the time of its last move.
    lines: BTreeMap<u32, (u8, u64)>,
    /// Promises that were requested before this time may be lost. They still exclude other clients.
    kept_since: u64,
    /// True after a restore or a damaged majority. Records of lagging members may then conflict.
    has_lost_entries: bool,
    /// The periods whose entries only a majority had that was then reverted.
    lost_periods: Vec<RangeInclusive<u64>>,
    /// The time of the last of these, or of a lossy partner-down.
    lossy_recovery_at: Option<u64>,
    counts: Counts,
    /// True after a false partner-down. Then both sides may promise one address to two clients.
    falsely_asserted: bool,
    /// The most by which a promise may end early because clocks were set, in milliseconds.
    clock_error: u64,
    failure: Option<String>,
    trace: Vec<String>,
}

/// The counters of one run, or of several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) promises: u64,
    /// Promises of IPv6 addresses and prefixes.
    pub(crate) ipv6: u64,
    /// Promises that were made without a quorum.
    pub(crate) isolated: u64,
    /// Addresses that went to another client than before.
    pub(crate) reused: u64,
    pub(crate) given_up: u64,
    pub(crate) revoked: u64,
    /// Messages that reached a further server.
    pub(crate) copies: u64,
    /// Checks of the line of a client that has moved.
    pub(crate) lines: u64,
    pub(crate) configurations: u64,
    pub(crate) replacements: u64,
    pub(crate) restores: u64,
    pub(crate) damaged: u64,
    pub(crate) reinstalled: u64,
    pub(crate) reverted: u64,
    pub(crate) clones: u64,
    pub(crate) overlaps: u64,
    pub(crate) conflicts: u64,
    pub(crate) queries: QueryCounts,
}

impl Oracle {
    /// Returns a new oracle whose counters go on from these.
    pub(crate) fn counting_from(counts: Counts) -> Oracle {
        Oracle(Arc::new(Mutex::new(State { counts, ..State::default() })))
    }

    pub(crate) fn count(&self, change: impl FnOnce(&mut Counts)) {
        change(&mut self.0.lock().counts);
    }

    /// Adds a line to the trace, which is printed if the run fails.
    pub(crate) fn note(&self, line: impl FnOnce() -> String) {
        let now = true_millis();
        let line = format!("{:>4}.{:03} {}", now / 1000, now % 1000, line());
        self.0.lock().trace.push(line);
    }

    pub(crate) fn trace(&self) -> Vec<String> {
        self.0.lock().trace.clone()
    }

    pub(crate) fn counts(&self) -> Counts {
        self.0.lock().counts
    }

    pub(crate) fn failure(&self) -> Option<String> {
        self.0.lock().failure.clone()
    }

    /// Records a failure. Only the first one is kept.
    pub(crate) fn fail(&self, why: String) {
        self.note(|| format!("FAILURE {why}"));
        self.0.lock().failure.get_or_insert(why);
    }

    pub(crate) fn asserted_falsely(&self) {
        self.0.lock().falsely_asserted = true;
    }

    pub(crate) fn was_asserted_falsely(&self) -> bool {
        self.0.lock().falsely_asserted
    }

    /// Records that a disk with the only copy of some promises is lost.
    pub(crate) fn lost_journal(&self) {
        self.0.lock().kept_since = true_millis() + 1;
    }

    /// Records that the cluster goes on without some committed entries.
    pub(crate) fn lost_entries(&self) {
        self.lost_journal();
        self.lossy_recovery();
        self.0.lock().has_lost_entries = true;
    }

    /// Records that the entries since this time are lost, and that the known leases are renewed.
    pub(crate) fn lost_entries_since(&self, begin: u64) {
        self.0.lock().lost_periods.push(begin..=true_millis());
    }

    pub(crate) fn lossy_recovery(&self) {
        self.0.lock().lossy_recovery_at = Some(true_millis());
    }

    pub(crate) fn lossy_recovery_at(&self) -> Option<u64> {
        self.0.lock().lossy_recovery_at
    }

    /// Records that a server proposes a transaction. Returns its number.
    pub(crate) fn proposed(
        &self,
        at: &Machine,
        client: u32,
        lease: Leased,
        line: Option<u8>,
    ) -> usize {
        let transaction = Transaction {
            client,
            lease,
            line,
            server: at.id,
            is_isolated: at.member.mode() == Mode::Isolated,
            earliest: true_millis(),
            latest: true_millis() + UNDECIDED_MILLIS,
            is_refused: false,
        };
        let mut state = self.0.lock();
        state.transactions.push(transaction);
        state.transactions.len() - 1
    }

    pub(crate) fn decided(&self, number: usize, outcome: &Outcome) {
        let mut state = self.0.lock();
        let transaction = &mut state.transactions[number];
        transaction.latest = true_millis();
        transaction.is_refused = matches!(outcome, Outcome::Refused(_));
    }

    /// Returns the newest transaction that matches and was not refused.
    pub(crate) fn find_transaction(
        &self,
        matches: impl Fn(&Transaction) -> bool,
    ) -> Option<Transaction> {
        let state = self.0.lock();
        state.transactions.iter().rfind(|known| !known.is_refused && matches(known)).copied()
    }

    /// Returns one of the leases that have ever been promised. The number decides which.
    pub(crate) fn pick_lease(&self, number: u64) -> Option<Leased> {
        let state = self.0.lock();
        let position = number.checked_rem(state.running.len() as u64)?;
        state.running.keys().nth(position as usize).copied()
    }

    /// Returns the newest promise of a lease if it still runs, even if all servers have lost it.
    pub(crate) fn newest_promise(&self, lease: Leased) -> Option<Promise> {
        let state = self.0.lock();
        let newest = state.running.get(&lease)?.last()?;
        (newest.over > true_millis() + state.clock_error).then(|| newest.clone())
    }

    pub(crate) fn is_disputed(&self, lease: Leased) -> bool {
        self.0.lock().disputed.contains(&lease)
    }

    pub(crate) fn line_of(&self, client: u32) -> u8 {
        self.0.lock().lines.get(&client).map_or(0, |(line, _)| *line)
    }

    pub(crate) fn moved(&self, client: u32) {
        let line = self.line_of(client).wrapping_add(1);
        self.note(|| format!("c{client} moves to line {line}"));
        self.0.lock().lines.insert(client, (line, true_millis()));
    }

    /// Returns the time at which a client moved last.
    pub(crate) fn moved_at(&self, client: u32) -> Option<u64> {
        self.0.lock().lines.get(&client).map(|(_, at)| *at)
    }

    pub(crate) fn allow_clock_error(&self, millis: u64) {
        self.0.lock().clock_error = millis;
    }

    /// Records the answer with a promise, and checks invariants 1 and 3 of
    /// docs/develop/promises.md.
    pub(crate) fn promised(&self, promise: Promise) {
        self.note(|| {
            let how = if promise.is_isolated { " (isolated)" } else { "" };
            let (from, until) = (promise.acked_at - promise.requested_at, promise.over);
            format!(
                "c{} has {} from {}{how} until {}.{:03} (requested {from} ms ago)",
                promise.client,
                promise.lease,
                promise.promised_by,
                until / 1000,
                until % 1000
            )
        });
        let wrong = self.0.lock().take(promise);
        if let Some(why) = wrong {
            self.fail(why);
        }
    }

    /// Records that a client gives up an address. Answers to its earlier requests do not count any
    /// more.
    pub(crate) fn given_up(&self, client: u32, address: Leased) {
        self.note(|| format!("c{client} gives up {address}"));
        let mut state = self.0.lock();
        state.counts.given_up += 1;
        state.given_up.insert((client, address), true_millis());
        let running = state.running.entry(address).or_default();
        running.retain(|known| known.client != client);
    }

    /// Returns the lease of this kind that a client believes to have.
    pub(crate) fn held_by(&self, client: u32, kind: Kind) -> Option<Leased> {
        let now = true_millis();
        let state = self.0.lock();
        let all = state.running.values().flatten();
        let theirs = all.filter(|known| known.client == client && known.over > now);
        let theirs = theirs.filter(|known| known.lease.kind() == kind);
        theirs.max_by_key(|known| known.acked_at).map(|known| known.lease)
    }

    /// Returns the newest promise of each address that runs for at least `millis` more. Those of a
    /// disputed address are left out: they must only be kept, or shown as conflicts.
    pub(crate) fn running(&self, millis: u64) -> Vec<Promise> {
        let now = true_millis();
        let state = self.0.lock();
        let later = now + state.clock_error + millis;
        let newest = state.running.values().filter_map(|promises| {
            promises.iter().filter(|known| known.over > later).max_by_key(|known| known.cltt)
        });
        let newest = newest.filter(|promise| promise.requested_at >= state.kept_since);
        newest.filter(|promise| !state.disputed.contains(&promise.lease)).cloned().collect()
    }

    /// Checks at the end of a run that a ledger has every promise that still runs, for its client
    /// and its time. After a false partner-down, a promise may be a recorded conflict instead.
    pub(crate) fn check_kept(&self, member: u64, table: &ReferenceTable, lease_time: Timestamp) {
        let State { falsely_asserted, has_lost_entries, clock_error, kept_since, .. } =
            *self.0.lock();
        let globals = table.globals();
        if globals.conflicts > 0 && !falsely_asserted && !has_lost_entries {
            self.fail(format!(
                "conflicts that nobody's mistake explains: {:?}",
                globals.conflict_events
            ));
        }
        let now = true_millis();
        let all: Vec<Promise> = self.0.lock().running.values().flatten().cloned().collect();
        let all = all.into_iter().filter(|known| known.requested_at >= kept_since);
        for promise in all.filter(|known| known.over > now + clock_error) {
            let shown = falsely_asserted && is_shown(globals, &promise);
            if !shown && !is_kept(table, &promise, lease_time, clock_error) {
                let found = promise.lease.binding(table);
                self.fail(format!("member {member} does not hold {promise:?} but {found:?}"));
            }
        }
    }
}

/// True if the ledger keeps the address for this client, until the promised end. A declined address
/// counts, too. A client may decline it at one server and request it from another one at the same
/// time. Then no client has the address.
fn is_kept(
    table: &ReferenceTable,
    promise: &Promise,
    lease_time: Timestamp,
    clock_error: u64,
) -> bool {
    let promised_until = lease_time.0 + promise.over.saturating_sub(true_millis());
    promise.lease.binding(table).is_some_and(|binding| {
        matches!(binding.state, BindingState::Active | BindingState::Declined)
            && binding.hardware == hardware(promise.client)
            && binding.until.0 + clock_error >= promised_until
    })
}

/// True if the ledger has this promise as a conflict.
pub(crate) fn is_shown(globals: &Globals, promise: &Promise) -> bool {
    globals.conflict_events.iter().any(|kept| {
        Leased::of(kept.address, kept.ipv6.as_deref()) == promise.lease
            && kept.hardware == hardware(promise.client)
    })
}

impl State {
    fn take(&mut self, promise: Promise) -> Option<String> {
        let given_up = self.given_up.get(&(promise.client, promise.lease));
        if given_up.is_some_and(|at| *at >= promise.requested_at) {
            // This answers a request from before the client gave up the address. The client ignores
            // it.
            return None;
        }
        self.counts.promises += 1;
        self.counts.isolated += u64::from(promise.is_isolated);
        let (now, clock_error) = (promise.acked_at, self.clock_error);
        self.counts.ipv6 += u64::from(promise.lease.kind().is_ipv6());
        let last = self.last.get(&promise.lease).copied();
        self.counts.reused += u64::from(last.is_some_and(|(client, _)| client != promise.client));
        let mut wrong = None;
        let is_near = |lease: &Leased| lease.overlaps(promise.lease);
        let near = self.running.iter().filter(|(lease, _)| is_near(lease)).flat_map(|it| it.1);
        for other in near.filter(|it| it.client != promise.client && it.over > now + clock_error) {
            // Section 9: a recovered majority renews a lease whose release it has lost [AV-F4].
            let is_end_lost = self.lost_periods.iter().any(|lost| {
                lost.contains(&other.acked_at) && given_up.is_some_and(|at| at >= lost.start())
            });
            if is_end_lost || self.falsely_asserted && other.epoch != promise.epoch {
                self.counts.overlaps += 1;
                self.disputed.extend([promise.lease, other.lease]);
            } else {
                wrong = Some(format!("two clients have one address: {other:?} and {promise:?}"));
            }
        }
        let mut before = self.last.iter().map(|(lease, last)| (*lease, *last));
        let differs = |(lease, (client, epoch)): (Leased, (u32, u64))| {
            is_near(&lease)
                && (lease, client) != (promise.lease, promise.client)
                && epoch != promise.epoch
        };
        if self.falsely_asserted && before.any(differs) {
            self.disputed.extend(self.last.keys().filter(|lease| is_near(lease)));
            self.disputed.insert(promise.lease);
        }
        self.last.insert(promise.lease, (promise.client, promise.epoch));
        let running = self.running.entry(promise.lease).or_default();
        running.retain(|known| known.over > now);
        running.push(promise);
        wrong
    }
}
