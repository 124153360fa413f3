//! Tests run with all checks, and `--release` gives a fully optimized program.

use std::hint::black_box;
use std::panic::catch_unwind;

use crate::sources::root;

#[test]
fn delivered_programs_are_fully_optimized() {
    let manifest = std::fs::read_to_string(root().join("Cargo.toml")).expect("Cargo.toml is read");
    let release = manifest.split("\n[").filter(|section| section.starts_with("profile.release"));
    let lines: Vec<&str> = release.flat_map(str::lines).collect();
    assert!(lines.contains(&"lto = \"fat\""));
    let levels: Vec<&str> = lines.into_iter().filter(|line| line.contains("opt-level")).collect();
    assert_eq!(levels, ["librocksdb-sys.opt-level = 2"]);
}

#[test]
fn tests_run_with_overflow_checks_and_debug_assertions() {
    let advice = "run the tests with the profile `dev` or `checked`";
    assert!(catch_unwind(|| black_box(u8::MAX) + 1).is_err(), "no overflow checks: {advice}");
    assert!(catch_unwind(|| debug_assert!(black_box(false))).is_err(), "no assertions: {advice}");
}
