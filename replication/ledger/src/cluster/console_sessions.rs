//! The console sessions that are valid at every member, by their hashes.

use crate::{Fingerprint, MemberId, Version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A signed-in browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleSession {
    /// The end of the session, in seconds since 1970.
    pub until_seconds: u64,
    /// A hash of the token or person.
    pub holder: u64,
    /// The member at which the session began.
    pub issuer: MemberId,
    /// A hash of that member's local secret at the time. A new secret ends the session.
    pub key_id: u64,
}

/// All sessions. Removing one signs its browser out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleSessions(BTreeMap<[u8; 32], ConsoleSession>);

impl ConsoleSessions {
    /// The version from which sessions are replicated.
    pub const SINCE: Version = Version(8);
    /// The most sessions. A further one ends the oldest session of the holder who has the most.
    pub const LEN_MAX: usize = 512;

    /// Returns the session with this hash.
    pub fn get(&self, hash: Fingerprint) -> Option<ConsoleSession> {
        self.0.get(&hash.0).copied()
    }

    /// Returns all sessions.
    pub fn iter(&self) -> impl Iterator<Item = (Fingerprint, &ConsoleSession)> {
        self.0.iter().map(|(hash, session)| (Fingerprint(*hash), session))
    }

    pub(crate) fn add(&mut self, hash: Fingerprint, session: ConsoleSession, now_seconds: u64) {
        self.0.retain(|known, other| other.until_seconds > now_seconds && *known != hash.0);
        if self.0.len() >= Self::LEN_MAX {
            let mut counts = BTreeMap::<u64, usize>::new();
            self.0.values().for_each(|other| *counts.entry(other.holder).or_default() += 1);
            let rank = |it: &ConsoleSession| (counts[&it.holder], u64::MAX - it.until_seconds);
            if let Some((&displaced, _)) = self.0.iter().max_by_key(|(_, other)| rank(other)) {
                self.0.remove(&displaced);
            }
        }
        self.0.insert(hash.0, session);
    }

    pub(crate) fn remove(&mut self, hashes: &[Fingerprint]) {
        self.0.retain(|known, _| !hashes.contains(&Fingerprint(*known)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_sign_ins_displaces_only_its_own_sessions() {
        let mut sessions = ConsoleSessions::default();
        let hash =
            |number: u64| Fingerprint(std::array::from_fn(|at| number.to_be_bytes()[at % 8]));
        let session = |holder, until_seconds| ConsoleSession {
            until_seconds,
            holder,
            issuer: MemberId(1),
            key_id: 0,
        };
        sessions.add(hash(0), session(1, 100), 0);
        (1..600).for_each(|number| sessions.add(hash(number), session(2, 100 + number), 0));
        assert_eq!(sessions.iter().count(), ConsoleSessions::LEN_MAX);
        assert_eq!(
            [0, 1, 599].map(|number| sessions.get(hash(number)).is_some()),
            [true, false, true]
        );
        sessions.add(hash(600), session(1, 2000), 1000);
        assert_eq!(sessions.iter().count(), 1, "the others have expired");
    }
}
