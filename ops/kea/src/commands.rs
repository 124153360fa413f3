//! The table of commands.

use crate::arguments::Arguments;
use crate::reservations::{changes, queries};
use crate::{Reply, Request, Result, Server, Service, configuration, leases, statistics, status};
use ops_config::edit::Family;
use ops_config::{HostEntry, KeaVersion};
use replication_ledger::{Binding, LedgerView, SubnetIds};
use serde_json::{Value, json};

/// What a command leads to.
pub enum Answer {
    /// The command is complete.
    Reply(Reply),
    /// The daemon must commit this change.
    Change(Change),
}

/// A change in the terms of the admin API. An existing host has the version that was read.
#[derive(Clone, Debug)]
pub enum Change {
    /// Adds or replaces a host.
    SetHost {
        /// The host.
        host: Box<HostEntry>,
        /// What happens to the reservation: `added`, `updated` or `deleted`.
        verb: &'static str,
    },
    /// Removes a host.
    RemoveHost(Box<HostEntry>),
    /// Deletes a lease, or ends the quarantine of a declined address.
    DeleteLease(Box<Binding>),
}

impl Change {
    /// The reply once the change is committed.
    pub fn reply(&self, warnings: &[String]) -> Reply {
        let mut text = match self {
            Change::SetHost { verb, .. } => format!("Host {verb}."),
            Change::RemoveHost(_) => "Host deleted.".to_owned(),
            Change::DeleteLease(lease) if lease.is_ipv4() => "IPv4 lease deleted.".to_owned(),
            Change::DeleteLease(_) => "IPv6 lease deleted.".to_owned(),
        };
        text.extend(warnings.iter().map(|warning| format!(" Warning: {warning}.")));
        Reply::success(&text, Value::Null)
    }
}

/// A command for a DHCP service.
pub(crate) struct Call<S> {
    pub(crate) server: S,
    pub(crate) family: Family,
    pub(crate) arguments: Arguments,
    /// True if the request may also be meant for the control agent.
    pub(crate) is_unnamed: bool,
}

impl<S> Call<S> {
    /// The IP version.
    pub(crate) fn version(&self) -> u8 {
        self.family.pick(4, 6)
    }
}

enum Handler<S> {
    Read(fn(&mut Call<S>) -> Result<Reply>),
    Write(fn(&mut Call<S>) -> Result<Answer>),
}

/// The commands that every service has, and that need no data.
const COMMON: [&str; 3] = ["list-commands", "status-get", "version-get"];

/// Returns the other commands of a DHCP service. `N` stands for its IP version.
fn table<S: Server>(family: Family) -> impl Iterator<Item = (String, Handler<S>)> {
    use Handler::{Read, Write};
    let rows = [
        ("config-get", Read(configuration::get)),
        ("config-hash-get", Read(configuration::get_hash)),
        ("config-write", Read(configuration::write)),
        ("leaseN-del", Write(leases::delete)),
        ("leaseN-get", Read(leases::get)),
        ("leaseN-get-all", Read(leases::get_all)),
        ("lease4-get-by-client-id", Read(|call| leases::get_by_client(call, "client-id"))),
        ("lease6-get-by-duid", Read(|call| leases::get_by_client(call, "duid"))),
        ("leaseN-get-by-hostname", Read(leases::get_by_hostname)),
        ("leaseN-get-by-hw-address", Read(|call| leases::get_by_client(call, "hw-address"))),
        ("leaseN-get-by-state", Read(leases::get_by_state)),
        ("leaseN-get-page", Read(leases::get_page)),
        ("networkN-get", Read(configuration::get_network)),
        ("networkN-list", Read(configuration::list_networks)),
        ("reservation-add", Write(changes::add)),
        ("reservation-del", Write(changes::delete)),
        ("reservation-get", Read(queries::get)),
        ("reservation-get-all", Read(queries::get_all)),
        ("reservation-get-by-address", Read(queries::get_by_address)),
        ("reservation-get-by-hostname", Read(queries::get_by_hostname)),
        ("reservation-get-by-id", Read(queries::get_by_id)),
        ("reservation-get-page", Read(queries::get_page)),
        ("reservation-update", Write(changes::update)),
        ("stat-leaseN-get", Read(statistics::get_leases)),
        ("statistic-get", Read(statistics::get)),
        ("statistic-get-all", Read(statistics::get_all)),
        ("statistic-global-get-all", Read(statistics::get_global)),
        ("subnetN-get", Read(configuration::get_subnet)),
        ("subnetN-list", Read(configuration::list_subnets)),
    ];
    let (own, other) = family.pick(("4", '6'), ("6", '4'));
    let rows = rows.into_iter().filter(move |(name, _)| !name.contains(other));
    rows.map(move |(name, handler)| (name.replace('N', own), handler))
}

