//! Names the waits that follow from the ledger: times in which the rules keep addresses back.
//!
//! Nothing here decides anything. The waits for a member's own phase are in `replication/member`.

use crate::cluster::partner_down::{promised_in_this_epoch, renews_only_its_own};
use crate::leases::reuse::{authority_end, unsettled_servers};
use crate::{
    BindingState, Globals, LedgerView, MemberId, Ownership, Timestamp, VpnAddress, waits_for_unseen,
};

/// A time in which no new client gets some addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    /// Its cause.
    pub kind: WaitKind,
    /// Its end, by the log's time.
    pub until: Timestamp,
}

/// The cause of a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitKind {
    /// The lease was ended early, and its client may use the address until the end that it was told.
    EndedLease,
    /// A client or a probe has found a host at the address.
    Quarantine,
    /// This server is lost or removed, and may have promised addresses.
    LostServer(MemberId),
    /// The ledger may lack promises since a restore or a lossy partner-down.
    UnseenLeases,
}

/// The waits that concern all pools.
pub fn cluster_waits(globals: &Globals) -> impl Iterator<Item = Wait> + '_ {
    unseen(globals).into_iter().chain(lost_servers(globals, u64::MAX))
}

/// The wait that keeps this address from new clients, or even from its own.
pub fn wait_of(view: &impl LedgerView, address: VpnAddress) -> Option<Wait> {
    let globals = view.globals();
    let for_all = |index| unseen(globals).or_else(|| lost_servers(globals, index).next());
    let for_owner = |owner, index| {
        lost_servers(globals, index).find(|wait| wait.kind == WaitKind::LostServer(owner))
    };
    let binding = view.binding(address).filter(|binding| binding.state != BindingState::Free);
    if let Some(binding) = binding {
        let (until, runs) = (binding.until, binding.until > globals.log_time.at);
        return match binding.state {
            BindingState::Active if promised_in_this_epoch(globals, binding) => None,
            BindingState::Active => unseen(globals).filter(|_| renews_only_its_own(globals)),
            BindingState::Declined if runs => Some(Wait { kind: WaitKind::Quarantine, until }),
            _ if runs => Some(Wait { kind: WaitKind::EndedLease, until }),
            _ => for_all(binding.end_index),
        };
    }
    match globals.ownership.of(address)? {
        Ownership::Owned(owner) if globals.members.get(&owner)?.serves() => None,
        Ownership::Owned(owner) => unseen(globals).or_else(|| for_owner(owner, u64::MAX)),
        Ownership::Disowned { last: Some(owner), index } => {
            unseen(globals).or_else(|| for_owner(owner, index))
        }
        Ownership::Disowned { last: None, index } => for_all(index),
        Ownership::Reserved => None,
    }
}

fn unseen(globals: &Globals) -> Option<Wait> {
    let assertion = globals.assertion.filter(|_| waits_for_unseen(globals))?;
    Some(Wait { kind: WaitKind::UnseenLeases, until: assertion.wait_until })
}

/// The waits for lost servers that have not settled this log index.
fn lost_servers(globals: &Globals, index: u64) -> impl Iterator<Item = Wait> + '_ {
    unsettled_servers(globals, index).filter_map(|(id, server)| {
        Some(Wait { kind: WaitKind::LostServer(id), until: authority_end(globals, server)? })
    })
}
