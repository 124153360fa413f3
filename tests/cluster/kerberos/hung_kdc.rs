//! The first KDC accepts connections, but never replies.

use super::realm::{PASSWORD, Realm};
use super::{Machine, RETRIES, network, wait_for_status};
use anyhow::{Context, Result, ensure};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use tests::cluster::Cluster;
use tests::wait;

/// Returns the log of the member. `libraries` replaces the installed Kerberos.
fn log_in_at_second_kdc(realm: &Realm, libraries: Option<&Path>) -> Result<String> {
    let hung = TcpListener::bind("127.0.0.1:0")?;
    let kdcs = format!("kdcs = ['{}', '127.0.0.1', '::1']", hung.local_addr()?);
    let right = network(realm, &kdcs);
    let mut cluster = Cluster::unformed(1, false)?;
    if let Some(libraries) = libraries {
        cluster.members[0].set_environment("LD_LIBRARY_PATH", &libraries.to_string_lossy());
    }
    cluster.members[0].serve_ipv6()?;
    let cluster = cluster.started(&right.replace(PASSWORD, "wrong"))?;
    wait_for_status(&cluster, Some("wrong password"))?;
    wait::hold(RETRIES);
    ensure!(realm.failed_logins() == 1);

    cluster.apply(&right)?;
    Machine::join(&cluster, 1)?.wait_for_records(&cluster, true)?;
    wait_for_status(&cluster, None)?;
    Ok(cluster.members[0].log())
}

/// Installs MIT Kerberos 1.22 into the cache, and returns the folder with its libraries.
fn kerberos_1_22() -> Result<PathBuf> {
    let home = std::env::home_dir().map(|home| home.join(".cache"));
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from).or(home);
    let prefix = cache.context("no home directory")?.join("leasehold/krb5-1.22");
    if !prefix.join("lib/libgssapi_krb5.so.2").exists() {
        let status = Command::new("micromamba")
            .args("create -q -y --override-channels -c conda-forge krb5=1.22 -p".split(' '))
            .arg(&prefix)
            .status()?;
        ensure!(status.success(), "cannot install Kerberos 1.22");
    }
    Ok(prefix.join("lib"))
}

#[test]
#[ignore = "test-long/kerberos: needs root, BIND and MIT Kerberos"]
fn the_installed_library_gets_past_it() -> Result<()> {
    Realm::run("bind", |realm| log_in_at_second_kdc(realm, None).map(drop))
}

#[test]
#[ignore = "test-long/hung-kdc: needs root, BIND and micromamba"]
fn version_1_22_gets_past_it() -> Result<()> {
    let libraries = kerberos_1_22()?;
    Realm::run("bind", |realm| {
        let log = log_in_at_second_kdc(realm, Some(&libraries))?;
        ensure!(log.contains("Cannot contact any KDC"), "the library did not time out: {log}");
        Ok(())
    })
}
