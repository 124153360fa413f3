//! Compares the replies to a DHCPv6 client, and makes the ledger follow the old server's leases.

use super::{Case, decode, options, summary};
use crate::cause::{Cause, Difference};
use crate::excess::exceeded_limits;
use crate::findings::Step;
use crate::lease_times::{self, Circumstances};
use crate::ledger::OldLease;
use crate::placement::{self, Place, Recipient};
use crate::replay::Replay;
use crate::report::Family;
use crate::server::Decision;
use replication_ledger::{
    Bind, ClientKey, Details, Details6, HardwareAddress, Identity6, LedgerTable, Prefix6,
    REPLY_SECONDS, RequestedNames, VpnNumber,
};
use server_rules::v6::ParsedMessage;
use server_wire::v6::{IaType, Message, MessageType};

const REVOKED: &str = "the client would lose the lease that it renews";

/// A usable address or prefix in a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lease {
    pub(super) ia: (IaType, u32),
    pub(super) prefix: Prefix6,
    preferred_seconds: u32,
    valid_seconds: u32,
    excluded: Option<Prefix6>,
}

impl Lease {
    pub(super) fn all(reply: &Message<'_>) -> Vec<Lease> {
        let leases = reply.ias().flat_map(|ia| {
            ia.leases().filter(|lease| lease.valid_seconds > 0).map(move |lease| Lease {
                ia: (ia.ia_type, ia.iaid),
                prefix: Prefix6::new(lease.address, lease.length),
                preferred_seconds: lease.preferred_seconds,
                valid_seconds: lease.valid_seconds,
                excluded: lease.excluded().map(|(address, len)| Prefix6::new(address, len)),
            })
        });
        leases.collect()
    }

    pub(super) fn text(&self) -> String {
        match self.ia.0 {
            IaType::Address => self.prefix.address.to_string(),
            IaType::Prefix => self.prefix.to_string(),
        }
    }
}

/// A lease in the old server's reply.
struct OldGrant {
    lease: Lease,
    place: Place,
    previous: Option<OldLease>,
    /// The request names this lease.
    is_named: bool,
}

/// Removes and returns our counterpart of a lease: the same one, or another one of its IA.
fn take_counterpart(ours: &mut Vec<Lease>, old: &Lease, all_old: &[OldGrant]) -> Option<Lease> {
    let is_spare = |new: &Lease| all_old.iter().all(|old| old.lease.prefix != new.prefix);
    let same = ours.iter().position(|new| new.prefix == old.prefix);
    let position =
        same.or_else(|| ours.iter().position(|new| new.ia == old.ia && is_spare(new)))?;
    Some(ours.remove(position))
}

impl<T: LedgerTable> Replay<T> {
    pub(super) fn compare_leases6(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        if case.step == Step::Other {
            let decision = self.server.decide6(case.request, case.arrival, true);
            let new = decode(decision.reply.as_ref());
            let differences = options::compare_stateless(case, old, new.as_ref(), decision.reason);
            return (decision, differences);
        }
        let vpn = self.vpn6(case);
        let grants = Lease::all(old).into_iter().map(|lease| self.prepare6(case, vpn, lease));
        let grants = Vec::from_iter(grants);
        let decision = self.server.decide6(case.request, case.arrival, true);
        let mut differences = self.compare_grants6(case, (old, &grants), &decision, vpn);
        for pool_use in grants.iter().filter_map(|old| old.place.pool_use(&decision.classes)) {
            self.findings.note_used_pool(pool_use);
        }
        let is_granted = old.message_type == MessageType::REPLY;
        self.follow6(case, if is_granted { &grants } else { &[] }, &decision, vpn);
        if is_granted && differences.iter().any(|difference| difference.cause == Cause::OtherPool) {
            // Now that the client has the old server's lease, it keeps it if its pool is permitted.
            let second = self.server.decide6(case.request, case.arrival, true);
            let found = self.compare_grants6(case, (old, &grants), &second, vpn);
            differences.retain(|difference| difference.cause == Cause::OtherPool);
            differences.extend(found.into_iter().map(|difference| {
                match difference.cause == Cause::OtherPool || difference.cause.denies_lease() {
                    true => Difference {
                        cause: Cause::OtherAddress,
                        subject: "the client may not use the old pool".to_owned(),
                        ..difference
                    },
                    false => difference,
                }
            }));
            self.follow6(case, &grants, &second, vpn);
        }
        differences.extend(exceeded_limits(&decision, &self.server.ledger.table));
        for grant in &grants {
            self.note_subnet6(vpn, &grant.lease, &decision);
            if is_granted {
                let is_renewal = case.step == Step::Renew && grant.is_named;
                differences.extend(self.coverage.note_grant(
                    Family::Ipv6,
                    &grant.place,
                    is_renewal,
                ));
            }
        }
        (decision, differences)
    }

