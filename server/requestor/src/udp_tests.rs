use super::*;
use crate::query::{Dialect, Hardware};
use crate::reconcile::Reason;
use crate::scripted::{ReceivedQuery, ServerMessage, accept, plan};
use crate::{Collected, Plan, collect};
use crate::{Query, QueryKey, QueryOutcome};
use server_wire::Message;
use std::net::SocketAddrV4;
use tokio::net::{TcpListener, TcpSocket};

const ACTIVE: u8 = 13;
const UNASSIGNED: u8 = 11;
const UNKNOWN: u8 = 12;

/// A scripted server over UDP.
struct Server {
    socket: UdpSocket,
    address: SocketAddrV4,
    /// Reserves the same TCP port, which refuses connections until `listen` is called.
    tcp: Option<TcpSocket>,
}

impl Server {
    async fn new() -> Server {
        for _ in 0..100 {
            let socket = UdpSocket::bind("127.0.0.1:0").await.expect("a free port");
            let SocketAddr::V4(address) = socket.local_addr().expect("it is bound") else {
                unreachable!("it was bound to an address of IPv4")
            };
            let tcp = TcpSocket::new_v4().expect("a socket");
            if tcp.bind(address.into()).is_ok() {
                return Server { socket, address, tcp: Some(tcp) };
            }
        }
        panic!("no port is free for both UDP and TCP");
    }

    fn listen(&mut self) -> TcpListener {
        self.tcp.take().expect("not listening yet").listen(16).expect("the port is reserved")
    }

    async fn receive(&self) -> (ReceivedQuery, SocketAddr) {
        let mut datagram = [0; 2000];
        let (len, from) = self.socket.recv_from(&mut datagram).await.expect("a datagram");
        (ReceivedQuery::new(&datagram[..len]), from)
    }

    async fn send(&self, said: &ServerMessage, to: SocketAddr) {
        self.socket.send_to(&said.octets(), to).await.expect("the requestor is there");
    }

    /// Answers every query with the result of `answer`.
    async fn serve(&self, answer: impl Fn(&ReceivedQuery) -> ServerMessage) {
        loop {
            let (query, from) = self.receive().await;
            self.send(&answer(&query), from).await;
        }
    }
}

fn by_mac() -> QueryKey {
    QueryKey::Hardware(Hardware { htype: 1, octets: vec![2, 0, 0, 0, 0, 7] })
}

async fn run(plan: &Plan, servers: impl Future<Output = ()>) -> Collected {
    tokio::select! {
        collected = collect(plan, |_| ()) => collected.expect("it can be asked"),
        () = servers => unreachable!("servers do not end"),
    }
}

fn errors(collected: &Collected) -> Vec<Option<String>> {
    let reports = collected.reports.iter();
    reports.map(|report| report.error.as_ref().map(|error| error.to_string())).collect()
}

// RFC 6607 section 6.
#[tokio::test(start_paused = true)]
async fn an_answer_counts_if_it_is_about_the_vpn_that_was_named() {
    const RED: &[u8] = b"\0red";
    let (knows, does_not) = (Server::new().await, Server::new().await);
    let mut plan =
        plan(QueryMode::Udp, Dialect::Rfc, &[knows.address, does_not.address], [by_mac()]);
    plan.queries[0].vpn = crate::QueryVpn::Name(b"red".to_vec());
    let about = |query: &ReceivedQuery, last: u8| {
        ServerMessage::new(ACTIVE, query.xid).about([10, 0, 0, last]).mac(7).seconds(91, 5)
    };
    let servers = async {
        tokio::join!(
            // The other address of the client is queried in the same VPN.
            knows.serve(|query| {
                let message = Message::decode(&query.octets).expect("well formed");
                let last = if message.header.ciaddr.is_unspecified() { 1 } else { 2 };
                let associated = [10, 0, 0, 1, 10, 0, 0, 2];
                about(query, last).with(92, associated).with(221, RED)
            }),
            does_not.serve(|query| about(query, 3)),
        );
    };
    let collected = run(&plan, servers).await;
    let [none, Some(error)] = &errors(&collected)[..] else { panic!("{:?}", errors(&collected)) };
    assert_eq!(*none, None);
    assert!(error.contains("does not include the requested VPN"), "{error}");
    let known: Vec<Ipv4Addr> = collected.known.iter().map(|known| known.best.address).collect();
    assert_eq!(known, [[10, 0, 0, 1], [10, 0, 0, 2]].map(Ipv4Addr::from));
}

