//! Clients and their requests, up to the gates.

use crate::disk::Write;
use crate::failure_stories::{ORDERED, ORDERED_SECONDS};
use crate::ipv6::network;
use crate::leased::{Leased, device};
use crate::members::{Waiter, WaitingReply};
use crate::oracle::{HOSTS_LEN, VPNS_LEN, address_of, host_of, vpn_of};
use crate::packets::Sent;
use crate::world::{
    Client, LEASE_SECONDS, MARGIN_SECONDS, MCLT_SECONDS, PROPOSAL_TIMEOUT_MILLIS, World, trace,
};
use replication_ledger::{
    AddressRange, AutoPartnerDown, Bind, Binding, BindingState, Claim, ClientKey, ClientRules,
    Command, Details, DnsNames, HardwareAddress, Host, HostChange, LeaseKey, LeaseTimes,
    LedgerView, MemberId, Octets, PacketRules, Prefix, ReplacedHost, RequestedNames, Reservation,
    ReservationKey, Reserved, Settings, Subnet, may_bind,
};
use replication_member::{Marking, Mode, Proposer, Recorded};
use std::net::Ipv4Addr;

pub(crate) const QUARANTINE_SECONDS: u32 = 40;

/// A request that waits for its answer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Asker {
    pub(crate) client: usize,
    pub(crate) requested_at: i64,
    /// The number of its encoded DHCPACK, if the run has packets.
    pub(crate) held: Option<usize>,
}

impl World {
    /// Lets a client request an address from this member, or renew the one that it has.
    pub(crate) fn client_requests(&mut self, me: usize, client: usize) {
        let vpn = self.any_vpn();
        self.client_requests_in(me, client, vpn);
    }

    pub(crate) fn client_requests_in(&mut self, me: usize, client: usize, vpn: usize) {
        if self.clients[client].quiet_until > self.now {
            return;
        }
        // The driver has usually taken its turn a moment ago. Packet threads do not wait for it.
        if !self.draws.one_in(6) {
            self.turn(me);
        }
        let (standing, mode) = self.nodes[me].standing_now(self.now);
        let number = standing.number;
        let kind = match mode {
            Mode::Quorum => 0,
            Mode::Sole => 1,
            Mode::Isolated => 2,
            Mode::Silent(_) => 3,
        };
        self.counts.requests[kind] += 1;
        if kind == 3 {
            return;
        }
        match (self.packets.is_some(), vpn < VPNS_LEN) {
            (true, true) => return self.client_sends(me, number, client, vpn),
            (true, false) => return self.client_sends6(me, number, client, vpn),
            (false, false) => return self.client_requests6(me, client, vpn),
            (false, true) => {}
        }
        let wild = !self.healed && self.draws.one_in(8);
        let wild = wild.then(|| host_of(vpn, self.draws.below(HOSTS_LEN)));
        // The rules must refuse a wrong promise even if the address was offered.
        let ignores_view = self.draws.one_in(3);
        let now = self.now;
        self.nodes[me].update_journal(now);
        let node = &self.nodes[me];
        let bind = match ignores_view {
            true => self.choose(me, (client, vpn), wild, &node.table),
            false => self.choose(me, (client, vpn), wild, &node.journal.view(&node.table)),
        };
        let Some(bind) = bind else { return };
        self.counts.chosen += 1;
        if !self.passes_rate(me, client, &bind) {
            return;
        }
        let asker = Asker { client, requested_at: now, held: None };
        self.promise_now_or_late(me, number, asker, vec![Command::Bind(Box::new(bind))]);
    }

    /// A slow packet thread proposes the promise later. The phase may have changed by then.
    pub(crate) fn promise_now_or_late(
        &mut self,
        me: usize,
        number: u64,
        asker: Asker,
        commands: Vec<Command>,
    ) {
        if !self.healed && (self.packets_are_slow || self.draws.one_in(40)) {
            return self.late_promises.push((me, number, asker, commands));
        }
        self.promise(me, number, asker, commands);
    }

