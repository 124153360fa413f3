//! The DNS names of clients (RFC 4702 section 4): which name a client gets, and which records this
//! server updates.
//!
//! The operator, the client and the subnet may each set a name. The first of these counts: that of
//! the reservation, that of option 81, that of option 12, one made from the address. Each label is
//! reduced to the characters of host names (RFC 1123 section 2.1) in lower case, and the suffix of
//! the subnet is added: `Ann's phone` becomes `anns-phone`.
//!
//! The client also says who updates DNS, and the reply must report exactly what this server will
//! do. So [`updates`] is a pure function of the message, the settings and the address. The promise
//! puts its result into the log ([`requested_names`]), and option 81 of the reply has the same
//! result. Whether the name is free in DNS is known only after the reply.
//!
//! Consider before a change:
//! - Names outside all configured zones are not updated, and the reply says so.
//! - If a client sends no name, its earlier names stay.
//! - A client may send any name. It does not get one that the operator has given to somebody else,
//!   and the DNS updates leave the names of other clients as they are (RFC 4703).

use crate::policy::parameters::Parameters;
use replication_ledger::{DnsNames, RequestedNames, Subnet};
use server_wire::{ClientFqdn, FLAG_E, FLAG_N, FLAG_S, Message};
use std::net::Ipv4Addr;

/// The longest label in octets (RFC 1035 section 2.3.4).
const LABEL_LEN_MAX: usize = 63;
/// The longest name in octets, including its root (RFC 1035 section 2.3.4).
const NAME_LEN_MAX: usize = 255;

/// The typographic apostrophe that phones send, in UTF-8 without its first octet 0xe2.
const APOSTROPHE_TAIL: &[u8] = &[0x80, 0x99];

/// Names that software looks up by itself in the domain of its host: for a proxy, a router, or the
/// settings of a mail account. A client with such a name in DNS could read the traffic of all
/// others.
pub const RESERVED_LABELS: [&[u8]; 5] =
    [b"autoconfig", b"autodiscover", b"isatap", b"localhost", b"wpad"];

/// The DNS records for a client.
pub(crate) struct Updates {
    /// Its name.
    pub(crate) name: WireName,
    /// The name has a record with the address.
    pub(crate) forward: bool,
    /// The address has a record with the name.
    pub(crate) reverse: bool,
}

/// A fully qualified name in canonical wire format, on the stack.
#[derive(Clone)]
pub(crate) struct WireName {
    octets: [u8; NAME_LEN_MAX],
    len: usize,
    /// True if characters that a name cannot have become hyphens.
    hyphenate: bool,
}

/// Returns the DNS records that follow from a promise of this address. `None` if there are none.
// [O-71] A client that wants no updates gets none if the settings permit that. Its earlier records
// are deleted.
pub(crate) fn updates(
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    address: Ipv4Addr,
) -> Option<Updates> {
    let dns = parameters.settings.dns.as_deref()?;
    let clients = &parameters.subnet.clients;
    let rules = &clients.names;
    if !rules.updates || address.is_unspecified() {
        return None;
    }
    let forward_wanted = match fqdn_of(message, parameters) {
        None if rules.without_fqdn => true,
        None => return None,
        Some(asked) if asked.flags & FLAG_N != 0 && rules.client_refuses => return None,
        Some(asked) => asked.flags & (FLAG_S | FLAG_N) != 0 || !rules.client_updates,
    };
    let name = name_of(message, parameters, address, forward_wanted)?;
    // Names of a VPN are in the zones of that VPN.
    let at = parameters.subnet.at(address);
    let forward = forward_wanted && dns.forward_zone(at.vpn, name.octets()).is_some();
    let reverse = dns.reverse_zone(at).is_some();
    (forward || reverse).then_some(Updates { name, forward, reverse })
}

/// The DNS names that the promise of this address requests. With `is_again`, they are written even
/// if they have not changed.
pub(crate) fn requested_names(
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    address: Ipv4Addr,
    lease_seconds: u32,
    is_again: bool,
) -> RequestedNames {
    let clients = &parameters.subnet.clients;
    if parameters.settings.dns.is_none() || !names_itself(message, parameters) {
        return RequestedNames::Unsaid;
    }
    let Some(Updates { name, forward, reverse }) = updates(message, parameters, address) else {
        return RequestedNames::Nothing;
    };
    let (name, ttl_seconds) = (name.octets().into(), clients.names.ttl_seconds(lease_seconds));
    let records = Box::new(DnsNames { name, ttl_seconds, forward, reverse });
    if is_again { RequestedNames::Again(records) } else { RequestedNames::Names(records) }
}

