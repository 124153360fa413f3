//! Sends a request to a list of servers, with retransmissions and failover (RFC 5080 section 2.2).
//!
//! Each request has a connected socket of its own for each server that it tries. So identifiers
//! cannot collide, the source port is unpredictable, and ICMP errors reach the right request.

use crate::health::{Fault, Health, ServerReport};
use crate::limits::{FIRST_TIMEOUT, NEXT_SERVER_AFTER, REQUEST_DURATION_MAX};
use crate::packet::{EncodedRequest, Invalid, PACKET_LEN_MAX, Reply, Request};
use futures_util::future::select_all;
use parking_lot::Mutex;
use replication_ledger::{LedgerView, RadiusSettings};
use replication_raft::{MemberHandle, StateMachineStore, TokioRuntime};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

/// The client of the access servers, or of the accounting servers.
pub(crate) struct Client {
    /// The settings, with the secret in plain text.
    pub(crate) settings: RadiusSettings,
    servers: Vec<Server>,
}

struct Server {
    address: SocketAddr,
    health: Mutex<Health>,
    /// Makes waiting requests retransmit when the server is back.
    recovered: Notify,
}

impl Client {
    fn new(addresses: &[SocketAddr], settings: RadiusSettings) -> Client {
        let server = |address: &SocketAddr| Server {
            address: *address,
            health: Mutex::default(),
            recovered: Notify::new(),
        };
        Client { servers: addresses.iter().map(server).collect(), settings }
    }

    /// Returns the first valid reply of any server, with its address, or `None` if none arrives.
    pub(crate) async fn send(&self, request: &Request) -> Option<(SocketAddr, Reply)> {
        let now = Instant::now();
        let mut servers: Vec<&Server> = self.servers.iter().collect();
        servers.sort_by_cached_key(|server| server.health.lock().is_suspect(now));
        let attempts = servers.into_iter().zip(0..).map(|(server, position)| {
            Box::pin(async move {
                if position > 0 {
                    sleep(NEXT_SERVER_AFTER * position).await;
                }
                Some((server.address, self.exchange(server, request).await?))
            })
        });
        timeout(REQUEST_DURATION_MAX, select_all(attempts)).await.ok()?.0
    }

    /// Asks only the server with this address, for at most `limit`.
    pub(crate) async fn send_to(
        &self,
        address: SocketAddr,
        request: &Request,
        limit: Duration,
    ) -> Option<Reply> {
        let server = self.servers.iter().find(|server| server.address == address)?;
        timeout(limit, self.exchange(server, request)).await.ok()?
    }

    /// Returns the servers that [`Client::send`] avoids. Only [`Client::send_to`] can show that one
    /// is back while another answers.
    pub(crate) fn suspects(&self) -> Vec<SocketAddr> {
        let now = Instant::now();
        let suspects = self.servers.iter().filter(|server| server.health.lock().is_suspect(now));
        suspects.map(|server| server.address).collect()
    }

    pub(crate) fn report(&self) -> Vec<ServerReport> {
        let now = Instant::now();
        self.servers.iter().map(|server| server.health.lock().report(server.address, now)).collect()
    }

    /// Retransmits until there is a valid reply. Returns `None` if the request cannot be encoded.
    async fn exchange(&self, server: &Server, request: &Request) -> Option<Reply> {
        let request = request.encode(rand::random(), rand::random(), &self.settings.secret)?;
        let mut socket = None;
        let mut wait = FIRST_TIMEOUT;
        loop {
            server.health.lock().sent(Instant::now());
            let transmission = async {
                let result = self.transmit(server, &mut socket, &request).await;
                match result {
                    Ok(reply) => reply,
                    Err(error) => {
                        server.health.lock().failed(Fault::Network(error.to_string()));
                        std::future::pending().await
                    }
                }
            };
            tokio::select! {
                biased;
                reply = transmission => {
                    if server.health.lock().replied(Instant::now()) {
                        server.recovered.notify_waiters();
                    }
                    return Some(reply);
                }
                () = server.recovered.notified() => {}
                () = sleep(wait.mul_f64(rand::random_range(0.9..1.1))) => wait *= 2,
            }
        }
    }

    /// Sends the request once, and waits for a valid reply to this or an earlier transmission.
    async fn transmit(
        &self,
        server: &Server,
        socket: &mut Option<UdpSocket>,
        request: &EncodedRequest,
    ) -> io::Result<Reply> {
        let socket = match socket {
            Some(socket) => socket,
            None => socket.insert(connect(server.address).await?),
        };
        socket.send(request.bytes()).await?;
        let mut buffer = vec![0; PACKET_LEN_MAX];
        loop {
            let len = socket.recv(&mut buffer).await?;
            match request.read_reply(&buffer[..len], &self.settings.secret) {
                Ok(reply) => return Ok(reply),
                Err(Invalid::Unrelated) => {}
                Err(Invalid::WrongSecret) => server.health.lock().failed(Fault::WrongSecret),
                Err(Invalid::Unsigned) => server.health.lock().failed(Fault::Unsigned),
            }
        }
    }
}

async fn connect(server: SocketAddr) -> io::Result<UdpSocket> {
    let any: IpAddr = match server {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    Ok(socket)
}

/// The client for the active configuration.
#[derive(Clone)]
pub(crate) enum Configured {
    /// No server is configured.
    Off,
    /// This member cannot decrypt the secret.
    SecretUnreadable,
    Client(Arc<Client>),
}

/// Keeps a [`Client`], and what it knows about its servers, until `[radius]` changes.
pub(crate) struct ClientCache {
    servers_of: fn(&RadiusSettings) -> &[SocketAddr],
    /// The client, with the encrypted settings from which it was made.
    cached: Mutex<Option<(RadiusSettings, Configured)>>,
}

impl ClientCache {
    pub(crate) fn new(servers_of: fn(&RadiusSettings) -> &[SocketAddr]) -> ClientCache {
        ClientCache { servers_of, cached: Mutex::default() }
    }

    /// Forgets the client.
    pub(crate) fn clear(&self) {
        *self.cached.lock() = None;
    }

    /// Returns the client. The ledger must not be locked.
    pub(crate) fn get<S: StateMachineStore>(
        &self,
        member: &MemberHandle<TokioRuntime, S>,
    ) -> Configured {
        let encrypted = member.view().globals().settings.radius.clone();
        let mut cached = self.cached.lock();
        let Some(encrypted) = encrypted.filter(|radius| !(self.servers_of)(radius).is_empty())
        else {
            *cached = None;
            return Configured::Off;
        };
        if let Some((_, configured)) = cached.as_ref().filter(|(known, _)| *known == *encrypted) {
            return configured.clone();
        }
        // A server that is joining receives the key after the configuration.
        let Ok(key) = member.cluster_key() else { return Configured::SecretUnreadable };
        let configured = match key.decrypt_radius(&encrypted) {
            Some(settings) => {
                Configured::Client(Arc::new(Client::new((self.servers_of)(&encrypted), settings)))
            }
            None => Configured::SecretUnreadable,
        };
        *cached = Some((*encrypted, configured.clone()));
        configured
    }
}
