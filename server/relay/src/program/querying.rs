//! What the leasequery drivers need from an address family.

use crate::settings::ConcentratorSettings;
use crate::tracking::{Family, Tracker};
use crate::vpns::Vpns;
use server_requestor::{Protocol, QueryVpn};

pub(crate) type Server<F> = <<F as Querying>::Format as Protocol>::Server;
pub(crate) type Query<F> = <<F as Querying>::Format as Protocol>::Query;
pub(crate) type Answer<F> = <<F as Querying>::Format as Protocol>::Answer;
pub(crate) type WireRecord<F> = <<F as Querying>::Format as Protocol>::Record;

/// The purpose of queries over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// All changes. It has one query.
    Changes,
    /// The leases behind this device. Only the first query must succeed.
    Own,
    /// The leases of a device that this one may have replaced.
    Predecessor,
}

/// The circumstances in which records arrived.
#[derive(Clone, Copy)]
pub(crate) struct Origin<K> {
    /// The position of the server in relay.toml, among those of its family.
    pub(crate) server: usize,
    /// The subject of the query, if it was about one address.
    pub(crate) asked: Option<K>,
    /// True if the leases may have been relayed by a device that this one has replaced.
    pub(crate) may_be_inherited: bool,
}

/// The leasequery messages of one address family.
pub(crate) trait Querying: Family {
    type Format: Protocol + PartialEq;

    /// True if a bulk leasequery may find other leases after this change of an interface.
    fn affects_queries(old: &Self::Link, new: &Self::Link) -> bool;

    fn servers(settings: &ConcentratorSettings) -> &[Server<Self>];
    fn udp_format(tracker: &Tracker<Self>) -> Self::Format;
    /// Names the sender that a server must permit.
    fn requestor(format: &Self::Format) -> String;
    fn single_query(tracker: &Tracker<Self>, key: Self::Key) -> Query<Self>;
    /// Returns the leases in an answer. `None` if it does not say whether there are any.
    fn records_in(answer: &Answer<Self>) -> Option<&[WireRecord<Self>]>;
    /// True if the server permits the query, but cannot tell whether there is a lease.
    fn is_inconclusive(answer: &Answer<Self>) -> bool;
    /// True if the server that gave this answer manages the address.
    fn is_authoritative(answer: &Answer<Self>) -> bool;

    /// Returns the TCP address of a server, and the format of the queries to it.
    fn over_tcp(tracker: &Tracker<Self>, server: Server<Self>) -> (Server<Self>, Self::Format);
    /// Returns one query for each connection. `is_new` is true if the relay-id is new.
    fn tcp_queries(tracker: &Tracker<Self>, scope: Scope, is_new: bool) -> Vec<Query<Self>>;

    /// Converts records for the tracker. Those of unknown VPNs are left out.
    fn convert(
        tracker: &Tracker<Self>,
        origin: Origin<Self::Key>,
        records: &[WireRecord<Self>],
    ) -> Vec<Self::Record>;
    /// Returns the key of a record, unless its client is known to be behind another relay agent.
    fn local_key(record: &Self::Record) -> Option<Self::Key>;
}

pub(crate) fn query_vpn(name: Option<&str>) -> QueryVpn {
    name.map_or(QueryVpn::Global, |name| QueryVpn::Name(name.as_bytes().to_vec()))
}

pub(crate) fn all_vpns(vpns: &Vpns) -> QueryVpn {
    if vpns.all().count() > 1 { QueryVpn::All } else { QueryVpn::Global }
}
