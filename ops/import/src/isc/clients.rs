//! Resolves what dhcpd.conf says about single clients: hosts, and who gets no answer.
//!
//! A host with `fixed-address` counts only on the link of that address. Elsewhere its client is
//! unknown to `deny unknown-clients` of a subnet, but known to a pool and to `if known`.

use super::Importer;
use super::hosts::{HostDraft, Origin, OwnPool};
use super::levels::Resolver;
use super::scope::{BlockIndex, GLOBAL, Guarded, Values, guarded};
use super::verdict::{Verdicts, verdict};
use crate::condition::Condition;
use crate::hosts::{Host, HostKey, KeyKind};
use crate::network::{Class, Subnet};
use crate::prefix::Prefix;
use crate::report::FileLine;
use crate::subscribers::differences::MOVED_POOL;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The clients of each subnet that get no answer.
type Refused = Vec<Rc<Condition>>;

/// The classes that change whether hosts are answered, once a host needs them.
#[derive(Default)]
struct Exceptions {
    /// Hosts with `allow booting`.
    may_boot: Option<String>,
    /// Hosts that are known only to pools.
    elsewhere: Option<String>,
}

impl Importer<'_> {
    pub(super) fn resolve_hosts(&mut self, resolver: &Resolver<'_>) -> Vec<Host> {
        let booting = self.refused(resolver, |values| values.denies_booting);
        let unknown = self.refused(resolver, |values| values.denies_unknown);
        let is_any = |refused: &Refused| refused.iter().any(|it| **it != Condition::NEVER);
        let (refuses_some, refuses_unknown) = (is_any(&booting), is_any(&unknown));
        let subnets = self.network.subnets.iter().zip(&self.subnet_blocks);
        let subnets: BTreeMap<Prefix, BlockIndex> =
            subnets.map(|(it, (at, _))| (it.prefix, *at)).collect();
        let links = self.network.subnets.iter().map(|it| it.network.as_deref().ok_or(it.prefix));
        let has_one_link = links.collect::<BTreeSet<_>>().len() <= 1;
        let drafts = self.with_members();
        let mut uses: BTreeMap<HostKey, (usize, bool)> = BTreeMap::new();
        for HostDraft { host, .. } in &drafts {
            for key in &host.keys {
                let (count, is_everywhere) = uses.entry(key.clone()).or_default();
                (*count, *is_everywhere) =
                    (*count + 1, *is_everywhere || host.addresses.is_empty());
            }
        }
        let roams_by_mac = uses.iter().any(|(key, (_, roams))| key.0 == KeyKind::Mac && *roams);
        let (mut hosts, mut exceptions) = (Vec::with_capacity(drafts.len()), Exceptions::default());
        for mut draft in drafts {
            if let Origin::Class(pools) = std::mem::replace(&mut draft.origin, Origin::Declared) {
                // Its client has a fixed address on another link.
                if draft.host.is_known && refuses_unknown {
                    let class = self.exception(
                        &mut exceptions.elsewhere,
                        "fixed-elsewhere",
                        &draft.host.place,
                    );
                    draft.host.classes.insert(class);
                }
                let exceptions = refuses_some.then_some(&mut exceptions);
                hosts.append(&mut self.resolve_member(&draft, pools, resolver, exceptions));
                continue;
            }
            let subnet_of = |ip| {
                let whole = Prefix::new(ip, 32)?;
                subnets.range(..=whole).rev().take(32).find(|(prefix, _)| prefix.contains(ip))
            };
            let mut places = BTreeMap::new();
            for ip in &draft.host.addresses {
                places.entry(subnet_of(*ip)).or_insert_with(BTreeSet::new).insert(*ip);
            }
            if places.is_empty() {
                hosts.push(self.resolve_host(
                    &draft,
                    None,
                    resolver,
                    refuses_some.then_some(&mut exceptions),
                ));
                continue;
            }
            let mut fixed = Vec::new();
            for (subnet, addresses) in places {
                let block = subnet.map_or(GLOBAL, |(_, block)| *block);
                let host = self.resolve_host(
                    &draft,
                    Some(block),
                    resolver,
                    refuses_some.then_some(&mut exceptions),
                );
                fixed.push(Host { subnet: subnet.map(|(prefix, _)| *prefix), addresses, ..host });
            }
            let keys = &draft.host.keys;
            if roams_by_mac && !has_one_link && keys.iter().all(|key| key.0 == KeyKind::ClientId) {
                let advice = "On links where this host has no fixed address, dhcpd also looked \
                    for a host declaration that matched the client's MAC address. If hosts.jsonl \
                    has another reservation for the client's MAC address, add this `client-id` to \
                    that reservation.";
                self.report.changed(
                    &draft.host.place,
                    &format!("host {}", draft.host.name),
                    advice,
                );
            }
            let bare =
                Host { keys: keys.clone(), ..Host::new(&draft.host.name, &draft.host.place) };
            let is_inert = !refuses_unknown && fixed.iter().all(|host| host.is_alike(&bare));
            let is_alone = keys.iter().all(|key| uses[key].0 == 1);
            let needs_subnet = keys.iter().any(|(kind, _)| *kind == KeyKind::CircuitId);
            let is_same = fixed.windows(2).all(|pair| pair[0].is_alike(&pair[1]));
            if is_alone && !needs_subnet && (is_inert || has_one_link && is_same) {
                let addresses = draft.host.addresses;
                hosts.extend(fixed.pop().map(|host| Host { subnet: None, addresses, ..host }));
                continue;
            }
            // An address outside of all subnets is reported later, and gives no settings.
            hosts.extend(fixed.into_iter().map(|host| match host.subnet {
                Some(_) => host,
                None => Host { addresses: host.addresses, keys: BTreeSet::new(), ..bare.clone() },
            }));
            let mut elsewhere = bare;
            let mut is_first = |key: &HostKey| {
                uses.get_mut(key).is_some_and(|it| !std::mem::replace(&mut it.1, true))
            };
            // dhcpd does not try the hardware address of a client whose identifier it knows.
            let matters = |key: &HostKey| self.uses_known || key.0 == KeyKind::ClientId;
            elsewhere.keys.retain(|key| matters(key) && !needs_subnet && is_first(key));
            if !elsewhere.keys.is_empty() {
                elsewhere.name.push_str("-elsewhere");
                elsewhere.note = Some("known to the pools of other links".to_owned());
                if refuses_unknown {
                    let class = self.exception(
                        &mut exceptions.elsewhere,
                        "fixed-elsewhere",
                        &elsewhere.place,
                    );
                    elsewhere.classes.insert(class);
                }
                hosts.push(elsewhere);
            }
        }
        self.refuse(booting, unknown, &exceptions);
        hosts
    }

    /// Returns the host that stands for a class, and another for each of its pools with settings.
    fn resolve_member(
        &mut self,
        draft: &HostDraft,
        pools: Vec<OwnPool>,
        resolver: &Resolver<'_>,
        mut exceptions: Option<&mut Exceptions>,
    ) -> Vec<Host> {
        let mut hosts = vec![self.resolve_host(draft, None, resolver, exceptions.as_deref_mut())];
        for pool in pools {
            let OwnPool::Ipv4 { subnet: (prefix, block), address, mut steps } = pool else {
                continue;
            };
            if steps.is_empty() {
                hosts[0].addresses.insert(address);
                continue;
            }
            self.report.changed(&steps[0].place, &format!("pool {address}"), MOVED_POOL);
            steps.extend_from_slice(&draft.steps);
            let host =
                Host { subnet: Some(prefix), addresses: [address].into(), ..draft.host.clone() };
            let local = HostDraft { host, outer: GLOBAL, steps, origin: Origin::Declared };
            hosts.push(self.resolve_host(&local, Some(block), resolver, exceptions.as_deref_mut()));
        }
        if hosts.len() > 1 && hosts[0].classes.is_empty() && !hosts[0].has_settings() {
            hosts.remove(0);
        }
        hosts
    }

    /// Returns all hosts. Those that a class lists join the hosts that were declared.
    pub(super) fn with_members(&mut self) -> Vec<HostDraft> {
        let (mut drafts, members) =
            (std::mem::take(&mut self.hosts), std::mem::take(&mut self.members));
        let mut by_key: BTreeMap<HostKey, Vec<usize>> = BTreeMap::new();
        for (position, draft) in drafts.iter().enumerate().filter(|_| !members.is_empty()) {
            draft
                .host
                .keys
                .iter()
                .for_each(|key| by_key.entry(key.clone()).or_default().push(position));
        }
        for mut member in members {
            let Some(key) = member.host.keys.first() else { continue };
            let known = by_key.entry(key.clone()).or_default();
            for position in known.iter() {
                let draft = &mut drafts[*position];
                draft.host.classes.extend(member.host.classes.iter().cloned());
                draft.steps.splice(..0, member.steps.iter().cloned());
                if let (Origin::Class(pools), Origin::Class(more)) =
                    (&mut draft.origin, &mut member.origin)
                {
                    pools.append(more);
                }
            }
            if known.iter().all(|position| !drafts[*position].host.addresses.is_empty()) {
                member.host.is_known = !known.is_empty();
                known.push(drafts.len());
                drafts.push(member);
            }
        }
        drafts
    }

    /// Returns a host with its settings. `subnet` is the block around its fixed address.
    /// `exceptions` is there if some clients must not boot.
    fn resolve_host(
        &mut self,
        draft: &HostDraft,
        subnet: Option<BlockIndex>,
        resolver: &Resolver<'_>,
        exceptions: Option<&mut Exceptions>,
    ) -> Host {
        let (mut host, blocks) = (draft.host.clone(), resolver.blocks);
        let (shown, of_lease) =
            (format!("host {}", host.name), blocks.chain(subnet.unwrap_or(GLOBAL)));
        let steps: Vec<Guarded<'_>> = match subnet {
            None => resolver.brought_along(
                draft.outer,
                &draft.steps,
                (&host.place, &shown),
                &mut self.report,
            ),
            Some(_) => {
                let mut chain = blocks.chain(draft.outer);
                chain.retain(|block| !of_lease.contains(block));
                blocks
                    .steps(&chain)
                    .into_iter()
                    .chain(guarded(&draft.steps, Condition::ALWAYS))
                    .collect()
            }
        };
        let mut parameters = resolver.plain(&steps);
        let is_member = |test: &Condition| {
            matches!(test, Condition::Member(name) if host.classes.contains(name))
                .then_some(Condition::ALWAYS)
        };
        let varying =
            if subnet.is_none() { resolver.varying_within_links(&steps) } else { BTreeMap::new() };
        let all = |target| {
            let mut all = match subnet {
                Some(subnet) => resolver.for_lease(target, subnet, None)?,
                // A copy could have the value of another subnet.
                None if varying.get(&target) == Some(&true) => Vec::new(),
                None => resolver.of_any_lease.get(&target)?.clone()?,
            };
            all.iter_mut().for_each(|step| step.0 = step.0.rewritten(&is_member));
            all.extend(steps.iter().cloned());
            Some(all)
        };
        resolver.compose(&mut parameters, &steps, (&all, true), &mut self.report);
        if varying.values().any(|only_forces| *only_forces) {
            let advice = "This host adds an option to the parameter request list, but the option's \
                value varies by pool or subnet, so the host receives it only on request. Set \
                `send = \"always\"` where the option has its value.";
            self.report.missing(&host.place, &shown, advice);
        }
        if varying.values().any(|only_forces| !only_forces) {
            let advice = "This host sets only a part of a value, such as a sub-option or a \
                variable. The importer copied the rest into the host reservation, so it no longer \
                varies by pool or subnet. Check the value in hosts.jsonl.";
            self.report.changed(&host.place, &shown, advice);
        }
        let outer = resolver.name_steps.steps(&of_lease);
        self.name_host(&mut host, &mut parameters, outer.iter().chain(&steps));
        self.generated.for_host(&mut host, parameters, &mut self.report);

        let denied = verdict(&steps, |values| values.denies_booting);
        let allowed = verdict(&steps, |values| values.denies_booting.map(|denies| !denies));
        host.blocked = denied == Condition::ALWAYS;
        let is_open =
            |verdict: &Condition| ![Condition::ALWAYS, Condition::NEVER].contains(verdict);
        if is_open(&denied) || is_open(&allowed) && exceptions.is_some() {
            let advice = "This host's conditional rule for allowing or denying booting could not \
                be imported. To recreate the rule, assign the host to a [[class]]. Then add a \
                second class with `ignore = true` that matches members of the first class \
                whenever booting should be denied.";
            self.report.missing(&host.place, &shown, advice);
        } else if let Some(exceptions) = exceptions.filter(|_| allowed == Condition::ALWAYS) {
            host.classes.insert(self.exception(&mut exceptions.may_boot, "may-boot", &host.place));
        }
        host
    }

    fn exception(&mut self, class: &mut Option<String>, wanted: &str, place: &FileLine) -> String {
        let name = class.get_or_insert_with(|| {
            let name = self.generated.free_name(wanted);
            self.generated.first.push(Class::new(name.clone(), place, Condition::Nobody));
            name
        });
        name.clone()
    }

    /// Returns for each subnet the clients that a statement refuses. A link with pools that differ
    /// is reported.
    fn refused(&mut self, resolver: &Resolver<'_>, value: fn(&Values) -> Option<bool>) -> Refused {
        let mut verdicts = Verdicts::new(resolver, value);
        let mut of = |subnet, pool| verdicts.for_lease(subnet, pool);
        let refused: Refused =
            self.subnet_blocks.iter().map(|(block, _)| of(*block, None)).collect();
        let mut of_networks = BTreeMap::new();
        let subnets = self.network.subnets.iter().zip(&self.subnet_blocks);
        for ((subnet, (block, pools)), own) in subnets.zip(&refused) {
            let first = subnet.network.as_ref().map(|name| *of_networks.entry(name).or_insert(own));
            if first.is_some_and(|first| first != own)
                || pools.iter().any(|pool| of(*block, *pool) != *own)
            {
                let advice = "The subnets or pools on this link have different `deny` rules, \
                    which could not be imported because dhcpd evaluated them after choosing an \
                    address. Set `classes` in each pool to restrict which clients can use it.";
                self.report.changed(&subnet.place, &format!("subnet {}", subnet.prefix), advice);
            }
        }
        refused
    }

    /// Writes the rules for the clients that get no answer.
    fn refuse(&mut self, booting: Refused, mut unknown: Refused, exceptions: &Exceptions) {
        let member =
            |class: &Option<String>| class.clone().map_or(Condition::NEVER, Condition::Member);
        if exceptions.elsewhere.is_none() {
            let is_everywhere = unknown.iter().all(|it| **it == Condition::ALWAYS);
            let subnets = self.network.subnets.iter_mut().zip(&mut unknown);
            for (subnet, refused) in subnets.filter(|(_, refused)| ***refused == Condition::ALWAYS)
            {
                let level = if is_everywhere {
                    &mut self.network.parameters
                } else {
                    &mut subnet.parameters
                };
                level.set_client("known_only", true);
                *refused = Rc::new(Condition::NEVER);
            }
        }
        self.ignore(booting, &member(&exceptions.may_boot).not());
        self.ignore(unknown, &Condition::Known.not().or(member(&exceptions.elsewhere)));
    }

    /// Ignores the refused clients that also fulfil this condition.
    fn ignore(&mut self, refused: Refused, also: &Condition) {
        let mut groups: Vec<(Condition, Vec<&Subnet>)> = Vec::new();
        // On a link whose subnets differ, nobody is shut out that one of them serves.
        let mut of_networks: BTreeMap<&String, Condition> = BTreeMap::new();
        for (subnet, own) in self.network.subnets.iter().zip(refused.iter().map(Rc::as_ref)) {
            if let Some(name) = &subnet.network {
                let all = of_networks.remove(name).filter(|all| all != own);
                of_networks.insert(name, all.unwrap_or(Condition::ALWAYS).and(own.clone()));
            }
        }
        for (subnet, own) in self.network.subnets.iter().zip(refused.iter().map(Rc::as_ref)) {
            let own = subnet.network.as_ref().and_then(|name| of_networks.get(name)).unwrap_or(own);
            match groups.iter_mut().find(|(known, _)| known == own) {
                Some((_, subnets)) => subnets.push(subnet),
                None => groups.push((own.clone(), vec![subnet])),
            }
        }
        let is_everywhere = groups.len() == 1;
        for (refused, subnets) in groups {
            let links = Condition::on_links(subnets.iter().map(|subnet| subnet.link()));
            let links = if is_everywhere { Condition::ALWAYS } else { links };
            let condition = links.and(refused).and(also.clone());
            let is_meant = |class: &&mut Class| condition == Condition::Member(class.name.clone());
            match self.network.classes.iter_mut().find(is_meant) {
                Some(class) => class.rules.push(("ignore", true.into())),
                None => self.generated.ignore(condition, &subnets[0].place),
            }
        }
    }
}
