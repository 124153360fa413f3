use super::*;
use crate::scripted::{NOW, now};
use crate::{
    Collected, ConnectionNotice, Draw, Print, QuerierOutput, QuerierSettings, QueryEvent, QueryVpn,
    Reason, Reconcile, Reconciler, collect, follow,
};
use proptest::prelude::*;
use server_wire::v6::{Message, OptionCode};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const REQUESTOR: &[u8] = &[0, 9, 0xee];
const REPLY: u8 = 15;
const DONE: u8 = 16;
const DATA: u8 = 17;

fn format() -> QueryFormat6 {
    QueryFormat6 { duid: REQUESTOR.to_vec() }
}

fn ip(text: &str) -> Ipv6Addr {
    text.parse().expect("an address")
}

fn option(code: u16, value: &[u8]) -> Vec<u8> {
    [&code.to_be_bytes()[..], &(value.len() as u16).to_be_bytes(), value].concat()
}

fn lease(text: &str, valid_seconds: u32) -> Vec<u8> {
    let lifetimes = [valid_seconds / 2, valid_seconds].map(u32::to_be_bytes).concat();
    match text.split_once('/') {
        Some((first, len)) => option(
            26,
            &[&lifetimes[..], &[len.parse().expect("a length")], &ip(first).octets()].concat(),
        ),
        None => option(5, &[&ip(text).octets()[..], &lifetimes].concat()),
    }
}

fn client(number: u8, seconds_ago: u32, more: &[Vec<u8>]) -> Vec<u8> {
    option(
        45,
        &[option(1, &[0, 9, number]), option(46, &seconds_ago.to_be_bytes()), more.concat()]
            .concat(),
    )
}

/// The base time this many seconds after [`NOW`].
fn base_time(seconds: i64) -> Vec<u8> {
    option(100, &((NOW + seconds - 946_684_800) as u32).to_be_bytes())
}

fn message(message_type: u8, query: &[u8], options: &[Vec<u8>]) -> Vec<u8> {
    let identifiers = [option(1, REQUESTOR), option(2, &[0, 9, 0xdd])].concat();
    let identifiers = if message_type == REPLY { &identifiers[..] } else { &[] };
    [&[message_type], &query[1..4], identifiers, &options.concat()].concat()
}

fn records(server: u16, options: &[Vec<u8>]) -> Vec<Record6> {
    let octets = message(REPLY, &[0; 4], options);
    let reply =
        answer::read(&octets, &format(), &mut ServerClock::default(), now(), ServerIndex(server));
    reply.expect("a reply").records
}

/// Server, client, seconds since the transaction, lease, and valid lifetime.
type Report<'a> = (u16, u8, u32, &'a str, u32);

fn record((server, number, ago, text, valid): Report<'_>) -> Record6 {
    records(server, &[base_time(0), client(number, ago, &[lease(text, valid)])]).remove(0)
}

fn reconciled(records: impl Iterator<Item = Record6>) -> Reconciler<Record6> {
    let mut known = Reconciler::new(true);
    records.for_each(|record| _ = known.add(record));
    known
}

fn leases(known: &Reconciler<Record6>) -> Vec<String> {
    known.iter().map(|known| PrintedRecord6::from_best(known, &[]).prefix).collect()
}

