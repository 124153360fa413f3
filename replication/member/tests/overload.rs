//! More promises than the leader can commit: as many as it can are answered in time, and after a
//! stall everybody is served again.

use replication_ledger::Session;
use replication_member::{BootTime, Content, Proposals, Proposer};
use std::collections::VecDeque;

#[derive(Clone)]
struct Promise;

impl Content for Promise {
    fn commands_len(&self) -> usize {
        1
    }

    fn bytes_len(&self) -> usize {
        250
    }
}

/// Runs a leader for 15 s that commits 5 commands a millisecond, in the order of their arrival.
/// From the fifth second on, it commits nothing for `stall` milliseconds. `offered` commands are
/// proposed a millisecond. Returns how many commands are answered in the last second.
fn answered(offered: u64, stall: i64) -> u64 {
    const COMMANDS: usize = 5;
    let mut gate: Proposals<Promise, ()> = Proposals::default();
    gate.begin_session(Session(1));
    gate.open(1);
    let (mut queue, mut answered) = (VecDeque::new(), 0);
    for now in 0..15_000 {
        let at = BootTime(now);
        for _ in 0..offered {
            if let Ok(number) = gate.number(Proposer::Client(1), 1, at) {
                let taken = gate.take(Proposer::Client(1), number, Promise, (), at);
                taken.expect("the gate is open");
            }
        }
        let sent: Vec<u64> =
            gate.take_unsent(at).into_iter().map(|(sequence, _)| sequence).collect();
        gate.confirmed(sent.iter().copied());
        queue.extend(sent);
        if !(5_000..5_000 + stall).contains(&now) {
            for sequence in queue.drain(..COMMANDS.min(queue.len())) {
                let outcome = gate.applied(1, Some(1), sequence, Vec::new(), at);
                answered += u64::from(outcome.is_some() && now >= 14_000);
            }
        }
        if now % 25 == 0 {
            gate.expire(at);
        }
    }
    answered
}

#[test]
fn a_stall_and_an_overload_pass() {
    assert!(answered(2, 2_000) >= 1_990, "all that come are served again");
    assert!(answered(4, 1_500) >= 3_900, "also near the limit");
    assert!(answered(8, 0) >= 4_500, "as many as the leader can do");
}
