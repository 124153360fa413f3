//! Decides whether two different addresses or prefixes are interchangeable for a client.

use crate::cause::{Cause, Difference};
use crate::ledger::Ledger;
use replication_ledger::{
    Binding, HardwareAddress, Layout, LeaseKey, LedgerTable, Prefix6, Reserved, Settings,
    VpnAddress, VpnNumber,
};
use server_wire::SubOptionCode;
use std::net::IpAddr;

/// The position of an address or a prefix in the configuration.
pub(crate) struct Place {
    pub(crate) text: String,
    /// `None` for an IPv6 lease that the ledger cannot store.
    pub(crate) key: Option<LeaseKey>,
    link: Option<String>,
    pool: Option<String>,
    pub(crate) is_reserved: bool,
}

/// Returns the name of the shared network that has this address, or else its subnet.
pub(crate) fn link_of(settings: &Settings, vpn: VpnNumber, address: IpAddr) -> Option<String> {
    match address {
        IpAddr::V4(ip) => {
            let subnet = settings.subnet_of(VpnAddress { vpn, ip })?;
            Some(subnet.network.clone().unwrap_or_else(|| subnet.prefix.to_string()))
        }
        IpAddr::V6(ip) => {
            let subnet = settings.ipv6.subnet_of(vpn, ip)?;
            Some(subnet.network.clone().unwrap_or_else(|| subnet.prefix.to_string()))
        }
    }
}

impl Place {
    pub(crate) fn ipv4(ledger: &Ledger<impl LedgerTable>, address: VpnAddress) -> Place {
        let settings = ledger.settings();
        let pool = settings.subnet_of(address).and_then(|subnet| subnet.pool_of(address.ip));
        Place {
            text: address.ip.to_string(),
            key: Some(address),
            link: link_of(settings, address.vpn, address.ip.into()),
            pool: pool.map(|range| range.to_string()),
            is_reserved: Reserved::of(&ledger.table, address).is_some(),
        }
    }

    pub(crate) fn ipv6(ledger: &Ledger<impl LedgerTable>, vpn: VpnNumber, lease: Prefix6) -> Place {
        let (settings, address) = (ledger.settings(), lease.address);
        let key = ledger.table.globals().spaces.key_of(vpn, lease);
        let reserved = key.and_then(|key| Layout::of(&ledger.table).reserved_prefix(key));
        let is_reserved = reserved == Some(lease);
        if !lease.is_address() {
            let pool = settings.ipv6.prefix_pool_of(vpn, lease).map(|pool| pool.name.clone());
            return Place { text: lease.to_string(), key, link: None, pool, is_reserved };
        }
        let pool = settings.ipv6.subnet_of(vpn, address).and_then(|subnet| subnet.pool_of(address));
        Place {
            text: address.to_string(),
            key,
            link: link_of(settings, vpn, address.into()),
            pool: pool.map(|pool| format!("{}-{}", pool.range.first, pool.range.last)),
            is_reserved,
        }
    }

    /// True if no client can have it.
    pub(crate) fn is_unconfigured(&self) -> bool {
        self.pool.is_none() && !self.is_reserved
    }

    /// Names the use of its pool by clients with these classes.
    pub(crate) fn pool_use(&self, classes: &[String]) -> Option<String> {
        let pool = self.pool.as_ref().filter(|_| !self.is_reserved)?;
        Some(match classes {
            [] => format!("{pool} for clients without a class"),
            _ => format!("{pool} for {}", classes.join(" + ")),
        })
    }
}

/// Classifies the difference between the old server's lease and ours.
pub(crate) fn compare(
    ledger: &Ledger<impl LedgerTable>,
    old: &Place,
    new: &Place,
    classes: &[String],
) -> Difference {
    let fault = |subject: &str| (Cause::OtherAddress, subject.to_owned());
    let (cause, subject) = if old.link != new.link {
        (Cause::OtherSubnet, String::new())
    } else if new.is_reserved {
        fault("another address is reserved for the client")
    } else if old.is_reserved {
        fault("the old address is reserved, but is not available to this client")
    } else if old.pool.is_none() {
        fault("the old address is neither in a pool nor reserved")
    } else if old.key.is_some_and(|key| ledger.active(key).is_some()) {
        fault("the old address is leased to the same device or line under another identity")
    } else if new.key.is_some_and(|key| ledger.is_running_in_capture(key)) {
        (Cause::KeptAddress, String::new())
    } else if old.pool == new.pool {
        (Cause::FreeAddress, String::new())
    } else {
        (Cause::OtherPool, new.pool_use(classes).unwrap_or_default())
    };
    Difference::new(cause, subject, &old.text, &new.text)
}

/// The client to which the old server gives a lease.
pub(crate) struct Recipient<'a> {
    pub(crate) hardware: HardwareAddress,
    /// The client identifier or the DUID.
    pub(crate) identifier: Option<&'a [u8]>,
    pub(crate) circuit_id: Option<&'a [u8]>,
    pub(crate) remote_id: Option<&'a [u8]>,
}

impl Recipient<'_> {
    pub(crate) fn is_device_of(&self, lease: &Binding) -> bool {
        let identifier = lease.ipv6().map(|lease| lease.duid()).or(lease.client.identifier());
        !self.hardware.octets().is_empty() && lease.hardware == self.hardware
            || self.identifier.is_some() && identifier == self.identifier
    }

    fn is_on_line_of(&self, lease: &Binding) -> bool {
        let line = [SubOptionCode::CIRCUIT_ID, SubOptionCode::REMOTE_ID];
        self.circuit_id.or(self.remote_id).is_some()
            && line.map(|code| lease.relay_sub_option(code.0)) == [self.circuit_id, self.remote_id]
    }

    /// Frees the address if another client's lease must have ended unseen. A lease stays if the old
    /// server may have transferred it on purpose, because Leasehold must then do the same.
    pub(crate) fn make_room(&self, ledger: &mut Ledger<impl LedgerTable>, place: &Place) {
        let Some(key) = place.key else { return };
        let stays = ledger.active(key).is_some_and(|lease| {
            self.is_device_of(lease)
                || ledger.is_running_in_capture(key)
                    && (place.is_reserved || self.is_on_line_of(lease))
        });
        if !stays {
            ledger.free(key);
        }
    }
}
