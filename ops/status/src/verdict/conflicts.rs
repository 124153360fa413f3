//! The problems of addresses that two clients may be using.

use super::problem;
use crate::evidence::Evidence;
use ops_api::conflicts::ConflictCause;
use ops_api::verdict::Severity::Warning;
use ops_api::verdict::{ProblemKind, ServiceProblem};
use ops_config::vpn_of_number;
use replication_ledger::{Conflict, Globals, HardwareAddress, Timestamp};

/// The maximum number of conflicts that are named. `lease conflicts` has the others.
const CONFLICTS_MAX: usize = 10;

/// The facts of an open conflict that its problem shows.
#[derive(Debug)]
pub(crate) struct OpenConflict {
    /// The address or prefix.
    pub(super) lease: String,
    pub(super) is_ipv6: bool,
    pub(super) vpn: Option<String>,
    pub(super) cause: ConflictCause,
    pub(super) mac: HardwareAddress,
    /// When it closes, in seconds since 1970. `None` for an infinite lease.
    pub(super) until: Option<u64>,
}

/// Returns the newest open conflicts.
pub(crate) fn open(globals: &Globals) -> Vec<OpenConflict> {
    let newest_first = globals.conflict_events.iter().rev().filter(|kept| globals.is_open(kept));
    newest_first.take(CONFLICTS_MAX).map(|kept| OpenConflict::of(kept, globals)).collect()
}

impl OpenConflict {
    fn of(conflict: &Conflict, globals: &Globals) -> OpenConflict {
        let (lease, vpn) = match &conflict.ipv6 {
            None => (conflict.address.ip.to_string(), conflict.address.vpn),
            Some(held) if held.prefix.is_address() => (held.prefix.address.to_string(), held.vpn()),
            Some(held) => (held.prefix.to_string(), held.vpn()),
        };
        let until = globals.open_conflicts.get(&conflict.address).copied();
        let until = until.filter(|until| *until != Timestamp::NEVER);
        OpenConflict {
            lease,
            is_ipv6: conflict.ipv6.is_some(),
            vpn: vpn_of_number(globals, vpn),
            cause: ConflictCause::of(conflict),
            mac: conflict.hardware,
            until: until.map(|until| globals.log_time.to_wall(until).seconds()),
        }
    }
}

pub(super) fn problems(evidence: &Evidence) -> impl Iterator<Item = ServiceProblem> {
    evidence.ledger.conflicts.iter().map(|OpenConflict { lease, is_ipv6, vpn, cause, mac, until }| {
        let (place, flag) = match vpn {
            Some(vpn) => (format!(" in VPN {vpn}"), format!(" --vpn {vpn}")),
            None => Default::default(),
        };
        let (detail, remedy) = match cause {
            ConflictCause::SharedMac => (
                format!(
                    "Two clients on one subscriber line share the MAC address {mac}, and one has \
                     taken over the other's lease. The other client cannot take it back, and may \
                     be without an address."
                ),
                "Give each client its own MAC address, or raise the lease limit.",
            ),
            ConflictCause::Replaced => (
                format!(
                    "The device {mac} did not answer a ping, so its address went to a new device on \
                     its port or subscriber line. It has since tried to renew that address."
                ),
                "If the line has several devices, turn off `transfer` in its reservation and \
                 `identify_by` in its subnet. If the device has only moved, no change is needed.",
            ),
            _ => (
                "Both clients may have connectivity problems until one of them gets another \
                 address."
                    .to_owned(),
                "Restart the client with the duplicate lease.",
            ),
        };
        let advice = format!(
            "`leasehold lease conflicts` lists both clients. {remedy} Then clear the conflict with \
             `leasehold lease release {lease}{flag}`."
        );
        let title = format!("{lease}{place} was assigned to two clients");
        ServiceProblem {
            family: is_ipv6.then(|| "ipv6".to_owned()),
            vpn: vpn.clone(),
            until: *until,
            ..problem(ProblemKind::Conflict, Warning, title, detail, advice)
        }
    })
}
