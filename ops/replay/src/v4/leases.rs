//! Compares the replies to a DHCPv4 client, and makes the ledger follow the old server's leases.

use super::{Case, decode, options, summary};
use crate::cause::{Cause, Difference};
use crate::findings::Step;
use crate::lease_times::Circumstances;
use crate::placement::{self, Place, Recipient, link_of};
use crate::replay::Replay;
use crate::report::Family;
use crate::server::Decision;
use replication_ledger::{
    Bind, BindingState, ClientKey, Details, LedgerTable, Refusal, RequestedNames, VpnAddress,
    VpnNumber,
};
use server_rules::{DropReason, ParsedMessage};
use server_wire::{Message, MessageType, OptionCode};

fn is_nak(reply: &Message<'_>) -> bool {
    reply.message_type() == Some(MessageType::Nak)
}

/// Returns the lease as an import of the old server's lease file would have it.
pub(super) fn lease_of(request: &Message<'_>, address: VpnAddress, lease_seconds: u32) -> Bind {
    let parsed = ParsedMessage::new(request);
    let option_82 = request.option(OptionCode::RELAY_AGENT_INFORMATION).unwrap_or_default();
    Bind {
        address,
        client: match parsed.client_id {
            Some(identifier) => ClientKey::from_identifier(identifier),
            None => ClientKey::from_hardware(&parsed.hardware),
        },
        hardware: parsed.hardware,
        lease_seconds,
        reservation: None,
        giaddr: request.header.giaddr,
        details: Details::ipv4(option_82, &[], &[]),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    }
}

impl<T: LedgerTable> Replay<T> {
    pub(super) fn compare_leases4(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        if case.step != Step::Other && !is_nak(old) && !old.header.yiaddr.is_unspecified() {
            return self.compare_grant4(case, old);
        }
        let decision = self.server.decide4(case.request, case.delivery, true);
        let new = decode(decision.reply.as_ref());
        self.withdraw_offer4(&decision, new.as_ref());
        decision.binds.iter().for_each(|bind| self.server.ledger.free(bind.address));
        let differences = compare_without_lease(case, old, new.as_ref(), decision.reason);
        (decision, differences)
    }

    /// Compares a reply in which the old server offers or grants an address.
    fn compare_grant4(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        let address = VpnAddress { vpn: self.vpn4(case), ip: old.header.yiaddr };
        let place = Place::ipv4(&self.server.ledger, address);
        let is_granted = old.message_type() != Some(MessageType::Offer);
        let seconds = old.lease_time_seconds().unwrap_or(u32::MAX);
        let lease = lease_of(case.request, address, seconds);
        let (circumstances, lacks_relay_data) = self.prepare4(case, &place, &lease, is_granted);

        let mut decision = self.server.decide4(case.request, case.delivery, true);
        let reply = decision.reply.take();
        let new = decode(reply.as_ref());
        let mut differences = Vec::new();
        match new.as_ref().filter(|new| !is_nak(new) && !new.header.yiaddr.is_unspecified()) {
            None => {
                // Leasehold lacks the lease only because no import could add it.
                if place.is_unconfigured() && decision.reason == DropReason::UnknownClient.as_str()
                {
                    decision.reason = Refusal::NoPool.as_str();
                }
                let [old, new] = [Some(old), new.as_ref()].map(summary);
                differences.push(Difference::new(Cause::Unserved, decision.reason, old, new));
            }
            Some(new) => {
                if new.header.yiaddr != address.ip {
                    let ledger = &self.server.ledger;
                    let ours = Place::ipv4(ledger, VpnAddress { ip: new.header.yiaddr, ..address });
                    differences.push(placement::compare(ledger, &place, &ours, &decision.classes));
                    self.withdraw_offer4(&decision, Some(new));
                    self.server.offers.settle(address);
                }
                // The options of another pool say nothing. The client's request will compare them.
                if differences.iter().all(|difference| difference.cause == Cause::FreeAddress) {
                    let mut found = options::compare(case.request, old, new);
                    let has_same_address = new.header.yiaddr == address.ip;
                    found.retain(|found| {
                        has_same_address || !self.dependence.on_address.contain(found)
                    });
                    differences.extend(found);
                    differences.extend(options::compare_times(old, new, circumstances));
                }
            }
        }
        if let Some(pool_use) = place.pool_use(&decision.classes) {
            self.findings.note_used_pool(pool_use);
        }
        self.coverage.note_subnet(self.server.ledger.settings(), address.vpn, address.ip.into());
        if is_granted {
            differences.extend(self.coverage.note_grant(
                Family::Ipv4,
                &place,
                case.step == Step::Renew,
            ));
        }
        self.follow4(&decision, is_granted.then_some(lease), lacks_relay_data);
        if lacks_relay_data {
            self.excuse_unknown_relay_data(&place, &mut differences);
        }
        (decision, differences)
    }

