//! The traits through which the packet path and leasequery over TCP use this member.

use replication_ledger::{
    BindingKey, Command, Globals, LeasequerySecret, LedgerView, MemberId, Octets, PastUnreadable,
    PastView, Present, Timestamp, VpnAddress,
};
use replication_member::{
    GatedOutcome, Knowledge, LateChanges, MemberView, Mode, Observation, PastWithJournal,
    RepeatFacts,
};
use replication_raft::{
    ChangeListener, MemberHandle, ProposeError, StateMachineStore, TokioRuntime,
};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;

/// Called once with one result per command, in the order of the commands. It may run on any thread,
/// so it must not block.
pub type OnOutcomes<E> = Box<dyn FnOnce(Vec<Result<GatedOutcome, E>>) + Send>;

/// The member, for the packet path.
pub trait LeaseBackend: Send + Sync + 'static {
    /// The ledger as this member knows it.
    type View<'a>: LedgerView;
    /// The reason for an unknown outcome. The commands may be committed or not.
    type Error: Display + Send + 'static;

    /// Proposes commands. `standing` is the number of the standing under which they were decided.
    /// `done` is called when the commands are committed, applied here and durable in the log of
    /// this member [AV-Q1]. It gets errors if the outcome is unknown or the standing has changed.
    /// This call does not block.
    fn propose_many(&self, standing: u64, commands: Vec<Command>, done: OnOutcomes<Self::Error>);

    /// Reads the ledger. No entry is applied while `look` runs, so it must not block.
    fn with_view<R>(&self, look: impl for<'a> FnOnce(&Self::View<'a>) -> R) -> R;

    /// Returns the number of the current standing, and the mode in which clients are served.
    fn standing(&self) -> (u64, Mode);

    /// Returns the facts that decide whether the lease of this address may be repeated [AV-Q10]. It
    /// is called inside [`LeaseBackend::with_view`].
    fn repeat_facts(&self, address: VpnAddress) -> RepeatFacts;

    /// Returns the other members that answer clients, as far as this one knows [AV-Q7].
    fn serving(&self) -> Vec<MemberId>;

    /// True while this server of a pair looks for signs of its partner [AV-I7].
    fn is_unconfirmed(&self) -> bool;

    /// True while signs from clients restrict this server's allocations [AV-I7].
    fn heeds_client_signs(&self) -> bool;

    /// Identifies the time since the member's last start or pause.
    fn run(&self) -> u128;

    /// Tells the member what the packet path has seen. It is too slow for every message.
    fn observe(&self, observation: Observation);

    /// Returns the time by which this member counts leases.
    fn now(&self) -> Timestamp;

    /// Decrypts the secrets of requestors. The ledger has them encrypted.
    fn decrypt(&self, secrets: &[LeasequerySecret]) -> Vec<LeasequerySecret>;

    /// Returns the time for relay coverage, which members compare with each other.
    fn shared_time(&self) -> Timestamp {
        self.now()
    }

    /// Returns what this member knows for leasequery replies. It is called inside
    /// [`LeaseBackend::with_view`], with the globals of that view.
    fn knowledge(&self, globals: &Globals) -> Knowledge;

    /// True while messages should wait, because this member serves again in a moment.
    fn holds_messages(&self) -> bool {
        false
    }

    /// Returns the secret from which Reconfigure keys are made. Without one, clients get no key.
    fn reconfigure_secret(&self) -> Option<Octets> {
        None
    }

    /// Returns the peer addresses that are written as IPv6 addresses. It reads the ledger.
    fn peer_addresses6(&self) -> BTreeMap<MemberId, Ipv6Addr> {
        BTreeMap::new()
    }
}

/// The member, for leasequery over TCP.
pub trait LeasequeryBackend: LeaseBackend {
    /// A snapshot of the ledger.
    type Past: PastView;

    /// Takes a snapshot for a query by `key`, or for all IPv4 addresses.
    /// Blocks while the ledger is written to disk.
    ///
    /// # Errors
    /// The store cannot be read.
    fn past(&self, key: Option<&BindingKey>) -> Result<Self::Past, PastUnreadable>;

    /// Returns the changes that reached this member late, for queries by time.
    fn late_changes(&self, now: Present) -> LateChanges;

    /// Calls `listener` after each applied entry, on the thread that applies it. So it must not
    /// block.
    fn on_applied(&self, listener: ChangeListener);
}

impl<S: StateMachineStore> LeaseBackend for MemberHandle<TokioRuntime, S> {
    type View<'a> = MemberView<'a, S::Table>;
    type Error = ProposeError;

    fn propose_many(&self, standing: u64, commands: Vec<Command>, done: OnOutcomes<ProposeError>) {
        self.promise_many(standing, commands, done);
    }

