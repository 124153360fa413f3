//! File formats, link types, fragments and damage.

use super::messages::{DISCOVER, Message4};
use super::recording::{ETHERNET, Recording, ether_type, ethernet, fragments, udp};
use super::{assert_groups, replay, skipped};
use crate::fuzz::{NETWORK, database};
use crate::{Attachment, Capture, Replay, Verdict};

fn both_families() -> Recording {
    let mut recording = Recording::default();
    recording.obtain(1, 50).obtain6(1, &["2001:db8:1::1500", "2001:db8:100:700::/56"]);
    recording
}

fn cooked(packet: &[u8]) -> Vec<u8> {
    [&[0, 0, 0, 1, 0, 6][..], &[2; 8], &ether_type(packet), packet].concat()
}

fn cooked2(interface: u8, packet: &[u8]) -> Vec<u8> {
    [&ether_type(packet)[..], &[0, 0, 0, 0, 0, interface, 0, 1, 0, 6], &[2; 8], packet].concat()
}

fn fragmented(packet: &[u8]) -> Vec<Vec<u8>> {
    fragments(packet).iter().rev().map(|fragment| ethernet(&[], fragment)).collect()
}

/// The same exchanges in each supported form.
fn forms() -> Vec<(&'static str, Vec<u8>)> {
    let recording = both_families();
    let qinq = [0x88, 0xa8, 0, 5, 0x81, 0, 0, 7];
    vec![
        ("capture/ethernet", recording.pcap()),
        ("capture/pcapng", recording.pcapng()),
        ("capture/qinq", recording.pcap_of(ETHERNET, |packet| vec![ethernet(&qinq, packet)])),
        ("capture/cooked", recording.pcap_of(113, |packet| vec![cooked(packet)])),
        ("capture/cooked2", recording.pcap_of(276, |packet| vec![cooked2(1, packet)])),
        ("capture/fragments", recording.pcap_of(ETHERNET, fragmented)),
    ]
}

/// Returns a file in which the second packet claims a length of 256 MiB.
fn damaged() -> Vec<u8> {
    let mut file = both_families().pcapng();
    let second = both_families().packets[1].1.clone();
    let data = file.windows(second.len()).position(|window| window == second).unwrap();
    file[data - 24] = 0x10;
    file
}

pub(crate) fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    [forms(), vec![("capture/refused_text", b"12:00:00 IP 10.0.0.1.67 > 192.0.2.1.67\n".to_vec())]]
        .concat()
}

#[test]
fn every_supported_form_yields_the_same_comparison() {
    for (name, file) in forms() {
        let report = replay(NETWORK, &file);
        assert_groups(&report, &[], &["server_duid (1)"]);
        assert_eq!((report.totals.compared_ipv4, report.totals.compared_ipv6), (2, 2), "{name}");
        assert_eq!(
            (&report.start[..], skipped(&report)),
            ("2027-01-15T08:00:00Z", vec![]),
            "{name}"
        );
    }
}

#[test]
fn copies_from_several_interfaces_are_compared_once() {
    let file = both_families().pcap_of(276, |packet| vec![cooked2(1, packet), cooked2(2, packet)]);
    let report = replay(NETWORK, &file);
    assert_eq!((report.totals.requests, skipped(&report)), (4, vec![("duplicate", 8)]));
}

#[test]
fn a_truncated_file_is_compared_up_to_its_end() {
    let mut recording = Recording::default();
    recording.obtain(1, 50);
    for file in [recording.pcap(), recording.pcapng()] {
        let report = replay(NETWORK, &file[..file.len() - 30]);
        assert_groups(&report, &[], &["no_captured_reply (1)"]);
        assert_eq!(
            (report.totals.compared_ipv4, skipped(&report)),
            (1, vec![("truncated_file", 1)])
        );
    }
}

#[test]
fn damage_before_the_end_is_an_error() {
    let file = [damaged(), vec![0; 3 << 20]].concat();
    let capture = Capture::open(&file[..]).unwrap();
    let settings = ops_config::network("network.toml", NETWORK).unwrap();
    let replay = Replay::new(database(), settings, Attachment::default(), &capture).unwrap();
    let error = replay.run(capture).unwrap_err().to_string();
    assert!(error.starts_with("the file is damaged after packet 1;"), "{error}");
}

#[test]
fn other_files_are_refused_with_advice() {
    let error = |file: &[u8]| Capture::open(file).err().expect("not a capture").to_string();
    assert!(error(b"").contains("tcpdump -w") && error(&[b'x'; 100]).contains("tcpdump -w"));
    assert!(error(b"\x1f\x8b\x08\0").contains("zcat"));
}

#[test]
fn unreadable_packets_are_counted_and_never_pass() {
    let recording = both_families();
    let cut = |packet: &[u8]| vec![ethernet(&[], packet)[..96].to_vec()];
    let first_fragment = |packet: &[u8]| vec![fragmented(packet).remove(1)];
    let as_tcp = |packet: &[u8]| {
        let mut packet = packet.to_vec();
        let protocol = if packet[0] >> 4 == 4 { 9 } else { 6 };
        packet[protocol] = 6;
        vec![ethernet(&[], &packet)]
    };
    for (file, expected) in [
        (recording.pcap_of(ETHERNET, cut), ("snap_length", 8)),
        // Both directions of both families reuse one identification.
        (recording.pcap_of(ETHERNET, first_fragment), ("missing_fragment", 4)),
        (recording.pcap_of(ETHERNET, as_tcp), ("tcp_leasequery", 8)),
        (recording.pcap_of(105, |packet| vec![packet.to_vec()]), ("link_type", 8)),
    ] {
        let report = replay(NETWORK, &file);
        assert_eq!((report.verdict, skipped(&report)), (Verdict::NothingCompared, vec![expected]));
    }
}

#[test]
fn only_gaps_spoil_a_match() {
    let mut recording = Recording::default();
    recording.obtain(1, 50).add(udp("10.0.0.1:53", "10.0.0.2:53", b"dns"));
    assert_eq!(replay(NETWORK, &recording.pcap()).verdict, Verdict::Match);
    recording.add(udp("10.0.0.1:67", "192.0.2.1:67", b"short"));
    let report = replay(NETWORK, &recording.pcap());
    assert_eq!(skipped(&report), [("malformed", 1), ("not_dhcp", 1)]);
    assert_eq!(report.verdict, Verdict::Unknown);
}

#[test]
fn control_characters_from_clients_and_servers_are_escaped() {
    let hostile = b"\x1b[2J\n\xc2\x9b";
    let option_82 = [&[1, hostile.len() as u8][..], hostile].concat();
    let discover = Message4::new(DISCOVER, 1).with(12, hostile).with(82, &option_82);
    let mut recording = Recording::default();
    recording
        .obtain_with(&discover, 50, |reply| Message4 { file: hostile, ..reply.with(15, hostile) });
    let report = replay(NETWORK, &recording.pcap());
    assert_groups(&report, &["boot: file (1)"], &["unrequested_option: domain-name (15) (1)"]);
    for text in [report.to_string(), serde_json::to_string(&report).unwrap()] {
        assert!(text.contains("\\x1b[2J") && text.is_ascii() && !text.contains('\x1b'), "{text}");
    }
}
