//! The position of a bulk answer in the ledger, as the ledger was when the query arrived.
//!
//! An answer may have a million bindings, and its requestor may take minutes to read them. Bindings
//! change meanwhile. Still, the answer must show one state, with each address at most once, and
//! must cost almost nothing while nobody reads.
//!
//! When the query arrives, the cursor takes a snapshot of the ledger. Then it remembers which
//! address is next. Each step reads the present bindings from there on. A binding that has not
//! changed since the query is written immediately. One that has changed is read from the snapshot
//! between two steps, and written in the next step.
//!
//! Consider before a change:
//! - Bindings are never removed from a ledger. So every binding of the snapshot is also in the
//!   present ledger, and the cursor finds it there.
//! - While a step reads the present ledger, no entry can be applied. So a step reads a limited
//!   number of bindings, and the disk is read between two steps.

use super::dhcp_state::state_while_free;
use crate::leasequery::scope::Scope;
use replication_ledger::{
    Binding, BindingKey, BindingState, Layout, LedgerView, MemberId, PastUnreadable, PastView,
    Reserved, VpnAddress, VpnNumber, VpnRange,
};
use server_wire::DhcpState;
use std::net::Ipv4Addr;

/// The number of bindings that one step reads.
pub(crate) const STEP_LEN: usize = 128;

/// Iterates over the ledger as it was when the query arrived.
#[derive(Debug)]
pub(crate) struct Cursor<P> {
    past: P,
    walk: Walk,
    /// Bindings that have changed since the query. They will be read from the snapshot.
    changed: Vec<(VpnAddress, DhcpState)>,
    /// Bindings that were read from the snapshot. The next step writes them.
    recalled: Vec<(VpnAddress, DhcpState, Option<Binding>)>,
}

#[derive(Debug)]
enum Walk {
    /// Addresses of records with a key, some hundred at a time.
    Listed {
        /// The key for the next addresses. `None` when there are no more.
        key: Option<BindingKey>,
        /// The last listed address.
        last: Option<VpnAddress>,
        /// Listed addresses that are not written yet, with the next one at the end.
        ahead: Vec<VpnAddress>,
    },
    /// Every configured address.
    Configured(ConfiguredWalk),
}

#[derive(Debug)]
struct ConfiguredWalk {
    ranges: Vec<UniformRange>,
    /// The range in `ranges` that contains `next`.
    position: usize,
    next: VpnAddress,
    /// True if addresses without a binding are skipped.
    only_records: bool,
}

/// Neighbouring configured addresses that have the same state while no client has them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UniformRange {
    range: VpnRange,
    free: DhcpState,
}

/// One address as it was when the query arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Found<'a> {
    /// The address.
    pub(crate) address: VpnAddress,
    /// Its record. `None` if it was never leased.
    pub(crate) binding: Option<&'a Binding>,
    /// Its state while no client has it. It has no meaning in an answer by key.
    pub(crate) free: DhcpState,
}

impl<P: PastView> Cursor<P> {
    /// Returns a cursor over every record with this key.
    pub(crate) fn of_key(past: P, key: BindingKey) -> Cursor<P> {
        Cursor::new(past, Walk::Listed { key: Some(key), last: None, ahead: Vec::new() })
    }

    /// Returns a cursor over every configured address. With `only_records`, over those that were
    /// ever leased.
    pub(crate) fn of_ranges(past: P, ranges: Vec<UniformRange>, only_records: bool) -> Cursor<P> {
        Cursor::new(past, Walk::Configured(ConfiguredWalk::new(ranges, only_records)))
    }

    fn new(past: P, walk: Walk) -> Cursor<P> {
        Cursor { past, walk, changed: Vec::new(), recalled: Vec::new() }
    }

    /// Returns the ledger as it was when the query arrived.
    pub(crate) fn past(&self) -> &P {
        &self.past
    }

    /// True when the answer is complete.
    pub(crate) fn is_at_end(&self) -> bool {
        let walked = match &self.walk {
            Walk::Listed { key, ahead, .. } => key.is_none() && ahead.is_empty(),
            Walk::Configured(walk) => walk.is_at_end(),
        };
        walked && self.changed.is_empty() && self.recalled.is_empty()
    }