    fn with_view<R>(&self, look: impl for<'a> FnOnce(&MemberView<'a, S::Table>) -> R) -> R {
        MemberHandle::with_view(self, look)
    }

    fn standing(&self) -> (u64, Mode) {
        self.standing_for_clients()
    }

    fn repeat_facts(&self, address: VpnAddress) -> RepeatFacts {
        MemberHandle::repeat_facts(self, address)
    }

    fn serving(&self) -> Vec<MemberId> {
        MemberHandle::serving(self)
    }

    fn is_unconfirmed(&self) -> bool {
        MemberHandle::is_unconfirmed(self)
    }

    fn heeds_client_signs(&self) -> bool {
        MemberHandle::heeds_client_signs(self)
    }

    fn run(&self) -> u128 {
        MemberHandle::run(self)
    }

    fn shared_time(&self) -> Timestamp {
        MemberHandle::shared_time(self)
    }

    fn knowledge(&self, globals: &Globals) -> Knowledge {
        MemberHandle::knowledge(self, globals)
    }

    fn observe(&self, observation: Observation) {
        MemberHandle::observe(self, observation);
    }

    fn holds_messages(&self) -> bool {
        MemberHandle::holds_messages(self)
    }

    fn now(&self) -> Timestamp {
        self.lease_time()
    }

    fn decrypt(&self, secrets: &[LeasequerySecret]) -> Vec<LeasequerySecret> {
        let key = self.cluster_key();
        key.map(|key| key.decrypt_leasequery_secrets(secrets)).unwrap_or_default()
    }

    fn reconfigure_secret(&self) -> Option<Octets> {
        self.cluster_key().ok().map(|key| key.reconfigure_secret())
    }

    fn peer_addresses6(&self) -> BTreeMap<MemberId, Ipv6Addr> {
        let members = self.status().members.into_iter();
        members
            .filter_map(|it| Some((it.id, *it.address.parse::<SocketAddrV6>().ok()?.ip())))
            .collect()
    }
}

impl<S: StateMachineStore> LeasequeryBackend for MemberHandle<TokioRuntime, S> {
    type Past = PastWithJournal<S::Past>;

    fn past(&self, key: Option<&BindingKey>) -> Result<Self::Past, PastUnreadable> {
        MemberHandle::past(self, key)
    }

    fn late_changes(&self, now: Present) -> LateChanges {
        MemberHandle::late_changes(self, now)
    }

    fn on_applied(&self, listener: ChangeListener) {
        MemberHandle::on_applied(self, listener);
    }
}

impl<P: LeaseBackend> LeaseBackend for Arc<P> {
    type View<'a> = P::View<'a>;
    type Error = P::Error;

    fn propose_many(&self, standing: u64, commands: Vec<Command>, done: OnOutcomes<Self::Error>) {
        self.as_ref().propose_many(standing, commands, done);
    }

    fn with_view<R>(&self, look: impl for<'a> FnOnce(&Self::View<'a>) -> R) -> R {
        self.as_ref().with_view(look)
    }

    fn standing(&self) -> (u64, Mode) {
        self.as_ref().standing()
    }

    fn repeat_facts(&self, address: VpnAddress) -> RepeatFacts {
        self.as_ref().repeat_facts(address)
    }

    fn serving(&self) -> Vec<MemberId> {
        self.as_ref().serving()
    }

    fn is_unconfirmed(&self) -> bool {
        self.as_ref().is_unconfirmed()
    }

    fn heeds_client_signs(&self) -> bool {
        self.as_ref().heeds_client_signs()
    }

    fn run(&self) -> u128 {
        self.as_ref().run()
    }

    fn shared_time(&self) -> Timestamp {
        self.as_ref().shared_time()
    }

    fn knowledge(&self, globals: &Globals) -> Knowledge {
        self.as_ref().knowledge(globals)
    }

    fn observe(&self, observation: Observation) {
        self.as_ref().observe(observation);
    }

    fn holds_messages(&self) -> bool {
        self.as_ref().holds_messages()
    }

    fn now(&self) -> Timestamp {
        self.as_ref().now()
    }

    fn decrypt(&self, secrets: &[LeasequerySecret]) -> Vec<LeasequerySecret> {
        self.as_ref().decrypt(secrets)
    }

    fn reconfigure_secret(&self) -> Option<Octets> {
        self.as_ref().reconfigure_secret()
    }

    fn peer_addresses6(&self) -> BTreeMap<MemberId, Ipv6Addr> {
        self.as_ref().peer_addresses6()
    }
}

impl<A: LeasequeryBackend> LeasequeryBackend for Arc<A> {
    type Past = A::Past;

    fn past(&self, key: Option<&BindingKey>) -> Result<Self::Past, PastUnreadable> {
        self.as_ref().past(key)
    }

    fn late_changes(&self, now: Present) -> LateChanges {
        self.as_ref().late_changes(now)
    }

    fn on_applied(&self, listener: ChangeListener) {
        self.as_ref().on_applied(listener);
    }
}
