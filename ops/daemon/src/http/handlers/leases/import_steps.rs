//! Commits a lease import in its steps, and waits for all servers between them (AV-Q11).

use super::import_wait::{ServerReport, explain, explain_unseen};
use crate::http::error::ApiError;
use crate::http::state::{Api, commit};
use replication_ledger::{
    AnnouncedImport, Command, Globals, ImportedLease, LedgerView, Outcome, Refusal, Role,
    may_announce_import, may_import,
};
use replication_member::limits;
use replication_raft::ProposeError;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The longest wait for the servers. It must be well below [`AnnouncedImport::SECONDS`].
const SERVERS_WAIT: Duration = Duration::from_secs(10);
const SERVERS_PAUSE: Duration = Duration::from_millis(5);

/// Imports leases, and returns how many of them are in the ledger. After success, no server gives
/// their addresses to other clients.
///
/// # Errors
/// [`ApiError::ImportWaits`] names the servers that the import has waited for in vain.
pub(super) async fn import(api: &Api, leases: Vec<ImportedLease>) -> Result<u64, ApiError> {
    if globals(api, |globals| globals.version) < AnnouncedImport::SINCE {
        match import_unannounced(api, leases.clone()).await {
            // The version has risen meanwhile.
            Err(ApiError::Refused(Refusal::NotSettled)) => {}
            done => return done,
        }
    }
    let ranges = AnnouncedImport::ranges_of(&leases);
    let deadline = Instant::now() + SERVERS_WAIT;
    loop {
        match first_step(api, Command::AnnounceImport(ranges.clone())).await {
            Err(ApiError::Refused(Refusal::NotSettled)) => {
                let reason = "too many imports are in progress; try again in a minute";
                return Err(ApiError::ImportWaits { reason: reason.to_owned() });
            }
            announced => announced?,
        };
        // Another caller may import the same addresses first, and so use up the announcement.
        let may_go_on = |globals: &Globals| {
            may_import(globals, &ranges).is_ok()
                || globals.imports.iter().all(|import| import.ranges != ranges)
        };
        wait(api, deadline, |_| globals(api, may_go_on)).await?;
        match step(api, Command::ImportLeases(leases.clone())).await {
            Err(ApiError::Refused(Refusal::NotSettled)) if Instant::now() < deadline => {}
            done => return done,
        }
    }
}

/// Imports leases while members of version 6 remain, which know no announcement. All servers must
/// report an empty journal before the import and after it, and no conflict may come between.
async fn import_unannounced(api: &Api, leases: Vec<ImportedLease>) -> Result<u64, ApiError> {
    let deadline = Instant::now() + SERVERS_WAIT;
    let nothing = || Command::ImportLeases(Vec::new());
    let is_settled = |index| reports(api).iter().all(|server| server.settled_index >= index);
    first_step(api, nothing()).await?;
    wait(api, deadline, is_settled).await?;
    let conflicts = globals(api, |globals| globals.conflicts);
    let count = step(api, Command::ImportLeases(leases)).await?;
    wait(api, deadline, is_settled).await?;
    // With this entry, the merges of all journals are applied here.
    step(api, nothing()).await?;
    if globals(api, |globals| globals.conflicts) > conflicts {
        let reason = "a server became unreachable during the import and assigned some of the \
                      imported addresses to other clients; `leasehold lease conflicts` lists these \
                      addresses";
        return Err(ApiError::ImportWaits { reason: reason.to_owned() });
    }
    Ok(count)
}

/// Commits a command, and returns its count. If it fails for an absent server, the error names it.
async fn step(api: &Api, command: Command) -> Result<u64, ApiError> {
    let error = match commit(api, command).await {
        Ok(Outcome::Done { count }) => return Ok(count),
        Ok(Outcome::Refused(refusal)) => ApiError::Refused(refusal),
        // An import has no other outcome.
        Ok(Outcome::Bound { .. } | Outcome::Merged(_)) => return Ok(0),
        Err(error) => error,
    };
    match error {
        ApiError::Refused(Refusal::UnseenPromises) => {
            // [AV-S8] IPv6 may still wait when IPv4 is done.
            let reason = globals(api, |it| explain_unseen(it, false).or(explain_unseen(it, true)));
            Err(reason.map_or_else(|| waits(api, 0), |reason| ApiError::ImportWaits { reason }))
        }
        ApiError::Refused(Refusal::ServerMissing) => Err(waits(api, 0)),
        ApiError::Refused(Refusal::NotWhileIsolated) => Err(lacks_quorum(api).await),
        other => Err(other),
    }
}

/// As [`step`], for a command that imports nothing. So an unknown outcome is a refusal, too.
async fn first_step(api: &Api, command: Command) -> Result<u64, ApiError> {
    match step(api, command).await {
        Err(ApiError::Propose(ProposeError::NoQuorum)) => Err(lacks_quorum(api).await),
        other => other,
    }
}

/// A member may lose its quorum before the last report of the missing server counts as old.
async fn lacks_quorum(api: &Api) -> ApiError {
    sleep(Duration::from_millis(limits::ISOLATION_DELAY_MILLIS.unsigned_abs())).await;
    waits(api, 0)
}

/// Waits until `is_done` is true for the index that is applied now.
async fn wait(api: &Api, deadline: Instant, is_done: impl Fn(u64) -> bool) -> Result<(), ApiError> {
    let index = globals(api, |globals| globals.applied_index);
    loop {
        let is_possible = globals(api, may_announce_import).is_ok();
        if is_possible && is_done(index) {
            return Ok(());
        }
        if !is_possible || Instant::now() >= deadline {
            return Err(waits(api, index));
        }
        sleep(SERVERS_PAUSE).await;
    }
}

fn waits(api: &Api, index: u64) -> ApiError {
    let reports = reports(api);
    ApiError::ImportWaits { reason: globals(api, |globals| explain(globals, &reports, index)) }
}

fn reports(api: &Api) -> Vec<ServerReport> {
    let members = api.backend.status().members.into_iter();
    let servers = members.filter(|member| member.role == Role::Server);
    let reports = servers.map(|server| ServerReport {
        id: server.id,
        mode: server.mode.filter(|_| server.in_contact),
        settled_index: server.settled_index,
    });
    reports.collect()
}

fn globals<R>(api: &Api, read: impl FnOnce(&Globals) -> R) -> R {
    api.backend.read(|view| read(view.globals()))
}
