//! Lets the service write to a data directory of the operator's choice. Its unit permits only
//! [`DATA_DIR`].

use crate::client::DATA_DIR;
use anyhow::{Context, Result, bail, ensure};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

const DROP_IN: &str = "/etc/systemd/system/leasehold.service.d/data.conf";
/// The folders that the unit hides or replaces, and those that a reboot empties.
const UNUSABLE: [&str; 6] = ["/home", "/root", "/run", "/tmp", "/var/tmp", "/dev"];

/// Returns the drop-in for the unit. `None` if the directory needs none.
///
/// # Errors
/// The service cannot use this directory.
pub(super) fn drop_in(data: &Path) -> Result<Option<String>> {
    if data.starts_with(DATA_DIR) {
        return Ok(None);
    }
    let refused = |reason| format!("cannot use {} as the data directory: {reason}", data.display());
    if let Some(folder) = UNUSABLE.into_iter().find(|folder| data.starts_with(folder)) {
        bail!(refused(format!(
            "the service cannot store data in {folder}; choose a directory in /srv or /var/lib"
        )));
    }
    let is_plain = |text: &&str| !text.contains(|it: char| it.is_control() || "\"\\%".contains(it));
    let Some(text) = data.to_str().filter(is_plain).filter(|_| data.is_absolute()) else {
        bail!(refused(
            "use an absolute path that contains no double quotes, backslashes or percent signs"
                .to_owned()
        ));
    };
    Ok(Some(format!(
        "# Written by `leasehold setup` to give the service access to the `data_dir` set in \
         member.toml.\n\
         [Unit]\n\
         RequiresMountsFor=\"{text}\"\n\
         \n[Service]\n\
         ReadWritePaths=\"{text}\"\n"
    )))
}

/// Creates the directory for the service's user, and writes the drop-in.
///
/// # Errors
/// The service cannot use this directory, or a step fails.
pub(super) fn prepare(data: &Path) -> Result<()> {
    let Some(text) = drop_in(data)? else { return Ok(()) };
    let failed = || format!("cannot prepare {}", data.display());
    super::create_readable(data).with_context(failed)?;
    // A directory with files keeps its owner. It may be one such as /srv.
    let mut files = fs::read_dir(data).with_context(failed)?.flatten();
    if files.all(|file| file.file_name() == "lost+found") {
        fs::set_permissions(data, Permissions::from_mode(0o700)).with_context(failed)?;
        run(Command::new("chown").arg("leasehold:").arg(data)).with_context(failed)?;
    }
    if fs::read_to_string(DROP_IN).is_ok_and(|present| present == text) {
        return Ok(());
    }
    let written = super::write_readable(Path::new(DROP_IN), &text);
    written.with_context(|| format!("cannot write {DROP_IN}"))?;
    println!("{DROP_IN}: written");
    run(Command::new("systemctl").arg("daemon-reload"))
}

fn run(command: &mut Command) -> Result<()> {
    let status = command.status().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(status.success(), "{command:?} failed");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_needs_nothing_gets_a_drop_in_or_is_refused() {
        let check = |path: &str, expected: &str| {
            let found = drop_in(Path::new(path)).unwrap_or_else(|error| Some(error.to_string()));
            let found = found.unwrap_or_else(|| "nothing".to_owned());
            assert!(found.contains(expected), "{path}: {found}");
        };
        check("/var/lib/leasehold/a", "nothing");
        check("/srv/our leases", "ReadWritePaths=\"/srv/our leases\"\n");
        check("/home/a/leases", "cannot store data in /home");
        check("leases", "absolute path");
        check("/srv/a\nUser=root", "absolute path");
    }
}
