//! Limits for the messages of a client, a circuit and a relay agent.
//!
//! Each has a token bucket. A message takes a token, and time adds tokens at the configured rate,
//! up to those of [`RATE_BURST`]. A message without a token is dropped before it is decided. The
//! client is checked first. So a client beyond its rate takes no tokens from others on its circuit.
//!
//! | bucket of | key |
//! | --- | --- |
//! | a relay agent | giaddr |
//! | a circuit | giaddr, circuit-id and remote-id |
//! | a client | its identifier or hardware address, and its circuit |
//!
//! So messages in the name of a client from another circuit do not count for that client. DHCPv6
//! has the link-address, the Interface-Id and the DUID in these places.
//!
//! Two kinds of messages have other rules. DHCPDECLINEs have a second bucket per circuit, because
//! each of them blocks an address for a day. A client beyond its rate may still request the address
//! that it has ([`RateGuard::may_repeat`]). If the answer needs a write, it takes a token from a
//! bucket of that lease. Leasequeries do not count here: see `leasequery/flood.rs`.
//!
//! An attacker can invent any number of clients, so the tables have a fixed size. A new bucket
//! replaces the fullest of [`BUCKETS_PER_SET`]. The sender of that bucket may then exceed its rate
//! once. But no sender is refused because of another, and the emptiest buckets stay. The hashes
//! have random keys, so nobody can choose to share a bucket.
//!
//! Each receiving thread has its own tables.

use crate::limits::{
    CIRCUIT_BUCKETS, CLIENT_BUCKETS, DECLINE_BURST, DECLINE_EVERY, LEASE_BUCKETS, RATE_BURST,
    RATE_EVENT_EVERY, RELAY_BUCKETS, REPEATS_PER_BATCH_MAX, WRITES_BEYOND_RATE_MAX,
};
use crate::packets::origin::{Origin, Purpose};
use crate::targets;
use replication_ledger::{MessageRates, VpnAddress};
use server_rules::DropReason;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

/// Messages that one sender may send per second, on average. 0 means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rates {
    /// The limit for a client.
    pub client: u32,
    /// The limit for all clients of a circuit, if the relay agent names circuits.
    pub circuit: u32,
    /// The limit for a relay agent.
    pub relay: u32,
}

impl Rates {
    /// Returns these rates, replaced by those that the subnet has.
    pub fn within(self, subnet: MessageRates) -> Rates {
        Rates {
            client: subnet.client.unwrap_or(self.client),
            circuit: subnet.circuit.unwrap_or(self.circuit),
            relay: subnet.relay.unwrap_or(self.relay),
        }
    }
}

impl Default for Rates {
    fn default() -> Self {
        // A circuit may be the line of one subscriber or a whole network, so no default fits both.
        Rates { client: 10, circuit: 0, relay: 0 }
    }
}

/// The buckets of one receiving thread.
#[derive(Debug)]
pub(crate) struct RateGuard {
    keys: RandomState,
    clients: BucketTable,
    circuits: BucketTable,
    relays: BucketTable,
    declines: BucketTable,
    leases: BucketTable,
    started: Instant,
    /// The time of the current batch, since `started`.
    now: Duration,
    /// The time of the last event.
    reported_at: Option<Duration>,
    /// The number of messages in this batch that [`RateGuard::may_repeat`] has permitted.
    repeats: u32,
    /// The messages that were refused since the caller last reset this count.
    pub(crate) refused: u32,
}

impl Default for RateGuard {
    fn default() -> Self {
        RateGuard {
            keys: RandomState::new(),
            clients: BucketTable::new(CLIENT_BUCKETS),
            circuits: BucketTable::new(CIRCUIT_BUCKETS),
            relays: BucketTable::new(RELAY_BUCKETS),
            declines: BucketTable::new(CIRCUIT_BUCKETS),
            leases: BucketTable::new(LEASE_BUCKETS),
            started: Instant::now(),
            now: Duration::ZERO,
            reported_at: None,
            repeats: 0,
            refused: 0,
        }
    }
}

