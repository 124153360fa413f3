//! The clients. Their messages are datagrams on one socket.
//!
//! On loopback, the socket is also that of a relay agent. It has its own port instead of 67, which
//! it names with the sub-option Source Port (RFC 8357). It sends each message to every server, like
//! relay agents with several helper addresses. Behind a concentrator, the clients send broadcasts
//! on their link. A client repeats its message until it is answered, and increases `secs`. So in
//! the end, a server without its bucket answers, too (RFC 3074).

use super::link::BroadcastLink;
use super::message4::{Action, DATAGRAM_LEN, Lease4, Message4, Relay4, SOURCE_PORT, put};
use anyhow::{Context, Result, bail};
use server_wire::{Header, Message, MessageType, MessageWriter, Op, OptionCode, SubOptionWriter};
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The most clients that wait for an answer at the same time.
pub(super) const WAITING_MAX: usize = 64;
/// The timeout for a reply. Then the client repeats its message.
pub(super) const REPLY_TIMEOUT: Duration = Duration::from_millis(300);
/// The most attempts. Then the client starts again with a DHCPDISCOVER.
const TRIES_MAX: u32 = 8;
/// The time for which the socket is read before the timeouts are checked.
const LISTEN: Duration = Duration::from_millis(5);
/// The part of an xid that numbers the client.
const CLIENT_BITS: u32 = 16;
const LEASE_QUERY: u8 = 10;

/// The clients' access to the servers.
enum Access {
    /// They are behind a relay agent with this address and this socket.
    RelayAgent(Ipv4Addr, UdpSocket),
    /// They are on a link with a concentrator.
    Link(BroadcastLink),
}

/// All clients.
pub(super) struct DemoClients {
    access: Access,
    servers: Vec<SocketAddrV4>,
    clients: Vec<Client>,
    queries: u32,
    rounds: u32,
}

/// One client, with its address and the reply that it waits for.
#[derive(Clone, Debug)]
struct Client {
    lease: Option<Ipv4Addr>,
    server: Ipv4Addr,
    step: Step,
    began: Instant,
    sent: Instant,
    tries: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Idle,
    Discover,
    Request { offered: Ipv4Addr },
    Renew,
    Served,
}

/// The result of one round of all clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Round {
    /// Clients that have an acknowledged address.
    pub(super) served: usize,
    /// From the first message to the last acknowledgement.
    pub(super) took: Duration,
    /// From the first message to the first acknowledgement.
    pub(super) first_ack: Option<Duration>,
    /// Clients that got another address than before.
    pub(super) moved: usize,
    /// The acknowledgements of each server, in the order of the servers.
    pub(super) by_server: Vec<usize>,
}

/// The answer of a server to a query about an address (RFC 4388).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct QueriedLease {
    pub(super) message_type: MessageType,
    pub(super) hardware: String,
    pub(super) remaining_seconds: Option<u32>,
    pub(super) transaction_seconds_ago: Option<u32>,
    pub(super) remote_id: Option<String>,
}

impl DemoClients {
    /// Returns clients behind a relay agent at `giaddr`, which must be an address of this machine.
    pub(super) fn behind_relay(
        giaddr: Ipv4Addr,
        servers: &[SocketAddrV4],
        clients: u32,
    ) -> Result<DemoClients> {
        let socket = UdpSocket::bind((giaddr, 0))
            .with_context(|| format!("the simulated relay agent cannot listen on {giaddr}"))?;
        DemoClients::new(Access::RelayAgent(giaddr, socket), servers, clients)
    }

    /// Returns clients on a link with a concentrator.
    pub(super) fn on_link(
        link: BroadcastLink,
        servers: &[SocketAddrV4],
        clients: u32,
    ) -> Result<DemoClients> {
        DemoClients::new(Access::Link(link), servers, clients)
    }

    fn new(access: Access, servers: &[SocketAddrV4], clients: u32) -> Result<DemoClients> {
        access
            .socket()
            .set_read_timeout(Some(LISTEN))
            .context("cannot set a timeout on the clients' socket")?;
        let now = Instant::now();
        let client = Client {
            lease: None,
            server: Ipv4Addr::UNSPECIFIED,
            step: Step::Idle,
            began: now,
            sent: now,
            tries: 0,
        };
        let clients = vec![client; clients as usize];
        Ok(DemoClients { access, servers: servers.to_vec(), clients, queries: 0, rounds: 0 })
    }

