//! `leasehold token`: the tokens of the admin API.

use crate::client::profile::Profile;
use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::exit_code::ExitCodeArgument;
use crate::terminal::output::{Listing, Output, Row};
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use ops_api::certificates::AUTHORITY_PATH;
use ops_api::cluster::{CLUSTER_PATH, Cluster};
use ops_api::tokens::{
    ADOPT_TOKENS_PATH, AWAY_HEADER, Adoption, NewToken, Permission, TOKEN_PATH, TOKENS_PATH,
    TokenEntry, TokenPage, TokenSecret,
};
use ops_daemon::http::auth::token_store::read_secret;
use ops_daemon::private_file;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create an API token and print its secret. The secret is shown only once
    New(NewArguments),
    /// List the API tokens (secrets are not shown)
    List(ListArguments),
    /// Immediately revoke all API tokens with the specified name
    Remove(RemoveArguments),
    /// Move the API tokens from each member's local token file into the cluster database, so that
    /// they are valid on all members
    Adopt(AdoptArguments),
}

#[derive(Debug, Args)]
pub(crate) struct NewArguments {
    /// The token name, shown in listings and in the log
    name: String,
    /// The token's role. The roles are listed from least to most privileged, and each includes the
    /// permissions of the previous role
    #[arg(long, value_enum)]
    role: Permission,
    /// The token's lifetime, such as 90d. Default: the token never expires
    #[arg(long, value_name = "DURATION", value_parser = ops_config::value::duration)]
    expires: Option<u32>,
    /// Limit the token's write access to subnets with this label, including their host reservations
    /// and leases
    #[arg(long)]
    label: Option<String>,
    /// Write a connection profile to this file instead of printing the secret. The profile contains
    /// the URL, token and CA certificate that `leasehold` needs to connect from another machine
    #[arg(long, value_name = "FILE")]
    profile: Option<PathBuf>,
    /// Use the secret in this file instead of generating one. You can then repeat the command
    /// without creating a second token
    #[arg(long, value_name = "FILE", conflicts_with = "profile")]
    secret_file: Option<PathBuf>,
    #[command(flatten)]
    exit_code: ExitCodeArgument,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArguments {
    /// The name of the token
    name: String,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct AdoptArguments {
    /// Show which tokens would become valid on all members, without changing anything
    #[arg(long)]
    check: bool,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::New(arguments) => new(arguments)?,
        Command::List(arguments) => {
            let page: TokenPage = AdminClient::new(&arguments.target)?.get(TOKENS_PATH)?;
            print(&page.items, &arguments.output)?;
        }
        Command::Remove(arguments) => {
            remove(&AdminClient::new(&arguments.target)?, &arguments.name)?
        }
        Command::Adopt(arguments) => {
            let path = format!("{ADOPT_TOKENS_PATH}?dry_run={}", arguments.check);
            let adoption: Adoption = AdminClient::new(&arguments.target)?.post(&path, &())?;
            print(&adoption.adopted, &arguments.output)?;
            if !adoption.left.is_empty() {
                bail!(
                    "the following tokens were not moved into the cluster database:\n  {}",
                    adoption.left.join("\n  ")
                );
            }
        }
    }
    Ok(())
}

fn new(arguments: NewArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let NewArguments { name, role, expires: lifetime_seconds, label, exit_code, .. } = arguments;
    let read = |file: &Path| {
        read_secret(file).with_context(|| format!("--secret-file: cannot read {}", file.display()))
    };
    let secret = arguments.secret_file.as_deref().map(read).transpose()?;
    let request = NewToken { name, role, lifetime_seconds, label, secret };
    let make = || -> Result<TokenSecret> {
        let made: TokenSecret = api.post(TOKENS_PATH, &request)?;
        made.warning.iter().for_each(|warning| eprintln!("warning: {warning}"));
        Ok(made)
    };
    if request.secret.is_some() {
        let existed = make()?.existed;
        println!("{}: {}", request.name, if existed { "unchanged" } else { "created" });
        return exit_code.conclude(!existed);
    }
    match &arguments.profile {
        None => println!("{}", make()?.secret),
        Some(path) => write_profile(&api, path, || Ok(make()?.secret))?,
    }
    exit_code.conclude(true)
}

fn print(tokens: &[TokenEntry], output: &Output) -> Result<()> {
    let mut listing = Listing::new(io::stdout().lock(), output.output);
    listing.page(tokens)?;
    Ok(listing.finish()?)
}

fn remove(api: &AdminClient, name: &str) -> Result<()> {
    // Afterwards the caller's own token may be gone.
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let away = api.delete_with_header(&fill(TOKEN_PATH, name), AWAY_HEADER)?.unwrap_or_default();
    for id in away.split(',').filter_map(|id| id.parse::<u64>().ok()) {
        let member = cluster.members.iter().find(|member| member.id == id);
        let member = member.map_or_else(|| format!("member {id}"), |member| member.name.clone());
        println!(
            "{member} is unreachable: it will continue to accept the token `{name}` until it \
             reconnects to the cluster"
        );
    }
    Ok(())
}

fn write_profile(
    api: &AdminClient,
    path: &Path,
    make: impl FnOnce() -> Result<String>,
) -> Result<()> {
    let shown = path.display();
    let admin = url_from_elsewhere(api.base(), &api.get(CLUSTER_PATH)?)?;
    let mut authority = Vec::new();
    api.copy(AUTHORITY_PATH, &mut authority)?;
    let authority = Some(String::from_utf8(authority)?);
    let profile = Profile { admin, token: make()?, authority };
    private_file::write(path, profile.to_toml()).with_context(|| {
        format!(
            "cannot write {shown}; the token was already created, so remove it with `leasehold \
             token remove` before trying again"
        )
    })?;
    println!(
        "{shown}: profile written; copy it to ~/.config/leasehold/profile.toml on the machine \
         that you will connect from"
    );
    Ok(())
}

/// Returns the URL of a member's admin port for callers on other machines.
fn url_from_elsewhere(base: &str, cluster: &Cluster) -> Result<String> {
    let own = cluster.members.iter().find(|member| member.id == cluster.member);
    let own = own.and_then(|own| own.address.parse::<SocketAddr>().ok());
    let Some(address) = base.strip_prefix("https://") else {
        let all = if own.is_some_and(|own| own.is_ipv6()) { "[::]" } else { "0.0.0.0" };
        bail!(
            "{base} is reachable only from this machine; set `admin.listen` in member.toml to \
             \"{all}:6780\" and restart the member"
        );
    };
    let Some(local) =
        address.parse().ok().filter(|address: &SocketAddr| address.ip().is_loopback())
    else {
        return Ok(base.to_owned());
    };
    // The port listens on all addresses, and the other members use one of them.
    let own = own.context(
        "the member does not belong to a cluster yet; run `leasehold cluster init` first",
    )?;
    Ok(format!("https://{}", SocketAddr::new(own.ip(), local.port())))
}

impl Row for TokenEntry {
    const COLUMNS: &'static [&'static str] =
        &["name", "role", "scope", "state", "member", "expires", "last_used", "label"];
    const RARE: &'static [&'static str] = &["label"];

    fn cells(&self) -> Vec<String> {
        let moment = |seconds: Option<u64>| {
            let moment = jiff::Timestamp::from_second(seconds?.try_into().ok()?).ok()?;
            Some(moment.to_string())
        };
        vec![
            self.name.clone(),
            self.role.to_string(),
            self.scope.to_string(),
            self.state.to_string(),
            self.member.map(|id| id.to_string()).unwrap_or_default(),
            moment(self.expires).unwrap_or_default(),
            moment(self.last_used).unwrap_or_default(),
            self.label.clone().unwrap_or_default(),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ops_api::cluster::Member;

    #[test]
    fn others_call_an_address_that_they_can_reach() {
        let check = |base: &str, expected: Option<&str>| {
            let members: Vec<Member> = ["192.0.2.1:6747", "192.0.2.2:6747"]
                .into_iter()
                .zip(1..)
                .map(|(address, id)| {
                    let address = address.to_owned();
                    Member { id, address, ..Member::default() }
                })
                .collect();
            let cluster = Cluster { member: 2, members, ..Cluster::default() };
            assert_eq!(url_from_elsewhere(base, &cluster).ok().as_deref(), expected, "{base}");
        };
        check("https://127.0.0.1:6780", Some("https://192.0.2.2:6780"));
        check("https://198.51.100.1:1", Some("https://198.51.100.1:1"));
        check("https://dhcp-a:6780", Some("https://dhcp-a:6780"));
        check("http://127.0.0.1:6780", None);
    }
}
