//! New clients of either family behind a relay agent that forwards to several servers.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use crate::client::{Client, Relay, fresh_xid};
use crate::client6::{Client6, Relay6};
use crate::cluster::Cluster;
use crate::packet::{self, Packet};
use crate::packet6::{self, Packet6};
use anyhow::Result;

static NEXT_CLIENT: AtomicU32 = AtomicU32::new(1_000_000);

/// A client gives up after this many transmissions of one message.
const ATTEMPTS: u16 = 5;

enum Agent {
    V4(Relay, Vec<SocketAddrV4>),
    V6(Relay6, Vec<SocketAddrV6>),
}

#[derive(Clone)]
enum Message {
    V4(Packet),
    V6(Packet6),
}

struct Exchange {
    client: u32,
    message: Message,
    is_request: bool,
    attempts: u16,
    sent_at: Instant,
}

/// The results of exchanges.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counts {
    /// Clients that have a lease.
    pub served: u32,
    /// Clients that have given up.
    pub unserved: u32,
    /// Messages that were sent again.
    pub retransmissions: u32,
}

/// A relay agent with its clients.
pub struct Subscribers {
    agent: Agent,
    /// The DHCPv4 server whose replies do not arrive.
    pub deaf_to: Option<Ipv4Addr>,
    /// The time for which a client waits for a reply.
    pub retransmit_after: Duration,
    open: BTreeMap<u32, Exchange>,
    /// The results so far.
    pub counts: Counts,
}

impl Subscribers {
    /// The DHCPv4 relay agent with this number, which forwards to all servers.
    ///
    /// # Errors
    /// Its address is in use.
    pub fn v4(cluster: &Cluster, number: u8) -> Result<Subscribers> {
        Ok(Subscribers::of(Agent::V4(cluster.relay(number, 0)?, cluster.servers())))
    }

    /// The same for DHCPv6.
    ///
    /// # Errors
    /// The first member does not serve DHCPv6.
    pub fn v6(cluster: &Cluster) -> Result<Subscribers> {
        Ok(Subscribers::of(Agent::V6(cluster.relay6(0)?, cluster.servers6())))
    }

    fn of(agent: Agent) -> Subscribers {
        let (retransmit_after, open) = (Duration::from_millis(400), BTreeMap::new());
        Subscribers { agent, deaf_to: None, retransmit_after, open, counts: Counts::default() }
    }

    /// Forwards only to the servers at these positions from now on.
    pub fn forward_to(&mut self, cluster: &Cluster, servers: &[usize]) {
        let members = servers.iter().map(|position| &cluster.members[*position]);
        match &mut self.agent {
            Agent::V4(_, to) => *to = members.map(|member| member.addresses.dhcp).collect(),
            Agent::V6(_, to) => *to = members.filter_map(|member| member.dhcp6).collect(),
        }
    }

    /// Lets this many new clients ask for a lease. Returns how many have got one.
    ///
    /// # Errors
    /// The socket failed.
    pub fn serve(&mut self, clients: u32) -> Result<u32> {
        let before = self.counts.served;
        (0..clients).try_for_each(|_| self.begin())?;
        self.finish()?;
        Ok(self.counts.served - before)
    }

    /// Sends the first message of a new client.
    ///
    /// # Errors
    /// The socket failed.
    pub fn begin(&mut self) -> Result<()> {
        let client = NEXT_CLIENT.fetch_add(1, Ordering::Relaxed);
        let message = match self.agent {
            Agent::V4(..) => Message::V4(Client::new(client).discover()),
            Agent::V6(..) => Message::V6(Client6::new(client).solicit()),
        };
        self.start(client, message, false)
    }

    /// Waits until every client has a lease or has given up.
    ///
    /// # Errors
    /// The socket failed.
    pub fn finish(&mut self) -> Result<()> {
        while !self.open.is_empty() {
            self.step()?;
        }
        Ok(())
    }

    fn start(&mut self, client: u32, message: Message, is_request: bool) -> Result<()> {
        let exchange =
            Exchange { client, message, is_request, attempts: 0, sent_at: Instant::now() };
        self.send(fresh_xid() & 0x00ff_ffff, exchange)
    }

    /// Each retransmission claims that the client has waited four seconds longer.
    fn send(&mut self, xid: u32, exchange: Exchange) -> Result<()> {
        let waited = 4 * exchange.attempts;
        match (&mut self.agent, exchange.message.clone()) {
            (Agent::V4(relay, servers), Message::V4(mut packet)) => {
                (packet.xid, packet.secs, packet.giaddr) = (xid, waited, relay.giaddr());
                servers
                    .iter()
                    .try_for_each(|it| relay.toward(*it).send_octets(&packet.encode()))?;
            }
            (Agent::V6(relay, servers), Message::V6(packet)) => {
                let elapsed = packet6::option::ELAPSED_TIME;
                let packet = packet.without(elapsed).with(elapsed, (100 * waited).to_be_bytes());
                let octets = Packet6 { xid, ..relay.forwarded(&packet) }.encode();
                servers.iter().try_for_each(|it| relay.toward(*it).send_octets(&octets))?;
            }
            _ => unreachable!(),
        }
        let (attempts, sent_at) = (exchange.attempts + 1, Instant::now());
        self.open.insert(xid, Exchange { attempts, sent_at, ..exchange });
        Ok(())
    }

    /// Takes the next reply. If there is none, it retransmits what is due.
    ///
    /// # Errors
    /// The socket failed.
    pub fn step(&mut self) -> Result<()> {
        let pause = Duration::from_millis(1);
        let reply = match &self.agent {
            Agent::V4(relay, _) => relay.receive(pause)?.map(|it| (it.xid, Message::V4(it))),
            Agent::V6(relay, _) => relay.receive(pause)?.map(|it| (it.xid, Message::V6(it))),
        };
        if let Some((xid, reply)) = reply {
            return self.take(xid, reply);
        }
        let after = self.retransmit_after;
        let due: Vec<_> = self.open.extract_if(.., |_, it| it.sent_at.elapsed() >= after).collect();
        for (xid, exchange) in due {
            if exchange.attempts < ATTEMPTS {
                self.counts.retransmissions += 1;
                self.send(xid, exchange)?;
            } else {
                self.counts.unserved += 1;
            }
        }
        Ok(())
    }

    fn take(&mut self, xid: u32, reply: Message) -> Result<()> {
        let has_lease = match &reply {
            Message::V4(it) if it.address(packet::option::SERVER_ID) == self.deaf_to => {
                return Ok(());
            }
            Message::V4(it) => !it.yiaddr.is_unspecified(),
            Message::V6(it) => it.leases().len() == 2,
        };
        // Another server may still answer with a lease.
        let Some(exchange) = has_lease.then(|| self.open.remove(&xid)).flatten() else {
            return Ok(());
        };
        if exchange.is_request {
            self.counts.served += 1;
            return Ok(());
        }
        let request = match &reply {
            Message::V4(offer) => Message::V4(Client::new(exchange.client).request_offered(offer)),
            Message::V6(offer) => Message::V6(Client6::new(exchange.client).request(offer)),
        };
        self.start(exchange.client, request, true)
    }
}
