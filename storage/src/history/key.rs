//! The keys by which the history finds holdings, and their form on disk.
//!
//! After the day, each key has a kind. The families have different kinds, so a search in one never
//! reads records of the other. An IPv6 holding stands under its real prefix: the ledger's key may
//! belong to several addresses.

use crate::ledger::image::address_key;
use replication_ledger::{
    ClientKey, HardwareAddress, Holding, Prefix6, VpnAddress, VpnNumber, stable_hash_64,
};

/// The address family of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HistoryFamily {
    /// IPv4 addresses.
    Ipv4,
    /// IPv6 addresses and delegated prefixes.
    Ipv6,
}

impl HistoryFamily {
    /// The family of a holding.
    pub fn of(holding: &Holding) -> HistoryFamily {
        if holding.ipv6.is_some() { HistoryFamily::Ipv6 } else { HistoryFamily::Ipv4 }
    }

    /// The kind of the records themselves. The following kinds are keys by which they are found.
    pub(super) fn records(self) -> u8 {
        match self {
            HistoryFamily::Ipv4 => 0,
            HistoryFamily::Ipv6 => 0x60,
        }
    }
}

/// A key by which holdings are found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryKey {
    /// The IPv4 address.
    Address(VpnAddress),
    /// Any of these IPv6 prefixes, such as all that may be delegated around one address.
    Prefixes(VpnNumber, Vec<Prefix6>),
    /// The hardware address.
    Hardware(HardwareAddress),
    /// The client identifier.
    Client(ClientKey),
    /// The DUID.
    Duid(Vec<u8>),
    /// The Agent Circuit ID, or the Interface-Id.
    CircuitId(Vec<u8>),
    /// The Remote ID.
    RemoteId(Vec<u8>),
    /// The name that the client gave.
    HostName(Vec<u8>),
}

impl HistoryKey {
    /// True if the holding has this key.
    pub fn matches(&self, holding: &Holding) -> bool {
        let ipv6 = holding.ipv6.as_deref();
        match self {
            HistoryKey::Address(address) => ipv6.is_none() && holding.address == *address,
            HistoryKey::Prefixes(vpn, prefixes) => {
                ipv6.is_some_and(|it| it.vpn() == *vpn && prefixes.contains(&it.prefix))
            }
            HistoryKey::Hardware(hardware) => holding.hardware == *hardware,
            HistoryKey::Client(client) => holding.client == *client,
            HistoryKey::Duid(duid) => ipv6.is_some_and(|it| it.duid()[..] == duid[..]),
            HistoryKey::CircuitId(value) => holding.relay_sub_option(1) == Some(&value[..]),
            HistoryKey::RemoteId(value) => holding.relay_sub_option(2) == Some(&value[..]),
            HistoryKey::HostName(name) => holding.host_name[..] == name[..],
        }
    }

    /// The beginnings of its keys on disk: the kind, and the address or a hash of the value. Other
    /// values may have the same hash.
    pub(super) fn prefixes(&self, family: HistoryFamily) -> Vec<Vec<u8>> {
        let key = |kind: u8, value: &[u8]| [&[family.records() + kind], value].concat();
        let (kind, octets): (u8, &[u8]) = match self {
            HistoryKey::Address(address) => return vec![key(0, &address_key(*address))],
            HistoryKey::Prefixes(vpn, prefixes) => {
                return prefixes.iter().map(|prefix| key(0, &prefix_key(*vpn, *prefix))).collect();
            }
            HistoryKey::Hardware(hardware) => (1, hardware.octets()),
            HistoryKey::Client(client) => (2, client.octets()),
            HistoryKey::CircuitId(value) => (3, value),
            HistoryKey::RemoteId(value) => (4, value),
            HistoryKey::HostName(name) => (5, name),
            HistoryKey::Duid(duid) => (6, duid),
        };
        vec![key(kind, &hash(octets).to_be_bytes()[2..])]
    }

    /// The keys of a holding other than its address.
    pub(super) fn all_of(holding: &Holding) -> Vec<HistoryKey> {
        let sub_option = |code| holding.relay_sub_option(code).map(<[u8]>::to_vec);
        let name = Some(holding.host_name.to_vec()).filter(|name| !name.is_empty());
        let has_hardware = holding.ipv6.is_none() || !holding.hardware.octets().is_empty();
        let keys = [
            has_hardware.then_some(HistoryKey::Hardware(holding.hardware)),
            holding.client.identifier().map(|_| HistoryKey::Client(holding.client.clone())),
            holding.ipv6.as_ref().map(|it| HistoryKey::Duid(it.duid().to_vec())),
            sub_option(1).map(HistoryKey::CircuitId),
            sub_option(2).map(HistoryKey::RemoteId),
            name.map(HistoryKey::HostName),
        ];
        keys.into_iter().flatten().collect()
    }
}

/// The last octets of each key of a holding. Two holdings of one address that began in the same
/// second differ in their clients, lines or times, so no write replaces a different record.
// [AV-J2]
pub(super) fn name_of(holding: &Holding) -> Vec<u8> {
    let client = holding.client.octets();
    let (address, holder) = match &holding.ipv6 {
        None => {
            let holder = [client, &holding.relay_agent_information].concat();
            (address_key(holding.address).to_vec(), holder)
        }
        Some(it) => {
            (prefix_key(it.vpn(), it.prefix), [client, it.duid(), &it.path().to_path()].concat())
        }
    };
    let times = [holding.begin, holding.end].map(|moment| moment.0.to_be_bytes());
    let holder = [&holder[..], times.as_flattened()].concat();
    let (begin, holder) = (holding.begin.seconds() as u32, hash(&holder) as u32);
    [&address[..], &begin.to_be_bytes(), &holder.to_be_bytes()].concat()
}

fn prefix_key(vpn: VpnNumber, prefix: Prefix6) -> Vec<u8> {
    [&vpn.0.to_be_bytes()[..], &prefix.address.octets(), &[prefix.len]].concat()
}

/// FNV-1a with 64 bits. Keys on disk have it, so it must not change.
fn hash(octets: &[u8]) -> u64 {
    stable_hash_64(octets.iter().copied())
}
