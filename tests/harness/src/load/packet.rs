//! The packets of the load generator. Messages are templates that are made once, and only a few
//! fields are written for each packet. Replies are parsed only as far as the generator needs (RFC
//! 2131 figure 1, RFC 2132, RFC 3046, RFC 4388).

use std::net::Ipv4Addr;
use std::num::NonZeroU32;

use super::options::ExchangeKind;

/// The length of a packet buffer in octets: the shortest limit that a client may have (RFC 2131
/// §2).
pub(super) const BUF: usize = 576;

/// The length of the shortest BOOTP message in octets. Shorter ones may be dropped on the way (RFC
/// 1542 §2.1).
const SHORTEST: usize = 300;
const OPTIONS_AT: usize = 240;
const COOKIE: [u8; 4] = [99, 130, 83, 99];

/// The values of option 53 that the generator sends or understands (RFC 2132 §9.6, RFC 4388 §6.1).
pub(super) mod kind {
    pub(in crate::load) const DISCOVER: u8 = 1;
    pub(in crate::load) const OFFER: u8 = 2;
    pub(in crate::load) const REQUEST: u8 = 3;
    pub(in crate::load) const ACK: u8 = 5;
    pub(in crate::load) const NAK: u8 = 6;
    pub(in crate::load) const RELEASE: u8 = 7;
    pub(in crate::load) const LEASEQUERY: u8 = 10;
    pub(in crate::load) const LEASEUNASSIGNED: u8 = 11;
    pub(in crate::load) const LEASEUNKNOWN: u8 = 12;
    pub(in crate::load) const LEASEACTIVE: u8 = 13;
}

/// Returns the hardware address of simulated client `number`. It is locally administered, and ends
/// with the number.
pub fn mac_of(number: u32) -> [u8; 6] {
    let [a, b, c, d] = number.to_be_bytes();
    [0x02, 0x5a, a, b, c, d]
}

/// Returns the client identifier of client `number`: hardware type 1, then [`mac_of`].
pub fn client_id_of(number: u32) -> [u8; 7] {
    let [a, b, c, d, e, f] = mac_of(number);
    [1, a, b, c, d, e, f]
}

/// Returns the circuit-id (RFC 3046 §3.1) that the relay agent sends for client `number`.
pub fn circuit_id_of(number: u32) -> [u8; 4] {
    number.to_be_bytes()
}

/// Returns the remote-id (RFC 3046 §3.2) of the access device of client `number`.
pub fn remote_id_of(number: u32) -> [u8; 6] {
    let [a, b, c, d] = number.to_be_bytes();
    [0x02, 0x5b, a, b, c, d]
}

/// Returns the relay-id (RFC 6925) of simulated relay agent `number`.
pub fn relay_id_of(number: u32) -> [u8; 4] {
    number.to_be_bytes()
}

/// Returns a client's term of [`super::Summary::boot_file_checksum`]. It is 0 without a file.
pub fn boot_file_checksum(client: u32, file: &[u8]) -> u64 {
    let add = |sum: u64, octet: &u8| (sum ^ u64::from(*octet)).wrapping_mul(STRIDE);
    let name = file.iter().take_while(|octet| **octet != 0);
    name.fold(0, add).wrapping_mul(2 * u64::from(client) + 1)
}

/// Returns the number of the simulated client with this hardware address, if there is one.
pub(super) fn number_of(mac: [u8; 6]) -> Option<u32> {
    match mac {
        [0x02, 0x5a, a, b, c, d] => Some(u32::from_be_bytes([a, b, c, d])),
        _ => None,
    }
}

/// Returns the number of the simulated client with this client identifier, if there is one.
pub(super) fn number_of_client_id(client_id: &[u8]) -> Option<u32> {
    match *client_id {
        [1, 0x02, 0x5a, a, b, c, d] => Some(u32::from_be_bytes([a, b, c, d])),
        _ => None,
    }
}

/// The number from which the hardware address or the line is made if all clients share one.
const SHARED: u32 = u32::MAX;
/// A large prime. Consecutive lines would be unrealistically kind to a server's CPU caches.
const STRIDE: u64 = 2_654_435_761;

/// The fields and options that identify clients in this run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Style {
    pub(super) client_id: bool,
    pub(super) option_82: bool,
    /// The number of consecutive clients that share a relay agent, whose relay-id is in option 82.
    pub(super) clients_per_relay: Option<NonZeroU32>,
    /// All clients have the same hardware address. Only their client identifiers differ.
    pub(super) one_mac: bool,
    /// All clients have the same circuit-id and remote-id.
    pub(super) one_line: bool,
    /// The number of lines that the clients share. By default, each client has its own.
    pub(super) lines: Option<NonZeroU32>,
    /// Option 82 asks for replies to the source port (RFC 8357).
    pub(super) source_port: bool,
}

