//! The two promises to users of a released commit: what it stored opens whole, and every name that
//! a program could use is still there.
//!
//! The files beside this one were written by the commit in their names. They are never regenerated:
//! a file that today's program wrote would prove nothing. Their keys and tokens belong to no
//! installation.

mod incidents;
mod legacy_output;
mod migration;
mod old_monitoring;
mod old_scripts;
mod store;
mod surface;
mod upgrade_page;

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};

/// The records of released commits, with their SHA-256.
const RECORDS: &[(&str, &str)] = &[
    ("events-9961a72.txt", "2a1175c558a0c90d9e36249599eb08aa380c3650a3b59ea64f17b74ea553dc27"),
    ("store-9961a72.tar.gz", "976d1377420fc0fb8bbc7ae4093e5ccbf903492901207ec1dd736d081d1265c6"),
    ("store-fc4ce52.tar.gz", "3a97a4452e15e9c5991b4bf1bceaed5b86205fd1659eca1d2ee614adbda5b04b"),
    ("surface-9961a72.txt", "340e56f5f8e78ffa31523a6e2b34bdb3cb95d22f5d8dc5ce610cbd06a8ed914b"),
    ("surface-fc4ce52.txt", "611650c4ea0a355008660d8c39c325d642d148aaa4539952b594167b31de20e5"),
];

fn record(name: &str) -> PathBuf {
    tests::pages::root().join("tests/released").join(name)
}

/// The golden files of released formats, with their SHA-256.
const GOLDEN: [(&str, &str); 2] = [
    ("names-6.txt", "fb5698c861902fc2f20815fd8ccd943ca2a150e9e74d0091059539ba9d09efd2"),
    ("version-6.txt", "5cd12b89da9ebdc3745df7927845fc3c12ce0330c78159b0eb55152b2848f18d"),
];

#[test]
fn the_golden_files_are_those_of_their_release() -> Result<()> {
    for (name, sum) in GOLDEN {
        let file = tests::pages::root().join("storage/golden").join(name);
        let output = Command::new("sha256sum").arg(file).output()?;
        ensure!(output.stdout.starts_with(sum.as_bytes()), "{name} was changed; restore it");
    }
    Ok(())
}

#[test]
fn the_records_are_those_of_their_release() -> Result<()> {
    for (name, sum) in RECORDS {
        let output = Command::new("sha256sum").arg(record(name)).output()?;
        ensure!(output.stdout.starts_with(sum.as_bytes()), "{name} was changed; restore it");
    }
    Ok(())
}
