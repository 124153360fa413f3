//! DHCPv6 clients that send messages. The oracle takes lease and lifetime from the encoded Reply.
//!
//! Every second client asks for an address and a prefix in one message, as a router does.

use super::network::{duid_of, lease_of, link_of, position_of};
use super::{ADDRESSES, PREFIXES};
use crate::clients::Asker;
use crate::devices::Identity;
use crate::leased::{Leased, MODEM, mac_of};
use crate::members::Waiter;
use crate::oracle::{HOSTS_LEN, Proof};
use crate::packets::facts_of;
use crate::world::{World, trace};
use replication_ledger::{BindingState, Command, LedgerView, Prefix6, Reserved};
use replication_member::{Event, GatedOutcome, Mode, Observation, Proposer};
use server_rules::NetworkIndex;
use server_rules::v6::{
    Answer, Arrival, HeldReplies, Intent, ParsedMessage, PendingReply, answer, decide, encode_reply,
};
use server_wire::v6::{IaLease, IaType, MessageType, OptionCode, Packet, RelayHeader, Writer};
use std::net::Ipv6Addr;

/// The start of the vendor option in which a CMTS reports a cable modem.
const CM_MAC_ADDRESS: [u8; 8] = [0, 0, 0x11, 0x8b, 4, 2, 0, 6];

/// The encoded Replies of a run, which wait for their permits.
#[derive(Default)]
pub(crate) struct Replies {
    octets: HeldReplies,
    held: Vec<(PendingReply, Sent)>,
    /// The newest Release or Decline.
    last_end: Option<Sent>,
}

/// A message of a client.
#[derive(Clone, Debug)]
pub(crate) struct Sent {
    client: usize,
    identity: Identity,
    message_type: MessageType,
    /// For each IA, its position and the lease that it names.
    ias: Vec<(usize, Option<Prefix6>)>,
    at: i64,
    /// True if a gate has refused one of its IAs, so that this is the second decision.
    was_refused: bool,
}

/// The decision of a member that does not drop the message.
enum Decided {
    Reply(Vec<u8>),
    /// The number is that of the Reply in [`Replies`].
    Propose(Vec<Command>, usize),
}

impl World {
    /// Lets a client extend its lease or get one. Some name a lease that they never had.
    pub(crate) fn client_sends6(&mut self, me: usize, number: u64, client: usize, position: usize) {
        let (message_type, lease) = match self.held6(client, position) {
            _ if !self.healed && self.draws.one_in(8) => {
                (MessageType::RENEW, Some(lease_of(position, self.draws.below(HOSTS_LEN))))
            }
            Some(held) if self.draws.one_in(4) => (MessageType::REBIND, Some(held)),
            Some(held) if self.healed || !self.draws.one_in(6) => (MessageType::RENEW, Some(held)),
            _ => (MessageType::SOLICIT, None),
        };
        self.send6(me, number, self.message6(client, message_type, position, lease));
    }

    /// Lets a client begin anew.
    pub(crate) fn solicit(&mut self, me: usize, number: u64, client: usize, position: usize) {
        self.send6(me, number, self.message6(client, MessageType::SOLICIT, position, None));
    }

    /// Lets a client renew this lease, whether or not it is its newest.
    pub(crate) fn renew6(&mut self, me: usize, number: u64, client: usize, lease: Prefix6) {
        let sent = self.message6(client, MessageType::RENEW, position_of(lease), Some(lease));
        self.send6(me, number, sent);
    }

    fn send6(&mut self, me: usize, number: u64, sent: Sent) {
        self.copy_to_servers(me, &sent);
        self.exchange6(me, number, sent);
    }

    /// Returns a message with this IA. A router adds its other IA, unless it gives a lease up.
    fn message6(
        &self,
        client: usize,
        message_type: MessageType,
        position: usize,
        lease: Option<Prefix6>,
    ) -> Sent {
        let mut ias = vec![(position, lease)];
        let gives_up = matches!(message_type, MessageType::RELEASE | MessageType::DECLINE);
        if client.is_multiple_of(2) && !gives_up {
            let other = if position == PREFIXES { ADDRESSES } else { PREFIXES };
            ias.push((other, self.held6(client, other)));
        }
        let identity = self.clients[client].identity;
        Sent { client, identity, message_type, ias, at: self.now, was_refused: false }
    }

