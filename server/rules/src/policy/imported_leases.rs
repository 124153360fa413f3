//! Finds the limits that an imported lease counts toward.
//!
//! A lease file has only a part of the client's message, and a missing value may just not have been
//! recorded. So every test has three results: true, false and unknown (`None`). A lease counts only
//! where that is certain, because a wrong count would refuse another client.

use crate::network_index::NetworkIndex;
use crate::policy::classes::ClassSet;
use crate::policy::hosts::find_host_of_lease;
use crate::policy::keys::KeyValues;
use replication_ledger::{
    Billing, Bind, Class, ClassNumber, Condition, Field, FieldBuffer, Fields, IaType,
    ImportedLease, KeyDefinition, LedgerView, Question, ReservationKey, Reserved, Settings,
    StoredFields, ValueBuffer,
};
use server_wire::{OptionCode, v6};
use std::net::IpAddr;

const OPTION_82: u8 = OptionCode::RELAY_AGENT_INFORMATION.0;
const CLIENT_IDENTIFIER: u8 = OptionCode::CLIENT_IDENTIFIER.0;
const DUID: u16 = v6::OptionCode::CLIENT_ID.0;

/// Makes a lease count toward the limits of its client's classes. Returns false if a further limit
/// may apply, but the lease lacks the data to tell. `index` is that of the view's settings.
pub fn count_toward_limits(
    lease: &mut ImportedLease,
    billing: Option<&Billing>,
    view: &impl LedgerView,
    index: &NetworkIndex,
) -> bool {
    let settings = &view.globals().settings;
    let ia_type = lease.bind.details.v6().map(|lease| IaType::of(lease.prefix));
    let has_limit = |class: &Class| {
        total(class, ia_type).is_some() || limited_key(class, ia_type, settings).is_some()
    };
    if lease.is_declined || !settings.classes.iter().any(has_limit) {
        return true;
    }
    let client = ImportedClient::new(&lease.bind, settings, index);
    let is_reserved = Reserved::of(view, lease.bind.address).is_some();
    let memberships = client.memberships(billing, is_reserved, view);
    let mut numbers = Vec::new();
    let mut is_complete = true;
    for (position, class) in settings.classes.iter().enumerate() {
        let is_member = memberships.get(position);
        if is_member == Some(false) {
            continue;
        }
        let mut counters = Vec::from_iter(total(class, ia_type).map(Some));
        if let Some(key) = limited_key(class, ia_type, settings).filter(|_| !is_reserved) {
            let number = |value: &[u8]| ClassNumber::of_key(&class.name, ia_type, value);
            match client.value_of(key) {
                Some(value) => counters.extend(value.map(|value| Some(number(&value)))),
                None => counters.push(subclass(billing, class, key).map(number)),
            }
        }
        for counter in counters {
            let certain = counter.filter(|_| is_member.is_some());
            is_complete &= certain.is_some();
            numbers.extend(certain);
        }
    }
    // dhcpd counts a lease in only one class.
    is_complete |= billing.is_some() && !numbers.is_empty();
    lease.bind.classes = numbers.into_iter().collect();
    is_complete
}

fn total(class: &Class, ia_type: Option<IaType>) -> Option<ClassNumber> {
    ia_type.map_or_else(|| class.limited(), |ia_type| class.limited6(ia_type))
}

fn limited_key<'s>(
    class: &Class,
    ia_type: Option<IaType>,
    settings: &'s Settings,
) -> Option<&'s KeyDefinition> {
    let limit = class.key_limit.filter(|limit| limit.max(ia_type).is_some())?;
    settings.keys.get(usize::from(limit.key))
}

