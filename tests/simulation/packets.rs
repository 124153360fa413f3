//! Clients that send DHCP messages: the packet path from the octets of a request to those of its reply.
//!
//! `server-wire` and `server-rules` decode, allocate, decide and encode, as a packet thread has them
//! do. The oracle takes the address and the lease time from the encoded DHCPACK.

use crate::clients::Asker;
use crate::ipv6::packets::Replies;
use crate::leased::Leased;
use crate::members::{Node, Waiter};
use crate::oracle::{HOSTS_LEN, Proof, host_of, vpn_of};
use crate::world::{Client, World, trace};
use replication_ledger::{Command, LeaseKey, LedgerView};
use replication_member::{Event, GatedOutcome, Observation, Proposer};
use server_rules::{
    Answer, Arrival, DecisionContext, DropReason, Findings, HeldAck, HeldAcks, Intent, MemberFacts,
    NetworkIndex, ParsedMessage, PendingReply, Repeated, Revocation, answer, decide, encode_reply,
    quarantine, repeat,
};
use server_wire::{Header, Message, MessageType, MessageWriter, Op, OptionCode};
use std::cell::Cell;
use std::net::Ipv4Addr;

/// The address of the relay agent in each VPN. It is in no pool.
const RELAY_HOST: usize = 14;
pub(crate) const CIRCUIT_ID: u8 = 1;
const VSS: u8 = 151;

/// The encoded DHCPACKs of a run, which wait for their permits.
#[derive(Default)]
pub(crate) struct Packets {
    octets: HeldAcks,
    held: Vec<(HeldAck, PendingReply, Option<Revocation>)>,
    pub(crate) replies: Replies,
}

/// A message of a client (RFC 2131 section 4.3.2, table 4).
#[derive(Clone, Copy, Debug)]
pub(crate) enum Sent {
    Discover,
    Selecting(Ipv4Addr),
    InitReboot(Ipv4Addr),
    Rebinding(Ipv4Addr),
    Release(Ipv4Addr),
    Decline(Ipv4Addr),
}

/// What a member does about a message.
enum Decided {
    Nothing,
    Drop(DropReason),
    Reply(Vec<u8>),
    Repeat(Vec<u8>),
    /// The number is that of the DHCPACK in [`Packets`].
    Promise(Command, usize),
    Record(Command),
}

fn server_identifier(me: usize) -> Ipv4Addr {
    Ipv4Addr::new(192, 0, 2, me as u8 + 1)
}

pub(crate) fn facts_of(node: &Node) -> MemberFacts {
    let server_identifier = server_identifier(node.position());
    MemberFacts { id: node.id, server_identifier, addresses: Vec::new() }
}

impl Node {
    /// Returns the context in which a packet thread decides.
    pub(crate) fn context<'a, V: LedgerView>(
        &'a self,
        view: &'a V,
        index: &'a NetworkIndex,
        me: &'a MemberFacts,
        now: i64,
        checks_service: bool,
    ) -> DecisionContext<'a, V> {
        DecisionContext {
            view,
            index,
            me,
            mode: self.standing_now(now).1,
            now: self.promise_time(now).lease.max(view.globals().log_time.at),
            knowledge: self.knowledge(now),
            is_unconfirmed: self.standing.is_unconfirmed,
            is_late: false,
            // Otherwise most requests of a run would be left to a server that never gets them.
            serving: if checks_service { &self.standing.serving_peers } else { &[] },
            findings: Cell::default(),
        }
    }
}

impl World {
    /// Lets a client extend its lease or get one. Some ask for an address that they never had.
    pub(crate) fn client_sends(&mut self, me: usize, number: u64, client: usize, vpn: usize) {
        let held = self.oracle.held_by(&self.clients[client].key, vpn, self.now);
        let sent = match held.and_then(Leased::ipv4).map(|address| address.ip) {
            _ if !self.healed && self.draws.one_in(8) => {
                Sent::InitReboot(host_of(vpn, self.draws.below(HOSTS_LEN)).ip)
            }
            Some(ip) if self.may_extend(client, vpn) && !self.draws.one_in(4) => {
                Sent::Rebinding(ip)
            }
            Some(ip) if self.healed || self.draws.one_in(2) => Sent::InitReboot(ip),
            _ => Sent::Discover,
        };
        self.exchange(me, number, (client, vpn), sent);
    }

