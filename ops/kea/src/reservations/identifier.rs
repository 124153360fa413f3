//! The identifiers of reservations. Keys that Kea does not have are shown as `flex-id`.

use crate::Result;
use crate::arguments;
use crate::reply::plain_hex;
use ops_config::edit::Family;
use replication_ledger::{HardwareAddress, NamedKey, Octets, ReservationKey};
use server_wire::options::format::hexadecimal;

pub(super) const KINDS: [&str; 5] = ["duid", "hw-address", "client-id", "circuit-id", "flex-id"];

pub(crate) fn writable_kinds(family: Family) -> &'static [&'static str] {
    family.pick(&["client-id", "hw-address", "circuit-id"][..], &["duid", "hw-address"])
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
    pub(super) fn of(key: &ReservationKey, family: Family) -> Option<Identifier> {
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
    pub(super) fn first_of(keys: &[ReservationKey], family: Family) -> Option<Identifier> {
        let all = keys.iter().filter_map(|key| Identifier::of(key, family));
        all.min_by_key(|it| KINDS.iter().position(|kind| *kind == it.kind))
    }

    /// Returns the keys that are shown as this identifier.
    pub(super) fn keys(&self, family: Family) -> Vec<ReservationKey> {
        use ReservationKey::*;
        let kinds = [ClientIdentifier, Duid, CircuitId, RemoteId, SubscriberId, RelayId, Matching];
        let mut keys = Vec::from(kinds.map(|key| key(self.octets.clone())));
        keys.push(Hardware(HardwareAddress::new(1, &self.octets)));
        keys.extend((1..self.octets.len().min(usize::from(u8::MAX))).map(|len| {
            let (remote_id, circuit_id) = self.octets.split_at(len);
            Named(Box::new(NamedKey::switch_port(remote_id.into(), circuit_id.into())))
        }));
        keys.retain(|key| Identifier::of(key, family).as_ref() == Some(self));
        keys
    }

    pub(super) fn text(&self) -> String {
        match self.kind {
            "hw-address" | "duid" => hexadecimal(&self.octets),
            _ => plain_hex(&self.octets),
        }
    }
}
