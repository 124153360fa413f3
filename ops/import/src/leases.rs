//! The lease file: the present leases.

use crate::prefix::Prefix;
use crate::v6::leases::Leases6;
use ops_config::value::client_text;
use replication_ledger::Billing;
use serde::Serialize;
use server_wire::options::format::hexadecimal;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The state of an address in an old lease file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LeaseState {
    /// No client has it.
    Free,
    /// A client has found it in use.
    Declined,
    Leased,
}

/// The newest record of an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lease {
    /// The time of the client's last transaction, in seconds since 1970.
    pub(crate) cltt: i64,
    pub(crate) state: LeaseState,
    /// In seconds since 1970. `None` for a lease that never ends.
    pub(crate) expires: Option<i64>,
    pub(crate) mac: Option<Box<[u8]>>,
    pub(crate) client_id: Option<Box<[u8]>>,
    pub(crate) host_name: Option<Box<[u8]>>,
    /// Option 82 without code and length.
    pub(crate) relay_agent_information: Option<Box<[u8]>>,
    pub(crate) billing: Option<Box<Billing>>,
}

impl Lease {
    /// Returns a value that is greater for the record that counts.
    pub(crate) fn age(&self) -> impl Ord + use<> {
        (self.cltt, self.state, self.expires.is_none(), self.expires)
    }

    pub(crate) fn runs_at(&self, now: i64) -> bool {
        self.state != LeaseState::Free && self.expires.is_none_or(|end| end > now)
    }

    /// Returns a lease whose client is not known yet.
    pub(crate) fn new(cltt: i64, expires: Option<i64>) -> Lease {
        Lease {
            cltt,
            state: LeaseState::Leased,
            expires,
            mac: None,
            client_id: None,
            host_name: None,
            relay_agent_information: None,
            billing: None,
        }
    }
}

/// A line of the lease file.
#[derive(Serialize)]
struct LeaseLine {
    ip: Ipv4Addr,
    vpn: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<&'static str>,
    mac: Option<String>,
    client_id: Option<String>,
    hostname: Option<String>,
    expires: Option<i64>,
    cltt: i64,
    giaddr: Option<Ipv4Addr>,
    relay_agent_information: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    billing_class: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    billing_subclass: Option<String>,
}

/// The newest records of all addresses, from the files of one or several servers.
#[derive(Debug, Default)]
pub struct Leases {
    by_address: BTreeMap<Ipv4Addr, Lease>,
    /// The number of leases that are left out because no subnet has their address.
    pub(crate) outside: usize,
    pub(crate) ipv6: Leases6,
    /// The number of files with IPv6 records.
    pub(crate) ipv6_files_len: usize,
}

impl Leases {
    /// Adds the records of another server of the same network. The newer record of an address
    /// counts. If both have the same age, the one with a client counts.
    pub(crate) fn join(&mut self, other: BTreeMap<Ipv4Addr, Lease>) {
        keep_newer(&mut self.by_address, other, |lease| lease);
    }

    /// Does the same for IPv6.
    pub(crate) fn join6(&mut self, other: Leases6) {
        self.ipv6_files_len += usize::from(!other.is_empty());
        keep_newer(&mut self.ipv6, other, |lease| &lease.common);
    }

    /// Undoes Kea's `replace-client-id`, which stores a zero and this sub-option of option 82 in
    /// place of the client identifier. The leases then belong to their MAC addresses.
    pub(crate) fn restore_lines(&mut self, sub_option: u8) {
        for lease in self.by_address.values_mut().filter(|lease| lease.mac.is_some()) {
            if let Some([0, line @ ..]) = lease.client_id.as_deref()
                && let Ok(len @ 1..) = u8::try_from(line.len())
            {
                let information = [&[sub_option, len], line].concat().into();
                lease.relay_agent_information.get_or_insert(information);
                lease.client_id = None;
            }
        }
    }

