//! IPv6 leases, their history, waits and conflicts, and subscribers with both families.

use super::*;
use crate::feed::event_reader::EventReader;
use ops_api::events::EventEntry;
use ops_api::leases6::parse_lease;
use replication_ledger::{
    Bind, Details6, Device6, EventId, EventKind, IaType, Identity6, RelayPath,
};
use serde_json::{Value, json};

/// Two subnets that share a prefix pool.
pub(super) const NETWORK6: &str = r#"
[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/48"
length = 56
[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::/64"]
prefix_pools = ["homes"]
labels = ["north"]
[[subnet6]]
prefix = "2001:db8:2::/64"
prefix_pools = ["homes"]
labels = ["south"]
clients = { identify_by = "remote-id", hold = "30d" }
"#;

impl Called {
    fn dual_stack(clients: u8) -> Called {
        let called = Called::new();
        called.configure(&format!("{NETWORK}{NETWORK6}"), 1);
        called.member.bind(clients);
        called.bind6(clients);
        called
    }

    /// Gives an address and a prefix to each client of `TestMember::bind`.
    pub(super) fn bind6(&self, count: u8) {
        for number in 0..count {
            self.member.promise(self.lease6(number, &format!("2001:db8:1::1{number}"), 1));
            self.member.promise(self.lease6(number, &format!("2001:db8:100:1{number}00::/56"), 1));
        }
    }

    /// Returns a lease with the hardware address, name and line that this client has in IPv4.
    pub(super) fn lease6(&self, number: u8, text: &str, subnet: u16) -> Bind {
        let prefix = parse_lease(text).expect("a prefix");
        let (duid, link) =
            ([0, 4, 0xd0, number], std::net::Ipv6Addr::new(0x2001, 0xdb8, subnet, 0, 0, 0, 0, 0));
        let line = [0, 18, 0, 1, number, 0, 37, 0, 6, 0, 0, 0, 9, b'r', b'1'];
        let forward = [&[12, 0][..], &link.octets(), &[0xfe; 16], &line].concat();
        let path =
            RelayPath::new("[::1]:547".parse().expect("a socket"), &forward).expect("it fits");
        let device = Device6::new(VpnNumber::GLOBAL, &duid, b"host\n", path).on_link(link);
        let details = Details6 {
            valid_seconds: 600,
            preferred_seconds: 300,
            ..Details6::of(device, prefix, 7)
        };
        let key =
            self.member.running.read(|view| view.globals().spaces.key_of(details.vpn(), prefix));
        let identity =
            if subnet == 2 { Identity6::RemoteId(b"r1") } else { Identity6::Duid(&duid, 7) };
        let client = ClientKey::ipv6(IaType::of(prefix), identity);
        let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, number]);
        Bind::ipv6(key.expect("it has a space"), client, hardware, details)
    }

    /// Merges member 2's promise of this prefix to client 9.
    pub(super) fn merge6(&self, prefix: &str) {
        let Bind { address, client, details, .. } = self.lease6(9, prefix, 1);
        let Command::Merge(mut merge) = promise_to_another(address) else { panic!("a merge") };
        (merge.record.client, merge.record.details) = (client, details);
        self.member.commit(vec![Command::Merge(merge)]);
    }

    #[track_caller]
    pub(super) fn end6(&self, ip: &str) {
        let answer =
            self.send_with(&self.secret, &format!("DELETE /v1/leases6/{ip}"), &Value::Null);
        assert_eq!(answer.0, 204, "{answer:?}");
    }

    /// Returns all events that a listener for these kinds gets.
    pub(super) fn events(&self, kinds: &[EventKind]) -> Vec<EventEntry> {
        let running = self.member.running.clone();
        running.member.ledger().store().history().expect("the newest events are written");
        let mut reader = EventReader::new(running, kinds.to_vec(), Some(EventId::default()));
        self.member.runtime.block_on(reader.read()).expect("they can be read")
    }

    /// Returns the lines of the gauges that are computed from the ledger, sorted.
    pub(super) fn gauges(&self) -> Vec<String> {
        let recorder = PrometheusBuilder::new().build_recorder();
        let (running, (pools, members)) = (&self.member.running, Default::default());
        let overview = self.member.overview();
        metrics::with_local_recorder(&recorder, || {
            crate::metrics::refresh(running, &pools, &members, &overview)
        });
        let text = recorder.handle().render();
        let lines = text.lines().filter_map(|line| line.strip_prefix("leasehold_"));
        let mut lines: Vec<String> = lines.map(str::to_owned).collect();
        lines.sort();
        lines
    }

    #[track_caller]
    fn shown(&self, path: &str) -> Value {
        self.done(&format!("GET /v1/{path}"), Value::Null)
    }
}

/// Returns one field of all items, sorted, and without the documentation prefix.
fn column(items: &Value, key: &str) -> String {
    let items = items.as_array().expect("a list").iter();
    let mut texts: Vec<&str> = items.filter_map(|item| item[key].as_str()).collect();
    texts.sort_unstable();
    texts.join(" ").replace("2001:db8:", "")
}

