//! The text forms of identifiers.

use ops_config::value::identifier_text;
use replication_ledger::Octets;

pub(crate) fn hex(octets: &[u8]) -> String {
    Octets::from(octets).to_string()
}

/// Returns an identifier of a relay agent in the form that queries accept.
pub(crate) fn relay_identifier(octets: &[u8]) -> Option<String> {
    (!octets.is_empty()).then(|| identifier_text(octets))
}
