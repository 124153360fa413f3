//! Explains the parts of a change that are not in effect when its reply is sent.

use super::delay::{Cause, Delay};
use crate::tls::certificates::date;
use ops_api::leases6::lease_text;
use replication_ledger::{Globals, KeyRange, Layout, LeaseKey, LedgerView, MemberId, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// The start of each warning. Programs may match it.
const PREFIX: &str = "not yet in effect";

/// Returns one warning for each cause.
pub(super) fn of_addresses(view: &impl LedgerView, delays: &[(KeyRange, Delay)]) -> Vec<String> {
    let mut groups: BTreeMap<Cause, (BTreeSet<KeyRange>, Option<Timestamp>)> = BTreeMap::new();
    for (range, (cause, until)) in delays {
        let (ranges, latest) = groups.entry(*cause).or_default();
        ranges.insert(*range);
        *latest = (*latest).max(*until);
    }
    let globals = view.globals();
    let warnings = groups.into_iter().filter_map(|(cause, (ranges, until))| {
        let first = *ranges.first()?;
        let place = Place::of(view, first);
        let until = until.map_or_else(|| "yet".to_owned(), |until| deadline(globals, until));
        let effect = match cause {
            Cause::AbsentOwner(_) => {
                format!("the free {} are held", of_pools(globals, first, ranges.len()))
            }
            _ => format!("{} cannot be assigned", subject(place.as_ref(), count(&ranges))),
        };
        let reason = reason(globals, cause, place.as_ref());
        Some(format!("{PREFIX}: {effect} {until}, because {reason}"))
    });
    warnings.collect()
}

/// Counts the addresses of ranges that may overlap.
fn count(ranges: &BTreeSet<KeyRange>) -> u64 {
    let (mut count, mut counted_to) = (0, None::<LeaseKey>);
    for range in ranges {
        let rest = counted_to.filter(|last| *last >= range.first_address());
        let repeated =
            rest.map_or(0, |last| range.part(range.first, last.ip.min(range.last)).size());
        count += range.size() - repeated;
        counted_to = counted_to.max(Some(range.last_address()));
    }
    count
}

fn of_pools(globals: &Globals, first: KeyRange, count: usize) -> String {
    if globals.spaces.is_ipv6(first.vpn) {
        return "addresses or prefixes of some IPv6 pools".to_owned();
    }
    let address = format!("{}-{}", first.first, first.last);
    let place = Place { address, vpn: ops_config::vpn_of_number(globals, first.vpn) };
    let noun = if count == 1 { "pool" } else { "pools" };
    format!("addresses of the {noun} {}", subject(Some(&place), count as u64))
}

/// Returns the warning about a server that is out of contact, and may serve until `until`.
pub(super) fn of_unreachable(globals: &Globals, server: MemberId, until: Timestamp) -> String {
    format!(
        "{PREFIX} on {}, which is unreachable: if it is still running, it may use the previous \
         settings {}, unless it reconnects earlier",
        name(globals, server),
        deadline(globals, until)
    )
}

/// Returns the warning about a server that is in contact, and has not applied the change.
pub(super) fn of_lagging(globals: &Globals, server: MemberId) -> String {
    format!(
        "{PREFIX} on {}, which is still catching up: it uses the previous settings until \
         `leasehold cluster status` shows no lag for it",
        name(globals, server)
    )
}

/// The first address or prefix of a group.
struct Place {
    address: String,
    vpn: Option<String>,
}

impl Place {
    /// Returns `None` for a part of an IPv6 pool.
    fn of(view: &impl LedgerView, first: KeyRange) -> Option<Place> {
        let (globals, key) = (view.globals(), first.first_address());
        let (address, vpn) = match globals.spaces.get(key.vpn) {
            None => (key.ip.to_string(), key.vpn),
            Some(space) => (lease_text(Layout::of(view).reserved_prefix(key)?), space.vpn),
        };
        Some(Place { address, vpn: ops_config::vpn_of_number(globals, vpn) })
    }
}

fn subject(place: Option<&Place>, count: u64) -> String {
    let Some(Place { address, vpn }) = place else {
        return "some addresses or prefixes of the IPv6 pools".to_owned();
    };
    let vpn = vpn.as_ref().map(|vpn| format!(" in VPN {vpn}"));
    let more = (count > 1).then(|| format!(" and {} more", count - 1));
    format!("{address}{}{}", vpn.unwrap_or_default(), more.unwrap_or_default())
}

/// Returns the advice for ending a wait. The same address may have another client in another VPN.
fn release_advice(place: Option<&Place>, flag: &str) -> String {
    let Some(Place { address, vpn }) = place else { return "See `leasehold wait list`".to_owned() };
    let vpn = vpn.as_ref().map(|vpn| format!(" --vpn '{}'", vpn.replace('\'', "'\\''")));
    format!(
        "If the device at {address} has left the network, run `leasehold lease release \
         {address}{}{flag}`",
        vpn.unwrap_or_default()
    )
}

fn deadline(globals: &Globals, until: Timestamp) -> String {
    let seconds = i64::try_from(globals.log_time.to_wall(until).seconds()).ok();
    match seconds.filter(|_| until != Timestamp::NEVER) {
        Some(seconds) => format!("until {}", date(seconds)),
        None => "for an unlimited time".to_owned(),
    }
}

fn reason(globals: &Globals, cause: Cause, place: Option<&Place>) -> String {
    match cause {
        Cause::Transfer => "the servers have not finished a transfer of addresses. This normally \
                            takes a few seconds; `leasehold status` shows any problem"
            .to_owned(),
        Cause::AbsentServer(id) | Cause::AbsentOwner(id)
            if globals.members.get(&id).is_some_and(|known| known.removed) =>
        {
            format!(
                "the removed server {} may have granted a conflicting lease. See `leasehold wait \
                 list`",
                name(globals, id)
            )
        }
        Cause::AbsentServer(id) => format!(
            "{} is unavailable and may have granted a conflicting lease. The wait ends when that \
             server returns",
            name(globals, id)
        ),
        Cause::AbsentOwner(id) => format!(
            "{} is unavailable and may have assigned them. New clients cannot get these addresses \
             unless that server returns earlier. See `leasehold wait list`",
            name(globals, id)
        ),
        Cause::Recovery => "leases may be missing since a restore or a partner-down. See \
                            `leasehold wait list`"
            .to_owned(),
        Cause::Lease => format!(
            "another client may still be using its lease. {}",
            release_advice(place, " --now")
        ),
        Cause::Quarantine => {
            format!("another device was found using it. {}", release_advice(place, ""))
        }
    }
}

fn name(globals: &Globals, id: MemberId) -> &str {
    globals.members.get(&id).map_or("a server", |member| &member.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_of_several_ranges_counts_once() {
        let any = KeyRange::one(LeaseKey::global([10, 0, 0, 0].into()));
        let range = |(first, last)| any.part([10, 0, 0, first].into(), [10, 0, 0, last].into());
        assert_eq!(count(&[(1, 9), (1, 4), (3, 3), (8, 12), (20, 20)].map(range).into()), 13);
    }
}
