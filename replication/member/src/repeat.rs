//! Decides about a DHCPREQUEST beyond its sender's rate limit (AV-Q10).
//!
//! A client must not lose its address because its relay agent is busy, or because somebody sends in
//! its name. So its lease is *repeated*: acknowledged from memory, with the time that it has left.
//!
//! A repeat leaves no trace in the log. An ordinary renewal makes an older release fail, and a
//! repeat does not: a release that is still on its way would free the address under the client. So
//! a lease is repeated only if nothing suggests such a release. Every other request of a client for
//! its own lease takes the ordinary way, through the log or the journal.

use crate::ack_permit::AckPermit;
use crate::authority::BootTime;
use crate::mode::Mode;
use crate::report::Peers;
use replication_ledger::{
    Bind, Binding, BindingState, Globals, LedgerView, MemberId, Timestamp, may_promise,
};

/// The state of a member beside its ledger. It must be read while the view of the ledger is held.
#[derive(Clone, Debug)]
pub struct RepeatFacts {
    /// This member.
    pub me: MemberId,
    /// Its mode.
    pub mode: Mode,
    /// The last entry that is durable in its log.
    pub durable_index: u64,
    /// The other servers that serve with a quorum, each with the last entry that it has applied.
    pub peers: Vec<(MemberId, u64)>,
    /// True if an own undecided command, or an entry that is not applied, may end the lease.
    pub is_end_pending: bool,
}

impl RepeatFacts {
    /// Returns the value of [`RepeatFacts::peers`].
    pub fn peers_of(peers: &Peers, now: BootTime) -> Vec<(MemberId, u64)> {
        let reports = peers.serving(now).filter_map(|id| Some(&peers.state(id)?.report));
        let with_quorum = reports.filter(|report| report.mode.commits());
        with_quorum.map(|report| (report.member, report.applied_index)).collect()
    }

    // [AV-Q10] The lease is committed and durable here, and no end of it is known to be pending.
    fn permit_repeat(&self, view: &impl LedgerView, bind: &Bind, binding: &Binding) -> bool {
        self.mode.commits()
            && binding.changed_index <= self.durable_index
            && !self.is_end_pending
            && self.is_level_with_all(view.globals())
            && may_promise(view, self.me, bind.claim()).is_ok()
    }

    /// False if another server may have a release in its journal, or has applied more than this one.
    fn is_level_with_all(&self, globals: &Globals) -> bool {
        let mut others = globals.servers().filter(|(id, other)| *id != self.me && !other.removed);
        others.all(|(id, _)| {
            self.peers
                .iter()
                .any(|(peer, applied)| *peer == id && *applied <= globals.applied_index)
        })
    }
}

/// The answer to a request beyond the rate.
#[derive(Debug, PartialEq, Eq)]
pub enum BeyondRate {
    /// Acknowledge the lease now, for this time.
    Repeat {
        /// The lease time in seconds. It ends before the committed lease does. As in a [`Bind`], a valid
        /// lifetime is [`replication_ledger::REPLY_SECONDS`] shorter.
        lease_seconds: u32,
        /// The permit for the DHCPACK.
        permit: AckPermit,
    },
    /// The client has this lease, but the request must pass a gate.
    Propose,
    /// The client does not have this lease.
    Drop,
}

/// Decides about the promise that a request would get within the rate. `is_extending` is true for a
/// client in RENEWING or REBINDING state. In every other state it may just have sent a DHCPRELEASE
/// to another server. `now` is the lease clock.
pub fn beyond_rate(
    view: &impl LedgerView,
    bind: &Bind,
    is_extending: bool,
    now: Timestamp,
    facts: impl FnOnce() -> RepeatFacts,
) -> BeyondRate {
    let is_held = |binding: &&Binding| {
        binding.state == BindingState::Active
            && binding.client == bind.client
            && bind.claim().is_for(binding)
            && binding.until > now
    };
    let Some(binding) = view.binding(bind.address).filter(is_held) else { return BeyondRate::Drop };
    // This lease clock lags behind the leader's, which ends the lease.
    let latest = now.plus_seconds(view.globals().settings.margin_seconds);
    let lease_seconds = binding.until.lease_seconds_left(latest).min(bind.lease_seconds);
    if is_extending && lease_seconds > 0 && facts().permit_repeat(view, bind, binding) {
        return BeyondRate::Repeat { lease_seconds, permit: AckPermit(()) };
    }
    BeyondRate::Propose
}
