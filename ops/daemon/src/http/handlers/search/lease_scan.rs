//! Finds one page of a lease search.
//!
//! Leases are read in address order. A page in that order therefore starts at its cursor, stops when
//! it is full, and takes its total from the inventory. Other searches read every lease in range.

use super::lease_filter::LeaseFilter;
use crate::http::error::ApiError;
use crate::http::state::Api;
use crate::monitor::inventory::is_large;
use crate::running_member::{RunningMember, View};
use crate::scan::{SCAN_LEN, next_space, scan_batch};
use ops_api::lease_summary::LeaseKind;
use ops_console::makers::Makers;
use ops_console::ranking::{Ranked, Ranking, push_text};
use ops_status::cidr::Cidr;
use ops_status::lease_counts::LeaseCounts;
use replication_ledger::{Binding, Globals, KeyRange, LeaseKey, LedgerView, Prefix6, Space};
use serde::Deserialize;
use utoipa::ToSchema;

/// The field by which leases are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum LeaseSort {
    Address,
    Hostname,
    Mac,
    Vendor,
    VendorClass,
    State,
    Expires,
    LastTransaction,
}

/// A range of keys that may contain matches.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Segment {
    /// The sort key of its key space.
    position: Vec<u8>,
    keys: KeyRange,
    /// False if the order of its keys differs from the requested address order.
    is_ordered: bool,
}

impl Segment {
    /// Returns the key from which to read, or `None` if the segment precedes the cursor.
    fn start(&self, after: &[u8]) -> Option<LeaseKey> {
        let first = self.keys.first_address();
        let Some(rest) = after.strip_prefix(&self.position[..]) else {
            return (after < &self.position[..]).then_some(first);
        };
        // Only the cursor of an ordered segment ends with a key number.
        let number = rest.try_into().map_or(0, u32::from_be_bytes);
        Some(first.max(LeaseKey::new(first.vpn, number)))
    }
}

pub(super) struct LeaseScan<'a> {
    pub(super) filter: LeaseFilter<'a>,
    /// `None` sorts by address, but leaves the addresses of a /64 in the order of their hashed keys.
    pub(super) sort: Option<LeaseSort>,
    pub(super) is_descending: bool,
    /// Counts all matches, even if the inventory has a recent total.
    pub(super) needs_exact_total: bool,
}

