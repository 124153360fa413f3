//! Checks whether this server could reply to the relay agents that it hears, before a client needs it.

use super::Monitor;
use super::cached::Cached;
use super::unreachable_file::UnreachableFile;
use crate::runtime::lock;
use ops_status::findings::{RELAYS_MAX, UnreachableRelay};
use server_net::{RouteCheck, SeenRelay, SocketHealth};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// With thousands of relay agents, a result is kept for up to this long.
const AGE_MAX: Duration = Duration::from_secs(5);
/// Probes are real datagrams, so their number and frequency are limited.
const PROBED_RELAYS_MAX: usize = 256;
const PROBE_INTERVAL_MIN: Duration = Duration::from_secs(5);

/// The result of one check.
pub(super) struct Failures {
    /// The relay agents of this server that it cannot reach, sorted by address.
    pub(super) own: Vec<UnreachableRelay>,
    /// Those of other servers that neither they nor this server can reach.
    pub(super) shared: Vec<IpAddr>,
    /// Those of other servers that only this server can reach.
    unshared: Vec<IpAddr>,
}

/// The route checks of one server.
#[derive(Default)]
pub(crate) struct Routes {
    check: RouteCheck,
    failures: Cached<Failures>,
    probed_at: Mutex<Option<Instant>>,
    /// Until the task that writes it has started.
    file: Mutex<Option<UnreachableFile>>,
}

impl Routes {
    pub(super) fn new(check: RouteCheck, file: UnreachableFile) -> Routes {
        Routes { check, file: Mutex::new(Some(file)), ..Routes::default() }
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

    /// Tests the firewall with a datagram to each of the most recently active relay agents. On a
    /// quiet network, no reply may have revealed a new rule yet.
    pub(super) fn probe(&self, monitor: &Monitor, health: &SocketHealth) {
        let mut probed_at = lock(&self.probed_at);
        if probed_at.is_some_and(|at| at.elapsed() < PROBE_INTERVAL_MIN) {
            return;
        }
        let now = *probed_at.insert(Instant::now());
        let mut relays = Vec::from_iter(known_relays(monitor, &health.relay_agents(now)));
        relays.sort_by_key(|(_, idle_seconds)| *idle_seconds);
        for (address, idle_seconds) in relays.into_iter().take(PROBED_RELAYS_MAX) {
            if self.check.send_probe(address).is_err() {
                health.note_refusal(address, Duration::from_secs(idle_seconds));
            }
        }
        self.failures.get(AGE_MAX, |_| false, || self.measure(monitor, health));
    }

    fn measure(&self, monitor: &Monitor, health: &SocketHealth) -> Failures {
        let seen = health.relay_agents(Instant::now());
        let relays = known_relays(monitor, &seen);
        let earlier = self.failures.latest();
        let had_failed = |address| {
            earlier.iter().flat_map(|earlier| &earlier.own).any(|relay| relay.address == address)
        };
        let failed = relays.iter().filter_map(|(&address, &idle_seconds)| {
            // Only a real datagram tests the firewall, so one is sent only after a refusal.
            let has_refusal = seen.get(&address).is_some_and(|relay: &SeenRelay| relay.has_refusal);
            let result = match has_refusal {
                true => self.check.send_probe(address),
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
        let mut foreign = BTreeSet::from_iter(reported.map(|relay| relay.address));
        foreign.retain(|relay| !relays.contains_key(relay));
        // A relay agent that this server can reach gets only one datagram.
        let had_passed = |relay| earlier.iter().any(|earlier| earlier.unshared.contains(&relay));
        let (unshared, shared) = foreign.into_iter().partition(|relay| match had_passed(*relay) {
            true => self.check.look_up(*relay).is_ok(),
            false => self.check.send_probe(*relay).is_ok(),
        });
        Failures { own, shared, unshared }
    }
}

/// Returns the relay agents that this server hears, each with the seconds since its last client.
fn known_relays(monitor: &Monitor, seen: &HashMap<IpAddr, SeenRelay>) -> BTreeMap<IpAddr, u64> {
    let mut relays = monitor.coverage.own_ipv4_relays(&monitor.sources.running);
    for (address, relay) in seen {
        if relay.is_confirmed() || relays.contains_key(address) {
            let idle_seconds = relay.at.elapsed().as_secs();
            let known = relays.entry(*address).or_insert(idle_seconds);
            *known = idle_seconds.min(*known);
        }
    }
    relays
}
