//! Commands that members propose by themselves: ends, frees, and moves of addresses and client
//! buckets.
//!
//! These functions read a ledger and return commands. `apply` checks every command, so safety does
//! not depend on them, only progress and balance. They may change freely between versions.

use crate::limits;
use replication_ledger::{
    Command, Globals, KeyRange, KeyUse, Layout, LeaseKey, LedgerView, MemberId, MemberRecord,
    Ownership, authority_over, clear_parts, ipv6_wait, is_clear, may_grant, moves_are_suspended,
    settled_everywhere, waits_for_unseen, waits_for_unseen_in,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// For the leader: ends promises and quarantines that are over, at most `limit`.
pub fn plan_expiry(view: &impl LedgerView, limit: usize) -> Vec<Command> {
    listed(view.due(limit), |addresses| Command::Expire { addresses })
}

/// For the leader: frees ended addresses whose end is settled everywhere, at most `limit`.
pub fn plan_frees(view: &impl LedgerView, limit: usize) -> Vec<Command> {
    let globals = view.globals();
    let is_ready = |address: &LeaseKey| {
        view.binding(*address).is_some_and(|binding| settled_everywhere(globals, binding.end_index))
    };
    // [AV-S8] IPv6 leases that still wait must not take the places of IPv4 addresses.
    let only_ipv6_waits = ipv6_wait(globals).is_some() && !waits_for_unseen(globals);
    let ended = if only_ipv6_waits { view.ended_ipv4(limit) } else { view.ended(limit) };
    let ended = ended.into_iter().filter(|key| !waits_for_unseen_in(globals, key.vpn));
    let ready: Vec<LeaseKey> = ended.filter(is_ready).collect();
    listed(ready, |addresses| Command::Free { addresses })
}

/// The free addresses of each pool by server, counted once for one plan.
struct FreeCounts<'a, V> {
    view: &'a V,
    /// Servers that are stopping. They get a single address only if there is no other server.
    leaving: &'a [MemberId],
    counts: BTreeMap<KeyRange, Vec<(MemberId, u64)>>,
}

impl<V: LedgerView> FreeCounts<'_, V> {
    fn of(&mut self, pool: KeyRange) -> &mut [(MemberId, u64)] {
        let view = self.view;
        self.counts.entry(pool).or_insert_with(|| {
            let sharing = view.globals().sharing().into_iter();
            sharing.map(|id| (id, view.free_count(id, pool))).collect()
        })
    }

    /// The pieces of a disowned part of this pool that no lease of another length overlaps [AV-S3].
    /// Such leases end in any order, and would cut the map of owners into a range for each. So pieces
    /// are taken only while the pool runs low, the largest first.
    fn clear_pieces(&mut self, pool: KeyRange, part: KeyRange) -> Vec<KeyRange> {
        if is_clear(self.view, part) {
            return vec![part];
        }
        if self.of(pool).iter().all(|(_, count)| *count >= limits::FREE_PREFIXES_MIN) {
            return Vec::new();
        }
        let mut pieces = clear_parts(self.view, part);
        pieces.sort_by_key(|piece| Reverse(piece.size()));
        pieces.truncate(limits::MOVES_MAX);
        pieces
    }

    /// The server with the fewest free addresses in this pool. `added` more are on their way to it.
    /// Of several, it is the next after the `last` owner, so that a single address reaches each.
    fn take_poorest(
        &mut self,
        pool: KeyRange,
        added: u64,
        last: Option<MemberId>,
    ) -> Option<MemberId> {
        // A larger share is disowned only for the poorest server, and would be disowned again.
        let leaving = if added == 1 { self.leaving } else { &[] };
        let servers = self.of(pool).iter_mut();
        let poorest = servers
            .min_by_key(|(id, count)| (leaving.contains(id), *count, Some(*id) <= last, *id));
        let (owner, count) = poorest?;
        *count += added;
        Some(*owner)
    }
}

