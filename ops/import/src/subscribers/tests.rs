use crate::condition::{Condition, Field, Kind};
use crate::fixture::check_pieces;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::{Host, KeyKind};
use crate::leases::Leases;
use crate::network::{Class, Network, Pool, Subnet};
use crate::prefix::Prefix;
use crate::report::{FileLine, ImportReport};
use std::net::Ipv4Addr;

const COUNT: u32 = 300;

fn place() -> FileLine {
    FileLine { file: "old.conf".into(), line: 1 }
}

fn is(field: &str, value: impl Into<Vec<u8>>) -> Condition {
    Field::new(field, Kind::Any).is(value)
}

fn port(number: u32) -> Condition {
    is("relay.circuit-id", format!("port{number}"))
}

/// Returns a network with a class and a pool of one address for each subscriber.
fn network(condition: impl Fn(u32) -> Condition) -> Network {
    let mut subnet = Subnet::new(Prefix::parse("10.0.0.0/16").expect("a prefix"), &place());
    let mut classes = Vec::new();
    for number in 0..COUNT {
        let (name, address) = (format!("c{number}"), Ipv4Addr::from(0x0a00_0100 + number));
        classes.push(Class::new(name.clone(), &place(), condition(number)));
        subnet.pools.push(Pool { classes: vec![name], ..Pool::new(address, address, &place()) });
    }
    Network { classes, subnets: vec![subnet], ..Network::default() }
}

fn check(network: Network, hosts: Vec<Host>, pieces: &[&str]) {
    let (generated, leases) = (GeneratedClasses::default(), (Leases::default(), 0));
    check_pieces(
        Ok(network.into_import(generated, hosts, leases, ImportReport::default())),
        pieces,
    );
}

#[test]
fn classes_with_their_own_pools_become_hosts() {
    let host = r#"{"name":"c7","key":["subscriber=port7"],"address":["10.0.1.7"]}"#;
    let key = "value = \"relay.circuit-id\"";
    check(network(port), Vec::new(), &[key, host, "![[class]]", "Everything was carried over."]);
}

#[test]
fn several_varying_fields_are_joined_unambiguously() {
    let condition = |number: u32| {
        let switch = is("relay.remote-id", [b',', number as u8 % 3]);
        Condition::all([port(number), switch, is("option.user-class", "tv")])
    };
    let key = r#"value = 'relay.circuit-id + "," + hex(relay.remote-id, "")'
match = 'option.user-class = "tv"'"#;
    check(network(condition), Vec::new(), &[key, "subscriber=port7,2c01"]);
}

#[test]
fn lists_of_subscribers_become_one_class() {
    let mut network = network(port);
    let denied = (0..COUNT).map(|number| Condition::Member(format!("c{number}")).not());
    network.classes.push(Class::new("others".to_owned(), &place(), Condition::all(denied)));
    let host = r#""address":["10.0.1.7"],"classes":["subscribers"]"#;
    check(network, Vec::new(), &["match = 'not member \"subscribers\"'", host]);
}

#[test]
fn classes_that_can_match_the_same_client_stay() {
    let kept = ["name = \"c0\"", "name = \"c299\"", "!subscriber=port0\""];
    check(network(|number| port(number % (COUNT - 1))), Vec::new(), &kept);
}

#[test]
fn shared_settings_stay_in_classes_and_others_move_to_hosts() {
    let with_files = |count: u32| {
        let mut network = network(port);
        for (number, class) in (0..).zip(&mut network.classes) {
            class.parameters.boot.file = Some(format!("{}.cfg", number % count));
        }
        let mut earlier = Class::new("pxe".to_owned(), &place(), is("option.user-class", "a"));
        earlier.parameters.boot.file = Some("pxe".to_owned());
        network.classes.insert(0, earlier);
        network
    };
    check(with_files(2), Vec::new(), &["subscriber-settings-2", "!\"boot\"", "!precedence"]);
    check(with_files(COUNT), Vec::new(), &[r#""boot":{"file":"299.cfg"}"#, "take precedence"]);
}

#[test]
fn subscribers_stay_unknown() {
    let mut network = network(port);
    network.parameters.set_client("known_only", true);
    let keys = [(KeyKind::Mac, vec![2, 0, 0, 0, 0, 1])].into();
    check(
        network,
        vec![Host { keys, ..Host::new("printer", &place()) }],
        &[
            "match = 'not member \"declared-hosts\"'\nignore = true",
            r#""mac":["02:00:00:00:00:01"],"classes":["declared-hosts"]"#,
            "only its first matching host",
        ],
    );
}
