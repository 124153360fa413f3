//! What a member knows when it answers a leasequery: the time, and whether it may lack leases.
//!
//! A denial makes a requestor disconnect a subscriber. So a member that may lack a running lease
//! reports the leases that it has, and denies only those whose end it has seen itself [AV-I6].

use replication_ledger::{
    Binding, BindingState, ClientKey, Globals, Present, Timestamp, unseen_until,
};

/// How far a member's data can be trusted at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Currency {
    /// The member serves clients, with or without a quorum.
    Current,
    /// The member does not serve, so other servers may have granted leases since its last entry.
    Behind,
    /// The data is being rebuilt or copied, or differs from that of the others. Nothing is answered.
    Unreliable,
}

/// What a member knows at one moment, besides its ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Knowledge {
    /// The time.
    pub now: Present,
    /// How far its data can be trusted.
    pub currency: Currency,
    /// It has granted leases that are not in the log yet.
    pub has_journal: bool,
    /// The log time at which it returned without its journal, while leases of that may run [AV-F3].
    pub journal_lost_at: Option<Timestamp>,
}

impl Knowledge {
    /// The knowledge of a member that serves with a quorum, in a cluster that never had an outage.
    pub const fn complete(now: Timestamp) -> Knowledge {
        let (now, currency) = (Present::at(now), Currency::Current);
        Knowledge { now, currency, has_journal: false, journal_lost_at: None }
    }

    /// Returns what the member may lack in one address family.
    pub fn gaps(&self, globals: &Globals, is_ipv6: bool) -> Gaps {
        Gaps {
            behind_since: (self.currency != Currency::Current).then_some(globals.log_time.at),
            lost_until: lost_entries_at(globals, is_ipv6).max(self.journal_lost_at),
        }
    }
}

/// The log time of a restore or lossy recovery, while leases that it has lost may run. A resumption
/// ends the wait for them, but does not bring them back [AV-W3].
fn lost_entries_at(globals: &Globals, is_ipv6: bool) -> Option<Timestamp> {
    let awaited =
        unseen_until(globals, is_ipv6).and(globals.assertion).map(|assertion| assertion.at);
    let resumed = globals.resumed.as_ref().filter(|resumed| {
        let until = if is_ipv6 { resumed.until.max(resumed.ipv6_until) } else { resumed.until };
        resumed.outdated_until > Timestamp(0) && globals.log_time.at < until
    });
    awaited.max(resumed.map(|resumed| resumed.outdated_until))
}

/// The times, in log time, from which a member may lack leases. The default is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gaps {
    /// It lacks what others have granted since then.
    behind_since: Option<Timestamp>,
    /// Leases that were granted before then are lost.
    lost_until: Option<Timestamp>,
}

impl Gaps {
    /// True if the member may lack a running lease.
    pub fn may_lack_leases(self) -> bool {
        self != Gaps::default()
    }

    /// The gaps that later log entries do not fill.
    pub fn permanent(self) -> Gaps {
        Gaps { behind_since: None, ..self }
    }

    /// True if the member may say that an address is not leased. `binding` is its record, whose
    /// lease does not run.
    // [AV-I6] The expiry of an older lease proves nothing: its renewal may be what is missing.
    pub fn may_deny(self, binding: Option<&Binding>) -> bool {
        let Some(binding) = binding.filter(|_| self.may_lack_leases()) else {
            return !self.may_lack_leases();
        };
        let (heard, changed) = (binding.cltt.log_time(), binding.state_since.log_time());
        // The host that was found at the address may have one of the missing leases.
        let is_in_use = binding.state == BindingState::Declined
            || binding.client == ClientKey::stranger_at(binding.address);
        let was_released = |since| binding.state == BindingState::Released && heard > since;
        let was_ended =
            |since| heard > since || binding.state == BindingState::Reset && changed > since;
        !is_in_use
            && self.behind_since.is_none_or(was_released)
            && self.lost_until.is_none_or(was_ended)
    }
}
