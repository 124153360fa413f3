//! Compares the replies of all running servers with the truth (invariant 6).
//!
//! - Each age is the real time since a transaction.
//! - A server that serves clients answers completely. One that may lack a lease does not deny it.
//! - The reconciled record names the client and the line of the newest promise.

use super::excuses::Excuse;
use super::family::{Answer, Family, Report, last};
use super::truth::{Transaction, Truth};
use crate::leased::{Leased, device};
use crate::oracle::{CLOCK_ERROR_MILLIS, Promise, Proof, number_of};
use crate::world::{World, trace};
use replication_ledger::{Binding, BindingState, LedgerView, VpnNumber};
use server_requestor::Reconciler;
use std::rc::Rc;

/// Whole seconds, and the small errors of wall clocks, may change an age or an order by so much.
const TOLERANCE_MILLIS: i64 = CLOCK_ERROR_MILLIS;

/// A wrong answer: its description, and the excuse for it if there is one.
pub(super) type Wrong = (String, Option<Excuse>);

impl World {
    // proves [AV-I6]
    /// Judges the replies to a query for these leases. `has_end_times` if they can have the time of
    /// a release.
    pub(super) fn judge<F: Family>(
        &mut self,
        truth: &Truth,
        answers: &[Answer<F>],
        leases: &[Leased],
        has_end_times: bool,
    ) {
        let mut reconciler = Reconciler::new(false);
        for answer in answers {
            let reports: Vec<Report> = answer.records.iter().map(F::report).collect();
            for report in reports.iter().filter(|report| report.is_active) {
                let judged = self.judge_age(truth, report);
                self.counts.queries.ages += u64::from(judged.is_ok());
                self.conclude(judged);
            }
            self.judge_completeness(truth, answer);
            for lease in leases {
                let mut own = reports.iter().filter(|report| report.lease.overlaps(*lease));
                if own.next().map_or(answer.is_complete, |report| !report.is_active) {
                    self.conclude(self.judge_denial(truth, answer.server, *lease));
                }
            }
            answer.records.iter().for_each(|record| _ = reconciler.add(record.clone()));
        }
        let winners: Vec<Report> = reconciler.iter().map(|known| F::report(&known.best)).collect();
        for lease in leases {
            let winner = winners.iter().find(|winner| winner.lease == *lease);
            let judged = match self.running_promise(*lease) {
                Some(promise) => self.judge_winner(truth, *lease, promise, winner),
                None => {
                    winner.map_or(Ok(()), |winner| self.judge_end(truth, winner, has_end_times))
                }
            };
            self.counts.queries.right += u64::from(judged.is_ok());
            if judged.is_err() {
                let reports = answers.iter().flat_map(|answer| &answer.records).map(F::report);
                for report in reports.filter(|report| report.lease == *lease) {
                    trace!(self, "the requestor got {report:?}");
                }
            }
            self.conclude(judged);
        }
    }

    pub(super) fn conclude(&mut self, judged: Result<(), Wrong>) {
        match judged {
            Ok(()) => {}
            Err((why, None)) => self.fail(why),
            Err((why, Some(excuse))) => {
                trace!(self, "{excuse:?} excuses that {why}");
                *self.counts.queries.excused.entry(excuse).or_default() += 1;
            }
        }
    }

    /// Returns the newest promise of a lease, unless it is about to end or an operator has ended it.
    pub(super) fn running_promise(&self, lease: Leased) -> Option<&Promise> {
        let promise = self.oracle.newest(number_of(lease), 0)?;
        let mut bindings = self.nodes.iter().filter_map(|node| lease.binding(&node.table));
        let is_revoked = bindings.any(|binding| {
            matches!(binding.state, BindingState::Reset | BindingState::Declined)
                && device(&binding.client, &binding.hardware) == promise.client
        });
        (promise.over > self.now + TOLERANCE_MILLIS && !is_revoked).then_some(promise)
    }

