//! The arguments of `leasehold why` that select clients, and the API query for them.

use crate::client::{AdminClient, escape};
use crate::commands::family::FamilyArgument;
use crate::commands::lease::by_name;
use crate::commands::lease::identifiers::Identifiers;
use crate::commands::lease::leased::first_address;
use crate::commands::pages::Page;
use anyhow::{Result, bail, ensure};
use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};
use ops_api::why::WHY_PATH;
use ops_api::why6::WHY6_PATH;
use ops_config::value;
use replication_ledger::NamedKey;
use serde::de::IgnoredAny;
use std::net::IpAddr;

const MAC_LEN: usize = 6;
/// The arguments that exclude each other.
const SELECTORS: [&str; 8] =
    ["text", "mac", "client_id", "duid", "circuit_id", "remote_id", "subscriber_id", "ip"];

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("search").args(SELECTORS))]
pub(super) struct ClientArguments {
    /// A MAC address, IP address, client identifier, DUID, relay agent option value, host name or
    /// reservation name. Without a client, the command lists the unserved clients
    #[arg(value_name = "CLIENT", value_parser = NonEmptyStringValueParser::new())]
    text: Option<String>,
    #[command(flatten)]
    client: Identifiers,
    /// Diagnose the client that has leased or requested this address (or a prefix that contains
    /// it). If you specify a relay agent's address, the command lists its malformed messages, and
    /// the table also shows the unserved clients behind it
    #[arg(long, value_parser = first_address)]
    ip: Option<IpAddr>,
}

/// The clients that one query selects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Search {
    Mac(String),
    ClientId(String),
    Duid(String),
    CircuitId(String),
    RemoteId(String),
    SubscriberId(String),
    Ip(IpAddr),
    Unserved,
}

impl ClientArguments {
    /// Returns the search for the arguments. For a positional one, this is the first reading that
    /// finds a client.
    pub(super) fn search(&self, api: &AdminClient, family: FamilyArgument) -> Result<Search> {
        let Some(text) = &self.text else { return Ok(self.flag().unwrap_or(Search::Unserved)) };
        let is_allowed =
            |search: &Search| family.choose(search.needs_ipv4(), search.needs_ipv6()).is_ok();
        let readings = readings(text);
        if let [only] = &readings[..] {
            return Ok(only.clone());
        }
        let named = std::iter::once_with(|| named(api, text)).flatten();
        let mut candidates = readings.iter().cloned().chain(named).filter(is_allowed).peekable();
        let first = candidates.peek().cloned().unwrap_or_else(|| Search::RemoteId(text.clone()));
        let found = candidates.find(|search| search.finds_any(api, family));
        ensure!(
            found.is_some() || !is_mistyped_address(text),
            "`{text}` is not a valid IP or MAC address, and no client has it as an identifier"
        );
        // Servers do not record the values of keys, so finding nothing does not prove silence.
        if let Some(key) = found.is_none().then(|| defined_key_of(api, text)).flatten() {
            bail!(
                "cannot tell which clients have the key {key} of reservation {text}; specify a client \
                 with --mac, --remote-id or --circuit-id, or run `leasehold why` to list all \
                 unserved clients"
            );
        }
        Ok(found.unwrap_or(first))
    }

    fn flag(&self) -> Option<Search> {
        let flags = [
            self.client.mac.clone().map(Search::Mac),
            self.client.client_id.clone().map(Search::ClientId),
            self.client.duid.clone().map(Search::Duid),
            self.client.circuit_id.clone().map(Search::CircuitId),
            self.client.remote_id.clone().map(Search::RemoteId),
            self.client.subscriber_id.clone().map(Search::SubscriberId),
            self.ip.map(Search::Ip),
        ];
        flags.into_iter().flatten().next()
    }
}

/// True if a text that does not parse as an IP address looks like a mistyped IP or MAC address.
fn is_mistyped_address(text: &str) -> bool {
    let is_list_of = |separator, radix| {
        text.contains(separator) && text.chars().all(|c| c == separator || c.is_digit(radix))
    };
    is_list_of('.', 10) && value::mac(text).is_err()
        || is_list_of(':', 16) && value::hex(text).is_err()
}

/// Returns the identifiers that a text may be, the most likely first.
fn readings(text: &str) -> Vec<Search> {
    // Eight pairs of digits are valid IPv6, but are far more likely to be an identifier.
    let has_only_octets = text.split(':').all(|group| group.len() == 2);
    if let Some(ip) = first_address(text).ok().filter(|_| !has_only_octets) {
        return vec![Search::Ip(ip)];
    }
    let mut readings = Vec::new();
    if let Ok(octets) = value::hex(text) {
        match octets.len() {
            MAC_LEN => readings.push(Search::Mac(text.to_owned())),
            _ => readings.extend([Search::ClientId, Search::Duid].map(|by| by(text.to_owned()))),
        }
        // Many modems send their MAC address as a binary remote ID.
        if !text.starts_with("0x") {
            readings
                .extend([Search::RemoteId, Search::CircuitId].map(|by| by(format!("0x{octets}"))));
        }
    }
    let relay_options = [Search::RemoteId, Search::CircuitId, Search::SubscriberId];
    readings.extend(relay_options.map(|by| by(text.to_owned())));
    readings
}

