//! The commands. Each has its own file.
//!
//! Exit status: 0 done, 1 refused or failed, 2 wrong usage (from clap). `leasequery` also has 3: no
//! server has data.

mod cluster;
mod config;
mod console;
mod demo;
mod dns;
mod family;
mod help;
mod host;
mod import;
mod lease;
mod leasequery;
mod network;
mod old_names;
mod pages;
mod record_file;
mod replay;
mod serve;
mod setup;
mod status;
mod subscriber;
mod support;
mod token;
mod wait;
mod why;

use crate::terminal::exit_code::Changed;
use anyhow::Context;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use ops_daemon::error::chain;
use rustix::fs::Mode;
use signal_hook::consts::SIGPIPE;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// A highly available DHCPv4 and DHCPv6 server.
#[derive(Debug, Parser)]
#[command(name = "leasehold", version, about, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Set up this machine as a DHCP server
    Setup(setup::Arguments),
    /// Run the server
    Serve(serve::Arguments),
    /// Run a demo cluster with simulated clients on this machine
    Demo(demo::Arguments),
    /// Show whether all clients are served, and how to fix any problems
    Status(status::Arguments),
    /// Manage the cluster and its members
    #[command(subcommand)]
    Cluster(cluster::Command),
    /// Check, compare, apply and show the configuration
    #[command(subcommand)]
    Config(config::Command),
    /// Manage subnets
    #[command(subcommand)]
    Subnet(Box<network::subnet::Command>),
    /// Manage address pools
    #[command(subcommand)]
    Pool(Box<network::pool::Command>),
    /// Manage IPv6 prefix delegation pools
    #[command(subcommand)]
    PrefixPool(Box<network::prefix_pool::Command>),
    /// Manage client classes
    #[command(subcommand)]
    Class(Box<network::class::Command>),
    /// Manage global DHCP options
    #[command(subcommand)]
    Option(network::option::Command),
    /// Manage host reservations
    #[command(subcommand, visible_alias = "reservation", aliases = ["reservations", "hosts"])]
    Host(Box<host::Command>),
    /// List, search and release leases
    #[command(subcommand)]
    Lease(lease::Command),
    /// Show a device's or access line's reservations, leases and history
    Subscriber(Box<subscriber::Arguments>),
    /// Explain why a client has no address, or list unserved clients
    Why(Box<why::Arguments>),
    /// Show held addresses. These are temporarily unavailable to clients, for example after a
    /// server failure
    #[command(subcommand, visible_alias = "hold-down", aliases = ["held", "waits"])]
    Wait(wait::Command),
    /// Show and resend dynamic DNS (DDNS) updates
    #[command(subcommand, visible_alias = "ddns")]
    Dns(dns::Command),
    /// Print a sign-in link for the web console
    Console(console::Arguments),
    /// Manage API tokens
    #[command(subcommand)]
    Token(token::Command),
    /// Convert another DHCP server's configuration and leases
    #[command(subcommand)]
    Import(import::Command),
    /// Compare replies with a packet capture of another DHCP server
    Replay(replay::Arguments),
    /// Send leasequeries to DHCP servers
    Leasequery(Box<leasequery::Arguments>),
    /// Create a diagnostic archive for a bug report, without secrets
    Support(support::Arguments),
    /// Print a shell completion script
    Completions {
        /// The shell to generate completions for
        shell: Shell,
    },
    /// Write the man pages to a directory
    Man {
        /// The output directory
        folder: PathBuf,
    },
}

