//! The value that the driver publishes at every turn. Packet threads read it without a lock, and so
//! do the tasks that answer other members.

use crate::clock::Clocks;
use arc_swap::ArcSwap;
use replication_ledger::{Globals, KeyRange, LeaseKey, MemberId, Timestamp};
use replication_member::{BootTime, DiskFacts, Facts, Member, Mode, RaftFacts, Report, Standing};
use std::sync::Arc;

/// The newest [`Published`].
pub(crate) type Publication = ArcSwap<Published>;

/// The state of a member after one turn of its driver.
pub(crate) struct Published {
    pub(crate) standing: Standing,
    pub(crate) member: Member,
    pub(crate) raft: Arc<RaftFacts>,
    pub(crate) disk: DiskFacts,
    pub(crate) turn: u64,
    pub(crate) has_cluster: bool,
}

impl Published {
    /// Returns the facts of that turn, but with the present time.
    pub(crate) fn facts(&self, clocks: &Clocks) -> Facts<'_> {
        self.facts_at(clocks.boot(), clocks.wall())
    }

    pub(crate) fn facts_at(&self, boot: BootTime, wall: Timestamp) -> Facts<'_> {
        Facts {
            boot,
            wall,
            turn: self.turn,
            has_cluster: self.has_cluster,
            raft: &self.raft,
            disk: self.disk,
            offered: &nothing_offered,
        }
    }

    pub(crate) fn mode(&self, clocks: &Clocks) -> Mode {
        self.standing.mode_at(clocks.boot(), clocks.wall())
    }

    /// Returns the report for another member. Its echo may be one turn old. That is safe, because
    /// an older echo only gives an earlier anchor.
    pub(crate) fn report_to(&self, peer: MemberId, clocks: &Clocks, globals: &Globals) -> Report {
        self.member.report_to(peer, &self.facts(clocks), globals)
    }

    /// True for this member, and for a member that reported within the isolation delay of 1 s.
    pub(crate) fn is_in_contact(&self, member: MemberId, me: MemberId, clocks: &Clocks) -> bool {
        member == me || self.member.peers().in_contact(member, clocks.boot()).is_some()
    }
}

fn nothing_offered(_: KeyRange) -> Vec<LeaseKey> {
    Vec::new()
}
