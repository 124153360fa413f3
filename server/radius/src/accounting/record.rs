//! Turns leases and their events into Accounting-Requests (RFC 2866).
//!
//! A session is one holding. Servers match its records by User-Name, Acct-Session-Id and the NAS
//! attributes, so these depend only on `[radius]` and on what cannot change within a holding. A move
//! to another line ends the holding. NAS-Port is not sent, because the ID of a link's lowest subnet
//! changes when subnets are added or removed. Class follows the host, and may change.

use crate::history::lease_of;
use crate::identity;
use crate::packet::{Attributes, Request, attribute};
use radius_tokio::Code;
use replication_ledger::{
    Binding, Event, EventId, Globals, HostTable, LeaseEnd, LeaseKey, Location, RadiusSettings,
    Timestamp, stable_hash_64,
};
use server_rules::NetworkIndex;
use server_rules::radius::radius_host_of_lease;
use std::net::{IpAddr, SocketAddr};

/// Acct-Status-Type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Start = 1,
    Stop = 2,
    InterimUpdate = 3,
}

impl Status {
    pub(crate) const ALL: [Status; 3] = [Status::Start, Status::Stop, Status::InterimUpdate];

    /// Returns its name in metrics and logs.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Status::Start => "start",
            Status::Stop => "stop",
            Status::InterimUpdate => "interim",
        }
    }
}

/// Acct-Terminate-Cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    UserRequest = 1,
    SessionTimeout = 5,
    AdminReset = 6,
    PortPreempted = 13,
    UserError = 17,
}

/// An Accounting-Request, apart from the delay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) address: LeaseKey,
    /// A hash of the client and its address.
    pub(super) client: u64,
    /// The address or prefix, for logs.
    pub(super) lease: (IpAddr, u8),
    pub(crate) status: Status,
    /// The time that it reports, by the wall clock.
    pub(super) at: Timestamp,
    pub(super) attributes: Attributes,
}

impl Record {
    /// Returns the request for this time of the wall clock.
    pub(super) fn request(&self, now: Timestamp) -> Request {
        let mut attributes = self.attributes.clone();
        attributes.add(attribute::ACCT_DELAY_TIME, now.seconds_since(self.at).to_be_bytes());
        Request { code: Code::ACCOUNTING_REQUEST, attributes }
    }

    /// Returns the value of a text attribute, for logs.
    pub(super) fn text(&self, kind: u8) -> String {
        String::from_utf8_lossy(self.attributes.all(kind).next().unwrap_or_default()).into_owned()
    }
}

/// The state of the ledger from which records are made.
#[derive(Clone, Copy)]
pub(super) struct Recorder<'a> {
    pub(super) globals: &'a Globals,
    pub(super) hosts: &'a HostTable,
    pub(super) index: &'a NetworkIndex,
}

