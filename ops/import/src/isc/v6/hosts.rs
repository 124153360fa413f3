//! Host declarations of `dhcpd -6`.

use super::parameter::NO_EFFECT;
use super::resolve::settings;
use crate::hosts::{Host, HostKey, KeyKind};
use crate::isc::Importer;
use crate::isc::hosts::{HostDraft, Origin, OwnPool};
use crate::isc::options::DHCP6;
use crate::isc::scope::{BlockIndex, Level};
use crate::isc::statement::Statement;
use crate::v6::hosts::key_of_option;
use crate::v6::parameters::{Parameters6, SECONDS_MAX};
use crate::v6::{Subnet6, overlapping, parse_prefix};
use ops_config_file::value::display_duration;
use replication_ledger::Prefix6;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// Finds subnets without a search for each host.
struct SubnetIndex {
    blocks: BTreeMap<Prefix6, BlockIndex>,
    /// The result of [`only_link`] for each block that contains subnets.
    links: BTreeMap<BlockIndex, Option<Prefix6>>,
}

impl Importer<'_> {
    /// Reads `fixed-address6`, `fixed-prefix6` or `host-identifier`.
    pub(in crate::isc) fn host_part6(&mut self, part: &Statement<'_>, host: &mut Host) {
        let read = match &part.word(0)[..] {
            "host-identifier" => self.host_key6(part).map(|key| _ = host.keys.insert(key)),
            _ => self.fixed_lease(part).map(|it| host.ipv6.get_or_insert_default().leases.push(it)),
        };
        if read.is_none() {
            let advice = "This identifier or address is not supported in a host reservation. \
                Enter a supported value for this host in hosts.jsonl.";
            self.report.missing(&part.place, &part.shown(), advice);
        }
    }

    /// Reads `host-identifier option NAME VALUE` or `host-identifier v6relopt NUMBER NAME VALUE`.
    fn host_key6(&mut self, part: &Statement<'_>) -> Option<HostKey> {
        let (relay, at) =
            if part.word(1) == "v6relopt" { (part.word(2), 3) } else { ("0".to_owned(), 2) };
        let known = self.names.find(&part.word(at)).filter(|known| known.space == DHCP6)?;
        let key = key_of_option(known.code.try_into().ok()?, &part.octets(at + 1)?)?;
        if key.0 != KeyKind::Duid && relay != "1" {
            let advice = "Leasehold reads this option from the relay agent that is closest to \
                the client and sends it. Check that the value is the same there.";
            self.report.changed(&part.place, &part.shown(), advice);
        }
        Some(key)
    }

    fn fixed_lease(&mut self, part: &Statement<'_>) -> Option<Prefix6> {
        let Some((first, _)) = part.arguments().split_once(',') else {
            return parse_prefix(part.arguments());
        };
        let advice = "dhcpd assigned only the first address of this list, so the others were not \
            reserved.";
        self.report.changed(&part.place, &part.shown(), advice);
        parse_prefix(first)
    }

    /// Reads `fixed-address`. dhcpd stores an IPv6 address from OMAPI as four IPv4 addresses.
    pub(in crate::isc) fn fixed_address_in_ipv6(&mut self, part: &Statement<'_>, host: &mut Host) {
        let quarters =
            part.arguments().split(',').filter_map(|it| it.trim().parse::<Ipv4Addr>().ok());
        match <[u8; 16]>::try_from(Vec::from_iter(quarters.flat_map(|it| it.octets()))) {
            Ok(octets) => {
                host.ipv6.get_or_insert_default().leases.push(Prefix6::single(octets.into()))
            }
            Err(_) => self.report.unneeded(&part.place, &part.shown(), NO_EFFECT),
        }
    }

    pub(super) fn resolve_hosts6(&mut self) -> Vec<Host> {
        let index = self.subnet_index();
        let drafts = self.with_members().into_iter().filter(|draft| !draft.host.keys.is_empty());
        let (ignored, applied): (Vec<_>, Vec<_>) =
            drafts.partition(|draft| matches!(draft.origin, Origin::Ipv4Only));
        let mut hosts = Vec::new();
        for mut draft in applied {
            let origin = std::mem::replace(&mut draft.origin, Origin::Declared);
            let host = self.resolve_host6(draft, &index);
            match origin {
                Origin::Class(pools) => hosts.extend(self.with_pools(host, pools, &index)),
                _ => hosts.push(host),
            }
        }
        if !ignored.is_empty() {
            let mut used = hosts.iter().flat_map(|host| host.keys.iter().cloned()).collect();
            hosts.extend(ignored.into_iter().filter_map(|it| self.known_only(it.host, &mut used)));
        }
        hosts
    }

    /// Returns the host that stands for a class, and a copy for each link on which it has pools.
    fn with_pools(&self, host: Host, pools: Vec<OwnPool>, index: &SubnetIndex) -> Vec<Host> {
        let mut local: BTreeMap<_, Host> = BTreeMap::new();
        for pool in pools {
            let OwnPool::Ipv6 { subnet, lease } = pool else { continue };
            let block = index.blocks.get(&subnet).copied();
            let outer = block.and_then(|block| self.blocks.0[block].outer);
            let link =
                outer.filter(|outer| self.blocks.0[*outer].level == Level::Network).or(block);
            let own =
                local.entry(link).or_insert_with(|| host.clone()).ipv6.get_or_insert_default();
            (own.subnet, own.is_of_one_link) = (Some(subnet), true);
            own.leases.push(lease);
        }
        let is_needed = local.is_empty() || host.has_settings() || !host.classes.is_empty();
        local.into_values().chain(is_needed.then_some(host)).collect()
    }

    /// Returns a host without settings, unless other hosts already make its client known.
    fn known_only(&mut self, host: Host, used: &mut BTreeSet<HostKey>) -> Option<Host> {
        let advice = "This host has only an IPv4 `fixed-address`, so `dhcpd -6` ignored its \
            settings and prefixes. For DHCPv6, it only makes the client `known`.";
        self.report.unneeded(&host.place, &format!("host {}", host.name), advice);
        let keys = host.keys.into_iter().map(as_duid).filter(|key| used.insert(key.clone()));
        let bare = Host {
            keys: keys.collect(),
            note: host.note,
            ipv6: Some(Box::default()),
            ..Host::new(&host.name, &host.place)
        };
        (!bare.keys.is_empty()).then_some(bare)
    }

    fn subnet_index(&self) -> SubnetIndex {
        let (mut blocks, mut inside) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        for (subnet, (block, _)) in self.ipv6.subnets.iter().zip(&self.subnet_blocks) {
            blocks.insert(subnet.prefix, *block);
            self.blocks
                .chain(*block)
                .into_iter()
                .for_each(|at| inside.entry(at).or_default().push(subnet));
        }
        let links = inside.iter().map(|(block, subnets)| (*block, only_link(subnets))).collect();
        SubnetIndex { blocks, links }
    }

    fn resolve_host6(
        &mut self,
        HostDraft { mut host, outer, steps, .. }: HostDraft,
        index: &SubnetIndex,
    ) -> Host {
        let (shown, mut around) = (format!("host {}", host.name), self.blocks.chain(outer));
        let address =
            host.ipv6.iter().flat_map(|it| &it.leases).copied().find(|it| it.is_address());
        if let Some((_, subnet)) = address.and_then(|it| overlapping(&index.blocks, it).next()) {
            let of_lease = self.blocks.chain(*subnet);
            around.retain(|block| !of_lease.contains(block));
        } else {
            let link = around.iter().rev().find_map(|block| index.links.get(block).copied());
            link.flatten().inspect(|link| self.place_on_link(&mut host, *link));
            around = self.groups_around(outer, &host.place, &shown);
        }
        let all = self.blocks.steps_of(&around).chain(&steps);
        let dns_name = all.clone().rev().find_map(|step| step.values.dns_name.as_ref()?.constant());
        host.host_name =
            dns_name.map(|name| String::from_utf8_lossy(name).into_owned()).or(host.host_name);
        let own = settings(all);
        if !own.when.is_empty() || !own.common.clients.is_empty() {
            let advice = "The conditional settings of this host, and the client rules that it \
                inherits from other subnets, were not imported. Set its options in a [[class]] \
                with `family = \"ipv6\"` that matches the client and the condition.";
            self.report.missing(&host.place, &shown, advice);
        }
        let valid = self.lifetime_of_host(&host, &own);
        let part = host.ipv6.get_or_insert_default();
        // dhcpd applies a host with an address only on the link of that address.
        (part.valid, part.options, part.is_of_one_link) = (valid, own.options, address.is_some());
        Host { keys: host.keys.into_iter().map(as_duid).collect(), ..host }
    }

    /// Returns the valid lifetime, and reports the times that a host cannot have.
    fn lifetime_of_host(&mut self, host: &Host, own: &Parameters6) -> Option<u32> {
        let (times, report) = (&own.common.lease, &mut self.report);
        let valid = times.default.map(|seconds| seconds.clamp(1, SECONDS_MAX));
        let shown = format!("host {}", host.name);
        if times.renew.or(times.rebind).is_some() || valid.is_none() && own.preferred.is_some() {
            let advice = "Only the valid lifetime can be set per host; the preferred lifetime, T1 \
                and T2 are derived from the valid lifetime. Set the valid lifetime with \
                `leasehold host set NAME --lease6 TIME`.";
            report.missing(&host.place, &shown, advice);
        }
        if let Some(valid) = valid
            && (times.default, own.preferred) != (Some(valid), Some(valid.div_ceil(2)))
        {
            let mut advice =
                "A host's preferred lifetime is now half the valid lifetime.".to_owned();
            if times.default != Some(valid) {
                let time = display_duration(valid.into());
                advice =
                    format!("This host's leases now have a valid lifetime of {time}. {advice}");
            }
            report.changed(&host.place, &shown, advice);
        }
        valid
    }

    /// An Interface-Id is valid on one link, which a reserved prefix does not name.
    fn place_on_link(&mut self, host: &mut Host, subnet: Prefix6) {
        let needs_link = host.keys.iter().any(|(kind, _)| *kind == KeyKind::CircuitId);
        if let Some(own) = host.ipv6.as_mut().filter(|_| needs_link) {
            own.subnet = Some(subnet);
            let advice = format!(
                "This host is identified by Interface-Id, so its reservation now applies only on \
                 the link that contains subnet {subnet}."
            );
            self.report.changed(&host.place, &format!("host {}", host.name), advice);
        }
    }
}

fn as_duid((kind, octets): HostKey) -> HostKey {
    (if kind == KeyKind::ClientId { KeyKind::Duid } else { kind }, octets)
}

/// Returns one of these subnets if all of them, or all those with pools, are on one link.
fn only_link(subnets: &[&Subnet6]) -> Option<Prefix6> {
    let has_pools = subnets.iter().any(|subnet| !subnet.pools.is_empty());
    let mut served = subnets.iter().filter(|subnet| !has_pools || !subnet.pools.is_empty());
    let first = served.next()?;
    served
        .all(|other| other.network.is_some() && other.network == first.network)
        .then_some(first.prefix)
}
