//! Decides about the messages of clients (RFC 9915 sections 16 and 18.3).

mod address_pair;
mod grant;
mod registration;
mod release;
mod renew;
mod repeat;
mod solicit;
mod stateless;

pub use repeat::{Repeated, repeat};

use super::answer::LeaseReply;
use super::association::Association;
use super::parsed_message::ParsedMessage;
use super::reply::ReplyPlan;
use super::request::Request;
use super::responsibility;
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::MESSAGE6_LEN_MAX;
use crate::why::drop_reason::DropReason;
use replication_ledger::{Command, LedgerView, Prefix6, VpnNumber};
use replication_member::Mode;
use server_wire::DecodeReason;
use server_wire::v6::{MessageType, Packet};

/// The decision of this member about a message.
#[derive(Debug)]
pub enum Intent<'m> {
    /// Send nothing, for this reason.
    Drop(DropReason),
    /// Send this reply now. It grants no lease.
    Reply(ReplyPlan<'m>),
    /// Propose these commands together. The reply is encoded now, and sent when
    /// [`answer`](super::answer()) permits it.
    Promise {
        /// At least one command.
        commands: Vec<Command>,
        /// The Reply, if all are committed.
        reply: LeaseReply<'m>,
    },
}

type Decided<'m> = Result<Intent<'m>, DropReason>;

/// Decides what this member does about a message that has passed
/// [`check_relay`](super::check_relay). It is a pure function, except that it changes `offers`.
pub fn decide<'m, V: LedgerView>(
    parsed: &'m ParsedMessage<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Intent<'m> {
    offers.radius.query = None;
    let intent = decide_for_client(parsed, context, offers).unwrap_or_else(Intent::Drop);
    if let Intent::Promise { commands, reply } = &intent {
        commands.iter().for_each(|command| offers.count_toward_keys(command, context.now));
        reply.plan.grants().for_each(|grant| offers.accept(grant.choice.key, context.now));
    }
    intent
}

fn decide_for_client<'m, V: LedgerView>(
    parsed: &'m ParsedMessage<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    let handle = match parsed.packet.message.message_type {
        MessageType::SOLICIT => solicit::solicit,
        MessageType::REQUEST => solicit::request,
        MessageType::RENEW | MessageType::REBIND => renew::renew,
        MessageType::RELEASE | MessageType::DECLINE => release::release,
        MessageType::CONFIRM => stateless::confirm,
        MessageType::INFORMATION_REQUEST => stateless::inform,
        MessageType::ADDR_REG_INFORM => registration::register,
        // [V-10]
        _ => return Err(DropReason::UnexpectedType),
    };
    validate(parsed.packet)?;
    if let Mode::Silent(reason) = context.mode {
        return Err(DropReason::Silent(reason));
    }
    let mut request = Request::new(parsed, context)?;
    let source = Prefix6::single(parsed.arrival.source);
    if parsed.is_relayed() && context.settings().ipv6.in_pool(VpnNumber::GLOBAL, source) {
        offers.infrastructure.note_relay(source.address, context.now);
    }
    if request.message.message_type == MessageType::RENEW {
        offers.reconfigures.renews(&request);
    }
    let ias = match request.message.message_type {
        MessageType::ADDR_REG_INFORM => vec![Association::of_registration(&request)],
        _ => Association::all(&request),
    };
    if !responsibility::answers(&request, &ias, context, offers) {
        return Err(DropReason::NotMyBucket);
    }
    request.recognize(context)?;
    if matches!(
        request.message.message_type,
        MessageType::SOLICIT | MessageType::REQUEST | MessageType::RENEW | MessageType::REBIND
    ) {
        request.authorize(&ias, context, offers)?;
    }
    handle(request, &ias, context, offers)
}

/// Checks that a message has the options that its type requires, and none that it forbids.
fn validate(Packet { layers, message }: &Packet<'_>) -> Result<(), DropReason> {
    let outermost = layers.outermost().map_or(message.options, |layer| layer.options);
    if outermost.raw().len() > MESSAGE6_LEN_MAX {
        return Err(DropReason::Undecodable(DecodeReason::TooLong));
    }
    let names_server = match message.message_type {
        // [V-14]
        MessageType::INFORMATION_REQUEST if message.ias().next().is_some() => {
            return Err(DropReason::ForbiddenOption);
        }
        // [V-31]
        MessageType::INFORMATION_REQUEST => return Ok(()),
        // [V-13]
        MessageType::REQUEST | MessageType::RENEW | MessageType::RELEASE | MessageType::DECLINE => {
            true
        }
        // [V-12]
        _ => false,
    };
    match (message.client_id, message.server_id) {
        (None, _) => Err(DropReason::MissingOption),
        (_, None) if names_server => Err(DropReason::MissingOption),
        (_, Some(_)) if !names_server => Err(DropReason::ForbiddenOption),
        _ => Ok(()),
    }
}
