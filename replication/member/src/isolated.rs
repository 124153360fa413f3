//! Decides what an isolated member, which serves without a quorum, may promise.
//!
//! Its promises must not contradict anything that the others may do meanwhile, although it does not
//! learn of that. [`Isolated`] holds its restrictions: a [`Narrowing`] by entries that may be
//! committed, and the addresses that were marked before a crash (AV-Q8). A client may
//! keep the address that it has. It may get an address that is free and owned by this member, or
//! reserved for this client only (AV-I1 to AV-I4).
//!
//! A promise becomes a [`JournalRecord`]. The [`Journal`] shows it over the applied state at once,
//! and the client is answered when the record is durable.
//!
//! Two things are easily missed:
//!
//! - *Offers differ from promises.* An address that an unconfirmed entry names is offered to no new
//!   client, although its promise might be permitted. An offered address may be refused a moment
//!   later, because each promise is checked by itself.
//! - *The log may go on meanwhile* (AV-P0). Before each promise, the caller must bring the
//!   restrictions up to date with [`Isolated::update`].

use crate::authority::{BootTime, PromiseLimit};
use crate::journal::{Journal, Kept, PromiseTime};
use crate::limits;
use crate::narrowing::Narrowing;
use replication_ledger::{
    Bind, Binding, BindingState, BucketMap, Claim, ClientKey, Globals, JournalKind, JournalRecord,
    KeyRange, Layout, LeaseKey, LedgerView, MemberId, Ownership, Refusal, RequestedNames, Reserved,
    RunningTime, Session, Timestamp,
};
use std::net::Ipv4Addr;

mod view;

pub(crate) use view::JournalView;

/// The restrictions of an isolated member.
#[derive(Clone, Debug)]
pub struct Isolated {
    me: MemberId,
    session: Session,
    narrowing: Narrowing,
    barred: Vec<KeyRange>,
    /// The globals for packet threads. Free addresses that might not be promised are missing here.
    globals: Globals,
    lease_limit_seconds: u32,
    is_limited: bool,
}

/// A promise whose client may be answered as soon as the record is durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournaledPromise {
    /// The record for the journal.
    pub record: JournalRecord,
    /// The lease time for the reply, in seconds.
    pub lease_seconds: u32,
    /// The reply must be sent before this moment, because some clients count their lease from the
    /// reply.
    pub answer_before: BootTime,
}

impl Isolated {
    /// Begins isolation. `barred` are the addresses that were marked before a crash.
    pub fn begin(
        applied: &impl LedgerView,
        journal: &Journal,
        me: MemberId,
        session: Session,
        narrowing: Narrowing,
        barred: Vec<KeyRange>,
    ) -> Isolated {
        let mut globals = applied.globals().clone();
        globals.recent_ends.extend(&journal.recent_ends);
        let (lease_limit_seconds, is_limited) = (0, true);
        let mut isolated =
            Isolated { me, session, narrowing, barred, globals, lease_limit_seconds, is_limited };
        isolated.take_away(applied.globals(), journal);
        isolated
    }

    /// Takes in a change of the applied state or of the log's end.
    pub fn update(&mut self, applied: &impl LedgerView, journal: &Journal, narrowing: Narrowing) {
        let globals = applied.globals();
        self.narrowing = narrowing;
        // [AV-I6] A lossy recovery changes what the member may deny.
        if self.globals.settings.revision != globals.settings.revision
            || self.globals.assertion != globals.assertion
        {
            self.globals = globals.clone();
        }
        if self.globals.spaces.iter().len() != globals.spaces.iter().len() {
            self.globals.spaces.clone_from(&globals.spaces);
        }
        self.globals.applied_index = globals.applied_index;
        self.globals.log_time = globals.log_time;
        self.globals.wall_clock.clone_from(&globals.wall_clock);
        self.globals.members.clone_from(&globals.members);
        self.globals.ownership.clone_from(&globals.ownership);
        self.globals.imports.clone_from(&globals.imports);
        self.globals.recent_ends.clone_from(&globals.recent_ends);
        self.globals.recent_ends.extend(&journal.recent_ends);
        self.take_away(globals, journal);
    }

