//! Relay agents, failover partners, retransmissions and missing replies.

use super::messages::{ACK, DISCOVER, Message4, NAK, OFFER};
use super::recording::{ETHERNET, Recording, ethernet, udp};
use super::{assert_groups, groups, replay, replay_with, skipped};
use crate::fuzz::NETWORK;
use crate::{Severity, Verdict};

const PARTNER: [u8; 4] = [192, 0, 2, 2];

fn unanswered(attempts: usize) -> Recording {
    let mut recording = Recording::default();
    for _ in 0..attempts {
        recording.add(Message4::new(DISCOVER, 9).packet()).wait(4);
    }
    recording
}

#[test]
fn both_legs_of_a_relay_agent_are_one_exchange() {
    let discover = Message4::new(DISCOVER, 1);
    let offer = discover.reply(OFFER, 50);
    let mut recording = Recording::default();
    recording.add(discover.clone().direct().packet()).exchange(&discover, &offer);
    recording.add(udp("10.0.0.1:67", "255.255.255.255:68", &offer.payload()));
    let report = replay(NETWORK, &recording.pcap());
    assert_eq!((report.verdict, report.totals.requests), (Verdict::Match, 1));
    assert_eq!(skipped(&report), [("relay_leg", 1), ("duplicate", 1)]);
}

#[test]
fn the_client_may_choose_either_failover_partner() {
    let discover = Message4::new(DISCOVER, 1);
    let offer = discover.reply(OFFER, 80).with(54, &PARTNER);
    let request = discover.accepting(&offer);
    let mut recording = Recording::default();
    recording
        .exchange(&discover, &discover.reply(OFFER, 20))
        .add(discover.packet())
        .add(offer.packet());
    recording.exchange(&request, &request.bare_reply(NAK));
    recording.add(request.reply(ACK, 80).with(54, &PARTNER).packet()).wait(1800).renew(1, 80);
    let report = replay(NETWORK, &recording.pcap());
    assert_eq!((report.verdict, report.totals.compared_ipv4), (Verdict::Match, 3), "{report}");
    assert_eq!(skipped(&report), [("second_server", 2), ("duplicate", 1)]);
}

#[test]
fn a_short_first_lease_is_a_fault_unless_there_is_a_partner() {
    let short = |reply: Message4| reply.with(51, &600u32.to_be_bytes());
    let mut recording = Recording::default();
    recording.obtain_with(&Message4::new(DISCOVER, 1), 50, short);
    assert_groups(&replay(NETWORK, &recording.pcap()), &["lease_time: lease time (1)"], &[]);
    recording.obtain_with(&Message4::new(DISCOVER, 2), 51, |reply| short(reply).with(54, &PARTNER));
    assert_groups(&replay(NETWORK, &recording.pcap()), &[], &["first_lease_time: lease time (2)"]);
}

#[test]
fn repeated_silence_is_a_refusal_only_with_evidence() {
    let check = |file: &[u8], faults: &[&str], unknown: &[&str]| {
        assert_groups(&replay(NETWORK, file), faults, unknown);
    };
    let unknown = &["no_captured_reply (1)"];
    check(&unanswered(2).obtain(1, 50).pcap(), &["ignored_before (1)"], &[]);
    check(&unanswered(1).obtain(1, 50).pcap(), &[], unknown);
    check(&unanswered(5).pcap(), &[], unknown);
    // A partner outside the capture has made an offer.
    let discover = Message4::new(DISCOVER, 9);
    let request = discover.accepting(&discover.reply(OFFER, 80).with(54, &PARTNER));
    check(&unanswered(2).add(request.packet()).obtain(1, 50).pcap(), &[], unknown);
    // The snap length has cut off a reply.
    let long = udp("192.0.2.1:67", "10.0.0.1:67", &[0; 900]);
    let cut = |packet: &[u8]| vec![ethernet(&[], &packet[..packet.len().min(500)])];
    check(&unanswered(2).obtain(1, 50).add(long).pcap_of(ETHERNET, cut), &[], unknown);
}

#[test]
fn a_client_that_is_answered_in_the_end_was_not_refused() {
    let report = replay(NETWORK, &unanswered(3).obtain(9, 10).pcap());
    assert_eq!(report.verdict, Verdict::Match);
    assert!(groups(&report, Severity::Harmless).contains(&"retransmission (1)".to_owned()));
}

#[test]
fn a_client_that_both_servers_ignore_is_no_difference() {
    let network = format!(
        "[[class]]\nname = 'x'\nmatch = 'chaddr = 02:00:00:00:00:09'\nignore = true\n{NETWORK}"
    );
    let report = replay(&network, &unanswered(3).obtain(1, 50).pcap());
    assert_eq!((report.verdict, report.totals.unanswered_by_both), (Verdict::Match, 3));
}

#[test]
fn the_link_of_direct_clients_comes_from_replies_or_from_the_operator() {
    let (served, ignored) =
        (Message4::new(DISCOVER, 1).direct(), Message4::new(DISCOVER, 9).direct());
    let mut recording = Recording::default();
    recording
        .add(ignored.packet())
        .wait(4)
        .obtain_with(&served, 50, |reply| reply)
        .add(ignored.packet());
    let report = replay(NETWORK, &recording.pcap());
    assert_groups(&report, &[], &["no_captured_reply (1)", "unknown_link (1)"]);
    let report = replay_with(NETWORK, &recording.pcap(), |replay| {
        replay.attachment.addresses.push([10, 0, 0, 2].into());
    });
    assert_groups(&report, &["ignored_before (1)"], &[]);
}
