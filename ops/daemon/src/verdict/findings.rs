//! What only one server knows: its sockets, and the clients that it has left without an address.

use crate::redundancy::report::{Abilities, OwnPaths};
use crate::running_member::RunningMember;
use replication_ledger::{
    Binding, BindingState, LedgerView, Octets, Subnet6, Timestamp, VpnAddress,
};
use serde::{Deserialize, Serialize};
use server_net::{RecentClientTable, SocketHealth};
use server_rules::{ClientFacts, ClientSearch, Family, IdentifierKind, RecentClient, V4, V6};
use std::fmt::Display;
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

/// A lost message or reply counts for this long.
const LATELY: Duration = Duration::from_secs(70);
/// The most clients that one server names.
pub(super) const CLIENTS_MAX: usize = 200;
/// A reason of [`PASSING`] counts once the client has met it so often.
const REPEATS_MIN: u32 = 3;
/// Another server may have answered the same message this much earlier.
const ANSWER_MILLIS: i64 = 1_000;

/// The reasons that leave a client without an address, although the operator may not want that.
const LASTING: &[&str] = &[
    "addresses_in_use",
    "addresses_wait",
    "circuit_id_limit",
    "hardware_limit",
    "line_limit",
    "no_address",
    "no_path",
    "no_permanent_promise",
    "no_prefix",
    "no_subnet",
    "prefixes_overlap",
    "relay6_not_permitted",
    "relay_data_too_long",
    "relay_not_permitted",
    "unseen_promises",
];
/// Reasons of the same kind that usually end before the client's next attempt.
const PASSING: &[&str] = &[
    "addresses_elsewhere",
    "backlog",
    "draining",
    "no_authority",
    "not_proposed",
    "not_while_isolated",
    "overloaded",
    "too_old",
];

/// The answer of one server.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Findings {
    pub(super) unserved: Vec<UnservedClient>,
    /// The same for DHCPv6.
    pub(super) unserved6: Vec<UnservedClient>,
    /// Sections that the subnets of the configuration need, and its member.toml lacks.
    pub(super) missing_sections: Vec<String>,
    /// Interfaces whose clients are not served, each with the reason.
    pub(super) links: Vec<(String, String)>,
    /// The same for DHCPv6.
    pub(super) links6: Vec<(String, String)>,
    /// Addresses of `listen` that the machine does not have.
    pub(super) absent: Vec<IpAddr>,
    /// Messages were recently dropped unread.
    pub(super) has_overflowed: bool,
    /// That socket has a smaller buffer than the server has requested.
    pub(super) is_buffer_small: bool,
    /// The destination of a reply that the system has refused lately, and the reason.
    pub(super) refused_reply: Option<(IpAddr, String)>,
    /// The sign because of which it does not go on alone.
    pub(super) sign: Option<String>,
    /// A member that keeps running in another lineage.
    pub(super) second_cluster: Option<u64>,
    /// Why it cannot load the Kerberos library, if the configuration needs that.
    pub(super) kerberos_library_error: Option<String>,
}

impl Findings {
    /// Returns the abilities of a server of an earlier release. Release 0.1.0 has no findings, and
    /// serves only IPv4.
    pub(crate) fn abilities(answer: &[u8]) -> Abilities {
        let findings: Option<Findings> = serde_json::from_slice(answer).ok();
        let has = |section: &str| {
            findings.as_ref().map(|it| it.missing_sections.iter().all(|missing| missing != section))
        };
        let (has_ipv4, has_ipv6) = (has("dhcp").unwrap_or(true), has("dhcp6").unwrap_or(false));
        Abilities { has_ipv4, has_ipv6, ..Abilities::default() }
    }
}

/// A client whose newest message got no reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct UnservedClient {
    /// Its hardware address, or the DUID of a DHCPv6 client.
    #[serde(rename = "mac")]
    pub(super) name: String,
    pub(super) reason: String,
    /// Its subnet, or else its relay agent.
    pub(super) place: String,
}

/// The parts of the packet path from which the findings come.
pub(crate) struct PacketPath {
    pub(crate) recent: Arc<RecentClientTable>,
    /// `None` without `[dhcp6]`.
    pub(crate) recent6: Option<Arc<RecentClientTable<V6>>>,
    pub(crate) has_ipv4: bool,
    pub(crate) health: Arc<SocketHealth>,
    /// The addresses of `listen`; none if they are in a VRF, where they cannot be checked.
    pub(crate) listen: Vec<SocketAddr>,
    pub(crate) paths: OwnPaths,
}