/// Returns the old server's value of a class's key. It is of no use if it depends on the relay agent:
/// the next unicast renewal would lack the same data, and appear to come from another subscriber.
fn subclass<'b>(
    billing: Option<&'b Billing>,
    class: &Class,
    key: &KeyDefinition,
) -> Option<&'b [u8]> {
    let is_of_relay = |field| {
        matches!(field, Field::RelayAddress | Field::RelaySubOption(_) | Field::Option(OPTION_82))
    };
    let billing = billing.filter(|billing| billing.class == class.name)?;
    billing.subclass.as_deref().filter(|_| !key.value.fields().any(is_of_relay))
}

/// The classes that a client is in, and those that it may be in.
#[derive(Default)]
struct Memberships {
    certain: ClassSet,
    unknown: ClassSet,
}

impl Memberships {
    fn get(&self, position: usize) -> Option<bool> {
        (!self.unknown.contains(position)).then(|| self.certain.contains(position))
    }
}

/// What a lease file says about a client.
struct ImportedClient<'a> {
    bind: &'a Bind,
    settings: &'a Settings,
    index: &'a NetworkIndex,
    /// The positions of the subnets on the client's link. Empty if the link is unknown.
    link: &'a [usize],
}

impl<'a> ImportedClient<'a> {
    fn new(bind: &'a Bind, settings: &'a Settings, index: &'a NetworkIndex) -> Self {
        let link = match bind.details.v6() {
            None => settings.subnet_position(bind.address).map(|subnet| index.link(subnet)),
            Some(lease) => (settings.ipv6.subnet_position(lease.vpn(), lease.link()))
                .map(|subnet| index.v6.link(subnet)),
        };
        ImportedClient { bind, settings, index, link: link.unwrap_or_default() }
    }

