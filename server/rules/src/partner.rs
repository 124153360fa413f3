//! Asks and answers whether two servers are still a pair [AV-I7].

use crate::context::DecisionContext;
use replication_ledger::{LedgerView, MemberId, MemberRecord, stable_hash_64};
use server_wire::{PairQuery, PairWord};
use std::net::Ipv4Addr;

/// The receiver of the question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partner {
    /// The DHCPv4 port at this address.
    Ipv4(Ipv4Addr),
    /// The DHCPv6 port of this member, because one of the two serves no IPv4.
    Ipv6(MemberId),
}

/// Tells a member from one with the same id in another cluster.
fn identifier(member: &MemberRecord) -> Ipv4Addr {
    member.server_identifier.unwrap_or_else(|| {
        let key = member.key.into_iter().flat_map(|key| key.0);
        Ipv4Addr::from_bits(stable_hash_64(member.name.bytes().chain(key)) as u32)
    })
}

/// Returns the question of this server, and its receiver. `None` if both have the same address.
pub fn ask_partner<V: LedgerView>(
    nonce: u64,
    context: &DecisionContext<'_, V>,
) -> Option<(PairQuery, Partner)> {
    let (globals, me) = (context.globals(), context.me);
    let own = globals.members.get(&me.id)?;
    let mut others = globals.servers().filter(|(id, other)| *id != me.id && !other.removed);
    let (id, other) = others.next()?;
    let partner = match own.server_identifier.zip(other.server_identifier) {
        Some((own, other)) if own == other => return None,
        Some((_, other)) => Partner::Ipv4(other),
        None => Partner::Ipv6(id),
    };
    let (word, member, epoch) = (PairWord::Asked, me.id.0, globals.epoch);
    Some((PairQuery { word, nonce, member, epoch, server_identifier: identifier(own) }, partner))
}

/// Returns the answer to the question of another server, if this one knows it.
pub fn answer_partner<V: LedgerView>(
    query: PairQuery,
    context: &DecisionContext<'_, V>,
) -> Option<PairQuery> {
    let (globals, asking) = (context.globals(), MemberId(query.member));
    let is_paired = query.epoch == globals.epoch
        && asking != context.me.id
        && globals
            .members
            .get(&asking)
            .is_some_and(|member| !member.removed && identifier(member) == query.server_identifier);
    // A silent member may be about to begin a new epoch, or may not have applied its log yet. Two
    // that are silent because of each other's offers must still find out that they are a pair.
    let knows = context.mode.serves() || is_paired && context.is_unconfirmed;
    let is_known = query.word == PairWord::Asked && knows;
    let word = if is_paired { PairWord::Paired } else { PairWord::WentOn };
    is_known.then_some(PairQuery { word, ..query })
}
