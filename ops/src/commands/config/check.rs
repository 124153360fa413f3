//! `leasehold config check`: validates network and member configurations offline.

use super::files::ConfigFiles;
use super::{checked, display, warn_of_members};
use crate::terminal::plural::counted;
use anyhow::{Context, Result, bail};
use ops_config::LogFilter;
use ops_daemon::bootstrap::read_secret;
use ops_daemon::config_source::ConfigSource;
use ops_daemon::error::chain;
use ops_daemon::process::logging;
use ops_daemon::tls::pem;
use replication_ledger::{Role, Settings6};
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// Checks each member file on its own, and the other files together as one network configuration.
pub(super) fn run(files: Vec<PathBuf>, all_are_members: bool) -> Result<()> {
    let (members, network): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|path| all_are_members || is_member_file(path));
    members.iter().try_for_each(|path| check_member(path))?;
    if network.is_empty() { Ok(()) } else { check_network(&network) }
}

fn is_member_file(path: &Path) -> bool {
    // A pipe can be read only once.
    path.is_file()
        && ConfigFiles::read(&[path.to_owned()]).is_ok_and(|files| files.member_file().is_some())
}

fn check_member(path: &Path) -> Result<()> {
    let name = path.display().to_string();
    let text = ops_config::input::read_text(path).with_context(|| format!("cannot read {name}"))?;
    let config = ConfigSource::new(None).check(&name, &text)?;
    check_named_files(&config).with_context(|| name.clone())?;
    println!("{name}: valid");
    Ok(())
}

fn check_network(files: &[PathBuf]) -> Result<()> {
    let (_, settings) = checked(files)?;
    warn_of_members(&settings, local_member().unwrap_or_default());
    println!(
        "{}: valid: {}, {} in pools, {}{}",
        display(files),
        counted(settings.subnets.len(), "subnet"),
        counted(settings.pools().map(|pool| pool.size()).sum::<u64>(), "address"),
        counted(settings.reservations().count(), "reservation"),
        summary6(&settings.ipv6)
    );
    Ok(())
}

fn summary6(settings: &Settings6) -> String {
    if settings.subnets.is_empty() && settings.prefix_pools.is_empty() {
        return String::new();
    }
    let pools: usize = settings.subnets.iter().map(|subnet| subnet.pools.len()).sum();
    format!(
        "; IPv6: {}, {}, {} in pools, {}",
        counted(settings.subnets.len(), "subnet"),
        counted(pools, "address pool"),
        counted(settings.prefix_pools.iter().map(|pool| pool.size()).sum::<u64>(), "prefix"),
        counted(settings.reservations().count(), "reservation")
    )
}

/// Opens the files that a member.toml names, and checks the log level in the environment.
fn check_named_files(config: &ops_config::MemberConfig) -> Result<()> {
    let mut problems: Vec<String> =
        pem::problems(config).iter().map(|problem| chain(problem)).collect();
    if let Some(problem) =
        logging::level_override().and_then(|level| LogFilter::new(&level).problem)
    {
        problems.push(format!("${}: {problem}", logging::VARIABLE));
    }
    if let Some(path) = &config.admin.token_file {
        let tokens = std::fs::File::open(path);
        // The error does not stop a member, and `leasehold token new` makes a new one.
        if let Err(error) = tokens
            && error.kind() != io::ErrorKind::NotFound
        {
            problems.push(format!("cannot read {} (`admin.token_file`): {error}", path.display()));
        }
    }
    if let Some(bootstrap) = &config.bootstrap {
        problems.extend(read_secret(bootstrap, config.role).err().map(|error| chain(&error)));
        // A witness never reads the first configuration.
        if let Some(path) = bootstrap.network.clone().filter(|_| config.role == Role::Server)
            && let Err(error) = checked(&[path])
        {
            problems.push(format!("`bootstrap.network`: {error:#}"));
        }
    }
    match problems.is_empty() {
        true => Ok(()),
        false => bail!("{}", problems.join("\n")),
    }
}

/// Returns the addresses of the member on this machine, if its file can be read.
fn local_member() -> Option<Vec<(String, Ipv4Addr)>> {
    let text = ops_config::input::read_text(crate::client::CONFIG).ok()?;
    let config = ops_config::member(crate::client::CONFIG, &text).ok()?;
    let dhcp = config.dhcp?;
    let all: BTreeSet<Ipv4Addr> =
        dhcp.listen.iter().map(|socket| *socket.ip()).chain([dhcp.server_id]).collect();
    Some(all.into_iter().map(|address| (config.name.clone(), address)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_files_that_a_member_names_are_opened() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let path = |name: &str| folder.path().join(name);
        let issued = rcgen::generate_simple_self_signed(vec!["dhcp-a".to_owned()]);
        let issued = issued.expect("a key can be drawn");
        std::fs::write(path("good.pem"), issued.cert.pem()).expect("it is writable");
        std::fs::write(path("good.key"), issued.signing_key.serialize_pem())
            .expect("it is writable");
        let check = |certificate: &str, key: &str, expected: Option<&str>| {
            let text = format!(
                "[member]\nid = 1\ndata_dir = \"data\"\nrole = \"witness\"\n\
                 [peer]\nlisten = \"127.0.0.1:1\"\n\
                 [admin.tls]\ncertificate = \"{certificate}\"\nkey = \"{key}\"\n"
            );
            let file = path("member.toml").display().to_string();
            let config = ops_config::member(&file, &text).expect("the text is good");
            let found = check_named_files(&config).err().map(|error| error.to_string());
            assert_eq!(found.is_some(), expected.is_some(), "{found:?}");
            let (found, expected) = (found.unwrap_or_default(), expected.unwrap_or_default());
            assert!(found.contains(expected), "{found}");
        };
        check("good.pem", "good.key", None);
        check("gone.pem", "good.key", Some("gone.pem; check `admin.tls.certificate`"));
        check("good.pem", "good.pem", Some("`admin.tls.key`"));
    }
}
