//! The tests call the API over a real socket.

use crate::admin_backend::{AdminBackend, RelaySubOption};
use crate::feed::console_records::ConsoleRecords;
use crate::http::auth::gate::REFUSAL_DELAY;
use crate::http::auth::token_store::{AUTHORIZATION, TokenStore, read_secret};
use crate::http::port::serve;
use crate::http::router::{BODY_LEN_MAX, router, routes};
use crate::http::state::Api;
use crate::metrics::pool_gauges::PoolGauges;
use crate::tls::certificates::Certificates;
use axum::http::HeaderMap;
use backend::TestBackend;
use metrics_exporter_prometheus::PrometheusBuilder;
use ops_api::config::ConfigOutcome;
use ops_api::leases::LeasePage;
use ops_api::problem::ProblemDocument;
use ops_api::tokens::Permission;
use replication_ledger::{
    Batch, Bind, ClientKey, Command, ConfigChange, ConfigRevision, EventId, HardwareAddress,
    HostRevision, JournalKind, JournalRecord, LedgerView, LogTime, MemberId, Merge, Outcome,
    Proposal, ReferenceTable, RequestedNames, Role, RunningTime, Session, Settings, Timestamp,
    VpnAddress, VpnNumber, apply,
};
use replication_member::{DrainProgress, Mode, PartnerDownCase, SilentReason};
use replication_raft::{
    ClusterId, ClusterKey, ClusterStatus, HandedOver, MemberStatus, ProposeError, ReplicationError,
    SystemClock,
};
use server_net::RecentClientTable;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use storage::EventPage;

const NETWORK: &str = "[[subnet]]\nprefix = \"10.0.0.0/24\"\npools = [\"10.0.0.10-10.0.0.99\"]\n";

mod audit;
mod backend;
mod cluster;
mod config;
mod history;
mod hosts;
mod leases;
mod openapi;
mod sign_in;
mod tokens;
mod vpns;
mod why;

/// A running API.
struct Called {
    backend: TestBackend,
    base: String,
    agent: ureq::Agent,
    /// The secret of an administrator.
    secret: String,
    tokens: Arc<TokenStore>,
    _runtime: tokio::runtime::Runtime,
    _directory: tempfile::TempDir,
}

impl Called {
    fn new() -> Called {
        let runtime = tokio::runtime::Runtime::new().expect("threads can be started");
        let backend = TestBackend::new();
        let metrics = PrometheusBuilder::new().build_recorder().handle();
        let directory = tempfile::tempdir().expect("a temporary directory");
        let tokens = TokenStore::open(directory.path(), None, Arc::new(SystemClock));
        let tokens = Arc::new(tokens.expect("the directory is empty"));
        let secret = read_secret(&directory.path().join(AUTHORIZATION)).expect("it was made");
        let certificates = Certificates::default();
        let stopping = tokio::sync::watch::channel(false).1;
        let api = Api {
            backend: backend.clone(),
            metrics,
            records: backend.records.clone(),
            pools: PoolGauges::default(),
            tokens: tokens.clone(),
            certificates,
            stopping,
        };
        let socket = runtime
            .block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))
            .expect("loopback has a free port");
        let base = format!("http://{}", socket.local_addr().expect("it is bound"));
        let tls = tokio::sync::watch::channel(None).1;
        runtime.spawn(serve(socket, tls, 1, router(api), std::future::pending()));
        let config = ureq::Agent::config_builder().http_status_as_error(false).build();
        let (agent, _runtime, _directory) = (config.into(), runtime, directory);
        Called { backend, base, agent, secret, tokens, _runtime, _directory }
    }

    /// Returns status and body of an administrator's call.
    fn call(&self, method: &str, path: &str, kind: &str, body: &str) -> (u16, String) {
        self.call_with(&self.secret, method, path, kind, body)
    }

    /// Returns status and body of a call with the secret of this token.
    fn call_with(
        &self,
        secret: &str,
        method: &str,
        path: &str,
        kind: &str,
        body: &str,
    ) -> (u16, String) {
        let request = ureq::http::Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.base))
            .header("content-type", kind)
            .header("authorization", format!("Bearer {secret}"))
            .body(body.to_owned())
            .expect("the tests write good requests");
        let mut response = self.agent.run(request).expect("the server answers");
        let text = response.body_mut().read_to_string().expect("the body is text");
        (response.status().as_u16(), text)
    }

    fn get(&self, path: &str) -> (u16, String) {
        self.call("GET", path, "text/plain", "")
    }

    fn addresses(&self, path: &str) -> (Vec<String>, Option<String>) {
        let (status, body) = self.get(path);
        assert_eq!(status, 200, "{path}: {body}");
        let page: LeasePage = serde_json::from_str(&body).expect("it is a page");
        (page.items.iter().map(|lease| lease.ip.to_string()).collect(), page.next)
    }

    fn configured() -> Called {
        let called = Called::new();
        called.configure(NETWORK, 1);
        called
    }

    /// Puts a network.toml in force, whatever the present one is.
    fn configure(&self, network: &str, revision: u64) {
        let (status, body) = self.put_config("", Some("*"), network);
        let outcome: Result<ConfigOutcome, _> = serde_json::from_str(&body);
        let outcome = outcome.map(|outcome| (outcome.revision, outcome.applied)).ok();
        assert_eq!((status, outcome), (200, Some((revision, true))), "{body}");
    }

    /// Returns status and body for a new configuration with this query and this `If-Match`.
    fn put_config(&self, query: &str, if_match: Option<&str>, network: &str) -> (u16, String) {
        let request = ureq::put(format!("{}/v1/config{query}", self.base))
            .header("content-type", "text/toml")
            .header("authorization", format!("Bearer {}", self.secret));
        let request = match if_match {
            Some(tag) => request.header("if-match", tag),
            None => request,
        };
        let request = request.config().http_status_as_error(false).build();
        let mut response = request.send(network).expect("the server answers");
        let text = response.body_mut().read_to_string().expect("the body is text");
        (response.status().as_u16(), text)
    }
}

