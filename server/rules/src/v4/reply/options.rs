//! Writes the options of a DHCPOFFER or DHCPACK in their order.
//!
//! First come the options that every such message has, then those that the client requested, in its
//! order. Then follow the other options that are configured for this client and this subnet, as far
//! as there is room. Values are written from the configuration into the message without copies in
//! between.

use crate::policy::parameters::Parameters;
use crate::v4::reply::ReplyPlan;
use crate::v4::reply::fqdn;
use crate::v4::subnet_selection::vpn_named;
use replication_ledger::{OptionValue, Sending, Settings, Subnet};
use server_wire::{Message, MessageType, MessageWriter, OptionCode, OptionSet, SubOptionCode};
use std::borrow::Cow;
use std::net::Ipv4Addr;

/// Option 116: DoNotAutoConfigure (RFC 2563 section 2.1).
const DO_NOT_AUTO_CONFIGURE: u8 = 0;

/// Returns the request's option 82 as the reply has it.
// [O-01] The option is returned completely, whatever the relay agent sent. [O-49] That includes the
// VPN, because a message with an unknown VPN is not answered [O-52]. [O-50] Only VSS-Control is
// removed, which shows the relay agent that its VPN was used.
pub(crate) fn option_82_for_relay<'a>(
    message: &'a Message<'_>,
    settings: &Settings,
) -> Option<Cow<'a, [u8]>> {
    let raw = message.option_82_to_echo()?;
    let trusted = message.relay_agent_information();
    let Some(information) = trusted.filter(|it| settings.packet_rules.vss && it.vss_control())
    else {
        return Some(raw.into());
    };
    let mut rest = Vec::with_capacity(raw.len());
    information.raw_without(&[SubOptionCode::VSS_CONTROL], &mut rest);
    (!rest.is_empty()).then_some(rest.into())
}

/// Reserves the end of the message for the request's option 82.
pub(crate) fn relay_agent_information<'b>(
    writer: &mut MessageWriter<'b>,
    message: &'b Message<'_>,
    settings: &Settings,
) {
    if let Some(raw) = option_82_for_relay(message, settings) {
        // `finish` returns the options that do not fit.
        let _ = writer.relay_agent_information(raw);
    }
}

/// Writes every option except 82. `finish` returns those that do not fit.
pub(crate) fn write(writer: &mut MessageWriter<'_>, plan: &ReplyPlan<'_>) {
    if let Some(message_type) = plan.message_type {
        write_terms(writer, plan, message_type);
    }
    let message = plan.message;
    // [H-28] [O-26] RFC 6842: the client identifier is returned unchanged if the client sent one.
    if let Some(identifier) = message.option(OptionCode::CLIENT_IDENTIFIER) {
        let _ = writer.option(OptionCode::CLIENT_IDENTIFIER, identifier);
    }
    write_vss(writer, message, plan.settings);
    if let Some(parameters) = plan.parameters {
        if plan.message_type.is_some() && parameters.subnet.clients.fqdn {
            // Without a promise there are no DNS updates.
            let address = plan.granted_times.map_or(Ipv4Addr::UNSPECIFIED, |_| plan.yiaddr);
            fqdn::write(writer, message, &parameters, address);
        }
        write_without_address(writer, plan, &parameters);
        // RFC 3011 section 2: the option is always returned unchanged, unless it is switched off.
        // Messages with an unknown subnet are dropped before.
        if let Some(subnet) = message.option(OptionCode::SUBNET_SELECTION)
            && parameters.settings.packet_rules.subnet_selection
        {
            let _ = writer.option(OptionCode::SUBNET_SELECTION, subnet);
        }
        write_parameters(writer, message, &parameters);
    }
}

// [H-25] The options 53, 54 and the lease time. The answer to a DHCPINFORM has no times.
fn write_terms(writer: &mut MessageWriter<'_>, plan: &ReplyPlan<'_>, message_type: MessageType) {
    // The discriminants of the assigned types are their numbers minus one.
    let _ = writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, message_type as u8 + 1);
    let _ = writer.option_address(OptionCode::SERVER_IDENTIFIER, plan.server_identifier);
    // [O-28] Only this DHCPACK has the option. [O-29] It makes no difference if the client lists it
    // in option 55.
    if plan.rapid_commit {
        let _ = writer.option(OptionCode::RAPID_COMMIT, &[]);
    }
    let Some(granted_times) = plan.granted_times else { return };
    let _ = writer.option_u32(OptionCode::IP_ADDRESS_LEASE_TIME, granted_times.lease_seconds);
    if let Some(seconds) = granted_times.renewal_seconds {
        let _ = writer.option_u32(OptionCode::RENEWAL_TIME, seconds);
    }
    if let Some(seconds) = granted_times.rebinding_seconds {
        let _ = writer.option_u32(OptionCode::REBINDING_TIME, seconds);
    }
}

// [O-53] The option is returned unchanged, requested or not, because it was used. If it could not
// be used, there is no reply. [O-54] If the relay agent names a VPN too, the option has that one.
fn write_vss(writer: &mut MessageWriter<'_>, message: &Message<'_>, settings: &Settings) {
    let by_relay = || message.relay_agent_information()?.get(SubOptionCode::VSS);
    if settings.packet_rules.vss
        && message.option(OptionCode::VSS).is_some()
        && let Some(used) = vpn_named(message, by_relay(), settings)
    {
        let _ = writer.option(OptionCode::VSS, used);
    }
}

