//! The DHCPv6 clients of the soak: routers that want an address and a prefix.
//!
//! They take turns. Most of them renew, some release, and some fall silent but use their leases to
//! the end. A new router takes the place of each that leaves. Some move to another line, or restart
//! several times in a row. Each server gets its copy of a message after its own delay, and sometimes
//! twice. Every Reply is checked on arrival.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddrV6, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client6::{Client6, LINK};
use tests::holders6::Holders6;
use tests::lab::address6;
use tests::load::mac_of;
use tests::member::MemberProcess;
use tests::netns::Namespace;
use tests::packet6::{Lease6, Packet6, kind, option};
use tests::random::Random;
use tests::task::Task;
use tests::wait;

const ROUTERS: u32 = 500;
const FIRST_ROUTER: u32 = 0x0600_0000;
/// The time from one router's turn to that of the next.
const TURN: Duration = Duration::from_millis(10);
const RETRY: Duration = Duration::from_millis(250);
/// A Release is given up after this time. All other messages are repeated until they are answered.
const RELEASE_PATIENCE: Duration = Duration::from_secs(1);
/// The longest delay on the way to a server, in milliseconds.
const DELAY_MILLIS_MAX: usize = 200;
/// How often a router restarts in one loop.
const RESTARTS: u8 = 5;
/// Replies of a kind that must follow a fault: proof that service went on.
const REPLIES_ENOUGH: u64 = 3;

/// The IPv6 part of network.toml. Its leases are short, so that those of silent routers end.
pub(crate) fn network(length: u8) -> String {
    let network = tests::cluster::NETWORK6.replace("\"1h\"", "\"3m\"").replace("\"2h\"", "\"4m\"");
    network.replace("/40", "/43").replace("length = 56", &format!("length = {length}"))
}

/// The routers, which run beside the test.
pub(crate) struct Routers {
    state: Arc<Mutex<State>>,
    _task: Task<()>,
}

struct State {
    routers: Vec<Router>,
    holders: Holders6,
    random: Random,
    /// The delegated length, or `None` while it is being changed.
    length: Option<u8>,
    /// Routers finish what they do, and begin only what they need to have both leases.
    is_resting: bool,
    may_move: bool,
    /// Replies with both leases, by server and by the type of the question.
    replies: BTreeMap<(IpAddr, u8), u64>,
    failure: Option<anyhow::Error>,
}

#[derive(Default)]
struct Router {
    number: u32,
    server_duid: Vec<u8>,
    leases: Vec<Lease6>,
    /// The length has changed since the router's last exchange began, so its prefix may be taken back.
    is_renumbered: bool,
    exchanges: u32,
    moves: u8,
    /// True until both leases were renewed on the new line.
    is_moving: bool,
    /// The restarts that are left of its loop.
    restarts: u8,
    asking: Option<Question>,
}

struct Question {
    packet: Packet6,
    began: Instant,
    due: Instant,
    /// [`Router::is_renumbered`] when the exchange began.
    was_renumbered: bool,
}

impl Routers {
    pub(crate) fn start(
        clients: Namespace,
        servers: Vec<SocketAddrV6>,
        length: u8,
        seed: u64,
    ) -> Self {
        let state = Arc::new(Mutex::new(State {
            routers: (FIRST_ROUTER..FIRST_ROUTER + ROUTERS).map(Router::new).collect(),
            holders: Holders6::default(),
            random: Random::new(seed),
            length: Some(length),
            is_resting: false,
            may_move: true,
            replies: BTreeMap::new(),
            failure: None,
        }));
        let shared = Arc::clone(&state);
        let _task = Task::start(Some(clients), move |stop| {
            let failure = relay(&shared, &servers, stop).err();
            lock(&shared).failure = failure;
            Ok(())
        });
        Routers { state, _task }
    }

    /// Says that the configuration changes. `length` is the delegated length at all members, or
    /// `None` while that is being changed.
    pub(crate) fn expect_length(&self, length: Option<u8>) {
        let mut state = lock(&self.state);
        state.length = length;
        state.routers.iter_mut().for_each(|router| router.is_renumbered = true);
    }

