//! Runs the program at a fixed date and with a free peer port.
//!
//! The stores contain expiry times and the peer port of each member, and they cannot be rewritten.
//! A preloaded library makes the tests independent of both.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

use anyhow::{Context, Result, ensure};

use crate::record;

/// The peer port in the stored memberships.
pub(crate) const STORED_PEER_PORT: u16 = 6747;
/// 2027-01-01T12:00:00Z, shortly after the stores up to format 7 were recorded.
pub(crate) const START_SECONDS: u64 = 1_798_804_800;

/// Creates a script in `folder` to use in place of `leasehold`, and returns its path. Its clock
/// starts at the Unix time `start`.
pub(crate) fn create(folder: &Path, peer_port: u16, start: u64) -> Result<PathBuf> {
    let [library, source, launcher] =
        ["launcher.so", "launcher.sh", "launcher"].map(|name| folder.join(name));
    let mut compiler = Command::new("cc");
    compiler.arg(format!("-DSKEW=({start}LL - {}LL)", UNIX_EPOCH.elapsed()?.as_secs()));
    compiler
        .args([format!("-DSTORED_PORT={STORED_PEER_PORT}"), format!("-DFREE_PORT={peer_port}")]);
    compiler.args(["-shared", "-fPIC", "-o"]).arg(library);
    compiler.args(["moved_port.c", "../cluster/skewed_clock.c"].map(record));
    ensure!(compiler.status().context("no C compiler")?.success(), "cc failed");

    let program = tests::member::binary()?.display().to_string();
    let program = shlex::try_quote(&program)?;
    let script = format!("#!/bin/sh\nexport TZ=UTC0 LD_PRELOAD=\"$0.so\"\nexec {program} \"$@\"\n");
    fs::write(&source, script)?;
    // Executing a file written by this process can fail with ETXTBSY while another thread forks.
    ensure!(Command::new("install").arg(source).arg(&launcher).status()?.success());
    Ok(launcher)
}
