use super::*;
use crate::scripted::{ServerMessage, now as time_of_day};
use crate::{Dialect, Hardware, QueryKey, QueryVpn, Secret};
use proptest::prelude::*;
use std::collections::BTreeSet;

const ACTIVE: u8 = 13;
const UNASSIGNED: u8 = 11;
const UNKNOWN: u8 = 12;
const SECOND: Duration = Duration::from_secs(1);

fn server(last: u8) -> UdpServer {
    let address = SocketAddrV4::new([192, 0, 2, last].into(), 67);
    UdpServer { address, format: QueryFormat::default() }
}

fn querier(servers: u8) -> UdpQuerier {
    let servers: Vec<UdpServer> = (1..=servers).map(server).collect();
    UdpQuerier::new(&servers, QuerierSettings::default(), Draw::from_seed(7))
}

fn by_address(last: u8) -> Query {
    Query::from(QueryKey::Address([10, 0, 0, last].into()))
}

/// Returns the outputs that are due: datagrams with their servers, and all others.
fn drain(
    querier: &mut UdpQuerier,
    now: Duration,
) -> (Vec<(SocketAddrV4, Vec<u8>)>, Vec<QuerierOutput>) {
    let (mut sent, mut others) = (Vec::new(), Vec::new());
    while let Some(output) = querier.poll(now) {
        match output {
            QuerierOutput::Send { server, datagram } => sent.push((server, datagram)),
            other => others.push(other),
        }
    }
    assert!(querier.next_poll().is_none_or(|next| next > now), "it would be polled for nothing");
    (sent, others)
}

fn xid(datagram: &[u8]) -> u32 {
    Message::decode(datagram).expect("well formed").header.xid
}

fn deliver(
    querier: &mut UdpQuerier,
    now: Duration,
    from: SocketAddrV4,
    reply: &ServerMessage,
) -> ReceivedReply {
    let octets = reply.octets();
    let message = Message::decode(&octets).expect("well formed");
    querier.receive(now, time_of_day(), from, &message)
}

#[test]
fn each_answer_comes_at_once_and_all_of_them_at_the_end() {
    // proves [Q-05] [L-12] [M-03]
    let mut querier = querier(2);
    let id = querier.ask(Duration::ZERO, by_address(5)).expect("it can be asked");
    let (sent, others) = drain(&mut querier, Duration::ZERO);
    assert_eq!((sent.len(), others.len()), (2, 0));
    let (first, second) = (sent[0].0, sent[1].0);
    let reply = ServerMessage::new(ACTIVE, xid(&sent[0].1)).about([10, 0, 0, 5]).mac(5);
    assert_eq!(deliver(&mut querier, SECOND, first, &reply), ReceivedReply::Answer);
    let (_, others) = drain(&mut querier, SECOND);
    let [QuerierOutput::Answer { query, server: ServerIndex(0), answer }] = &others[..] else {
        panic!("{others:?}")
    };
    assert_eq!(*query, id);
    let ServerAnswer::Known { record, .. } = answer else { panic!("{answer:?}") };
    assert_eq!(record.address, Ipv4Addr::new(10, 0, 0, 5));

    let reply = ServerMessage::new(UNKNOWN, xid(&sent[0].1));
    assert_eq!(deliver(&mut querier, SECOND, second, &reply), ReceivedReply::Answer);
    let (_, others) = drain(&mut querier, SECOND);
    let finished = QuerierOutput::Finished {
        id,
        query: by_address(5),
        answers: vec![answer.clone(), ServerAnswer::Unknown],
    };
    assert_eq!(others.last(), Some(&finished));
    assert_eq!((querier.open_len(), querier.next_poll()), (0, None));
}

/// Returns the times in seconds at which datagrams are sent, until all queries are finished.
fn silent(querier: &mut UdpQuerier, mut now: Duration) -> (Vec<f64>, Duration) {
    let mut moments = Vec::new();
    while let Some(next) = querier.next_poll() {
        now = now.max(next);
        moments.extend(drain(querier, now).0.iter().map(|_| now.as_secs_f64()));
    }
    (moments, now)
}

