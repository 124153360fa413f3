//! DHCP Unique Identifiers (RFC 9915 section 11).

use crate::reader::Reader;

/// The shortest DUID: its type and one octet.
pub const DUID_LEN_MIN: usize = 3;
/// The longest DUID: its type and 128 octets.
pub const DUID_LEN_MAX: usize = 130;

const LINK_LAYER_AND_TIME: u16 = 1;
const LINK_LAYER: u16 = 3;

/// True if these octets can be a DUID. Its type does not matter [V-04].
pub fn is_valid(duid: &[u8]) -> bool {
    (DUID_LEN_MIN..=DUID_LEN_MAX).contains(&duid.len())
}

/// Returns the hardware type and address in a DUID-LLT or DUID-LL. It may be that of another
/// interface, or of the machine that this one was cloned from.
pub fn link_layer_address(duid: &[u8]) -> Option<(u16, &[u8])> {
    let mut reader = Reader::new(duid);
    let (duid_type, hardware_type) = (reader.u16()?, reader.u16()?);
    let time_len = match duid_type {
        LINK_LAYER_AND_TIME => 4,
        LINK_LAYER => 0,
        _ => return None,
    };
    reader.take(time_len)?;
    (!reader.is_empty()).then(|| (hardware_type, reader.rest()))
}
