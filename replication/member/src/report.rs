//! Reports that members send to one another ten times a second, and the state of the other members
//! that follows from them.

use crate::authority::{BootTime, SendTime};
use crate::distance::RoundTrips;
use crate::limits;
use crate::mode::{Mode, SilentReason};
use crate::needs::Needs;
use replication_ledger::{Checksum, LeaseKey, MemberId, Session, Timestamp, Version};
use std::collections::{BTreeMap, BTreeSet};

/// A member's report about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The sender.
    pub member: MemberId,
    /// Its session.
    pub session: Session,
    /// Its mode.
    pub mode: Mode,
    /// Index of the last entry in its log.
    pub last_index: u64,
    /// Index of the last entry that it has applied.
    pub applied_index: u64,
    /// The highest log index that the member has settled. It grows only while the member serves
    /// with a quorum (AV-Q4).
    pub settled_index: u64,
    /// The newest format version that the member's program supports.
    pub newest: Version,
    /// The checksum of its state, with the log index of that state.
    pub checksum: Checksum,
    /// Its wall clock. It is only compared, for an alarm.
    pub wall: Timestamp,
    /// Set by a leader: how many milliseconds ago a quorum confirmed its lead.
    pub quorum_age_millis: Option<u32>,
    /// When this report was sent, by the sender's boot clock. A leader echoes the send time when
    /// the sender may use it as its anchor.
    pub send_time: SendTime,
    /// The newest send time of the receiver that had arrived before this report was written.
    pub seen: Option<SendTime>,
    /// Set by a leader: a send time of the receiver that the receiver may use as its anchor.
    pub echo: Option<SendTime>,
    /// Members to which the sender can connect, ascending: they have answered a report of the
    /// sender within the last second.
    pub reached: Vec<MemberId>,
    /// Its needs. `None` in version 6, whose reports have no place for them.
    pub needs: Option<Needs>,
}

impl Report {
    /// True if other servers should answer the sender's clients.
    pub fn is_deaf(&self) -> bool {
        self.needs.as_ref().is_some_and(|needs| needs.is_deaf)
    }

    /// True if the member is stopping.
    pub fn is_leaving(&self) -> bool {
        self.needs.as_ref().is_some_and(|needs| needs.is_leaving)
    }

    /// Returns this report with all clock readings set to zero.
    fn without_times(&self) -> Report {
        let run_only = |time: SendTime| SendTime { at: BootTime(0), ..time };
        Report {
            wall: Timestamp(0),
            quorum_age_millis: self.quorum_age_millis.and(Some(0)),
            send_time: run_only(self.send_time),
            seen: self.seen.map(run_only),
            echo: self.echo.map(run_only),
            ..self.clone()
        }
    }
}

/// The state of another member.
#[derive(Clone, Debug)]
pub struct PeerState {
    /// Its newest report.
    pub report: Report,
    /// When that report arrived.
    pub received_at: BootTime,
    /// When the first report of its present process arrived.
    first_received_at: BootTime,
    /// Duration of the newest exchange of reports, in milliseconds.
    round_trip_millis: i64,
    /// The durations of the newest exchanges that this member began.
    pub round_trips: RoundTrips,
    /// The highest settled index that it has ever reported. A new process begins with 0, but its
    /// disk still has the entries.
    pub settled_index_max: u64,
    /// When it last answered a report of this member.
    answered_at: Option<BootTime>,
    /// Since when its reports have shown a slow or failed disk.
    disk_slow_since: Option<BootTime>,
    /// Since when its reports have shown that it does not serve with a quorum.
    not_serving_since: Option<BootTime>,
    /// Since when its reports have announced that it leaves the quorum.
    pub(crate) exiting_since: Option<BootTime>,
}

impl PeerState {
    /// True if its disk finishes writes.
    pub fn has_quick_disk(&self) -> bool {
        self.disk_slow_since.is_none()
    }

    /// The time without a report after which it is out of contact.
    fn contact_millis(&self) -> i64 {
        limits::ISOLATION_DELAY_MILLIS + self.round_trips.patience_millis()
    }

    /// Its wall clock minus this member's at the same moment, in milliseconds, as far as that is
    /// certain. `apart` is this member's wall clock minus its boot clock.
    pub fn clock_skew_millis(&self, apart: i64) -> i64 {
        let margin = self.round_trip_millis / 2;
        let sent_at = self.received_at.plus_millis(-margin);
        let skew = self.report.wall.millis_since(Timestamp(0)) - sent_at.0.saturating_add(apart);
        beyond(skew, margin)
    }
}

/// The part of a measured difference that is not within the margin of error.
fn beyond(difference: i64, margin: i64) -> i64 {
    difference.signum() * difference.saturating_abs().saturating_sub(margin).max(0)
}

/// The states of all other members.
#[derive(Clone, Debug, Default)]
pub struct Peers {
    states: BTreeMap<MemberId, PeerState>,
    /// Members whose host refused a connection, and that have not reported since; and when.
    down: BTreeMap<MemberId, BootTime>,
    /// Members that report although their host refuses connections, with the run in which they do.
    /// A refusal says nothing about them.
    refused_by_others: BTreeMap<MemberId, u128>,
}

