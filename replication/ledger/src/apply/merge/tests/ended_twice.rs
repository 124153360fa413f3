//! Client 1's lease of .1 ends on the majority side, and also in the journal of B.

use super::*;
use crate::{Binding, PastTime, Version};

const JOURNALED_AT: u64 = 5_000;
const ENDS: [BindingState; 4] =
    [BindingState::Released, BindingState::Declined, BindingState::Reset, BindingState::Expired];

/// Returns the binding before and after the merge of a record of client `number`. The lease has
/// entered `state` at `changed_at`.
fn merge_after(
    version: u8,
    (state, changed_at): (BindingState, u64),
    (kind, number): (JournalKind, u8),
) -> (Binding, Binding) {
    let mut cluster = Cluster::new();
    cluster.commit(A, Command::RaiseVersion { version: Version(version) });
    let at = ran(JOURNALED_AT);
    let record = JournalRecord { kind, cltt: at, ..promise(&cluster, B, 1, number, JOURNALED_AT) };
    cluster.now = NOW + changed_at;
    let (address, client, base_index) = (ip(1), client(1), u64::MAX);
    let command = match state {
        BindingState::Released => Command::Release { address, client, base_index },
        BindingState::Declined => {
            Command::Decline { address, client, base_index, quarantine_seconds: 9_000 }
        }
        BindingState::Reset => Command::Reset { address },
        BindingState::Expired => Command::Expire { addresses: vec![address] },
        _ => Command::Bind(Box::new(bind_of(1, 1))),
    };
    cluster.commit(A, command);
    let before = cluster.table.binding(address).cloned().expect("a binding");
    assert_eq!(before.state, state);
    cluster.now = NOW + 7_000;
    assert_eq!(cluster.merge(record), Merged::History);
    (before, cluster.table.binding(address).cloned().expect("a binding"))
}

// proves [AV-I6]
#[test]
fn the_later_end_is_the_last_transaction_and_changes_nothing_else() {
    for state in ENDS {
        for kind in [JournalKind::Release, JournalKind::Decline] {
            let (before, after) = merge_after(9, (state, 4_000), (kind, 1));
            let cltt = PastTime::at(Timestamp::from_seconds(NOW + JOURNALED_AT));
            let changed_index = before.changed_index + 1;
            assert_eq!(after, Binding { cltt, changed_index, ..before }, "{state}, {kind:?}");
        }
    }
}

#[test]
fn an_earlier_end_changes_nothing() {
    let (before, after) =
        merge_after(9, (BindingState::Released, 6_000), (JournalKind::Release, 1));
    assert_eq!(after, before);
}

#[test]
fn the_end_of_another_client_changes_nothing() {
    let (before, after) =
        merge_after(9, (BindingState::Released, 4_000), (JournalKind::Release, 2));
    assert_eq!(after, before);
}

// proves [AV-I3]
#[test]
fn a_renewed_lease_stays_as_it_is() {
    let (before, after) = merge_after(9, (BindingState::Active, 4_000), (JournalKind::Release, 1));
    assert_eq!(after, before);
}

#[test]
fn version_8_keeps_the_time_of_the_first_end() {
    for state in ENDS {
        let (before, after) = merge_after(8, (state, 4_000), (JournalKind::Release, 1));
        assert_eq!(after, before, "{state}");
    }
}