#[test]
fn ipv6_leases_are_found_by_each_key_and_listed_page_by_page() {
    let called = Called::dual_stack(2);
    let (all, second) = ("100:1000::/56 100:1100::/56 1::10 1::11", "100:1100::/56 1::11");
    for (query, expected) in [
        ("state=active", all),
        ("remote_id=r1", all),
        ("hostname=HO", all),
        ("subnet=2001:db8:1::/64", all),
        ("subnet=2001:db8:2::/64", ""),
        ("subnet=2001:db8:100::/48", "100:1000::/56 100:1100::/56"),
        ("duid=00:04:d0:01", second),
        ("mac=0200.0000.0001", second),
        ("circuit_id=0x01", second),
        ("ip=2001:db8:1::11", "1::11"),
        ("ip=2001:db8:100:11ff::9", "100:1100::/56"),
        ("ip=2001:db8:100:1000::/52", ""),
        ("ip=2001:db8:1::11&duid=0004d000", ""),
    ] {
        let (mut items, mut next) = (Vec::new(), Some(String::new()));
        while let Some(after) = next {
            let page = called.shown(&format!("leases6?{query}&limit=1{after}"));
            items.extend(page["items"].get(0).cloned());
            next = page["next"].as_str().map(|next| format!("&after={next}"));
        }
        assert_eq!(column(&items.into(), "prefix"), expected, "{query}");
    }
    let lease = called.shown("leases6/2001:db8:100:1100::%2F56");
    let fields = ["kind", "iaid", "expires", "preferred_until", "subnet", "prefix_pool"];
    assert_eq!(
        json!(fields.map(|key| &lease[key])),
        json!(["prefix", 7, 1_000_600, 1_000_300, "2001:db8:1::/64", "homes"])
    );
    called.refused("GET /v1/leases6/2001:db8:1::99", Value::Null, 404, "lease for 2001:db8:1::99");
    called.refused("GET /v1/leases6?ip=10.0.0.10", Value::Null, 400, "ip: `10.0.0.10` is not");
    called.refused("GET /v1/leases6?after=x", Value::Null, 400, "after: `x` is not");
}

#[test]
fn a_released_prefix_waits_until_its_device_is_said_to_be_gone() {
    let called = Called::dual_stack(2);
    called.end6("2001:db8:100:11ff::1");
    let command = "leasehold lease release 100:1100::/56 --now";
    assert_eq!(column(&called.shown("waits6")["items"], "command"), command);
    let ended = called.events(&[EventKind::Lease6Ended]);
    let ended = json!(Vec::from_iter(ended.iter().map(|it| &it.lease6)));
    assert_eq!(column(&ended, "prefix"), "100:1100::/56");
    for (query, expected) in [
        ("ip=2001:db8:100:1142::1&at=1000100", "100:1100::/56"),
        ("ip=2001:db8:100:1142::1&at=1000700", ""),
        ("ip=2001:db8:100:1042::/64", "100:1000::/56"),
        ("duid=0004d001", "100:1100::/56 1::11"),
        ("mac=02:00:00:00:00:01", "100:1100::/56 1::11"),
        ("circuit_id=0x01", "100:1100::/56 1::11"),
        ("remote_id=r1", "100:1000::/56 100:1100::/56 1::10 1::11"),
    ] {
        let history = called.shown(&format!("history6?{query}"));
        assert_eq!(column(&history["items"], "prefix"), expected, "{query}");
    }
    let lease = called.shown("leases6/2001:db8:100:1100::");
    let vacate = "POST /v1/leases6/2001:db8:100:1100::/vacate";
    called.refused(
        vacate,
        json!({"duid": "00", "cltt": lease["cltt"]}),
        409,
        "the device is still active",
    );
    let shown = json!({"duid": lease["duid"], "cltt": lease["cltt"]});
    assert_eq!(called.send_with(&called.secret, vacate, &shown).0, 204);
    assert_eq!(called.shown("waits6")["items"], json!([]));
}

#[test]
fn a_prefix_that_is_kept_for_its_line_is_a_wait() {
    let called = Called::dual_stack(0);
    let bind = called.lease6(1, "2001:db8:100::/56", 2);
    called.member.promise(bind.clone());
    let base_index = called.member.running.read(|view| view.globals().applied_index);
    called.member.commit(vec![Command::Release {
        address: bind.address,
        client: bind.client,
        base_index,
    }]);
    // The hold begins when the prefix would become free.
    let index = called.member.running.read(|view| view.globals().applied_index);
    let settle = Command::Settle { indexes: vec![(MemberId(1), index)] };
    called.member.commit(vec![settle, Command::Free { addresses: vec![bind.address] }]);
    let wait = &called.shown("waits6")["items"][0];
    assert_eq!(json!([wait["kind"], wait["until"]]), json!(["hold", 1_000_000 + 30 * 86_400]));
    assert_eq!(called.shown("history6?remote_id=r1")["items"][0]["end"], 1_000_000);
}