    /// Lets a slow packet thread propose a promise that it has decided earlier.
    pub(crate) fn promise_late(&mut self) {
        if self.late_promises.is_empty() {
            return;
        }
        let position = self.draws.below(self.late_promises.len());
        let (me, number, asker, commands) = self.late_promises.swap_remove(position);
        if self.nodes[me].awake(self.now) && self.now - asker.requested_at < PROPOSAL_TIMEOUT_MILLIS
        {
            trace!(self, "member {me} goes on with a promise of standing {number}");
            self.promise(me, number, asker, commands);
        }
    }

    /// Proposes the promises of one message at the gate of the present mode. `number` is that of
    /// the standing under which they were decided.
    fn promise(&mut self, me: usize, number: u64, asker: Asker, commands: Vec<Command>) {
        let Some(Command::Bind(bind) | Command::Transfer { bind, .. }) = commands.first() else {
            return;
        };
        let (address, lease_seconds) = Leased::told(bind);
        let (now, node) = (self.now, &mut self.nodes[me]);
        if node.standing_now(now).1 == Mode::Isolated {
            return self.promise_isolated(me, number, asker, commands);
        }
        let marking = node.marks.mark(&commands, &node.table);
        let marked = marking.as_ref().map(|marking| marking.proposal);
        if let Some(Marking { proposal, write: Some(all) }) = marking {
            // The mark must be durable before the proposal is sent. If the disk does not store it
            // at once, the client has to send its request again.
            if node.disk.is_full || now < node.disk.hangs_until {
                return;
            }
            // The writes before it are finished first.
            node.disk.pending.retain(|(_, write)| !matches!(write, Write::NoMarks));
            node.disk.durable.marks = all;
            if !node.marks.written(proposal) {
                return;
            }
        }
        let waiter = Waiter::Client { asker, address, lease_seconds, marked };
        self.propose_as(me, Proposer::Client(number), commands, waiter);
    }

    fn promise_isolated(
        &mut self,
        me: usize,
        number: u64,
        asker: Asker,
        mut commands: Vec<Command>,
    ) {
        let write = |command| {
            let Recorded { record, replaces, outcome } = self.record(me, number, command)?;
            let sequence = record.sequence;
            self.nodes[me]
                .disk
                .write(Write::Journal { record: Box::new(record), replaces }, self.now);
            Some((sequence, outcome))
        };
        let outcomes: Vec<_> = commands.iter_mut().map(write).collect();
        let Some(&(sequence, _)) = outcomes.iter().flatten().next_back() else { return };
        let Some(Command::Bind(bind)) = commands.first() else { return };
        let (address, lease_seconds) = Leased::told(bind);
        self.nodes[me].replies.push(WaitingReply {
            sequence,
            asker,
            address,
            lease_seconds,
            outcomes,
        });
    }

