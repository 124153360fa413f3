//! Connections between members.
//!
//! A [`Connection`] delivers frames in both directions, in order, until it breaks. Four [`Lane`]s
//! lead to each peer, so that heartbeats never wait behind entries, and proposals never behind a
//! snapshot. Each side begins with a [`Hello`]. If it does not fit, the peer gets the reason, and
//! the connection is closed.
//!
//! A connection belongs to one lineage and two member ids. A frame that cannot be decoded ends it.
//! `rpc` has the timeouts and opens new connections, and `service` handles the frames.

mod allowance;
mod hello;
pub mod memory;
mod names;
mod strangers;
pub mod tcp;
mod tls;

pub(crate) use allowance::Allowance;
pub use hello::{Hello, Lineage};
pub(crate) use hello::{greet, refuse, welcome};
pub use strangers::Stranger;
#[cfg(test)]
pub(crate) use tls::Tls;
pub use tls::{Expected, ShownCertificate};

use crate::error::{ReplicationError, TransportError};
use bytes::Bytes;
use openraft::base::BoxFuture;
use replication_ledger::{Fingerprint, MemberId, Role, Version};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use tokio::sync::mpsc;

/// One message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The kind of the message; see [`kind`].
    pub kind: u8,
    /// The version in which the body is written.
    pub version: Version,
    /// The number of the request. Its answer has the same number.
    pub sequence: u64,
    /// The content of the message.
    pub body: Bytes,
}

/// The kinds of frames.
pub mod kind {
    /// The first frame of each side.
    pub const HELLO: u8 = 1;
    /// The refusal of a hello, with the reason.
    pub const REFUSAL: u8 = 2;
    /// An answer.
    pub const ANSWER: u8 = 3;
    /// An error text as the answer.
    pub const FAILURE: u8 = 4;
    /// A heartbeat, or entries in a single request.
    pub const APPEND: u8 = 16;
    /// Entries as part of a stream.
    pub const APPEND_STREAM: u8 = 17;
    /// A request for a vote.
    pub const VOTE: u8 = 18;
    /// A test whether a vote would be granted. It changes nothing.
    pub const PRE_VOTE: u8 = 19;
    /// A hand-over of the lead.
    pub const TRANSFER: u8 = 20;
    /// Records that a replaced member hands over.
    pub const RETURN: u8 = 28;
    /// The start of a snapshot.
    pub const SNAPSHOT_BEGIN: u8 = 21;
    /// A chunk of a snapshot.
    pub const SNAPSHOT_CHUNK: u8 = 22;
    /// The end of a snapshot: the receiver installs it.
    pub const SNAPSHOT_END: u8 = 23;
    /// A report, which is answered with a report.
    pub const PING: u8 = 32;
    /// Proposals for the leader.
    pub const FORWARD: u8 = 33;
    /// An operator's request for the leader.
    pub const OPERATE: u8 = 34;
    /// A request to join, with a token.
    pub const JOIN: u8 = 35;
    /// The leader's question whether the receiver can connect to a new member.
    pub const REACH: u8 = 36;
    /// The cluster was restored from a backup, and goes on without the receiver.
    pub const NOTICE: u8 = 37;
    /// A request for a member id that was never used, with a token.
    pub const FREE_ID: u8 = 44;
    /// The question of a member with a repaired log: what the receiver's log has.
    pub const REPAIR: u8 = 45;
    /// The question of a rolled-back member: whether it may rebuild under its id. Since format 9.
    pub const ROLLBACK: u8 = 47;
    /// A question that the receiver answers from its own memory.
    pub const QUESTION: u8 = 38;
    /// A message between members with `[bootstrap]`, of which at least one has no cluster.
    pub const BOOTSTRAP: u8 = 46;
    /// Proposals for the leader, to which it sends no answer.
    pub const FORWARD_ONE_WAY: u8 = 39;
}

/// The use of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Lane {
    /// Entries, several messages at a time.
    Replication,
    /// Short messages that must not wait behind data: heartbeats, votes, reports, operators'
    /// requests.
    Control,
    /// Proposals on the way to the leader.
    Proposals,
    /// Snapshots.
    Bulk,
    /// Requests of members outside the lineage: to join, or to hand over their promises.
    Join,
}

impl Lane {
    /// All lanes between members.
    pub const BETWEEN_MEMBERS: [Lane; 4] =
        [Lane::Replication, Lane::Control, Lane::Proposals, Lane::Bulk];

    fn code(self) -> u8 {
        match self {
            Lane::Replication => 0,
            Lane::Control => 1,
            Lane::Proposals => 2,
            Lane::Bulk => 3,
            Lane::Join => 4,
        }
    }

