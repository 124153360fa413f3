//! The identifier that Kea sends as User-Name, and its notation.

use crate::hosts::KeyKind;
use crate::kea::flex_id::FlexId;
use crate::kea::hooks::library_name;
use crate::kea::object::KeaObject;
use crate::kea::{Family, Importer};
use server_wire::v6::OptionCode;

const NO_EQUIVALENT: &str = "`user_name` in `[radius]` has no equivalent for this identifier, so \
    RADIUS gets other user names than from Kea, and will reject the subscribers. Choose \
    `user_name` or `user_name6`, and adapt the names on your RADIUS servers.";
const OTHER_NOTATION: &str = "RADIUS may get user names in another notation than from Kea, and \
    reject these subscribers. Leasehold writes a whole client identifier or DUID in hexadecimal with \
    colons. It writes other identifiers as text if they are printable, without a leading zero byte. \
    Adapt the names on your RADIUS servers.";
const EMBEDDED_DUID: &str = "If a client identifier contains a DUID (RFC 4361), Kea sent only the \
    DUID as the user name. Leasehold sends the whole identifier, which starts with `ff:` and the \
    IAID. Adapt these names on your RADIUS servers.";

impl Importer<'_> {
    /// Returns the value for `user_name`, and reports the names that will differ.
    pub(super) fn radius_user_name(
        &mut self,
        server: KeaObject<'_>,
        parameters: KeaObject<'_>,
    ) -> String {
        let (key, other_key, client_id) = match self.family {
            Family::V4 => ("identifier-type4", "identifier-type6", "client-id"),
            Family::V6 => ("identifier-type6", "identifier-type4", "duid"),
        };
        // Kea ignores the key of the other family, too.
        parameters.text(other_key);
        let kind = parameters.text(key).unwrap_or(client_id);
        let is_text = parameters.is_on("client-id-printable");
        let drops_zero = parameters.is_on("client-id-pop0");
        let extracts_duid = parameters.parse("extract-duid") != Some(false);
        let place = parameters.get(key).map_or(parameters.place, |setting| &setting.node.place);
        let shown = format!("{key:?}: {kind:?}");
        let (name, has_same_notation) = match kind {
            "hw-address" => (Some("mac"), true),
            "circuit-id" if self.family == Family::V4 => (Some(kind), is_text),
            "flex-id" => (self.flex_user_name(), is_text),
            _ if kind != client_id => (None, false),
            _ if replaces_client_id(server) => (self.flex_user_name(), is_text && drops_zero),
            _ => (Some(kind), !is_text && !drops_zero),
        };
        let name = name.map(str::to_owned);
        match name.as_deref() {
            None => self.report.missing(place, &shown, NO_EQUIVALENT),
            Some(_) if !has_same_notation => self.report.missing(place, &shown, OTHER_NOTATION),
            Some(_) => {}
        }
        if name.as_deref() == Some("client-id") && extracts_duid {
            self.report.changed(place, &shown, EMBEDDED_DUID);
        }
        name.unwrap_or_else(|| client_id.to_owned())
    }

    /// Returns the flexible identifier, if it names a subscriber line in the same way.
    fn flex_user_name(&self) -> Option<&str> {
        match &self.flex_id {
            FlexId::Field(
                kind @ (KeyKind::CircuitId | KeyKind::RemoteId | KeyKind::SubscriberId),
            ) => Some(kind.name()),
            // Kea's Remote-ID includes the enterprise number, so it is not among these.
            FlexId::Option6(code) => match OptionCode(*code) {
                OptionCode::INTERFACE_ID => Some("interface-id"),
                OptionCode::SUBSCRIBER_ID => Some("subscriber-id"),
                _ => None,
            },
            FlexId::Keys(ids, _) if ids.len() == 1 => {
                let key = self.out.network.keys.get(ids[0]);
                key.is_line().then_some(&key.name)
            }
            _ => None,
        }
    }
}

fn replaces_client_id(server: KeaObject<'_>) -> bool {
    let hooks = server.objects("hooks-libraries").into_iter();
    let flex_id = hooks.filter(|hook| library_name(*hook) == "libdhcp_flex_id");
    let mut flags = flex_id.filter_map(|hook| hook.object("parameters")?.get("replace-client-id"));
    flags.any(|flag| flag.node.text() == Some("true"))
}