    // proves [AV-T1]
    fn judge_age(&self, truth: &Truth, report: &Report) -> Result<(), Wrong> {
        let node = &self.nodes[report.server];
        // A hand-over gives entries and records new numbers.
        let is_known = |source: &&Transaction| self.lineages > 0 || node.knows(source.proof);
        let sources = || truth.of_client(report.lease, report.client).filter(is_known);
        let reported = self.now - report.age.expect("a lease has a last transaction");
        if sources().any(|source| (reported - source.at).abs() <= TOLERANCE_MILLIS) {
            return Ok(());
        }
        let own =
            sources().filter(|source| source.lease == report.lease && node.knows(source.proof));
        let newest = own.map(|source| source.at).max();
        let since = newest.or(sources().map(|source| source.at).min()).unwrap_or(self.now);
        // A merge dates a lease after that of the client which the other side had at the address.
        // A DHCPv6 record has the newest time of all leases of its client, so each of them counts.
        let follows_rival = |rival: &Transaction| {
            rival.client != report.client && (reported - rival.at).abs() <= TOLERANCE_MILLIS
        };
        let shared = truth.grants(report.lease, report.client).map(|grant| grant.lease);
        let mut rivals = shared.chain([report.lease]).flat_map(|lease| truth.around(lease));
        let excuse = if self.oracle.falsely_asserted && rivals.any(follows_rival) {
            Some(Excuse::FalsePartnerDown)
        } else {
            truth.was_clock_wrong(report.server, since).then_some(Excuse::AgeByWrongClock)
        };
        let ages =
            Vec::from_iter(sources().take(3).map(|source| (self.now - source.at, source.proof)));
        let stored = self.describe_lease(report.server, report.lease);
        Err((format!("an age is wrong: {report:?}\n  true ages {ages:?}\n  {stored}"), excuse))
    }

    /// Returns the data from which a server answers a query for this lease.
    fn describe_lease(&self, server: usize, lease: Leased) -> String {
        let node = &self.nodes[server];
        let view = node.journal.view(&node.table);
        let view = view.for_queries();
        let times = |own: &Binding| (own.state, own.cltt, own.until, view.journal_offsets(own));
        let stored = match lease.ipv6() {
            Some(prefix) => {
                Vec::from_iter(view.bindings_around(VpnNumber::GLOBAL, prefix.address).map(times))
            }
            None => Vec::from_iter(lease.binding(view).map(times)),
        };
        let knowledge = node.knowledge(self.now);
        let gaps = knowledge.gaps(view.globals(), lease.ipv6().is_some());
        let clocks = (&view.globals().wall_clock, knowledge, gaps);
        format!("member {server} has {stored:?}, in a pool: {}, {clocks:?}", lease.is_in_pool(view))
    }

    /// Ordinary failover must not cost answers. Only a lossy recovery lets a server that serves
    /// clients withhold one.
    fn judge_completeness<F: Family>(&mut self, truth: &Truth, answer: &Answer<F>) {
        let Answer { server, is_complete, .. } = *answer;
        let node = &self.nodes[server];
        let mode = node.standing_now(self.now).1;
        // A restart may take back the configuration that permits the requestor.
        let is_permitted = node.table.globals().settings.leasequery.permits_source(F::REQUESTOR);
        if !is_complete
            && is_permitted
            && mode.serves()
            && truth.lossy_recovery(node.lineage).is_none()
        {
            self.fail(format!("member {server} gives no complete answer in mode {mode}"));
        }
        self.counts.queries.incomplete += u64::from(!is_complete);
    }