    /// Brings the ledger to the state that the old server's reply implies. Also returns whether the
    /// client's relay agent data is unknown.
    fn prepare4(
        &mut self,
        case: &Case<'_>,
        place: &Place,
        lease: &Bind,
        is_granted: bool,
    ) -> (Circumstances, bool) {
        let parsed = ParsedMessage::new(case.request);
        let recipient = Recipient {
            hardware: parsed.hardware,
            identifier: parsed.client_id,
            circuit_id: parsed.circuit_id(),
            remote_id: parsed.remote_id(),
        };
        recipient.make_room(&mut self.server.ledger, place);
        let others = self.other_leases4(lease);
        let ledger = &mut self.server.ledger;
        let previous = ledger.old_leases.get(&lease.address).copied();
        let is_known = ledger.active(lease.address).is_some();
        if is_granted {
            others.iter().for_each(|address| ledger.free(*address));
        }
        // At the cutover, the lease import will supply the leases from before the capture.
        if case.step == Step::Renew && !is_known && !place.is_reserved {
            self.leases.inferred += u64::from(ledger.impose(lease.clone()));
        }
        let lacks_relay_data =
            case.is_unicast() && (!is_known || previous.is_some_and(|old| old.lacks_relay_data));
        let starts_over = case.step != Step::Renew;
        let circumstances = Circumstances {
            now: ledger.now,
            previous,
            is_first_lease: case.request.header.ciaddr.is_unspecified(),
            continues_lease: starts_over
                && (is_known || !is_granted && !others.is_empty())
                && case.request.lease_time_seconds().is_none(),
        };
        (circumstances, lacks_relay_data)
    }

    /// Returns the client's other active leases on the link of this one.
    fn other_leases4(&self, lease: &Bind) -> Vec<VpnAddress> {
        let ledger = &self.server.ledger;
        let link = |address: VpnAddress| {
            (address.vpn, link_of(ledger.settings(), address.vpn, address.ip.into()))
        };
        let keys = [lease.client.clone(), ClientKey::from_hardware(&lease.hardware)];
        let held = keys.iter().flat_map(|key| {
            ledger.table.bindings_of_client(key).take_while(|other| other.is_held())
        });
        held.filter(|other| other.state == BindingState::Active)
            .map(|other| other.address)
            .filter(|other| *other != lease.address && link(*other) == link(lease.address))
            .collect()
    }

    /// Replaces the lease that Leasehold has granted with that of the old server.
    fn follow4(&mut self, decision: &Decision, granted: Option<Bind>, lacks_relay_data: bool) {
        let (ledger, ours) = (&mut self.server.ledger, decision.binds.first());
        let Some(lease) = granted else {
            // After a rapid commit here, the client still accepts the old server's offer.
            return ours.into_iter().for_each(|bind| ledger.free(bind.address));
        };
        let (address, lease_seconds) = (lease.address, lease.lease_seconds);
        match ours {
            Some(bind) if bind.address == address => {}
            Some(bind) => {
                ledger.free(bind.address);
                ledger.impose(Bind { address, lease_seconds, reservation: None, ..bind.clone() });
            }
            None => drop(ledger.impose(lease)),
        }
        ledger.note_grant(address, lease_seconds, lacks_relay_data);
    }

    /// Frees an address that was offered only in the simulation.
    pub(super) fn withdraw_offer4(&mut self, decision: &Decision, reply: Option<&Message<'_>>) {
        if let Some((vpn, reply)) = decision.vpn.zip(reply) {
            self.server.offers.settle(VpnAddress { vpn, ip: reply.header.yiaddr });
        }
    }

    pub(super) fn vpn4(&mut self, case: &Case<'_>) -> VpnNumber {
        if self.server.ledger.table.globals().vpns.is_empty() {
            return VpnNumber::GLOBAL;
        }
        let trial = self.server.decide4(case.request, case.delivery, false);
        trial.vpn.unwrap_or(VpnNumber::GLOBAL)
    }
}

/// Compares a DHCPNAK, the reply to a DHCPINFORM, or an offer without an address.
fn compare_without_lease(
    case: &Case<'_>,
    old: &Message<'_>,
    new: Option<&Message<'_>>,
    reason: &'static str,
) -> Vec<Difference> {
    let has_lease = new.is_some_and(|new| !new.header.yiaddr.is_unspecified());
    let is_misconfigured = [DropReason::NotAuthoritative, DropReason::NoSubnet]
        .map(DropReason::as_str)
        .contains(&reason);
    let (cause, subject) = match new {
        Some(_) if has_lease && case.step == Step::Select => (Cause::RefusedOffer, ""),
        Some(_) if has_lease => (Cause::Refused, ""),
        Some(new) if is_nak(old) && is_nak(new) => return Vec::new(),
        Some(new) if !is_nak(old) && !is_nak(new) => {
            return options::compare(case.request, old, new);
        }
        None if is_nak(old) && is_misconfigured => (Cause::NoNak, reason),
        None if is_nak(old) => (Cause::BothRefuse, ""),
        _ => (Cause::Unserved, reason),
    };
    vec![Difference::new(cause, subject, summary(Some(old)), summary(new))]
}