impl Style {
    /// Returns the hardware address of this client.
    pub(super) fn mac(self, client: u32) -> [u8; 6] {
        mac_of(if self.one_mac { SHARED } else { client })
    }

    /// Returns the circuit-id and the remote-id of this client's line.
    pub(super) fn line(self, client: u32) -> ([u8; 4], [u8; 6]) {
        let line = match self.lines {
            _ if self.one_line => SHARED,
            Some(count) => (u64::from(client) * STRIDE % u64::from(count.get())) as u32,
            None => client,
        };
        (circuit_id_of(line), remote_id_of(line))
    }

    /// Returns the relay-id in option 82 of this client, if it has one.
    fn relay_id(self, client: u32) -> Option<[u8; 4]> {
        self.clients_per_relay.map(|count| relay_id_of(client / count))
    }
}

/// The fields that differ between packets.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fields {
    pub(super) xid: u32,
    pub(super) secs: u16,
    pub(super) client: u32,
    pub(super) giaddr: Ipv4Addr,
    pub(super) ciaddr: Ipv4Addr,
    pub(super) requested: Ipv4Addr,
    pub(super) server: Ipv4Addr,
}

/// A message of one kind without its [`Fields`], whose positions are known.
pub(super) struct Template {
    bytes: Vec<u8>,
    chaddr: bool,
    requested: Option<usize>,
    server: Option<usize>,
    client_id: Option<usize>,
    circuit_id: Option<usize>,
    remote_id: Option<usize>,
    relay_id: Option<usize>,
    style: Style,
}

/// The templates of one run, by kind of message.
pub(super) struct Templates {
    pub(super) discover: Template,
    pub(super) request: Template,
    pub(super) renew: Template,
    pub(super) release: Template,
    pub(super) query_ip: Template,
    pub(super) query_mac: Template,
    pub(super) query_client_id: Template,
}

impl Templates {
    pub(super) fn new(style: Style) -> Self {
        let query = |key| Template::query(key, style);
        Templates {
            discover: Template::client(kind::DISCOVER, style),
            request: Template::client(kind::REQUEST, style).naming_server(true),
            renew: Template::client(kind::REQUEST, style),
            release: Template::client(kind::RELEASE, style).naming_server(false),
            query_ip: query(ExchangeKind::QueryIp),
            query_mac: query(ExchangeKind::QueryMac),
            query_client_id: query(ExchangeKind::QueryClientId),
        }
    }
}

impl Template {
    fn empty(message_type: u8, style: Style) -> Self {
        let mut bytes = vec![0u8; OPTIONS_AT];
        bytes[0] = 1; // BOOTREQUEST
        bytes[236..240].copy_from_slice(&COOKIE);
        bytes.extend([53, 1, message_type]);
        Template {
            bytes,
            chaddr: false,
            requested: None,
            server: None,
            client_id: None,
            circuit_id: None,
            remote_id: None,
            relay_id: None,
            style,
        }
    }

    /// Returns a client's message that one relay agent has forwarded.
    fn client(message_type: u8, style: Style) -> Self {
        let mut template = Template::empty(message_type, style).with_hardware();
        template.bytes[3] = 1;
        if message_type != kind::RELEASE {
            template.bytes.extend([55, 7, 1, 28, 2, 3, 15, 6, 12]);
        }
        if style.client_id {
            template = template.with_client_id();
        }
        if style.option_82 {
            template = template.with_option_82();
        }
        template
    }

    /// Returns a leasequery. It has exactly one of ciaddr, hardware address and client identifier
    /// (RFC 4388 §6.2).
    fn query(key: ExchangeKind, style: Style) -> Self {
        let mut template = Template::empty(kind::LEASEQUERY, style);
        template.bytes.extend([55, 7, 51, 58, 59, 61, 82, 91, 92]);
        match key {
            ExchangeKind::QueryMac => template.with_hardware(),
            ExchangeKind::QueryClientId => template.with_client_id(),
            _ => template,
        }
    }

    fn with_hardware(mut self) -> Self {
        (self.bytes[1], self.bytes[2], self.chaddr) = (1, 6, true);
        self
    }

