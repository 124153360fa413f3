//! The value of the cookie of a signed-in browser.
//!
//! Scripts and files of the browser must not get the secret of a token, and a stolen cookie must
//! expire. So the value has the name of the token, the end of the session, and a code that only
//! needs a key (HMAC). A member accepts it if it has that key, or if the cluster lists the
//! [hash](Claim::hash) of the value.
//!
//! The code covers the hash of the token. So a session ends with its token, even if a new token
//! gets the same name.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

/// A session ends after this time, in seconds.
pub const LIFETIME_SECONDS: u64 = 8 * 3600;

/// The value of a cookie before it is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim<'a> {
    /// The name of the token.
    pub token: &'a str,
    /// The end of the session, in seconds since 1970.
    pub until: u64,
    code: [u8; 32],
}

/// Returns the value for a token with this name and hash.
pub fn seal(key: &str, token: &str, token_hash: &str, until: u64) -> String {
    let code = mac(key, token, token_hash, until).finalize().into_bytes();
    let digits: String = code.iter().map(|octet| format!("{octet:02x}")).collect();
    format!("{until}.{digits}.{token}")
}

impl Claim<'_> {
    /// Parses a value. Returns `None` if [`seal`] cannot have made it.
    pub fn parse(value: &str) -> Option<Claim<'_>> {
        // The name comes last, because it may have dots.
        let mut parts = value.splitn(3, '.');
        let (until, digits, token) = (parts.next()?, parts.next()?, parts.next()?);
        if digits.len() != 64 || !digits.is_ascii() {
            return None;
        }
        let mut code = [0; 32];
        for (position, octet) in code.iter_mut().enumerate() {
            *octet = u8::from_str_radix(&digits[2 * position..2 * position + 2], 16).ok()?;
        }
        Some(Claim { token, until: until.parse().ok()?, code })
    }

    /// Returns the hash that identifies this session of the holder `scope`. All spellings of a value
    /// have the same one.
    pub fn hash(&self, scope: &str) -> [u8; 32] {
        let text = format!("{} {} {scope}{}", self.until, scope.len(), self.token);
        Sha256::new().chain_update(self.code).chain_update(text).finalize().into()
    }

    /// Returns true if this member made the value for the token with this hash, and it has not
    /// ended.
    pub fn is_valid(&self, key: &str, token_hash: &str, now: u64) -> bool {
        let is_made_here = mac(key, self.token, token_hash, self.until).verify_slice(&self.code);
        is_made_here.is_ok() && now < self.until
    }
}

fn mac(key: &str, token: &str, token_hash: &str, until: u64) -> Hmac<Sha256> {
    // HMAC takes keys of any length, so this cannot fail.
    let mut mac = Hmac::<Sha256>::new_from_slice(key.as_bytes()).unwrap_or_else(|_| unreachable!());
    // Hashes and numbers have no space, so no two sessions have the same text.
    mac.update(format!("console session {until} {token_hash} {token}").as_bytes());
    mac
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_is_of_one_member_one_token_and_one_time() {
        let value = seal("key", "anna.b@noc", "00ff", 1000);
        assert!(!value.contains("key") && !value.contains("00ff"), "{value}");
        let claim = Claim::parse(&value).expect("it was made by `seal`");
        assert_eq!((claim.token, claim.until), ("anna.b@noc", 1000));
        assert!(claim.is_valid("key", "00ff", 999));
        assert!(!claim.is_valid("key", "00ff", 1000), "it has ended");
        assert!(!claim.is_valid("other", "00ff", 999), "another member made it");
        assert!(!claim.is_valid("key", "00fe", 999), "the token was made again");
        let changed = [value.replace("1000.", "2000."), value.replace("anna", "root")];
        for value in changed {
            let claim = Claim::parse(&value).expect("it has the same form");
            assert!(!claim.is_valid("key", "00ff", 999), "{value}");
        }
    }

    #[test]
    fn junk_is_no_session() {
        let code = "0".repeat(64);
        for value in ["", "..", "1000", "1000.00.a", &format!("x.{code}.a"), &format!("1.{code}")] {
            assert_eq!(Claim::parse(value), None, "{value}");
        }
        assert_eq!(Claim::parse(&format!("1.{}.a", "é".repeat(32))), None);
        assert_eq!(Claim::parse(&format!("1.{}.a", "g".repeat(64))), None);
    }
}