    /// Reads from the snapshot what the next step needs. Must be called before each
    /// [`step`](Self::step), and never while the present ledger is locked.
    ///
    /// # Errors
    /// The snapshot cannot be read any more.
    pub(crate) fn recall(&mut self) -> Result<(), PastUnreadable> {
        if let Walk::Listed { key, last, ahead } = &mut self.walk
            && ahead.is_empty()
            && let Some(wanted) = key
        {
            *ahead = self.past.addresses(wanted, *last, STEP_LEN)?;
            *last = ahead.last().copied().or(*last);
            if ahead.len() < STEP_LEN {
                *key = None;
            }
            ahead.reverse();
        }
        let only_records =
            matches!(&self.walk, Walk::Configured(ConfiguredWalk { only_records: true, .. }));
        while let Some((address, free)) = self.changed.last().copied() {
            let binding = self.past.binding(address)?;
            self.changed.pop();
            // The address was leased for the first time after the query, so the snapshot has no
            // record.
            if binding.is_some() || !only_records {
                self.recalled.push((address, free, binding));
            }
        }
        Ok(())
    }

    /// Calls `write` with the next addresses, about [`STEP_LEN`] of them, until it returns false
    /// because there is no room.
    // [B-18] Each address is written once. [B-25] One that has changed comes slightly later than
    // its neighbours.
    pub(crate) fn step<V: LedgerView>(
        &mut self,
        view: &V,
        write: &mut impl FnMut(Found<'_>) -> bool,
    ) {
        while let Some((address, free, binding)) = self.recalled.pop() {
            if !write(Found { address, binding: binding.as_ref(), free }) {
                return;
            }
        }
        let mut sieve = Sieve { index: self.past.index(), changed: &mut self.changed, write };
        match &mut self.walk {
            Walk::Listed { ahead, .. } => walk_list(view, ahead, &mut sieve),
            Walk::Configured(walk) => walk.step(view, &mut sieve),
        }
    }
}

/// Writes bindings that have not changed since the query, and collects the others.
struct Sieve<'c, F> {
    index: u64,
    changed: &'c mut Vec<(VpnAddress, DhcpState)>,
    write: &'c mut F,
}

