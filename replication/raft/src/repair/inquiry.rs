//! Decides whether a rolled-back member may rebuild under its old id, from the answers of all other
//! voters.

use super::survey::{Answer, Survey};
use crate::consensus::codec::{self, Reader};
use crate::consensus::types::Membership;
use crate::error::Malformed;
use bytes::Bytes;
use replication_ledger::{Session, Version};
use std::collections::BTreeMap;

/// The version from which a rolled-back member recovers by itself.
pub(crate) const SINCE: Version = Version(9);
/// No honest member knows a session this high. Journal numbers are derived from sessions.
const SESSION_END: u64 = 1 << 31;

/// True if a member may recover from a rollback in a cluster of this version and these voters.
// [AV-R1] It may be a clone whose original is cut off. That is harmless only if the original's
// authority ends, which it never does in a pair.
pub(super) fn permits_recovery(version: Version, membership: &Membership) -> bool {
    let sets = membership.get_joint_config();
    version >= SINCE && !sets.is_empty() && sets.iter().all(|voters| voters.len() > 2)
}

/// A voter's answer to a rolled-back member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct VoterState {
    /// Its applied state. A voter that was rolled back too names no membership.
    pub(super) applied: Answer,
    /// Its version and the newest voters in its log permit a recovery.
    pub(super) permits_recovery: bool,
    /// The highest session of the asking member that it knew before this request.
    pub(super) session: Session,
    /// It is receiving reports under the asking member's id.
    pub(super) is_id_in_use: bool,
    /// The run of its own process.
    pub(super) run: u128,
    /// For each other member, the run of the last report that it has accepted.
    pub(super) accepted_runs: Vec<(u64, u128)>,
}

impl VoterState {
    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| {
            writer.bytes(&self.applied.encode()).bool(self.permits_recovery);
            writer.u64(self.session.0).bool(self.is_id_in_use).u128(self.run);
            writer.list(self.accepted_runs.iter(), |writer, (member, run)| {
                writer.u64(*member).u128(*run);
            });
        })
    }

    pub(crate) fn decode(body: Bytes) -> Result<VoterState, Malformed> {
        let mut reader = Reader::new("response to a rolled-back member", body);
        let state = VoterState {
            applied: Answer::decode(reader.bytes()?)?,
            permits_recovery: reader.bool()?,
            session: read_session(&mut reader)?,
            is_id_in_use: reader.bool()?,
            run: reader.u128()?,
            accepted_runs: reader.list(|reader| Ok((reader.u64()?, reader.u128()?)))?,
        };
        reader.finish(state)
    }
}

/// Encodes the request. With a session, the voter refuses all lower ones under this id from then on.
pub(super) fn encode_request(claimed: Option<Session>) -> Bytes {
    codec::encode(|writer| {
        writer.option(claimed, |writer, session| {
            writer.u64(session.0);
        });
    })
}

pub(super) fn decode_request(body: Bytes) -> Result<Option<Session>, Malformed> {
    let mut reader = Reader::new("request of a rolled-back member", body);
    let claimed = reader.option(read_session)?;
    reader.finish(claimed)
}

fn read_session(reader: &mut Reader) -> Result<Session, Malformed> {
    let session = reader.u64()?;
    if session < SESSION_END { Ok(Session(session)) } else { Err(reader.malformed()) }
}

/// The result of one round of answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The member may rebuild, in a session above this one.
    Rebuild(Session),
    /// The member must wait for these voters.
    Wait(Vec<u64>),
    /// Another process reports under its id, or did so until a moment ago.
    IdInUse,
    /// The member needs a new id.
    Replaced,
}

