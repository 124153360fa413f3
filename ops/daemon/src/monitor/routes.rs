//! Checks whether this server could reply to the relay agents that it hears, before a client needs it.

use super::Monitor;
use super::cached::Cached;
use super::unreachable_file::UnreachableFile;
use crate::runtime::lock;
use ops_status::findings::{RELAYS_MAX, UnreachableRelay};
use server_net::{RouteCheck, SeenRelay, SocketHealth};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// With thousands of relay agents, a result is kept for up to this long.
const AGE_MAX: Duration = Duration::from_secs(5);

/// The result of one check.
pub(super) struct Failures {
    /// The relay agents of this server that it cannot reach, sorted by address.
    pub(super) own: Vec<UnreachableRelay>,
    /// Those of other servers that neither they nor this server can reach.
    pub(super) shared: Vec<IpAddr>,
}

/// The route checks of one server.
#[derive(Default)]
pub(crate) struct Routes {
    check: RouteCheck,
    failures: Cached<Failures>,
    /// Until the task that writes it has started.
    file: Mutex<Option<UnreachableFile>>,
}

impl Routes {
    pub(super) fn new(check: RouteCheck, file: UnreachableFile) -> Routes {
        Routes { check, failures: Cached::default(), file: Mutex::new(Some(file)) }
    }

    pub(super) fn take_file(&self) -> Option<UnreachableFile> {
        lock(&self.file).take()
    }

    /// Returns the last result, unless it may have been measured during the shutdown.
    pub(super) fn last_valid_failures(&self) -> Option<Arc<Failures>> {
        self.failures.latest().filter(|_| self.check.is_open())
    }

    pub(super) fn failures(&self, monitor: &Monitor, health: &SocketHealth) -> Arc<Failures> {
        self.failures.get(AGE_MAX, |_| true, || self.measure(monitor, health))
    }

    fn measure(&self, monitor: &Monitor, health: &SocketHealth) -> Failures {
        let mut relays = monitor.coverage.own_ipv4_relays(&monitor.sources.running);
        let seen = health.relay_agents(Instant::now());
        for (address, relay) in &seen {
            if relay.is_confirmed() || relays.contains_key(address) {
                let idle_seconds = relay.at.elapsed().as_secs();
                let known = relays.entry(*address).or_insert(idle_seconds);
                *known = idle_seconds.min(*known);
            }
        }
        let earlier = self.failures.latest();
        let had_failed = |address| {
            earlier.iter().flat_map(|earlier| &earlier.own).any(|relay| relay.address == address)
        };
        let failed = relays.iter().filter_map(|(&address, &idle_seconds)| {
            // Only a real datagram tests the firewall, so one is sent only after a failed reply.
            let has_refusal = seen.get(&address).is_some_and(|relay: &SeenRelay| relay.has_refusal);
            let result = match has_refusal {
                true => self.check.send_empty(address),
                false => self.check.look_up(address),
            };
            if has_refusal && result.is_ok() {
                health.clear_refusal(address, had_failed(address));
            }
            Some(UnreachableRelay { address, error: result.err()?.to_string(), idle_seconds })
        });
        let own = failed.take(RELAYS_MAX).collect();
        let reports = monitor.reports.current(&monitor.sources.running.status());
        let reported = reports.findings().flat_map(|(_, findings)| &findings.unreachable_relays);
        let mut shared = BTreeSet::from_iter(reported.map(|relay| relay.address));
        shared.retain(|relay| !relays.contains_key(relay) && self.check.look_up(*relay).is_err());
        Failures { own, shared: shared.into_iter().collect() }
    }
}
