//! Links between pages lead somewhere, and every page is reached from the README.

use crate::samples::{assert_rejected, one_file};
use crate::sources::{SourceFile, read, root, rust_files};
use anyhow::{Result, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};
use tests::pages::{Page, pages};

/// The targets of links and pictures in a line, `[text](target)`.
fn links(line: &str) -> impl Iterator<Item = &str> {
    line.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0))
}

/// The anchors of a page, as GitHub and GitLab make them from headings.
fn anchors(page: &Page) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for (_, line) in page.prose().filter(|(_, line)| line.starts_with('#')) {
        let heading = line.trim_start_matches('#').trim().to_lowercase();
        let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
        let name: String = kept.map(|c| if c == ' ' { '-' } else { c }).collect();
        let repeated = (1..).map(|count| format!("{name}-{count}"));
        let free =
            std::iter::once(name.clone()).chain(repeated).find(|name| !anchors.contains(name));
        anchors.extend(free);
    }
    anchors
}

/// The path of a link's target from the root. `page` has the link.
fn resolve(page: &str, target: &str) -> String {
    let mut path = PathBuf::new();
    for part in Path::new(page).parent().expect("a page is in a folder").join(target).components() {
        match part {
            Component::ParentDir => _ = path.pop(),
            part => path.push(part),
        }
    }
    path.display().to_string()
}

fn sample_page(path: &str, text: &str) -> Page {
    Page { path: path.to_owned(), text: text.to_owned() }
}

fn check_links(pages: &[Page]) -> Result<()> {
    let pages: BTreeMap<String, &Page> =
        pages.iter().map(|page| (page.path.clone(), page)).collect();
    let anchors: BTreeMap<&String, BTreeSet<String>> =
        pages.iter().map(|(path, page)| (path, anchors(page))).collect();
    let mut dead = Vec::new();
    let mut next: BTreeMap<&String, BTreeSet<String>> = BTreeMap::new();
    for (path, page) in &pages {
        for (number, line) in page.prose() {
            for link in links(line).filter(|link| !link.contains("://")) {
                let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
                let target = if file.is_empty() { path.clone() } else { resolve(path, file) };
                let has_anchor = || anchors.get(&target).is_some_and(|all| all.contains(anchor));
                if !root().join(&target).exists() || !(anchor.is_empty() || has_anchor()) {
                    dead.push(format!("{path}:{number}: {link}"));
                }
                next.entry(path).or_default().insert(target);
            }
        }
    }
    ensure!(dead.is_empty(), "these links lead nowhere:\n{}", dead.join("\n"));
    let mut reached = BTreeSet::from(["README.md".to_owned()]);
    let mut open: Vec<String> = reached.iter().cloned().collect();
    while let Some(path) = open.pop() {
        let targets = next.get(&path).into_iter().flatten();
        open.extend(targets.filter(|target| reached.insert((*target).clone())).cloned());
    }
    let lost: Vec<_> = pages.keys().filter(|path| !reached.contains(*path)).collect();
    ensure!(lost.is_empty(), "no link leads from README.md to {lost:?}; docs/README.md has a list");
    Ok(())
}

#[test]
fn links_lead_somewhere_and_every_page_is_reached_from_the_readme() -> Result<()> {
    check_links(&pages())
}

#[test]
fn dead_links_and_unreachable_pages_are_rejected() {
    let check = |readme| {
        check_links(&[sample_page("README.md", readme), sample_page("CHANGELOG.md", "# Changes")])
    };
    assert_rejected(check("[a](gone.md)"), "README.md:1: gone.md");
    assert_rejected(check("![a](gone.png)"), "README.md:1: gone.png");
    assert_rejected(check("[a](CHANGELOG.md#gone)"), "README.md:1: CHANGELOG.md#gone");
    assert_rejected(check("# Here\n[a](#gone)"), "README.md:2: #gone");
    assert_rejected(check("No links."), "no link leads from README.md to [\"CHANGELOG.md\"]");
}

fn check_named_pages(files: &[SourceFile]) -> Result<()> {
    for (path, text) in files {
        for (start, _) in text.match_indices("docs/") {
            let is_path = |c: char| c.is_ascii_alphanumeric() || "/-_.".contains(c);
            let name = text[start..].split(|c| !is_path(c)).next().expect("one part at least");
            let name = name.trim_end_matches('.');
            // Decisions are named by their number alone.
            let (folder, beginning) = name.rsplit_once('/').expect("it has one");
            let mut entries = fs::read_dir(root().join(folder)).into_iter().flatten().flatten();
            let exists = entries.any(|entry| {
                let entry = entry.file_name().display().to_string();
                entry == beginning
                    || (folder.ends_with("decisions") && entry.starts_with(beginning))
            });
            ensure!(exists || beginning.is_empty(), "{path} names {name}, which does not exist");
        }
    }
    Ok(())
}

#[test]
fn the_source_names_only_pages_that_exist() -> Result<()> {
    let mut files = rust_files();
    for path in ["Cargo.toml", "deny.toml", "Makefile"] {
        files.push((path.to_owned(), read(path)?));
    }
    check_named_pages(&files)
}

#[test]
fn a_reference_to_a_missing_page_is_rejected() {
    for page in ["operate/gone.md", "gone/tests.md", "develop/decisions/9999"] {
        let files = one_file("a.rs", &format!("// See docs/{page}."));
        assert_rejected(check_named_pages(&files), &format!("{page}, which does not exist"));
    }
}

fn check_make_commands(pages: &[Page], makefile: &str) -> Result<()> {
    let parts = include_str!("../runner/parts.rs");
    let lists = makefile.lines().filter_map(|line| {
        line.strip_prefix(".PHONY:").or_else(|| line.strip_prefix("LONG_PARTS :="))
    });
    let targets: Vec<&str> = lists.flat_map(str::split_whitespace).collect();
    let mut count = 0;
    for page in pages {
        for (number, words) in page.commands("make") {
            for word in words {
                count += 1;
                let name = word.split_once('=').map_or(&word[..], |(name, _)| name);
                let stands = if word.contains('=') {
                    makefile.contains(&format!("\n{name} ?="))
                        || parts.contains(&format!("${{{name}:"))
                } else {
                    targets.contains(&name)
                };
                ensure!(stands, "{}:{number}: the Makefile has no {name}", page.path);
            }
        }
    }
    ensure!(count > 5, "too few make commands were found: {count}");
    Ok(())
}

#[test]
fn pages_name_only_targets_of_the_makefile() -> Result<()> {
    check_make_commands(&pages(), &read("Makefile")?)
}

#[test]
fn unknown_make_targets_and_variables_are_rejected() {
    let check = |command: &str| {
        let page = sample_page("a.md", &format!("```\n{command}\n```\n"));
        check_make_commands(&[page], ".PHONY: test\nPARTS ?=\n")
    };
    assert_rejected(check("make gone"), "a.md:2: the Makefile has no gone");
    assert_rejected(check("# make test GONE=1"), "the Makefile has no GONE");
    assert_rejected(check("make test PARTS=unit"), "too few make commands");
}

#[test]
fn anchors_are_those_of_hosting_sites() {
    let text = "# A: `b_c` & d\n## A\n```\n# no\n```\n## a\n".to_owned();
    let page = Page { path: "x/y/z.md".to_owned(), text };
    assert_eq!(anchors(&page), BTreeSet::from(["a-b_c--d", "a", "a-1"].map(str::to_owned)));
    assert_eq!(resolve(&page.path, "../a.md"), "x/a.md");
    assert_eq!(links("a [b](c) ![d](e#f)").collect::<Vec<_>>(), ["c", "e#f"]);
}
