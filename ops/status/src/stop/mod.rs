//! Decides for each member what stopping it would break.

mod radius;
#[cfg(test)]
mod tests;

use crate::capacity::SupplyUse;
use crate::conditions::{self, Condition, Effect};
use crate::evidence::{Evidence, has_quorum};
use crate::findings::{Findings, section};
use crate::relays::{Relay, first_of};
use crate::report::{Abilities, Report};
use crate::verdict::servers::describe;
use ops_api::cluster::{Cluster, Member, MemberMode, MemberRole};
use ops_api::redundancy::{Obstacle, ObstacleKind, Redundancy, StopCheck};
use replication_ledger::MemberId;
use replication_member::SilentReason;

fn obstacle(kind: ObstacleKind, title: String, advice: impl Into<String>) -> Obstacle {
    Obstacle { kind, title, advice: advice.into() }
}

/// Returns the result for all members.
pub(crate) fn judge(evidence: &Evidence) -> Redundancy {
    let cluster = &evidence.cluster;
    let check = |member| Stop::of(member, cluster, evidence).check();
    let members: Vec<StopCheck> = cluster.members.iter().map(check).collect();
    let first = members.iter().find_map(|member| Some((&member.name, member.obstacles.first()?)));
    let servers = cluster.members.iter().filter(|it| it.role == MemberRole::Server).count();
    // A member that is down is also the reason why the others cannot be stopped.
    let down = cluster.members.iter().find(|member| !member.contact);
    let headline = match (down, first) {
        _ if servers == 0 => "Not redundant: the cluster has no servers".to_owned(),
        _ if servers == 1 => "Not redundant: there is only one server".to_owned(),
        (Some(member), _) => {
            let state = if member.stopped_at.is_some() { "shut down" } else { "not responding" };
            format!("Not redundant: {} is {state}", member.name)
        }
        (None, Some((_, obstacle))) if obstacle.kind == ObstacleKind::NoReport => {
            format!("Not redundant: {}", obstacle.title)
        }
        (None, Some((name, obstacle))) => {
            format!("Not redundant: {name} cannot be stopped safely. {}", obstacle.title)
        }
        (None, None) => "Redundant: any one member can be stopped".to_owned(),
    };
    let (redundant, ipv4, ipv6) =
        (servers > 1 && first.is_none(), evidence.ledger.has_ipv4, evidence.ledger.has_ipv6);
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

impl<'e> Stop<'e> {
    fn of(member: &'e Member, cluster: &'e Cluster, evidence: &'e Evidence) -> Stop<'e> {
        let others =
            cluster.members.iter().filter(|it| it.id != member.id && it.role == MemberRole::Server);
        let ready = others.filter(|it| has_quorum(it) && it.voter && it.drain.is_none());
        let heirs = ready.filter_map(|it| Some((it, *evidence.abilities.get(&it.id)?)));
        Stop { member, cluster, evidence, heirs: heirs.filter(|it| !it.1.is_stopping).collect() }
    }

    fn check(&self) -> StopCheck {
        let (mut obstacles, mut notes) = (Vec::from_iter(self.own_state()), Vec::new());
        if self.member.contact {
            match self.quorum() {
                Ok(None) => {}
                Ok(Some(note)) => {
                    notes.push(note);
                    self.check_radius_without_quorum(&mut obstacles, &mut notes);
                }
                Err(obstacle) => obstacles.push(obstacle),
            }
        }
        if self.member.role == MemberRole::Server && self.member.contact {
            match self.heirs.is_empty() {
                true => obstacles.insert(0, self.no_heir()),
                false => {
                    obstacles.extend(self.families().chain(self.relays()).chain(self.addresses()));
                    obstacles.dedup();
                    notes.extend(self.held_addresses());
                    self.check_radius_servers(&mut obstacles, &mut notes);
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
        if !contact || !self.evidence.abilities.contains_key(id) {
            let advice = "Start the member, or restore its network connection. If it is running \
                          but cut off from the cluster, it may still be serving clients.";
            let (state, advice) = match self.member.stopped_at {
                Some(_) => ("is already shut down", "Start the member."),
                None => ("is not responding", advice),
            };
            return Some(obstacle(ObstacleKind::NoReport, format!("{name} {state}"), advice));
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
            Some(Member { name, stopped_at: Some(_), .. }) => {
                (format!("{name} is shut down"), format!("Start {name}."))
            }
            Some(Member { name, contact: false, .. }) => {
                (format!("{name} is unreachable"), format!("Start or reconnect {name}."))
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
        let stays = |id| self.evidence.abilities.get(&id).is_some_and(|it| !it.is_stopping);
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

    /// The other servers that are configured for this address family.
    fn configured(&self, is_ipv6: bool) -> impl Iterator<Item = &Member> + Clone {
        self.heirs.iter().filter(move |(_, able)| able.serves(is_ipv6)).map(|(heir, _)| *heir)
    }

    /// Those of them that can serve every client that this server can.
    fn heirs_of(&self, is_ipv6: bool) -> impl Iterator<Item = u64> + Clone {
        let is_able = move |heir: &&Member| self.inability(heir, is_ipv6).is_none();
        self.configured(is_ipv6).filter(is_able).map(|heir| heir.id)
    }

    fn own_findings(&self) -> Option<&Findings> {
        self.evidence.findings_of(self.member.id)
    }

    /// Returns why another server is no substitute for this one. A fault that both have is no
    /// reason, so that equally impaired servers can be upgraded.
    fn inability(&self, heir: &Member, is_ipv6: bool) -> Option<Obstacle> {
        let findings = match self.evidence.reports.of(heir.id) {
            Report::Answered(findings) => findings,
            Report::OlderRelease => return None,
            Report::NoAnswer(_) | Report::NotAsked => {
                return Some(obstacle(
                    ObstacleKind::UnknownState,
                    format!("{} has not reported whether it can serve clients", heir.name),
                    "Try again. If this persists, check that server's load and the link to it.",
                ));
            }
        };
        let is_worse = |condition: &Condition<'_>| {
            condition.effect() == Effect::CannotServe { is_ipv6 }
                && !self.own_findings().is_some_and(|own| condition.is_shared_by(own))
        };
        let condition = conditions::of(findings).into_iter().find(is_worse)?;
        Some(explained(ObstacleKind::CannotServe, condition, heir))
    }

    /// Returns a risk if every substitute has one, and this server is in better shape.
    fn risk(&self, is_ipv6: bool) -> Option<Obstacle> {
        let mut own = self.own_findings().into_iter().flat_map(conditions::of);
        if own.any(|condition| condition.effect() != Effect::Harmless) {
            return None;
        }
        let risk_of = |id: u64| {
            let all = conditions::of(self.evidence.findings_of(id)?);
            let risk = all.into_iter().find(|condition| condition.effect() == Effect::AtRisk)?;
            Some(explained(ObstacleKind::AtRisk, risk, self.evidence.member(id)?))
        };
        let risks: Option<Vec<Obstacle>> = self.heirs_of(is_ipv6).map(risk_of).collect();
        risks?.into_iter().next()
    }

    fn families(&self) -> impl Iterator<Item = Obstacle> {
        let own = self.evidence.abilities.get(&self.member.id).copied().unwrap_or_default();
        let ledger = &self.evidence.ledger;
        let used = [(false, ledger.has_ipv4), (true, ledger.has_ipv6)].into_iter();
        let served = used.filter(move |(is_ipv6, is_used)| {
            let is_offline = self.own_findings().is_some_and(|own| own.is_offline(*is_ipv6));
            *is_used && own.serves(*is_ipv6) && !is_offline
        });
        served.filter_map(|(is_ipv6, _)| match self.configured(is_ipv6).next() {
            None => Some(obstacle(
                ObstacleKind::Family,
                format!("No other server provides DHCPv{} service", if is_ipv6 { 6 } else { 4 }),
                format!(
                    "Add a `[{}]` section to member.toml on another server, and restart that \
                     server.",
                    section(is_ipv6)
                ),
            )),
            Some(heir) if self.heirs_of(is_ipv6).next().is_none() => self.inability(heir, is_ipv6),
            Some(_) => self.risk(is_ipv6),
        })
    }

    fn relays(&self) -> impl Iterator<Item = Obstacle> {
        let (id, name) = (self.member.id, &self.member.name);
        let by_family = [false, true].map(|is_ipv6| Vec::from_iter(self.heirs_of(is_ipv6)));
        let heirs =
            |relay: &Relay| by_family[usize::from(relay.path.address.is_ipv6())].iter().copied();
        // The lack of any substitute is an obstacle of its own.
        let depends = |relay: &&Relay| {
            (relay.may_reach(id) || relay.is_unconfirmed_at(id))
                && !self.own_findings().is_some_and(|own| own.cannot_reply_to(relay.path.address))
                && heirs(relay).count() > 0
                && !heirs(relay).any(|heir| relay.may_reach(heir))
        };
        let dependent = self.evidence.gaps.iter().filter(|relay| relay.has_gap()).filter(depends);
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
                unconfirmed[0].advice_if_unconfirmed(),
            )
        });
        certain.into_iter().chain(unconfirmed)
    }

    fn addresses(&self) -> Option<Obstacle> {
        let by_family = [false, true].map(|is_ipv6| Vec::from_iter(self.heirs_of(is_ipv6)));
        // The stop itself transfers a single address.
        let pool = self.evidence.unshared.iter().find(|pool| {
            let free = |id: &u64| pool.free.get(id).copied().unwrap_or(0);
            let heirs = &by_family[usize::from(pool.first.is_none())];
            free(&self.member.id) >= 2 && !heirs.is_empty() && heirs.iter().all(|id| free(id) == 0)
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

    /// Returns a note about the clients that would have the fewest addresses left.
    fn held_addresses(&self) -> Option<String> {
        let Member { id, name, .. } = self.member;
        let left = |supply: &SupplyUse| {
            let own = supply.counts.owned.get(&MemberId(*id)).copied().unwrap_or(0);
            let left = supply.counts.available.saturating_sub(own);
            (own > 0 && left > 0 && !supply.counts.is_unlimited()).then_some(left)
        };
        let supplies = self.evidence.supplies.iter();
        let affected = supplies.filter_map(|supply| Some((left(supply)?, supply)));
        let (left, supply) = affected.min_by_key(|(left, _)| *left)?;
        Some(format!(
            "While {name} is stopped, its share of the free addresses is held. {} would have \
             {left} of its {} free {} available{}. To transfer the others first, run `leasehold \
             cluster drain {id}`.",
            supply.name,
            supply.counts.available,
            supply.leases(),
            supply.clients
        ))
    }
}

fn explained(kind: ObstacleKind, condition: Condition<'_>, member: &Member) -> Obstacle {
    let problem = describe(condition, &member.name);
    obstacle(kind, problem.title, problem.advice)
}