/// Returns a querier whose only server has answered one query at `now`.
fn answering(now: Duration) -> (UdpQuerier, SocketAddrV4) {
    let mut querier = querier(1);
    querier.ask(now, by_address(1)).expect("it can be asked");
    let (sent, _) = drain(&mut querier, now);
    let (from, datagram) = &sent[0];
    deliver(&mut querier, now, *from, &ServerMessage::new(UNKNOWN, xid(datagram)));
    drain(&mut querier, now);
    (querier, *from)
}

#[test]
fn a_query_is_sent_again_after_1_2_4_and_8_s_and_ends_after_16_s() {
    // proves [Q-07] [L-17]
    let (mut querier, _) = answering(SECOND);
    querier.ask(SECOND, by_address(2)).expect("it can be asked");
    let (moments, end) = silent(&mut querier, SECOND);
    assert_eq!(end, 17 * SECOND);
    let pauses: Vec<f64> = moments.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert_eq!(pauses.len(), 4, "{pauses:?}");
    for (pause, most) in pauses.iter().zip([1.0, 2.0, 4.0, 8.0]) {
        assert!((most * 0.9..=most).contains(pause), "{pauses:?}");
    }
}

#[test]
fn a_server_that_never_answered_gets_one_datagram_at_a_time() {
    // proves [Q-07] [Q-08] [L-17]
    let mut querier = querier(1);
    let mut moments = Vec::new();
    for second in 0..600 {
        let now = SECOND * second;
        querier.ask(now, by_address(2)).expect("it can be asked");
        moments.extend(drain(&mut querier, now).0.iter().map(|_| now.as_secs_f64()));
    }
    let pauses: Vec<f64> = moments.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert!(pauses.iter().all(|pause| (10.0..=60.0).contains(pause)), "{pauses:?}");
    assert!(pauses[0] <= 12.0 && pauses.last() >= Some(&54.0), "{pauses:?}");
}

#[test]
fn a_server_that_stopped_answering_is_asked_once_a_minute() {
    // proves
    let (mut querier, from) = answering(Duration::ZERO);
    let mut sent = Vec::new();
    for second in 0..400 {
        let now = SECOND * second;
        querier.ask(now, by_address(2)).expect("it can be asked");
        sent.extend(drain(&mut querier, now).0.into_iter().map(|(_, datagram)| (second, datagram)));
    }
    let late: Vec<u32> = sent.iter().map(|(second, _)| *second).filter(|s| *s >= 60).collect();
    assert!((5..=7).contains(&late.len()), "{late:?}");
    // The server answers a query that was given up. Then all others are sent.
    let (_, datagram) = sent.last().expect("it was asked");
    let reply = ServerMessage::new(UNKNOWN, xid(datagram));
    deliver(&mut querier, 401 * SECOND, from, &reply);
    assert!(drain(&mut querier, 401 * SECOND).0.len() > 5);
}

#[test]
fn queries_that_a_selective_server_ignores_do_not_delay_others() {
    // proves
    let mut querier = querier(1);
    let (mut ignored_count, mut answered_count) = (0, 0);
    // Each second brings 150 queries that the server ignores. Every 100 s, it would answer one.
    for tick in 0..3000 {
        let now = SECOND * tick / 10;
        querier.mark_selective(now, ServerIndex(0));
        for _ in 0..15 {
            querier.ask(now, by_address(2)).expect("it can be asked");
        }
        if tick % 1000 == 900 {
            querier.ask(now, by_address(1)).expect("it can be asked");
        }
        for now in [now, now + SECOND / 20] {
            for (from, datagram) in drain(&mut querier, now).0 {
                let header = Message::decode(&datagram).expect("well formed").header;
                if header.ciaddr.octets()[3] == 2 {
                    ignored_count += 1;
                    continue;
                }
                assert!(tick % 1000 <= 901, "sent at {now:?}");
                let reply = ServerMessage::new(ACTIVE, header.xid).about([10, 0, 0, 1]);
                assert_eq!(deliver(&mut querier, now, from, &reply), ReceivedReply::Answer);
                answered_count += 1;
            }
        }
        assert!(querier.open_len() <= 500, "ignored queries end within about 3 s");
    }
    assert_eq!(answered_count, 3);
    assert!(ignored_count <= 200 * 301, "{ignored_count}");
}