    pub(crate) fn exchange6(&mut self, me: usize, number: u64, sent: Sent) {
        match self.receive6(me, &sent) {
            None => {}
            Some(Decided::Reply(octets)) => {
                self.check_taken_leases(me, &sent, &octets);
                let leases = leases_in(&octets);
                if !leases.is_empty() {
                    assert_eq!(
                        sent.message_type,
                        MessageType::SOLICIT,
                        "a lease without a promise"
                    );
                    let offered = |position| {
                        leases
                            .iter()
                            .map(|(lease, _)| *lease)
                            .find(|it| position_of(*it) == position)
                    };
                    let ias = sent.ias.iter().map(|(at, _)| (*at, offered(*at))).collect();
                    let request = Sent { message_type: MessageType::REQUEST, ias, ..sent };
                    self.send6(me, number, request);
                }
            }
            // The Reply only revokes leases. It counts as lost, so that its client keeps them.
            Some(Decided::Propose(commands, _)) if commands[0].bind().is_none() => {
                self.propose_as(me, Proposer::Client(number), commands, Waiter::Nobody);
            }
            Some(Decided::Propose(commands, held)) => {
                self.counts.transfers += u64::from(matches!(commands[0], Command::Transfer { .. }));
                let asker = Asker { client: sent.client, requested_at: sent.at, held: Some(held) };
                self.promise_now_or_late(me, number, asker, commands);
            }
        }
    }

    /// Checks each IA of a Renew or Rebind that the Reply answers without extending its lease.
    fn check_taken_leases(&mut self, me: usize, sent: &Sent, reply: &[u8]) {
        if !matches!(sent.message_type, MessageType::RENEW | MessageType::REBIND) {
            return;
        }
        let message = Packet::decode(reply).expect("a reply can be decoded").message;
        let kept = leases_in(reply);
        for &(position, named) in &sent.ias {
            if let Some(lease) = self.held6(sent.client, position).filter(|it| named == Some(*it))
                && message.ias().any(|ia| ia.ia_type == ia_type_of(position))
                && kept.iter().all(|(it, _)| *it != lease)
            {
                self.check_taken_lease(me, sent.client, lease);
            }
        }
    }

    /// Checks that an isolated member takes no lease from a client that another member would renew.
    // proves [AV-S7]
    fn check_taken_lease(&mut self, me: usize, client: usize, lease: Prefix6) {
        let is_good = self.nodes.iter().any(|node| {
            Leased::V6(lease).binding(&node.table).is_some_and(|it| {
                it.state == BindingState::Active && Reserved::of(&node.table, it.address).is_none()
            })
        });
        if is_good && self.nodes[me].standing_now(self.now).1 == Mode::Isolated {
            self.fail(format!("isolated member {me} takes {lease} from client {client}"));
        }
    }

    /// Returns the commands for a Release or Decline, unless the member ends nothing.
    pub(crate) fn commands_for6(
        &mut self,
        me: usize,
        client: usize,
        lease: Prefix6,
        declines: bool,
    ) -> Option<Vec<Command>> {
        let message_type = if declines { MessageType::DECLINE } else { MessageType::RELEASE };
        let sent = self.message6(client, message_type, position_of(lease), Some(lease));
        self.packets.as_mut()?.replies.last_end = Some(sent.clone());
        match self.receive6(me, &sent)? {
            Decided::Propose(commands, _) => Some(commands),
            Decided::Reply(_) => None,
        }
    }

    // proves [AV-Q3]
    /// A router releases its prefix and gets it again. Then another server gets a copy of the Release.
    pub(super) fn release_arrives_twice(&mut self) -> Option<()> {
        self.undisturbed(|world| {
            let me = world.any_server()?;
            let other = world.server_besides(me)?;
            for client in 0..world.clients.len() {
                let Some(lease) = world.held6(client, world.busy_vpn) else { continue };
                let known = world.nodes[me].table.globals().recent_ends.clone();
                world.packets.as_mut()?.replies.last_end = None;
                world.client_gives_up(me, client, false);
                let Some(copy) = world.packets.as_mut()?.replies.last_end.take() else { continue };
                world.quiet_second();
                let is_released = Leased::V6(lease)
                    .binding(&world.nodes[other].table)
                    .is_some_and(|it| it.state != BindingState::Active);
                let is_recorded = world.nodes[other].table.globals().recent_ends != known;
                if !(is_released && is_recorded && copy.ias[0].1 == Some(lease)) {
                    continue;
                }
                world.solicit(me, world.nodes[me].standing.number, client, world.busy_vpn);
                world.quiet_second();
                if let Some(Decided::Propose(commands, _)) = world.receive6(other, &copy) {
                    let proposer = Proposer::Client(world.nodes[other].standing.number);
                    world.propose_as(other, proposer, commands, Waiter::Nobody);
                }
                world.quiet_second();
            }
            Some(())
        })
    }

