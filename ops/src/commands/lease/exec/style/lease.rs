//! The lease of an event, in one form for both address families.

use ops_api::event_details::LeaseDetails;
use ops_api::events::EventEntry;
use ops_config::value;
use replication_ledger::Octets;

pub(super) const ETHERNET: u8 = 1;

pub(super) struct Lease<'a> {
    /// An address, or a prefix with its length.
    pub(super) address: String,
    pub(super) vpn: Option<&'a str>,
    /// When the lease began, or for a change, when that was reported.
    pub(super) begin: u64,
    /// Why the lease ended; `None` if it began or changed.
    pub(super) reason: Option<&'a str>,
    /// The hardware type and address.
    pub(super) hardware: Option<(u8, &'a str)>,
    /// The client identifier or DUID, with colons.
    pub(super) client_id: Option<String>,
    /// `None` for IPv4.
    pub(super) iaid: Option<u32>,
    /// The name that the client sent, unchecked.
    pub(super) supplied_name: Octets,
    /// The reserved or computed name.
    assigned_name: Option<String>,
    /// For a change, the former value of [`Lease::name`].
    pub(super) previous_name: Option<Octets>,
    /// The giaddr or link-address.
    pub(super) relay: Option<String>,
    pub(super) option82: Octets,
    pub(super) details: LeaseDetails,
}

impl Lease<'_> {
    pub(super) fn of(event: &EventEntry) -> Option<Lease<'_>> {
        let (reason, details) =
            (event.reason.as_deref(), event.details.clone().unwrap_or_default());
        let name = |text: Option<&str>| value::client_octets(text.unwrap_or_default());
        // A lease that does not record its reserved name has it only in the details.
        let looked_up =
            details.reserved_hostname.clone().filter(|_| event.assigned_hostname.is_none());
        let assigned_name = event.assigned_hostname.clone().or(looked_up.clone());
        let previous_name = event.previous.as_ref().map(|previous| {
            match previous.assigned_hostname.as_ref().or(looked_up.as_ref()) {
                Some(assigned) => assigned.as_bytes().into(),
                None => name(previous.hostname.as_deref()),
            }
        });
        let changed_at = event.previous.is_some().then_some(event.at);
        if let Some(lease) = &event.lease {
            return Some(Lease {
                address: lease.ip.to_string(),
                vpn: lease.vpn.as_deref(),
                begin: changed_at.unwrap_or(lease.begin),
                reason,
                hardware: hardware(&lease.mac),
                client_id: lease.client_id.as_deref().map(with_colons),
                iaid: None,
                supplied_name: name(lease.hostname.as_deref()),
                assigned_name,
                previous_name,
                relay: lease.giaddr.map(|address| address.to_string()),
                option82: details
                    .relay_agent_information
                    .as_deref()
                    .map(octets)
                    .unwrap_or_default(),
                details,
            });
        }
        let (lease, begin) = event.lease6.as_ref().map(|it| (&it.assignment, it.begin))?;
        Some(Lease {
            address: lease.prefix.clone(),
            vpn: lease.vpn.as_deref(),
            begin: changed_at.unwrap_or(begin),
            reason,
            hardware: lease.mac.as_deref().and_then(hardware),
            client_id: Some(with_colons(&lease.duid)),
            iaid: Some(lease.iaid),
            supplied_name: name(lease.hostname.as_deref()),
            assigned_name,
            previous_name,
            relay: lease.link_address.map(|address| address.to_string()),
            option82: Octets::default(),
            details,
        })
    }

    pub(super) fn is_ipv6(&self) -> bool {
        self.iaid.is_some()
    }

    /// The assigned name, or else the client's own, unchecked.
    pub(super) fn name(&self) -> &[u8] {
        self.assigned_name.as_ref().map_or(&self.supplied_name[..], String::as_bytes)
    }

    pub(super) fn relay_sub_option(&self, code: u8) -> Option<&[u8]> {
        replication_ledger::relay_sub_option(&self.option82, code)
    }
}

/// The API writes `TYPE/ADDRESS` for anything but Ethernet.
fn hardware(text: &str) -> Option<(u8, &str)> {
    match text.split_once('/') {
        Some((kind, address)) => Some((kind.parse().ok()?, address)),
        None => Some((ETHERNET, text)),
    }
}

fn octets(hex: &str) -> Octets {
    value::hex(hex).unwrap_or_default()
}

fn with_colons(hex: &str) -> String {
    Vec::from_iter(octets(hex).iter().map(|octet| format!("{octet:02x}"))).join(":")
}
