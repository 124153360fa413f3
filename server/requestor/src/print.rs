//! The columns in which a record is printed.

use super::answer::Record;
use super::protocol::Reconcile;
use super::reconcile::{BestRecord, Loser};
use super::unix_seconds::UnixSeconds;
use serde::Serialize;
use server_wire::{OptionCode, Vss};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};

/// The line for a record of either family.
pub trait Print: Sized {
    /// The record.
    type Record: Reconcile;
    /// The address of a server.
    type Server;

    /// Returns the line of any record.
    fn new(record: &Self::Record, servers: &[Self::Server], verdict: String) -> Self;

    /// Returns the line of the newest record.
    fn from_best(known: &BestRecord<Self::Record>, servers: &[Self::Server]) -> Self {
        let agreeing = known.agreeing_len();
        let verdict = match known.reason {
            Some(reason) => format!("newest: {}", reason.as_str()),
            None if agreeing > 1 => format!("agreed by {agreeing}"),
            None => "only answer".to_owned(),
        };
        Self::new(&known.best, servers, verdict)
    }

    /// Returns the line of an older record.
    fn from_loser(loser: &Loser<Self::Record>, servers: &[Self::Server]) -> Self {
        let verdict = loser
            .reason
            .map_or("agrees".to_owned(), |reason| format!("older: other has {}", reason.as_str()));
        Self::new(&loser.record, servers, verdict)
    }
}

/// One record: the newest of its address, or an older one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PrintedRecord {
    /// The address.
    pub ip: Ipv4Addr,
    /// Its state in lower case.
    pub state: &'static str,
    /// Hardware address, with its type before a slash if that is not Ethernet.
    pub mac: Option<String>,
    /// In hexadecimal.
    pub client_id: Option<String>,
    /// The end of the lease or of the state, or "never".
    pub expires: Option<UnixSeconds>,
    /// The client's last transaction.
    pub last_transaction: Option<UnixSeconds>,
    /// The time since which it is in this state.
    pub state_since: Option<UnixSeconds>,
    /// Option 12.
    pub hostname: Option<String>,
    /// Text, or hexadecimal after "0x".
    pub circuit_id: Option<String>,
    /// Text, or hexadecimal after "0x".
    pub remote_id: Option<String>,
    /// Text, or hexadecimal after "0x".
    pub relay_id: Option<String>,
    /// The VPN, if it is not the default one.
    pub vpn: Option<String>,
    /// "local" if the server saw the transaction itself, "remote" if it received the record from
    /// another server.
    pub source: &'static str,
    /// True if the record comes from a reservation, and not from a lease.
    pub reservation: bool,
    /// The server that sent the record.
    pub server: SocketAddrV4,
    /// The Server Identifier in its answer.
    pub server_id: Option<Ipv4Addr>,
    /// The result of the comparison with the records of other servers.
    pub verdict: String,
    /// All other options: name or number, and the value in hexadecimal.
    pub options: BTreeMap<String, String>,
}

/// Options that have a column.
const SHOWN: [OptionCode; 4] = [
    OptionCode::CLIENT_IDENTIFIER,
    OptionCode::HOST_NAME,
    OptionCode::RELAY_AGENT_INFORMATION,
    OptionCode::VSS,
];

impl PrintedRecord {
    /// The names of the columns of [`PrintedRecord::cells`].
    pub const COLUMNS: &'static [&'static str] = &[
        "ip",
        "state",
        "mac",
        "client_id",
        "expires",
        "last_transaction",
        "state_since",
        "hostname",
        "circuit_id",
        "remote_id",
        "relay_id",
        "source",
        "server",
        "verdict",
    ];

    /// Returns one text for each column. A missing value is an empty text.
    pub fn cells(&self) -> Vec<String> {
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        let time =
            |time: Option<UnixSeconds>| time.map(|time| time.to_string()).unwrap_or_default();
        let state = match self.reservation {
            true => format!("{} (reserved)", self.state),
            false => self.state.to_owned(),
        };
        vec![
            self.ip.to_string(),
            state,
            text(&self.mac),
            text(&self.client_id),
            time(self.expires),
            time(self.last_transaction),
            time(self.state_since),
            text(&self.hostname),
            text(&self.circuit_id),
            text(&self.remote_id),
            text(&self.relay_id),
            self.source.to_owned(),
            self.server.to_string(),
            self.verdict.clone(),
        ]
    }
}

impl Print for PrintedRecord {
    type Record = Record;
    type Server = SocketAddrV4;

    fn new(record: &Record, servers: &[SocketAddrV4], verdict: String) -> PrintedRecord {
        let relay = record.relay_agent_information();
        let host_name = record.option(OptionCode::HOST_NAME);
        let server = servers.get(usize::from(record.server.0)).copied();
        PrintedRecord {
            ip: record.address,
            state: record.state.as_str(),
            mac: record.hardware().map(|hardware| mac(hardware.htype.into(), &hardware.octets)),
            client_id: record.client_identifier().map(hex),
            expires: record.expires,
            last_transaction: record.last_transaction,
            state_since: record.start_of_state,
            hostname: host_name.map(readable),
            circuit_id: relay.and_then(|relay| relay.circuit_id()).map(readable),
            remote_id: relay.and_then(|relay| relay.remote_id()).map(readable),
            relay_id: relay.and_then(|relay| relay.relay_id()).map(readable),
            vpn: record.option(OptionCode::VSS).map(vpn),
            source: if record.remote { "remote" } else { "local" },
            reservation: record.reservation,
            server: server.unwrap_or(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0)),
            server_id: record.server_identifier,
            verdict,
            options: record
                .options()
                .filter(|(code, _)| !SHOWN.contains(code))
                .map(|(code, value)| (code.to_string(), hex(value)))
                .collect(),
        }
    }
}

const HTYPE_ETHERNET: u16 = 1;

pub(super) fn mac(htype: u16, octets: &[u8]) -> String {
    let pairs: Vec<String> = octets.iter().map(|octet| format!("{octet:02x}")).collect();
    match htype {
        HTYPE_ETHERNET => pairs.join(":"),
        htype => format!("{htype}/{}", pairs.join(":")),
    }
}

pub(super) fn hex(octets: &[u8]) -> String {
    octets.iter().map(|octet| format!("{octet:02x}")).collect()
}

/// Returns the text if all of it is printable, and hexadecimal otherwise. Clients and relay agents
/// could otherwise control the terminal.
pub(super) fn readable(octets: &[u8]) -> String {
    let plain = octets.iter().all(u8::is_ascii_graphic) && !octets.starts_with(b"0x");
    match std::str::from_utf8(octets) {
        Ok(text) if plain && !text.is_empty() => text.to_owned(),
        _ => format!("0x{}", hex(octets)),
    }
}

pub(super) fn vpn(value: &[u8]) -> String {
    match Vss::decode(value) {
        Ok(Vss::Name(name)) => readable(name),
        Ok(Vss::VpnId(id)) => format!("0x{}", hex(id)),
        _ => format!("0x{}", hex(value)),
    }
}

#[cfg(test)]
#[path = "print_tests.rs"]
mod tests;