    /// Gives all client buckets to this member. Disowns, in this view only, every free address that
    /// the member might not be allowed to give out.
    fn take_away(&mut self, applied: &Globals, journal: &Journal) {
        self.globals.buckets = BucketMap::default().shared_by(&[self.me]);
        let mut away: Vec<KeyRange> = journal.allocated_ranges().collect();
        away.extend(self.narrowing.single_addresses().map(KeyRange::one));
        away.extend(self.narrowing.ranges().iter().chain(&self.barred));
        away.extend(self.narrowing.keys_of_hosts(&applied.spaces).map(KeyRange::one));
        away.extend(applied.imports.iter().flat_map(|import| &import.ranges));
        away.extend(self.narrowing.reconfigured_keys(applied));
        away.into_iter().for_each(|range| self.give_away(range));
    }

    fn give_away(&mut self, range: KeyRange) {
        let nobody = Ownership::Disowned { last: None, index: self.globals.applied_index };
        let parts: Vec<_> = self.globals.ownership.within(range).map(|(part, _)| part).collect();
        for part in parts {
            self.globals.ownership.set(part, Some(nobody));
        }
    }

    /// Decides on a promise to a client. The caller must pass the record to [`Isolated::record`] at
    /// once, and may answer the client only when the record is durable.
    ///
    /// # Errors
    /// The reason why this member may not promise the address. It is never a reason for a DHCPNAK,
    /// because the others may know better (AV-I3).
    pub fn promise(
        &self,
        applied: &impl LedgerView,
        journal: &Journal,
        bind: &Bind,
        now: PromiseTime,
        limit: PromiseLimit,
    ) -> Result<JournaledPromise, Refusal> {
        let mclt_seconds = self.narrowing.mclt_seconds(&applied.globals().settings);
        let lease = limit.lease_seconds_max(now.boot, mclt_seconds);
        let lease_max = lease.ok_or(Refusal::NoAuthority)?;
        if !self.narrowing.allows(bind.claim(), applied) {
            return Err(Refusal::NotWhileIsolated);
        }
        let binding = self.binding_for(applied, journal, bind.claim());
        self.may_promise(applied, bind, binding, now, limit)?;
        // [AV-I4] No promise ends later than one MCLT from now, or later than the limit. But a
        // BOOTREPLY has no lease time, so an endless lease that the client has is recorded as such.
        let is_endless = |known: &Binding| {
            known.state == BindingState::Active
                && known.client == bind.client
                && known.until == Timestamp::NEVER
        };
        let stays_endless = bind.lease_seconds == u32::MAX && binding.is_some_and(is_endless);
        let lease_max = if stays_endless { u32::MAX } else { lease_max };
        let lease_seconds = bind.lease_seconds.min(lease_max);
        if lease_seconds == 0 {
            return Err(Refusal::NoAuthority);
        }
        let end = now.running_of(now.lease.lease_end(lease_seconds));
        let before = journal.promised_before(bind.claim());
        let off_millis = before.map_or(now.off_millis, |before| off_millis(before, end, now));
        let record = JournalRecord {
            // [AV-J1] An address has one record, with the latest end that was promised to its
            // client.
            until: before.map_or(end, |before| before.until.max(end)),
            off_millis,
            later_off_millis: now.off_millis - off_millis,
            since: match (before, binding) {
                (Some(before), _) => before.since,
                (None, Some(known)) if known.state == BindingState::Active => {
                    now.running_of(known.state_since.log_time())
                }
                _ => now.running,
            },
            ..self.record_of(applied, journal, bind, JournalKind::Promise, now)
        };
        let answer_before = now.boot.plus_millis(limits::ANSWER_MILLIS);
        Ok(JournaledPromise { record, lease_seconds, answer_before })
    }

