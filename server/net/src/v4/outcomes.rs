//! Turns the outcomes of a batch's commands into DHCPACKs and DHCPNAKs.

use crate::backend::LeaseBackend;
use crate::metrics::count_transfer;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Outbox;
use crate::packets::receive::Dispatcher;
use crate::packets::second_decision::{FirstAttempt, KeptDatagram, is_interruption};
use crate::packets::sockets::Sockets;
use crate::packets::transmit::{Completed, Replies};
use crate::targets;
use crate::v4::Dhcp4;
use crate::v4::reply_address::ReplyAddress;
use replication_ledger::{Outcome, VpnAddress};
use replication_member::GatedOutcome;
use server_rules::{
    Answer, ClientMessage, DropReason, HeldAck, HeldAcks, Offers, PendingReply, Revocation, answer,
};
use server_wire::MessageType;
use std::net::Ipv4Addr;

/// The replies of a batch that wait for its commands.
#[derive(Default)]
pub(crate) struct Pending {
    /// A reply for each command.
    pub(crate) outcomes: Vec<PendingOutcome>,
    /// The message for each of `outcomes`.
    pub(crate) messages: Vec<Option<ClientMessage>>,
    /// The log line for each of `outcomes` if it succeeds. Empty without that log.
    pub(crate) lines: Vec<Option<String>>,
    /// The encoded DHCPACKs of `outcomes`.
    pub(crate) acks: HeldAcks,
    /// The datagrams of the DHCPACKs, in case they must be decided again.
    pub(crate) requests: Vec<u8>,
}

impl Pending {
    pub(crate) fn take(&mut self) -> Pending {
        let (outcomes, messages) = (self.outcomes.split_off(0), self.messages.split_off(0));
        Pending {
            outcomes,
            messages,
            lines: std::mem::take(&mut self.lines),
            acks: self.acks.take(),
            requests: self.requests.split_off(0),
        }
    }
}

/// The reply that waits for one command.
pub(crate) enum PendingOutcome {
    /// A DHCPACK. `ack` is its position in [`Pending::acks`].
    Ack {
        pending: PendingReply,
        ack: HeldAck,
        ack_to: ReplyAddress,
        nak_to: ReplyAddress,
        /// The lease that ends if a DHCPNAK is sent instead.
        revocation: Option<Revocation>,
        from: Option<LocalAddress>,
        is_transfer: bool,
        /// It is in [`Pending::requests`]. `None` if this is not its first decision.
        request: Option<KeptDatagram<Dhcp4>>,
    },
    /// There is no reply.
    Record { declined: Option<VpnAddress> },
}

/// Checks every outcome and puts the replies into the outbox.
pub(crate) fn add_replies<P: LeaseBackend>(
    Dispatcher { service, sockets, second_decisions, .. }: &Dispatcher<P, Dhcp4>,
    batch: &mut Completed<P::Error, Dhcp4>,
    Replies { outbox, counters, recent }: &mut Replies<Dhcp4>,
) {
    let (attempt, mut offers) = (FirstAttempt::of(batch), service.offers.lock());
    let mut outcomes = std::mem::take(&mut batch.outcomes).into_iter();
    let mut lines = std::mem::take(&mut batch.pending.lines).into_iter();
    let mut pending_outcomes = std::mem::take(&mut batch.pending.outcomes);
    for (pending_outcome, message) in pending_outcomes.iter_mut().zip(&batch.pending.messages) {
        let (outcome, line) = (outcomes.next(), lines.next().flatten());
        if let PendingOutcome::Ack { request, .. } = pending_outcome
            && attempt.is_interrupted()
            && outcome.as_ref().is_some_and(is_interruption)
            && second_decisions.add(request.take(), &batch.pending.requests, attempt)
        {
            continue;
        }
        let result = match outcome {
            Some(Ok(outcome)) => {
                add_reply(sockets, batch, pending_outcome, outcome, outbox, &mut offers)
            }
            // The outcome is unknown. The client repeats its message, and its offer expires.
            Some(Err(_)) | None => Err(DropReason::NotProposed),
        };
        if let Err(reason) = result {
            counters.dropped(reason);
        }
        let is_done =
            matches!(result, Ok(CommandResult::Acknowledged(..) | CommandResult::Recorded));
        service.log(line.filter(|_| is_done));
        let Some(message) = message else { continue };
        let mut message = *message;
        match result {
            Ok(CommandResult::Acknowledged(message_type, address)) => {
                message.set_reply(message_type, address, "");
                message.set_lease();
            }
            Ok(CommandResult::Refused(reason)) => {
                message.set_reply(Some(MessageType::Nak), Ipv4Addr::UNSPECIFIED, reason);
            }
            Ok(CommandResult::Recorded) => message.set_silence(ClientMessage::RECORDED),
            Err(reason) => message.set_silence(reason.as_str()),
        }
        recent.push(message);
    }
}

/// The reply to a message whose outcome is known.
#[derive(Clone, Copy)]
enum CommandResult {
    /// The client has a lease of this address. The type is `None` for a BOOTREPLY.
    Acknowledged(Option<MessageType>, Ipv4Addr),
    /// The client gets a DHCPNAK, because the ledger refused for this reason.
    Refused(&'static str),
    /// There is no reply.
    Recorded,
}

fn add_reply<E>(
    sockets: &Sockets<Dhcp4>,
    batch: &Completed<E, Dhcp4>,
    pending_outcome: &PendingOutcome,
    outcome: GatedOutcome,
    outbox: &mut Outbox<Dhcp4>,
    offers: &mut Offers,
) -> Result<CommandResult, DropReason> {
    let (pending, ack, ack_to, nak_to, revocation, from) = match pending_outcome {
        PendingOutcome::Ack { pending, ack, ack_to, nak_to, revocation, from, .. } => {
            (pending, ack, ack_to, nak_to, revocation, from)
        }
        PendingOutcome::Record { declined } => return report(*declined, &outcome.outcome),
    };
    // Now the ledger shows who has the address, so the offer is not needed.
    offers.settle(pending.address);
    let ack = (&batch.pending.acks, ack);
    let start = outbox.octets.len();
    let (to, message_type, result) = match answer(pending, outcome, ack, &mut outbox.octets) {
        Answer::Ack => {
            if matches!(pending_outcome, PendingOutcome::Ack { is_transfer: true, .. }) {
                count_transfer();
            }
            let message_type = pending.reply_type();
            let result = CommandResult::Acknowledged(message_type, pending.address.ip);
            (ack_to, message_type, result)
        }
        Answer::Nak(refusal) => {
            (nak_to, Some(MessageType::Nak), CommandResult::Refused(refusal.as_str()))
        }
        Answer::Drop(reason) => return Err(reason),
    };
    let revocation = revocation.filter(|_| message_type == Some(MessageType::Nak));
    outbox.post(start, sockets.route(batch.socket_id, *to, *from)?, message_type, revocation);
    Ok(result)
}

/// Logs a decline. Returns the reason if the ledger refused a decline or a release.
fn report(declined: Option<VpnAddress>, outcome: &Outcome) -> Result<CommandResult, DropReason> {
    if let Outcome::Refused(refusal) = outcome {
        return Err(DropReason::Refused(*refusal));
    }
    if let Some(address) = declined {
        tracing::warn!(
            target: targets::TRANSMIT,
            %address,
            "dhcp.decline: a client reported that its address is already in use"
        );
    }
    Ok(CommandResult::Recorded)
}