    /// Lets every client get or renew its address. Ends when all are served, or at the deadline.
    pub(super) fn round(
        &mut self,
        deadline: Instant,
        stop: &AtomicBool,
        mut progress: impl FnMut(usize),
    ) -> Result<Round> {
        let began = Instant::now();
        let mut round = Round {
            served: 0,
            took: Duration::ZERO,
            first_ack: None,
            moved: 0,
            by_server: vec![0; self.servers.len()],
        };
        // The round is part of every xid, so that late answers to the last one are ignored.
        self.rounds += 1;
        for client in &mut self.clients {
            client.step = Step::Idle;
        }
        let mut waiting = 0;
        let mut next = 0;
        let mut datagram = [0; DATAGRAM_LEN];
        while round.served < self.clients.len() {
            if Instant::now() >= deadline || stop.load(Ordering::Relaxed) {
                break;
            }
            while waiting < WAITING_MAX && next < self.clients.len() {
                self.begin(next)?;
                next += 1;
                waiting += 1;
            }
            // A timeout is no error. The timeouts of the clients are checked next.
            if let Ok(len) = self.access.socket().recv(&mut datagram)
                && self.receive(&datagram[..len], &mut round)?
            {
                waiting -= 1;
                round.took = began.elapsed();
                round.first_ack.get_or_insert(round.took);
                progress(round.served);
                continue;
            }
            self.send_again(next)?;
        }
        Ok(round)
    }

    /// Sends one server a query about an address, like a relay agent. `None` if it does not answer.
    pub(super) fn query(
        &mut self,
        address: Ipv4Addr,
        server: SocketAddrV4,
    ) -> Result<Option<QueriedLease>> {
        self.queries += 1;
        let xid = 0x4c51_0000 | self.queries;
        // RFC 4388 §6.2: the answer goes to giaddr, and ciaddr is the key.
        let Access::RelayAgent(giaddr, ref socket) = self.access else {
            bail!("directly attached clients cannot send leasequeries");
        };
        let header = Header { xid, ciaddr: address, giaddr, ..Header::new(Op::BootRequest) };
        let mut information = Vec::new();
        SubOptionWriter::new(&mut information).put(SOURCE_PORT, &[]);
        let wanted = [51, 82, 91];
        for _ in 0..TRIES_MAX {
            let mut buffer = Vec::new();
            let mut writer = MessageWriter::new(&mut buffer, DATAGRAM_LEN);
            writer.header(&header);
            put(&mut writer, OptionCode::DHCP_MESSAGE_TYPE, &[LEASE_QUERY])?;
            put(&mut writer, OptionCode::PARAMETER_REQUEST_LIST, &wanted)?;
            writer
                .relay_agent_information(&information)
                .context("option 82 does not fit in the message")?;
            socket.send_to(writer.finish().octets, server)?;
            if let Some(answer) = await_answer(socket, xid) {
                return Ok(Some(answer));
            }
        }
        Ok(None)
    }

    /// Returns the addresses of the clients.
    pub(super) fn leases(&self) -> Vec<Ipv4Addr> {
        self.clients.iter().filter_map(|client| client.lease).collect()
    }

    /// Returns the address of the client with this number, if it has one.
    pub(super) fn lease(&self, number: usize) -> Option<Ipv4Addr> {
        self.clients.get(number)?.lease
    }

    /// Returns the remote-id of the client that has this address.
    pub(super) fn remote_id_of(&self, address: Ipv4Addr) -> Option<String> {
        let number = self.clients.iter().position(|client| client.lease == Some(address))?;
        Some(remote_id(number))
    }

    fn begin(&mut self, number: usize) -> Result<()> {
        let client = &mut self.clients[number];
        client.step = if client.lease.is_some() { Step::Renew } else { Step::Discover };
        client.began = Instant::now();
        client.tries = 0;
        self.send(number)
    }

    fn send_again(&mut self, begun: usize) -> Result<()> {
        for number in 0..begun {
            let client = &mut self.clients[number];
            let idle = matches!(client.step, Step::Idle | Step::Served);
            if idle || client.sent.elapsed() < REPLY_TIMEOUT {
                continue;
            }
            if client.tries >= TRIES_MAX && matches!(client.step, Step::Request { .. }) {
                client.step = Step::Discover;
                client.tries = 0;
            }
            self.send(number)?;
        }
        Ok(())
    }

