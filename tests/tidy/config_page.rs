//! `docs/reference/configuration.md` names every key that the configuration reads, and no other.

use crate::samples::{assert_rejected, one_file};
use crate::sources::{SourceFile, has_old_names, read, rust_files, without_tests};
use anyhow::{Result, ensure};
use std::collections::BTreeSet;

const PAGE: &str = "docs/reference/configuration.md";

/// Keys as the source asks for them: the first text in a call, alone or after the section it is asked of.
fn keys_in(source: &str) -> BTreeSet<String> {
    let code = without_tests(source);
    let mut keys = BTreeSet::new();
    for (quote, _) in code.match_indices('"') {
        let before = code[..quote].trim_end();
        let before = ["&mut section,", "section,", "tls, base,"]
            .iter()
            .find_map(|first| before.strip_suffix(first))
            .map_or(before, str::trim_end);
        let Some(callee) = before.strip_suffix('(') else { continue };
        let name_len = callee
            .bytes()
            .rev()
            .take_while(|octet| octet.is_ascii_alphanumeric() || *octet == b'_')
            .count();
        let callee = &callee[callee.len() - name_len..];
        let Some((key, _)) = code[quote + 1..].split_once('"') else { continue };
        let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "_-".contains(c);
        let is_key = key.starts_with(|c: char| c.is_ascii_lowercase()) && key.chars().all(plain);
        let takes_no_key = [
            "",
            "fail",
            "Err",
            "Ok",
            "Some",
            "strip_prefix",
            "starts_with",
            "contains",
            "warn_if_in_pool",
        ];
        if is_key && !takes_no_key.contains(&callee) {
            keys.insert(key.to_owned());
        }
    }
    keys
}

/// Returns the keys that the source reads through a constant named `KEY` or `FIELDS`.
fn keys_in_constants(source: &str) -> BTreeSet<String> {
    let code = without_tests(source);
    let starts = ["const KEY:", "const FIELDS:"].iter().flat_map(|name| code.split(name).skip(1));
    let constants = starts.filter_map(|rest| Some(rest.split_once(";\n")?.0));
    constants.flat_map(|text| text.split('"').skip(1).step_by(2)).map(str::to_owned).collect()
}

/// The keys of the page: every word in the first column of its tables that is written as code.
fn keys_on(page: &str) -> BTreeSet<String> {
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
    let names = rows.flat_map(|(names, _)| names.split("`, `"));
    names.filter(|name| !name.starts_with('[')).map(str::to_owned).collect()
}

fn check_keys(files: &[SourceFile], page: &str) -> Result<()> {
    let mut read = BTreeSet::new();
    for (path, source) in files {
        // Expressions are a language of their own, with a page of their own.
        let is_of_expressions = path.starts_with("ops/config/src/expression/");
        let is_reader = path.starts_with("ops/config/src/") && !path.contains("/edit/");
        let reads_keys = is_reader && !is_of_expressions && !has_old_names(path);
        if reads_keys && !path.ends_with("tests.rs") && !path.ends_with("fuzz.rs") {
            read.append(&mut keys_in(source));
            read.append(&mut keys_in_constants(source));
        }
    }
    let shown = keys_on(page);
    // A section is shown by its heading.
    let is_shown = |key: &&String| {
        shown.contains(*key) || ["[", "[["].iter().any(|b| page.contains(&format!("`{b}{key}]")))
    };
    let missing: Vec<_> = read.iter().filter(|key| !is_shown(key)).collect();
    let gone: Vec<_> = shown.difference(&read).collect();
    ensure!(missing.is_empty(), "{PAGE} does not say what these keys are: {missing:?}");
    ensure!(gone.is_empty(), "{PAGE} explains keys that nothing reads: {gone:?}");
    ensure!(read.len() > 90, "too few keys were found in the source: {}", read.len());
    Ok(())
}

#[test]
fn every_key_stands_on_the_page_of_configuration() -> Result<()> {
    check_keys(&rust_files(), &read(PAGE)?)
}

#[test]
fn undocumented_and_unread_keys_are_rejected() {
    let files = one_file("ops/config/src/a.rs", "section.take(\"mclt\")");
    assert_rejected(check_keys(&files, ""), "these keys are: [\"mclt\"]");
    assert_rejected(check_keys(&files, "| `mclt`, `old` | x |"), "nothing reads: [\"old\"]");
    assert_rejected(check_keys(&files, "| `mclt` | x |"), "too few keys");
}

#[test]
fn keys_are_found_in_every_form_of_asking() {
    let source = "a.take(\"mclt\"); need(\n    \"prefix\", \"write this\"); count(section, \"max\", 7); \
                  flag(&mut section, \"on\"); fail(\"no\", x); Err(\"bad\"); let x = \"y\";";
    let expected = ["max", "mclt", "on", "prefix"].map(str::to_owned);
    assert_eq!(keys_in(source), BTreeSet::from(expected));
    let source = "const KEY: &str = \"a\";\nconst FIELDS: [&str; 1] = [\"b\"];\nlet x = \"y\";\n";
    assert_eq!(keys_in_constants(source), BTreeSet::from(["a", "b"].map(str::to_owned)));
    let page = "| `a` | x |\n| `b-c`, `d` | y |\n| `[e]` | z |\n| key | type |";
    assert_eq!(keys_on(page), BTreeSet::from(["a", "b-c", "d"].map(str::to_owned)));
}
