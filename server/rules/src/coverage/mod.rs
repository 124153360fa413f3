//! Relay coverage: which servers receive the clients of each relay agent and direct link.
//!
//! A relay agent should copy the first message of an exchange to every server. Each server notes the
//! last few clients of each path ([`PathLog`]). Members copy these notes from all servers, outside
//! the Raft log, and compare them ([`Coverage`]). The result never affects a reply.

mod comparison;
mod log;
#[cfg(test)]
mod tests;

pub use comparison::{Coverage, PathState, Reach};
pub use log::{Heard, PathChanges, PathCursor, PathLog};

use crate::limits::PATH_EXPIRY_SECONDS;
use replication_ledger::{Globals, PastTime, Timestamp, VpnNumber, stable_hash_64};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// The way by which clients reach the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientPath {
    /// The VPN of the clients.
    pub vpn: VpnNumber,
    /// giaddr or the link-address. Without one, the lowest subnet address of the link.
    pub address: IpAddr,
    /// True for broadcasts on a link of the server.
    pub is_direct: bool,
}

/// A client message that tells something about its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PathMessage {
    pub(crate) path: ClientPath,
    /// An address of the client's subnet. Only that of a search is used.
    pub(crate) subnet: IpAddr,
    /// A hash of the client that is the same at all servers.
    pub(crate) client: u32,
    pub(crate) step: Step,
}

/// The part of an exchange that a message is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// It goes to all servers, and this one has made no offer.
    Search,
    /// The same with an offer of this server.
    Offered,
    /// The client requests the offer of this server.
    Chosen,
    /// The client requests the offer of another server.
    PassedOver,
}

/// Converts the time of a client to wall time. It is that already from version 9.
pub fn wall_time(at: Timestamp, globals: &Globals) -> Timestamp {
    match globals.version >= PastTime::EXACT_SINCE {
        true => at,
        false => globals.wall_clock.time_of(PastTime::at(at)),
    }
}

/// Returns the present time for [`PathLog::expire`] and [`Coverage::expire`].
// [AV-T1] No wall clock deletes anything.
pub fn expiry_time(globals: &Globals) -> Timestamp {
    let now = globals.log_time.at;
    if globals.version < PastTime::EXACT_SINCE {
        return now;
    }
    globals.wall_clock.earliest_within(PATH_EXPIRY_SECONDS, now).plus_seconds(PATH_EXPIRY_SECONDS)
}

pub(crate) fn client_hash(identifier: &[u8]) -> u32 {
    let hash = stable_hash_64(identifier.iter().copied());
    (hash ^ hash >> 32) as u32
}