    /// Gives the leases of these addresses the option 82 that their clients must have sent.
    pub(crate) fn add_lines(&mut self, lines: BTreeMap<Ipv4Addr, Vec<u8>>) {
        for (address, information) in lines.into_iter().filter(|(_, octets)| !octets.is_empty()) {
            if let Some(lease) = self.by_address.get_mut(&address) {
                lease.relay_agent_information.get_or_insert(information.into());
            }
        }
    }

    /// Returns the lines of the IPv6 lease file, by address.
    pub fn lines6(&self) -> impl ExactSizeIterator<Item = String> {
        self.ipv6.iter().map(|(prefix, lease)| lease.line(*prefix))
    }

    /// Keeps the leases that run at this time and are in these subnets, which are sorted.
    pub(crate) fn retain_running(&mut self, now: i64, prefixes: &[Prefix]) {
        self.by_address.retain(|_, lease| lease.runs_at(now));
        let all = self.by_address.len();
        self.by_address.retain(|address, _| Prefix::find(prefixes, *address).is_some());
        self.outside = all - self.by_address.len();
    }

    /// Returns the number of IPv4 leases.
    pub fn len(&self) -> usize {
        self.by_address.len()
    }

    /// True if there is none.
    pub fn is_empty(&self) -> bool {
        self.by_address.is_empty()
    }

    /// Returns the number of leases that were left out because no subnet has their address.
    pub fn outside(&self) -> usize {
        self.outside
    }

    /// Returns the lines of the lease file, by address.
    pub fn lines(&self) -> impl ExactSizeIterator<Item = String> {
        self.by_address.iter().map(|(ip, lease)| line(*ip, lease))
    }

    /// Keeps the IPv4 leases whose lines pass a check.
    pub(crate) fn retain_lines(&mut self, mut is_valid: impl FnMut(&str) -> bool) {
        self.by_address.retain(|ip, lease| is_valid(&line(*ip, lease)));
    }
}

fn line(ip: Ipv4Addr, lease: &Lease) -> String {
    let hex = |octets: &Option<Box<[u8]>>| {
        octets.as_deref().map(|octets| hexadecimal(octets).replace(':', ""))
    };
    let (mac, client_id) = (lease.mac.as_deref().and_then(mac), hex(&lease.client_id));
    // Somebody has the address, even if the record does not say who.
    let is_anonymous = mac.is_none() && client_id.as_ref().is_none_or(String::is_empty);
    let is_declined = lease.state == LeaseState::Declined || is_anonymous;
    let line = LeaseLine {
        ip,
        vpn: None,
        state: is_declined.then_some("declined"),
        mac,
        client_id,
        hostname: lease.host_name.as_deref().and_then(client_text),
        expires: lease.expires,
        cltt: lease.cltt.max(0),
        giaddr: None,
        relay_agent_information: hex(&lease.relay_agent_information),
        billing_class: lease.billing.as_ref().map(|billing| billing.class.clone()),
        billing_subclass: (lease.billing.as_ref())
            .and_then(|billing| hex(&billing.subclass.as_deref().map(Box::from))),
    };
    // These values always have a JSON form.
    serde_json::to_string(&line).unwrap_or_default()
}

fn keep_newer<K: Ord, L>(
    all: &mut BTreeMap<K, L>,
    other: BTreeMap<K, L>,
    common: fn(&L) -> &Lease,
) {
    for (key, lease) in other {
        if all.get(&key).is_none_or(|known| common(known).age() < common(&lease).age()) {
            all.insert(key, lease);
        }
    }
}

/// Returns a hardware address as `lease import` reads it. `None` if chaddr cannot hold it, as with
/// InfiniBand (RFC 4390).
fn mac(octets: &[u8]) -> Option<String> {
    match octets.len() {
        6 => Some(hexadecimal(octets)),
        // Kea's file has no hardware type, and Kea reads each address as one of type 1.
        1..=16 => Some(format!("1/{}", hexadecimal(octets))),
        _ => None,
    }
}