    fn record(&mut self, me: usize, number: u64, command: &mut Command) -> Option<Recorded> {
        let now = self.now;
        let node = &mut self.nodes[me];
        node.update_journal(now);
        let (time, limit) = (node.promise_time(now), node.standing.limit);
        // The limit may be lower now than when the lease time was chosen. An encoded one is final.
        if let (Command::Bind(bind), None) = (&mut *command, &self.packets)
            && !bind.client.is_ipv6()
        {
            let max = limit.lease_seconds_max(time.boot, MCLT_SECONDS)?;
            bind.lease_seconds = bind.lease_seconds.min(max);
        }
        let recorded = node.journal.promise(number, &node.table, command, time, limit);
        if let Err(refusal) = &recorded {
            trace!(self, "the journal of member {me} refuses it: {refusal:?}");
        }
        let recorded = recorded.ok()??;
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_record(&recorded.record, now);
        }
        Some(recorded)
    }

    /// Chooses an address in one VPN as the allocator does: the reserved one, the one that the
    /// client believes to have, its present or previous one, or a free one. If `wild` is set, that
    /// address is chosen, and the rules must refuse it where a promise would be wrong.
    fn choose(
        &self,
        me: usize,
        (client, vpn): (usize, usize),
        wild: Option<LeaseKey>,
        view: &impl LedgerView,
    ) -> Option<Bind> {
        let Client { key, hardware, circuit, .. } = &self.clients[client];
        let number = host_of(vpn, 0).vpn;
        let id = self.nodes[me].id;
        let settings = &view.globals().settings;
        let keys = self.clients[client].keys();
        let own_key = |address: LeaseKey| {
            let reserved = Reserved::of(view, address)?;
            keys.iter().find(|key| reserved.has_key(Some(key)))
        };
        let reserved = self.clients[client].reserved(vpn, view);
        let now = self.nodes[me].promise_time(self.now).lease;
        let usable = |address: &LeaseKey| {
            may_bind(view, id, *address, key, own_key(*address)).is_ok()
                && view.may_offer(Claim::ipv4(*address, key, None), now)
        };
        let own = view.bindings_of_client(key);
        let own = own.filter(|b| b.address.vpn == number && b.state != BindingState::Free);
        let own = own.filter(|b| usable(&b.address));
        let own = own.max_by_key(|b| (b.state == BindingState::Active, b.cltt)).map(|b| b.address);
        let believed = self.oracle.held_by(key, vpn, self.now).and_then(Leased::ipv4);
        // The search begins at a varying address, like that of the allocator.
        let start = host_of(vpn, 1 + (self.now / 7) as usize % 8).ip;
        let mut pools = settings.pools().filter(|pool| pool.vpn == number);
        let free = || {
            pools.find_map(|pool| {
                let rest = pool.part(start.min(pool.last), pool.last);
                view.next_free(id, rest).or_else(|| view.next_free(id, pool))
            })
        };
        let address =
            wild.or(reserved.filter(usable)).or(believed.filter(usable)).or(own).or_else(free)?;
        let lease_seconds = self.lease_seconds.min(view.lease_limit_seconds().unwrap_or(u32::MAX));
        Some(Bind {
            address,
            client: key.clone(),
            hardware: *hardware,
            lease_seconds: lease_seconds.max(1),
            reservation: own_key(address).cloned(),
            giaddr: Ipv4Addr::UNSPECIFIED,
            details: Details::relayed(Octets::from(&[1, 1, *circuit][..])),
            classes: Default::default(),
            names: RequestedNames::Names(Box::new(self.dns_names(key))),
            is_renewal: false,
        })
    }

    /// Returns the DNS names of a client, which change every 20 s.
    fn dns_names(&self, key: &ClientKey) -> DnsNames {
        const KEPT_MILLIS: i64 = 20_000;
        let turn = (self.now / KEPT_MILLIS % 3) as u8;
        // The keys of these clients are short, so the label fits.
        let label = [&[turn], key.octets()].concat();
        let name = [&[label.len() as u8], &label[..], &[0]].concat().into();
        DnsNames { name, ttl_seconds: 600, forward: turn > 0, reverse: true }
    }

    /// Lets a client release or decline its address. The member may be silent.
    pub(crate) fn client_gives_up(&mut self, me: usize, client: usize, declines: bool) {
        let key = self.clients[client].key.clone();
        let vpn = self.any_vpn();
        let Some(address) = self.oracle.held_by(&key, vpn, self.now) else { return };
        trace!(self, "client {client} gives {address} up at member {me}");
        self.oracle.given_up(address, &key, self.now);
        let quiet = [0, 0, 500, 2 * PROPOSAL_TIMEOUT_MILLIS][self.draws.below(4)];
        self.clients[client].quiet_until = self.now + quiet;
        self.clients[client].gave_up_at[vpn] = self.now;
        self.turn(me);
        let (standing, mode) = self.nodes[me].standing_now(self.now);
        let number = standing.number;
        let (lease, node) = (address, &self.nodes[me]);
        let Some(address) = lease.key(&node.table) else { return };
        // An IPv6 lease is given up under the key that its record has.
        let view = node.journal.view(&node.table);
        let own = lease.binding(&view).filter(|it| device(&it.client, &it.hardware) == key);
        let key = own.map_or(key, |binding| binding.client.clone());
        let known = self.nodes[me].table.binding(address);
        let base_index = known.map_or(0, |binding| binding.changed_index);
        let command = match declines {
            true => Command::Decline {
                address,
                client: key,
                base_index,
                quarantine_seconds: QUARANTINE_SECONDS,
            },
            false => Command::Release { address, client: key, base_index },
        };
        let mut commands = vec![command];
        if self.packets.is_some() {
            let sent = if declines { Sent::Decline(address.ip) } else { Sent::Release(address.ip) };
            let decided = match lease {
                Leased::V4(_) => self.command_for(me, (client, vpn), sent).map(|it| vec![it]),
                Leased::V6(lease) => self.commands_for6(me, client, lease, declines),
            };
            let Some(decided) = decided else { return };
            commands = decided;
        }
        match mode {
            Mode::Quorum | Mode::Sole => {
                self.propose_as(me, Proposer::Client(number), commands, Waiter::Nobody);
            }
            Mode::Isolated => {
                for command in &mut commands {
                    let Some(recorded) = self.record(me, number, command) else { continue };
                    let (record, replaces) = (Box::new(recorded.record), recorded.replaces);
                    let now = self.now;
                    self.nodes[me].disk.write(Write::Journal { record, replaces }, now);
                }
            }
            Mode::Silent(_) => {}
        }
    }

    /// Proposes one of five configurations.
    pub(crate) fn configure(&mut self, me: usize, variant: usize) {
        let replaces_revision = self.nodes[me].table.globals().settings.revision;
        let mut settings = Box::new(settings(variant));
        if let Some(declaration) = self.ports {
            declaration.apply(&mut settings);
        }
        settings.leasequery = crate::leasequery::settings(self.has_ipv6);
        if self.has_ipv6 {
            settings.ipv6 = network::settings(variant % 5, self.valid_seconds());
        }
        if self.has_radius {
            crate::radius::enable(&mut settings);
        }
        self.propose(me, vec![Command::Configure { replaces_revision, settings }]);
    }

    /// Proposes one or two changes of hosts. A host has the card of a client, its circuit, or both,
    /// and an address or none.
    pub(crate) fn change_hosts(&mut self, me: usize) {
        let changes = 1 + self.draws.below(2);
        let changes = (0..changes).map(|_| {
            let client = self.draws.below(self.clients.len());
            let Client { hardware, circuit, .. } = self.clients[client];
            let line = ReservationKey::CircuitId([circuit][..].into());
            let card = ReservationKey::Hardware(hardware);
            let (name, keys) = match self.draws.below(5) {
                0 => (format!("circuit {circuit}"), vec![line]),
                1 => (format!("card {client}"), vec![card, line]),
                _ => (format!("card {client}"), vec![card]),
            };
            let vpn = self.any_vpn();
            let ipv6 = (vpn >= VPNS_LEN).then(|| self.any_host6(vpn));
            let address = host_of(if ipv6.is_some() { 0 } else { vpn }, 1 + self.draws.below(9));
            let addresses = if self.draws.one_in(4) { vec![] } else { vec![address.ip] };
            let host = Host {
                vpn: address.vpn,
                addresses: addresses.into(),
                ipv6,
                ..Host::new(&name, keys)
            };
            let host = (!self.draws.one_in(5)).then(|| Box::new(host));
            HostChange { name: name.into(), replaces: ReplacedHost::Any, host }
        });
        let hosts: Vec<HostChange> = changes.collect();
        trace!(self, "hosts change: {hosts:?}");
        self.propose(me, vec![Command::ChangeHosts { change: Box::default(), hosts }]);
    }

    // proves [AV-Q5]
    /// Hosts get, lose and exchange addresses while a server is cut off.
    pub(crate) fn hosts_change_while_away(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        (0..8).for_each(|_| self.change_hosts(leader));
        (0..3).for_each(|_| self.quiet_second());
        self.cut_off(me);
        for _ in 0..5 + self.draws.below(20) {
            self.change_any_hosts();
            self.serve_clients(other, 1);
            self.serve_clients(me, 1);
        }
        Some(())
    }

    /// Returns a member's answer to a leasequery by address (invariant 6).
    pub(crate) fn shown(&mut self, me: usize, number: usize) -> Option<Binding> {
        let now = self.now;
        self.nodes[me].update_journal(now);
        let node = &self.nodes[me];
        address_of(number).binding(&node.journal.view(&node.table)).cloned()
    }
}

