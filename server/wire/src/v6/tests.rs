//! Tests of the DHCPv6 codec, against octets that are written out from the standards' figures.

use super::*;
use crate::options::format::parse_hexadecimal;

const SOLICIT: &str = "01 abcdef  0001 000a 0003 0001 02000000000a  0008 0002 0064  0006 0004 0017 0043
    0003 000c 00000001 00000000 00000000  0004 0004 00000009
    0019 0029 00000001 00000000 00000000 001a 0019 00000000 00000000 38 00000000000000000000000000000000";

fn hex(text: &str) -> Vec<u8> {
    parse_hexadecimal(&text.split_whitespace().collect::<String>()).unwrap()
}

fn ip(text: &str) -> Ipv6Addr {
    text.parse().unwrap()
}

fn written(write: impl FnOnce(&mut Writer<'_>)) -> Vec<u8> {
    let mut out = Vec::new();
    Writer::append(&mut out, write).unwrap();
    out
}

/// `start` has the type and the hop-count. Without `inner` there is no Relay Message option.
fn layer(start: &str, link: &str, options: &str, inner: &[u8]) -> Vec<u8> {
    let option = if inner.is_empty() { String::new() } else { format!("0009 {:04x}", inner.len()) };
    let (link, peer) = (ip(link).to_bits(), ip("fe80::a").to_bits());
    [&hex(&format!("{start} {link:032x} {peer:032x} {options} {option}")), inner].concat()
}

// proves [V-41]
#[test]
fn a_solicit_is_read_without_its_temporary_addresses() {
    let octets = hex(SOLICIT);
    let Packet { layers, message } = Packet::decode(&octets).unwrap();
    assert!(layers.is_empty());
    assert_eq!(message.message_type, MessageType::SOLICIT);
    assert_eq!(message.transaction_id, [0xab, 0xcd, 0xef]);
    let hardware = message.client_id.and_then(duid::link_layer_address);
    assert_eq!(hardware, Some((1, &[2, 0, 0, 0, 0, 10][..])));
    assert_eq!(message.elapsed_centiseconds(), Some(100));
    assert!(message.requested().eq([OptionCode::DNS_SERVERS, OptionCode::PREFIX_EXCLUDE]));
    assert!(message.ias().map(|ia| ia.ia_type).eq(IaType::ALL));
    assert!(message.ias().flat_map(Ia::leases).eq([IaLease::prefix(ip("::"), 56)]));
}

#[test]
fn a_prefix_hint_longer_than_128_bits_is_ignored() {
    let octets = hex(&SOLICIT.replace(" 38 ", " 81 "));
    let message = Message::decode(&octets).unwrap();
    assert!(message.ias().map(|ia| ia.leases().count()).eq([0, 0]));
}

// proves [V-04]
#[test]
fn a_duid_of_any_type_has_3_to_130_octets() {
    for (len, is_valid) in [(0, false), (2, false), (3, true), (130, true), (131, false)] {
        let octets = hex(&format!("01 000001 0001 {len:04x} {}", "ee".repeat(len)));
        assert_eq!(Message::decode(&octets).is_ok(), is_valid, "{len}");
    }
}

// proves [V-37]
#[test]
fn repeated_options_stay_apart() {
    let octets = hex("0010 0001 aa 0010 0001 bb");
    assert!(Options::decode(&octets).unwrap().all(OptionCode::VENDOR_CLASS).eq([[0xaa], [0xbb]]));
}

#[test]
fn only_essential_options_refuse_a_message() {
    use DecodeReason::*;
    for (tail, expected) in [
        ("00", None),
        ("0027 0000", None),
        ("000d 0000", None),
        ("0010 00ff 01", None),
        ("0019 00ff 01", Some(OptionTruncated)),
        ("0003 0004 00000002", Some(OptionMalformed)),
        ("0003 0011 00000002 00000000 00000000 0005 0001 20", Some(OptionMalformed)),
        ("0003 0011 00000002 00000000 00000000 0005 0018 20", Some(OptionMalformed)),
        ("0044 0000", None),
        ("0001 0003 000102", Some(OptionRepeated)),
    ] {
        let octets = hex(&format!("{SOLICIT} {tail}"));
        assert_eq!(Packet::decode(&octets).err().map(|error| error.reason), expected, "{tail}");
        assert!(Message::salvage_client_id(&octets).is_some());
    }
}

#[test]
fn layers_are_limited_whole_and_of_one_type() {
    let refusal = |octets: Vec<u8>| Packet::decode(&octets).err().map(|error| error.reason);
    let nested = |count| (0..count).fold(hex(SOLICIT), |inner, _| layer("0c00", "::", "", &inner));
    assert_eq!(refusal(nested(9)), None);
    assert_eq!(refusal(nested(10)), Some(DecodeReason::TooManyLayers));
    assert_eq!(refusal(layer("0d00", "::", "", &nested(1))), Some(DecodeReason::MisplacedType));
    assert_eq!(refusal(layer("0c00", "::", "", &[])), Some(DecodeReason::NoRelayMessage));
    assert_eq!(refusal(hex("0c00 0000")), Some(DecodeReason::Truncated));
}

// proves [V-07, V-35, V-36, X-03, X-04]
#[test]
fn a_reply_goes_back_through_every_layer() {
    let near = "0012 0001 aa  0025 0005 00000009 bb  0026 0001 cc  002b 0006 0025 0012 0009";
    let far = "0087 0002 0000  0012 0001 dd";
    let request = layer("0c01", "2001:db8::1", far, &layer("0c00", "::", near, &hex(SOLICIT)));
    let layers = Packet::decode(&request).unwrap().layers;
    assert_eq!(layers.link_address(), Some(ip("2001:db8::1")));
    assert_eq!(layers.option(OptionCode::INTERFACE_ID), Some(&[0xaa][..]));

    let reply = written(|w| layers.write_reply(w, false, |w| w.header(MessageType::REPLY, [1; 3])));
    let inner = layer("0d00", "::", "0012 0001 aa  0025 0005 00000009 bb", &hex("07 010101"));
    assert_eq!(reply, layer("0d01", "2001:db8::1", far, &inner));

    let data = written(|w| layers.write_relay_data(w, |_| true));
    assert_eq!(data, layer("0c01", "2001:db8::1", far, &layer("0c00", "::", near, &[])));
}

// proves [X-07]
#[test]
fn an_excluded_prefix_is_that_of_the_example_in_rfc_6603() {
    let lease = IaLease::prefix(ip("2001:db8:dead:bee0::"), 59).lasting(1, 2);
    let excluded = Some((ip("2001:db8:dead:beef::"), 64));
    let octets = written(|w| w.lease_excluding(&lease, excluded));
    let expected =
        "001a 001f 00000001 00000002 3b 20010db8deadbee00000000000000000 0043 0002 40 78";
    assert_eq!(octets, hex(expected));
    assert_eq!(Options::decode(&octets).unwrap().leases().next().unwrap().excluded(), excluded);
}

// proves [V-48]
#[test]
fn the_digest_covers_the_message_but_no_relay_layer() {
    let octets = written(|w| {
        w.octets(b"layer");
        w.signed(9, &[7; 16], |w| {
            w.header(MessageType::RECONFIGURE, [0; 3]);
            w.option(OptionCode::RECONFIGURE_MESSAGE, &[5]);
        });
    });
    // Computed with the module `hmac` of Python.
    assert!(octets.ends_with(&hex("2b03f51540d0df803bcc9e3228727135")));
}

#[test]
fn nothing_remains_of_a_message_that_is_too_long() {
    let mut out = vec![1];
    let result = Writer::append(&mut out, |w| w.option(OptionCode::VENDOR_OPTS, &[0; 65_536]));
    assert_eq!((result, out), (Err(TooLong), vec![1]));
}

fn format(name: &str) -> Format {
    OptionCode::by_name(name).unwrap().definition().unwrap().format
}

// proves [V-03]
#[test]
fn texts_become_these_octets_and_the_same_texts_again() {
    assert!(options::registry::definitions().is_sorted_by(|a, b| a.code < b.code));
    for (name, texts, octets) in [
        ("domain-list", &["a.b", "c.b"][..], "016101620001630162 00"),
        ("dns-servers", &["::1"], "00000000000000000000000000000001"),
        ("vendor-class", &["343 a b"], "00000157 0003 612062"),
        ("vendor-class", &["00:00:01:57:00:01:61:00:01:62"], "00000157 0001 61 0001 62"),
        ("vendor-class", &["00:00:01:57:00:00"], "00000157 0000"),
        ("vendor-class", &["01:02"], "0102"),
        ("bootfile-param", &["a", "bc"], "0001 61 0002 6263"),
        ("ntp-server", &["1.2.3.4."], "0003 0009 0131 0132 0133 0134 00"),
        ("ntp-server", &[r"\058\0581"], "0003 0005 033a3a31 00"),
        (
            "ntp-server",
            &["ff05::101", "a"],
            "0002 0010 ff050000000000000000000000000101 0003 0003 016100",
        ),
        (
            "s46-cont-mapt",
            &["rule 2001:db8::/40 192.0.2.0/24 16 forwarding ports 6 52/8", "dmr 64:ff9b::/32"],
            "0059 0015 01 10 18 c0000200 28 20010db800 005d 0004 06 08 3400  005b 0005 20 0064ff9b",
        ),
        (
            "s46-cont-lw",
            &["br ::1", "bind 2001:db8::/32 192.0.2.7"],
            "005a 0010 00000000000000000000000000000001  005c 0009 c0000207 20 20010db8",
        ),
    ] {
        assert_eq!(format(name).parse_text(texts), Ok(hex(octets)), "{name}");
        assert_eq!(format(name).print_text(&hex(octets)), texts);
    }
}

// proves [V-44, V-45, X-14, X-15, X-16]
#[test]
fn values_that_clients_would_discard_are_refused() {
    let rule = "rule 2001:db8::/40 192.0.2.0/24 16";
    for (name, right, wrong) in [
        ("information-refresh-time", &["600"][..], &["599"][..]),
        ("sol-max-rt", &["60"], &["59"]),
        ("inf-max-rt", &["86400"], &["86401"]),
        ("bootfile-url", &["tftp://[2001:db8::1]/a"], &["tftp://2001:db8::1/a"]),
        ("bootfile-url", &["http://boot:80/a"], &["boot.efi"]),
        ("vendor-class", &["343 HTTPClient"], &["HTTPClient"]),
        ("vendor-class", &["00:00:01:57:00:01:61"], &["00 00 01 57 00 01 61"]),
        ("vendor-class", &["0x01"], &[""]),
        ("aftr-name", &["a.example"], &["a.example", "b.example"]),
        ("ntp-server", &["2001:db8::1"], &["192.0.2.1"]),
        ("s46-cont-mape", &[rule, "br ::1"], &[rule]),
        ("s46-cont-mapt", &[rule, "dmr ::/0"], &[rule, "dmr ::/0", "dmr ::/0"]),
        ("s46-cont-lw", &["br ::1"], &["br ::1", rule]),
    ] {
        assert!(format(name).parse_text(right).is_ok(), "{right:?}");
        assert!(format(name).parse_text(wrong).is_err(), "{wrong:?}");
    }
}