    fn with_client_id(mut self) -> Self {
        self.bytes.extend([61, 7]);
        self.client_id = Some(self.bytes.len());
        self.bytes.extend([0; 7]);
        self
    }

    /// Appends option 82, which must be the last option before End (RFC 3046 §2.1).
    fn with_option_82(mut self) -> Self {
        let length = if self.style.clients_per_relay.is_some() { 20 } else { 14 };
        let source_port: &[u8] = if self.style.source_port { &[19, 0] } else { &[] };
        self.bytes.extend([82, length + source_port.len() as u8, 1, 4]);
        self.circuit_id = Some(self.bytes.len());
        self.bytes.extend([0, 0, 0, 0, 2, 6]);
        self.remote_id = Some(self.bytes.len());
        self.bytes.extend([0; 6]);
        if self.style.clients_per_relay.is_some() {
            self.bytes.extend([12, 4]);
            self.relay_id = Some(self.bytes.len());
            self.bytes.extend([0; 4]);
        }
        self.bytes.extend(source_port);
        self
    }

    /// Inserts the server identifier after the message type, and the requested address if
    /// `requested` is true. The known positions of all later options change accordingly.
    fn naming_server(mut self, requested: bool) -> Self {
        let mut options = vec![54, 4, 0, 0, 0, 0];
        if requested {
            options.extend([50, 4, 0, 0, 0, 0]);
        }
        let (at, grown) = (OPTIONS_AT + 3, options.len());
        self.bytes.splice(at..at, options);
        let relay = [&mut self.circuit_id, &mut self.remote_id, &mut self.relay_id];
        for place in relay.into_iter().chain([&mut self.client_id]) {
            *place = place.map(|place| place + grown);
        }
        self.server = Some(at + 2);
        self.requested = requested.then_some(at + 8);
        self
    }

    /// Writes the message with these fields. Returns its length.
    pub(super) fn write(&self, fields: &Fields, out: &mut [u8]) -> usize {
        let used = self.bytes.len();
        let length = (used + 1).max(SHORTEST);
        out[..used].copy_from_slice(&self.bytes);
        out[used] = 255;
        out[used + 1..length].fill(0);
        let mut put = |at: usize, bytes: &[u8]| out[at..at + bytes.len()].copy_from_slice(bytes);
        if fields.giaddr.is_unspecified() {
            put(3, &[0]); // No relay agent has seen it.
        }
        put(4, &fields.xid.to_be_bytes());
        put(8, &fields.secs.to_be_bytes());
        put(12, &fields.ciaddr.octets());
        put(24, &fields.giaddr.octets());
        if self.chaddr {
            put(28, &self.style.mac(fields.client));
        }
        let relay_id = self.style.relay_id(fields.client).unwrap_or_default();
        let (circuit_id, remote_id) = self.style.line(fields.client);
        let places: [(Option<usize>, &[u8]); 6] = [
            (self.requested, &fields.requested.octets()),
            (self.server, &fields.server.octets()),
            (self.client_id, &client_id_of(fields.client)),
            (self.circuit_id, &circuit_id),
            (self.remote_id, &remote_id),
            (self.relay_id, &relay_id),
        ];
        for (place, bytes) in places {
            if let Some(at) = place {
                put(at, bytes);
            }
        }
        length
    }
}

/// The parts of a reply that the generator needs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Reply<'a> {
    pub(super) xid: u32,
    pub(super) kind: u8,
    pub(super) ciaddr: Ipv4Addr,
    pub(super) yiaddr: Ipv4Addr,
    pub(super) server: Ipv4Addr,
    /// The simulated client whose hardware address is in the reply, if there is one.
    pub(super) client: Option<u32>,
    pub(super) lease_seconds: u32,
    /// The field `file`, with its padding.
    pub(super) file: &'a [u8],
    /// The value of option 82, if the reply has it.
    pub(super) option_82: Option<&'a [u8]>,
}

