//! The options of leasequery: 44 to 48 (RFC 5007 section 4.1.2, RFC 5460 section 5.3) and 100 to
//! 102 (RFC 7653 section 6.3).

use super::options::ia::mask;
use super::{IaLease, IaType, OptionCode, Options, RelayLayers, TransactionId, Writer, duid};
use crate::reader::Reader;
use std::net::Ipv6Addr;
use std::ops::RangeInclusive;

const BY_ADDRESS: u8 = 1;
const BY_CLIENT_ID: u8 = 2;
const BY_RELAY_ID: u8 = 3;
const BY_LINK_ADDRESS: u8 = 4;
const BY_REMOTE_ID: u8 = 5;

/// [Y-27] Times count from 2000-01-01 UTC, which is this many seconds after 1970.
const EPOCH_SECONDS: u32 = 946_684_800;

/// The type of a query, with the option that it requires.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryKey {
    /// The client that has this address, or a delegated prefix around it.
    Address(Ipv6Addr),
    /// The client with this DUID.
    Duid(Vec<u8>),
    /// The clients behind the relay agent with this DUID.
    RelayId(Vec<u8>),
    /// All clients on the link of the query.
    Link,
    /// The clients with this Remote-ID (RFC 4649).
    RemoteId {
        /// The vendor that defines the identifier.
        enterprise: u32,
        /// The identifier.
        id: Vec<u8>,
    },
}

impl QueryKey {
    /// [Y-13] True for the types of RFC 5460.
    pub fn needs_tcp(&self) -> bool {
        !matches!(self, Self::Address(_) | Self::Duid(_))
    }
}

/// The value of option 44.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueryOption {
    /// The key.
    pub key: QueryKey,
    /// An address of the link to search, or zero for all links.
    pub link: Ipv6Addr,
    /// The options that are requested for each client.
    pub requested: Vec<OptionCode>,
}

/// The reason why option 44 cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryFault {
    /// No document defines its type.
    UnknownType,
    /// It is cut off, or lacks the key of its type.
    Malformed,
}

impl QueryOption {
    /// Decodes the value.
    ///
    /// # Errors
    /// The fault, for which a server has a status code [Y-02].
    pub fn decode(value: &[u8]) -> Result<Self, QueryFault> {
        let mut reader = Reader::new(value);
        let (query_type, link) = reader.u8().zip(reader.address6()).ok_or(QueryFault::Malformed)?;
        let options = Options::decode(reader.rest()).map_err(|_| QueryFault::Malformed)?;
        let duid = |code| options.get(code).filter(|id| duid::is_valid(id)).map(<[u8]>::to_vec);
        let key = match query_type {
            BY_ADDRESS => options
                .leases()
                .find(|lease| lease.ia_type == IaType::Address)
                .map(|lease| QueryKey::Address(lease.address)),
            BY_CLIENT_ID => duid(OptionCode::CLIENT_ID).map(QueryKey::Duid),
            BY_RELAY_ID => duid(OptionCode::RELAY_ID).map(QueryKey::RelayId),
            BY_LINK_ADDRESS => Some(QueryKey::Link),
            BY_REMOTE_ID => options.get(OptionCode::REMOTE_ID).and_then(|value| {
                let mut reader = Reader::new(value);
                Some(QueryKey::RemoteId { enterprise: reader.u32()?, id: reader.rest().to_vec() })
            }),
            _ => return Err(QueryFault::UnknownType),
        };
        let requested = options.codes(OptionCode::OPTION_REQUEST).collect();
        Ok(Self { key: key.ok_or(QueryFault::Malformed)?, link, requested })
    }
}

impl Writer<'_> {
    /// Appends option 44.
    pub fn query(&mut self, query: &QueryOption) {
        self.nested(OptionCode::LQ_QUERY, |option| {
            option.octets(&[match query.key {
                QueryKey::Address(_) => BY_ADDRESS,
                QueryKey::Duid(_) => BY_CLIENT_ID,
                QueryKey::RelayId(_) => BY_RELAY_ID,
                QueryKey::Link => BY_LINK_ADDRESS,
                QueryKey::RemoteId { .. } => BY_REMOTE_ID,
            }]);
            option.octets(&query.link.octets());
            match &query.key {
                QueryKey::Address(address) => option.lease(&IaLease::address(*address)),
                QueryKey::Duid(duid) => option.option(OptionCode::CLIENT_ID, duid),
                QueryKey::RelayId(duid) => option.option(OptionCode::RELAY_ID, duid),
                QueryKey::Link => {}
                QueryKey::RemoteId { enterprise, id } => {
                    option.option(
                        OptionCode::REMOTE_ID,
                        &[&enterprise.to_be_bytes()[..], id].concat(),
                    );
                }
            }
            if !query.requested.is_empty() {
                option.codes(OptionCode::OPTION_REQUEST, &query.requested);
            }
        });
    }

    /// Appends option 47: the sender of a Relay-forward, and its layers without the client's
    /// message.
    pub fn relay_data(&mut self, sender: Ipv6Addr, layers: &[u8]) {
        self.nested(OptionCode::LQ_RELAY_DATA, |option| {
            option.octets(&sender.octets());
            option.octets(layers);
        });
    }

    /// Appends option 48.
    pub fn client_links(&mut self, links: impl Iterator<Item = Ipv6Addr>) {
        self.nested(OptionCode::LQ_CLIENT_LINK, |option| {
            links.for_each(|link| option.octets(&link.octets()))
        });
    }

    /// Appends a base, start or end time, which is given in seconds since 1970.
    pub fn time(&mut self, code: OptionCode, unix_seconds: u32) {
        self.option(code, &unix_seconds.saturating_sub(EPOCH_SECONDS).to_be_bytes());
    }
}

