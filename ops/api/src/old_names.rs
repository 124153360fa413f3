//! Values in the form of 9961a72. docs/reference/format-5.md says where they are shown.

use crate::leases::Lease;
use ops_config::value::identifier;

/// Writes the identifiers of the relay agent in hexadecimal without `0x`, also if they are text.
pub fn use_hexadecimal_ids(lease: &mut Lease) {
    let Lease { circuit_id, remote_id, subscriber_id, relay_id, .. } = lease;
    for id in [circuit_id, remote_id, subscriber_id, relay_id] {
        *id = id.take().and_then(|text| Some(identifier(&text).ok()?.to_string()));
    }
}
