//! A server in virtual time: one socket and thread per family, and a log with group commit.
//! Admission is decided by the production code. Clients do not retransmit.

use super::{Admission, Candidate, CommitWindow, Footprint, Load, Sender, Shedding};
use crate::limits::{BATCH_LEN_MAX, DEFERRED_CHECK_EVERY, DISCOVER_AGE_MAX};
use server_link::Queue;
use std::collections::VecDeque;
use std::hash::RandomState;
use std::ops::Range;
use std::time::{Duration, Instant};

/// The promises that the log commits per millisecond.
pub(super) const PEAK: usize = 10;
const SOCKET_CAPACITY: usize = 13_000;
const ENTRY_LEN_MAX: usize = 250;
/// The time that a thread needs to defer or drop a message.
const DROP_MICROS: usize = 1;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind {
    Search,
    /// A search that a rate limit refuses.
    Flood,
    Request,
}

/// Clients that begin with a message of one kind. All times are milliseconds unless named otherwise.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) kind: Kind,
    pub(super) thread: usize,
    pub(super) per_milli: usize,
    pub(super) during: Range<usize>,
}

pub(super) struct Model {
    /// The time that a thread needs to serve a message.
    pub(super) serve_micros: usize,
    /// The time between an offer and its request.
    pub(super) client_delay: usize,
    /// The latency of disks and network at a given time.
    pub(super) commit_latency: fn(usize) -> usize,
    pub(super) log_stall: Range<usize>,
    pub(super) thread_stall: Range<usize>,
}

pub(super) const LAN: Model = Model {
    serve_micros: 10,
    client_delay: 2,
    commit_latency: |_| 2,
    log_stall: 0..0,
    thread_stall: 0..0,
};

/// The result for one source.
#[derive(Debug)]
pub(super) struct Served {
    pub(super) lost: usize,
    /// The exchanges that were completed while the source was active.
    pub(super) per_milli: f64,
    /// The time at which the last exchange was completed.
    pub(super) ended_at: usize,
    /// Of the exchanges that were completed while the source was active.
    pub(super) p99: usize,
}

#[derive(Clone, Copy)]
struct Message {
    kind: Kind,
    source: usize,
    client: u64,
    began_at: usize,
    arrives_at: usize,
}

impl Footprint for Message {
    fn footprint(&self) -> usize {
        400
    }
}

impl Candidate for Message {
    type Kept = Message;

    fn is_search(&self) -> bool {
        self.kind != Kind::Request
    }

    /// Each source is a relay agent. Its clients have a line each, except those of a flood.
    fn sender(&self, _: &RandomState) -> Option<Sender> {
        let spread = |number: u64| number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let line = if self.kind == Kind::Flood { 0 } else { spread(self.client) };
        Some(Sender { source: spread(self.source as u64), line, client: self.client })
    }

    fn keep(&self) -> Message {
        *self
    }
}

/// The model's clock.
#[derive(Clone, Copy)]
struct Now {
    millis: usize,
    instant: Instant,
}

#[derive(Default)]
struct Log {
    window: CommitWindow,
    waiting: VecDeque<(Message, Instant)>,
    /// The promises that are being replicated, with the times of their proposal and their commit.
    replicating: VecDeque<(Message, Instant, usize)>,
    busy_until: usize,
}

impl Log {
    fn step(&mut self, model: &Model, now: Now, times: &mut [Vec<Range<usize>>]) {
        if now.millis >= self.busy_until {
            let len = self.waiting.len().min(ENTRY_LEN_MAX);
            self.busy_until = now.millis + len.div_ceil(PEAK);
            // An entry waits for the round in progress.
            let round = (model.commit_latency)(now.millis);
            let due = self.busy_until.next_multiple_of(round) + round;
            self.replicating.extend(self.waiting.drain(..len).map(|(it, at)| (it, at, due)));
        }
        while let Some((message, at, _)) =
            self.replicating.pop_front_if(|(.., due)| *due <= now.millis)
        {
            self.window.committed(1, at, now.instant);
            times[message.source].push(message.began_at..now.millis);
        }
    }
}

struct Thread {
    admission: Admission<Message>,
    socket: VecDeque<Message>,
    /// The requests that clients will send.
    requests: VecDeque<Message>,
    busy_until_micros: usize,
}

impl Thread {
    fn new(now: Instant) -> Thread {
        let (socket, requests, busy_until_micros) = Default::default();
        let admission = Admission::new(DISCOVER_AGE_MAX, RandomState::new(), now);
        Thread { admission, socket, requests, busy_until_micros }
    }