/// Judges one round of answers for the member `me`, which the others should reach at `address`.
// [AV-R1]
pub(super) fn judge(
    survey: &mut Survey,
    (me, address): (u64, &str),
    answers: &BTreeMap<u64, VoterState>,
) -> Verdict {
    if answers.values().any(|voter| voter.is_id_in_use) {
        return Verdict::IdInUse;
    }
    let intact = || answers.iter().filter(|(_, voter)| !voter.applied.is_damaged);
    if intact().any(|(_, voter)| !voter.permits_recovery) {
        return Verdict::Replaced;
    }
    let applied = answers.iter().map(|(id, voter)| (*id, &voter.applied)).collect();
    if let Err(silent) = survey.require_all(&applied) {
        return Verdict::Wait(silent);
    }
    let memberships = || answers.values().filter_map(|voter| voter.applied.membership.as_ref());
    // The old copy may be the only one that is left.
    if memberships().next().is_none() {
        return Verdict::Wait(answers.keys().copied().collect());
    }
    // No leader would send the data to another address.
    if !memberships().filter_map(|known| known.get_node(&me)).any(|node| node.address == address) {
        return Verdict::Replaced;
    }
    // [AV-F4] A voter may have been rolled back too, without knowing it yet. It counts as intact
    // only once it has exchanged a hello with each of the other intact ones.
    let has_met = |(one, of_one): (&u64, &VoterState), (other, of_other): (&u64, &VoterState)| {
        one == other
            || of_one.accepted_runs.contains(&(*other, of_other.run))
            || of_other.accepted_runs.contains(&(*one, of_one.run))
    };
    let unchecked = intact().filter(|one| !intact().all(|other| has_met(*one, other)));
    let unchecked: Vec<u64> = unchecked.map(|(id, _)| *id).collect();
    if !unchecked.is_empty() {
        return Verdict::Wait(unchecked);
    }
    Verdict::Rebuild(answers.values().map(|voter| voter.session).max().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::types::MemberAddress;
    use crate::marks::Voters;

    fn nodes(ids: &[u64]) -> Voters {
        let node = |id| MemberAddress { address: format!("host-{id}"), ..MemberAddress::default() };
        ids.iter().map(|id| (*id, node(id))).collect()
    }

    fn membership(sets: &[&[u64]]) -> Membership {
        let sets = sets.iter().map(|set| set.iter().copied().collect()).collect();
        Membership::new(sets, nodes(&[1, 2, 3])).expect("every voter has an address")
    }

    // proves [AV-R1]
    #[test]
    fn a_recovery_needs_format_9_and_three_voters_in_every_set() {
        let permits = |version, sets| permits_recovery(Version(version), &membership(sets));
        assert!(permits(9, &[&[1, 2, 3]]) && !permits(8, &[&[1, 2, 3]]));
        assert!(!permits(9, &[&[1, 2]]) && !permits(9, &[&[1, 2, 3], &[1, 2]]));
    }

    // proves [AV-R1]
    #[test]
    fn every_voter_must_agree_before_the_old_copy_is_discarded() {
        let intact = |id: u64| VoterState {
            applied: Answer { membership: Some(membership(&[&[1, 2, 3]])), ..Answer::default() },
            permits_recovery: true,
            session: Session(id),
            is_id_in_use: false,
            run: id.into(),
            accepted_runs: vec![(2, 2), (3, 3)],
        };
        assert_eq!(VoterState::decode(intact(2).encode()), Ok(intact(2)));
        let rolled_back = VoterState {
            applied: Answer { is_damaged: true, ..Answer::default() },
            ..VoterState::default()
        };
        let verdict = |address, voters: &[VoterState]| {
            let answers = (2..).zip(voters.iter().cloned()).collect();
            judge(&mut Survey::new(1, true, nodes(&[2, 3])), (1, address), &answers)
        };
        let rebooted = VoterState { run: 7, accepted_runs: Vec::new(), ..intact(3) };
        for (voters, expected) in [
            (vec![intact(2), intact(3)], Verdict::Rebuild(Session(3))),
            (vec![intact(2), rolled_back.clone()], Verdict::Rebuild(Session(2))),
            (vec![intact(2)], Verdict::Wait(vec![3])),
            (vec![intact(2), rebooted], Verdict::Wait(vec![2, 3])),
            (vec![rolled_back.clone(), rolled_back], Verdict::Wait(vec![2, 3])),
            (vec![VoterState { is_id_in_use: true, ..intact(2) }], Verdict::IdInUse),
            (vec![VoterState { permits_recovery: false, ..intact(2) }], Verdict::Replaced),
        ] {
            assert_eq!(verdict("host-1", &voters), expected, "{voters:?}");
        }
        assert_eq!(verdict("elsewhere", &[intact(2), intact(3)]), Verdict::Replaced);
    }
}
