//! Queries and answers of draft-ietf-dhc-leasequery-01, the dialect before RFC 4388.
//!
//! DHCPKNOWN describes an address whether it is leased or not. It has option 51 only if the address
//! is leased. With the R flag, reservations are found too, for addresses and clients without a
//! lease.
//!
//! The draft permits an option 82 that is made from the configuration for devices without DHCP
//! (L-41). This is not supported, because the configuration does not know where such a device is
//! attached.

use super::{AnswerPlan, write_associated};
use crate::leasequery::binding_options::{self, OF_THE_LEASE, PermittedOptions};
use crate::leasequery::query::{Finding, FoundBinding, UdpQuery, by_zero_chaddr, hardware_key};
use crate::policy::parameters::Parameters;
use replication_ledger::{ClientKey, LeasequerySettings, ReservationKey, Reserved, VpnAddress};
use server_wire::{Header, Message, MessageWriter, OptionCode, Written};

/// Returns the key of the query. `None` if there is none.
// [L-21] [L-22] There is at least one key, and ciaddr comes before the others. [L-24] All of them
// are supported.
pub(super) fn read<'m>(message: &Message<'_>) -> Option<UdpQuery<'m>> {
    let header = &message.header;
    if !header.ciaddr.is_unspecified() {
        return Some(UdpQuery::Address(header.ciaddr));
    }
    let client = message
        .client_identifier()
        .map(|identifier| ClientKey::from_identifier(identifier.as_octets()));
    match (hardware_key(message), client) {
        (Some(hardware), Some(client)) => {
            Some(UdpQuery::HardwareAndClientIdentifier(hardware, client))
        }
        (Some(hardware), None) => Some(UdpQuery::Hardware(hardware)),
        (None, Some(client)) => Some(UdpQuery::ClientIdentifier(client)),
        (None, None) => by_zero_chaddr(message),
    }
}

/// True if the R flag is set.
pub(super) fn wants_reservations(settings: &LeasequerySettings, message: &Message<'_>) -> bool {
    message.header.flags & settings.numbers.flag_reservation != 0
}

/// Writes the answer to the end of `buffer`.
// [L-28] Every valid query gets an answer.
pub(super) fn write<'b>(plan: &'b AnswerPlan<'_>, buffer: &'b mut Vec<u8>) -> Written<'b> {
    let mut header = plan.header();
    let flag_reservation = plan.leasequery().numbers.flag_reservation;
    header.flags &= !flag_reservation;
    match &plan.finding {
        // [L-27] The answer has no option except its type.
        Finding::Unknown => plan.begin(buffer, &header).finish(),
        Finding::Active(found) | Finding::Past(found) => {
            // [L-34] [L-39] The answer has the address and its last client. While a lease runs,
            // that is the client of the lease.
            header.ciaddr = found.binding.address.ip;
            header.set_chaddr(found.binding.hardware.htype(), found.binding.hardware.octets());
            let mut writer = plan.begin(buffer, &header);
            write_binding(&mut writer, plan, found);
            writer.finish()
        }
        Finding::Unassigned(address) => write_unused(plan, *address, None, header, buffer),
        Finding::Reserved(subnet, reservation) => {
            // [L-32] The main information comes from a reservation.
            header.flags |= flag_reservation;
            let address = VpnAddress { vpn: subnet.vpn.number(), ip: reservation.address };
            write_unused(plan, address, Some(Reserved::Reservation(reservation)), header, buffer)
        }
        Finding::Host(address, host) => {
            header.flags |= flag_reservation;
            write_unused(plan, *address, Some(Reserved::Host(host)), header, buffer)
        }
    }
}