    /// Records the subnet of an address, or for a prefix that of the client's link.
    fn note_subnet6(&mut self, vpn: VpnNumber, lease: &Lease, decision: &Decision) {
        let subnet = match lease.ia.0 {
            IaType::Address => Some(lease.prefix),
            IaType::Prefix => decision.subnet.as_ref().and_then(|prefix| prefix.parse().ok()),
        };
        if let Some(subnet) = subnet {
            self.coverage.note_subnet(self.server.ledger.settings(), vpn, subnet.address.into());
        }
    }

    /// Brings the ledger to the state that a lease of the old server implies.
    fn prepare6(&mut self, case: &Case<'_>, vpn: VpnNumber, lease: Lease) -> OldGrant {
        let parsed = ParsedMessage::new(case.request, case.arrival);
        let recipient = Recipient {
            hardware: parsed.hardware,
            identifier: parsed.duid,
            circuit_id: parsed.interface_id(),
            remote_id: parsed.remote_id(),
        };
        let place = Place::ipv6(&self.server.ledger, vpn, lease.prefix);
        recipient.make_room(&mut self.server.ledger, &place);
        let previous = place.key.and_then(|key| self.server.ledger.old_leases.get(&key).copied());
        let mut named = case.request.message.ias().flat_map(|ia| ia.leases());
        let is_named = named.any(|named| Prefix6::new(named.address, named.length) == lease.prefix);
        let grant = OldGrant { lease, place, previous, is_named };
        // At the cutover, the lease import will supply the leases from before the capture.
        if case.step == Step::Renew
            && is_named
            && !grant.place.is_reserved
            && let Some(bind) = self.bind6(case, vpn, &grant, None)
            && self.server.ledger.active(bind.address).is_none()
        {
            self.leases.inferred += u64::from(self.server.ledger.impose(bind));
        }
        grant
    }

