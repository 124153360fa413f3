//! The ledger of a cluster with one member, which commits every command immediately.

use crate::limits::BATCH_LEN;
use replication_ledger::{
    AnnouncedImport, Batch, Bind, Binding, BindingState, BucketMap, Command, ImportedLease,
    LeaseKey, LedgerTable, LogTime, MemberId, Outcome, Proposal, Refusal, Role, Salt, Session,
    Settings, Timestamp, Version, apply,
};
use replication_member::{
    BootTime, Content, GatedOutcome, Proposals, Proposer, plan_expiry, plan_frees, plan_grants,
};
use std::collections::HashMap;

pub(crate) const MEMBER: MemberId = MemberId(1);
const SESSION: Session = Session(1);
/// A cluster draws its salt and its DUID at random. A constant makes replays repeatable.
const SEED: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c834;

/// The in-memory table of a replay.
pub struct Database<T> {
    /// An empty table.
    pub table: T,
    /// Drops the events that the table keeps for the disk. They would grow with the packets.
    pub discard_history: fn(&mut T),
    /// The data format of a new cluster.
    pub version: Version,
}

/// What is known about a lease of the old server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OldLease {
    pub(crate) until: Timestamp,
    /// False if it is known only from the lease file, which may be out of date.
    pub(crate) is_captured: bool,
    /// It began before the capture, and no relayed message of its client has been seen.
    pub(crate) lacks_relay_data: bool,
}

pub(crate) struct Ledger<T> {
    pub(crate) table: T,
    discard_history: fn(&mut T),
    pub(crate) now: Timestamp,
    pub(crate) old_leases: HashMap<LeaseKey, OldLease>,
}

#[derive(Clone)]
struct CommandCount(usize);

impl Content for CommandCount {
    fn commands_len(&self) -> usize {
        self.0
    }

    fn bytes_len(&self) -> usize {
        0
    }
}

impl<T: LedgerTable> Ledger<T> {
    pub(crate) fn new(
        Database { table, discard_history, version }: Database<T>,
        mut settings: Settings,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        let mut ledger = Ledger { table, discard_history, now, old_leases: HashMap::new() };
        settings.fit_defaults_to(version);
        let (member, name) = (MEMBER, "replay".to_owned());
        for command in [
            Command::Enroll {
                member,
                name,
                role: Role::Server,
                server_identifier: None,
                key: None,
            },
            Command::ContactRestored { member, session: SESSION },
            Command::RaiseVersion { version },
            Command::initial_duid(SEED),
            Command::SetSalt(Salt(SEED)),
            Command::SetBuckets { buckets: BucketMap::default().shared_by(&[member]) },
            Command::Configure { replaces_revision: 0, settings: Box::new(settings) },
        ] {
            ledger.commit_one(command)?;
        }
        Ok(ledger)
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.table.globals().settings
    }

    /// Applies one entry. Each command is followed by its settlement, as no other member can lag.
    fn commit(&mut self, commands: Vec<Command>) -> Vec<Outcome> {
        for address in commands.iter().filter_map(Command::ended_address) {
            self.old_leases.remove(&address);
        }
        let index = self.table.globals().applied_index + 1;
        let settle = Command::Settle { indexes: vec![(MEMBER, index)] };
        let proposal =
            |commands| Proposal { member: MEMBER, session: SESSION, sequence: index, commands };
        let proposals = vec![proposal(commands), proposal(vec![settle])];
        let batch = Batch { log_time: LogTime::of(self.now), proposals };
        let mut outcomes = apply(&mut self.table, index, batch);
        (self.discard_history)(&mut self.table);
        outcomes.swap_remove(0)
    }

    /// Returns the count of the outcome.
    pub(crate) fn commit_one(&mut self, command: Command) -> Result<u64, Refusal> {
        match self.commit(vec![command]).pop() {
            Some(Outcome::Refused(refusal)) => Err(refusal),
            Some(Outcome::Done { count }) => Ok(count),
            _ => Ok(0),
        }
    }

