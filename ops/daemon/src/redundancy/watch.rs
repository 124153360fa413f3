//! Copies the reports of all servers, and keeps relay coverage across restarts.

use super::coverage_file::CoverageFile;
use super::relays::Relay;
use super::report::{Abilities, OwnPaths, ServerReport};
use crate::questions::{Cursor, ServerQuestion};
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::verdict::findings::Findings;
use ops_api::cluster::Cluster;
use ops_config::MemberConfig;
use replication_ledger::{LedgerView, MemberId, Role, Version};
use server_rules::coverage::{ClientPath, Coverage, PathLog};
use server_rules::limits::PATH_CONFIRMATION_MILLIS;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use storage::encoding;

const READ_INTERVAL: Duration = Duration::from_secs(5);
/// The abilities of a server count for this long.
const REPORT_LIFETIME: Duration = Duration::from_secs(15);
/// A server that has just stopped must not delay the check for longer.
const QUESTION_TIMEOUT: Duration = Duration::from_millis(700);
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

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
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
        let relay = |(path, seen)| Relay::of(path, seen, cluster, &abilities, running, all);
        state.coverage.paths().filter_map(relay).collect()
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
            let read = match server.in_contact {
                // A witness of the first release answers no question.
                true if server.role == Role::Witness && server.newest == Some(Version::FIRST) => {
                    Some((Abilities::default(), None))
                }
                true => self.read(running, server.id, cursor).await,
                false => None,
            };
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
        server: MemberId,
        cursor: &mut Cursor,
    ) -> Option<(Abilities, Option<ServerReport>)> {
        let ask = |question: ServerQuestion| async move {
            let answer = tokio::time::timeout(QUESTION_TIMEOUT, running.ask_one(server, &question));
            answer.await.ok()?.ok()
        };
        let (mut next, mut paths) = (*cursor, Vec::new());
        for _ in 0..ANSWERS_MAX {
            let answer = ask(ServerQuestion::Paths(next)).await?;
            if answer.is_empty() {
                return Some((Findings::abilities(&ask(ServerQuestion::Findings).await?), None));
            }
            let mut report: ServerReport = encoding::decode(&answer, "a report").ok()?;
            if report.process != next.process {
                paths.clear();
            }
            paths.append(&mut report.changes.paths);
            next = Cursor { process: report.process, paths: report.changes.next };
            if !next.paths.has_more() {
                let is_complete = std::mem::replace(cursor, next).process != next.process;
                let mut state = lock(&self.state);
                state.has_news |= state.coverage.update(server, paths, is_complete);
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

/// Keeps the reports recent. Runs until it is aborted.
pub(crate) async fn run(watch: std::sync::Arc<CoverageWatch>, running: RunningMember) {
    let mut stored_at = Instant::now();
    loop {
        watch.refresh(&running).await;
        let interval = if lock(&watch.state).has_news { NEWS_INTERVAL } else { UPKEEP_INTERVAL };
        if stored_at.elapsed() >= interval {
            let (watch, running) = (watch.clone(), running.clone());
            blocking(move || watch.store(&running)).await;
            stored_at = Instant::now();
        }
        tokio::time::sleep(READ_INTERVAL).await;
    }
}