    fn from_code(code: u8) -> Option<Lane> {
        let all = [Lane::Replication, Lane::Control, Lane::Proposals, Lane::Bulk, Lane::Join];
        all.into_iter().find(|lane| lane.code() == code)
    }
}

/// Delivers frames in both directions. When either side drops it, or when it breaks, `incoming`
/// yields `None`.
pub struct Connection {
    /// Frames to the peer.
    pub outgoing: mpsc::Sender<Frame>,
    /// Frames from the peer.
    pub incoming: mpsc::Receiver<Frame>,
    /// The certificate of the peer. None in a simulation.
    pub certificate: Option<ShownCertificate>,
    /// The source address of an accepted TCP connection.
    pub(crate) caller: Option<std::net::IpAddr>,
    /// A value that only the two ends of this TLS session know (RFC 9266).
    pub(crate) binding: Option<[u8; 32]>,
    /// How much the peer may send.
    pub(crate) allowance: Arc<Allowance>,
    /// The place that the connection has until the peer is known to be a member.
    pub(crate) stranger: Option<Stranger>,
    /// The error that broke the connection, if it is known. It is set before `incoming` ends.
    pub error: ConnectionError,
    /// The bits per second of the last large frame; 0 once it was taken.
    pub(crate) pace: Arc<AtomicU64>,
}

/// The error that broke a connection. Empty while the connection is open.
pub type ConnectionError = Arc<OnceLock<Arc<std::io::Error>>>;

impl Connection {
    /// The peer is a member, so it may send what belongs on this lane.
    pub fn trust(&mut self, lane: Lane) {
        self.allowance.trust(lane);
        if let Some(stranger) = self.stranger.take() {
            stranger.stay();
        }
    }

    /// Returns the bits per second of a large frame, if one has arrived since the last call.
    pub(crate) fn take_pace(&self) -> Option<u64> {
        Some(self.pace.swap(0, Ordering::Relaxed)).filter(|pace| *pace > 0)
    }

    /// Returns the reason why `incoming` has ended.
    pub(crate) fn ended(&self) -> TransportError {
        match self.error.get() {
            Some(source) => TransportError::Broken { source: Arc::clone(source) },
            None => TransportError::Closed,
        }
    }
}

/// Accepts connections until it is dropped.
pub struct Listener {
    /// The address on which it listens, with the port that the system has chosen if none was given.
    pub address: String,
    /// New connections, from which no frame was read yet.
    pub connections: mpsc::Receiver<Connection>,
}

/// Opens and accepts connections between members: over TCP in production, in memory in a
/// simulation.
pub trait Transport: Send + Sync + 'static {
    /// Connects to `address`. The connection fails unless the certificate there belongs to
    /// `expected`.
    fn connect(
        &self,
        address: &str,
        expected: Expected,
    ) -> BoxFuture<'static, Result<Connection, TransportError>>;

    /// Listens on `address`.
    fn listen(&self, address: &str) -> BoxFuture<'static, Result<Listener, TransportError>>;

    /// True if `address` is a name that now leads to another machine than it did for its member.
    fn has_moved(&self, _address: &str) -> bool {
        false
    }

    /// The fingerprint of this member's key, if the ledger shall keep it.
    fn key(&self) -> Option<Fingerprint> {
        None
    }

    /// The fingerprint of the authority that new members shall trust.
    fn authority(&self) -> Option<Fingerprint> {
        None
    }

    /// Founds the certificate authority of a new cluster.
    ///
    /// # Errors
    /// If the new keys cannot be stored.
    fn found_authority(&self) -> Result<(), TransportError> {
        Ok(())
    }

    /// Returns what a new member needs to be trusted by the others. `shown` is its certificate.
    ///
    /// # Errors
    /// If this member is a witness, which cannot issue certificates. With the operator's own
    /// authority: if that has not certified the new member.
    fn issue(
        &self,
        _shown: &ShownCertificate,
        _member: MemberId,
        _role: Role,
    ) -> Result<Bytes, ReplicationError> {
        Ok(Bytes::new())
    }

    /// The keys and certificates of this member, for a backup. `None` if the operator keeps them.
    fn credentials(&self) -> Option<String> {
        None
    }

    /// Makes this member one of the cluster to which these credentials belong.
    ///
    /// # Errors
    /// If they cannot be read, are those of a witness, or the new ones cannot be stored.
    fn continue_as(&self, _credentials: &str) -> Result<(), TransportError> {
        Ok(())
    }

    /// Takes over what another member has issued for this one. It is on the disk when this returns.
    ///
    /// # Errors
    /// If it cannot be used or stored.
    fn adopt(&self, _issued: Bytes) -> Result<(), TransportError> {
        Ok(())
    }
}
