//! Runs in which RADIUS hosts get duplicate addresses, and lose their addresses to each other.
//!
//! Every link uses RADIUS. Answers are proposed by any member at any time, from whatever that
//! member knows. A client without a host gets provisional leases, as with `unreachable = "all"`.

use crate::ipv6::network::link_of;
use crate::leased::Leased;
use crate::oracle::{VPNS_LEN, host_of};
use crate::world::{World, trace};
use replication_ledger::{
    Command, Host, HostChange, LedgerView, MacFormat, RadiusRecord, RadiusSettings, ReplacedHost,
    ReservationKey, Settings, UserNameSource, Version, VpnNumber,
};
use server_rules::Offers;
use server_rules::radius::Availability;

/// Switches RADIUS on for every link.
pub(crate) fn enable(settings: &mut Settings) {
    settings.subnets.iter_mut().for_each(|subnet| subnet.clients.uses_radius = true);
    settings.ipv6.subnets.iter_mut().for_each(|subnet| subnet.clients.uses_radius = true);
    settings.radius = Some(Box::new(RadiusSettings {
        servers: vec![([192, 0, 2, 30], 1812).into()],
        accounting_servers: Vec::new(),
        secret: b"secret"[..].into(),
        password: Default::default(),
        nas_address: [192, 0, 2, 1].into(),
        nas_identifier: String::new(),
        user_name: UserNameSource::Mac,
        user_name6: UserNameSource::Mac,
        mac_format: MacFormat::default(),
        recheck_seconds: 3600,
        admits_all_if_unreachable: true,
        reject_limit_percent: 30,
        interim_seconds: 0,
    }));
}

/// Keeps messages from waiting for an answer, which the simulated clients cannot do.
pub(crate) fn skip_waits(offers: &mut Offers) {
    offers.radius.availability = Availability::Unreachable;
}

impl World {
    /// Configures RADIUS. It does nothing in a run with an older format.
    pub(crate) fn begin_radius(&mut self) {
        if self.version < Version(9) {
            return;
        }
        self.begin_history();
        (self.has_radius, self.healed) = (true, true);
        self.configure(self.leader_now().expect("nothing has failed yet"), 0);
        (0..2).for_each(|_| self.quiet_second());
        self.healed = false;
    }

    /// Lets a member store an Access-Accept with any address. The ledger must refuse a duplicate,
    /// unless the same command takes the address from its previous host.
    pub(crate) fn accept_any_subscriber(&mut self) {
        let Some(me) = self.any_awake().filter(|_| self.has_radius) else { return };
        let (client, vpn) = (self.draws.below(self.clients.len()), self.any_vpn());
        let Some(host) = self.any_radius_host(me, client, vpn) else { return };
        let hosts = self.nodes[me].table.hosts();
        let owner = host.vpn_addresses().find_map(|address| hosts.with_address(address));
        let previous = owner.or_else(|| {
            hosts.after(None).find(|other| other.leases6().any(|own| host.leases6().eq([own])))
        });
        let removal = previous
            .filter(|other| other.radius.is_some() && other.name != host.name)
            .map(|other| HostChange {
                name: other.name.clone(),
                replaces: version(other),
                host: None,
            });
        let replaces = hosts.get(&host.name).map_or(ReplacedHost::None, |own| version(own));
        let mut changes = Vec::from_iter(removal.filter(|_| !self.draws.one_in(3)));
        changes.push(HostChange { name: host.name.clone(), replaces, host: Some(Box::new(host)) });
        trace!(self, "member {me} stores an Access-Accept: {changes:?}");
        self.propose(me, vec![Command::ChangeHosts { change: Box::default(), hosts: changes }]);
    }

    /// Counts a reply that gives a client the address of its RADIUS host.
    pub(crate) fn count_radius_lease(&mut self, me: usize, lease: Leased) {
        let table = &self.nodes[me].table;
        let hosts = table.hosts();
        let key = lease.key(table);
        let host =
            key.and_then(|key| hosts.with_address(key).or_else(|| hosts.with_lease_key(key)));
        if host.is_some_and(|host| host.radius.is_some()) {
            self.counts.radius_leases[usize::from(lease.ipv6().is_some())] += 1;
        }
    }

    fn any_radius_host(&mut self, me: usize, client: usize, vpn: usize) -> Option<Host> {
        let hardware = self.clients[client].hardware;
        let family = vpn.min(VPNS_LEN);
        let mut host =
            Host::new(&format!("radius {client} {family}"), [ReservationKey::Hardware(hardware)]);
        host.radius = Some(Box::new(RadiusRecord {
            hardware,
            circuit_id: Default::default(),
            // The check of service expects a renewal to last for half the lease time.
            session_seconds: self.draws.one_in(4).then_some(self.lease_seconds * 3 / 4),
            class_attributes: Box::default(),
            ignored: Box::default(),
        }));
        if vpn >= VPNS_LEN {
            let mut ipv6 = self.any_host6(vpn);
            ipv6.subnet = Some(link_of(0));
            return Some(Host { vpn: VpnNumber::GLOBAL, ipv6: Some(ipv6), ..host });
        }
        let address = host_of(vpn, 1 + self.draws.below(9));
        let subnet = self.nodes[me].table.globals().settings.subnet_of(address)?.prefix;
        Some(Host {
            vpn: address.vpn,
            subnet: Some(subnet),
            addresses: [address.ip].into(),
            ..host
        })
    }
}

fn version(host: &Host) -> ReplacedHost {
    ReplacedHost::Version(host.changed_index)
}
