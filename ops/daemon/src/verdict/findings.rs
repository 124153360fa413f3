//! What only one server knows: its sockets, and the clients that it has left without an address.

use crate::running_member::RunningMember;
use replication_ledger::{Binding, BindingState, LedgerView, Timestamp, VpnAddress};
use serde::{Deserialize, Serialize};
use server_net::{RecentClientTable, SocketHealth};
use server_rules::{ClientFacts, ClientSearch, RecentClient};
use std::io::ErrorKind;
use std::net::{Ipv4Addr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

/// A client counts for this long after its last message. It repeats that within 64 s (RFC 2131
/// section 4.1).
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
    "no_address",
    "no_path",
    "no_permanent_promise",
    "no_subnet",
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
    /// Interfaces whose clients are not served, each with the reason.
    pub(super) links: Vec<(String, String)>,
    /// Addresses of `dhcp.listen` that the machine does not have.
    pub(super) absent: Vec<Ipv4Addr>,
    /// The kernel has dropped messages lately.
    pub(super) has_overflowed: bool,
    /// That socket has a smaller buffer than the server has requested.
    pub(super) is_buffer_small: bool,
    /// The destination of a reply that the system has refused lately, and the reason.
    pub(super) refused_reply: Option<(Ipv4Addr, String)>,
    /// The sign because of which it does not go on alone.
    pub(super) sign: Option<String>,
}

/// A client whose newest message got no reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct UnservedClient {
    pub(super) mac: String,
    pub(super) reason: String,
    /// Its subnet, or else its relay agent.
    pub(super) place: String,
}

/// The parts of the packet path from which the findings come.
pub(crate) struct PacketPath {
    pub(crate) recent: Arc<RecentClientTable>,
    pub(crate) health: Arc<SocketHealth>,
    /// The addresses of `dhcp.listen`; none if they are in a VRF, where they cannot be checked.
    pub(crate) listen: Vec<Ipv4Addr>,
}

impl PacketPath {
    /// Answers the question of a member, as JSON.
    pub(crate) fn answer(&self, running: &RunningMember) -> Vec<u8> {
        let links = self.health.unserved_links().into_iter();
        let overflow = self.health.overflow().filter(|it| it.at.elapsed() < LATELY);
        let refused = self.health.refused_reply().filter(|it| it.at.elapsed() < LATELY);
        let findings = Findings {
            unserved: self.unserved(running),
            links: links.map(|(name, reason)| (name, reason.to_owned())).collect(),
            absent: self.listen.iter().copied().filter(|ip| is_absent(*ip)).collect(),
            has_overflowed: overflow.is_some(),
            is_buffer_small: overflow.is_some_and(|it| it.is_buffer_small),
            refused_reply: refused.map(|it| (it.to, it.error.to_string())),
            sign: running.member.sign().map(|sign| sign.as_str().to_owned()),
        };
        // These values always have a JSON form.
        serde_json::to_vec(&findings).unwrap_or_default()
    }

    fn unserved(&self, running: &RunningMember) -> Vec<UnservedClient> {
        let (now, mut unserved) = (running.lease_time(), Vec::new());
        for (reasons, count_min) in [(LASTING, 1), (PASSING, REPEATS_MIN)] {
            let found = self.recent.search(&ClientSearch::Reasons(reasons), CLIENTS_MAX);
            let of = |RecentClient { facts, exchanges, .. }: &RecentClient| {
                let newest = exchanges.first().filter(|it| it.count >= count_min)?;
                let ago = Duration::from_millis(found.now_millis.saturating_sub(newest.at_millis));
                // `LATELY` has few milliseconds.
                let at = (ago < LATELY).then(|| now.plus_millis(-(ago.as_millis() as i64)))?;
                let is_excused = running.read(|view| {
                    was_served(facts, at, view) || is_configured(newest.reason, facts, view)
                });
                let place = match facts.subnet() {
                    Some((_, prefix)) => format!("in {prefix}"),
                    None if newest.relay.is_unspecified() => "on a link of the server".to_owned(),
                    None => format!("behind the relay agent {}", newest.relay),
                };
                let (mac, reason) = (facts.hardware.to_string(), newest.reason.to_owned());
                (!is_excused).then_some(UnservedClient { mac, reason, place })
            };
            unserved.extend(found.clients.iter().filter_map(of));
        }
        unserved.truncate(CLIENTS_MAX);
        unserved
    }
}

/// True if some server has given the client a lease since this moment.
fn was_served(facts: &ClientFacts, at: Timestamp, view: &impl LedgerView) -> bool {
    let client_id = facts.identifier(server_rules::IdentifierKind::ClientId);
    let is_new = |binding: &Binding| {
        binding.state == BindingState::Active
            && binding.cltt.plus_millis(ANSWER_MILLIS) >= at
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

fn is_absent(address: Ipv4Addr) -> bool {
    UdpSocket::bind((address, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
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