impl Peers {
    /// Takes in a report. Returns a moment at which the sender provably led a quorum, if the report
    /// shows one.
    pub(crate) fn received(
        &mut self,
        report: Report,
        run: u128,
        now: BootTime,
    ) -> Option<BootTime> {
        let refused_at = self.down.remove(&report.member);
        self.note_refusals(&report, refused_at, now);
        // The report was written after this moment of this member's own clock.
        let written_after = report.seen.filter(|seen| seen.run == run).map(|seen| seen.at);
        let known = self.states.get(&report.member);
        let since = |is_now: bool, known: Option<BootTime>| is_now.then(|| known.unwrap_or(now));
        let slow =
            matches!(report.mode, Mode::Silent(SilentReason::DiskSlow | SilentReason::DiskFailed));
        let (member, quorum_age_millis) = (report.member, report.quorum_age_millis);
        let state = PeerState {
            received_at: now,
            first_received_at: known
                .filter(|known| known.report.send_time.run == report.send_time.run)
                .map_or(now, |known| known.first_received_at),
            settled_index_max: known
                .map_or(0, |known| known.settled_index_max)
                .max(report.settled_index),
            answered_at: known.and_then(|known| known.answered_at),
            round_trips: known.map_or(RoundTrips::default(), |known| known.round_trips),
            round_trip_millis: match written_after {
                Some(at) => now.millis_since(at).max(0),
                None => known.map_or(0, |known| known.round_trip_millis),
            },
            disk_slow_since: since(slow, known.and_then(|known| known.disk_slow_since)),
            not_serving_since: since(
                !report.mode.commits(),
                known.and_then(|known| known.not_serving_since),
            ),
            exiting_since: since(
                report.needs.as_ref().is_some_and(|needs| needs.is_exiting),
                known.and_then(|known| known.exiting_since),
            ),
            report,
        };
        self.states.insert(member, state);
        let age = i64::from(quorum_age_millis?);
        written_after.map(|at| at.plus_millis(-age))
    }

    /// True if the sender has answered recently, and only the times in its report have changed.
    pub(crate) fn is_routine(&self, report: &Report, now: BootTime) -> bool {
        let Some(known) = self.state(report.member) else { return false };
        self.may_run(report.member)
            && known.answered_at.is_some_and(|at| now.millis_since(at) < limits::ROUTINE_MILLIS)
            && known.report.without_times() == report.without_times()
    }

    /// Notes that a member has answered a report of this one.
    pub(crate) fn answered(&mut self, member: MemberId, now: BootTime) {
        if let Some(state) = self.states.get_mut(&member) {
            state.answered_at = Some(now);
            state.round_trips.add(state.round_trip_millis);
        }
    }

    /// Notes that a member's host refused a connection, so its process does not run.
    pub(crate) fn refused(&mut self, member: MemberId, now: BootTime) {
        if !self.refused_by_others.contains_key(&member) {
            self.down.entry(member).or_insert(now);
        }
    }

    /// Finds out whether connections to the sender are refused although it has run all the time.
    fn note_refusals(&mut self, report: &Report, refused_at: Option<BootTime>, now: BootTime) {
        let (member, run) = (report.member, report.send_time.run);
        if self.refused_by_others.get(&member).is_some_and(|known| *known != run) {
            self.refused_by_others.remove(&member);
        }
        let is_same_run = self.state(member).is_some_and(|known| known.report.send_time.run == run);
        let is_late =
            refused_at.is_some_and(|at| now.millis_since(at) >= limits::REFUSED_BY_OTHERS_MILLIS);
        if is_same_run && is_late {
            self.refused_by_others.insert(member, run);
        }
    }

    /// Forgets all members that are not in this list.
    pub(crate) fn retain(&mut self, members: &BTreeSet<MemberId>) {
        self.states.retain(|member, _| members.contains(member));
        self.down.retain(|member, _| members.contains(member));
    }

    /// Forgets everything after a pause, because earlier reports are outdated.
    pub(crate) fn forget(&mut self) {
        *self = Peers::default();
    }

    /// True unless the process of this member is known to be down.
    pub(crate) fn may_run(&self, member: MemberId) -> bool {
        !self.down.contains_key(&member)
    }

    /// The state of a member; `None` if it has not reported.
    pub fn state(&self, member: MemberId) -> Option<&PeerState> {
        self.states.get(&member)
    }

    /// The longest patience with one of these members, in milliseconds.
    pub fn patience_millis(&self, members: impl IntoIterator<Item = MemberId>) -> i64 {
        let states = members.into_iter().filter_map(|member| self.state(member));
        states.map(|state| state.round_trips.patience_millis()).max().unwrap_or(0)
    }

    /// All members that have reported.
    pub fn iter(&self) -> impl Iterator<Item = (MemberId, &PeerState)> {
        self.states.iter().map(|(member, state)| (*member, state))
    }

