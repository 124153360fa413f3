//! DHCPv6 messages for tests, written by RFC 8415 and independent of the server's codec.

use std::net::Ipv6Addr;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

/// Message types (RFC 8415 §7.3).
#[expect(missing_docs, reason = "these are the names in the RFC")]
pub mod kind {
    pub const SOLICIT: u8 = 1;
    pub const ADVERTISE: u8 = 2;
    pub const REQUEST: u8 = 3;
    pub const CONFIRM: u8 = 4;
    pub const RENEW: u8 = 5;
    pub const REBIND: u8 = 6;
    pub const REPLY: u8 = 7;
    pub const RELEASE: u8 = 8;
    pub const DECLINE: u8 = 9;
    pub const RECONFIGURE: u8 = 10;
    pub const INFORMATION_REQUEST: u8 = 11;
    pub const RELAY_FORWARD: u8 = 12;
    pub const RELAY_REPLY: u8 = 13;
}

/// Option codes.
#[expect(missing_docs, reason = "these are the names of IANA")]
pub mod option {
    pub const CLIENT_ID: u16 = 1;
    pub const SERVER_ID: u16 = 2;
    pub const IA_NA: u16 = 3;
    pub const IA_ADDRESS: u16 = 5;
    pub const OPTION_REQUEST: u16 = 6;
    pub const ELAPSED_TIME: u16 = 8;
    pub const RELAY_MESSAGE: u16 = 9;
    pub const STATUS_CODE: u16 = 13;
    pub const RAPID_COMMIT: u16 = 14;
    pub const INTERFACE_ID: u16 = 18;
    pub const DNS_SERVERS: u16 = 23;
    pub const IA_PD: u16 = 25;
    pub const IA_PREFIX: u16 = 26;
    pub const REMOTE_ID: u16 = 37;
    pub const CLIENT_LINK_LAYER_ADDRESS: u16 = 79;
    pub const RELAY_SOURCE_PORT: u16 = 135;
}

/// Status codes (RFC 8415 §21.13).
#[expect(missing_docs, reason = "these are the names in the RFC")]
pub mod status {
    pub const SUCCESS: u16 = 0;
    pub const NO_ADDRS_AVAIL: u16 = 2;
    pub const NO_BINDING: u16 = 3;
    pub const NOT_ON_LINK: u16 = 4;
    pub const NO_PREFIX_AVAIL: u16 = 6;
}

/// Codes and values of options, in their order.
pub type Options = Vec<(u16, Vec<u8>)>;

/// A message, with the layers of relay agents around it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Packet6 {
    /// The message type.
    pub kind: u8,
    /// The transaction id, of 24 bits.
    pub xid: u32,
    /// The options of the message itself.
    pub options: Options,
    /// The layers, the one nearest to the client first.
    pub layers: Vec<Layer>,
}

/// A Relay-forward or Relay-reply without its Relay Message option.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layer {
    /// The message type.
    pub kind: u8,
    /// The hop-count.
    pub hops: u8,
    /// The link-address.
    pub link: Ipv6Addr,
    /// The peer-address.
    pub peer: Ipv6Addr,
    /// The options of the relay agent.
    pub options: Options,
}

/// An IA_NA or IA_PD.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ia {
    /// The IAID.
    pub iaid: u32,
    /// T1 and T2 in seconds.
    pub timers: [u32; 2],
    /// Its addresses or prefixes, also those with lifetimes of 0.
    pub leases: Vec<Lease6>,
    /// Its status code, if it has that option.
    pub status: Option<u16>,
}

/// An address or a delegated prefix. It is displayed as the API shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease6 {
    /// The address, or the first address of the prefix.
    pub address: Ipv6Addr,
    /// 128 for an address.
    pub len: u8,
    /// The preferred lifetime in seconds.
    pub preferred: u32,
    /// The valid lifetime in seconds.
    pub valid: u32,
}

impl std::fmt::Display for Lease6 {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.len {
            128 => write!(formatter, "{}", self.address),
            len => write!(formatter, "{}/{len}", self.address),
        }
    }
}

impl Layer {
    /// Returns a Relay-forward without a link-address.
    pub fn forward(peer: Ipv6Addr, options: Options) -> Layer {
        Layer { kind: kind::RELAY_FORWARD, hops: 0, link: Ipv6Addr::UNSPECIFIED, peer, options }
    }
}

impl Packet6 {
    /// Adds an option, also if there is one with this code.
    pub fn with(mut self, code: u16, value: impl Into<Vec<u8>>) -> Self {
        self.options.push((code, value.into()));
        self
    }

    /// Removes all options with this code.
    pub fn without(mut self, code: u16) -> Self {
        self.options.retain(|(known, _)| *known != code);
        self
    }

    /// Adds an IA_NA or IA_PD with these addresses and lengths. All its times are 0.
    pub fn with_ia(self, code: u16, iaid: u32, leases: &[(Ipv6Addr, u8)]) -> Self {
        let inner = leases.iter().map(|(address, len)| match code {
            option::IA_NA => (option::IA_ADDRESS, [&address.octets()[..], &[0; 8]].concat()),
            _ => (option::IA_PREFIX, [&[0; 8][..], &[*len], &address.octets()].concat()),
        });
        let inner = encode_options(&inner.collect::<Options>());
        self.with(code, [&iaid.to_be_bytes()[..], &[0; 8], &inner].concat())
    }

    /// Returns the value of the first option with this code.
    pub fn option(&self, code: u16) -> Option<&[u8]> {
        find(&self.options, code)
    }

