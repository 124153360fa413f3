use super::*;
use crate::QueryKey;
use crate::answer::{ServerClock, ServerIndex, read};
use crate::event::QueryEvent;
use crate::query::{Dialect, QueryFormat};
use crate::scripted::{NOW, Peer, ServerMessage, accept, listener, now, plan};
use crate::{Plan, ServerReport, follow as follow_all};
use server_wire::Message;
use tokio::net::TcpListener;

const ACTIVE: u8 = 13;
const UNASSIGNED: u8 = 11;
const DONE: u8 = 15;
const STATUS: u8 = 17;
const TERMINATED: u8 = 2;
const DATA_MISSING: u8 = 5;
const CONNECTION_ACTIVE: u8 = 6;
const CAUGHT_UP: u8 = 7;

fn reply(said: ServerMessage) -> Reply {
    let octets = said.octets();
    let message = Message::decode(&octets).expect("well formed");
    let clock = &mut ServerClock::default();
    read(&message, &QueryFormat::default(), clock, now(), ServerIndex(0)).expect("a reply")
}

fn record(xid: u32, last: u8, base: u32) -> ServerMessage {
    ServerMessage::new(ACTIVE, xid).about([10, 0, 0, last]).seconds(152, base)
}

fn status(xid: u32, code: u8, base: u32) -> ServerMessage {
    ServerMessage::new(STATUS, xid).with(151, [code]).seconds(152, base)
}

#[test]
fn the_resume_point_moves_only_when_nothing_is_missing() {
    // proves
    let mut resume = Resume::from(Some(100));
    assert_eq!(resume.begin(), Some(100));
    let mut receive = |said, latest| {
        let step = resume.receive(reply(said)).expect("it has a place");
        assert_eq!(resume.latest(), Some(latest));
        step
    };
    assert!(matches!(receive(record(1, 1, 500), 100), ActiveStep::Record(_)));
    assert_eq!(receive(status(1, CONNECTION_ACTIVE, 501), 100), ActiveStep::Alive);
    assert_eq!(receive(status(1, CAUGHT_UP, 502), 502), ActiveStep::CaughtUp);
    assert!(matches!(receive(record(1, 1, 510), 510), ActiveStep::Record(_)));
    // The highest base-time counts, and messages may be repeated.
    assert!(matches!(receive(record(1, 1, 505), 510), ActiveStep::Record(_)));
    assert_eq!(receive(status(1, CONNECTION_ACTIVE, 570), 570), ActiveStep::Alive);
    let ended = receive(status(1, TERMINATED, 580), 580);
    assert!(matches!(ended, ActiveStep::Ended(status) if status.is_terminated()));

    // The connection was lost during the catch-up, so the start time is the same.
    assert_eq!(resume.begin(), Some(580));
    resume.receive(reply(record(2, 1, 900))).expect("it has a place");
    assert_eq!(resume.begin(), Some(580));
    let gap = resume.receive(reply(status(3, DATA_MISSING, 950))).expect("it has a place");
    assert_eq!(gap, ActiveStep::Gap { start_time: 580, end_time: Some(950) });
    assert_eq!(resume.latest(), Some(950));
}

#[test]
fn the_resume_point_follows_a_server_clock_that_went_back() {
    // proves
    let mut resume = Resume::from(Some(90_000));
    resume.begin();
    resume.receive(reply(status(1, CAUGHT_UP, 500))).expect("a valid message");
    resume.receive(reply(record(1, 1, 510))).expect("a valid message");
    assert_eq!(resume.begin(), Some(510));
    resume.receive(reply(status(2, DATA_MISSING, 300))).expect("a valid message");
    assert_eq!(resume.begin(), Some(300));
}

#[test]
fn without_a_start_there_is_no_catch_up() {
    // proves
    let mut resume = Resume::from(None);
    assert_eq!(resume.begin(), None);
    let unassigned = ServerMessage::new(UNASSIGNED, 1).about([10, 0, 0, 1]).seconds(152, 50);
    assert!(matches!(resume.receive(reply(unassigned)), Ok(ActiveStep::Record(_))));
    assert_eq!(resume.latest(), Some(50));
    assert_eq!(resume.receive(reply(status(1, DATA_MISSING, 60))), Ok(ActiveStep::Alive));
}

