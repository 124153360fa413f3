use super::*;
use crate::limits::{PATH_CLIENTS, PATH_EXPIRY_SECONDS, PATHS_MAX};
use replication_ledger::{MemberId, Timestamp};
use replication_member::BootTime;

const A: usize = 0;
const B: usize = 1;
const IDS: [MemberId; 2] = [MemberId(1), MemberId(2)];

fn message(relay: u32, client: u32, step: Step) -> PathMessage {
    let address = IpAddr::V4(relay.into());
    let path = ClientPath { vpn: VpnNumber::GLOBAL, address, is_direct: false };
    PathMessage { path, subnet: address, client, step }
}

/// Two servers behind one relay agent, and a member that reads them.
#[derive(Default)]
struct Pair {
    logs: [PathLog; 2],
    since: [u64; 2],
    coverage: Coverage,
    now: u64,
    clients: u32,
}

impl Pair {
    fn send(&mut self, count: usize, to: &[usize]) {
        for _ in 0..count {
            (self.now, self.clients) = (self.now + 1_000, self.clients + 1);
            for server in to {
                self.logs[*server]
                    .take(&message(1, self.clients, Step::Search), Timestamp(self.now));
            }
        }
    }

    fn read(&mut self) -> [Reach; 2] {
        self.now += 1_000;
        for (id, log) in IDS.into_iter().zip(&self.logs) {
            self.coverage.update(id, log.changes_after(PathCursor::default(), 10).paths, true);
        }
        for (id, since) in IDS.into_iter().zip(self.since) {
            self.coverage.compare(id, |_| true, Timestamp(since), BootTime(self.now as i64));
        }
        let (_, state) = self.coverage.paths().next().unwrap();
        IDS.map(|id| state.reach(id))
    }

    fn reach_of_b(&mut self) -> Reach {
        self.read();
        self.read()[B]
    }
}

#[test]
fn a_server_misses_a_path_after_several_clients_and_until_its_next_message() {
    let mut pair = Pair::default();
    pair.send(20, &[A, B]);
    pair.send(PATH_CLIENTS - 1, &[A]);
    assert_eq!(pair.reach_of_b(), Reach::Receives);
    pair.send(1, &[A]);
    assert_eq!(pair.read(), [Reach::Receives; 2], "the messages may be in flight");
    assert_eq!(pair.read(), [Reach::Receives, Reach::Misses]);
    pair.since[B] = pair.now;
    assert_eq!(pair.reach_of_b(), Reach::Misses, "a restart changes nothing");
    pair.send(1, &[A, B]);
    assert_eq!(pair.reach_of_b(), Reach::Receives);
}

#[test]
fn downtime_delays_and_a_single_client_are_no_evidence() {
    let mut pair = Pair::default();
    pair.send(20, &[A, B]);
    pair.send(20, &[A]);
    pair.since[B] = pair.now;
    assert_eq!(pair.reach_of_b(), Reach::Receives);

    // One server reads a burst late.
    for (server, at) in [(B, pair.now + 100), (A, pair.now + 900)] {
        (50..60)
            .for_each(|it| pair.logs[server].take(&message(1, it, Step::Search), Timestamp(at)));
    }
    assert_eq!(pair.reach_of_b(), Reach::Receives);

    pair.now += 60_000;
    (0..20)
        .for_each(|it| pair.logs[A].take(&message(1, 7, Step::Search), Timestamp(pair.now + it)));
    assert_eq!(pair.reach_of_b(), Reach::Receives);
}

#[test]
fn a_lagging_clock_does_not_hide_that_a_server_misses_clients() {
    let mut pair = Pair::default();
    pair.send(20, &[A]);
    // Both receive a burst. Only A receives the next one, 100 ms later, and its clock lags by 200 ms.
    for (server, clients, at) in [(A, 50..60, 100), (B, 50..60, 300), (A, 60..70, 200)] {
        let at = Timestamp(pair.now + at);
        clients.for_each(|it| pair.logs[server].take(&message(1, it, Step::Search), at));
    }
    pair.read();
    assert_eq!(pair.read(), [Reach::NotHeard; 2]);
    pair.send(PATH_CLIENTS, &[A]);
    pair.read();
    assert_eq!(pair.read(), [Reach::Receives, Reach::Misses]);
}

#[test]
fn a_server_with_new_addresses_has_heard_nothing() {
    let mut pair = Pair::default();
    pair.send(20, &[A, B]);
    pair.read();
    (pair.logs[B], pair.since[B]) = (PathLog::default(), pair.now);
    assert_eq!(pair.reach_of_b(), Reach::NotHeard);
    pair.send(PATH_CLIENTS, &[A]);
    assert_eq!(pair.reach_of_b(), Reach::Misses);
}

#[test]
fn replies_are_lost_if_clients_ignore_repeated_offers() {
    let mut pair = Pair::default();
    let mut exchanges = |offers, end| {
        for _ in 0..3 {
            pair.send(1, &[A, B]);
            let steps = std::iter::repeat_n(Step::Offered, offers);
            for step in steps.chain([end]) {
                pair.logs[B].take(&message(1, pair.clients, step), Timestamp(pair.now));
            }
        }
        pair.reach_of_b()
    };
    assert_eq!(exchanges(1, Step::PassedOver), Reach::Receives, "another server was faster");
    assert_eq!(exchanges(2, Step::PassedOver), Reach::RepliesLost);
    assert_eq!(exchanges(1, Step::Chosen), Reach::Receives);
}

#[test]
fn the_table_is_bounded_and_forged_paths_give_way() {
    let (mut log, now) = (PathLog::default(), Timestamp(1));
    (1..=20).for_each(|client| log.take(&message(0, client, Step::Search), now));
    (1..100_000).for_each(|relay| log.take(&message(relay, 1, Step::Search), now));
    let paths = pass(&log, &mut PathCursor::default());
    assert_eq!(paths, PATHS_MAX);
    log.expire(now);
    assert_eq!(log.changes_after(PathCursor::default(), 10).paths.len(), 1);
    log.expire(now.plus_seconds(PATH_EXPIRY_SECONDS + 1));
    assert_eq!(log.changes_after(PathCursor::default(), 10).paths, []);
}

/// Reads to the end of a pass. Returns the number of paths.
fn pass(log: &PathLog, cursor: &mut PathCursor) -> usize {
    let changes = log.changes_after(*cursor, 5_000);
    *cursor = changes.next;
    changes.paths.len() + if cursor.has_more() { pass(log, cursor) } else { 0 }
}

#[test]
fn a_change_behind_a_reader_comes_with_its_next_pass() {
    let (mut log, now) = (PathLog::default(), Timestamp(1));
    (0..3).for_each(|relay| log.take(&message(relay, 1, Step::Search), now));
    let mut cursor = log.changes_after(PathCursor::default(), 2).next;
    log.take(&message(0, 2, Step::Search), now);
    assert_eq!([(); 3].map(|()| pass(&log, &mut cursor)), [1, 1, 0]);
}
