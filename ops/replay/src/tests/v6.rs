//! The comparison of DHCPv6 replies.

use super::messages::{Message6, lease6};
use super::recording::Recording;
use super::{RADIUS, assert_groups, replay, replay_with};
use crate::Verdict;
use crate::fuzz::NETWORK;
use server_wire::v6::{MessageType, Writer};

const FIRST: [&str; 2] = ["2001:db8:1::1500", "2001:db8:100:700::/56"];
const SECOND: [&str; 2] = ["2001:db8:1::1000", "2001:db8:100::/56"];
const POOL: &str = r#"pools = ["2001:db8:1::1000-2001:db8:1::1fff"]"#;

fn network() -> String {
    format!("server_duid = '00:03:00:01:73:65:72:76:65:72'\n{NETWORK}")
}

fn two_clients() -> Recording {
    let mut recording = Recording::default();
    recording.obtain6(1, &FIRST).obtain6(2, &SECOND).wait(900);
    recording.exchange6(&Message6::new(MessageType::RENEW, 1, &FIRST), &FIRST);
    recording.exchange6(&Message6::new(MessageType::RELEASE, 2, &SECOND), &[]);
    recording
}

#[test]
fn other_free_leases_are_harmless_also_in_a_huge_pool() {
    for network in [network(), network().replace(POOL, r#"pools = ["2001:db8:1::/64"]"#)] {
        let report = replay(&network, &two_clients().pcap());
        assert_eq!((report.verdict, report.totals.compared_ipv6), (Verdict::Match, 6), "{report}");
        assert_eq!(report.leases.inferred, 0);
    }
}

#[test]
fn clients_that_radius_must_authorize_are_unknown() {
    let network = network().replace(POOL, &format!("{POOL}\nradius = true")) + RADIUS;
    let mut recording = two_clients();
    recording.add(Message6::new(MessageType::SOLICIT, 3, &FIRST).packet());
    let report = replay(&format!("{network}user_name = 'duid'"), &recording.pcap());
    assert_groups(&report, &[], &["radius (3)"]);
    assert_eq!(report.verdict, Verdict::Unknown);
}

#[test]
fn each_mistake_is_one_group() {
    let check = |from: &str, to: &str, faults: &[&str]| {
        assert_groups(&replay(&network().replace(from, to), &two_clients().pcap()), faults, &[]);
    };
    check(r#"valid = "1h""#, r#"valid = "2h""#, &["lease_time: valid lifetime (2)"]);
    check(r#"preferred = "30m""#, r#"preferred = "40m""#, &["lease_time: preferred lifetime (2)"]);
    let dns = format!("{POOL}\noptions = {{ dns-servers = ['2001:db8::53'] }}");
    check(POOL, &dns, &["option: dns-servers (23) (2)"]);
    let outside = "other_address: the old address is neither in a pool nor reserved (2)";
    check("length = 56", "length = 60", &[outside]);
}

#[test]
fn leases_from_the_old_server_count_towards_limits() {
    let class = "[[class]]\nname = 'all'\nfamily = 'ipv6'\nmatch = 'link-address in 2001:db8::/32'\nprefixes = 1\n";
    let network = format!("{}{class}", network().replace(POOL, r#"pools = ["2001:db8:1::/64"]"#));
    assert_groups(&replay(&network, &two_clients().pcap()), &["unserved: class_limit (1)"], &[]);
}

#[test]
fn loaded_leases_count_toward_limits_and_reveal_missing_ones() {
    let class = "[[class]]\nname = 'all'\nfamily = 'ipv6'\nmatch = 'exists duid'\nprefixes = 1\n";
    let with_lease = |network: &str, recording: &Recording| {
        let lease = serde_json::json!({ "prefix": SECOND[1], "duid": "000309", "iaid": 1 });
        replay_with(network, &recording.pcap(), |replay| {
            replay.add_leases6(&[(1, serde_json::from_value(lease).unwrap())]).unwrap();
        })
    };
    let report = with_lease(&(network() + class), Recording::default().obtain6(1, &FIRST));
    assert_groups(&report, &["unserved: class_limit (1)"], &[]);
    assert_eq!(report.unchecked_subnets, ["10.0.0.0/24"]);
    let renew = Message6::new(MessageType::RENEW, 1, &FIRST);
    let report = with_lease(&network(), Recording::default().exchange6(&renew, &FIRST));
    assert_groups(&report, &[], &["unlisted_lease (1)"]);
}

#[test]
fn a_pool_that_the_client_may_not_use_is_a_fault() {
    let class =
        "[[class]]\nname = 'other'\nfamily = 'ipv6'\nmatch = 'link-address in 2001:db9::/32'\n";
    let pools = "pools = ['2001:db8:1::2000-2001:db8:1::2fff']\n\
                 pool = [{ range = '2001:db8:1::1000-2001:db8:1::1fff', classes = ['other'] }]";
    let network = format!("{}{class}", network().replace(POOL, pools));
    let report = replay(&network, &Recording::default().obtain6(1, &FIRST).pcap());
    let unknown = "other_pool: 2001:db8:1::2000-2001:db8:1::2fff for clients without a class (1)";
    assert_groups(&report, &["other_address: the client may not use the old pool (1)"], &[unknown]);
}

#[test]
fn a_lease_that_the_old_server_refused_is_a_fault() {
    let solicit = Message6::new(MessageType::SOLICIT, 1, &["::", "::/56"]);
    let file = Recording::default().exchange6(&solicit, &[FIRST[0], "::/56"]).pcap();
    assert_groups(&replay(&network(), &file), &["refused_before (1)"], &[]);
}

#[test]
fn a_direct_client_renews_leases_from_before_the_capture() {
    let renew = Message6 { is_relayed: false, ..Message6::new(MessageType::RENEW, 1, &FIRST) };
    let network = format!("{}[[subnet6]]\nprefix = '2001:db8::/64'\n", network());
    let report = replay(&network, &Recording::default().exchange6(&renew, &FIRST).pcap());
    assert_eq!((report.verdict, report.leases.inferred), (Verdict::Match, 2), "{report}");
    // A prefix alone does not reveal the link.
    let renew = Message6 { leases: vec![lease6(FIRST[1])], ..renew };
    let report = replay(&network, &Recording::default().exchange6(&renew, &FIRST[1..]).pcap());
    assert_groups(&report, &[], &["unknown_link (1)"]);
}

#[test]
fn leasequeries_are_compared_if_the_lease_is_known() {
    let file = |address: &str| {
        let mut lease = Vec::new();
        Writer::append(&mut lease, |writer| writer.lease(&lease6(address))).unwrap();
        let message = |message_type, code, value| Message6 {
            is_relayed: false,
            options: vec![(code, value)],
            ..Message6::new(message_type, 99, &[])
        };
        let query = message(MessageType::LEASEQUERY, 44, [&[1][..], &[0; 16], &lease].concat());
        let client = [0, 1, 0, 10, 0, 3, 0, 1, 2, 0, 0, 0, 0, 1];
        let reply = message(MessageType::LEASEQUERY_REPLY, 45, [&client[..], &lease].concat());
        Recording::default().obtain6(1, &FIRST[..1]).add(query.packet()).add(reply.packet()).pcap()
    };
    let report = replay(&network(), &file(FIRST[0]));
    assert_eq!((report.verdict, report.totals.compared_ipv6), (Verdict::Match, 3), "{report}");
    assert_groups(&replay(&network(), &file(SECOND[0])), &[], &["leasequery_state (1)"]);
    let network = network().replace("::1/128", "::2/128");
    assert_groups(&replay(&network, &file(FIRST[0])), &["unserved: query_not_permitted (1)"], &[]);
}
