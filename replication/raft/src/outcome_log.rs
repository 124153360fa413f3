//! Logs the outcomes of the driver's own commands that operators must know about.

use crate::proposals::gate::OnOutcome;
use replication_ledger::{Command, MemberId, Outcome};

enum Watched {
    /// The leader ends the drain of this member by itself.
    DrainCancelled(MemberId),
    /// The first command of a new epoch.
    PartnerDown,
}

/// Returns a callback that logs the outcomes of these commands, and then calls `on_outcome`.
pub(crate) fn logging(commands: &[Command], on_outcome: OnOutcome) -> OnOutcome {
    let watched = commands.iter().enumerate().filter_map(|(position, command)| match command {
        Command::Drain { member, draining: false } => {
            Some((position, Watched::DrainCancelled(*member)))
        }
        Command::AssertPartnerDown(_) => Some((position, Watched::PartnerDown)),
        _ => None,
    });
    let watched: Vec<_> = watched.collect();
    Box::new(move |outcomes| {
        for (position, command) in watched {
            let failure = match outcomes.get(position) {
                Some(Ok(Outcome::Refused(refusal))) => Some(refusal.to_string()),
                Some(Err(error)) => Some(error.to_string()),
                Some(Ok(_)) => None,
                None => continue,
            };
            match (command, failure) {
                (Watched::DrainCancelled(member), None) => {
                    tracing::warn!(event = "drain_given_up", member = member.0);
                }
                (Watched::PartnerDown, Some(reason)) => {
                    tracing::warn!(event = "partner_down_not_applied", reason);
                }
                _ => {}
            }
        }
        on_outcome(outcomes);
    })
}