    /// Returns the status code at the top level.
    pub fn status(&self) -> Option<u16> {
        status_in(&self.options)
    }

    /// Returns all IA_NA or all IA_PD options.
    ///
    /// # Panics
    /// One of them is malformed.
    pub fn ias(&self, code: u16) -> Vec<Ia> {
        let values = self.options.iter().filter(|(known, _)| *known == code);
        values.map(|(_, value)| decode_ia(value).expect("a well-formed IA")).collect()
    }

    /// Returns the addresses with a valid lifetime.
    pub fn addresses(&self) -> Vec<Lease6> {
        self.valid(option::IA_NA)
    }

    /// Returns the prefixes with a valid lifetime.
    pub fn prefixes(&self) -> Vec<Lease6> {
        self.valid(option::IA_PD)
    }

    /// Returns the texts of [`Packet6::addresses`] and [`Packet6::prefixes`], for comparisons.
    pub fn leases(&self) -> Vec<String> {
        self.addresses().iter().chain(&self.prefixes()).map(Lease6::to_string).collect()
    }

    fn valid(&self, code: u16) -> Vec<Lease6> {
        self.ias(code).into_iter().flat_map(|ia| ia.leases).filter(|it| it.valid > 0).collect()
    }

    /// Returns the datagram.
    pub fn encode(&self) -> Vec<u8> {
        let options = encode_options(&self.options);
        let message = [&[self.kind], &self.xid.to_be_bytes()[1..], &options].concat();
        self.layers.iter().fold(message, |inner, layer| {
            let inner = encode_options(&[(option::RELAY_MESSAGE, inner)]);
            let (link, peer) = (layer.link.octets(), layer.peer.octets());
            let options = encode_options(&layer.options);
            [&[layer.kind, layer.hops][..], &link, &peer, &options, &inner].concat()
        })
    }

    /// Reads a datagram.
    ///
    /// # Errors
    /// It is no DHCPv6 message.
    pub fn decode(mut octets: &[u8]) -> Result<Packet6> {
        let rest = &mut octets;
        let [kind] = take(rest)?;
        if !matches!(kind, kind::RELAY_FORWARD | kind::RELAY_REPLY) {
            let [high, middle, low] = take(rest)?;
            let xid = u32::from_be_bytes([0, high, middle, low]);
            return Ok(Packet6 { kind, xid, options: decode_options(rest)?, layers: Vec::new() });
        }
        let ([hops], link, peer) =
            (take(rest)?, take::<16>(rest)?.into(), take::<16>(rest)?.into());
        let mut options = decode_options(rest)?;
        let inner = options.iter().position(|(code, _)| *code == option::RELAY_MESSAGE);
        let mut packet = Packet6::decode(&options.remove(inner.context("no Relay Message")?).1)?;
        packet.layers.push(Layer { kind, hops, link, peer, options });
        Ok(packet)
    }
}

/// Returns the value of the first option with this code.
pub fn find(options: &[(u16, Vec<u8>)], code: u16) -> Option<&[u8]> {
    options.iter().find(|(known, _)| *known == code).map(|(_, value)| &value[..])
}

/// Returns the octets of a list of options.
pub fn encode_options(options: &[(u16, Vec<u8>)]) -> Vec<u8> {
    let one = |(code, value): &(u16, Vec<u8>)| {
        [&code.to_be_bytes()[..], &(value.len() as u16).to_be_bytes(), value].concat()
    };
    options.iter().flat_map(one).collect()
}

/// Reads a list of options.
///
/// # Errors
/// The last one is cut off.
pub fn decode_options(mut rest: &[u8]) -> Result<Options> {
    let mut options = Vec::new();
    while !rest.is_empty() {
        let [code, len] = [take(&mut rest)?, take(&mut rest)?].map(u16::from_be_bytes);
        options.push((code, rest.split_off(..usize::from(len)).context("cut off")?.to_vec()));
    }
    Ok(options)
}

/// Reads an IA Address or IA Prefix option. Returns `None` for any other code.
///
/// # Errors
/// The value is cut off.
pub fn decode_lease(code: u16, mut value: &[u8]) -> Result<Option<Lease6>> {
    let rest = &mut value;
    let (address, [len], [preferred, valid]) = match code {
        option::IA_ADDRESS => (take::<16>(rest)?, [128], two_times(rest)?),
        option::IA_PREFIX => {
            let (lifetimes, len) = (two_times(rest)?, take(rest)?);
            (take(rest)?, len, lifetimes)
        }
        _ => return Ok(None),
    };
    Ok(Some(Lease6 { address: address.into(), len, preferred, valid }))
}

fn decode_ia(mut rest: &[u8]) -> Result<Ia> {
    let (iaid, timers) = (u32::from_be_bytes(take(&mut rest)?), two_times(&mut rest)?);
    let options = decode_options(rest)?;
    let leases = options.iter().filter_map(|(code, value)| decode_lease(*code, value).transpose());
    Ok(Ia { iaid, timers, leases: leases.collect::<Result<_>>()?, status: status_in(&options) })
}

fn status_in(options: &[(u16, Vec<u8>)]) -> Option<u16> {
    Some(u16::from_be_bytes(*find(options, option::STATUS_CODE)?.first_chunk()?))
}

fn two_times(rest: &mut &[u8]) -> Result<[u32; 2]> {
    Ok([take(rest)?, take(rest)?].map(u32::from_be_bytes))
}

fn take<const LEN: usize>(rest: &mut &[u8]) -> Result<[u8; LEN]> {
    Ok(rest.split_off(..LEN).context("cut off")?.try_into()?)
}
