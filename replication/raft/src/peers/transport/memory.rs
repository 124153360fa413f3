//! A network in memory, for simulation.
//!
//! Frames arrive after the time that [`MemoryNetwork::set_latency`] sets, or that of a [`Link`]. Two members can be cut
//! off from each other, in one direction or in both. Frames that are sent then are lost, and the
//! connection breaks 1 s later, as with TCP.

use super::{Allowance, Connection, ConnectionError, Expected, Frame, Listener, Transport};
use crate::error::TransportError;
use crate::limits;
use openraft::async_runtime::Select2;
use openraft::base::BoxFuture;
use openraft::{AsyncRuntime, Instant};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hasher};
use std::io;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// The network between all members of a simulation.
#[derive(Default)]
pub struct MemoryNetwork {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// For each address, the machine that began to listen there last.
    listeners: BTreeMap<String, (String, mpsc::Sender<Connection>)>,
    /// Pairs of sender and receiver: frames from the first to the second are lost.
    cut: BTreeSet<(String, String)>,
    /// The rules for connections that the first machine opens to the second.
    blocked: BTreeMap<(String, String), Firewall>,
    latency: Duration,
    /// The links of distant members, by their addresses.
    links: BTreeMap<String, Link>,
    /// The number of frames on these links.
    frames: u64,
}

/// What a firewall does to the connections that one machine opens to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Firewall {
    /// New connections time out. Established ones keep working.
    DropsNew,
    /// New connections are refused. Established ones keep working.
    RefusesNew,
    /// New connections time out, and established ones break.
    DropsAll,
}

/// The link between one member and all others. Each connection has the whole bandwidth.
#[derive(Clone, Copy, Debug)]
pub struct Link {
    /// The time of a short frame, one way.
    pub latency: Duration,
    /// The bandwidth.
    pub bytes_per_second: u32,
    /// One of so many frames is lost. It arrives after a timeout of TCP, and holds up later ones.
    pub loses_one_of: u64,
}

impl State {
    /// Returns the time for which a frame occupies its connection, and that of its flight.
    fn times_of(&mut self, (from, to): (&str, &str), frame: &Frame) -> (Duration, Duration) {
        let Some(link) = self.links.get(from).or(self.links.get(to)) else {
            return (Duration::ZERO, self.latency);
        };
        self.frames += 1;
        let mut hasher = DefaultHasher::new();
        hasher.write_u64(self.frames);
        let is_lost = hasher.finish().is_multiple_of(link.loses_one_of);
        let repeated =
            if is_lost { 2 * link.latency + Duration::from_millis(200) } else { Duration::ZERO };
        let sending = Duration::from_secs(frame.body.len() as u64) / link.bytes_per_second;
        (sending, link.latency + repeated)
    }
}

impl MemoryNetwork {
    /// Sets the time that every frame needs.
    pub fn set_latency(&self, latency: Duration) {
        self.state.lock().latency = latency;
    }

    /// Moves the member at this address away from all others.
    pub fn set_link(&self, address: &str, link: Link) {
        self.state.lock().links.insert(address.to_owned(), link);
    }

    /// Drops all frames from one address to the other. The opposite direction stays as it is.
    pub fn cut(&self, from: &str, to: &str) {
        self.state.lock().cut.insert((from.to_owned(), to.to_owned()));
    }

    /// Blocks the connections that one address opens to the other. Those that are opened in the
    /// opposite direction keep working.
    pub fn block(&self, from: &str, to: &str, firewall: Firewall) {
        self.state.lock().blocked.insert((from.to_owned(), to.to_owned()), firewall);
    }

    /// Undoes [`MemoryNetwork::cut`].
    pub fn heal(&self, from: &str, to: &str) {
        self.state.lock().cut.remove(&(from.to_owned(), to.to_owned()));
    }

    /// Undoes every cut and every block.
    pub fn heal_all(&self) {
        let mut state = self.state.lock();
        state.cut.clear();
        state.blocked.clear();
    }

    fn firewall(&self, from: &str, to: &str) -> Option<Firewall> {
        self.state.lock().blocked.get(&(from.to_owned(), to.to_owned())).copied()
    }

    fn is_cut(&self, from: &str, to: &str) -> bool {
        self.state.lock().cut.contains(&(from.to_owned(), to.to_owned()))
    }
}

/// The access of one member to a [`MemoryNetwork`].
pub struct MemoryTransport<RT> {
    network: Arc<MemoryNetwork>,
    address: String,
    runtime: PhantomData<fn() -> RT>,
}

impl<RT> MemoryTransport<RT> {
    /// Creates the access for the member at `address`.
    pub fn new(network: Arc<MemoryNetwork>, address: &str) -> MemoryTransport<RT> {
        MemoryTransport { network, address: address.to_owned(), runtime: PhantomData }
    }
}