// proves [Y-10]
#[test]
fn the_later_transaction_wins_in_any_order_of_arrival() {
    let check = |reports: &[Report<'_>], winners: &[usize]| {
        let expected: Vec<_> = winners.iter().map(|at| record(reports[*at])).collect();
        let records = reports.iter().copied().map(record);
        for known in [reconciled(records.clone()), reconciled(records.rev())] {
            assert!(known.iter().map(|known| &known.best).eq(&expected), "{reports:?}");
        }
    };
    let (wide, low, high) = ("2001:db8::/56", "2001:db8::/60", "2001:db8:0:f0::/60");
    check(&[(0, 1, 9, low, 60), (1, 1, 5, high, 60)], &[0, 1]);
    check(&[(0, 1, 9, wide, 900), (1, 2, 8, wide, 60)], &[1]);
    // An end without a transaction, and a new client in the second of a release.
    check(&[(0, 1, 9, wide, 60), (1, 1, 9, wide, 0)], &[1]);
    check(&[(0, 1, 9, wide, 0), (1, 2, 9, wide, 60)], &[1]);
    check(&[(0, 1, 9, wide, 60), (1, 2, 5, low, 60), (1, 3, 5, high, 60)], &[1, 2]);
    check(&[(0, 1, 1, wide, 60), (1, 2, 5, low, 60), (1, 3, 5, high, 60)], &[0]);
    check(&[(0, 1, 5, wide, 60), (1, 2, 9, low, 60), (1, 3, 1, high, 60)], &[2]);
    check(&[(0, 1, 1, wide, 0), (1, 2, 5, high, 60)], &[0, 1]);
    check(&[(0, 1, 1, wide, 60), (1, 1, 5, "2001:db8::7", 60)], &[0, 1]);
    check(&[(0, 1, 1, wide, 60), (1, 2, 5, "2001:db8::7", 60)], &[0]);

    let mut known = reconciled([record((0, 1, 1, wide, 60))].into_iter());
    assert!(known.add_change(record((1, 2, 5, low, 60))).is_none());
    assert!(known.superseded().map(|loser| loser.reason).eq([Some(Reason::LastTransaction)]));
    let in_vpn = records(1, &[option(68, b"\0red"), client(2, 5, &[lease(low, 60)])]).remove(0);
    assert!(known.add_change(in_vpn).is_some());
}

proptest! {
    #[test]
    fn the_search_finds_exactly_the_overlapping_prefixes(one in (0u16..16, 0u8..6), other in (0u16..16, 0u8..6)) {
        let overlaps = u32::from(one.1.min(other.1)) <= ((one.0 ^ other.0) << 12).leading_zeros();
        let [one, other] = [one, other].map(|(bits, len)| record((0, 1, 1, &format!("{bits:x}000::/{len}"), 60)));
        let lengths = [one.len, other.len].into();
        let is_found = one.overlapping(&lengths).any(|keys| keys.contains(&other.key()));
        prop_assert_eq!(is_found, overlaps);
    }
}

// proves [Y-10] [Y-27]
#[test]
fn records_have_the_line_and_the_times_by_our_clock() {
    let addresses = [ip("2001:db8:1::1").octets(), ip("fe80::7").octets()].concat();
    let line = [option(18, b"port\x1b"), option(37, b"\0\0\0\x09cm"), option(79, &[0, 1, 2, 7])];
    let relay = option(47, &[&[0; 16][..], &[12, 0], &addresses, &line.concat()].concat());
    let data =
        client(1, 30, &[lease("2001:db8::1/56", 100), relay, option(39, b"\0\x03box\x02me\0")]);
    let shown = PrintedRecord6::new(&records(0, &[base_time(5000), data])[0], &[], String::new());
    assert_eq!((shown.last_transaction, shown.expires), (now().plus(-30), Some(now().plus(100))));
    assert_eq!(shown.cells()[..4], ["2001:db8::/56", "active", "000901", "02:07"]);
    assert_eq!(shown.cells()[6..10], ["box.me", "fe80::7", "0x706f72741b", "cm"]);
    let of_dhcpd = record((0, 1, NOW as u32 - 30, "2001:db8::1", 100));
    assert_eq!(of_dhcpd.last_transaction, now().plus(-30));
    let timeless = option(45, &[option(1, &[0, 9, 1]), lease("2001:db8::1", 100)].concat());
    assert_eq!(records(0, &[timeless]), []);
}

// proves [Y-13] [Y-25]
#[test]
fn queries_that_no_document_defines_are_refused() {
    let check =
        |query: Query6, mode, expected| assert_eq!(format().check(&query, mode), Err(expected));
    let all = QueryFormat6::everything;
    check(all(), QueryMode::Udp, Unaskable::OverUdp6);
    check(QueryKey6::RelayId(vec![1]).into(), QueryMode::Bulk, Unaskable::DuidLen);
    check(Query6 { end_time: Some(1), ..all() }, QueryMode::Active, Unaskable::EndOfActive);
    let long = QueryKey6::RemoteId { enterprise: 0, id: vec![0; 70_000] };
    check(long.into(), QueryMode::Bulk, Unaskable::TooLong);
    let frame = format().encode(&all(), QueryMode::Active, 7).expect("a query");
    assert!(!Message::decode(&frame[2..]).expect("whole").options.has(OptionCode::LQ_QUERY));
}

