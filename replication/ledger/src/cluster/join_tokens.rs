//! The join tokens that are valid, by their hashes.

use crate::{Fingerprint, Timestamp, Version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Each hash with the log time at which its token expires.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinTokens(BTreeMap<[u8; 32], Timestamp>);

impl JoinTokens {
    /// The version from which join tokens are replicated.
    pub const SINCE: Version = Version(8);
    /// The most tokens. A further one replaces the one that expires first.
    pub const LEN_MAX: usize = 64;

    /// Returns the expiry of a token that is still valid.
    pub fn valid_until(&self, hash: Fingerprint, now: Timestamp) -> Option<Timestamp> {
        self.0.get(&hash.0).copied().filter(|until| *until > now)
    }

    pub(crate) fn add(&mut self, hash: Fingerprint, until: Timestamp, now: Timestamp) {
        self.0.retain(|known, until| *until > now && *known != hash.0);
        if self.0.len() >= Self::LEN_MAX
            && let Some((&soonest, _)) = self.0.iter().min_by_key(|(_, until)| **until)
        {
            self.0.remove(&soonest);
        }
        self.0.insert(hash.0, until);
    }

    /// Removes a token. Returns true if it was valid.
    pub(crate) fn take(&mut self, hash: Fingerprint, now: Timestamp) -> bool {
        self.0.remove(&hash.0).is_some_and(|until| until > now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_works_once_until_it_expires_or_is_displaced() {
        let (mut tokens, hash) = (JoinTokens::default(), |number| Fingerprint([number; 32]));
        for number in 0..=JoinTokens::LEN_MAX as u8 {
            tokens.add(hash(number), Timestamp(100 + u64::from(number)), Timestamp(0));
        }
        let mut take = |number, now| tokens.take(hash(number), Timestamp(now));
        assert_eq!([take(0, 0), take(1, 0), take(1, 0), take(2, 102)], [false, true, false, false]);
    }
}
