//! The settings that limit a member without a quorum.
//!
//! A configuration in the end of the log may be committed, and the others may count on it. So the
//! strictest terms hold, of the applied configuration and of all later ones.

use crate::facts::Facts;
use replication_ledger::{Globals, MemberId, Settings};

/// The part of a configuration that limits a member without a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuthorityTerms {
    mclt_seconds: u32,
    waits_after_restart: bool,
    /// The member that `auto_partner_down` names.
    asserting: Option<MemberId>,
}

impl AuthorityTerms {
    /// The terms of a configuration.
    pub fn of(settings: &Settings) -> AuthorityTerms {
        AuthorityTerms {
            mclt_seconds: settings.mclt_seconds,
            waits_after_restart: settings.waits_after_restart,
            asserting: settings.auto_partner_down.map(|order| order.member),
        }
    }
}

fn all<'a>(facts: &Facts<'a>, globals: &Globals) -> impl Iterator<Item = AuthorityTerms> + use<'a> {
    let unapplied = facts.raft.unapplied_terms.iter().copied();
    unapplied.chain([AuthorityTerms::of(&globals.settings)])
}

/// The MCLT to which this member keeps, in seconds.
// [AV-Q12] The largest MCLT falls for a member that has the smaller one in its log.
pub(crate) fn mclt_seconds(facts: &Facts<'_>, globals: &Globals) -> u32 {
    all(facts, globals).map(|terms| terms.mclt_seconds).min().unwrap_or(0)
}

/// True if this member must not go on beyond its authority after a restart.
// [AV-I7] A partner that asserts partner-down by itself has no operator who keeps this member off.
pub(crate) fn waits_after_restart(me: MemberId, facts: &Facts<'_>, globals: &Globals) -> bool {
    all(facts, globals).any(|terms| {
        terms.waits_after_restart || terms.asserting.is_some_and(|member| member != me)
    })
}

/// True if every configuration lets this member assert partner-down by itself.
// [AV-E2] Its partner may have applied one that does not, and then goes on after a restart.
pub(crate) fn may_assert(me: MemberId, facts: &Facts<'_>, globals: &Globals) -> bool {
    all(facts, globals).all(|terms| terms.asserting == Some(me))
}
