//! Records that two clients were promised one lease [AV-W4].
//!
//! Merges, adoptions and transfers all end here. A conflict is counted, listed and published as an
//! event. It then stays *open* until the displaced promise or the lease ends. Meanwhile the lease is
//! not transferred, and further renewals of a displaced identity write nothing to the log.

use super::vacate::make_room;
use super::{Applying, resume, transfer};
use crate::{
    Bind, BindingState, CONFLICTS_LEN_MAX, Claim, CommittedBinding, Conflict, Event,
    HardwareAddress, Holding, LeaseKey, LedgerTable, LedgerView, MemberId, Outcome, PastTime,
    Session, Timestamp,
};

/// The most open conflicts. Beyond that, the one that would close first is closed.
const OPEN_CONFLICTS_LEN_MAX: usize = 4096;

/// How a client that still uses an address has lost it to another client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Displacement {
    /// The other client got the address after a resumption.
    Resumption,
    /// The lease was transferred to another identity of the client's device [AV-Q13].
    Transfer {
        /// The end of the displaced promise. It may be late, but is never early.
        until: Timestamp,
    },
    /// The client's device seemed to have left its line, and another one got the address [AV-Q16].
    Replacement {
        /// The end of the displaced promise.
        until: Timestamp,
    },
}

/// Returns the cause of the conflict that a renewal with this claim reveals. `None` if there is no
/// conflict, or it is already shown.
pub fn new_conflict(
    view: &impl LedgerView,
    claim: Claim<'_>,
    hardware: &HardwareAddress,
) -> Option<Displacement> {
    let known = view.binding(claim.address)?;
    let is_shown = view.globals().has_open_conflict(claim.address);
    if is_shown || !claim.is_for(known) || claim.continues(known) {
        return None;
    }
    // A new device that finds the former holder by ARP declines the address.
    if matches!(known.state, BindingState::Active | BindingState::Reset | BindingState::Declined)
        && let Some(until) = view.globals().former_holder_until(claim.address, claim.client)
    {
        return Some(Displacement::Replacement { until });
    }
    match transfer::displaced_until(view, known, hardware) {
        Some(until) => Some(Displacement::Transfer { until }),
        None => resume::is_disputed(view.globals(), known).then_some(Displacement::Resumption),
    }
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Applies a [`crate::Command::ReportConflict`]. Several servers may report one renewal.
    pub(super) fn report_conflict(&mut self, sender: MemberId, bind: Bind) -> Outcome {
        let cause = new_conflict(self.table, bind.claim(), &bind.hardware);
        let Some((cause, known)) = cause.zip(self.table.binding(bind.address)) else {
            return Outcome::Done { count: 0 };
        };
        let globals = self.table.globals();
        let Bind { address, client, hardware, giaddr, details, .. } = bind;
        // Both clients may have used the address until the reply to this renewal.
        let overlap = Holding {
            client: client.clone(),
            hardware,
            giaddr,
            relay_agent_information: details.relay_agent_information().into(),
            host_name: details.host_name().into(),
            assigned_name: details.name_state().assigned().clone(),
            member: sender,
            ipv6: details.to_ipv6(),
            ..Holding::of(known, self.now, &globals.wall_clock)
        };
        let conflict = Conflict {
            at: self.now,
            index: self.index,
            address,
            member: sender,
            session: Session(0),
            sequence: 0,
            client,
            hardware,
            until: match cause {
                // The ledger lacks this promise, and its client is now told to stop.
                Displacement::Resumption => self.now,
                Displacement::Transfer { until } | Displacement::Replacement { until } => until,
            },
            cltt: PastTime::at(self.now),
            committed: Some(CommittedBinding::from_binding(known)),
            ipv6: details.to_ipv6(),
            is_of_transfer: cause != Displacement::Resumption,
        };
        let has_event = globals.version >= Conflict::OPEN_SINCE;
        if known.state == BindingState::Declined {
            // Such a conflict does not stay open, so nothing else would stop further reports.
            self.table.globals_mut().former_holders.remove(&(address, conflict.client.clone()));
        }
        self.show_conflict(conflict, has_event.then_some(overlap));
        Outcome::Done { count: 1 }
    }

    /// Counts, lists and opens a conflict. `holding` is that of its client, for the event.
    pub(super) fn show_conflict(&mut self, conflict: Conflict, holding: Option<Holding>) {
        self.open_conflict(conflict.address, conflict.until);
        if let Some(holding) = holding {
            self.table.record_event(Event::Conflict(holding));
        }
        let globals = self.table.globals_mut();
        globals.conflicts += 1;
        if globals.conflict_events.len() >= CONFLICTS_LEN_MAX {
            globals.conflict_events.pop_front();
        }
        globals.conflict_events.push_back(conflict);
    }

    /// Keeps a conflict open while both the lease and a displaced promise run.
    pub(super) fn open_conflict(&mut self, address: LeaseKey, displaced_until: Timestamp) {
        let Some(lease) = self.table.binding(address) else { return };
        let (now, until) = (self.now, displaced_until.min(lease.until));
        if self.table.globals().version >= Conflict::OPEN_SINCE
            && matches!(lease.state, BindingState::Active | BindingState::Reset)
            && until > now
        {
            let open = &mut self.table.globals_mut().open_conflicts;
            let until = open.remove(&address).map_or(until, |earlier| earlier.max(until));
            make_room(open, OPEN_CONFLICTS_LEN_MAX, now);
            open.insert(address, until);
        }
    }

    /// Closes the conflict of a lease that has ended. This is how an operator clears one.
    pub(super) fn close_conflict(&mut self, address: LeaseKey) {
        if self.table.globals().open_conflicts.contains_key(&address) {
            self.table.globals_mut().open_conflicts.remove(&address);
        }
    }
}
