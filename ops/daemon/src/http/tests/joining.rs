//! A member that has joined a cluster, but has not received its data yet.

use super::*;
use replication_raft::Incomplete;

#[test]
fn a_new_member_is_incomplete_until_it_has_applied_its_enrollment() {
    let before_enrollment = TestMember::founder().running.read(|view| view.globals().clone());
    let (_first, second) = TestMember::pair();
    assert_eq!(second.running.member.incomplete(&before_enrollment), Some(Incomplete::Joining));
    assert_eq!(second.running.incomplete(), None);
    assert_eq!(TestMember::unjoined().running.incomplete(), None);
}
