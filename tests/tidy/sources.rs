//! Every source file of ours: words, headings.

use anyhow::{Context, Result, bail, ensure};
use std::path::Path;

use crate::samples::{assert_rejected, one_file};

pub(crate) use tests::pages::root;

/// A path from the root, and the text of that file.
pub(crate) type SourceFile = (String, String);

/// Words that stand for unfinished work, in pieces so that this file does not find itself.
const BANNED: &[&str] = &[
    concat!("TO", "DO"),
    concat!("FIX", "ME"),
    concat!("XX", "X"),
    concat!("#[ign", "ore]"),
    concat!("in a real", " system"),
    concat!("for", " now,"),
];

/// Reads a file by its path from the root.
pub(crate) fn read(path: &str) -> Result<String> {
    std::fs::read_to_string(root().join(path)).with_context(|| format!("cannot read {path}"))
}

/// Every Rust file of ours with its path from the root, sorted.
pub(crate) fn rust_files() -> Vec<SourceFile> {
    files_with_extension("rs")
}

pub(crate) fn files_with_extension(extension: &str) -> Vec<SourceFile> {
    let root = root();
    let mut files = Vec::new();
    for folder in ["server", "replication", "storage", "ops", "tests"] {
        collect(&root.join(folder), extension, &root, &mut files);
    }
    files.sort();
    files
}

/// The scripts that test with the real kernel, in the same form.
pub(crate) fn namespace_suites() -> Vec<SourceFile> {
    let mut files = Vec::new();
    collect(&root().join("tests/namespaces"), "sh", &root(), &mut files);
    files
}

/// True for a file with names of an earlier release. Only the upgrade page shows those.
pub(crate) fn has_old_names(path: &str) -> bool {
    path.ends_with("/old_names.rs")
}

/// Returns the source before its inline test module. A mere declaration, `mod tests;`, may precede
/// the code.
pub(crate) fn without_tests(source: &str) -> &str {
    let is_inline = |start: &usize| {
        source[*start..].lines().nth(1).is_some_and(|declaration| declaration.ends_with('{'))
    };
    let mut starts = source.match_indices("#[cfg(test)]\nmod ").map(|(start, _)| start);
    starts.find(is_inline).map_or(source, |start| &source[..start])
}

fn collect(folder: &Path, wanted: &str, root: &Path, files: &mut Vec<SourceFile>) {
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

/// Without this, the checks of Rust files would also pass if no file were found.
#[test]
fn the_source_tree_is_found() {
    let files = rust_files();
    for folder in ["server/", "replication/", "storage/", "ops/daemon/", "tests/"] {
        assert!(files.iter().any(|(path, _)| path.starts_with(folder)), "{folder}");
    }
}

fn check_banned_words(files: &[SourceFile]) -> Result<()> {
    for (path, text) in files {
        for word in BANNED {
            if let Some(index) = text.lines().position(|line| line.contains(word)) {
                bail!("{path}:{}: {word}", index + 1);
            }
        }
    }
    Ok(())
}

#[test]
fn unfinished_work_is_not_committed() -> Result<()> {
    check_banned_words(&rust_files())
}

#[test]
fn each_banned_word_is_rejected() {
    // The tildes hide the samples from the real check.
    for line in [
        "// T~ODO: later",
        "// F~IXME",
        "// X~XX",
        "#[i~gnore]",
        "// i~n a real system, this would sync",
        "// f~or now, do nothing",
    ] {
        let text = format!("//! Sample.\n{}\n", line.replace('~', ""));
        assert_rejected(check_banned_words(&one_file("a.rs", &text)), "a.rs:2");
    }
}

fn check_module_comments(files: &[SourceFile]) -> Result<()> {
    for (path, text) in files {
        let tests_beside = path.ends_with("_tests.rs") || path.ends_with("/tests.rs");
        ensure!(tests_beside || text.starts_with("//!"), "{path} does not begin with `//!`");
    }
    Ok(())
}

#[test]
fn every_file_says_what_it_is_for() -> Result<()> {
    check_module_comments(&rust_files())
}

#[test]
fn a_file_without_a_module_comment_is_rejected() {
    for text in ["use std::fs;\n", "// A plain comment.\n", "#![no_main]\n"] {
        assert_rejected(check_module_comments(&one_file("a.rs", text)), "does not begin");
    }
}

/// With the path of its module as target, an audit line would disappear at the level `warn`.
fn check_log_targets(files: &[SourceFile]) -> Result<()> {
    for (path, text) in files.iter().filter(|(path, _)| path.starts_with("ops/daemon/")) {
        let text = without_tests(text);
        for level in ["error", "warn", "info", "debug", "trace", "event"] {
            let call = format!("{level}!(");
            for (start, _) in text.match_indices(&call) {
                let is_other_macro =
                    text[..start].ends_with(|c: char| c.is_alphabetic() || c == '_');
                let arguments = text[start + call.len()..].trim_start();
                ensure!(
                    is_other_macro || arguments.starts_with("target: targets::"),
                    "{path}: a log line needs a target of process/targets.rs"
                );
            }
        }
    }
    Ok(())
}

#[test]
fn every_log_line_of_the_daemon_names_its_target() -> Result<()> {
    check_log_targets(&rust_files())
}

#[test]
fn a_log_line_without_a_target_is_rejected() {
    for text in [
        "tracing::warn!(event = \"a\");",
        "#[cfg(test)]\nmod tests;\ntracing::warn!(event = \"a\");",
        "use tracing::info;\ninfo!(event = \"a\");",
        "tracing::error!(\n    target: \"mine\", event = \"a\");",
    ] {
        let files = one_file("ops/daemon/src/a.rs", text);
        assert_rejected(check_log_targets(&files), "needs a target");
    }
}
