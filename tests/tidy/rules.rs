//! Requirement IDs: each that stands at the code is proven by a test, and
//! `docs/develop/rule-map.md` says where.

use crate::deviations::{COMPLETE_GROUPS, DEVIATIONS};
use crate::sources::{namespace_suites, root, rust_files};
use std::collections::{BTreeMap, BTreeSet};

/// Where each ID stands: files of code, files of tests.
fn places() -> BTreeMap<String, (BTreeSet<String>, BTreeSet<String>)> {
    let mut places: BTreeMap<String, (BTreeSet<String>, BTreeSet<String>)> = BTreeMap::new();
    for (path, text) in rust_files().into_iter().chain(namespace_suites()) {
        if path.starts_with("tests/tidy/") {
            continue;
        }
        let marker = if path.ends_with(".sh") { "# " } else { "//" };
        for line in text.lines() {
            let Some((_, comment)) = line.split_once(marker) else { continue };
            let proves = comment.contains("proves [");
            for id in ids(comment) {
                let (code, tests) = places.entry(id).or_default();
                if proves {
                    tests.insert(path.clone());
                } else if !path.starts_with("tests/") {
                    code.insert(path.clone());
                }
            }
        }
    }
    places
}

/// `[H-44]`, `[AV-Q4]`, `[H-12..H-15]` counts as its ends.
fn ids(comment: &str) -> Vec<String> {
    let inside = comment.split('[').skip(1).filter_map(|rest| rest.split(']').next());
    inside
        .flat_map(|text| text.split([',', ' ']))
        .filter(|id| {
            let Some((group, number)) = id.split_once('-') else { return false };
            let known =
                ["H", "L", "D", "Q", "M", "B", "A", "O", "V", "X", "Y", "Z", "AV"].contains(&group);
            known
                && number.chars().any(|c| c.is_ascii_digit())
                && number.chars().all(|c| c.is_ascii_alphanumeric())
        })
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_rule_at_the_code_is_proven_by_a_test() {
    let unproven: Vec<_> = places()
        .into_iter()
        .filter(|(_, (code, tests))| !code.is_empty() && tests.is_empty())
        .map(|(id, (code, _))| format!("{id} in {code:?}"))
        .collect();
    assert!(unproven.is_empty(), "no test says `proves [..]`:\n{}", unproven.join("\n"));
}

#[test]
fn every_requirement_is_fulfilled_or_says_why_not() {
    let page = "docs/reference/rules.md";
    let rules = std::fs::read_to_string(root().join(page)).expect(page);
    let required = rules.lines().filter_map(|line| line.strip_prefix("- **")?.split_once("**"));
    let required = required
        .map(|(id, _)| id)
        .filter(|id| id.split_once('-').is_some_and(|(group, _)| COMPLETE_GROUPS.contains(&group)));
    let places = places();
    let mut count = 0;
    for id in required {
        count += 1;
        let stands =
            places.get(id).is_some_and(|(code, tests)| !code.is_empty() || !tests.is_empty());
        let excused = DEVIATIONS.iter().any(|(deviation, _)| *deviation == id);
        assert!(stands != excused, "{id}: at the code or a test: {stands}, a deviation: {excused}");
    }
    assert!(count > 350, "the list of requirements is read: {count}");
}

#[test]
fn the_rule_map_is_current() {
    let mut map = String::from(
        "# Rule map\n\nThis page shows where each rule is implemented and tested. The IDs are \
         defined in [the rules](../reference/rules.md); `AV-` rules are defined in \
         [Promises](promises.md).\n\n| ID | code | test |\n| --- | --- | --- |\n",
    );
    let list = |files: &BTreeSet<String>| {
        files.iter().map(|file| format!("`{file}`")).collect::<Vec<_>>().join(" ")
    };
    for (id, (code, tests)) in places() {
        map.push_str(&format!("| {id} | {} | {} |\n", list(&code), list(&tests)));
    }
    map.push_str("\n## Not fulfilled\n\n| ID | reason |\n| --- | --- |\n");
    for (id, reason) in DEVIATIONS {
        map.push_str(&format!("| {id} | {reason} |\n"));
    }
    let path = root().join("docs/develop/rule-map.md");
    if std::env::var_os("UPDATE_RULE_MAP").is_some() {
        std::fs::write(&path, &map).expect("docs/ is writable");
    }
    let present = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(present == map, "docs/develop/rule-map.md is stale: run with UPDATE_RULE_MAP=1");
}
