//! Hostile senders for the abuse suite, the soak and the benchmark: invented clients on one line,
//! floods of datagrams, and crowds of connections. Each suite chooses its own messages and rates.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use anyhow::Result;

use crate::client::{Client, Relay};
use crate::packet::{Packet, kind};
use crate::task::Task;
use crate::wait;

/// A subscriber line whose device invents clients. All of them have the same option 82.
#[derive(Clone, Copy, Debug)]
pub struct Line {
    /// The number of its first client. No other client of the suite may have a number near it.
    pub first_client: u32,
}

impl Line {
    /// Returns invented client `number`, counted from 0.
    pub fn client(self, number: u32) -> Client {
        self.imitate(Client::new(self.first_client + number))
    }

    /// Returns a client with the identity of `client` and the option 82 of this line.
    pub fn imitate(self, client: Client) -> Client {
        Client { relay_agent: Client::new(self.first_client).relay_agent, ..client }
    }
}

/// The way in which a hostile client treats each lease that it gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Habit {
    /// It sends nothing more.
    Keep,
    /// It sends a DHCPRELEASE.
    Release,
    /// It sends a DHCPDECLINE.
    Decline,
}

impl Habit {
    /// Returns the client's answer to a reply of `server`. It accepts every offer.
    pub fn answer(self, client: &Client, reply: &Packet, server: Ipv4Addr) -> Option<Packet> {
        match (reply.kind(), self) {
            (kind::OFFER, _) => Some(client.request_offered(reply)),
            (kind::ACK, Habit::Release) => Some(client.release(reply.yiaddr, server)),
            (kind::ACK, Habit::Decline) => Some(client.decline(reply.yiaddr, server)),
            _ => None,
        }
    }
}

/// Datagrams from a sender that reads no replies.
#[derive(Clone, Copy, Debug)]
pub struct Flood {
    /// The number of datagrams between two pauses.
    pub burst: u32,
    /// The length of a pause.
    pub pause: Duration,
    /// The flood does not end before it has sent so many datagrams.
    pub least: u32,
}

impl Flood {
    /// Starts to send the datagrams for the numbers 0, 1, 2 and so on.
    pub fn start(
        self,
        sender: Relay,
        datagram: impl Fn(u32) -> Vec<u8> + Send + 'static,
    ) -> RunningFlood {
        let sent = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&sent);
        let task = Task::start(None, move |stop| {
            while !stop.load(Ordering::Relaxed) || counter.load(Ordering::Relaxed) < self.least {
                let number = counter.fetch_add(1, Ordering::Relaxed);
                // This fails if a buffer of the kernel is full. Then the next datagram is sent.
                let _ = sender.send_octets(&datagram(number));
                if (number + 1).is_multiple_of(self.burst) {
                    wait::hold(self.pause);
                }
            }
            Ok(counter.load(Ordering::Relaxed))
        });
        RunningFlood { task, sent }
    }
}

/// A [`Flood`] that was started.
pub struct RunningFlood {
    task: Task<u32>,
    sent: Arc<AtomicU32>,
}

impl RunningFlood {
    /// Returns the number of datagrams so far.
    pub fn sent(&self) -> u32 {
        self.sent.load(Ordering::Relaxed)
    }

    /// Ends the flood. Returns the number of its datagrams.
    ///
    /// # Errors
    /// The function that makes the datagrams panicked.
    pub fn stop(self) -> Result<u32> {
        self.task.stop()
    }
}

/// TCP connections that are opened one after another, and never read.
#[derive(Clone, Copy, Debug)]
pub struct Crowd {
    /// The most connections that are open at the same time.
    pub open_max: usize,
    /// The number of the oldest ones that are closed when `open_max` is reached; at most as many.
    pub closed_at_once: usize,
    /// An attempt times out if the server accepts no more connections, or cannot be reached.
    pub connect_timeout: Duration,
    /// The time between two attempts.
    pub pause: Duration,
}

impl Crowd {
    /// Connects to `port` until `stop` is set, and lets `greet` write to each new connection.
    /// Returns the number of connections.
    pub fn run(
        self,
        port: SocketAddr,
        stop: &AtomicBool,
        mut greet: impl FnMut(&mut TcpStream),
    ) -> usize {
        let (mut count, mut open) = (0, VecDeque::new());
        while !stop.load(Ordering::Relaxed) {
            if open.len() == self.open_max {
                open.drain(..self.closed_at_once);
            }
            if let Ok(mut stream) = TcpStream::connect_timeout(&port, self.connect_timeout) {
                greet(&mut stream);
                open.push_back(stream);
                count += 1;
            }
            wait::hold(self.pause);
        }
        count
    }
}
