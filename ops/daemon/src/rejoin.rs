//! The steps by which a member enters a cluster under a new id.
//!
//! Each call takes the next step that the state of the member calls for, so the caller repeats it
//! until the member has joined, also after an interruption:
//!
//! | the member | the step |
//! |---|---|
//! | is silent, for example because it was replaced | it hands over its promises, and starts again with a new id |
//! | has no cluster, and no id or a used one | it starts again with a new id |
//! | has no cluster | it joins |

use crate::data_directory::new_id;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use replication_ledger::MemberId;
use replication_member::Mode;
use replication_raft::{HandedOver, ReplicationError};
use std::path::PathBuf;
use std::sync::Arc;
use thiserror::Error;
use tokio::sync::Mutex;

/// The settings of this member for these steps.
#[derive(Clone)]
pub(crate) struct Rejoin {
    data_dir: PathBuf,
    /// The id in member.toml.
    written_id: Option<MemberId>,
    /// Locked during a step. True once the member is about to start again.
    is_restarting: Arc<Mutex<bool>>,
}

/// A step that was taken.
pub(crate) enum Step {
    /// The member is in the cluster.
    Joined,
    /// The member starts again with a new id.
    Restarts { id: MemberId, old_data: PathBuf, handed_over: Option<HandedOver> },
}

/// The reason why no step was taken.
#[derive(Debug, Error)]
pub(crate) enum RejoinError {
    /// The member still has its place in a cluster.
    #[error(
        "a member cannot rejoin while it is serving clients, recovering automatically or \
         reporting a disk problem; run `leasehold status` to see this member's state"
    )]
    NotOut,
    /// An earlier call has taken a step.
    #[error("this member is restarting with a new ID; repeat the command in a moment")]
    Restarting,
    /// The other member cannot commit.
    #[error(
        "{peer} has no quorum. If it cannot form a quorum without this member (for example, in a \
         two-member cluster), run `leasehold cluster replace {member}` on that server to get a \
         new token, and then repeat this command with that token"
    )]
    NoQuorum { peer: String, member: MemberId },
    /// The operator's own authority has not certified the new id.
    #[error(
        "this member's ID is now {member}, but `peer.tls.certificate` was issued for a different \
         ID or by a CA other than the cluster's. Install a certificate with the DNS names \
         `member-{member}` and `leasehold-peer`, restart the service, and repeat this command with \
         the same token"
    )]
    Certificate { member: MemberId },
    /// The data directory cannot be written.
    #[error("cannot write to {}; check the disk, and repeat this command", path.display())]
    NotWritten {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// The cluster refused or failed.
    #[error(transparent)]
    Replication(#[from] ReplicationError),
}

impl Rejoin {
    pub(crate) fn new(data_dir: PathBuf, written_id: Option<MemberId>) -> Rejoin {
        Rejoin { data_dir, written_id, is_restarting: Arc::default() }
    }

    /// True if member.toml leaves the choice of an id to the cluster.
    pub(crate) fn lets_cluster_choose(&self) -> bool {
        self.written_id.is_none()
    }

    /// Takes the next step into the cluster of `peer`, which minted `token`. Without `wanted`, that
    /// cluster chooses the id. The caller must not cancel this.
    pub(crate) async fn step(
        &self,
        running: &RunningMember,
        peer: String,
        token: String,
        wanted: Option<MemberId>,
    ) -> Result<Step, RejoinError> {
        let mut is_restarting = self.is_restarting.lock().await;
        if *is_restarting {
            return Err(RejoinError::Restarting);
        }
        let member = &running.member;
        let (present, has_cluster) = (member.member_id(), member.cluster_id().is_some());
        let explain = |error| match error {
            ReplicationError::NoQuorum { .. } if has_cluster => {
                RejoinError::NoQuorum { peer: peer.clone(), member: present }
            }
            ReplicationError::WrongCertificate { member } if !has_cluster => {
                RejoinError::Certificate { member }
            }
            error => RejoinError::Replication(error),
        };
        let mut handed_over = None;
        if has_cluster {
            if !matches!(member.mode(), Mode::Silent(reason) if reason.permits_rejoin()) {
                return Err(RejoinError::NotOut);
            }
            if wanted == Some(present) {
                return Err(ReplicationError::MemberIdUsed { member: present }.into());
            }
            // [AV-R2] The data is set aside only when the cluster has committed every promise.
            handed_over = Some(member.hand_over(&peer, &token).await.map_err(explain)?);
        } else if wanted.map_or_else(|| self.has_id(), |wanted| wanted == present) {
            match running.join(peer.clone(), token.clone()).await {
                Ok(_) => return Ok(Step::Joined),
                Err(ReplicationError::MemberIdUsed { .. }) if wanted.is_none() => {}
                Err(error) => return Err(explain(error)),
            }
        }
        let id = match wanted {
            Some(wanted) => wanted,
            None => member.free_id(&peer, &token).await?,
        };
        let path = self.data_dir.clone();
        let planned = blocking(move || {
            new_id::plan(&path, present, id)
                .map_err(|source| RejoinError::NotWritten { path, source })
        });
        let old_data = planned.await?;
        *is_restarting = true;
        member.request_restart();
        Ok(Step::Restarts { id, old_data, handed_over })
    }

    /// False while the member only has the id 1 for want of another.
    fn has_id(&self) -> bool {
        self.written_id.is_some() || new_id::was_changed(&self.data_dir)
    }
}
