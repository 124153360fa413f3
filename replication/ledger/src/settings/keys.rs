//! `[[key]]`: named values that identify subscribers, and the lease limits that count by them.

use crate::{
    Binding, ClassFamily, ClientKey, Condition, Details, Field, FieldBuffer, Fields,
    HardwareAddress, HostTable, IaType, Settings, Value, ValueBuffer,
};
use std::net::Ipv4Addr;

/// The code of the DHCPv4 Client Identifier option.
const CLIENT_IDENTIFIER: u8 = 61;
/// The code of the DHCPv6 Client Identifier option.
const DUID: u16 = 1;

/// The definition of a named key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyDefinition {
    /// The name by which hosts, reservations and limits refer to the key.
    pub name: String,
    /// The value.
    pub value: Value,
    /// The condition for having the key. It depends on neither hosts nor classes.
    pub condition: Option<Condition>,
    /// The clients that can have the key.
    pub family: ClassFamily,
}

impl KeyDefinition {
    /// The maximum number of keys. Each costs every message one evaluation and one lookup.
    pub const COUNT_MAX: usize = 8;

    /// Returns a client's value of this key. `satisfies` evaluates the condition for that client.
    pub fn value_for(
        &self,
        fields: &impl Fields,
        satisfies: impl FnOnce(&Condition) -> bool,
    ) -> Option<ValueBuffer> {
        self.condition.as_ref().is_none_or(satisfies).then_some(())?;
        self.value.evaluate(fields).filter(|value| !value.is_empty())
    }

    /// True if the key depends only on sub-options that a relay agent adds.
    pub fn identifies_line(&self) -> bool {
        self.fields().all(|field| matches!(field, Field::RelaySubOption(_)))
    }

    /// True if every lease stores all fields that the key uses.
    pub fn is_stored_with_leases(&self) -> bool {
        self.fields().all(StoredFields::has)
    }

    /// Returns the value for the line with these sub-options, if the key identifies a line.
    pub fn value_of_line<'a>(
        &self,
        sub_option: impl Fn(u8) -> Option<&'a [u8]>,
    ) -> Option<ValueBuffer> {
        let fields = LineFields(&sub_option);
        let satisfies = |condition: &Condition| condition.holds_for(&fields);
        self.identifies_line().then(|| self.value_for(&fields, satisfies))?
    }

    /// Returns the value for the holder of a lease. Returns `None` if the holder does not have the
    /// key, or if the lease does not store all fields that the key uses.
    pub fn value_of_lease(&self, lease: StoredFields<'_>) -> Option<ValueBuffer> {
        let is_known = self.family.has(lease.is_ipv6()) && self.is_stored_with_leases();
        is_known.then(|| self.value_for(&lease, |condition| condition.holds_for(&lease)))?
    }

    /// True unless the stored fields of a lease show that its holder does not have this value.
    pub(crate) fn may_have(&self, lease: StoredFields<'_>, value: &[u8]) -> bool {
        if !self.family.has(lease.is_ipv6()) {
            return false;
        }
        let may_satisfy = |condition: &Condition| {
            !condition.fields().all(StoredFields::has) || condition.holds_for(&lease)
        };
        !self.value.fields().all(StoredFields::has)
            || self.value_for(&lease, may_satisfy).is_some_and(|own| *own == *value)
    }

    fn fields(&self) -> impl Iterator<Item = Field> {
        self.value.fields().chain(self.condition.iter().flat_map(Condition::fields))
    }
}

impl Settings {
    /// Returns the key with this name.
    pub fn key(&self, name: &[u8]) -> Option<&KeyDefinition> {
        self.keys.iter().find(|key| key.name.as_bytes() == name)
    }

    /// Returns a key that hosts use, but that `next` removes or computes differently. Those hosts
    /// would silently match other clients, or none.
    pub fn key_in_use_changed_by(
        &self,
        next: &Settings,
        hosts: &HostTable,
    ) -> Option<&KeyDefinition> {
        let mut used = self.keys.iter().filter(|key| hosts.key_uses(key.name.as_bytes()) > 0);
        used.find(|key| next.key(key.name.as_bytes()).is_none_or(|next| next.value != key.value))
    }
}

/// The limits of a class on the leases of clients that have the same value of a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyLimit {
    /// The position of the key in [`Settings::keys`].
    pub key: u8,
    /// The maximum number of IPv4 addresses.
    pub addresses: Option<u32>,
    /// The maximum number of IPv6 addresses.
    pub addresses6: Option<u32>,
    /// The maximum number of delegated prefixes.
    pub prefixes: Option<u32>,
}

impl KeyLimit {
    /// Returns the limit for this type of IPv6 lease, or for IPv4 if there is no type.
    pub fn max(&self, ia_type: Option<IaType>) -> Option<u32> {
        match ia_type {
            None => self.addresses,
            Some(IaType::Address) => self.addresses6,
            Some(IaType::Prefix) => self.prefixes,
        }
    }
}

/// The parts of a client's message that are stored with its lease.
#[derive(Clone, Copy, Debug)]
pub struct StoredFields<'a> {
    /// The client.
    pub client: &'a ClientKey,
    /// Its hardware address.
    pub hardware: &'a HardwareAddress,
    /// The address of its DHCPv4 relay agent.
    pub giaddr: Ipv4Addr,
    /// The stored options.
    pub details: &'a Details,
}

impl StoredFields<'_> {
    fn has(field: Field) -> bool {
        matches!(
            field,
            Field::HardwareAddress
                | Field::RelayAddress
                | Field::RelaySubOption(_)
                | Field::Option(CLIENT_IDENTIFIER)
                | Field::Option6(DUID)
        )
    }

    fn is_ipv6(&self) -> bool {
        self.details.v6().is_some()
    }
}

impl Fields for StoredFields<'_> {
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        match (field, self.details.v6()) {
            (Field::HardwareAddress, Some(_)) if self.hardware.octets().is_empty() => None,
            (Field::HardwareAddress, _) => Some(self.hardware.octets()),
            (Field::RelaySubOption(code), _) => self.details.relay_sub_option(code),
            (Field::RelayAddress, None) => {
                buffer[..4].copy_from_slice(&self.giaddr.octets());
                Some(&buffer[..4])
            }
            (Field::Option(CLIENT_IDENTIFIER), None) => self.client.identifier(),
            (Field::Option6(DUID), Some(lease)) => Some(lease.duid()),
            _ => None,
        }
    }
}

impl Binding {
    /// Returns the parts of the holder's last message that the lease stores.
    pub fn stored_fields(&self) -> StoredFields<'_> {
        let Binding { client, hardware, details, .. } = self;
        StoredFields { client, hardware, giaddr: self.giaddr, details }
    }
}

/// The sub-options of a relay agent, by code.
struct LineFields<'f, 'a>(&'f dyn Fn(u8) -> Option<&'a [u8]>);

impl Fields for LineFields<'_, '_> {
    fn get<'s>(&'s self, field: Field, _: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        let Field::RelaySubOption(code) = field else { return None };
        self.0(code)
    }
}