#[test]
fn a_server_is_selective_for_a_minute() {
    let mut querier = querier(1);
    querier.mark_selective(Duration::ZERO, ServerIndex(0));
    querier.ask(Duration::ZERO, by_address(2)).expect("it can be asked");
    let (moments, end) = silent(&mut querier, Duration::ZERO);
    assert!(moments.len() == 2 && end <= 3 * SECOND, "{moments:?} {end:?}");
    for last in 0..5 {
        querier.ask(200 * SECOND, by_address(last)).expect("it can be asked");
    }
    assert!(drain(&mut querier, 200 * SECOND).0.len() <= 1);
}

#[test]
fn a_pause_without_queries_is_no_silence() {
    // proves
    let (mut querier, from) = answering(Duration::ZERO);
    let now = 500 * SECOND;
    for last in 0..5 {
        querier.ask(now, by_address(last)).expect("it can be asked");
    }
    let (sent, _) = drain(&mut querier, now);
    assert_eq!(sent.len(), 1, "nobody knows whether it is still there");
    deliver(&mut querier, now, from, &ServerMessage::new(UNKNOWN, xid(&sent[0].1)));
    assert_eq!(drain(&mut querier, now).0.len(), 4);
}

#[test]
fn a_reply_about_something_else_is_ignored_and_named() {
    let mac = Hardware { htype: 1, octets: vec![2, 0, 0, 0, 0, 7] };
    let client = |identifier: &[u8]| QueryKey::ClientIdentifier {
        identifier: identifier.to_vec(),
        hardware: None,
    };
    let reply = |last: u8| ServerMessage::new(ACTIVE, 0).about([10, 0, 0, last]).mac(last);
    let remote_id = |id: &[u8]| [&[2, id.len() as u8], id].concat();
    for (key, right, wrong) in [
        (QueryKey::Address([10, 0, 0, 7].into()), reply(7), reply(8)),
        (QueryKey::Hardware(mac), reply(7), reply(8)),
        (client(b"one"), reply(7).with(61, *b"one"), reply(7).with(61, *b"two")),
        (
            QueryKey::RemoteId(b"one".to_vec()),
            reply(7).relay(&remote_id(b"one")),
            reply(7).relay(&remote_id(b"two")),
        ),
    ] {
        let mut querier = querier(1);
        querier.ask(Duration::ZERO, Query::from(key)).expect("it can be asked");
        let (sent, _) = drain(&mut querier, Duration::ZERO);
        let (from, xid) = (sent[0].0, xid(&sent[0].1));
        let other = ReceivedReply::Ignored(IgnoredReply::OtherSubject);
        assert_eq!(deliver(&mut querier, SECOND, from, &wrong.xid(xid)), other);
        let mut unanswered = querier.clone();
        assert_eq!(deliver(&mut querier, SECOND, from, &right.xid(xid)), ReceivedReply::Answer);
        while let Some(next) = unanswered.next_poll() {
            let (_, others) = drain(&mut unanswered, next.max(SECOND));
            if let [QuerierOutput::Answer { answer, .. }, _] = &others[..] {
                let expected = ServerAnswer::Missing(Some(IgnoredReply::OtherSubject));
                assert_eq!(*answer, expected);
            }
        }
    }
}

#[test]
fn other_messages_are_left_to_the_relay_agent() {
    let mut querier = querier(1);
    querier.ask(Duration::ZERO, by_address(7)).expect("it can be asked");
    let (sent, _) = drain(&mut querier, Duration::ZERO);
    let (from, xid) = (sent[0].0, xid(&sent[0].1));
    let about = |message_type, xid| ServerMessage::new(message_type, xid).about([10, 0, 0, 7]);
    let mut receive = |from, reply| deliver(&mut querier, SECOND, from, &reply);
    assert_eq!(receive(from, about(5, xid)), ReceivedReply::NotForQuerier);
    assert_eq!(receive(server(9).address, about(ACTIVE, xid)), ReceivedReply::NotForQuerier);
    let late = ReceivedReply::Ignored(IgnoredReply::NotOutstanding);
    assert_eq!(receive(from, about(ACTIVE, xid ^ 1)), late);
    let named = about(ACTIVE, xid).with(221, *b"\0red");
    assert_eq!(receive(from, named), ReceivedReply::Ignored(IgnoredReply::OtherVpn));
    // The server may send from another port.
    let other_port = SocketAddrV4::new(*from.ip(), 1067);
    assert_eq!(receive(other_port, about(UNASSIGNED, xid)), ReceivedReply::Answer);
    assert_eq!(receive(from, about(UNASSIGNED, xid)), late);
}

