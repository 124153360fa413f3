//! A bulk query in the form that both dialects share, and the reasons for an incomplete answer.

use crate::leasequery::query::hardware_key;
use crate::leasequery::scope::Scope;
use crate::leasequery::times::TimeWindow;
use replication_ledger::{BindingKey, LeasequeryKind, VpnAddress};
use server_wire::{Message, OptionCode, SubOptionCode};

/// A bulk query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BulkRequest {
    /// Its kind of key.
    pub(crate) kind: LeasequeryKind,
    /// The requested addresses.
    pub(crate) target: Target,
    /// The VPNs in which they are.
    pub(crate) scope: Scope,
    /// The time in which their bindings changed. In the draft, it has no limits.
    pub(crate) window: TimeWindow,
}

/// The addresses that a query is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// One address.
    Address(VpnAddress),
    /// All addresses whose clients have this key.
    Key(BindingKey),
    /// All configured addresses.
    Everything,
}

/// The reason why a query gets no answer, or an incomplete one. The dialects have different numbers
/// for it (RFC 6926 section 6.2.2, the draft of 2008 section 7.4.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// The store failed.
    Unspecified,
    /// The server does not support this kind of query.
    UnknownQueryType,
    /// The query is malformed.
    Malformed,
    /// The query has several keys.
    SeveralKeys,
    /// The requestor has no permission for it.
    NotAllowed,
    /// The server has sent the leases that it has, but may lack others.
    Incomplete,
    /// The server stops.
    Terminated,
}

impl Failure {
    /// Returns the text for the requestor, unless there is a more specific one.
    pub(crate) fn explanation(self) -> &'static str {
        match self {
            Failure::Unspecified => "this server cannot read its leases",
            Failure::UnknownQueryType => "queries by this relay agent sub-option are not supported",
            Failure::Malformed => "a field or an option is malformed or does not belong to a query",
            Failure::SeveralKeys => "only one search criterion is allowed per query",
            Failure::NotAllowed => "this requestor may not send this kind of query",
            Failure::Incomplete => "this server may lack some leases",
            Failure::Terminated => "this server is stopping",
        }
    }
}

/// The keys of a message, whether they are valid or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Keys {
    /// The keys in the order of [`LeasequeryKind`]. The dialect decides whether there may be more
    /// than one.
    pub(crate) found: Vec<(LeasequeryKind, Target)>,
    /// True if htype or chaddr is set, but hlen is not. Then the message has neither a hardware
    /// address nor the lack of one.
    pub(crate) broken_hardware: bool,
    /// The number of sub-options in option 82.
    pub(crate) relay: RelayKeyCount,
}

/// The number of sub-options in the option 82 of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RelayKeyCount {
    /// There is no option 82.
    Absent,
    /// One sub-option.
    One,
    /// Option 82 has several sub-options, or none.
    Other,
}

impl Keys {
    /// Returns the keys of a message. The client identifier and the identifiers of relay agents are
    /// opaque.
    pub(crate) fn from_message(message: &Message<'_>) -> Keys {
        let header = &message.header;
        let mut found = Vec::new();
        if let Some(hardware) = hardware_key(message) {
            found.push((LeasequeryKind::Mac, Target::Key(BindingKey::Hardware(hardware))));
        }
        if let Some(identifier) = message.option(OptionCode::CLIENT_IDENTIFIER) {
            let key = BindingKey::ClientIdentifier(identifier.into());
            found.push((LeasequeryKind::ClientId, Target::Key(key)));
        }
        let mut relay = RelayKeyCount::Absent;
        if let Some(information) = message.relay_agent_information() {
            relay = if information.iter().count() == 1 {
                RelayKeyCount::One
            } else {
                RelayKeyCount::Other
            };
            if let Some(value) = information.get(SubOptionCode::REMOTE_ID) {
                let key = BindingKey::RemoteId(value.into());
                found.push((LeasequeryKind::RemoteId, Target::Key(key)));
            }
            if let Some(value) = information.get(SubOptionCode::RELAY_ID) {
                let key = BindingKey::RelayId(value.into());
                found.push((LeasequeryKind::RelayId, Target::Key(key)));
            }
        }
        let set = header.htype != 0 || header.chaddr_field != [0; 16];
        Keys { found, broken_hardware: header.hlen == 0 && set, relay }
    }
}