impl PacketPath {
    /// Answers the question of a member, as JSON.
    pub(crate) fn answer(&self, running: &RunningMember) -> Vec<u8> {
        let owned = |(name, reason): (String, &str)| (name, reason.to_owned());
        let overflow = self.health.overflow().filter(|it| it.at.elapsed() < LATELY);
        let refused = self.health.refused_reply().filter(|it| it.at.elapsed() < LATELY);
        let findings = Findings {
            unserved: unserved(&self.recent, running),
            unserved6: self.recent6.iter().flat_map(|recent| unserved(recent, running)).collect(),
            missing_sections: running.read(|view| self.missing_sections(view)),
            links: self.health.unserved_links().into_iter().map(owned).collect(),
            links6: self.health.unserved_links6().into_iter().map(owned).collect(),
            absent: self.listen.iter().filter(|it| is_absent(**it)).map(SocketAddr::ip).collect(),
            has_overflowed: overflow.is_some(),
            is_buffer_small: overflow.is_some_and(|it| it.is_buffer_small),
            refused_reply: refused.map(|it| (it.to.ip(), it.error.to_string())),
            sign: running.member.sign().map(|sign| sign.as_str().to_owned()),
            second_cluster: running.member.second_cluster().map(|member| member.0),
            kerberos_library_error: kerberos_library_error(running),
        };
        // These values always have a JSON form.
        serde_json::to_vec(&findings).unwrap_or_default()
    }

    fn missing_sections(&self, view: &impl LedgerView) -> Vec<String> {
        let settings = &view.globals().settings;
        let ipv4 = (!self.has_ipv4 && !settings.subnets.is_empty()).then_some("dhcp");
        let ipv6 = (self.recent6.is_none() && settings.ipv6.serves_clients()).then_some("dhcp6");
        ipv4.into_iter().chain(ipv6).map(str::to_owned).collect()
    }
}

/// The rules by which a client of one family counts as unserved.
trait Judged: Family<Address: Display, Subnet: Display> {
    /// It counts for this long after its last message.
    const COUNTS_FOR: Duration;

    fn name(facts: &ClientFacts<Self>) -> Option<String>;

    /// True if some server has served it since `at`, or the operator wants it to be refused.
    fn is_excused(
        facts: &ClientFacts<Self>,
        reason: &str,
        at: Timestamp,
        view: &impl LedgerView,
    ) -> bool;
}

impl Judged for V4 {
    /// A client repeats its message within 64 s (RFC 2131 section 4.1).
    const COUNTS_FOR: Duration = LATELY;

    fn name(facts: &ClientFacts) -> Option<String> {
        Some(facts.hardware.to_string())
    }

    fn is_excused(
        facts: &ClientFacts,
        reason: &str,
        at: Timestamp,
        view: &impl LedgerView,
    ) -> bool {
        was_served(facts, at, view) || is_configured(reason, facts, view)
    }
}

impl Judged for V6 {
    /// Clients of RFC 3315 repeat a Solicit within 132 s. Newer ones wait up to an hour, but a
    /// problem that was fixed must not be shown for so long.
    const COUNTS_FOR: Duration = Duration::from_secs(300);

    fn name(facts: &ClientFacts<V6>) -> Option<String> {
        let duid = facts.identifier(IdentifierKind::ClientId)?;
        Some(Octets::from(duid.octets).to_string() + if duid.is_whole { "" } else { "…" })
    }