#[test]
fn only_a_server_with_the_secret_counts() {
    // proves [B-62]
    let secret = Secret::Delayed { id: 7, key: b"key".to_vec() };
    let authenticator = Authenticator::new(secret, 1).expect("it fits");
    let settings =
        QuerierSettings { authenticator: Some(authenticator.clone()), ..Default::default() };
    let mut querier = UdpQuerier::new(&[server(1)], settings, Draw::from_seed(1));
    querier.ask(Duration::ZERO, by_address(7)).expect("it can be asked");
    let (sent, _) = drain(&mut querier, Duration::ZERO);
    let (from, query) = &sent[0];
    assert!(authenticator.is_authentic(&Message::decode(query).expect("well formed")));
    let reply = ServerMessage::new(ACTIVE, xid(query)).about([10, 0, 0, 7]);
    let unproven = ReceivedReply::Ignored(IgnoredReply::Unproven);
    assert_eq!(deliver(&mut querier, SECOND, *from, &reply), unproven);
    let mut sealed = reply.octets();
    authenticator.seal(&mut sealed);
    let message = Message::decode(&sealed).expect("well formed");
    let received = querier.receive(SECOND, time_of_day(), *from, &message);
    assert_eq!(received, ReceivedReply::Answer);
}

#[test]
fn a_query_that_a_server_does_not_know_is_refused() {
    let mut draft = server(2);
    draft.format.dialect = Dialect::Draft;
    let settings = QuerierSettings::default();
    let mut querier = UdpQuerier::new(&[server(1), draft], settings, Draw::from_seed(1));
    let remote_id = Query::from(QueryKey::RemoteId(b"modem".to_vec()));
    assert_eq!(querier.ask(Duration::ZERO, remote_id), Err(Unaskable::RemoteIdInDraft));
    let everywhere = Query { vpn: QueryVpn::All, ..by_address(1) };
    assert_eq!(querier.ask(Duration::ZERO, everywhere), Err(Unaskable::AllVpnsOverUdp));
    assert_eq!((querier.open_len(), querier.next_poll()), (0, None));
}

/// A server in the simulation.
#[derive(Clone, Debug)]
struct SimulatedServer {
    /// It answers between these two seconds.
    up: std::ops::Range<u64>,
    delay: Duration,
    /// The rate of lost datagrams in percent, in each direction.
    loss: u64,
}

fn simulated_server() -> impl Strategy<Value = SimulatedServer> {
    let up = prop_oneof![
        Just(0..u64::MAX),
        Just(0..0),
        (0..90_u64, 1..200_u64).prop_map(|(start, len)| start..start + len)
    ];
    (up, 0..1500_u64, prop_oneof![Just(0), 0..60_u64]).prop_map(|(up, millis, loss)| {
        SimulatedServer { up, delay: Duration::from_millis(millis), loss }
    })
}

/// The events of a simulated run.
#[derive(Default)]
struct SimulatedRun {
    /// The datagrams to each server, and whether the server had answered before.
    sent: Vec<Vec<(Duration, bool)>>,
    finished: BTreeMap<QueryId, Vec<ServerAnswer>>,
    polls: usize,
}