/// The table of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BucketKind {
    Client,
    Circuit,
    Relay,
    Declines,
}

impl RateGuard {
    /// Starts a batch.
    pub(crate) fn begin(&mut self, now: Instant) {
        self.now = now.saturating_duration_since(self.started);
        self.repeats = 0;
    }

    /// True if a message that [`RateGuard::admit`] has refused may be answered with the lease that
    /// its client has. That is possible for [`REPEATS_PER_BATCH_MAX`] messages of each batch.
    pub(crate) fn may_repeat(&mut self, purpose: impl Into<Purpose>) -> bool {
        let may = purpose.into() == Purpose::Lease && self.repeats < REPEATS_PER_BATCH_MAX;
        self.repeats += u32::from(may);
        may
    }

    /// True if such a message may cause a write to the log or the journal. Takes a token of its
    /// lease.
    pub(crate) fn may_write(&mut self, address: VpnAddress) -> bool {
        let (key, rate) = (self.keys.hash_one(address), Rate::per_second(WRITES_BEYOND_RATE_MAX));
        self.leases.take(key, rate, self.now) == BucketResult::Taken
    }

    /// Takes the tokens for a message. `rates` are those of its subnet.
    ///
    /// # Errors
    /// Its client, its circuit or its relay agent has no token left.
    pub(crate) fn admit<'m>(
        &mut self,
        origin: impl Into<Origin<'m>>,
        purpose: impl Into<Purpose>,
        rates: Rates,
    ) -> Result<(), DropReason> {
        let taken = self.take_all(&origin.into(), purpose.into(), rates);
        self.refused = self.refused.saturating_add(taken.is_err().into());
        taken
    }

    fn take_all(
        &mut self,
        origin: &Origin<'_>,
        purpose: Purpose,
        rates: Rates,
    ) -> Result<(), DropReason> {
        if purpose == Purpose::Leasequery {
            return Ok(());
        }
        let Rates { client, circuit, relay } = rates;
        if client > 0 {
            self.take(
                BucketKind::Client,
                origin.client_key(&self.keys),
                Rate::per_second(client),
                origin,
            )?;
        }
        let declines = purpose == Purpose::Decline;
        if (circuit > 0 || declines)
            && let Some(key) = self.circuit_key(origin)
        {
            if circuit > 0 {
                self.take(BucketKind::Circuit, key, Rate::per_second(circuit), origin)?;
            }
            // The decline limit is sized for one subscriber line and cannot be configured. Empty
            // identifiers do not identify a line, so all clients of the relay agent would share it.
            let mut identifiers = origin.circuit_id.iter().chain(&origin.remote_id);
            if declines && identifiers.any(|id| !id.is_empty()) {
                self.take(BucketKind::Declines, key, Rate::DECLINES, origin)?;
            }
        }
        if relay > 0 && !origin.relay.is_unspecified() {
            let key = self.keys.hash_one(origin.relay);
            self.take(BucketKind::Relay, key, Rate::per_second(relay), origin)?;
        }
        Ok(())
    }

    /// Returns `None` if the relay agent names no circuit.
    fn circuit_key(&self, origin: &Origin<'_>) -> Option<u64> {
        origin.circuit_id.or(origin.remote_id).map(|_| origin.line_key(&self.keys))
    }

    fn take(
        &mut self,
        kind: BucketKind,
        key: u64,
        rate: Rate,
        origin: &Origin<'_>,
    ) -> Result<(), DropReason> {
        let (buckets, reason) = match kind {
            BucketKind::Client => (&mut self.clients, DropReason::ClientRate),
            BucketKind::Circuit => (&mut self.circuits, DropReason::CircuitRate),
            BucketKind::Relay => (&mut self.relays, DropReason::RelayRate),
            BucketKind::Declines => (&mut self.declines, DropReason::DeclineRate),
        };
        match buckets.take(key, rate, self.now) {
            BucketResult::Taken => return Ok(()),
            BucketResult::Refused => {}
            BucketResult::FirstRefusal => self.report(origin, reason),
        }
        Err(reason)
    }

    /// Logs that a sender exceeds its rate, at most once per [`RATE_EVENT_EVERY`].
    fn report(&mut self, origin: &Origin<'_>, reason: DropReason) {
        if self.reported_at.is_some_and(|at| self.now < at + RATE_EVENT_EVERY) {
            return;
        }
        self.reported_at = Some(self.now);
        let ([giaddr, link_address], mac) = (origin.relay_fields(), origin.hardware);
        tracing::warn!(
            target: targets::RATE,
            event = "sender_rate_exceeded",
            reason = reason.as_str(),
            giaddr,
            link_address,
            %mac
        );
    }
}

