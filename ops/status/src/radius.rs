//! The evidence about RADIUS: what each member has observed, and what the ledger says.

use replication_ledger::LedgerView;
use serde::{Deserialize, Serialize};
use server_rules::radius::Subscriber;
use std::net::SocketAddr;

/// Incomplete hosts are counted up to this number.
pub(crate) const INCOMPLETE_HOSTS_MAX: usize = 200;
/// The number of hosts that are read to find them.
const SCAN_LEN_MAX: usize = 10 * INCOMPLETE_HOSTS_MAX;

/// What one server of the cluster knows about authorization.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessFindings {
    /// The access servers.
    pub servers: Vec<RadiusServer>,
    /// It cannot decrypt the secret.
    pub is_secret_unreadable: bool,
    /// The servers whose rejections block nobody now.
    pub unusual_rejects: Vec<UnusualRejects>,
    /// Its queue was recently full.
    pub was_queue_full: bool,
}

/// What one member knows about accounting.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountingFindings {
    /// It leads and sends the records. Otherwise it knows neither the servers nor the backlog.
    pub is_sending: bool,
    /// The accounting servers.
    pub servers: Vec<RadiusServer>,
    /// It leads, but cannot decrypt the secret.
    pub is_secret_unreadable: bool,
    /// The age of the oldest unacknowledged record, in seconds.
    pub backlog_seconds: u64,
    /// The number of seconds since the cluster last lost records.
    pub loss_age: Option<u64>,
}

/// A RADIUS server, as one member sees it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RadiusServer {
    /// Its address.
    pub address: SocketAddr,
    /// Its state.
    pub state: ServerState,
}

/// The state of a RADIUS server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServerState {
    /// It has not replied recently, but is not known to be down.
    Unknown,
    /// It has recently sent a valid reply.
    Up,
    /// It does not reply, for this reason.
    Down(String),
    /// Its replies are signed with another secret.
    WrongSecret,
    /// Its replies lack Message-Authenticator.
    Unsigned,
}

/// A server that rejects an unusual share of the known subscribers.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct UnusualRejects {
    /// Its address.
    pub server: SocketAddr,
    /// The number of rejections in the last sample.
    pub rejected: usize,
    /// The number of answers in that sample.
    pub answered: usize,
}

impl ServerState {
    /// Returns whether the server sends valid replies, if that is known.
    pub fn is_up(&self) -> Option<bool> {
        (*self != ServerState::Unknown).then_some(*self == ServerState::Up)
    }

    pub(crate) fn has_bad_signature(&self) -> bool {
        matches!(self, ServerState::WrongSecret | ServerState::Unsigned)
    }
}

impl AccessFindings {
    /// Returns whether any access server sends valid replies to this member, if that is known.
    pub(crate) fn reaches_radius(&self) -> Option<bool> {
        let states = || self.servers.iter().map(|server| server.state.is_up());
        if states().any(|is_up| is_up == Some(true)) {
            return Some(true);
        }
        let are_all_down = !self.servers.is_empty() && states().all(|is_up| is_up == Some(false));
        (are_all_down || self.is_secret_unreadable).then_some(false)
    }
}

/// What the assessment needs from the replicated state.
#[derive(Debug, Default)]
pub(crate) struct RadiusFacts {
    /// RADIUS authorizes the clients of some subnet.
    pub(crate) has_access: bool,
    pub(crate) has_accounting: bool,
    /// `unreachable = "all"`.
    pub(crate) admits_all: bool,
    /// The number of served hosts that lack a part of their Access-Accept.
    pub(crate) incomplete_hosts: usize,
    /// The name of one of them, and the part that it lacks.
    pub(crate) incomplete_example: Option<(String, String)>,
}

impl RadiusFacts {
    pub(crate) fn of(view: &impl LedgerView) -> RadiusFacts {
        let settings = &view.globals().settings;
        let Some(radius) = &settings.radius else { return RadiusFacts::default() };
        let is_used = settings.subnets.iter().any(|subnet| subnet.clients.uses_radius)
            || settings.ipv6.subnets.iter().any(|subnet| subnet.clients.uses_radius);
        let names = view.hosts().incomplete_radius_hosts().iter().take(SCAN_LEN_MAX);
        let served = names
            .filter_map(|name| view.hosts().get(name))
            .filter(|host| !host.is_blocked && Subscriber::of_host(host, settings).is_some());
        let incomplete = Vec::from_iter(served.take(INCOMPLETE_HOSTS_MAX));
        RadiusFacts {
            has_access: is_used && !radius.servers.is_empty(),
            has_accounting: !radius.accounting_servers.is_empty(),
            admits_all: radius.admits_all_if_unreachable,
            incomplete_hosts: incomplete.len(),
            incomplete_example: incomplete.first().and_then(|host| {
                Some((host.name.to_string(), host.radius.as_ref()?.ignored.first()?.to_string()))
            }),
        }
    }
}
