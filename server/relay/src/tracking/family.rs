//! What the tracker needs from an address family.

use super::{JointAnswer, Sender, Tracker};
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::settings::{InterfaceIndex, ServerSet};
use std::fmt::{Debug, Display};
use std::hash::Hash;

/// The messages and the table of DHCPv4 or DHCPv6. A value holds the state that only this family
/// needs.
pub(crate) trait Family: Default + 'static {
    type Address: Copy;
    /// An address or a prefix in its VPN. It is displayed without the VPN.
    type Key: Copy + Ord + Hash + Debug + Display;
    type Table: Table<Self::Key>;
    type Agent;
    /// The addresses of an interface.
    type Link;
    /// A datagram from the clients' side.
    type Request<'a>;
    /// A datagram for the clients' side.
    type Reply: Debug;
    /// A server's record of one lease.
    type Record;
    /// A change to the kernel's tables.
    type Change;
    /// A message for the operator that only this family has.
    type Report: Debug + Eq;

    /// Relays a datagram to the servers.
    fn client_message(
        tracker: &mut Tracker<Self>,
        now: BootTime,
        request: &Self::Request<'_>,
    ) -> Result<(), RelayDropReason>;

    /// Relays a datagram to a client, and records the leases in it.
    fn server_message(
        tracker: &mut Tracker<Self>,
        now: BootTime,
        source: Self::Address,
        octets: &[u8],
    ) -> Result<(), RelayDropReason>;

    /// Determines why the source guard refused a packet.
    fn refused_source(
        tracker: &mut Tracker<Self>,
        now: BootTime,
        sender: Sender,
        source: Self::Address,
    );

    /// Sets the addresses of these interfaces, and rebuilds [`Tracker::networks`].
    fn set_links(tracker: &mut Tracker<Self>, links: Vec<(InterfaceIndex, Self::Link)>);

    /// Merges a record into the table. `asked` is the subject of the single query that it answers.
    fn merge(
        tracker: &mut Tracker<Self>,
        now: BootTime,
        record: Self::Record,
        asked: Option<Self::Key>,
    );

    /// True if the servers that answered say that the table's client does not have this lease.
    fn denies(
        tracker: &Tracker<Self>,
        now: BootTime,
        key: Self::Key,
        answer: &JointAnswer<Self::Record>,
    ) -> bool;

    /// Handles the leases for which [`Table::next_wake`] has passed.
    fn leases_due(tracker: &mut Tracker<Self>, now: BootTime);

    /// Returns an address that no client has, to test whether the servers answer leasequeries.
    fn probe_key(tracker: &Tracker<Self>) -> Option<Self::Key>;

    /// Returns the changes for the kernel since the last call.
    fn take_changes(tracker: &mut Tracker<Self>) -> Vec<Self::Change>;

    /// Returns the changes that fill an empty kernel.
    fn all_entries(tracker: &Tracker<Self>) -> Vec<Self::Change>;
}

/// A family's leases. No two of one VPN overlap.
pub(crate) trait Table<K>: Default {
    fn len(&self) -> usize;
    /// Returns the lease with this key, or the one whose prefix contains it.
    fn covering(&self, key: K) -> Option<LeaseStatus>;
    /// Returns the leases after this key in ascending order, or all of them.
    fn after(&self, key: Option<K>) -> impl Iterator<Item = (K, LeaseStatus)>;
    fn remove(&mut self, key: K);
    /// Removes a server from [`LeaseStatus::known_to`].
    fn remove_known_to(&mut self, key: K, server: ServerSet);
    /// Returns the time at which the next lease expires or must be checked.
    fn next_wake(&self) -> Option<BootTime>;
}

/// The part of a lease that the shared policy reads.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaseStatus {
    pub(crate) state: SubscriberState,
    pub(crate) ends: BootTime,
    pub(crate) last_transaction: Option<BootTime>,
    /// The servers that have reported the lease, and no outdated record since.
    pub(crate) known_to: ServerSet,
}

/// How certain a lease is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SubscriberState {
    /// A server has reported it, and it has not ended.
    Leased,
    /// The lease is from an earlier run, or has ended without a message. The servers are queried.
    /// The subscriber stays permitted until they answer, but at most until this time.
    Doubtful(BootTime),
    /// The lease is in relay.toml.
    Static,
}

impl SubscriberState {
    pub(crate) fn is_doubtful(self) -> bool {
        matches!(self, SubscriberState::Doubtful(_))
    }

    /// Returns its name in lists and metrics.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            SubscriberState::Leased => "leased",
            SubscriberState::Doubtful(_) => "doubtful",
            SubscriberState::Static => "static",
        }
    }
}