    /// The state of a member that reported less than 1 s ago.
    pub fn in_contact(&self, member: MemberId, now: BootTime) -> Option<&PeerState> {
        let is_fresh =
            |state: &&PeerState| now.millis_since(state.received_at) < state.contact_millis();
        self.state(member).filter(is_fresh)
    }

    /// Members that answered a report of this one less than 1 s ago, ascending.
    pub fn reached(&self, now: BootTime) -> Vec<MemberId> {
        let has_answered = |state: &PeerState| {
            state.answered_at.is_some_and(|at| now.millis_since(at) < state.contact_millis())
        };
        self.iter().filter(|(_, state)| has_answered(state)).map(|(member, _)| member).collect()
    }

    /// This member and those in contact, except the ones that can connect to `member`. Ascending.
    pub fn unreached_from(&self, me: MemberId, member: MemberId, now: BootTime) -> Vec<MemberId> {
        let others = self.iter().filter(|(id, _)| self.in_contact(*id, now).is_some());
        let others = others.filter(|(_, state)| !state.report.reached.contains(&member));
        let own = (!self.reached(now).contains(&member)).then_some(me);
        let all: BTreeSet<MemberId> = others.map(|(id, _)| id).chain(own).collect();
        all.into_iter().filter(|from| *from != member).collect()
    }

    /// Does the same as [`Peers::unreached_from`] for operators. Members that have just met had no
    /// time to connect to each other and to report that, so they are left out.
    pub fn long_unreached_from(
        &self,
        me: MemberId,
        member: MemberId,
        now: BootTime,
    ) -> Vec<MemberId> {
        let is_new = |id: MemberId| {
            self.in_contact(id, now).is_some_and(|state| {
                now.millis_since(state.first_received_at) < limits::FIRST_CONTACT_MILLIS
            })
        };
        let mut from = self.unreached_from(me, member, now);
        from.retain(|from| !is_new(*from) && !is_new(member));
        from
    }

    /// Members that serve clients, by reports of the last 400 ms. This only decides who answers a
    /// client, so it need not be as certain as a committed loss.
    pub fn serving(&self, now: BootTime) -> impl Iterator<Item = MemberId> {
        self.in_service(now).filter(|(_, report)| !report.is_deaf()).map(|(member, _)| member)
    }

    /// Servers that can take over from one that stops. Unlike [`Peers::serving`], this includes
    /// those that can serve only some clients.
    pub fn staying(&self, now: BootTime) -> impl Iterator<Item = MemberId> {
        self.in_service(now).filter(|(_, report)| !report.is_leaving()).map(|(member, _)| member)
    }

    fn in_service(&self, now: BootTime) -> impl Iterator<Item = (MemberId, &Report)> {
        let serves = move |(_, state): &(MemberId, &PeerState)| {
            now.millis_since(state.received_at) < limits::UNHEARD_AFTER_MILLIS
                && state.report.mode.serves()
        };
        self.iter().filter(serves).map(|(member, state)| (member, &state.report))
    }

    /// Members that ask the others to answer their clients.
    pub(crate) fn deaf(&self) -> impl Iterator<Item = MemberId> {
        self.iter().filter(|(_, state)| state.report.is_deaf()).map(|(member, _)| member)
    }

    /// Members in contact that need an address, each with the first address of the pool.
    pub(crate) fn starved(&self, now: BootTime) -> impl Iterator<Item = (MemberId, LeaseKey)> {
        let in_contact = self.iter().filter(move |(id, _)| self.in_contact(*id, now).is_some());
        let needs = in_contact.filter_map(|(id, state)| Some((id, state.report.needs.as_ref()?)));
        needs.flat_map(|(id, needs)| needs.starved.iter().map(move |pool| (id, *pool)))
    }

    /// True if a leader that has led since `since` should commit this member as lost. That is so
    /// after 3 s without a report or with a slow disk, and after 10 s without service.
    // [AV-D4] A member that reports but does not serve must not keep ended addresses from being
    // used again.
    pub(crate) fn is_lost(&self, member: MemberId, since: BootTime, now: BootTime) -> bool {
        let longer = |from: BootTime, millis: i64| now.millis_since(from.max(since)) >= millis;
        let Some(state) = self.state(member) else {
            return longer(since, limits::CONTACT_LOST_MILLIS);
        };
        let after = |from: Option<BootTime>, millis| from.is_some_and(|from| longer(from, millis));
        longer(state.received_at, limits::CONTACT_LOST_MILLIS + state.round_trips.patience_millis())
            || after(state.disk_slow_since, limits::CONTACT_LOST_MILLIS)
            || after(state.not_serving_since, limits::NOT_SERVING_MILLIS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_exchange_of_reports_is_no_wrong_clock() {
        let cases = [(0, 40, 0), (19_000, 19_000, 0), (-19_000, 19_500, 0), (60_040, 40, 60_000)];
        for (difference, margin, certain) in cases {
            assert_eq!(beyond(difference, margin), certain, "{difference} within {margin}");
        }
        assert_eq!(beyond(-60_040, 40), -60_000);
    }
}