    /// Keeps routers on their lines while `change` changes their identity at all members.
    // [AV-S2] A lease takes a new identity only on its stored line.
    pub(crate) fn change_identity(&self, change: impl FnOnce() -> Result<()>) -> Result<()> {
        lock(&self.state).may_move = false;
        self.until("the end of all moves", |state| state.routers.iter().all(|it| !it.is_moving))?;
        change()?;
        let length = lock(&self.state).length;
        self.expect_length(length);
        // A server that has missed the new identity would not recognize it on another line.
        self.until("a renewal by every router", |state| {
            state.routers.iter().all(Router::is_known)
        })?;
        lock(&self.state).may_move = true;
        Ok(())
    }

    /// Waits until new routers were served and old ones renewed, by this server or by any.
    pub(crate) fn served(&self, by: Option<u64>) -> Result<()> {
        let counts = |state: &State| [kind::REQUEST, kind::RENEW].map(|kind| state.count(by, kind));
        let before = counts(&lock(&self.state));
        self.until(&format!("DHCPv6 service by {by:?}"), |state| {
            counts(state).iter().zip(before).all(|(now, then)| *now >= then + REPLIES_ENOUGH)
        })
    }

    /// Demands that every router gets both leases, and that every member has them. Returns the
    /// number of Replies so far. The routers then rest, so that the members can become level.
    pub(crate) fn check(&self, members: &[MemberProcess]) -> Result<u64> {
        lock(&self.state).is_resting = true;
        self.until("an address and a prefix for every router", |state| {
            state.routers.iter().all(|it| it.asking.is_none() && it.is_content(state.length))
        })?;
        let state = lock(&self.state);
        let held: BTreeSet<String> = state.routers.iter().flat_map(Router::lines).collect();
        for member in members {
            wait::success(|| {
                let listed = active_leases(member)?;
                let lost: Vec<_> = held.difference(&listed).take(10).collect();
                ensure!(lost.is_empty(), "{} lacks {lost:?}", member.name);
                Ok(())
            })?;
        }
        Ok(state.replies.values().sum())
    }

    /// Ends the rest after a check.
    pub(crate) fn resume(&self) {
        lock(&self.state).is_resting = false;
    }

    fn until(&self, what: &str, holds: impl Fn(&State) -> bool) -> Result<()> {
        wait::until(what, wait::TIMEOUT, || {
            let mut state = lock(&self.state);
            state.failure.take().map(Err).or_else(|| holds(&state).then_some(Ok(())))
        })?
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().expect("the routers do not panic")
}

/// Returns each active IPv6 lease of a member, as [`Router::lines`] does.
fn active_leases(member: &MemberProcess) -> Result<BTreeSet<String>> {
    let text = member.succeed(&["lease", "list", "--family", "ipv6", "--output", "json"])?;
    let leases: Vec<Value> = serde_json::from_str(&text).context("lease list")?;
    let line =
        |lease: &Value| ["prefix", "mac"].map(|key| lease[key].as_str().unwrap_or("")).join(" ");
    Ok(leases.iter().filter(|lease| lease["state"] == "active").map(line).collect())
}

/// The relay agent of the routers, which sends each message to all servers.
fn relay(state: &Mutex<State>, servers: &[SocketAddrV6], stop: &AtomicBool) -> Result<()> {
    let socket = UdpSocket::bind("[::]:547")?;
    socket.set_read_timeout(Some(TURN / 2))?;
    let (mut buffer, mut place, mut next_turn) = ([0; 1500], 0, Instant::now());
    let mut paths: Vec<_> = servers.iter().map(|server| (server, 0, VecDeque::new())).collect();
    while !stop.load(Ordering::Relaxed) {
        let received = socket.recv_from(&mut buffer);
        let (mut state, now) = (lock(state), Instant::now());
        if let Ok((len, server)) = received {
            state.take(&Packet6::decode(&buffer[..len])?, server.ip(), now)?;
        }
        if now < next_turn {
            continue;
        }
        (place, next_turn) = ((place + 1) % ROUTERS as usize, now + TURN);
        state.turn(place, now);
        let due: Vec<_> = state.routers.iter_mut().filter_map(|router| router.due(now)).collect();
        // Datagrams for a server without a link fill the socket's buffer, and then others are lost.
        socket.set_nonblocking(true)?;
        for (server, delay, queue) in &mut paths {
            if place == 0 {
                *delay = state.random.below(2) * state.random.below(DELAY_MILLIS_MAX);
            }
            for datagram in &due {
                let copy = (now + Duration::from_millis(*delay as u64), datagram.clone());
                queue
                    .extend(std::iter::repeat_n(copy, 1 + usize::from(state.random.below(8) == 0)));
            }
            while let Some((_, datagram)) = queue.pop_front_if(|(at, _)| *at <= now) {
                drop(socket.send_to(&datagram, *server));
            }
        }
        socket.set_nonblocking(false)?;
    }
    Ok(())
}

impl State {
    fn count(&self, by: Option<u64>, wanted: u8) -> u64 {
        let counts = self.replies.iter().filter(|((server, kind), _)| {
            *kind == wanted && by.is_none_or(|id| *server == address6(id))
        });
        counts.map(|(_, count)| count).sum()
    }

