//! Hostile senders, as docs/operate/security.md lists them. Each goes on until it is stopped.

use std::io::Write;
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use tests::client::{Client, Relay};
use tests::lab::relay;
use tests::load::{Ack, AckKind, AckTail};
use tests::netns::Namespace;
use tests::packet::{Packet, kind, option};
use tests::random::{Random, junk};
use tests::requestor::{Key, bulk_query, query};
use tests::stream::Framing;

use crate::stage::Stage;

/// Numbers of clients that do not behave: far from the others'.
const ABUSERS: u32 = 0xf000_0000;
/// How many there are. All are on one line.
const ABUSERS_COUNT: usize = 4000;
/// Connections that a hostile sender keeps open to one port.
const CONNECTIONS: usize = 200;
/// Messages that it sends at once, before it looks for replies for a millisecond.
const BURST: usize = 4;
/// A member that is cut off accepts no connection.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(200);

/// The kinds of attack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attack {
    /// Connections to the peer port that say nothing or junk.
    PeerPort,
    /// The same at the admin port, by a local user.
    AdminPort,
    /// The same at the leasequery port, with queries whose answers nobody reads.
    LeasequeryPort,
    /// Leasequeries over UDP without a pause.
    Queries,
    /// Messages in the names of clients that behave, from another line.
    Impostor,
    /// One line plays thousands of clients. They take, return and decline addresses.
    Line,
    /// The same with one hardware address.
    HardwareAddress,
    /// Datagrams that are no messages.
    Junk,
}

impl Attack {
    pub(crate) const ALL: [Attack; 8] = [
        Attack::PeerPort,
        Attack::AdminPort,
        Attack::LeasequeryPort,
        Attack::Queries,
        Attack::Impostor,
        Attack::Line,
        Attack::HardwareAddress,
        Attack::Junk,
    ];

    /// Begins it, against all members.
    pub(crate) fn start(self, stage: &Stage, seed: u64) -> Attacker {
        let mut attacker = Attacker { attack: self, stop: Arc::default(), threads: Vec::new() };
        let members = stage.cluster.members.iter();
        let clients = stage.lab.clients();
        let ports: Vec<(Namespace, SocketAddrV4)> = match self {
            Attack::PeerPort => {
                members.map(|member| (clients.clone(), member.addresses.peer)).collect()
            }
            Attack::AdminPort => members
                .map(|member| (Namespace::named(&member.name), member.addresses.admin))
                .collect(),
            Attack::LeasequeryPort => {
                let servers = stage.cluster.servers().into_iter();
                servers.map(|server| (clients.clone(), server)).collect()
            }
            _ => {
                let (servers, acks) = (stage.cluster.servers(), AckTail::at_end(&stage.acks()));
                attacker.add(clients, move |stop| self.send(&servers, acks, seed, stop));
                return attacker;
            }
        };
        for (place, port) in ports {
            attacker.add(place, move |stop| Ok(crowd(port, seed, stop)));
        }
        attacker
    }

    /// Sends datagrams through a relay agent of its own. Returns how many.
    fn send(
        self,
        servers: &[SocketAddrV4],
        mut acks: AckTail,
        seed: u64,
        stop: &AtomicBool,
    ) -> Result<usize> {
        let mut random = Random::new(seed);
        let mut relay = Relay::bind(relay(3), servers[0])?;
        let (mut sent, mut victims) = (0, Vec::new());
        while !stop.load(Ordering::Relaxed) {
            relay.toward(random.pick(servers));
            if self == Attack::Impostor {
                victims.extend(acks.more()?.into_iter().filter(|ack| ack.kind == AckKind::Dora));
                victims.drain(..victims.len().saturating_sub(1000));
            }
            for _ in 0..BURST {
                // Where a member is cut off, the kernel may refuse to send.
                let _ = relay.send_octets(&self.datagram(&mut random, &victims, relay.giaddr()));
                sent += 1;
            }
            while let Some(reply) = relay.receive(Duration::from_millis(1))? {
                // A sender that takes a client's offer has become that client.
                if self != Attack::Impostor {
                    let _ = answer(&reply, &mut random).map(|packet| relay.send(&packet));
                }
            }
        }
        Ok(sent)
    }

