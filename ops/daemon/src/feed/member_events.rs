//! Reports what only a member itself can see: its start, its election, a time without a quorum, and
//! the contact to the others. The first three are stored as cluster events once there is a quorum.

use crate::process::{events, targets};
use crate::running_member::RunningMember;
use replication_ledger::{MemberChange, MemberId};
use replication_raft::ClusterStatus;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const WATCH_INTERVAL: Duration = Duration::from_millis(200);
/// Shorter gaps, such as an election, are not reported.
const GAP_MIN: Duration = Duration::from_secs(3);

/// What has been reported so far.
#[derive(Default)]
struct Reported {
    leader: Option<MemberId>,
    /// The last term in which this member was elected.
    elected_in: Option<u64>,
    /// When this member last had a quorum.
    quorum_at: Option<Instant>,
    unreachable: BTreeSet<MemberId>,
}

impl Reported {
    /// Returns the changes that are due. There are none without a quorum.
    fn changes(&mut self, status: &ClusterStatus, now: Instant) -> Vec<MemberChange> {
        if !status.mode.commits() {
            return Vec::new();
        }
        let returned = match self.quorum_at.replace(now).map(|at| now - at) {
            None => Some(MemberChange::Started),
            Some(gap) if gap < GAP_MIN => None,
            Some(gap) => {
                Some(MemberChange::QuorumRestored(gap.as_secs().try_into().unwrap_or(u32::MAX)))
            }
        };
        let is_elected = status.leader == Some(status.me)
            && self.elected_in.replace(status.term) != Some(status.term);
        returned.into_iter().chain(is_elected.then_some(MemberChange::Elected)).collect()
    }

    fn log(&mut self, status: &ClusterStatus) {
        if std::mem::replace(&mut self.leader, status.leader) != status.leader {
            let leader = status.leader.map_or("none".to_owned(), |id| id.to_string());
            tracing::info!(target: targets::SERVE, event = events::LEADER_CHANGED, leader);
        }
        for peer in &status.members {
            let (member, name) = (peer.id, &peer.name);
            if peer.in_contact && self.unreachable.remove(&member) {
                tracing::info!(target: targets::SERVE, event = events::PEER_BACK, %member, name);
            }
            let is_gone = !peer.in_contact && peer.heard_ago.is_some_and(|ago| ago >= GAP_MIN);
            if is_gone && self.unreachable.insert(member) {
                tracing::warn!(
                    target: targets::SERVE, event = events::PEER_UNREACHABLE, %member, name
                );
            }
        }
    }
}

/// Runs until it is aborted.
pub(crate) async fn run(running: RunningMember) {
    let mut reported = Reported::default();
    loop {
        running.member.tick(WATCH_INTERVAL).await;
        let status = running.status();
        reported.log(&status);
        for change in reported.changes(&status, Instant::now()) {
            // A slow commit must not look like a gap.
            let member = running.member.clone();
            tokio::spawn(async move { member.announce(change).await });
        }
    }
}