    /// Lets a client send this message, and accept an offer.
    pub(crate) fn exchange(
        &mut self,
        me: usize,
        number: u64,
        (client, vpn): (usize, usize),
        mut sent: Sent,
    ) {
        loop {
            let is_beyond_rate = self.draws_beyond_rate();
            match self.receive(me, (client, vpn), sent, is_beyond_rate) {
                Decided::Reply(octets) => {
                    let reply = Message::decode(&octets).expect("a reply can be decoded");
                    if reply.message_type() != Some(MessageType::Offer) {
                        trace!(self, "member {me} answers with {:?}", reply.message_type());
                        return;
                    }
                    sent = Sent::Selecting(reply.header.yiaddr);
                }
                Decided::Repeat(octets) => {
                    let (address, lease_seconds) = lease_in(&octets, host_of(vpn, 0));
                    return self.repeated(me, client, address, lease_seconds);
                }
                // The DHCPNAK that follows counts as lost, so that the client keeps its address.
                Decided::Promise(report @ Command::ReportConflict(_), _) => {
                    self.propose_as(me, Proposer::Client(number), vec![report], Waiter::Nobody);
                    return;
                }
                Decided::Promise(command, held) => {
                    self.counts.transfers += u64::from(matches!(command, Command::Transfer { .. }));
                    let asker = Asker { client, requested_at: self.now, held: Some(held) };
                    return self.promise_now_or_late(me, number, asker, vec![command]);
                }
                Decided::Drop(reason) => return trace!(self, "member {me} drops it: {reason:?}"),
                Decided::Nothing | Decided::Record(_) => return,
            }
        }
    }

    /// Returns the command for a DHCPRELEASE or DHCPDECLINE, unless the member drops the message.
    pub(crate) fn command_for(
        &mut self,
        me: usize,
        of: (usize, usize),
        sent: Sent,
    ) -> Option<Command> {
        match self.receive(me, of, sent, false) {
            Decided::Record(command) => Some(command),
            _ => None,
        }
    }

    /// Sends a DHCPACK that has waited for this outcome, if the outcome permits it.
    pub(crate) fn answer_held(
        &mut self,
        me: usize,
        asker: Asker,
        outcome: GatedOutcome,
        proof: Proof,
    ) {
        let (Some(packets), Some(held)) = (&self.packets, asker.held) else { return };
        let ((ack, pending, revocation), mut octets) = (&packets.held[held], Vec::new());
        self.nodes[me].offers.settle(pending.address);
        match answer(pending, outcome, (&packets.octets, ack), &mut octets) {
            Answer::Ack => {
                let (address, lease_seconds) = lease_in(&octets, pending.address);
                self.counts.encoded_acks += 1;
                self.reply(me, asker.client, address, lease_seconds, asker.requested_at, proof);
            }
            Answer::Nak(_) => self.revoke(me, *revocation),
            Answer::Drop(_) => {}
        }
    }

    /// Proposes the revocation that follows a DHCPNAK.
    fn revoke(&mut self, me: usize, revocation: Option<Revocation>) {
        if let Some(revocation) = revocation {
            let proposer = Proposer::Client(self.nodes[me].standing.number);
            self.propose_as(me, proposer, vec![revocation.command()], Waiter::Nobody);
        }
    }

