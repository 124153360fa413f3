//! The secrets of DNS keys in text form.

use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use replication_ledger::Octets;

/// Secrets that were written by hand may have bits set after their last byte.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true),
);

/// The text is no secret. The error does not contain the text, which may be most of a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the secret is not valid base64; enter it exactly as printed by tsig-keygen or keymgr")]
pub(super) struct KeySecretError;

/// Returns the octets of a secret in base64 (RFC 4648 section 4).
///
/// # Errors
/// [`KeySecretError`] if it is not base64, or empty.
pub(super) fn key_secret(text: &str) -> Result<Octets, KeySecretError> {
    match BASE64.decode(text) {
        Ok(octets) if !octets.is_empty() => Ok(octets.into()),
        _ => Err(KeySecretError),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_read_as_the_tools_of_dns_servers_print_them() {
        let check = |text: &str, expected: Option<&[u8]>| {
            assert_eq!(key_secret(text).ok().as_deref(), expected, "{text}");
        };
        check("c2VjcmV0", Some(b"secret"));
        check("c2VjcmV0cw==", Some(b"secrets"));
        check("c2VjcmV0cx==", Some(b"secrets"));
        check("", None);
        check("c2VjcmV0cw", None);
        check("not base64", None);
    }
}
