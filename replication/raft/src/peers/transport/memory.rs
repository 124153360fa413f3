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
    listeners: BTreeMap<String, mpsc::Sender<Connection>>,
    /// Pairs of sender and receiver: frames from the first to the second are lost.
    cut: BTreeSet<(String, String)>,
    /// Pairs of sender and receiver: the first cannot open a connection to the second.
    blocked: BTreeSet<(String, String)>,
    latency: Duration,
    /// The links of distant members, by their addresses.
    links: BTreeMap<String, Link>,
    /// The number of frames on these links.
    frames: u64,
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

    /// Drops new connections from one address to the other, as a firewall does. Open connections
    /// stay, and so does the opposite direction.
    pub fn block(&self, from: &str, to: &str) {
        self.state.lock().blocked.insert((from.to_owned(), to.to_owned()));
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

    fn may_connect(&self, from: &str, to: &str) -> bool {
        let is_blocked = self.state.lock().blocked.contains(&(from.to_owned(), to.to_owned()));
        !is_blocked && !self.is_cut(from, to) && !self.is_cut(to, from)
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
        let (network, from, to) =
            (Arc::clone(&self.network), self.address.clone(), address.to_owned());
        Box::pin(async move {
            let refused = |kind: io::ErrorKind| TransportError::Connect {
                address: to.clone(),
                source: Arc::new(kind.into()),
            };
            if !network.may_connect(&from, &to) {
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
            let listener = network.state.lock().listeners.get(&to).cloned();
            let listener = listener.ok_or_else(|| refused(io::ErrorKind::ConnectionRefused))?;
            let (near_out, far_in) = wire::<RT>(&network, &from, &to);
            let (far_out, near_in) = wire::<RT>(&network, &to, &from);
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
        self.network.state.lock().listeners.insert(address.to_owned(), sender);
        let address = address.to_owned();
        Box::pin(async move { Ok(Listener { address, connections }) })
    }
}

/// One direction of a connection.
fn wire<RT: AsyncRuntime>(
    network: &Arc<MemoryNetwork>,
    from: &str,
    to: &str,
) -> (mpsc::Sender<Frame>, mpsc::Receiver<Frame>) {
    let (sender, sent) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    let (arriving, receiver) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    let carrier = carry::<RT>(Arc::clone(network), from.to_owned(), to.to_owned(), sent, arriving);
    drop(RT::spawn(carrier));
    (sender, receiver)
}

async fn carry<RT: AsyncRuntime>(
    network: Arc<MemoryNetwork>,
    from: String,
    to: String,
    mut sent: mpsc::Receiver<Frame>,
    arriving: mpsc::Sender<Frame>,
) {
    let mut flying: VecDeque<(RT::Instant, Frame)> = VecDeque::new();
    let mut free_at = RT::Instant::now();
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
            Select2::Second(Some(_)) if network.is_cut(&from, &to) => {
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
