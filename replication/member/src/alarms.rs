//! Alarms about other members: one is committed as lost, is too far away, or its wall clock is wrong.

use crate::event::LogEvent;
use crate::facts::Facts;
use crate::limits;
use crate::report::Peers;
use replication_ledger::{Globals, MemberId, Session, Timestamp};
use std::collections::BTreeSet;

/// Alarms that were logged and are not over.
#[derive(Clone, Debug, Default)]
pub(crate) struct Alarms {
    lost: BTreeSet<MemberId>,
    skewed: BTreeSet<MemberId>,
    distant: BTreeSet<MemberId>,
}

impl Alarms {
    /// Returns the alarms that are new since the last call, and the ends of clock alarms.
    pub(crate) fn update(
        &mut self,
        peers: &Peers,
        facts: &Facts<'_>,
        globals: &Globals,
    ) -> Vec<LogEvent> {
        let mut news = Vec::new();
        for (member, known) in globals.members.iter().filter(|(_, known)| !known.removed) {
            // A new server counts as lost until its first session, which is no failure.
            let is_lost = known.lost.is_some() && known.session != Session(0);
            match (is_lost, self.lost.contains(member)) {
                (true, false) => {
                    self.lost.insert(*member);
                    news.push(LogEvent::ContactLost(*member));
                }
                (false, true) => {
                    self.lost.remove(member);
                }
                _ => {}
            }
        }
        let apart = facts.wall.millis_since(Timestamp(0)) - facts.boot.0;
        for (member, state) in peers.iter() {
            let round_trip = state.round_trips.usual_millis();
            let is_far =
                state.round_trips.is_settled() && round_trip > limits::ROUND_TRIP_WARNING_MILLIS;
            if is_far && self.distant.insert(member) {
                news.push(LogEvent::FarAway(member, round_trip));
            } else if round_trip < limits::ROUND_TRIP_WARNING_MILLIS / 2 {
                self.distant.remove(&member);
            }
            let skew = state.clock_skew_millis(apart);
            if skew.abs() > limits::CLOCK_SKEW_MILLIS {
                if self.skewed.insert(member) {
                    news.push(LogEvent::ClockSkewed(member, skew));
                }
            } else if skew.abs() < limits::CLOCK_SKEW_MILLIS / 2 && self.skewed.remove(&member) {
                news.push(LogEvent::ClockAgrees(member, skew));
            }
        }
        news
    }
}
