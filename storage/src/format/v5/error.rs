//! The reasons why data of format 5 is refused. Each names the file or directory, and what to do.

use crate::Cause;
use replication_ledger::MemberId;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The reason why a backup or data directories of format 5 cannot be migrated.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MigrationError {
    /// The operating system or RocksDB cannot read a file.
    #[error("cannot read {}; check its permissions, or copy it again", path.display())]
    Unreadable {
        /// The file, or the directory of the database.
        path: PathBuf,
        /// The cause. An error of RocksDB names the file.
        #[source]
        source: Cause,
    },
    /// A backup is truncated or damaged.
    #[error("{} is truncated or damaged; copy it again, or use another backup", path.display())]
    DamagedBackup {
        /// The file.
        path: PathBuf,
    },
    /// A part of a data directory is missing, truncated or damaged.
    #[error(
        "{} is damaged: {reason}. If this directory is a copy, copy it from the original again. If \
         the machine crashed, start the member with the release that wrote the data, and then stop \
         it cleanly. Otherwise, leave this directory out of the restore",
        path.display()
    )]
    Damaged {
        /// The file, or the directory of the database.
        path: PathBuf,
        /// The damage.
        reason: String,
    },
    /// The path is no data directory.
    #[error(
        "{} is not a data directory; specify either a single backup file or the members' data \
         directories",
        path.display()
    )]
    NoDirectory {
        /// The path.
        path: PathBuf,
    },
    /// The data directory has another format.
    #[error(
        "{} is not in format 5 (the old data format), so it cannot be restored with this command; \
         to use this directory, start the member with `leasehold serve` instead",
        path.display()
    )]
    OtherFormat {
        /// The directory.
        path: PathBuf,
    },
    /// A process has the lock of the data directory.
    #[error("the member that owns {} is still running; stop all members first", path.display())]
    Running {
        /// The directory.
        path: PathBuf,
    },
    /// The member never founded or joined a cluster.
    #[error("the member that owns {} never joined a cluster; omit this directory", path.display())]
    NoCluster {
        /// The directory.
        path: PathBuf,
    },
    /// Two paths lead to the data of the same member.
    #[error(
        "{} and {} both contain the data of member {member}; specify each member's directory once",
        first.display(),
        second.display()
    )]
    Twice {
        /// The member.
        member: MemberId,
        /// The first path.
        first: PathBuf,
        /// The second path.
        second: PathBuf,
    },
    /// The directories belong to two clusters.
    #[error(
        "{} and {} belong to different clusters; all directories must come from the same cluster",
        first.display(),
        second.display()
    )]
    OtherCluster {
        /// A directory of one cluster.
        first: PathBuf,
        /// A directory of the other cluster.
        second: PathBuf,
    },
    /// A partner-down or a restore separated the members.
    #[error(
        "{} (cluster generation {}) and {} (cluster generation {}) diverged when `cluster \
         partner-down` or `cluster restore` was run; omit the directory of the member that was \
         declared down. To keep that member's most recent leases, first run `cluster join` on that \
         member, using the release that wrote the data",
        .first.0.display(),
        .first.1,
        .second.0.display(),
        .second.1
    )]
    OtherEpoch {
        /// A directory, and its epoch.
        first: (PathBuf, u64),
        /// A directory of another lineage, and its epoch.
        second: (PathBuf, u64),
    },
}

impl MigrationError {
    pub(super) fn unreadable(path: &Path, source: impl Error + Send + Sync + 'static) -> Self {
        MigrationError::Unreadable { path: path.to_owned(), source: Arc::new(source) }
    }

    pub(super) fn damaged(path: &Path, reason: impl Into<String>) -> Self {
        MigrationError::Damaged { path: path.to_owned(), reason: reason.into() }
    }
}
