//! Keeps the records across restarts. After a crash, the other members supply the newest ones.

use super::{Run, SharedRecords, State};
use crate::last_backup;
use crate::process::{events, targets};
use crate::runtime::blocking;
use crate::state_file::StateFile;
use ops_config::MemberConfig;
use ops_console::replies::ReplyCounters;
use replication_ledger::{Role, Timestamp};
use serde::de::DeserializeOwned;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use storage::encoding;
use tokio::time::{Instant, MissedTickBehavior};

const ACTIVITY_FILE: &str = "activity";
const AUDIT_FILE: &str = "audit-trail";
const ACTIVITY_INTERVAL: Duration = Duration::from_secs(300);
/// A burst of changes is written at most this often.
const WRITE_PAUSE: Duration = Duration::from_secs(2);

/// The records, and the files that store them.
pub(crate) struct RecordFiles {
    pub(crate) records: Arc<SharedRecords>,
    /// Each file is locked while it is written.
    activity: Mutex<StateFile>,
    audit: Mutex<StateFile>,
}

impl RecordFiles {
    /// Starts a new run, with the records of the earlier ones.
    pub(crate) fn open(config: &MemberConfig, replies: Arc<ReplyCounters>, now: Timestamp) -> Self {
        let run = Run { started: now, member: config.id };
        let replies = (config.role == Role::Server).then_some(replies);
        RecordFiles::load(SharedRecords::new(run, config.name.clone(), replies), &config.data_dir)
    }

    pub(super) fn load(records: SharedRecords, directory: &Path) -> RecordFiles {
        let (activity, stored_activity) = open(directory, ACTIVITY_FILE);
        let (audit, stored_audit) = open(directory, AUDIT_FILE);
        let mut state = records.state();
        (state.activity, state.last_backup) = stored_activity;
        state.last_backup = state.last_backup.max(last_backup::newest(directory));
        state.audit = stored_audit;
        drop(state);
        RecordFiles { records: Arc::new(records), activity, audit }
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
        self.write(&self.activity, |state| encoding::encode(&(&state.activity, state.last_backup)));
    }

    fn write_audit(&self) {
        self.write(&self.audit, |state| encoding::encode(&state.audit));
    }

    fn write(&self, file: &Mutex<StateFile>, encode: fn(&State) -> Vec<u8>) {
        let mut file = file.lock().unwrap_or_else(PoisonError::into_inner);
        let bytes = encode(&self.records.state());
        if let Err(error) = file.write(&bytes) {
            let file = file.name;
            tracing::warn!(target: targets::SERVE, event = events::RECORDS_NOT_STORED, file, %error);
        }
    }
}

fn open<T: DeserializeOwned + Default>(
    directory: &Path,
    name: &'static str,
) -> (Mutex<StateFile>, T) {
    let (file, content) = StateFile::open(directory, name, |bytes| encoding::decode(bytes, name));
    (Mutex::new(file), content.unwrap_or_default())
}