#[test]
fn what_ends_it_and_what_has_no_place() {
    let check = |said: ServerMessage, expected: Result<bool, ProtocolError>| {
        let mut resume = Resume::from(None);
        let found = resume.receive(reply(said)).map(|step| matches!(step, ActiveStep::Ended(_)));
        assert_eq!(found, expected);
    };
    check(ServerMessage::new(DONE, 1), Ok(true));
    check(ServerMessage::new(STATUS, 1).with(151, [4]), Ok(true));
    check(ServerMessage::new(STATUS, 1).with(151, [1]), Ok(true));
    check(ServerMessage::new(STATUS, 1), Ok(false));
    check(ServerMessage::new(ACTIVE, 1), Err(ProtocolError::Unexpected(MessageType::LeaseActive)));
    let unknown = ServerMessage::new(12, 1).about([10, 0, 0, 1]);
    check(unknown, Err(ProtocolError::Unexpected(MessageType::LeaseUnknown)));
}

/// The events of a requestor during a scripted run.
#[derive(Debug, Default)]
struct Results {
    addresses: Vec<u8>,
    notices: Vec<String>,
    reports: Option<Vec<ServerReport>>,
}

/// Follows until the script ends, or every server has failed permanently.
async fn run(plan: &Plan, script: impl Future<Output = ()>) -> Results {
    let mut results = Results::default();
    let (mut addresses, mut notices) = (Vec::new(), Vec::new());
    let following = follow_all(plan, |event| match event {
        QueryEvent::Records(records) => {
            addresses.extend(records.iter().map(|record| record.address.octets()[3]));
        }
        QueryEvent::Notice(_, notice) => notices.push(match notice {
            ConnectionNotice::Retrying { error, .. } => format!("again: {error}"),
            ConnectionNotice::GapLeft { error } => format!("left: {error}"),
            other => format!("{other:?}"),
        }),
    });
    tokio::select! {
        biased;
        reports = following => results.reports = Some(reports.expect("it can be asked")),
        () = script => {}
    }
    (results.addresses, results.notices) = (addresses, notices);
    results
}

async fn server() -> (TcpListener, Plan) {
    let (listener, address) = listener().await;
    let mut plan = plan(QueryMode::Active, Dialect::Rfc, &[address], [QueryKey::Everything]);
    plan.queries[0].start_time = Some(100);
    (listener, plan)
}

const CONNECTED: &str = "Connected { secure: false }";

#[tokio::test(start_paused = true)]
async fn changes_come_as_they_happen_and_a_lost_connection_resumes() {
    // proves
    let (listener, plan) = server().await;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let query = peer.query().await;
        assert_eq!((query.message_type, query.seconds(154)), (16, Some(100)));
        peer.send(&[record(query.xid, 1, 500)]).await;
        drop(peer);
        // The catch-up was not complete.
        let began = Instant::now();
        let mut peer = accept(&listener, Dialect::Rfc).await;
        assert_eq!(began.elapsed().as_secs(), 60, "not before the idle timeout");
        let again = peer.query().await;
        assert_eq!(again.seconds(154), Some(100));
        let late = 61;
        let caught_up = status(again.xid, CAUGHT_UP, 700);
        peer.send(&[record(again.xid, 2, 600), caught_up, record(again.xid, 3, 800)]).await;
        tokio::time::sleep(Duration::from_secs(late)).await;
        peer.send(&[status(again.xid, TERMINATED, 900)]).await;
        // The attempt is older than the idle timeout, so the next one may start immediately.
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let third = peer.query().await;
        assert_eq!(third.seconds(154), Some(900));
        peer.send(&[record(third.xid, 4, 950)]).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    };
    let results = run(&plan, script).await;
    assert_eq!(results.addresses, [1, 2, 3, 4]);
    let server = plan.servers[0];
    let closed = format!(
        "again: {server} closed the connection before its reply was complete; check that \
             the server permits this query from this host"
    );
    let terminated = format!("again: {server} says QueryTerminated");
    let expected = [CONNECTED, &closed, CONNECTED, "CaughtUp", &terminated, CONNECTED];
    assert_eq!(results.notices, expected);
}

