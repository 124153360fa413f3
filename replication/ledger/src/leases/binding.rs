//! The record of one address, and the table of its state transitions.

use crate::leases::held_since::Ending;
use crate::{
    ClientKey, Details, Details6, HardwareAddress, HeldSince, LeaseKey, LimitedClasses, MemberId,
    PastTime, Timestamp, VpnAddress, VpnNumber,
};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::Ipv4Addr;

/// The state of a binding. The state `Disowned` of docs/develop/promises.md is in
/// [`crate::Ownership`]: it belongs to free addresses, and most of these have no binding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum BindingState {
    /// The address is promised to the client until `until`.
    Active,
    /// The promise ran out.
    Expired,
    /// The client gave the address up (DHCPRELEASE).
    Released,
    /// The client found the address in use (DHCPDECLINE). No client may get it before `until`.
    Declined,
    /// The binding was ended by an operator, a reply to its client, a partner-down, or the end of a
    /// quarantine. Before version 8, also by a new configuration.
    Reset,
    /// The address is free. The record stays, because it names the last client.
    Free,
}

impl BindingState {
    /// Every state, for tables and metrics.
    pub const ALL: [BindingState; 6] = [
        BindingState::Active,
        BindingState::Expired,
        BindingState::Released,
        BindingState::Declined,
        BindingState::Reset,
        BindingState::Free,
    ];

    /// The lower-case name used in listings, metrics and JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            BindingState::Active => "active",
            BindingState::Expired => "expired",
            BindingState::Released => "released",
            BindingState::Declined => "declined",
            BindingState::Reset => "reset",
            BindingState::Free => "free",
        }
    }

    /// True between an end and `Free`: the address may only go back to the client that had it last.
    pub fn is_ended(self) -> bool {
        matches!(self, BindingState::Expired | BindingState::Released | BindingState::Reset)
    }
}

impl fmt::Display for BindingState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The committed record of one address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    /// The key: the IPv4 address with its VPN, or the key of an IPv6 lease.
    pub address: LeaseKey,
    /// The state of the binding.
    pub state: BindingState,
    /// The client that has the address or had it last.
    pub client: ClientKey,
    /// That client's hardware address.
    pub hardware: HardwareAddress,
    /// When `state` was entered (start-time-of-state, RFC 6926 §6.2.4).
    pub state_since: PastTime,
    /// Since when the client has or had the address behind this relay agent.
    pub held_since: HeldSince,
    /// The end of the promise, of the quarantine of a declined address, or of a `hold`.
    pub until: Timestamp,
    /// Client-last-transaction-time (RFC 4388 §6.1).
    pub cltt: PastTime,
    /// Log index of the newest end, 0 if there was none [AV-Q4].
    pub end_index: u64,
    /// Log index of the newest change of any kind.
    pub changed_index: u64,
    /// The member that made the newest promise.
    pub promised_by: MemberId,
    /// The giaddr of the newest relayed message; 0.0.0.0 if there was none.
    pub giaddr: Ipv4Addr,
    /// The client's options, each from the newest message that had it. For IPv6, also the prefix.
    pub details: Details,
    /// The classes with an address limit that this promise counts towards.
    pub classes: LimitedClasses,
}

impl Binding {
    /// True for a lease of DHCPv4.
    #[inline]
    pub fn is_ipv4(&self) -> bool {
        self.ipv6().is_none()
    }

    /// The IPv4 address.
    pub fn address4(&self) -> Option<VpnAddress> {
        self.is_ipv4().then_some(self.address)
    }

    /// The IPv6 lease.
    #[inline]
    pub fn ipv6(&self) -> Option<&Details6> {
        self.details.v6()
    }

    /// The VPN of the lease.
    pub fn vpn(&self) -> VpnNumber {
        self.ipv6().map_or(self.address.vpn, |lease| lease.vpn())
    }

    /// The value of a sub-option of the stored option 82, by its code (RFC 3046 §2.0). None if the
    /// sub-option is missing or truncated. For IPv6, see [`crate::PathView::sub_option`].
    pub fn relay_sub_option(&self, code: u8) -> Option<&[u8]> {
        self.details.relay_sub_option(code)
    }

    /// The end of the promise or quarantine. Unlike `until`, it does not include a `hold`.
    pub(crate) fn promised_until(&self) -> Timestamp {
        match self.state {
            BindingState::Expired | BindingState::Released => {
                self.until.min(self.state_since.log_time())
            }
            _ => self.until,
        }
    }

    /// When the state really began. A merged release or decline has the time of the merge in
    /// `state_since`.
    pub fn state_began(&self) -> PastTime {
        match self.state {
            BindingState::Released | BindingState::Declined => self.state_since.min(self.cltt),
            _ => self.state_since,
        }
    }

    /// True if an earlier identity of its device was promised this lease too [AV-Q13].
    pub(crate) fn is_transferred(&self) -> bool {
        self.held_since.is_transferred()
    }

    /// True if an operator has deleted this lease, and its address is not free yet [AV-W1].
    pub fn is_deleted(&self) -> bool {
        self.state == BindingState::Reset && self.held_since.is_deleted()
    }

    /// True if the binding has a holding that is not in the history yet.
    pub fn has_open_holding(&self) -> bool {
        match self.held_since.ending() {
            Ending::WithBinding => self.state == BindingState::Active,
            Ending::Withheld => true,
            Ending::Published => false,
        }
    }

