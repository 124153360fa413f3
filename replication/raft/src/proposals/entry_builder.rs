//! Builds log entries from proposals, at the leader.
//!
//! The proposals of all members wait here. When the entry before is committed, all that fit go into
//! the next one, which gets the leader's time. So entries grow with the load, and one disk sync and
//! one round trip serve hundreds of commands. The disk writes an entry while the one before it is
//! applied. If many commands wait, up to 4 entries are written at the same time, so that a slow
//! disk or a distant member does not limit the rate. If few wait, [`GroupCommit`] may delay them.

use crate::proposals::encoded_proposal::EncodedProposal;
use crate::proposals::group_commit::GroupCommit;
use crate::{limits, metrics};
use bytes::Bytes;
use parking_lot::Mutex;
use replication_ledger::LogTime;
use std::collections::VecDeque;
use std::time::Duration;
use storage::encoding;
use tokio::sync::Notify;

/// The proposals that wait for a log entry.
#[derive(Default)]
pub(crate) struct EntryBuilder {
    state: Mutex<State>,
    /// Signals that there may be an entry to build.
    pub(crate) ready: Notify,
}

#[derive(Default)]
struct State {
    waiting: VecDeque<EncodedProposal>,
    waiting_commands: usize,
    /// Number of entries that were begun and are not yet applied.
    in_flight: usize,
    /// Number of these entries that are not yet committed.
    uncommitted: usize,
    /// The size of the largest entry since there was last no uncommitted one.
    largest_bytes: usize,
    /// Number of these entries that mark a member as lost or removed.
    losses_in_flight: usize,
    group: GroupCommit,
}

/// The next step of the task that writes entries.
pub(crate) enum Next {
    Write(BuiltEntry),
    /// Ask again after this time, or when [`EntryBuilder::ready`] is signaled.
    Delay(Duration),
    /// No proposal waits, or it is better to wait for an entry that is being written.
    Wait,
}

/// The content of one log entry.
pub(crate) struct BuiltEntry {
    pub(crate) batch: Bytes,
    pub(crate) proposals: Vec<EncodedProposal>,
    /// True if the entry marks a member as lost or removed.
    pub(crate) has_loss: bool,
}

impl EntryBuilder {
    /// Queues proposals. Returns false, and queues none of them, if too many commands wait already.
    pub(crate) fn push(&self, proposals: Vec<EncodedProposal>) -> bool {
        let mut state = self.state.lock();
        let commands: usize = proposals.iter().map(|proposal| proposal.commands_len).sum();
        if state.waiting_commands + commands > limits::LEADER_QUEUE_COMMANDS_MAX {
            return false;
        }
        state.waiting_commands += commands;
        state.waiting.extend(proposals);
        drop(state);
        self.ready.notify_one();
        true
    }

    /// Builds the next entry. `now` is monotonic, and counts from any fixed moment.
    pub(crate) fn build(&self, now: Duration, log_time: impl FnOnce() -> LogTime) -> Next {
        let mut state = self.state.lock();
        let has_room = state.in_flight < limits::ENTRIES_IN_FLIGHT_MAX;
        let is_due =
            state.uncommitted == 0 || state.waiting_commands >= limits::COMMANDS_BESIDE_ENTRY_MIN;
        if state.waiting.is_empty() || !has_room || !is_due {
            return Next::Wait;
        }
        let waiting_commands = state.waiting_commands;
        // Commands of members and operators are never delayed, so a failover is not either.
        if let Some(delay) = state.group.delay(waiting_commands, now)
            && state.waiting.iter().all(|proposal| proposal.is_of_clients)
        {
            return Next::Delay(delay);
        }
        let (mut proposals, mut commands, mut bytes) = (Vec::<EncodedProposal>::new(), 0, 0);
        while let Some(next) = state.waiting.front() {
            let fits = commands + next.commands_len <= limits::ENTRY_COMMANDS_MAX
                && bytes + next.bytes.len() <= limits::ENTRY_BYTES_MAX;
            // An entry has one version byte, so all its proposals must have the same version.
            let differs = proposals.first().is_some_and(|first| first.version != next.version);
            if differs || !fits && !proposals.is_empty() {
                break;
            }
            commands += next.commands_len;
            bytes += next.bytes.len();
            proposals.extend(state.waiting.pop_front());
        }
        state.waiting_commands -= commands;
        state.group.began(commands, now);
        state.in_flight += 1;
        state.largest_bytes =
            if state.uncommitted == 0 { bytes } else { state.largest_bytes.max(bytes) };
        state.uncommitted += 1;
        // This is counted before the entry gets its time. From that time on, no member's contact
        // may be confirmed.
        let has_loss = proposals.iter().any(|proposal| proposal.names_loss);
        state.losses_in_flight += usize::from(has_loss);
        drop(state);
        metrics::entry_packed(commands);
        // The clock is read last, so that the entry's time is not earlier than its proposals.
        let version = proposals.first().map(|proposal| proposal.version).unwrap_or_default();
        let batch = encoding::encode_batch_of(version, log_time(), &proposals).into();
        Next::Write(BuiltEntry { batch, proposals, has_loss })
    }

