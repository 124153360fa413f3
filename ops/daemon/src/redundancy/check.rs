//! Decides for each member what stopping it would break.

use super::relays::{Relay, first_of};
use super::report::Abilities;
use ops_api::cluster::{Cluster, Member, MemberMode, MemberRole};
use ops_api::redundancy::{Obstacle, ObstacleKind, Redundancy, StopCheck};
use replication_member::SilentReason;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// Everything beside the status of the cluster from which the result follows.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    /// The configuration has subnets of this family.
    pub(crate) has_ipv4: bool,
    pub(crate) has_ipv6: bool,
    /// The members that have answered recently, by id. Only the abilities of servers count.
    pub(crate) servers: BTreeMap<u64, Abilities>,
    /// The relay agents that are not known to reach all servers.
    pub(crate) gaps: Vec<Relay>,
    pub(crate) unshared: Vec<UnsharedPool>,
}

/// A pool in which some server has no free address.
#[derive(Debug)]
pub(crate) struct UnsharedPool {
    /// Its first address; `None` for IPv6.
    pub(crate) first: Option<Ipv4Addr>,
    /// The free addresses by server.
    pub(crate) free: BTreeMap<u64, u64>,
}

fn obstacle(kind: ObstacleKind, title: String, advice: impl Into<String>) -> Obstacle {
    Obstacle { kind, title, advice: advice.into() }
}

/// Returns the result for all members.
pub(crate) fn judge(cluster: &Cluster, evidence: &Evidence) -> Redundancy {
    let check = |member| Stop::of(member, cluster, evidence).check();
    let members: Vec<StopCheck> = cluster.members.iter().map(check).collect();
    let first = members.iter().find_map(|member| Some((&member.name, member.obstacles.first()?)));
    let servers = cluster.members.iter().filter(|it| it.role == MemberRole::Server).count();
    let headline = match first {
        _ if servers == 0 => "Not redundant: the cluster has no servers".to_owned(),
        _ if servers == 1 => "Not redundant: there is only one server".to_owned(),
        Some((name, obstacle)) => {
            format!("Not redundant: {name} cannot be stopped safely. {}", obstacle.title)
        }
        None => "Redundant: any one member can be stopped".to_owned(),
    };
    let (redundant, ipv4, ipv6) =
        (servers > 1 && first.is_none(), evidence.has_ipv4, evidence.has_ipv6);
    Redundancy { redundant, headline, ipv4, ipv6, members }
}

/// The cluster without one member.
struct Stop<'e> {
    member: &'e Member,
    cluster: &'e Cluster,
    evidence: &'e Evidence,
    /// The other servers that would take over.
    heirs: Vec<(&'e Member, Abilities)>,
}

fn has_quorum(member: &Member) -> bool {
    matches!(member.mode, Some(MemberMode::Quorum | MemberMode::Sole))
}

