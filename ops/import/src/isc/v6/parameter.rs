//! Statements with settings, as `dhcpd -6` understands them.

use crate::hosts::Host;
use crate::isc::Importer;
use crate::isc::options::{Carrier, DHCP6};
use crate::isc::parameter::{client, seconds};
use crate::isc::scope::{Level, Values};
use crate::isc::statement::Statement;
use crate::options::Sending;
use crate::report::Weight::{Changed, Unneeded};
use crate::v6::hosts::key_of_option;
use crate::v6::options::protocol_advice;
use crate::v6::parse_prefix;
use server_wire::v6::OptionCode;

/// Statements that have a key for IPv4 only.
const IPV4_ONLY: [&str; 15] = [
    "always-broadcast",
    "authoritative",
    "filename",
    "fixed-address",
    "ignore-client-uids",
    "max-lease-time",
    "min-lease-time",
    "next-server",
    "not",
    "ping-check",
    "ping-timeout",
    "ping-timeout-ms",
    "server-name",
    "site-option-space",
    "vendor-option-space",
];
const NO_EFFECT: &str = "This setting has no effect on DHCPv6 clients.";
const ONLY_IN_POOLS: &str = "This statement had no effect, because `dhcpd -6` can deny clients \
    only inside a `pool6` block. To deny unknown clients in Leasehold, set `known_only`. To deny \
    a specific client, mark its reservation as `blocked`.";

impl Importer<'_> {
    /// Imports a statement. Those that both families share go to [`Importer::set`].
    pub(in crate::isc) fn set6(
        &mut self,
        statement: &Statement<'_>,
        scope: &mut Values,
        level: Level,
    ) -> Result<(), String> {
        let (weight, advice) =
            match [0, 1, 2].map(|at| statement.word(at)).each_ref().map(|it| &it[..]) {
                ["preferred-lifetime", ..] => {
                    scope.ipv6.get_or_insert_default().preferred = Some(seconds(statement)?);
                    return Ok(());
                }
                ["option", _, "code"] => {
                    self.names.define(statement)?;
                    (
                        Unneeded,
                        "This definition is not needed, because the imported configuration \
                         refers to the option by its numeric code.",
                    )
                }
                ["option", "space" | "dhcp-renewal-time" | "dhcp-rebinding-time", _] => {
                    return self.set(statement, scope, level);
                }
                ["option", "dhcp6.rapid-commit", _] => {
                    return client(scope, level, "rapid_commit", true.into());
                }
                ["option", name, _] if name.contains('.') => {
                    return self.option6(statement, scope, level);
                }
                ["option", ..] | [_, "bootp", _] => (Unneeded, NO_EFFECT),
                [word, ..] if IPV4_ONLY.contains(&word) => (Unneeded, NO_EFFECT),
                ["allow" | "deny" | "ignore", "booting" | "unknown-clients" | "unknown", _]
                | ["boot-unknown-clients", ..] => (Unneeded, ONLY_IN_POOLS),
                ["dhcpv6-set-tee-times", ..] => {
                    (Unneeded, "Leasehold includes T1 and T2 in every reply.")
                }
                [
                    "dhcpv6-lease-file-name"
                    | "dhcpv6-pid-file-name"
                    | "local-address6"
                    | "bind-local-address6"
                    | "ddns-local-address6",
                    ..,
                ] => (
                    Unneeded,
                    "File paths and local addresses are configured separately for each \
                server in member.toml.",
                ),
                ["limit-addrs-per-ia" | "limit-prefs-per-ia" | "prefix-length-mode", ..] => (
                    Changed,
                    "Leasehold assigns one lease per IA, and chooses the prefix length that best \
                     matches the client's hint.",
                ),
                ["use-eui-64" | "persist-eui-64-leases" | "release-on-roam", ..] => (
                    Changed,
                    "Leasehold does not derive addresses from MAC addresses (EUI-64), and does \
                     not release a lease when its client moves to another link.",
                ),
                _ => return self.set(statement, scope, level),
            };
        self.report.add(weight, &statement.place, &statement.shown(), advice);
        Ok(())
    }

    fn option6(
        &mut self,
        statement: &Statement<'_>,
        scope: &mut Values,
        level: Level,
    ) -> Result<(), String> {
        let unknown = "Unknown DHCPv6 option. Set it by its numeric code in `options6`.";
        let known = self.names.find(&statement.word(1)).ok_or(unknown)?;
        let enterprise = match (&known.space[..], self.names.carriers.get(&known.space)) {
            (DHCP6, _) => None,
            (_, Some(Carrier::Enterprise(number))) => Some(*number),
            _ => return Err(unknown.to_owned()),
        };
        let code = u16::try_from(known.code).map_err(|_| unknown)?;
        if let Some(advice) = protocol_advice(OptionCode(code)).filter(|_| enterprise.is_none()) {
            return Err(advice.to_owned());
        }
        let octets = self.option_value(&known, statement.tokens.get(2..).unwrap_or_default())?;
        match (enterprise, OptionCode(code), &octets[..]) {
            (None, OptionCode::PREFERENCE, [value]) => {
                client(scope, level, "preference", (*value).into())
            }
            _ => scope.ipv6.get_or_insert_default().options.set(
                enterprise,
                code,
                octets,
                Sending::Usual,
            ),
        }
    }

    /// Reads `fixed-address6`, `fixed-prefix6`, `host-identifier option NAME VALUE` or
    /// `host-identifier v6relopt NUMBER NAME VALUE`.
    pub(in crate::isc) fn host_part6(&mut self, part: &Statement<'_>, host: &mut Host) {
        let read = if part.word(0) == "host-identifier" {
            let at = if part.word(1) == "v6relopt" { 3 } else { 2 };
            let known = self.names.find(&part.word(at)).filter(|known| known.space == DHCP6);
            let key =
                known.and_then(|it| key_of_option(it.code.try_into().ok()?, &part.octets(at + 1)?));
            key.map(|key| _ = host.keys.insert(key))
        } else {
            let leases: Option<Vec<_>> = part.arguments().split(',').map(parse_prefix).collect();
            leases.map(|leases| host.ipv6.get_or_insert_default().leases.extend(leases))
        };
        if read.is_none() {
            let advice = "This identifier or address is not supported in a host reservation. \
                Enter a supported value for this host in hosts.jsonl.";
            self.report.missing(&part.place, &part.shown(), advice);
        }
    }
}

/// Reads `server-duid` of the configuration or of a lease file. `None` if dhcpd has generated a part
/// of it.
pub(super) fn server_duid(statement: &Statement<'_>) -> Option<Vec<u8>> {
    let number = |at| statement.word(at).parse().ok().map(u32::to_be_bytes);
    let (start, rest) = match (&statement.word(1)[..], &statement.word(2)[..]) {
        ("llt", "ethernet") => ([[0, 1, 0, 1], number(3)?].concat(), 4),
        ("en", _) => ([&[0, 2], &number(2)?[..]].concat(), 3),
        ("ll", "ethernet") => (vec![0, 3, 0, 1], 3),
        (kind, _) if statement.tokens.len() == 3 => {
            (kind.parse::<u16>().ok()?.to_be_bytes().into(), 2)
        }
        _ => (Vec::new(), 1),
    };
    Some([start, statement.octets(rest)?].concat())
}
