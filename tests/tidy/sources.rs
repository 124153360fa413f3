//! Every source file of ours: words, headings.

use std::path::Path;

pub(crate) use tests::pages::root;

/// Words that stand for unfinished work, in pieces so that this file does not find itself.
const BANNED: &[&str] = &[
    concat!("TO", "DO"),
    concat!("FIX", "ME"),
    concat!("XX", "X"),
    concat!("#[ign", "ore]"),
    concat!("in a real", " system"),
    concat!("for", " now,"),
];

/// Every Rust file of ours with its path from the root, sorted.
pub(crate) fn rust_files() -> Vec<(String, String)> {
    let root = root();
    let mut files = Vec::new();
    for folder in ["server", "replication", "storage", "ops", "tests"] {
        collect(&root.join(folder), "rs", &root, &mut files);
    }
    files.sort();
    files
}

/// The scripts that test with the real kernel, in the same form.
pub(crate) fn namespace_suites() -> Vec<(String, String)> {
    let mut files = Vec::new();
    collect(&root().join("tests/namespaces"), "sh", &root(), &mut files);
    files
}

/// True for a file with names of an earlier release. Only the upgrade page shows those.
pub(crate) fn has_old_names(path: &str) -> bool {
    path.ends_with("/old_names.rs")
}

fn collect(folder: &Path, wanted: &str, root: &Path, files: &mut Vec<(String, String)>) {
    for entry in std::fs::read_dir(folder).expect("a folder of ours").flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() && name != "target" && name != "corpus" {
            collect(&path, wanted, root, files);
        } else if path.extension().is_some_and(|extension| extension == wanted) {
            let text = std::fs::read_to_string(&path).expect("a source file is text");
            let relative = path.strip_prefix(root).expect("below the root").display().to_string();
            files.push((relative, text));
        }
    }
}

#[test]
fn unfinished_work_is_not_committed() {
    for (path, text) in rust_files() {
        for word in BANNED {
            let found = text.lines().position(|line| line.contains(word));
            assert_eq!(found, None, "{path}:{}: {word}", found.unwrap_or(0) + 1);
        }
    }
}

#[test]
fn every_file_says_what_it_is_for() {
    for (path, text) in rust_files() {
        let tests_beside = path.ends_with("_tests.rs") || path.ends_with("/tests.rs");
        assert!(tests_beside || text.starts_with("//!") || text.starts_with("#!["), "{path}");
    }
}

#[test]
fn unsafe_code_stands_only_where_sockets_are() {
    for (path, text) in rust_files() {
        let allowed = path.starts_with("server/link/") || path.starts_with("tests/tidy/");
        let found = text.contains(concat!("allow(unsafe", "_code)"));
        assert!(allowed || !found, "{path} allows unsafe code");
    }
}

/// With the path of its module as target, an audit line would disappear at the level `warn`.
#[test]
fn every_log_line_of_the_daemon_names_its_target() {
    for (path, text) in rust_files().iter().filter(|(path, _)| path.starts_with("ops/daemon/")) {
        for level in ["error", "warn", "info", "debug", "trace"] {
            for arguments in text.split(&format!("tracing::{level}!(")).skip(1) {
                let has_target = arguments.trim_start().starts_with("target: targets::");
                assert!(has_target, "{path}: a log line needs a target of process/targets.rs");
            }
        }
    }
}
