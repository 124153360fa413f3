//! Passes a DHCPv6 request through the production code, as `server-net` does.

use crate::server::{Decision, Server, context, member_at};
use replication_ledger::{Command, LedgerTable};
use server_rules::ClientMessage;
use server_rules::leasequery::v6::answer_datagram;
use server_rules::v6::{
    Answer, Arrival, HeldReplies, Intent, ParsedMessage, answer, check_relay, decide, encode_reply,
};
use server_wire::v6::{MessageType, Packet};
use std::net::Ipv4Addr;

impl<T: LedgerTable> Server<T> {
    /// Unless `commits` is set, leases are only listed in the decision, and there is no Reply.
    pub(super) fn decide6(
        &mut self,
        request: &Packet<'_>,
        arrival: Arrival<'_>,
        commits: bool,
    ) -> Decision {
        // The simulated server stands for all old servers, so it is whichever the client selects.
        let duid = self.ledger.table.globals().server_duid();
        let mut request = *request;
        request.message.server_id = request.message.server_id.map(|_| &duid[..]);
        let (decision, is_refused) = self.decide_once(&request, arrival, commits);
        if is_refused { self.decide_once(&request, arrival, commits).0 } else { decision }
    }

    /// Also returns whether the ledger has refused a lease, which calls for a second decision.
    fn decide_once(
        &mut self,
        request: &Packet<'_>,
        arrival: Arrival<'_>,
        commits: bool,
    ) -> (Decision, bool) {
        let me = member_at(Ipv4Addr::UNSPECIFIED);
        let (context, settings) = (context(&self.ledger, &self.index, &me), self.ledger.settings());
        let (parsed, mut reply) = (ParsedMessage::new(request, arrival), Vec::new());
        if request.message.message_type == MessageType::LEASEQUERY {
            let (view, knowledge) = (context.view, context.knowledge);
            return match answer_datagram(request, arrival.source, view, knowledge, &mut reply) {
                Ok(_) => (Decision { reply: Some(reply), ..Decision::default() }, false),
                Err(reason) => (Decision::dropped(reason.as_str()), false),
            };
        }
        let intent = match check_relay(&parsed, &context) {
            Ok(()) => decide(&parsed, &context, &mut self.offers),
            Err(reason) => Intent::Drop(reason),
        };
        let findings = context.findings.take();
        let recent = ClientMessage::new6(&parsed, findings, settings.revision, 0, &self.hash_keys);
        let (mut decision, mut is_refused) = (Decision::about(recent, settings), false);
        match intent {
            Intent::Drop(reason) => decision.explain(reason.as_str()),
            Intent::Reply(plan) => {
                encode_reply(&plan, &mut reply);
                decision.explain(plan.summary().reason);
            }
            Intent::Promise { commands, reply: planned } => {
                let mut held = HeldReplies::default();
                let pending = held.hold(&planned);
                decision.explain(pending.summary().reason);
                decision.binds.extend(commands.iter().filter_map(Command::bind).cloned());
                decision.binds.iter().for_each(|bind| self.offers.settle(bind.address));
                if commits {
                    let mut outcomes =
                        self.ledger.commit_for_client(commands).into_iter().map(Some);
                    let answered =
                        answer(&pending, &mut outcomes, &held, &mut self.offers, &mut reply);
                    if let Answer::DecideAgain(reason) | Answer::Drop(reason) = answered {
                        decision.binds.clear();
                        decision.explain(reason.as_str());
                    }
                    is_refused = matches!(answered, Answer::DecideAgain(_));
                }
            }
        }
        decision.reply = Some(reply).filter(|reply| !reply.is_empty());
        (decision, is_refused)
    }
}
