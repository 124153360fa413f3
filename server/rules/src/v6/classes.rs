//! Finds the classes of a DHCPv6 client (docs/reference/classes.md).

use super::request::Request;
use crate::policy::classes::ClassSet;
use replication_ledger::{Condition, Field, Question};
use server_wire::SubOptionCode;
use server_wire::v6::OptionCode;

/// Returns the classes of a client whose host and reservations are known.
pub(super) fn of(request: &Request<'_>) -> ClassSet {
    let mut classes = ClassSet::default();
    let of_host = request.host.map_or(&[][..], |host| &host.classes);
    let all = request.settings.classes.iter().enumerate();
    for (place, class) in all.filter(|(_, class)| class.family.has_ipv6()) {
        if of_host.iter().any(|name| **name == *class.name)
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
        Question::Value(part, test) => {
            any_value(request, part.field, |value| part.passes(test, value))
        }
    })
}

/// True if the field has a value that passes. An option such as Vendor Class may have several.
fn any_value(request: &Request<'_>, field: Field, passes: impl Fn(&[u8]) -> bool) -> bool {
    let (parsed, layers) = (request.parsed, &request.parsed.packet.layers);
    let value = match field {
        Field::Option6(code) => return request.message.options.all(OptionCode(code)).any(passes),
        Field::LinkAddress => return layers.link_address().is_some_and(|it| passes(&it.octets())),
        Field::Subnet => {
            let lowest = request.link.subnets().map(|subnet| subnet.prefix.address).min();
            return lowest.is_some_and(|address| passes(&address.octets()));
        }
        Field::Relay6(code) => layers.option(OptionCode(code)),
        Field::HardwareAddress => Some(request.hardware.octets()).filter(|it| !it.is_empty()),
        Field::Network => request.link.named.network.as_deref().map(str::as_bytes),
        Field::RelaySubOption(code) => match SubOptionCode(code) {
            SubOptionCode::CIRCUIT_ID => parsed.interface_id(),
            SubOptionCode::REMOTE_ID => parsed.remote_id(),
            SubOptionCode::SUBSCRIBER_ID => parsed.subscriber_id,
            SubOptionCode::RELAY_ID => parsed.relay_id(),
            _ => None,
        },
        _ => None,
    };
    value.is_some_and(passes)
}
