//! One server in memory: the real ledger and the real DHCP rules.

use crate::capacity::{Capacity, Catalog, Owners};
use crate::evidence::Evidence;
use crate::samples::{NOW, healthy};
use ops_api::utilization::UtilizationKind;
use replication_ledger::{
    Batch, BucketMap, Command, HardwareAddress, Host, HostChange, LedgerView, LogTime, MemberId,
    Proposal, ReferenceTable, ReplacedHost, ReservationKey, Role, Salt, Session, Timestamp,
    Version, apply,
};
use replication_member::{Knowledge, Mode, plan_grants};
use server_rules::{
    Arrival, DecisionContext, Intent, MemberFacts, NetworkIndex, OfferLimits, Offers,
    ParsedMessage, decide, v6,
};
use server_wire::v6::{IaType, MessageType, OptionCode as Code6, Packet, RelayHeader, Writer};
use server_wire::{Header, Message, MessageWriter, Op, OptionCode};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

pub(super) const CLIENTS_MAX: u8 = 40;
const ME: MemberId = MemberId(1);
const SERVER_ID: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lease {
    Ipv4,
    Ipv6,
    Prefix,
}

impl Lease {
    pub(super) const ALL: [Lease; 3] = [Lease::Ipv4, Lease::Ipv6, Lease::Prefix];

    pub(super) fn kind(self) -> UtilizationKind {
        match self {
            Lease::Ipv4 => UtilizationKind::Subnet4,
            Lease::Ipv6 => UtilizationKind::Subnet6,
            Lease::Prefix => UtilizationKind::PrefixPool,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Client {
    pub(super) link: u8,
    pub(super) lease: Lease,
    pub(super) is_known: bool,
    pub(super) is_phone: bool,
    pub(super) number: u8,
}

pub(super) fn relay(link: u8) -> Ipv4Addr {
    Ipv4Addr::new(172, 16, link, 1)
}

pub(super) fn relay6(link: u8) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 0xdb8, 0xa, link.into(), 0, 0, 0, 1)
}

/// Returns a host without an address, which makes the client with this number known.
fn known_host(number: u8) -> HostChange {
    let key = ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 1, number]));
    let host = Host::new(&format!("host-{number}"), [key]);
    HostChange { name: host.name.clone(), replaces: ReplacedHost::Any, host: Some(host.into()) }
}

pub(super) struct Site {
    pub(super) evidence: Evidence,
    table: ReferenceTable,
    index: NetworkIndex,
}

impl Site {
    pub(super) fn new(network: &str) -> Site {
        let settings = ops_config::network("network.toml", network);
        let settings = Box::new(settings.unwrap_or_else(|error| panic!("{error}\n{network}")));
        let (table, index) = (ReferenceTable::default(), NetworkIndex::new(&settings));
        let mut site = Site { evidence: healthy("s"), table, index };
        let (name, server_identifier) = ("m1".to_owned(), Some(SERVER_ID));
        for command in [
            Command::Enroll { member: ME, name, role: Role::Server, server_identifier, key: None },
            Command::ContactRestored { member: ME, session: Session(1) },
            Command::RaiseVersion { version: Version(9) },
            Command::SetSalt(Salt(7)),
            Command::Configure { replaces_revision: 0, settings },
            Command::SetBuckets { buckets: BucketMap::default().shared_by(&[ME]) },
        ] {
            site.commit(vec![command]);
        }
        site.commit(vec![Command::Settle {
            indexes: vec![(ME, site.table.globals().applied_index)],
        }]);
        site.commit(plan_grants(&site.table, &[]));
        let hosts = (0..CLIENTS_MAX).map(known_host).collect();
        site.commit(vec![Command::ChangeHosts { change: Box::default(), hosts }]);
        site.index = NetworkIndex::new(&site.table.globals().settings);
        assert_eq!(site.table.globals().settings.revision, 1);
        site
    }

    fn commit(&mut self, commands: Vec<Command>) {
        let (index, now) = (self.table.globals().applied_index + 1, Timestamp::from_seconds(NOW));
        let proposal = Proposal { member: ME, session: Session(1), sequence: index, commands };
        let batch = Batch { log_time: LogTime { at: now, wall: now }, proposals: vec![proposal] };
        apply(&mut self.table, index, batch);
    }

    pub(super) fn capacity(&self) -> Capacity {
        let globals = self.table.globals();
        let owners = Owners::of(&self.evidence.cluster, &self.evidence.reports, globals);
        let mut capacity = Capacity::new(Arc::new(Catalog::of(globals)), NOW);
        while capacity.count_next(&self.table, &owners) {}
        capacity
    }

    /// Returns true if the client gets a lease.
    pub(super) fn obtain(&mut self, client: Client) -> bool {
        self.exchange(client).map(|commands| self.commit(commands)).is_ok()
    }

    /// True if the client would be refused because its pools have nothing left.
    pub(super) fn lacks_address(&mut self, client: Client) -> bool {
        matches!(self.exchange(client), Err("no_address" | "no_prefix"))
    }

