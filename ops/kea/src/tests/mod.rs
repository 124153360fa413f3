//! Commands against a ledger in memory. `tests/kea-api` compares the replies with Kea's.

mod leases;
mod reservations;
mod revoked_leases;
mod versions;

use crate::fixture::Fixture;
use serde_json::{Value, json};
use std::sync::atomic::Ordering::Relaxed;

fn request(version: u8, command: &str, arguments: &Value) -> Value {
    json!({"command": command, "service": [format!("dhcp{version}")], "arguments": arguments})
}

impl Fixture {
    /// Returns how often a command locks the ledger. It examines a limited batch each time.
    fn cost(&self, version: u8, command: &str, arguments: Value) -> u64 {
        self.reads.store(0, Relaxed);
        self.done(version, command, arguments);
        self.reads.load(Relaxed)
    }

    fn call(&self, version: u8, command: &str, arguments: Value) -> Value {
        let text: String = self.send(request(version, command, &arguments)).unwrap().collect();
        serde_json::from_str::<Value>(&text).unwrap()[0].take()
    }

    #[track_caller]
    fn done(&self, version: u8, command: &str, arguments: Value) -> Value {
        let mut reply = self.call(version, command, arguments);
        assert_eq!(reply["result"], 0, "{reply}");
        reply["arguments"].take()
    }

    #[track_caller]
    fn refused(&self, version: u8, command: &str, arguments: Value, text: &str) {
        let reply = self.call(version, command, arguments);
        assert!(
            reply["result"] == 1 && reply["text"].to_string().contains(text),
            "{text}: {reply}"
        );
    }
}

#[test]
fn listed_commands_exist_and_others_name_an_alternative() {
    let server = Fixture::configured();
    for version in [4, 6] {
        for name in server.done(version, "list-commands", json!({})).as_array().unwrap() {
            let name = name.as_str().unwrap();
            assert_eq!(server.call(version, name, json!({"surplus": 1}))["result"], 1, "{name}");
            let writes = ["-add", "-del", "-update"].iter().any(|end| name.ends_with(end));
            assert_eq!(crate::is_change::<Fixture>(name), writes);
        }
    }
    for (name, advice) in [("config-set", "config apply"), ("lease6-get", "'service'")] {
        let reply = server.call(4, name, Value::Null);
        assert!(reply["result"] == 2 && reply["text"].to_string().contains(advice), "{reply}");
    }
}

#[test]
fn an_older_format_has_only_the_status_commands() {
    let server = Fixture::default();
    server.refused(4, "lease4-get-all", Value::Null, "0.3.0");
    assert_eq!(server.done(6, "status-get", Value::Null)["sockets"]["status"], "failed");
}

#[test]
fn a_dual_stack_link_is_not_a_shared_network() {
    let server = Fixture::configured();
    let config = &server.done(4, "config-get", Value::Null)["Dhcp4"];
    assert_eq!((&config["subnet4"][0]["id"], &config["shared-networks"]), (&json!(1), &json!([])));
    assert_eq!(config["subnet4"][2]["user-context"], json!({"vpn": "red"}));
    server.refused(4, "subnet4-get", json!({"subnet": "10.0.0.0/16"}), "several VPNs");
}

#[test]
fn statistics_have_keas_names_and_fit_its_integers() {
    let all = Fixture::configured().done(6, "statistic-get-all", Value::Null);
    assert_eq!(all["pkt6-infrequest-received"], json!([[3, "1970-01-01 00:16:40.000000"]]));
    assert_eq!(all["pkt6-request-received"][0][0], 0);
    assert_eq!(all["subnet[1].total-nas"][0][0], i64::MAX);
}
