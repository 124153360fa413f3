//! Shows an operator what a new configuration will do to leases and addresses, before it is
//! applied.

use super::configure::ConfigEnds;
use crate::hosts::reserved::reserved_for;
use crate::view::LedgerView;
use crate::{
    Binding, ConfiguredKeys, KeyRange, KeyUse, Layout, LeaseKey, Reservation, ReservationKey,
    Settings,
};
use std::collections::BTreeSet;

/// The effect of a new configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigPreview {
    /// The ranges in which no active lease is renewed any more; ascending and disjoint.
    pub ended: Vec<KeyRange>,
    /// The addresses that are reserved now and were not before. Their leases are renewed only for
    /// the clients of the reservations.
    pub reserved: Vec<LeaseKey>,
    /// The number of addresses that new clients can get now, and could not get before.
    pub freed: u64,
    /// Like `ended`, for IPv6. The other fields above are about IPv4 only.
    pub ended6: Vec<KeyRange>,
    /// The keys whose leases must be over before new IPv6 pools or reservations can be used [AV-S3].
    pub overlapped6: Vec<KeyRange>,
}

impl ConfigPreview {
    /// Compares new settings with those in force.
    pub fn new(view: &impl LedgerView, after: &Settings) -> ConfigPreview {
        let (before, hosts) = (&view.globals().settings, view.hosts());
        let (spaces, keys) = ConfiguredKeys::plan(view.globals(), after);
        let layout = Layout { settings: after, spaces: &spaces, keys: &keys, hosts };
        let ConfigEnds { reservations, mut ranges, leases } = ConfigEnds::new(view, layout);
        ranges.sort_unstable();
        let is_in_range = |address: &LeaseKey| {
            let next = ranges.partition_point(|range| range.last_address() < *address);
            ranges.get(next).is_some_and(|range| range.contains(*address))
        };
        let single = reservations.into_iter().filter(|address| !is_in_range(address));
        let mut ended: Vec<KeyRange> = single.map(KeyRange::one).collect();
        ended.extend(ranges);
        ended.sort_by_key(KeyRange::first_address);
        let reserved = after.reservations().map(|(address, _)| address);
        let reserved = reserved.filter(|address| reserved_for(before, hosts, *address).is_none());
        let (mut ended6, ended): (Vec<_>, _) =
            ended.into_iter().partition(|it| spaces.is_ipv6(it.vpn));
        ended6.extend(leases.into_iter().map(KeyRange::one));
        let known: BTreeSet<KeyRange> = view.globals().configured_keys.all().collect();
        let new = keys.all().filter(|range| !known.contains(range));
        let overlapped6 = new.flat_map(|range| spaces.overlapping(range));
        let overlapped6 = overlapped6.filter(|it| view.bindings_in(*it).next().is_some()).collect();
        let free = |layout: Layout<'_>, range| layout.parts_for(range, KeyUse::Pool);
        let freed = after.pools().flat_map(|pool| free(layout, pool)).map(|part| {
            let known: u64 = free(Layout::of(view), part).map(|part| part.size()).sum();
            part.size() - known
        });
        ConfigPreview {
            ended,
            reserved: reserved.collect(),
            freed: freed.sum(),
            ended6: KeyRange::union(ended6),
            overlapped6: KeyRange::union(overlapped6),
        }
    }
}