/// Returns the searches for the clients whose reservation or lease has this name.
fn named(api: &AdminClient, name: &str) -> Vec<Search> {
    let mut searches = Vec::new();
    if let Some(host) = by_name::reservation(api, name) {
        let duids = host.ipv6().map(|ipv6| ipv6.duid.clone()).unwrap_or_default();
        let addresses6 = host.ipv6().into_iter().flat_map(|ipv6| &ipv6.address);
        let addresses: Vec<IpAddr> =
            host.address.iter().chain(addresses6).filter_map(|text| text.parse().ok()).collect();
        searches.extend(host.mac.into_iter().map(Search::Mac));
        searches.extend(host.client_id.into_iter().map(Search::ClientId));
        searches.extend(duids.into_iter().map(Search::Duid));
        searches.extend(host.circuit_id.into_iter().map(Search::CircuitId));
        searches.extend(host.remote_id.into_iter().map(Search::RemoteId));
        searches.extend(host.subscriber_id.into_iter().map(Search::SubscriberId));
        // A search has one identifier. The address is exact, and the port may be that of any switch.
        if !host.key.is_empty() {
            searches.extend(addresses.into_iter().map(Search::Ip));
            searches.extend(host.key.iter().flat_map(|key| readings_of_key(key)));
        }
    }
    let leases = by_name::with_hostname(api, name, "").unwrap_or_default();
    searches.extend(leases.ipv4.into_iter().map(|lease| Search::Mac(lease.mac)));
    searches.extend(leases.ipv6.into_iter().map(|lease| Search::Duid(lease.assignment.duid)));
    searches
}

/// Returns the identifiers that the value of a named key may be as a whole.
fn readings_of_key(key: &str) -> Vec<Search> {
    match key.split_once('=') {
        Some((NamedKey::SWITCH_PORT, pair)) => Vec::from_iter(
            pair.rsplit_once(',').map(|(_, port)| Search::CircuitId(port.to_owned())),
        ),
        Some((_, value)) => [Search::RemoteId, Search::CircuitId, Search::SubscriberId]
            .map(|by| by(value.to_owned()))
            .into(),
        None => Vec::new(),
    }
}

/// Returns a `[[key]]` value of the reservation with this name.
fn defined_key_of(api: &AdminClient, name: &str) -> Option<String> {
    let is_built_in = |key: &str| key.split('=').next() == Some(NamedKey::SWITCH_PORT);
    by_name::reservation(api, name)?.key.into_iter().find(|key| !is_built_in(key))
}

impl Search {
    pub(super) fn needs_ipv4(&self) -> bool {
        matches!(self, Search::ClientId(_) | Search::Ip(IpAddr::V4(_)))
    }

    pub(super) fn needs_ipv6(&self) -> bool {
        matches!(self, Search::Duid(_) | Search::Ip(IpAddr::V6(_)))
    }

    pub(super) fn query(&self) -> String {
        let (key, text): (_, &str) = match self {
            Search::Mac(text) => ("mac", text),
            Search::ClientId(text) => ("client_id", text),
            Search::Duid(text) => ("duid", text),
            Search::CircuitId(text) => ("circuit_id", text),
            Search::RemoteId(text) => ("remote_id", text),
            Search::SubscriberId(text) => ("subscriber_id", text),
            Search::Ip(ip) => ("ip", &ip.to_string()),
            Search::Unserved => ("unserved", "true"),
        };
        format!("{key}={}", escape(text))
    }

    fn finds_any(&self, api: &AdminClient, family: FamilyArgument) -> bool {
        let has_items = |path| {
            let page = api.get::<Page<IgnoredAny>>(&format!("{path}?{}", self.query()));
            page.is_ok_and(|page| !page.items.is_empty())
        };
        family.choose(true, self.needs_ipv6()).is_ok() && has_items(WHY_PATH)
            || family.choose(self.needs_ipv4(), true).is_ok() && has_items(WHY6_PATH)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_positional_argument_is_read_as_in_the_console() {
        for (text, expected) in [
            ("10.0.0.7", "ip=10.0.0.7"),
            ("2001:db8:100::/56", "ip=2001:db8:100::"),
            ("0016.3e00.0008", "mac=0016.3e00.0008 remote_id=0x00163e000008"),
            ("00:01:00:01:2a:2b:2c:2d", "client_id=00:01:00:01:2a:2b:2c:2d duid=00:01:"),
            ("eth 1/7", "remote_id=eth%201%2F7 circuit_id=eth%201%2F7 subscriber_id="),
        ] {
            let queries: Vec<String> = readings(text).iter().map(Search::query).collect();
            assert!(queries.join(" ").starts_with(expected), "{text}: {queries:?}");
        }
    }
}
