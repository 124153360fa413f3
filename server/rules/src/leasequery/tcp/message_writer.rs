//! The messages of answers over TCP, for all three documents. Each is about one binding, and is
//! written directly into the output.

use super::dhcp_state::AddressState;
use super::requested_options::RequestedOptions;
use crate::leasequery::binding_options::{self, BindingOptions, Ends, PermittedOptions};
use crate::leasequery::times::ReportedTimes;
use replication_ledger::{Binding, Globals, LedgerView, MemberId, Present, Timestamp, VpnAddress};
use server_wire::options::o156_dhcp_state::DATA_SOURCE_REMOTE;
use server_wire::{
    Framing, Header, MESSAGE_LEN_MAX, Message, MessageWriter, NotWritten, Op, OptionCode,
};
use std::net::Ipv4Addr;

/// The member that answers leasequeries over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AnsweringMember {
    /// Its id. Bindings that other members promised are marked REMOTE (RFC 6926 section 6.2.8).
    pub id: MemberId,
    /// Option 54 of its answers.
    pub server_identifier: Ipv4Addr,
}

/// The header fields, framing and options that all messages of one answer share.
#[derive(Clone, Debug)]
pub(crate) struct AnswerTemplate {
    /// The header of the query.
    query: Header,
    framing: Framing,
    requested: RequestedOptions,
}

/// The settings, the member and the time for all messages.
#[derive(Debug)]
pub(crate) struct AnswerContext<'v, V> {
    pub(crate) view: &'v V,
    globals: &'v Globals,
    permitted: PermittedOptions,
    /// The member that answers.
    pub(crate) me: AnsweringMember,
    /// The time from which the times in messages count.
    pub(crate) now: Present,
}

/// The first options of a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Heading {
    /// The value of option 53.
    pub(crate) number: u8,
    /// True if the message has option 54.
    pub(crate) server_identifier: bool,
}

/// The options of a message about the whole answer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Remark<'a> {
    /// A status option.
    pub(crate) status: Option<(OptionCode, &'a [u8])>,
    /// True if the message has option 152.
    pub(crate) base_time: bool,
    /// True if the header has ciaddr and the hardware address of the query.
    pub(crate) echoes_keys: bool,
}

impl<'v, V: LedgerView> AnswerContext<'v, V> {
    /// Returns the context for messages from this view of the ledger.
    pub(crate) fn new(view: &'v V, me: AnsweringMember, now: Present) -> AnswerContext<'v, V> {
        let globals = view.globals();
        AnswerContext {
            view,
            globals,
            permitted: PermittedOptions::from_settings(&globals.settings.leasequery),
            me,
            now,
        }
    }
}

impl AnswerTemplate {
    /// Returns the template for the answer to this query.
    pub(crate) fn from_query(
        message: &Message<'_>,
        framing: Framing,
        permitted: PermittedOptions,
    ) -> AnswerTemplate {
        AnswerTemplate {
            query: message.header,
            framing,
            requested: RequestedOptions::from_message(message, permitted),
        }
    }

    /// Returns the template for the answer to a malformed query, of which only the xid is known.
    pub(crate) fn from_xid(xid: u32, framing: Framing) -> AnswerTemplate {
        let query = Header { xid, ..Header::new(Op::BootRequest) };
        AnswerTemplate { query, framing, requested: RequestedOptions::nothing() }
    }

    /// Returns the transaction identifier, which every reply has.
    pub(crate) fn xid(&self) -> u32 {
        self.query.xid
    }

    /// True if the requestor has requested this option.
    pub(crate) fn includes(&self, code: OptionCode) -> bool {
        self.requested.contains(code)
    }

