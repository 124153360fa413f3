//! The part of a lease that differs between IPv4 and IPv6.

use crate::{Details4, Details6, Hostnames, NameState, Octets, RelaySource, relay_sub_option};

/// An IPv6 promise lasts this much longer than its valid lifetime, because the client counts from
/// the reception of the reply [AV-S5].
pub const REPLY_SECONDS: u32 = 5;
/// An isolated member does not answer if it could only give a shorter valid lifetime [AV-S6].
pub const VALID_SECONDS_MIN: u32 = 60;

/// The details of a lease. They are `V6` exactly if the client key is one of IPv6.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Details {
    /// Options of a DHCPv4 client.
    V4(Details4),
    /// An address or a prefix, and its client.
    V6(Details6),
}

/// A DHCPv4 client without any of the options.
impl Default for Details {
    fn default() -> Details {
        Details::relayed(Octets::default())
    }
}

impl Details {
    /// A DHCPv4 client with options 82, 12 and 60. `host_name` may also be the name of option 81 as
    /// text. Missing options are empty.
    pub fn ipv4(relay_agent_information: &[u8], host_name: &[u8], vendor_class: &[u8]) -> Details {
        Details::V4(Details4::new([relay_agent_information, host_name, vendor_class]))
    }

    /// A DHCPv4 client of which only option 82 is known.
    pub fn relayed(relay_agent_information: Octets) -> Details {
        Details::ipv4(&relay_agent_information, &[], &[])
    }

    /// The details of an IPv6 lease.
    #[inline]
    pub fn v6(&self) -> Option<&Details6> {
        match self {
            Details::V4(_) => None,
            Details::V6(lease) => Some(lease),
        }
    }

    /// Option 82. Empty for IPv6.
    #[inline]
    pub fn relay_agent_information(&self) -> &[u8] {
        match self {
            Details::V4(lease) => lease.relay_agent_information(),
            Details::V6(_) => &[],
        }
    }

    /// The name that the client gave.
    pub fn host_name(&self) -> &[u8] {
        match self {
            Details::V4(lease) => lease.host_name(),
            Details::V6(lease) => lease.host_name(),
        }
    }

    /// The name that the configuration assigns, and the rate limit for changes of names.
    pub fn name_state(&self) -> &NameState {
        match self {
            Details::V4(lease) => &lease.name_state,
            Details::V6(lease) => lease.device.name_state(),
        }
    }

    /// Changes [`Details::name_state`].
    pub fn set_name_state(&mut self, state: NameState) {
        match self {
            Details::V4(lease) => lease.name_state = state,
            Details::V6(lease) => lease.device.set_name_state(state),
        }
    }

    /// Notes that event consumers know the current names.
    pub(crate) fn clear_deferred_names(&mut self) {
        self.set_name_state(self.name_state().without_deferred());
    }

    /// The client's own name and the assigned one.
    pub fn hostnames(&self) -> Hostnames {
        let assigned = self.name_state().assigned().clone();
        Hostnames { supplied: self.host_name().into(), assigned }
    }

    /// The names that event consumers know, if the lease may have others after a newer message.
    pub(crate) fn names_outdated_by(&self, newer: &Details) -> Option<Hostnames> {
        if let Some(reported) = self.name_state().deferred_from() {
            return Some(reported.clone());
        }
        let is_renamed = !newer.host_name().is_empty() && newer.host_name() != self.host_name();
        (is_renamed || self.name_state().is_changed_by(newer.name_state()))
            .then(|| self.hostnames())
    }

    /// Option 60. Empty for IPv6.
    pub fn vendor_class_identifier(&self) -> &[u8] {
        match self {
            Details::V4(lease) => lease.vendor_class_identifier(),
            Details::V6(_) => &[],
        }
    }

    /// The relay agent that last relayed a DHCPv4 request from another address than its giaddr.
    pub fn relay_source(&self) -> Option<RelaySource> {
        match self {
            Details::V4(lease) => lease.relay_source(),
            Details::V6(_) => None,
        }
    }

    /// Sets [`Details::relay_source`]. IPv6 leases have none.
    pub fn set_relay_source(&mut self, relay_source: Option<RelaySource>) {
        if let Details::V4(lease) = self {
            lease.set_relay_source(relay_source);
        }
    }

    /// A sub-option of option 82, or the DHCPv6 relay option with the same meaning.
    #[inline]
    pub fn relay_sub_option(&self, code: u8) -> Option<&[u8]> {
        match self {
            Details::V4(lease) => relay_sub_option(lease.relay_agent_information(), code),
            Details::V6(lease) => lease.path().sub_option(code),
        }
    }

    /// Takes the details of a newer message. Those that it lacks stay as they were.
    pub fn update(&mut self, newer: Details) {
        match (self, newer) {
            (Details::V4(known), Details::V4(newer)) => known.update(&newer),
            (Details::V6(known), Details::V6(newer)) if known.duid() == newer.duid() => {
                known.update(newer);
            }
            (known, newer) => *known = newer,
        }
    }

    /// These details, with those of `older` that they lack.
    pub fn or(self, older: Option<&Details>) -> Details {
        let Some(mut details) = older.cloned() else { return self };
        details.update(self);
        details
    }

    /// False if the IPv6 prefix or the DUID differs.
    pub(crate) fn is_same_lease(&self, other: &Details) -> bool {
        self.v6().map(|it| (it.prefix, it.duid())) == other.v6().map(|it| (it.prefix, it.duid()))
    }

    /// True if a newer message came from the same line, or does not tell its line.
    pub(crate) fn is_line_of(&self, newer: &Details) -> bool {
        if let (Some(known), Some(newer)) = (self.v6(), newer.v6()) {
            return newer.path().is_empty() || newer.path().has_subscriber_of(known.path());
        }
        let information = newer.relay_agent_information();
        information.is_empty() || information == self.relay_agent_information()
    }

    /// A copy for a history record or a conflict, which store no name state.
    pub(crate) fn to_ipv6(&self) -> Option<Box<Details6>> {
        let mut lease = Box::new(self.v6()?.clone());
        lease.device.set_name_state(NameState::default());
        Some(lease)
    }
}