    fn receive(
        &mut self,
        me: usize,
        (client, vpn): (usize, usize),
        sent: Sent,
        is_beyond_rate: bool,
    ) -> Decided {
        trace!(self, "client {client} sends {sent:?} to member {me}");
        let octets = encode(&self.clients, (client, vpn), sent, self.lease_seconds, me);
        let message = Message::decode(&octets).expect("a request can be decoded");
        let (parsed, local) = (ParsedMessage::new(&message), server_identifier(me));
        let arrival = Arrival { source: message.header.giaddr, source_port: 67, local, link: None };
        let now = self.now;
        self.nodes[me].update_journal(now);
        let mut offers = std::mem::take(&mut self.nodes[me].offers);
        crate::radius::skip_waits(&mut offers);
        let node = &self.nodes[me];
        let view = node.journal.view(&node.table);
        let (index, facts) = (NetworkIndex::new(&view.globals().settings), facts_of(node));
        let context = node.context(&view, &index, &facts, now, self.checks_service);
        offers.expire(context.now);
        let facts = |address| node.repeat_facts(address, now);
        let mut reply = Vec::new();
        let intent = match is_beyond_rate {
            false => match decide(&parsed, arrival, &context, &mut offers) {
                // The address of a running device is only kept from this client. A quarantine would
                // be a promise that the oracle does not know.
                Intent::Probe(probe) if self.answers_probe(probe.address) => {
                    quarantine(probe.address, &context, &mut offers);
                    Ok(decide(&parsed, arrival, &context, &mut offers))
                }
                // Outside the runs with ports no host answers, so safety does not depend on a probe.
                Intent::Probe(probe) => {
                    offers.probed(probe.address);
                    Ok(decide(&parsed, arrival, &context, &mut offers))
                }
                intent => Ok(intent),
            },
            true => match repeat(&parsed, arrival, &context, &mut offers, facts) {
                Some(Repeated::FromMemory(ack, permit)) => {
                    ack.encode(permit, &mut reply);
                    Err(Decided::Repeat(std::mem::take(&mut reply)))
                }
                Some(Repeated::ThroughGate(_, intent)) => Ok(intent),
                None => Err(Decided::Nothing),
            },
        };
        let Findings { starved, revocation, left_address, .. } = context.findings.get();
        let left = left_address
            .filter(|left| self.ports.is_some() && !self.answers_probe(left.probe().address));
        let end_of_left = left.and_then(|left| left.end(&context));
        let decided = match intent {
            Ok(Intent::Reply(plan)) => {
                encode_reply(&plan, &mut reply);
                Decided::Reply(reply)
            }
            Ok(Intent::Promise { command, ack, pending }) => {
                let packets = self.packets.as_mut().expect("this run has packets");
                packets.held.push((packets.octets.hold(&ack).0, pending, revocation));
                Decided::Promise(command, packets.held.len() - 1)
            }
            Ok(Intent::Record(command)) => Decided::Record(command),
            Ok(Intent::Drop(reason)) => Decided::Drop(reason),
            Ok(Intent::Probe(_) | Intent::Leasequery(_)) => Decided::Nothing,
            Err(decided) => decided,
        };
        self.nodes[me].offers = offers;
        if matches!(decided, Decided::Reply(_)) {
            self.revoke(me, revocation);
        }
        if let Some(end) = end_of_left {
            self.end_left_lease(me, end);
        }
        for pool in starved.iter() {
            self.late_events.push((me, Event::Observed(Observation::Starved(pool))));
        }
        decided
    }
}

/// Returns the address and the lease time of a DHCPACK, in the VPN of another address.
fn lease_in(ack: &[u8], of_vpn: LeaseKey) -> (Leased, u32) {
    let ack = Message::decode(ack).expect("a DHCPACK can be decoded");
    let lease_seconds = ack.lease_time_seconds().expect("a DHCPACK has a lease time");
    (Leased::V4(LeaseKey { ip: ack.header.yiaddr, ..of_vpn }), lease_seconds)
}

/// Encodes a message as the relay agent forwards it to a member.
fn encode(
    clients: &[Client],
    (client, vpn): (usize, usize),
    sent: Sent,
    lease_seconds: u32,
    to: usize,
) -> Vec<u8> {
    let identity = clients[client].identity;
    let (message_type, ciaddr, requested, names_server) = match sent {
        Sent::Discover => (MessageType::Discover, None, None, false),
        Sent::Selecting(ip) => (MessageType::Request, None, Some(ip), true),
        Sent::InitReboot(ip) => (MessageType::Request, None, Some(ip), false),
        Sent::Rebinding(ip) => (MessageType::Request, Some(ip), None, false),
        Sent::Release(ip) => (MessageType::Release, Some(ip), None, true),
        Sent::Decline(ip) => (MessageType::Decline, None, Some(ip), true),
    };
    let mut header = Header {
        htype: 1,
        hlen: 6,
        ciaddr: ciaddr.unwrap_or(Ipv4Addr::UNSPECIFIED),
        giaddr: host_of(vpn, RELAY_HOST).ip,
        ..Header::new(Op::BootRequest)
    };
    header.chaddr_field[..6].copy_from_slice(clients[identity.mac].hardware.octets());
    let mut line = vec![CIRCUIT_ID, 1, clients[identity.line].circuit];
    if let Some(name) = vpn_of(vpn).identifier() {
        line.extend([VSS, name.len() as u8].iter().chain(name));
    }
    let options = [
        (OptionCode::DHCP_MESSAGE_TYPE, message_type.number().map(|number| vec![number])),
        (OptionCode::CLIENT_IDENTIFIER, identity.client_identifier(client)),
        (OptionCode::IP_ADDRESS_LEASE_TIME, Some(lease_seconds.to_be_bytes().into())),
        (OptionCode::REQUESTED_IP_ADDRESS, requested.map(|ip| ip.octets().into())),
        (
            OptionCode::SERVER_IDENTIFIER,
            names_server.then(|| server_identifier(to).octets().into()),
        ),
    ];
    let mut octets = Vec::new();
    let mut writer = MessageWriter::new(&mut octets, 1_500);
    writer.header(&header);
    writer.relay_agent_information(line).expect("there is room");
    for (code, value) in options {
        value.iter().for_each(|value| writer.option(code, value).expect("there is room"));
    }
    writer.finish();
    octets
}
