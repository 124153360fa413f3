//! Copies the abilities and relay agents of all servers, and keeps relay coverage across restarts.

mod file;
#[cfg(test)]
mod golden_tests;
pub(crate) mod report;

use super::Monitor;
use crate::peers::{self, SHORT_TIMEOUT};
use crate::questions::{Cursor, ServerQuestion};
use crate::running_member::RunningMember;
use crate::runtime::{self, blocking, lock};
use file::CoverageFile;
use ops_api::cluster::Cluster;
use ops_config::MemberConfig;
use ops_status::cidr::Cidr;
use ops_status::findings::Findings;
use ops_status::relays::Relay;
use ops_status::report::{Abilities, Report};
use replication_ledger::{LedgerView, MemberId, Role};
use replication_raft::MemberStatus;
use report::{OwnPaths, ServerReport};
use server_rules::coverage::{ClientPath, Coverage, PathLog, PathState, Reach, wall_time};
use server_rules::limits::PATH_CONFIRMATION_MILLIS;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use storage::encoding;

const READ_INTERVAL: Duration = Duration::from_secs(5);
/// The abilities of a server count for this long.
const REPORT_LIFETIME: Duration = Duration::from_secs(15);
/// Without other news, paths are expired and the file is written this often.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(600);
/// After news, it is done at most this often.
const NEWS_INTERVAL: Duration = Duration::from_secs(15);
/// The answers that are read from one server in one round. That is enough for a full table.
const ANSWERS_MAX: usize = 512;

#[derive(Default)]
struct State {
    coverage: Coverage,
    abilities: BTreeMap<MemberId, (Abilities, Instant)>,
    has_news: bool,
}

/// The reports of all servers, at one member.
#[derive(Default)]
pub(crate) struct CoverageWatch {
    pub(crate) own: OwnPaths,
    state: Mutex<State>,
    /// It is locked during a round.
    cursors: tokio::sync::Mutex<BTreeMap<MemberId, Cursor>>,
    /// It is locked while it is written.
    file: Mutex<Option<CoverageFile>>,
}

impl CoverageWatch {
    /// Reads the file of the last run, unless it is missing or damaged. A server with other
    /// addresses starts without paths, because relay agents may still use the old ones.
    pub(crate) fn open(config: &MemberConfig) -> CoverageWatch {
        let (file, coverage, has_same_addresses) = CoverageFile::open(config);
        let mut watch = CoverageWatch::default();
        watch.own.is_off = !config.relay_coverage;
        if has_same_addresses {
            *watch.own.log.lock() = PathLog::restore(coverage.paths_of(config.id));
        }
        lock(&watch.state).coverage = coverage;
        lock(&watch.state).coverage.update(config.id, Vec::new(), !has_same_addresses);
        *lock(&watch.file) = Some(file);
        watch
    }

    /// The abilities of the members that have answered recently, by id.
    pub(crate) fn servers(&self) -> BTreeMap<u64, Abilities> {
        let state = lock(&self.state);
        let recent = state.abilities.iter().filter(|(_, (_, at))| at.elapsed() < REPORT_LIFETIME);
        recent.map(|(id, (abilities, _))| (id.0, *abilities)).collect()
    }

    /// Returns the paths of configured subnets. Unless `all`, those that reach each server are left
    /// out.
    pub(crate) fn relays(
        &self,
        cluster: &Cluster,
        running: &RunningMember,
        all: bool,
    ) -> Vec<Relay> {
        let abilities = self.servers();
        let state = lock(&self.state);
        let relay = |(path, seen)| {
            running.read(|view| Relay::of(path, seen, cluster, &abilities, view.globals(), all))
        };
        state.coverage.paths().filter_map(relay).collect()
    }

    /// Returns the DHCPv4 relay agents of configured subnets that reach this server, each with the
    /// number of seconds since its last client.
    pub(super) fn own_ipv4_relays(&self, running: &RunningMember) -> BTreeMap<IpAddr, u64> {
        let (me, now) = (running.member.member_id(), runtime::now().seconds());
        let state = lock(&self.state);
        let idle = |(path, seen): (&ClientPath, &PathState)| {
            let is_own = matches!(seen.reach(me), Reach::Receives | Reach::RepliesLost);
            let is_relay = path.address.is_ipv4() && !path.is_direct && seen.is_known();
            let subnet = seen.subnet().filter(|_| is_own && is_relay)?;
            running.read(|view| {
                let globals = view.globals();
                Cidr::of_subnet(&globals.settings, path.vpn, subnet)?;
                Some((path.address, now.saturating_sub(wall_time(seen.last(), globals).seconds())))
            })
        };
        state.coverage.paths().filter_map(idle).collect()
    }

    /// True if a server has heard a relay agent with this address.
    pub(super) fn is_relay(&self, address: IpAddr) -> bool {
        lock(&self.state)
            .coverage
            .paths()
            .any(|(path, _)| path.address == address && !path.is_direct)
    }