fn handler<S: Server>(command: &str, family: Family) -> Option<Handler<S>> {
    table(family).find_map(|(name, handler)| (name == command).then_some(handler))
}

/// True if the command can lead to a [`Change`].
pub fn is_change<S: Server>(command: &str) -> bool {
    Family::ALL.into_iter().any(|it| matches!(handler::<S>(command, it), Some(Handler::Write(_))))
}

/// Runs the command for one service. This may read all leases or hosts.
///
/// # Errors
/// The text of a reply with result 1.
pub fn answer<S: Server>(server: &S, request: &Request, service: &Service) -> Result<Answer> {
    let family = match service {
        Service::Unnamed if server.version() == KeaVersion::V2_2 => None,
        Service::Unnamed => Some(family_in(&request.command).unwrap_or(server.default_service())),
        Service::Dhcp(family) => Some(*family),
        Service::Other(name) => {
            return Err(format!("forwarding socket is not configured for the server type {name}"));
        }
    };
    let reply = match (&request.command[..], family) {
        ("list-commands", _) => list::<S>(family),
        ("status-get", _) => status::get(server, family),
        ("version-get", _) => status::version(server.version()),
        ("config-get", None) => {
            Reply::success("", json!({ status::AGENT: status::agent_configuration(server) }))
        }
        (command, _) => {
            return match family.and_then(|family| Some((family, handler(command, family)?))) {
                Some((family, handler)) => {
                    let call = Call {
                        server: server.clone(),
                        family,
                        arguments: request.arguments.clone(),
                        is_unnamed: *service == Service::Unnamed,
                    };
                    run(handler, call)
                }
                None => Ok(Answer::Reply(unsupported::<S>(command))),
            };
        }
    };
    request.arguments.finish().map(|()| Answer::Reply(reply))
}

/// Returns the family that is part of a command's name. The arguments are never consulted: a tool
/// could then add an IPv6 reservation, but would delete the IPv4 one with the same MAC address.
fn family_in(command: &str) -> Option<Family> {
    Family::ALL.into_iter().find(|family| command.contains(family.pick('4', '6')))
}

fn run<S: Server>(handler: Handler<S>, mut call: Call<S>) -> Result<Answer> {
    if call.server.read(|view| view.globals().version) < SubnetIds::SINCE {
        return Err("subnets have no IDs yet: this member must belong to a cluster whose members \
                    all run Leasehold 0.3.0 or later; see `leasehold cluster status`"
            .to_owned());
    }
    let answer = match handler {
        Handler::Read(read) => Answer::Reply(read(&mut call)?),
        Handler::Write(write) => write(&mut call)?,
    };
    call.arguments.finish().map(|()| answer)
}

fn list<S: Server>(family: Option<Family>) -> Reply {
    let mut names = match family {
        Some(family) => table::<S>(family).map(|(name, _)| name).collect(),
        None => vec!["config-get".to_owned()],
    };
    names.extend(COMMON.map(str::to_owned));
    names.sort();
    Reply::success("", json!(names))
}

fn unsupported<S: Server>(command: &str) -> Reply {
    let has = |parts: &[&str]| parts.iter().any(|part| command.contains(part));
    let advice = match command {
        _ if Family::ALL.into_iter().any(|it| handler::<S>(command, it).is_some()) => {
            "Select the right server with the 'service' parameter, or with the path /dhcp4 or /dhcp6"
        }
        _ if has(&["subnet", "network"]) => "Use `leasehold subnet` or /v1/subnets",
        _ if has(&["class"]) => "Use `leasehold class` or /v1/classes",
        _ if has(&["config-", "remote-"]) => "Use `leasehold config apply` or PUT /v1/config",
        _ if has(&["lease"]) => "Use `leasehold lease import` or `leasehold lease release`",
        _ if has(&["ha-", "dhcp-"]) => "Use `leasehold cluster` or /v1/cluster",
        _ if has(&["statistic-"]) => "Use /metrics on the admin port",
        _ => "'list-commands' shows the commands that Leasehold has",
    };
    Reply::unsupported(&format!("'{command}' command not supported. {advice}."))
}
