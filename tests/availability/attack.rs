//! Hostile senders, as docs/operate/security.md lists them. Each goes on until it is stopped.

use std::io::Write;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::{Client, Relay};
use tests::hostile::{Crowd, Habit, Line};
use tests::lab::relay;
use tests::load::{Ack, AckKind, AckTail};
use tests::netns::Namespace;
use tests::packet::{Packet, option};
use tests::random::{Random, junk};
use tests::requestor::{Key, bulk_query, query};
use tests::stream::Framing;
use tests::task::Task;

use crate::stage::Stage;

/// The line of the clients that do not behave.
const ABUSERS: Line = Line { first_client: 0xf000_0000 };
/// How many there are. All are on one line.
const ABUSERS_COUNT: usize = 4000;
/// Connections that a hostile sender keeps open to one port.
const CROWD: Crowd = Crowd {
    open_max: 200,
    closed_at_once: 200,
    connect_timeout: Duration::from_millis(200),
    pause: Duration::from_millis(2),
};
/// Messages that it sends at once, before it looks for replies for a millisecond.
const BURST: usize = 4;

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
                let task =
                    Task::start(Some(clients), move |stop| self.send(&servers, acks, seed, stop));
                return Attacker { attack: self, tasks: vec![task] };
            }
        };
        let start =
            |(place, port)| Task::start(Some(place), move |stop| Ok(crowd(port, seed, stop)));
        Attacker { attack: self, tasks: ports.into_iter().map(start).collect() }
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
        let number = random.below(ABUSERS_COUNT) as u32;
        let abuser = ABUSERS.client(number);
        let packet = match self {
            Attack::Queries => query(&Key::Mac(abuser.mac)),
            Attack::Impostor if !victims.is_empty() => {
                let Ack { mac, client_id, address, server, .. } =
                    victims[random.below(victims.len())].clone();
                let client = ABUSERS.imitate(Client { mac, client_id, relay_agent: None });
                match random.below(3) {
                    0 => client.release(address, server),
                    1 => client.decline(address, server),
                    _ => client.discover(),
                }
            }
            Attack::HardwareAddress => Client { mac: [2; 6], ..abuser }.discover(),
            _ => abuser.discover(),
        };
        let mut octets = Packet { xid: ABUSERS.first_client + number, giaddr, ..packet }.encode();
        if self == Attack::Junk {
            let at = random.below(octets.len());
            let noise = junk(random.draw(), random.below(600));
            octets.truncate(at);
            octets.extend(noise);
        }
        octets
    }
}

/// Takes what is offered. Of what it has it keeps a third, returns a third and declines a third.
fn answer(reply: &Packet, random: &mut Random) -> Option<Packet> {
    let mac = reply.chaddr[..6].try_into().ok()?;
    let client = ABUSERS.imitate(Client {
        mac,
        client_id: reply.option(option::CLIENT_ID),
        relay_agent: None,
    });
    let server = reply.address(option::SERVER_ID)?;
    random.pick(&[Habit::Release, Habit::Decline, Habit::Keep]).answer(&client, reply, server)
}

/// Opens connections and keeps them. Returns how many there were.
fn crowd(port: SocketAddrV4, seed: u64, stop: &AtomicBool) -> usize {
    let mut random = Random::new(seed);
    let query = Framing::Two.frame(&bulk_query(&Key::All).encode_unpadded());
    CROWD.run(port.into(), stop, |stream| {
        let noise = junk(random.draw(), random.below(4096));
        // It may be closed already: that is an answer too.
        let _ = stream.write_all([&[][..], &noise, &query][random.below(3)]);
    })
}

/// An attack that is under way.
pub(crate) struct Attacker {
    attack: Attack,
    tasks: Vec<Task<usize>>,
}

impl Attacker {
    /// Ends it. Returns the number of its messages or connections.
    pub(crate) fn stop(self) -> Result<usize> {
        let counts = self.tasks.into_iter().map(Task::stop);
        let count = counts.sum::<Result<usize>>().with_context(|| format!("{:?}", self.attack))?;
        ensure!(count > 0, "{:?} did nothing", self.attack);
        Ok(count)
    }
}
