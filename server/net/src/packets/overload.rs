//! Admission control: decides when a receiving thread starts new exchanges.
//!
//! An exchange waits in two queues: the socket, and the promises in flight ([`CommitWindow`]). While
//! either delays messages by more than its target, *searches* (DHCPDISCOVERs and Solicits) move to
//! a third queue ([`Deferred`]), and all other messages overtake them. Deferring loses no client, so
//! it can begin at once. A search is decided only when it leaves that queue, by the state at that time.
//!
//! Nothing here reads a clock or a socket. docs/reference/overload.md describes the effects.

mod commit_window;
mod deferred;
#[cfg(test)]
mod model;
#[cfg(test)]
mod tests;

use crate::limits::{
    BATCH_LEN_MAX, CATCH_UP_PERIOD, CATCH_UP_SEARCHES_MIN, DEFERRED_LEN_GUARANTEED,
    DEFERRED_LEN_MAX, MESSAGE_AGE_MAX, MESSAGES_PER_SEARCH, PROMISES_BACKLOG,
    RECORDED_DROPS_PER_SECOND, SOCKET_DELAY_CRITICAL, SOCKET_DELAY_TARGET,
};
use crate::packets::origin::Purpose;
pub(crate) use commit_window::CommitWindow;
use deferred::{Deferred, Dropped};
pub(crate) use deferred::{Footprint, Search, Sender};
use server_link::Queue;
use server_rules::DropReason;
use std::hash::RandomState;
use std::time::{Duration, Instant};

/// The state of both queues when a batch was received.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    /// All zeros unless the batch was full.
    pub(crate) socket: Queue,
    /// Promises without an outcome, and replies that wait for room in a socket.
    pub(crate) pending: usize,
    /// See [`CommitWindow::room`].
    pub(crate) room: usize,
    /// The member answers no client at present, as during some failovers.
    pub(crate) is_silent: bool,
    /// The memory that the deferred searches of the other threads take.
    pub(crate) deferred_elsewhere: usize,
}