/// Adds one query at each of these times, and runs until all are finished.
fn simulate(servers: &[SimulatedServer], asked: &[Duration], seed: u64) -> SimulatedRun {
    let mut querier = querier(servers.len() as u8);
    let mut chance = Draw::from_seed(seed);
    let mut run = SimulatedRun { sent: vec![Vec::new(); servers.len()], ..Default::default() };
    let mut replies: BTreeSet<(Duration, usize, u32, Ipv4Addr)> = BTreeSet::new();
    let mut has_answered = vec![false; servers.len()];
    let mut asked: VecDeque<Duration> = asked.iter().copied().collect();
    let mut open = BTreeSet::new();
    loop {
        let next_reply = replies.first().map(|reply| reply.0);
        let next = [querier.next_poll(), next_reply, asked.front().copied()];
        let Some(now) = next.into_iter().flatten().min() else { break };
        while asked.front().is_some_and(|next| *next <= now) {
            asked.pop_front();
            let id = querier.ask(now, by_address(asked.len() as u8)).expect("it can be asked");
            assert!(open.insert(id), "identifiers of open queries differ");
        }
        while let Some((_, index, xid, address)) = replies.pop_first_if(now) {
            let reply = ServerMessage::new(ACTIVE, xid).about(address.octets());
            deliver(&mut querier, now, server(index as u8 + 1).address, &reply);
            // A late answer ends no query, but it shows that the server knows leasequeries.
            has_answered[index] = true;
        }
        let (sent, others) = drain(&mut querier, now);
        run.polls += 1;
        for (to, datagram) in sent {
            let index = usize::from(to.ip().octets()[3]) - 1;
            run.sent[index].push((now, has_answered[index]));
            let SimulatedServer { up, delay, loss } = &servers[index];
            let arrives = chance.next_u64() % 100 >= *loss && chance.next_u64() % 100 >= *loss;
            if arrives && up.contains(&now.as_secs()) {
                let header = Message::decode(&datagram).expect("well formed").header;
                replies.insert((now + *delay, index, header.xid, header.ciaddr));
            }
        }
        for output in others {
            if let QuerierOutput::Finished { id, query, answers } = output {
                assert!(open.remove(&id), "a query finishes once");
                for answer in &answers {
                    if let ServerAnswer::Known { record, .. } = answer {
                        assert_eq!(query.key, QueryKey::Address(record.address));
                    }
                }
                run.finished.insert(id, answers);
            }
        }
    }
    assert!(open.is_empty() && querier.open_len() == 0, "every query finishes");
    run
}

trait PopFirstIf {
    type Item;
    fn pop_first_if(&mut self, now: Duration) -> Option<Self::Item>;
}

impl PopFirstIf for BTreeSet<(Duration, usize, u32, Ipv4Addr)> {
    type Item = (Duration, usize, u32, Ipv4Addr);
    fn pop_first_if(&mut self, now: Duration) -> Option<Self::Item> {
        if self.first()?.0 <= now { self.pop_first() } else { None }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]

    #[test]
    fn limits_hold_and_every_query_finishes(
        servers in prop::collection::vec(simulated_server(), 1..4),
        mut asked in prop::collection::vec(0..200_000_u64, 1..400),
        crowd in 0..1500_usize,
        seed: u64,
    ) {
        // proves
        asked.extend(std::iter::repeat_n(asked[0], crowd));
        asked.sort_unstable();
        let asked: Vec<Duration> = asked.into_iter().map(Duration::from_millis).collect();
        let run = simulate(&servers, &asked, seed);
        for (index, sent) in run.sent.iter().enumerate() {
            let unproven: Vec<_> = sent.iter().filter(|(_, answered)| !answered).collect();
            for pair in unproven.windows(2) {
                prop_assert!(pair[1].0 - pair[0].0 >= 10 * SECOND, "{pair:?}");
            }
            // 200 datagrams a second are permitted, and those of the next 50 ms.
            for (first, last) in sent.iter().zip(sent.iter().skip(200)) {
                prop_assert!(last.0 - first.0 >= Duration::from_millis(950), "{first:?} {last:?}");
            }
            let SimulatedServer { up, delay, loss } = &servers[index];
            if *loss == 0 && *up == (0..u64::MAX) {
                let missing = run.finished.values()
                    .filter(|answers| matches!(answers[index], ServerAnswer::Missing(_)));
                prop_assert_eq!(missing.count(), 0, "{:?}", delay);
            }
        }
        let sent: usize = run.sent.iter().map(Vec::len).sum();
        prop_assert!(run.polls <= 2 * (sent + asked.len() * (1 + servers.len())) + 10);
    }
}