impl<'a> Reply<'a> {
    /// Parses a reply. `None` if it is no DHCP reply, or an option exceeds its end.
    pub(super) fn read(packet: &'a [u8]) -> Option<Reply<'a>> {
        if packet.len() < OPTIONS_AT + 3 || packet[0] != 2 || packet[236..240] != COOKIE {
            return None;
        }
        let mut reply = Reply {
            xid: u32::from_be_bytes(four(packet, 4)),
            kind: 0,
            ciaddr: four(packet, 12).into(),
            yiaddr: four(packet, 16).into(),
            server: Ipv4Addr::UNSPECIFIED,
            client: packet[28..34].try_into().ok().and_then(number_of),
            lease_seconds: 0,
            file: &packet[108..236],
            option_82: None,
        };
        let mut rest = &packet[OPTIONS_AT..];
        loop {
            rest = match *rest {
                [] | [255, ..] => break,
                [0, ref tail @ ..] => tail,
                [code, length, ref tail @ ..] => {
                    let (value, tail) = tail.split_at_checked(usize::from(length))?;
                    match (code, value.len()) {
                        (51, 4) => reply.lease_seconds = u32::from_be_bytes(four(value, 0)),
                        (53, 1) => reply.kind = value[0],
                        (54, 4) => reply.server = four(value, 0).into(),
                        (82, _) => reply.option_82 = Some(value),
                        _ => {}
                    }
                    tail
                }
                [_] => return None,
            };
        }
        (reply.kind != 0).then_some(reply)
    }

    /// True if the reply has exactly the option 82 that the relay agent of `client` sent.
    pub(super) fn echoes_relay_of(&self, client: u32, style: Style) -> bool {
        let Some(echoed) = self.option_82 else { return false };
        let mut sent = [1, 4, 0, 0, 0, 0, 2, 6, 0, 0, 0, 0, 0, 0, 12, 4, 0, 0, 0, 0];
        let (circuit_id, remote_id) = style.line(client);
        sent[2..6].copy_from_slice(&circuit_id);
        sent[8..14].copy_from_slice(&remote_id);
        let length = match style.relay_id(client) {
            Some(relay_id) => {
                sent[16..].copy_from_slice(&relay_id);
                20
            }
            None => 14,
        };
        let source_port: &[u8] = if style.source_port { &[19, 0] } else { &[] };
        echoed.strip_suffix(source_port) == Some(&sent[..length])
    }
}

fn four(bytes: &[u8], at: usize) -> [u8; 4] {
    [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]]
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIELDS: Fields = Fields {
        xid: 0xdead_beef,
        secs: 7,
        client: 0x0102_0304,
        giaddr: Ipv4Addr::new(10, 16, 0, 1),
        ciaddr: Ipv4Addr::UNSPECIFIED,
        requested: Ipv4Addr::new(10, 16, 9, 9),
        server: Ipv4Addr::new(192, 168, 77, 1),
    };

    const ALL: Style = Style {
        client_id: true,
        option_82: true,
        clients_per_relay: None,
        one_mac: false,
        one_line: false,
        lines: None,
        source_port: false,
    };
    /// Client 0x0102_0304 is behind relay agent 0x0001_0203.
    const RELAYED: Style = Style { clients_per_relay: NonZeroU32::new(256), ..ALL };

    fn written(template: &Template) -> Vec<u8> {
        let mut out = [0xee; BUF];
        let length = template.write(&FIELDS, &mut out);
        out[..length].to_vec()
    }

    #[test]
    fn a_request_names_the_server_the_address_the_client_and_its_relay() {
        let templates = Templates::new(ALL);
        let packet = written(&templates.request);
        let wanted = [
            &[99, 130, 83, 99, 53, 1, 3][..],
            &[54, 4, 192, 168, 77, 1, 50, 4, 10, 16, 9, 9],
            &[55, 7, 1, 28, 2, 3, 15, 6, 12],
            &[61, 7, 1, 2, 0x5a, 1, 2, 3, 4],
            &[82, 14, 1, 4, 1, 2, 3, 4, 2, 6, 2, 0x5b, 1, 2, 3, 4, 255],
        ]
        .concat();
        assert_eq!(packet[236..236 + wanted.len()], wanted);
        assert_eq!(packet[..4], [1, 1, 6, 1]);
        assert_eq!(packet[24..34], [10, 16, 0, 1, 2, 0x5a, 1, 2, 3, 4]);
        assert_eq!(packet.len(), SHORTEST);
    }

    #[test]
    fn clients_that_share_a_card_and_a_line_differ_in_their_identifiers_only() {
        let style = Style { one_mac: true, one_line: true, ..ALL };
        let packet = written(&Templates::new(style).discover);
        assert_eq!(packet[28..34], [2, 0x5a, 255, 255, 255, 255]);
        let options = [
            &[61, 7, 1, 2, 0x5a, 1, 2, 3, 4][..],
            &[82, 14, 1, 4, 255, 255, 255, 255, 2, 6, 2, 0x5b, 255, 255, 255, 255, 255],
        ]
        .concat();
        assert!(packet.windows(options.len()).any(|part| part == options));
    }

