//! A leasequery connection for tests: a requestor, the ledger of a small cluster, and a clock.

use crate::fixture::{Ask, Fixture, OUR_ID, RELAY};
use crate::leasequery::{
    AnsweringMember, CallTime, Connected, LeasequeryConnection, LeasequerySource, Next, TlsOffer,
};
use replication_ledger::{
    Binding, BindingKey, LeasequeryDialect, LeasequerySettings, LedgerTable, MemberId,
    PastUnreadable, PastView, Present, ReferencePast, ReferenceTable, VpnAddress,
};
use replication_member::LateChanges;
use server_wire::{Framer, Framing, Header, MESSAGE_LEN_MAX, Message, MessageType, OptionCode};
use std::cell::{Cell, RefCell};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The source of all answers: a ledger whose snapshot is a copy.
pub(crate) struct Ledger {
    pub(crate) fixture: RefCell<Fixture>,
    pub(crate) late: LateChanges,
    /// True if the disk has failed.
    pub(crate) lost: Arc<AtomicBool>,
    /// The number of reads of the present ledger.
    pub(crate) looks: Cell<u64>,
    /// The number of snapshots.
    pub(crate) pasts: Cell<u64>,
}

#[derive(Debug)]
pub(crate) struct Copied {
    past: ReferencePast,
    lost: Arc<AtomicBool>,
}

impl LeasequerySource for Ledger {
    type View<'v> = ReferenceTable;
    type Past = Copied;

    fn with_view<R>(&self, look: impl FnOnce(&ReferenceTable) -> R) -> R {
        self.looks.set(self.looks.get() + 1);
        look(&self.fixture.borrow().table)
    }

    fn past(&self, _: Option<&BindingKey>) -> Result<Copied, PastUnreadable> {
        let copied = Copied { past: self.fixture.borrow().table.past(), lost: self.lost.clone() };
        copied.past()?;
        self.pasts.set(self.pasts.get() + 1);
        Ok(copied)
    }

    fn late_changes(&self, _: Present) -> LateChanges {
        self.late.clone()
    }
}

impl Copied {
    fn past(&self) -> Result<&ReferencePast, PastUnreadable> {
        match self.lost.load(Ordering::Relaxed) {
            true => Err(PastUnreadable { reason: "disk failed".into() }),
            false => Ok(&self.past),
        }
    }
}

impl PastView for Copied {
    fn index(&self) -> u64 {
        self.past.index()
    }

    fn binding(&self, address: VpnAddress) -> Result<Option<Binding>, PastUnreadable> {
        self.past()?.binding(address)
    }

    fn addresses(
        &self,
        key: &BindingKey,
        after: Option<VpnAddress>,
        limit: usize,
    ) -> Result<Vec<VpnAddress>, PastUnreadable> {
        self.past()?.addresses(key, after, limit)
    }

    fn knows(&self, key: &BindingKey) -> Result<bool, PastUnreadable> {
        self.past()?.knows(key)
    }
}

/// A decoded reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReceivedReply {
    pub(crate) number: u8,
    pub(crate) header: Header,
    pub(crate) options: Vec<(u8, Vec<u8>)>,
}

impl ReceivedReply {
    fn decode(octets: &[u8]) -> ReceivedReply {
        let message = Message::decode(octets).expect("our replies decode");
        ReceivedReply {
            number: message.message_type_number().expect("our replies have a type"),
            header: message.header,
            options: message.options().iter().map(|(c, v)| (c.0, v.to_vec())).collect(),
        }
    }

    pub(crate) fn option(&self, code: u8) -> Option<&[u8]> {
        self.options.iter().find(|(found, _)| *found == code).map(|(_, value)| &value[..])
    }

    pub(crate) fn u32(&self, code: u8) -> Option<u32> {
        Some(u32::from_be_bytes(self.option(code)?.try_into().ok()?))
    }

    pub(crate) fn codes(&self) -> Vec<u8> {
        self.options.iter().map(|(code, _)| *code).collect()
    }
}

/// Returns the types and addresses of replies, for comparisons.
pub(crate) fn outline(replies: &[ReceivedReply]) -> Vec<(u8, Ipv4Addr)> {
    replies.iter().map(|reply| (reply.number, reply.header.ciaddr)).collect()
}

/// Returns the types of replies, for comparisons.
pub(crate) fn numbers(replies: &[ReceivedReply]) -> Vec<u8> {
    replies.iter().map(|reply| reply.number).collect()
}

