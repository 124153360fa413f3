//! Tests of IPv6 in the ledger. Leases are written without their common `2001:db8:`.

use super::isolation::isolated;
use super::*;
use replication_ledger::{
    AddressPool6, Details6, IaType, Identity6, Layout, Prefix6, PrefixPool, Reservation6, Salt,
    Subnet6,
};
use replication_member::{Narrowing, PromiseLimit};

mod hold;
mod keys;
mod lengths;
mod recovery;
mod reserved;
mod shared_mac;
mod unconfirmed;

const GLOBAL: VpnNumber = VpnNumber::GLOBAL;
const VALID_SECONDS: u32 = 600;

fn prefix(text: &str) -> Prefix6 {
    format!("2001:db8:{text}").parse().expect("a prefix")
}

/// Settings with the address pool `1::/64`, and `100::/52` in prefixes of this length.
fn settings6(length: u8) -> Settings {
    let (mut settings, link) = (settings(&["10.0.0.1-10.0.0.8"], &[]), prefix("1::/64"));
    let pools = vec![AddressPool6::new(link.range())];
    settings.ipv6.subnets = vec![Subnet6 { pools, prefix_pools: vec![0], ..Subnet6::new(link) }];
    settings.ipv6.prefix_pools = vec![PrefixPool::new("homes", prefix("100::/52"), length)];
    settings
}

fn promise(bind: Bind) -> Command {
    Command::Bind(Box::new(bind))
}

/// The same promise for a client that is known by this Remote-ID.
fn on_line(line: u8, bind: Bind) -> Bind {
    Bind { client: ClientKey::ipv6(IaType::Prefix, Identity6::RemoteId(&[line])), ..bind }
}

impl Cluster {
    /// A owns the lower half of each pool.
    fn with_ipv6(settings: Settings) -> Cluster {
        let mut cluster = Cluster::new();
        cluster.done(A, Command::RaiseVersion { version: Version(7) });
        cluster.done(A, Command::SetSalt(Salt(7)));
        cluster.change_to(settings);
        cluster
    }

    fn configuring(&self, settings: Settings) -> Command {
        Command::Configure {
            replaces_revision: self.table.globals().settings.revision,
            settings: Box::new(settings),
        }
    }

    fn change_to(&mut self, settings: Settings) {
        self.done(A, self.configuring(settings));
    }

    fn key(&self, lease: Prefix6) -> LeaseKey {
        self.table.globals().spaces.key_of(GLOBAL, lease).expect("it has a space")
    }

    /// Two addresses with one key, which A owns.
    fn twins(&self) -> [Prefix6; 2] {
        let key = LeaseKey::new(self.key(prefix("1::1")).vpn, 9);
        let spaces = &self.table.globals().spaces;
        [1, 2].map(|draw| spaces.prefix_in(key, prefix("1::/64").range(), draw).expect("a /64"))
    }

    fn bind6(&self, lease: Prefix6, number: u8) -> Bind {
        let client = ClientKey::ipv6(IaType::of(lease), Identity6::Duid(&[number], 1));
        let mut details =
            Details6 { valid_seconds: VALID_SECONDS, ..Details6::new(GLOBAL, lease, &[number], 1) };
        details.device.set_link(prefix("1::").address);
        Bind::ipv6(self.key(lease), client, hardware(number), details)
    }

    /// Lets the owner of the key make the promise, or else A.
    fn grant6(&mut self, bind: Bind) -> Outcome {
        match self.table.globals().ownership.of(bind.address) {
            Some(Ownership::Owned(owner)) => self.command(owner, promise(bind)),
            _ => self.command(A, promise(bind)),
        }
    }

    fn lease6(&mut self, lease: &str, number: u8) -> Outcome {
        self.grant6(self.bind6(prefix(lease), number))
    }

    fn state6(&self, lease: Prefix6) -> Option<BindingState> {
        self.table.binding6(GLOBAL, lease).map(|binding| binding.state)
    }

    /// Lets time pass, and the leader do all that these servers' settling permits.
    fn go_on(&mut self, seconds: u32, settling: &[MemberId]) {
        self.now += u64::from(seconds);
        for _ in 0..5 {
            self.settle(settling);
            self.housekeeping();
        }
    }

    /// Lets A make a promise without a quorum, with these commands at the end of its log.
    fn alone(&self, unconfirmed: &[Command], bind: Bind) -> Result<(), Refusal> {
        let mut narrowing = Narrowing::default();
        narrowing.by_log(unconfirmed);
        let (mut gate, now) = isolated(self, narrowing);
        gate.promise(5, &self.table, &promise(bind), now, PromiseLimit::Open).map(drop)
    }
}
