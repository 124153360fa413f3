//! Errors between members, and of operations on the cluster.

use replication_ledger::MemberId;
use std::fmt;
use std::sync::Arc;
use storage::StorageError;
use storage::encoding::TooNew;

/// Bytes that cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("malformed {what}")]
pub struct Malformed {
    /// The message or record that was expected.
    pub what: &'static str,
}

/// The reason why a proposal has no outcome. Its commands may have been committed all the same,
/// except after [`ProposeError::Overloaded`] and [`ProposeError::TooNew`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum ProposeError {
    /// Too many proposals wait already, so this one was not sent.
    #[error("too many changes are waiting to be committed")]
    Overloaded,
    /// There was no outcome in time, or the member has left the phase in which the commands were
    /// decided.
    #[error("timed out waiting for a leader that can reach a quorum")]
    NoQuorum,
    /// This member is stopping.
    #[error("this member is stopping")]
    Stopping,
    /// The member is a witness. It sends no commands about leases.
    #[error(
        "this member is a witness and cannot change leases or settings: run the command on a \
         server"
    )]
    Witness,
    /// A command needs a version that is not in force yet, so it was not sent.
    #[error("{0}, but the cluster has not been upgraded to that data format yet")]
    TooNew(TooNew),
}

/// Why the leader refuses a proposal of another member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ProposalFault {
    /// Its version is not in force here yet.
    #[error("the Raft proposal uses a data format that the cluster has not been upgraded to yet")]
    Version,
    /// It cannot be decoded.
    #[error("the Raft proposal cannot be decoded")]
    Unreadable,
    /// It names another member than the one that sent it.
    #[error("the member ID in the Raft proposal does not match the sender")]
    ForeignSender,
    /// It has a command that only servers may send, and the sender is a witness.
    #[error("a witness is not allowed to propose this type of change")]
    FromWitness,
    /// It has a command that only the leader proposes. The sender may have led a moment ago.
    #[error("only the leader is allowed to propose this type of change")]
    LeadersOwn,
}

impl ProposalFault {
    /// The value of the metric label `reason`.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            ProposalFault::Version => "version",
            ProposalFault::Unreadable => "unreadable",
            ProposalFault::ForeignSender => "foreign_sender",
            ProposalFault::FromWitness => "from_witness",
            ProposalFault::LeadersOwn => "leaders_own",
        }
    }
}

/// The action that an error calls for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorClass {
    /// Try again later.
    Retry,
    /// Try again at this member.
    Redirect(MemberId),
    /// Change the request: it cannot succeed as it is.
    Refuse,
    /// Stop this member.
    Fatal,
}

