//! Reservation keys that are derived from a message and have a name.
//!
//! All of them are one kind of key in the indexes, so a lookup costs the same for any number of
//! reservations. [`NamedKey::SWITCH_PORT`] is built in, and [`crate::KeyDefinition`] defines the
//! others.

use crate::Octets;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The value that a named key has for one client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NamedKey {
    /// The name of the key.
    pub name: Octets,
    /// The scope within which the value is unique, such as a switch. Empty if it needs none.
    pub scope: Octets,
    /// The value, such as a port.
    pub value: Octets,
}

/// A [`NamedKey`] that borrows its parts, as from a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct NamedKeyRef<'a> {
    name: &'a [u8],
    scope: &'a [u8],
    value: &'a [u8],
}

impl NamedKey {
    /// The name of the key that combines a remote ID and a circuit ID.
    pub const SWITCH_PORT: &'static str = "switch-port";

    /// Returns the key of one port of a switch.
    pub fn switch_port(remote_id: Octets, circuit_id: Octets) -> NamedKey {
        NamedKey { name: Self::SWITCH_PORT.as_bytes().into(), scope: remote_id, value: circuit_id }
    }

    /// Returns a value of a key that the configuration defines.
    pub fn defined(name: &str, value: Octets) -> NamedKey {
        NamedKey { name: name.as_bytes().into(), scope: Octets::default(), value }
    }

    /// Borrows the key.
    pub fn borrowed(&self) -> NamedKeyRef<'_> {
        NamedKeyRef { name: &self.name, scope: &self.scope, value: &self.value }
    }
}

impl<'a> NamedKeyRef<'a> {
    /// Returns the switch port of a client whose relay agent sends both identifiers.
    #[inline]
    pub fn switch_port(
        remote_id: Option<&'a [u8]>,
        circuit_id: Option<&'a [u8]>,
    ) -> Option<NamedKeyRef<'a>> {
        let name = NamedKey::SWITCH_PORT.as_bytes();
        Some(NamedKeyRef { name, scope: remote_id?, value: circuit_id? })
    }

    /// Returns a value of a key that the configuration defines.
    pub fn defined(name: &'a str, value: &'a [u8]) -> NamedKeyRef<'a> {
        NamedKeyRef { name: name.as_bytes(), scope: &[], value }
    }

    pub(crate) fn to_stored(self) -> NamedKey {
        NamedKey { name: self.name.into(), scope: self.scope.into(), value: self.value.into() }
    }

    pub(crate) fn name(self) -> &'a [u8] {
        self.name
    }

    /// True for the built-in key.
    pub fn is_switch_port(self) -> bool {
        self.name == NamedKey::SWITCH_PORT.as_bytes()
    }

    /// Returns the scope. That of a switch port is the remote ID.
    pub fn scope(self) -> &'a [u8] {
        self.scope
    }

    /// Returns the bytes to hash. Different keys may have the same ones.
    pub(crate) fn bytes(self) -> impl Iterator<Item = u8> + 'a {
        [self.name, self.scope, self.value].into_iter().flatten().copied()
    }
}

impl fmt::Display for NamedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = String::from_utf8_lossy(&self.name);
        match self.borrowed().is_switch_port() {
            true => write!(f, "{name} {},{}", self.scope, self.value),
            false => write!(f, "{name} {}", self.value),
        }
    }
}
