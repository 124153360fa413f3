//! Admission control: decides when a receiving thread starts new exchanges.
//!
//! An exchange waits in two queues: the socket, and the promises in flight ([`CommitWindow`]). While
//! either delays messages by more than its target, *searches* (DHCPDISCOVERs and Solicits) move to
//! a third queue ([`Deferred`]), and all other messages overtake them. Deferring loses no client, so
//! it can begin at once. Searches are dropped only when the overload has proved to be sustained.
//!
//! Nothing here reads a clock or a socket. docs/reference/overload.md describes the effects.

mod commit_window;
mod deferred;
#[cfg(test)]
mod model;
#[cfg(test)]
mod tests;

use crate::limits::{
    BATCH_LEN_MAX, CATCH_UP_PERIOD, CATCH_UP_SEARCHES_MIN, MESSAGE_AGE_MAX, MESSAGES_PER_SEARCH,
    OVERLOAD_ENDS_AFTER, PROMISES_BACKLOG, RECORDED_DROPS_PER_SECOND, SOCKET_DELAY_TARGET,
};
use crate::packets::origin::Purpose;
pub(crate) use commit_window::CommitWindow;
use deferred::Deferred;
pub(crate) use deferred::{Footprint, Search};
use server_link::Queue;
use server_rules::DropReason;
use std::time::{Duration, Instant};

/// The state of both queues when a batch was received.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Load {
    /// All zeros unless the batch was full.
    pub(crate) socket: Queue,
    /// Promises without an outcome, and replies that wait for room in a socket.
    pub(crate) pending: usize,
    /// See [`CommitWindow::room`].
    pub(crate) room: usize,
}

impl Load {
    /// True if a queue may soon overflow, and lose messages of any type.
    fn is_critical(&self) -> bool {
        self.socket.used > self.socket.capacity / 2 || self.pending > PROMISES_BACKLOG
    }

    fn is_congested(&self) -> bool {
        self.room == 0 || self.socket.age > SOCKET_DELAY_TARGET || self.is_critical()
    }

    /// Returns the messages to drop from the received batch.
    pub(crate) fn shedding(&self) -> Shedding {
        if self.socket.age > MESSAGE_AGE_MAX { Shedding::Retransmitted } else { Shedding::Nothing }
    }
}

/// The messages of a batch that are dropped. They are still counted, and recorded for
/// `leasehold why`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Shedding {
    #[default]
    Nothing,
    Searches,
    /// The types that clients retransmit, which excludes DHCPRELEASE and DHCPDECLINE.
    Retransmitted,
}

impl Shedding {
    /// # Errors
    /// The message must be dropped.
    pub(crate) fn admit(self, purpose: impl Into<Purpose>) -> Result<(), DropReason> {
        match (self, purpose.into()) {
            (Shedding::Searches, Purpose::Search) => Err(DropReason::Backlog),
            (Shedding::Retransmitted, Purpose::Search | Purpose::Lease | Purpose::Information) => {
                Err(DropReason::TooOld)
            }
            _ => Ok(()),
        }
    }
}

/// The deferred searches whose wait is over.
pub(crate) struct Released<T> {
    pub(crate) admitted: Vec<Search<T>>,
    pub(crate) shed: Vec<Search<T>>,
    /// The number of further dropped searches, which are not worth decoding.
    pub(crate) discarded: usize,
}

impl<T> Released<T> {
    /// True if more searches may be due at once.
    pub(crate) fn has_full_batch(&self) -> bool {
        self.admitted.len().max(self.shed.len() + self.discarded) >= BATCH_LEN_MAX
    }
}

/// The admission control of one receiving thread. `T` is the copy of a search.
pub(crate) struct Admission<T> {
    deferred: Deferred<T>,
    /// The searches that earlier batches have earned but not used.
    credit: f64,
    last_batch_at: Instant,
    /// Until then, commits count as the bottleneck.
    paced_until: Instant,
    /// The start of a second, and the number of drops that may still be recorded in it.
    recordable: (Instant, usize),
}

impl<T: Footprint> Admission<T> {
    pub(crate) fn new(now: Instant) -> Self {
        let deferred = Deferred::new(now);
        let recordable = (now, RECORDED_DROPS_PER_SECOND);
        Admission { deferred, credit: 0.0, last_batch_at: now, paced_until: now, recordable }
    }

    /// True if [`Admission::schedule`] must be called even if nothing is received.
    pub(crate) fn has_deferred(&self) -> bool {
        !self.deferred.is_empty()
    }

    /// Removes the searches that must wait from a received batch. `copy_search` returns `None` for
    /// other messages, and is called only during congestion.
    pub(crate) fn schedule<M>(
        &mut self,
        batch: &mut Vec<M>,
        copy_search: impl Fn(&M) -> Option<T>,
        load: Load,
        now: Instant,
    ) -> Released<T> {
        let previous_batch_at = std::mem::replace(&mut self.last_batch_at, now);
        if load.is_congested() && load.shedding() == Shedding::Nothing {
            let arrived_at = now.checked_sub(load.socket.age).unwrap_or(now);
            batch.retain(|received| {
                let Some(message) = copy_search(received) else { return true };
                self.deferred.push(Search { message, arrived_at }, now);
                false
            });
        }
        if load.room == 0 {
            self.paced_until = now + OVERLOAD_ENDS_AFTER;
        }
        let mut shed = self.deferred.shed(load.is_critical(), now);
        let discarded = self.discard_excess(&mut shed, now);
        if self.deferred.is_empty() || load.is_critical() {
            return Released { admitted: Vec::new(), shed, discarded };
        }
        let credit = self.credit + self.earned(load, batch.len(), now - previous_batch_at, now);
        self.credit = credit.fract();
        Released { admitted: self.deferred.take(credit as usize, now), shed, discarded }
    }

    /// Returns the credit of admitted searches that a rate limit then refused. Otherwise a flood from
    /// one sender would use up the share of all new clients.
    pub(crate) fn refund(&mut self, searches: u32) {
        self.credit = (self.credit + f64::from(searches)).min(BATCH_LEN_MAX as f64);
    }

    /// Removes the dropped searches beyond [`RECORDED_DROPS_PER_SECOND`], and returns their number.
    fn discard_excess(&mut self, shed: &mut Vec<Search<T>>, now: Instant) -> usize {
        let (since, left) = &mut self.recordable;
        if now - *since >= Duration::from_secs(1) {
            (*since, *left) = (now, RECORDED_DROPS_PER_SECOND);
        }
        let kept = shed.len().min(*left);
        *left -= kept;
        shed.drain(kept..).count()
    }

    /// Returns how many deferred searches may follow a batch of `served` messages.
    fn earned(&self, load: Load, served: usize, elapsed: Duration, now: Instant) -> f64 {
        let periods = elapsed.div_duration_f64(CATCH_UP_PERIOD).min(1.0);
        let paced = |searches: usize| searches.max(CATCH_UP_SEARCHES_MIN) as f64 * periods;
        if load.is_congested() {
            // Other messages may be the cause, and must not lock out new clients.
            paced(0).max(served as f64 / MESSAGES_PER_SEARCH as f64)
        } else if now < self.paced_until {
            // An offer takes room in the window only when its request arrives.
            paced(load.room)
        } else {
            BATCH_LEN_MAX as f64
        }
    }
}
