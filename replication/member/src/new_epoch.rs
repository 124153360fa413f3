//! Plans a partner-down: what a survivor must know and set aside before it continues alone.
//!
//! An operator asserts that the other members are down. The survivor may lack entries that they
//! committed, and may have entries that they never committed. [`partner_down_case`] lists the
//! consequences of an assertion at this moment, and the operator confirms exactly these.
//! [`plan_assertion`] compares the committed state with the state after the whole log. It sets
//! aside addresses that the survivor owns only by the unconfirmed end of its log.
//!
//! The rules are in section 5 of `docs/develop/promises.md`. `replication-raft` makes the last
//! calls to the other members, and restarts the process.

use crate::authority::VotingPosition;
use crate::facts::Facts;
use crate::member::Member;
use crate::phase::Phase;
use replication_ledger::{
    BindingState, Command, Globals, KeyRange, LeaseKey, LedgerView, LossyRecovery, MemberId,
    Ownership, PartnerDown, Refusal, Role, lease_seconds_max, valid_seconds_max,
};
use std::time::Duration;

/// The consequences of an assertion at this moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartnerDownCase {
    /// The epoch that would begin.
    pub epoch: u64,
    /// The members that would be declared down, and how long ago each reported last.
    pub others: Vec<(MemberId, Option<Duration>)>,
    /// This member may lack committed promises, because the cluster is more than a pair.
    pub lossy: bool,
    /// The authority of this member has run out. It may then renew only leases that were promised
    /// in the new epoch.
    pub authority_over: bool,
    /// Number of entries that others were last known to have, and that this member lacks.
    pub entries_behind: u64,
    /// For how many seconds addresses stay unused that the others owned or may have extended.
    pub wait_seconds: u64,
    /// The same for IPv6, if that is longer [AV-S8].
    pub ipv6_wait_seconds: Option<u64>,
}

/// Why partner-down cannot be asserted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoCase {
    /// This member is not a server.
    NotServer,
    /// This member is the only voter.
    NobodyElse,
    /// This other member reported less than 1 s ago.
    StillAnswers(MemberId),
}

/// Returns the consequences of an assertion at this moment. `epoch` is the present epoch.
///
/// # Errors
/// The reason why partner-down cannot be asserted.
pub fn partner_down_case(
    member: &Member,
    me: MemberId,
    epoch: u64,
    facts: &Facts<'_>,
    globals: &Globals,
) -> Result<PartnerDownCase, NoCase> {
    let known = globals.members.get(&me);
    if !known.is_some_and(|known| known.role == Role::Server && !known.removed) {
        return Err(NoCase::NotServer);
    }
    let mut others: Vec<MemberId> = facts.raft.voters.iter().flatten().copied().collect();
    others.sort_unstable();
    others.dedup();
    others.retain(|other| *other != me);
    if others.is_empty() {
        return Err(NoCase::NobodyElse);
    }
    let peers = member.peers();
    if let Some(other) = others.iter().find(|other| peers.in_contact(**other, facts.boot).is_some())
    {
        return Err(NoCase::StillAnswers(*other));
    }
    let settings = &globals.settings;
    // [AV-E1] A replaced member may lack all that was promised since.
    let lossy = member.voting_position(facts) != VotingPosition::PlainPair
        || member.phase() == Phase::Replaced
        // [AV-F4]
        || member.is_unproven();
    let limit = member.limit(facts, globals);
    let wait = match lossy {
        true => lease_seconds_max(globals).max(settings.mclt_max_seconds),
        false => settings.mclt_max_seconds.max(settings.mclt_seconds),
    };
    let states = others.iter().filter_map(|other| peers.state(*other));
    let last = states.map(|state| state.report.last_index).max().unwrap_or(0);
    let reported = |other: &MemberId| {
        let state = peers.state(*other);
        let millis = state.map(|state| facts.boot.millis_since(state.received_at).max(0));
        (*other, millis.map(|millis| Duration::from_millis(millis.unsigned_abs())))
    };
    let with_margin = |seconds: u32| u64::from(seconds) + u64::from(settings.margin_seconds);
    let ipv6_wait = valid_seconds_max(globals).filter(|valid| lossy && *valid > wait);
    Ok(PartnerDownCase {
        epoch: epoch + 1,
        others: others.iter().map(reported).collect(),
        lossy,
        authority_over: limit.lease_seconds_max(facts.boot, settings.mclt_seconds).is_none(),
        entries_behind: last.saturating_sub(facts.raft.last_index),
        wait_seconds: with_margin(wait),
        ipv6_wait_seconds: ipv6_wait.map(with_margin),
    })
}

