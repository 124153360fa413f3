//! Groups the differences by cause, and counts their clients.

use crate::cause::{Cause, Difference};
use crate::report::{Example, Family, Group, Totals};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::net::Ipv4Addr;

/// The role of a request in obtaining a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// DHCPDISCOVER, BOOTREQUEST or Solicit.
    Search,
    /// The client accepts an offer.
    Select,
    /// The client extends or confirms a lease.
    Renew,
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ClientId {
    pub(crate) family: Family,
    /// The hash of the MAC address, the DUID, or the address of a leasequery requestor.
    pub(crate) hash: u64,
}

struct Tally {
    clients: HashSet<u64>,
    messages: u64,
    subnets: BTreeSet<String>,
    example: Example,
    /// False if the old server's value was always that of the example.
    varies: bool,
}

impl Tally {
    fn merge(&mut self, other: Tally) {
        self.clients.extend(other.clients);
        self.messages += other.messages;
        self.subnets.extend(other.subnets);
    }
}

#[derive(Default)]
pub(crate) struct Findings {
    groups: BTreeMap<(Cause, Family, String), Tally>,
    pub(crate) totals: Totals,
    compared_clients: HashSet<ClientId>,
    /// The clients that would not have got their last offer from Leasehold.
    diverged: HashSet<ClientId>,
    /// The subjects of [`Cause::OtherPool`] that the old server has used as well.
    used_pools: HashSet<String>,
    /// The first DHCPv4 server that was seen on each path.
    server_by_path: HashMap<u64, Ipv4Addr>,
    has_failover_partner: bool,
}

impl Findings {
    /// Records the result of comparing two replies.
    pub(crate) fn compared(
        &mut self,
        client: ClientId,
        step: Step,
        differences: Vec<Difference>,
        describe: impl FnOnce() -> Example,
    ) {
        let is_denied = differences.iter().any(|difference| difference.cause.denies_lease());
        match step {
            Step::Search if is_denied => drop(self.diverged.insert(client)),
            Step::Search => drop(self.diverged.remove(&client)),
            // Leasehold would never receive this request, and the cause is already reported.
            Step::Select if self.diverged.contains(&client) => return,
            _ => {}
        }
        self.compared_clients.insert(client);
        match client.family {
            Family::Ipv4 => self.totals.compared_ipv4 += 1,
            Family::Ipv6 => self.totals.compared_ipv6 += 1,
        }
        if !differences.is_empty() {
            let example = describe();
            differences
                .into_iter()
                .for_each(|difference| self.add(client, difference, &example, 1));
        }
    }

    pub(crate) fn add(
        &mut self,
        client: ClientId,
        Difference { cause, subject, old, new }: Difference,
        example: &Example,
        messages: u64,
    ) {
        let tally = self.groups.entry((cause, client.family, subject)).or_insert_with(|| Tally {
            clients: HashSet::new(),
            messages: 0,
            subnets: BTreeSet::new(),
            example: Example { old_server: old.clone(), leasehold: new, ..example.clone() },
            varies: false,
        });
        tally.clients.insert(client.hash);
        tally.messages += messages;
        tally.varies |= tally.example.old_server != old;
        tally.subnets.extend(example.subnet.clone());
    }

    pub(crate) fn note_used_pool(&mut self, subject: String) {
        self.used_pools.insert(subject);
    }

    /// Records a server identifier. Two of them behind one relay agent suggest a failover pair.
    pub(crate) fn note_server(&mut self, path: u64, server: Ipv4Addr) {
        self.has_failover_partner |= *self.server_by_path.entry(path).or_insert(server) != server;
    }

    /// Returns the groups, the most serious and most common ones first.
    pub(crate) fn finish(mut self) -> (Totals, Vec<Group>) {
        let mut resolved: BTreeMap<_, Tally> = BTreeMap::new();
        for ((cause, family, subject), tally) in std::mem::take(&mut self.groups) {
            let (cause, subject) = self.resolve(cause, subject, &tally);
            match resolved.get_mut(&(cause, family, subject.clone())) {
                Some(known) => known.merge(tally),
                None => drop(resolved.insert((cause, family, subject), tally)),
            }
        }
        let mut groups = Vec::from_iter(resolved.into_iter().map(group));
        groups.sort_by_key(|group| (group.severity, std::cmp::Reverse(group.clients)));
        (Totals { clients: self.compared_clients.len() as u64, ..self.totals }, groups)
    }

    /// Decides the causes that depend on the whole capture.
    fn resolve(&self, cause: Cause, subject: String, tally: &Tally) -> (Cause, String) {
        // Remaining times would differ from client to client.
        let is_constant = tally.clients.len() > 1 && !tally.varies;
        match cause {
            Cause::OtherPool if self.used_pools.contains(&subject) => {
                (Cause::FreeAddress, String::new())
            }
            Cause::FirstLeaseTime if !self.has_failover_partner => (Cause::LeaseTime, subject),
            Cause::ShorterLeaseTime if is_constant && !self.has_failover_partner => {
                (Cause::LeaseTime, subject)
            }
            _ => (cause, subject),
        }
    }
}

fn group(((cause, family, subject), tally): ((Cause, Family, String), Tally)) -> Group {
    let why = tally.example.reason.map(server_rules::advice);
    Group {
        severity: cause.severity(),
        cause: cause.label(),
        family,
        title: cause.title(),
        subject: Some(subject).filter(|subject| !subject.is_empty()),
        clients: tally.clients.len() as u64,
        messages: tally.messages,
        subnets: tally.subnets.into_iter().collect(),
        why: why.filter(|text| !text.is_empty()),
        advice: Some(cause.advice()).filter(|text| !text.is_empty()),
        example: tally.example,
    }
}
