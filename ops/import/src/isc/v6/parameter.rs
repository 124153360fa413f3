//! Statements with settings, as `dhcpd -6` understands them.

use crate::isc::lexer::Token;
use crate::isc::options::{Carrier, DHCP6};
use crate::isc::parameter::{client, client_rules, seconds};
use crate::isc::scope::{Level, Values};
use crate::isc::statement::Statement;
use crate::isc::{Importer, advice};
use crate::options::Sending;
use crate::report::Weight::{Changed, Unneeded};
use crate::v6::options::protocol_advice;
use server_wire::v6::OptionCode;

/// Statements that have a key for IPv4 only.
const IPV4_ONLY: [&str; 15] = [
    "always-broadcast",
    "authoritative",
    "filename",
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
    "use-host-decl-names",
    "vendor-option-space",
];
pub(super) const NO_EFFECT: &str = "This setting has no effect on DHCPv6 clients.";
const ONLY_IN_POOLS: &str = "This statement had no effect, because `dhcpd -6` can deny clients \
    only inside a `pool6` block. To deny unknown clients in Leasehold, set `known_only`. To deny \
    a specific client, mark its reservation as `blocked`.";
const TIMERS_PER_SUBNET: &str = "T1 and T2 cannot be applied to an individual pool, class, host \
    or conditional block. Set `renew` and `rebind` in the subnet's `lease` section. If you write \
    them as fractions, they follow each client's preferred lifetime.";
const RAPID_COMMIT_IS_GLOBAL: &str = "This statement had no effect, because dhcpd enables Rapid \
    Commit only in the global scope. To enable it, set `rapid_commit = true` in the subnet's \
    `clients` section.";

impl Importer<'_> {
    /// Imports a statement. Those that both families share go to [`Importer::set`].
    pub(in crate::isc) fn set6(
        &mut self,
        statement: &Statement<'_>,
        scope: &mut Values,
        level: Level,
    ) -> Result<(), String> {
        let (weight, advice) = match [0, 1, 2]
            .map(|at| statement.word(at))
            .each_ref()
            .map(|it| &it[..])
        {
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
            [word, value, _] if advice::is_harmless(word, value) => (Unneeded, advice::AS_USUAL),
            ["option", "space", _] => return self.set(statement, scope, level),
            // These are the DUID of a host, and its name in DNS.
            ["option", "dhcp-client-identifier" | "host-name", _]
                if level == Level::Host && !statement.tokens.contains(&Token::Sign('(')) =>
            {
                return self.set(statement, scope, level);
            }
            ["option", "dhcp-renewal-time" | "dhcp-rebinding-time", _] => {
                client_rules(scope, level).map_err(|_| TIMERS_PER_SUBNET)?;
                return self.set(statement, scope, level);
            }
            ["option", "dhcp6.rapid-commit", _]
                if matches!(level, Level::Global | Level::Branch) =>
            {
                return client(scope, level, "rapid_commit", true.into());
            }
            ["option", "dhcp6.rapid-commit", _] => (Unneeded, RAPID_COMMIT_IS_GLOBAL),
            ["option", name, _] if name.contains('.') => {
                return self.option6(statement, scope, level);
            }
            ["option", "domain-name", _] => {
                self.name_findings.domains6.push(statement.place.clone());
                (Unneeded, "DHCPv6 clients do not receive this option.")
            }
            ["option", ..] | [_, "bootp", _] => (Unneeded, NO_EFFECT),
            [word, ..] if IPV4_ONLY.contains(&word) => (Unneeded, NO_EFFECT),
            ["allow" | "deny" | "ignore", "booting" | "unknown-clients" | "unknown", _]
            | ["boot-unknown-clients", ..] => (Unneeded, ONLY_IN_POOLS),
            ["dhcpv6-set-tee-times", ..] => {
                (Unneeded, "Leasehold includes T1 and T2 in every reply.")
            }
            ["dhcpv6-lease-file-name" | "dhcpv6-pid-file-name", ..] => (Unneeded, advice::FILES),
            ["local-address6" | "bind-local-address6", ..] => (Changed, advice::MEMBER),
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
        let value = self.option_value(&known, statement.tokens.get(2..).unwrap_or_default())?;
        if enterprise.is_none() {
            self.check_option(statement, &known, &value)?;
        }
        if enterprise.is_some() {
            self.report_widths(&known.space, &statement.place, &statement.shown());
        }
        match (enterprise, OptionCode(code), value.constant()) {
            (None, OptionCode::PREFERENCE, Some([value])) => {
                client(scope, level, "preference", (*value).into())
            }
            _ => scope.ipv6.get_or_insert_default().options.set(
                enterprise,
                code,
                value,
                Sending::Usual,
            ),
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
