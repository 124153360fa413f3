//! Compares the replies to a DHCPv4 leasequery over UDP.

use super::{Case, decode, options, type_name};
use crate::cause::{Cause, Difference, NO_REPLY};
use crate::replay::Replay;
use crate::server::Decision;
use replication_ledger::{HardwareAddress, LedgerTable, VpnAddress};
use server_wire::{Message, MessageType, OptionCode};

/// Options that depend on the server or on the moment of the last renewal.
const VOLATILE: [OptionCode; 9] = [
    OptionCode::IP_ADDRESS_LEASE_TIME,
    OptionCode::OPTION_OVERLOAD,
    OptionCode::DHCP_MESSAGE_TYPE,
    OptionCode::SERVER_IDENTIFIER,
    OptionCode::RENEWAL_TIME,
    OptionCode::REBINDING_TIME,
    OptionCode::AUTHENTICATION,
    OptionCode::CLIENT_LAST_TRANSACTION_TIME,
    OptionCode::ASSOCIATED_IP,
];

/// Pre-RFC servers report a lease in a DHCPACK.
fn has_lease(reply: &Message<'_>) -> bool {
    matches!(reply.message_type(), Some(MessageType::LeaseActive | MessageType::Ack))
}

fn summary(reply: &Message<'_>) -> String {
    let header = &reply.header;
    let hardware = HardwareAddress::new(header.htype, header.chaddr());
    match has_lease(reply) {
        true => format!("{} {} for {hardware}", type_name(reply), header.ciaddr),
        false => type_name(reply).to_owned(),
    }
}

impl<T: LedgerTable> Replay<T> {
    pub(super) fn compare_leasequery4(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        let decision = self.server.decide4(case.request, case.delivery, true);
        let differences = match decode(decision.reply.as_ref()) {
            Some(new) => self.compare_query_replies4(case.request, old, &new),
            None => vec![Difference::new(Cause::Unserved, decision.reason, summary(old), NO_REPLY)],
        };
        (decision, differences)
    }

    fn compare_query_replies4(
        &self,
        query: &Message<'_>,
        old: &Message<'_>,
        new: &Message<'_>,
    ) -> Vec<Difference> {
        let (ledger, address) = (&self.server.ledger, VpnAddress::global(old.header.ciaddr));
        let is_certain = ledger.is_running_in_capture(address)
            && ledger.old_leases.get(&address).is_some_and(|lease| !lease.lacks_relay_data)
            && ledger
                .active(address)
                .is_some_and(|lease| lease.hardware.octets() == old.header.chaddr());
        let cause = if is_certain { Cause::Leasequery } else { Cause::LeasequeryState };
        let (before, after) = (summary(old), summary(new));
        if before != after {
            // Of a client's several leases, either server may know a newer one.
            let cause =
                if has_lease(old) && !has_lease(new) { cause } else { Cause::LeasequeryState };
            return vec![Difference::new(cause, "", before, after)];
        }
        let compare = |(code, before): (OptionCode, &[u8])| {
            let after = new.option(code);
            let cause = match after {
                Some(after) if options::is_equivalent(code, before, after) => return None,
                None if !options::is_requested(query, code) => return None,
                None if code != OptionCode::RELAY_AGENT_INFORMATION => Cause::LeasequeryOption,
                _ => cause,
            };
            let [before, after] = [Some(before), after].map(|value| options::text(code, value));
            Some(Difference::new(cause, options::name(code), before, after))
        };
        let stable = old.options().iter().filter(|(code, _)| !VOLATILE.contains(code));
        stable.filter(|_| has_lease(old)).filter_map(compare).collect()
    }
}