/// True if the client or the operator sets a name for this client.
fn names_itself(message: &Message<'_>, parameters: &Parameters<'_>) -> bool {
    parameters.host_name().is_some()
        || fqdn_of(message, parameters).is_some()
        || message.host_name().is_some()
        || !parameters.subnet.clients.names.generated_prefix.is_empty()
}

/// Returns option 81, unless the settings ignore it.
fn fqdn_of<'m>(message: &'m Message<'_>, parameters: &Parameters<'_>) -> Option<ClientFqdn<'m>> {
    message.client_fqdn().filter(|_| parameters.subnet.clients.fqdn)
}

/// Returns the client's full name. `None` if it has no name, or if no suffix completes it.
fn name_of(
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    address: Ipv4Addr,
    is_forward: bool,
) -> Option<WireName> {
    let subnet = parameters.subnet;
    if let Some(given) = parameters.host_name().and_then(|given| WireName::given(given, subnet)) {
        return Some(given);
    }
    let (mut name, is_whole) = match parameters.host_name() {
        Some(_) => (WireName::empty(subnet), false),
        None => own_name(message, parameters, is_forward)?,
    };
    if name.len > 0 && !name.is_reserved() {
        name.complete(is_whole, subnet)?;
        if !is_given(&name, parameters) {
            return Some(name);
        }
    }
    let prefix =
        Some(&subnet.clients.names.generated_prefix).filter(|prefix| !prefix.is_empty())?;
    name.len = 0;
    name.generated(prefix, address)?;
    name.complete(false, subnet)?;
    Some(name)
}

/// Returns the name that the client has sent, which may be empty, and whether it has its domain.
/// `None` if it is malformed.
fn own_name(
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    is_forward: bool,
) -> Option<(WireName, bool)> {
    let subnet = parameters.subnet;
    let (mut name, mut is_whole) = (WireName::empty(subnet), false);
    if let Some(asked) = fqdn_of(message, parameters) {
        is_whole = match asked.flags & FLAG_E != 0 {
            true => name.binary(asked.domain_name)?,
            false => name.text(asked.domain_name)?,
        };
    }
    if name.len == 0
        && let Some(said) = message.host_name()
    {
        is_whole = name.text(said)?;
    }
    let has_zone = |is_whole: bool, mut name: WireName| {
        let dns = parameters.settings.dns.as_deref()?;
        name.complete(is_whole, subnet)?;
        dns.forward_zone(subnet.vpn.number(), name.octets())
    };
    let mut first_label = name.clone();
    first_label.keep_first_label();
    // A name such as `pi.local` could get no address record.
    let is_better = is_whole
        && is_forward
        && has_zone(true, name.clone()).is_none()
        && has_zone(false, first_label.clone()).is_some();
    let is_cut = is_better || !subnet.clients.names.client_domain;
    Some(if is_cut { (first_label, false) } else { (name, is_whole) })
}

/// True if the operator has given this name to a host or a reservation.
fn is_given(name: &WireName, parameters: &Parameters<'_>) -> bool {
    parameters.given_names.is_some_and(|given_names| {
        let mut alike =
            given_names.like(name.first_label(), parameters.settings, parameters.subnet);
        alike.any(|(given, subnet)| {
            WireName::given(given, subnet).is_some_and(|given| given.octets() == name.octets())
        })
    })
}

impl WireName {
    fn empty(subnet: &Subnet) -> WireName {
        WireName { octets: [0; NAME_LEN_MAX], len: 0, hyphenate: subnet.clients.names.hyphenate }
    }

    /// Returns a name of the operator for a client of this subnet. With dots, it has its domain.
    fn given(text: &str, subnet: &Subnet) -> Option<WireName> {
        let mut name = WireName::empty(subnet);
        let is_whole = name.text(text.as_bytes())?;
        (name.len > 0).then_some(())?;
        name.complete(is_whole, subnet)?;
        Some(name)
    }