#[tokio::test(start_paused = true)]
async fn a_gap_is_filled_by_a_bulk_query_on_a_connection_of_its_own() {
    // proves
    let (listener, plan) = server().await;
    let script = async {
        let mut active = accept(&listener, Dialect::Rfc).await;
        let query = active.query().await;
        active.send(&[status(query.xid, DATA_MISSING, 700)]).await;
        let mut bulk = accept(&listener, Dialect::Rfc).await;
        let filling = bulk.query().await;
        assert_eq!(filling.message_type, 14);
        assert_eq!((filling.seconds(154), filling.seconds(155)), (Some(100), Some(700)));
        // Changes continue to arrive meanwhile.
        active.send(&[record(query.xid, 1, 701)]).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        bulk.send(&[record(filling.xid, 2, 702), ServerMessage::new(DONE, filling.xid)]).await;
        assert_eq!(bulk.receive().await, None);
        tokio::time::sleep(Duration::from_secs(1)).await;
    };
    let results = run(&plan, script).await;
    assert_eq!(results.addresses, [1, 2]);
    let gap = "Gap { start_time: Some(100), end_time: Some(700) }";
    assert_eq!(results.notices, [CONNECTED, gap, "GapFilled"]);
}

#[tokio::test(start_paused = true)]
async fn a_gap_that_cannot_be_filled_is_told() {
    let (listener, plan) = server().await;
    let script = async {
        let mut active = accept(&listener, Dialect::Rfc).await;
        let query = active.query().await;
        active.send(&[status(query.xid, DATA_MISSING, 700)]).await;
        let mut bulk = accept(&listener, Dialect::Rfc).await;
        let filling = bulk.query().await;
        bulk.send(&[ServerMessage::new(DONE, filling.xid).with(151, [4])]).await;
        assert_eq!(bulk.receive().await, None);
        tokio::time::sleep(Duration::from_secs(1)).await;
    };
    let results = run(&plan, script).await;
    let last = results.notices.last().expect("something is told");
    assert!(last.starts_with("left: ") && last.contains("NotAllowed"), "{last}");
}