const SERVER: SocketAddrV6 = SocketAddrV6::new(Ipv6Addr::LOCALHOST, 547, 0, 0);

fn asked(vpn: QueryVpn) -> (UdpQuerier6, Vec<u8>) {
    let servers = [UdpServer { address: SERVER, format: format() }];
    let mut querier = UdpQuerier6::new(&servers, QuerierSettings::default(), Draw::from_seed(1));
    let query = Query6 { vpn, ..QueryKey6::Address(ip("2001:db8::7")).into() };
    querier.ask(Duration::ZERO, query).expect("a query");
    let Some(QuerierOutput::Send { datagram, .. }) = querier.poll(Duration::ZERO) else {
        panic!("nothing is sent")
    };
    (querier, datagram)
}

// proves [Y-09]
#[test]
fn a_datagram_counts_only_if_it_answers_our_query() {
    use ReceivedReply::{Answer, Ignored, NotForQuerier};
    let check = |vpn, reply: Vec<u8>, expected| {
        let received = asked(vpn).0.receive_datagram(Duration::ZERO, now(), SERVER.into(), &reply);
        assert_eq!(received, expected, "{reply:?}");
    };
    let (_, query) = asked(QueryVpn::Global);
    assert_eq!(Message::decode(&query).expect("whole").client_id, Some(REQUESTOR));
    let about = |text| message(REPLY, &query, &[client(1, 1, &[lease(text, 60)])]);
    let changed = |at: usize| {
        let mut reply = about("2001:db8::/56");
        reply[at] ^= 0x80;
        reply
    };
    check(QueryVpn::Global, about("2001:db8::/56"), Answer);
    check(QueryVpn::Global, about("2001:db8::8"), Ignored(IgnoredReply::OtherSubject));
    check(QueryVpn::Name(b"red".to_vec()), about("2001:db8::7"), Ignored(IgnoredReply::OtherVpn));
    // The transaction id, our DUID, and the code of the Server Identifier.
    check(QueryVpn::Global, changed(3), Ignored(IgnoredReply::NotOutstanding));
    check(QueryVpn::Global, changed(10), NotForQuerier);
    check(QueryVpn::Global, changed(11), NotForQuerier);
    let endless = message(REPLY, &query, &[option(48, &[0; 16])]);
    check(QueryVpn::Global, endless, Ignored(IgnoredReply::OtherSubject));
}

#[test]
fn a_silent_server_gets_five_datagrams() {
    let (mut querier, _) = asked(QueryVpn::Global);
    let mut repeated = Vec::new();
    while let Some(at) = querier.next_poll() {
        match querier.poll(at) {
            Some(QuerierOutput::Send { .. }) => repeated.push(at),
            Some(QuerierOutput::Answer { answer, .. }) => {
                assert_eq!(answer, ServerAnswer6::Missing(None))
            }
            _ => {}
        }
    }
    assert!(repeated.len() == 4 && repeated[0] <= Duration::from_secs(1), "{repeated:?}");
}

async fn scripted(mode: QueryMode, queries_len: usize) -> (TcpListener, Plan6) {
    let listener = TcpListener::bind("[::1]:0").await.expect("a free port");
    let mut server = SERVER;
    server.set_port(listener.local_addr().expect("it is bound").port());
    let query = Query6::from(QueryKey6::RelayId(b"relay".to_vec()));
    let mut plan = Plan6::with_format(mode, &[server], vec![query; queries_len], format());
    (plan.clock, plan.tcp.attempts, plan.tcp.active_retry_pause) = (now, 1, Duration::ZERO);
    (listener, plan)
}

async fn receive(stream: &mut TcpStream) -> Vec<u8> {
    let mut query = vec![0; stream.read_u16().await.expect("a length").into()];
    stream.read_exact(&mut query).await.expect("a query");
    query
}

