//! The main loop: it starts the exchanges that are due, sends, receives, and handles timeouts.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::time::{TimeSpec, TimeValLike};

use super::acks::{AckEvent, AckKind, AckWriter};
use super::exchange::{Exchange, ExchangeStep, Table};
use super::leases::{AddressClients, Held, read_held};
use super::options::{ExchangeKind, LoadOptions, RelayTargets, Retransmit, SECOND_NS};
use super::packet::{Fields, Reply, Style, Template, Templates, boot_file_checksum, kind};
use super::run_counters::RunCounters;
use super::socket::{BATCH, BatchSocket, RECEIVE_BUF};
use super::summary::Summary;
use crate::random::Random;

/// The interval at which the loop searches for overdue exchanges and flushes the ACK file.
const SCAN_NS: u64 = 5_000_000;
/// The same with `--joined`, because scanning a full table is expensive.
const JOINED_SCAN_NS: u64 = 50_000_000;
/// Limits the reading before a scan to four replies for each exchange of the largest table. Each
/// DHCPNAK causes a new request, so the socket may never be empty.
const CATCH_UP_BATCHES: usize = 4 * u16::MAX as usize / BATCH;

const SERVER_PORT: u16 = 67;

/// The number of exchanges in flight if the options have none.
const CLOSED_LOOP_WINDOW: u32 = 64;
const OPEN_LOOP_WINDOW: u32 = 20_000;

/// Runs the load until its duration or count is reached or `stop` is set. Returns the results.
///
/// # Errors
/// An address cannot be bound, a file cannot be read or written, or the work needs leases and there
/// are none.
pub fn run(options: &LoadOptions, stop: &AtomicBool) -> Result<Summary> {
    Engine::new(options)?.run(stop)
}

pub(super) struct Engine<'a> {
    options: &'a LoadOptions,
    style: Style,
    templates: Templates,
    sockets: Vec<BatchSocket>,
    servers: Vec<SocketAddrV4>,
    rotation: usize,
    table: Table,
    /// The leases that no open exchange uses.
    held: Vec<Held>,
    keep_leases: bool,
    address_clients: AddressClients,
    acks: Option<AckWriter>,
    random: Random,
    start: Instant,
    start_wall_us: u64,
    next_client: u32,
    counters: RunCounters,
}

