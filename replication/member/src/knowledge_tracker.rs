//! Follows a member from turn to turn, and keeps what its [`Knowledge`](crate::Knowledge) and its
//! [`LateChanges`] are made of.

use crate::authority::BootTime;
use crate::cluster_clock::{ClusterClock, Skew, SkewMeter, SkewSample};
use crate::late_changes::LateChanges;
use crate::limits::AUTHORITY_STORED_INTERVAL_MILLIS;
use crate::repair::Repair;
use replication_ledger::{Globals, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The cluster's wall time may go back by this much unnoticed. The configured margin covers that.
const CORRECTION_MIN_MILLIS: i64 = 2_000;

/// The part that survives a restart. It changes rarely, and is stored with the clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredKnowledge {
    skew: Option<Skew>,
    late: LateChanges,
    /// The applied index at which the member stopped serving with a quorum, until it does so again.
    behind_after: Option<u64>,
    /// When it returned without its journal, and until when leases of that may run, in log time.
    lost_journal: Option<(Timestamp, Timestamp)>,
}

/// The state of a member after one turn.
pub(crate) struct Turn<'a> {
    pub(crate) boot: BootTime,
    pub(crate) own_wall: Timestamp,
    pub(crate) lease: Timestamp,
    /// It serves with a quorum.
    pub(crate) is_serving: bool,
    pub(crate) repair: Option<Repair>,
    pub(crate) globals: &'a Globals,
}

#[derive(Clone, Debug)]
pub(crate) struct KnowledgeTracker {
    stored: Arc<StoredKnowledge>,
    boot_id: u128,
    skew_meter: SkewMeter,
    /// The applied index at the previous turn.
    seen_index: u64,
    /// The sum of all merged journal numbers then, and whether an import was announced.
    seen_merges: (u64, bool),
    /// The boot clock and the cluster's wall time then.
    seen_at: Option<(BootTime, Timestamp)>,
}

impl KnowledgeTracker {
    /// `applied_index` is what the member had applied when it last stored its clocks.
    pub(crate) fn start(stored: StoredKnowledge, boot_id: u128, applied_index: u64) -> Self {
        let behind_after = stored.behind_after.or(Some(applied_index));
        KnowledgeTracker {
            stored: Arc::new(StoredKnowledge { behind_after, ..stored }),
            boot_id,
            skew_meter: SkewMeter::default(),
            seen_index: applied_index,
            seen_merges: (0, false),
            seen_at: None,
        }
    }

    pub(crate) fn stored(&self) -> &Arc<StoredKnowledge> {
        &self.stored
    }

    pub(crate) fn follow(&mut self, turn: &Turn<'_>) {
        let Turn { boot, own_wall, lease, globals, .. } = *turn;
        if turn.is_serving {
            let offset_millis = globals.wall_clock.offset_millis();
            let sample = SkewSample { boot_id: self.boot_id, boot, own_wall, lease, offset_millis };
            let skew = self.skew_meter.measure(self.stored.skew, sample);
            if self.stored.skew != Some(skew) {
                Arc::make_mut(&mut self.stored).skew = Some(skew);
            }
        } else {
            self.skew_meter.interrupt();
        }
        let wall = self.clock(globals, lease).present(lease, own_wall).wall;
        if let Some((boot_then, wall_then)) = self.seen_at.replace((boot, wall)) {
            let expected = wall_then.plus_millis(boot.millis_since(boot_then));
            if expected.millis_since(wall) > CORRECTION_MIN_MILLIS {
                Arc::make_mut(&mut self.stored).late.went_back(expected, wall, lease);
            }
        }
        self.follow_log(turn, wall);
        if let Some(Repair::KeepsBack { until }) = turn.repair
            && self.stored.lost_journal.is_none_or(|(_, known)| known != until)
        {
            Arc::make_mut(&mut self.stored).lost_journal = Some((globals.log_time.at, until));
        }
    }

    /// Notes the entries since the previous turn if they are late.
    fn follow_log(&mut self, turn: &Turn<'_>, wall: Timestamp) {
        let (globals, applied) = (turn.globals, turn.globals.applied_index);
        let merged = globals.members.values().map(|member| member.merged_sequence);
        let merges = (merged.fold(0, u64::wrapping_add), !globals.imports.is_empty());
        let (merged_before, was_importing) = std::mem::replace(&mut self.seen_merges, merges);
        let seen = std::mem::replace(&mut self.seen_index, applied);
        let is_backdated = merges.0 != merged_before || was_importing;
        match (self.stored.behind_after, turn.is_serving) {
            (None, false) => Arc::make_mut(&mut self.stored).behind_after = Some(seen),
            (Some(after), true) => {
                let stored = Arc::make_mut(&mut self.stored);
                stored.late.arrived(after, applied, wall);
                stored.behind_after = None;
            }
            (None, true) if is_backdated && applied > seen => {
                Arc::make_mut(&mut self.stored).late.arrived(seen, applied, wall);
            }
            _ => {}
        }
    }

    /// `started` is the lease clock at the start of the process.
    pub(crate) fn clock(&self, globals: &Globals, started: Timestamp) -> ClusterClock {
        // The lease clock has continued from its stored value, and transactions may follow that.
        let started = started.plus_millis(AUTHORITY_STORED_INTERVAL_MILLIS);
        let offset = globals.wall_clock.offset_millis();
        ClusterClock::new(offset, self.stored.skew, self.boot_id, started)
    }

    /// See [`Knowledge::journal_lost_at`](crate::Knowledge::journal_lost_at).
    pub(crate) fn journal_lost_at(&self, applied: Timestamp) -> Option<Timestamp> {
        self.stored.lost_journal.filter(|(_, until)| applied < *until).map(|(at, _)| at)
    }

    /// The late changes. Entries that have not been examined yet count as arriving `now`.
    pub(crate) fn late_changes(&self, now: Timestamp) -> LateChanges {
        let mut late = self.stored.late.clone();
        late.still_arriving(self.stored.behind_after.unwrap_or(self.seen_index), now);
        late
    }
}

#[cfg(test)]
mod tests;
