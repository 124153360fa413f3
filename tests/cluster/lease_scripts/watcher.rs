//! A `lease watch --exec` process with a shell script, in the cluster's folder.

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Child;
use tests::cluster::Cluster;
use tests::{member, process, wait};

/// The files that outlast a watcher. The script appends to `calls`.
pub(super) struct Script {
    pub(super) folder: PathBuf,
    options: String,
}

impl Script {
    /// Watchers prefer the members in the order of `places`. The first one must be a server.
    pub(super) fn new(cluster: &Cluster, places: &[usize], body: &str) -> Result<Script> {
        let folder = cluster.folder().to_owned();
        // Without an expiry, a brief loss of quorum would yield a member-local token.
        let command = ["token", "new", "x", "--role", "read", "--expires", "1d"];
        let create = || cluster.members[places[0]].succeed(&command).ok();
        let token = wait::until("a cluster-wide token", wait::TIMEOUT, create)?;
        fs::write(folder.join("token"), token)?;
        fs::write(folder.join("script"), format!("#!/bin/sh\n{body}\n"))?;
        fs::set_permissions(folder.join("script"), Permissions::from_mode(0o755))?;
        let urls = places.iter().map(|at| format!("--admin {} ", cluster.members[*at].admin_url()));
        Ok(Script { folder, options: urls.collect() })
    }

    /// Makes watchers use only this URL.
    pub(super) fn via(self, url: &str) -> Script {
        Script { options: format!("--admin {url} "), ..self }
    }

    /// Starts a watcher, and waits until a cursor exists.
    pub(super) fn watch(&self, options: &str) -> Result<Watcher> {
        let line = format!("lease watch --exec ./script --cursor cursor {}{options}", self.options);
        let log = File::options().create(true).append(true).open(self.folder.join("log"))?;
        let token = File::open(self.folder.join("token"))?;
        let watcher = Watcher(process::spawn(&member::binary()?, |command| {
            command.args(line.split_whitespace()).current_dir(&self.folder);
            command.env("LEASEHOLD_TOKEN_FILE", "-").stdin(token).stderr(log);
        })?);
        self.wait_for("cursor", "after").map(|()| watcher)
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.join(file)).unwrap_or_default()
    }

    pub(super) fn wait_for(&self, file: &str, text: &str) -> Result<()> {
        wait::until(text, wait::TIMEOUT, || self.read(file).contains(text).then_some(()))
            .with_context(|| format!("{file}: {}\nlog: {}", self.read(file), self.read("log")))
    }

    /// Returns the calls without repetitions.
    pub(super) fn calls(&self) -> Vec<String> {
        let mut calls = Vec::from_iter(self.read("calls").lines().map(str::to_owned));
        calls.dedup();
        calls
    }

    pub(super) fn count(&self, name: &str) -> Result<u64> {
        serde_json::from_str::<Value>(&self.read("cursor"))?[name].as_u64().context("a counter")
    }

    pub(super) fn refuses_to_start(&self, message: &str) -> Result<()> {
        self.watch("")?.exits_with(1)?;
        self.wait_for("log", message)
    }
}

/// Dropping it sends SIGKILL.
pub(super) struct Watcher(Child);

impl Watcher {
    pub(super) fn terminate(&self) -> Result<()> {
        Ok(kill(Pid::from_raw(self.0.id().try_into()?), Signal::SIGTERM)?)
    }

    pub(super) fn exits_with(mut self, code: i32) -> Result<()> {
        let status = wait::until("exit", wait::TIMEOUT, || self.0.try_wait().ok()?)?;
        ensure!(status.code() == Some(code), "{status}");
        Ok(())
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}