impl Reservation {
    /// True if the client of this binding may be the one of the reservation. An expression tests a
    /// message and not a binding, so every client may be the one of a reservation with an
    /// expression.
    pub fn may_name_holder(&self, binding: &Binding, settings: &Settings) -> bool {
        match &self.key {
            ReservationKey::Hardware(_)
            | ReservationKey::ClientIdentifier(_)
            | ReservationKey::Duid(_) => self.names_holder(binding),
            ReservationKey::Matching(_) => true,
            line => line.is_line_of(binding.stored_fields(), settings),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        AddressRange, Batch, Bind, BindingState, ClientKey, Command, HardwareAddress, LogTime,
        MemberId, Outcome, Prefix, Proposal, ReferenceTable, RequestedNames, Role, Session, Subnet,
        Timestamp, apply,
    };
    use proptest::prelude::*;
    use std::net::Ipv4Addr;

    const SERVER: MemberId = MemberId(1);

    fn at(number: u32) -> Ipv4Addr {
        Ipv4Addr::from(0x0a00_0000 + number)
    }

    fn hardware(number: u8) -> HardwareAddress {
        HardwareAddress::new(1, &[2, 0, 0, 0, 0, number])
    }

    fn commit(table: &mut ReferenceTable, command: Command) -> Outcome {
        let index = table.globals().applied_index + 1;
        let commands = vec![command];
        let proposal = Proposal { member: SERVER, session: Session(1), sequence: index, commands };
        let log_time = LogTime::of(Timestamp::from_seconds(10));
        apply(table, index, Batch { log_time, proposals: vec![proposal] }).remove(0).remove(0)
    }

    /// Settings with one subnet of 16 addresses, a pool, and reservations for clients by number.
    fn settings((one, other): (u32, u32), reserved: &[(u32, u8)]) -> Settings {
        let pool = AddressRange { first: at(one.min(other)), last: at(one.max(other)) };
        let reservation = |(address, client): &(u32, u8)| {
            Reservation::new(ReservationKey::Hardware(hardware(*client)), at(*address))
        };
        let subnet = Subnet {
            pools: vec![pool],
            reservations: reserved.iter().map(reservation).collect(),
            ..Subnet::new(Prefix { address: at(0), len: 28 })
        };
        Settings { subnets: vec![subnet], ..Settings::default() }
    }

    fn any_settings() -> impl Strategy<Value = Settings> {
        let reserved = prop::collection::btree_map(0u32..16, 0u8..4, 0..4);
        ((0u32..16, 0u32..16), reserved)
            .prop_map(|(pool, reserved)| settings(pool, &reserved.into_iter().collect::<Vec<_>>()))
    }

    fn held(table: &ReferenceTable) -> Vec<LeaseKey> {
        let bindings = table.bindings_from(LeaseKey::FIRST);
        bindings.filter(|b| b.state == BindingState::Active).map(|b| b.address).collect()
    }

    proptest! {
        /// Every address has a lease if it can have one.
        #[test]
        fn the_leases_that_end_are_those_that_the_preview_names(
            before in any_settings(),
            after in any_settings(),
        ) {
            let mut table = ReferenceTable::default();
            let enroll = Command::Enroll {
                member: SERVER,
                name: "a".into(),
                role: Role::Server,
                server_identifier: None,
                key: None,
            };
            commit(&mut table, enroll);
            commit(&mut table, Command::ContactRestored { member: SERVER, session: Session(1) });
            let configure = |replaces_revision, settings: &Settings| {
                Command::Configure { replaces_revision, settings: Box::new(settings.clone()) }
            };
            commit(&mut table, configure(0, &before));
            for number in 0..16 {
                let address = LeaseKey::global(at(number));
                let reservation = before.reservation_of(address).map(|r| r.key.clone());
                let hardware = match &reservation {
                    Some(ReservationKey::Hardware(hardware)) => *hardware,
                    _ => hardware(100 + number as u8),
                };
                commit(&mut table, Command::Bind(Box::new(Bind {
                    address,
                    client: ClientKey::from_hardware(&hardware),
                    hardware,
                    lease_seconds: 600,
                    reservation,
                    giaddr: Ipv4Addr::UNSPECIFIED,
                    details: crate::Details::default(),
                    classes: Default::default(),
                    names: RequestedNames::Unsaid,
                    is_renewal: false,
                })));
            }
            let preview = ConfigPreview::new(&table, &after);
            prop_assert!(preview.ended.is_sorted_by(|a, b| a.last_address() < b.first_address()));
            let mut expected = held(&table);
            expected.retain(|address| !preview.ended.iter().any(|range| range.contains(*address)));
            let can_get = |settings: &Settings, address: &LeaseKey| {
                settings.in_pool(*address) && settings.reservation_of(*address).is_none()
            };
            let addresses = (0..16).map(|number| LeaseKey::global(at(number)));
            let freed = addresses.filter(|a| can_get(&after, a) && !can_get(&before, a)).count();
            prop_assert_eq!(preview.freed, freed as u64);
            commit(&mut table, configure(1, &after));
            prop_assert_eq!(held(&table), expected);
        }
    }
}
