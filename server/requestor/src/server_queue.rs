//! When the queries for one server are sent, repeated and given up. `querier` has the table of
//! limits.

use super::draw::Draw;
use super::querier::QuerierSettings;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// The time after an answer in which the server counts as answering.
const ANSWERING: Duration = Duration::from_secs(60);
/// After so many doublings, the pause is the longest one.
const DOUBLINGS: u32 = 7;
/// Datagrams may be sent this much too early. So one wake-up is enough for several.
const BURST: Duration = Duration::from_millis(50);
/// The most datagrams for one query to a server that ignores some queries on purpose.
const SELECTIVE_SENT_MAX: u32 = 2;

/// The limits of the pause between datagrams to a server that does not answer.
#[derive(Clone, Copy, Debug)]
pub struct Pauses {
    pub(super) max: Duration,
    /// The shortest one for a server that has never answered, if it is longer than for others.
    pub(super) min_unproven: Option<Duration>,
}

/// The next step for a query. The number is its transaction identifier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Due {
    /// Send its datagram.
    Send(u32),
    /// The server did not answer in time.
    Silent(u32),
}

#[derive(Clone, Copy, Debug)]
struct Waiting {
    asked: Duration,
    xid: u32,
}

#[derive(Clone, Debug)]
struct Outstanding {
    asked: Duration,
    first_sent: Duration,
    sent_count: u32,
    next: Duration,
}

/// The queries that one server has not answered.
#[derive(Clone, Debug)]
pub(super) struct ServerQueue {
    /// The average time between two datagrams.
    interval: Duration,
    outstanding_max: usize,
    timeout: Duration,
    pauses: Pauses,
    /// The queries that are not sent yet, in the order in which they were added.
    waiting: VecDeque<Waiting>,
    /// The queries that were sent. Empty unless the server answers.
    outstanding: BTreeMap<u32, Outstanding>,
    /// The outstanding queries by the time of their next step.
    by_time: BTreeSet<(Duration, u32)>,
    /// `None` if the server does not answer.
    answering_until: Option<Duration>,
    /// `None` unless the server is known to ignore some queries on purpose.
    selective_until: Option<Duration>,
    has_answered: bool,
    /// The time of the first datagram after the last answer.
    unanswered_since: Option<Duration>,
    /// The number of single datagrams since the last answer.
    single_count: u32,
    last_single: Option<u32>,
    next_single: Duration,
    /// The time up to which the rate is used. Each datagram adds `interval`.
    sent_until: Duration,
}

impl ServerQueue {
    /// Starts for a server that has never answered.
    pub(super) fn new(settings: &QuerierSettings, pauses: Pauses) -> ServerQueue {
        ServerQueue {
            interval: Duration::from_secs(1) / settings.rate_max.max(1),
            outstanding_max: settings.outstanding_max.max(1),
            timeout: settings.timeout,
            pauses,
            waiting: VecDeque::new(),
            outstanding: BTreeMap::new(),
            by_time: BTreeSet::new(),
            answering_until: None,
            selective_until: None,
            has_answered: false,
            unanswered_since: None,
            single_count: 0,
            last_single: None,
            next_single: Duration::ZERO,
            sent_until: Duration::ZERO,
        }
    }

    /// Adds a query. Its identifier must not be in use.
    pub(super) fn push(&mut self, now: Duration, xid: u32) {
        self.waiting.push_back(Waiting { asked: now, xid });
    }

    /// Removes all queries.
    pub(super) fn clear(&mut self) {
        self.waiting.clear();
        self.outstanding.clear();
        self.by_time.clear();
    }

    /// Handles an answer. It shows that the server answers, even if the query was given up before.
    pub(super) fn answered(&mut self, now: Duration, xid: u32) {
        if let Some(found) = self.outstanding.remove(&xid) {
            self.by_time.remove(&(found.next, xid));
        } else if let Some(index) = self.waiting.iter().rposition(|waiting| waiting.xid == xid) {
            self.waiting.remove(index);
        } else if self.last_single != Some(xid) {
            return;
        }
        self.has_answered = true;
        self.restart_timer(now);
    }

    /// Records that the server runs, but ignores some queries on purpose.
    pub(super) fn mark_selective(&mut self, now: Duration) {
        self.selective_until = Some(now + ANSWERING);
        self.restart_timer(now);
    }

    fn restart_timer(&mut self, now: Duration) {
        self.answering_until = Some(now + ANSWERING);
        self.unanswered_since = None;
        self.single_count = 0;
    }

    /// True if another query may be outstanding. Ignored queries must not hold back the others, so
    /// only the rate limits a selective server.
    fn has_room(&self) -> bool {
        self.selective_until.is_some() || self.outstanding.len() < self.outstanding_max
    }

