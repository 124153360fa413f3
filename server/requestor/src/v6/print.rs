//! The columns in which a DHCPv6 record is printed.

use crate::print::{hex, mac, readable, vpn};
use crate::{Print, Record6, UnixSeconds};
use serde::Serialize;
use server_wire::v6::{ClientFqdn, OptionCode, RelayLayer};
use std::collections::BTreeMap;
use std::net::{Ipv6Addr, SocketAddrV6};

/// One DHCPv6 record: the newest of its lease, or an older one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PrintedRecord6 {
    /// The address, or the delegated prefix with its length.
    pub prefix: String,
    /// "active" or "ended".
    pub state: &'static str,
    /// The client's DUID, in hexadecimal.
    pub duid: String,
    /// The hardware address that the relay agent saw.
    pub mac: Option<String>,
    /// The end of the preferred lifetime.
    pub preferred_until: Option<UnixSeconds>,
    /// The end of the valid lifetime.
    pub expires: Option<UnixSeconds>,
    /// The client's last transaction on its link.
    pub last_transaction: UnixSeconds,
    /// The name in option 39.
    pub hostname: Option<String>,
    /// The link-address of the relay agent.
    pub link: Option<Ipv6Addr>,
    /// The client's link-local address, which is the next hop for its prefix.
    pub peer: Option<Ipv6Addr>,
    /// The Interface-Id. This and the next two are text, or hexadecimal after "0x".
    pub interface_id: Option<String>,
    /// The Remote-ID without its enterprise number.
    pub remote_id: Option<String>,
    /// The relay agent's DUID.
    pub relay_id: Option<String>,
    /// The VPN, unless it is the global one.
    pub vpn: Option<String>,
    /// The sender of the record.
    pub server: Option<SocketAddrV6>,
    /// How it compares with the records of other servers.
    pub verdict: String,
    /// The client's other options, in hexadecimal.
    pub options: BTreeMap<String, String>,
}

impl PrintedRecord6 {
    /// The names of the columns of [`PrintedRecord6::cells`].
    pub const COLUMNS: &'static [&'static str] = &[
        "prefix",
        "state",
        "duid",
        "mac",
        "expires",
        "last_transaction",
        "hostname",
        "peer",
        "interface_id",
        "remote_id",
        "relay_id",
        "server",
        "verdict",
    ];

    /// Returns one text for each column. A missing value is an empty text.
    pub fn cells(&self) -> Vec<String> {
        fn text(value: &Option<impl ToString>) -> String {
            value.as_ref().map(ToString::to_string).unwrap_or_default()
        }
        vec![
            self.prefix.clone(),
            self.state.to_owned(),
            self.duid.clone(),
            text(&self.mac),
            text(&self.expires),
            self.last_transaction.to_string(),
            text(&self.hostname),
            text(&self.peer),
            text(&self.interface_id),
            text(&self.remote_id),
            text(&self.relay_id),
            text(&self.server),
            self.verdict.clone(),
        ]
    }
}

impl Print for PrintedRecord6 {
    type Record = Record6;
    type Server = SocketAddrV6;

    fn new(record: &Record6, servers: &[SocketAddrV6], verdict: String) -> PrintedRecord6 {
        let (options, relays) = (record.options(), record.relays());
        let fqdn = options.get(OptionCode::CLIENT_FQDN).and_then(ClientFqdn::decode);
        let others = options.iter().filter(|(code, _)| code.is_configurable());
        PrintedRecord6 {
            prefix: match record.is_address() {
                true => record.address.to_string(),
                false => format!("{}/{}", record.address, record.len),
            },
            state: if record.is_active() { "active" } else { "ended" },
            duid: hex(record.duid()),
            mac: record.hardware().map(|(htype, octets)| mac(htype, octets)),
            preferred_until: record.preferred_until,
            expires: record.expires,
            last_transaction: record.last_transaction,
            hostname: fqdn.and_then(|fqdn| dotted(fqdn.domain_name)),
            link: relays.link_address(),
            peer: relays.innermost().map(|relay| relay.header.peer_address),
            interface_id: relays.option(OptionCode::INTERFACE_ID).map(readable),
            remote_id: relays
                .outwards()
                .find_map(RelayLayer::remote_id)
                .map(|(_, id)| readable(id)),
            relay_id: relays.option(OptionCode::RELAY_ID).map(readable),
            vpn: record.vss().map(vpn),
            server: servers.get(usize::from(record.server.0)).copied(),
            verdict,
            options: others.map(|(code, value)| (code.to_string(), hex(value))).collect(),
        }
    }
}

/// Returns a whole or partial domain name as text.
fn dotted(mut name: &[u8]) -> Option<String> {
    let mut labels = Vec::new();
    while let [len @ 1..=u8::MAX, rest @ ..] = name {
        let (label, rest) = rest.split_at_checked(usize::from(*len))?;
        labels.push(label);
        name = rest;
    }
    (!labels.is_empty()).then(|| readable(&labels.join(&b'.')))
}
