//! Breaks one rule at a time, and checks that a test notices it.
//!
//! A test that cannot fail proves nothing, and most rules of docs/develop/promises.md matter only
//! after many events in one order. So `table.rs` lists replacements of text, each of which breaks
//! one rule, and the test that must notice it. This program copies the source, makes one
//! replacement, builds the test and runs it; the test must fail. `make mutations` tries all of
//! them, or those whose names are given.
//!
//! A replacement must still find its text after the rule was reworded, and `make test` checks that.
//! So a change to the text of a rule also changes its row in the table. The other
//! `table*.rs` files continue it, one subject each.

mod table;
mod table6;
mod table_combined;
mod table_devices;
mod table_keys;
mod table_outages;

use anyhow::{Context, bail, ensure};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use table::{Mutation, Noticed};

/// Seeds of a story in which a broken rule must be noticed.
const STORY_SEEDS: &str = "300";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ has a parent")
}

fn mutations() -> impl Iterator<Item = &'static Mutation> {
    [
        table::MUTATIONS,
        table6::MUTATIONS,
        table_combined::MUTATIONS,
        table_devices::MUTATIONS,
        table_keys::MUTATIONS,
        table_outages::MUTATIONS,
    ]
    .into_iter()
    .flatten()
}

impl Mutation {
    /// The source with the rule broken.
    fn applied_to(&self, source: &str) -> anyhow::Result<String> {
        let count = source.matches(self.text).count();
        ensure!(count == 1, "{}: its text is {count} times in {}, not once", self.name, self.file);
        Ok(source.replacen(self.text, self.by, 1))
    }

    /// The arguments of `cargo test` and the environment of the test that must notice it.
    fn test(&self) -> (Vec<&'static str>, Vec<(&'static str, &'static str)>) {
        let mut arguments = Vec::new();
        let mut environment = Vec::new();
        match self.noticed {
            Noticed::Story(story) => {
                arguments.extend(["--package", "tests-simulation", "every_story_ends_well"]);
                environment =
                    vec![("SIMULATE_STORY", story), ("SIMULATE_STORY_SEEDS", STORY_SEEDS)];
            }
            Noticed::Test(chosen) => arguments.extend(chosen),
        }
        (arguments, environment)
    }
}

/// A copy of the source in which rules are broken. Built crates of others are shared with the
/// original.
struct Copied {
    folder: PathBuf,
}

impl Copied {
    fn make() -> anyhow::Result<Copied> {
        let target =
            std::env::var_os("CARGO_TARGET_DIR").map_or(root().join("target"), PathBuf::from);
        let folder = target.join("mutated-source");
        if folder.exists() {
            std::fs::remove_dir_all(&folder)?;
        }
        copy(root(), &folder).with_context(|| format!("copying to {}", folder.display()))?;
        // Cargo would take a broken crate of the copy for the original: both have the same name and
        // version, and the same place in their workspaces.
        let manifest = folder.join("Cargo.toml");
        let text = std::fs::read_to_string(&manifest)?;
        let other_version = text.replacen("\nversion = \"", "\nversion = \"9", 1);
        ensure!(other_version != text, "Cargo.toml has no version");
        std::fs::write(&manifest, without_optimization(&other_version))?;
        Ok(Copied { folder })
    }

    fn cargo(&self, mutation: &Mutation, more: &[&str]) -> anyhow::Result<Output> {
        let (arguments, environment) = mutation.test();
        let mut command = Command::new(root().join("storage/bin/cargo"));
        command.args(["test", "--offline"]).args(arguments).args(more);
        command.envs(environment).current_dir(&self.folder);
        Ok(command.output()?)
    }

    /// Breaks the rule, and returns what the test says of it.
    fn try_out(&self, mutation: &Mutation) -> anyhow::Result<String> {
        let path = self.folder.join(mutation.file);
        let source = std::fs::read_to_string(&path)?;
        std::fs::write(&path, mutation.applied_to(&source)?)?;
        let built = self.cargo(mutation, &["--no-run"])?;
        let ran = self.cargo(mutation, &[]);
        std::fs::write(&path, source)?;
        let built_text = String::from_utf8_lossy(&built.stderr);
        ensure!(built.status.success(), "{} does not compile:\n{built_text}", mutation.name);
        let ran = ran?;
        let said = String::from_utf8_lossy(&ran.stdout);
        ensure!(!ran.status.success(), "{} is not noticed: {}", mutation.name, mutation.breaks);
        let line_with = |text| said.lines().find(|line| line.contains(text));
        let why = line_with("fails after").or_else(|| line_with("FAILED"));
        Ok(why.unwrap_or("it fails").to_owned())
    }
}

/// Removes the optimization of the workspace's own crates from its manifest. They are compiled
/// again for each mutation, which takes much longer than running the test.
fn without_optimization(manifest: &str) -> String {
    let optimizes_own_crate = |line: &str| {
        let prefixes = ["replication-", "server-", "tests-"];
        prefixes.iter().any(|prefix| line.starts_with(prefix)) && line.contains(".opt-level")
    };
    manifest.split_inclusive('\n').filter(|line| !optimizes_own_crate(line)).collect()
}

/// Copies everything except built files and the folder of git.
fn copy(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let name = entry.file_name();
        if entry.file_type()?.is_dir() {
            if name != "target" && name != ".git" {
                copy(&entry.path(), &to.join(name))?;
            }
        } else {
            std::fs::copy(entry.path(), to.join(name))?;
        }
    }
    Ok(())
}

fn main() -> anyhow::Result<()> {
    let chosen: Vec<String> = std::env::args().skip(1).collect();
    let is_chosen =
        |mutation: &&Mutation| chosen.is_empty() || chosen.iter().any(|name| name == mutation.name);
    let copied = Copied::make()?;
    let (mut tried, mut failures) = (0, Vec::new());
    for mutation in mutations().filter(is_chosen) {
        tried += 1;
        match copied.try_out(mutation) {
            Ok(why) => println!("{}: {why}", mutation.name),
            Err(error) => {
                println!("{error:#}");
                failures.push(mutation.name);
            }
        }
    }
    std::fs::remove_dir_all(&copied.folder)?;
    if !failures.is_empty() || tried == 0 {
        bail!("{tried} tried, not noticed: {failures:?}");
    }
    println!("all {tried} are noticed");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_mutation_still_applies() {
        for mutation in mutations() {
            let source = std::fs::read_to_string(root().join(mutation.file)).expect(mutation.file);
            let broken = mutation.applied_to(&source).unwrap_or_else(|error| panic!("{error}"));
            assert_ne!(broken, source, "{} changes nothing", mutation.name);
        }
        let names: BTreeSet<&str> = mutations().map(|mutation| mutation.name).collect();
        assert_eq!(names.len(), mutations().count(), "two have one name");
    }

    #[test]
    fn only_the_optimization_of_the_workspaces_crates_is_removed() {
        let kept = "server-wire = { path = \"server/wire\" }\ntokio.opt-level = 1\n";
        assert_eq!(without_optimization(&format!("server-wire.opt-level = 1\n{kept}")), kept);
    }
}
