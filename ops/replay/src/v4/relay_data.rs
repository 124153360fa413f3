//! Decides whether the reply to a DHCPv4 client can depend on what its relay agent adds.

use replication_ledger::{
    Boot, Condition, Field, HostTable, OptionValue, ReservationKey, Settings, Value,
};
use server_wire::OptionCode;

/// True if any expression, value or reservation uses giaddr or option 82.
pub(crate) fn is_used(settings: &Settings, hosts: &HostTable) -> bool {
    let of_subnets = settings.subnets.iter().any(|subnet| {
        in_level(&subnet.options, &subnet.boot)
            || subnet.clients.names.computed.as_ref().is_some_and(in_value)
            || subnet.pool_rules.iter().any(|pool| in_level(&pool.options, &pool.boot))
            || subnet
                .all_conditionals()
                .any(|when| in_condition(&when.condition) || in_level(&when.options, &when.boot))
            || subnet.reservations.iter().any(|reservation| {
                is_of_relay(&reservation.key) || in_level(&reservation.options, &reservation.boot)
            })
    });
    of_subnets
        || in_options(&settings.options)
        || settings.vendor_classes.iter().any(|class| in_options(&class.options))
        || (settings.classes.iter())
            .any(|class| in_condition(&class.condition) || in_level(&class.options, &class.boot))
        || (settings.keys.iter())
            .any(|key| in_value(&key.value) || key.condition.as_ref().is_some_and(in_condition))
        || hosts
            .after(None)
            .any(|host| host.keys.iter().any(is_of_relay) || in_options(&host.options))
}

/// The definition of a `[[key]]` is checked by itself.
fn is_of_relay(key: &ReservationKey) -> bool {
    !key.names_device() && key.defined().is_none()
}

fn in_level(options: &[OptionValue], boot: &Boot) -> bool {
    in_options(options) || boot.computed.iter().any(|(_, value)| in_value(value))
}

fn in_options(options: &[OptionValue]) -> bool {
    options.iter().flat_map(|option| &option.computed).any(|part| in_value(&part.value))
}

fn in_condition(condition: &Condition) -> bool {
    condition.fields().any(is_relay_field)
}

fn in_value(value: &Value) -> bool {
    value.fields().any(is_relay_field)
}

fn is_relay_field(field: Field) -> bool {
    matches!(field, Field::RelayAddress | Field::RelaySubOption(_))
        || field == Field::Option(OptionCode::RELAY_AGENT_INFORMATION.0)
}
