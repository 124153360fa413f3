//! A call beyond a limit gets an answer that names the limit.

use super::*;
use crate::http::body_limit::size_text;
use crate::http::connections::PLACES_PER_ADDRESS;
use crate::http::router::{BODY_LEN_MAX, routes};
use std::io::{Read, Write};
use std::net::TcpStream;
use utoipa::openapi::HttpMethod;

/// More than the socket buffers of both sides hold, so that a sender notices a closed connection.
const UNBUFFERED_LEN: usize = 24 << 20;

impl Called {
    /// Opens a connection, and sends the header of an administrator's call.
    fn begin(&self, call: &str, more: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.base.trim_start_matches("http://")).expect("open");
        let secret = &self.secret;
        let header =
            format!("{call} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {secret}\r\n{more}\r\n");
        stream.write_all(header.as_bytes()).expect("the header is taken");
        stream
    }
}

fn answer(mut stream: TcpStream) -> String {
    let mut text = String::new();
    stream.read_to_string(&mut text).expect("the connection ends without a reset");
    text
}

#[test]
fn every_route_names_its_limit_to_a_caller_that_sends_all_before_it_reads() {
    let called = Called::new();
    let part = [b' '; 1 << 20];
    let chunk = [format!("{:x}\r\n", part.len()).as_bytes(), &part, b"\r\n"].concat();
    for route in routes() {
        let method = match route.operation.method {
            HttpMethod::Put => "PUT",
            HttpMethod::Post => "POST",
            HttpMethod::Delete => "DELETE",
            _ => "GET",
        };
        let call = format!("{method} {}", route.operation.path.replace(['{', '}'], ""));
        let check = |stream| {
            let (text, limit) = (answer(stream), size_text(route.body_len_max));
            assert!(text.starts_with("HTTP/1.1 413 "), "{call}: {text}");
            assert!(text.contains(&format!("limit of {limit};")), "{call}: {text}");
        };
        let length = |len: usize| format!("Content-Length: {len}\r\n");
        check(called.begin(&call, &(length(route.body_len_max + 1) + "Expect: 100-continue\r\n")));
        if method != "PUT" && route.body_len_max == BODY_LEN_MAX {
            continue;
        }
        let parts_len = (route.body_len_max + UNBUFFERED_LEN) / part.len();
        let mut stream = called.begin(&call, &length(parts_len * part.len()));
        (0..parts_len).for_each(|_| stream.write_all(&part).expect("the body is taken"));
        check(stream);
        let mut stream = called.begin(&call, "Transfer-Encoding: chunked\r\n");
        (0..parts_len).for_each(|_| stream.write_all(&chunk).expect("the chunk is taken"));
        stream.write_all(b"0\r\n\r\n").expect("the end is taken");
        check(stream);
    }
}

#[test]
fn a_body_may_be_as_long_as_its_limit() {
    let called = Called::new();
    let text = "#".repeat(3 << 20);
    assert_eq!(called.put_config("?dry_run=true", None, &text).0, 200);
    let post = |len: usize| {
        let token = r#"{"name":"a","role":"read"}"#;
        let body = " ".repeat(len - token.len()) + token;
        called.call("POST", "/v1/tokens", "application/json", &body).0
    };
    assert_eq!([post(BODY_LEN_MAX + 1), post(BODY_LEN_MAX)], [413, 200]);
}

#[test]
fn a_stream_beyond_the_limit_of_connections_is_told_so() {
    let called = Called::new();
    let open = |_| {
        let (mut stream, mut status) = (called.begin("GET /v1/events", ""), [0; 12]);
        stream.read_exact(&mut status).expect("it is answered");
        assert_eq!(&status, b"HTTP/1.1 200");
        stream
    };
    let _streams: Vec<TcpStream> = (0..PLACES_PER_ADDRESS).map(open).collect();
    for _ in 0..PLACES_PER_ADDRESS {
        let text = answer(called.begin("GET /v1/events", ""));
        assert!(
            text.starts_with("HTTP/1.1 429 ") && text.contains("limited to 32 connections per"),
            "{text}"
        );
    }
}

#[test]
fn refusals_stay_short() {
    let called = Called::configured();
    let check = |(status, body): (u16, String), expected: u16, ending: &str| {
        assert!(body.len() < 300_000, "{} bytes", body.len());
        let problem: ProblemDocument = serde_json::from_str(&body).expect("a problem");
        assert!(status == expected && problem.detail.ends_with(ending), "{status} {body}");
    };
    let keys: String = (0..50_000).map(|number| format!("k{number} = 1\n")).collect();
    check(called.put_config("", Some("*"), &keys), 422, "only the first 100 are listed");
    let post = |hosts: &str| called.call("POST", "/v1/hosts", "application/json", hosts);
    let host = format!(r#"{{"name":"a","mac":"{}"}}"#, "x".repeat(3000));
    let hosts = format!("[{}]", vec![host; 2000].join(","));
    check(post(&hosts), 400, "only the first 100 are listed");
    check(post(&format!(r#"[{{"{}":1}}]"#, "x".repeat(1 << 20))), 400, "");
}
