//! The standing: the published mode, session and limits of a member. Packet threads read it without
//! a lock.

use crate::authority::{BootTime, PAUSE_MAX_MILLIS, PromiseLimit};
use crate::cluster_clock::ClusterClock;
use crate::journal::PromiseTime;
use crate::knowledge::{Currency, Knowledge};
use crate::knowledge_tracker::KnowledgeTracker;
use crate::late_changes::LateChanges;
use crate::lease_clock::LeaseClock;
use crate::mode::{Mode, SilentReason};
use crate::phase::Phase;
use replication_ledger::{
    LogTime, MemberId, PastTime, Present, RunningTime, Session, Timestamp, Version,
};

/// A member's phase, and what it may promise until the next standing is published.
#[derive(Clone, Debug)]
pub struct Standing {
    /// Grows with every change of the phase. A promise is refused unless this is still the number
    /// under which it was decided (AV-G1).
    pub number: u64,
    /// The phase.
    pub phase: Phase,
    /// The mode that operators see.
    pub mode: Mode,
    /// The session in which the member sends commands.
    pub session: Session,
    /// End of validity, 1 s after publication. An expired standing means that the driver hangs.
    pub valid_until: BootTime,
    /// The limit for promises without a quorum.
    pub limit: PromiseLimit,
    /// The clocks by which leases are counted.
    pub clock: LeaseClock,
    /// This member leads, and may write the log time into entries.
    pub writes_log_time: bool,
    /// This server of a pair has had no contact since it started or was paused, and looks for signs
    /// of its partner (AV-I7).
    pub is_unconfirmed: bool,
    /// This isolated server drops client messages, until it knows that its network works (AV-I7).
    pub awaits_network: bool,
    /// Until then, client messages should wait for the next standing instead of being decided.
    pub holds_until: Option<BootTime>,
    /// Other servers that serve clients now.
    pub serving_peers: Vec<MemberId>,
    /// The boot clock and the wall clock at the moment of publication.
    pub published: (BootTime, Timestamp),
    pub(crate) cluster_clock: ClusterClock,
    pub(crate) tracker: KnowledgeTracker,
    /// It has had no contact since it started, or has not served since it was paused.
    pub(crate) is_interrupted: bool,
    /// Its journal has records that are not merged.
    pub(crate) has_journal: bool,
    /// The cluster's version.
    pub(crate) version: Version,
}

impl Standing {
    /// False if the driver has not run for 1 s, or if the machine was paused since the publication.
    // [AV-T3] A paused machine must not promise anything before the driver has read the clocks.
    pub fn is_valid(&self, boot: BootTime, wall: Timestamp) -> bool {
        let (boot_then, wall_then) = self.published;
        let passed = boot.millis_since(boot_then);
        let jumped = wall.millis_since(wall_then).saturating_sub(passed);
        boot <= self.valid_until && jumped <= PAUSE_MAX_MILLIS
    }

    /// The mode at this moment. An expired standing counts as silent, without a quorum.
    pub fn mode_at(&self, boot: BootTime, wall: Timestamp) -> Mode {
        match self.is_valid(boot, wall) {
            true => self.mode,
            false => Mode::Silent(SilentReason::NoQuorum),
        }
    }

    /// The mode in which client messages are decided at this moment.
    pub fn mode_for_clients(&self, boot: BootTime, wall: Timestamp) -> Mode {
        match self.awaits_network {
            true => Mode::Silent(SilentReason::Starting),
            false => self.mode_at(boot, wall),
        }
    }

    /// The member's clocks at this moment. `applied` is the log time of the newest applied entry.
    pub fn promise_time(&self, boot: BootTime, wall: Timestamp, applied: LogTime) -> PromiseTime {
        let now = self.present(boot, wall, applied);
        PromiseTime {
            boot,
            lease: now.lease,
            wall: now.wall,
            running: self.clock.running(boot),
            off_millis: self.clock.off_millis(boot, wall),
            contact_off_millis: self.clock.contact_off_millis(),
        }
    }

    /// The lease clock and the cluster's wall time at this moment.
    fn present(&self, boot: BootTime, wall: Timestamp, applied: LogTime) -> Present {
        self.present_by(self.cluster_clock, self.clock.lease(boot, applied), boot, wall)
    }

    /// The same for reporting the applied state, which may be newer than this standing.
    // [AV-T4] After an outage in the log, the lease clock is on the old scale until the next turn.
    fn reported_present(&self, boot: BootTime, wall: Timestamp, applied: LogTime) -> Present {
        match self.cluster_clock.stepped_by(applied) {
            Some(clock) => self.present_by(clock, applied.at, boot, wall),
            None => self.present(boot, wall, applied),
        }
    }

    fn present_by(
        &self,
        cluster_clock: ClusterClock,
        lease: Timestamp,
        boot: BootTime,
        wall: Timestamp,
    ) -> Present {
        let running_offset = self.clock.running(boot).millis_since(RunningTime(lease.0));
        Present {
            running_offset_millis: Some(running_offset),
            ..cluster_clock.present(lease, wall)
        }
    }

    /// The time for observations that members compare with each other, such as relay coverage. It is
    /// the cluster's wall time. Before version 9 it is the lease clock, which an outage can set back.
    pub fn shared_time(&self, boot: BootTime, wall: Timestamp) -> Timestamp {
        let now = self.present(boot, wall, LogTime::default());
        if self.version >= PastTime::EXACT_SINCE { now.wall } else { now.lease }
    }

    /// What the member knows at this moment, for leasequery replies.
    pub fn knowledge(&self, boot: BootTime, wall: Timestamp, applied: LogTime) -> Knowledge {
        // A member that served a moment ago knows as much as an isolated one. So an election does
        // not change any reply.
        let is_between_phases = self.is_valid(boot, wall)
            && !self.is_interrupted
            && self.holds_until.is_some_and(|until| boot < until);
        let currency = match self.mode_at(boot, wall) {
            _ if self.phase == Phase::Differing => Currency::Unreliable,
            Mode::Silent(_) if !is_between_phases => Currency::Behind,
            _ => Currency::Current,
        };
        Knowledge {
            now: self.reported_present(boot, wall, applied),
            currency,
            has_journal: self.has_journal,
            journal_lost_at: self.tracker.journal_lost_at(applied.at),
        }
    }

    /// The changes that reached this member late, for queries by time.
    pub fn late_changes(&self, now: Present) -> LateChanges {
        self.tracker.late_changes(now.wall)
    }
}
