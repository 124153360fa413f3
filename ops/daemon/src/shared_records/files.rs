//! Keeps the records across restarts. After a crash, the other members supply the newest ones.

use super::{Run, SharedRecords, State};
use crate::http::state::blocking;
use crate::metrics::last_backup;
use crate::private_file;
use crate::process::{events, targets};
use ops_config::MemberConfig;
use ops_console::replies::ReplyCounters;
use replication_ledger::{Role, Timestamp};
use serde::de::DeserializeOwned;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use storage::encoding;
use tokio::time::{Instant, MissedTickBehavior};

const ACTIVITY_FILE: &str = "activity";
const AUDIT_FILE: &str = "audit-trail";
const ACTIVITY_INTERVAL: Duration = Duration::from_secs(300);
/// A burst of changes is written at most this often.
const WRITE_PAUSE: Duration = Duration::from_secs(2);

/// The records, and the directory that stores them.
pub(crate) struct RecordFiles {
    pub(crate) records: Arc<SharedRecords>,
    /// Locked while a file is written.
    directory: Mutex<PathBuf>,
}

impl RecordFiles {
    /// Starts a new run, with the records of the earlier ones.
    pub(crate) fn open(config: &MemberConfig, replies: Arc<ReplyCounters>, now: Timestamp) -> Self {
        let run = Run { started: now, member: config.id };
        let replies = (config.role == Role::Server).then_some(replies);
        RecordFiles::load(SharedRecords::new(run, config.name.clone(), replies), &config.data_dir)
    }

    pub(super) fn load(records: SharedRecords, directory: &Path) -> RecordFiles {
        let mut state = records.state();
        (state.activity, state.last_backup) = read(directory, ACTIVITY_FILE);
        state.last_backup = state.last_backup.max(last_backup::newest(directory));
        state.audit = read(directory, AUDIT_FILE);
        drop(state);
        RecordFiles { records: Arc::new(records), directory: Mutex::new(directory.to_owned()) }
    }

    /// Writes the files as the records change. Runs until it is aborted.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut ticks =
            tokio::time::interval_at(Instant::now() + ACTIVITY_INTERVAL, ACTIVITY_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let files = Arc::clone(&self);
            tokio::select! {
                _ = ticks.tick() => blocking(move || files.write_activity()).await,
                () = self.records.audit_changed.notified() => {
                    blocking(move || files.write_audit()).await;
                }
            }
            tokio::time::sleep(WRITE_PAUSE).await;
        }
    }

    /// Takes the last sample and writes both files. This waits for the disk.
    pub(crate) fn close(&self, now: Timestamp) {
        self.records.measure(now.seconds() + 1);
        self.write_audit();
        self.write_activity();
    }

    fn write_activity(&self) {
        self.write(ACTIVITY_FILE, |state| encoding::encode(&(&state.activity, state.last_backup)));
    }

    fn write_audit(&self) {
        self.write(AUDIT_FILE, |state| encoding::encode(&state.audit));
    }

    fn write(&self, file: &str, encode: fn(&State) -> Vec<u8>) {
        let directory = self.directory.lock().unwrap_or_else(PoisonError::into_inner);
        let bytes = encode(&self.records.state());
        if let Err(error) = private_file::write(&directory.join(file), bytes) {
            tracing::warn!(target: targets::SERVE, event = events::RECORDS_NOT_STORED, file, %error);
        }
    }
}

/// A missing or damaged file counts as empty, because it must not keep a server from starting.
fn read<T: DeserializeOwned + Default>(directory: &Path, file: &'static str) -> T {
    let bytes = std::fs::read(directory.join(file)).unwrap_or_default();
    encoding::decode(&bytes, file).unwrap_or_default()
}
