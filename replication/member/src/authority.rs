//! Decides for how long a member may promise addresses without a quorum. This right is its
//! *authority*.
//!
//! A member without contact cannot know what the others do. They may be dead. They may also have
//! committed this member as lost, and wait until its promises are over. It must stop before their
//! wait ends, although clocks agree only roughly, and restarts, suspensions and pauses disturb
//! them.
//!
//! In a *plain pair* nobody can commit this member as lost, because every majority contains it. So
//! it may serve without an end, and only the length of each promise is limited
//! ([`PromiseLimit::Open`]). In every other membership its service ends one MCLT after its
//! *anchor*. This is the latest moment, on its own boot clock, at which it provably had contact
//! with a quorum. [`EchoBook`] is the leader's side of the anchor, [`Authority`] the member's own
//! side.
//!
//! The rules are AV-I4, AV-T3 and "The anchor" in section 4 of docs/develop/promises.md. These
//! cases are easily missed:
//!
//! - *The leader's own log holds it as lost.* A quorum may confirm its heartbeats, and still wait
//!   for its promises from an earlier moment on. So its own anchor has the same conditions as the
//!   send times that it echoes.
//! - *A member of a pair was committed as lost while there was a third voter.* The wait for it
//!   already runs, so its anchor limits it.
//! - *The machine was suspended, the process was stopped, or the virtual machine was paused.*
//!   Others may rightly have declared this member down meanwhile. So a pause counts as a restart.
//! - *The member has returned, but its log lags.* It may not know yet which addresses were given
//!   away while it was lost. So nothing is echoed to it before.
//! - *An echo comes from before a restart or a pause.* Its moment means nothing on the present
//!   clock. So each send time names the run of its clock.
//!
//! The wall clock counts only for the time in which this machine did not run.

use replication_ledger::{MemberId, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A moment on one member's boot clock, in milliseconds. The clock includes time in suspend, and
/// nobody can set it. Moments before the present boot are negative.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct BootTime(pub i64);

impl BootTime {
    /// The moment that is `millis` later.
    pub fn plus_millis(self, millis: i64) -> BootTime {
        BootTime(self.0.saturating_add(millis))
    }

    /// Milliseconds from `earlier` to this moment; negative if `earlier` is in fact later.
    pub fn millis_since(self, earlier: BootTime) -> i64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// The time at which a member sent a report. The leader sends it back as an *echo*.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendTime {
    /// Identifies one uninterrupted run of the sender's boot clock. Moments of two runs cannot be
    /// compared.
    pub run: u128,
    /// The time on that clock.
    pub at: BootTime,
}

impl SendTime {
    /// Identifies the sender's process. Unlike the run, it does not change with a pause.
    pub fn process(self) -> u64 {
        (self.run >> 64) as u64
    }
}

/// The position of one member in the voter sets. It decides whether others can outvote the member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VotingPosition {
    /// Every set contains the member and has no majority without it, so nobody can commit it as
    /// lost.
    PlainPair,
    /// Some set contains the member, but some set does not, or has a majority without it.
    Outvotable,
    /// No set contains the member.
    NoVoter,
}

/// Returns a member's position in these voter sets: all from the last committed membership to the
/// end of its log. A joint membership has two sets.
// [AV-I4] One set in which the member can be outvoted is enough: the change to that set may be
// committed without its knowledge.
pub fn voting_position<'a>(
    me: MemberId,
    sets: impl IntoIterator<Item = &'a BTreeSet<MemberId>>,
) -> VotingPosition {
    let (mut in_one, mut plain) = (false, true);
    for set in sets {
        in_one |= set.contains(&me);
        plain &= set.contains(&me) && !has_majority_without(me, set);
    }
    match (in_one, plain) {
        (false, _) => VotingPosition::NoVoter,
        (true, true) => VotingPosition::PlainPair,
        (true, false) => VotingPosition::Outvotable,
    }
}

