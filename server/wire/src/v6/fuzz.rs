//! The fuzz targets of the DHCPv6 codec.

use super::{Message, OptionCode, Packet, RelayLayers, Writer, duid};

/// Decodes a datagram. All accessors must work, and its reply and relay data must have its layers.
pub(crate) fn decode(octets: &[u8]) -> bool {
    let _ = Message::salvage_client_id(octets).map(duid::link_layer_address);
    let Ok(Packet { layers, message }) = Packet::decode(octets) else { return false };
    let _ = (message.requested().count(), message.client_fqdn(), message.options.status());
    for (code, value) in message.options.iter() {
        let _ = code.definition().map(|known| known.format.print_text(value));
    }
    for lease in message.ias().flat_map(|ia| ia.leases()) {
        assert!(lease.excluded().is_none_or(|(_, length)| length > lease.length));
    }

    let mut reply = Vec::new();
    let written = Writer::append(&mut reply, |writer| {
        layers.write_reply(writer, true, |writer| {
            writer.header(message.message_type, message.transaction_id);
            message.options.iter().for_each(|(code, value)| writer.option(code, value));
        });
    });
    let mut data = Vec::new();
    let stored = Writer::append(&mut data, |writer| layers.write_relay_data(writer, |_| true));
    if written.and(stored).is_ok() {
        assert!(reply.len() <= octets.len(), "echoed options do not amplify");
        let again = Packet::decode(&reply).expect("a reply can be decoded");
        assert_eq!(again.message, message);
        assert_same_way(&layers, &again.layers);
        assert_same_way(&layers, &RelayLayers::decode(&data).expect("relay data can be decoded").0);
    }
    true
}

fn assert_same_way<'a>(one: &RelayLayers<'a>, other: &RelayLayers<'a>) {
    let way = |layers: &RelayLayers<'a>| -> Vec<_> {
        let layers = layers.outwards();
        layers.map(|at| (at.header.peer_address, at.interface_id(), at.downstream_port())).collect()
    };
    assert_eq!(way(one), way(other));
}

/// Parses the name of an option and its values, one on each line. The printed values must give the
/// same octets.
pub(crate) fn option_text(octets: &[u8]) -> bool {
    let text = String::from_utf8_lossy(octets);
    let mut lines = text.lines();
    let code = lines.next().and_then(OptionCode::by_name);
    let Some(known) = code.and_then(OptionCode::definition) else { return false };
    let Ok(value) = known.format.parse_text(&lines.collect::<Vec<_>>()) else { return false };
    let printed = known.format.print_text(&value);
    let printed: Vec<&str> = printed.iter().map(String::as_str).collect();
    assert_eq!(known.format.parse_text(&printed), Ok(value));
    true
}