    pub(crate) fn has_waiting(&self) -> bool {
        !self.state.lock().waiting.is_empty()
    }

    /// Records that an entry is committed, so that the next one may begin.
    pub(crate) fn committed(&self) {
        self.state.lock().uncommitted -= 1;
        self.ready.notify_one();
    }

    /// Records that a committed entry was applied, or that another one was lost.
    pub(crate) fn finished(&self, has_loss: bool, is_committed: bool) {
        {
            let mut state = self.state.lock();
            state.in_flight -= 1;
            state.uncommitted -= usize::from(!is_committed);
            state.losses_in_flight -= usize::from(has_loss);
        }
        self.ready.notify_one();
    }

    /// The size of the largest entry that may still wait for its commit.
    pub(crate) fn uncommitted_bytes(&self) -> usize {
        let state = self.state.lock();
        if state.uncommitted == 0 { 0 } else { state.largest_bytes }
    }

    /// True while an entry that marks a member as lost or removed is being written.
    pub(crate) fn is_writing_loss(&self) -> bool {
        self.state.lock().losses_in_flight > 0
    }

    /// Takes back the proposals of an entry that openraft refused although this member leads. They
    /// go first into the next entry.
    pub(crate) fn put_back(&self, proposals: Vec<EncodedProposal>) {
        let mut state = self.state.lock();
        for proposal in proposals.into_iter().rev() {
            state.waiting_commands += proposal.commands_len;
            state.waiting.push_front(proposal);
        }
    }

