use crate::scripted::{self, Peer, ServerMessage, accept, listener};
use crate::{Dialect, Plan, QueryKey, QueryMode, QueryOutcome, ServerReport, collect, follow};
use std::net::SocketAddrV4;
use tokio::net::TcpListener;

const ACTIVE: u8 = 13;
const BULK_QUERY: u8 = 14;
const DONE: u8 = 15;
const ACTIVE_QUERY: u8 = 16;
const STATUS: u8 = 17;
const UNSPEC_FAIL: u8 = 1;
const TERMINATED: u8 = 2;
const DATA_MISSING: u8 = 5;

const NOW: u32 = scripted::NOW as u32;
const DAY: u32 = 86_400;

/// A start time and an end time.
type Times = [Option<u32>; 2];

fn last_hour(now: u32) -> Times {
    [Some(now - 3600), Some(now)]
}

fn plan(mode: QueryMode, servers: &[SocketAddrV4], [start_time, end_time]: Times) -> Plan {
    let mut plan = scripted::plan(mode, Dialect::Rfc, servers, [QueryKey::Everything]);
    plan.has_local_times = true;
    (plan.queries[0].start_time, plan.queries[0].end_time) = (start_time, end_time);
    plan
}

fn record(base_time: u32) -> ServerMessage {
    ServerMessage::new(ACTIVE, 0).about([10, 0, 0, 1]).seconds(152, base_time)
}

fn done() -> ServerMessage {
    ServerMessage::new(DONE, 0)
}

/// Accepts a connection, checks the type and times of its query, and sends one reply.
async fn answer(listener: &TcpListener, kind: u8, times: Times, reply: ServerMessage) -> Peer {
    let mut peer = accept(listener, Dialect::Rfc).await;
    let query = peer.query().await;
    assert_eq!((query.message_type, [query.seconds(154), query.seconds(155)]), (kind, times));
    peer.send(&[reply.xid(query.xid)]).await;
    peer
}

async fn answer_probe(listener: &TcpListener, kind: u8, reply: ServerMessage) -> Peer {
    answer(listener, kind, [Some(1), None], reply).await
}

/// Runs a bulk query whose result is empty.
async fn run_bulk(servers: &[SocketAddrV4], times: Times, script: impl Future) {
    let plan = plan(QueryMode::Bulk, servers, times);
    let collected = tokio::join!(collect(&plan, |_| ()), script).0.expect("a valid query");
    assert!(collected.reports.iter().all(ServerReport::is_complete), "{:?}", collected.reports);
    assert_eq!(collected.known.len(), 0, "the records of a probe are discarded");
}

#[tokio::test]
async fn each_server_receives_times_on_its_own_clock() {
    // proves [B-10]
    let (behind, ahead) = (listener().await, listener().await);
    let script = async {
        for (listener, now) in [(&behind.0, NOW - DAY), (&ahead.0, NOW + DAY)] {
            let _never_closed = answer_probe(listener, BULK_QUERY, record(now)).await;
            answer(listener, BULK_QUERY, last_hour(now), done()).await;
        }
    };
    run_bulk(&[behind.1, ahead.1], last_hour(NOW), script).await;
}

#[tokio::test]
async fn times_are_unchanged_without_a_base_time_or_with_a_small_offset() {
    // proves [B-10]
    for reply in [done(), record(NOW - 2)] {
        let (listener, address) = listener().await;
        let script = async {
            answer_probe(&listener, BULK_QUERY, reply).await;
            answer(&listener, BULK_QUERY, last_hour(NOW), done()).await;
        };
        run_bulk(&[address], last_hour(NOW), script).await;
    }
}

#[tokio::test]
async fn a_converted_time_does_not_wrap_around() {
    let (listener, address) = listener().await;
    let script = async {
        answer_probe(&listener, BULK_QUERY, record(NOW - DAY)).await;
        answer(&listener, BULK_QUERY, [Some(1), None], done()).await;
    };
    run_bulk(&[address], [Some(5), None], script).await;
}

#[tokio::test]
async fn a_query_without_times_needs_no_probe() {
    let (listener, address) = listener().await;
    run_bulk(&[address], [None; 2], answer(&listener, BULK_QUERY, [None; 2], done())).await;
}

#[tokio::test]
async fn a_refused_probe_fails_only_its_own_query() {
    // proves [B-10]
    let (listener, address) = listener().await;
    let mut plan = plan(QueryMode::Bulk, &[address], last_hour(NOW));
    plan.queries.push(plan.queries[0].clone());
    let script = async {
        answer_probe(&listener, BULK_QUERY, done().with(151, [UNSPEC_FAIL])).await;
        answer_probe(&listener, BULK_QUERY, record(NOW - DAY)).await;
        answer(&listener, BULK_QUERY, last_hour(NOW - DAY), done()).await;
    };
    let collected = tokio::join!(collect(&plan, |_| ()), script).0.expect("a valid query");
    let outcomes = &collected.reports[0].outcomes[..];
    assert!(
        matches!(outcomes, [Some(QueryOutcome::Refused(_)), Some(QueryOutcome::Complete)]),
        "{outcomes:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn retries_convert_the_times_exactly_once() {
    let (listener, address) = listener().await;
    let terminated = || done().with(151, [TERMINATED]);
    let script = async {
        answer_probe(&listener, BULK_QUERY, terminated()).await;
        answer_probe(&listener, BULK_QUERY, record(NOW - DAY)).await;
        answer(&listener, BULK_QUERY, last_hour(NOW - DAY), terminated()).await;
        answer(&listener, BULK_QUERY, last_hour(NOW - DAY), done()).await;
    };
    run_bulk(&[address], last_hour(NOW), script).await;
}

#[tokio::test(start_paused = true)]
async fn an_active_query_converts_only_its_first_start_time() {
    // proves [B-10]
    let (listener, address) = listener().await;
    let plan = plan(QueryMode::Active, &[address], [Some(NOW - 3600), None]);
    let [start, now] = last_hour(NOW - DAY);
    let missing =
        || ServerMessage::new(STATUS, 0).with(151, [DATA_MISSING]).seconds(152, NOW - DAY);
    let script = async {
        answer_probe(&listener, ACTIVE_QUERY, missing()).await;
        let active = answer(&listener, ACTIVE_QUERY, [start, None], missing()).await;
        answer(&listener, BULK_QUERY, [start, now], done()).await;
        drop(active);
        answer(&listener, ACTIVE_QUERY, [now, None], done()).await;
    };
    tokio::join!(follow(&plan, |_| ()), script).0.expect("a valid query");
}