/// A requestor and its connection.
pub(crate) struct Line {
    pub(crate) ledger: Ledger,
    pub(crate) connection: LeasequeryConnection<Copied>,
    pub(crate) dialect: LeasequeryDialect,
    pub(crate) uptime: Duration,
    /// The most octets of replies for each call.
    pub(crate) len_max: usize,
    pub(crate) received: Vec<u8>,
}

pub(crate) const CONNECTED: Connected = Connected {
    requestor: IpAddr::V4(RELAY),
    secured: false,
    certificate_checked: false,
    tls: TlsOffer::Absent,
};

impl Line {
    pub(crate) fn new(dialect: LeasequeryDialect) -> Line {
        Line::with(dialect, Fixture::new(), CONNECTED)
    }

    pub(crate) fn rfc() -> Line {
        Line::new(LeasequeryDialect::Rfc)
    }

    pub(crate) fn draft() -> Line {
        Line::new(LeasequeryDialect::Draft)
    }

    pub(crate) fn with(dialect: LeasequeryDialect, fixture: Fixture, connected: Connected) -> Line {
        let me = AnsweringMember { id: MemberId(1), server_identifier: OUR_ID };
        let call_time = CallTime { knowledge: fixture.knowledge(), uptime: Duration::ZERO };
        let ledger = Ledger {
            fixture: RefCell::new(fixture),
            late: LateChanges::default(),
            lost: Arc::default(),
            looks: Cell::default(),
            pasts: Cell::default(),
        };
        Line {
            ledger,
            connection: LeasequeryConnection::new(connected, me, call_time),
            dialect,
            uptime: Duration::ZERO,
            len_max: 65_536,
            received: Vec::new(),
        }
    }

    /// Opens a new connection to the same ledger.
    pub(crate) fn reconnect(&mut self, connected: Connected) {
        let me = AnsweringMember { id: MemberId(1), server_identifier: OUR_ID };
        self.connection = LeasequeryConnection::new(connected, me, self.call_time());
        self.received.clear();
    }

    pub(crate) fn configure(&mut self, change: impl FnOnce(&mut LeasequerySettings)) {
        let settings = &mut self.ledger.fixture.get_mut().table.globals_mut().settings;
        change(&mut settings.leasequery);
        settings.revision += 1;
    }

    pub(crate) fn fixture(&mut self) -> &mut Fixture {
        self.ledger.fixture.get_mut()
    }

    pub(crate) fn call_time(&self) -> CallTime {
        CallTime { knowledge: self.ledger.fixture.borrow().knowledge(), uptime: self.uptime }
    }

    /// Advances both clocks.
    pub(crate) fn pass(&mut self, seconds: u64) {
        self.uptime += Duration::from_secs(seconds);
        self.fixture().pass(seconds);
    }

    fn framing(&self) -> Framing {
        match self.dialect {
            LeasequeryDialect::Rfc => Framing::TwoOctet,
            LeasequeryDialect::Draft => Framing::FourOctet,
        }
    }

    pub(crate) fn frame(&self, ask: &Ask) -> Vec<u8> {
        let mut octets = Vec::new();
        let message = ask.encode();
        self.framing().frame(&mut octets, |out| out.extend(message)).expect("it fits");
        octets
    }

    pub(crate) fn send(&mut self, ask: &Ask) {
        let octets = self.frame(ask);
        self.connection.receive(&octets, self.call_time());
    }

    /// Calls the connection once.
    pub(crate) fn proceed(&mut self) -> Next {
        let mut out = Vec::new();
        let next = self.connection.proceed(&self.ledger, self.call_time(), &mut out, self.len_max);
        self.received.extend(out);
        next
    }

    /// Calls the connection until it waits for something.
    pub(crate) fn go(&mut self) -> Next {
        for _ in 0..10_000 {
            match self.proceed() {
                Next::More => {}
                next => return next,
            }
        }
        panic!("the connection never waits");
    }

    /// Returns the replies since the last call.
    pub(crate) fn replies(&mut self) -> Vec<ReceivedReply> {
        let mut framer = Framer::new(self.framing(), MESSAGE_LEN_MAX);
        framer.push(&std::mem::take(&mut self.received));
        let mut replies = Vec::new();
        while let Some(octets) = framer.next_frame().expect("our frames are right") {
            replies.push(ReceivedReply::decode(octets));
        }
        assert_eq!(framer.pending_len(), 0, "whole messages only");
        replies
    }