    // proves [AV-S7]
    /// Judges a reply that says that no client has this lease. A server that serves clients may say
    /// so while it lags or is cut off, because the requestor also asks the others.
    fn judge_denial(&self, truth: &Truth, server: usize, lease: Leased) -> Result<(), Wrong> {
        let Some(promise) = self.running_promise(lease) else { return Ok(()) };
        let node = &self.nodes[server];
        let mode = node.standing_now(self.now).1;
        let recovered_at = truth.lossy_recovery(node.lineage);
        let is_lost = promise.lineage != node.lineage && recovered_at >= Some(promise.acked_at);
        if truth.is_serving(node, self.now) && !is_lost {
            return Ok(());
        }
        let mut known = truth.around(lease).filter(|known| node.knows(known.proof));
        let excuse = match recovered_at.filter(|_| is_lost) {
            // The address has had another client since the recovery, whose lease has ended.
            // Or an operator has reset it since.
            Some(at) => {
                let is_reset = |known: &Transaction| {
                    let binding = known.lease.binding(&node.table);
                    binding.is_some_and(|binding| binding.state == BindingState::Reset)
                };
                let has_ended =
                    known.any(|known| known.at >= at) || truth.around(lease).any(is_reset);
                has_ended.then_some(Excuse::LostInRecovery)
            }
            // The release in its own journal is the last that it has heard of the address.
            None => {
                let is_own_release = |end: &&Transaction| {
                    !end.is_grant
                        && matches!(end.proof, Proof::Record { member, .. } if member == server)
                };
                // A later lineage may have another entry with the same index and term.
                let knows = |other: &Transaction| {
                    node.knows(other.proof) && other.lineage <= Some(node.lineage)
                };
                let is_last = |end: &Transaction| {
                    truth.of(end.lease).all(|other| other.at <= end.at || !knows(other))
                };
                known.filter(is_own_release).any(is_last).then_some(Excuse::ServerNotAsked)
            }
        };
        let why = format!("member {server} denies {lease} in mode {mode}: {promise:?}");
        Err((format!("{why}\n  {}", self.describe_lease(server, lease)), excuse))
    }

    /// Judges the reconciled record of a lease whose promise runs.
    pub(super) fn judge_winner(
        &self,
        truth: &Truth,
        lease: Leased,
        promise: &Promise,
        winner: Option<&Report>,
    ) -> Result<(), Wrong> {
        let client = last(promise.client.octets());
        // A repeated lease (AV-Q10) has no transaction of its own.
        let grants = truth.of(lease).filter(|grant| grant.is_grant && grant.client == client);
        let (before, since) =
            grants.map(|grant| grant.at).partition::<Vec<_>, _>(|at| *at < promise.requested_at);
        let granted_at = since.into_iter().filter(|at| *at <= promise.acked_at).min();
        let granted_at = granted_at.or(before.into_iter().max()).unwrap_or(promise.requested_at);
        let active = winner.filter(|winner| winner.is_active);
        let sources = || {
            let grants = active.into_iter().flat_map(|winner| truth.grants(lease, winner.client));
            grants.filter(|grant| {
                grant.line.is_none() || grant.line == active.and_then(|winner| winner.line)
            })
        };
        let is_own = active.is_some_and(|winner| winner.client == client);
        if is_own && sources().any(|grant| grant.at >= granted_at) {
            return Ok(());
        }
        let why = format!("the reconciled answer for {lease} is {winner:?}, but {promise:?}");
        let mut knowing = self.running_servers();
        knowing.retain(|me| self.knows_promise(*me, lease, promise));
        // The transactions that may have been taken for newer ones.
        let rivals = || {
            sources()
                .chain(truth.of(lease).filter(|rival| rival.at < granted_at || !rival.is_grant))
        };
        let gap = rivals().map(|rival| (granted_at - rival.at).abs()).min().unwrap_or(i64::MAX);
        let oldest = rivals().map(|rival| rival.at).filter(|at| *at < granted_at).max();
        let since = oldest.unwrap_or(granted_at);
        let mut compared = knowing.iter().copied().chain(winner.map(|winner| winner.server));
        let is_maker_asked = self.running_servers().contains(&promise.promised_by);
        let excuse = if knowing.is_empty() && truth.is_reverted(promise.promised_by) {
            Some(Excuse::LostInRecovery)
        } else if knowing.is_empty() && !is_maker_asked {
            Some(Excuse::ServerNotAsked)
        } else if knowing.is_empty() {
            None
        } else if self.oracle.falsely_asserted && self.is_disputed(truth, lease, promise) {
            Some(Excuse::FalsePartnerDown)
        } else if winner.is_none() && lease.ipv4().is_some() {
            None
        } else if gap <= TOLERANCE_MILLIS {
            Some(Excuse::TooClose)
        } else {
            let was_wrong = compared.any(|server| truth.was_clock_wrong(server, since));
            was_wrong.then_some(Excuse::OrderByWrongClock)
        };
        let stored = knowing.iter().map(|server| self.describe_lease(*server, lease));
        Err((format!("{why}\n  {}", Vec::from_iter(stored).join("\n  ")), excuse))
    }

