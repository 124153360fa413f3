//! Checks that our programs accept the command lines of our pages, and that
//! `docs/reference/commands.md` has the same text as their help.

use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;
use std::process::Command;
use tests::member::{binary, clear_environment};
use tests::pages::{pages, root};

const PROGRAMS: [&str; 2] = ["leasehold", "leasehold-relay"];
const PAGE: &str = "docs/reference/commands.md";
/// An option that so many commands have with the same meaning is explained only once.
const COMMON: usize = 5;

/// The summary that a command prints with `-h`.
#[derive(Default)]
struct Help {
    about: String,
    /// The usage line without the word `Usage`.
    usage: String,
    commands: Vec<(String, String)>,
    /// The arguments and options with their meanings.
    options: Vec<(String, String)>,
}

impl Help {
    fn read(text: &str) -> Self {
        let mut help = Help::default();
        let mut section = "";
        for line in text.lines().filter(|line| !line.trim().is_empty()) {
            if let Some(usage) = line.strip_prefix("Usage: ") {
                usage.clone_into(&mut help.usage);
            } else if !line.starts_with(' ') && line.ends_with(':') {
                section = line;
            } else if section.is_empty() {
                help.about += line;
            } else if section != "Examples:" {
                let is_command = section.to_lowercase().ends_with("commands:");
                let rows = if is_command { &mut help.commands } else { &mut help.options };
                let is_row = line.len() - line.trim_start().len() < 8;
                match rows.last_mut() {
                    // If a name is long, its meaning is in the next line.
                    Some((_, meaning)) if !is_row => *meaning += line.trim(),
                    _ => {
                        let (name, meaning) =
                            line.trim().split_once("  ").unwrap_or((line.trim(), ""));
                        rows.push((name.to_owned(), meaning.trim().to_owned()));
                    }
                }
            }
        }
        help.commands.retain(|(name, _)| name != "help");
        help.options.retain(|(name, _)| !name.starts_with("-h,") && !name.starts_with("-V,"));
        help
    }

    /// Returns the required options that these words do not have.
    fn missing(&self, words: &[String]) -> Vec<&str> {
        let given = |name: &str| words.iter().any(|word| word.split('=').next() == Some(name));
        // Optional arguments are in `[OPTIONS]`. Of those in angle brackets one is enough.
        let (alone, one_of) = self.usage.split_once(" <--").unwrap_or((&self.usage, ""));
        let alone = alone.split(' ').filter(|part| part.starts_with("--") && !given(part));
        let one_of: Vec<&str> =
            one_of.split('|').filter_map(|part| part.split([' ', '>']).next()).collect();
        let has_one =
            one_of.iter().any(|name| given(&format!("--{}", name.trim_start_matches('-'))));
        alone.chain(one_of.first().copied().filter(|name| !name.is_empty() && !has_one)).collect()
    }
}

fn path(program: &str) -> Result<PathBuf> {
    match std::env::var_os("RELAY_BIN") {
        _ if program == "leasehold" => binary(),
        Some(path) => Ok(path.into()),
        None => Ok(binary()?.with_file_name(program)),
    }
}

/// Returns the summary of a command. The program checks the words before it prints the summary, and
/// does nothing else.
fn help(program: &str, words: &[String]) -> Result<Help> {
    let path = path(program)?;
    let mut command = Command::new(&path);
    // The summary would show values of the environment.
    let output = clear_environment(command.args(words).arg("-h")).output();
    let output = output.with_context(|| format!("{} does not start", path.display()))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}", errors.lines().next().unwrap_or_default());
    Ok(Help::read(&String::from_utf8(output.stdout)?))
}

#[test]
fn the_programs_accept_the_commands_of_our_pages() {
    let mut wrong = Vec::new();
    let mut count = 0;
    for page in pages() {
        for program in PROGRAMS {
            for (number, words) in page.commands(program) {
                count += 1;
                let problem = match help(program, &words) {
                    Err(error) => error.to_string(),
                    Ok(help) if !help.commands.is_empty() => "a command is missing".to_owned(),
                    Ok(help) => help.missing(&words).join(" or "),
                };
                if !problem.is_empty() {
                    wrong.push(format!("{}:{number}: {program} {words:?}: {problem}", page.path));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(count > 50, "the pages are read: {count}");
}

/// Adds this command and all of its subcommands, in the order in which the program lists them.
fn collect(program: &str, words: &[String], all: &mut Vec<(String, Help)>) -> Result<()> {
    let help = help(program, words)?;
    let below: Vec<String> = help.commands.iter().map(|(name, _)| name.clone()).collect();
    all.push((format!("{program} {}", words.join(" ")).trim().to_owned(), help));
    for name in below {
        collect(program, &[words, &[name]].concat(), all)?;
    }
    Ok(())
}

fn table(rows: &[&(String, String)]) -> String {
    let mut table = String::from("| | |\n| --- | --- |\n");
    for (name, meaning) in rows {
        // `|` ends a cell, also in code.
        let [name, meaning] = [name, meaning].map(|text| text.replace('|', "\\|"));
        _ = writeln!(table, "| `{name}` | {} |", meaning.replace("=]", "]").replace('<', "&lt;"));
    }
    table
}

#[test]
fn the_page_of_commands_is_current() -> Result<()> {
    let mut all = Vec::new();
    for program in PROGRAMS {
        collect(program, &[], &mut all)?;
    }
    let mut uses: BTreeMap<&(String, String), usize> = BTreeMap::new();
    for option in all.iter().flat_map(|(_, help)| &help.options) {
        *uses.entry(option).or_default() += 1;
    }
    let is_common = |option: &&(String, String)| uses[*option] >= COMMON;
    let common: Vec<_> = uses.keys().copied().filter(is_common).collect();
    let mut page = format!(
        "# Commands\n\nRun any command with `--help` to see its usage. The exit status is 0 on \
         success, 1 on failure and 2 on a usage error. With `--exit-code`, status 3 indicates a \
         change. `leasehold leasequery` exits with status 3 if no server has matching data.\n\n## \
         Common options\n\n{}",
        table(&common)
    );
    for (name, help) in &all {
        let level = if name.contains(' ') { "###" } else { "##" };
        _ = write!(page, "\n{level} {name}\n\n{}.\n", help.about);
        let usage = help.usage.replace(" [OPTIONS]", "");
        if help.commands.is_empty() && usage != *name {
            _ = write!(page, "\n`{usage}`\n");
        }
        let own: Vec<_> = help.options.iter().filter(|option| !is_common(option)).collect();
        if !own.is_empty() {
            _ = write!(page, "\n{}", table(&own));
        }
    }
    page += "\nThis page is generated from the built-in help. To regenerate it, see \
             [Tests](../develop/tests.md#pages-that-are-generated).\n";
    let path = root().join(PAGE);
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page)?;
    }
    let present = std::fs::read_to_string(&path).unwrap_or_default();
    ensure!(present == page, "{PAGE} is stale: run with UPDATE_DOCS=1");
    Ok(())
}

#[test]
fn a_missing_option_is_found() {
    let help = |usage: &str| Help { usage: usage.to_owned(), ..Help::default() };
    let words = ["cluster", "join", "--peer", "x"].map(str::to_owned);
    assert!(help("leasehold cluster join [OPTIONS] --peer <A>").missing(&words).is_empty());
    assert_eq!(help("leasehold x --into <A> <B>...").missing(&words), ["--into"]);
    let one_of = "leasehold why [OPTIONS] <--mac <MAC>|--peer <IP>>";
    assert!(help(one_of).missing(&words).is_empty());
    assert_eq!(help(one_of).missing(&words[..2]), ["mac"]);
}
