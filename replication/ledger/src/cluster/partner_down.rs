//! Partner-down: a server continues as the only voter after an assertion of an operator.
//!
//! The survivor begins a new epoch as its only voter. It may lack entries that the others
//! committed. The others may also have extended their promises, or may still do so.
//!
//! The survivor first applies all of its log. The first command of the new epoch is then
//! [`PartnerDown`]. It removes all other members, which count as lost from then on, so that
//! [`crate::leases::reuse`] waits for them as for any lost member. Some ranges belong to the
//! survivor only if the uncommitted end of its log counts. They are disowned until the wait is
//! over. `plan_assertion` in `replication/member` finds them by comparing the two states.
//!
//! The rules are in section 5 of docs/develop/promises.md. In a *lossy recovery* the survivor may
//! lack committed entries, so there may be promises of full length that it never saw. They may last
//! as long as the longest lease that was configured since it lost contact. Until then no client
//! gets an ended address. Two consequences are easily missed:
//!
//! - *Free addresses of the lost members* may be promised for a full lease after a lossy recovery.
//!   So they wait as long as ended addresses, although the survivor's ledger shows them as free.
//! - *The survivor's authority may have run out.* Then the others may have given away any address
//!   that it had promised. So it gives out no address, and renews only promises of the new epoch.
//!
//! This module does not check whether the others are really down. Before the assertion, every path
//! to them is tried and the operator confirms it.

use crate::{Binding, Globals, KeyRange, LeaseKey, MemberId, Settings, Timestamp, VpnNumber};
use serde::{Deserialize, Serialize};

/// The first command of a new epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartnerDown {
    /// The new epoch. The command is refused if the present epoch is not lower.
    pub epoch: u64,
    /// The only voter of the new epoch.
    pub survivor: MemberId,
    /// The log index up to which the survivor's entries were known to be committed.
    pub known_index: u64,
    /// Ranges that the survivor owns only by entries that were not known to be committed, or that
    /// it may not use for another reason.
    pub set_aside: Vec<KeyRange>,
    /// Promises that exist only by entries that were not known to be committed, or that the
    /// survivor tried to end.
    pub ended: Vec<LeaseKey>,
    /// Set if the survivor may lack committed entries: the cluster was not a pair, or may not have
    /// been one.
    pub lossy: Option<LossyRecovery>,
}

/// The facts that decide how long a lossy recovery waits, and for what.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LossyRecovery {
    /// The longest lease that any configuration may have permitted since the survivor lost contact,
    /// in seconds. The survivor's own configuration counts in any case.
    pub lease_seconds_max: u32,
    /// True if the survivor's own authority had run out.
    pub authority_over: bool,
}

/// The newest assertion of a partner-down or of lost entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assertion {
    /// The moment of the assertion, by the log's time; that of an earlier one while its wait lasts.
    pub at: Timestamp,
    /// The log index of the assertion.
    pub index: u64,
    /// The member that survived.
    pub survivor: MemberId,
    /// The log index up to which no committed entry is missing.
    pub known_index: u64,
    /// Set if committed entries may be missing.
    pub lossy: Option<LossyRecovery>,
    /// The end of the wait after a lossy recovery, by the log's time; equal to `at` if it is not
    /// lossy.
    pub wait_until: Timestamp,
    /// True if this assertion or an earlier one was lossy. Members of an earlier epoch may then
    /// have committed promises that are missing here.
    pub lacks_entries: bool,
    /// The end of the wait for IPv6, if that is later than `wait_until` [AV-S8].
    pub ipv6_wait_until: Timestamp,
}

impl Assertion {
    /// The end of the wait for IPv6. It includes that of IPv4, which has the MCLT and the longest
    /// lease that the operator has stated.
    pub fn last_wait_until(&self) -> Timestamp {
        self.wait_until.max(self.ipv6_wait_until)
    }

    /// This assertion, with the part of an earlier one's wait that is not over at `now`. A later
    /// partner-down does not end the promises that the first survivor never saw.
    pub(crate) fn follows(mut self, earlier: Option<Assertion>, now: Timestamp) -> Assertion {
        let Some(earlier) = earlier else { return self };
        // Entries that the survivor of an earlier assertion lacked are still missing, so the lower
        // index counts.
        self.known_index = self.known_index.min(earlier.known_index);
        self.lacks_entries |= earlier.lacks_entries;
        let Some(unseen) = earlier.lossy.filter(|_| now < earlier.last_wait_until()) else {
            return self;
        };
        if !self.lossy.is_some_and(|lossy| lossy.authority_over) {
            // Promises since the first assertion are known.
            self.at = earlier.at;
        }
        self.wait_until = self.wait_until.max(earlier.wait_until);
        self.ipv6_wait_until = self.ipv6_wait_until.max(earlier.ipv6_wait_until);
        self.lossy = Some(match self.lossy {
            Some(lossy) => LossyRecovery {
                lease_seconds_max: lossy.lease_seconds_max.max(unseen.lease_seconds_max),
                authority_over: lossy.authority_over || unseen.authority_over,
            },
            None => unseen,
        });
        self
    }
}

/// True while promises of full length may exist that the survivor never saw. IPv6 may wait
/// longer: see [`waits_for_unseen_in`].
pub fn waits_for_unseen(globals: &Globals) -> bool {
    unseen_until(globals, false).is_some()
}

