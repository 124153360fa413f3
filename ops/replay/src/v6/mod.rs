//! Replays one DHCPv6 exchange.

mod decision;
mod leasequery;
mod leases;
mod options;

pub(crate) use options::name as option_name;

use crate::cause::{Cause, Difference, NO_REPLY};
use crate::exchanges::Exchange;
use crate::findings::{ClientId, Step};
use crate::placement::link_of;
use crate::replay::Replay;
use crate::report::{Example, Family};
use crate::server::Decision;
use crate::transaction::hash;
use leases::Lease;
use ops_config::value::identifier_text;
use replication_ledger::{LedgerTable, VpnNumber};
use server_rules::v6::{Arrival, ParsedMessage};
use server_rules::{ClientMessage, DropReason};
use server_wire::options::format::hexadecimal;
use server_wire::v6::{IaType, Message, MessageType, Packet, StatusCode};
use std::net::{IpAddr, Ipv6Addr, SocketAddrV6};

/// A request with everything that is known about it before the decision.
struct Case<'a> {
    exchange: &'a Exchange,
    request: &'a Packet<'a>,
    arrival: Arrival<'a>,
    client: ClientId,
    step: Step,
}

fn step_of(request: &Message<'_>) -> Step {
    match request.message_type {
        MessageType::SOLICIT => Step::Search,
        MessageType::REQUEST => Step::Select,
        MessageType::RENEW | MessageType::REBIND => Step::Renew,
        _ => Step::Other,
    }
}

fn client_of(message: &Message<'_>) -> ClientId {
    ClientId { family: Family::Ipv6, hash: hash(message.client_id) }
}

/// Describes a reply in a few words.
fn summary(reply: Option<&Message<'_>>) -> String {
    let Some(reply) = reply else { return NO_REPLY.to_owned() };
    let leases = Lease::all(reply).into_iter().map(|lease| lease.text());
    let levels = reply.ias().map(|ia| ia.options).chain([reply.options]);
    let statuses = levels.map(|options| options.status().code);
    let failures =
        statuses.filter(|code| *code != StatusCode::SUCCESS).map(|code| code.to_string());
    let words = [reply.message_type.to_string()].into_iter().chain(leases).chain(failures);
    Vec::from_iter(words).join(" ")
}

fn decode(reply: Option<&Vec<u8>>) -> Option<Message<'_>> {
    Some(Packet::decode(reply?).ok()?.message)
}

fn ipv6(address: IpAddr) -> Option<Ipv6Addr> {
    match address {
        IpAddr::V6(address) => Some(address),
        IpAddr::V4(_) => None,
    }
}

impl Case<'_> {
    fn describe(&self, decision: &Decision) -> Example {
        let parsed = ParsedMessage::new(self.request, self.arrival);
        let message_type = self.request.message.message_type;
        Example {
            message: message_type.as_str(),
            client: match parsed.duid.filter(|_| message_type != MessageType::LEASEQUERY) {
                Some(duid) => hexadecimal(duid),
                None => self.arrival.source.to_string(),
            },
            relay: self.request.layers.link_address().map(IpAddr::from),
            circuit_id: parsed.interface_id().map(identifier_text),
            remote_id: parsed.remote_id().map(identifier_text),
            ..Example::new(&self.exchange.request, decision)
        }
    }
}

impl<T: LedgerTable> Replay<T> {
    pub(crate) fn compare6(&mut self, exchange: &Exchange, source: SocketAddrV6) {
        let old = decode(exchange.reply.as_ref().map(|reply| &reply.payload));
        let request = match Packet::decode(&exchange.request.payload) {
            Ok(request) => request,
            Err(error) => return self.compare_malformed6(exchange, old.as_ref(), error.into()),
        };
        let needs_link = exchange.request.destination.ip().is_multicast()
            && request.layers.link_address().is_none();
        let link = needs_link.then(|| self.link6(exchange, old.as_ref())).flatten();
        let arrival = Arrival {
            source: *source.ip(),
            source_port: source.port(),
            link: link.as_ref().map(std::slice::from_ref),
            frame_source: exchange.request.sender,
        };
        let (client, step) = (client_of(&request.message), step_of(&request.message));
        let case = Case { exchange, request: &request, arrival, client, step };
        if needs_link && link.is_none() {
            let example = case.describe(&Decision::default());
            return self.note_unknown_link(client, &summary(old.as_ref()), &example);
        }
        let Some(old) = old else { return self.note_unanswered6(&case) };
        self.note_answered(client, &exchange.request);
        let (decision, mut differences) = match request.message.message_type {
            MessageType::LEASEQUERY => self.compare_leasequery6(&case, &old),
            _ => self.compare_leases6(&case, &old),
        };
        if decision.needs_radius() {
            differences = vec![Difference::of_radius(summary(Some(&old)))];
        }
        differences.extend(self.compare_server_duid(&old));
        self.findings.compared(client, step, differences, || case.describe(&decision));
    }