    /// True if a member has this promise, and the configuration that permits queries for it.
    pub(super) fn knows_promise(&self, me: usize, lease: Leased, promise: &Promise) -> bool {
        let node = &self.nodes[me];
        let settings = &node.table.globals().settings.leasequery;
        let is_permitted = match lease {
            Leased::V4(_) => settings.permits(super::ADDRESS),
            Leased::V6(_) => settings.permits6(super::ADDRESS6),
        };
        // Two lineages may have different entries with the same index and term.
        let has_entry = || match promise.proof {
            Proof::Entry { index, .. } => {
                let own = self.nodes[promise.promised_by].log.get(index - 1);
                own.zip(node.log.get(index - 1)).is_some_and(|(one, other)| Rc::ptr_eq(one, other))
            }
            Proof::Record { .. } => true,
        };
        is_permitted
            && node.knows(promise.proof)
            && (node.lineage == promise.lineage || has_entry())
    }

    /// True if the merge of this lease was a conflict, or if another client was granted it or one
    /// that overlaps it.
    fn is_disputed(&self, truth: &Truth, lease: Leased, promise: &Promise) -> bool {
        truth.had_conflict(lease)
            || truth.around(lease).any(|grant| grant.client != last(promise.client.octets()))
    }

    /// Judges the reconciled record of a lease that no client has. It may be active until it expires,
    /// unless a running server has recorded its release.
    pub(super) fn judge_end(
        &self,
        truth: &Truth,
        winner: &Report,
        has_end_times: bool,
    ) -> Result<(), Wrong> {
        let newest = truth.of(winner.lease).max_by_key(|newest| (newest.at, newest.is_grant));
        let Some(end) = newest.filter(|newest| winner.is_active && !newest.is_grant) else {
            return Ok(());
        };
        let has_ended = |me: &usize| self.reports_end(truth, *me, end);
        let Some(server) = self.running_servers().into_iter().find(has_ended) else {
            return Ok(());
        };
        let grants = truth.grants(winner.lease, winner.client);
        let known = grants.filter(|grant| self.nodes[winner.server].knows(grant.proof));
        let granted_at = known.map(|grant| grant.at).max().unwrap_or(0);
        // A reset or the expiry may have overtaken the release. Both keep the time of the last grant.
        let state = end.lease.binding(&self.nodes[server].table).map(|binding| binding.state);
        let last_grant = truth.of(end.lease).find(|known| known.is_grant).map(|grant| grant.at);
        let is_overtaken = matches!(state, Some(BindingState::Reset | BindingState::Expired));
        let ended_at = last_grant.filter(|_| is_overtaken).unwrap_or(end.at);
        let excuse = if !has_end_times {
            Some(Excuse::ReleaseHasNoTime)
        } else if ended_at - granted_at <= TOLERANCE_MILLIS {
            Some(Excuse::TooClose)
        } else {
            let was_wrong = |me: &usize| truth.was_clock_wrong(*me, granted_at);
            [server, winner.server].iter().any(was_wrong).then_some(Excuse::OrderByWrongClock)
        };
        let why = format!("the reconciled answer is {winner:?}, but member {server} has {end:?}");
        Err((format!("{why}\n  {}", self.describe_lease(server, end.lease)), excuse))
    }

    /// True if a server must report this release or decline.
    fn reports_end(&self, truth: &Truth, me: usize, end: &Transaction) -> bool {
        let node = &self.nodes[me];
        let view = node.journal.view(&node.table);
        let Some(binding) = end.lease.binding(view.for_queries()) else { return false };
        // Another lineage may have a different entry with the same index and term.
        let is_common = matches!((end.proof, view.globals().assertion),
            (Proof::Entry { index, .. }, Some(assertion)) if index as u64 <= assertion.known_index);
        let is_in_lineage = is_common || end.lineage.is_none_or(|lineage| lineage == node.lineage);
        // After a lossy recovery, a lease that followed an earlier end may be missing. So may the
        // lease of the host that was found at a declined address.
        let is_certain = truth
            .lossy_recovery(node.lineage)
            .is_none_or(|at| at < end.at && binding.state != BindingState::Declined);
        node.standing_now(self.now).1.serves()
            && node.knows(end.proof)
            && is_in_lineage
            && is_certain
            && end.lease.is_in_pool(&view)
            && binding.state != BindingState::Active
    }
}