    /// Checks a promise against the reservation, the pool, the binding and the owner of its
    /// address.
    fn may_promise(
        &self,
        applied: &impl LedgerView,
        bind: &Bind,
        binding: Option<&Binding>,
        now: PromiseTime,
        limit: PromiseLimit,
    ) -> Result<(), Refusal> {
        let claim = bind.claim();
        let reservation = Layout::of(applied).admit(claim)?;
        let taken = binding.filter(|binding| binding.state != BindingState::Free);
        let Some(binding) = taken else { return self.may_allocate(applied, bind) };
        let is_same_device = |r: Reserved<'_>| {
            self.narrowing.fits_one_device(r, claim, applied)
                && r.passes(binding, claim, applied.globals())
                && !claim.has_other_interface(binding)
        };
        let theirs = claim.continues(binding) || reservation.is_some_and(is_same_device);
        match (binding.state, theirs) {
            // [AV-I4] A member whose service has a common end does not revive a binding that has
            // expired in its view.
            (BindingState::Active, true)
                if limit != PromiseLimit::Open && binding.until <= now.lease =>
            {
                Err(Refusal::NotWhileIsolated)
            }
            (BindingState::Active, true) => Ok(()),
            // [AV-I3] An ended address goes to nobody, not even to its last client: the others may
            // have freed it meanwhile.
            (BindingState::Declined, _) => Err(Refusal::Declined),
            (BindingState::Active, false) => Err(Refusal::HeldByAnother),
            _ => Err(Refusal::NotYetFree),
        }
    }

    // [AV-I2] The address must be free and owned by this member, or reserved for this client only.
    fn may_allocate(&self, applied: &impl LedgerView, bind: &Bind) -> Result<(), Refusal> {
        self.check_unused(applied, bind.address)?;
        if applied.globals().ownership.of(bind.address) != Some(Ownership::Reserved) {
            return Ok(());
        }
        // A reservation by circuit-id may fit two clients, and so may a host with several keys.
        // Another member may serve the other one.
        let key = bind.reservation.as_ref();
        let is_named = key.is_some_and(|key| key.names_client(&bind.client, &bind.hardware))
            || bind.claim().is_reserved_by_duid();
        let is_one_client = is_named
            && Reserved::of(applied, bind.address)
                .is_some_and(|r| self.narrowing.fits_one_device(r, bind.claim(), applied));
        if is_one_client { Ok(()) } else { Err(Refusal::NotWhileIsolated) }
    }

    /// Checks that a free address is reserved or owned by this member, and that neither the others
    /// nor this member before a crash can have used it.
    fn check_unused(&self, applied: &impl LedgerView, address: LeaseKey) -> Result<(), Refusal> {
        if self.narrowing.lets_go(address, &applied.globals().spaces) {
            return Err(Refusal::Disowned);
        }
        if self.barred.iter().any(|range| range.contains(address)) {
            return Err(Refusal::NotWhileIsolated);
        }
        // [AV-Q11] The others may have imported a lease of this address.
        if applied.globals().imports.iter().any(|import| import.contains(address)) {
            return Err(Refusal::NotWhileIsolated);
        }
        match applied.globals().ownership.of(address) {
            Some(Ownership::Owned(owner)) if owner == self.me => Ok(()),
            Some(Ownership::Reserved) => Ok(()),
            Some(Ownership::Owned(_)) => Err(Refusal::NotOwner),
            Some(Ownership::Disowned { .. }) => Err(Refusal::Disowned),
            None => Err(Refusal::NoPool),
        }
    }

    /// Returns the journal record for a release or a decline. The record does not free the address.
    ///
    /// # Errors
    /// [`Refusal::NoSuchBinding`] if the client does not have the address in this view.
    // [AV-I3] From then on the address is ended in this view, so it goes to nobody.
    pub fn end(
        &self,
        applied: &impl LedgerView,
        journal: &Journal,
        address: LeaseKey,
        client: &ClientKey,
        quarantine_seconds: Option<u32>,
        now: PromiseTime,
    ) -> Result<JournalRecord, Refusal> {
        let binding = self.binding_in(applied, journal, address);
        let binding = binding
            .filter(|binding| binding.state == BindingState::Active && binding.client == *client)
            .ok_or(Refusal::NoSuchBinding)?;
        let kind = match quarantine_seconds {
            Some(_) => JournalKind::Decline,
            None => JournalKind::Release,
        };
        let reservation = Reserved::of(applied, address);
        let bind = Bind {
            address,
            client: client.clone(),
            hardware: binding.hardware,
            lease_seconds: 0,
            reservation: reservation.and_then(|r| r.key_of_holder(binding).cloned()),
            giaddr: Ipv4Addr::UNSPECIFIED,
            details: binding.details.clone(),
            classes: binding.classes.clone(),
            names: RequestedNames::Unsaid,
            is_renewal: false,
        };
        let end = now.lease.plus_seconds(quarantine_seconds.unwrap_or(0));
        Ok(JournalRecord {
            until: now.running_of(end),
            since: now.running_of(binding.state_since.log_time()),
            ..self.record_of(applied, journal, &bind, kind, now)
        })
    }

    fn record_of(
        &self,
        applied: &impl LedgerView,
        journal: &Journal,
        bind: &Bind,
        kind: JournalKind,
        now: PromiseTime,
    ) -> JournalRecord {
        // [AV-J1] The record replaces the one before it, so it repeats what this message lacks. A
        // renewal by unicast has no option 82.
        let known = self.binding_in(applied, journal, bind.address);
        let known =
            known.filter(|it| it.state == BindingState::Active && bind.claim().continues(it));
        let record = JournalRecord {
            member: self.me,
            session: self.session,
            sequence: journal.next_sequence(),
            kind,
            address: bind.address,
            client: bind.client.clone(),
            hardware: bind.hardware,
            until: now.running,
            cltt: now.running,
            since: now.running,
            off_millis: now.off_millis,
            base_index: applied.binding(bind.address).map_or(0, |known| known.changed_index),
            reservation: bind.reservation.clone(),
            giaddr: known
                .filter(|_| bind.giaddr.is_unspecified())
                .map_or(bind.giaddr, |it| it.giaddr),
            details: bind.details.clone().or(known.map(|it| &it.details)),
            classes: bind.classes.clone(),
            names: bind.names.clone(),
            later_off_millis: 0,
            first: None,
        };
        JournalRecord { first: journal.first_of(&record, bind.is_renewal), ..record }
    }

    /// Shows a record in the view from now on. Returns the number of the record that it replaces on
    /// the disk.
    pub fn record(
        &mut self,
        applied: &impl LedgerView,
        journal: &mut Journal,
        record: &JournalRecord,
        now: PromiseTime,
    ) -> Option<u64> {
        if applied.is_free(record.address) {
            // The address is no longer offered to new clients, and the search for free addresses
            // skips it.
            self.give_away(KeyRange::one(record.address));
        }
        journal.take(applied, record, now)
    }

    /// Makes further copies of a DHCPv6 Release or Decline end nothing.
    pub(crate) fn record_end(&mut self, journal: &mut Journal, exchange: u64, now: Timestamp) {
        journal.recent_ends.add(exchange, now);
        self.globals.recent_ends.add(exchange, now);
    }

    /// Sets the limit that offers have to follow. To be called when the limit changes, and at least
    /// once a second.
    pub fn limit(&mut self, limit: PromiseLimit, now: BootTime) {
        let mclt_seconds = self.narrowing.mclt_seconds(&self.globals.settings);
        // The client may request an offered lease up to 2 s later.
        let later = now.plus_millis(limits::OFFER_AHEAD_MILLIS);
        self.lease_limit_seconds = limit.lease_seconds_max(later, mclt_seconds).unwrap_or(0);
        self.is_limited = limit != PromiseLimit::Open;
    }

    fn binding_in<'a>(
        &self,
        applied: &'a impl LedgerView,
        journal: &'a Journal,
        address: LeaseKey,
    ) -> Option<&'a Binding> {
        journal.shown(applied, self.me, address).or_else(|| applied.binding(address))
    }

    /// True if the newest record of the address is a release by this client, in the journal.
    // [AV-I3] The client may take it back. Nobody frees the address before this member has settled
    // the merged release, so that is as safe as if the release had been lost.
    fn is_taken_back(
        &self,
        applied: &impl LedgerView,
        journal: &Journal,
        claim: Claim<'_>,
    ) -> bool {
        let shown = journal.shown(applied, self.me, claim.address);
        shown.is_some_and(|it| it.state == BindingState::Released && claim.continues(it))
    }

    /// Returns the binding against which a promise to this client is checked.
    fn binding_for<'a>(
        &self,
        applied: &'a impl LedgerView,
        journal: &'a Journal,
        claim: Claim<'_>,
    ) -> Option<&'a Binding> {
        match self.is_taken_back(applied, journal, claim) {
            true => applied.binding(claim.address),
            false => self.binding_in(applied, journal, claim.address),
        }
    }
}

/// Returns the time off for the record of a promise that ends at `end`, if the client has another
/// promise already. The record has the later end. If that is the end of the earlier promise, the
/// machine may have been off since: this shortens the earlier promise, but not the new one.
fn off_millis(before: &Kept, end: RunningTime, now: PromiseTime) -> u64 {
    let longer = u64::try_from(before.until.millis_since(end)).unwrap_or(0);
    now.off_millis - now.off_millis.saturating_sub(before.off_millis).min(longer)
}

#[cfg(test)]
mod reporting_tests;
#[cfg(test)]
mod tests;
