//! `dhcp-range` and the addresses of the old server.

use super::lines::Line;
use super::tags::{Filter, given, wanted};
use super::values::seconds;
use crate::condition::Condition;
use crate::prefix::Prefix;
use crate::report::FileLine;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::str::FromStr;

/// The shortest lease of dnsmasq, in seconds.
pub(super) const LEASE_MIN: u32 = 120;

/// An address of the machine on which dnsmasq runs, written as `[INTERFACE=]ADDRESS[/LENGTH]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerAddress {
    pub(super) interface: Option<String>,
    pub(super) address: Ipv4Addr,
    pub(super) prefix: Option<Prefix>,
}

impl FromStr for ServerAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<ServerAddress, &'static str> {
        let wrong = "expected an address such as 192.0.2.1/24 or eth0=192.0.2.1/24";
        let (interface, text) = text.split_once('=').map_or((None, text), |it| (Some(it.0), it.1));
        let prefix = text.contains('/').then(|| Prefix::parse(text).ok_or(wrong)).transpose()?;
        let address = text.split('/').next().and_then(|it| it.parse().ok()).ok_or(wrong)?;
        Ok(ServerAddress { interface: interface.map(str::to_owned), address, prefix })
    }
}

/// A `dhcp-range`.
#[derive(Clone)]
pub(super) struct Range {
    pub(super) place: FileLine,
    pub(super) filter: Filter,
    pub(super) tag: Option<String>,
    pub(super) first: Ipv4Addr,
    /// `None` if only hosts get addresses.
    pub(super) last: Option<Ipv4Addr>,
    pub(super) prefix: Prefix,
    /// Neither the line nor an address of the server has the netmask.
    pub(super) is_guessed: bool,
    pub(super) broadcast: Option<Ipv4Addr>,
    pub(super) seconds: u32,
    pub(super) usage: RangeUse,
}

/// What a range becomes.
#[derive(Clone, PartialEq)]
pub(super) enum RangeUse {
    /// A pool. If it depends on subscribers, this condition replaces its filter.
    Shared(Option<Condition>),
    /// A pool for a few subscribers.
    Own(Condition),
    /// At most the address of a subscriber's host.
    Reserved,
    /// It is not in the file. It gives a subnet the settings that its subscribers' ranges imply.
    StandIn,
}

impl Range {
    /// # Errors
    /// The line has another form.
    pub(super) fn parse(line: &Line, own: &[ServerAddress]) -> Result<Range, String> {
        let address = |text: &&str| text.parse::<Ipv4Addr>().ok();
        let texts: Vec<&str> = line.texts().collect();
        let start = texts.iter().position(|text| address(text).is_some());
        let (tags, rest) = texts.split_at(start.ok_or("expected an address")?);
        let filter = Filter(tags.iter().filter_map(|it| wanted(it)).map(str::to_owned).collect());
        let tag = tags.iter().find(|it| wanted(it).is_none()).map(|it| given(it).to_owned());
        let (first, last) = match (rest.first().and_then(address), rest.get(1).and_then(address)) {
            (Some(first), None) if rest.get(1) == Some(&"static") => (first, None),
            (Some(first), Some(last)) => (first.min(last), Some(first.max(last))),
            _ => return Err("expected the range's end address or `static`".to_owned()),
        };
        let more: Vec<Ipv4Addr> = rest[2..].iter().map_while(address).collect();
        let is_surplus = rest.iter().skip(3 + more.len()).any(|text| !text.is_empty());
        if is_surplus || more.len() > 2 || tags.len() > filter.0.len() + 1 {
            return Err("it has more fields than dnsmasq accepts".to_owned());
        }
        let time = rest.get(2 + more.len()).filter(|text| !text.is_empty());
        let time = time.map(|text| seconds(text).ok_or(format!("`{text}` is not a duration")));
        let given = more
            .first()
            .map(|mask| Prefix::around(first, *mask).ok_or("this is not a valid netmask"));
        let of_interface = own.iter().filter_map(|own| own.prefix).find(|it| it.contains(first));
        let prefix = given.transpose()?.or(of_interface);
        Ok(Range {
            place: line.place.clone(),
            filter,
            tag,
            first,
            last,
            prefix: prefix.unwrap_or_else(|| Prefix::spanning(first, last.unwrap_or(first), 24)),
            is_guessed: prefix.is_none(),
            broadcast: more.get(1).copied(),
            seconds: time.transpose()?.unwrap_or(3600).max(LEASE_MIN),
            usage: RangeUse::Shared(None),
        })
    }

    pub(super) fn is_shared(&self) -> bool {
        matches!(self.usage, RangeUse::Shared(_))
    }

    /// Returns its last address if it becomes a pool.
    pub(super) fn pool_end(&self) -> Option<Ipv4Addr> {
        self.last.filter(|_| self.usage != RangeUse::Reserved)
    }
}

/// Adds a stand-in to each subnet in which subscribers have their own ranges.
pub(super) fn add_stand_ins(ranges: &mut Vec<Range>) {
    let own = ranges.iter().rev().filter(|range| !range.is_shared());
    let firsts = BTreeMap::from_iter(own.map(|range| (range.prefix, range)));
    let mut stand_ins = Vec::from_iter(firsts.into_values().map(|first| Range {
        filter: Filter::default(),
        tag: None,
        last: None,
        usage: RangeUse::StandIn,
        ..first.clone()
    }));
    ranges.append(&mut stand_ins);
}

/// Returns the ranges that dnsmasq tries for an address outside all of them, in its order.
pub(super) fn for_other_addresses<'r>(ranges: &[&'r Range]) -> Vec<&'r Range> {
    let mut ranges = ranges.to_vec();
    ranges.retain(|range| range.is_shared() || range.usage == RangeUse::StandIn);
    ranges.sort_by_key(|range| (!range.is_shared(), range.last.is_some()));
    if let Some(for_all) = ranges.iter().position(|range| range.filter.0.is_empty()) {
        ranges.truncate(for_all + 1);
    }
    ranges
}
