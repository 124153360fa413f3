//! Tests run with all checks, and `--release` gives a fully optimized program.

use std::hint::black_box;
use std::panic::catch_unwind;

use anyhow::{Result, ensure};

use crate::samples::assert_rejected;
use crate::sources::read;

fn check_release_profile(manifest: &str) -> Result<()> {
    let release = manifest.split("\n[").filter(|section| section.starts_with("profile.release"));
    let lines: Vec<&str> = release.flat_map(str::lines).collect();
    ensure!(lines.contains(&"lto = \"fat\""), "the release profile has no fat LTO");
    let levels: Vec<&str> = lines.into_iter().filter(|line| line.contains("opt-level")).collect();
    ensure!(levels == ["librocksdb-sys.opt-level = 2"], "unexpected optimization: {levels:?}");
    Ok(())
}

#[test]
fn delivered_programs_are_fully_optimized() -> Result<()> {
    check_release_profile(&read("Cargo.toml")?)
}

#[test]
fn a_less_optimized_release_profile_is_rejected() -> Result<()> {
    let manifest = read("Cargo.toml")?;
    let check = |lines| check_release_profile(&manifest.replace("lto = \"fat\"", lines));
    assert_rejected(check("lto = \"thin\""), "no fat LTO");
    assert_rejected(check("lto = \"fat\"\nopt-level = 1"), "opt-level = 1");
    Ok(())
}

fn check_panics<T>(feature: &str, violation: fn() -> T) -> Result<()> {
    ensure!(
        catch_unwind(violation).is_err(),
        "no {feature}: run the tests with the profile `dev` or `checked`"
    );
    Ok(())
}

#[test]
fn tests_run_with_overflow_checks_and_debug_assertions() -> Result<()> {
    check_panics("overflow checks", || black_box(u8::MAX) + 1)?;
    check_panics("assertions", || debug_assert!(black_box(false)))
}

#[test]
fn an_overflow_that_wraps_is_rejected() {
    let result = check_panics("overflow checks", || black_box(u8::MAX).wrapping_add(1));
    assert_rejected(result, "no overflow checks");
}