    /// Returns the next step that is due.
    pub(super) fn next_due(&mut self, now: Duration, draw: &mut Draw) -> Option<Due> {
        self.selective_until = self.selective_until.filter(|until| now < *until);
        if self.answering_until.is_some_and(|until| until <= now) {
            self.stop_answering(now, draw);
        }
        let due = match self.answering_until {
            Some(_) => self.next_parallel(now, draw),
            None => self.next_single(now, draw),
        };
        if let Some(Due::Send(_)) = due {
            self.unanswered_since.get_or_insert(now);
            self.sent_until = self.sent_until.max(now) + self.interval;
        }
        due
    }

    /// Returns the time of the next step.
    pub(super) fn next_poll(&self) -> Option<Duration> {
        let oldest = self.waiting.front();
        let Some(until) = self.answering_until else {
            return oldest.map(|oldest| self.next_single.min(oldest.asked + self.timeout));
        };
        let may_send = self.sent_until.saturating_sub(BURST);
        let new = oldest.filter(|_| self.has_room());
        let repeated = self.by_time.first().map(|(next, _)| (*next).max(may_send));
        let next = new.map(|_| may_send).into_iter().chain(repeated).min();
        next.or(oldest.map(|_| until)).map(|next| next.min(until))
    }

    fn next_parallel(&mut self, now: Duration, draw: &mut Draw) -> Option<Due> {
        let may_send = self.sent_until <= now + BURST;
        if let Some((next, xid)) = self.by_time.first().copied()
            && next <= now
            && let Some(found) = self.outstanding.get_mut(&xid)
        {
            let is_ignored = self.selective_until.is_some()
                && (found.sent_count >= SELECTIVE_SENT_MAX || !self.waiting.is_empty());
            if is_ignored || found.first_sent + self.timeout <= now {
                self.by_time.pop_first();
                self.outstanding.remove(&xid);
                return Some(Due::Silent(xid));
            }
            if !may_send {
                return None;
            }
            self.by_time.pop_first();
            found.sent_count += 1;
            // [Q-07] [L-17] After 1, 2, 4 and 8 s.
            let repeated = now + draw.backoff(found.sent_count, self.pauses.max);
            found.next = repeated.min(found.first_sent + self.timeout);
            self.by_time.insert((found.next, xid));
            return Some(Due::Send(xid));
        }
        if !may_send || !self.has_room() {
            return None;
        }
        let Waiting { asked, xid } = self.waiting.pop_front()?;
        let next = now + draw.backoff(1, self.pauses.max).min(self.timeout);
        self.outstanding.insert(xid, Outstanding { asked, first_sent: now, sent_count: 1, next });
        self.by_time.insert((next, xid));
        Some(Due::Send(xid))
    }

    /// Sends one datagram at a time, for the newest query. Its answer has the most time
    /// left.
    fn next_single(&mut self, now: Duration, draw: &mut Draw) -> Option<Due> {
        let oldest = self.waiting.front()?;
        if oldest.asked + self.timeout <= now {
            return self.waiting.pop_front().map(|oldest| Due::Silent(oldest.xid));
        }
        let newest = self.waiting.back().filter(|_| self.next_single <= now)?.xid;
        self.single_count = (self.single_count + 1).min(DOUBLINGS);
        self.next_single = now + self.single_pause(draw);
        self.last_single = Some(newest);
        Some(Due::Send(newest))
    }

    /// [Q-07] [L-17] Returns the pause after a single datagram.
    fn single_pause(&self, draw: &mut Draw) -> Duration {
        let Some(pause_min) = self.pauses.min_unproven.filter(|_| !self.has_answered) else {
            return draw.backoff(self.single_count, self.pauses.max);
        };
        let pause = draw.backoff(self.single_count + 2, self.pauses.max);
        let spread = Duration::from_millis(500);
        pause.max(draw.around(pause_min + spread, spread))
    }

    /// The last answer is a minute old, so all queries wait again.
    fn stop_answering(&mut self, now: Duration, draw: &mut Draw) {
        self.answering_until = None;
        self.by_time.clear();
        let outstanding = std::mem::take(&mut self.outstanding);
        let mut again: Vec<_> = outstanding.into_iter().map(|(xid, o)| (o.asked, xid)).collect();
        again.sort_unstable();
        for (asked, xid) in again.into_iter().rev() {
            self.waiting.push_front(Waiting { asked, xid });
        }
        self.next_single = now;
        // If there are no queries, or only new ones, a missing answer means nothing.
        if let Some(since) = self.unanswered_since {
            self.single_count = if since + self.timeout <= now { DOUBLINGS } else { 1 };
            self.next_single = now + self.single_pause(draw);
        }
    }
}
