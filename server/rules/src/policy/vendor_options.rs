//! Merges the vendor sub-options of options 17 and 125 across the levels of the configuration.

use crate::policy::computed;
use replication_ledger::{ComputedPart, Fields};
use server_wire::VendorOption;
use std::borrow::Cow;

/// The value of a vendor option at one level.
pub(crate) struct VendorValue<'a> {
    pub(crate) data: &'a [u8],
    pub(crate) computed: &'a [ComputedPart],
    /// See [`replication_ledger::OptionValue::merges`].
    pub(crate) merges: bool,
    /// The `options_source` of the host, if this is a host's value.
    pub(crate) host_source: Option<&'a str>,
}

impl VendorValue<'_> {
    /// Hosts outlive configurations and data formats, so they store no flag. Their source is
    /// compact JSON, in which a table has the enterprise number as its key.
    fn is_table(&self) -> bool {
        let of_host = self.host_source.zip(self.data.first_chunk());
        of_host.map_or(self.merges, |(source, enterprise)| {
            source.contains(&format!("\"{}\":{{", u32::from_be_bytes(*enterprise)))
        })
    }
}

/// Merges a client's values, the most specific one first. A raw value or `send = "never"` ends the
/// inheritance. `None` if there is nothing to merge with the first value. Without `fields`, computed
/// sub-options are omitted.
// [H-37] [V-43] The client gets one value for each enterprise and sub-option.
pub(crate) fn merged<'a>(
    option: VendorOption,
    values: impl Iterator<Item = VendorValue<'a>>,
    fields: Option<&impl Fields>,
) -> Option<Vec<u8>> {
    let mut tables = values.take_while(VendorValue::is_table);
    let tables = [tables.next()?, tables.next()?].into_iter().chain(tables);
    let mut resolved: Vec<Cow<'a, [u8]>> = Vec::new();
    let mut nearer: Vec<&ComputedPart> = Vec::new();
    for table in tables {
        if table.computed.is_empty() && nearer.is_empty() {
            resolved.push(table.data.into());
            continue;
        }
        let data = fields.map_or_else(
            || table.data.to_vec(),
            |fields| computed::vendor_table(table.data, table.computed, option, fields),
        );
        // A computed sub-option overrides less specific ones even if it has no result.
        let is_inherited = |enterprise, code| {
            !nearer
                .iter()
                .any(|part| (part.enterprise, part.sub_option) == (Some(enterprise), Some(code)))
        };
        let rest = computed::retain_sub_options(option, &data, is_inherited);
        resolved.extend((!rest.is_empty()).then_some(rest.into()));
        nearer.extend(table.computed);
    }
    let merged = option.merge(resolved.iter().map(|table| &**table))?;
    (nearer.is_empty() || !merged.is_empty()).then_some(merged)
}

#[cfg(test)]
mod tests;
