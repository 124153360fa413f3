//! The permission of each route, and the calls that change tokens.

use super::*;
use ops_api::tokens::TokenSecret;

#[test]
fn every_route_but_the_probes_needs_its_permission() {
    let called = Called::new();
    let reader = called.tokens.make("p".to_owned(), Permission::Read).expect("the name is new");
    let check = |method: &str, path: &str, without: u16, as_reader: u16| {
        for (secret, expected) in [("", without), (&reader, as_reader)] {
            let started = Instant::now();
            let status = called.call_with(secret, method, path, "text/plain", "").0;
            assert_eq!(status, expected, "{method} {path}");
            let is_refused = matches!(status, 401 | 403);
            assert!(!is_refused || started.elapsed() >= REFUSAL_DELAY, "{method} {path}");
        }
    };
    let actions = ["init", "token", "join", "transfer", "remove", "drain", "undrain"];
    // Each refusal takes a second, so all calls are made at the same time.
    std::thread::scope(|scope| {
        for path in ["/livez", "/readyz"] {
            scope.spawn(move || check("GET", path, 200, 200));
        }
        for path in
            ["/metrics", "/v1/cluster", "/v1/leases", "/v1/subnets", "/v1/conflicts", "/v1/config"]
        {
            scope.spawn(move || check("GET", path, 401, 200));
        }
        for path in ["/v1/cluster/backup", "/v1/tokens"] {
            scope.spawn(move || check("GET", path, 401, 403));
        }
        for path in ["/v1/leases/10.0.0.1", "/v1/tokens/p"] {
            scope.spawn(move || check("DELETE", path, 401, 403));
        }
        scope.spawn(move || check("PUT", "/v1/config", 401, 403));
        scope.spawn(move || check("POST", "/v1/tokens", 401, 403));
        for action in actions {
            scope.spawn(move || check("POST", &format!("/v1/cluster/{action}"), 401, 403));
        }
    });
}

#[test]
fn tokens_are_made_listed_and_removed() {
    let called = Called::new();
    let make = |body: &str| called.call("POST", "/v1/tokens", "application/json", body);
    let (status, body) = make(r#"{"name":"anna","role":"operate"}"#);
    assert_eq!(status, 200, "{body}");
    let made: TokenSecret = serde_json::from_str(&body).expect("a secret");
    let as_anna = || called.call_with(&made.secret, "GET", "/v1/cluster", "text/plain", "").0;
    assert_eq!(as_anna(), 200);
    let (status, body) = make(r#"{"name":"anna","role":"read"}"#);
    assert_eq!(status, 400);
    assert!(body.contains("there is a token `anna` already; remove it first"), "{body}");
    let listed = (200, r#"{"items":[{"name":"anna","role":"operate"}],"next":null}"#.to_owned());
    assert_eq!(called.get("/v1/tokens"), listed);
    assert_eq!(called.call("DELETE", "/v1/tokens/anna", "text/plain", "").0, 204);
    assert_eq!(as_anna(), 401);
    assert_eq!(called.call("DELETE", "/v1/tokens/anna", "text/plain", "").0, 404);
}
