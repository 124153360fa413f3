//! Decides whether data directories belong together, whose log counts, and whose data is missing.

use super::MigrationError;
use super::bytes::raft::{Lineage, LogId};
use replication_ledger::{Globals, MemberId};
use std::path::PathBuf;

/// The facts that a data directory states about its member.
#[derive(Clone, Debug)]
pub(super) struct Stopped {
    pub(super) path: PathBuf,
    pub(super) member: MemberId,
    pub(super) lineage: Lineage,
    /// True if the member has met a newer epoch.
    pub(super) is_replaced: bool,
    /// The last entry of its log, or of its image if that is newer.
    pub(super) end: Option<LogId>,
}

/// Refuses directories that are not those of different members in one epoch of one cluster.
pub(super) fn check_together(members: &[&Stopped]) -> Result<(), MigrationError> {
    for (position, other) in members.iter().enumerate() {
        for one in &members[..position] {
            let (first, second) = (one.path.clone(), other.path.clone());
            if one.lineage.cluster != other.lineage.cluster {
                return Err(MigrationError::OtherCluster { first, second });
            }
            if one.member == other.member {
                return Err(MigrationError::Twice { member: one.member, first, second });
            }
            if one.lineage != other.lineage {
                let (first, second) = ((first, one.lineage.epoch), (second, other.lineage.epoch));
                return Err(MigrationError::OtherEpoch { first, second });
            }
        }
    }
    Ok(())
}

/// Returns the position of the member that would win an election among these. Its log has every
/// committed entry that one of them has, also if none of them knew that it was committed. As the
/// leader, it would commit the rest of its log.
pub(super) fn most_up_to_date(members: &[&Stopped]) -> Option<usize> {
    (0..members.len()).max_by_key(|position| members[*position].end)
}

/// Returns the members of the cluster without a current directory. A member that met a newer epoch
/// lacks the leases of that epoch.
pub(super) fn missing(globals: &Globals, members: &[&Stopped]) -> Vec<MemberId> {
    let is_given = |id| members.iter().any(|given| given.member == id && !given.is_replaced);
    let enrolled = globals.members.iter().filter(|(_, member)| !member.removed);
    enrolled.map(|(id, _)| *id).filter(|id| !is_given(*id)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::{MemberRecord, Role, Session};

    const LINEAGE: Lineage = Lineage { cluster: 7, epoch: 0, draw: 1 };

    fn stopped(id: u64, term: u64, index: u64) -> Stopped {
        let (path, end) = (format!("/data/{id}").into(), Some(LogId { term, index }));
        Stopped { path, member: MemberId(id), lineage: LINEAGE, is_replaced: false, end }
    }

    #[test]
    fn a_higher_term_counts_before_a_longer_log() {
        let (long, newer, newest) = (stopped(1, 2, 90), stopped(2, 3, 50), stopped(3, 3, 51));
        assert_eq!(most_up_to_date(&[&long, &newer]), Some(1));
        assert_eq!(most_up_to_date(&[&newer, &newest, &long]), Some(1));
        let empty = Stopped { end: None, ..stopped(4, 0, 0) };
        assert_eq!(most_up_to_date(&[&long, &empty]), Some(0));
    }

    #[test]
    fn directories_of_two_lineages_are_refused() {
        let refusal = |lineage| {
            let other = Stopped { lineage, ..stopped(2, 1, 1) };
            check_together(&[&stopped(1, 1, 1), &other]).err().map(|error| error.to_string())
        };
        assert_eq!(refusal(LINEAGE), None);
        for (lineage, words) in [
            (Lineage { cluster: 8, ..LINEAGE }, "/data/1 and /data/2 belong to different clusters"),
            (
                Lineage { epoch: 1, ..LINEAGE },
                "/data/1 (cluster generation 0) and /data/2 (cluster generation 1) diverged",
            ),
            (Lineage { draw: 2, ..LINEAGE }, "diverged when `cluster partner-down`"),
        ] {
            assert!(refusal(lineage).is_some_and(|text| text.contains(words)), "{words}");
        }
    }

    #[test]
    fn a_witness_is_needed_and_a_removed_server_is_not() {
        let record = |role, removed| MemberRecord {
            name: String::new(),
            role,
            server_identifier: None,
            key: None,
            session: Session(1),
            settled_index: 0,
            lost: None,
            removed,
            merged_sequence: 0,
        };
        let roles = [(Role::Server, false), (Role::Witness, false), (Role::Server, true)];
        let members = (1..).map(MemberId).zip(roles.map(|(role, removed)| record(role, removed)));
        let globals = Globals { members: members.collect(), ..Globals::default() };
        let (server, witness) = (stopped(1, 1, 1), stopped(2, 1, 1));
        assert_eq!(missing(&globals, &[&server, &witness]), []);
        assert_eq!(missing(&globals, &[&server]), [MemberId(2)]);
        assert_eq!(missing(&globals, &[&witness]), [MemberId(1)]);
        let replaced = Stopped { is_replaced: true, ..server };
        assert_eq!(missing(&globals, &[&replaced, &witness]), [MemberId(1)]);
    }
}
