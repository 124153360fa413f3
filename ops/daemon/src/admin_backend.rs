//! The interface between the admin API and the running member. Tests of the API implement it
//! without a cluster.

use replication_ledger::{
    Command, ConfigChange, ConfigRevision, EventId, Holding, HostRevision, LedgerView, MemberId,
    Outcome, Timestamp, VpnAddress,
};
use replication_member::{Mode, PartnerDownCase};
use replication_raft::{
    ClusterKey, ClusterStatus, HandedOver, MemberStatus, ProposeError, ReplicationError,
};
use std::future::Future;
use storage::{EventPage, HistoryKey};

const MILLIS_PER_SECOND: f64 = 1e3;

/// A running member of a cluster, or of none yet.
pub trait AdminBackend: Clone + Send + Sync + 'static {
    /// The type of the ledger that `read` gives access to.
    type View<'a>: LedgerView;

    /// Reads the ledger of this member, including its own promises without a quorum. No log entry
    /// is applied while `read` runs, so it must be short.
    fn read<R>(&self, read: impl for<'a> FnOnce(&Self::View<'a>) -> R) -> R;

    /// Returns the addresses of all bindings with this sub-option of option 82, ascending. This may
    /// take long, so tasks that serve callers must not run it themselves.
    ///
    /// # Errors
    /// If the disk fails.
    fn addresses_by(
        &self,
        sub_option: RelaySubOption,
        value: &[u8],
    ) -> Result<Vec<VpnAddress>, ReplicationError>;

    /// Returns ended holdings with this key that ended at or after `from`, and the time since which
    /// none is missing. This may take long, like [`AdminBackend::addresses_by`].
    ///
    /// # Errors
    /// If the disk fails.
    fn holdings(
        &self,
        key: &HistoryKey,
        from: Timestamp,
        limit: usize,
    ) -> Result<(Vec<Holding>, Timestamp), ReplicationError>;

    /// Returns the events after this one, at most `limit`. Most events about single leases are left
    /// out if `leases` is false. Like `addresses_by`, this may take long.
    ///
    /// # Errors
    /// If the disk fails.
    fn events_after(
        &self,
        id: EventId,
        limit: usize,
        leases: bool,
    ) -> Result<EventPage, ReplicationError>;

    /// Returns the numbers and origins of the revisions of the configuration before `number`, the
    /// newest first, at most `limit`. Like `addresses_by`, this may take long.
    ///
    /// # Errors
    /// If the disk fails.
    fn config_changes(
        &self,
        number: u64,
        limit: usize,
    ) -> Result<Vec<(u64, ConfigChange)>, ReplicationError>;

    /// Returns a revision of the configuration, if it is still kept. Like `addresses_by`, this may
    /// take long.
    ///
    /// # Errors
    /// If the disk fails.
    fn config_revision(&self, number: u64) -> Result<Option<ConfigRevision>, ReplicationError>;

    /// Returns the changes of the host with this name up to the log index `through`, the newest
    /// first, at most `limit`. Like `addresses_by`, this may take long.
    ///
    /// # Errors
    /// If the disk fails.
    fn host_revisions(
        &self,
        name: &str,
        through: u64,
        limit: usize,
    ) -> Result<Vec<HostRevision>, ReplicationError>;

    /// Returns the first change of the host with this name after a log index. Like `addresses_by`,
    /// this may take long.
    ///
    /// # Errors
    /// If the disk fails.
    fn host_revision_after(
        &self,
        name: &str,
        index: u64,
    ) -> Result<Option<HostRevision>, ReplicationError>;

    /// Returns the mode of this member.
    fn mode(&self) -> Mode;

    /// Returns the state of the cluster as this member sees it.
    fn status(&self) -> ClusterStatus;

    /// Returns the key that encrypts the secrets of the configuration.
    ///
    /// # Errors
    /// If this member belongs to no cluster yet, or is a witness.
    fn cluster_key(&self) -> Result<ClusterKey, ReplicationError>;

    /// Commits commands and waits until they are applied here. The outcomes are in the order of the
    /// commands.
    fn propose(
        &self,
        commands: Vec<Command>,
    ) -> impl Future<Output = Result<Vec<Outcome>, ProposeError>> + Send;

    /// Makes a cluster that has only this member.
    fn init(&self) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Returns a new token with which one member may join once.
    fn token(&self) -> impl Future<Output = Result<String, ReplicationError>> + Send;

    /// Joins the cluster of the member whose peer address is `peer`. If this member was replaced by
    /// a newer epoch of that cluster, it hands over its promises instead, and returns how many.
    fn join(
        &self,
        peer: String,
        token: String,
    ) -> impl Future<Output = Result<Option<HandedOver>, ReplicationError>> + Send;

    /// Returns the consequences of asserting now that the other members are down.
    ///
    /// # Errors
    /// If another member answers, or there is no other member.
    fn partner_down_case(&self) -> Result<PartnerDownCase, ReplicationError>;

    /// Asserts that the other members are down. The arguments are the case that the operator
    /// confirmed. The process then starts again.
    fn assert_partner_down(
        &self,
        epoch: u64,
        lossy: bool,
        entries_behind: u64,
        renew_known: bool,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Makes another member the leader. With `None` the cluster chooses one.
    fn transfer(
        &self,
        to: Option<MemberId>,
    ) -> impl Future<Output = Result<MemberId, ReplicationError>> + Send;

    /// Starts to drain a server. [`AdminBackend::status`] shows the progress.
    fn drain(&self, member: MemberId) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Brings a drained server back.
    fn undrain(
        &self,
        member: MemberId,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Connects to another member at this address until the cluster has a leader, which records the
    /// new addresses.
    fn redirect(
        &self,
        member: MemberId,
        address: String,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Sends every server the same question, including this one. Returns the answer of each, or the
    /// reason why there is none. [`crate::http::handlers::why::answer`] makes the answers.
    fn ask_servers(
        &self,
        question: Vec<u8>,
    ) -> impl Future<Output = Vec<(MemberId, Result<Vec<u8>, String>)>> + Send;

    /// Requests the replies of the last day from every server, including this one.
    /// [`crate::http::handlers::console::data::answer`] makes the answers.
    fn replies_of_servers(
        &self,
    ) -> impl Future<Output = Vec<(MemberId, Result<Vec<u8>, String>)>> + Send;

    /// Requests the URL of the admin port from every server, including this one.
    fn consoles_of_servers(
        &self,
    ) -> impl Future<Output = Vec<(MemberId, Result<Vec<u8>, String>)>> + Send;

    /// Returns a backup of the applied ledger, with the keys of the cluster if `has_keys`, and with
    /// the ended leases if `has_history`. The file is positioned at its start. This may take long,
    /// so tasks that serve callers must not run it themselves.
    ///
    /// # Errors
    /// This member belongs to no cluster, or the disk fails. A witness has no keys.
    fn backup(&self, has_keys: bool, has_history: bool) -> Result<std::fs::File, ReplicationError>;

    /// Removes a member from the cluster for ever.
    fn remove(&self, member: MemberId)
    -> impl Future<Output = Result<(), ReplicationError>> + Send;
}

/// The sub-options of option 82 that bindings can be found by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RelaySubOption {
    /// RFC 3046 §3.1.
    CircuitId,
    /// RFC 3046 §3.2.
    RemoteId,
    /// RFC 3993.
    SubscriberId,
    /// RFC 6925.
    RelayId,
}

impl RelaySubOption {
    /// Returns its code.
    pub fn code(self) -> u8 {
        match self {
            RelaySubOption::CircuitId => 1,
            RelaySubOption::RemoteId => 2,
            RelaySubOption::SubscriberId => 6,
            RelaySubOption::RelayId => 12,
        }
    }
}

/// Measurements of one member. A value is `None` if the member that answers does not know it.
pub(crate) struct Measurements {
    /// Number of entries in the leader's log that the member lacks. Only the leader knows it.
    pub(crate) lag_entries: Option<u64>,
    /// The member's wall clock minus that of the member that answers.
    pub(crate) clock_skew_seconds: Option<f64>,
    /// The time of a message to the member and back.
    pub(crate) round_trip_seconds: Option<f64>,
}

impl Measurements {
    /// Returns the measurements of `member`, which is one of `status.members`.
    pub(crate) fn from_status(status: &ClusterStatus, member: &MemberStatus) -> Measurements {
        let is_me = member.id == status.me;
        let has_reported = !is_me && member.heard_ago.is_some();
        let leads = status.leader == Some(status.me);
        let skew_seconds = member.clock_skew_millis as f64 / MILLIS_PER_SECOND;
        Measurements {
            lag_entries: (leads && (is_me || has_reported)).then_some(member.lag_entries),
            clock_skew_seconds: has_reported.then_some(skew_seconds),
            round_trip_seconds: has_reported.then_some(member.round_trip.as_secs_f64()),
        }
    }
}

/// Returns the index up to which the member that answers has settled.
pub(crate) fn own_settled_index(status: &ClusterStatus) -> u64 {
    let me = status.members.iter().find(|member| member.id == status.me);
    me.map_or(0, |me| me.settled_index)
}
