//! Reads `option-data` for both families.

mod builtin;
mod dictionary;
mod nesting;
mod values;

use super::object::KeaObject;
use super::walk::{admitted, guards};
use super::{Family, Importer};
use crate::condition::Condition;
use crate::options::{Sending, written_by_server};
use crate::report::Weight::{self, Changed, Missing};
use crate::report::{FileLine, ImportReport};
use crate::v6::options::protocol_advice;
use dictionary::Definition;
pub(super) use dictionary::Dictionary;
use ops_config::limits::CONDITIONALS_MAX;
use server_wire::v6::OptionCode;
use std::collections::{BTreeMap, BTreeSet};
pub(super) use values::binary;

/// The advice for `never-send` at a level that does not enclose all other values of the option.
pub(super) const NEVER_SEND: &str = "In Kea, `never-send` suppressed this option even if a value \
    was set elsewhere in the configuration. To keep that behavior, add `send = \"never\"` \
    everywhere the option is set for these clients.";

const HOST_NAME: &str = "Kea sent this host name only on request, and only if the client had neither \
    sent a name nor had a reserved one. It is now sent to these clients too, unless a reserved \
    `hostname` takes precedence over it. To restrict it, move it into a `when` section.";
const COMPETING_TAGS: &str = "This option has values for several `client-classes` lists. Kea does \
    not define which one applies to a client that matches more than one. If there are such \
    clients, move the preferred `when` section to the top.";
const TAGGED_ALWAYS_SEND: &str = "In Kea, `always-send` also applied to clients outside these \
    `client-classes`. If the option has other values, add `send = \"always\"` to them.";

/// An item of `option-data`.
#[derive(Clone)]
pub(super) struct Entry<'n> {
    object: KeaObject<'n>,
    space: &'n str,
    code: u16,
    definition: Definition,
    /// The classes to which it is restricted.
    tags: Vec<Vec<&'n str>>,
    /// The enterprise number, if the entry is option 125 or 17 with no other data.
    announces: Option<u32>,
    pub(super) octets: Vec<u8>,
    pub(super) sending: Sending,
}

/// Complete options by enterprise number and code. Only vendor sub-options have the former.
pub(super) type Values<'n> = BTreeMap<(Option<u32>, u16), Entry<'n>>;

/// The options of one level.
pub(super) struct OptionList<'n> {
    pub(super) untagged: Values<'n>,
    /// The options for members of some classes. They take precedence over the untagged ones.
    pub(super) tagged: Vec<(&'n FileLine, Condition, Values<'n>)>,
}

impl Family {
    /// The space of top-level options.
    pub(super) fn space(self) -> &'static str {
        if self == Family::V4 { "dhcp4" } else { "dhcp6" }
    }

    /// The option that carries the spaces `vendor-NUMBER`.
    pub(super) fn vendor_option(self) -> u16 {
        if self == Family::V4 { 125 } else { OptionCode::VENDOR_OPTS.0 }
    }

    /// Returns the advice for a top-level option whose value cannot be configured.
    pub(super) fn reserved(self, code: u16) -> Option<&'static str> {
        match self {
            Family::V4 => written_by_server(code.try_into().ok()?),
            Family::V6 if code == OptionCode::ADDR_REG_ENABLE.0 => None,
            Family::V6 => protocol_advice(OptionCode(code)),
        }
    }
}

pub(super) fn enterprise(space: &str) -> Option<u32> {
    space.strip_prefix("vendor-")?.parse().ok()
}

fn shown(object: KeaObject<'_>) -> String {
    let name = object.text("name").or(object.text("code")).unwrap_or_default();
    let data = object.text("data").map(|data| format!(": {data}"));
    format!("option {name}{}", data.unwrap_or_default())
}

impl Entry<'_> {
    pub(super) fn report(&self, report: &mut ImportReport, weight: Weight, advice: &str) {
        match weight {
            Changed => self.object.note(report, &shown(self.object), advice),
            _ => self.object.skip(report, weight, &shown(self.object), advice),
        }
    }
}

