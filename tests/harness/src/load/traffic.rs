//! Packets from all subscribers of a concentrator, and from senders that it must refuse, while it
//! restarts. They show how long subscribers are cut off, and which senders pass wrongly.
//!
//! One thread sends on the link of the subscribers. Each sender has its own Ethernet address and
//! numbers its packets. Another thread, in a second namespace, receives the forwarded packets. A
//! missing number is a lost packet. Between two phases, a command restarts the concentrator.
//!
//! A kernel with too little processor time loses packets, too. So nothing may be lost in the first
//! phase, before the restart.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Args;
use serde::Serialize;

use super::acks::{AckKind, read_acks};
use super::link::{self, MacAddress, Route};
use super::options::parse_duration;
use super::socket::BatchSocket;
use crate::netns::Namespace;

/// The options of a measurement.
#[derive(Args, Clone, Debug)]
pub struct TrafficOptions {
    /// The subscribers: ACK files of runs on the link, in the order of the runs
    #[arg(long, required = true, value_name = "FILE")]
    pub acks: Vec<PathBuf>,

    /// The network namespace of the subscribers
    #[arg(long, value_name = "NAMESPACE")]
    pub from: String,

    /// Their interface
    #[arg(long, value_name = "INTERFACE", default_value = "eth0")]
    pub link: String,

    /// The concentrator's Ethernet address on that link
    #[arg(long, value_name = "MAC")]
    pub gateway: MacAddress,

    /// The network namespace of the receiver
    #[arg(long, value_name = "NAMESPACE")]
    pub receiver: String,

    /// The receiver's address, to which all packets are sent
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub to: SocketAddrV4,

    /// Each sender sends a packet so often
    #[arg(long, default_value = "250ms", value_parser = parse_duration)]
    pub interval: Duration,

    /// The first of the addresses that are in the subscribers' network and leased to nobody
    #[arg(long, value_name = "ADDRESS")]
    pub free: Ipv4Addr,

    /// So many senders of each kind that must not pass
    #[arg(long, default_value_t = 50)]
    pub forged: u32,

    /// How long packets flow before the command
    #[arg(long, default_value = "1s", value_parser = parse_duration)]
    pub before: Duration,

    /// The shell command that restarts the concentrator. Time counts from its end
    #[arg(long, value_name = "COMMAND")]
    pub then: String,

    /// How long packets flow after the command
    #[arg(long, default_value = "5s", value_parser = parse_duration)]
    pub after: Duration,
}

/// A kind of sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SenderKind {
    /// It has a lease for its address: its packets must pass, those of all other kinds must not.
    Subscriber,
    /// It uses a subscriber's address with an Ethernet address of its own.
    Neighbour,
    /// It uses an address of the subscribers' network that is leased to nobody.
    Free,
    /// It uses an address of another network.
    Foreign,
    /// It released its address and still uses it.
    Released,
}

/// Packets that the receiver got from one kind of senders. Times count from the end of the command.
#[derive(Clone, Debug, Serialize)]
pub struct KindSummary {
    /// The kind.
    pub kind: SenderKind,
    /// The number of senders.
    pub senders: usize,
    /// The number of senders of which every packet passed before the command.
    pub all_passed_before: usize,
    /// The number of senders of which any packet passed before the command.
    pub any_passed_before: usize,
    /// The number of senders whose last packet passed.
    pub passing_at_end: usize,
    /// The time at which the last lost packet was sent, of the senders that pass at the end. 0 if
    /// none was lost after the command.
    pub last_lost_ms: f64,
    /// The same for the median of the senders.
    pub median_last_lost_ms: f64,
    /// The time at which the last packet was sent that passed. `None` if none did.
    pub last_passed_ms: Option<f64>,
}

/// The result of a measurement.
#[derive(Clone, Debug, Serialize)]
pub struct TrafficSummary {
    /// Packets sent.
    pub sent: u64,
    /// Packets that the receiver got.
    pub received: u64,
    /// The duration of the command.
    pub command_ms: f64,
    /// By kind of sender.
    pub kinds: Vec<KindSummary>,
}

#[derive(Clone, Copy, Debug)]
struct Sender {
    kind: SenderKind,
    hardware: [u8; 6],
    address: Ipv4Addr,
}

