//! The names and the retention of backups in a folder.

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use jiff::civil::DateTime;
use std::fs;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

/// Follows the name of a backup until it is verified.
pub(super) const PART_SUFFIX: &str = ".part";
const SUFFIX: &str = ".backup";
/// Names sort by time in this format.
const TIME_FORMAT: &str = "%Y%m%dT%H%M%SZ";
const CLUSTER_DIGITS: usize = 8;

/// The backups of one cluster. Those of others are never deleted: after a reinstallation, they may
/// be the only copy of the leases.
pub(super) struct BackupFolder {
    path: PathBuf,
    prefix: String,
}

impl BackupFolder {
    /// Creates the folder if it does not exist.
    pub(super) fn open(path: &Path, cluster: &str) -> Result<BackupFolder> {
        ensure!(
            cluster.chars().all(|c| c.is_ascii_hexdigit()),
            "`{cluster}` is not a valid cluster ID"
        );
        fs::create_dir_all(path)
            .with_context(|| format!("--into: cannot create {}", path.display()))?;
        let prefix = format!("leasehold-{cluster:.CLUSTER_DIGITS$}-");
        Ok(BackupFolder { path: path.to_owned(), prefix })
    }

    pub(super) fn file_at(&self, time: Timestamp) -> PathBuf {
        self.path.join(format!("{}{}{SUFFIX}", self.prefix, time.strftime(TIME_FORMAT)))
    }

    /// Deletes the oldest backups until `keep` are left, and the remains of interrupted ones.
    /// `newest` stays even if the clock was set back. Returns the deleted files.
    pub(super) fn prune(&self, newest: &Path, keep: NonZeroUsize) -> Result<Vec<PathBuf>> {
        let unreadable = || format!("--keep: cannot list {}", self.path.display());
        let (mut backups, mut deleted) = (Vec::new(), Vec::new());
        for entry in fs::read_dir(&self.path).with_context(unreadable)? {
            let path = entry.with_context(unreadable)?.path();
            let Some(name) = path.file_name().and_then(|name| name.to_str()) else { continue };
            match name.strip_suffix(PART_SUFFIX) {
                // A later one may still be written.
                Some(name) if self.is_own(name) && *path < *newest => deleted.push(path),
                None if self.is_own(name) && path != newest => backups.push(path),
                _ => {}
            }
        }
        backups.sort();
        backups.truncate(backups.len().saturating_sub(keep.get() - 1));
        deleted.extend(backups);
        for path in &deleted {
            fs::remove_file(path)
                .with_context(|| format!("--keep: cannot delete {}", path.display()))?;
        }
        Ok(deleted)
    }

    fn is_own(&self, name: &str) -> bool {
        let time = name.strip_prefix(&self.prefix).and_then(|rest| rest.strip_suffix(SUFFIX));
        time.is_some_and(|time| DateTime::strptime(TIME_FORMAT, time).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the files that are left after a backup on this day of January 1970.
    fn left_after(day: i64, keep: usize, files: &[&str]) -> Vec<String> {
        let root = tempfile::tempdir().unwrap();
        let folder = BackupFolder::open(root.path(), "0123456789abcdef").unwrap();
        let newest = folder.file_at(Timestamp::from_second((day - 1) * 86_400).unwrap());
        fs::write(&newest, "").unwrap();
        files.iter().for_each(|name| fs::write(root.path().join(name), "").unwrap());
        folder.prune(&newest, NonZeroUsize::new(keep).unwrap()).unwrap();
        let entries = fs::read_dir(root.path()).unwrap();
        let mut names: Vec<_> =
            entries.map(|it| it.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    fn own(day: u8) -> String {
        format!("leasehold-01234567-197001{day:02}T000000Z.backup")
    }

    #[test]
    fn the_newest_backups_are_kept_and_interrupted_ones_do_not_count() {
        let (stale, running) = (own(4) + PART_SUFFIX, own(6) + PART_SUFFIX);
        let left = left_after(5, 2, &[&own(1), &own(2), &own(3), &stale, &running]);
        assert_eq!(left, [own(3), own(5), running]);
    }

    #[test]
    fn the_new_backup_is_kept_although_the_clock_was_set_back() {
        assert_eq!(left_after(1, 2, &[&own(8), &own(9)]), [own(1), own(9)]);
    }

    #[test]
    fn other_files_and_backups_of_other_clusters_are_never_deleted() {
        let others = [
            "leasehold-01234567-19700101T000000Z.backup.sha256",
            "leasehold-01234567-before-upgrade.backup",
            "leasehold-ffffffff-19700101T000000Z.backup",
        ];
        assert_eq!(left_after(5, 1, &others).len(), 1 + others.len());
    }
}