/// True if a leader may propose that this member is lost: every one of these voter sets has a
/// majority without it. In a pair, the entry could not be committed before the member is back. It
/// would then count from a time long ago.
// [AV-Q9] `ContactLost` means something only where a majority exists without the member.
pub fn may_be_lost<'a>(
    member: MemberId,
    sets: impl IntoIterator<Item = &'a BTreeSet<MemberId>>,
) -> bool {
    sets.into_iter().all(|set| !set.contains(&member) || has_majority_without(member, set))
}

fn has_majority_without(member: MemberId, set: &BTreeSet<MemberId>) -> bool {
    let others = set.len() - usize::from(set.contains(&member));
    others > set.len() / 2
}

/// The limit for promises that are made now and without a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PromiseLimit {
    /// Each promise may last for one MCLT, and service may go on without an end.
    Open,
    /// Each promise may last for one MCLT, but none may end later than this moment.
    Until(BootTime),
    /// No promise is permitted: the member is silent.
    Over,
}

impl PromiseLimit {
    /// The longest lease that may be promised now, in whole seconds; `None` if none is permitted.
    pub fn lease_seconds_max(self, now: BootTime, mclt_seconds: u32) -> Option<u32> {
        let left = match self {
            PromiseLimit::Open => u32::MAX,
            // Rounded down, so that no promise ends after the limit.
            PromiseLimit::Until(end) => {
                u32::try_from(end.millis_since(now).max(0) / 1000).unwrap_or(u32::MAX)
            }
            PromiseLimit::Over => 0,
        };
        Some(left.min(mclt_seconds)).filter(|seconds| *seconds > 0)
    }
}

/// The authority as a member stores it, at least once a second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredAuthority {
    /// The boot in which this was stored.
    pub boot_id: u128,
    /// The moment of storing, on the clock of that boot.
    pub stored_at: BootTime,
    /// The wall clock at that moment. It only serves to measure for how long the machine did not
    /// run.
    pub stored_wall: Timestamp,
    /// The anchor at that moment.
    pub anchor: Option<BootTime>,
    /// The last moment at which the member was known to run, without a pause since its last
    /// contact.
    pub alive: BootTime,
}

/// A member that has not read its clocks for longer counts as paused: others may have declared it
/// down meanwhile. This is less than every margin in use.
pub const PAUSE_MAX_MILLIS: i64 = 5_000;

/// The authority of this member.
#[derive(Clone, Debug)]
pub struct Authority {
    boot_id: u128,
    /// Identifies the present run of the boot clock.
    run: u128,
    anchor: Option<BootTime>,
    alive: Option<BootTime>,
    /// Both clocks, as they were read last.
    clocks_read: (BootTime, Timestamp),
    /// Set from a start or a pause until the next contact.
    interrupted: Option<Interrupted>,
}

/// The stored authority from before an interruption. The length of the interruption is not stored,
/// because the wall clock that measures it may be corrected later.
#[derive(Clone, Copy, Debug)]
struct Interrupted {
    before: Option<StoredAuthority>,
}

impl Authority {
    /// Creates the authority when the process starts. `run` was never used before.
    pub fn start(
        boot_id: u128,
        run: u128,
        now: BootTime,
        wall: Timestamp,
        stored: Option<StoredAuthority>,
    ) -> Authority {
        let interrupted = Some(Interrupted { before: stored });
        Authority { boot_id, run, anchor: None, alive: None, clocks_read: (now, wall), interrupted }
    }

    /// Takes a send time that a leader echoed: the member had contact when it sent that report.
    pub fn echoed(&mut self, send_time: SendTime) {
        if send_time.run == self.run {
            self.had_contact(send_time.at);
        }
    }

    pub(crate) fn run(&self) -> u128 {
        self.run
    }

    /// The send time for a report that is sent now.
    pub fn send_time(&self, now: BootTime) -> SendTime {
        SendTime { run: self.run, at: now }
    }