/// The rate and the size of a token bucket.
#[derive(Clone, Copy, Debug)]
struct Rate {
    /// The time that adds one token.
    per_token: Duration,
    /// The time that fills an empty bucket.
    to_fill: Duration,
}

impl Rate {
    const DECLINES: Rate = Rate {
        per_token: DECLINE_EVERY,
        to_fill: Duration::from_secs(DECLINE_EVERY.as_secs() * DECLINE_BURST as u64),
    };

    /// Returns the rate for `count` messages per second. `count` must not be 0.
    fn per_second(count: u32) -> Rate {
        Rate { per_token: Duration::from_secs(1) / count, to_fill: RATE_BURST }
    }
}

/// The result of taking a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BucketResult {
    /// There was a token.
    Taken,
    /// There was no token, for the first time since the bucket was full.
    FirstRefusal,
    /// There was no token, again.
    Refused,
}

/// The number of buckets among which a new key may be stored.
const BUCKETS_PER_SET: usize = 4;

/// A table with a fixed number of token buckets.
#[derive(Debug)]
struct BucketTable {
    /// A power of two. The key selects the set.
    sets_len: usize,
    /// Empty until the first message, because most limits are off.
    sets: Box<[BucketSet]>,
}

/// It fills one line of the processor's cache, so a message reads the memory only once.
#[derive(Clone, Copy, Debug, Default)]
#[repr(align(64))]
struct BucketSet([TokenBucket; BUCKETS_PER_SET]);

#[derive(Clone, Copy, Debug, Default)]
struct TokenBucket {
    /// The upper half of the key. The lower half selects the set.
    key: u32,
    /// The time at which it is full, in nanoseconds since the start of the guard. A full bucket
    /// needs no memory, so it may be replaced.
    full_at: u64,
    /// True if it was empty since it was last full.
    was_empty: bool,
}

impl BucketTable {
    /// Makes a table for this number of keys, a power of two.
    fn new(keys: usize) -> BucketTable {
        BucketTable { sets_len: keys / BUCKETS_PER_SET, sets: Box::default() }
    }

    fn take(&mut self, key: u64, rate: Rate, now: Duration) -> BucketResult {
        if self.sets.is_empty() {
            self.sets = vec![BucketSet::default(); self.sets_len].into();
        }
        let position = key as usize & (self.sets_len - 1);
        let (BucketSet(set), key) = (&mut self.sets[position], (key >> 32) as u32);
        // 64 bits are enough for 584 years.
        let [now, per_token, to_fill] =
            [now, rate.per_token, rate.to_fill].map(|time| time.as_nanos() as u64);
        let known = set.iter().position(|bucket| bucket.key == key);
        let fullest = || (0..BUCKETS_PER_SET).min_by_key(|index| set[*index].full_at).unwrap_or(0);
        let index = known.unwrap_or_else(fullest);
        let bucket = &mut set[index];
        if known.is_none() {
            *bucket = TokenBucket { key, ..TokenBucket::default() };
        }
        if bucket.full_at <= now {
            *bucket = TokenBucket { key, full_at: now, was_empty: false };
        }
        if bucket.full_at + per_token > now + to_fill {
            let before = std::mem::replace(&mut bucket.was_empty, true);
            return if before { BucketResult::Refused } else { BucketResult::FirstRefusal };
        }
        bucket.full_at += per_token;
        BucketResult::Taken
    }
}

#[cfg(test)]
mod tests;
