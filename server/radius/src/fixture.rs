//! A ledger with one server, and a subnet with RADIUS in each family.

use replication_ledger::{
    AddressPool6, AddressRange, Batch, Bind, ClientKey, Command, Details, Details6,
    HardwareAddress, Host, HostChange, IaType, Identity6, LeaseKey, LedgerView, LimitedClasses,
    LogTime, MacFormat, MemberId, Outcome, Prefix, Prefix6, PrefixPool, Proposal, RadiusRecord,
    RadiusSettings, ReferenceTable, ReplacedHost, RequestedNames, ReservationKey, Role, Salt,
    Session, Settings, Subnet, Subnet6, Timestamp, UserNameSource, Version, VpnNumber, apply,
};

pub(crate) struct Ledger {
    pub(crate) table: ReferenceTable,
    pub(crate) now: LogTime,
}

pub(crate) fn hardware(number: u8) -> HardwareAddress {
    HardwareAddress::new(1, &[2, 0, 0, 0, 0, number])
}

pub(crate) fn prefix6(text: &str) -> Prefix6 {
    text.parse().unwrap()
}

/// Returns the subnet `10.0.{third}.0/24`.
pub(crate) fn subnet(third: u8, uses_radius: bool) -> Subnet {
    let mut subnet = Subnet::new(Prefix { address: [10, 0, third, 0].into(), len: 24 });
    subnet.clients.uses_radius = uses_radius;
    subnet.pools =
        vec![AddressRange { first: [10, 0, third, 1].into(), last: [10, 0, third, 254].into() }];
    subnet
}

pub(crate) fn radius(settings: &mut Settings) -> &mut RadiusSettings {
    settings.radius.as_mut().unwrap()
}

/// Subnet 0 uses RADIUS, and subnet 1 does not.
fn settings() -> Settings {
    let subnets = vec![subnet(0, true), subnet(1, false)];
    let mut settings = Settings { subnets, ..Settings::default() };
    let link = prefix6("2001:db8:1::/64");
    let pools = vec![AddressPool6::new(link.range())];
    let mut subnet6 = Subnet6 { pools, prefix_pools: vec![0], ..Subnet6::new(link) };
    subnet6.clients.uses_radius = true;
    settings.ipv6.subnets = vec![subnet6];
    settings.ipv6.prefix_pools = vec![PrefixPool::new("homes", prefix6("2001:db8:100::/48"), 56)];
    settings.radius = Some(Box::new(RadiusSettings {
        servers: vec![([192, 0, 2, 30], 1812).into()],
        accounting_servers: vec![([192, 0, 2, 30], 1813).into()],
        secret: b"secret"[..].into(),
        password: Default::default(),
        nas_address: [192, 0, 2, 1].into(),
        nas_identifier: "dhcp".to_owned(),
        user_name: UserNameSource::Mac,
        user_name6: UserNameSource::Mac,
        mac_format: MacFormat { separator: ":".to_owned(), is_upper_case: false },
        recheck_seconds: 3600,
        admits_all_if_unreachable: false,
        reject_limit_percent: 30,
        interim_seconds: 600,
    }));
    settings
}

/// Returns a lease of `10.0.{third}.{number}` for a week, behind circuit "port".
pub(crate) fn bind(third: u8, number: u8) -> Bind {
    Bind {
        address: LeaseKey::global([10, 0, third, number].into()),
        client: ClientKey::from_hardware(&hardware(number)),
        hardware: hardware(number),
        lease_seconds: 7 * 86_400,
        reservation: None,
        giaddr: [10, 0, third, 1].into(),
        details: Details::ipv4(b"\x01\x04port", b"laptop", &[]),
        classes: LimitedClasses::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    }
}

/// Returns the RADIUS host of a client in subnet 0.
pub(crate) fn radius_host(number: u8, classes: &[&[u8]]) -> Host {
    let record = RadiusRecord {
        hardware: hardware(number),
        circuit_id: b"port"[..].into(),
        session_seconds: None,
        class_attributes: classes.iter().map(|class| (*class).into()).collect(),
        ignored: Box::default(),
    };
    Host {
        subnet: Some(subnet(0, true).prefix),
        radius: Some(Box::new(record)),
        ..Host::new(&format!("radius-{number}"), [ReservationKey::Hardware(hardware(number))])
    }
}

impl Ledger {
    pub(crate) fn new() -> Ledger {
        Ledger::with(|_| {})
    }

    pub(crate) fn with(change: impl FnOnce(&mut Settings)) -> Ledger {
        let now = LogTime::of(Timestamp::from_seconds(1_800_000_000));
        let mut ledger = Ledger { table: ReferenceTable::default(), now };
        let (member, name, role) = (MemberId(1), "a".to_owned(), Role::Server);
        ledger.commit(Command::Enroll { member, name, role, server_identifier: None, key: None });
        ledger.commit(Command::ContactRestored { member, session: Session(1) });
        ledger.commit(Command::RaiseVersion { version: Version(9) });
        ledger.commit(Command::SetSalt(Salt(7)));
        ledger.configure(|all| {
            *all = settings();
            change(all);
        });
        ledger
    }

    /// Applies a command that must not be refused, and lets a second pass.
    pub(crate) fn commit(&mut self, command: Command) {
        let outcome = self.try_commit(command);
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    }

    /// Applies a command, and lets a second pass.
    pub(crate) fn try_commit(&mut self, command: Command) -> Outcome {
        let sequence = self.table.globals().applied_index + 1;
        let commands = vec![command];
        let proposal = Proposal { member: MemberId(1), session: Session(1), sequence, commands };
        let batch = Batch { log_time: self.now, proposals: vec![proposal] };
        let outcome = apply(&mut self.table, sequence, batch).remove(0).remove(0);
        self.pass(1);
        outcome
    }

    pub(crate) fn pass(&mut self, seconds: u32) {
        let LogTime { at, wall } = self.now;
        self.now = LogTime { at: at.plus_seconds(seconds), wall: wall.plus_seconds(seconds) };
    }

    pub(crate) fn configure(&mut self, change: impl FnOnce(&mut Settings)) {
        let mut settings = Box::new(self.table.globals().settings.clone());
        let replaces_revision = settings.revision;
        change(&mut settings);
        self.commit(Command::Configure { replaces_revision, settings });
    }

    pub(crate) fn grant(&mut self, bind: Bind) -> LeaseKey {
        let address = bind.address;
        self.commit(Command::Bind(Box::new(bind)));
        address
    }

    pub(crate) fn grant6(&mut self, lease: &str, number: u8) -> LeaseKey {
        let lease = prefix6(lease);
        let key = self.table.globals().spaces.key_of(VpnNumber::GLOBAL, lease).unwrap();
        let client = ClientKey::ipv6(IaType::of(lease), Identity6::Duid(&[number], 1));
        let mut details = Details6::new(VpnNumber::GLOBAL, lease, &[number], 1);
        details.valid_seconds = 7 * 86_400;
        details.device.set_link(prefix6("2001:db8:1::/64").address);
        self.grant(Bind::ipv6(key, client, hardware(number), details))
    }

    pub(crate) fn release(&mut self, address: LeaseKey) {
        let client = self.table.binding(address).unwrap().client.clone();
        self.commit(Command::Release { address, client, base_index: u64::MAX });
    }

    pub(crate) fn put(&mut self, host: Host) {
        let name = host.name.clone();
        self.change(HostChange { name, replaces: ReplacedHost::Any, host: Some(Box::new(host)) });
    }

    pub(crate) fn change(&mut self, change: HostChange) {
        self.commit(Command::ChangeHosts { change: Box::default(), hosts: vec![change] });
    }
}