/// The first octets of the Ethernet addresses of senders that were never clients.
const FORGED_HARDWARE: [u8; 2] = [0x02, 0x66];
const FOREIGN: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 1);
const SOURCE_PORT: u16 = 9;
/// The most packets that are sent at once, also after a pause. The kernel has a queue of 1,000
/// packets for each processor.
const BURST_MAX: u64 = 256;
/// The time in which the last packets arrive after the sender has ended.
const IN_FLIGHT: Duration = Duration::from_millis(300);

/// Returns the senders, according to the leases that the clients of earlier runs had at the end.
fn senders(options: &TrafficOptions) -> Result<Vec<Sender>> {
    let mut last = BTreeMap::new();
    for path in &options.acks {
        for ack in read_acks(path)? {
            if !matches!(ack.kind, AckKind::Late | AckKind::Refused) {
                last.insert(ack.address, (ack.kind, ack.mac));
            }
        }
    }
    let mut senders: Vec<Sender> = last
        .into_iter()
        .map(|(address, (kind, hardware))| {
            let is_released = kind == AckKind::Release;
            let kind = if is_released { SenderKind::Released } else { SenderKind::Subscriber };
            Sender { kind, hardware, address }
        })
        .collect();
    let leased: Vec<Ipv4Addr> = senders
        .iter()
        .filter(|sender| sender.kind == SenderKind::Subscriber)
        .map(|sender| sender.address)
        .collect();
    ensure!(!leased.is_empty(), "no client of the ACK files has a lease");
    let after = |address: Ipv4Addr, number: u32| Ipv4Addr::from_bits(address.to_bits() + number);
    for number in 0..options.forged {
        let victim = leased[number as usize * 7 % leased.len()];
        for (kind, address) in [
            (SenderKind::Neighbour, victim),
            (SenderKind::Free, after(options.free, number)),
            (SenderKind::Foreign, after(FOREIGN, number % 250)),
        ] {
            let [a, b, c, d] = (number << 4 | kind as u32).to_be_bytes();
            let hardware = [FORGED_HARDWARE[0], FORGED_HARDWARE[1], a, b, c, d];
            senders.push(Sender { kind, hardware, address });
        }
    }
    Ok(senders)
}

/// The content of a packet: its sender, its number at this sender, and the time at which it was
/// sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Mark {
    sender: u32,
    number: u32,
    sent_ns: u64,
}

impl Mark {
    fn encode(self) -> [u8; 16] {
        let mut octets = [0; 16];
        octets[..4].copy_from_slice(&self.sender.to_be_bytes());
        octets[4..8].copy_from_slice(&self.number.to_be_bytes());
        octets[8..].copy_from_slice(&self.sent_ns.to_be_bytes());
        octets
    }

    fn decode(octets: &[u8]) -> Option<Mark> {
        let (sender, rest) = octets.split_first_chunk()?;
        let (number, rest) = rest.split_first_chunk()?;
        Some(Mark {
            sender: u32::from_be_bytes(*sender),
            number: u32::from_be_bytes(*number),
            sent_ns: u64::from_be_bytes(rest.try_into().ok()?),
        })
    }
}

/// Packets that the receiver got from one sender. Times are nanoseconds since the start.
#[derive(Clone, Copy, Debug, Default)]
struct Track {
    /// The number that its next packet must have.
    next: u32,
    /// The time at which the first packet after the last lost one was sent.
    lost_until_ns: u64,
    lost_before: bool,
    passed_before: bool,
    last_passed_ns: Option<u64>,
}

impl Track {
    fn receive(&mut self, mark: Mark, command_began_ns: u64) {
        let is_before = mark.sent_ns < command_began_ns;
        if mark.number != self.next {
            self.lost_until_ns = mark.sent_ns;
            self.lost_before |= is_before;
        }
        self.next = mark.number + 1;
        self.passed_before |= is_before;
        self.last_passed_ns = Some(mark.sent_ns);
    }
}

/// The times that both threads and the command share.
struct Clock {
    start: Instant,
    command_began_ns: AtomicU64,
    sender_stops: AtomicBool,
    receiver_stops: AtomicBool,
}

