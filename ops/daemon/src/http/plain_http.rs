//! The answer to plain HTTP at an admin port that uses TLS. No handler sees such a call.

use super::error::ApiError;
use axum::http::uri::Authority;
use axum::http::{HeaderValue, Request, header};
use axum::response::{IntoResponse, Redirect, Response};
use std::net::SocketAddr;

/// Redirects a call to `https`. `local` is the address that the caller has reached.
///
/// A call with a token is refused instead. With a redirect, a script would go on sending its token
/// in the clear, and nobody would notice.
pub(super) fn answer<B>(request: &Request<B>, local: SocketAddr) -> Response {
    let host = request.headers().get(header::HOST).map(HeaderValue::as_bytes);
    let host = host.and_then(|host| Authority::try_from(host).ok());
    let host = match host.filter(|host| !host.as_str().contains('@')) {
        Some(host) => format!("{}:{}", host.host(), host.port_u16().unwrap_or(local.port())),
        None => SocketAddr::new(local.ip().to_canonical(), local.port()).to_string(),
    };
    if request.headers().contains_key(header::AUTHORIZATION) {
        let reason = format!(
            "this port uses TLS; connect to https://{host}. The token was sent unencrypted and \
             was not checked; replace the token if others could have captured the traffic"
        );
        return ApiError::BadRequest { reason }.into_response();
    }
    let path = request.uri().path_and_query().map(|path| path.as_str());
    let path = path.filter(|path| path.starts_with('/') && path.is_ascii()).unwrap_or("/");
    // Browsers would remember a permanent redirect, and the port may go back to loopback.
    Redirect::temporary(&format!("https://{host}{path}")).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_stays_at_the_host_and_port_that_were_called() {
        let check = |host: &str, target: &str, expected: &str| {
            let request = Request::get(target).header(header::HOST, host).body(());
            let response = answer(&request.expect("it is valid"), ([192, 0, 2, 1], 6780).into());
            assert_eq!(response.status(), 307);
            assert_eq!(response.headers()[header::LOCATION], expected, "{host} {target}");
        };
        check("dhcp-a:8080", "/v1/leases?limit=1", "https://dhcp-a:8080/v1/leases?limit=1");
        check("[2001:db8::1]", "/", "https://[2001:db8::1]:6780/");
        check("dhcp-a:6780", "http://other.example/x", "https://dhcp-a:6780/x");
        check("dhcp-a:6780", "*", "https://dhcp-a:6780/");
        for host in ["", "a b", "a/b", "dhcp-a@other.example"] {
            check(host, "/", "https://192.0.2.1:6780/");
        }
    }
}
