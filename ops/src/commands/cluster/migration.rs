//! `leasehold cluster restore` with a backup or the data directories of format 5.

use super::backup::{self, RestoreArguments};
use super::legacy_output;
use crate::terminal::confirmation::confirm;
use crate::terminal::plural::counted;
use anyhow::{Result, bail};
use ops_config::MemberConfig;
use ops_daemon::restore;
use replication_ledger::MemberId;
use std::path::{self, Path, PathBuf};
use storage::v5::{Migration, MigrationSource};

/// Checks the data, and makes a member from it unless only the check was requested.
pub(super) fn make_member(mut migration: Migration, arguments: &RestoreArguments) -> Result<()> {
    println!("{}", describe(&migration));
    if let Err(invalid) = ops_config::network("network.toml", migration.configuration().1) {
        // The text is not needed to serve clients, so the outage does not wait for the operator.
        println!(
            "the configuration was migrated, but `config apply` will reject it until you fix the \
             errors below. Until then, the `auto_partner_down` setting has no effect:\n\
             {invalid}"
        );
    }
    let Some(config) = backup::new_member(arguments, migration.highest_id())? else {
        return Ok(());
    };
    refuse_overlap(&config.data_dir, &arguments.paths)?;
    restore::check_target(&config)?;
    confirm(arguments.yes, &consequences(&migration, &config, arguments))?;
    let is_complete = migration.is_complete();
    let restored = restore::migrate(&config, migration, arguments.statements(!is_complete)?)?;
    let wait = backup::wait_after(&restored).unwrap_or_else(|| match is_complete {
        true => "no leases are missing, so the member can serve all clients immediately".to_owned(),
        false => "the member is ready to serve all clients".to_owned(),
    });
    println!("{} is now the only member of the cluster; {wait}", config.name);
    println!("{}", legacy_output::IS_ON);
    println!(
        "keep the former members shut down permanently; otherwise, they will assign the same \
         addresses as the restored cluster"
    );
    Ok(())
}

fn describe(migration: &Migration) -> String {
    let mut text = format!(
        "found data from the pre-release version (data format 5): cluster {:032x} with {}, \
         last changed on {}",
        migration.cluster,
        counted(migration.leases_len(), "active lease"),
        backup::date(migration.changed_at().seconds())
    );
    let MigrationSource::Directories { members, missing, journal_records, conflicts } =
        &migration.source
    else {
        return text;
    };
    let members = list(members);
    text += &format!(
        "\nread the data directories of {members}; their journals contain {} that had not yet \
         been merged into the lease database",
        counted(journal_records, "change")
    );
    if *conflicts > 0 {
        text += &format!(
            "\nfound {}, where one address is leased to two clients; see `leasehold lease \
             conflicts`",
            counted(conflicts, "conflict")
        );
    }
    if !missing.is_empty() {
        text += &format!(
            "\nno up-to-date data directory was provided for {}: leases may be missing, so the \
             restored member will not assign new addresses until any missing leases have expired. \
             To avoid this delay, provide the data directories of all members",
            list(missing)
        );
    }
    text
}

fn list(members: &[MemberId]) -> String {
    let ids: Vec<String> = members.iter().map(MemberId::to_string).collect();
    format!("member{} {}", if ids.len() == 1 { "" } else { "s" }, ids.join(", "))
}

fn consequences(
    migration: &Migration,
    config: &MemberConfig,
    arguments: &RestoreArguments,
) -> String {
    let beginning = format!(
        "{} will become the only member of the cluster and will store its data in {}.\n\
         The former members will not be notified. Shut them all down, and never start them again.",
        config.name,
        config.data_dir.display()
    );
    let lost = match &migration.source {
        _ if migration.is_complete() => return beginning,
        MigrationSource::Backup(_) => "all changes made since the backup",
        MigrationSource::Directories { .. } => {
            "any changes that exist only in the missing data directories"
        }
    };
    format!(
        "{beginning}\n\
         The following will be LOST: {lost}. No new addresses will be assigned until the longest \
         configured lease time has passed.\n\
         {}",
        backup::renewals(arguments)
    )
}

/// Refuses a new data directory that is, contains or lies in an old one, which must not change.
fn refuse_overlap(data_dir: &Path, old: &[PathBuf]) -> Result<()> {
    let new = resolved(data_dir)?;
    for path in old {
        let old = resolved(path)?;
        if new.starts_with(&old) || old.starts_with(&new) {
            bail!(
                "`member.data_dir` ({}) overlaps {}, which must remain unchanged; move the old \
                 data elsewhere, or set `member.data_dir` to a new directory",
                data_dir.display(),
                path.display()
            );
        }
    }
    Ok(())
}

/// Resolves symbolic links in the part of a path that exists.
fn resolved(path: &Path) -> Result<PathBuf> {
    let path = path::absolute(path)?;
    let resolve =
        |start: &Path| Some(start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?));
    Ok(path.ancestors().find_map(resolve).unwrap_or_else(|| path.clone()))
}