// `finish` returns the options that do not fit.
fn write_binding<'b>(
    writer: &mut MessageWriter<'b>,
    plan: &'b AnswerPlan<'_>,
    found: &'b FoundBinding<'_>,
) {
    let numbers = &plan.leasequery().numbers;
    let permitted = PermittedOptions::from_settings(plan.leasequery());
    let options = plan.options_of(found);
    let mut requested = plan.message.parameter_request_list().peekable();
    let anything = requested.peek().is_none();
    if anything || plan.is_asked_for(OptionCode::RELAY_AGENT_INFORMATION) {
        // [L-40] This is the newest stored value, whether the address is leased or not.
        binding_options::write_option(writer, &options, OptionCode::RELAY_AGENT_INFORMATION);
    }
    let _ = writer.option_address(OptionCode::SERVER_IDENTIFIER, plan.server_identifier);
    let mut write = |code: OptionCode| {
        if code.0 == numbers.associated_ip {
            // This option comes last, because it may fill the message.
        } else if code.0 == numbers.client_last_transaction_time {
            // [L-43] The value is in seconds before now.
            let _ = writer.option_u32(code, options.age_seconds());
        } else if code.0 == numbers.client_requested_host_name {
            write_requested_host_name(writer, found, code);
        } else {
            // [L-37] [L-38] [L-42] There are times while a lease runs, and all other known values.
            binding_options::write_option(writer, &options, code);
        }
    };
    if anything {
        // The draft has no rule for a query without a parameter request list, so the answer has the
        // options of RFC 4388. Associated-ip is sent only if it is requested.
        let times = [numbers.client_last_transaction_time, numbers.client_requested_host_name];
        let of_draft = times.into_iter().map(OptionCode);
        OF_THE_LEASE.into_iter().chain(of_draft).chain(permitted.iter()).for_each(&mut write);
    } else {
        requested.for_each(&mut write);
    }
    let code = OptionCode(numbers.associated_ip);
    if plan.is_asked_for(code) {
        // [L-36] The newest transaction is first.
        write_associated(writer, plan, found.binding.address, &found.associated, code);
    }
}

// [L-44] This is the name that the client requested. The name that it got is in option 12.
fn write_requested_host_name(
    writer: &mut MessageWriter<'_>,
    found: &FoundBinding<'_>,
    code: OptionCode,
) {
    if !found.binding.details.host_name().is_empty() {
        let _ = writer.option(code, found.binding.details.host_name());
    }
}

/// Writes the answer for an address that was never leased: the client of its reservation, and the
/// options that this client would get.
fn write_unused<'b>(
    plan: &AnswerPlan<'_>,
    address: VpnAddress,
    reserved: Option<Reserved<'_>>,
    mut header: Header,
    buffer: &'b mut Vec<u8>,
) -> Written<'b> {
    let keys = match reserved {
        Some(reserved) => reserved.keys(),
        None => &[],
    };
    // Of several keys of a host, that of the query comes first.
    let cards = keys.iter().filter_map(|key| match key {
        ReservationKey::Hardware(hardware) => Some(hardware),
        _ => None,
    });
    let identifiers = keys.iter().filter_map(|key| match key {
        ReservationKey::ClientIdentifier(identifier) => Some(&identifier[..]),
        _ => None,
    });
    let asked = plan.message.option(OptionCode::CLIENT_IDENTIFIER);
    let identifier = identifiers.min_by_key(|identifier| Some(*identifier) != asked);
    header.ciaddr = address.ip;
    match cards.min_by_key(|card| card.octets() != plan.message.header.chaddr()) {
        Some(hardware) => header.set_chaddr(hardware.htype(), hardware.octets()),
        // No device is known.
        None => header.set_chaddr(0, &[]),
    }
    let permitted = PermittedOptions::from_settings(plan.leasequery());
    let subnet = plan.settings.subnet_of(address);
    let parameters =
        subnet.map(|subnet| Parameters::for_unused(plan.settings, subnet, reserved, address.ip));
    let mut writer = plan.begin(buffer, &header);
    let _ = writer.option_address(OptionCode::SERVER_IDENTIFIER, plan.server_identifier);
    let mut write = |code: OptionCode| match (identifier, &parameters) {
        (Some(identifier), _) if code == OptionCode::CLIENT_IDENTIFIER => {
            let _ = writer.option(code, identifier);
        }
        (_, Some(parameters)) if permitted.contains(code) => parameters.write(&mut writer, code),
        _ => {}
    };
    let mut requested = plan.message.parameter_request_list().peekable();
    match requested.peek() {
        Some(_) => requested.for_each(&mut write),
        None => {
            std::iter::once(OptionCode::CLIENT_IDENTIFIER)
                .chain(permitted.iter())
                .for_each(&mut write);
        }
    }
    writer.finish()
}