/// For the leader: grants each disowned range to the server with the fewest free addresses in that
/// pool, once its old owner has settled the disown. Ranges of owners whose authority is over are
/// disowned first. The rest of a large move follows with the next plans.
// [AV-Q5] An address of a `leaving` server would be held until that server is back.
pub fn plan_grants(view: &impl LedgerView, leaving: &[MemberId]) -> Vec<Command> {
    let globals = view.globals();
    let mut free = FreeCounts { view, leaving, counts: BTreeMap::new() };
    let mut commands = Vec::new();
    for (range, ownership) in globals.ownership.iter() {
        if commands.len() >= limits::MOVES_MAX {
            break;
        }
        match ownership {
            Ownership::Owned(owner) => {
                let over = globals.members.get(&owner).is_none_or(|m| authority_over(globals, m));
                if over {
                    commands.push(Command::Disown { range });
                }
            }
            Ownership::Disowned { last, .. } => {
                if may_grant(globals, range, ownership) {
                    grant_range(&mut free, range, last, &mut commands);
                }
            }
            Ownership::Reserved => {}
        }
    }
    commands
}

fn grant_range<V: LedgerView>(
    free: &mut FreeCounts<'_, V>,
    range: KeyRange,
    last: Option<MemberId>,
    commands: &mut Vec<Command>,
) {
    let (view, layout) = (free.view, Layout::of(free.view));
    // Addresses that are reserved or in no pool get no owner. The others are granted pool by pool.
    let needs_no_owner = |(part, key_use)| match key_use {
        KeyUse::Outside => true,
        KeyUse::Reserved => is_clear(view, part),
        KeyUse::Pool => false,
    };
    if layout.parts(range).into_iter().any(needs_no_owner) {
        commands.push(Command::Grant { range, owner: None });
    }
    for pool in layout.pools_near(range) {
        let Some(part) = pool.intersection(&range) else { continue };
        for piece in free.clear_pieces(pool, part) {
            if let Some(owner) = free.take_poorest(pool, piece.size(), last) {
                commands.push(Command::Grant { range: piece, owner: Some(owner) });
            }
        }
    }
}

/// For every server: disowns free addresses that another server needs more. Addresses on offer
/// stay; `held_in` lists those of a range, ascending.
///
/// A server gives if another one has less than half as many free addresses. It gives half of the
/// difference, so that both have the same number and nothing moves back. It waits while addresses
/// of the same pool are moving.
pub fn plan_disowns(
    view: &impl LedgerView,
    me: MemberId,
    held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
) -> Vec<Command> {
    plan_disowns_in(view, me, Layout::of(view).pools(), held_in)
}

/// Spreads the work of [`plan_disowns`] over several calls if there are many pools.
#[derive(Clone, Copy, Debug, Default)]
pub struct PoolRotation {
    /// The position of the next pool to check.
    next: usize,
}

impl PoolRotation {
    /// Returns the plan for the pools in which another server has no address for a client, and for
    /// the next [`limits::POOLS_PER_PLAN`] pools. `starved` has an address of each of the former.
    pub fn plan_disowns(
        &mut self,
        view: &impl LedgerView,
        me: MemberId,
        starved: impl Iterator<Item = LeaseKey>,
        held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
    ) -> Vec<Command> {
        let layout = Layout::of(view);
        let mut rest = layout.pools().skip(self.next);
        let due = Vec::from_iter(rest.by_ref().take(limits::POOLS_PER_PLAN));
        self.next = if rest.next().is_some() { self.next + due.len() } else { 0 };
        // The starved pools come first, because a plan has a limited number of moves.
        let starved = BTreeSet::from_iter(starved.filter_map(|address| layout.pool_of(address)));
        let others = due.into_iter().filter(|pool| !starved.contains(pool));
        plan_disowns_in(view, me, starved.iter().copied().chain(others), held_in)
    }
}

fn plan_disowns_in(
    view: &impl LedgerView,
    me: MemberId,
    pools: impl Iterator<Item = KeyRange>,
    held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
) -> Vec<Command> {
    let globals = view.globals();
    if globals.draining.contains(&me) {
        return plan_drain(globals, me, held_in);
    }
    let serving = globals.sharing();
    if serving.len() < 2 || !serving.contains(&me) {
        return Vec::new();
    }
    let mut commands = Vec::new();
    for pool in pools {
        if commands.len() >= limits::MOVES_MAX {
            break;
        }
        if must_wait(globals, pool) {
            continue;
        }
        let mine = view.free_count(me, pool);
        let others = serving.iter().filter(|id| **id != me);
        let least = others.map(|id| view.free_count(*id, pool)).fold(mine, u64::min);
        if least.saturating_mul(2) < mine && mine - least >= 2 {
            disown_from_the_end(view, me, pool, (mine - least) / 2, &held_in, &mut commands);
        }
    }
    commands
}