impl LeaseScan<'_> {
    pub(super) fn page<T>(
        &self,
        api: &Api,
        after: Option<&str>,
        limit: Option<usize>,
        row: impl Fn(&Binding, &View<'_>) -> T,
    ) -> Result<Ranked<T>, ApiError> {
        let mut ranking = super::ranking(after, self.is_descending, limit)?;
        let counts = api.monitor.lease_counts();
        let is_in_order =
            !self.is_descending && self.sort.is_none_or(|it| it == LeaseSort::Address);
        let may_skip = is_in_order && is_large(&counts) && !self.needs_exact_total;
        let known_total = self.filter.total(&counts).filter(|_| may_skip);
        let segments = self.segments(&api.backend, &counts);
        let has_read_all = self.read(&api.backend, &segments, &mut ranking, known_total.is_some());
        let Ranked { rows: keys, next, total } = ranking.finish();
        let total = known_total.filter(|_| !has_read_all).map_or(total, |known| known.max(total));
        let mut rows = Vec::new();
        for keys in keys.chunks(SCAN_LEN) {
            api.backend.read(|view| {
                rows.extend(keys.iter().filter_map(|key| Some(row(view.binding(*key)?, view))))
            });
        }
        Ok(Ranked { rows, next, total })
    }

    /// Offers matches to the ranking. Returns false if it has skipped leases of other pages.
    fn read(
        &self,
        backend: &RunningMember,
        segments: &[Segment],
        ranking: &mut Ranking<LeaseKey>,
        may_skip: bool,
    ) -> bool {
        let after = ranking.after().filter(|_| may_skip).unwrap_or_default().to_vec();
        let mut key = Vec::new();
        for segment in segments {
            let (mut next, mut may_stop) = (segment.start(&after), may_skip);
            while let Some(first) = next {
                if may_stop && ranking.is_full() {
                    return false;
                }
                next = scan_batch(backend, first..=segment.keys.last_address(), |binding, _| {
                    if self.filter.admits(binding) {
                        self.write_key(&mut key, segment, binding);
                        ranking.offer(&key, || binding.address);
                    }
                });
                may_stop &= segment.is_ordered;
            }
        }
        after.is_empty()
    }

    fn write_key(&self, key: &mut Vec<u8>, segment: &Segment, binding: &Binding) {
        key.clear();
        push_field(key, self.sort.unwrap_or(LeaseSort::Address), binding, self.filter.makers);
        key.extend(&segment.position);
        match binding.ipv6().filter(|_| !segment.is_ordered) {
            Some(lease) => key.extend(lease.prefix.address.octets()),
            None => key.extend(binding.address.ip.octets()),
        }
    }

    /// Returns the segments of all key spaces that have leases, in address order.
    fn segments(&self, backend: &RunningMember, counts: &LeaseCounts) -> Vec<Segment> {
        let (mut segments, mut next) = (Vec::new(), Some(LeaseKey::FIRST));
        while let Some(from) = next {
            next = backend.read(|view| {
                let first = view.bindings_from(from).next()?;
                if self.filter.admits_space(LeaseKind::of(first), first.vpn()) {
                    segments.extend(self.segments_of_space(first, view.globals(), counts));
                }
                next_space(first.address)
            });
        }
        segments.sort_unstable();
        segments
    }

    fn segments_of_space(
        &self,
        first: &Binding,
        globals: &Globals,
        counts: &LeaseCounts,
    ) -> Vec<Segment> {
        let (kind, number) = (LeaseKind::of(first), first.address.vpn);
        let space = globals.spaces.get(number);
        let mut position = vec![kind as u8];
        position.extend(first.vpn().0.to_be_bytes());
        position.extend(
            space.iter().flat_map(|it| it.base.address.octets().into_iter().chain([it.len])),
        );
        let ranges = match (&self.filter.prefix_pool, self.filter.subnet, space) {
            (Some(pool), ..) => {
                globals.spaces.keys_of_pool(first.vpn(), pool.prefix.range(), pool.length)
            }
            (_, Some(Cidr::V4(subnet)), _) => vec![subnet.range().within(number)],
            (_, Some(Cidr::V6(subnet)), Some(space)) if kind == LeaseKind::Prefix => {
                self.delegated_keys(subnet, space, globals, counts)
            }
            (_, Some(Cidr::V6(subnet)), Some(space)) if !subnet.overlaps(&space.base) => Vec::new(),
            _ => vec![KeyRange::new(number, 0, u32::MAX)],
        };
        let is_ordered = kind != LeaseKind::Ipv6 || self.sort.is_none();
        let own = ranges.into_iter().filter(|keys| keys.vpn == number);
        own.map(|keys| Segment { position: position.clone(), keys, is_ordered }).collect()
    }

    /// Returns the keys that may be delegated to a subnet's clients: those of its prefix pools, and
    /// those where the inventory has found others, such as reserved prefixes.
    fn delegated_keys(
        &self,
        subnet: Prefix6,
        space: Space,
        globals: &Globals,
        counts: &LeaseCounts,
    ) -> Vec<KeyRange> {
        let settings = &globals.settings.ipv6;
        let pools = settings
            .subnets_near(space.vpn, subnet)
            .iter()
            .flat_map(|it| settings.prefix_pools_of(it));
        let pooled = pools
            .flat_map(|it| globals.spaces.keys_of_pool(space.vpn, it.prefix.range(), it.length));
        let counted = counts.tallies.iter().filter(|it| self.filter.may_admit(&it.group));
        KeyRange::union(pooled.chain(counted.map(|it| it.keys)).collect())
    }
}

fn push_field(key: &mut Vec<u8>, sort: LeaseSort, binding: &Binding, makers: &Makers) {
    let hardware = binding.hardware.octets();
    match sort {
        LeaseSort::Address => {}
        LeaseSort::Hostname => push_text(key, binding.details.host_name()),
        LeaseSort::Mac => key.extend([u8::from(hardware.is_empty())].iter().chain(hardware)),
        LeaseSort::Vendor => push_text(key, makers.of(hardware).unwrap_or_default().as_bytes()),
        LeaseSort::VendorClass => push_text(key, binding.details.vendor_class_identifier()),
        LeaseSort::State => push_text(key, binding.state.as_str().as_bytes()),
        LeaseSort::Expires => key.extend(binding.until.0.to_be_bytes()),
        LeaseSort::LastTransaction => key.extend(binding.cltt.sort_key().to_be_bytes()),
    }
}