impl<'e> Stop<'e> {
    fn of(member: &'e Member, cluster: &'e Cluster, evidence: &'e Evidence) -> Stop<'e> {
        let others =
            cluster.members.iter().filter(|it| it.id != member.id && it.role == MemberRole::Server);
        let ready = others.filter(|it| has_quorum(it) && it.voter && it.drain.is_none());
        let heirs = ready.filter_map(|it| Some((it, *evidence.servers.get(&it.id)?)));
        Stop { member, cluster, evidence, heirs: heirs.filter(|it| !it.1.is_stopping).collect() }
    }

    fn check(&self) -> StopCheck {
        let (mut obstacles, mut notes) = (Vec::from_iter(self.own_state()), Vec::new());
        if self.member.contact {
            match self.quorum() {
                Ok(note) => notes.extend(note),
                Err(obstacle) => obstacles.push(obstacle),
            }
        }
        if self.member.role == MemberRole::Server && self.member.contact {
            match self.heirs.is_empty() {
                true => obstacles.insert(0, self.no_heir()),
                false => {
                    obstacles.extend(self.families().chain(self.relays()).chain(self.addresses()))
                }
            }
        }
        let Member { id, name, .. } = self.member;
        StopCheck {
            member: *id,
            name: name.clone(),
            can_stop: obstacles.is_empty(),
            obstacles,
            notes,
        }
    }

    fn own_state(&self) -> Option<Obstacle> {
        let Member { id, name, role, contact, mode, reason, .. } = self.member;
        let is_server = *role == MemberRole::Server;
        if !contact || !self.evidence.servers.contains_key(id) {
            let advice = "Start the member, or restore its network connection. If it is running \
                          but cut off from the cluster, it may still be serving clients.";
            return Some(obstacle(
                ObstacleKind::NoReport,
                format!("{name} is not responding"),
                advice,
            ));
        }
        let is_merging = reason.as_deref() == Some(SilentReason::Returning.as_str());
        (is_server && (is_merging || *mode == Some(MemberMode::Isolated))).then(|| {
            let title = format!("{name} may have leases that have not been replicated yet");
            obstacle(
                ObstacleKind::UnmergedLeases,
                title,
                "Wait until the member has a quorum again.",
            )
        })
    }

    fn no_heir(&self) -> Obstacle {
        let others = self.cluster.members.iter().filter(|it| it.id != self.member.id);
        let other = others.filter(|it| it.role == MemberRole::Server).max_by_key(|it| it.contact);
        let (title, advice) = match other {
            None => ("There is no other server".to_owned(), "Add a server.".to_owned()),
            Some(Member { name, contact: false, .. }) => {
                (format!("{name} is unreachable"), format!("Start {name}."))
            }
            Some(Member { name, id, drain: Some(_), .. }) => {
                (format!("{name} is drained"), format!("Run `leasehold cluster undrain {id}`."))
            }
            Some(Member { name, .. }) => (
                format!("{name} is not ready to take over"),
                "Wait until the server is ready. `leasehold status` shows its state.".to_owned(),
            ),
        };
        obstacle(ObstacleKind::NoOtherServer, title, advice)
    }

    /// Returns a note if the others would continue without a quorum.
    // [AV-I4] Only a plain pair does so without a time limit.
    fn quorum(&self) -> Result<Option<String>, Obstacle> {
        let voters = || self.cluster.members.iter().filter(|it| it.voter);
        let stays = |id| self.evidence.servers.get(&id).is_some_and(|it| !it.is_stopping);
        let staying: Vec<&Member> = voters()
            .filter(|it| it.id != self.member.id && has_quorum(it) && stays(it.id))
            .collect();
        let has_majority = |center: &&Member| {
            let is_connected = |it: &&&Member| {
                !it.unreached_from.contains(&center.id) && !center.unreached_from.contains(&it.id)
            };
            staying.iter().filter(is_connected).count() * 2 > voters().count()
        };
        match staying[..] {
            _ if !self.member.voter || voters().count() == 1 => Ok(None),
            _ if !staying.is_empty() && staying.iter().all(has_majority) => Ok(None),
            [other] if voters().count() == 2 => Ok((other.role == MemberRole::Server).then(|| {
                format!(
                    "While the member is stopped, {} will limit lease times to `cluster.mclt`.",
                    other.name
                )
            })),
            _ => Err(obstacle(
                ObstacleKind::Quorum,
                "The other members would have no quorum".to_owned(),
                "Start or reconnect the other members first. `leasehold cluster status` lists them.",
            )),
        }
    }

    fn heirs_of(&self, is_ipv6: bool) -> impl Iterator<Item = u64> + Clone {
        self.heirs.iter().filter(move |(_, it)| it.serves(is_ipv6)).map(|(heir, _)| heir.id)
    }

    fn families(&self) -> impl Iterator<Item = Obstacle> {
        let own = self.evidence.servers.get(&self.member.id).copied().unwrap_or_default();
        let families = [
            (false, self.evidence.has_ipv4, "DHCPv4", "dhcp"),
            (true, self.evidence.has_ipv6, "DHCPv6", "dhcp6"),
        ];
        let is_lacking = move |(is_ipv6, is_used, ..): &(bool, bool, &str, &str)| {
            *is_used && own.serves(*is_ipv6) && self.heirs_of(*is_ipv6).count() == 0
        };
        families.into_iter().filter(is_lacking).map(|(.., protocol, section)| {
            obstacle(
                ObstacleKind::Family,
                format!("No other server provides {protocol} service"),
                format!(
                    "Add a `[{section}]` section to member.toml on another server, and restart \
                     that server."
                ),
            )
        })
    }

    fn relays(&self) -> impl Iterator<Item = Obstacle> {
        let (id, name) = (self.member.id, &self.member.name);
        let heirs = |relay: &Relay| self.heirs_of(relay.path.address.is_ipv6());
        // A lacking family is an obstacle of its own.
        let depends = |relay: &&Relay| {
            (relay.may_reach(id) || relay.is_unconfirmed_at(id))
                && heirs(relay).count() > 0
                && !heirs(relay).any(|heir| relay.may_reach(heir))
        };
        let dependent = self.evidence.gaps.iter().filter(depends);
        let (unconfirmed, certain): (Vec<&Relay>, Vec<&Relay>) =
            dependent.partition(|relay| heirs(relay).any(|heir| relay.is_unconfirmed_at(heir)));
        let certain = first_of(&certain).map(|relays| {
            let title = format!("{relays} reaches only {name}");
            obstacle(ObstacleKind::Relay, title, certain[0].advice(self.cluster))
        });
        let unconfirmed = first_of(&unconfirmed).map(|relays| {
            obstacle(
                ObstacleKind::UnconfirmedRelay,
                format!("{relays} has not forwarded a client request to any other server yet"),
                "Check that the relay agent forwards to all servers, and wait until it forwards \
                 another client request. `leasehold cluster relays` lists the relay agents.",
            )
        });
        certain.into_iter().chain(unconfirmed)
    }

    fn addresses(&self) -> Option<Obstacle> {
        let pool = self.evidence.unshared.iter().find(|pool| {
            let free = |id| pool.free.get(&id).copied().unwrap_or(0);
            let mut heirs = self.heirs_of(pool.first.is_none()).peekable();
            free(self.member.id) >= 2 && heirs.peek().is_some() && heirs.all(|id| free(id) == 0)
        })?;
        let pool =
            pool.first.map_or("an IPv6 pool".to_owned(), |it| format!("the pool starting at {it}"));
        Some(obstacle(
            ObstacleKind::Addresses,
            format!("No other server has free addresses in {pool} yet"),
            "Wait a few seconds. If this persists, run `leasehold wait list` to see why the \
             addresses are unavailable.",
        ))
    }
}
