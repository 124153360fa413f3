//! Decides what a member with a replaced log may conclude from the answers of the other voters.

use crate::consensus::codec::{self, Reader};
use crate::consensus::types::{LogId, Membership};
use crate::error::Malformed;
use crate::marks::Voters;
use bytes::Bytes;
use replication_ledger::{Command, Version};
use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

/// What one member knows. Members of releases before 0.3.0 name only the term and the last entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Answer {
    pub(super) term: u64,
    pub(super) last: Option<LogId>,
    /// Its log was replaced, too, and it has not returned since.
    pub(super) is_damaged: bool,
    /// The version in force in its ledger.
    pub(super) version: u8,
    /// The newest membership that it has applied.
    pub(super) membership: Option<Membership>,
    /// The members that have left the cluster for good.
    pub(super) removed: Vec<u64>,
}

impl Answer {
    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| {
            writer.u64(self.term).option_log_id(self.last.as_ref());
            writer.bool(self.is_damaged).u8(self.version);
            writer.option(self.membership.as_ref(), |writer, membership| {
                writer.membership(membership);
            });
            writer.list(self.removed.iter(), |writer, member| {
                writer.u64(*member);
            });
        })
    }

    pub(crate) fn decode(body: Bytes) -> Result<Answer, Malformed> {
        let mut reader = Reader::new("response to a database repair request", body);
        let (term, last) = (reader.u64()?, reader.option(Reader::log_id)?);
        let (is_damaged, version) = (reader.bool()?, reader.u8()?);
        let (membership, removed) = (reader.option(Reader::membership)?, reader.list(Reader::u64)?);
        reader.finish(Answer { term, last, is_damaged, version, membership, removed })
    }
}

/// The result of a round in which every voter has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Known {
    /// The highest term.
    pub(super) term: u64,
    /// The newest entry.
    pub(super) last: Option<LogId>,
    /// The damaged members may have committed entries that no voter has any more.
    pub(super) is_lossy: bool,
}

/// The voters that a member must ask. Its stored list is outdated if they changed while it was down.
pub(super) struct Survey {
    me: u64,
    is_server: bool,
    /// The other voters.
    voters: Voters,
    /// Every set of voters that may have committed the newest entries.
    quorum_sets: BTreeSet<BTreeSet<u64>>,
    removed: BTreeSet<u64>,
}

impl Survey {
    pub(super) fn new(me: u64, is_server: bool, voters: Voters) -> Survey {
        let stored = voters.keys().copied().chain([me]).collect();
        Survey { me, is_server, voters, quorum_sets: [stored].into(), removed: BTreeSet::new() }
    }

    pub(super) fn voters(&self) -> &Voters {
        &self.voters
    }

    /// Takes the answers of one round. `version` is the one in force in the own ledger.
    ///
    /// # Errors
    /// The members that this one must wait for.
    // [AV-F2]
    pub(super) fn round(
        &mut self,
        answers: &BTreeMap<u64, Answer>,
        version: Version,
    ) -> Result<Known, Vec<u64>> {
        self.require_all(answers)?;
        let damaged = answers.iter().filter(|(_, answer)| answer.is_damaged);
        let damaged: Vec<u64> = damaged.map(|(id, _)| *id).collect();
        let is_lossy = self.may_have_lost_promises(&damaged);
        let version = answers.values().map(|it| Version(it.version)).fold(version, Version::max);
        if is_lossy && version < Command::LOST_ENTRIES_SINCE {
            return Err(damaged);
        }
        let term = answers.values().map(|answer| answer.term).max().unwrap_or(0);
        let last = answers.values().map(|answer| answer.last).max().flatten();
        Ok(Known { term, last, is_lossy })
    }

    /// Updates the list of voters from the answers.
    ///
    /// # Errors
    /// The voters that have not answered.
    pub(super) fn require_all(
        &mut self,
        answers: &BTreeMap<u64, impl Borrow<Answer>>,
    ) -> Result<(), Vec<u64>> {
        answers.values().for_each(|answer| self.learn(answer.borrow()));
        let silent = self.voters.keys().filter(|id| !answers.contains_key(id));
        let silent: Vec<u64> = silent.copied().collect();
        if silent.is_empty() { Ok(()) } else { Err(silent) }
    }

    /// A removal is final, so the answer of a member that lags behind cannot undo it.
    fn learn(&mut self, answer: &Answer) {
        if let Some(membership) = &answer.membership {
            self.quorum_sets.extend(membership.get_joint_config().iter().cloned());
            for id in membership.voter_ids().filter(|id| *id != self.me) {
                if let Some(node) = membership.get_node(&id) {
                    self.voters.entry(id).or_insert_with(|| node.clone());
                }
            }
        }
        self.removed.extend(&answer.removed);
        self.voters.retain(|id, _| !self.removed.contains(id));
    }

    /// True if this member and the `others` are a majority that includes a server. A client gets a
    /// promise only when its server has it (AV-Q1), so witnesses alone lose none.
    // [AV-F4]
    fn may_have_lost_promises(&self, others: &[u64]) -> bool {
        let is_majority = |set: &BTreeSet<u64>| {
            2 * set.iter().filter(|id| **id == self.me || others.contains(id)).count() > set.len()
        };
        let is_server = |id| self.voters.get(id).is_some_and(|node| !node.witness);
        !others.is_empty()
            && self.quorum_sets.iter().any(is_majority)
            && (self.is_server || others.iter().any(is_server))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::types::MemberAddress;

    fn nodes(ids: &[u64]) -> Voters {
        ids.iter().map(|id| (*id, MemberAddress::default())).collect()
    }

    fn answer(voters: &[u64], removed: &[u64]) -> Answer {
        let membership = Membership::new(vec![voters.iter().copied().collect()], nodes(voters));
        Answer { membership: membership.ok(), removed: removed.to_vec(), ..Answer::default() }
    }

    // proves [AV-F2]
    #[test]
    fn the_voters_that_others_have_applied_replace_the_stored_ones() {
        let mut survey = Survey::new(2, true, nodes(&[1, 3]));
        let present = answer(&[1, 2, 4], &[3]);
        assert_eq!(Answer::decode(present.encode()).as_ref(), Ok(&present));
        let mut answers = BTreeMap::from([(1, present)]);
        assert_eq!(survey.round(&answers, Version(8)), Err(vec![4]));
        answers.insert(4, answer(&[1, 2, 3], &[]));
        assert!(survey.round(&answers, Version(8)).is_ok(), "member 4 lags behind");
    }

    // proves [AV-F4]
    #[test]
    fn only_a_damaged_majority_is_lossy_and_that_needs_version_8() {
        let outcome = |others: &[u64], version| {
            let answer = |id: &u64| (*id, Answer { is_damaged: *id == 2, ..Answer::default() });
            let answers = others.iter().map(answer).collect();
            let known = Survey::new(1, true, nodes(others)).round(&answers, Version(version));
            known.map(|known| known.is_lossy)
        };
        assert_eq!([outcome(&[2], 8), outcome(&[2, 3], 8)], [Ok(true), Ok(true)]);
        assert_eq!([outcome(&[3], 7), outcome(&[2, 3, 4, 5], 7)], [Ok(false), Ok(false)]);
        assert_eq!(outcome(&[2, 3], 7), Err(vec![2]));
    }
}
