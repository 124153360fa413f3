//! The hostile sender of each attack. It simulates one relay agent with one line behind it.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::Result;
use tests::client::{Client, Relay};
use tests::hostile::{Crowd, Habit, Line};
use tests::packet::{Packet, kind, option};
use tests::requestor::{Key, query};

/// The line of the attacker.
const LINE: Line = Line { first_client: 0x0300_0000 };
/// The connections of [`Act::Connect`].
pub(crate) const SILENT: Crowd = Crowd {
    open_max: 3000,
    closed_at_once: 1,
    connect_timeout: Duration::from_millis(100),
    pause: Duration::ZERO,
};

/// The messages of an attack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Act {
    /// Messages in the name of a client that has a lease. The number is their rate per second.
    Imitate(u32),
    /// New clients of one line get addresses and keep them.
    Take,
    /// New clients of one line decline the addresses that they get.
    Decline,
    /// New clients of one line release the addresses that they get.
    Release,
    /// Releases in the names of other clients, and requests for their addresses.
    Steal,
    /// Leasequeries about the leases of others, from the address of a client.
    Query,
    /// TCP connections without any data.
    Connect,
}

impl Act {
    /// Returns the number of messages in a second. Requests after offers are not included.
    fn rate(self) -> u32 {
        match self {
            Act::Imitate(rate) => rate,
            Act::Take | Act::Decline | Act::Release => 2000,
            Act::Steal | Act::Query => 200,
            Act::Connect => 0,
        }
    }
}

/// A client that has a lease.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Victim {
    pub(crate) number: u32,
    pub(crate) address: Ipv4Addr,
}

/// The socket and the results of an attack.
pub(crate) struct Attacker<'a> {
    act: Act,
    relay: Relay,
    server: Ipv4Addr,
    victims: &'a [Victim],
    /// The addresses that the attacker got, or that an answer has named.
    gained: BTreeSet<Ipv4Addr>,
}

impl<'a> Attacker<'a> {
    /// Binds the address of the relay agent.
    pub(crate) fn new(
        act: Act,
        relay: SocketAddrV4,
        server: SocketAddrV4,
        victims: &'a [Victim],
    ) -> Result<Self> {
        let relay = Relay::bind(relay, server)?;
        Ok(Attacker { act, relay, server: *server.ip(), victims, gained: BTreeSet::new() })
    }

    /// Attacks until `stop` is set. Returns the number of addresses that the attacker got, or that
    /// answers have named.
    pub(crate) fn run(mut self, stop: &AtomicBool) -> Result<usize> {
        let (start, mut sent) = (Instant::now(), 0);
        while !stop.load(Ordering::Relaxed) {
            let due = (start.elapsed().as_secs_f64() * f64::from(self.act.rate())) as u32;
            while sent < due {
                let packet = self.message(sent);
                self.relay.send(&packet)?;
                sent += 1;
            }
            if let Some(reply) = self.relay.receive(Duration::from_millis(1))? {
                self.take_reply(&reply)?;
            }
        }
        Ok(self.gained.len())
    }

    fn message(&self, number: u32) -> Packet {
        let victim = |count: u32| self.victims[count as usize % self.victims.len()];
        match self.act {
            Act::Imitate(_) => {
                let victim = victim(0);
                let client = on_own_line(victim.number);
                match number % 2 {
                    0 => client.discover(),
                    _ => client.request_extension(victim.address),
                }
            }
            Act::Steal => {
                let victim = victim(number / 2);
                match number % 2 {
                    0 => on_own_line(victim.number).release(victim.address, self.server),
                    _ => LINE
                        .client(number)
                        .discover()
                        .with(option::REQUESTED_ADDRESS, victim.address.octets()),
                }
            }
            Act::Query => query(&Key::Ip(victim(number).address)),
            Act::Take | Act::Decline | Act::Release | Act::Connect => {
                LINE.client(number).discover()
            }
        }
    }

    fn take_reply(&mut self, reply: &Packet) -> Result<()> {
        let client = on_own_line(number_of(reply));
        let is_wanted = match self.act {
            Act::Imitate(_) | Act::Connect => false,
            Act::Steal => self.victims.iter().any(|victim| victim.address == reply.yiaddr),
            _ => true,
        };
        match reply.kind() {
            kind::ACK if is_wanted => drop(self.gained.insert(reply.yiaddr)),
            kind::LEASEACTIVE => drop(self.gained.insert(reply.ciaddr)),
            _ => {}
        }
        let habit = match self.act {
            Act::Decline => Habit::Decline,
            Act::Release => Habit::Release,
            _ => Habit::Keep,
        };
        if is_wanted && let Some(answer) = habit.answer(&client, reply, self.server) {
            self.relay.send(&answer)?;
        }
        Ok(())
    }
}

/// Returns client `number` on the attacker's line.
fn on_own_line(number: u32) -> Client {
    LINE.imitate(Client::new(number))
}

/// Returns the number of the client that gets a reply. It is at the end of the hardware address.
fn number_of(reply: &Packet) -> u32 {
    u32::from_be_bytes([reply.chaddr[2], reply.chaddr[3], reply.chaddr[4], reply.chaddr[5]])
}