    /// Notes contact with a quorum at this moment of the present run. For a leader it is
    /// [`EchoBook::own_anchor`], and for the only voter the present moment.
    pub fn had_contact(&mut self, at: BootTime) {
        self.anchor = self.anchor.max(Some(at));
        self.alive = self.alive.max(Some(at));
        self.interrupted = None;
    }

    /// Takes in new readings of both clocks, several times a second. Returns true after a pause:
    /// everything that was received before is outdated.
    // [AV-I4] A pause counts as a restart, because others may rightly have declared this member
    // down. [AV-T3] The boot clock of a paused virtual machine stands still, so the wall clock is
    // compared too.
    pub fn read_clocks(&mut self, now: BootTime, wall: Timestamp) -> bool {
        let (before, wall_before) = std::mem::replace(&mut self.clocks_read, (now, wall));
        let passed = now.millis_since(before);
        let jumped = wall.millis_since(wall_before).saturating_sub(passed);
        let paused = passed > PAUSE_MAX_MILLIS || jumped > PAUSE_MAX_MILLIS;
        if paused {
            self.run = self.run.wrapping_add(1);
            if self.interrupted.is_none() {
                let before = self.stored_at(before, wall_before);
                self.interrupted = Some(Interrupted { before });
            }
            (self.anchor, self.alive) = (None, None);
        } else if self.interrupted.is_none() {
            self.alive = Some(now);
        }
        paused
    }

    /// True from a start or a pause until the next contact, if the member ever had one.
    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.is_some_and(|interrupted| interrupted.before.is_some())
    }

    /// The wall clock as it was read last.
    pub(crate) fn wall_read(&self) -> Timestamp {
        self.clocks_read.1
    }

    /// The authority to store now. From a start or a pause until the next contact, this is the one
    /// from before.
    pub fn to_store(&self) -> Option<StoredAuthority> {
        match self.interrupted {
            Some(interrupted) => interrupted.before,
            None => self.stored_at(self.clocks_read.0, self.clocks_read.1),
        }
    }

    fn stored_at(&self, stored_at: BootTime, stored_wall: Timestamp) -> Option<StoredAuthority> {
        let (boot_id, anchor, alive) = (self.boot_id, self.anchor, self.alive?);
        Some(StoredAuthority { boot_id, stored_at, stored_wall, anchor, alive })
    }

    /// Returns the limit for promises without a quorum. `held_lost` means that the member's log,
    /// committed or not, holds it as lost or removed, without a later committed `ContactRestored`.
    // [AV-I4] A plain pair has no common end while it runs without a pause. After a pause its
    // service ends one MCLT after it last ran. All others are limited by their anchor.
    pub fn limit(
        &self,
        position: VotingPosition,
        held_lost: bool,
        mclt_seconds: u32,
    ) -> PromiseLimit {
        let mclt_millis = i64::from(mclt_seconds) * 1000;
        let until = |from: Option<BootTime>| match from {
            Some(from) => PromiseLimit::Until(from.plus_millis(mclt_millis)),
            None => PromiseLimit::Over,
        };
        let (anchor, alive) = match self.interrupted {
            None => (self.anchor, self.alive),
            Some(interrupted) => self.before(interrupted),
        };
        // This member's log holds every entry that a plain pair commits. It also holds the change
        // to the pair, and every loss before that. So its view shows which addresses were given
        // away, even if it was held as lost.
        match position {
            VotingPosition::NoVoter => PromiseLimit::Over,
            VotingPosition::PlainPair if !held_lost => match self.interrupted {
                None => PromiseLimit::Open,
                Some(_) => until(alive),
            },
            VotingPosition::PlainPair | VotingPosition::Outvotable => until(anchor),
        }
    }

    /// The anchor and the last moment of running from before an interruption, on the present boot
    /// clock.
    fn before(&self, interrupted: Interrupted) -> (Option<BootTime>, Option<BootTime>) {
        let Some(stored) = interrupted.before else { return (None, None) };
        let (now, wall) = self.clocks_read;
        let Some(away) = stored.away_millis(self.boot_id, now, wall) else { return (None, None) };
        let moved =
            |at: BootTime| now.plus_millis(-away).plus_millis(at.millis_since(stored.stored_at));
        (stored.anchor.map(moved), Some(moved(stored.alive)))
    }
}