impl Client {
    pub(crate) fn keys(&self) -> [ReservationKey; 2] {
        [
            ReservationKey::Hardware(self.hardware),
            ReservationKey::CircuitId([self.circuit][..].into()),
        ]
    }

    /// Returns an address that is reserved for this client in a VPN.
    pub(crate) fn reserved(&self, vpn: usize, view: &impl LedgerView) -> Option<LeaseKey> {
        let keys = self.keys();
        let is_own = |reserved: Reserved<'_>| keys.iter().any(|key| reserved.has_key(Some(key)));
        let reservations = view.globals().settings.reservations().map(|(address, _)| address);
        let mut all = reservations.chain(view.hosts().addresses());
        all.find(|it| it.vpn == host_of(vpn, 0).vpn && Reserved::of(view, *it).is_some_and(is_own))
    }
}

fn settings(variant: usize) -> Settings {
    let mclt_seconds = if variant % 5 == 4 { MCLT_SECONDS / 2 } else { MCLT_SECONDS };
    let order = AutoPartnerDown { member: MemberId(ORDERED as u64 + 1), seconds: ORDERED_SECONDS };
    Settings {
        auto_partner_down: (variant % 5 > 1).then_some(order),
        mclt_seconds,
        mclt_max_seconds: MCLT_SECONDS,
        margin_seconds: MARGIN_SECONDS,
        subnets: (0..VPNS_LEN).filter_map(|vpn| subnet(vpn, variant % 5)).collect(),
        packet_rules: PacketRules { vss: true, ..PacketRules::default() },
        ..Settings::default()
    }
}