impl Clock {
    fn now(&self) -> u64 {
        self.start.elapsed().as_nanos() as u64
    }
}

/// Lets all senders send, and runs the command. Returns which senders passed, and when.
///
/// # Errors
/// A namespace, interface or file is missing, or the command failed.
pub fn measure_traffic(options: &TrafficOptions) -> Result<TrafficSummary> {
    let senders = senders(options)?;
    let clock = Clock {
        start: Instant::now(),
        command_began_ns: AtomicU64::new(u64::MAX),
        sender_stops: AtomicBool::new(false),
        receiver_stops: AtomicBool::new(false),
    };
    let (from, to) = (Namespace::named(&options.from), Namespace::named(&options.receiver));
    let receiver = to.run(|| Ok(UdpSocket::bind(options.to)?)).context("the receiver")?;
    let link = from.run(|| link::open(&options.link)).context("the subscribers")?;
    std::thread::scope(|scope| {
        let received = scope.spawn(|| receive(receiver, &senders, &clock));
        let sent = scope.spawn(|| send(link, &senders, options, &clock));
        std::thread::sleep(options.before);
        let began = clock.now();
        clock.command_began_ns.store(began, Ordering::Relaxed);
        let status = Command::new("sh").args(["-c", &options.then]).status();
        let restarted = clock.now();
        if status.as_ref().is_ok_and(|status| status.success()) {
            std::thread::sleep(options.after);
        }
        clock.sender_stops.store(true, Ordering::Relaxed);
        let sent = sent.join().expect("the sender does not panic")?;
        std::thread::sleep(IN_FLIGHT);
        clock.receiver_stops.store(true, Ordering::Relaxed);
        let (tracks, received) = received.join().expect("the receiver does not panic")?;
        ensure!(status.context("cannot run sh")?.success(), "{:?} failed", options.then);
        Ok(TrafficSummary {
            sent: sent.iter().map(|count| u64::from(*count)).sum(),
            received,
            command_ms: (restarted - began) as f64 / 1e6,
            kinds: summarize(&senders, &sent, &tracks, restarted),
        })
    })
}

/// Sends packets until it is stopped. Returns the number of packets of each sender.
fn send(
    link: OwnedFd,
    senders: &[Sender],
    options: &TrafficOptions,
    clock: &Clock,
) -> Result<Vec<u32>> {
    let mut link: BatchSocket = BatchSocket::new(link, Some(options.gateway.0))?;
    let mut sent = vec![0u32; senders.len()];
    let spacing_ns = options.interval.as_nanos() as f64 / senders.len() as f64;
    let (begin, mut total) = (clock.now(), 0u64);
    while !clock.sender_stops.load(Ordering::Relaxed) {
        let now = clock.now();
        let due = ((now - begin) as f64 / spacing_ns) as u64;
        let due = due.min(total + BURST_MAX);
        while total < due {
            let at = (total % senders.len() as u64) as usize;
            let sender = senders[at];
            let route = Route {
                from_hardware: sender.hardware,
                to_hardware: options.gateway.0,
                from: SocketAddrV4::new(sender.address, SOURCE_PORT),
                to: options.to,
            };
            let mark = Mark { sender: at as u32, number: sent[at], sent_ns: now };
            link.queue_frame(&route, &mark.encode());
            sent[at] += 1;
            total += 1;
        }
        link.flush();
        std::thread::sleep(Duration::from_millis(1));
    }
    Ok(sent)
}

