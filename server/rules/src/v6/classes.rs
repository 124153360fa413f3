//! Finds the classes of a DHCPv6 client (docs/reference/classes.md).

use super::request::Request;
use crate::policy::classes::ClassSet;
use crate::policy::computed::{Discarded, first_label};
use replication_ledger::{Condition, Field, FieldBuffer, Fields, Part, Question};
use server_wire::SubOptionCode;
use server_wire::v6::OptionCode;
use std::net::Ipv6Addr;

/// Returns the classes of a client whose host and reservations are known.
pub(super) fn of(request: &Request<'_>) -> ClassSet {
    let mut classes = ClassSet::default();
    let all = request.settings.classes.iter().enumerate();
    for (place, class) in all.filter(|(_, class)| class.family.has_ipv6()) {
        if request.keys.assigns_class(request.host, &class.name)
            || holds(&class.condition, request, classes)
        {
            classes.insert(place);
        }
    }
    classes
}

/// True if a client of these classes fulfils the condition.
pub(super) fn holds(condition: &Condition, request: &Request<'_>, classes: ClassSet) -> bool {
    condition.holds(|question| match question {
        Question::Member(earlier) => classes.contains(usize::from(*earlier)),
        Question::Known => request.is_known(),
        // An option such as Vendor Class may occur several times.
        Question::Value(part @ Part { field: Field::Option6(code), .. }, test) => {
            request.message.options.all(OptionCode(*code)).any(|value| part.passes(test, value))
        }
        Question::Value(..) | Question::Computed(..) | Question::Compare(..) => {
            question.holds_for(&Inputs::new(request))
        }
    })
}

/// The fields of a DHCPv6 message.
pub(super) struct Inputs<'r, 'm> {
    request: &'r Request<'m>,
    /// The first address of the reply.
    address: Option<Ipv6Addr>,
}

impl<'r, 'm> Inputs<'r, 'm> {
    pub(super) fn new(request: &'r Request<'m>) -> Inputs<'r, 'm> {
        Inputs::for_reply(request, None)
    }

    pub(super) fn for_reply(request: &'r Request<'m>, address: Option<Ipv6Addr>) -> Inputs<'r, 'm> {
        Inputs { request, address }
    }
}

impl Fields for Inputs<'_, '_> {
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        let request = self.request;
        let (parsed, layers) = (request.parsed, &request.parsed.packet.layers);
        let octets_of = |address: Ipv6Addr| {
            let buffer = buffer;
            *buffer = address.octets();
            &buffer[..]
        };
        match field {
            Field::Option6(code) => request.message.options.get(OptionCode(code)),
            Field::LinkAddress => layers.link_address().map(octets_of),
            Field::LeasedAddress => self.address.map(octets_of),
            Field::Subnet => {
                request.link.subnets().map(|subnet| subnet.prefix.address).min().map(octets_of)
            }
            Field::Relay6(code) => layers.option(OptionCode(code)),
            Field::HardwareAddress => Some(request.hardware.octets()).filter(|mac| !mac.is_empty()),
            Field::Network => request.link.named.network.as_deref().map(str::as_bytes),
            Field::FqdnHostName => first_label(request.message.client_fqdn()?.to_v4()),
            Field::RelaySubOption(code) => match SubOptionCode(code) {
                SubOptionCode::CIRCUIT_ID => parsed.interface_id(),
                SubOptionCode::REMOTE_ID => parsed.remote_id(),
                SubOptionCode::SUBSCRIBER_ID => parsed.subscriber_id,
                SubOptionCode::RELAY_ID => parsed.relay_id(),
                _ => None,
            },
            _ => None,
        }
    }

    fn note_too_long(&self) {
        Discarded::TooLong.count();
    }
}
