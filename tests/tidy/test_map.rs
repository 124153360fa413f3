//! The map in `docs/develop/tests.md` has one row for each folder and script in `tests/`.

use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;

use crate::samples::assert_rejected;
use crate::sources::{read, root};

const PAGE: &str = "docs/develop/tests.md";
const HEADING: &str = "## Map of the tests folder\n";

/// Returns the names in `tests/`. Those of folders end with a slash.
fn entries() -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for entry in std::fs::read_dir(root().join("tests"))? {
        let entry = entry?;
        let name = entry.file_name().display().to_string();
        if name.starts_with('.') || ["Cargo.toml", "__pycache__", "target"].contains(&&name[..]) {
            continue;
        }
        names.insert(if entry.path().is_dir() { name + "/" } else { name });
    }
    Ok(names)
}

fn check_map(page: &str, entries: &BTreeSet<String>) -> Result<()> {
    let (_, section) = page.split_once(HEADING).with_context(|| format!("{PAGE} has no map"))?;
    let lines = section.lines().take_while(|line| !line.starts_with('#'));
    let mut listed = BTreeSet::new();
    for (name, _) in lines.filter_map(|line| line.strip_prefix("| `")?.split_once("` |")) {
        ensure!(entries.contains(name), "{PAGE} lists tests/{name}, which does not exist");
        ensure!(listed.insert(name.to_owned()), "{PAGE} lists tests/{name} twice");
    }
    let missing: Vec<_> = entries.difference(&listed).collect();
    ensure!(missing.is_empty(), "the map in {PAGE} has no row for {missing:?}");
    Ok(())
}

#[test]
fn the_map_lists_every_folder_and_script() -> Result<()> {
    check_map(&read(PAGE)?, &entries()?)
}

#[test]
fn missing_stale_and_repeated_rows_are_rejected() {
    let entries = BTreeSet::from(["a/", "b.sh"].map(str::to_owned));
    let check = |rows: &str| check_map(&format!("{HEADING}\n| `a/` | x |\n{rows}"), &entries);
    assert_rejected(check("## Next\n| `b.sh` | x |"), "no row for [\"b.sh\"]");
    assert_rejected(check("| `b.sh` | x |\n| `c/` | x |"), "tests/c/, which does not exist");
    assert_rejected(check("| `b.sh` | x |\n| `a/` | x |"), "tests/a/ twice");
    assert_rejected(check_map("# Tests\n", &entries), "has no map");
}
