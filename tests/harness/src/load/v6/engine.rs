//! The loop of a DHCPv6 load.

use std::net::SocketAddrV6;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use nix::poll::{PollFd, PollFlags, poll};

use super::leases::{Holder, Leases};
use super::packet::{Agent, Answer, Question};
use super::{LoadOptions6, WantedIas};
use crate::load::run_counters::cpu_seconds;
use crate::load::socket::{BATCH, BatchSocket};
use crate::load::{Histogram, Latency, Summary};
use crate::packet6::kind;

/// A message that is not repeated is given up after this time.
const TIMEOUT: Duration = Duration::from_secs(1);
/// How often timeouts are looked for.
const TICK_MS: u8 = 10;
/// The lower bits of a transaction id are the place of its exchange. The others show late answers.
const PLACES: u32 = 1 << 12;

#[derive(Clone, Copy)]
struct Exchange {
    question: Question,
    began: Instant,
    sent: Instant,
}

struct Engine<'a> {
    options: &'a LoadOptions6,
    socket: BatchSocket<SocketAddrV6>,
    message: Vec<u8>,
    exchanges: Vec<Option<Exchange>>,
    /// What new clients have got, or what is to be renewed.
    leases: Leases,
    start: Instant,
    latencies: Histogram,
    summary: Summary,
}

/// Runs a DHCPv6 load. In the summary, `naks` are answers that lack a lease.
///
/// # Errors
/// The relay agent's address cannot be bound, or a file cannot be read or written.
pub fn run6(options: &LoadOptions6) -> Result<Summary> {
    let leases = options.leases.as_deref().map(Leases::read).transpose()?;
    ensure!(leases.as_ref().is_none_or(|old| !old.holders.is_empty()), "there is nothing to renew");
    let mut engine = Engine {
        options,
        socket: BatchSocket::bind(options.relay)?,
        message: Vec::new(),
        exchanges: vec![None; options.outstanding.into()],
        leases: leases.unwrap_or_default(),
        start: Instant::now(),
        latencies: Histogram::default(),
        summary: Summary::default(),
    };
    engine.run();
    engine.finish()
}

impl Engine<'_> {
    fn run(&mut self) {
        (0..self.options.outstanding).for_each(|place| self.begin(place.into(), self.start));
        let mut looked = self.start;
        while self.exchanges.iter().any(Option::is_some) {
            self.socket.flush();
            let count = self.socket.receive(false);
            if count == 0 {
                // Whatever comes of the wait, the socket is read again.
                let _ =
                    poll(&mut [PollFd::new(self.socket.descriptor(), PollFlags::POLLIN)], TICK_MS);
            }
            let now = Instant::now();
            for index in 0..count {
                self.summary.packets_received += 1;
                self.summary.extra_replies += u64::from(self.take(index, now).is_none());
            }
            // Unread replies may answer the messages that would be retransmitted.
            let is_behind =
                count >= BATCH && self.options.retransmit.is_some() && !self.is_over(now);
            if !is_behind && now - looked >= Duration::from_millis(TICK_MS.into()) {
                looked = now;
                (0..self.exchanges.len()).for_each(|place| self.time_out(place, now));
            }
        }
    }

    fn is_over(&self, now: Instant) -> bool {
        now - self.start >= self.options.duration
    }

    /// Begins an exchange in the place of the one with this transaction id.
    fn begin(&mut self, last_xid: u32, now: Instant) {
        let number = self.summary.started as u32;
        if self.is_over(now) || number == self.options.clients {
            self.exchanges[place_of(last_xid)] = None;
            return;
        }
        self.summary.started += 1;
        let (client, old) = (self.options.first_client + number, &self.leases.holders);
        let (kind, holder) = match self.options.leases {
            Some(_) => (kind::RENEW, old[number as usize % old.len()]),
            None => (kind::SOLICIT, Holder { client, ..Holder::default() }),
        };
        self.send(Exchange { question: next(last_xid, kind, holder), began: now, sent: now });
    }

    fn send(&mut self, exchange: Exchange) {
        let (agent, ia) = (Agent::of(self.options), self.options.ia);
        exchange.question.write(&agent, ia, &self.leases.server_duid, &mut self.message);
        self.socket.queue(&self.options.servers, |buffer| {
            buffer[..self.message.len()].copy_from_slice(&self.message);
            self.message.len()
        });
        self.exchanges[place_of(exchange.question.xid)] = Some(exchange);
    }

    /// Handles a received datagram. `None` if no exchange waits for it.
    fn take(&mut self, index: usize, now: Instant) -> Option<()> {
        let Answer { xid, server_duid, leases, .. } = Answer::read(self.socket.datagram(index).0)?;
        let exchange = self.exchanges.get(place_of(xid))?;
        let Exchange { question, began, .. } = exchange.filter(|it| it.question.xid == xid)?;
        server_duid.clone_into(&mut self.leases.server_duid);
        let holder = Holder { leases, ..question.holder };
        let wanted = if self.options.ia == WantedIas::Both { 2 } else { 1 };
        if leases.iter().flatten().count() < wanted {
            self.summary.naks += 1;
        } else if question.kind == kind::SOLICIT {
            self.send(Exchange { question: next(xid, kind::REQUEST, holder), began, sent: now });
            return Some(());
        } else {
            self.leases.holders.extend((question.kind == kind::REQUEST).then_some(holder));
            self.latencies.record((now - began).as_nanos() as u64);
            self.summary.done += 1;
            self.summary.seconds = (now - self.start).as_secs_f64();
        }
        self.begin(xid, now);
        Some(())
    }

    fn time_out(&mut self, place: usize, now: Instant) {
        let timeout = self.options.retransmit.unwrap_or(TIMEOUT);
        let Some(mut late) = self.exchanges[place].filter(|it| now - it.sent >= timeout) else {
            return;
        };
        if self.options.retransmit.is_none() || self.is_over(now) {
            self.summary.drops += 1;
            return self.begin(late.question.xid, now);
        }
        self.summary.retransmissions += 1;
        let elapsed = (now - late.began).as_millis() / 10;
        late.question.elapsed_centiseconds = elapsed.try_into().unwrap_or(u16::MAX);
        self.send(Exchange { sent: now, ..late });
    }

    fn finish(self) -> Result<Summary> {
        let Engine { options, socket, leases, latencies, mut summary, .. } = self;
        summary.cpu_seconds = cpu_seconds()?;
        // Exchanges that were all lost early must not shorten the run.
        if summary.started < options.clients.into() {
            summary.seconds = summary.seconds.max(options.duration.as_secs_f64());
        }
        summary.rate = summary.done as f64 / summary.seconds.max(f64::EPSILON);
        summary.drop_percent = 100.0 * summary.drops as f64 / summary.started.max(1) as f64;
        (summary.packets_sent, summary.send_errors) = (socket.sent, socket.send_errors);
        summary.duplicates = leases.overlaps();
        let latency = if options.leases.is_some() { &mut summary.renew } else { &mut summary.dora };
        *latency = Latency::of(&latencies);
        options.acks.iter().try_for_each(|path| leases.write(path))?;
        Ok(summary)
    }
}

fn place_of(xid: u32) -> usize {
    (xid % PLACES) as usize
}

/// Returns a new message for the place of the one with this transaction id.
fn next(last_xid: u32, kind: u8, holder: Holder) -> Question {
    Question { kind, xid: (last_xid + PLACES) & 0x00ff_ffff, elapsed_centiseconds: 0, holder }
}
