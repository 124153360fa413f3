//! Passes what a packet thread sees to the member, at a rate that no sender can raise.

use crate::limits::{OBSERVATIONS_EVERY, OBSERVATIONS_MAX};
use replication_member::Observation;
use std::time::Instant;

/// The observations that one thread has passed on lately.
#[derive(Debug, Default)]
pub(crate) struct Observations(Vec<(Observation, Instant)>);

impl Observations {
    /// True if the member should be told.
    pub(crate) fn admit(&mut self, observation: Observation, now: Instant) -> bool {
        self.0.retain(|(_, at)| now.duration_since(*at) < OBSERVATIONS_EVERY);
        let is_new = self.0.len() < OBSERVATIONS_MAX
            && self.0.iter().all(|(known, _)| *known != observation);
        self.0.extend(is_new.then_some((observation, now)));
        is_new
    }
}