    fn turn(&mut self, place: usize, now: Instant) {
        let router = &mut self.routers[place];
        if router.asking.is_some() || (self.is_resting && router.is_content(self.length)) {
            return;
        }
        let leases = router.leases.clone();
        match self.random.below(100) {
            _ if leases.is_empty() => router.ask(kind::SOLICIT, &[], now),
            0..2 if !self.is_resting => router.replace(),
            draw @ 2..25 if !self.is_resting => {
                router.restarts = if draw == 2 { RESTARTS } else { 0 };
                router.release(&mut self.holders, now);
            }
            25..28 if self.may_move && !self.is_resting && router.is_content(self.length) => {
                (router.moves, router.is_moving) = (router.moves.wrapping_add(1), true);
                router.ask(kind::RENEW, &leases, now);
            }
            _ => router.ask(kind::RENEW, &leases, now),
        }
    }

    fn take(&mut self, answer: &Packet6, server: IpAddr, now: Instant) -> Result<()> {
        let asked = self.routers.iter_mut().find_map(|router| {
            let question = router.asking.take_if(|Question { packet, .. }| {
                packet.xid == answer.xid
                    && packet.option(option::CLIENT_ID) == answer.option(option::CLIENT_ID)
            })?;
            Some((router, question))
        });
        let Some((router, question)) = asked else { return Ok(()) };
        router.server_duid = answer.option(option::SERVER_ID).context("no server")?.to_vec();
        let given = [answer.addresses(), answer.prefixes()].concat();
        match question.packet.kind {
            kind::SOLICIT => router.ask(kind::REQUEST, &given, now),
            kind::RELEASE if router.restarts > 0 => {
                router.restarts -= 1;
                router.leases.clear();
                router.ask(kind::SOLICIT, &[], now);
            }
            kind::RELEASE => router.replace(),
            asked => {
                let is_renumbered = question.was_renumbered || router.is_renumbered;
                router.is_moving &= given.len() < 2;
                let kept_length = self.length.filter(|_| !is_renumbered);
                router.is_renumbered |= is_renumbered && answer.prefixes().is_empty();
                let taken = router.take_reply(answer, kept_length, &mut self.holders, now);
                taken.with_context(|| format!("{server} answered message type {asked}"))?;
                *self.replies.entry((server, asked)).or_default() += u64::from(given.len() >= 2);
                if router.restarts > 0 && !router.leases.is_empty() {
                    router.release(&mut self.holders, now);
                }
            }
        }
        Ok(())
    }
}

impl Router {
    fn new(number: u32) -> Self {
        Router { number, ..Router::default() }
    }

    fn replace(&mut self) {
        *self = Router::new(self.number + ROUTERS);
    }

