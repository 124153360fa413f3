//! Keeps each Reply until the commands of all its IAs are durable.

use crate::backend::LeaseBackend;
use crate::metrics::{ThreadCounters, count_duid_change};
use crate::packets::outbox::Datagram;
use crate::packets::receive::Dispatcher;
use crate::packets::second_decision::{FirstAttempt, KeptDatagram};
use crate::packets::sockets::ReplyRoute;
use crate::packets::transmit::{Completed, Replies};
use crate::targets;
use crate::v6::Dhcp6;
use server_rules::v6::{Answer, HeldReplies, LeaseReply, PendingReply, Summary, answer};
use server_rules::{ClientMessage, DropReason, V6};

/// The replies of a batch that wait for its commands.
#[derive(Default)]
pub(crate) struct Pending {
    /// In the order of their commands.
    messages: Vec<PendingMessage>,
    replies: HeldReplies,
    /// The datagrams, in case they must be decided again.
    requests: Vec<u8>,
}

struct PendingMessage {
    reply: PendingReply,
    route: ReplyRoute<Dhcp6>,
    recent: Option<ClientMessage<V6>>,
    /// The lines of `log.dhcpd`.
    lines: Vec<String>,
    /// It is in [`Pending::requests`]. `None` if this is its second decision.
    request: Option<KeptDatagram<Dhcp6>>,
}

impl Pending {
    /// Encodes a reply whose commands were just added to those of the batch.
    pub(crate) fn hold(
        &mut self,
        reply: &LeaseReply<'_>,
        route: ReplyRoute<Dhcp6>,
        datagram: &Datagram<'_, Dhcp6>,
        recent: Option<ClientMessage<V6>>,
        lines: Vec<String>,
    ) {
        let request = KeptDatagram::new(datagram, &mut self.requests);
        let reply = self.replies.hold(reply);
        self.messages.push(PendingMessage { reply, route, recent, lines, request });
    }

    pub(crate) fn take(&mut self) -> Pending {
        let (messages, requests) = (self.messages.split_off(0), self.requests.split_off(0));
        Pending { messages, replies: self.replies.take(), requests }
    }
}

/// Checks every outcome and puts the replies into the outbox.
pub(crate) fn add_replies<P: LeaseBackend>(
    Dispatcher { service, second_decisions, .. }: &Dispatcher<P, Dhcp6>,
    batch: &mut Completed<P::Error, Dhcp6>,
    Replies { outbox, counters, recent }: &mut Replies<Dhcp6>,
) {
    let attempt = FirstAttempt::of(batch);
    let Pending { messages, replies, requests } = &mut batch.pending;
    let mut outcomes = batch.outcomes.drain(..).map(Result::ok);
    let mut offers = service.offers.lock();
    for message in messages {
        let (start, reply) = (outbox.octets.len(), &message.reply);
        let result = match answer(reply, &mut outcomes, replies, &mut offers, &mut outbox.octets) {
            Answer::Reply => {
                outbox.post(start, message.route, reply.summary().message_type.as_str(), None);
                report(reply);
                service.log(message.lines.drain(..));
                Ok(reply.summary())
            }
            // A second decision about a Release or Decline could end a newer promise.
            Answer::Drop(reason) if !attempt.is_interrupted() || !reply.summary().has_lease => {
                Err(reason)
            }
            Answer::DecideAgain(reason) | Answer::Drop(reason) => {
                if second_decisions.add(message.request.take(), requests, attempt) {
                    continue;
                }
                Err(reason)
            }
        };
        conclude(result, message.recent.as_mut(), counters);
        recent.extend(message.recent);
    }
}

/// Notes the reply to a message, or the reason why there is none.
pub(crate) fn conclude(
    result: Result<Summary, DropReason>,
    recent: Option<&mut ClientMessage<V6>>,
    counters: &mut ThreadCounters<Dhcp6>,
) {
    if result.is_ok_and(|summary| summary.has_lease) {
        counters.granted_lease();
    }
    match result {
        Ok(Summary { reason: "", .. }) => {}
        Ok(summary) => counters.refused_lease(summary.reason),
        Err(reason) => counters.dropped(reason),
    }
    match (recent, result) {
        (Some(recent), Ok(summary)) => recent.set_summary(summary),
        (Some(recent), Err(reason)) => recent.set_silence(reason.as_str()),
        (None, _) => {}
    }
}

fn report(reply: &PendingReply) {
    if reply.summary().duid_changed {
        count_duid_change();
    }
    if let Some(address) = reply.declined() {
        tracing::warn!(
            target: targets::TRANSMIT,
            %address,
            "dhcp6.decline: a client reported that its address is already in use"
        );
    }
}