    /// Sends a query and returns all replies.
    pub(crate) fn ask(&mut self, ask: &Ask) -> Vec<ReceivedReply> {
        self.send(ask);
        self.go();
        self.replies()
    }
}

/// Returns a query without any key, with this xid.
pub(crate) fn query(message_type: MessageType, xid: u32) -> Ask {
    let mut ask = Ask::new(message_type, 1).giaddr(Ipv4Addr::UNSPECIFIED);
    ask.header.set_chaddr(0, &[]);
    ask.header.xid = xid;
    ask
}

/// Returns a DHCPBULKLEASEQUERY (RFC 6926) without any key.
pub(crate) fn bulk() -> Ask {
    query(MessageType::BulkLeaseQuery, 7)
}

/// Returns a DHCPLEASEQUERY (draft of 2008) without any key.
pub(crate) fn draft() -> Ask {
    query(MessageType::LeaseQuery, 7)
}

pub(crate) trait Keyed {
    fn by_hardware(self, number: u8) -> Ask;
    fn by_identifier(self, identifier: &[u8]) -> Ask;
    fn by_remote_id(self, remote_id: &[u8]) -> Ask;
    fn by_relay_id(self, relay_id: &[u8]) -> Ask;
    fn xid(self, xid: u32) -> Ask;
}

impl Keyed for Ask {
    fn by_hardware(mut self, number: u8) -> Ask {
        self.header.set_chaddr(1, &[2, 0, 0, 0, 0, number]);
        self
    }

    fn by_identifier(self, identifier: &[u8]) -> Ask {
        self.with(OptionCode::CLIENT_IDENTIFIER.0, identifier)
    }

    fn by_remote_id(self, remote_id: &[u8]) -> Ask {
        self.relay(&sub_option(2, remote_id))
    }

    fn by_relay_id(self, relay_id: &[u8]) -> Ask {
        self.relay(&sub_option(12, relay_id))
    }

    fn xid(mut self, xid: u32) -> Ask {
        self.header.xid = xid;
        self
    }
}

pub(crate) fn sub_option(code: u8, value: &[u8]) -> Vec<u8> {
    [&[code, value.len() as u8], value].concat()
}

/// Gives client `number` an address through the relay agent `relay`, on the line `remote`.
pub(crate) fn lease(fixture: &mut Fixture, number: u8, relay: &[u8], remote: &[u8]) -> Ipv4Addr {
    let words = [sub_option(1, b"eth-9"), sub_option(2, remote), sub_option(12, relay)].concat();
    let with_all = |ask: Ask| ask.with(61, &[0, number]).with(12, b"box").relay(&words);
    let offer = fixture.serve(&with_all(Ask::discover(number))).expect("an offer");
    let address = offer.header.yiaddr;
    let ack = fixture.serve(&with_all(Ask::selecting(number, OUR_ID, address))).expect("an ack");
    assert_eq!(ack.message_type, MessageType::Ack);
    address
}

/// Ends the lease of client `number`.
pub(crate) fn release(fixture: &mut Fixture, number: u8, address: Ipv4Addr) {
    let ask = Ask::new(MessageType::Release, number).ciaddr(address);
    let ask = ask.with(61, &[0, number]).address(54, OUR_ID).giaddr(Ipv4Addr::UNSPECIFIED);
    match fixture.see(&ask) {
        crate::fixture::Seen::Recorded(command) => fixture.commit(1, command),
        other => panic!("a release is recorded, not {other:?}"),
    };
}

/// Fuzz target: handles the octets of a requestor, in parts whose length is the first octet. After
/// each part the connection ends or waits, and it sends only whole replies. Returns true if it
/// sends any.
pub(crate) fn leasequery_stream(octets: &[u8]) -> bool {
    let Some((part_len, stream)) = octets.split_first() else { return false };
    let mut line = Line::rfc();
    lease(line.fixture(), 1, b"relay-1", b"cm-1");
    for part in stream.chunks(usize::from(*part_len).max(1)) {
        line.connection.receive(part, line.call_time());
        if matches!(line.go(), Next::Close(_)) {
            break;
        }
    }
    let Some(dialect) = line.connection.dialect() else { return false };
    line.dialect = dialect;
    !line.replies().is_empty()
}