    /// Returns an address on the link of a multicast. Replies come from a link-local address, so
    /// only their leases reveal the link.
    fn link6(&mut self, exchange: &Exchange, old: Option<&Message<'_>>) -> Option<Ipv6Addr> {
        let (settings, interface) = (self.server.ledger.settings(), exchange.request.interface);
        let mut leases = old.map(Lease::all).unwrap_or_default().into_iter();
        if let Some(lease) = leases.find(|lease| lease.ia.0 == IaType::Address) {
            let link = |address| link_of(settings, VpnNumber::GLOBAL, address);
            let address = lease.prefix.address;
            self.links6
                .learn(interface, address.into(), |known| link(known) == link(address.into()));
            return Some(address);
        }
        let specified = self.attachment.addresses.iter().copied();
        self.links6.address(interface).into_iter().chain(specified).find_map(ipv6).or(
            match &settings.ipv6.subnets[..] {
                [] => Some(Ipv6Addr::UNSPECIFIED),
                [only] if old.is_some() => Some(only.prefix.address),
                _ => None,
            },
        )
    }

    fn compare_server_duid(&self, old: &Message<'_>) -> Option<Difference> {
        let (settings, duid) = (&self.server.ledger.settings().ipv6, old.server_id?);
        let mut known = settings.server_duid.iter().chain(&settings.former_server_duids);
        if Lease::all(old).is_empty() || known.any(|known| known[..] == *duid) {
            return None;
        }
        let new = settings.server_duid.as_ref().map_or("a new DUID".into(), |new| hexadecimal(new));
        Some(Difference::new(Cause::ServerDuid, "", hexadecimal(duid), new))
    }

    fn compare_malformed6(
        &mut self,
        exchange: &Exchange,
        old: Option<&Message<'_>>,
        reason: DropReason,
    ) {
        let Some(reply) = old else {
            self.findings.totals.unanswered_by_both += 1;
            return;
        };
        let difference = Difference::new(Cause::Unserved, reason.as_str(), summary(old), NO_REPLY);
        self.findings.compared(client_of(reply), Step::Other, vec![difference], || Example {
            message: ClientMessage::UNREADABLE,
            client: hexadecimal(reply.client_id.unwrap_or_default()),
            ..Example::new(&exchange.request, &Decision::dropped(reason.as_str()))
        });
    }

    fn note_unanswered6(&mut self, case: &Case<'_>) {
        let message_type = case.request.message.message_type;
        let ends_leases = matches!(message_type, MessageType::RELEASE | MessageType::DECLINE);
        let decision = self.server.decide6(case.request, case.arrival, ends_leases);
        if decision.needs_radius() {
            let example = case.describe(&decision);
            return self.findings.add(case.client, Difference::of_radius(NO_REPLY), &example, 1);
        }
        let new = decode(decision.reply.as_ref());
        let offered = new.as_ref().map(Lease::all).unwrap_or_default();
        self.withdraw_offers6(&decision, &offered);
        let has_lease = !offered.is_empty() || !decision.binds.is_empty();
        // An Advertise without a lease is a refusal, too.
        if !has_lease && (new.is_none() || case.step == Step::Search) {
            self.findings.totals.unanswered_by_both += 1;
            return;
        }
        let leasehold =
            if new.is_some() { summary(new.as_ref()) } else { "reply with a lease".into() };
        let (request, example) = (&case.exchange.request, case.describe(&decision));
        let example = Example { leasehold, ..example };
        self.silences.unanswered((case.client, case.step), request, has_lease, example);
    }
}
