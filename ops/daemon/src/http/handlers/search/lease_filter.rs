//! Decides which leases of either address family match a search.

use ops_api::lease_summary::LeaseKind;
use ops_console::makers::Makers;
use ops_console::terms::Term;
use ops_status::cidr::Cidr;
use ops_status::lease_counts::{Group, LeaseCounts, link_of};
use replication_ledger::{Binding, BindingState, PrefixPool, VpnNumber};

/// The codes of Circuit ID, Remote ID and Subscriber-ID in option 82.
const SUB_OPTIONS: [u8; 3] = [1, 2, 6];

/// A lease must meet all conditions that are set.
pub(super) struct LeaseFilter<'a> {
    pub(super) makers: &'a Makers,
    pub(super) terms: Vec<Term>,
    pub(super) kind: Option<LeaseKind>,
    pub(super) vpn: Option<VpnNumber>,
    pub(super) subnet: Option<Cidr>,
    pub(super) prefix_pool: Option<PrefixPool>,
    pub(super) only_active: bool,
}

impl LeaseFilter<'_> {
    /// Checks the conditions that are the same for all leases in a key space.
    pub(super) fn admits_space(&self, kind: LeaseKind, vpn: VpnNumber) -> bool {
        let is_of_pool = |pool: &PrefixPool| kind == LeaseKind::Prefix && pool.vpn.number() == vpn;
        self.kind.is_none_or(|own| own == kind)
            && self.vpn.is_none_or(|own| own == vpn)
            && self.subnet.is_none_or(|it| it.address().is_ipv4() == (kind == LeaseKind::Ipv4))
            && self.prefix_pool.as_ref().is_none_or(is_of_pool)
    }

    /// Checks the remaining conditions.
    pub(super) fn admits(&self, binding: &Binding) -> bool {
        let is_in = |pool: &PrefixPool| binding.ipv6().is_some_and(|it| pool.delegates(it.prefix));
        (!self.only_active || binding.state == BindingState::Active)
            && self.subnet.is_none_or(|subnet| subnet.contains(link_of(binding)))
            && self.prefix_pool.as_ref().is_none_or(is_in)
            && self.terms.iter().all(|term| self.has(binding, term))
    }

    fn has(&self, binding: &Binding, term: &Term) -> bool {
        let sub_options = SUB_OPTIONS.into_iter().filter_map(|code| binding.relay_sub_option(code));
        let client = binding.ipv6().map(|it| it.duid()).or_else(|| binding.client.identifier());
        let lease = Cidr::of_lease(binding);
        term.is_in_text(binding.details.host_name())
            || term.is_in_text(binding.details.vendor_class_identifier())
            || term.is_in_hardware(binding.hardware.octets(), self.makers)
            || term.matches_prefix(lease.address(), lease.length())
            || sub_options.chain(client).any(|id| term.is_in_identifier(id))
    }

    /// True if some leases of this group may match.
    pub(super) fn may_admit(&self, group: &Group) -> bool {
        let overlap = |(a, b): (Cidr, Cidr)| a.contains(b.address()) || b.contains(a.address());
        self.admits_space(group.kind, group.vpn)
            && self.subnet.zip(group.subnet).is_none_or(overlap)
            && self.prefix_pool.as_ref().is_none_or(|pool| group.prefix_pool == Some(pool.prefix))
    }

    /// Returns the number of matches, if the counts determine it.
    pub(super) fn total(&self, counts: &LeaseCounts) -> Option<u64> {
        let tallies = counts.tallies.iter().filter(|tally| self.may_admit(&tally.group));
        let matches = tallies.map(|tally| {
            let is_whole = self.subnet.map(Cidr::length) <= tally.group.subnet.map(Cidr::length);
            is_whole.then_some(if self.only_active { tally.active } else { tally.all })
        });
        if self.terms.is_empty() { matches.sum() } else { None }
    }
}