    /// Returns the commands that would grant the client a lease.
    fn exchange(&self, client: Client) -> Result<Vec<Command>, &'static str> {
        let now = Timestamp::from_seconds(NOW);
        let context = DecisionContext {
            view: &self.table,
            index: &self.index,
            me: &MemberFacts { id: ME, server_identifier: SERVER_ID, addresses: Vec::new() },
            mode: Mode::Quorum,
            is_unconfirmed: false,
            is_late: false,
            now,
            knowledge: Knowledge::complete(now),
            serving: &[],
            findings: Default::default(),
        };
        match client.lease {
            Lease::Ipv4 => exchange4(client, &context),
            Lease::Ipv6 | Lease::Prefix => exchange6(client, &context),
        }
    }
}

type Context<'a> = DecisionContext<'a, ReferenceTable>;

fn exchange4(client: Client, context: &Context<'_>) -> Result<Vec<Command>, &'static str> {
    let (mut offers, mut offered) = (Offers::new(OfferLimits::default()), None::<Ipv4Addr>);
    let mut header = Header::new(Op::BootRequest);
    header.set_chaddr(1, &[2, 0, 0, 0, client.is_known.into(), client.number]);
    (header.giaddr, header.hops) = (relay(client.link), 1);
    loop {
        let mut octets = Vec::new();
        let mut writer = MessageWriter::new(&mut octets, 548);
        writer.header(&header);
        writer
            .option_u8(OptionCode::DHCP_MESSAGE_TYPE, if offered.is_some() { 3 } else { 1 })
            .unwrap();
        if let Some(address) = offered {
            writer.option(OptionCode(50), &address.octets()).unwrap();
            writer.option(OptionCode(54), &SERVER_ID.octets()).unwrap();
        }
        writer.option(OptionCode(60), if client.is_phone { b"phone" } else { b"other" }).unwrap();
        writer.finish();
        let message = Message::decode(&octets).unwrap();
        let arrival =
            Arrival { source: header.giaddr, source_port: 67, local: SERVER_ID, link: None };
        match decide(&ParsedMessage::new(&message), arrival, context, &mut offers) {
            Intent::Drop(reason) => return Err(reason.as_str()),
            Intent::Reply(plan) if offered.is_none() => offered = Some(plan.yiaddr()),
            Intent::Promise { command, .. } => return Ok(vec![command]),
            other => panic!("{other:?}"),
        }
    }
}

fn exchange6(client: Client, context: &Context<'_>) -> Result<Vec<Command>, &'static str> {
    let (mut offers, mut server) = (Offers::new(OfferLimits::default()), None::<Vec<u8>>);
    let ia_type = if client.lease == Lease::Prefix { IaType::Prefix } else { IaType::Address };
    let source = relay6(client.link);
    loop {
        let (mut inner, mut octets) = (Vec::new(), Vec::new());
        let write_message = |writer: &mut Writer<'_>| {
            let kind = if server.is_some() { MessageType::REQUEST } else { MessageType::SOLICIT };
            writer.header(kind, [1, 2, 3]);
            writer
                .option(Code6(1), &[0, 3, 0, 1, 2, 0, 0, 0, client.is_known.into(), client.number]);
            server.iter().for_each(|duid| writer.option(Code6(2), duid));
            writer.option(
                Code6(16),
                if client.is_phone { b"\0\0\0\x01\0\x05phone" } else { b"\0\0\0\x01\0\x05other" },
            );
            writer.ia(ia_type, 1, 0, 0, |_| ());
        };
        Writer::append(&mut inner, write_message).unwrap();
        let write_relay = |writer: &mut Writer<'_>| {
            writer.relay_header(&RelayHeader {
                message_type: MessageType::RELAY_FORWARD,
                hop_count: 0,
                link_address: source,
                peer_address: Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, client.number.into()),
            });
            writer.option(Code6(79), &[0, 1, 2, 0, 0, 0, client.is_known.into(), client.number]);
            writer.option(Code6::RELAY_MESSAGE, &inner);
        };
        Writer::append(&mut octets, write_relay).unwrap();
        let packet = Packet::decode(&octets).unwrap();
        let arrival = v6::Arrival { source, source_port: 547, link: None, frame_source: None };
        match v6::decide(&v6::ParsedMessage::new(&packet, arrival), context, &mut offers) {
            v6::Intent::Drop(reason) => return Err(reason.as_str()),
            v6::Intent::Promise { commands, .. } => return Ok(commands),
            v6::Intent::Reply(plan) => {
                let reason = plan.summary().reason;
                if !reason.is_empty() {
                    return Err(reason);
                }
                let mut reply = Vec::new();
                v6::encode_reply(&plan, &mut reply);
                let duid = Packet::decode(&reply).unwrap().message.server_id.map(<[u8]>::to_vec);
                assert!(std::mem::replace(&mut server, duid).is_none(), "the Request was refused");
            }
        }
    }
}
