//! Continuous DHCP traffic from a fixed set of simulated devices at several sites.

mod client;
mod protocol;
mod relay;
mod schedule;
mod sites;

use super::loopback;
use anyhow::Result;
use protocol::{Dhcp4, Dhcp6};
use relay::RelayAgent;
use schedule::Population;
use sites::{SITES, Site};
use std::net::{Ipv6Addr, SocketAddrV4, SocketAddrV6};
use std::time::{Duration, Instant};

pub(super) const NETWORK: &str = include_str!("network.toml");
pub(super) const NETWORK6: &str = include_str!("network6.toml");
/// The interval between calls of [`Traffic::tick`]. Missed ticks are skipped, so a pause does not
/// cause a burst.
pub(super) const TICK: Duration = Duration::from_millis(50);
/// The probability that a device leaves instead of renewing.
const LEAVE_PROBABILITY: f64 = 0.12;

pub(super) struct Traffic {
    began: Instant,
    links: Vec<Link>,
}

/// The running state of a site.
struct Link {
    site: Site,
    population: Population,
    /// The progress toward the next event, which is due at 1.
    progress: f64,
    relay4: RelayAgent<Dhcp4>,
    relay6: Option<RelayAgent<Dhcp6>>,
}

impl Traffic {
    /// Opens the DHCPv4 relay agents. The free addresses of a lost server are withheld, so only
    /// half of the devices fit into the pools if `is_degraded`.
    pub(super) fn new(
        servers: &[SocketAddrV4],
        is_degraded: bool,
        now: Instant,
    ) -> Result<Traffic> {
        let links = SITES.iter().map(|site| {
            let site = if is_degraded { site.halved() } else { *site };
            let giaddr = site.giaddr();
            for server in servers {
                loopback::check_udp(giaddr.into(), (*server.ip()).into())?;
            }
            let relay4 = RelayAgent::bind(Dhcp4 { giaddr }, giaddr.into(), servers, &site)?;
            Ok(Link {
                site,
                population: Population::new(site),
                progress: 0.0,
                relay4,
                relay6: None,
            })
        });
        Ok(Traffic { began: now, links: links.collect::<Result<_>>()? })
    }

    /// Opens the DHCPv6 relay agents.
    pub(super) fn add_ipv6(&mut self, servers: &[SocketAddrV6]) -> Result<()> {
        for Link { site, relay6, .. } in &mut self.links {
            let Some(link_address) = site.link_address else { continue };
            let source = Ipv6Addr::LOCALHOST.into();
            *relay6 = Some(RelayAgent::bind(Dhcp6 { link_address }, source, servers, site)?);
        }
        Ok(())
    }

    pub(super) fn summary(&self) -> String {
        let devices: usize = self.links.iter().map(|link| link.site.devices()).sum();
        format!(
            "{devices} more devices at {} sites obtain, renew and release leases",
            self.links.len()
        )
    }

    /// Advances all exchanges without blocking.
    pub(super) fn tick(&mut self, now: Instant) -> Result<()> {
        self.links.iter_mut().try_for_each(|link| link.tick(now - self.began, now))
    }
}

impl Link {
    fn tick(&mut self, uptime: Duration, now: Instant) -> Result<()> {
        let jitter: f64 = rand::random_range(0.0..2.0);
        self.progress += jitter * schedule::rate(&self.site, uptime) * TICK.as_secs_f64();
        let mut event = None;
        if self.progress >= 1.0 {
            self.progress -= 1.0;
            event = self.population.next_event(rand::random_bool(LEAVE_PROBABILITY));
        }
        self.relay4.advance(event, now)?;
        self.relay6.as_mut().map_or(Ok(()), |relay| relay.advance(event, now))
    }
}