impl Importer<'_> {
    /// Reads the options of a reservation, which cannot have conditional ones.
    pub(super) fn host_options<'n>(&mut self, host: KeaObject<'n>) -> Values<'n> {
        self.option_list(host, 0).untagged
    }

    pub(super) fn options<'n>(&mut self, level: KeaObject<'n>) -> OptionList<'n> {
        self.option_list(level, CONDITIONALS_MAX)
    }

    fn option_list<'n>(&mut self, level: KeaObject<'n>, groups_max: usize) -> OptionList<'n> {
        let mut entries = Vec::new();
        // The first entry with each distinct list of classes.
        let mut groups: Vec<Entry<'n>> = Vec::new();
        for object in level.objects("option-data") {
            match self.entry(object) {
                Err(advice) => object.skip(self.report, Missing, &shown(object), &advice),
                Ok(entry)
                    if entry.tags.is_empty() || groups.iter().any(|it| it.tags == entry.tags) =>
                {
                    entries.push(entry);
                }
                Ok(entry) if groups.len() < groups_max => {
                    groups.push(entry.clone());
                    entries.push(entry);
                }
                Ok(entry) => {
                    let advice = "This option is restricted by `client-classes`, but is in a \
                        reservation or in a list with too many such options. Set it in a \
                        [[class]] that matches these clients.";
                    entry.report(self.report, Missing, advice);
                }
            }
        }
        self.add_missing_containers(&mut entries);
        let mut used = BTreeSet::new();
        let untagged = self.assemble(&entries, &[], &mut used);
        let mut tagged = Vec::new();
        for Entry { object, tags, .. } in &groups {
            let values = overriding(self.assemble(&entries, tags, &mut used), &untagged);
            if !values.is_empty() {
                tagged.push((
                    object.place,
                    self.tag_condition(admitted(tags), object.place),
                    values,
                ));
            }
        }
        self.report_sub_options(&entries, &used, groups.len());
        self.report_tagged(&entries);
        OptionList { untagged, tagged }
    }

    fn report_tagged(&mut self, entries: &[Entry<'_>]) {
        let mut first = BTreeMap::new();
        for entry in entries.iter().filter(|entry| !entry.tags.is_empty()) {
            let earlier = first.entry((entry.space, entry.code)).or_insert(entry);
            if earlier.tags != entry.tags && earlier.octets != entry.octets {
                entry.report(self.report, Changed, COMPETING_TAGS);
            }
            if entry.sending == Sending::Always {
                self.report.changed(entry.object.place, &shown(entry.object), TAGGED_ALWAYS_SEND);
            }
        }
    }

    /// Reads one item. The error is the advice.
    fn entry<'n>(&mut self, object: KeaObject<'n>) -> Result<Entry<'n>, String> {
        let space = object.text("space").unwrap_or(self.family.space());
        let is_top_level = space == self.family.space();
        let code = self.option_code(object, space)?;
        if let Some(advice) = self.family.reserved(code).filter(|_| is_top_level) {
            return Err(advice.to_owned());
        }
        if (space, code) == ("dhcp4", 12) {
            self.report.changed(object.place, &shown(object), HOST_NAME);
        }
        let data = object.text("data").unwrap_or_default();
        let is_csv = object.parse("csv-format") != Some(false);
        let sending = if object.is_on("always-send") { Sending::Always } else { Sending::Usual };
        let (definition, tags) = (self.dictionary.definition(space, code), guards(object));
        let entry = Entry {
            object,
            space,
            code,
            definition,
            tags,
            announces: None,
            octets: Vec::new(),
            sending,
        };
        if object.is_on("never-send") {
            let advice = "Leasehold cannot suppress an individual sub-option. Set the sub-option \
                only for the clients that need it.";
            // Kea applies `never-send` regardless of `client-classes`.
            let suppressed = Entry { sending: Sending::Never, tags: Vec::new(), ..entry };
            return is_top_level.then_some(suppressed).ok_or_else(|| advice.to_owned());
        }
        if is_top_level && is_csv && code == self.family.vendor_option() {
            let advice = "Set `data` to the vendor's enterprise number, and import again.";
            return Ok(Entry { announces: Some(data.trim().parse().or(Err(advice))?), ..entry });
        }
        let octets = if is_csv { self.encode_csv(space, code, data) } else { binary(data) };
        let octets = octets.map_err(|reason| {
            format!(
                "This value cannot be carried over: {reason}. Set the option manually (see \
                 docs/reference/options.md)."
            )
        })?;
        Ok(Entry { octets, ..entry })
    }

    /// Encodes a value in the notation of `csv-format`.
    pub(super) fn encode_csv(
        &mut self,
        space: &str,
        code: u16,
        data: &str,
    ) -> Result<Vec<u8>, String> {
        self.dictionary.definition(space, code).syntax.encode(data, self.sources)
    }

    pub(super) fn option_code(
        &self,
        object: KeaObject<'_>,
        space: &str,
    ) -> Result<u16, &'static str> {
        let named = object.text("name").and_then(|name| self.dictionary.code(space, name));
        let code = object.parse("code").or(named);
        let code = code.ok_or("Unknown option. Set it by its numeric code in network.toml.")?;
        let is_valid = match (self.family, space) {
            (Family::V4, "dhcp4") => (1..255).contains(&code),
            (Family::V4, _) => code <= 255,
            (Family::V6, _) => true,
        };
        is_valid.then_some(code).ok_or("The option code is invalid. Correct it, and import again.")
    }

    /// `used` has the positions of the entries that are part of an imported option.
    fn report_sub_options(
        &mut self,
        entries: &[Entry<'_>],
        used: &BTreeSet<usize>,
        groups_len: usize,
    ) {
        for (position, entry) in entries.iter().enumerate() {
            if !used.contains(&position) {
                let advice = "This sub-option was not imported, because its parent option is not \
                    in the same `option-data` list, or has other `client-classes`. If clients \
                    need it, set the parent option's complete value (see \
                    docs/reference/options.md).";
                entry.report(self.report, Missing, advice);
            } else if groups_len > 1 && !entry.tags.is_empty() && entry.space != self.family.space()
            {
                let advice = "A client that matches several `client-classes` lists may receive \
                    only the sub-options of the first. Add a `when` section for each combination \
                    that occurs.";
                entry.report(self.report, Changed, advice);
            }
        }
    }
}

/// Returns the values that a class does not simply inherit. Vendor sub-options stay together.
fn overriding<'n>(mut own: Values<'n>, untagged: &Values<'n>) -> Values<'n> {
    let has_vendor = own.iter().any(|(key, entry)| key.0.is_some() && !entry.tags.is_empty());
    own.retain(|key, entry| {
        let Some(default) = untagged.get(key) else { return true };
        entry.sending = entry.sending.max(default.sending);
        !entry.tags.is_empty() || entry.octets != default.octets || has_vendor && key.0.is_some()
    });
    own
}