    fn compare_grants6(
        &mut self,
        case: &Case<'_>,
        (old, grants): (&Message<'_>, &[OldGrant]),
        decision: &Decision,
        vpn: VpnNumber,
    ) -> Vec<Difference> {
        let new = decode(decision.reply.as_ref());
        let mut ours = new.as_ref().map(Lease::all).unwrap_or_default();
        let whole = |cause, subject| {
            Difference::new(cause, subject, summary(Some(old)), summary(new.as_ref()))
        };
        let mut differences = Vec::new();
        for grant in grants {
            let Some(lease) = take_counterpart(&mut ours, &grant.lease, grants) else {
                differences.push(whole(Cause::Unserved, decision.reason));
                continue;
            };
            let ledger = &self.server.ledger;
            let moved = (lease.prefix != grant.lease.prefix).then(|| {
                let place = Place::ipv6(ledger, vpn, lease.prefix);
                let mut found = placement::compare(ledger, &grant.place, &place, &decision.classes);
                let is_held = grant.place.key.is_some_and(|key| ledger.active(key).is_some());
                if case.step == Step::Renew && is_held {
                    (found.cause, found.subject) = (Cause::OtherAddress, REVOKED.to_owned());
                }
                found
            });
            if moved.as_ref().is_none_or(|difference| difference.cause == Cause::FreeAddress) {
                let circumstances = Circumstances {
                    now: ledger.now,
                    previous: grant.previous,
                    is_first_lease: false,
                    continues_lease: false,
                };
                differences.extend(compare_values(&grant.lease, &lease, circumstances));
            }
            if moved.is_some() {
                self.withdraw_offers6(decision, &[lease, grant.lease]);
            }
            differences.extend(moved);
        }
        if !ours.is_empty() {
            // Without a record of the client, some servers refuse a Renew that others turn into a lease.
            let is_new_client = case.step == Step::Renew;
            differences
                .push(whole(if is_new_client { Cause::RefusedOffer } else { Cause::Refused }, ""));
            self.withdraw_offers6(decision, &ours);
        }
        let has = |test: fn(Cause) -> bool| differences.iter().any(|found| test(found.cause));
        let is_comparable =
            !grants.is_empty() && !has(|cause| cause.denies_lease() || cause == Cause::OtherPool);
        let has_same_leases = !has(|cause| cause != Cause::FreeAddress);
        if let Some(new) = new.filter(|_| is_comparable) {
            let mut found = options::compare(&case.request.message, old, &new);
            let has_same_addresses = !has(|cause| cause == Cause::FreeAddress);
            found.retain(|found| has_same_addresses || !self.dependence.on_address6.contain(found));
            differences.extend(found);
            if has_same_leases {
                differences.extend(options::compare_timers(old, &new));
            }
        }
        differences
    }

    /// Replaces the leases that Leasehold has granted with those of the old server.
    fn follow6(&mut self, case: &Case<'_>, grants: &[OldGrant], ours: &Decision, vpn: VpnNumber) {
        let is_shared = |bind: &Bind| grants.iter().any(|old| old.place.key == Some(bind.address));
        for bind in ours.binds.iter().filter(|bind| !is_shared(bind)) {
            self.server.ledger.free(bind.address);
        }
        for grant in grants {
            let Some(key) = grant.place.key else { continue };
            if ours.binds.iter().all(|bind| bind.address != key) {
                let same_ia = ours.binds.iter().find(|bind| {
                    bind.details.v6().is_some_and(|lease| {
                        lease.iaid == grant.lease.ia.1
                            && lease.prefix.is_address() == grant.lease.prefix.is_address()
                    })
                });
                if let Some(bind) = self.bind6(case, vpn, grant, same_ia) {
                    self.server.ledger.impose(bind);
                }
            }
            self.server.ledger.note_grant(key, grant.lease.valid_seconds, false);
        }
    }

    /// Returns the old server's lease for the ledger. Our own lease of the same IA supplies the
    /// identity, the line and the classes, so that it counts towards the same limits.
    fn bind6(
        &self,
        case: &Case<'_>,
        vpn: VpnNumber,
        OldGrant { lease, place, .. }: &OldGrant,
        ours: Option<&Bind>,
    ) -> Option<Bind> {
        let (key, duid, iaid) = (place.key?, case.request.message.client_id?, lease.ia.1);
        let valid_seconds = lease.valid_seconds.min(u32::MAX - 1 - REPLY_SECONDS);
        let mut details = Details6 {
            valid_seconds,
            preferred_seconds: lease.preferred_seconds.min(valid_seconds),
            ..Details6::new(vpn, lease.prefix, duid, iaid)
        };
        if let Some(ours) = ours {
            details.device = ours.details.v6()?.device.clone();
            return Some(Bind {
                address: key,
                lease_seconds: valid_seconds + REPLY_SECONDS,
                reservation: None,
                details: Details::V6(details),
                names: RequestedNames::Unsaid,
                ..ours.clone()
            });
        }
        let attached = case.arrival.link.and_then(|addresses| addresses.first().copied());
        let on_link = case.request.layers.link_address().or(attached);
        let settings = &self.server.ledger.settings().ipv6;
        if let Some(subnet) = on_link.and_then(|address| settings.subnet_of(vpn, address)) {
            details.device.set_link(subnet.prefix.address);
        }
        let ia_type = replication_ledger::IaType::of(lease.prefix);
        let client = ClientKey::ipv6(ia_type, Identity6::Duid(duid, iaid));
        Some(Bind::ipv6(key, client, HardwareAddress::default(), details))
    }

    /// Frees leases that were offered only in the simulation.
    pub(super) fn withdraw_offers6(&mut self, decision: &Decision, leases: &[Lease]) {
        let spaces = &self.server.ledger.table.globals().spaces;
        let keys = leases.iter().filter_map(|lease| spaces.key_of(decision.vpn?, lease.prefix));
        keys.for_each(|key| self.server.offers.settle(key));
    }

    fn vpn6(&mut self, case: &Case<'_>) -> VpnNumber {
        if self.server.ledger.table.globals().vpns.is_empty() {
            return VpnNumber::GLOBAL;
        }
        self.server.decide6(case.request, case.arrival, false).vpn.unwrap_or(VpnNumber::GLOBAL)
    }
}

/// Compares the lifetimes and the excluded prefix.
fn compare_values(old: &Lease, new: &Lease, circumstances: Circumstances) -> Vec<Difference> {
    let lifetime =
        lease_times::compare("valid lifetime", old.valid_seconds, new.valid_seconds, circumstances)
            .or_else(|| {
                let (old, new) = (old.preferred_seconds, new.preferred_seconds);
                lease_times::compare_exactly("preferred lifetime", old, new)
            });
    let length = |lease: &Lease| lease.excluded.map(|excluded| excluded.len);
    let differs = if old.prefix == new.prefix {
        old.excluded != new.excluded
    } else {
        length(old) != length(new)
    };
    let excluded = differs.then(|| options::excluded_prefix(old.excluded, new.excluded));
    lifetime.into_iter().chain(excluded).collect()
}