    #[test]
    fn consecutive_clients_use_each_shared_line_once() {
        let style = Style { lines: NonZeroU32::new(1000), ..ALL };
        let mut lines: Vec<_> = (3000..4000).map(|client| style.line(client).1).collect();
        assert!(!lines.is_sorted());
        lines.sort_unstable();
        assert!(lines.into_iter().eq((0..1000).map(remote_id_of)));
    }

    #[test]
    fn the_checksum_detects_exchanged_boot_files() {
        let sum = |files: [&[u8]; 2]| {
            boot_file_checksum(0, files[0]).wrapping_add(boot_file_checksum(1, files[1]))
        };
        assert_eq!(sum([b"a.cfg\0\0", b"b.cfg"]), sum([b"a.cfg", b"b.cfg"]));
        assert_ne!(sum([b"b.cfg", b"a.cfg"]), sum([b"a.cfg", b"b.cfg"]));
        assert_ne!(sum([b"", b"b.cfg"]), sum([b"a.cfg", b"b.cfg"]));
    }

    #[test]
    fn a_relay_agent_of_many_clients_names_itself() {
        let templates = Templates::new(RELAYED);
        let option_82 = [1, 4, 1, 2, 3, 4, 2, 6, 2, 0x5b, 1, 2, 3, 4, 12, 4, 0, 1, 2, 3];
        let wanted = [&[82, 20][..], &option_82, &[255]].concat();
        for template in [&templates.discover, &templates.request] {
            assert!(written(template).windows(wanted.len()).any(|part| part == wanted));
        }
    }

    #[test]
    fn a_query_by_client_identifier_gives_no_hardware_address() {
        let templates = Templates::new(Style { client_id: false, ..ALL });
        let packet = written(&templates.query_client_id);
        assert_eq!(packet[1..4], [0, 0, 0]);
        assert_eq!(packet[28..44], [0; 16]);
        assert_eq!(packet[240..243], [53, 1, 10]);
        assert!(packet.windows(9).any(|part| part == [61, 7, 1, 2, 0x5a, 1, 2, 3, 4]));
    }

    #[test]
    fn a_reply_is_read_whole_or_not_at_all() {
        let head = |options: &[u8]| {
            let mut packet = vec![0u8; OPTIONS_AT];
            packet[0] = 2;
            packet[16..20].copy_from_slice(&[10, 16, 9, 9]);
            packet[236..240].copy_from_slice(&COOKIE);
            packet.extend(options);
            packet
        };
        let good = head(&[53, 1, 5, 0, 51, 4, 0, 0, 14, 16, 54, 4, 192, 168, 77, 1, 255]);
        let reply = Reply::read(&good).expect("a good reply");
        assert_eq!((reply.kind, reply.lease_seconds), (kind::ACK, 3600));
        assert_eq!(reply.yiaddr, Ipv4Addr::new(10, 16, 9, 9));
        assert_eq!(reply.server, FIELDS.server);
        for bad in [&[53, 1][..], &[53, 1, 5, 51, 4, 0], &[0, 0, 0, 255], &[53, 1, 5, 51]] {
            assert_eq!(Reply::read(&head(bad)), None, "{bad:?}");
        }
    }

    #[test]
    fn an_echo_must_be_octet_for_octet() {
        let sent = [1, 4, 1, 2, 3, 4, 2, 6, 2, 0x5b, 1, 2, 3, 4];
        let changed = [1, 4, 1, 2, 3, 4, 2, 6, 2, 0x5b, 1, 2, 3, 5];
        let reply = |option_82| Reply {
            xid: 0,
            kind: kind::ACK,
            ciaddr: Ipv4Addr::UNSPECIFIED,
            yiaddr: Ipv4Addr::UNSPECIFIED,
            server: Ipv4Addr::UNSPECIFIED,
            client: None,
            lease_seconds: 0,
            file: &[],
            option_82,
        };
        assert!(reply(Some(&sent)).echoes_relay_of(FIELDS.client, ALL));
        assert!(!reply(None).echoes_relay_of(FIELDS.client, ALL));
        let with_relay = [&sent[..], &[12, 4, 0, 1, 2, 3]].concat();
        assert!(reply(Some(&with_relay)).echoes_relay_of(FIELDS.client, RELAYED));
        assert!(!reply(Some(&sent)).echoes_relay_of(FIELDS.client, RELAYED));
        assert!(!reply(Some(&changed)).echoes_relay_of(FIELDS.client, ALL));
    }
}