/// For every server: disowns its last free address of a pool, if another server has none for a
/// client. `starved` has such servers, each with the first address of the pool.
// [AV-Q5] The client may reach only that server.
pub fn plan_last_addresses(
    view: &impl LedgerView,
    me: MemberId,
    starved: impl Iterator<Item = (MemberId, LeaseKey)>,
    held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
) -> Vec<Command> {
    let globals = view.globals();
    let pool_of = |(server, first): (MemberId, LeaseKey)| {
        let pool = Layout::of(view).pool_of(first)?;
        (globals.sharing().contains(&server) && view.free_count(server, pool) == 0).then_some(pool)
    };
    let mut commands = Vec::new();
    for pool in starved.filter_map(pool_of).collect::<BTreeSet<_>>() {
        // Of two or more, `plan_disowns` gives half.
        if view.free_count(me, pool) == 1 && !must_wait(globals, pool) {
            let last = view.next_free(me, pool).map(KeyRange::one);
            let range = last.filter(|last| held_in(*last).is_empty());
            commands.extend(range.map(|range| Command::Disown { range }));
        }
    }
    commands
}

/// For a server that is stopping: disowns its last free address of each pool in which none of the
/// `heirs` has one. [`plan_disowns`] shares only two or more.
// [AV-Q5] The address would be held for as long as this server is stopped.
pub fn plan_stop_transfers(
    view: &impl LedgerView,
    me: MemberId,
    heirs: &[MemberId],
    held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
) -> Vec<Command> {
    let sharing = view.globals().sharing();
    let Some(heir) = heirs.iter().find(|heir| sharing.contains(heir)) else { return Vec::new() };
    let is_unshared = |pool: &KeyRange| {
        view.free_count(me, *pool) == 1 && heirs.iter().all(|id| view.free_count(*id, *pool) == 0)
    };
    let pools = Layout::of(view).pools().filter(is_unshared).take(limits::MOVES_MAX);
    plan_last_addresses(view, me, pools.map(|pool| (*heir, pool.first_address())), held_in)
}

/// True if a server should not disown addresses of this pool now.
fn must_wait(globals: &Globals, pool: KeyRange) -> bool {
    // Keys may wait for weeks (AV-S3, AV-S8). The rest of their pool is balanced meanwhile.
    let may_wait = globals.spaces.is_ipv6(pool.vpn) || waits_for_unseen(globals);
    let serves = |id| globals.members.get(&id).is_some_and(MemberRecord::serves);
    let epoch_index = globals.assertion.map_or(0, |assertion| assertion.index);
    let is_moving = |(_, ownership)| match ownership {
        // A server that was lost in the middle of a move delays that move by its whole authority.
        Ownership::Disowned { last, index } => {
            !may_wait && last.is_none_or(serves) || last.is_some_and(serves) && index > epoch_index
        }
        Ownership::Owned(_) | Ownership::Reserved => false,
    };
    moves_are_suspended(globals) || globals.ownership.within(pool).any(is_moving)
}

/// For a drained server: disowns everything that it owns, free or not, except for addresses on
/// offer. It begins when the server has no client buckets left. From then on the server makes no
/// new offers from these ranges ([`Globals::gives_away`]), so no disown breaks an offer.
fn plan_drain(
    globals: &Globals,
    me: MemberId,
    held_in: impl Fn(KeyRange) -> Vec<LeaseKey>,
) -> Vec<Command> {
    if !globals.gives_away(me) {
        return Vec::new();
    }
    let owned =
        globals.ownership.iter().filter(|(_, ownership)| *ownership == Ownership::Owned(me));
    let pieces = owned.flat_map(|(range, _)| without(range, &held_in(range)));
    pieces.map(|piece| Command::Disown { range: piece }).take(limits::MOVES_MAX).collect()
}