async fn accept(listener: &TcpListener) -> (TcpStream, Vec<u8>) {
    let (mut stream, _) = listener.accept().await.expect("the requestor connects");
    let query = receive(&mut stream).await;
    (stream, query)
}

async fn send(stream: &mut TcpStream, message_type: u8, query: &[u8], options: &[Vec<u8>]) {
    let message = message(message_type, query, options);
    let frame = [&(message.len() as u16).to_be_bytes()[..], &message].concat();
    stream.write_all(&frame).await.expect("the requestor reads");
}

// proves [Y-12] [Y-21]
#[tokio::test]
async fn mixed_bulk_answers_end_each_in_its_way() {
    let (listener, plan) = scripted(QueryMode::Bulk, 4).await;
    let server = async {
        let (mut stream, full) = accept(&listener).await;
        let stream = &mut stream;
        let (empty, refused, _) =
            (receive(stream).await, receive(stream).await, receive(stream).await);
        send(stream, REPLY, &full, &[client(1, 1, &[lease("1::1", 9), lease("2::/56", 9)])]).await;
        send(stream, REPLY, &empty, &[]).await;
        send(stream, DATA, &full, &[]).await;
        send(stream, REPLY, &refused, &[option(13, b"\0\x0ano")]).await;
        send(stream, DATA, &full, &[client(2, 1, &[lease("3::1", 9)])]).await;
        send(stream, DONE, &full, &[]).await;
        send(stream, DONE, &empty, &[]).await;
    };
    let (collected, ()) = tokio::join!(collect(&plan, |_| ()), server);
    let Collected { known, reports } = collected.expect("the queries exist");
    assert_eq!(leases(&known), ["1::1", "2::/56", "3::1"]);
    let refused = QueryOutcome::Refused(StatusReport::new(QueryStatus::NotAllowed, "no"));
    let complete = Some(QueryOutcome::Complete);
    assert_eq!(reports[0].outcomes, [complete.clone(), complete, Some(refused), None]);
    assert!(matches!(reports[0].error, Some(RequestorError::ForeignXid { .. })));
}

// proves [Y-30] [Y-31]
#[tokio::test]
async fn an_active_query_resumes_and_fills_its_gap() {
    let (listener, plan) = scripted(QueryMode::Active, 1).await;
    let times = |query: &[u8]| {
        let options = Message::decode(query).expect("whole").options;
        assert!(options.has(OptionCode::LQ_QUERY));
        [101, 102].map(|code| options.time(OptionCode(code)).map(|time| i64::from(time) - NOW))
    };
    let filled = tokio::sync::Notify::new();
    let server = async {
        // The second connection is lost during its catch-up.
        for (start, base) in [(None, 10), (Some(10), 20)] {
            let (mut stream, query) = accept(&listener).await;
            assert_eq!(times(&query), [start, None]);
            send(&mut stream, REPLY, &query, &[base_time(base)]).await;
        }
        let (mut active, query) = accept(&listener).await;
        assert_eq!(times(&query), [Some(10), None]);
        send(&mut active, REPLY, &query, &[base_time(30), option(13, &[0, 12])]).await;
        let (mut bulk, gap) = accept(&listener).await;
        assert_eq!((gap[0], times(&gap)), (14, [Some(10), Some(30)]));
        send(&mut bulk, REPLY, &gap, &[client(1, 1, &[lease("2::/56", 9)])]).await;
        send(&mut bulk, DONE, &gap, &[]).await;
        filled.notified().await;
        send(&mut active, DATA, &query, &[client(1, 0, &[lease("2::/56", 0)])]).await;
        send(&mut active, DONE, &query, &[option(13, &[0, 10])]).await;
    };
    let mut states = Vec::new();
    let following = follow(&plan, |event| match event {
        QueryEvent::Records(records) => states.extend(records.iter().map(Record6::is_active)),
        QueryEvent::Notice(_, ConnectionNotice::GapFilled) => filled.notify_one(),
        QueryEvent::Notice(..) => {}
    });
    let (reports, ()) = tokio::join!(following, server);
    assert!(matches!(reports.expect("a query")[0].error, Some(RequestorError::Refused { .. })));
    assert_eq!(states, [true, false]);
}
