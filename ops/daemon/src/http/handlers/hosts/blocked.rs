//! Ends the leases of blocked hosts, so that access concentrators cut them off.
//!
//! A lease ends as by `lease release`: no other client gets the address while this one may use it.

use crate::http::error::ApiError;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use replication_ledger::{
    Binding, BindingState, ClientKey, Command, Host, HostKey, HostTable, LedgerView, VpnAddress,
};
use replication_raft::limits::ENTRY_COMMANDS_MAX;
use server_rules::{NetworkIndex, host_of_lease};
use std::collections::BTreeSet;

/// The bindings that are read under one lock of the ledger.
const PAGE_LEN: usize = 1024;

/// Ends the leases of these hosts, which the ledger has as blocked.
///
/// # Errors
/// Not all ends were committed. Repeating the change of the hosts ends the others.
pub(super) async fn end_leases(api: &Api, hosts: Vec<Host>) -> Result<(), ApiError> {
    if hosts.is_empty() {
        return Ok(());
    }
    let backend = api.backend.clone();
    let found = tokio::task::spawn_blocking(move || leases_of(&backend, hosts.iter(), None)).await;
    let addresses = found.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
    for part in Vec::from_iter(addresses).chunks(ENTRY_COMMANDS_MAX) {
        let ends = part.iter().map(|address| Command::Reset { address: *address });
        // The ledger refuses the end of a lease that has ended meanwhile. That does no harm.
        let outcomes = api.backend.propose(ends.collect()).await;
        outcomes.map_err(|error| ApiError::not_proposed(error, &api.backend.status()))?;
    }
    Ok(())
}

/// Returns the leases of blocked hosts. `planned` has them if the ledger does not yet.
pub(super) fn leases_of<'a>(
    backend: &RunningMember,
    blocked: impl Iterator<Item = &'a Host>,
    planned: Option<&HostTable>,
) -> BTreeSet<VpnAddress> {
    let settings = backend.read(|view| view.globals().settings.clone());
    let index = NetworkIndex::new(&settings);
    let mut addresses = BTreeSet::new();
    let mut check = |binding: &Binding, hosts: &HostTable| {
        let hosts = planned.unwrap_or(hosts);
        // Another host may name the same client by a more important key.
        if binding.state == BindingState::Active
            && host_of_lease(binding, hosts, &settings, &index).is_some_and(|host| host.is_blocked)
        {
            addresses.insert(binding.address);
        }
    };
    // The ledger has no index for the other keys, so all bindings are read for them.
    let mut unread = None;
    for key in blocked.flat_map(|host| &host.keys).filter_map(HostKey::of) {
        backend.read(|view| {
            let check = |binding: &Binding| check(binding, view.hosts());
            match key {
                HostKey::ClientIdentifier(octets) => {
                    view.bindings_of_client(&ClientKey::from_identifier(octets)).for_each(check);
                }
                HostKey::Hardware(hardware) => view.bindings_of_hardware(hardware).for_each(check),
                HostKey::RemoteId(octets) => view.bindings_of_remote_id(octets).for_each(check),
                HostKey::Named(key) if key.is_switch_port() => {
                    view.bindings_of_remote_id(key.scope()).for_each(check);
                }
                HostKey::Duid(duid) => view.bindings_of_duid(duid).for_each(check),
                _ => unread = Some(VpnAddress::FIRST),
            }
        });
    }
    while let Some(first) = unread {
        unread = backend.read(|view| {
            let mut bindings = view.bindings_from(first);
            bindings.by_ref().take(PAGE_LEN).for_each(|binding| check(binding, view.hosts()));
            bindings.next().map(|binding| binding.address)
        });
    }
    addresses
}