    /// Appends the suffix of the subnet unless the name is whole, and the root. `None` if there is no
    /// suffix, or no room.
    fn complete(&mut self, is_whole: bool, subnet: &Subnet) -> Option<()> {
        if !is_whole {
            let own_len = self.len;
            self.text(subnet.clients.name_suffix.as_bytes())?;
            (self.len > own_len).then_some(())?;
        }
        self.root()
    }

    /// Returns the name with its root.
    pub(crate) fn octets(&self) -> &[u8] {
        &self.octets[..self.len]
    }

    /// Appends labels in text form. Returns true if the name is complete, because it had several
    /// labels or a dot at the end. `None` if there is no room.
    fn text(&mut self, name: &[u8]) -> Option<bool> {
        for label in name.split(|octet| *octet == b'.') {
            self.label(label)?;
        }
        Some(name.contains(&b'.'))
    }

    /// Appends labels in the encoding of RFC 1035 section 3.1. Returns true if the root is at the
    /// end. `None` if they are malformed.
    fn binary(&mut self, name: &[u8]) -> Option<bool> {
        let mut rest = name;
        while let [len, tail @ ..] = rest {
            let len = usize::from(*len);
            if len == 0 {
                return tail.is_empty().then_some(true);
            }
            // A higher length would be a compression pointer, which RFC 4702 section 2.3.1 forbids.
            let label = tail.get(..len).filter(|label| label.len() <= LABEL_LEN_MAX)?;
            self.label(label)?;
            rest = &tail[len..];
        }
        Some(false)
    }

    /// Appends a label of lower-case letters, digits and hyphens, without a hyphen at its ends.
    /// Apostrophes are removed. Other characters in a row become one hyphen, or nothing. If nothing
    /// is left, nothing is appended.
    fn label(&mut self, label: &[u8]) -> Option<()> {
        let (start, mut len, mut rest) = (self.len, 0, label);
        while let [octet, tail @ ..] = rest {
            rest = tail.strip_prefix(APOSTROPHE_TAIL).filter(|_| *octet == 0xe2).unwrap_or(tail);
            let is_apostrophe = *octet == b'\'' || rest.len() < tail.len();
            let clean = match octet.to_ascii_lowercase() {
                letter @ (b'a'..=b'z' | b'0'..=b'9') => letter,
                b'-' if len > 0 => b'-',
                _ if len == 0 || is_apostrophe || !self.hyphenate => continue,
                // This is the octet before the new one.
                _ if self.octets[start + len] == b'-' => continue,
                _ => b'-',
            };
            if len == LABEL_LEN_MAX {
                break;
            }
            *self.octets.get_mut(start + 1 + len)? = clean;
            len += 1;
        }
        while len > 0 && self.octets[start + len] == b'-' {
            len -= 1;
        }
        if len > 0 {
            // The length is at most 63.
            self.octets[start] = len as u8;
            self.len = start + 1 + len;
        }
        Some(())
    }

    fn root(&mut self) -> Option<()> {
        *self.octets.get_mut(self.len)? = 0;
        self.len += 1;
        Some(())
    }

    fn first_label(&self) -> &[u8] {
        let label = self.octets().split_first();
        label.and_then(|(len, rest)| rest.get(..usize::from(*len))).unwrap_or_default()
    }

    /// True if only an operator may set the first label.
    fn is_reserved(&self) -> bool {
        RESERVED_LABELS.contains(&self.first_label())
    }

    fn keep_first_label(&mut self) {
        if self.len > 0 {
            self.len = 1 + usize::from(self.octets[0]);
        }
    }

    /// Appends a prefix and the address with hyphens, such as dhcp-192-0-2-7.
    fn generated(&mut self, prefix: &str, address: Ipv4Addr) -> Option<()> {
        use std::io::Write;

        let mut label = [0; LABEL_LEN_MAX];
        let mut rest = &mut label[..];
        let [a, b, c, d] = address.octets();
        write!(rest, "{prefix}{a}-{b}-{c}-{d}").ok()?;
        let len = LABEL_LEN_MAX - rest.len();
        self.label(&label[..len])
    }
}

#[cfg(test)]
mod tests;
