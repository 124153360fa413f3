//! The running member, as the Kea commands see it.

use crate::http::state::Api;
use crate::running_member::View;
use crate::runtime;
use ops_api::lease_summary::LeaseKind;
use ops_config::edit::Family;
use ops_config::{KeaVersion, MemberConfig};
use ops_kea::{Caches, LeaseCount, PoolCount, Server, Status};
use replication_ledger::Timestamp;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

#[derive(Clone)]
pub(super) struct KeaServer {
    pub(super) api: Api,
    caches: Arc<Caches>,
    started: Instant,
    listen: SocketAddr,
    version: KeaVersion,
    default_service: Option<Family>,
    has_ipv4: bool,
    has_ipv6: bool,
}

impl KeaServer {
    pub(super) fn new(api: Api, config: &MemberConfig) -> KeaServer {
        let kea = config.admin.kea;
        KeaServer {
            api,
            caches: Arc::default(),
            started: Instant::now(),
            listen: kea.map_or(config.admin.listen, |kea| kea.listen),
            version: kea.map(|kea| kea.version).unwrap_or_default(),
            default_service: kea.and_then(|kea| kea.default_service),
            has_ipv4: config.dhcp.is_some(),
            has_ipv6: config.dhcp6.is_some(),
        }
    }
}

impl Server for KeaServer {
    type View<'a> = View<'a>;

    fn read<R>(&self, read: impl for<'a> FnOnce(&View<'a>) -> R) -> R {
        self.api.backend.read(read)
    }

    fn caches(&self) -> &Caches {
        &self.caches
    }

    fn version(&self) -> KeaVersion {
        self.version
    }

    fn default_service(&self) -> Family {
        let served = if self.has_ipv6 && !self.has_ipv4 { Family::Ipv6 } else { Family::Ipv4 };
        self.default_service.unwrap_or(served)
    }

    fn now(&self) -> Timestamp {
        runtime::now()
    }

    fn status(&self) -> Status {
        let uptime_seconds = self.started.elapsed().as_secs();
        Status { pid: std::process::id(), uptime_seconds, listen: self.listen }
    }

    fn outage(&self, family: Family) -> Option<String> {
        if !family.pick(self.has_ipv4, self.has_ipv6) {
            return Some(format!("member.toml has no [{}] section", family.pick("dhcp", "dhcp6")));
        }
        let mode = self.api.backend.mode();
        (!mode.serves()).then(|| format!("this member is not serving clients; its mode is {mode}"))
    }

    fn lease_counts(&self, family: Family) -> Vec<LeaseCount> {
        let counts = self.api.monitor.recount();
        let own = counts
            .tallies
            .iter()
            .filter(|it| (it.group.kind == LeaseKind::Ipv4) == (family == Family::Ipv4));
        let own = own.map(|tally| LeaseCount {
            vpn: tally.group.vpn,
            link: tally.group.subnet.map(|subnet| subnet.address()),
            is_prefix: tally.group.kind == LeaseKind::Prefix,
            prefix_pool: tally.group.prefix_pool,
            active: tally.active,
            declined: tally.declined,
            address_pools: Vec::from_iter(tally.pools.iter().map(|(first, pool)| PoolCount {
                first: *first,
                active: pool.active,
                declined: pool.declined,
            })),
        });
        own.collect()
    }

    fn metrics(&self) -> String {
        self.api.metrics.render()
    }
}
