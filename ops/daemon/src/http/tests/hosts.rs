//! Hosts over HTTP. Valid ones are returned as they were sent, and others are refused with advice.

use super::*;
use ops_api::hosts::{HostHistory, HostPage};

const DEFINED: &str = r#"
[[option_definition]]
name = "provisioning-server"
code = 224
format = "address"
[[class]]
name = "gold"
match = "known"
[[subnet]]
prefix = "10.0.0.0/24"
pools = ["10.0.0.10-10.0.0.99"]
"#;

const JSON: &str = "application/json";

fn called() -> Called {
    let called = Called::new();
    let (status, body) = called.call("PUT", "/v1/config", "text/toml", DEFINED);
    assert_eq!(status, 200, "{body}");
    called
}

fn detail(body: &str) -> String {
    let document: serde_json::Value = serde_json::from_str(body).expect("a problem document");
    document["detail"].as_str().unwrap_or_default().to_owned()
}

#[test]
fn a_host_comes_back_as_it_was_sent() {
    let called = called();
    let host = r#"{"name":"modem 1","subnet":"10.0.0.0/24","mac":["00:16:3e:00:00:07"],"circuit-id":["eth0","0x0001"],"hostname":"modem","boot":{"next_server":"10.0.0.1","file":"gold.cm"},"options":{"provisioning-server":"10.0.0.2","routers":["10.0.0.1"]},"classes":["gold"],"note":"in the hall""#;
    let (status, body) = called.call("PUT", "/v1/hosts/modem%201", JSON, &format!("{host}}}"));
    assert_eq!((status, body.as_str()), (200, r#"{"changed":1}"#));
    let (status, body) = called.get("/v1/hosts/modem%201");
    assert_eq!(status, 200);
    let version = body.rsplit_once("\"version\":").expect("it has a version").1;
    assert_eq!(body, format!("{host},\"version\":{version}"));
    // The answer of a request is sent back, which changes nothing.
    let (status, answer) = called.call("PUT", "/v1/hosts/modem%201", JSON, &body);
    assert_eq!((status, answer.as_str()), (200, r#"{"changed":0}"#));
    let (_, page) = called.get("/v1/hosts?circuit-id=0x0001");
    assert!(page.starts_with("{\"items\":[{\"name\":\"modem 1\""), "{page}");
    assert!(called.get("/v1/hosts?mac=00:16:3e:00:00:08").1.starts_with("{\"items\":[]"));
}

#[test]
fn a_host_can_be_again_what_it_was() {
    let called = called();
    let host = |file: &str| {
        format!(r#"{{"name":"modem","mac":["00:16:3e:00:00:07"],"boot":{{"file":"{file}"}}}}"#)
    };
    for file in ["gold.cm", "silver.cm"] {
        assert_eq!(called.call("PUT", "/v1/hosts/modem", JSON, &host(file)).0, 200);
    }
    assert_eq!(called.call("DELETE", "/v1/hosts/modem", JSON, "").0, 200);
    let list = |query: &str| -> HostHistory {
        let (status, body) = called.get(&format!("/v1/hosts/modem/history{query}"));
        assert_eq!(status, 200, "{body}");
        serde_json::from_str(&body).expect("a page")
    };
    let file = |entry: &Option<ops_config::HostEntry>| {
        entry.as_ref().and_then(|entry| entry.boot.file.clone()).unwrap_or_default()
    };
    let shown = |page: &HostHistory| -> Vec<(String, String)> {
        page.items.iter().map(|item| (file(&item.before), file(&item.after))).collect()
    };
    let pairs = |pairs: &[(&str, &str)]| -> Vec<(String, String)> {
        pairs.iter().map(|(one, other)| ((*one).to_owned(), (*other).to_owned())).collect()
    };
    let whole = list("");
    let expected = pairs(&[("silver.cm", ""), ("gold.cm", "silver.cm"), ("", "gold.cm")]);
    assert_eq!((shown(&whole), whole.next.clone()), (expected.clone(), None));
    assert_eq!(whole.items[0].replaced, Some(whole.items[1].revision));
    assert!(
        whole.items.iter().all(|item| item.caller.starts_with("local at 127.0.0.1")),
        "{whole:?}"
    );
    let first = list("?limit=1");
    assert_eq!(
        (shown(&first), first.next.clone()),
        (expected[..1].to_vec(), Some(first.items[0].revision.to_string()))
    );
    let rest = list(&format!("?limit=2&after={}", first.items[0].revision));
    assert_eq!((shown(&rest), rest.next), (expected[1..].to_vec(), None));

    let [removed, _, gold] = [0, 1, 2].map(|place| whole.items[place].revision);
    let (status, body) = called.get(&format!("/v1/hosts/modem?revision={gold}"));
    assert_eq!((status, body), (200, host("gold.cm")));
    let rollback = |revision: u64| {
        let body = format!(r#"{{"revision":{revision}}}"#);
        called.call("POST", "/v1/hosts/modem/rollback", JSON, &body)
    };
    for revision in [removed, gold + 1_000, u64::MAX] {
        assert_eq!(rollback(revision).0, 404, "{revision}");
    }
    assert_eq!(rollback(gold), (200, r#"{"changed":1}"#.to_owned()));
    assert_eq!(rollback(gold), (200, r#"{"changed":0}"#.to_owned()));
    assert!(called.get("/v1/hosts/modem").1.contains("gold.cm"));
    assert_eq!(list("").items[0].message, format!("as in revision {gold}"));
}

#[test]
fn a_client_has_a_host_or_a_reservation() {
    let called = called();
    let reserved = |mac: &str, address: &str| {
        format!("{DEFINED}[[subnet.reservation]]\nmac = \"{mac}\"\naddress = \"{address}\"\n")
    };
    let put = |network: &str| called.put_config("?dry_run=true", Some("*"), network);
    called.configure(&reserved("00:16:3e:00:00:01", "10.0.0.5"), 2);
    let line = DEFINED.lines().count() + 1;
    let check = |host: &str, reason: &str| {
        let (status, answer) = called.call("POST", "/v1/hosts", JSON, host);
        let expected = format!("{reason}; first remove the reservation at network.toml:{line}");
        assert_eq!((status, detail(&answer)), (409, format!("refused: host a: {expected}")));
    };
    let mac = "network.toml reserves 10.0.0.5 for this host's mac 00:16:3e:00:00:01";
    check(r#"[{"name":"a","mac":"00:16:3e:00:00:01"}]"#, mac);
    let address = "network.toml reserves 10.0.0.5 for mac 00:16:3e:00:00:01";
    check(r#"[{"name":"a","mac":"00:16:3e:00:00:02","address":"10.0.0.5"}]"#, address);

    let host = r#"[{"name":"a","mac":"00:16:3e:00:00:02","address":"10.0.0.6"}]"#;
    assert_eq!(called.call("POST", "/v1/hosts", JSON, host).0, 200);
    for (mac, address, what) in
        [("00:16:3e:00:00:02", "10.0.0.7", "key"), ("00:16:3e:00:00:03", "10.0.0.6", "address")]
    {
        let (status, answer) = put(&reserved(mac, address));
        assert_eq!(status, 422, "{answer}");
        let reason =
            format!("network.toml:{line}: subnet[0].reservation[0]: host a has the same {what}");
        assert!(detail(&answer).contains(&reason), "{answer}");
    }
    assert_eq!(put(&reserved("00:16:3e:00:00:03", "10.0.0.7")).0, 200);
}

#[test]
fn a_refusal_says_what_is_in_the_way() {
    let called = called();
    let first =
        r#"[{"name":"a","mac":"00:16:3e:00:00:01"},{"name":"b","mac":"00:16:3e:00:00:02"}]"#;
    assert_eq!(called.call("POST", "/v1/hosts", JSON, first).0, 200);
    let (_, read) = called.get("/v1/hosts/a");
    assert_eq!(called.call("PUT", "/v1/hosts/a", JSON, &read.replace(":01", ":03")).0, 200);
    let check = |method: &str, path: &str, body: &str, status: u16, reason: &str| {
        let (found, answer) = called.call(method, path, JSON, body);
        assert_eq!(found, status, "{body}: {answer}");
        assert!(detail(&answer).contains(reason), "{body}: {answer}");
    };
    let stale = read.replace(":01", ":04");
    check(
        "PUT",
        "/v1/hosts/a",
        &stale,
        412,
        "host a: another administrator has changed or removed this host",
    );
    check("POST", "/v1/hosts", first, 412, "host a: a host with this name already");
    let key = r#"[{"name":"c","mac":"00:16:3e:00:00:02"}]"#;
    check(
        "POST",
        "/v1/hosts",
        key,
        409,
        "host c: host b already uses one of this host's identifiers",
    );
    check("POST", "/v1/hosts", r#"[{"name":"c"}]"#, 400, "host 1 `c`: the host has 0 identifiers");
    let wrong = |rest: &str| format!(r#"[{{"name":"c","mac":"00:16:3e:00:00:05",{rest}}}]"#);
    for (rest, reason) in [
        (r#""classes":["silver"]"#, "classes: there is no [[class]] `silver`"),
        (r#""subnet":"10.9.0.0/24""#, "subnet: 10.9.0.0/24 is not defined in network.toml"),
        (r#""circuit-id":"eth0""#, "circuit-id: a circuit ID is not unique across relay agents"),
        (r#""options":{"routers":["ten"]}"#, "options.routers: "),
        (r#""boot":{"next_server":"x"}"#, "boot.next_server: `x` is not an IPv4 address"),
        (r#""colour":1"#, "unknown field `colour`"),
    ] {
        check("POST", "/v1/hosts", &wrong(rest), 400, reason);
    }
    check("DELETE", "/v1/hosts/z", "", 404, "there is no host z");
    assert_eq!(called.call("DELETE", "/v1/hosts/a", JSON, "").0, 200);
    assert_eq!(called.get("/v1/hosts/a").0, 404);
}

#[test]
fn hosts_are_found_by_a_text_and_by_their_kind() {
    let called = called();
    let hosts = r#"[
        {"name":"desk","mac":"00:16:3e:00:00:01","address":"10.0.0.5","note":"Third floor"},
        {"name":"modem 1","remote-id":"0x00163e000002","boot":{"file":"Gold.cm"}},
        {"name":"modem 2","remote-id":"modem-2","boot":{"file":"silver.cm"},"classes":["gold"]},
        {"name":"thief","mac":"00:16:3e:00:00:04","blocked":true}]"#;
    assert_eq!(called.call("POST", "/v1/hosts", JSON, hosts).0, 200);
    let page = |query: &str| -> (Vec<String>, Option<String>) {
        let (status, body) = called.get(&format!("/v1/hosts?{query}"));
        assert_eq!(status, 200, "{query}: {body}");
        let page: HostPage = serde_json::from_str(&body).expect("a page");
        assert_eq!(page.total, 4, "the number of all hosts");
        (page.items.into_iter().map(|host| host.name).collect(), page.next)
    };
    for (query, expected) in [
        ("search=GOLD", &["modem 1", "modem 2"][..]),
        ("search=floor", &["desk"]),
        ("search=10.0.0.5", &["desk"]),
        ("search=0016.3e00.0002", &["modem 1"]),
        ("search=0016.3e00.0004", &["thief"]),
        ("search=modem-2", &["modem 2"]),
        ("search=nothing", &[]),
        ("kind=address", &["desk"]),
        ("kind=blocked", &["thief"]),
        ("kind=boot-file&search=silver", &["modem 2"]),
        ("name=mod&search=silver", &["modem 2"]),
        ("mac=00:16:3e:00:00:01&kind=blocked", &[]),
    ] {
        assert_eq!(page(query).0, expected, "{query}");
    }
    assert_eq!(
        page("search=gold&limit=1"),
        (vec!["modem 1".to_owned()], Some("modem 1".to_owned()))
    );
    assert_eq!(page("search=gold&limit=1&after=modem%201"), (vec!["modem 2".to_owned()], None));
    assert_eq!(called.get("/v1/hosts?kind=green").0, 400);
}

#[test]
fn a_search_reads_more_hosts_than_fit_under_one_lock() {
    let called = called();
    let host = |number: u32| {
        let note = if number.is_multiple_of(500) { "rare" } else { "" };
        format!(r#"{{"name":"h{number:04}","client-id":"{number:08x}","note":"{note}"}}"#)
    };
    let hosts = (0..2000).map(host).collect::<Vec<_>>().join(",");
    assert_eq!(called.call("POST", "/v1/hosts", JSON, &format!("[{hosts}]")).0, 200);
    let (_, body) = called.get("/v1/hosts?search=rare");
    let page: HostPage = serde_json::from_str(&body).expect("a page");
    let names: Vec<_> = page.items.iter().map(|host| host.name.as_str()).collect();
    assert_eq!(names, ["h0000", "h0500", "h1000", "h1500"]);
}

#[test]
fn several_hosts_are_removed_together_or_not_at_all() {
    let called = called();
    let hosts = r#"[{"name":"a","mac":"00:16:3e:00:00:01"},{"name":"b","mac":"00:16:3e:00:00:02"},
        {"name":"c","mac":"00:16:3e:00:00:03"}]"#;
    assert_eq!(called.call("POST", "/v1/hosts", JSON, hosts).0, 200);
    let items = || {
        let (_, body) = called.get("/v1/hosts");
        serde_json::from_str::<HostPage>(&body).expect("a page").items
    };
    let read = items();
    let body = serde_json::to_string(&read[..2]).expect("it has a JSON form");
    let change = r#"{"name":"b","mac":"00:16:3e:00:00:09"}"#;
    assert_eq!(called.call("PUT", "/v1/hosts/b", JSON, change).0, 200);
    let (status, answer) = called.call("POST", "/v1/hosts?remove=true", JSON, &body);
    assert_eq!(status, 412, "{answer}");
    assert!(detail(&answer).contains("host b: another administrator has changed"), "{answer}");
    assert_eq!(items().len(), 3);
    let body = r#"[{"name":"a"},{"name":"b"},{"name":"gone"}]"#;
    let removed = called.call("POST", "/v1/hosts?remove=true", JSON, body);
    assert_eq!(removed, (200, r#"{"changed":2}"#.to_owned()));
    assert_eq!(items().iter().map(|host| host.name.as_str()).collect::<Vec<_>>(), ["c"]);
    let revision = |name: &str| {
        let (_, body) = called.get(&format!("/v1/hosts/{name}/history"));
        let page: HostHistory = serde_json::from_str(&body).expect("a page");
        page.items[0].revision
    };
    assert_eq!(revision("a"), revision("b"), "they were removed by one entry of the log");
}

#[test]
fn a_reservation_of_an_address_that_another_client_has_says_so() {
    let called = Called::configured();
    let json = "application/json";
    let leases = r#"[{"ip":"10.0.0.10","mac":"02:00:00:00:00:01"},
        {"ip":"10.0.0.11","mac":"02:00:00:00:00:02"}]"#;
    assert_eq!(called.call("POST", "/v1/leases", json, leases).0, 200);
    let reserve = |name: &str, card: u8, address: &str| {
        let host = format!(r#"{{"mac":"02:00:00:00:00:0{card}","address":"{address}"}}"#);
        called.call("PUT", &format!("/v1/hosts/{name}"), json, &host).1
    };
    assert_eq!(reserve("holder", 1, "10.0.0.10"), r#"{"changed":1}"#);
    assert_eq!(reserve("unused", 3, "10.0.0.12"), r#"{"changed":1}"#);
    let answer = reserve("printer", 4, "10.0.0.11");
    let outcome: ops_api::hosts::HostOutcome = serde_json::from_str(&answer).expect("an outcome");
    let [occupied] = &outcome.occupied[..] else { panic!("{answer}") };
    assert_eq!((&occupied.host[..], &occupied.mac[..]), ("printer", "02:00:00:00:00:02"));
    assert!(occupied.detail.ends_with("`leasehold lease release 10.0.0.11 --now`"), "{answer}");
}

#[test]
fn a_host_with_the_broadcast_address_is_accepted_with_a_warning() {
    let host = r#"{"name":"a","mac":["00:16:3e:00:00:07"],"address":["10.0.0.255"]}"#;
    let list = format!("[{host}]");
    let labelled = ops_api::network::LABELLED_HOSTS_PATH.replace("{label}", "lab");
    for (method, path, body) in
        [("PUT", "/v1/hosts/a", host), ("POST", "/v1/hosts", &list), ("PUT", &labelled, &list)]
    {
        let (status, answer) = called().call(method, path, JSON, body);
        assert!(status == 200 && answer.contains("a: 10.0.0.255 is the broadcast"), "{answer}");
    }
}