    /// Writes a message about one address, with the requested options. The options that RFC 6926
    /// added to RFC 4388 are written only if `state` is given.
    pub(crate) fn about(
        &self,
        out: &mut Vec<u8>,
        context: &AnswerContext<'_, impl LedgerView>,
        heading: Heading,
        (address, binding): (VpnAddress, Option<&Binding>),
        state: Option<&AddressState>,
    ) {
        let mut header = self.header();
        // The address is in ciaddr. [B-31] chaddr is that of the last client, even if the lease has
        // ended.
        header.ciaddr = address.ip;
        if let Some(binding) = binding {
            header.set_chaddr(binding.hardware.htype(), binding.hardware.octets());
        }
        // [B-35] Option 51 is written for every state with an end, and not only for leases.
        let ends = if state.is_some() { Ends::OfStates } else { Ends::OfLeases };
        let times = binding.map(|binding| ReportedTimes::of(binding, context.view, context.now));
        let options = binding.zip(times).map(|(binding, times)| {
            BindingOptions::new(
                &context.globals.settings,
                context.permitted,
                ends,
                binding,
                times,
                context.now,
            )
        });
        self.framed(out, |buffer| {
            let mut writer = begin(buffer, &header);
            if let Some(options) = &options
                && self.includes(OptionCode::RELAY_AGENT_INFORMATION)
            {
                binding_options::write_option(
                    &mut writer,
                    options,
                    OptionCode::RELAY_AGENT_INFORMATION,
                );
            }
            heading.write(&mut writer, context);
            // [B-22] The option is always written. Without it, the requestor would take the address
            // for one of the global VPN.
            if let Some(identifier) = context.globals.vpn_identifier(address.vpn) {
                put(writer.option(OptionCode::VSS, identifier));
            }
            for code in self.requested.codes() {
                let is_written = state.is_some_and(|state| {
                    write_state(&mut writer, context.now.wall, (state, times), code)
                });
                if !is_written && let Some(options) = &options {
                    // [B-38] [B-24] Options without a value are left out. Associated-ip is not an
                    // option of a binding.
                    binding_options::write_option(&mut writer, options, code);
                }
            }
            writer.finish();
        });
    }

    /// Writes a message about the whole answer.
    pub(crate) fn remark(
        &self,
        out: &mut Vec<u8>,
        context: &AnswerContext<'_, impl LedgerView>,
        heading: Heading,
        remark: Remark<'_>,
    ) {
        let mut header = self.header();
        if remark.echoes_keys {
            header.ciaddr = self.query.ciaddr;
            header.set_chaddr(self.query.htype, self.query.chaddr());
        }
        self.framed(out, |buffer| {
            let mut writer = begin(buffer, &header);
            heading.write(&mut writer, context);
            if let Some((code, value)) = remark.status {
                put(writer.option(code, value));
            }
            if remark.base_time {
                put(writer.option_u32(OptionCode::BASE_TIME, absolute(context.now.wall)));
            }
            writer.finish();
        });
    }

    // [D-27] The xid is that of the query. flags and giaddr are as over UDP.
    fn header(&self) -> Header {
        Header {
            xid: self.query.xid,
            flags: self.query.flags,
            giaddr: self.query.giaddr,
            ..Header::new(Op::BootReply)
        }
    }

    fn framed(&self, out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
        let framed = self.framing.frame(out, write);
        // The writer writes at least a whole header and at most MESSAGE_LEN_MAX octets, which fit
        // into a frame.
        debug_assert_eq!(framed, Ok(()));
    }
}

impl Heading {
    fn write(self, writer: &mut MessageWriter<'_>, context: &AnswerContext<'_, impl LedgerView>) {
        put(writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, self.number));
        if self.server_identifier {
            put(writer.option_address(OptionCode::SERVER_IDENTIFIER, context.me.server_identifier));
        }
    }
}

// Otherwise the large writer is copied for each message.
#[inline(always)]
fn begin<'b>(buffer: &'b mut Vec<u8>, header: &Header) -> MessageWriter<'b> {
    let mut writer =
        MessageWriter::new(buffer, MESSAGE_LEN_MAX).without_padding().without_overload();
    writer.header(header);
    writer
}

/// Writes the option if RFC 6926 defines it. Returns false otherwise.
#[inline]
fn write_state(
    writer: &mut MessageWriter<'_>,
    now: Timestamp,
    (state, times): (&AddressState, Option<ReportedTimes>),
    code: OptionCode,
) -> bool {
    match code {
        // [B-32] This is the closest state of the document.
        OptionCode::DHCP_STATE => put(writer.option_u8(code, state.dhcp_state as u8)),
        // [B-33] All other times of the message count from it.
        OptionCode::BASE_TIME => put(writer.option_u32(code, absolute(now))),
        // [B-34] The value is in seconds before base-time. An address that was never leased has
        // none.
        OptionCode::START_TIME_OF_STATE => {
            if let Some(times) = times {
                put(writer.option_u32(code, now.seconds_since(times.state_since)));
            }
        }
        // [B-36] If no bit is set, the option is left out.
        OptionCode::DATA_SOURCE => {
            if state.is_remote {
                put(writer.option_u8(code, DATA_SOURCE_REMOTE));
            }
        }
        _ => return false,
    }
    true
}

/// Ignores the result. Nothing is left out, because a message has room for 65,535 octets, and each
/// option comes once.
fn put(_: Result<(), NotWritten>) {}

/// Returns seconds since 1970, as in options.
fn absolute(time: Timestamp) -> u32 {
    u32::try_from(time.seconds()).unwrap_or(u32::MAX)
}