impl Recorder<'_> {
    /// Returns the Start or Stop for an event, if it has one.
    pub(super) fn of_event(self, id: EventId, event: &Event) -> Option<Record> {
        let (holding, cause) = match event {
            Event::LeaseBegan(holding) => {
                return self.record(
                    Status::Start,
                    &lease_of(holding),
                    holding.begin,
                    holding.begin,
                );
            }
            Event::LeaseEnded(holding, LeaseEnd::Released) => (holding, Cause::UserRequest),
            Event::LeaseEnded(holding, LeaseEnd::Expired) => (holding, Cause::SessionTimeout),
            Event::LeaseEnded(holding, LeaseEnd::Declined) => (holding, Cause::UserError),
            Event::LeaseEnded(holding, LeaseEnd::Reset) => (holding, Cause::AdminReset),
            Event::LeaseEnded(holding, LeaseEnd::Moved) | Event::Conflict(holding) => {
                (holding, Cause::PortPreempted)
            }
            _ => return None,
        };
        // The holding of a revoked lease lasts until the end that the client was promised.
        let end = holding.end.min(self.globals.wall_clock.wall_of(id.at));
        let mut record = self.record(Status::Stop, &lease_of(holding), holding.begin, end)?;
        record.attributes.add(attribute::ACCT_TERMINATE_CAUSE, (cause as u32).to_be_bytes());
        Some(record)
    }

    /// Returns the Start or Interim-Update of a running lease. `now` is by the log's time.
    pub(super) fn of_lease(
        self,
        status: Status,
        lease: &Binding,
        now: Timestamp,
    ) -> Option<Record> {
        let clock = &self.globals.wall_clock;
        let begin = lease.held_since.wall(clock);
        let at = if status == Status::Start { begin } else { clock.wall_of(now) };
        self.record(status, lease, begin, at)
    }

    fn record(
        self,
        status: Status,
        lease: &Binding,
        begin: Timestamp,
        at: Timestamp,
    ) -> Option<Record> {
        let settings = &self.globals.settings;
        let since = self.globals.session_since(lease, begin)?;
        let radius = settings.radius.as_deref()?;
        let client = client_hash(lease);
        let key = radius.user_name_source(lease.ipv6().is_some()).key_of_lease(lease, settings);
        let circuit_id = lease.relay_sub_option(Location::CIRCUIT_ID).unwrap_or_default();

        let mut attributes = Attributes::default();
        attributes.add(attribute::ACCT_STATUS_TYPE, (status as u32).to_be_bytes());
        attributes.add(attribute::ACCT_SESSION_ID, format!("{:012X}{client:016X}", begin.0));
        if let Some(name) = key.and_then(|key| identity::sendable_user_name(&key, radius)) {
            attributes.add(attribute::USER_NAME, name);
        }
        identity::add_place(&mut attributes, &lease.hardware, circuit_id, radius);
        add_nas_ipv6_address(&mut attributes, radius);
        let (kind, address) = framed_address(lease);
        attributes.add(kind, address);
        let host = radius_host_of_lease(lease, self.hosts, settings, self.index);
        let accept = host.and_then(|host| host.radius.as_deref());
        let classes = accept.iter().flat_map(|accept| &accept.class_attributes);
        for class in classes.filter(|class| !names_a_session(class)) {
            attributes.add(attribute::CLASS, &class[..]);
        }

        // If the clock was set back since, newer holdings must not look older than the accounting.
        let start = begin.max(self.globals.wall_clock.deadline(since));
        let at = if status == Status::Start { start } else { at.max(start) };
        let seconds = u32::try_from(at.seconds()).unwrap_or(u32::MAX);
        attributes.add(attribute::EVENT_TIMESTAMP, seconds.to_be_bytes());
        if status != Status::Start {
            attributes.add(attribute::ACCT_SESSION_TIME, at.seconds_since(start).to_be_bytes());
        }
        let leased = lease.ipv6().map_or((lease.address.ip.into(), 32), |lease| {
            (lease.prefix.address.into(), lease.prefix.len)
        });
        Some(Record { address: lease.address, client, lease: leased, status, at, attributes })
    }
}

/// FreeRADIUS fills a missing NAS-IPv6-Address with the source address, and prefers it to
/// NAS-IP-Address when it matches records. Over IPv6, each leader would look like another NAS.
fn add_nas_ipv6_address(attributes: &mut Attributes, radius: &RadiusSettings) {
    if let IpAddr::V4(address) = radius.nas_address
        && radius.accounting_servers.iter().any(SocketAddr::is_ipv6)
    {
        attributes.add(attribute::NAS_IPV6_ADDRESS, address.to_ipv6_mapped().octets());
    }
}

/// True for a Class from the FreeRADIUS policy `insert_acct_class`. That server matches records by
/// it, but each recheck brings another one.
fn names_a_session(class: &[u8]) -> bool {
    let digits = class.strip_prefix(b"ai:").and_then(|rest| rest.get(..32));
    digits.is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
}

/// Returns the attribute with the leased address or prefix (RFC 2865, 6911 and 4818).
fn framed_address(lease: &Binding) -> (u8, Vec<u8>) {
    match lease.ipv6().map(|lease| lease.prefix) {
        None => (attribute::FRAMED_IP_ADDRESS, lease.address.ip.octets().to_vec()),
        Some(prefix) if prefix.len == 128 => {
            (attribute::FRAMED_IPV6_ADDRESS, prefix.address.octets().to_vec())
        }
        Some(prefix) => {
            let value = [&[0, prefix.len][..], &prefix.address.octets()].concat();
            (attribute::DELEGATED_IPV6_PREFIX, value)
        }
    }
}

/// Returns the second part of Acct-Session-Id. Sessions outlast upgrades, so it must never change.
fn client_hash(lease: &Binding) -> u64 {
    let client = match lease.ipv6() {
        Some(lease) => lease.duid(),
        None => lease.client.identifier().unwrap_or_default(),
    };
    let vpn = u64::from(lease.vpn().0).to_be_bytes();
    let (_, address) = framed_address(lease);
    stable_hash_64([&vpn[..], &address, lease.hardware.octets(), client].concat())
}