    /// Drops all proposals, because this member may not write entries. Their members send them to
    /// the next leader. If this one goes on leading, clients have to send their requests again.
    pub(crate) fn clear(&self) {
        let mut state = self.state.lock();
        state.waiting.clear();
        state.waiting_commands = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::{Timestamp, Version};

    fn proposal(commands_len: usize, bytes_len: usize) -> EncodedProposal {
        let bytes = Bytes::from(vec![0; bytes_len]);
        let version = Version::FIRST;
        EncodedProposal {
            bytes,
            version,
            commands_len,
            names_loss: false,
            is_of_clients: false,
            ends: Vec::new(),
        }
    }

    fn build(builder: &EntryBuilder) -> Option<BuiltEntry> {
        match builder.build(Duration::ZERO, || LogTime::of(Timestamp(1))) {
            Next::Write(entry) => Some(entry),
            Next::Delay(_) | Next::Wait => None,
        }
    }

    fn pack(builder: &EntryBuilder) -> Option<usize> {
        build(builder).map(|packed| packed.proposals.len())
    }

    #[test]
    fn a_command_of_a_member_ends_the_delay_of_clients() {
        let builder = EntryBuilder::default();
        let of_client = || vec![EncodedProposal { is_of_clients: true, ..proposal(1, 10) }];
        assert!(builder.push(of_client()));
        assert_eq!(pack(&builder), Some(1));
        builder.committed();
        assert!(builder.push(of_client()));
        assert_eq!(pack(&builder), None);
        assert!(builder.push(vec![proposal(1, 10)]));
        assert_eq!(pack(&builder), Some(2));
    }

    #[test]
    fn entries_are_filled_up_to_their_caps_and_no_further() {
        let check = |commands_len: usize, bytes_len: usize, expected: usize| {
            let builder = EntryBuilder::default();
            assert!(builder.push(vec![proposal(commands_len, bytes_len); 600]));
            assert_eq!(
                pack(&builder),
                Some(expected),
                "{commands_len} commands, {bytes_len} bytes"
            );
        };
        check(1, 10, limits::ENTRY_COMMANDS_MAX);
        check(64, 10, limits::ENTRY_COMMANDS_MAX / 64);
        check(1, limits::ENTRY_BYTES_MAX / 4, 4);
        // A proposal that is larger than the limit gets its own entry.
        check(1, limits::ENTRY_BYTES_MAX * 2, 1);
    }

    #[test]
    fn an_entry_is_written_in_one_version() {
        let builder = EntryBuilder::default();
        let versions = [4, 4, 5, 4]
            .map(|version| EncodedProposal { version: Version(version), ..proposal(1, 10) });
        assert!(builder.push(versions.to_vec()));
        let packed = || {
            let packed = build(&builder)?;
            builder.finished(packed.has_loss, false);
            Some((packed.batch[0], packed.proposals.len()))
        };
        assert_eq!([packed(), packed(), packed()], [Some((4, 2)), Some((5, 1)), Some((4, 1))]);
    }

    #[test]
    fn only_so_many_entries_are_under_way() {
        let builder = EntryBuilder::default();
        assert!(builder.push(vec![proposal(limits::ENTRY_COMMANDS_MAX, 10); 9]));
        for _ in 0..limits::ENTRIES_IN_FLIGHT_MAX {
            assert_eq!(pack(&builder), Some(1));
        }
        assert_eq!(pack(&builder), None);
        builder.finished(false, false);
        assert_eq!(pack(&builder), Some(1));
    }

    #[test]
    fn few_proposals_wait_for_the_entry_before_them() {
        let builder = EntryBuilder::default();
        let few = limits::COMMANDS_BESIDE_ENTRY_MIN - 1;
        assert!(builder.push(vec![proposal(1, 10)]));
        assert_eq!(pack(&builder), Some(1));
        assert!(builder.push(vec![proposal(1, 10); few]));
        assert_eq!(pack(&builder), None);
        assert!(builder.push(vec![proposal(1, 10)]));
        assert_eq!(pack(&builder), Some(few + 1));
        assert!(builder.push(vec![proposal(1, 10); few]));
        builder.finished(false, false);
        builder.finished(false, false);
        assert_eq!(pack(&builder), Some(few));
    }

    #[test]
    fn the_next_entry_begins_while_the_one_before_is_applied() {
        let builder = EntryBuilder::default();
        for _ in 0..limits::ENTRIES_IN_FLIGHT_MAX {
            assert!(builder.push(vec![proposal(1, 10)]));
            assert_eq!(pack(&builder), Some(1));
            builder.committed();
        }
        assert!(builder.push(vec![proposal(1, 10)]));
        assert_eq!(pack(&builder), None);
        builder.finished(false, true);
        assert_eq!(pack(&builder), Some(1));
    }

    #[test]
    fn a_full_queue_takes_nothing() {
        let builder = EntryBuilder::default();
        assert!(builder.push(vec![proposal(limits::LEADER_QUEUE_COMMANDS_MAX, 10)]));
        assert!(!builder.push(vec![proposal(1, 10)]));
        builder.clear();
        assert!(builder.push(vec![proposal(1, 10)]));
    }

    #[test]
    fn what_was_put_back_goes_first() {
        let builder = EntryBuilder::default();
        assert!(builder.push(vec![proposal(400, 1), proposal(400, 2)]));
        let first = build(&builder).expect("something waits");
        builder.put_back(first.proposals);
        builder.finished(false, false);
        let again = build(&builder).expect("something waits");
        assert_eq!(again.proposals[0].bytes.len(), 1);
    }
}