/// Runs the command in the arguments of this process.
pub fn run() -> ExitCode {
    // The files of this program may have secrets. Other users must not read them, whatever the
    // umask was.
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
    // If a provider is installed already, it is the same one.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let matches = old_names::add_to(help::add_to(Cli::command())).get_matches();
    if let Some(done) = old_names::run(&matches) {
        return done.map_or_else(|error| failed(&error), |()| ExitCode::SUCCESS);
    }
    let command = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit()).command;
    // A backup that was cut off by a closed pipe must not look successful.
    let is_backup = matches!(command, Command::Cluster(cluster::Command::Backup(_)));
    if !is_backup
        && !matches!(command, Command::Serve(_) | Command::Demo(_) | Command::Leasequery(_))
        // Nor may a replay that has found faults.
        && !matches!(command, Command::Replay(_))
    {
        end_with_closed_pipe();
    }
    let done = match command {
        Command::Setup(arguments) => setup::run(&arguments),
        Command::Serve(arguments) => serve::run(arguments),
        Command::Demo(arguments) => demo::run(arguments),
        Command::Cluster(command) => {
            // Backups depend on the version.
            ops_daemon::serve::set_test_version();
            cluster::run(command)
        }
        Command::Status(arguments) => status::run(&arguments),
        Command::Config(command) => config::run(command),
        Command::Subnet(command) => network::subnet::run(*command),
        Command::Pool(command) => network::pool::run(*command),
        Command::PrefixPool(command) => network::prefix_pool::run(*command),
        Command::Class(command) => network::class::run(*command),
        Command::Option(command) => network::option::run(command),
        Command::Host(command) => host::run(*command),
        Command::Lease(command) => lease::run(command),
        Command::Subscriber(arguments) => subscriber::run(&arguments),
        Command::Why(arguments) => why::run(&arguments),
        Command::Wait(command) => wait::run(command),
        Command::Dns(command) => dns::run(command),
        Command::Console(arguments) => console::run(&arguments),
        Command::Token(command) => token::run(command),
        Command::Import(command) => import::run(command),
        Command::Replay(arguments) => replay::run(&arguments),
        Command::Leasequery(arguments) => {
            return leasequery::run(*arguments).unwrap_or_else(|error| failed(&error));
        }
        Command::Support(arguments) => support::run(&arguments),
        Command::Completions { shell } => {
            clap_complete::generate(shell, &mut Cli::command(), "leasehold", &mut io::stdout());
            Ok(())
        }
        Command::Man { folder } => clap_mangen::generate_to(help::add_to(Cli::command()), &folder)
            .with_context(|| format!("cannot write to {}", folder.display())),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.is::<Changed>() => ExitCode::from(Changed::STATUS),
        Err(error) => failed(&error),
    }
}

/// Ends the process without an error if its output pipe is closed, as in `… | head`.
fn end_with_closed_pipe() {
    let always = Arc::new(AtomicBool::new(true));
    // If this fails, a closed pipe is an error of the command that writes there.
    let _ = signal_hook::flag::register_conditional_shutdown(SIGPIPE, 0, always);
}