fn receive(socket: UdpSocket, senders: &[Sender], clock: &Clock) -> Result<(Vec<Track>, u64)> {
    let mut socket: BatchSocket = BatchSocket::new(socket.into(), None)?;
    let (mut tracks, mut total) = (vec![Track::default(); senders.len()], 0);
    loop {
        let stops = clock.receiver_stops.load(Ordering::Relaxed);
        let count = socket.receive(false);
        if stops && count == 0 {
            return Ok((tracks, total));
        }
        let command_began_ns = clock.command_began_ns.load(Ordering::Relaxed);
        for index in 0..count {
            let (datagram, from) = socket.datagram(index);
            let Some(mark) = Mark::decode(datagram) else { continue };
            let at = mark.sender as usize;
            let is_senders = senders
                .get(at)
                .is_some_and(|sender| from.is_some_and(|from| *from.ip() == sender.address));
            if is_senders {
                tracks[at].receive(mark, command_began_ns);
                total += 1;
            }
        }
        if count == 0 {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

fn summarize(
    senders: &[Sender],
    sent: &[u32],
    tracks: &[Track],
    restarted: u64,
) -> Vec<KindSummary> {
    let since = |at: u64| at.saturating_sub(restarted) as f64 / 1e6;
    let mut kinds: Vec<SenderKind> = senders.iter().map(|sender| sender.kind).collect();
    kinds.sort_unstable();
    kinds.dedup();
    let of_kind = |kind| {
        let each = senders.iter().zip(sent).zip(tracks);
        let each = each.filter(|((sender, _), _)| sender.kind == kind);
        let each: Vec<_> = each.map(|((_, sent), track)| (*sent, *track)).collect();
        let count = |of: fn(&(u32, Track)) -> bool| each.iter().filter(|each| of(each)).count();
        let passing = |(sent, track): &(u32, Track)| track.next == *sent;
        let mut lost: Vec<u64> = each
            .iter()
            .filter(|each| passing(each))
            .map(|(_, track)| track.lost_until_ns)
            .collect();
        lost.sort_unstable();
        KindSummary {
            kind,
            senders: each.len(),
            all_passed_before: count(|(_, track)| track.passed_before && !track.lost_before),
            any_passed_before: count(|(_, track)| track.passed_before),
            passing_at_end: count(|(sent, track)| track.next == *sent),
            last_lost_ms: lost.last().copied().map_or(0.0, since),
            median_last_lost_ms: lost.get(lost.len() / 2).copied().map_or(0.0, since),
            last_passed_ms: each
                .iter()
                .filter_map(|(_, track)| track.last_passed_ns)
                .max()
                .map(|at| (at as f64 - restarted as f64) / 1e6),
        }
    };
    kinds.into_iter().map(of_kind).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn track(numbers: &[u32]) -> Track {
        let mut track = Track::default();
        for number in numbers {
            let sent_ns = u64::from(*number) * SECOND;
            track.receive(Mark { sender: 0, number: *number, sent_ns }, 3 * SECOND);
        }
        track
    }

    fn summary(kind: SenderKind, tracks: &[Track]) -> KindSummary {
        let sender = Sender { kind, hardware: [0; 6], address: Ipv4Addr::UNSPECIFIED };
        let (senders, sent) = (vec![sender; tracks.len()], vec![10; tracks.len()]);
        summarize(&senders, &sent, tracks, 4 * SECOND).remove(0)
    }

    #[test]
    fn a_packet_is_read_back_and_nothing_shorter() {
        let mark = Mark { sender: 7, number: 8, sent_ns: 9 << 40 };
        assert_eq!(Mark::decode(&mark.encode()), Some(mark));
        assert_eq!(Mark::decode(&mark.encode()[..15]), None);
    }

    #[test]
    fn a_subscribers_outage_lasts_until_the_packet_after_its_last_loss() {
        let never = track(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
        let twice = track(&[0, 1, 2, 5, 7, 8, 9]);
        let found = summary(SenderKind::Subscriber, &[never, twice, twice]);
        assert_eq!((found.all_passed_before, found.passing_at_end), (3, 3));
        assert_eq!((found.last_lost_ms, found.median_last_lost_ms), (3000.0, 3000.0));
        let found = summary(SenderKind::Subscriber, &[never]);
        assert_eq!(found.last_lost_ms, 0.0);
    }

    #[test]
    fn a_subscriber_that_stays_cut_off_is_not_passing() {
        let found = summary(SenderKind::Subscriber, &[track(&[0, 2]), track(&[]), track(&[9])]);
        assert_eq!((found.all_passed_before, found.any_passed_before), (0, 1));
        assert_eq!(found.passing_at_end, 1);
    }

    #[test]
    fn a_forged_packet_that_passed_is_known_with_its_time() {
        let found = summary(SenderKind::Free, &[track(&[]), track(&[5])]);
        assert_eq!(found.last_passed_ms, Some(1000.0));
        assert_eq!(summary(SenderKind::Free, &[track(&[])]).last_passed_ms, None);
    }
}