impl StoredAuthority {
    /// Milliseconds since this was stored; `None` if that cannot be known.
    fn away_millis(&self, boot_id: u128, now: BootTime, wall: Timestamp) -> Option<i64> {
        let by_wall = wall.millis_since(self.stored_wall);
        if boot_id != self.boot_id {
            // A wall clock that went back over the reboot would make the absence too short. The
            // absence is at least as long as the machine has been running since the reboot.
            return Some(by_wall).filter(|away| *away >= 0).map(|away| away.max(now.0));
        }
        let by_boot = now.millis_since(self.stored_at);
        // The boot clock of a paused virtual machine stands still, so the wall clock counts
        // instead.
        let paused = by_wall > by_boot.saturating_add(PAUSE_MAX_MILLIS);
        (by_boot >= 0).then_some(if paused { by_wall } else { by_boot })
    }
}

/// The leader's side of the anchor: it decides which send times may be echoed. One book serves for
/// one term.
///
/// The leader's driver counts its turns. A turn is *confirmed* when a quorum has confirmed a
/// heartbeat that was sent after the turn had begun.
#[derive(Clone, Debug, Default)]
pub struct EchoBook {
    /// The present turn.
    turn: u64,
    /// Turns that are not confirmed yet, and when they began.
    turns: VecDeque<(u64, BootTime)>,
    /// When the newest confirmed turn began.
    confirmed_at: Option<BootTime>,
    own_term_applied: bool,
    received: BTreeMap<MemberId, ReceivedStamps>,
}

#[derive(Clone, Debug, Default)]
struct ReceivedStamps {
    /// Send times that are not confirmed yet, each with the turn in which it arrived, ascending.
    waiting: VecDeque<(u64, SendTime)>,
    confirmed: Option<SendTime>,
}

/// Turns and send times that wait for confirmation, at most. Older ones are deleted, which can only
/// make an anchor older.
const WAITING_LEN_MAX: usize = 64;
/// Turns that begin sooner after the last kept turn are not kept. So the kept ones cover more than
/// a second.
const TURNS_APART_MILLIS: i64 = 20;

impl EchoBook {
    /// Notes a send time that arrived with a report.
    pub fn received(&mut self, member: MemberId, send_time: SendTime) {
        let received = self.received.entry(member).or_default();
        match received.waiting.back_mut() {
            Some((turn, newest)) if *turn == self.turn => *newest = newer(*newest, send_time),
            _ => received.waiting.push_back((self.turn, send_time)),
        }
        if received.waiting.len() > WAITING_LEN_MAX {
            received.waiting.pop_front();
        }
    }

    /// Notes that a turn of the driver begins.
    pub fn turn_begins(&mut self, turn: u64, now: BootTime) {
        self.turn = turn;
        let is_soon = |(_, began): &(u64, BootTime)| now.millis_since(*began) < TURNS_APART_MILLIS;
        if self.turns.back().is_some_and(is_soon) {
            return;
        }
        self.turns.push_back((turn, now));
        if self.turns.len() > WAITING_LEN_MAX {
            self.turns.pop_front();
        }
    }

    /// Notes that a quorum has confirmed a heartbeat that was sent after this turn had begun.
    // Condition (c) of the anchor: only send times that had arrived before that turn began count.
    pub fn turn_confirmed(&mut self, confirmed: u64) {
        while let Some((turn, began)) = self.turns.front().copied()
            && turn <= confirmed
        {
            self.turns.pop_front();
            self.confirmed_at = self.confirmed_at.max(Some(began));
        }
        for received in self.received.values_mut() {
            while let Some((turn, send_time)) = received.waiting.front().copied()
                && turn < confirmed
            {
                received.waiting.pop_front();
                let known = received.confirmed;
                received.confirmed = Some(known.map_or(send_time, |known| newer(known, send_time)));
            }
        }
    }