/// Why an operation on the cluster failed or was refused.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplicationError {
    /// The storage of the log failed.
    #[error("a storage operation failed")]
    Storage(#[from] StorageError),
    /// A database is damaged, and nothing is left from which this member could rebuild it.
    #[error(
        "the {database} database is damaged ({cause}), and this member cannot rebuild it. \
         Nothing was deleted. If other members are running, replace this member with `leasehold \
         cluster replace`. Otherwise move the data directory aside, and run `leasehold cluster \
         restore` with a backup"
    )]
    BeyondRepair {
        /// `log` or `ledger`.
        database: &'static str,
        /// The description of the damage.
        cause: String,
    },
    /// This member cannot run any more.
    #[error("replication has stopped: {reason}")]
    Stopped {
        /// The error that stopped it.
        reason: String,
    },
    /// Only the leader can do this.
    #[error("this member is not the leader{}", leader_hint(*leader))]
    NotLeader {
        /// The leader, if it is known.
        leader: Option<MemberId>,
    },
    /// No majority answered.
    #[error("no quorum: {what} did not finish in time")]
    NoQuorum {
        /// The operation that did not finish.
        what: &'static str,
    },
    /// This member belongs to a cluster already.
    #[error("this member already belongs to cluster {cluster}")]
    AlreadyInitialized {
        /// Its cluster.
        cluster: ClusterId,
    },
    /// This member belongs to no cluster yet.
    #[error("this member does not belong to a cluster yet: run `cluster init` or `cluster join`")]
    NotInitialized,
    /// The data directory is another member's.
    #[error(
        "this data directory belongs to member {stored}, but the configuration specifies member \
         {configured}"
    )]
    ForeignData {
        /// The member to which it belongs.
        stored: MemberId,
        /// The member in the configuration.
        configured: MemberId,
    },
    /// The member id was used before, by this or another machine.
    #[error("member ID {member} has already been used in this cluster; choose an unused ID")]
    MemberIdUsed {
        /// The id.
        member: MemberId,
    },
    /// The token is unknown, was used already, or has expired.
    #[error("the join token is invalid, already used, or expired")]
    BadToken,
    /// The cluster does not admit a new member in its present state.
    #[error("{reason}")]
    JoinRefused {
        /// The obstacle, and the next step.
        reason: String,
    },
    /// There is no such member.
    #[error("there is no member {member} in this cluster")]
    NoSuchMember {
        /// The id.
        member: MemberId,
    },
    /// The member is too far behind to lead or to vote.
    #[error(
        "member {member} is {entries_behind} log entries behind the leader; try again when it has \
         caught up"
    )]
    NotCaughtUp {
        /// The id.
        member: MemberId,
        /// The number of entries that it lacks.
        entries_behind: u64,
    },
    /// The member does not report to the leader, and the operation needs it.
    #[error(
        "member {member} is unreachable: start it or restore its network connection first; if it \
         is permanently lost, remove it"
    )]
    NotInContact {
        /// The id.
        member: MemberId,
    },
    /// A witness cannot be drained.
    #[error("member {member} is a witness and serves no clients, so there is nothing to drain")]
    DrainedWitness {
        /// The id.
        member: MemberId,
    },
    /// The member is drained, so it must not lead.
    #[error(
        "member {member} is drained and cannot be the leader; undrain it first with `leasehold \
         cluster undrain`"
    )]
    Drained {
        /// The id.
        member: MemberId,
    },
    /// The ledger refused the change.
    #[error("refused: {refusal}")]
    Refused {
        /// The reason that the ledger gave.
        refusal: replication_ledger::Refusal,
    },
    /// Another membership change is under way.
    #[error("another membership change is in progress; try again when it has finished")]
    ChangeInProgress,
    /// There is no other voter that could be asserted to be down.
    #[error("this member is the only voting member, so there is no partner to declare down")]
    NobodyElse,
    /// A member that was to be asserted down still answers.
    #[error(
        "member {member} is still reachable, so it cannot be declared down; stop it, drain it, or \
         repair the network between the members"
    )]
    StillAnswers {
        /// The member that answers.
        member: MemberId,
    },
    /// A member of the cluster that was to be restored still answers.
    #[error(
        "member {member} is still reachable, so the backup was not restored. To test the backup, \
         use a machine that cannot reach the cluster. To replace the cluster, stop all of its \
         members first"
    )]
    ClusterStillRuns {
        /// The member that answers.
        member: MemberId,
    },
    /// The partner-down case is not the one that the operator confirmed.
    #[error(
        "the cluster state has changed since the confirmation prompt was displayed; run the \
         command again to review the current state"
    )]
    CaseChanged,
    /// A member that wants to hand over records was not replaced by this cluster.
    #[error(
        "this member's leases cannot be transferred to the cluster. Possible causes: the member \
         belongs to another cluster; `cluster partner-down` or `cluster restore` was run on the \
         member more recently than on the cluster; or another running member has the same ID"
    )]
    NotReplaced,
    /// The member that minted the token names no free id.
    #[error(
        "the member that issued the join token did not assign a member ID, perhaps because it runs \
         release 0.1.0; run `cluster status --output json` on that member, and pass the `next_id` \
         value to `--id`"
    )]
    NoIdChosen,
    /// A membership change that would leave the cluster without a voter.
    #[error("a cluster needs at least one voter")]
    LastVoter,
    /// No voter can take over the leadership.
    #[error(
        "no other voter can become the leader now: each one is unreachable, is drained, is behind \
         on replication, or has a slow disk; see `cluster status`"
    )]
    NoHeir,
    /// The peer did not answer.
    #[error("no response from {address}")]
    Unreachable {
        /// The address or the id of the peer.
        address: String,
        /// The reason.
        #[source]
        source: TransportError,
    },
    /// A new member, or a learner that is to vote, cannot be reached by all.
    #[error(
        "member {from} cannot connect to member {member} at {address} ({reason}): check \
         `peer.advertise` in the member.toml of member {member}, and the firewall between the two \
         members"
    )]
    NotReached {
        /// The member that tried.
        from: MemberId,
        /// The member that does not answer.
        member: MemberId,
        /// The address at which it should answer.
        address: String,
        /// The reason.
        reason: String,
    },
    /// A witness holds no keys of the cluster, and passes on no requests of operators.
    #[error("this member is a witness: run the command on a server")]
    AskServer,
    /// The operator's own authority must certify new members.
    #[error(
        "the new member's certificate was not issued for member {member}, or was not signed by the \
         CA in `peer.tls.ca`"
    )]
    WrongCertificate {
        /// The id of the new member.
        member: MemberId,
    },
    /// The keys and certificates of this member cannot be used.
    #[error("cannot use this member's keys and certificates")]
    Credentials(#[from] TransportError),
    /// A stored value or a request cannot be decoded.
    #[error("cannot decode the stored data")]
    Corrupt(#[from] Malformed),
    /// openraft's settings contradict each other.
    #[error("replication settings are invalid: {reason}")]
    Settings {
        /// The reason that openraft gave.
        reason: String,
    },
}

impl ReplicationError {
    /// The action that this error calls for.
    pub fn class(&self) -> ErrorClass {
        match self {
            ReplicationError::Storage(_)
            | ReplicationError::Stopped { .. }
            | ReplicationError::Corrupt(_)
            | ReplicationError::Settings { .. } => ErrorClass::Fatal,
            ReplicationError::NotLeader { leader: Some(leader) } => ErrorClass::Redirect(*leader),
            ReplicationError::NotLeader { leader: None }
            | ReplicationError::NoQuorum { .. }
            | ReplicationError::ChangeInProgress
            | ReplicationError::NoHeir
            | ReplicationError::NotCaughtUp { .. }
            | ReplicationError::Unreachable { .. } => ErrorClass::Retry,
            _ => ErrorClass::Refuse,
        }
    }
}

fn leader_hint(leader: Option<MemberId>) -> String {
    match leader {
        Some(leader) => format!("; member {leader} is the leader"),
        None => "; the cluster currently has no leader".to_owned(),
    }
}

/// Why a connection between two members, or a request over it, failed.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransportError {
    /// No connection could be made.
    #[error("cannot connect to {address}")]
    Connect {
        /// The address of the peer.
        address: String,
        /// The error of the operating system or of TLS.
        #[source]
        source: Arc<std::io::Error>,
    },
    /// This member cannot listen on the address.
    #[error("cannot listen on {address}")]
    Listen {
        /// The address.
        address: String,
        /// The error of the operating system.
        #[source]
        source: Arc<std::io::Error>,
    },
    /// Certificates or keys are unusable.
    #[error("the TLS settings cannot be used: {reason}")]
    Tls {
        /// The reason.
        reason: String,
    },
    /// The connection broke.
    #[error("the connection was closed")]
    Closed,
    /// The connection broke with an error of the system or of TLS. With TLS 1.3, a client learns
    /// only now that the server has refused its certificate.
    #[error("the connection was lost")]
    Broken {
        /// The error of the operating system or of TLS.
        #[source]
        source: Arc<std::io::Error>,
    },
    /// There was no answer in time.
    #[error("the request timed out")]
    Timeout,
    /// The peer sent bytes that cannot be decoded.
    #[error("the peer sent invalid data")]
    Malformed(#[from] Malformed),
    /// The peer refused this member.
    #[error("the connection was refused: {0}")]
    Refused(#[from] HandshakeRefusal),
    /// This member refused the peer.
    #[error("this member rejected the peer: {0}")]
    Unwelcome(HandshakeRefusal),
    /// The peer answered with an error.
    #[error("the peer returned an error: {reason}")]
    Peer {
        /// The error text of the peer.
        reason: String,
    },
}

impl TransportError {
    /// True if the peer's machine is up but the peer's process is not: the machine refused the
    /// connection.
    pub(crate) fn is_refused(&self) -> bool {
        matches!(self, TransportError::Connect { source, .. }
            if source.kind() == std::io::ErrorKind::ConnectionRefused)
    }

    /// True if the peer closed the connection without giving a reason.
    pub(crate) fn is_cut_off(&self) -> bool {
        use std::io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
        match self {
            TransportError::Connect { source, .. } | TransportError::Broken { source } => {
                matches!(source.kind(), UnexpectedEof | ConnectionReset | BrokenPipe)
            }
            error => matches!(error, TransportError::Closed),
        }
    }

    /// True if a member without a cluster answers at the peer's address.
    pub(crate) fn came_from_empty_member(&self) -> bool {
        use HandshakeRefusal::NotInitialized;
        use TransportError::{Refused, Unwelcome};
        matches!(self, Refused(NotInitialized) | Unwelcome(NotInitialized))
    }

    /// True if the error proves that the peer runs and may still make promises.
    pub(crate) fn came_from_peer(&self) -> bool {
        use TransportError::{Broken, Connect, Malformed, Peer, Refused, Unwelcome};
        match self {
            // [AV-I7] A process without a cluster serves no client.
            error if error.came_from_empty_member() => false,
            // [AV-R1] A replaced peer, or one with an older disk, makes no more promises.
            Unwelcome(HandshakeRefusal::OlderDisk | HandshakeRefusal::Replaced) => false,
            // TLS reports this if one side refuses a certificate. So a process runs there.
            Connect { source, .. } | Broken { source } => {
                source.kind() == std::io::ErrorKind::InvalidData
            }
            error => matches!(error, Malformed(_) | Refused(_) | Unwelcome(_) | Peer { .. }),
        }
    }
}

/// Why a handshake was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum HandshakeRefusal {
    /// The member belongs to another cluster.
    #[error("the member belongs to another cluster")]
    WrongCluster,
    /// The member belongs to another lineage of the same cluster: there was a partner-down.
    #[error(
        "the member has belonged to a separate copy of this cluster since `cluster partner-down` \
         or `cluster restore` was run"
    )]
    WrongLineage,
    /// A member with another id answers at this address.
    #[error("a different member is listening at this address")]
    WrongMember,
    /// The two members have no protocol version in common.
    #[error("the two members have no protocol version in common")]
    WrongVersion,
    /// The member was removed from the cluster.
    #[error("the member was removed, or never joined this cluster")]
    NotMember,
    /// The certificate belongs to another member.
    #[error("the certificate does not match the member ID")]
    WrongCertificate,
    /// One of the two belongs to no cluster yet.
    #[error("the member does not belong to a cluster yet")]
    NotInitialized,
    /// The ledger does not know the member. If it has just joined, it tries again.
    #[error("the member is not in the cluster's member list")]
    NotEnrolled,
    /// The cluster continued without the member in a newer epoch.
    #[error(
        "the member was excluded from the cluster when `cluster partner-down` or `cluster restore` \
         was run"
    )]
    Replaced,
    /// The member's disk lacks something that it once had: an old copy was put back.
    #[error(
        "the member's disk was rolled back to an earlier state: data that the member had already \
         acknowledged is missing"
    )]
    OlderDisk,
}