/// Returns a promise that member 2 made without a quorum: this address for an unknown client. It
/// has 500 s left.
fn promise_to_another(address: VpnAddress) -> Command {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 0x99]);
    let record = JournalRecord {
        member: MemberId(2),
        session: Session(1),
        sequence: 1,
        kind: JournalKind::Promise,
        address,
        client: ClientKey::from_identifier(&[7, 7]),
        hardware,
        until: RunningTime(700_000),
        cltt: RunningTime(100_000),
        since: RunningTime(100_000),
        off_millis: 0,
        base_index: 0,
        reservation: None,
        giaddr: Ipv4Addr::UNSPECIFIED,
        relay_agent_information: Vec::new().into(),
        host_name: Vec::new().into(),
        vendor_class_identifier: Vec::new().into(),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
    };
    let merge = Merge { record, follows: 0, sent_at: RunningTime(200_000), is_over: false };
    Command::Merge(Box::new(merge))
}

#[test]
fn problems_say_what_to_do() {
    let called = Called::configured();
    let json = "application/json";
    let check = |call: (&str, &str, &str, &str), status: u16, kind: &str, detail: &str| {
        let (method, path, media_type, body) = call;
        let (found, text) = called.call(method, path, media_type, body);
        let problem: ProblemDocument = serde_json::from_str(&text).expect("a problem");
        assert_eq!((found, problem.status), (status, status), "{path}");
        assert_eq!(problem.kind, format!("urn:leasehold:problem:{kind}"), "{path}");
        assert_eq!(problem.detail, detail, "{path}");
    };
    check(("GET", "/v2", json, ""), 404, "not-found", "there is no /v2 here");
    check(
        ("GET", "/v1/leases?ip=ten", json, ""),
        400,
        "bad-request",
        "ip: `ten` is not an IPv4 address",
    );
    check(
        ("GET", "/v1/leases?state=gone", json, ""),
        400,
        "bad-request",
        "state: `gone` is not a state; the states are active, expired, released, declined, reset, \
         free",
    );
    check(
        ("POST", "/v1/cluster/init", json, ""),
        409,
        "refused",
        "this member already belongs to cluster 00000000000000000000000000000007",
    );
    check(
        ("POST", "/v1/cluster/join", json, r#"{"peer":"127.0.0.1:1","token":"x"}"#),
        409,
        "refused",
        "the join token is not valid: it is wrong, was used already, or has expired",
    );
    check(
        ("POST", "/v1/cluster/transfer", json, "{}"),
        400,
        "bad-request",
        "this member is the only voter, and no other one can lead; add a member first",
    );
    check(
        ("POST", "/v1/cluster/transfer", json, r#"{"member":2}"#),
        421,
        "not-leader",
        "this member is not the leader; member 2 is",
    );
    check(
        ("POST", "/v1/cluster/remove", json, "{}"),
        400,
        "bad-request",
        "member: missing; name the member to remove",
    );
    check(
        ("POST", "/v1/cluster/address", json, r#"{"member":1,"address":"127.0.0.1:1"}"#),
        400,
        "bad-request",
        "member 1 is the one that answers; `peer.advertise` in its member.toml is its address, and \
         `cluster address` says where another member is",
    );
    check(
        ("GET", "/v1/cluster/authority", json, ""),
        404,
        "not-found",
        "there is no authority: `admin.tls` names the certificate of this port, or it needs none",
    );
    check(
        ("PUT", "/v1/config", json, NETWORK),
        400,
        "bad-request",
        "send network.toml as the body with Content-Type: text/toml",
    );
}

#[test]
fn a_member_of_no_cluster_says_so() {
    let called = Called::configured();
    called.backend.founded.store(false, Ordering::Relaxed);
    let (status, body) = called.call("PUT", "/v1/config", "text/toml", NETWORK);
    assert_eq!(status, 409);
    assert!(body.contains("run `cluster init` or `cluster join`"), "{body}");
}

#[test]
fn readiness_follows_the_mode_and_life_does_not() {
    let called = Called::configured();
    assert_eq!(called.get("/readyz"), (200, "quorum\n".to_owned()));
    *called.backend.mode.lock().expect("nobody panicked") = Mode::Silent(SilentReason::NoQuorum);
    assert_eq!(called.get("/readyz"), (503, "silent (no quorum)\n".to_owned()));
    assert_eq!(called.get("/livez").0, 200);
    let (status, body) = called.put_config("", Some("*"), "");
    assert_eq!(status, 503);
    assert!(
        body.contains("the change may still happen; check the result before you repeat it"),
        "{body}"
    );
}

#[test]
fn only_a_configuration_may_be_long() {
    let called = Called::new();
    let text = "#".repeat(BODY_LEN_MAX + 1);
    assert_eq!(called.call("PUT", "/v1/config", "text/toml", &text).0, 200);
    let (status, body) = called.call("POST", "/v1/tokens", "application/json", &text);
    assert_eq!(status, 400);
    assert!(body.contains("length limit exceeded"), "{body}");
}