/// The key of a reservation.
#[derive(Clone, Copy)]
enum For {
    /// The hardware address of this client.
    Card(u8),
    /// A circuit, which two clients share.
    Circuit(u8),
}

/// Returns the subnet of a VPN in a configuration. The subnets of the VPNs overlap. One
/// configuration has no subnet in the second VPN.
fn subnet(vpn: usize, variant: usize) -> Option<Subnet> {
    use For::{Card, Circuit};
    const NOWHERE: (usize, usize) = (1, 0);
    const POOLS: [[(usize, usize); 5]; VPNS_LEN] = [
        [(1, 8), (1, 8), (1, 5), (1, 8), (1, 7)],
        [(1, 8), (1, 5), (1, 8), NOWHERE, (2, 8)],
        [(3, 6), (3, 6), (3, 4), (3, 8), (2, 6)],
    ];
    const RESERVED: [[&[(usize, For)]; 5]; VPNS_LEN] = [
        [&[(9, Card(0))], &[(3, Card(1)), (9, Card(0))], &[(9, Circuit(1))], &[(9, Card(2))], &[]],
        [&[(9, Card(1))], &[(9, Card(0))], &[(3, Card(0)), (9, Circuit(0))], &[], &[(9, Card(1))]],
        [&[], &[(7, Circuit(1))], &[(5, Card(1))], &[(9, Card(0))], &[]],
    ];
    let (first, last) = POOLS[vpn][variant];
    if (first, last) == NOWHERE {
        return None;
    }
    let reservations = RESERVED[vpn][variant].iter().map(|(host, whom)| {
        let key = match whom {
            Card(client) => {
                ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 0, *client]))
            }
            Circuit(circuit) => ReservationKey::CircuitId(Octets::from(&[*circuit][..])),
        };
        Reservation::new(key, host_of(vpn, *host).ip)
    });
    Some(Subnet {
        pools: vec![AddressRange { first: host_of(vpn, first).ip, last: host_of(vpn, last).ip }],
        lease: LeaseTimes {
            default_seconds: LEASE_SECONDS,
            min_seconds: 1,
            max_seconds: LEASE_SECONDS,
            ..LeaseTimes::default()
        },
        reservations: reservations.collect(),
        vpn: vpn_of(vpn),
        clients: ClientRules { quarantine_seconds: QUARANTINE_SECONDS, ..ClientRules::default() },
        ..Subnet::new(Prefix { address: host_of(vpn, 0).ip, len: [24, 24, 28][vpn] })
    })
}
