//! Reports whether the backup timer is enabled. A scheduled backup can fail before it reaches the
//! member, or even before its command starts, so the command cannot report this itself.

use metrics::gauge;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The directories that `systemctl enable` changes, without and with `--runtime`.
const UNIT_DIRECTORIES: [&str; 2] = ["/etc/systemd/system", "/run/systemd/system"];
const LINK: &str = "timers.target.wants/leasehold-backup.timer";

/// Returns the time at which the timer was enabled, in seconds since 1970.
fn enabled_at(unit_directories: &[impl AsRef<Path>]) -> io::Result<Option<i64>> {
    for directory in unit_directories {
        match fs::symlink_metadata(directory.as_ref().join(LINK)) {
            // Reproducible system images set all file times to 0, which would mean "not enabled".
            Ok(link) => return Ok(Some(link.mtime().max(1))),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// Sets the gauge: to 0 if the timer is not enabled, and to NaN if that cannot be determined.
pub(super) fn show() {
    let seconds = enabled_at(&UNIT_DIRECTORIES).map_or(f64::NAN, |time| time.unwrap_or(0) as f64);
    gauge!("leasehold_backup_timer_enabled_timestamp_seconds").set(seconds);
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};
    use std::os::unix::fs::symlink;

    #[test]
    fn the_time_is_that_of_the_link_and_not_of_the_unit() -> io::Result<()> {
        let root = tempfile::tempdir()?;
        let directories = [root.path().join("etc"), root.path().join("run")];
        assert_eq!(enabled_at(&directories)?, None);

        let link = directories[1].join(LINK);
        fs::create_dir_all(link.parent().expect("the link is in a directory"))?;
        symlink(root.path(), &link)?;
        for (modified, expected) in [(1_000, 1_000), (0, 1)] {
            let time = Timespec { tv_sec: modified, tv_nsec: 0 };
            let times = Timestamps { last_access: time, last_modification: time };
            utimensat(CWD, &link, &times, AtFlags::SYMLINK_NOFOLLOW)?;
            assert_eq!(enabled_at(&directories)?, Some(expected));
        }
        Ok(())
    }
}
