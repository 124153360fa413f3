//! Measures how soon the console shows a full /16. A script does it, because it needs a browser.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// Returns the table.
pub(crate) fn measure(program: &Path, subnets: u32, leases: u32) -> Result<String> {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut install = Command::new(tests.join("install-packages.sh"));
    let installed = install.arg("console").stdout(Stdio::null()).status();
    ensure!(installed.context("install-packages.sh")?.success(), "Chromium is not installed");
    // Debian's Selenium belongs to Debian's Python.
    let output = Command::new("/usr/bin/python3")
        .arg(tests.join("console/subnet_page.py"))
        .arg(program)
        .args([subnets.to_string(), leases.to_string()])
        .stderr(Stdio::inherit())
        .output()
        .context("python3")?;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    ensure!(output.status.success(), "subnet_page.py failed: {printed}");
    Ok(printed)
}