    // proves [AV-Q3]
    /// Routers release their prefixes at an isolated server, and get them again. After its merge,
    /// another server gets a copy of each Release.
    pub(super) fn release_arrives_after_merge(&mut self) -> Option<()> {
        self.undisturbed(|world| {
            let me = world.any_server()?;
            let other = world.server_besides(me)?;
            world.all_renew(other);
            world.cut_off(me);
            world.others_elect(me);
            let (boot_id, mut copies) = (world.nodes[me].clocks.boot_id, Vec::new());
            for client in 0..world.clients.len() {
                let last = world.nodes[me].journal.last_sequence();
                world.client_gives_up(me, client, false);
                let copy = world.packets.as_mut()?.replies.last_end.take();
                if world.nodes[me].journal.last_sequence() > last {
                    copies.extend(copy);
                }
            }
            (0..5).for_each(|_| world.quiet_second());
            for client in 0..world.clients.len() {
                world.solicit(me, world.nodes[me].standing.number, client, world.busy_vpn);
            }
            world.quiet_second();
            world.mend_all();
            (0..10).for_each(|_| world.quiet_second());
            // A restart forgets the exchanges.
            let node = &world.nodes[me];
            (node.clocks.boot_id == boot_id && node.journal.records_len() == 0).then_some(())?;
            for copy in copies {
                if let Some(Decided::Propose(commands, _)) = world.receive6(other, &copy)
                    && commands.iter().any(|it| matches!(it, Command::Release { .. }))
                {
                    world.fail(format!("a late copy of a Release ends a lease: {commands:?}"));
                }
            }
            Some(())
        })
    }

    /// Sends a Reply that has waited for these outcomes, if they permit it. After a refusal, the
    /// message is decided once more, as in `server-net`.
    pub(crate) fn answer_held6(
        &mut self,
        me: usize,
        asker: Asker,
        outcomes: Vec<(GatedOutcome, Proof)>,
    ) {
        let (Some(packets), Some(number)) = (&self.packets, asker.held) else { return };
        let (Replies { octets, held, .. }, mut reply) = (&packets.replies, Vec::new());
        let (pending, sent) = (&held[number].0, held[number].1.clone());
        let (outcomes, proofs): (Vec<_>, Vec<_>) = outcomes.into_iter().unzip();
        let (outcomes, offers) = (&mut outcomes.into_iter().map(Some), &mut self.nodes[me].offers);
        match answer(pending, outcomes, octets, offers, &mut reply) {
            Answer::Reply => {
                // A Reply with a log entry was decided with a quorum, whatever the mode is now.
                if matches!(proofs[0], Proof::Record { .. }) {
                    self.check_taken_leases(me, &sent, &reply);
                }
                let leases = leases_in(&reply);
                assert!(leases.len() <= proofs.len(), "each lease has a command");
                self.counts.encoded_replies += 1;
                self.counts.double_replies += u64::from(leases.len() > 1);
                for ((lease, seconds), proof) in leases.into_iter().zip(proofs) {
                    self.reply(me, asker.client, Leased::V6(lease), seconds, sent.at, proof);
                }
            }
            Answer::DecideAgain(_) if !sent.was_refused => {
                let (standing, mode) = self.nodes[me].standing_now(self.now);
                if mode.serves() {
                    self.counts.second_decisions += 1;
                    self.exchange6(me, standing.number, Sent { was_refused: true, ..sent });
                }
            }
            refused => trace!(self, "member {me} sends no Reply: {refused:?}"),
        }
    }