/// Everything that must still happen before a drained member can be stopped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DrainLeft {
    /// Number of client buckets that the member still has.
    pub buckets: usize,
    /// Number of addresses that the member still owns.
    pub owned: u64,
    /// Number of addresses that the member has disowned and that have no new owner yet.
    pub moving: u64,
    /// Number of other servers in contact that have not settled all steps of the drain.
    pub unsettled: usize,
}

impl DrainLeft {
    /// True if nothing is left.
    pub fn is_done(self) -> bool {
        self == DrainLeft::default()
    }
}

/// Returns what is left of a drain. `since` is the log index of its newest step: later entries need
/// not be settled.
pub fn drain_left(globals: &Globals, member: MemberId, since: u64) -> DrainLeft {
    let size_where = |counts: &dyn Fn(Ownership) -> bool| -> u64 {
        let ranges = globals.ownership.iter().filter(|(_, ownership)| counts(*ownership));
        ranges.map(|(range, _)| range.size()).sum()
    };
    let others = globals.servers().filter(|(id, other)| *id != member && other.serves());
    DrainLeft {
        buckets: globals.buckets.owners().iter().filter(|owner| **owner == member).count(),
        owned: size_where(&|ownership| ownership == Ownership::Owned(member)),
        moving: size_where(
            &|ownership| matches!(ownership, Ownership::Disowned { last, .. } if last == Some(member)),
        ),
        unsettled: others.filter(|(_, other)| other.settled_index < since).count(),
    }
}

/// Disowns `count` free addresses, from the end of the ranges that this server owns in the pool.
fn disown_from_the_end(
    view: &impl LedgerView,
    me: MemberId,
    pool: KeyRange,
    mut count: u64,
    held_in: &impl Fn(KeyRange) -> Vec<LeaseKey>,
    commands: &mut Vec<Command>,
) {
    let owned: Vec<KeyRange> = view
        .globals()
        .ownership
        .within(pool)
        .filter(|(_, ownership)| *ownership == Ownership::Owned(me))
        .map(|(part, _)| part)
        .collect();
    for part in owned.into_iter().rev() {
        if count == 0 {
            return;
        }
        let free = view.free_count(me, part);
        let given = if free <= count { part } else { tail_with_free(view, me, part, count) };
        count = count.saturating_sub(view.free_count(me, given));
        for piece in without(given, &held_in(given)) {
            commands.push(Command::Disown { range: piece });
        }
    }
}

/// The shortest end of `range` with at least `count` free addresses, found by bisection.
fn tail_with_free(view: &impl LedgerView, me: MemberId, range: KeyRange, count: u64) -> KeyRange {
    let (mut low, mut high) = (u32::from(range.first), u32::from(range.last));
    while low < high {
        let middle = low + (high - low).div_ceil(2);
        let tail = range.part(middle.into(), range.last);
        if view.free_count(me, tail) >= count {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    range.part(low.into(), range.last)
}

/// The parts of a range that are left without these addresses. The addresses must ascend.
fn without(range: KeyRange, held: &[LeaseKey]) -> Vec<KeyRange> {
    range.without(held.iter().copied().map(KeyRange::one))
}

/// For the leader: the bucket map that the servers in contact should have, if it differs from the
/// present one [AV-Q7]. A server without own addresses cannot serve new clients, so it gets no
/// buckets while others have addresses. Nor does a `deaf` one, unless all are.
pub fn plan_buckets(globals: &Globals, deaf: &[MemberId]) -> Option<Command> {
    let mut sharing = globals.sharing();
    if sharing.iter().any(|id| !deaf.contains(id)) {
        sharing.retain(|id| !deaf.contains(id));
    }
    let owners: BTreeSet<MemberId> = globals
        .ownership
        .iter()
        .filter_map(|(_, ownership)| match ownership {
            Ownership::Owned(owner) => Some(owner),
            _ => None,
        })
        .collect();
    let able: Vec<MemberId> = sharing.iter().copied().filter(|id| owners.contains(id)).collect();
    let buckets = globals.buckets.shared_by(if able.is_empty() { &sharing } else { &able });
    (buckets != globals.buckets).then_some(Command::SetBuckets { buckets })
}

fn listed(addresses: Vec<LeaseKey>, command: fn(Vec<LeaseKey>) -> Command) -> Vec<Command> {
    if addresses.is_empty() { Vec::new() } else { vec![command(addresses)] }
}