    fn step(&mut self, model: &Model, log: &mut Log, now: Now) {
        while let Some(request) = self.requests.pop_front_if(|it| it.arrives_at <= now.millis) {
            self.socket.push_back(request);
        }
        self.socket.truncate(SOCKET_CAPACITY);
        self.busy_until_micros = self.busy_until_micros.max(now.millis * 1_000);
        while self.busy_until_micros / 1_000 == now.millis
            && !model.thread_stall.contains(&now.millis)
        {
            match self.serve_batch(model, log, now) {
                0 => break,
                micros => self.busy_until_micros += micros,
            }
        }
    }

    fn receive(&mut self, now: Now) -> (Vec<Message>, Queue) {
        let batch: Vec<_> = self.socket.drain(..self.socket.len().min(BATCH_LEN_MAX)).collect();
        let queue = batch.get(BATCH_LEN_MAX - 1).map(|last| Queue {
            used: self.socket.len() as u32,
            capacity: SOCKET_CAPACITY as u32,
            drops: 0,
            age: Duration::from_millis((now.millis - last.arrives_at) as u64),
        });
        (batch, queue.unwrap_or_default())
    }

    /// Returns the microseconds that it took.
    fn serve_batch(&mut self, model: &Model, log: &mut Log, now: Now) -> usize {
        let (mut batch, socket) = self.receive(now);
        let (received, pending) = (batch.len(), log.waiting.len() + log.replicating.len());
        let load = Load { socket, pending, room: log.window.room(now.instant), ..Load::default() };
        let released = self.admission.schedule(&mut batch, |message| *message, load, now.instant);
        batch.retain(|_| load.shedding() == Shedding::Nothing);
        let dropped = received - batch.len() + released.shed.len() + released.discarded;
        batch.extend(released.admitted.iter().map(|it| it.message));
        for &message in &batch {
            match message.kind {
                Kind::Flood => {}
                Kind::Search => {
                    let arrives_at = now.millis + model.client_delay;
                    self.requests.push_back(Message { kind: Kind::Request, arrives_at, ..message });
                }
                Kind::Request => {
                    log.window.proposed(1);
                    log.waiting.push_back((message, now.instant));
                }
            }
        }
        let pauses =
            self.admission.has_deferred() && received < BATCH_LEN_MAX && !released.has_full_batch();
        let pause = if pauses { DEFERRED_CHECK_EVERY.as_micros() as usize } else { 0 };
        pause + dropped * DROP_MICROS + batch.len() * model.serve_micros
    }
}

impl Model {
    /// Runs until 8 s after the last source has ended, so that late replies count.
    pub(super) fn run<const N: usize>(&self, sources: [Source; N]) -> [Served; N] {
        let (start, mut log) = (Instant::now(), Log::default());
        let mut threads = [start; 2].map(Thread::new);
        let (mut times, mut clients) = (vec![Vec::new(); N], 0..);
        for millis in 0..sources.iter().map(|it| it.during.end + 8_000).max().unwrap_or(0) {
            let now = Now { millis, instant: start + Duration::from_millis(millis as u64) };
            // The sources take turns in arriving last, which is an advantage.
            for source in (0..N).map(|number| (number + millis) % N) {
                let Source { kind, thread, per_milli, ref during } = sources[source];
                let message =
                    |client| Message { kind, source, client, began_at: millis, arrives_at: millis };
                if during.contains(&millis) {
                    threads[thread].socket.extend(clients.by_ref().take(per_milli).map(message));
                }
            }
            threads.iter_mut().for_each(|thread| thread.step(self, &mut log, now));
            if !self.log_stall.contains(&millis) {
                log.step(self, now, &mut times);
            }
        }
        std::array::from_fn(|source| Served::new(&sources[source], &times[source]))
    }
}

impl Served {
    fn new(source: &Source, times: &[Range<usize>]) -> Served {
        let timely = times.iter().filter(|time| time.end <= source.during.end);
        let mut latencies: Vec<usize> = timely.map(Range::len).collect();
        latencies.sort_unstable();
        Served {
            lost: source.per_milli * source.during.len() - times.len(),
            per_milli: latencies.len() as f64 / source.during.len() as f64,
            ended_at: times.last().map_or(0, |time| time.end),
            p99: latencies.get(latencies.len() * 99 / 100).copied().unwrap_or(0),
        }
    }
}
