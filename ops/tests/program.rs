//! Cargo builds the programs of a package for `cargo test` only if the package has an integration
//! test. The suites in `tests/` start `leasehold`, so they rely on this file.

use std::process::Command;

#[test]
fn the_program_reports_its_version() {
    let output = Command::new(env!("CARGO_BIN_EXE_leasehold")).arg("--version").output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.starts_with(concat!("leasehold ", env!("CARGO_PKG_VERSION"))), "{output:?}");
}
