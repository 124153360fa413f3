//! Keeps each Reply until the commands of all its IAs are durable.

use crate::backend::LeaseBackend;
use crate::metrics::{ThreadCounters, count_duid_change};
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Datagram;
use crate::packets::service::Service;
use crate::packets::sockets::ReplyRoute;
use crate::packets::transmit::{Completed, Replies};
use crate::targets;
use crate::v6::Dhcp6;
use crate::v6::second_decision::RefusedMessage;
use server_link::EthernetAddress;
use server_rules::v6::{Answer, HeldReplies, LeaseReply, PendingReply, Summary, answer};
use server_rules::{ClientMessage, DropReason, V6};
use std::net::SocketAddrV6;
use std::ops::Range;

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
    /// Its position in [`Pending::requests`]. `None` if this is its second decision.
    request: Option<Range<usize>>,
    source: SocketAddrV6,
    local: Option<LocalAddress>,
    hardware: Option<EthernetAddress>,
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
        let Datagram { octets, source, local, hardware, passes } = *datagram;
        let request = (passes == 0).then(|| {
            self.requests.extend_from_slice(octets);
            self.requests.len() - octets.len()..self.requests.len()
        });
        let reply = self.replies.hold(reply);
        self.messages.push(PendingMessage {
            reply,
            route,
            recent,
            lines,
            request,
            source,
            local,
            hardware,
        });
    }

    pub(crate) fn take(&mut self) -> Pending {
        let (messages, requests) = (self.messages.split_off(0), self.requests.split_off(0));
        Pending { messages, replies: self.replies.take(), requests }
    }
}

/// Checks every outcome and puts the replies into the outbox.
pub(crate) fn add_replies<P: LeaseBackend>(
    service: &Service<P>,
    batch: &mut Completed<P::Error, Dhcp6>,
    Replies { outbox, counters, recent }: &mut Replies<Dhcp6>,
) {
    let (socket_id, received_at) = (batch.socket_id, batch.received_at);
    let Pending { messages, replies, requests } = &mut batch.pending;
    let mut outcomes = batch.outcomes.drain(..).map(Result::ok);
    let mut offers = service.offers.lock();
    for message in messages {
        let (start, reply) = (outbox.octets.len(), &message.reply);
        let result = match answer(reply, &mut outcomes, replies, &mut offers, &mut outbox.octets) {
            Answer::Reply => {
                outbox.post(start, message.route, reply.summary().message_type.as_str());
                report(reply);
                service.log(message.lines.drain(..));
                Ok(reply.summary())
            }
            Answer::DecideAgain(reason) => {
                let PendingMessage { source, local, hardware, .. } = *message;
                let refused = message.request.take().map(|position| {
                    let octets = requests[position].into();
                    RefusedMessage { octets, source, local, hardware, socket_id, received_at }
                });
                if refused.is_some_and(|refused| service.second_decisions.add(refused)) {
                    continue;
                }
                Err(reason)
            }
            Answer::Drop(reason) => Err(reason),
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
            "dhcp6.decline: a client found its address in use"
        );
    }
}
