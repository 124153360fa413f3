//! Does the DNS updates that are due, while this member leads.

use crate::backend::DnsBackend;
use crate::exchange::{Fence, NameServers};
use crate::gss::Keepers;
use crate::limits;
use crate::metrics;
use crate::refresh::Refresher;
use crate::rivals::{Rivals, heirs, waiting_twins};
use crate::work::{WorkResult, ZoneKey, key_of, work, zones};
use replication_ledger::{
    Command, DnsKey, DnsResult, DnsSettings, DnsZone, LedgerView, NameEntry, Version, VpnAddress,
    VpnNumber,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// Updates DNS for as long as it is polled, whenever this member leads.
pub struct Executor<R> {
    backend: Arc<R>,
    takeover_pause: Duration,
}

impl<R: DnsBackend> Executor<R> {
    /// Returns the executor for this member.
    pub fn new(backend: Arc<R>) -> Executor<R> {
        Executor { backend, takeover_pause: limits::TAKEOVER_PAUSE }
    }

    /// Runs until it is dropped. The next leader repeats unfinished updates.
    pub async fn run(self) {
        loop {
            self.backend.tick(limits::CHECK_INTERVAL).await;
            self.report_pending();
            if self.backend.leads() {
                self.lead().await;
            }
        }
    }

    /// Sends updates as long as this member leads.
    async fn lead(&self) {
        let begun = Instant::now();
        let mut leading = LeaderState::default();
        let mut keepers = Keepers::default();
        while self.backend.leads() {
            tokio::select! {
                () = self.backend.tick(limits::CHECK_INTERVAL) => {}
                Some(finished) = leading.working.join_next() => {
                    // A task that panicked has no result, so its updates are repeated later.
                    let others = std::iter::from_fn(|| leading.working.try_join_next());
                    let all: Vec<_> = [finished].into_iter().chain(others).flatten().collect();
                    for finished in all {
                        self.conclude(&mut leading, finished);
                    }
                }
            }
            let conclusions = std::mem::take(&mut leading.conclusions);
            if !conclusions.is_empty() {
                // The next search must not find the same entries again.
                self.backend.propose(conclusions).await;
                leading.busy = leading.busy_now();
            }
            if begun.elapsed() >= self.takeover_pause {
                keepers.follow(&self.backend, &leading.servers.sessions);
                self.begin_what_is_due(&mut leading);
            }
            self.report_pending();
        }
    }

    /// Records the result of a task. Other addresses that it has affected are updated next.
    fn conclude(&self, leading: &mut LeaderState, finished: Finished) {
        let Finished { entry, rivals, settings, work_result } = finished;
        let affected = self.backend.with_view(|view| match work_result {
            _ if view.globals().version == Version::FIRST => Vec::new(),
            WorkResult::Concluded(result @ (DnsResult::Done | DnsResult::Conflict), _) => {
                let evicted = rivals.evicted.iter().map(|(address, _)| *address);
                let twins = (result == DnsResult::Done).then(|| waiting_twins(&entry, view));
                // Two addresses of a client that renew in turn could each leave the refresh to the
                // other.
                let newer = rivals.roamed_to.filter(|_| entry.due.is_none());
                let others = evicted.chain(heirs(&entry, view)).chain(newer);
                others.chain(twins.into_iter().flatten()).collect()
            }
            _ => Vec::new(),
        });
        leading.finish(&entry, &settings, work_result);
        if !affected.is_empty() {
            leading.conclusions.push(Command::UpdateNames(affected));
        }
    }

    fn begin_what_is_due(&self, leading: &mut LeaderState) {
        let room = limits::IN_FLIGHT_MAX.saturating_sub(leading.working.len());
        if room == 0 {
            return;
        }
        let decrypt = |keys: &mut [DnsKey]| self.backend.decrypt(keys);
        let picked = self.backend.with_view(|view| leading.pick(view, room, decrypt));
        let Some((settings, entries)) = picked else { return };
        let peers = if entries.is_empty() { Vec::new() } else { self.backend.peer_addresses() };
        for entry in entries {
            leading.busy.insert(entry.address);
            leading.under_way.insert(entry.address);
            let (settings, backend) = (Arc::clone(&settings), Arc::clone(&self.backend));
            let servers = leading.servers.clone();
            let rivals = self.backend.with_view(|view| Rivals::of(&entry, &peers, view));
            leading.working.spawn(async move {
                let fence = Leads(backend);
                let work_result = work(&entry, &rivals, &settings, &fence, &servers).await;
                Finished { entry, rivals, settings, work_result }
            });
        }
    }

    fn report_pending(&self) {
        let counts = self
            .backend
            .with_view(|view| [false, true].map(|is_ipv6| view.names().counts(is_ipv6)));
        metrics::set_pending(counts.map(|counts| counts.waiting));
    }
}

/// An update may be sent only while this member leads.
struct Leads<R>(Arc<R>);

impl<R: DnsBackend> Fence for Leads<R> {
    fn holds(&self) -> bool {
        self.0.leads()
    }
}

/// A task that has ended.
struct Finished {
    entry: Arc<NameEntry>,
    rivals: Rivals,
    settings: Arc<DnsSettings>,
    work_result: WorkResult,
}

/// The state of a leader that is not in the ledger.
#[derive(Default)]
struct LeaderState {
    working: JoinSet<Finished>,
    /// Addresses that have a task.
    under_way: BTreeSet<VpnAddress>,
    /// Addresses that have a task, or whose result is not committed yet.
    busy: BTreeSet<VpnAddress>,
    conclusions: Vec<Command>,
    /// Zones whose servers do not answer.
    away: BTreeMap<ZoneKey, Away>,
    servers: NameServers,
    /// Addresses whose failure was logged. It is not logged again before an update succeeds.
    troubled: BTreeSet<VpnAddress>,
    settings: Option<(u64, Arc<DnsSettings>)>,
    scan_from: usize,
    refresher: Refresher,
}

struct Away {
    until: Instant,
    pause: Duration,
}

impl LeaderState {
    fn busy_now(&self) -> BTreeSet<VpnAddress> {
        self.under_way.clone()
    }

    /// Returns at most `room` entries to start now. Empty if there are no updates.
    fn pick<'v>(
        &mut self,
        view: &'v impl LedgerView,
        room: usize,
        decrypt: impl FnOnce(&mut [DnsKey]),
    ) -> Option<(Arc<DnsSettings>, Vec<Arc<NameEntry>>)> {
        let globals = view.globals();
        let settings = self.settings_of(globals.settings.revision, || {
            let mut settings = globals.settings.dns.as_deref()?.clone();
            decrypt(&mut settings.keys);
            Some(settings)
        })?;
        let now = Instant::now();
        let due = view.names().due(globals.log_time.at);
        let mut checked = 0;
        let mut picked = Vec::new();
        // Two updates of one name could overtake each other.
        let under_way = self.busy.iter().filter_map(|address| view.names().get(*address));
        let mut names: BTreeSet<_> = under_way.flat_map(|entry| names_of(entry)).collect();
        let held_up = |zone: &&DnsZone| {
            self.away.get(&key_of(zone)).is_some_and(|away| away.until > now)
                || self.servers.sessions.holds_up(&settings, zone, now)
        };
        let mut reserve = |entry: &'v NameEntry| {
            let must_wait = self.busy.contains(&entry.address)
                || names_of(entry).any(|name| names.contains(&name))
                || zones(entry, &settings).iter().any(held_up);
            if !must_wait {
                names.extend(names_of(entry));
            }
            !must_wait
        };
        for entry in due.skip(self.scan_from).take(limits::SCAN_LEN_MAX) {
            checked += 1;
            if !reserve(entry) {
                continue;
            }
            picked.push(Arc::clone(entry));
            if picked.len() == room {
                break;
            }
        }
        // The first entries may all wait for zones that do not answer. Then the next check
        // continues after them.
        let whole = checked == limits::SCAN_LEN_MAX && picked.is_empty();
        self.scan_from = if whole { self.scan_from + checked } else { 0 };
        let spare = limits::REFRESH_IN_FLIGHT_MAX.saturating_sub(self.working.len());
        let spare = spare.min(room).saturating_sub(picked.len());
        picked.extend(self.refresher.pick(view, now, spare, reserve));
        Some((settings, picked))
    }

    /// Returns the DNS settings, copied and decrypted once for every revision. Without settings, no
    /// records are deleted, because no server is configured.
    fn settings_of(
        &mut self,
        revision: u64,
        read: impl FnOnce() -> Option<DnsSettings>,
    ) -> Option<Arc<DnsSettings>> {
        if self.settings.as_ref().is_none_or(|(known, _)| *known != revision) {
            self.away.clear();
            self.settings = read().map(|settings| (revision, Arc::new(settings)));
        }
        self.settings.as_ref().map(|(_, settings)| Arc::clone(settings))
    }

    fn finish(&mut self, entry: &NameEntry, settings: &DnsSettings, work_result: WorkResult) {
        let address = entry.address;
        self.under_way.remove(&address);
        match work_result {
            WorkResult::Postponed => {
                self.busy.remove(&address);
            }
            WorkResult::Away(zone) => {
                self.busy.remove(&address);
                metrics::count_update(entry, metrics::AWAY);
                self.zone_is_away(zone);
            }
            WorkResult::Concluded(result, reason) => {
                metrics::count_update(entry, result.as_str());
                for zone in zones(entry, settings) {
                    let key = key_of(zone);
                    if self.away.remove(&key).is_some() {
                        tracing::info!(event = "dns_server_reachable", zone = text_of_zone(&key));
                    }
                }
                self.report_trouble(entry, result, &reason);
                let again_seconds = pause_seconds(result, entry.tries, settings);
                let serial = entry.serial;
                let conclude = Command::RecordDnsResult { address, serial, result, again_seconds };
                self.conclusions.push(conclude);
            }
        }
    }

    fn zone_is_away(&mut self, zone: ZoneKey) {
        let now = Instant::now();
        match self.away.get_mut(&zone) {
            // If several entries were started together, only the first failure counts.
            Some(away) if away.until > now => {}
            Some(away) => {
                away.pause = (away.pause * 2).min(limits::AWAY_PAUSE_MAX);
                away.until = now + away.pause;
            }
            None => {
                tracing::warn!(event = "dns_server_unreachable", zone = text_of_zone(&zone));
                let pause = limits::AWAY_PAUSE_MIN;
                self.away.insert(zone, Away { until: now + pause, pause });
            }
        }
    }

    /// Logs the reason for a failed update, once for each address until it succeeds.
    fn report_trouble(&mut self, entry: &NameEntry, result: DnsResult, reason: &str) {
        let address = entry.address;
        if result == DnsResult::Done {
            self.troubled.remove(&address);
            return;
        }
        if self.troubled.len() >= limits::TROUBLED_LEN_MAX || !self.troubled.insert(address) {
            return;
        }
        let names = entry.to_add().or_else(|| entry.to_remove().next());
        let name = names.map(|names| text_of(&names.records.name)).unwrap_or_default();
        let address = entry.ipv6().map_or_else(|| address.to_string(), |it| it.address.to_string());
        match result {
            DnsResult::Conflict => {
                tracing::warn!(event = "dns_conflict", %address, name, reason);
            }
            _ => tracing::warn!(event = "dns_refused", %address, name, reason),
        }
    }
}