impl HandshakeRefusal {
    /// Every refusal. Its position in this list is its code in messages.
    const ALL: [HandshakeRefusal; 10] = [
        HandshakeRefusal::WrongCluster,
        HandshakeRefusal::WrongLineage,
        HandshakeRefusal::WrongMember,
        HandshakeRefusal::WrongVersion,
        HandshakeRefusal::NotMember,
        HandshakeRefusal::WrongCertificate,
        HandshakeRefusal::NotInitialized,
        HandshakeRefusal::NotEnrolled,
        HandshakeRefusal::Replaced,
        HandshakeRefusal::OlderDisk,
    ];

    pub(crate) fn code(self) -> u8 {
        let position = HandshakeRefusal::ALL.iter().position(|refusal| *refusal == self);
        // The list above names every variant, and there are fewer than 256.
        position.and_then(|position| u8::try_from(position).ok()).unwrap_or(u8::MAX)
    }

    pub(crate) fn from_code(code: u8) -> Option<HandshakeRefusal> {
        HandshakeRefusal::ALL.get(usize::from(code)).copied()
    }

    /// The value of the metric label `reason`.
    pub fn as_str(self) -> &'static str {
        match self {
            HandshakeRefusal::WrongCluster => "wrong_cluster",
            HandshakeRefusal::WrongLineage => "wrong_lineage",
            HandshakeRefusal::WrongMember => "wrong_member",
            HandshakeRefusal::WrongVersion => "wrong_version",
            HandshakeRefusal::NotMember => "not_member",
            HandshakeRefusal::WrongCertificate => "wrong_certificate",
            HandshakeRefusal::NotInitialized => "not_initialized",
            HandshakeRefusal::NotEnrolled => "not_enrolled",
            HandshakeRefusal::Replaced => "replaced",
            HandshakeRefusal::OlderDisk => "older_disk",
        }
    }
}

/// The random id of a cluster, drawn at `cluster init`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterId(pub u128);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_refusal_has_a_code_of_its_own() {
        for refusal in HandshakeRefusal::ALL {
            assert_eq!(HandshakeRefusal::from_code(refusal.code()), Some(refusal));
        }
        assert_eq!(HandshakeRefusal::from_code(200), None);
    }
}