    /// Commits the commands of a client through the gate that issues the permits for replies.
    pub(crate) fn commit_for_client(&mut self, commands: Vec<Command>) -> Vec<GatedOutcome> {
        let (mut gate, time, count) = (Proposals::default(), BootTime(0), commands.len());
        gate.begin_session(SESSION);
        let Ok(number) = gate.number(Proposer::Member, count, time) else { return Vec::new() };
        if gate.take(Proposer::Member, number, CommandCount(count), (), time).is_err() {
            return Vec::new();
        }
        let outcomes = self.commit(commands);
        let index = self.table.globals().applied_index;
        let gated = gate.applied(index, Some(index), number.1, outcomes, time);
        gated.map_or_else(Vec::new, |((), outcomes)| outcomes)
    }

    /// Advances the clock, and does the leader's periodic work once per second.
    pub(crate) fn advance(&mut self, now: Timestamp) {
        let is_new_second = now.seconds() > self.now.seconds();
        self.now = self.now.max(now);
        if is_new_second {
            self.commit(Vec::new());
            self.repeat(|table| plan_expiry(table, BATCH_LEN));
            self.repeat(|table| plan_frees(table, BATCH_LEN));
        }
    }

    /// Completes the changes of ownership that new reservations have begun.
    pub(crate) fn grant_addresses(&mut self) {
        self.repeat(|table| plan_grants(table, &[]));
    }

    fn repeat(&mut self, plan: impl Fn(&T) -> Vec<Command>) {
        let has_effect = |outcome: &Outcome| matches!(outcome, Outcome::Done { count: 1.. });
        loop {
            let commands = plan(&self.table);
            if commands.is_empty() || !self.commit(commands).iter().any(has_effect) {
                return;
            }
        }
    }

    /// Imports leases as `leasehold lease import` does. Returns how many were accepted.
    pub(crate) fn import(&mut self, leases: Vec<ImportedLease>) -> u64 {
        let announced =
            self.commit_one(Command::AnnounceImport(AnnouncedImport::ranges_of(&leases)));
        announced.and_then(|_| self.commit_one(Command::ImportLeases(leases))).unwrap_or(0)
    }

    /// Gives a lease to the client that has it at the old server, unless the configuration forbids
    /// that. Any other client loses it.
    pub(crate) fn impose(&mut self, bind: Bind) -> bool {
        if self.active(bind.address).is_none_or(|lease| lease.client != bind.client) {
            self.free(bind.address);
        }
        self.import(vec![ImportedLease { bind, seen_seconds_ago: 0, is_declined: false }]) > 0
    }

    /// Ends any lease or quarantine of an address, and makes it available immediately.
    pub(crate) fn free(&mut self, address: LeaseKey) {
        let Some(binding) = self.table.binding(address) else { return };
        if binding.state != BindingState::Free {
            let (client, cltt) = (binding.client.clone(), binding.cltt);
            self.commit(vec![
                Command::Vacate { address, client, cltt },
                Command::Expire { addresses: vec![address] },
            ]);
            self.commit(vec![Command::Free { addresses: vec![address] }]);
        }
    }

    pub(crate) fn active(&self, address: LeaseKey) -> Option<&Binding> {
        self.table.binding(address).filter(|binding| binding.state == BindingState::Active)
    }

    /// True if the capture shows that the old server's lease of this address is still running.
    pub(crate) fn is_running_in_capture(&self, address: LeaseKey) -> bool {
        self.active(address).is_some()
            && self
                .old_leases
                .get(&address)
                .is_some_and(|old| old.is_captured && old.until > self.now)
    }

    /// Records that the old server has granted a lease now.
    pub(crate) fn note_grant(&mut self, address: LeaseKey, seconds: u32, lacks_relay_data: bool) {
        let until = self.now.plus_seconds(seconds);
        self.old_leases.insert(address, OldLease { until, is_captured: true, lacks_relay_data });
    }
}
