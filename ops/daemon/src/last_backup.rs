//! The time of the last successful backup. It is kept in the data directory, so that a restart does
//! not hide that backups have stopped.

use crate::private_file;
use metrics::gauge;
use ops_api::cluster::BackupKind;
use std::path::{Path, PathBuf};
use std::{fs, io};

const KINDS: [BackupKind; 2] = [BackupKind::Manual, BackupKind::Scheduled];

fn label(kind: BackupKind) -> &'static str {
    match kind {
        BackupKind::Manual => "manual",
        BackupKind::Scheduled => "scheduled",
    }
}

fn file(data_dir: &Path, kind: BackupKind) -> PathBuf {
    data_dir.join(format!("last-{}-backup", label(kind)))
}

fn read(data_dir: &Path, kind: BackupKind) -> Option<u64> {
    fs::read_to_string(file(data_dir, kind)).ok()?.trim().parse().ok()
}

/// Returns the time of this member's last backup of either kind.
pub(crate) fn newest(data_dir: &Path) -> Option<u64> {
    KINDS.into_iter().filter_map(|kind| read(data_dir, kind)).max()
}

/// Stores and shows the time of a backup, in seconds since 1970.
pub(crate) fn record(data_dir: &Path, kind: BackupKind, seconds: u64) -> io::Result<()> {
    private_file::write(&file(data_dir, kind), format!("{seconds}\n"))?;
    show(data_dir);
    Ok(())
}

/// Sets the gauges from the files. A kind without a backup has the value 0.
pub(crate) fn show(data_dir: &Path) {
    for kind in KINDS {
        let seconds = read(data_dir, kind).unwrap_or(0);
        gauge!("leasehold_backup_last_success_timestamp_seconds", "kind" => label(kind))
            .set(seconds as f64);
    }
}