impl<'a> Engine<'a> {
    pub(super) fn new(options: &'a LoadOptions) -> Result<Self> {
        let style = Style {
            client_id: !options.no_client_id,
            // On a link, the concentrator adds option 82, and removes it from the replies.
            option_82: !options.no_option_82 && options.link.is_none(),
            clients_per_relay: options.clients_per_relay,
            one_mac: options.one_mac,
            one_line: options.one_line,
            lines: options.lines,
            source_port: options.giaddrs.is_some(),
        };
        let window = options.outstanding.unwrap_or(match options.rate {
            Some(_) => OPEN_LOOP_WINDOW,
            None => CLOSED_LOOP_WINDOW,
        });
        let wall_us = || -> Result<u64> {
            let wall = SystemTime::now().duration_since(UNIX_EPOCH);
            Ok(wall.context("a clock before 1970")?.as_micros() as u64)
        };
        let held = match &options.leases {
            Some(path) => read_held(path, wall_us()?)?,
            None if options.work.has(ExchangeKind::Dora) => Vec::new(),
            None => bail!("this work needs leases: name the ACK file of an earlier run (--leases)"),
        };
        let acks = match &options.acks {
            Some(path) => Some(AckWriter::create(path, style)?),
            None => None,
        };
        let gateway = options.gateway.map(|gateway| gateway.0);
        ensure!(
            options.link.is_none() || gateway.is_some() || !options.work.has(ExchangeKind::Release),
            "clients on a link release by unicast: name the gateway's Ethernet address (--gateway)"
        );
        let mut sockets: Vec<BatchSocket> = match &options.link {
            Some(link) => vec![BatchSocket::on_link(link, gateway.unwrap_or_default())?],
            None => {
                let bind = |at: &SocketAddrV4| match options.giaddrs {
                    Some(_) => {
                        BatchSocket::bind(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, at.port()))
                    }
                    None => BatchSocket::bind(*at),
                };
                options.relays.iter().map(bind).collect::<Result<_>>()?
            }
        };
        sockets.iter_mut().for_each(|socket| socket.joins = options.joined);
        Ok(Engine {
            options,
            style,
            templates: Templates::new(style),
            sockets,
            servers: options.servers.clone(),
            rotation: 0,
            // If two runs use the same port one after the other, the second must not accept replies
            // to the first.
            table: Table::new(window, wall_us()? as u16),
            held,
            keep_leases: options.work.uses_leases(),
            address_clients: AddressClients::new(),
            acks,
            random: Random::new(options.seed),
            start: Instant::now(),
            // Read directly after `start`, so that no event is dated before it happened.
            start_wall_us: wall_us()?,
            next_client: 0,
            counters: RunCounters::default(),
        })
    }

    fn now(&self) -> u64 {
        self.start.elapsed().as_nanos() as u64
    }

    pub(super) fn run(mut self, stop: &AtomicBool) -> Result<Summary> {
        let end = self.options.duration.as_nanos() as u64;
        let linger = self.options.linger.as_nanos() as u64;
        let (mut next_scan, mut next_line, mut stopped) = (SCAN_NS, SECOND_NS, None);
        loop {
            let now = self.now();
            let (started, count) = (self.counters.summary.started, self.options.count);
            let all_begun = count.is_some_and(|count| started >= count);
            if stopped.is_none() && (now >= end || all_begun || stop.load(Ordering::Relaxed)) {
                stopped = Some(now);
                self.counters.summary.done_under_load = self.counters.summary.done;
            }
            match stopped {
                None => self.begin_due(now),
                Some(at) if self.table.is_idle() || now > at + linger => break,
                Some(_) => {}
            }
            self.flush();
            let received = self.receive();
            self.flush();
            // An exchange has two replies. In an open loop they would otherwise wait in our socket,
            // and count as too late.
            if received >= BATCH && self.options.rate.is_some() {
                self.receive();
                self.flush();
            }
            if now >= next_scan {
                self.overdue(now);
                self.flush();
                self.flush_acks()?;
                next_scan = now + if self.options.joined { JOINED_SCAN_NS } else { SCAN_NS };
            }
            if self.options.progress && now >= next_line {
                self.line(now);
                next_line += SECOND_NS;
            }
            if received == 0 {
                self.wait(next_scan, stopped.is_none());
            }
        }
        self.flush_acks()?;
        self.finish(stopped.unwrap_or(end))
    }

    /// Starts the exchanges that are due, but at most one batch, so that replies do not wait for
    /// long.
    fn begin_due(&mut self, now: u64) {
        let Summary { started, starved, .. } = self.counters.summary;
        let room = self.options.count.map_or(u64::MAX, |count| count.saturating_sub(started));
        match self.options.rate {
            Some(rate) => {
                let due = (now as f64 * rate / 1e9) as u64;
                let behind = due.saturating_sub(started + starved);
                if behind < self.begun_at_once().min(room) {
                    return;
                }
                for _ in 0..behind.min(BATCH as u64).min(room) {
                    if !self.begin(now) {
                        self.counters.summary.starved += 1;
                    }
                }
            }
            None => {
                for _ in 0..room.min(BATCH as u64) {
                    if self.table.is_full() || !self.begin(now) {
                        break;
                    }
                }
            }
        }
    }

    /// The least number of exchanges that an open loop begins together.
    fn begun_at_once(&self) -> u64 {
        if self.options.joined { BATCH as u64 } else { 1 }
    }

    /// Starts one exchange. Returns false if the table is full or there is no lease to use.
    fn begin(&mut self, now: u64) -> bool {
        let draw = self.random.draw();
        let mut work = self.options.work.pick(draw);
        if self.held.is_empty() && work != ExchangeKind::Dora {
            if !self.options.work.has(ExchangeKind::Dora) {
                return false;
            }
            work = ExchangeKind::Dora; // A mixed run has to begin somewhere.
        }
        let Some(index) = self.table.take() else { return false };
        let Held { client, address, server, ends_ns } = self.subject(work, draw);
        if ends_ns <= now {
            // The lease has ended. Its client sends nothing about it any more (RFC 2131 §4.4.5).
            self.table.release(index);
            return false;
        }
        self.table[index] = Exchange {
            xid: self.table.fresh_xid(index),
            client,
            step: match work {
                ExchangeKind::Dora => ExchangeStep::Offer,
                ExchangeKind::Renew => ExchangeStep::Renewal,
                other => ExchangeStep::Answer(other),
            },
            tries: 0,
            relay: (client as usize % self.sockets.len()) as u16,
            address,
            server,
            lease_ends_ns: ends_ns,
            first_ns: now,
            step_ns: now,
            deadline_ns: 0,
        };
        self.counters.summary.started += 1;
        self.transmit(index, now);
        if work == ExchangeKind::Release {
            self.address_clients.release(address);
            self.record(AckKind::Release, index, 0, false, now);
            self.counters.done(now);
            self.table.release(index);
        }
        true
    }

    /// Returns the subject of a new exchange: the next new client, or a lease.
    fn subject(&mut self, work: ExchangeKind, draw: u64) -> Held {
        let lease = || (draw >> 16) as usize % self.held.len();
        match work {
            ExchangeKind::Dora => {
                let number = self.next_client % self.options.clients.max(1);
                self.next_client = self.next_client.wrapping_add(1);
                Held {
                    client: self.options.first_client.wrapping_add(number),
                    address: Ipv4Addr::UNSPECIFIED,
                    server: Ipv4Addr::UNSPECIFIED,
                    ends_ns: u64::MAX,
                }
            }
            // There is only one exchange about a lease at a time. So the lease is removed from the
            // list until the exchange ends.
            ExchangeKind::Renew | ExchangeKind::Release => self.held.swap_remove(lease()),
            ExchangeKind::QueryIp | ExchangeKind::QueryMac | ExchangeKind::QueryClientId => {
                self.held[lease()]
            }
        }
    }

    /// Sends the message for the present step of the exchange, and sets its next deadline.
    fn transmit(&mut self, index: u16, now: u64) {
        let draw = self.random.draw();
        let exchange = &mut self.table[index];
        exchange.deadline_ns = now + self.options.timeout_ns(exchange.tries, draw);
        let (template, by_address): (&Template, bool) = match exchange.step {
            ExchangeStep::Offer => (&self.templates.discover, false),
            ExchangeStep::Ack => (&self.templates.request, false),
            ExchangeStep::Renewal => (&self.templates.renew, true),
            ExchangeStep::Answer(ExchangeKind::Release) => (&self.templates.release, true),
            ExchangeStep::Answer(ExchangeKind::QueryMac) => (&self.templates.query_mac, false),
            ExchangeStep::Answer(ExchangeKind::QueryClientId) => {
                (&self.templates.query_client_id, false)
            }
            ExchangeStep::Answer(_) => (&self.templates.query_ip, true),
            ExchangeStep::Free => return,
        };
        let relay = usize::from(exchange.relay);
        let offset = self.options.giaddrs.map_or(0, |count| exchange.client % count);
        let giaddr = |first: &SocketAddrV4| Ipv4Addr::from(first.ip().to_bits() + offset);
        let fields = Fields {
            xid: exchange.xid,
            secs: ((now - exchange.first_ns) / SECOND_NS).min(0xffff) as u16,
            client: exchange.client,
            giaddr: self.options.relays.get(relay).map_or(Ipv4Addr::UNSPECIFIED, giaddr),
            ciaddr: if by_address { exchange.address } else { Ipv4Addr::UNSPECIFIED },
            requested: exchange.address,
            server: exchange.server,
        };
        let on_link = match exchange.step {
            ExchangeStep::Answer(ExchangeKind::Release) => exchange.server,
            _ => Ipv4Addr::BROADCAST,
        };
        let on_link = [SocketAddrV4::new(on_link, SERVER_PORT)];
        let destinations = match self.options.to {
            _ if self.options.link.is_some() => &on_link[..],
            RelayTargets::All => &self.servers[..],
            RelayTargets::First => &self.servers[..1],
            RelayTargets::Rotate => {
                self.rotation = (self.rotation + 1) % self.servers.len();
                &self.servers[self.rotation..=self.rotation]
            }
        };
        self.sockets[relay].queue(destinations, |out| template.write(&fields, out));
    }

    fn flush(&mut self) {
        self.sockets.iter_mut().for_each(BatchSocket::flush);
    }

    fn receive(&mut self) -> usize {
        let mut total = 0;
        for relay in 0..self.sockets.len() {
            let count = self.sockets[relay].receive(false);
            if count == 0 {
                continue;
            }
            total += count;
            let now = self.now();
            for index in 0..count {
                // The packet is copied, because the next packet of the exchange uses the same
                // socket.
                let mut packet = [0u8; RECEIVE_BUF];
                let (datagram, _) = self.sockets[relay].datagram(index);
                let length = datagram.len();
                packet[..length].copy_from_slice(datagram);
                self.reply(&packet[..length], now);
            }
        }
        self.counters.summary.packets_received += total as u64;
        total
    }

    /// Advances the exchange that a reply belongs to.
    fn reply(&mut self, packet: &[u8], now: u64) {
        let reply = Reply::read(packet);
        let place = reply.and_then(|reply| Some((reply, self.table.find(reply.xid)?)));
        let Some((reply, index)) = place else {
            self.counters.summary.extra_replies += 1;
            if let Some(reply) = reply {
                self.record_late(&reply, now);
            }
            return;
        };
        match (self.table[index].step, reply.kind) {
            (ExchangeStep::Offer, kind::OFFER) => self.offered(index, &reply, now),
            (ExchangeStep::Ack | ExchangeStep::Renewal, kind::ACK) => {
                self.acknowledged(index, &reply, now)
            }
            (ExchangeStep::Ack | ExchangeStep::Renewal, kind::NAK) => {
                self.refused(index, &reply, now)
            }
            (
                ExchangeStep::Answer(_),
                kind::LEASEACTIVE | kind::LEASEUNASSIGNED | kind::LEASEUNKNOWN,
            ) => self.answered(index, reply.kind, now),
            _ => {
                self.counters.summary.extra_replies += 1;
                self.record_late(&reply, now);
            }
        }
    }

    fn offered(&mut self, index: u16, reply: &Reply<'_>, now: u64) {
        let exchange = &mut self.table[index];
        self.counters.discover_offer.record(now - exchange.step_ns);
        if self.style.option_82 && !reply.echoes_relay_of(exchange.client, self.style) {
            self.counters.summary.option_82_faults += 1;
        }
        exchange.address = reply.yiaddr;
        exchange.server = reply.server;
        exchange.step = ExchangeStep::Ack;
        exchange.step_ns = now;
        exchange.tries = 0;
        self.transmit(index, now);
    }

    fn acknowledged(&mut self, index: u16, reply: &Reply<'_>, now: u64) {
        let exchange = &mut self.table[index];
        exchange.address = reply.yiaddr;
        exchange.server = reply.server;
        let exchange = *exchange;
        let kind = match exchange.step {
            ExchangeStep::Renewal => {
                self.counters.renew.record(now - exchange.step_ns);
                AckKind::Renew
            }
            _ => {
                self.counters.request_ack.record(now - exchange.step_ns);
                self.counters.dora.record(now - exchange.first_ns);
                AckKind::Dora
            }
        };
        let Exchange { client, address, server, .. } = exchange;
        let echoed = reply.echoes_relay_of(client, self.style);
        if self.style.option_82 && !echoed {
            self.counters.summary.option_82_faults += 1;
        }
        let checksum = &mut self.counters.summary.boot_file_checksum;
        *checksum = checksum.wrapping_add(boot_file_checksum(client, reply.file));
        let seconds = (now / SECOND_NS) as u32;
        let expires = seconds.saturating_add(reply.lease_seconds);
        if self.address_clients.promise(address, client, seconds, expires) {
            self.counters.summary.duplicates += 1;
        }
        self.counters.ack(now);
        self.record(kind, index, reply.lease_seconds, echoed, now);
        if self.keep_leases {
            let ends_ns = now.saturating_add(u64::from(reply.lease_seconds) * SECOND_NS);
            self.held.push(Held { client, address, server, ends_ns });
        }
        self.complete(index, now);
    }

    fn refused(&mut self, index: u16, reply: &Reply<'_>, now: u64) {
        self.counters.summary.naks += 1;
        let selecting = self.table[index].step == ExchangeStep::Ack;
        if !selecting {
            self.counters.summary.renewals_refused += 1;
            let Exchange { client, address, .. } = self.table[index];
            let (kind, server) = (AckKind::Refused, reply.server);
            self.write(AckEvent { kind, client, address, server, ..self.event(now) });
        }
        if selecting && self.options.retransmit != Retransmit::Never {
            self.start_again(index, now);
        } else {
            self.table.release(index);
        }
    }

    fn answered(&mut self, index: u16, kind: u8, now: u64) {
        self.counters.query.record(now - self.table[index].step_ns);
        match kind {
            kind::LEASEACTIVE => self.counters.summary.query_active += 1,
            kind::LEASEUNASSIGNED => self.counters.summary.query_unassigned += 1,
            _ => self.counters.summary.query_unknown += 1,
        }
        self.complete(index, now);
    }

    fn complete(&mut self, index: u16, now: u64) {
        let Exchange { client, first_ns, .. } = self.table[index];
        self.counters.done(now);
        self.counters.waited(client, first_ns, now);
        self.table.release(index);
    }

    /// Starts again with a DISCOVER and a new transaction. The waiting time of the client still
    /// counts from its first packet.
    fn start_again(&mut self, index: u16, now: u64) {
        let xid = self.table.fresh_xid(index);
        let exchange = &mut self.table[index];
        exchange.xid = xid;
        exchange.step = ExchangeStep::Offer;
        exchange.step_ns = now;
        exchange.tries = 0;
        self.transmit(index, now);
    }

    /// Repeats messages that were not answered in time, or gives their exchanges up.
    fn overdue(&mut self, now: u64) {
        // Retransmitting a full table causes more replies than one turn of the loop reads. Without
        // this, replies would wait in the socket for seconds and be recorded with the wrong time.
        for _ in 0..CATCH_UP_BATCHES {
            if self.options.retransmit == Retransmit::Never || self.receive() < BATCH {
                break;
            }
        }
        for index in self.table.places() {
            let exchange = self.table[index];
            if exchange.step == ExchangeStep::Free || exchange.deadline_ns > now {
                continue;
            }
            if exchange.step == ExchangeStep::Renewal && exchange.lease_ends_ns <= now {
                self.counters.summary.lapsed += 1;
                self.counters.waited(exchange.client, exchange.first_ns, now);
                self.table.release(index);
                continue;
            }
            if self.options.retransmit == Retransmit::Never {
                self.give_up(index, now);
                continue;
            }
            self.counters.summary.retransmissions += 1;
            self.table[index].tries += 1;
            if exchange.step == ExchangeStep::Ack
                && exchange.tries + 1 >= self.options.request_tries
            {
                self.start_again(index, now);
            } else {
                self.transmit(index, now);
            }
        }
    }

    fn give_up(&mut self, index: u16, now: u64) {
        let Exchange { client, address, server, lease_ends_ns, first_ns, step, .. } =
            self.table[index];
        self.counters.summary.drops += 1;
        self.counters.waited(client, first_ns, now);
        if step == ExchangeStep::Renewal {
            // Its client still has the lease.
            self.held.push(Held { client, address, server, ends_ns: lease_ends_ns });
        }
        self.table.release(index);
    }

    fn record(&mut self, kind: AckKind, index: u16, lease_seconds: u32, echoed: bool, now: u64) {
        let Exchange { client, address, server, .. } = self.table[index];
        let event = self.event(now);
        self.write(AckEvent { kind, client, address, lease_seconds, server, echoed, ..event });
    }

    /// Records a DHCPACK that arrived after the end of its exchange. It is a promise of its server
    /// like any other. If all clients have one hardware address, the client is unknown, so nothing
    /// is recorded.
    fn record_late(&mut self, reply: &Reply<'_>, now: u64) {
        let is_known = reply.kind == kind::ACK && !self.style.one_mac;
        let Some(client) = reply.client.filter(|_| is_known) else { return };
        let Reply { yiaddr: address, lease_seconds, server, .. } = *reply;
        let (kind, echoed) = (AckKind::Late, reply.echoes_relay_of(client, self.style));
        let event = self.event(now);
        self.write(AckEvent { kind, client, address, lease_seconds, server, echoed, ..event });
    }

    /// Returns an event with the present time. The caller sets all other fields.
    fn event(&self, now: u64) -> AckEvent {
        let monotonic_us = now / 1000;
        AckEvent {
            monotonic_us,
            // The wall clock is read only once, at the start. So the order of the lines does not
            // change if that clock is set.
            wall_us: self.start_wall_us + monotonic_us,
            kind: AckKind::Late,
            client: 0,
            address: Ipv4Addr::UNSPECIFIED,
            lease_seconds: 0,
            server: Ipv4Addr::UNSPECIFIED,
            echoed: false,
        }
    }

    fn write(&mut self, event: AckEvent) {
        if let Some(acks) = &mut self.acks {
            acks.write(&event);
        }
    }

    fn flush_acks(&mut self) -> Result<()> {
        match &mut self.acks {
            Some(acks) => acks.flush().context("cannot write the ACK file"),
            None => Ok(()),
        }
    }

    /// Sleeps until a datagram arrives, an exchange is due, or the next scan is due.
    fn wait(&self, next_scan: u64, beginning: bool) {
        let now = self.now();
        let mut until = next_scan;
        if let (Some(rate), true) = (self.options.rate, beginning) {
            let begun = self.counters.summary.started + self.counters.summary.starved;
            until = until.min(((begun + self.begun_at_once()) as f64 * 1e9 / rate) as u64);
        }
        if until <= now {
            return;
        }
        let mut descriptors: Vec<PollFd<'_>> = self
            .sockets
            .iter()
            .map(|socket| PollFd::new(socket.descriptor(), PollFlags::POLLIN))
            .collect();
        let timeout = TimeSpec::nanoseconds((until - now) as i64);
        // The result does not matter, because the loop checks the clock and the sockets in any
        // case.
        let _ = ppoll(&mut descriptors, Some(timeout), None);
    }

    fn line(&self, now: u64) {
        let Summary { started, done, drops, naks, retransmissions, .. } = self.counters.summary;
        eprintln!(
            "{:7.1} s: started {started} done {done} drops {drops} naks {naks} \
             retransmissions {retransmissions}",
            now as f64 / 1e9
        );
    }

    fn finish(mut self, stopped: u64) -> Result<Summary> {
        let now = self.now();
        let mut waiting_for_ack = false;
        for index in self.table.places() {
            let Exchange { client, first_ns, step, .. } = self.table[index];
            if step != ExchangeStep::Free {
                self.counters.summary.unfinished += 1;
                self.counters.waited(client, first_ns, now);
                waiting_for_ack |= !matches!(step, ExchangeStep::Answer(_));
            }
        }
        if waiting_for_ack {
            self.counters.ack(now);
        }
        self.counters.summary.send_errors = self.sockets.iter().map(|each| each.send_errors).sum();
        self.counters.summary.packets_sent = self.sockets.iter().map(|each| each.sent).sum();
        self.counters.finish(stopped, self.options.rate.is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::super::null_server::answer;
    use super::super::packet::BUF;
    use super::*;
    use std::net::UdpSocket;
    use std::time::Duration;

    #[test]
    fn an_event_is_not_dated_before_it_happens() -> Result<()> {
        let local = |port| SocketAddrV4::new(Ipv4Addr::LOCALHOST, port);
        let options = LoadOptions::new(vec![local(67)], local(0));
        let engine = Engine::new(&options)?;
        let before = SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros() as u64;
        let dated = engine.event(engine.now()).wall_us;
        // Rounding can lose one microsecond.
        assert!(dated + 1 >= before, "{} µs too early", before - dated);
        Ok(())
    }

    #[test]
    fn replies_that_have_arrived_are_read_before_a_retransmission() -> Result<()> {
        const CLIENTS: u32 = 3 * BATCH as u32;
        let local = |port| SocketAddrV4::new(Ipv4Addr::LOCALHOST, port);
        let server = UdpSocket::bind(local(0))?;
        let mut options = LoadOptions::new(vec![local(server.local_addr()?.port())], local(0));
        options.outstanding = Some(CLIENTS);
        options.retransmit = Retransmit::Every(Duration::from_nanos(1));
        let mut engine = Engine::new(&options)?;
        let (mut request, mut reply) = ([0; BUF], [0; BUF]);
        for _ in 0..CLIENTS {
            assert!(engine.begin(0));
            engine.flush();
            let (length, from) = server.recv_from(&mut request)?;
            let length = answer(&request[..length], Ipv4Addr::LOCALHOST, &mut reply);
            server.send_to(&reply[..length.context("no offer")?], from)?;
        }
        engine.overdue(engine.now());
        assert_eq!(engine.counters.summary.retransmissions, 0);
        Ok(())
    }
}
