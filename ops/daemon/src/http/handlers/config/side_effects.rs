//! What a change of subnets does outside of them: to relay agents, members and hosts.

use crate::http::error::ApiError;
use crate::http::state::Api;
use crate::questions::ServerQuestion;
use crate::usage::SCAN_LEN;
use replication_ledger::{LedgerView, Prefix, Settings, VpnAddress, VpnNumber};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

/// The longest wait for the servers, if only a warning depends on their answers.
const WARNING_TIMEOUT: Duration = Duration::from_millis(300);

/// Asks for the check.
pub(crate) struct SideEffects {
    /// The label to which the caller is limited.
    pub(crate) label: Option<String>,
}

impl SideEffects {
    /// Returns warnings. A limited caller is refused what would reach the clients of others, unless
    /// it only checks the change.
    pub(super) async fn check(
        &self,
        api: &Api,
        new: &Settings,
        dry_run: bool,
    ) -> Result<Vec<String>, ApiError> {
        let mut warnings = Vec::from_iter(self.cut_off_relay(api, new).await);
        if let Some(label) = &self.label {
            warnings.extend(left_host(api, new));
            if let Some(reason) = warnings.first().filter(|_| !dry_run) {
                return Err(ApiError::OutsideLabel {
                    label: label.clone(),
                    reason: reason.clone(),
                });
            }
            warnings.iter_mut().for_each(|reason| reason.insert_str(0, "it would be refused: "));
        }
        warnings.extend(covered_members(api, new));
        Ok(warnings)
    }

    async fn cut_off_relay(&self, api: &Api, new: &Settings) -> Option<String> {
        let has_same_pools =
            api.backend.read(|view| view.globals().settings.pools().eq(new.pools()));
        if has_same_pools || !new.packet_rules.permitted_relays.is_empty() {
            return None;
        }
        let asked = api.backend.ask_all(&ServerQuestion::RelaySources);
        let answers = match self.label {
            Some(_) => asked.await,
            None => tokio::time::timeout(WARNING_TIMEOUT, asked).await.unwrap_or_default(),
        };
        let answers = answers.iter().filter_map(|(_, answer)| answer.as_ref().ok());
        let sources = answers.flat_map(|octets| octets.as_chunks().0).map(|it| Ipv4Addr::from(*it));
        let source = newly_in_pool(api, new, sources).into_iter().next()?;
        Some(format!(
            "a relay agent sends from {source}; in a pool, that address counts as a client's, and \
             the clients behind it get no answer; exclude it, or set clients.permitted_relays"
        ))
    }
}

/// Returns those addresses that only the new settings have in a pool.
fn newly_in_pool(
    api: &Api,
    new: &Settings,
    addresses: impl Iterator<Item = Ipv4Addr>,
) -> BTreeSet<Ipv4Addr> {
    let mut covered: BTreeSet<_> =
        addresses.filter(|address| new.in_pool(VpnAddress::global(*address))).collect();
    api.backend.read(|view| {
        covered.retain(|address| !view.globals().settings.in_pool(VpnAddress::global(*address)));
    });
    covered
}

fn covered_members(api: &Api, new: &Settings) -> Vec<String> {
    let addresses: Vec<Ipv4Addr> = api.backend.read(|view| {
        let members = view.globals().members.values().filter(|member| !member.removed);
        members.filter_map(|member| member.server_identifier).collect()
    });
    let warning = |address| {
        format!("a pool has {address}, the address of a member, which no client gets; exclude it")
    };
    newly_in_pool(api, new, addresses.into_iter()).into_iter().map(warning).collect()
}

/// Finds a host whose subnet is gone. It would count again for whoever gets that prefix next.
fn left_host(api: &Api, new: &Settings) -> Option<String> {
    let prefixes = |settings: &Settings| -> BTreeSet<(VpnNumber, Prefix)> {
        settings.subnets.iter().map(|subnet| (subnet.vpn.number(), subnet.prefix)).collect()
    };
    let gone = &api.backend.read(|view| prefixes(&view.globals().settings)) - &prefixes(new);
    let mut after = None::<Box<str>>;
    while !gone.is_empty() {
        let portion: Vec<_> = api
            .backend
            .read(|view| view.hosts().after(after.as_deref()).take(SCAN_LEN).cloned().collect());
        after = Some(portion.last()?.name.clone());
        for host in portion {
            if let Some(prefix) = host.subnet.filter(|it| gone.contains(&(host.vpn, *it))) {
                return Some(format!(
                    "hosts of {prefix} would count in the next subnet with that prefix; remove them \
                     first, such as {}",
                    host.name
                ));
            }
        }
    }
    None
}
