//! The permissions of requestors for leasequeries over UDP.

use crate::leasequery::query::UdpQuery;
use replication_ledger::{LeasequeryDialect, LeasequerySettings, RequestorSettings};
use std::net::Ipv4Addr;

/// A permitted requestor, with its settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Requestor<'s> {
    /// Its address: giaddr, or the source address if there is none.
    pub(super) address: Ipv4Addr,
    entry: Option<&'s RequestorSettings>,
}

impl<'s> Requestor<'s> {
    /// Returns `None` if this address has no permission. By default, no address has.
    // Over UDP the answers go to giaddr. So giaddr must have the permission, whatever the
    // source address is.
    pub(super) fn from_settings(
        settings: &'s LeasequerySettings,
        address: Ipv4Addr,
    ) -> Option<Requestor<'s>> {
        let entry = settings.requestor(address);
        let is_permitted =
            entry.is_some() || settings.permitted.iter().any(|prefix| prefix.contains(address));
        is_permitted.then_some(Requestor { address, entry })
    }

    /// True if it may send this query.
    pub(super) fn may_ask(&self, query: &UdpQuery<'_>) -> bool {
        let kinds = self.entry.and_then(|entry| entry.queries.as_deref());
        kinds.is_none_or(|kinds| query.kinds().iter().all(|kind| kinds.contains(kind)))
    }

    /// Returns the dialect of its DHCPLEASEQUERY (10).
    pub(super) fn dialect(&self) -> LeasequeryDialect {
        self.entry.and_then(|entry| entry.dialect).unwrap_or(LeasequeryDialect::Rfc)
    }

    /// Returns the secrets that it may use. If there are none, all secrets are permitted.
    pub(super) fn secret_ids(&self) -> &'s [u32] {
        self.entry.map_or(&[], |entry| &entry.secret_ids)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::ip;
    use replication_ledger::{ClientKey, HardwareAddress, LeasequeryKind, Prefix};

    // proves
    #[test]
    fn a_requestor_may_ask_what_its_entry_says_and_everything_without_one() {
        let prefix = |address, len| Prefix { address: ip(address), len };
        let settings = LeasequerySettings {
            permitted: vec![prefix("10.0.0.0", 8)],
            requestors: vec![RequestorSettings {
                prefix: prefix("10.1.0.0", 16),
                dialect: None,
                queries: Some(vec![LeasequeryKind::Ip, LeasequeryKind::Mac]),
                secret_ids: Vec::new(),
                certificate_name: None,
            }],
            ..LeasequerySettings::default()
        };
        let check = |requestor, query: &UdpQuery<'_>, expected| {
            let found = Requestor::from_settings(&settings, ip(requestor));
            let may = found.is_some_and(|requestor| requestor.may_ask(query));
            assert_eq!(may, expected, "{requestor} {query:?}");
        };
        let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
        let client = ClientKey::from_identifier(b"\0cpe");
        let by_both = UdpQuery::HardwareAndClientIdentifier(hardware, client);
        check("10.0.0.1", &UdpQuery::RemoteId(b"cm"), true);
        check("10.1.0.1", &UdpQuery::Address(ip("10.0.0.9")), true);
        check("10.1.0.1", &UdpQuery::Hardware(hardware), true);
        check("10.1.0.1", &UdpQuery::RemoteId(b"cm"), false);
        check("10.1.0.1", &by_both, false);
        check("11.0.0.1", &UdpQuery::Hardware(hardware), false);
        assert_eq!(Requestor::from_settings(&LeasequerySettings::default(), ip("10.0.0.1")), None);
    }
}
