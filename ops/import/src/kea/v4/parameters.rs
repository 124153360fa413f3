//! The DHCPv4 settings of a level: lease times, boot fields, options and client rules.

use super::Level;
use crate::kea::Importer;
use crate::kea::object::{KeaObject, Scope};
use crate::kea::options::Values;
use crate::kea::timers::{VALID_SECONDS, lifetime};
use crate::options::{
    OptionData, OptionSetting, Options, Sending, SubOptions, decode_sub_options, encode_sub_options,
};
use crate::parameters::{Boot, LeaseTimes, Parameters, When};
use crate::report::Weight::Missing;
use server_wire::PART_LEN_MAX;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

impl Importer<'_> {
    /// Reads the global level, a shared network or a subnet.
    pub(super) fn link_parameters4(&mut self, level: &Level<'_>) -> Parameters {
        let mut own =
            self.parameters4(level.object, &level.scope.outer()).within(&level.parameters);
        if let Some(is_on) = level.object.parse("authoritative") {
            own.set_client("authoritative", if is_on { "link" } else { "no" });
        }
        if let Some(is_on) = level.object.parse::<bool>("match-client-id") {
            own.set_client("ignore_client_id", !is_on);
        }
        // Only subnets use the value, and they may all override it.
        allocation(level.object);
        own
    }

    /// Reads the settings that pools and classes have, too.
    pub(super) fn parameters4(&mut self, object: KeaObject<'_>, outer: &Scope<'_>) -> Parameters {
        let list = self.options(object);
        let mut own = Parameters {
            lease: lease_times(object, outer),
            boot: boot(object, outer),
            options: self.options4(list.untagged),
            ..Parameters::default()
        };
        for (place, condition, values) in list.tagged {
            let parameters = Parameters { options: self.options4(values), ..Parameters::default() };
            own.when.push(When { place: place.clone(), condition, parameters });
        }
        own
    }

    pub(super) fn options4(&mut self, values: Values<'_>) -> Options {
        let mut options = Options::new();
        let (mut vendors, mut sending) = (BTreeMap::<u32, SubOptions>::new(), Sending::Usual);
        for ((enterprise, code), entry) in values {
            // The reader has checked the range of DHCPv4 codes.
            let code = code as u8;
            let Some(enterprise) = enterprise else {
                let table = (code == 43).then(|| decode_sub_options(&entry.octets)).flatten();
                let data = table.map_or(OptionData::Octets(entry.octets), OptionData::Vendor);
                options.insert(code, OptionSetting { data, sending: entry.sending });
                continue;
            };
            let used = vendors.get(&enterprise).map_or(0, |it| encode_sub_options(it).len());
            if options.contains_key(&125) || used + 2 + entry.octets.len() > PART_LEN_MAX {
                let advice = "This sub-option exceeds its vendor's 255 octets in option 125, or \
                    the same list sets that option as a whole. Set `vi-vendor-specific` manually.";
                entry.report(self.report, Missing, advice);
                continue;
            }
            sending = sending.max(entry.sending);
            vendors.entry(enterprise).or_default().insert(code, entry.octets.into());
        }
        if !vendors.is_empty() {
            options.insert(125, OptionSetting { data: OptionData::Enterprises(vendors), sending });
        }
        options
    }
}

fn lease_times(object: KeaObject<'_>, outer: &Scope<'_>) -> LeaseTimes {
    let keys = ["valid-lifetime", "min-valid-lifetime", "max-valid-lifetime"];
    if keys.map(|key| lifetime(object, key)) == [None; 3] {
        return LeaseTimes::default();
    }
    let [valid, min, max] = keys.map(|key| outer.with(object).find(|level| lifetime(level, key)));
    // Without limits, every client gets the same time.
    let default = valid.or(Some(VALID_SECONDS));
    LeaseTimes { default, min: min.or(default), max: max.or(default), ..LeaseTimes::default() }
}

/// Reads the header fields. An empty value matters only if it overrides an inherited one.
pub(super) fn boot(object: KeaObject<'_>, outer: &Scope<'_>) -> Boot {
    let text = |key, len_max| {
        let text = object.get(key)?.read(|text| (text.len() <= len_max).then_some(text))?;
        (!text.is_empty() || outer.find(|level| level.text(key)).is_some()).then(|| text.to_owned())
    };
    let is_set = |address: &Ipv4Addr| !address.is_unspecified();
    let inherited = outer.find(|level| level.parse("next-server").filter(is_set));
    Boot {
        next_server: object.parse("next-server").filter(|it| is_set(it) || inherited.is_some()),
        server_name: text("server-hostname", 63),
        file: text("boot-file-name", 127),
        ..Boot::default()
    }
}

/// Reads `allocator`. The inner `None` is our default strategy.
pub(super) fn allocation(level: KeaObject<'_>) -> Option<Option<&'static str>> {
    level.read("allocator", |name| match name {
        "iterative" => Some(None),
        "random" => Some(Some("random")),
        "flq" | "shared-flq" => Some(Some("least-recently-used")),
        _ => None,
    })
}