/// The same for the keys of this VPN or IPv6 space.
pub fn waits_for_unseen_in(globals: &Globals, vpn: VpnNumber) -> bool {
    unseen_until(globals, globals.spaces.is_ipv6(vpn)).is_some()
}

/// The end of that wait for one family, while it lasts.
// [AV-S8] A prefix lifetime of 30 days must not stop the reuse of IPv4 addresses.
pub fn unseen_until(globals: &Globals, is_ipv6: bool) -> Option<Timestamp> {
    let assertion = globals.assertion.as_ref().filter(|assertion| assertion.lossy.is_some())?;
    let until = if is_ipv6 { assertion.last_wait_until() } else { assertion.wait_until };
    (globals.log_time.at < until).then_some(until)
}

/// True if the binding's newest promise was made in this epoch.
pub(crate) fn promised_in_this_epoch(globals: &Globals, binding: &Binding) -> bool {
    globals.assertion.is_none_or(|assertion| binding.cltt.log_time() > assertion.at)
}

/// True if the survivor may renew only promises of this epoch. Its authority had run out, so others
/// may have promised its addresses, and these promises may still run.
pub fn renews_only_its_own(globals: &Globals, vpn: VpnNumber) -> bool {
    let over = |lossy: LossyRecovery| lossy.authority_over;
    waits_for_unseen_in(globals, vpn) && globals.assertion.and_then(|a| a.lossy).is_some_and(over)
}

/// The longest lease that these settings permit, in seconds; 0xffffffff is infinity. Promises to
/// BOOTP clients, which never end, do not count.
pub fn lease_seconds_max(globals: &Globals) -> u32 {
    configured_lease_seconds(globals).max().unwrap_or(0)
}

/// The longest valid lifetime that these settings permit. None without an IPv6 subnet.
pub fn valid_seconds_max(globals: &Globals) -> Option<u32> {
    let Settings { ipv6, classes, .. } = &globals.settings;
    let of_subnets = ipv6.subnets.iter().map(|subnet| subnet.lifetimes.valid_seconds).max()?;
    let pools = ipv6.subnets.iter().flat_map(|subnet| &subnet.pools).map(|pool| &pool.rules);
    let pools = pools.chain(ipv6.prefix_pools.iter().map(|pool| &pool.rules));
    let of_some = pools.clone().flat_map(|rules| &rules.conditionals);
    let of_some = of_some.chain(ipv6.subnets.iter().flat_map(|subnet| &subnet.conditionals));
    let others =
        pools.map(|rules| rules.lifetimes).chain(classes.iter().map(|it| it.ipv6.lifetimes));
    let others = others.chain(of_some.map(|when| when.lifetimes)).filter_map(|it| it.valid_seconds);
    others.chain([of_subnets, globals.host_valid_seconds_max]).max()
}

/// The longest finite lease that these settings permit, in seconds, but at least the largest MCLT.
pub(crate) fn finite_lease_seconds_max(globals: &Globals) -> u32 {
    let finite = configured_lease_seconds(globals).filter(|seconds| *seconds < u32::MAX);
    finite.max().unwrap_or(0).max(globals.settings.mclt_max_seconds)
}

/// The longest lease times of all subnets, pools, classes and hosts, in seconds.
fn configured_lease_seconds(globals: &Globals) -> impl Iterator<Item = u32> + '_ {
    let of_subnets = globals.settings.subnets.iter().flat_map(|subnet| {
        let of_pools = subnet.pool_rules.iter().map(|rules| rules.lease.seconds_max());
        let of_some = subnet.all_conditionals().map(|when| when.lease.seconds_max());
        of_pools.chain(of_some).chain([subnet.lease.max_seconds, subnet.lease.default_seconds])
    });
    let of_classes = globals.settings.classes.iter().map(|class| class.lease.seconds_max());
    of_subnets.chain(of_classes).chain([globals.host_lease_seconds_max])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Class, Condition, LeaseTimeOverrides, LeaseTimes, PoolRules, Prefix, Subnet};
    use std::net::Ipv4Addr;

    #[test]
    fn the_longest_lease_is_that_of_whatever_place_says_the_longest() {
        let prefix = Prefix { address: Ipv4Addr::new(10, 0, 0, 0), len: 24 };
        let check =
            |of_subnet, of_pool: LeaseTimeOverrides, of_class: LeaseTimeOverrides, expected| {
                let mut subnet = Subnet::new(prefix);
                subnet.lease = LeaseTimes { max_seconds: of_subnet, ..LeaseTimes::default() };
                subnet.pool_rules =
                    vec![PoolRules { lease: of_pool, ..PoolRules::new(prefix.range()) }];
                let class = Class { lease: of_class, ..Class::new("a", Condition::default()) };
                let mut globals = Globals::default();
                globals.settings.subnets = vec![subnet];
                globals.settings.classes = vec![class];
                assert_eq!(lease_seconds_max(&globals), expected);
            };
        let silent = LeaseTimeOverrides::default();
        let max = LeaseTimeOverrides { max_seconds: Some(200_000), ..silent };
        let min = LeaseTimeOverrides { min_seconds: Some(300_000), ..silent };
        check(90_000, silent, silent, 90_000);
        check(90_000, max, silent, 200_000);
        check(90_000, max, min, 300_000);
        check(400_000, max, min, 400_000);
    }
}
