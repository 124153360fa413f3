//! Collects the leases that one message reports together.
//!
//! RFC 5007 groups leases by DUID and link. But a message has room for one set of relay data, from
//! which a router makes the routes of all its prefixes. A device that copies a neighbour's DUID
//! would then get the neighbour's route. So leases on different lines are different clients here.

use crate::leasequery::binding_options::is_leased;
use crate::limits::LEASES_PER_ANSWER_MAX;
use replication_ledger::{Binding, Details6, LedgerView, Present, Settings6, Subnet6};
use server_wire::v6::OptionCode;
use std::net::Ipv6Addr;

/// An IPv6 binding.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lease<'v> {
    pub(super) binding: &'v Binding,
    pub(super) details: &'v Details6,
}

impl<'v> Lease<'v> {
    pub(super) fn of(binding: &'v Binding) -> Option<Lease<'v>> {
        Some(Lease { binding, details: binding.ipv6()? })
    }

    pub(super) fn runs(self, view: &impl LedgerView, now: Present) -> bool {
        is_leased(self.binding, view, now)
    }

    pub(super) fn relay_option(self, code: OptionCode) -> Option<&'v [u8]> {
        self.details.path().option(code.0)
    }

    /// Returns an address of the client's link. An imported prefix may have none.
    pub(super) fn link(self) -> Option<Ipv6Addr> {
        let (prefix, path) = (self.details.prefix, self.details.path());
        let stored = Some(self.details.link()).filter(|link| !link.is_unspecified());
        stored.or(prefix.is_address().then_some(prefix.address)).or_else(|| path.link_address())
    }

    pub(super) fn subnet(self, settings: &Settings6) -> Option<&Subnet6> {
        settings.subnet_of(self.details.vpn(), self.link()?)
    }

    /// True unless the leases are known to be on different links.
    pub(super) fn shares_link(self, other: Lease<'_>, settings: &Settings6) -> bool {
        let subnets = || self.subnet(settings).zip(other.subnet(settings));
        self.details.vpn() == other.details.vpn()
            && (self.link().zip(other.link()).is_none_or(|(one, other)| one == other)
                || subnets().is_some_and(|(one, other)| is_same_link(one, other)))
    }

    /// True if the relay data of either lease leads to the client of both. Redundant relay agents
    /// differ in their Relay-ID, so it counts only under `identify_by = "interface-id"`.
    pub(super) fn shares_line(self, other: Lease<'_>) -> bool {
        fn line(lease: Lease<'_>) -> (Option<Ipv6Addr>, [Option<&[u8]>; 3]) {
            let peer = lease.details.path().hops().last().map(|hop| hop.peer_address);
            let codes =
                [OptionCode::INTERFACE_ID, OptionCode::REMOTE_ID, OptionCode::SUBSCRIBER_ID];
            (peer, codes.map(|code| lease.relay_option(code)))
        }
        let is_per_relay = [self, other].iter().any(|it| it.binding.client.names_relay_interface());
        let shares_relay =
            || self.relay_option(OptionCode::RELAY_ID) == other.relay_option(OptionCode::RELAY_ID);
        self.binding.hardware == other.binding.hardware
            && (self.details.path() == other.details.path()
                || line(self) == line(other) && (!is_per_relay || shares_relay()))
    }

    /// True for a prefix that was given a preferred lifetime of 0: its pool no longer serves its
    /// link, and its IA has a replacement among `leases`.
    pub(super) fn is_deprecated(self, leases: &[Lease<'_>], settings: &Settings6) -> bool {
        let Lease { binding, details } = self;
        let replaces = |other: &Lease<'_>| {
            other.binding.cltt > binding.cltt && other.binding.client == binding.client
        };
        let delegates =
            |subnet| settings.prefix_pools_of(subnet).any(|it| it.delegates(details.prefix));
        let has_left = |own| {
            let mut shared = settings.subnets.iter().filter(|other| is_same_link(own, other));
            !(delegates(own) || own.network.is_some() && shared.any(delegates))
        };
        leases.iter().any(replaces)
            && settings.prefix_pool_of(details.vpn(), details.prefix).is_some()
            && self.subnet(settings).is_some_and(has_left)
    }
}

pub(super) fn is_same_link(one: &Subnet6, other: &Subnet6) -> bool {
    (one.prefix == other.prefix || one.network.is_some() && one.network == other.network)
        && one.vpn == other.vpn
}

/// Returns the held records of a DUID, as many as one message reports.
pub(super) fn held_by<'v>(
    view: &'v impl LedgerView,
    duid: &'v [u8],
) -> impl Iterator<Item = &'v Binding> {
    // The journal's records come first, in any state.
    crate::records::recent(view.bindings_of_duid(duid))
        .filter(|binding| binding.is_held())
        .take(LEASES_PER_ANSWER_MAX)
}

/// The running leases of one client on one line.
#[derive(Debug)]
pub(super) struct Client<'v> {
    pub(super) leases: Vec<Lease<'v>>,
    /// The number of records that were read for it.
    held_len: usize,
}

impl<'v> Client<'v> {
    /// [Y-06] Returns the client of this lease.
    pub(super) fn of(lease: Lease<'v>, view: &'v impl LedgerView, now: Present) -> Client<'v> {
        let settings = &view.globals().settings.ipv6;
        let mut held_len = 0;
        let others = held_by(view, lease.details.duid())
            .inspect(|_| held_len += 1)
            .filter(|other| other.address != lease.binding.address)
            .filter_map(Lease::of)
            .filter(|other| other.shares_line(lease) && other.shares_link(lease, settings));
        let leases =
            std::iter::once(lease).chain(others).filter(|lease| lease.runs(view, now)).collect();
        Client { leases, held_len }
    }

    /// False if the DUID has so many leases that some of them may be missing.
    pub(super) fn is_complete(&self) -> bool {
        self.held_len < LEASES_PER_ANSWER_MAX
    }

    /// True if a walk in the order of keys has sent this client before it came to `lease`.
    /// `was_met` says whether the walk certainly stopped at a binding. In doubt, a client is sent
    /// twice.
    pub(super) fn was_sent_before(
        &self,
        lease: Lease<'_>,
        was_met: impl Fn(&Binding) -> bool,
    ) -> bool {
        let mut bindings = self.leases.iter().map(|other| other.binding);
        // Near the limit, the client may have been incomplete a moment ago.
        self.held_len <= LEASES_PER_ANSWER_MAX / 2
            && bindings.any(|other| other.address < lease.binding.address && was_met(other))
    }
}
