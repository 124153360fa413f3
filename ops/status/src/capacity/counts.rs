//! Counts the addresses of a range that clients can get. It reads no lease.

use crate::evidence::{has_quorum, is_in_service};
use crate::report::Reports;
use ops_api::cluster::{Cluster, Member, MemberRole};
use replication_ledger::{
    Globals, KeyRange, Layout, LeaseKey, LedgerView, MemberId, Ownership, wait_of_unassigned,
    waiting_keys,
};
use server_rules::supply::skipped_addresses;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The servers that own free addresses, and which of them can assign theirs.
#[derive(Clone, Debug, Default)]
pub struct Owners {
    all: Vec<MemberId>,
    assigning: Vec<MemberId>,
    /// Addresses without an owner can get one, because the servers have a quorum.
    can_move: bool,
    skipped: BTreeSet<LeaseKey>,
}

impl Owners {
    /// Finds the owners in this state of the cluster.
    pub fn of(cluster: &Cluster, reports: &Reports, globals: &Globals) -> Owners {
        let withholds = |server: &Member| match server.id == cluster.member {
            true => cluster.keeps_back_until.is_some(),
            false => reports.of(server.id).latest().is_some_and(|own| own.withholds_addresses),
        };
        let servers = cluster.members.iter().filter(|member| member.role == MemberRole::Server);
        let assigning = servers.filter(|server| is_in_service(server) && !withholds(server));
        Owners {
            all: globals
                .servers()
                .filter(|(_, server)| !server.removed)
                .map(|(id, _)| id)
                .collect(),
            can_move: assigning.clone().any(has_quorum),
            assigning: assigning.map(|server| MemberId(server.id)).collect(),
            skipped: skipped_addresses(globals),
        }
    }

    /// True if a client can get the unassigned addresses of this part, perhaps after a transfer.
    fn can_assign(&self, part: KeyRange, ownership: Ownership, view: &impl LedgerView) -> bool {
        match ownership {
            Ownership::Owned(owner) => self.assigning.contains(&owner),
            Ownership::Disowned { last, .. } => {
                // The last owner must confirm the transfer, unless its loss is committed.
                let blocks = |last: MemberId| {
                    !self.assigning.contains(&last)
                        && view.globals().members.get(&last).is_some_and(|server| server.serves())
                };
                self.can_move
                    && !last.is_some_and(blocks)
                    && wait_of_unassigned(view, part.first_address()).is_none()
            }
            Ownership::Reserved => false,
        }
    }
}

/// The numbers of addresses or prefixes in some pools.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The most leases at once. That is 2^32 for a /64 of addresses.
    pub size: u64,
    /// The unassigned ones that each server owns, whether or not it is running.
    pub owned: BTreeMap<MemberId, u64>,
    /// Those that a new client can get now.
    pub available: u64,
    /// Those that are neither assigned nor reserved, but that no client can get now.
    pub held: u64,
    /// The held prefixes that overlap leases of another length [AV-S3].
    pub waiting: u64,
}

impl Counts {
    /// Counts these keys, which must not overlap.
    pub fn of(
        keys: impl IntoIterator<Item = KeyRange>,
        view: &impl LedgerView,
        owners: &Owners,
    ) -> Counts {
        let owned = owners.all.iter().map(|owner| (*owner, 0)).collect();
        let mut counts = Counts { owned, ..Counts::default() };
        keys.into_iter().for_each(|range| counts.count(range, view, owners));
        counts
    }

    /// Counts all IPv4 pools.
    pub fn of_ipv4(view: &impl LedgerView, owners: &Owners) -> Counts {
        Counts::of(view.globals().settings.pools(), view, owners)
    }

    fn count(&mut self, range: KeyRange, view: &impl LedgerView, owners: &Owners) {
        self.size += range.size();
        for (owner, count) in &mut self.owned {
            *count += view.free_count(*owner, range);
        }
        let is_ipv6 = view.globals().spaces.is_ipv6(range.vpn);
        for (part, ownership) in view.globals().ownership.within(range) {
            if ownership == Ownership::Reserved {
                continue;
            }
            let skipped = owners.skipped.range(part.first_address()..=part.last_address());
            let skipped = skipped.filter(|key| view.is_free(**key)).count() as u64;
            let unassigned = view.unassigned_count(part).saturating_sub(skipped);
            let is_waiting = is_ipv6 && waiting_keys(view, part) > 0;
            // After a length was changed and changed back, such a part can have leases of its own.
            self.waiting += if is_waiting { unassigned } else { 0 };
            match !is_waiting && owners.can_assign(part, ownership, view) {
                true => self.available += unassigned,
                false => self.held += unassigned,
            }
        }
    }

    /// Returns the value of the released `free` fields, which includes a lost server's addresses.
    pub fn free(&self) -> u64 {
        self.owned.values().sum()
    }

    /// True if the pools are too large ever to run out.
    pub(crate) fn is_unlimited(&self) -> bool {
        u32::try_from(self.size).is_err()
    }
}

impl<'a> std::iter::Sum<&'a Counts> for Counts {
    fn sum<I: Iterator<Item = &'a Counts>>(all: I) -> Counts {
        let mut sum = Counts::default();
        for Counts { size, owned, available, held, waiting } in all {
            sum.size += size;
            sum.available += available;
            sum.held += held;
            sum.waiting += waiting;
            for (owner, count) in owned {
                *sum.owned.entry(*owner).or_default() += count;
            }
        }
        sum
    }
}

/// A pool in which some server can assign no address.
#[derive(Debug)]
pub struct UnsharedPool {
    /// Its first address; `None` for IPv6.
    pub(crate) first: Option<Ipv4Addr>,
    /// The addresses that each server can assign.
    pub(crate) free: BTreeMap<u64, u64>,
}

impl UnsharedPool {
    /// Finds these pools, in the parts in which the servers balance them.
    pub fn all(view: &impl LedgerView, owners: &Owners) -> Vec<UnsharedPool> {
        let of_pool = |pool: KeyRange| {
            let count = move |id: &MemberId| match owners.assigning.contains(id) {
                true => (id.0, view.free_count(*id, pool)),
                false => (id.0, 0),
            };
            let free = owners.all.iter().map(count);
            free.clone().any(|(_, count)| count == 0).then(|| UnsharedPool {
                first: (!view.globals().spaces.is_ipv6(pool.vpn)).then_some(pool.first),
                free: free.collect(),
            })
        };
        Layout::of(view).pools().filter_map(of_pool).collect()
    }
}

/// A server in service has no free address in a pool.
#[derive(Debug)]
pub struct Shortage {
    /// A reachable server has enough free addresses to transfer some without a request.
    pub has_donor: bool,
    /// The unavailable servers that own free addresses of the pool.
    pub absent_owners: Vec<MemberId>,
}

impl Shortage {
    /// Returns the shortage in one of [`Layout::pools`], if there is one.
    pub fn of(pool: KeyRange, view: &impl LedgerView, reachable: &[MemberId]) -> Option<Shortage> {
        let globals = view.globals();
        let (mut is_short, mut has_donor, mut absent_owners) = (false, false, Vec::new());
        for (id, server) in globals.servers() {
            let free = view.free_count(id, pool);
            if server.serves() && reachable.contains(&id) {
                is_short |= free == 0 && !globals.draining.contains(&id);
                // [AV-Q5] A server's last address moves only when a client needs it.
                has_donor |= free >= 2;
            } else if free > 0 {
                absent_owners.push(id);
            }
        }
        is_short.then_some(Shortage { has_donor, absent_owners })
    }
}
