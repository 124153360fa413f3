//! One link with a pool of each kind of lease, and clients that speak either protocol.

use crate::fixture::{self, OUR_ID, Seen, at, global, ip};
use crate::v6::fixture::{self as fixture6, Fixture6, lease};
use replication_ledger::*;
use server_wire::{MessageType, v6};

pub(super) const POOL_LEN: u8 = 64;
/// The `line` of a client whose relay agent sends a Remote-ID of length zero.
pub(super) const BLANK_LINE: &str = " ";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Ipv4,
    Ipv6,
    Prefix,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Client {
    /// Its client identifier or DUID.
    pub(super) id: u8,
    pub(super) mac: u8,
    /// Its Remote-ID. Empty if the relay agent sends none.
    pub(super) line: &'static str,
    /// The last octet of its relay agent's address, and a circuit ID in place of `line`.
    pub(super) port: Option<(u8, u8)>,
}

pub(super) fn client(id: u8, mac: u8, line: &'static str) -> Client {
    Client { id, mac, line, port: None }
}

impl Client {
    pub(super) fn ask4(self, ask: fixture::Ask) -> fixture::Ask {
        let (ask, line) = (ask.with(61, &[0, self.id]), self.line.trim().as_bytes());
        if let Some((relay, circuit)) = self.port {
            return ask.giaddr([10, 0, 0, relay].into()).relay(&[1, 1, circuit]);
        }
        if self.line.is_empty() { ask } else { ask.relay(&[&[2, line.len() as u8], line].concat()) }
    }

    pub(super) fn solicit(self, kind: Kind) -> fixture6::Ask {
        let ia_type = if kind == Kind::Prefix { v6::IaType::Prefix } else { v6::IaType::Address };
        let ask = fixture6::Ask::solicit(self.id.into()).only(ia_type);
        let ask = ask.relayed_with(79, &[0, 1, 2, 0, 0, 0, 0, self.mac]);
        if let Some((relay, circuit)) = self.port {
            return ask.on(&format!("2001:db8:1::{relay}")).relayed_with(18, &[circuit]);
        }
        if self.line.is_empty() { ask } else { ask.behind(self.line.trim()) }
    }
}

/// The settings of a test, for both families.
#[derive(Clone, Copy, Default)]
pub(super) struct Policy {
    pub(super) per_line: Option<u32>,
    pub(super) per_mac: Option<u32>,
    /// The limit of the class that has the line "a".
    pub(super) per_class: Option<u32>,
}

impl Policy {
    fn apply(self, settings: &mut Settings) {
        let Policy { per_line, per_mac, per_class } = self;
        let rules = &mut settings.subnets[0].clients;
        rules.addresses_per_remote_id_max = per_line;
        (rules.addresses_per_mac_max, rules.has_default_mac_limit) =
            (per_mac.unwrap_or(4), per_mac.is_none());
        let rules = &mut settings.ipv6.subnets[0].clients;
        (rules.addresses_per_line_max, rules.prefixes_per_line_max) = (per_line, per_line);
        (rules.addresses_per_mac_max, rules.prefixes_per_mac_max) = (per_mac, per_mac);
        let test = Test::Among(vec![b"a"[..].into()]);
        let question = Question::Value(Part::whole(Field::RelaySubOption(2)), test);
        let steps = vec![Step { question, yes: HOLDS, no: FAILS }];
        let mut class = Class::new("a", Condition { steps });
        (class.family, class.addresses_max) = (ClassFamily::All, per_class);
        (class.ipv6.addresses.total, class.ipv6.prefixes.total) = (per_class, per_class);
        settings.classes = vec![class];
    }
}

/// Sets the pools, and reserves a lease of each kind for the line "office".
fn lay_out(settings: &mut Settings) {
    let office = ReservationKey::RemoteId(b"office"[..].into());
    settings.subnets[0].pools = vec![global("10.0.0.64", "10.0.0.127").addresses()];
    settings.subnets[0].reservations = vec![Reservation::new(office.clone(), ip("10.0.0.7"))];
    settings.subnets[1].pools.clear();
    settings.ipv6.prefix_pools[0] = PrefixPool::new("homes", lease("2001:db8:100::/50"), 56);
    let subnet = &mut settings.ipv6.subnets[0];
    subnet.pools = vec![AddressPool6::new(lease("2001:db8:1::100/122").range())];
    subnet.prefix_pools = vec![0];
    subnet.reservations = vec![Reservation6 {
        address: Some(lease("2001:db8:1::7").address),
        prefix: Some(lease("2001:db8:700::/48")),
        ..Reservation6::new(office)
    }];
}

pub(super) struct Site {
    pub(super) kind: Kind,
    pub(super) fixture: Fixture6,
}

/// Runs a test for each kind of lease, in each version that has transfers.
pub(super) fn for_each_kind(policy: Policy, test: impl Fn(&mut Site)) {
    [8, 9].into_iter().for_each(|version| for_each_kind_in(Version(version), policy, &test));
}

pub(super) fn for_each_kind_in(version: Version, policy: Policy, test: impl Fn(&mut Site)) {
    for kind in [Kind::Ipv4, Kind::Ipv6, Kind::Prefix] {
        println!("{kind:?} in version {version}");
        test(&mut Site::new(kind, policy, version));
    }
}

impl Site {
    pub(super) fn new(kind: Kind, policy: Policy, version: Version) -> Site {
        let mut fixture = Fixture6::with(|settings| {
            lay_out(settings);
            policy.apply(settings);
        });
        fixture.cluster.commit(1, Command::RaiseVersion { version });
        Site { kind, fixture }
    }

    /// Runs a whole exchange, a second after the last one. Returns the lease, or the reason for none.
    pub(super) fn obtain(&mut self, client: Client) -> Result<LeaseKey, &'static str> {
        self.fixture.cluster.pass(1);
        let key = self.offer(client)?;
        if self.kind == Kind::Ipv4 {
            let request = client.ask4(fixture::Ask::selecting(client.mac, OUR_ID, key.ip));
            let reply = self.fixture.cluster.serve(&request);
            assert_eq!(reply.map(|it| it.message_type), Ok(MessageType::Ack));
        } else {
            self.fixture.obtain(&client.solicit(self.kind));
        }
        Ok(key)
    }

    /// Returns the lease that the client is offered. No host answers a probe.
    pub(super) fn offer(&mut self, client: Client) -> Result<LeaseKey, &'static str> {
        if self.kind == Kind::Ipv4 {
            let cluster = &mut self.fixture.cluster;
            let discover = client.ask4(fixture::Ask::discover(client.mac));
            if let Seen::Probed(probe) = cluster.see(&discover) {
                cluster.offers.probed(probe.address);
            }
            return Ok(at(cluster.serve(&discover).map_err(|it| it.as_str())?.header.yiaddr));
        }
        let reply = self.fixture.serve(&client.solicit(self.kind)).map_err(|it| it.as_str())?;
        let offered = *reply.leases().first().ok_or(reply.summary.reason)?;
        let spaces = &self.fixture.cluster.table.globals().spaces;
        Ok(spaces.key_of(VpnNumber::GLOBAL, offered).expect("a key"))
    }

    /// Returns how many of `POOL_LEN` clients get a lease.
    pub(super) fn served(&mut self, client: impl Fn(u8) -> Client) -> usize {
        (0..POOL_LEN).filter(|number| self.obtain(client(*number)).is_ok()).count()
    }
}
