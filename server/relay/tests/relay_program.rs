//! Makes plain `cargo test` build `leasehold-relay`, which the suites in `tests/` start. Cargo builds
//! the programs of a package only if the package has an integration test.

use std::process::Command;

#[test]
fn the_relay_reports_its_version() {
    let program = env!("CARGO_BIN_EXE_leasehold-relay");
    let output = Command::new(program).arg("--version").output().unwrap();
    let expected = concat!("leasehold-relay ", env!("CARGO_PKG_VERSION"));
    assert!(String::from_utf8_lossy(&output.stdout).starts_with(expected), "{output:?}");
}
