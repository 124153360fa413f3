//! The groups and examples in `--help`.

use clap::Command;
use std::fmt::Write;

/// The top-level commands by task. clap can list commands under only one heading.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Setup", &["setup", "serve", "import", "demo"]),
    ("Configuration", &["config", "subnet", "pool", "prefix-pool", "class", "option", "host"]),
    ("Operation", &["status", "cluster", "lease", "dns", "console", "token"]),
    ("Troubleshooting", &["why", "subscriber", "wait", "leasequery", "support"]),
    ("Other", &["completions", "man"]),
];

/// The arguments of each example, after the words of its command.
const EXAMPLES: [(&str, &[&str]); 15] = [
    ("setup", &["eth1", "eth1 --family all", "eth1 --join 192.0.2.1:6747"]),
    ("import isc-dhcpd", &["dhcpd.conf --leases dhcpd.leases --into site"]),
    ("config apply", &["network.toml --check", "network.toml --message 'Add the lab'"]),
    (
        "subnet add",
        &[
            "10.30.0.0/24 --pool 10.30.0.50-10.30.0.250 --router 10.30.0.1",
            "2001:db8:30::/64 --pool 2001:db8:30::/64",
        ],
    ),
    ("host add", &["printer --mac 00:16:3e:00:00:07 --address 10.30.0.7"]),
    ("status", &["--check"]),
    ("cluster can-stop", &["dhcp-b --wait 1m"]),
    ("cluster drain", &["dhcp-b --until-restart"]),
    (
        "cluster backup",
        &["--into /var/backups/leasehold --keep 14 --password-file backup.password"],
    ),
    ("lease list", &["--subnet 10.30.0.0/24", "--mac 00:16:3e:00:00:07 --family all"]),
    ("lease history", &["--ip 10.30.0.77 --at 2026-12-16T14:00:00Z"]),
    ("token new", &["prometheus --role read"]),
    ("why", &["--mac 00:16:3e:00:00:07", "--remote-id modem-17 --family all"]),
    ("subscriber", &["--ip 10.30.0.77"]),
    ("leasequery", &["--server 192.0.2.1 --server 192.0.2.2 --ip 10.30.0.77"]),
];

/// Groups the commands, and adds examples to the common ones.
pub(super) fn add_to(mut program: Command) -> Command {
    for (command, examples) in EXAMPLES {
        let lines = examples.iter().map(|it| format!("\n  leasehold {command} {it}"));
        let text = format!("Examples:{}", String::from_iter(lines));
        program = with_footer(program, &Vec::from_iter(command.split(' ')), text);
    }
    let (groups, header) = (groups(&program), *program.get_styles().get_header());
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}{header}Options:{header:#}\n{{options}}"
    ))
}

fn with_footer(command: Command, path: &[&str], text: String) -> Command {
    match path {
        [] => command.after_help(text),
        [name, rest @ ..] => command.mut_subcommand(name, |it| with_footer(it, rest, text)),
    }
}

fn groups(program: &Command) -> String {
    let styles = program.get_styles();
    let (header, literal, mut text) = (styles.get_header(), styles.get_literal(), String::new());
    // Writing to a String does not fail.
    for (title, names) in GROUPS {
        let _ = writeln!(text, "{header}{title} commands:{header:#}");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let (name, about) = (command.get_name(), command.get_about().cloned());
            let _ = writeln!(text, "  {literal}{name:<13}{literal:#}{}", about.unwrap_or_default());
        }
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::Cli;
    use clap::CommandFactory;

    #[test]
    fn every_command_is_in_one_group() {
        let program = Cli::command();
        let mut all = Vec::from_iter(program.get_subcommands().map(Command::get_name));
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        all.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, all);
    }

    #[test]
    fn every_example_is_accepted() {
        for (command, examples) in EXAMPLES {
            for example in examples {
                let line = format!("leasehold {command} {example}");
                let words = line.split('\'').enumerate().flat_map(|(number, part)| {
                    if number % 2 == 1 { vec![part] } else { part.split_whitespace().collect() }
                });
                let parsed = Cli::command().try_get_matches_from(words);
                assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
            }
        }
    }
}
