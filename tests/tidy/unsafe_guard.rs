//! The compiler denies `unsafe` in every crate, and only the listed files waive that lint.

use anyhow::{Result, ensure};

use crate::samples::{assert_rejected, one_file};
use crate::sources::{SourceFile, files_with_extension, read, rust_files};

/// In two pieces, so that this file does not match.
const LINT: &str = concat!("unsafe", "_code");

const PERMITTED: &[&str] = &[
    "ops/src/main.rs",
    // This waiver covers the whole crate.
    "server/kerberos/src/lib.rs",
    "server/link/src/memory.rs",
    "server/link/src/offload.rs",
    "server/link/src/packet_socket.rs",
    "server/link/src/queue.rs",
];

/// Searches for the lint's name, because `allow`, `expect`, `warn` and `cfg_attr` can all waive it.
/// Each permitted file must match, so the search cannot silently find nothing.
fn check_waivers(files: &[SourceFile], permitted: &[&str]) -> Result<()> {
    let matching = files.iter().filter(|(_, text)| text.contains(LINT));
    let waiving: Vec<&str> = matching.map(|(path, _)| path.as_str()).collect();
    for path in &waiving {
        ensure!(permitted.contains(path), "{path} waives {LINT}, but is not in PERMITTED");
    }
    for path in permitted {
        ensure!(waiving.contains(path), "{path} no longer waives {LINT}: remove it from PERMITTED");
    }
    Ok(())
}

/// Returns the settings in one table of a manifest.
fn settings<'a>(manifest: &'a str, header: &str) -> Vec<&'a str> {
    let lines = manifest.lines().map(str::trim).skip_while(|line| *line != header).skip(1);
    let lines = lines.take_while(|line| !line.starts_with('['));
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect()
}

/// Cargo refuses lint overrides in a crate that inherits the workspace's lints.
fn check_manifests(workspace: &str, crates: &[SourceFile]) -> Result<()> {
    let denial = format!("{LINT} = \"deny\"");
    ensure!(
        settings(workspace, "[workspace.lints.rust]").contains(&denial.as_str()),
        "Cargo.toml does not deny {LINT}"
    );
    for (path, manifest) in crates {
        ensure!(
            settings(manifest, "[lints]") == ["workspace = true"],
            "{path} does not inherit the lints of the workspace"
        );
    }
    ensure!(!crates.is_empty(), "no manifests were found");
    Ok(())
}

#[test]
fn only_permitted_files_waive_the_lint() -> Result<()> {
    check_waivers(&rust_files(), PERMITTED)
}

#[test]
fn unlisted_and_stale_waivers_are_rejected() {
    for attribute in [
        format!("#[allow({LINT})]"),
        format!("#[expect({LINT}, reason = \"speed\")]"),
        format!("#![warn(missing_docs, {LINT})]"),
        format!("#[cfg_attr(\n    test,\n    allow(\n        {LINT}\n    )\n)]"),
    ] {
        let files = one_file("server/link/src/new.rs", &attribute);
        assert_rejected(check_waivers(&files, PERMITTED), "new.rs waives");
    }
    assert_rejected(check_waivers(&one_file("a.rs", ""), &["a.rs"]), "no longer waives");
}

#[test]
fn every_crate_denies_the_lint() -> Result<()> {
    let mut manifests = files_with_extension("toml");
    manifests.retain(|(path, _)| path.ends_with("/Cargo.toml"));
    check_manifests(&read("Cargo.toml")?, &manifests)
}

#[test]
fn manifests_that_relax_the_lint_are_rejected() {
    let workspace = |level: &str| format!("[workspace.lints.rust]\n{LINT} = \"{level}\"\n");
    let check = |level: &str, manifest: &str| {
        check_manifests(&workspace(level), &one_file("a/Cargo.toml", manifest))
    };
    assert_rejected(check("warn", "[lints]\nworkspace = true\n"), "does not deny");
    assert_rejected(check("deny", "[package]\nworkspace = true\n"), "does not inherit");
    assert_rejected(check("deny", &format!("[lints.rust]\n{LINT} = \"allow\"\n")), "not inherit");
    assert_rejected(check_manifests(&workspace("deny"), &[]), "no manifests");
}