    fn release(&mut self, holders: &mut Holders6, now: Instant) {
        self.leases.iter().for_each(|lease| holders.ended(self.number, lease));
        self.ask(kind::RELEASE, &self.leases.clone(), now);
    }

    /// True if it has an address, and a prefix of today's length only.
    fn is_content(&self, length: Option<u8>) -> bool {
        let lengths: BTreeSet<u8> = self.leases.iter().map(|lease| lease.len).collect();
        !self.is_renumbered && lengths.into_iter().eq(length.into_iter().chain([128]))
    }

    /// True if it has finished an exchange since the configuration changed.
    fn is_known(&self) -> bool {
        !self.is_renumbered && self.asking.as_ref().is_none_or(|question| !question.was_renumbered)
    }

    /// Returns each lease with the router's hardware address.
    fn lines(&self) -> impl Iterator<Item = String> {
        let mac = mac_of(self.number).map(|octet| format!("{octet:02x}")).join(":");
        self.leases.iter().map(move |lease| format!("{lease} {mac}"))
    }

    fn ask(&mut self, kind: u8, leases: &[Lease6], now: Instant) {
        self.exchanges += 1;
        let (addresses, prefixes): (Vec<_>, Vec<_>) =
            leases.iter().map(|lease| (lease.address, lease.len)).partition(|(_, len)| *len == 128);
        let mut client = Client6::new(self.number);
        let line =
            client.relay_options.iter_mut().filter(|(code, _)| *code == option::INTERFACE_ID);
        line.for_each(|(_, interface)| interface.push(self.moves));
        let mut packet = Packet6 { xid: self.exchanges, ..client.message(kind) }
            .with_ia(option::IA_NA, 1, &addresses)
            .with_ia(option::IA_PD, 2, &prefixes);
        packet.layers[0].link = LINK;
        if kind != kind::SOLICIT {
            packet = packet.with(option::SERVER_ID, self.server_duid.clone());
        }
        let was_renumbered = std::mem::take(&mut self.is_renumbered);
        self.asking = Some(Question { packet, began: now, due: now, was_renumbered });
    }

    /// Returns the datagram that is to be sent now.
    fn due(&mut self, now: Instant) -> Option<Vec<u8>> {
        let question = self.asking.as_mut().filter(|question| question.due <= now)?;
        let elapsed = now - question.began;
        if question.packet.kind == kind::RELEASE && elapsed > RELEASE_PATIENCE {
            self.replace();
            return None;
        }
        question.due = now + RETRY;
        let elapsed = u16::try_from(elapsed.as_millis() / 10).unwrap_or(u16::MAX).to_be_bytes();
        let packet = question.packet.clone().without(option::ELAPSED_TIME);
        Some(packet.with(option::ELAPSED_TIME, elapsed).encode())
    }

    /// A Reply must not take back an address, or a prefix of `kept_length`.
    fn take_reply(
        &mut self,
        reply: &Packet6,
        kept_length: Option<u8>,
        holders: &mut Holders6,
        now: Instant,
    ) -> Result<()> {
        let ias = [reply.ias(option::IA_NA), reply.ias(option::IA_PD)].concat();
        let (ended, given): (Vec<Lease6>, Vec<_>) =
            ias.iter().flat_map(|ia| &ia.leases).partition(|lease| lease.valid == 0);
        for lease in ended {
            let is_due = lease.len == 128 || Some(lease.len) == kept_length;
            ensure!(!(self.forget(&lease) && is_due), "{:08x} lost {lease}: {ias:?}", self.number);
            holders.ended(self.number, &lease);
        }
        for lease in given {
            holders.received(self.number, lease, now)?;
            self.forget(&lease);
            self.leases.push(lease);
        }
        Ok(())
    }

    /// Returns true if the router had this lease.
    fn forget(&mut self, lease: &Lease6) -> bool {
        let is_same = |own: &mut Lease6| (own.address, own.len) == (lease.address, lease.len);
        self.leases.extract_if(.., is_same).count() > 0
    }
}
