//! The code of delayed authentication (RFC 3118 sections 5.2 and 5.3): HMAC-MD5 over a message.
//!
//! Both sides of a leasequery use it.

use crate::{Authentication, Message, OptionCode, OptionList};
use hmac::{Hmac, KeyInit, Mac};
use md5::Md5;

/// The position of the code in the value of option 90.
pub const CODE_AT: std::ops::Range<usize> = 15..31;
/// The position of hops in a message (RFC 2131 section 2).
pub const HOPS_AT: usize = 3;
/// The position of giaddr in a message.
pub const GIADDR_AT: std::ops::Range<usize> = 24..28;

/// Writes the code of delayed authentication into a message whose option 90 has zeros there. Both
/// sides of a leasequery use this (RFC 3118 sections 5.2 and 5.3).
pub fn sign(octets: &mut [u8], secret: &[u8]) {
    // This is our own encoding, so it is valid. If it were not, the code would stay zero, which
    // nobody accepts.
    let Ok(message) = Message::decode(octets) else { return };
    let places: Vec<usize> = code_places(message.options()).collect();
    if places.is_empty() {
        // A BOOTP message may have no options.
        return;
    }
    for (place, octet) in places.into_iter().zip(code_of(secret, message.options())) {
        octets[place] = octet;
    }
}

/// True if the message carries delayed authentication with this secret ID and the right code.
pub fn is_signed(message: &Message<'_>, secret_id: u32, secret: &[u8]) -> bool {
    let value = message.option(OptionCode::AUTHENTICATION);
    let authentication = value.and_then(|value| Authentication::decode(value).ok());
    let delayed = authentication.and_then(|authentication| authentication.delayed());
    delayed
        .is_some_and(|(id, code)| id == secret_id && is_code_right(secret, message.options(), code))
}

/// Returns true if this is the code of a message with these options. Compares it in constant time.
pub fn is_code_right(secret: &[u8], options: &OptionList<'_>, code: &[u8]) -> bool {
    hmac_of(secret, options).verify_slice(code).is_ok()
}

/// Returns the code of a message with these options.
pub fn code_of(secret: &[u8], options: &OptionList<'_>) -> [u8; 16] {
    hmac_of(secret, options).finalize().into_bytes().into()
}

/// Returns the HMAC-MD5 over the octets that the code covers.
// [O-41] Relay agents change hops and giaddr, so these count as zero. They add option 82, so it
// does not count. All other octets keep their order.
fn hmac_of(secret: &[u8], options: &OptionList<'_>) -> Hmac<Md5> {
    let mut covered = options.message_octets().to_vec();
    covered[HOPS_AT] = 0;
    covered[GIADDR_AT].fill(0);
    code_places(options).for_each(|place| covered[place] = 0);
    let mut relays: Vec<_> = options.parts(OptionCode::RELAY_AGENT_INFORMATION).collect();
    // The parts are removed from the end, so that the positions of the others stay right.
    relays.sort_by_key(|part| std::cmp::Reverse(part.start));
    relays.into_iter().for_each(|part| drop(covered.drain(part)));
    let mut code = Hmac::<Md5>::new_from_slice(secret).expect("HMAC takes keys of every length");
    code.update(&covered);
    code
}

/// Returns the position in the message of each octet of the code.
// [O-46] Option 90 may be in parts.
fn code_places(options: &OptionList<'_>) -> impl Iterator<Item = usize> {
    let values =
        options.parts(OptionCode::AUTHENTICATION).flat_map(|part| part.start + 2..part.end);
    values.skip(CODE_AT.start).take(CODE_AT.len())
}