    fn stored(&self) -> StoredFields<'a> {
        let Bind { client, hardware, giaddr, details, .. } = self.bind;
        StoredFields { client, hardware, giaddr: *giaddr, details }
    }

    fn is_ipv6(&self) -> bool {
        self.bind.details.v6().is_some()
    }

    fn memberships(
        &self,
        billing: Option<&Billing>,
        is_reserved: bool,
        view: &impl LedgerView,
    ) -> Memberships {
        let (settings, hosts) = (self.settings, view.hosts());
        let mut keys = KeyValues::new(settings, |key| self.value_of(key).flatten());
        let lease = (self.bind.address, self.stored());
        let host = find_host_of_lease(lease, &mut keys, hosts, settings, self.index);
        let may_have_other_host = (settings.keys.iter())
            .any(|key| hosts.key_uses(key.name.as_bytes()) > 0 && self.value_of(key).is_none());
        let is_known = || match host.is_some() || is_reserved {
            true => Some(true),
            false => (!may_have_other_host && !self.may_have_reservation()).then_some(false),
        };
        let mut memberships = Memberships::default();
        let classes = settings.classes.iter().enumerate();
        for (position, class) in classes.filter(|(_, class)| class.family.has(self.is_ipv6())) {
            let is_assigned = keys.assigns_class(host, &class.name)
                || billing.is_some_and(|billing| billing.class == class.name);
            let matches = class.condition.outcome(|question| match question {
                Question::Member(earlier) => memberships.get(usize::from(*earlier)),
                Question::Known => is_known(),
                _ => self.answer(question),
            });
            if is_assigned || matches == Some(true) {
                memberships.certain.insert(position);
            } else if matches.is_none() || may_have_other_host {
                memberships.unknown.insert(position);
            }
        }
        memberships
    }

    /// True if a reservation in network.toml may be for this client.
    fn may_have_reservation(&self) -> bool {
        let may_fit = |key: &ReservationKey| match key {
            ReservationKey::Matching(_) => true,
            ReservationKey::Duid(duid) => {
                self.bind.details.v6().is_some_and(|lease| *lease.duid() == **duid)
            }
            _ => {
                key.names_client(&self.bind.client, &self.bind.hardware)
                    || key.is_line_of(self.stored(), self.settings)
            }
        };
        self.link.is_empty()
            || self.link.iter().any(|subnet| match self.is_ipv6() {
                false => (self.settings.subnets[*subnet].reservations.iter())
                    .any(|reservation| may_fit(&reservation.key)),
                true => (self.settings.ipv6.subnets[*subnet].reservations.iter())
                    .any(|reservation| may_fit(&reservation.key)),
            })
    }

    /// Returns `None` if the value is unknown, and `Some(None)` if the client does not have the key.
    fn value_of(&self, key: &KeyDefinition) -> Option<Option<ValueBuffer>> {
        let outcome = |condition: &Condition| condition.outcome(|question| self.answer(question));
        if !key.family.has(self.is_ipv6()) || !key.condition.as_ref().map_or(Some(true), outcome)? {
            return Some(None);
        }
        key.value.fields().all(|field| self.has(field)).then(|| key.value_for(self, |_| true))
    }

    fn answer(&self, question: &Question) -> Option<bool> {
        question.fields().all(|field| self.has(field)).then(|| question.holds_for(self))
    }

    /// True if the lease shows the value of a field, or that the client's message lacked it.
    fn has(&self, field: Field) -> bool {
        let Bind { client, hardware, giaddr, details, .. } = self.bind;
        match (field, details.v6()) {
            (Field::HardwareAddress, _) | (Field::HardwareType | Field::HardwareLength, None) => {
                !hardware.octets().is_empty()
            }
            (Field::Subnet | Field::Network, _) => !self.link.is_empty(),
            (Field::RelayAddress, None) => !giaddr.is_unspecified(),
            (Field::Option(CLIENT_IDENTIFIER), None) => client.identifier().is_some(),
            (Field::RelaySubOption(_) | Field::Option(OPTION_82), None) => {
                !details.relay_agent_information().is_empty()
            }
            (Field::Option6(DUID), Some(_)) => true,
            (Field::RelaySubOption(_) | Field::Relay6(_) | Field::LinkAddress, Some(lease)) => {
                !lease.path().is_empty()
            }
            _ => false,
        }
    }

    /// Returns the address and the shared network of the link's lowest subnet.
    fn lowest_subnet(&self) -> Option<(IpAddr, Option<&'a str>)> {
        let subnets = self.link.iter().map(|position| match self.is_ipv6() {
            false => {
                let subnet = &self.settings.subnets[*position];
                (subnet.prefix.address.into(), subnet.network.as_deref())
            }
            true => {
                let subnet = &self.settings.ipv6.subnets[*position];
                (subnet.prefix.address.into(), subnet.network.as_deref())
            }
        });
        subnets.min()
    }
}

impl Fields for ImportedClient<'_> {
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        let Bind { client, hardware, giaddr, details, .. } = self.bind;
        let path = details.v6().map(|lease| lease.path());
        Some(match field {
            Field::HardwareAddress => hardware.octets(),
            Field::HardwareType => copy(buffer, &[hardware.htype()]),
            Field::HardwareLength => copy(buffer, &[hardware.octets().len() as u8]),
            Field::Subnet => match self.lowest_subnet()?.0 {
                IpAddr::V4(address) => copy(buffer, &address.octets()),
                IpAddr::V6(address) => copy(buffer, &address.octets()),
            },
            Field::Network => self.lowest_subnet()?.1?.as_bytes(),
            Field::RelayAddress => copy(buffer, &giaddr.octets()),
            Field::Option(CLIENT_IDENTIFIER) => client.identifier()?,
            Field::Option(OPTION_82) => details.relay_agent_information(),
            Field::RelaySubOption(code) => details.relay_sub_option(code)?,
            Field::Option6(DUID) => details.v6()?.duid(),
            Field::Relay6(code) => path?.option(code)?,
            Field::LinkAddress => copy(buffer, &path?.link_address()?.octets()),
            _ => return None,
        })
    }
}

fn copy<'b>(buffer: &'b mut FieldBuffer, octets: &[u8]) -> &'b [u8] {
    buffer[..octets.len()].copy_from_slice(octets);
    &buffer[..octets.len()]
}
