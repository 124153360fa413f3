//! Leases that were ended early, and still hold their addresses.

use super::leases::{FIRST, addresses, copy_lease, with_lease};
use super::*;
use replication_ledger::{Command, Details, LeaseKey};

const MAC: &str = "02:00:00:00:00:01";

fn revoked(server: Fixture) -> Fixture {
    let server = with_lease(server);
    server.commit(Command::Reset { address: FIRST }).unwrap();
    server
}

#[test]
fn a_revoked_lease_can_be_found_until_it_is_deleted() {
    let server = revoked(Fixture::with_keys(""));
    let searches = [
        ("lease4-get", json!({"ip-address": FIRST.ip, "subnet-id": 1})),
        ("lease4-get", json!({"identifier-type": "hw-address", "identifier": MAC, "subnet-id": 1})),
        ("lease4-get-by-hw-address", json!({"hw-address": MAC})),
    ];
    for (command, arguments) in &searches {
        assert!(server.done(4, command, arguments.clone()).to_string().contains(MAC), "{command}");
    }
    assert_eq!(server.call(4, "lease4-get-all", Value::Null)["result"], 3);
    let by_mac = &searches[1].1;
    server.done(4, "lease4-del", by_mac.clone());
    for (command, arguments) in searches.iter().chain(&[("lease4-del", by_mac.clone())]) {
        assert_eq!(server.call(4, command, arguments.clone())["result"], 3, "{command}");
    }
}

#[test]
fn a_client_that_has_moved_is_found_only_at_its_new_address() {
    let server = with_lease(Fixture::with_keys(""));
    let new = LeaseKey::new(FIRST.vpn, FIRST.number() + 1);
    copy_lease(&server, new, Details::default());
    server.commit(Command::Reset { address: FIRST }).unwrap();
    let found = server.done(4, "lease4-get-by-hw-address", json!({"hw-address": MAC}));
    assert_eq!(addresses(&found), [new.ip]);
    server.done(4, "lease4-del", json!({"ip-address": FIRST.ip, "subnet-id": 1}));
}

#[test]
fn format_8_hides_revoked_leases_because_it_cannot_record_a_deletion() {
    let server = revoked(Fixture::configured());
    let reply = server.call(4, "lease4-get", json!({"ip-address": FIRST.ip, "subnet-id": 1}));
    assert_eq!(reply["result"], 3);
}
