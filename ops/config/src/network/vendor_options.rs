//! `cluster.vendor_sub_options`: its default in a running cluster, and the effect of a change.

use replication_ledger::{Globals, OptionValue, Settings, Version};
use server_wire::VendorOption;
use std::collections::{BTreeMap, BTreeSet};

const MERGE_SINCE: Version = Version(8);

/// How the sub-options of options 17 and 125 at one level relate to those of other levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VendorSubOptions {
    /// Each sub-option comes from the most specific level that sets it.
    Merge,
    /// `Merge`, unless the file is valid only with `Replace`. Merging keeps inherited `when` entries
    /// that replacing drops, so a file from an earlier release may exceed their limit.
    MergeIfValid,
    /// All sub-options come from one level.
    Replace,
}

impl VendorSubOptions {
    /// Returns the default for a whole configuration that is applied in this data format.
    pub fn for_apply(version: Version) -> Self {
        if version >= MERGE_SINCE { Self::MergeIfValid } else { Self::Replace }
    }

    /// Returns the default for an edit of single objects, such as a subnet. It keeps the active
    /// behavior, because an edit must not change the options of unrelated clients.
    pub fn for_edit(globals: &Globals) -> Self {
        let active = &globals.settings;
        let replaces = !active.merges_vendor_options && are_configured(active);
        if replaces || globals.version < MERGE_SINCE { Self::Replace } else { Self::Merge }
    }
}

/// Describes the switch between merging and replacing, if a new configuration causes one. The text
/// of the configuration need not change for that.
pub fn vendor_options_change(active: &Settings, new: &Settings) -> Option<String> {
    let switches = active.merges_vendor_options != new.merges_vendor_options;
    (switches && are_configured(active) && are_configured(new)).then(|| {
        if new.merges_vendor_options {
            format!(
                "Vendor sub-options will be merged across levels: clients will also receive those \
                 that are set only at a less specific level. To prevent this, set \
                 vendor_sub_options = \"replace\" in [cluster].{}",
                list_merging(new)
            )
        } else {
            format!(
                "Vendor sub-options will no longer be merged across levels: clients will receive \
                 only those of the most specific level.{}",
                list_merging(active)
            )
        }
    })
}

/// Returns an indented line for each enterprise whose sub-options merge.
fn list_merging(settings: &Settings) -> String {
    let mut found: BTreeMap<_, BTreeSet<u16>> = BTreeMap::new();
    for (option, data, _) in values(settings).filter(|(_, _, merges)| *merges) {
        for (enterprise, sub_options) in option.decode(data).unwrap_or_default() {
            found.entry((option.code(), enterprise)).or_default().extend(sub_options.keys());
        }
    }
    let lines = found.iter().map(|((option, enterprise), codes)| {
        let codes = Vec::from_iter(codes.iter().map(u16::to_string)).join(", ");
        format!("\n  option {option}, enterprise {enterprise}: sub-options {codes}")
    });
    lines.collect()
}

/// True if any level sets option 17 or 125.
pub(super) fn are_configured(settings: &Settings) -> bool {
    values(settings).next().is_some()
}

/// Returns every value of the two options, and whether it merges.
fn values(settings: &Settings) -> impl Iterator<Item = (VendorOption, &[u8], bool)> {
    use VendorOption::{V4, V6};
    let ipv4 = all_options(settings).filter(|it| u16::from(it.code) == V4.code());
    let ipv6 = settings.all_options6().filter(|option| option.code == V6.code());
    ipv4.map(|it| (V4, &*it.data, it.merges)).chain(ipv6.map(|it| (V6, &*it.data, it.merges)))
}

fn all_options(settings: &Settings) -> impl Iterator<Item = &OptionValue> {
    let of_subnets = settings.subnets.iter().flat_map(|subnet| {
        (subnet.options.iter())
            .chain(subnet.pool_rules.iter().flat_map(|it| &it.options))
            .chain(subnet.all_conditionals().flat_map(|it| &it.options))
            .chain(subnet.reservations.iter().flat_map(|it| &it.options))
    });
    (settings.options.iter())
        .chain(settings.classes.iter().flat_map(|it| &it.options))
        .chain(settings.vendor_classes.iter().flat_map(|it| &it.options))
        .chain(of_subnets)
}

#[cfg(test)]
mod tests;