impl Load {
    /// True if a queue may soon overflow, and lose messages of any type, or if requests may soon be
    /// retransmitted. Those would earn credit for more searches, and so sustain the congestion.
    fn is_critical(&self) -> bool {
        self.socket.used > self.socket.capacity / 2
            || self.socket.age > SOCKET_DELAY_CRITICAL
            || self.pending > PROMISES_BACKLOG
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
    /// The types that clients retransmit, which excludes DHCPRELEASE and DHCPDECLINE. Valid searches
    /// have been deferred before.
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

/// A received message, as admission control sees it.
pub(crate) trait Candidate {
    /// The form in which it waits.
    type Kept;

    /// True for a DHCPDISCOVER or a Solicit. It is cheaper than [`Candidate::sender`].
    fn is_search(&self) -> bool;

    /// Returns `None` if the message is invalid, or does not make a search of its client obsolete.
    fn sender(&self, keys: &RandomState) -> Option<Sender>;

    fn keep(&self) -> Self::Kept;
}

/// The deferred searches whose wait is over.
pub(crate) struct Released<T> {
    pub(crate) admitted: Vec<Search<T>>,
    pub(crate) shed: Vec<Search<T>>,
    /// The number of further dropped searches, which are not worth decoding.
    pub(crate) discarded: usize,
    /// See [`Dropped::superseded`].
    pub(crate) superseded: usize,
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
    keys: RandomState,
    /// The start of a second, and the number of drops that may still be recorded in it.
    recordable: (Instant, usize),
}

impl<T: Footprint> Admission<T> {
    /// A search is dropped when it is older than `age_max`.
    pub(crate) fn new(age_max: Duration, keys: RandomState, now: Instant) -> Self {
        let (deferred, recordable) = (Deferred::new(age_max), (now, RECORDED_DROPS_PER_SECOND));
        Admission { deferred, credit: 0.0, last_batch_at: now, keys, recordable }
    }

    /// True if [`Admission::schedule`] must be called even if nothing is received.
    pub(crate) fn has_deferred(&self) -> bool {
        !self.deferred.is_empty()
    }

    /// Returns the number of deferred searches, and the octets that they take.
    pub(crate) fn backlog(&self) -> (usize, usize) {
        (self.deferred.len(), self.deferred.octets())
    }

    /// Removes the searches that must wait from a received batch. `view` is called only during
    /// congestion, and until its backlog has ended.
    pub(crate) fn schedule<M, C: Candidate<Kept = T>>(
        &mut self,
        batch: &mut Vec<M>,
        view: impl Fn(&M) -> C,
        load: Load,
        now: Instant,
    ) -> Released<T> {
        let elapsed = now - std::mem::replace(&mut self.last_batch_at, now);
        let (mut admitted, mut dropped) = (Vec::new(), Dropped::default());
        if load.is_congested() || self.has_deferred() {
            let received = batch.len();
            batch.retain(|message| !self.defer(&view(message), load, now, &mut dropped));
            let room = DEFERRED_LEN_MAX.saturating_sub(load.deferred_elsewhere);
            self.deferred.shed(room.max(DEFERRED_LEN_GUARANTEED), now, &mut dropped);
            // A silent member would drop its whole backlog within moments.
            if !load.is_critical() && !load.is_silent {
                self.earn(load, batch.len(), received - batch.len(), elapsed);
                let count = BATCH_LEN_MAX.min(self.credit as usize);
                admitted = self.deferred.take(count, now, &mut dropped);
                self.credit -= count as f64;
            }
            if !self.has_deferred() {
                self.credit = self.credit.fract();
                self.deferred.shrink();
            }
        }
        let Dropped { mut shed, superseded } = dropped;
        let discarded = self.discard_excess(&mut shed, now);
        Released { admitted, shed, discarded, superseded }
    }

    /// Defers a search, and returns true. Another message may cancel the search of its client,
    /// which has then been answered by another server, or has given up.
    fn defer(
        &mut self,
        message: &impl Candidate<Kept = T>,
        load: Load,
        now: Instant,
        dropped: &mut Dropped<T>,
    ) -> bool {
        let is_search = message.is_search();
        // A silent member must notice that clients are waiting, unless it would drop them unseen.
        let may_wait = !load.is_silent || load.shedding() == Shedding::Retransmitted;
        let matters = if is_search { may_wait } else { self.has_deferred() };
        let Some(sender) = matters.then(|| message.sender(&self.keys)).flatten() else {
            return false;
        };
        if is_search {
            let arrived_at = now.checked_sub(load.socket.age).unwrap_or(now);
            self.deferred.push(sender, message.keep(), arrived_at, dropped);
        } else {
            self.deferred.cancel(sender, dropped);
        }
        is_search
    }

    /// Returns the credit of admitted searches that a rate limit then refused. Otherwise a flood from
    /// one sender would use up the share of all new clients.
    pub(crate) fn refund(&mut self, searches: u32) {
        self.credit += f64::from(searches);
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

    /// Adds the credit for a batch of which `served` messages are served, and `deferred` are not.
    fn earn(&mut self, load: Load, served: usize, deferred: usize, elapsed: Duration) {
        let periods = elapsed.div_duration_f64(CATCH_UP_PERIOD).min(1.0);
        let paced = |searches: usize| searches.max(CATCH_UP_SEARCHES_MIN) as f64 * periods;
        let (earned, room) = if load.is_congested() {
            // Other messages may be the cause, and must not lock out new clients.
            (paced(0).max(served as f64 / MESSAGES_PER_SEARCH as f64), 0)
        } else {
            // New searches were deferred only so that they do not overtake the backlog. That is
            // paced, because an offer takes room in the window only when its request arrives.
            (paced(load.room).max(deferred as f64), load.room)
        };
        self.credit = (self.credit + earned).min(room.max(BATCH_LEN_MAX) as f64);
    }
}
