//! Queries and answers of RFC 4388, and of RFC 6148, which adds a key.

use super::{AnswerPlan, UdpDialect, write_associated};
use crate::leasequery::binding_options::{self, OF_THE_LEASE, PermittedOptions};
use crate::leasequery::query::{Finding, FoundBinding, UdpQuery, by_zero_chaddr, hardware_key};
use replication_ledger::ClientKey;
use server_wire::{Message, MessageWriter, OptionCode, SubOptionCode, Written};

/// Returns the key of the query. `None` if the message is no query of these documents.
// A query with several of the three keys of RFC 4388 is dropped and counted.
// [M-10] With one of them, option 82 is ignored. With none, option 82 is the key.
pub(super) fn read<'m>(message: &'m Message<'m>) -> (UdpDialect, Option<UdpQuery<'m>>) {
    let header = &message.header;
    let by_address = !header.ciaddr.is_unspecified();
    let query = match (by_address, hardware_key(message), message.client_identifier()) {
        (true, None, None) => Some(UdpQuery::Address(header.ciaddr)),
        (false, Some(hardware), None) => Some(UdpQuery::Hardware(hardware)),
        (false, None, Some(identifier)) => {
            Some(UdpQuery::ClientIdentifier(ClientKey::from_identifier(identifier.as_octets())))
        }
        (false, None, None) => match (remote_id(message), by_zero_chaddr(message)) {
            (None, Some(query)) => Some(query),
            (remote_id, _) => return (UdpDialect::Rfc6148, remote_id.map(UdpQuery::RemoteId)),
        },
        _ => None,
    };
    (UdpDialect::Rfc4388, query)
}

/// Returns the remote-id if option 82 has nothing else.
// RFC 6148 section 4.1 permits no other sub-option.
fn remote_id<'m>(message: &'m Message<'m>) -> Option<&'m [u8]> {
    let information = message.relay_agent_information()?;
    let mut sub_options = information.iter();
    match (sub_options.next()?, sub_options.next()) {
        ((SubOptionCode::REMOTE_ID, value), None) => Some(value),
        _ => None,
    }
}

/// Writes the answer to the end of `buffer`.
pub(super) fn write<'b>(plan: &'b AnswerPlan<'_>, buffer: &'b mut Vec<u8>) -> Written<'b> {
    let mut header = plan.header();
    let found = match &plan.finding {
        Finding::Active(found) => found,
        // The answer has no option except its type.
        _ => {
            let mut writer = plan.begin(buffer, &header);
            let asked = plan.message.option(OptionCode::RELAY_AGENT_INFORMATION);
            if let (UdpDialect::Rfc6148, Some(asked)) = (plan.dialect, asked) {
                // [M-08] The key is added, because the header has no field for it. It arrived in
                // one message, so it fits into one.
                let _ = writer.relay_agent_information(asked);
            }
            return writer.finish();
        }
    };
    // This is the client of the address.
    header.ciaddr = found.binding.address.ip;
    header.set_chaddr(found.binding.hardware.htype(), found.binding.hardware.octets());
    let mut writer = plan.begin(buffer, &header);
    write_binding(&mut writer, plan, found);
    writer.finish()
}

// `finish` returns the options that do not fit. [M-09] An answer by remote-id is like the others.
fn write_binding<'b>(
    writer: &mut MessageWriter<'b>,
    plan: &'b AnswerPlan<'_>,
    found: &'b FoundBinding<'_>,
) {
    let permitted = PermittedOptions::from_settings(plan.leasequery());
    let options = plan.options_of(found);
    let requested = || plan.message.parameter_request_list();
    let anything = requested().next().is_none();
    if anything || plan.is_asked_for(OptionCode::RELAY_AGENT_INFORMATION) {
        binding_options::write_option(writer, &options, OptionCode::RELAY_AGENT_INFORMATION);
    }
    let _ = writer.option_address(OptionCode::SERVER_IDENTIFIER, plan.server_identifier);
    // The options about the lease come before the list of addresses, which may fill the message.
    // All others come after the list, because they are optional.
    if anything {
        OF_THE_LEASE.into_iter().for_each(|code| {
            binding_options::write_option(writer, &options, code);
        });
    } else {
        requested().filter(|code| OF_THE_LEASE.contains(code)).for_each(|code| {
            binding_options::write_option(writer, &options, code);
        });
    }
    let (ciaddr, associated) = (found.binding.address, &found.associated);
    write_associated(writer, plan, ciaddr, associated, OptionCode::ASSOCIATED_IP);
    if anything {
        // Without a parameter request list, the answer also has the options that the client
        // received.
        permitted.iter().for_each(|code| binding_options::write_option(writer, &options, code));
    } else {
        requested().for_each(|code| binding_options::write_option(writer, &options, code));
    }
}
