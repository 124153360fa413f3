//! The identifiers of reservations. Keys that Kea does not have are shown as `flex-id`.

use crate::Result;
use crate::arguments;
use crate::reply::plain_hex;
use ops_config::edit::Family;
use replication_ledger::{HardwareAddress, NamedKey, Octets, ReservationKey, Settings};
use server_wire::options::format::hexadecimal;

pub(super) const KINDS: [&str; 5] = ["duid", "hw-address", "client-id", "circuit-id", "flex-id"];

/// The `[[key]]` that holds the `flex-id` of new reservations. Others can have a number after it.
const FLEX_ID: &str = "flex-id";

/// Returns the identifiers that a reservation can have in any configuration.
pub(super) fn built_in_kinds(family: Family) -> &'static [&'static str] {
    family.pick(&["client-id", "hw-address", "circuit-id"][..], &["duid", "hw-address"])
}

pub(crate) fn writable_kinds(family: Family, settings: &Settings) -> Vec<&'static str> {
    let flexible = flexible_keys(family, settings).next().map(|_| FLEX_ID);
    built_in_kinds(family).iter().copied().chain(flexible).collect()
}

/// Returns the names of the keys that clients of this family can have.
fn key_names(family: Family, settings: &Settings) -> impl Iterator<Item = &str> {
    let keys = settings.keys.iter();
    keys.filter(move |key| family.pick(key.family.has_ipv4(), key.family.has_ipv6()))
        .map(|key| &key.name[..])
}

fn flexible_keys(family: Family, settings: &Settings) -> impl Iterator<Item = &str> {
    key_names(family, settings).filter(|name| {
        let number = name.strip_prefix(FLEX_ID).and_then(|rest| rest.strip_prefix('-'));
        *name == FLEX_ID || number.is_some_and(|number| number.parse::<u8>().is_ok())
    })
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Identifier {
    pub(super) kind: &'static str,
    pub(super) octets: Octets,
}

impl Identifier {
    pub(super) fn parse(kind: &str, text: &str) -> Result<Identifier> {
        let known = KINDS.into_iter().find(|known| *known == kind);
        let kind = known
            .ok_or_else(|| format!("'identifier-type' must be one of {}", KINDS.join(", ")))?;
        Ok(Identifier { kind, octets: arguments::octets(kind, text)? })
    }

    /// `None` if no client of this family can have the key.
    pub(super) fn of(
        key: &ReservationKey,
        family: Family,
        settings: &Settings,
    ) -> Option<Identifier> {
        let is_usable =
            |key: &NamedKey| key_names(family, settings).any(|name| *name.as_bytes() == *key.name);
        Identifier::shown(key, family).filter(|_| key.defined().is_none_or(is_usable))
    }

    /// Like [`Identifier::of`], but for a `[[key]]` of any family.
    pub(super) fn shown(key: &ReservationKey, family: Family) -> Option<Identifier> {
        use ReservationKey::*;
        let (kind, octets) = match key {
            Hardware(hardware) => ("hw-address", hardware.octets()),
            ClientIdentifier(octets) => (family.pick(Some("client-id"), None)?, &octets[..]),
            Duid(octets) => (family.pick(None, Some("duid"))?, &octets[..]),
            CircuitId(octets) => (family.pick("circuit-id", "flex-id"), &octets[..]),
            RemoteId(it) | SubscriberId(it) | RelayId(it) | Matching(it) => ("flex-id", &it[..]),
            // Kea would concatenate the parts.
            Named(key) => {
                let octets = [&key.scope[..], &key.value[..]].concat().into();
                return Some(Identifier { kind: "flex-id", octets });
            }
        };
        Some(Identifier { kind, octets: octets.into() })
    }

    /// Returns the identifier that stands for a host with several keys.
    pub(super) fn first_of(
        keys: &[ReservationKey],
        family: Family,
        settings: &Settings,
    ) -> Option<Identifier> {
        let all = keys.iter().filter_map(|key| Identifier::of(key, family, settings));
        all.min_by_key(|it| KINDS.iter().position(|kind| *kind == it.kind))
    }

    /// Returns the keys that are shown as this identifier.
    pub(super) fn keys(&self, family: Family, settings: &Settings) -> Vec<ReservationKey> {
        use ReservationKey::*;
        let kinds = [ClientIdentifier, Duid, CircuitId, RemoteId, SubscriberId, RelayId, Matching];
        let mut keys = Vec::from(kinds.map(|key| key(self.octets.clone())));
        keys.push(Hardware(HardwareAddress::new(1, &self.octets)));
        keys.extend((1..self.octets.len().min(usize::from(u8::MAX))).map(|len| {
            let (remote_id, circuit_id) = self.octets.split_at(len);
            Named(Box::new(NamedKey::switch_port(remote_id.into(), circuit_id.into())))
        }));
        keys.extend(key_names(family, settings).map(|name| self.value_of(name)));
        keys.retain(|key| Identifier::shown(key, family).as_ref() == Some(self));
        keys
    }

    /// Returns the keys of a new host with this identifier.
    pub(super) fn new_keys(
        &self,
        family: Family,
        settings: &Settings,
    ) -> Result<Vec<ReservationKey>> {
        if self.kind != FLEX_ID {
            return Ok(self.keys(family, settings));
        }
        let keys = Vec::from_iter(flexible_keys(family, settings).map(|name| self.value_of(name)));
        if keys.is_empty() {
            return Err(format!(
                "'{FLEX_ID}' needs a [[key]] named \"{FLEX_ID}\" for this address family in network.toml; \
                 add one, or specify one of {}",
                built_in_kinds(family).join(", ")
            ));
        }
        Ok(keys)
    }

    fn value_of(&self, name: &str) -> ReservationKey {
        ReservationKey::Named(Box::new(NamedKey::defined(name, self.octets.clone())))
    }

    pub(super) fn text(&self) -> String {
        match self.kind {
            "hw-address" | "duid" => hexadecimal(&self.octets),
            _ => plain_hex(&self.octets),
        }
    }
}