impl<F: FnMut(Found<'_>) -> bool> Sieve<'_, F> {
    /// True if there is room for more.
    fn pass(&mut self, found: Found<'_>) -> bool {
        if found.binding.is_some_and(|binding| binding.changed_index > self.index) {
            self.changed.push((found.address, found.free));
            return true;
        }
        (self.write)(found)
    }
}

fn walk_list<V: LedgerView, F: FnMut(Found<'_>) -> bool>(
    view: &V,
    ahead: &mut Vec<VpnAddress>,
    sieve: &mut Sieve<'_, F>,
) {
    // A list has at most STEP_LEN addresses.
    while let Some(address) = ahead.pop() {
        let free = DhcpState::Available;
        if !sieve.pass(Found { address, binding: view.binding(address), free }) {
            return;
        }
    }
}

impl ConfiguredWalk {
    fn new(ranges: Vec<UniformRange>, only_records: bool) -> ConfiguredWalk {
        let next = ranges.first().map_or(VpnAddress::FIRST, |range| range.range.first_address());
        ConfiguredWalk { ranges, position: 0, next, only_records }
    }

    fn is_at_end(&self) -> bool {
        self.position >= self.ranges.len()
    }

    fn step<V, F>(&mut self, view: &V, sieve: &mut Sieve<'_, F>)
    where
        V: LedgerView,
        F: FnMut(Found<'_>) -> bool,
    {
        let mut left = STEP_LEN;
        while let Some(UniformRange { range, free }) = self.ranges.get(self.position).copied() {
            let here = self.position;
            let inside = |binding: &&Binding| binding.address <= range.last_address();
            let mut records = view.bindings_from(self.next).take_while(inside).peekable();
            while self.position == here {
                if left == 0 {
                    return;
                }
                left -= 1;
                let binding = if self.only_records {
                    records.next()
                } else {
                    records.next_if(|binding| binding.address == self.next)
                };
                let address = match binding {
                    Some(binding) => binding.address,
                    None if self.only_records => {
                        self.advance(range.last_address(), range);
                        break;
                    }
                    None => self.next,
                };
                self.advance(address, range);
                if !sieve.pass(Found { address, binding, free }) {
                    return;
                }
            }
        }
    }

    /// Continues after this address in this range.
    fn advance(&mut self, address: VpnAddress, range: VpnRange) {
        if address < range.last_address() {
            self.next = range.at(Ipv4Addr::from(u32::from(address.ip) + 1));
            return;
        }
        self.position += 1;
        if let Some(entered) = self.ranges.get(self.position) {
            self.next = entered.range.first_address();
        }
    }
}

/// Returns every configured address of these VPNs in ascending order, with its state at member
/// `me`.
// [B-17] These are pools, reservations and addresses of hosts. Each address is in one range.
// [AV-Q5] A lease whose pool is gone counts while it runs.
pub(crate) fn configured_ranges(
    view: &impl LedgerView,
    me: MemberId,
    scope: Scope,
) -> Vec<UniformRange> {
    let globals = view.globals();
    let settings = &globals.settings;
    let reserved = settings.reservations().map(|(address, _)| address);
    let of_hosts = view.hosts().addresses().filter(|a| Reserved::of(view, *a).is_some());
    let reserved = reserved.chain(of_hosts).map(VpnRange::one);
    let ranges = settings.pools().chain(reserved).filter(|range| scope.holds(range.vpn));
    let mut ranges: Vec<VpnRange> = ranges.chain(leases_outside_pools(view, scope)).collect();
    ranges.sort_unstable();
    let mut uniform_ranges: Vec<UniformRange> = Vec::with_capacity(ranges.len());
    let (mut vpn, mut next) = (VpnNumber::GLOBAL, 0u64);
    for range in ranges {
        let (first, last) = (u64::from(u32::from(range.first)), u64::from(u32::from(range.last)));
        // Ranges may overlap. Addresses of an earlier range of the same VPN are left out.
        next = if range.vpn == vpn { next.max(first) } else { first };
        vpn = range.vpn;
        if next > last {
            continue;
        }
        // `next` is at most `last`, so both are valid addresses.
        let rest = range.part(Ipv4Addr::from(next as u32), range.last);
        for (part, ownership) in globals.ownership.within(rest) {
            let start = u64::from(u32::from(part.first));
            if next < start {
                let before = Ipv4Addr::from(start as u32 - 1);
                let gap = range.part(Ipv4Addr::from(next as u32), before);
                add(&mut uniform_ranges, gap, state_while_free(None, me));
            }
            add(&mut uniform_ranges, part, state_while_free(Some(ownership), me));
            next = u64::from(u32::from(part.last)) + 1;
        }
        if next <= last {
            let tail = range.part(Ipv4Addr::from(next as u32), range.last);
            add(&mut uniform_ranges, tail, state_while_free(None, me));
            next = last + 1;
        }
    }
    uniform_ranges
}

/// Returns the active IPv4 leases that are in no pool. It reads one record of each pool.
fn leases_outside_pools(view: &impl LedgerView, scope: Scope) -> Vec<VpnRange> {
    let (mut found, mut next) = (Vec::new(), Some(VpnAddress::FIRST));
    while let Some(first) = next {
        let skipped = view.bindings_from(first).find_map(|binding| {
            let address = binding.address;
            if !binding.is_ipv4() || !scope.holds(address.vpn) {
                return Some(VpnAddress::new(address.vpn, u32::MAX));
            }
            let pool = Layout::of(view).pool_of(address);
            if pool.is_none() && binding.state == BindingState::Active {
                found.push(VpnRange::one(address));
            }
            pool.map(|pool| pool.last_address())
        });
        next = skipped.and_then(|last| last.to_bits().checked_add(1)).map(VpnAddress::from_bits);
    }
    found
}

/// Appends a range, or extends the last one if the state is the same.
fn add(uniform_ranges: &mut Vec<UniformRange>, range: VpnRange, free: DhcpState) {
    if let Some(before) = uniform_ranges.last_mut()
        && (before.free, before.range.vpn) == (free, range.vpn)
        && u32::from(before.range.last).checked_add(1) == Some(u32::from(range.first))
    {
        before.range.last = range.last;
        return;
    }
    uniform_ranges.push(UniformRange { range, free });
}

#[cfg(test)]
mod tests;
