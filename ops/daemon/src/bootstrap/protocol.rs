//! The messages between members with `[bootstrap]`, and the proof of the shared secret.
//!
//! Each member has a key that is derived from the secret and its name. A call uses the key of the
//! witness if one side is a witness, and that of the caller otherwise. So a witness needs only its
//! own key, which admits no other name. Both proofs cover the TLS session, so they cannot be relayed.

use hmac::{Hmac, KeyInit, Mac};
use ops_config::input::{BYTE_ORDER_MARK, without_byte_order_mark};
use replication_raft::SessionBinding;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::Sha256;

const SECRET_LEN_MIN: usize = 32;
const DERIVED_PREFIX: &str = "witness:";
const PROOF_LEN: usize = 32;

/// The content of `bootstrap.secret_file`.
pub struct BootstrapSecret {
    text: String,
    /// Release 0.3.0 counts a byte order mark as part of the secret. Its members, and the witness
    /// secrets that it has derived, use this text if their file has one.
    marked_text: String,
}

fn mac(key: &[u8], parts: &[&[u8]]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    parts.iter().for_each(|part| mac.update(part));
    mac
}

impl BootstrapSecret {
    /// Checks the text of a file.
    ///
    /// # Errors
    /// The problem, as a text for the operator.
    pub fn parse(text: &str) -> Result<BootstrapSecret, String> {
        let written = text.trim();
        if written.len() < SECRET_LEN_MIN {
            return Err(format!(
                "the secret must contain at least {SECRET_LEN_MIN} random characters; create one \
                 with `openssl rand -hex 32`"
            ));
        }
        let marked_text = match written.starts_with(BYTE_ORDER_MARK) {
            true => written.to_owned(),
            false => format!("{BYTE_ORDER_MARK}{written}"),
        };
        Ok(BootstrapSecret {
            text: without_byte_order_mark(written).trim().to_owned(),
            marked_text,
        })
    }

    /// True if it is the key of one witness, and not the secret of the cluster.
    pub fn is_derived(&self) -> bool {
        self.text.starts_with(DERIVED_PREFIX)
    }

    /// Returns the key of the member with this name, as the text for its secret file.
    pub fn key_of(&self, name: &str) -> String {
        if self.is_derived() {
            return self.text.clone();
        }
        derive(&self.text, name)
    }

    /// Returns the keys that the member with this name may have. [`Self::key_of`] is the first.
    pub(super) fn keys_of(&self, name: &str) -> Vec<String> {
        let marked = (!self.is_derived()).then(|| derive(&self.marked_text, name));
        [self.key_of(name)].into_iter().chain(marked).collect()
    }
}

fn derive(secret: &str, name: &str) -> String {
    let key = mac(secret.as_bytes(), &[b"leasehold bootstrap ", name.as_bytes()]).finalize();
    key.into_bytes()
        .iter()
        .fold(DERIVED_PREFIX.to_owned(), |text, byte| text + &format!("{byte:02x}"))
}

/// The call of an empty member.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Probe {
    /// The name of the caller.
    pub(super) name: String,
    /// The name that it expects at this address.
    pub(super) called: String,
}

/// The answer to a [`Probe`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Answer {
    /// The called member has no cluster. The value is its list of members.
    Empty(String),
    /// The caller may join with this token.
    Admitted(String),
    /// The called member has a cluster, and does not admit the caller for this reason.
    Refused(String),
    /// It is a witness with a cluster, which admits nobody.
    Witness,
}

/// The side that has sent a message.
#[derive(Clone, Copy)]
pub(super) enum Side {
    Caller,
    Called,
}

fn proof(key: &str, side: Side, binding: SessionBinding, body: &[u8]) -> Hmac<Sha256> {
    mac(key.as_bytes(), &[&[side as u8], &binding, body])
}

/// Returns the bytes of a message with its proof.
pub(super) fn seal(
    message: &impl Serialize,
    key: &str,
    side: Side,
    binding: SessionBinding,
) -> Vec<u8> {
    // These values always have a JSON form.
    let body = serde_json::to_vec(message).unwrap_or_default();
    [&proof(key, side, binding, &body).finalize().into_bytes()[..], &body].concat()
}

/// Returns a message with its key, if its proof is right. `keys_for` lists the possible keys.
pub(super) fn open<T: DeserializeOwned>(
    bytes: &[u8],
    keys_for: impl FnOnce(&T) -> Vec<String>,
    side: Side,
    binding: SessionBinding,
) -> Option<(T, String)> {
    let (shown, body) = bytes.split_at_checked(PROOF_LEN)?;
    let message = serde_json::from_slice(body).ok()?;
    let is_proven = |key: &String| proof(key, side, binding, body).verify_slice(shown).is_ok();
    let key = keys_for(&message).into_iter().find(is_proven)?;
    Some((message, key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_holds_for_one_key_one_direction_and_one_session() {
        assert!(BootstrapSecret::parse("short\n").is_err());
        let secret = BootstrapSecret::parse(&"s".repeat(32)).unwrap();
        let of_witness = BootstrapSecret::parse(&secret.key_of("w")).unwrap();
        let sealed = seal(&Answer::Witness, &of_witness.key_of("a"), Side::Caller, [1; 32]);
        let opens = |bytes: &[u8], name, side, session| {
            open::<Answer>(bytes, |_| secret.keys_of(name), side, [session; 32]).is_some()
        };
        assert!(opens(&sealed, "w", Side::Caller, 1));
        assert!(!opens(&sealed, "a", Side::Caller, 1), "a witness cannot claim another name");
        assert!(!opens(&sealed, "w", Side::Called, 1));
        assert!(!opens(&sealed, "w", Side::Caller, 2));
        assert!((0..sealed.len()).all(|len| !opens(&sealed[..len], "w", Side::Caller, 1)));
    }

    #[test]
    fn a_byte_order_mark_is_ignored_but_keys_of_release_0_3_0_are_accepted() {
        let text = "0123456789abcdef".repeat(2);
        let released_keys = [
            "witness:1de19e9fe6f2559f1dbc9482c0f1d573bdf1ab53d00e4404cb659daf4f97ce96",
            "witness:512b149763c36b5f8cf793eff3f63f144a925dd4885a858d1bd6a9c424fa3255",
        ];
        for file in [text.clone(), format!("\u{feff}{text}\r\n")] {
            let secret = BootstrapSecret::parse(&file).unwrap();
            assert_eq!(secret.key_of("w"), released_keys[0]);
            assert_eq!(secret.keys_of("w"), released_keys);
        }
        let of_witness = BootstrapSecret::parse(&format!("\u{feff}{}", released_keys[0])).unwrap();
        assert_eq!(of_witness.keys_of("any"), released_keys[..1]);
    }
}
