//! Decides which bindings a query matches.

use super::client::{Lease, is_same_link};
use super::request::{Refusal, Request};
use crate::leasequery::scope::Scope;
use crate::limits::LEASES_PER_ANSWER_MAX;
use crate::records::recent;
use replication_ledger::{Binding, LedgerView, Prefix6, Settings6, Subnet6, VpnNumber};
use replication_member::Gaps;
use server_wire::v6::OptionCode;
use server_wire::v6::leasequery::QueryKey;
use std::net::Ipv6Addr;

/// A query with the subnets of its link.
#[derive(Debug)]
pub(crate) struct Selection {
    pub(crate) request: Request,
    /// Empty if the query names no link.
    subnets: Vec<(VpnNumber, Prefix6)>,
}

impl Selection {
    /// Looks up the link of a query.
    ///
    /// # Errors
    /// The link, or the address of a query by address, is not served here [Y-02] [Y-17].
    pub(crate) fn new(
        request: Request,
        view: &impl LedgerView,
        gaps: Gaps,
    ) -> Result<Selection, Refusal> {
        let settings = &view.globals().settings.ipv6;
        let mut subnets = Vec::new();
        let is_configured = match (&request.key, request.scope) {
            // [Y-04]
            _ if !request.link.is_unspecified() => {
                subnets = subnets_of_link(settings, request.scope, request.link);
                !subnets.is_empty()
            }
            // A reserved prefix may lie outside all pools, and a lease may outlive its pool.
            // [AV-I6] So NotConfigured would deny a lease that this member may lack.
            (&QueryKey::Address(address), Scope::Vpn(vpn)) => {
                gaps.may_lack_leases()
                    || settings.subnet_of(vpn, address).is_some()
                    || settings.prefix_pool_around(vpn, address).is_some()
                    || view.bindings_around(vpn, address).next().is_some()
            }
            _ => true,
        };
        is_configured.then_some(Selection { request, subnets }).ok_or(Refusal::NOT_CONFIGURED)
    }

    /// True if a member with these gaps may answer that no lease matches.
    // [AV-I6]
    pub(super) fn may_deny(&self, view: &impl LedgerView, gaps: Gaps) -> bool {
        if !gaps.may_lack_leases() {
            return true;
        }
        let newest = |binding: &&Binding| binding.cltt;
        let matches = |binding: &&Binding| self.matching(binding).is_some();
        gaps.may_deny(match (&self.request.key, self.request.scope) {
            (QueryKey::Address(address), Scope::Vpn(vpn)) => {
                view.bindings_around(vpn, *address).filter(matches).max_by_key(newest)
            }
            (QueryKey::Duid(duid), _) => {
                let records = recent(view.bindings_of_duid(duid)).take(LEASES_PER_ANSWER_MAX);
                records.filter(matches).max_by_key(newest)
            }
            _ => None,
        })
    }

    /// Returns the lease of a binding that has the VPN, link and key of the query, in any state.
    pub(super) fn matching<'v>(&self, binding: &'v Binding) -> Option<Lease<'v>> {
        let lease = Lease::of(binding)?;
        let details = lease.details;
        let is_on = |(vpn, subnet): &(VpnNumber, Prefix6)| {
            *vpn == details.vpn() && lease.link().is_some_and(|link| subnet.contains(link))
        };
        let matches = self.request.scope.holds(details.vpn())
            && (self.subnets.is_empty() || self.subnets.iter().any(is_on))
            && match &self.request.key {
                // [Y-03]
                QueryKey::Address(address) => details.prefix.contains(*address),
                QueryKey::Duid(duid) => details.duid()[..] == duid[..],
                QueryKey::RelayId(id) => lease.relay_option(OptionCode::RELAY_ID) == Some(id),
                // IANA has reserved the enterprise number 0. Here it stands for any.
                QueryKey::RemoteId { enterprise, id } => lease
                    .relay_option(OptionCode::REMOTE_ID)
                    .and_then(<[u8]>::split_first_chunk)
                    .is_some_and(|(number, found)| {
                        found == id && [0, u32::from_be_bytes(*number)].contains(enterprise)
                    }),
                QueryKey::Link => true,
            };
        matches.then_some(lease)
    }
}

/// Returns the subnets that a Relay-forward with this link-address is served from.
fn subnets_of_link(
    settings: &Settings6,
    scope: Scope,
    link: Ipv6Addr,
) -> Vec<(VpnNumber, Prefix6)> {
    let is_named = |subnet: &&Subnet6| {
        (subnet.prefix.contains(link) || subnet.relays.contains(&link))
            && scope.holds(subnet.vpn.number())
    };
    let named: Vec<_> = settings.subnets.iter().filter(is_named).collect();
    let shared = settings
        .subnets
        .iter()
        .filter(|subnet| named.iter().any(|named| is_same_link(named, subnet)));
    shared.map(|subnet| (subnet.vpn.number(), subnet.prefix)).collect()
}
