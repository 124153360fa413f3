//! The values of the cookies of single sign-on: JSON with an end and a code that needs a key.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ops_console::session::{self, Claim};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The purposes of a value. The code covers the purpose where that of a token's session covers the
/// token's hash, so no value passes for one of another kind.
pub(super) const ATTEMPT: &str = "attempt";
pub(super) const SESSION: &str = "person";

/// A person who has signed in.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Session {
    pub(super) name: String,
    /// The group that gives the role.
    pub(super) group: String,
}

/// Returns a value that is valid until then, in seconds since 1970.
pub(super) fn seal(key: &str, purpose: &str, content: &impl Serialize, until: u64) -> String {
    session::seal(key, &encode(content), purpose, until)
}

pub(super) fn encode(content: &impl Serialize) -> String {
    // Structures of texts always have a JSON form.
    BASE64_URL_SAFE_NO_PAD.encode(serde_json::to_vec(content).unwrap_or_default())
}

pub(super) fn decode<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(text).ok()?).ok()
}

/// Returns the content and the end of a valid value.
pub(super) fn open<T: DeserializeOwned>(
    key: &str,
    purpose: &str,
    value: &str,
    now: u64,
) -> Option<(T, u64)> {
    let claim = Claim::parse(value).filter(|claim| claim.is_valid(key, purpose, now))?;
    Some((decode(claim.token)?, claim.until))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_has_one_key_one_purpose_and_an_end() {
        let session = Session { name: "zoë; a=\"b\"".to_owned(), group: "noc".to_owned() };
        let value = seal("key", SESSION, &session, 1000);
        assert!(value.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)), "{value}");
        assert_eq!(open("key", SESSION, &value, 999), Some((session, 1000)));
        for (key, purpose, now) in [("x", SESSION, 0), ("key", ATTEMPT, 0), ("key", SESSION, 1000)]
        {
            assert_eq!(open::<Session>(key, purpose, &value, now), None);
        }
    }
}
