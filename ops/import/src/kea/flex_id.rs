//! The hook `flex_id`, whose expression becomes a key.

use super::object::KeaObject;
use super::{Family, Importer};
use crate::condition::Field;
use crate::hosts::{Host, KeyKind};
use crate::keys::{Key, KeyId};
use crate::report::Weight::{Changed, Missing};
use crate::v6::hosts::key_of_option;
use crate::v6::options::option_code;
use server_wire::SubOptionCode;
use server_wire::v6::OptionCode;

const LINE_LEASES: &str = "Translated to `identify_by` in `[clients]`. A new device takes over its \
    line's address only if the previous device does not answer a ping. Kea does not store the \
    clients' own identifiers, so the leases are imported by MAC address. A client with another \
    identifier is sent a DHCPNAK once. With a circuit ID, it may then get a new address.";
const RESERVED_ONLY: &str = "Reserved addresses now have `transfer`, so a new device takes them \
    over if the previous one does not answer a ping. Pool addresses belong to the device instead of \
    the flexible identifier. If one relay agent option identifies the line, set `identify_by` in \
    `[clients]`.";
const NOT_ENABLED: &str = "Kea ignored `flex-id` reservations, because `host-reservation-identifiers` \
    does not list that type by default. They now apply; remove those that should not.";

/// What the `flex-id` of a reservation is compared with.
#[derive(Default)]
pub(super) enum FlexId {
    #[default]
    Missing,
    /// A DHCPv4 field that identifies hosts without a `[[key]]`.
    Field(KeyKind),
    /// Such a DHCPv6 option.
    Option6(u16),
    /// A key for each branch of the expression, and whether the address follows the key.
    Keys(Vec<KeyId>, bool),
}

impl Importer<'_> {
    pub(super) fn flex_id(&mut self, server: KeaObject<'_>, parameters: KeaObject<'_>) {
        let key = "identifier-expression";
        let Some(setting) = parameters.text(key).and(parameters.get(key)) else { return };
        let has_global =
            server.objects("reservations").iter().any(|host| host.get("flex-id").is_some());
        let found = self.expression(setting, false, |reader| reader.value()).and_then(|value| {
            if let Some(found) = value.whole_field().and_then(|field| built_in(field, has_global)) {
                return Ok(found);
            }
            let mut keys = self.out.network.keys.clone();
            let ids = value.cases().iter().map(|(condition, term)| {
                keys.add(Key {
                    name: "flex-id".to_owned(),
                    place: setting.node.place.clone(),
                    value: term.clone(),
                    condition: condition.clone(),
                    is_ipv6: self.family == Family::V6,
                })
            });
            let ids = ids.collect::<Result<_, _>>()?;
            self.out.network.keys = keys;
            Ok(FlexId::Keys(ids, false))
        });
        match found {
            Ok(found) => self.flex_id = found,
            Err(reason) => {
                let advice = format!("{reason} Use another identifier for `flex-id` reservations.");
                setting.report(self.report, Missing, &advice);
            }
        }
        if server.get("host-reservation-identifiers").is_none() {
            self.unlisted_flex_id = Some(setting.node.place.clone());
        }
        if self.family == Family::V4 {
            self.replace_client_id(parameters);
        }
    }

    /// Binds IPv4 leases to subscriber lines, if the flexible identifier names one.
    fn replace_client_id(&mut self, parameters: KeaObject<'_>) {
        let key = "replace-client-id";
        let Some(setting) =
            parameters.get(key).filter(|setting| setting.node.text() == Some("true"))
        else {
            return;
        };
        let (identify_by, sub_option) = match &mut self.flex_id {
            FlexId::Field(KeyKind::CircuitId) => ("circuit-id", SubOptionCode::CIRCUIT_ID),
            FlexId::Field(KeyKind::RemoteId) => ("remote-id", SubOptionCode::REMOTE_ID),
            FlexId::Field(KeyKind::SubscriberId) => ("subscriber-id", SubOptionCode::SUBSCRIBER_ID),
            FlexId::Keys(ids, transfers)
                if ids.iter().all(|id| self.out.network.keys.get(*id).is_line()) =>
            {
                *transfers = true;
                return setting.report(self.report, Missing, RESERVED_ONLY);
            }
            _ => return,
        };
        self.out.network.parameters.set_client("identify_by", identify_by);
        self.out.replaced_client_id = Some(sub_option.0);
        setting.report(self.report, Changed, LINE_LEASES);
    }

    /// Gives a host the keys for the `flex-id` of its reservation.
    pub(super) fn add_flex_id(&mut self, object: KeaObject<'_>, host: &mut Host) {
        let keys = super::hosts::identifier(object, "flex-id", |octets| match &self.flex_id {
            FlexId::Missing => None,
            FlexId::Field(kind) => Some(vec![(*kind, octets)]),
            FlexId::Option6(code) => Some(vec![key_of_option(*code, &octets)?]),
            FlexId::Keys(ids, transfers) => {
                host.ignores_leases = *transfers;
                Some(ids.iter().map(|id| (KeyKind::Named(*id), octets.clone())).collect())
            }
        });
        if let Some(place) = self.unlisted_flex_id.take_if(|_| keys.is_some()) {
            self.report.changed(&place, "flex-id", NOT_ENABLED);
        }
        host.keys.extend(keys.into_iter().flatten());
    }
}

/// Returns the built-in identifier for a whole field. That for a circuit needs a subnet.
fn built_in(field: &Field, has_global_hosts: bool) -> Option<FlexId> {
    let kind = match &field.name[..] {
        "chaddr" => KeyKind::Mac,
        "option.client-identifier" => KeyKind::ClientId,
        "relay.circuit-id" if !has_global_hosts => KeyKind::CircuitId,
        "relay.remote-id" => KeyKind::RemoteId,
        "relay.subscriber-id" => KeyKind::SubscriberId,
        "relay.relay-id" => KeyKind::RelayId,
        name => {
            let (layer, name) = name.split_once('.')?;
            let code = option_code(name)?;
            let is_built_in = match OptionCode(code) {
                OptionCode::CLIENT_ID => layer == "option6",
                OptionCode::INTERFACE_ID => layer == "relay6" && !has_global_hosts,
                OptionCode::REMOTE_ID
                | OptionCode::SUBSCRIBER_ID
                | OptionCode::CLIENT_LINKLAYER_ADDRESS => layer == "relay6",
                _ => false,
            };
            return is_built_in.then_some(FlexId::Option6(code));
        }
    };
    Some(FlexId::Field(kind))
}