#[tokio::test(start_paused = true)]
async fn servers_are_asked_at_once_and_the_newest_answer_wins() {
    // proves [Q-05] [L-12] [M-03]
    let (one, two) = (Server::new().await, Server::new().await);
    let key = QueryKey::Address([10, 0, 0, 1].into());
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[one.address, two.address], [key]);
    plan.keep_losers = true;
    let said = |last: u8, seconds| {
        move |query: &ReceivedQuery| {
            assert_eq!(query.message_type, 10);
            ServerMessage::new(ACTIVE, query.xid)
                .about([10, 0, 0, 1])
                .mac(last)
                .seconds(91, seconds)
        }
    };
    let servers = async {
        tokio::join!(one.serve(said(1, 500)), two.serve(said(2, 5)));
    };
    let collected = run(&plan, servers).await;
    assert_eq!(errors(&collected), [None, None]);
    let known = collected.known.get([10, 0, 0, 1].into()).expect("known");
    assert_eq!((known.best.server.0, known.reason), (1, Some(Reason::LastTransaction)));
    assert_eq!(known.losers().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_lost_datagram_is_sent_again() {
    // proves [Q-07] [L-17]
    let server = Server::new().await;
    let plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    let began = Instant::now();
    let servers = async {
        let (lost, _) = server.receive().await;
        let (again, from) = server.receive().await;
        assert_eq!(lost, again);
        let waited = began.elapsed().as_secs_f64();
        assert!((10.0..=12.0).contains(&waited), "{waited}");
        server.send(&ServerMessage::new(UNKNOWN, again.xid), from).await;
        std::future::pending().await
    };
    let collected = run(&plan, servers).await;
    assert_eq!(collected.reports[0].outcomes, [Some(QueryOutcome::Unknown)]);
    assert!(collected.reports[0].is_complete() && collected.known.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_silent_server_is_given_up_and_named() {
    let (silent, speaking) = (Server::new().await, Server::new().await);
    let servers = [silent.address, speaking.address];
    let plan = plan(QueryMode::Udp, Dialect::Rfc, &servers, [by_mac()]);
    let began = Instant::now();
    let answering =
        speaking.serve(|query| ServerMessage::new(ACTIVE, query.xid).about([10, 0, 0, 1]).mac(7));
    let collected = run(&plan, answering).await;
    assert_eq!(began.elapsed().as_secs(), 60);
    let expected = format!(
        "{} did not reply within 60 s; check that the address is correct and that the server \
         permits leasequeries from this host",
        silent.address
    );
    assert_eq!(errors(&collected), [Some(expected), None]);
    assert_eq!(collected.reports[0].outcomes, [None]);
    assert_eq!(collected.known.len(), 1, "the other one has answered");
}

#[tokio::test(start_paused = true)]
async fn what_answers_nothing_of_ours_is_passed_over() {
    let server = Server::new().await;
    let plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    let servers = async {
        let (query, from) = server.receive().await;
        let about = |xid| ServerMessage::new(ACTIVE, xid).about([10, 0, 0, 9]).mac(7);
        server.socket.send_to(b"junk", from).await.expect("sent");
        server.send(&about(query.xid ^ 1), from).await;
        // The first message answers no leasequery, the second is about no address.
        server.send(&ServerMessage::new(5, query.xid).about([10, 0, 0, 9]), from).await;
        server.send(&ServerMessage::new(ACTIVE, query.xid), from).await;
        let stranger = UdpSocket::bind("127.0.0.2:0").await.expect("a free port");
        stranger.send_to(&about(query.xid).octets(), from).await.expect("sent");
        server.send(&about(query.xid).about([10, 0, 0, 1]), from).await;
        // A repeated answer has no effect.
        server.send(&about(query.xid), from).await;
        std::future::pending().await
    };
    let collected = run(&plan, servers).await;
    let addresses: Vec<_> = collected.known.iter().map(|known| known.best.address).collect();
    assert_eq!(addresses, [Ipv4Addr::new(10, 0, 0, 1)]);
}

#[tokio::test(start_paused = true)]
async fn the_other_addresses_of_a_client_are_asked_for() {
    let server = Server::new().await;
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    let serve = || {
        server.serve(|query| {
            let message = Message::decode(&query.octets).expect("well formed");
            let asked = message.header.ciaddr;
            match asked.octets() {
                [0, 0, 0, 0] => ServerMessage::new(ACTIVE, query.xid)
                    .about([10, 0, 0, 1])
                    .mac(7)
                    .with(92, [10, 0, 0, 1, 10, 0, 0, 2, 10, 0, 0, 3]),
                [.., 3] => ServerMessage::new(UNASSIGNED, query.xid).about([10, 0, 0, 3]),
                other => ServerMessage::new(ACTIVE, query.xid).about(other),
            }
        })
    };
    let states = |collected: &Collected| -> Vec<(u8, &str)> {
        let known = collected.known.iter().map(|known| &known.best);
        known.map(|best| (best.address.octets()[3], best.state.as_str())).collect()
    };
    let collected = run(&plan, serve()).await;
    assert_eq!(states(&collected), [(1, "active"), (2, "active"), (3, "unassigned")]);
    assert_eq!(collected.reports[0].outcomes, [Some(QueryOutcome::Complete)]);
    plan.udp.follow_associated = false;
    assert_eq!(states(&run(&plan, serve()).await), [(1, "active")]);
}

#[tokio::test(start_paused = true)]
async fn the_draft_of_2001_is_spoken_with_its_own_types() {
    // proves [L-14] [L-15] [L-18]
    let server = Server::new().await;
    let keys = [1, 2, 3].map(|last| QueryKey::Address([10, 0, 0, last].into()));
    let plan = plan(QueryMode::Udp, Dialect::Draft, &[server.address], keys);
    let serving = server.serve(|query| {
        assert_eq!(query.message_type, 233);
        let message = Message::decode(&query.octets).expect("well formed");
        let known = ServerMessage::new(234, query.xid).about(message.header.ciaddr.octets());
        match message.header.ciaddr.octets()[3] {
            1 => known.seconds(51, 100),
            2 => known,
            _ => ServerMessage::new(235, query.xid),
        }
    });
    let collected = run(&plan, serving).await;
    let outcomes =
        [QueryOutcome::Complete, QueryOutcome::Complete, QueryOutcome::Unknown].map(Some);
    assert_eq!(collected.reports[0].outcomes, outcomes);
    let states: Vec<_> = collected.known.iter().map(|known| known.best.state.as_str()).collect();
    assert_eq!(states, ["active", "unassigned"]);
}

#[tokio::test(start_paused = true)]
async fn answers_come_to_the_address_that_the_way_to_the_server_begins_with() {
    // proves [L-05]
    let server = Server::new().await;
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    plan.udp.giaddr = None;
    let serving = server.serve(|query| {
        let message = Message::decode(&query.octets).expect("well formed");
        assert_eq!(message.header.giaddr, Ipv4Addr::LOCALHOST);
        // The port is not 67, so the query names it.
        assert!(message.relay_agent_information().is_some_and(|words| words.source_port()));
        ServerMessage::new(UNKNOWN, query.xid)
    });
    assert_eq!(errors(&run(&plan, serving).await), [None]);

    plan.udp.giaddr = Some(Ipv4Addr::UNSPECIFIED);
    let serving = server.serve(|query| {
        let message = Message::decode(&query.octets).expect("well formed");
        assert!(message.header.giaddr.is_unspecified());
        assert!(message.relay_agent_information().is_none());
        ServerMessage::new(UNKNOWN, query.xid)
    });
    assert_eq!(errors(&run(&plan, serving).await), [None]);
}

#[tokio::test]
async fn an_address_that_is_not_ours_is_named() {
    let mut plan = plan(
        QueryMode::Udp,
        Dialect::Rfc,
        &[SocketAddrV4::new(Ipv4Addr::LOCALHOST, 9)],
        [by_mac()],
    );
    plan.udp.giaddr = Some(Ipv4Addr::new(192, 0, 2, 77));
    let error = collect(&plan, |_| ()).await.expect_err("nobody has it").to_string();
    assert_eq!(
        error,
        "cannot listen for replies on 192.0.2.77:0; set --giaddr to one of this host's addresses"
    );
}

#[tokio::test(start_paused = true)]
async fn only_a_server_that_has_the_secret_is_believed() {
    // proves [B-62]
    use crate::{Authenticator, Secret};
    let secret = |key: &[u8]| {
        Authenticator::new(Secret::Delayed { id: 7, key: key.to_vec() }, 1).expect("it fits")
    };
    let server = Server::new().await;
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    plan.udp.authenticator = Some(secret(b"key"));
    let servers = async |keys: &'static [&'static [u8]]| {
        loop {
            let (query, from) = server.receive().await;
            let message = Message::decode(&query.octets).expect("well formed");
            assert!(secret(b"key").is_authentic(&message), "the query proves who asks");
            for key in keys {
                let address = [10, 0, 0, key.len() as u8];
                let said = ServerMessage::new(ACTIVE, query.xid).about(address).mac(7);
                let mut datagram = said.octets();
                if !key.is_empty() {
                    secret(key).seal(&mut datagram);
                }
                server.socket.send_to(&datagram, from).await.expect("sent");
            }
        }
    };
    let collected = run(&plan, servers(&[b"", b"wrong", b"key"])).await;
    assert_eq!(errors(&collected), [None]);
    let addresses: Vec<_> = collected.known.iter().map(|known| known.best.address).collect();
    assert_eq!(addresses, [Ipv4Addr::new(10, 0, 0, 3)]);

    let collected = run(&plan, servers(&[b"", b"wrong"])).await;
    let expected = format!(
        "the reply from {} is not authenticated; check --secret-id and --secret-file",
        server.address
    );
    assert_eq!(errors(&collected), [Some(expected)]);

    plan.mode = QueryMode::Bulk;
    let error = collect(&plan, |_| ()).await.expect_err("not over TCP").to_string();
    assert_eq!(
        error,
        "shared secrets can authenticate only UDP queries; for TCP queries, use --tls"
    );
}

#[tokio::test]
async fn a_query_by_remote_id_needs_a_port_that_servers_answer_to() {
    let server = Server::new().await;
    let key = QueryKey::RemoteId(b"modem".to_vec());
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [key]);
    let error = collect(&plan, |_| ()).await.expect_err("any port").to_string();
    assert!(
        error.starts_with("the reply to a UDP query by remote ID is always sent to port 67"),
        "{error}"
    );
    let free = UdpSocket::bind("127.0.0.1:0").await.expect("a free port");
    plan.udp.port = Some(free.local_addr().expect("it is bound").port());
    drop(free);
    let serving = server.serve(|query| ServerMessage::new(UNKNOWN, query.xid));
    assert_eq!(errors(&run(&plan, serving).await), [None]);
}

/// Returns an answer that fills the datagram: 1,472 octets of UDP payload.
fn full(query: &ReceivedQuery) -> ServerMessage {
    let addresses: Vec<u8> = (1..=250).flat_map(|last| [10, 0, 0, last]).collect();
    let answer = ServerMessage::new(ACTIVE, query.xid).about([10, 0, 0, 1]).mac(7);
    let answer = answer.with(92, addresses);
    let free = 1472 - answer.octets().len();
    answer.with(12, vec![b'x'; free.min(257) - 2])
}

#[tokio::test(start_paused = true)]
async fn a_client_with_more_addresses_than_fit_is_asked_for_over_tcp() {
    // proves [M-02]
    const DONE: u8 = 15;
    let mut server = Server::new().await;
    let listener = server.listen();
    let plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    let over_udp = server.serve(|query| {
        let message = Message::decode(&query.octets).expect("well formed");
        assert_eq!(message.maximum_message_size(), Some(1500));
        match message.header.ciaddr.octets() {
            [0, 0, 0, 0] => full(query),
            address => ServerMessage::new(ACTIVE, query.xid).about(address).mac(7),
        }
    });
    let over_tcp = async {
        let mut peer = accept(&listener, Dialect::Rfc).await;
        let query = peer.query().await;
        let message = Message::decode(&query.octets).expect("well formed");
        assert_eq!(message.header.chaddr(), [2, 0, 0, 0, 0, 7]);
        let about =
            |last, mac| ServerMessage::new(ACTIVE, query.xid).about([10, 0, 1, last]).mac(mac);
        let done = ServerMessage::new(DONE, query.xid);
        peer.send(&[about(1, 7), about(2, 8), about(3, 7), done]).await;
        std::future::pending::<()>().await
    };
    let collected = run(&plan, async { ((), ()) = tokio::join!(over_udp, over_tcp) }).await;
    let report = &collected.reports[0];
    assert_eq!(errors(&collected), [None]);
    assert_eq!(report.outcomes, [Some(QueryOutcome::Complete)]);
    assert_eq!(collected.known.len(), 252);
    assert_eq!(report.ignored_count, 1, "10.0.1.2 is another client's");
}

#[tokio::test(start_paused = true)]
async fn a_list_that_nothing_completes_is_not_taken_for_complete() {
    let server = Server::new().await;
    let plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    let serving = server.serve(|query| {
        let message = Message::decode(&query.octets).expect("well formed");
        match message.header.ciaddr.octets() {
            [0, 0, 0, 0] => full(query),
            address => ServerMessage::new(ACTIVE, query.xid).about(address).mac(7),
        }
    });
    let collected = run(&plan, serving).await;
    let report = &collected.reports[0];
    assert_eq!(report.outcomes, [Some(QueryOutcome::Shortened)]);
    assert!(!report.is_complete() && collected.known.len() == 250);
    assert!(report.error.as_ref().is_some_and(RequestorError::refuses_connections));
}

#[tokio::test(start_paused = true)]
async fn an_answer_about_another_client_is_ignored_and_counted() {
    let server = Server::new().await;
    let mut plan = plan(QueryMode::Udp, Dialect::Rfc, &[server.address], [by_mac()]);
    plan.udp.deadline = Duration::from_secs(5);
    let serving =
        server.serve(|query| ServerMessage::new(ACTIVE, query.xid).about([10, 0, 0, 1]).mac(8));
    let collected = run(&plan, serving).await;
    let expected = format!(
        "the reply from {} does not match the address or client in the query",
        server.address
    );
    assert_eq!(errors(&collected), [Some(expected)]);
    assert_eq!((collected.known.len(), collected.reports[0].ignored_count), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn a_server_without_tcp_is_asked_single_queries() {
    for dialect in [Dialect::Rfc, Dialect::Draft] {
        let (without_tcp, mut with_tcp) = (Server::new().await, Server::new().await);
        let listener = with_tcp.listen();
        let servers = [without_tcp.address, with_tcp.address];
        let relay = QueryKey::RelayId(b"relay".to_vec());
        let mut plan = plan(QueryMode::Bulk, dialect, &servers, [relay]);
        let by_address = |last| Query::from(QueryKey::Address([10, 0, 0, last].into()));
        plan.single_queries = (1..=5).map(by_address).collect();
        let (known, done) = match dialect {
            Dialect::Rfc => (ACTIVE, 15),
            Dialect::Draft => (234, 231),
        };
        let over_udp = without_tcp.serve(|query| {
            let message = Message::decode(&query.octets).expect("well formed");
            let reply = ServerMessage::new(known, query.xid).about(message.header.ciaddr.octets());
            reply.seconds(51, 100)
        });
        let over_tcp = async {
            let mut peer = accept(&listener, dialect).await;
            let query = peer.query().await;
            let first = ServerMessage::new(ACTIVE, query.xid).about([10, 0, 0, 9]);
            peer.send(&[first, ServerMessage::new(done, query.xid)]).await;
            std::future::pending::<()>().await
        };
        let began = Instant::now();
        let collected = run(&plan, async { ((), ()) = tokio::join!(over_udp, over_tcp) }).await;
        assert!(began.elapsed() < Duration::from_secs(1), "a refusal is no reason to wait");
        assert_eq!((errors(&collected), collected.known.len()), (vec![None, None], 6));
        let modes = collected.reports.iter().map(|report| (report.mode, report.outcomes.len()));
        assert_eq!(modes.collect::<Vec<_>>(), [(QueryMode::Udp, 5), (QueryMode::Bulk, 1)]);
        let servers: Vec<u16> = collected.known.iter().map(|known| known.best.server.0).collect();
        assert_eq!(servers, [0, 0, 0, 0, 0, 1]);
    }
}