    /// Handles one datagram. Returns true if it served a client.
    fn receive(&mut self, datagram: &[u8], round: &mut Round) -> Result<bool> {
        let Ok(message) = Message::decode(datagram) else { return Ok(false) };
        if message.header.xid >> CLIENT_BITS != self.rounds {
            return Ok(false);
        }
        let number = (message.header.xid & ((1 << CLIENT_BITS) - 1)) as usize;
        let Some(client) = self.clients.get_mut(number) else { return Ok(false) };
        let address = message.header.yiaddr;
        match (client.step, message.message_type()) {
            (Step::Discover, Some(MessageType::Offer)) => {
                client.step = Step::Request { offered: address };
                client.server = message.server_identifier().unwrap_or(Ipv4Addr::UNSPECIFIED);
                client.tries = 0;
                self.send(number)?;
                Ok(false)
            }
            (Step::Request { .. } | Step::Renew, Some(MessageType::Ack)) => {
                round.moved += usize::from(client.lease.is_some_and(|lease| lease != address));
                round.served += 1;
                let server = message.server_identifier();
                let server = self.servers.iter().position(|each| Some(*each.ip()) == server);
                if let Some(server) = server {
                    round.by_server[server] += 1;
                }
                client.lease = Some(address);
                client.step = Step::Served;
                Ok(true)
            }
            (Step::Request { .. } | Step::Renew, Some(MessageType::Nak)) => {
                client.step = Step::Discover;
                client.tries = 0;
                self.send(number)?;
                Ok(false)
            }
            _ => Ok(false),
        }
    }

    fn send(&mut self, number: usize) -> Result<()> {
        let client = &mut self.clients[number];
        client.sent = Instant::now();
        client.tries += 1;
        // There are at most 50,000 clients, so the number fits.
        let xid = self.rounds << CLIENT_BITS | number as u32;
        let [.., high, low] = xid.to_be_bytes();
        let hardware = [2, 0, 0, 0, high, low];
        let lease = |address| Lease4 { address, server: client.server };
        let action = match (client.step, client.lease) {
            (Step::Request { offered }, _) => Action::Request(lease(offered)),
            (Step::Renew, Some(address)) => Action::Renew(lease(address)),
            _ => Action::Discover,
        };
        let message =
            Message4 { action, xid, elapsed: client.began.elapsed(), hardware, options: &[] };
        let (giaddr, socket) = match &self.access {
            Access::Link(link) => return link.send(hardware, &message.encode(None)?),
            Access::RelayAgent(giaddr, socket) => (*giaddr, socket),
        };
        let (circuit_id, remote_id) = (&format!("port-{}", number % 48), &remote_id(number));
        let octets = message.encode(Some(&Relay4 { giaddr, circuit_id, remote_id }))?;
        for server in &self.servers {
            // A server that was killed refuses the datagram. The other one receives it.
            let _ = socket.send_to(&octets, server);
        }
        Ok(())
    }
}

impl Access {
    /// Returns the socket for replies.
    fn socket(&self) -> &UdpSocket {
        match self {
            Access::RelayAgent(_, socket) => socket,
            Access::Link(link) => &link.replies,
        }
    }
}

/// Waits for the answer to a leasequery.
fn await_answer(socket: &UdpSocket, xid: u32) -> Option<QueriedLease> {
    let asked = Instant::now();
    let mut datagram = [0; DATAGRAM_LEN];
    while asked.elapsed() < REPLY_TIMEOUT {
        let Ok((len, _)) = socket.recv_from(&mut datagram) else { continue };
        let Ok(message) = Message::decode(&datagram[..len]) else { continue };
        let Some(message_type) = message.message_type() else { continue };
        if message.header.xid != xid {
            continue;
        }
        let pairs: Vec<String> =
            message.header.chaddr().iter().map(|octet| format!("{octet:02x}")).collect();
        let remote_id = message
            .relay_agent_information()
            .and_then(|info| info.remote_id().map(|id| id.escape_ascii().to_string()));
        return Some(QueriedLease {
            message_type,
            hardware: pairs.join(":"),
            remaining_seconds: message.lease_time_seconds(),
            transaction_seconds_ago: message.u32_option(OptionCode::CLIENT_LAST_TRANSACTION_TIME),
            remote_id,
        });
    }
    None
}

pub(super) fn remote_id(number: usize) -> String {
    format!("modem-{number}")
}