impl<RT: AsyncRuntime> Transport for MemoryTransport<RT> {
    fn connect(
        &self,
        address: &str,
        _expected: Expected,
    ) -> BoxFuture<'static, Result<Connection, TransportError>> {
        let (network, from, address) =
            (Arc::clone(&self.network), self.address.clone(), address.to_owned());
        Box::pin(async move {
            let refused = |kind: io::ErrorKind| TransportError::Connect {
                address: address.clone(),
                source: Arc::new(kind.into()),
            };
            let listener = network.state.lock().listeners.get(&address).cloned();
            let to = listener.as_ref().map_or(&address, |(machine, _)| machine).clone();
            let firewall = network.firewall(&from, &to);
            let is_dropped = matches!(firewall, Some(Firewall::DropsNew | Firewall::DropsAll));
            if is_dropped || network.is_cut(&from, &to) || network.is_cut(&to, &from) {
                RT::sleep(limits::CONNECT_DEADLINE).await;
                return Err(refused(io::ErrorKind::TimedOut));
            }
            let link = {
                let links = &network.state.lock().links;
                links.get(&from).or(links.get(&to)).copied()
            };
            if let Some(link) = link {
                // The handshakes of TCP and TLS.
                RT::sleep(4 * link.latency).await;
            }
            let listener = listener.filter(|_| firewall.is_none());
            let (_, listener) =
                listener.ok_or_else(|| refused(io::ErrorKind::ConnectionRefused))?;
            let (near_out, far_in) = wire::<RT>(&network, &from, &to, true);
            let (far_out, near_in) = wire::<RT>(&network, &to, &from, false);
            let connection = |outgoing, incoming| Connection {
                caller: None,
                binding: None,
                outgoing,
                incoming,
                certificate: None,
                allowance: Arc::<Allowance>::default(),
                stranger: None,
                error: ConnectionError::default(),
                pace: Arc::default(),
            };
            let far = connection(far_out, far_in);
            let sent = listener.send(far).await;
            sent.map_err(|_| refused(io::ErrorKind::ConnectionRefused))?;
            Ok(connection(near_out, near_in))
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, Result<Listener, TransportError>> {
        let (sender, connections) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
        let listener = (self.address.clone(), sender);
        self.network.state.lock().listeners.insert(address.to_owned(), listener);
        let address = address.to_owned();
        Box::pin(async move { Ok(Listener { address, connections }) })
    }
}

/// One direction of a connection. `is_outbound` is true for the frames of the side that opened it.
fn wire<RT: AsyncRuntime>(
    network: &Arc<MemoryNetwork>,
    from: &str,
    to: &str,
    is_outbound: bool,
) -> (mpsc::Sender<Frame>, mpsc::Receiver<Frame>) {
    let (sender, sent) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    let (arriving, receiver) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    let (network, from, to) = (Arc::clone(network), from.to_owned(), to.to_owned());
    let carrier = carry::<RT>(network, from, to, is_outbound, sent, arriving);
    drop(RT::spawn(carrier));
    (sender, receiver)
}

async fn carry<RT: AsyncRuntime>(
    network: Arc<MemoryNetwork>,
    from: String,
    to: String,
    is_outbound: bool,
    mut sent: mpsc::Receiver<Frame>,
    arriving: mpsc::Sender<Frame>,
) {
    let mut flying: VecDeque<(RT::Instant, Frame)> = VecDeque::new();
    let mut free_at = RT::Instant::now();
    let is_lost = || {
        network.is_cut(&from, &to)
            || is_outbound && network.firewall(&from, &to) == Some(Firewall::DropsAll)
    };
    loop {
        let landing = flying.front().map(|(at, _)| *at);
        let next = async {
            match landing {
                Some(at) => RT::sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        match RT::select2(next, sent.recv()).await {
            Select2::First(()) => {
                let Some((_, frame)) = flying.pop_front() else { continue };
                if arriving.send(frame).await.is_err() {
                    return;
                }
            }
            Select2::Second(Some(_)) if is_lost() => {
                RT::sleep(limits::TCP_USER_TIMEOUT).await;
                return;
            }
            Select2::Second(Some(frame)) => {
                let (sending, flight) = network.state.lock().times_of((&from, &to), &frame);
                free_at = free_at.max(RT::Instant::now()) + sending;
                flying.push_back((free_at + flight, frame));
            }
            Select2::Second(None) => {
                while let Some((at, frame)) = flying.pop_front() {
                    RT::sleep_until(at).await;
                    if arriving.send(frame).await.is_err() {
                        return;
                    }
                }
                return;
            }
        }
    }
}