/// Returns the first command of the new epoch.
///
/// `committed` is the state that the survivor knows to be committed, and `all` the state after
/// every entry of its log. `unknown` are its own commands of unknown outcome, and `barred` the
/// blocks of addresses that were in use before a crash (AV-Q8).
///
/// # Errors
/// [`Refusal::NotServer`] if the survivor is not a server after all of its log, or was removed.
pub fn plan_assertion(
    committed: &impl LedgerView,
    all: &impl LedgerView,
    survivor: MemberId,
    unknown: &[Command],
    barred: &[KeyRange],
    lossy: Option<LossyRecovery>,
) -> Result<PartnerDown, Refusal> {
    let known = all.globals().members.get(&survivor);
    if !known.is_some_and(|known| known.role == Role::Server && !known.removed) {
        return Err(Refusal::NotServer);
    }
    let mut set_aside = gained_ranges(committed.globals(), all.globals(), survivor);
    let mut ended = Vec::new();
    if let Some(lossy) = lossy {
        set_aside_changed(committed, all, &mut set_aside, &mut ended);
        set_aside.extend(barred);
        // [AV-Q11] The import that follows an announcement may be among the missing entries.
        let announced = committed.globals().imports.iter().chain(&all.globals().imports);
        set_aside.extend(announced.flat_map(|import| &import.ranges));
        for command in unknown {
            set_aside_unknown(command, all, &mut set_aside, &mut ended);
        }
        if lossy.authority_over {
            let usable = all.globals().ownership.iter();
            let usable = usable.filter(|(_, ownership)| match ownership {
                Ownership::Owned(owner) => *owner == survivor,
                Ownership::Reserved => true,
                Ownership::Disowned { .. } => false,
            });
            set_aside.extend(usable.map(|(range, _)| range));
        }
    }
    let known_index = committed.globals().applied_index;
    let epoch = all.globals().epoch + 1;
    Ok(PartnerDown { epoch, survivor, known_index, set_aside, ended, lossy })
}

/// Ranges that the survivor owns only if the uncommitted end of its log counts.
fn gained_ranges(committed: &Globals, all: &Globals, survivor: MemberId) -> Vec<KeyRange> {
    let mut gained = Vec::new();
    let owned =
        all.ownership.iter().filter(|(_, ownership)| *ownership == Ownership::Owned(survivor));
    for (range, _) in owned {
        let mut next = u64::from(u32::from(range.first));
        let mut gap = |first: u64, end: u64| {
            if first < end {
                // Both ends lie inside `range`, so they fit into 32 bits.
                let (first, last) = (first as u32, (end - 1) as u32);
                gained.push(range.part(first.into(), last.into()));
            }
        };
        let before = committed.ownership.within(range);
        for (part, _) in before.filter(|(_, ownership)| *ownership == Ownership::Owned(survivor)) {
            gap(next, u32::from(part.first).into());
            next = u64::from(u32::from(part.last)) + 1;
        }
        gap(next, u64::from(u32::from(range.last)) + 1);
    }
    gained
}

/// Ends promises that only the unconfirmed end of the log makes, and sets aside addresses that only
/// it frees. The others may have committed other entries instead.
fn set_aside_changed(
    committed: &impl LedgerView,
    all: &impl LedgerView,
    set_aside: &mut Vec<KeyRange>,
    ended: &mut Vec<LeaseKey>,
) {
    let after = (committed.globals().applied_index, LeaseKey::LAST);
    for binding in all.bindings_changed_after(after) {
        let before = committed.binding(binding.address);
        let promised = before.is_some_and(|before| {
            before.state == BindingState::Active
                && before.client == binding.client
                && before.ipv6().map(|it| it.prefix) == binding.ipv6().map(|it| it.prefix)
        });
        let was_free = before.is_none_or(|before| before.state == BindingState::Free);
        match binding.state {
            BindingState::Active if !promised => ended.push(binding.address),
            BindingState::Free if !was_free => set_aside.push(KeyRange::one(binding.address)),
            _ => {}
        }
    }
}

/// Ends or sets aside the addresses of an own command of unknown outcome, because the others may
/// have committed it.
fn set_aside_unknown(
    command: &Command,
    all: &impl LedgerView,
    set_aside: &mut Vec<KeyRange>,
    ended: &mut Vec<LeaseKey>,
) {
    match command {
        Command::Bind(bind) | Command::Adopt(bind) | Command::Transfer { bind, .. }
            if all.is_free(bind.address) =>
        {
            set_aside.push(KeyRange::one(bind.address))
        }
        Command::Release { address, .. }
        | Command::ReleaseMoved { address, .. }
        | Command::Decline { address, .. }
        | Command::Reset { address }
        | Command::Revoke { address, .. }
        | Command::DeleteLease { address, .. }
        | Command::Vacate { address, .. } => ended.push(*address),
        Command::Disown { range } | Command::Grant { range, .. } => set_aside.push(*range),
        _ => {}
    }
}