#[test]
fn a_limited_token_ends_only_leases_of_its_own_subnets_in_a_shared_pool() {
    let called = Called::dual_stack(1);
    called.member.promise(called.lease6(1, "2001:db8:100::/56", 2));
    let token = called
        .done("POST /v1/tokens", json!({"name": "south", "role": "operate", "label": "south"}));
    let secret = token["secret"].as_str().expect("a secret");
    for (call, status) in [
        ("DELETE /v1/leases6/2001:db8:1::10", 403),
        ("DELETE /v1/leases6/2001:db8:100:1000::", 403),
        ("POST /v1/leases6/2001:db8:100:1000::/vacate", 403),
        ("DELETE /v1/leases6/2001:db8:100::", 204),
    ] {
        assert_eq!(
            called.send_with(secret, call, &json!({"duid": "", "cltt": 0})).0,
            status,
            "{call}"
        );
    }
}

#[test]
fn each_key_leads_to_both_families_of_one_subscriber() {
    let called = Called::dual_stack(3);
    called.done("POST /v1/hosts", json!([{"name": "anna", "mac": "02:00:00:00:00:01"}]));
    called.end6("2001:db8:1::11");
    for query in [
        "ip=10.0.0.11",
        "ip=2001:db8:100:11ab::1",
        "mac=02:00:00:00:00:01",
        "duid=0004d001",
        "circuit_id=0x01",
    ] {
        let found = called.shown(&format!("subscribers?{query}"));
        let lists =
            [("hosts", "name"), ("leases", "ip"), ("leases6", "prefix"), ("history6", "prefix")];
        let lists = lists.map(|(list, key)| column(&found[list], key));
        assert_eq!(lists, ["anna", "10.0.0.11", "100:1100::/56 1::11", "1::11"], "{query}");
    }
    called.refused(
        "GET /v1/subscribers",
        Value::Null,
        400,
        "specify exactly one of these parameters: ip, mac, duid",
    );
}

#[test]
fn a_remote_id_joins_the_families_only_while_one_device_is_behind_it() {
    let called = Called::dual_stack(0);
    let bind = called.lease6(5, "2001:db8:100::/56", 1);
    called.member.promise(Bind { hardware: HardwareAddress::default(), ..bind });
    let joined = || {
        [
            column(&called.shown("subscribers?duid=0004d005")["leases"], "ip"),
            column(&called.shown("subscribers?ip=10.0.0.10")["leases6"], "prefix"),
        ]
    };
    called.member.bind(1);
    assert_eq!(joined(), ["10.0.0.10", "100::/56"]);
    called.member.bind(2);
    assert_eq!(joined(), ["", ""]);
}

#[test]
fn a_conflict_of_prefixes_names_both_clients() {
    let called = Called::dual_stack(1);
    called.member.enroll_another();
    called.merge6("2001:db8:100:1000::/56");
    let conflict = &called.shown("conflicts6")["items"][0];
    let found = json!([conflict["prefix"], conflict["duid"], conflict["standing"]["mac"]]);
    assert_eq!(found, json!(["2001:db8:100:1000::/56", "0004d009", "02:00:00:00:00:00"]));
    assert_eq!(column(&json!(called.events(&[EventKind::Conflict6])), "kind"), "conflict6");
}

#[test]
fn gauges_count_prefixes_that_are_delegated_free_or_waiting() {
    let called = Called::dual_stack(2);
    let check = |name: &str, label: &str, expected: u64| {
        let gauges = called.gauges();
        let line = gauges.iter().find(|line| line.starts_with(name) && line.contains(label));
        assert_eq!(
            line.and_then(|it| it.rsplit(' ').next()?.parse().ok()),
            Some(expected),
            "{line:?}"
        );
    };
    check("leases6", r#"pool="homes",state="active""#, 2);
    check("free_prefixes", "homes", 254);
    check("free_addresses6", "2001:db8:1::/64", (1 << 32) - 2);
    check("waiting_prefixes", "homes", 0);
    // A server that never settles the change may still delegate its old prefixes.
    called.member.enroll_another();
    called.configure(&format!("{NETWORK}{}", NETWORK6.replace("= 56", "= 60")), 2);
    check("waiting_prefixes", "homes", 4096);
    check("free_prefixes", "homes", 0);
}

#[test]
fn delegated_prefixes_are_not_counted_as_waiting() {
    let called = Called::dual_stack(2);
    called.configure(&format!("{NETWORK}{}", NETWORK6.replace("= 56", "= 60")), 2);
    called.member.enroll_another();
    called.configure(&format!("{NETWORK}{NETWORK6}"), 3);
    let pool = &called.shown("pools6")["items"][0];
    assert!(pool["usage"]["size"] == 256 && pool["waiting"] == 254, "{pool}");
}

#[test]
fn blocking_a_host_ends_its_ipv6_leases() {
    let called = Called::dual_stack(3);
    let by_mac = json!({"name": "a", "mac": "02:00:00:00:00:00", "blocked": true});
    let by_duid = json!({"name": "b", "ipv6": {"duid": ["0004d001"]}, "blocked": true});
    called.done("POST /v1/hosts", json!([by_mac, by_duid]));
    let active = called.shown("leases6?state=active");
    assert_eq!(column(&active["items"], "prefix"), "100:1200::/56 1::12");
}