    /// Notes that the leader has applied an entry of its own term.
    // Condition (a) of the anchor: before that, the leader may not know all entries that the former
    // leader committed. One of them may be a loss.
    pub fn own_term_applied(&mut self) {
        self.own_term_applied = true;
    }

    /// Returns the send time to echo to a member. `holds_lost`: the leader's log holds the member
    /// as lost, without a later committed `ContactRestored`. `caught_up`: the member's own log is
    /// known to hold that `ContactRestored` and the first entry of this term. Otherwise it may not
    /// know which addresses were given away while it was lost.
    // Conditions (a) and (b) of the anchor.
    pub fn echo(&self, member: MemberId, holds_lost: bool, caught_up: bool) -> Option<SendTime> {
        let received = self.received.get(&member)?;
        received.confirmed.filter(|_| caught_up && self.own_term_applied && !holds_lost)
    }

    /// The leader's own anchor: the beginning of the newest confirmed turn, under the same
    /// conditions as an echo.
    pub fn own_anchor(&self, holds_me_lost: bool) -> Option<BootTime> {
        self.confirmed_at.filter(|_| self.own_term_applied && !holds_me_lost)
    }

    /// The beginning of the newest confirmed turn, without further conditions.
    pub fn confirmed_at(&self) -> Option<BootTime> {
        self.confirmed_at
    }
}

