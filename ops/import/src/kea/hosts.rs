//! Reservations.

use super::Importer;
use super::expression::Data;
use super::object::KeaObject;
use super::parameters::boot;
use crate::condition::{Condition, Field, Kind};
use crate::hosts::{Host, KeyKind};
use crate::network::Reservation;
use crate::option_type::hexadecimal;
use crate::parameters::Parameters;
use crate::prefix::Prefix;
use ops_config::limits::EXPRESSION_RESERVATIONS_MAX;
use std::net::Ipv4Addr;

impl Importer<'_> {
    /// Reads a reservation. One in a subnet counts only there.
    pub(super) fn host(&mut self, mut section: KeaObject<'_>, subnet: Option<Prefix>) {
        let mut host = Host::new("", &section.place);
        host.subnet = subnet;
        host.host_name = section.text("hostname").map(str::to_owned);
        host.name = host.host_name.clone().unwrap_or_default();
        let address = section.text("ip-address").and_then(|text| text.parse::<Ipv4Addr>().ok());
        host.addresses.extend(address);
        host.parameters = Parameters { boot: boot(&mut section), ..Parameters::default() };
        host.parameters.options = self.options(&mut section);
        let classes = section.texts("client-classes");
        host.blocked = classes.iter().any(|name| name == "DROP");
        host.classes.extend(classes.into_iter().filter(|name| name != "DROP"));
        host.note = self.comment(&mut section);
        let mut key = |name, kind| {
            let text = section.text(name)?;
            identifier(text).map(|octets| (kind, octets))
        };
        let mac = key("hw-address", KeyKind::Mac);
        let others = [key("client-id", KeyKind::ClientId), key("circuit-id", KeyKind::CircuitId)];
        host.keys.extend(mac.into_iter().chain(others.into_iter().flatten()));
        let condition = match (section.text("duid"), section.text("flex-id")) {
            (Some(text), _) => by_duid(text),
            (None, Some(text)) => self.flexible(text, &mut host),
            (None, None) => None,
        };
        section.finish(&mut self.report);
        if host.keys.is_empty() {
            self.by_expression(condition, host);
        } else {
            self.hosts.push(host);
        }
    }

    /// Converts a flexible identifier: to a key if it is one of the usual ones, or else to an
    /// expression.
    fn flexible(&self, text: &str, host: &mut Host) -> Option<Condition> {
        let Some((Data::Part(part), octets)) = self.flexible_key.clone().zip(identifier(text))
        else {
            return None;
        };
        let is_whole = part.start == 0 && part.end.is_none();
        let Some(kind) = key_kind(&part.field.name).filter(|_| is_whole) else {
            return Some(part.among(vec![octets]));
        };
        host.keys.insert((kind, octets));
        None
    }

    /// Turns a host without a key into a reservation by expression.
    fn by_expression(&mut self, condition: Option<Condition>, host: Host) {
        let expression = condition.and_then(|condition| condition.text().ok());
        let subnet =
            self.network.subnets.iter_mut().find(|subnet| Some(subnet.prefix) == host.subnet);
        let room = subnet.filter(|subnet| subnet.reservations.len() < EXPRESSION_RESERVATIONS_MAX);
        let address = host.addresses.first().copied();
        let (Some(expression), Some(subnet), Some(address)) = (expression, room, address) else {
            let advice = "This host has no key that Leasehold knows. Add it with another one: \
                `leasehold host add` takes hardware addresses and client identifiers. For others, \
                write a [[subnet.reservation]] with `match`.";
            self.report.missing(&host.place, "a reservation", advice);
            return;
        };
        subnet.reservations.push(Reservation {
            place: host.place,
            expression,
            address,
            host_name: host.host_name,
            parameters: host.parameters,
        });
    }
}

/// Returns the expression for a DUID. The client identifier has a type and an IAID before it (RFC
/// 4361 section 6.1).
fn by_duid(text: &str) -> Option<Condition> {
    let identifier = Field::new("option.client-identifier", Kind::Any).whole();
    let duid = identifier.slice(5, None).among(vec![hexadecimal(text)?]);
    Some(identifier.slice(0, Some(1)).among(vec![vec![0xff]]).and(duid))
}

fn key_kind(field: &str) -> Option<KeyKind> {
    Some(match field {
        "chaddr" => KeyKind::Mac,
        "option.client-identifier" => KeyKind::ClientId,
        "relay.circuit-id" => KeyKind::CircuitId,
        "relay.remote-id" => KeyKind::RemoteId,
        "relay.subscriber-id" => KeyKind::SubscriberId,
        "relay.relay-id" => KeyKind::RelayId,
        _ => return None,
    })
}

/// Parses octets in hexadecimal, or text in single quotes.
fn identifier(text: &str) -> Option<Vec<u8>> {
    let quoted = text.strip_prefix('\'').and_then(|text| text.strip_suffix('\''));
    quoted.map(|text| text.as_bytes().to_vec()).or_else(|| hexadecimal(text))
}