fn failed(error: &anyhow::Error) -> ExitCode {
    // One line for each cause would hide which of them belong together.
    eprintln!("leasehold: {}", chain(error.as_ref()));
    ExitCode::FAILURE
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::error::ErrorKind;

    #[test]
    fn the_definition_of_the_arguments_is_sound() {
        old_names::add_to(Cli::command()).debug_assert();
    }

    #[test]
    fn commands_are_parsed_as_the_manual_writes_them() {
        let check = |line: &str, expected: Result<(), ErrorKind>| {
            let words = std::iter::once("leasehold").chain(line.split(' '));
            let found = Cli::try_parse_from(words).map(|_| ()).map_err(|error| error.kind());
            assert_eq!(found, expected, "{line}");
        };
        check("setup eth1 --yes", Ok(()));
        check("setup --join dhcp-a --id 3 --witness", Ok(()));
        check("setup --join dhcp-a", Ok(()));
        check("setup --id 0", Err(ErrorKind::ValueValidation));
        check("cluster rejoin --peer dhcp-a:6747 --id 7 --yes", Ok(()));
        check("setup --witness", Err(ErrorKind::MissingRequiredArgument));
        check("completions bash", Ok(()));
        check("man folder", Ok(()));
        check("serve --config member.toml", Ok(()));
        check("console --admin https://dhcp-a:6780 --token-file anna", Ok(()));
        check("serve", Ok(()));
        check("demo --exit-after 20s --clients 50 --kill-leader", Ok(()));
        check("demo --exit-after soon", Err(ErrorKind::ValueValidation));
        check("cluster init --admin http://127.0.0.1:6780", Ok(()));
        check("cluster join --peer 127.0.0.1:6747", Ok(()));
        check("cluster join", Err(ErrorKind::MissingRequiredArgument));
        check("cluster status --output json", Ok(()));
        check("cluster status --output xml", Err(ErrorKind::InvalidValue));
        check("cluster partner-down --yes", Ok(()));
        check("cluster partner-down --check", Ok(()));
        check("cluster address 2 192.0.2.2:6747", Ok(()));
        check("cluster address 2", Err(ErrorKind::MissingRequiredArgument));
        check("cluster certificates --output json", Ok(()));
        check("why --mac 0016.3e00.0007 --output csv", Ok(()));
        check("why", Ok(()));
        check("why 00:16:3e:00:00:08", Ok(()));
        check("why modem-7 --ip 10.0.0.1", Err(ErrorKind::ArgumentConflict));
        check("why --mac 00163e000007 --ip 10.0.0.1", Err(ErrorKind::ArgumentConflict));
        check("cluster certificates --authority", Ok(()));
        check("cluster remove 3 --yes", Ok(()));
        check("cluster replace 3 --check", Ok(()));
        check("cluster status --watch", Ok(()));
        check("support report.tar.gz", Ok(()));
        check("cluster remove", Err(ErrorKind::MissingRequiredArgument));
        check("cluster transfer --to 2", Ok(()));
        check("cluster drain", Ok(()));
        check("cluster drain 2 --wait 30s --yes", Ok(()));
        check("cluster drain 2 --wait forever", Err(ErrorKind::ValueValidation));
        check("cluster undrain 2", Ok(()));
        check("lease conflicts --output csv", Ok(()));
        check("cluster backup file", Ok(()));
        check("cluster backup file --password-file p", Ok(()));
        check("cluster backup file --no-password", Ok(()));
        check(
            "cluster backup file --no-password --password-file p",
            Err(ErrorKind::ArgumentConflict),
        );
        check("cluster restore file --check", Ok(()));
        check("cluster restore file --config member.toml --longest-lease 12h --yes", Ok(()));
        check("cluster restore file", Ok(()));
        check("config check network.toml", Ok(()));
        check("config diff network.toml --token-file t", Ok(()));
        check("token new prometheus --role read --data /srv/leasehold", Ok(()));
        check("config apply network.toml", Ok(()));
        check("config show --secrets", Ok(()));
        check("lease list --state active --remote-id x --output csv", Ok(()));
        check("lease list --vpn red --ip 10.0.0.1", Ok(()));
        check("lease show 10.0.0.1", Ok(()));
        check("lease show 10.0.0.1 --vpn 0x00000500000001", Ok(()));
        check("lease release 10.0.0.1 --vpn red --yes", Ok(()));
        check("lease show printer", Ok(()));
        check("lease show 10.0.0.256", Err(ErrorKind::ValueValidation));
        check("lease show 2001:db8:::1", Err(ErrorKind::ValueValidation));
        check("lease release printer", Err(ErrorKind::ValueValidation));
        check("lease release 10.0.0.1 --yes", Ok(()));
        check("lease release 10.0.0.1 --now --yes", Ok(()));
        check("host set printer --mac 02:00:00:00:00:01 --now", Ok(()));
        check("host add printer --now", Err(ErrorKind::UnknownArgument));
        check("wait list --output json", Ok(()));
        check("hold-down list", Ok(()));
        check("reservation show printer", Ok(()));
        check("ddns list", Ok(()));
        check("cluster resume --check", Ok(()));
        check("dns list --pending --output csv", Ok(()));
        check("import isc-dhcpd dhcpd.conf --leases a --leases b --into site", Ok(()));
        check("import kea kea-dhcp4.conf kea-dhcp-ddns.conf --into site", Ok(()));
        check("import kea --into site", Err(ErrorKind::MissingRequiredArgument));
        check("replay old.pcap site --leases a --leases b --output json", Ok(()));
        check("replay old.pcap", Err(ErrorKind::MissingRequiredArgument));
        check("lease burn", Err(ErrorKind::InvalidSubcommand));
    }
}