/// Returns the later of two send times of one member. Send times of different runs cannot be
/// compared: there, the one that arrived later counts.
fn newer(known: SendTime, arrived: SendTime) -> SendTime {
    if known.run == arrived.run && known.at > arrived.at { known } else { arrived }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(ids: &[u64]) -> BTreeSet<MemberId> {
        ids.iter().map(|id| MemberId(*id)).collect()
    }

    // proves [AV-I4] [AV-Q9]
    #[test]
    fn only_in_a_plain_pair_nobody_can_be_outvoted() {
        let check = |sets: &[&[u64]], position: VotingPosition, lost: bool| {
            let sets: Vec<_> = sets.iter().map(|ids| set(ids)).collect();
            assert_eq!(voting_position(MemberId(1), &sets), position, "{sets:?}");
            assert_eq!(may_be_lost(MemberId(1), &sets), lost, "{sets:?}");
        };
        use VotingPosition::*;
        check(&[&[1]], PlainPair, false);
        check(&[&[1, 2]], PlainPair, false);
        check(&[&[1, 2, 3]], Outvotable, true);
        check(&[&[1, 2, 3, 4]], Outvotable, true);
        check(&[&[2, 3]], NoVoter, true);
        check(&[], NoVoter, true);
        // Joint memberships, and changes that this member does not know to be committed.
        check(&[&[1, 2], &[1, 2, 3]], Outvotable, false);
        check(&[&[1, 2, 3], &[1, 2]], Outvotable, false);
        check(&[&[1, 2], &[2]], Outvotable, false);
        check(&[&[1, 2], &[1, 4]], PlainPair, false);
    }

    fn send_time(run: u128, at: i64) -> SendTime {
        SendTime { run, at: BootTime(at) }
    }

    const MCLT: u32 = 3600;
    const BOOT: u128 = 77;

    /// Starts at 100 s of the boot clock, when the wall clock shows 1,000 s.
    fn started(stored: Option<StoredAuthority>) -> Authority {
        Authority::start(BOOT, 1, BootTime(100_000), Timestamp(1_000_000), stored)
    }

    /// Reads both clocks, which run in step from the start on.
    fn read_clocks(authority: &mut Authority, boot: i64) -> bool {
        authority.read_clocks(BootTime(boot), Timestamp((boot + 900_000) as u64))
    }

    fn look_until(authority: &mut Authority, from: i64, to: i64) {
        (from..=to).step_by(1_000).for_each(|now| assert!(!read_clocks(authority, now)));
    }

    // proves [AV-I4]
    #[test]
    fn an_echo_of_another_run_moves_no_anchor() {
        let mut authority = started(None);
        let limit =
            |authority: &Authority| authority.limit(VotingPosition::Outvotable, false, MCLT);
        authority.echoed(send_time(7, 150_000));
        assert_eq!(limit(&authority), PromiseLimit::Over);
        authority.echoed(send_time(1, 100_500));
        assert_eq!(limit(&authority), PromiseLimit::Until(BootTime(100_500 + 3_600_000)));
    }

    // proves [AV-I4]
    #[test]
    fn a_pair_goes_on_and_everybody_else_ends_at_the_anchor() {
        let mut authority = started(None);
        use VotingPosition::*;
        assert_eq!(authority.limit(PlainPair, false, MCLT), PromiseLimit::Over, "no contact yet");
        authority.had_contact(BootTime(101_000));
        let at_anchor = PromiseLimit::Until(BootTime(101_000 + 3_600_000));
        assert_eq!(authority.limit(PlainPair, false, MCLT), PromiseLimit::Open);
        assert_eq!(authority.limit(PlainPair, true, MCLT), at_anchor, "held as lost");
        assert_eq!(authority.limit(Outvotable, false, MCLT), at_anchor);
        assert_eq!(authority.limit(NoVoter, false, MCLT), PromiseLimit::Over);
        authority.had_contact(BootTime(100_500));
        assert_eq!(
            authority.limit(Outvotable, false, MCLT),
            at_anchor,
            "an anchor never goes back"
        );
    }

    // proves [AV-I4]
    #[test]
    fn a_pause_and_a_restart_limit_a_pair_until_it_has_contact_again() {
        let pair = |authority: &Authority| authority.limit(VotingPosition::PlainPair, false, MCLT);
        let mut authority = started(None);
        authority.had_contact(BootTime(101_000));
        look_until(&mut authority, 101_000, 106_000);
        assert_eq!(pair(&authority), PromiseLimit::Open);
        assert!(read_clocks(&mut authority, 106_000 + PAUSE_MAX_MILLIS + 1));
        let limited = PromiseLimit::Until(BootTime(106_000 + 3_600_000));
        assert_eq!(pair(&authority), limited);
        look_until(&mut authority, 112_000, 113_000);
        assert_eq!(pair(&authority), limited);

        let stored = authority.to_store().expect("it was alive");
        let restart = |boot_id, now: i64, wall: u64| {
            let (now, wall) = (BootTime(now), Timestamp(wall));
            pair(&Authority::start(boot_id, 9, now, wall, Some(stored)))
        };
        assert_eq!(restart(BOOT, 200_000, 5), limited, "the wall clock went back");
        assert_eq!(restart(BOOT, 100_000, 1_100_000), PromiseLimit::Over, "a boot clock cannot");
        // The stored authority is 56 s old by the wall clock.
        let rebooted = PromiseLimit::Until(BootTime(7_000 - 56_000 + 3_600_000));
        assert_eq!(restart(2, 7_000, 1_062_000), rebooted);
        assert_eq!(restart(2, 7_000, 1_005_999), PromiseLimit::Over, "the wall clock went back");

        let (now, wall) = (BootTime(7_000), Timestamp(1_062_000));
        let mut again = Authority::start(2, 9, now, wall, Some(stored));
        again.had_contact(BootTime(7_001));
        assert_eq!(pair(&again), PromiseLimit::Open);
    }

    // proves [AV-T3]
    #[test]
    fn a_boot_clock_that_stood_still_is_noticed_by_the_wall_clock() {
        const HOUR: i64 = 3_600_000;
        let limit =
            |authority: &Authority| authority.limit(VotingPosition::Outvotable, false, MCLT);
        let mut authority = started(None);
        authority.had_contact(BootTime(101_000));
        look_until(&mut authority, 101_000, 102_000);
        let old_run = authority.send_time(BootTime(102_000));
        let paused =
            authority.read_clocks(BootTime(102_500), Timestamp((1_002_500 + 2 * HOUR) as u64));
        assert!(paused);
        let over = PromiseLimit::Until(BootTime(101_000 - 2 * HOUR + HOUR));
        assert_eq!(limit(&authority), over);
        authority.echoed(old_run);
        assert_eq!(limit(&authority), over, "an echo from before the pause");
        // There was no pause: the wall clock had been set forward, and is now set back.
        assert!(!authority.read_clocks(BootTime(103_000), Timestamp(1_003_000)));
        assert_eq!(limit(&authority), PromiseLimit::Until(BootTime(101_000 + HOUR)));
        // The stored authority shows the pause even after a restart of the process.
        let stored = authority.to_store();
        let later = Timestamp((1_004_000 + 2 * HOUR) as u64);
        let restarted = Authority::start(BOOT, 9, BootTime(104_000), later, stored);
        assert_eq!(limit(&restarted), over);
    }

    #[test]
    fn a_lease_is_rounded_down_to_the_limit() {
        let check = |limit: PromiseLimit, expected: Option<u32>| {
            assert_eq!(limit.lease_seconds_max(BootTime(1_000), 60), expected, "{limit:?}");
        };
        check(PromiseLimit::Open, Some(60));
        check(PromiseLimit::Until(BootTime(200_000)), Some(60));
        check(PromiseLimit::Until(BootTime(10_999)), Some(9));
        check(PromiseLimit::Until(BootTime(1_999)), None);
        check(PromiseLimit::Until(BootTime(-5_000)), None);
        check(PromiseLimit::Over, None);
    }

    #[test]
    fn a_send_time_is_echoed_only_after_a_turn_that_began_after_it_arrived() {
        let (mut book, member) = (EchoBook::default(), MemberId(2));
        book.turn_begins(1, BootTime(10));
        book.received(member, send_time(1, 700));
        book.turn_confirmed(1);
        book.own_term_applied();
        let echo = book.echo(member, false, true);
        assert_eq!(echo, None, "the turn began before the send time arrived");
        assert_eq!(book.own_anchor(false), Some(BootTime(10)));
        book.turn_begins(2, BootTime(20));
        book.turn_begins(3, BootTime(30));
        book.received(member, send_time(1, 800));
        assert_eq!(book.echo(member, false, true), None, "the turn is not confirmed");
        book.turn_confirmed(2);
        assert_eq!(book.echo(member, false, true), Some(send_time(1, 700)));
        assert_eq!(book.echo(member, true, true), None, "held as lost");
        assert_eq!(book.own_anchor(true), None, "held as lost");
        assert_eq!(book.echo(member, false, false), None, "restored, but its log lags");
        book.turn_confirmed(3);
        assert_eq!(book.echo(member, false, true), Some(send_time(1, 700)));
        book.turn_begins(4, BootTime(40));
        book.turn_confirmed(4);
        assert_eq!(book.echo(member, false, true), Some(send_time(1, 800)));
        assert_eq!(book.own_anchor(false), Some(BootTime(40)));
        assert_eq!(book.echo(MemberId(3), false, true), None);
    }

    #[test]
    fn a_leader_that_applied_nothing_of_its_term_vouches_for_nobody() {
        let (mut book, member) = (EchoBook::default(), MemberId(2));
        book.received(member, send_time(1, 700));
        book.turn_begins(1, BootTime(10));
        book.turn_confirmed(1);
        assert_eq!((book.echo(member, false, true), book.own_anchor(false)), (None, None));
        book.own_term_applied();
        assert_eq!(book.echo(member, false, true), Some(send_time(1, 700)));
    }
}