impl<'a> Options<'a> {
    /// Returns the layers of a well-formed option 47.
    pub fn relay_data(self) -> Option<RelayLayers<'a>> {
        let layers = self.get(OptionCode::LQ_RELAY_DATA)?.get(size_of::<Ipv6Addr>()..)?;
        Some(RelayLayers::decode(layers).ok()?.0)
    }

    /// Returns the addresses of option 48.
    pub fn client_links(self) -> impl Iterator<Item = Ipv6Addr> + use<'a> {
        let (links, _) = self.get(OptionCode::LQ_CLIENT_LINK).unwrap_or_default().as_chunks::<16>();
        links.iter().copied().map(Ipv6Addr::from)
    }

    /// Returns a base, start or end time in seconds since 1970.
    pub fn time(self, code: OptionCode) -> Option<u32> {
        Some(self.u32(code)?.saturating_add(EPOCH_SECONDS))
    }
}

/// Returns all addresses whose first `length` bits are those of `address`.
pub fn addresses_of(address: Ipv6Addr, length: u8) -> RangeInclusive<Ipv6Addr> {
    let mask = Ipv6Addr::from_bits(mask(length));
    address & mask..=address | !mask
}

/// Returns a transaction id as a number, for code that both families share.
pub fn xid_of([high, middle, low]: TransactionId) -> u32 {
    u32::from_be_bytes([0, high, middle, low])
}

/// Returns the transaction id with the lower 24 bits of this number.
pub fn transaction_id_of(xid: u32) -> TransactionId {
    let [_, id @ ..] = xid.to_be_bytes();
    id
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(write: impl FnOnce(&mut Writer<'_>)) -> Vec<u8> {
        let mut out = Vec::new();
        Writer::append(&mut out, write).expect("it is short");
        out
    }

    // proves [Y-02]
    #[test]
    fn each_type_of_query_has_its_number_and_needs_its_key() {
        let link = Ipv6Addr::LOCALHOST;
        let address = [&[0, 5, 0, 24][..], &link.octets(), &[0; 8]].concat();
        for (number, key, option) in [
            (1, QueryKey::Address(link), &address[..]),
            (2, QueryKey::Duid(vec![0, 9, 7]), &[0, 1, 0, 3, 0, 9, 7]),
            (3, QueryKey::RelayId(vec![0, 9, 7]), &[0, 53, 0, 3, 0, 9, 7]),
            (4, QueryKey::Link, &[]),
            (5, QueryKey::RemoteId { enterprise: 9, id: vec![7] }, &[0, 37, 0, 5, 0, 0, 0, 9, 7]),
        ] {
            let query = QueryOption { key, link, requested: vec![OptionCode(47)] };
            let value = [&[number][..], &link.octets(), option, &[0, 6, 0, 2, 0, 47]].concat();
            assert_eq!(written(|writer| writer.query(&query))[4..], value);
            assert_eq!(QueryOption::decode(&value), Ok(query));
            for len in 0..17 + option.len() {
                assert_eq!(QueryOption::decode(&value[..len]), Err(QueryFault::Malformed));
            }
        }
        assert_eq!(QueryOption::decode(&[6; 17]), Err(QueryFault::UnknownType));
    }

    // proves [Y-27]
    #[test]
    fn times_count_from_the_year_2000() {
        let (code, year_2000) = (OptionCode::LQ_BASE_TIME, (30 * 365 + 7) * 86_400);
        let octets = written(|writer| writer.time(code, year_2000 + 5));
        assert_eq!(octets, [0, 100, 0, 4, 0, 0, 0, 5]);
        assert_eq!(Options::decode(&octets).expect("whole").time(code), Some(year_2000 + 5));
        assert_eq!(written(|writer| writer.time(code, 1))[4..], [0; 4]);
    }
}
