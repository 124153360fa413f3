//! The events that a tracker handles, and the actions that it produces.

use super::{Family, Sender};
use crate::settings::{InterfaceIndex, ServerSet};

/// Something that happened.
pub(crate) enum Event<'a, F: Family> {
    /// A DHCP message arrived from the clients' side.
    ClientMessage(F::Request<'a>),
    /// A DHCP message arrived from the servers' side.
    ServerMessage { source: F::Address, octets: &'a [u8] },
    /// The kernel refused a packet with this source address.
    RefusedSource { sender: Sender, address: F::Address },
    /// The addresses of these interfaces have changed.
    LinksChanged(Vec<(InterfaceIndex, F::Link)>),
    /// A server sent records by bulk or active leasequery.
    Records(Vec<F::Record>),
    /// One server answered an [`Action::Ask`]. That is enough to permit a client.
    Answer { key: F::Key, records: Vec<F::Record> },
    /// Every server has answered an [`Action::Ask`] or timed out.
    QueryEnded { key: F::Key, answer: JointAnswer<F::Record> },
    /// A server replied to a leasequery, but the reply has nothing for the table.
    ServerAnswered,
    /// A server has sent all records of this concentrator.
    AllRecordsReceived,
    /// A server has ended its bulk reply early, because it may lack leases.
    IncompleteRecordsReceived,
    /// Some of the servers that sent all their records did not name these leases.
    NamedBySome(Vec<F::Key>),
    /// No server completes bulk leasequeries, so leases are queried one by one.
    NoBulkLeasequery,
    /// True if a server reports every change by active leasequery, so that changes need no queries.
    Followed(bool),
    /// The time of [`super::Tracker::next_wake`] has come.
    Timer,
}

/// The combined answer of all servers to one query. By default, no server has answered.
#[derive(Debug)]
pub(crate) struct JointAnswer<R> {
    /// The records of every [`Event::Answer`] to this query.
    pub(crate) records: Vec<R>,
    /// The servers that answered and manage the address.
    pub(crate) managed_by: ServerSet,
    /// True if every server has answered.
    pub(crate) is_complete: bool,
}

impl<R> Default for JointAnswer<R> {
    fn default() -> Self {
        JointAnswer { records: Vec::new(), managed_by: ServerSet::default(), is_complete: false }
    }
}

/// An action for the program.
#[derive(Debug)]
pub(crate) enum Action<F: Family> {
    SendToServers(Vec<u8>),
    /// Send a reply once the kernel has the result of [`Family::take_changes`].
    SendToClient(F::Reply),
    /// Give the kernel the whole table again, because it refuses a permitted subscriber.
    LoadGuard,
    /// Permit all packets on all interfaces, or filter them again.
    SetOpen(bool),
    /// Query all servers about an address, or about the first address of a prefix.
    Ask(F::Key),
    /// End the open queries and the pauses between attempts, because a server is back.
    RestartQueries,
    /// Write a message for the operator to the log.
    Report(Report<F>),
}

/// A message for the operator.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Report<F: Family> {
    /// Servers report two clients for one lease. Each is named by its MAC address or DUID.
    Conflict { key: F::Key, passes: Vec<u8>, refused: Vec<u8> },
    /// The first server has sent all its records.
    Recovered { leases_len: usize },
    /// A message that only this family has.
    Family(F::Report),
}
