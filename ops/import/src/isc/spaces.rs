//! The definitions and values of options in spaces.

use super::options::{Carrier, Widths};
use super::{Importer, encapsulation};
use crate::option_type::ValueType;
use crate::options::{Definition, Space};
use crate::report::FileLine;

const NOT_COMPUTABLE: &str = "Only sub-options of options 43 and 125 with one-octet codes and \
    lengths can be computed, so clients no longer receive this one. Set the complete option with \
    `compute`.";
const NOW_SENT: &str = "dhcpd 4.4 sent option 125 only if a statement also set one of its \
    enterprise numbers directly, so clients did not receive this sub-option. Now they do. Remove \
    it from `vi-vendor-specific` if they must not.";

/// A statement that sets an option in a space.
pub(super) struct SpaceValue {
    pub(super) space: String,
    pub(super) place: FileLine,
    pub(super) shown: String,
    pub(super) is_computed: bool,
}

impl Importer<'_> {
    /// Adds the definitions and values of options in spaces. Only now is it known where these are
    /// sent.
    pub(super) fn define_spaces(&mut self) {
        for (name, known, place, shown) in std::mem::take(&mut self.defined) {
            let space = match self.names.carriers.get(&known.space) {
                _ if self.names.vendor_spaces.contains(&known.space) => Some(Space::Vendor),
                _ if self.names.site_spaces.contains(&known.space) => Some(Space::Options),
                Some(Carrier::Option(43)) => Some(Space::Vendor),
                Some(Carrier::Enterprise(number)) => Some(Space::Enterprise(*number)),
                _ => None,
            };
            match (space, u8::try_from(known.code)) {
                (Some(space), Ok(code)) => {
                    let has_format = !self.unformatted.contains(&(known.space, known.code));
                    let value_type = if has_format { known.value_type } else { ValueType::OPAQUE };
                    self.define(Definition { name, space, code, value_type }, &place, &shown);
                }
                _ => self.report.unneeded(
                    &place,
                    &shown,
                    "Values in this option space are imported as raw octets.",
                ),
            }
        }
        let enterprises = self.names.enterprise_space().map(str::to_owned);
        let sets_blocks =
            self.in_spaces.iter().any(|value| enterprises.as_ref() == Some(&value.space));
        self.composition.sets_enterprise_blocks = sets_blocks;
        for SpaceValue { space, place, shown, is_computed } in std::mem::take(&mut self.in_spaces) {
            let is_sent = enterprises.as_ref() == Some(&space)
                || self.names.carriers.contains_key(&space)
                || self.names.vendor_spaces.contains(&space)
                || self.names.site_spaces.contains(&space);
            if !is_sent && encapsulation::is_built_in(&space) {
                let advice = format!(
                    "Values in dhcpd's built-in option space `{space}` cannot be imported, so \
                     clients no longer receive this one. Set the enclosing option in `options`: \
                     63 for `nwip`, 124 for `vendor-class`, or 125 for `vendor` and `isc`."
                );
                self.report.missing(&place, &shown, advice);
            } else if let Some(Carrier::Enterprise(_)) = self.names.carriers.get(&space) {
                self.report_widths(&space, &place, &shown);
                if !sets_blocks {
                    self.report.changed(&place, &shown, NOW_SENT);
                }
            } else if is_sent && is_computed && !self.is_computable(&space) {
                self.report.missing(&place, &shown, NOT_COMPUTABLE);
            } else if !is_sent {
                self.report.unneeded(
                    &place,
                    &shown,
                    "dhcpd never sent the options in this option space, because no \
                     `vendor-option-space` or `encapsulate` statement refers to it.",
                );
            }
        }
    }

    /// True if the options of a space are written one by one, outside of option 125.
    fn is_computable(&self, space: &str) -> bool {
        let names = &self.names;
        let is_in_43 = names.carriers.get(space).is_none_or(|own| *own == Carrier::Option(43));
        let has_usual_widths = names.widths.get(space).is_none_or(|own| *own == Widths::default());
        names.site_spaces.contains(space)
            || is_in_43 && has_usual_widths && names.enterprise_space() != Some(space)
    }

    /// Reports a value in option 125 or 17 whose space has unusual widths.
    pub(super) fn report_widths(&mut self, space: &str, place: &FileLine, shown: &str) {
        if !self.names.has_usual_widths(space) {
            let advice = "The `code width` and `length width` of this option space were not \
                imported. Clients now receive this sub-option with one-octet code and length \
                fields in DHCPv4, and two-octet fields in DHCPv6. If they need other widths, set \
                the complete option in hexadecimal.";
            self.report.missing(place, shown, advice);
        }
    }
}