    fn receive6(&mut self, me: usize, sent: &Sent) -> Option<Decided> {
        trace!(self, "member {me} gets {sent:?}");
        let octets = self.encode6(me, sent);
        let packet = Packet::decode(&octets).expect("a request can be decoded");
        let source = relay_of(sent.identity.link);
        let arrival = Arrival { source, source_port: 547, link: None, frame_source: None };
        let parsed = ParsedMessage::new(&packet, arrival);
        self.nodes[me].update_journal(self.now);
        let mut offers = std::mem::take(&mut self.nodes[me].offers);
        crate::radius::skip_waits(&mut offers);
        let node = &self.nodes[me];
        let view = node.journal.view(&node.table);
        let (index, facts) = (NetworkIndex::new(&view.globals().settings), facts_of(node));
        let context = node.context(&view, &index, &facts, self.now, self.checks_service);
        offers.expire(context.now);
        let decided = match decide(&parsed, &context, &mut offers) {
            Intent::Drop(reason) => {
                trace!(self, "member {me} drops it: {reason:?}");
                None
            }
            Intent::Reply(plan) => {
                let mut reply = Vec::new();
                encode_reply(&plan, &mut reply);
                trace!(self, "member {me} answers {:?}", plan.summary());
                Some(Decided::Reply(reply))
            }
            Intent::Promise { commands, reply } => {
                let replies = &mut self.packets.as_mut().expect("this run has packets").replies;
                replies.held.push((replies.octets.hold(&reply), sent.clone()));
                Some(Decided::Propose(commands, replies.held.len() - 1))
            }
        };
        let starved = context.findings.get().starved.iter().map(Observation::Starved);
        self.late_events.extend(starved.map(|it| (me, Event::Observed(it))));
        self.nodes[me].offers = offers;
        decided
    }

    /// Encodes a message as the relay agent forwards it. It has no Elapsed Time.
    fn encode6(&self, to: usize, sent: &Sent) -> Vec<u8> {
        let (Identity { duid, iaid, mac, line, link }, mut octets) = (sent.identity, Vec::new());
        let message = |writer: &mut Writer<'_>| {
            let [.., high, middle, low] = sent.at.to_be_bytes();
            writer.header(sent.message_type, [high, middle, low]);
            writer.option(OptionCode::CLIENT_ID, &duid_of(duid));
            if !matches!(sent.message_type, MessageType::SOLICIT | MessageType::REBIND) {
                writer.option(OptionCode::SERVER_ID, &self.nodes[to].table.globals().server_duid());
            }
            for (position, lease) in &sent.ias {
                let ia_type = ia_type_of(*position);
                let lease =
                    lease.map(|it| IaLease { ia_type, ..IaLease::prefix(it.address, it.len) });
                writer.ia(ia_type, iaid, 0, 0, |ia| lease.iter().for_each(|lease| ia.lease(lease)));
            }
        };
        let written = Writer::append(&mut octets, |writer| {
            writer.relay_header(&RelayHeader {
                message_type: MessageType::RELAY_FORWARD,
                hop_count: 0,
                link_address: relay_of(link),
                peer_address: Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 1, sent.client as u16),
            });
            writer.option(OptionCode::INTERFACE_ID, &[self.clients[line].circuit]);
            writer.option(OptionCode::REMOTE_ID, &[0, 0, 0, 9, line as u8]);
            let hardware = [&[0, 1], self.clients[mac].hardware.octets()].concat();
            writer.option(OptionCode::CLIENT_LINKLAYER_ADDRESS, &hardware);
            writer.option(
                OptionCode::VENDOR_OPTS,
                &[&CM_MAC_ADDRESS, mac_of(MODEM).octets()].concat(),
            );
            writer.nested(OptionCode::RELAY_MESSAGE, message);
        });
        written.expect("there is room");
        octets
    }
}

fn relay_of(link: u8) -> Ipv6Addr {
    (link_of(link).address.to_bits() + 1).into()
}

fn ia_type_of(position: usize) -> IaType {
    if position == PREFIXES { IaType::Prefix } else { IaType::Address }
}

/// Returns the leases that a reply gives, with their valid lifetimes.
fn leases_in(reply: &[u8]) -> Vec<(Prefix6, u32)> {
    let message = Packet::decode(reply).expect("a reply can be decoded").message;
    let leases = message.ias().flat_map(|ia| ia.leases()).filter(|lease| lease.valid_seconds > 0);
    leases.map(|it| (Prefix6::new(it.address, it.length), it.valid_seconds)).collect()
}
