//! Compares the daemon's files and messages with the bytes that release 0.3.0 wrote.
//!
//! Their encoding is positional, and does not follow the cluster's format version. Adding, removing
//! or reordering a field therefore makes released data undecodable, even if the field belongs to a
//! type of another crate. Samples are written with field names, so that a swap is noticed too.

use replication_ledger::Octets;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde_json::Value;
use storage::encoding::{decode, encode};

const RECORDED: &str = include_str!("../golden/version-8.txt");

/// Returns the recorded bytes of a sample.
pub(crate) fn recorded(name: &str) -> Vec<u8> {
    let hex = RECORDED.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    let hex = hex.unwrap_or_else(|| panic!("{name} is not recorded"));
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

/// Asserts that these are the recorded bytes.
pub(crate) fn check_bytes(name: &str, bytes: &[u8]) {
    assert_eq!(
        Octets::from(bytes).to_string(),
        Octets::from(recorded(name)).to_string(),
        "{name} is released and must not change; see \"How to change a format\" in \
         docs/develop/architecture.md"
    );
}

/// Asserts that a message is encoded as recorded, and that decoding it loses nothing.
pub(crate) fn check_message<T: Serialize + DeserializeOwned>(name: &'static str, message: &T) {
    check_bytes(name, &encode(message));
    check_bytes(name, &encode(&decode::<T>(&recorded(name), name).unwrap()));
}

/// Builds a value whose fields are private.
pub(crate) fn from_json<T: DeserializeOwned>(fields: Value) -> T {
    serde_json::from_value(fields).unwrap()
}

/// Builds a value whose only field is a map. JSON has no maps with structured keys.
pub(crate) fn from_entries<T: DeserializeOwned>(entries: Vec<(Value, Value)>) -> T {
    let map = MapDeserializer::<_, serde_json::Error>::new(entries.into_iter());
    T::deserialize(SeqDeserializer::new(std::iter::once(map))).unwrap()
}
