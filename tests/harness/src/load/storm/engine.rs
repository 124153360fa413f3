//! The loop of a storm. It sleeps between ticks instead of waiting on its sockets, so replies
//! cause no wake-ups, and each system call handles many datagrams.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4, SocketAddrV6};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::population::Population;
use super::wheel::TICK_MS;
use super::wire::{Wire, Wire4, Wire6};
use super::{Program, Storm, Timeline};
use crate::load::run_counters::cpu_seconds;
use crate::load::socket::{BATCH, BatchSocket};
use crate::random::Random;

const SEED: u64 = 2;

/// The result of a storm.
pub struct Served {
    /// For each served subscriber, the time until it had all three leases, in ascending order.
    times_ms: Vec<u32>,
    /// Subscribers that lack a lease at the end.
    pub unserved: usize,
    /// Granted leases that overlap one of another subscriber.
    pub duplicates: u64,
    /// The counts of each second.
    pub timeline: Timeline,
    /// The CPU time of this process during the storm.
    pub cpu_seconds: f64,
    /// How far the generator fell behind its timers.
    pub longest_lag: Duration,
}

impl Served {
    /// Returns the time from the start of the storm until this share of all subscribers was served.
    pub fn time_until(&self, percent: usize) -> Option<Duration> {
        let count = ((self.times_ms.len() + self.unserved) * percent).div_ceil(100);
        self.times_ms.get(count.checked_sub(1)?).map(|ms| Duration::from_millis((*ms).into()))
    }

    /// Returns the time that both exchanges of every subscriber would take at the peak rate.
    pub fn time_at_peak_rate(&self) -> Option<Duration> {
        let exchanges = 2 * (self.times_ms.len() + self.unserved);
        Duration::try_from_secs_f64(exchanges as f64 / self.timeline.peak_rate()).ok()
    }
}

/// Runs the subscribers from `start` until all are served or the storm's limit is reached. The
/// addresses of the region's relay agents must be local.
///
/// # Errors
/// The relay agents' ports cannot be bound, or the kernel refuses to send.
pub fn boot(storm: &Storm, start: Instant) -> Result<Served> {
    let Storm { region, programs, servers, servers6, window, limit } = storm;
    let (mut random, end_ms) = (Random::new(SEED), u32::try_from(limit.as_millis())?);
    let starts_ms: Vec<u32> =
        (0..region.subscribers).map(|_| random.below(window.as_millis() as usize) as u32).collect();
    let local = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 67);
    let mut v4 = Stack::new(Wire4::new(*region), local, servers, programs, &starts_ms, end_ms)?;
    let local = SocketAddrV6::new(Ipv6Addr::UNSPECIFIED, 547, 0, 0);
    let mut v6 = Stack::new(Wire6::new(*region), local, servers6, programs, &starts_ms, end_ms)?;

    let (mut timeline, mut longest_lag) = (Timeline::default(), Duration::ZERO);
    let cpu_before = cpu_seconds()?;
    for tick_ms in (0..=end_ms).step_by(TICK_MS as usize) {
        let due = start + Duration::from_millis(tick_ms.into());
        sleep(due.saturating_duration_since(Instant::now()));
        longest_lag = longest_lag.max(due.elapsed());
        let now_ms = start.elapsed().as_millis() as u32;
        while timeline.0.len() < (now_ms / 1000) as usize {
            timeline.0.push([v4.clients.end_second(), v6.clients.end_second()]);
        }
        v4.tick(now_ms)?;
        v6.tick(now_ms)?;
        if v4.clients.unbound + v6.clients.unbound == 0 {
            break;
        }
    }
    timeline.0.push([v4.clients.end_second(), v6.clients.end_second()]);
    let cpu_seconds = cpu_seconds()? - cpu_before;

    let times_ms = times_until_both(&v4.clients.bound_ms, &v6.clients.bound_ms);
    let unserved = starts_ms.len() - times_ms.len();
    let duplicates = v4.clients.duplicates() + v6.clients.duplicates();
    Ok(Served { times_ms, unserved, duplicates, timeline, cpu_seconds, longest_lag })
}

fn times_until_both(v4: &[Option<u32>], v6: &[Option<u32>]) -> Vec<u32> {
    let both = v4.iter().zip(v6).filter_map(|(v4, v6)| v4.zip(*v6));
    let mut times: Vec<u32> = both.map(|(v4, v6)| v4.max(v6)).collect();
    times.sort_unstable();
    times
}

/// The clients of one family, and the socket that all their relay agents share.
struct Stack<'a, W: Wire> {
    wire: W,
    socket: BatchSocket<W::Address>,
    servers: &'a [W::Address],
    clients: Population,
}

impl<'a, W: Wire> Stack<'a, W> {
    fn new(
        wire: W,
        local: W::Address,
        servers: &'a [W::Address],
        programs: &[Program],
        starts_ms: &[u32],
        end_ms: u32,
    ) -> Result<Self> {
        let mut socket = BatchSocket::bind(local)?;
        socket.joins = true;
        Ok(Stack {
            wire,
            socket,
            servers,
            clients: Population::new(W::FAMILY, programs, starts_ms, end_ms),
        })
    }

    fn tick(&mut self, now_ms: u32) -> Result<()> {
        while self.receive(now_ms) == BATCH {}
        for number in self.clients.due(now_ms) {
            if let Some((client, offer)) = self.clients.wake(number, now_ms) {
                self.socket.queue(self.servers, |out| self.wire.write(client, offer, out));
            }
        }
        self.socket.flush();
        ensure!(self.socket.send_errors == 0, "the generator cannot send to the servers");
        Ok(())
    }

    fn receive(&mut self, now_ms: u32) -> usize {
        let count = self.socket.receive(false);
        for index in 0..count {
            if let Some(response) = self.wire.read(self.socket.datagram(index).0) {
                self.clients.receive(response, now_ms);
            }
        }
        count
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subscriber_is_served_when_both_families_are_bound() {
        let (v4, v6) = ([Some(9), Some(1), None, Some(1)], [Some(2), Some(3), Some(1), None]);
        assert_eq!(times_until_both(&v4, &v6), [3, 9]);
    }
}