/// Keeps an active connection from timing out. The base-time fits the clock of these tests.
async fn keep_alive(active: &mut Peer, xid: u32, base: u32) {
    loop {
        tokio::time::sleep(Duration::from_secs(10)).await;
        active.send(&[status(xid, CONNECTION_ACTIVE, base)]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_gap_is_requested_with_growing_pauses_until_the_reply_is_complete() {
    // proves
    let (listener, mut plan) = server().await;
    // Paused time skips ahead while a socket is busy.
    plan.tcp.active_receive_timeout = Duration::MAX / 4;
    let script = async {
        let mut active = accept(&listener, Dialect::Rfc).await;
        let xid = active.query().await.xid;
        active.send(&[status(xid, DATA_MISSING, 700)]).await;
        let fill = async {
            let began = Instant::now();
            for attempt in 1..=12 {
                let mut bulk = accept(&listener, Dialect::Rfc).await;
                let xid = bulk.query().await.xid;
                let code = if attempt < 12 { TERMINATED } else { 0 };
                let done = ServerMessage::new(DONE, xid).with(151, [code]);
                bulk.send(&[record(xid, attempt, 700), done]).await;
                assert_eq!(bulk.receive().await, None);
            }
            assert!(began.elapsed().as_secs() > 1400, "{:?}", began.elapsed());
            tokio::time::sleep(Duration::from_secs(1)).await;
        };
        tokio::select! {
            () = fill => {}
            () = keep_alive(&mut active, xid, 700) => {}
        }
    };
    let results = run(&plan, script).await;
    assert_eq!(results.addresses, Vec::from_iter(1..=12));
    let left = format!("left: {} says QueryTerminated", plan.servers[0]);
    assert_eq!(results.notices[2..], [&left, "GapFilled"]);
}

#[tokio::test(start_paused = true)]
async fn a_gap_covers_every_change_that_may_be_missing() {
    // proves
    for (everything_first, base, expected) in [(false, 50, 1), (true, 700, 1), (false, 700, 100)] {
        let (listener, mut plan) = server().await;
        plan.everything_first = everything_first;
        let script = async {
            let mut active = accept(&listener, Dialect::Rfc).await;
            let mut xid = active.query().await.xid;
            if everything_first {
                let mut bulk = accept(&listener, Dialect::Rfc).await;
                let done = ServerMessage::new(DONE, bulk.query().await.xid);
                bulk.send(&[done]).await;
            }
            // The second gap arises while the first is still open.
            for end in [base, base + 100] {
                active.send(&[status(xid, DATA_MISSING, end)]).await;
                let mut bulk = accept(&listener, Dialect::Rfc).await;
                let filling = bulk.query().await;
                assert_eq!(
                    [154, 155].map(|code| filling.seconds(code)),
                    [Some(expected), Some(end)]
                );
                active.send(&[status(xid, TERMINATED, end)]).await;
                active = accept(&listener, Dialect::Rfc).await;
                xid = active.query().await.xid;
                // Closing it earlier would cause a retry before the active query reconnects.
                drop(bulk);
            }
        };
        run(&plan, script).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_is_lost_before_the_first_message_leaves_no_gap() {
    // proves
    let (listener, mut plan) = server().await;
    plan.queries[0].start_time = None;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        assert_eq!(peer.query().await.seconds(154), None);
        drop(peer);
        let mut probe = accept(&listener, Dialect::Rfc).await;
        let query = probe.query().await;
        assert_eq!(query.seconds(154), Some(1));
        probe.send(&[status(query.xid, DATA_MISSING, 5000)]).await;
        let mut peer = accept(&listener, Dialect::Rfc).await;
        assert_eq!(peer.query().await.seconds(154), Some(4997));
    };
    run(&plan, script).await;
}

#[tokio::test(start_paused = true)]
async fn a_clock_that_shifts_is_measured_again_on_a_new_connection() {
    // proves [B-47]
    let (listener, plan) = server().await;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let xid = peer.query().await.xid;
        peer.send(&[status(xid, CAUGHT_UP, 700)]).await;
        tokio::time::sleep(Duration::from_secs(5)).await;
        peer.send(&[record(xid, 1, 702)]).await;
        tokio::time::sleep(Duration::from_secs(5)).await;
        // The requestor's clock is constant here, so this one has lost 20 s.
        peer.send(&[record(xid, 2, 680)]).await;
        assert_eq!(peer.receive().await, None);
        let mut peer = accept(&listener, Dialect::Rfc).await;
        assert_eq!(peer.query().await.seconds(154), Some(702));
    };
    let results = run(&plan, script).await;
    assert_eq!(results.addresses, [1]);
    assert!(results.notices[2].contains("has shifted"), "{:?}", results.notices);
}

#[tokio::test(start_paused = true)]
async fn everything_comes_first_if_that_is_wanted_and_once() {
    let (listener, mut plan) = server().await;
    plan.everything_first = true;
    plan.queries[0].start_time = None;
    let script = async {
        let mut active = accept(&listener, Dialect::Rfc).await;
        let query = active.query().await;
        assert_eq!((query.message_type, query.seconds(154)), (16, None));
        let mut bulk = accept(&listener, Dialect::Rfc).await;
        let everything = bulk.query().await;
        assert_eq!((everything.message_type, everything.seconds(154)), (14, None));
        bulk.send(&[record(everything.xid, 1, 5), ServerMessage::new(DONE, everything.xid)]).await;
        active.send(&[record(query.xid, 2, 6)]).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        drop(active);
        let mut active = accept(&listener, Dialect::Rfc).await;
        assert_eq!(active.query().await.seconds(154), Some(6));
        let again = tokio::time::timeout(Duration::from_secs(5), listener.accept()).await;
        assert!(again.is_err(), "everything comes once");
    };
    let mut results = run(&plan, script).await;
    results.addresses.sort_unstable();
    assert_eq!(results.addresses, [1, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_silent_connection_is_given_up_after_the_receive_timeout() {
    // proves
    let (listener, plan) = server().await;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let query = peer.query().await;
        tokio::time::sleep(Duration::from_secs(100)).await;
        peer.send(&[status(query.xid, CONNECTION_ACTIVE, NOW as u32)]).await;
        let began = Instant::now();
        assert_eq!(peer.receive().await, None);
        assert_eq!(began.elapsed().as_secs(), 120);
        accept(&listener, Dialect::Rfc).await;
    };
    let results = run(&plan, script).await;
    assert!(results.notices[1].contains("stalled for 120 s"), "{:?}", results.notices);
}

#[tokio::test(start_paused = true)]
async fn a_server_that_does_not_allow_it_is_not_asked_again() {
    let (listener, plan) = server().await;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let query = peer.query().await;
        peer.send(&[status(query.xid, 4, 1)]).await;
        std::future::pending::<()>().await;
    };
    let results = run(&plan, script).await;
    let reports = results.reports.expect("it has failed for good");
    let error = reports[0].error.as_ref().expect("an error").to_string();
    assert!(error.contains("says NotAllowed"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_foreign_transaction_closes_an_active_connection() {
    // proves
    let (listener, plan) = server().await;
    let script = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let query = peer.query().await;
        peer.send(&[record(query.xid.wrapping_add(1), 1, 1)]).await;
        assert_eq!(peer.receive().await, None);
        accept(&listener, Dialect::Rfc).await;
    };
    let results = run(&plan, script).await;
    assert!(
        results.addresses.is_empty()
            && results.notices[1].contains("which does not match any query")
    );
}