    fn is_excused(
        facts: &ClientFacts<V6>,
        reason: &str,
        at: Timestamp,
        view: &impl LedgerView,
    ) -> bool {
        let Some(duid) = facts.identifier(IdentifierKind::ClientId) else { return true };
        let settings = &view.globals().settings.ipv6;
        let subnet = facts.subnet().and_then(|(vpn, it)| settings.subnet_of(vpn, it.address));
        let bindings = view.bindings_of_duid(duid.octets).take(CLIENTS_MAX);
        let mut given = bindings.filter(|it| is_given_since(it, at)).filter_map(Binding::ipv6);
        match reason {
            "line_limit" => subnet.is_some_and(|Subnet6 { clients, .. }| {
                clients.addresses_per_line_max.or(clients.prefixes_per_line_max).is_some()
            }),
            "hardware_limit" => subnet.is_some_and(|Subnet6 { clients, .. }| {
                clients.addresses_per_mac_max.or(clients.prefixes_per_mac_max).is_some()
            }),
            // A lease for one IA is no help to the other.
            "no_address" => given.any(|lease| lease.prefix.is_address()),
            "no_prefix" | "prefixes_overlap" => given.any(|lease| !lease.prefix.is_address()),
            _ => given.next().is_some(),
        }
    }
}

fn unserved<F: Judged>(
    recent: &RecentClientTable<F>,
    running: &RunningMember,
) -> Vec<UnservedClient> {
    let (now, mut unserved) = (running.lease_time(), Vec::new());
    for (reasons, count_min) in [(LASTING, 1), (PASSING, REPEATS_MIN)] {
        let found = recent.search(&ClientSearch::Reasons(reasons), CLIENTS_MAX);
        let of = |RecentClient { facts, exchanges, .. }: &RecentClient<F>| {
            let newest = exchanges.first().filter(|it| it.count >= count_min)?;
            let ago = Duration::from_millis(found.now_millis.saturating_sub(newest.at_millis));
            // `COUNTS_FOR` has few milliseconds.
            let at = (ago < F::COUNTS_FOR).then(|| now.plus_millis(-(ago.as_millis() as i64)))?;
            let is_excused = running.read(|view| F::is_excused(facts, newest.reason, at, view));
            let place = match facts.subnet() {
                Some((_, prefix)) => format!("in {prefix}"),
                None if newest.relay == F::NO_ADDRESS => "on a directly attached link".to_owned(),
                None => format!("behind the relay agent {}", newest.relay),
            };
            let (name, reason) = (F::name(facts)?, newest.reason.to_owned());
            (!is_excused).then_some(UnservedClient { name, reason, place })
        };
        unserved.extend(found.clients.iter().filter_map(of));
    }
    unserved.truncate(CLIENTS_MAX);
    unserved
}

fn is_given_since(binding: &Binding, at: Timestamp) -> bool {
    binding.state == BindingState::Active
        && binding.cltt.log_time().plus_millis(ANSWER_MILLIS) >= at
}

/// True if some server has given the client a lease since this moment.
fn was_served(facts: &ClientFacts, at: Timestamp, view: &impl LedgerView) -> bool {
    let client_id = facts.identifier(IdentifierKind::ClientId);
    let is_new = |binding: &Binding| {
        binding.is_ipv4()
            && is_given_since(binding, at)
            && client_id.as_ref().is_none_or(|id| binding.client.octets().starts_with(id.octets))
    };
    view.bindings_of_hardware(&facts.hardware).take(CLIENTS_MAX).any(is_new)
}

/// True if the operator has set the limit that refused the client.
fn is_configured(reason: &str, facts: &ClientFacts, view: &impl LedgerView) -> bool {
    let settings = &view.globals().settings;
    let place = facts.subnet().map(|(vpn, prefix)| VpnAddress { vpn, ip: prefix.address });
    let Some(subnet) = place.and_then(|place| settings.subnet_of(place)) else { return false };
    match reason {
        "hardware_limit" => !subnet.clients.has_default_mac_limit,
        "circuit_id_limit" => {
            let mut classes = facts.classes(settings).into_iter().flatten();
            subnet.clients.addresses_per_circuit_id_max.is_some()
                || classes.any(|class| class.addresses_per_circuit_id_max.is_some())
        }
        _ => false,
    }
}

/// Every server checks this, because otherwise only a failover would reveal it.
fn kerberos_library_error(running: &RunningMember) -> Option<String> {
    let is_needed = running.read(|view| view.globals().settings.kerberos_keys().next().is_some());
    is_needed.then(server_dns::load_kerberos)?.err().map(|error| error.message)
}

fn is_absent(mut address: SocketAddr) -> bool {
    address.set_port(0);
    UdpSocket::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reason_has_advice() {
        for reason in LASTING.iter().chain(PASSING) {
            assert_ne!(server_rules::advice(reason), "", "{reason}");
        }
    }
}
