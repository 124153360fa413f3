//! Decides whether new subscribers could still be authorized after a stop.

use super::{Stop, obstacle};
use ops_api::cluster::MemberRole;
use ops_api::redundancy::{Obstacle, ObstacleKind};

impl Stop<'_> {
    /// Judges a stop after which one server would continue without a quorum.
    pub(super) fn check_radius_without_quorum(
        &self,
        obstacles: &mut Vec<Obstacle>,
        notes: &mut Vec<String>,
    ) {
        let radius = &self.evidence.ledger.radius;
        if radius.has_access && radius.admits_all {
            notes.push(
                "Without a quorum, new clients will get 5-minute leases without RADIUS \
                 authorization."
                    .to_owned(),
            );
        } else if radius.has_access {
            let advice = match self.member.role {
                MemberRole::Server => format!(
                    "Run `leasehold cluster drain {}` first, or add a witness.",
                    self.member.id
                ),
                _ => "Add a second server first.".to_owned(),
            };
            let title = "Without a quorum, RADIUS could not authorize new subscribers".to_owned();
            obstacles.push(obstacle(ObstacleKind::Quorum, title, advice));
        }
    }

    /// Judges whether one of the other servers reaches RADIUS. A fault that all have is no obstacle.
    pub(super) fn check_radius_servers(
        &self,
        obstacles: &mut Vec<Obstacle>,
        notes: &mut Vec<String>,
    ) {
        if !self.evidence.ledger.radius.has_access {
            return;
        }
        // A server that lacks one of this server's address families cannot replace it there.
        let own = self.evidence.abilities.get(&self.member.id).copied().unwrap_or_default();
        let families = [false, true].into_iter().filter(|is_ipv6| own.serves(*is_ipv6));
        let worst = families.filter_map(|is_ipv6| {
            let heirs = self.configured(is_ipv6).map(|heir| Reach::of(heir.id, self));
            heirs.max()
        });
        let Some(others) = worst.min() else { return };
        match (Reach::of(self.member.id, self), others) {
            (_, Reach::Yes) => {}
            (Reach::No, Reach::No) => {
                notes.push("No server reaches RADIUS, whether or not this one runs.".to_owned());
            }
            (Reach::No | Reach::Unknown, Reach::Unknown) => {
                notes.push("It is unknown whether the other servers reach RADIUS.".to_owned());
            }
            (_, Reach::No) => obstacles.push(obstacle(
                ObstacleKind::CannotServe,
                "No other server reaches RADIUS, so new subscribers could not be authorized"
                    .to_owned(),
                "Run `leasehold status` for the cause, and fix it first.",
            )),
            (Reach::Yes, Reach::Unknown) => obstacles.push(obstacle(
                ObstacleKind::UnknownState,
                "No other server has had a recent reply from RADIUS".to_owned(),
                "Try again in ten seconds. If this persists, run `leasehold status`.",
            )),
        }
    }
}

/// Whether a server gets valid replies from RADIUS, from the worst to the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    No,
    Unknown,
    Yes,
}

impl Reach {
    fn of(server: u64, stop: &Stop<'_>) -> Reach {
        match stop.evidence.reaches_radius(server) {
            Some(false) => Reach::No,
            None => Reach::Unknown,
            Some(true) => Reach::Yes,
        }
    }
}
