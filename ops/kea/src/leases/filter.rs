//! The conditions of a lease query.

use super::record;
use crate::subnets::SubnetFinder;
use crate::{Result, arguments};
use ops_config::edit::Family;
use replication_ledger::{Binding, BindingState, ClientKey, HardwareAddress, LedgerView, Octets};
use std::collections::BTreeSet;

/// A lease must meet all conditions that are set.
#[derive(Default)]
pub(super) struct Filter {
    pub(super) subnets: Option<BTreeSet<u32>>,
    pub(super) state: Option<u8>,
    pub(super) hostname: Option<String>,
    pub(super) client: Option<Client>,
}

impl Filter {
    pub(super) fn admits(
        &self,
        binding: &Binding,
        view: &impl LedgerView,
        finder: &SubnetFinder,
    ) -> bool {
        let subnet = || record::subnet_id(binding, view.globals(), finder);
        let has_name = |name: &String| {
            let own = record::hostname(binding, view);
            own.trim_end_matches('.').eq_ignore_ascii_case(name.trim_end_matches('.'))
        };
        let is_search = self.client.is_some() || self.hostname.is_some();
        let state = record::state(binding, view.globals());
        state.is_some_and(|state| self.state.is_none_or(|wanted| wanted == state))
            && (binding.state != BindingState::Reset || is_search && is_current(binding, view))
            && self.subnets.as_ref().is_none_or(|ids| ids.contains(&subnet()))
            && self.hostname.as_ref().is_none_or(has_name)
            && self.client.as_ref().is_none_or(|client| client.holds(binding))
    }
}

/// True for an active lease, and for a revoked one unless its client has moved to another address.
/// Only searches for a client show revoked leases; lists have what the statistics count.
fn is_current(binding: &Binding, view: &impl LedgerView) -> bool {
    let is_active = |lease: &Binding| lease.state == BindingState::Active;
    is_active(binding)
        || record::is_revoked(binding, view.globals())
            && !view
                .bindings_of_client(&binding.client)
                .any(|other| is_active(other) && other.vpn() == binding.vpn())
}

/// An identifier for which the ledger has an index.
pub(super) enum Client {
    Hardware(Family, HardwareAddress),
    Identifier(ClientKey),
    Duid(Octets),
}

impl Client {
    pub(super) fn parse(family: Family, kind: &str, text: &str) -> Result<Client> {
        let octets = || arguments::octets(kind, text);
        match (family, kind) {
            (_, "hw-address") => Ok(Client::Hardware(family, HardwareAddress::new(1, &octets()?))),
            (Family::Ipv4, "client-id") => match &octets()?[..] {
                [_] => Err("'client-id' must have at least 2 bytes".to_owned()),
                octets => Ok(Client::Identifier(ClientKey::from_identifier(octets))),
            },
            (Family::Ipv6, "duid") => Ok(Client::Duid(octets()?)),
            _ => Err(format!(
                "'identifier-type' must be {}, not '{kind}'",
                family.pick("hw-address or client-id", "duid")
            )),
        }
    }

    fn holds(&self, binding: &Binding) -> bool {
        binding.state != BindingState::Declined
            && match self {
                Client::Hardware(family, hardware) => {
                    binding.is_ipv4() == (*family == Family::Ipv4) && binding.hardware == *hardware
                }
                Client::Identifier(key) => binding.client == *key,
                Client::Duid(duid) => binding.ipv6().is_some_and(|it| *it.duid() == **duid),
            }
    }

    /// Returns its current leases.
    pub(super) fn leases<'a>(
        &'a self,
        view: &'a impl LedgerView,
    ) -> impl Iterator<Item = &'a Binding> {
        let all: Box<dyn Iterator<Item = &Binding>> = match self {
            Client::Hardware(_, hardware) => Box::new(view.bindings_of_hardware(hardware)),
            Client::Identifier(key) => Box::new(view.bindings_of_client(key)),
            Client::Duid(duid) => Box::new(view.bindings_of_duid(duid)),
        };
        all.filter(|binding| self.holds(binding) && is_current(binding, view))
    }
}