/// Returns the names whose address records an update of this entry may change.
fn names_of(entry: &NameEntry) -> impl Iterator<Item = (VpnNumber, &[u8])> {
    let forward = entry.maybe_in_dns.iter().filter(|names| names.records.forward);
    forward.map(|names| (entry.vpn(), &names.records.name[..]))
}

/// Returns the seconds until the next attempt.
fn pause_seconds(result: DnsResult, tries: u32, settings: &DnsSettings) -> u32 {
    match result {
        DnsResult::Done => 0,
        DnsResult::Conflict => settings.conflict_retry_seconds,
        DnsResult::NoZone => limits::DENIED_PAUSE_SECONDS_MAX,
        DnsResult::Denied => {
            // After so many doublings the pause is longer than the longest one.
            let doubled = limits::DENIED_PAUSE_SECONDS_MIN << tries.min(16);
            doubled.min(limits::DENIED_PAUSE_SECONDS_MAX)
        }
    }
}

/// Returns a name in wire format as text.
fn text_of(name: &[u8]) -> String {
    domain::base::Name::from_slice(name).map(|name| name.to_string()).unwrap_or_default()
}

/// Returns a zone as text. Outside of the global VPN, the VPN's number follows, as in addresses.
fn text_of_zone((vpn, name): &ZoneKey) -> String {
    let name = text_of(name);
    match *vpn {
        VpnNumber::GLOBAL => name,
        VpnNumber(number) => format!("{name}%{number:08x}"),
    }
}

#[cfg(test)]
#[path = "executor_tests.rs"]
mod tests;