    fn datagram(self, random: &mut Random, victims: &[Ack], giaddr: Ipv4Addr) -> Vec<u8> {
        let number = ABUSERS + random.below(ABUSERS_COUNT) as u32;
        let abuser = on_the_line(Client::new(number));
        let packet = match self {
            Attack::Queries => query(&Key::Mac(abuser.mac)),
            Attack::Impostor if !victims.is_empty() => {
                let Ack { mac, client_id, address, server, .. } =
                    victims[random.below(victims.len())].clone();
                let client = on_the_line(Client { mac, client_id, relay_agent: None });
                match random.below(3) {
                    0 => client.release(address, server),
                    1 => client.decline(address, server),
                    _ => client.discover(),
                }
            }
            Attack::HardwareAddress => Client { mac: [2; 6], ..abuser }.discover(),
            _ => abuser.discover(),
        };
        let mut octets = Packet { xid: number, giaddr, ..packet }.encode();
        if self == Attack::Junk {
            let at = random.below(octets.len());
            let noise = junk(random.draw(), random.below(600));
            octets.truncate(at);
            octets.extend(noise);
        }
        octets
    }
}

/// The client behind the one line of all abusers.
fn on_the_line(client: Client) -> Client {
    Client { relay_agent: Client::new(ABUSERS).relay_agent, ..client }
}

/// Takes what is offered. Of what it has it keeps a third, returns a third and declines a third.
fn answer(reply: &Packet, random: &mut Random) -> Option<Packet> {
    let mac = reply.chaddr[..6].try_into().ok()?;
    let client =
        on_the_line(Client { mac, client_id: reply.option(option::CLIENT_ID), relay_agent: None });
    let server = reply.address(option::SERVER_ID)?;
    match (reply.kind(), random.below(3)) {
        (kind::OFFER, _) => Some(client.request_offered(reply)),
        (kind::ACK, 0) => Some(client.release(reply.yiaddr, server)),
        (kind::ACK, 1) => Some(client.decline(reply.yiaddr, server)),
        _ => None,
    }
}

/// Opens connections and keeps them. Returns how many there were.
fn crowd(port: SocketAddrV4, seed: u64, stop: &AtomicBool) -> usize {
    let mut random = Random::new(seed);
    let query = Framing::Two.frame(&bulk_query(&Key::All).encode_unpadded());
    let (mut count, mut kept) = (0, Vec::new());
    while !stop.load(Ordering::Relaxed) {
        if kept.len() == CONNECTIONS {
            kept.clear();
        }
        if let Ok(mut stream) = TcpStream::connect_timeout(&port.into(), CONNECT_TIMEOUT) {
            let noise = junk(random.draw(), random.below(4096));
            // It may be closed already: that is an answer too.
            let _ = stream.write_all([&[][..], &noise, &query][random.below(3)]);
            kept.push(stream);
            count += 1;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    count
}

/// An attack that is under way.
pub(crate) struct Attacker {
    attack: Attack,
    stop: Arc<AtomicBool>,
    threads: Vec<JoinHandle<Result<usize>>>,
}

impl Attacker {
    fn add(
        &mut self,
        place: Namespace,
        work: impl FnOnce(&AtomicBool) -> Result<usize> + Send + 'static,
    ) {
        let stop = Arc::clone(&self.stop);
        self.threads.push(std::thread::spawn(move || {
            place.enter()?;
            work(&stop)
        }));
    }

    /// Ends it. Returns the number of its messages or connections.
    pub(crate) fn stop(mut self) -> Result<usize> {
        self.stop.store(true, Ordering::Relaxed);
        let mut count = 0;
        for thread in self.threads.drain(..) {
            count += thread.join().map_err(|_| anyhow!("{:?} panicked", self.attack))??;
        }
        ensure!(count > 0, "{:?} did nothing", self.attack);
        Ok(count)
    }
}

impl Drop for Attacker {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}