    /// True if a message of this client is part of the binding's holding. A message without option
    /// 82 counts for the line that is known.
    pub fn has_holder(
        &self,
        client: &ClientKey,
        hardware: &HardwareAddress,
        details: &Details,
    ) -> bool {
        self.client == *client
            && self.hardware == *hardware
            && self.details.is_same_lease(details)
            && self.details.is_line_of(details)
    }

    /// Moves to the state that [`TRANSITIONS`] has for this event. Returns false if there is none.
    pub(crate) fn advance(&mut self, event: BindingEvent, now: Timestamp) -> bool {
        let Some(transition) =
            TRANSITIONS.iter().find(|t| t.event == event && t.from.contains(&self.state))
        else {
            return false;
        };
        if self.state != transition.to {
            self.state = transition.to;
            self.state_since = PastTime::at(now);
            // A deletion must not count for a later promise to the same client.
            self.held_since = self.held_since.with_deletion(false);
        }
        true
    }
}

/// Like [`Binding::relay_sub_option`], for any value of option 82.
pub fn relay_sub_option(information: &[u8], code: u8) -> Option<&[u8]> {
    let mut rest = information;
    while let [this, len, tail @ ..] = rest {
        let value = tail.get(..usize::from(*len))?;
        if *this == code {
            return Some(value);
        }
        rest = &tail[usize::from(*len)..];
    }
    None
}

/// An event that changes the state of a binding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BindingEvent {
    /// The address is promised to the client that has it or had it last.
    Renew,
    /// The address is promised to a new client.
    Allocate,
    /// The promise ran out.
    Expire,
    /// The client gave the address up.
    Release,
    /// The client found the address in use.
    Decline,
    /// The quarantine after a decline is over.
    EndQuarantine,
    /// An operator, a new configuration or a partner-down ended the promise.
    Reset,
    /// Every server has settled the end or has no authority left.
    Free,
    /// An isolated member promised a declined address to the client that had declined it.
    Revive,
}

/// One row of [`TRANSITIONS`].
#[derive(Clone, Copy, Debug)]
pub struct Transition {
    /// The event.
    pub event: BindingEvent,
    /// The states in which the event may happen.
    pub from: &'static [BindingState],
    /// The state after the event.
    pub to: BindingState,
    /// The rule that permits the transition.
    pub rule: &'static str,
}

use BindingState::{Active, Declined, Expired, Free, Released, Reset};

const fn row(
    event: BindingEvent,
    from: &'static [BindingState],
    to: BindingState,
    rule: &'static str,
) -> Transition {
    Transition { event, from, to, rule }
}

/// All permitted transitions. An address without a record counts as `Free`.
pub const TRANSITIONS: &[Transition] = &[
    row(
        BindingEvent::Renew,
        &[Active, Expired, Released, Reset, Free],
        Active,
        "AV-Q1: same client",
    ),
    row(BindingEvent::Allocate, &[Free], Active, "AV-Q3: by its owner, or by reservation"),
    row(BindingEvent::Expire, &[Active], Expired, "AV-Q6: by the time of the log"),
    row(BindingEvent::Release, &[Active], Released, "H-54"),
    row(BindingEvent::Decline, &[Active], Declined, "H-53"),
    row(BindingEvent::EndQuarantine, &[Declined], Reset, "AV-Q4: an end like the others"),
    row(BindingEvent::Reset, &[Active], Reset, "AV-Q4, AV-Q5"),
    row(BindingEvent::Free, &[Expired, Released, Reset], Free, "AV-Q4: settled, or authority over"),
    row(BindingEvent::Revive, &[Declined], Active, "merge: a newer promise to the same client"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sub_options_are_found_and_truncated_ones_are_not() {
        let check = |information: &[u8], code: u8, expected: Option<&[u8]>| {
            let mut binding = crate::view::contract::sample();
            binding.details = Details::relayed(information.into());
            assert_eq!(binding.relay_sub_option(code), expected, "{information:02x?}");
        };
        check(&[1, 2, 8, 9, 2, 1, 7], 1, Some(&[8, 9]));
        check(&[1, 2, 8, 9, 2, 1, 7], 2, Some(&[7]));
        check(&[1, 2, 8, 9, 2, 1, 7], 6, None);
        check(&[1, 0, 2, 0], 2, Some(&[]));
        check(&[1, 9, 8], 1, None);
        check(&[1], 1, None);
        check(&[], 1, None);
    }

    /// The test lists the whole matrix, so that every change of the table is also a change here.
    #[test]
    fn the_transition_matrix_is_this() {
        let events = [
            BindingEvent::Renew,
            BindingEvent::Allocate,
            BindingEvent::Expire,
            BindingEvent::Release,
            BindingEvent::Decline,
            BindingEvent::EndQuarantine,
            BindingEvent::Reset,
            BindingEvent::Free,
            BindingEvent::Revive,
        ];
        let mut matrix = String::new();
        for event in events {
            for from in BindingState::ALL {
                let to = TRANSITIONS
                    .iter()
                    .find(|t| t.event == event && t.from.contains(&from))
                    .map_or("-", |t| t.to.as_str());
                matrix.push_str(&format!("{event:?} {from} {to}\n"));
            }
        }
        let moves: Vec<&str> = matrix.lines().filter(|line| !line.ends_with('-')).collect();
        assert_eq!(
            moves,
            [
                "Renew active active",
                "Renew expired active",
                "Renew released active",
                "Renew reset active",
                "Renew free active",
                "Allocate free active",
                "Expire active expired",
                "Release active released",
                "Decline active declined",
                "EndQuarantine declined reset",
                "Reset active reset",
                "Free expired free",
                "Free released free",
                "Free reset free",
                "Revive declined active",
            ]
        );
    }
}