/// Writes the options for a client that gets no IPv4 address.
fn write_without_address(
    writer: &mut MessageWriter<'_>,
    plan: &ReplyPlan<'_>,
    parameters: &Parameters<'_>,
) {
    let message = plan.message;
    // [O-59] The option is requested and configured, so it must be in the reply. It comes before
    // options that may be left out.
    if parameters.prefers_ipv6(message)
        && let Some(seconds) = parameters.configured(OptionCode::IPV6_ONLY_PREFERRED)
    {
        let _ = writer.option(OptionCode::IPV6_ONLY_PREFERRED, &seconds);
    }
    // [O-60] The client gets no address, and must not choose a link-local one.
    if plan.message_type == Some(MessageType::Offer)
        && plan.yiaddr.is_unspecified()
        && prevents_auto_configuration(message, parameters.subnet)
    {
        let _ = writer.option_u8(OptionCode::AUTO_CONFIGURE, DO_NOT_AUTO_CONFIGURE);
    }
}

/// True if the client would choose a link-local address, but must not.
pub(crate) fn prevents_auto_configuration(message: &Message<'_>, subnet: &Subnet) -> bool {
    !subnet.clients.auto_configure && message.option(OptionCode::AUTO_CONFIGURE).is_some()
}

fn write_parameters(
    writer: &mut MessageWriter<'_>,
    message: &Message<'_>,
    parameters: &Parameters<'_>,
) {
    // One pass over the levels shows which options have a value. Only these are searched, once.
    let for_everybody = &parameters.settings.options[..];
    let mut unwritten = OptionSet::from_iter([OptionCode::SUBNET_MASK, OptionCode::HOST_NAME]);
    let mut has_always = false;
    parameters.nearer_options().chain(for_everybody).for_each(|option| {
        unwritten.insert(OptionCode(option.code));
        has_always |= option.sending == Sending::Always;
    });
    // [O-36] A client that requests classless routes and gets them must not get routers and static
    // routes.
    let classless = OptionCode::CLASSLESS_STATIC_ROUTES;
    let rules = &parameters.subnet.clients;
    if unwritten.contains(classless)
        && !rules.routers_with_routes
        && message.parameter_request_list().any(|code| code == classless)
        && parameters.configured(classless).is_some()
    {
        unwritten.remove(OptionCode::ROUTERS);
        unwritten.remove(OptionCode::STATIC_ROUTES);
    }
    let mut put = |code: OptionCode| {
        if unwritten.contains(code) {
            unwritten.remove(code);
            parameters.write(writer, code);
        }
    };
    let mut asked = false;
    // [H-39] The options are in the client's order.
    for code in message.parameter_request_list() {
        asked = true;
        if code == OptionCode::ROUTERS {
            // RFC 2132 section 3.3: the mask comes before the routers.
            put(OptionCode::SUBNET_MASK);
        }
        put(code);
    }
    put(OptionCode::SUBNET_MASK);
    // [H-38] Options of this client and this subnet are sent even if they are not requested.
    // Options of the whole cluster are sent only to a client that requests none in particular.
    // Option 108 must be requested (RFC 8925 section 3.3).
    let mut put_unasked = |option: &OptionValue| {
        if option.code != OptionCode::IPV6_ONLY_PREFERRED.0 {
            put(OptionCode(option.code));
        }
    };
    if has_always {
        let all = parameters.nearer_options().chain(for_everybody);
        all.filter(|option| option.sending == Sending::Always).for_each(&mut put_unasked);
    }
    if let Some(codes) = rules.unrequested_options.as_ref().filter(|_| asked) {
        let codes = codes.iter().map(|code| OptionCode(*code));
        codes.filter(|code| *code != OptionCode::IPV6_ONLY_PREFERRED).for_each(put);
    } else {
        parameters.nearer_options().for_each(&mut put_unasked);
        if !asked {
            for_everybody.iter().for_each(put_unasked);
        }
        if parameters.host_name().is_some() {
            put(OptionCode::HOST_NAME);
        }
    }
    if let Some(class) = parameters.vendor_class {
        // [H-40] The option shows the client for which vendor class its options are.
        let _ = writer.option(OptionCode::VENDOR_CLASS_IDENTIFIER, &class.identifier);
    }
}

/// True for options that cannot be configured. They belong to the protocol, or no reply may have
/// them [H-26].
pub(crate) fn is_servers_own(code: OptionCode) -> bool {
    matches!(
        code,
        OptionCode::REQUESTED_IP_ADDRESS
            | OptionCode::IP_ADDRESS_LEASE_TIME
            | OptionCode::OPTION_OVERLOAD
            | OptionCode::DHCP_MESSAGE_TYPE
            | OptionCode::SERVER_IDENTIFIER
            | OptionCode::PARAMETER_REQUEST_LIST
            | OptionCode::MAXIMUM_DHCP_MESSAGE_SIZE
            | OptionCode::RENEWAL_TIME
            | OptionCode::REBINDING_TIME
            | OptionCode::CLIENT_IDENTIFIER
            | OptionCode::RAPID_COMMIT
            | OptionCode::RELAY_AGENT_INFORMATION
            | OptionCode::SUBNET_SELECTION
            | OptionCode::CLIENT_FQDN
            | OptionCode::AUTO_CONFIGURE
            | OptionCode::VSS
    )
}
