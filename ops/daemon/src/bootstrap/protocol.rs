//! The messages between members with `[bootstrap]`, and the proof of the shared secret.
//!
//! Each member has a key that is derived from the secret and its name. A call uses the key of the
//! witness if one side is a witness, and that of the caller otherwise. So a witness needs only its
//! own key, which admits no other name. Both proofs cover the TLS session, so they cannot be relayed.

use hmac::{Hmac, KeyInit, Mac};
use replication_raft::SessionBinding;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::Sha256;

const SECRET_LEN_MIN: usize = 32;
const DERIVED_PREFIX: &str = "witness:";
const PROOF_LEN: usize = 32;

/// The content of `bootstrap.secret_file`.
pub struct BootstrapSecret(String);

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
        match text.trim() {
            text if text.len() >= SECRET_LEN_MIN => Ok(BootstrapSecret(text.to_owned())),
            _ => Err(format!(
                "the secret must contain at least {SECRET_LEN_MIN} random characters; create one \
                 with `openssl rand -hex 32`"
            )),
        }
    }

    /// True if it is the key of one witness, and not the secret of the cluster.
    pub fn is_derived(&self) -> bool {
        self.0.starts_with(DERIVED_PREFIX)
    }

    /// Returns the key of the member with this name, as the text for its secret file.
    pub fn key_of(&self, name: &str) -> String {
        if self.is_derived() {
            return self.0.clone();
        }
        let key = mac(self.0.as_bytes(), &[b"leasehold bootstrap ", name.as_bytes()]).finalize();
        key.into_bytes()
            .iter()
            .fold(DERIVED_PREFIX.to_owned(), |text, it| text + &format!("{it:02x}"))
    }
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

/// Returns a message with its key, if its proof is right. `key_for` chooses the key.
pub(super) fn open<T: DeserializeOwned>(
    bytes: &[u8],
    key_for: impl FnOnce(&T) -> String,
    side: Side,
    binding: SessionBinding,
) -> Option<(T, String)> {
    let (shown, body) = bytes.split_at_checked(PROOF_LEN)?;
    let message = serde_json::from_slice(body).ok()?;
    let key = key_for(&message);
    proof(&key, side, binding, body).verify_slice(shown).ok().map(|()| (message, key))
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
            open::<Answer>(bytes, |_| secret.key_of(name), side, [session; 32]).is_some()
        };
        assert!(opens(&sealed, "w", Side::Caller, 1));
        assert!(!opens(&sealed, "a", Side::Caller, 1), "a witness cannot claim another name");
        assert!(!opens(&sealed, "w", Side::Called, 1));
        assert!(!opens(&sealed, "w", Side::Caller, 2));
        assert!((0..sealed.len()).all(|len| !opens(&sealed[..len], "w", Side::Caller, 1)));
    }
}