    /// Reads all servers, and once more if that may confirm a missed path.
    pub(crate) async fn refresh(&self, running: &RunningMember) {
        let mut cursors = self.cursors.lock().await;
        if self.read_all(running, &mut cursors).await {
            let pause = Duration::from_millis(PATH_CONFIRMATION_MILLIS.unsigned_abs());
            tokio::time::sleep(pause + pause / 10).await;
            self.read_all(running, &mut cursors).await;
        }
    }

    /// Returns true if a server seems to miss a path, but that is not confirmed.
    async fn read_all(
        &self,
        running: &RunningMember,
        cursors: &mut BTreeMap<MemberId, Cursor>,
    ) -> bool {
        let mut reports = Vec::new();
        // A member stays in contact for a second after it has stopped, so witnesses are asked too.
        for server in running.status().members {
            let cursor = cursors.entry(server.id).or_default();
            let read = self.read(running, &server, cursor).await;
            match read {
                Some((abilities, report)) => {
                    lock(&self.state).abilities.insert(server.id, (abilities, Instant::now()));
                    let now = running.member.boot_time();
                    reports.extend(report.map(|report| (server.id, report, now)));
                }
                None => drop(lock(&self.state).abilities.remove(&server.id)),
            }
        }
        let (mut state, mut has_doubts) = (lock(&self.state), false);
        for (server, ServerReport { abilities, connected_since, .. }, now) in reports {
            let is_listening = abilities.tracks_paths && !abilities.is_stopping;
            let Some(since) = connected_since.filter(|_| is_listening) else { continue };
            let serves = |path: &ClientPath| abilities.serves(path.address.is_ipv6());
            let (has_news, doubts) = state.coverage.compare(server, serves, since, now);
            state.has_news |= has_news;
            has_doubts |= doubts;
        }
        has_doubts
    }

    /// Copies the changed paths of a server. One of an earlier release has only abilities.
    async fn read(
        &self,
        running: &RunningMember,
        server: &MemberStatus,
        cursor: &mut Cursor,
    ) -> Option<(Abilities, Option<ServerReport>)> {
        let (mut next, mut paths) = (*cursor, Vec::new());
        for _ in 0..ANSWERS_MAX {
            let question = ServerQuestion::Paths(next);
            let decode = |answer: &[u8]| encoding::decode::<ServerReport>(answer, "a report").ok();
            let mut report =
                match peers::ask(running, server, &question, SHORT_TIMEOUT, decode).await {
                    Report::Answered(report) => report,
                    Report::OlderRelease => {
                        return Some((older_abilities(running, server).await?, None));
                    }
                    Report::NoAnswer(_) | Report::NotAsked => return None,
                };
            if report.process != next.process {
                paths.clear();
            }
            paths.append(&mut report.changes.paths);
            next = Cursor { process: report.process, paths: report.changes.next };
            if !next.paths.has_more() {
                let is_complete = std::mem::replace(cursor, next).process != next.process;
                let mut state = lock(&self.state);
                state.has_news |= state.coverage.update(server.id, paths, is_complete);
                return Some((report.abilities, Some(report)));
            }
        }
        None
    }

    /// Forgets obsolete paths, and writes the file. This waits for the disk.
    pub(crate) fn store(&self, running: &RunningMember) {
        let (known, now) = running.read(|view| {
            let servers = view.globals().servers().filter(|(_, server)| !server.removed);
            (
                Vec::from_iter(servers.map(|(id, _)| id)),
                server_rules::coverage::expiry_time(view.globals()),
            )
        });
        let mut file = lock(&self.file);
        let Some(file) = file.as_mut().filter(|_| !known.is_empty()) else { return };
        self.own.log.lock().expire(now);
        let bytes = {
            let mut state = lock(&self.state);
            state.coverage.expire(&known, now);
            state.has_news = false;
            file.encode(&state.coverage)
        };
        if let Some(bytes) = bytes {
            file.write(&bytes);
        }
    }
}

/// Returns the abilities of a witness, or of a server whose release has no relay coverage.
async fn older_abilities(running: &RunningMember, member: &MemberStatus) -> Option<Abilities> {
    if member.role == Role::Witness {
        return Some(Abilities::default());
    }
    let decode = |answer: &[u8]| Findings::decode(answer, |_| false);
    match peers::ask(running, member, &ServerQuestion::Findings, SHORT_TIMEOUT, decode).await {
        Report::Answered(findings) => Some(Abilities::of_older_release(Some(&findings))),
        Report::OlderRelease => Some(Abilities::of_older_release(None)),
        Report::NoAnswer(_) | Report::NotAsked => None,
    }
}

/// Keeps the reports recent. Runs until it is aborted.
pub(super) async fn run(monitor: &Arc<Monitor>) {
    let (watch, running) = (&monitor.coverage, &monitor.sources.running);
    let mut stored_at = Instant::now();
    loop {
        watch.refresh(running).await;
        let interval = if lock(&watch.state).has_news { NEWS_INTERVAL } else { UPKEEP_INTERVAL };
        if stored_at.elapsed() >= interval {
            let shared = Arc::clone(monitor);
            blocking(move || shared.coverage.store(&shared.sources.running)).await;
            stored_at = Instant::now();
        }
        tokio::time::sleep(READ_INTERVAL).await;
    }
}
