//! Builds the Rust test programs, and selects tests from them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::parts::{self, Selection};
use crate::report::{ignored_test, label_of};

/// Not a libtest program, so it has no ignored tests.
const OWN_HARNESS: &str = "availability";

/// One test program.
struct Suite {
    name: String,
    program: String,
    /// The folder of its package, in which cargo would run it.
    folder: PathBuf,
}

/// What has been built so far, by cargo profile.
#[derive(Default)]
pub(crate) struct Suites {
    programs: BTreeSet<String>,
    /// The key is the profile, and the suite if only one was built.
    tests: BTreeMap<(String, Option<String>), Vec<Suite>>,
}

impl Suites {
    pub(crate) fn build_programs(&mut self, profile: &str) -> Result<()> {
        if self.programs.insert(profile.to_owned()) {
            cargo(profile, &["build", "--bins", "--example", "guard"])?;
        }
        Ok(())
    }

    /// Returns the name and the shell command of each suite that has selected tests.
    pub(crate) fn commands(
        &mut self,
        profile: &str,
        selection: Selection,
        arguments: &str,
    ) -> Result<Vec<(String, String)>> {
        // Optimizing the tests of every crate takes longer than most parts run.
        let only = match selection {
            Selection::Suite(name) if profile != "dev" => Some(name),
            _ => None,
        };
        let key = (profile.to_owned(), only.map(str::to_owned));
        if !self.tests.contains_key(&key) {
            self.tests.insert(key.clone(), build_tests(profile, only)?);
        }
        let mut commands = Vec::new();
        for suite in &self.tests[&key] {
            let filter = match selection {
                Selection::Suite(name) if name == suite.name => String::new(),
                Selection::Remaining if !parts::gate_names(&suite.name) => String::new(),
                Selection::Labelled(label) if suite.name != OWN_HARNESS => {
                    let tests = suite.labelled(label)?;
                    if tests.is_empty() {
                        continue;
                    }
                    format!("--ignored --exact {}", tests.join(" "))
                }
                _ => continue,
            };
            if suite.name != OWN_HARNESS && suite.list(&[])?.is_empty() {
                continue;
            }
            let folder = suite.folder.to_string_lossy();
            let (folder, program) = (shlex::try_quote(&folder)?, shlex::try_quote(&suite.program)?);
            let command = format!("cd {folder} && exec {program} {filter} {arguments}");
            commands.push((suite.name.clone(), command));
        }
        Ok(commands)
    }
}

impl Suite {
    fn list(&self, flags: &[&str]) -> Result<Vec<String>> {
        let text = output(Command::new(&self.program).arg("--list").args(flags))?;
        Ok(text.lines().filter_map(|line| line.strip_suffix(": test")).map(Into::into).collect())
    }

    /// Returns the tests that are marked `#[ignore = "LABEL: reason"]`.
    fn labelled(&self, label: &str) -> Result<Vec<String>> {
        let ignored = self.list(&["--ignored"])?;
        if ignored.is_empty() {
            return Ok(ignored);
        }
        // libtest prints the reason only when it passes over a test, and not in its list.
        let text = output(Command::new(&self.program).arg("--exact").args(ignored))?;
        let tests = text.lines().filter_map(ignored_test);
        Ok(tests.filter(|(_, why)| label_of(why) == label).map(|(name, _)| name.into()).collect())
    }
}

fn build_tests(profile: &str, only: Option<&str>) -> Result<Vec<Suite>> {
    let mut arguments = vec!["test", "--no-run", "--message-format=json-render-diagnostics"];
    arguments
        .extend(only.map_or(vec!["--lib", "--bins", "--test", "*"], |name| vec!["--test", name]));
    let mut suites = Vec::new();
    for line in cargo(profile, &arguments)?.lines() {
        let message: Value = serde_json::from_str(line).context("cargo's output is not JSON")?;
        if message["profile"]["test"] == true
            && let Some(program) = message["executable"].as_str()
            && let Some(name) = message["target"]["name"].as_str()
            && let Some(manifest) = message["manifest_path"].as_str()
        {
            let folder = Path::new(manifest).with_file_name("");
            suites.push(Suite { name: name.into(), program: program.into(), folder });
        }
    }
    suites.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(suites)
}

/// With fewer packages than the workspace, cargo would choose other features and compile again.
fn cargo(profile: &str, arguments: &[&str]) -> Result<String> {
    let common = ["--locked", "--workspace", "--profile", profile];
    output(Command::new("storage/bin/cargo").args(arguments).args(common))
}

/// Runs a command that must succeed, and returns its standard output.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("cannot run {command:?}"))?;
    ensure!(output.status.success(), "{command:?} failed");
    Ok(String::from_utf8(output.stdout)?)
}
