//! Leases over HTTP: they are found, shown and released.

use super::*;
use ops_api::leases::{Lease, LeaseState};

#[test]
fn leases_are_found_by_every_key_and_page_by_page() {
    let called = Called::configured();
    called.member.bind(5);
    let check = |query: &str, expected: &[&str], next: Option<&str>| {
        let (found, after) = called.addresses(&format!("/v1/leases?{query}"));
        assert_eq!(found, expected, "{query}");
        assert_eq!(after.as_deref(), next, "{query}");
    };
    check("ip=10.0.0.12", &["10.0.0.12"], None);
    check("ip=10.0.0.99", &[], None);
    check("mac=02:00:00:00:00:01", &["10.0.0.11"], None);
    check("client_id=00:03", &["10.0.0.13"], None);
    check("circuit_id=0x04", &["10.0.0.14"], None);
    check("remote_id=r1&limit=2", &["10.0.0.10", "10.0.0.11"], Some("10.0.0.11"));
    check("remote_id=r1&limit=2&after=10.0.0.11", &["10.0.0.12", "10.0.0.13"], Some("10.0.0.13"));
    check("remote_id=r1&circuit_id=0x04", &["10.0.0.14"], None);
    check(
        "limit=4&after=10.0.0.10&state=active&subnet=10.0.0.0/24",
        &["10.0.0.11", "10.0.0.12", "10.0.0.13", "10.0.0.14"],
        None,
    );
    check("subnet=10.0.1.0/24", &[], None);
    check("state=released", &[], None);
    check("after=255.255.255.255", &[], None);
}

#[test]
fn a_lease_shows_everything_that_is_known() {
    let called = Called::configured();
    called.member.bind(2);
    let (status, body) = called.get("/v1/leases/10.0.0.11");
    let lease: Lease = serde_json::from_str(&body).expect("it is a lease");
    let expected = Lease {
        ip: Ipv4Addr::new(10, 0, 0, 11),
        vpn: None,
        state: LeaseState::Active,
        client_id: Some("0001".to_owned()),
        mac: "02:00:00:00:00:01".to_owned(),
        hostname: Some("host\\n".to_owned()),
        hostname_text: Some("host\\n".to_owned()),
        expires: Some(1_000_600),
        starts: 1_000_000,
        cltt: 1_000_000,
        remaining: Some(0),
        giaddr: Some(Ipv4Addr::new(10, 0, 0, 1)),
        relay_agent_information: Some("01010102027231".to_owned()),
        circuit_id: Some("0x01".to_owned()),
        remote_id: Some("r1".to_owned()),
        subscriber_id: None,
        relay_id: None,
        member: 1,
        subnet: Some("10.0.0.0/24".to_owned()),
        wait: None,
    };
    assert_eq!((status, lease), (200, expected));
    let (_, body) = called.get("/v1/leases/10.0.0.10");
    let endless: Lease = serde_json::from_str(&body).expect("it is a lease");
    assert_eq!((endless.expires, endless.remaining, endless.client_id), (None, None, None));
}

#[test]
fn a_released_lease_is_reset_once() {
    let called = Called::configured();
    called.member.bind(1);
    let delete = || called.call("DELETE", "/v1/leases/10.0.0.10", "text/plain", "");
    assert_eq!(delete(), (204, String::new()));
    assert_eq!(called.addresses("/v1/leases?state=reset").0, ["10.0.0.10"]);
    let (status, body) = called.call("DELETE", "/v1/leases/10.0.0.50", "text/plain", "");
    assert_eq!(status, 404);
    assert!(body.contains("there is no active lease for 10.0.0.50"), "{body}");
}
