//! Options that dhcpd puts together from the options of a space, when all statements have run.

use super::options::{Carrier, OptionNames, Widths};
use super::scope::{Guarded, Values};
use crate::cases::{Cases, Oracle, cases};
use crate::options::{OptionData, OptionSetting, Sending, SubOptions};
use std::collections::{BTreeMap, BTreeSet};

const VENDOR: u8 = 43;
const ENTERPRISES: u8 = 125;

/// The values of a space by their codes.
type SpaceValues<'s> = BTreeMap<u32, &'s [u8]>;

impl Values {
    /// True if they may change this option, which is put together.
    pub(super) fn bear_on(&self, code: u8) -> bool {
        self.parameters.options.contains_key(&code)
            || !self.in_spaces.is_empty()
            || self.vendor_space.is_some()
            || self.site_space.is_some()
    }
}

impl OptionNames {
    /// Returns the codes of the options that are put together.
    pub(super) fn composed(&self) -> BTreeSet<u8> {
        let carriers = self.carriers.values().map(|carrier| match carrier {
            Carrier::Option(code) => *code,
            Carrier::Enterprise(_) => ENTERPRISES,
        });
        let of_sites = self.site_spaces.iter().flat_map(|space| self.codes_of(space));
        let of_sites = of_sites.filter_map(|code| u8::try_from(code).ok());
        carriers.chain(of_sites).chain((!self.vendor_spaces.is_empty()).then_some(VENDOR)).collect()
    }

    /// Returns the values of such an option after these steps. `None` if they are too many.
    pub(super) fn compose(
        &self,
        code: u8,
        steps: &[Guarded<'_>],
    ) -> Option<Cases<Option<OptionSetting>>> {
        cases(&|oracle: &mut Oracle<'_>| self.decide(code, &mut Run { steps, oracle }))
    }

    fn decide(&self, code: u8, run: &mut Run<'_, '_, '_>) -> Option<OptionSetting> {
        let usual = |data| OptionSetting { data, sending: Sending::Usual };
        let is_of_sites =
            self.site_spaces.iter().any(|it| self.codes_of(it).any(|own| own == u32::from(code)));
        if is_of_sites && let Some(space) = run.last(|values| values.site_space.as_ref()) {
            let value = run.last(|values| values.in_spaces.get(&(space.clone(), code.into())));
            return value.map(|octets| OptionSetting::usual(&octets[..]));
        }
        if let Some(whole) = run.last(|values| values.parameters.options.get(&code)) {
            return Some(whole.clone());
        }
        let chosen = (code == VENDOR).then(|| run.last(|values| values.vendor_space.as_ref()));
        let mut carried = self.carriers.iter().filter(|(_, it)| **it == Carrier::Option(code));
        if let Some(space) = chosen.flatten().or(carried.next().map(|(space, _)| space)) {
            let values = Some(run.space(space, self)).filter(|values| !values.is_empty())?;
            let widths = self.widths.get(space).copied().unwrap_or_default();
            return Some(usual(match code == VENDOR && widths == Widths::default() {
                true => OptionData::Vendor(sub_options(&values)),
                false => OptionData::Octets(encode(&values, widths)),
            }));
        }
        let enterprises = self.carriers.iter().filter_map(|(space, carrier)| match carrier {
            Carrier::Enterprise(number) if code == ENTERPRISES => {
                Some((*number, sub_options(&run.space(space, self))))
            }
            _ => None,
        });
        let filled: BTreeMap<_, _> = enterprises.filter(|(_, values)| !values.is_empty()).collect();
        (!filled.is_empty()).then(|| usual(OptionData::Enterprises(filled)))
    }
}

/// The steps for one kind of client.
struct Run<'s, 'o, 'a> {
    steps: &'s [Guarded<'s>],
    oracle: &'o mut Oracle<'a>,
}

impl<'s> Run<'s, '_, '_> {
    /// Returns the value of the last step that runs and has one.
    fn last<T>(&mut self, value: impl Fn(&'s Values) -> Option<&'s T>) -> Option<&'s T> {
        self.steps.iter().rev().find_map(|Guarded(condition, step)| {
            value(&step.values).filter(|_| self.oracle.holds(condition))
        })
    }

    fn space(&mut self, space: &str, names: &OptionNames) -> SpaceValues<'s> {
        let value = |code| {
            let key = (space.to_owned(), code);
            Some((code, &self.last(|values| values.in_spaces.get(&key))?[..]))
        };
        names.codes_of(space).filter_map(value).collect()
    }
}

fn sub_options(values: &SpaceValues<'_>) -> SubOptions {
    values
        .iter()
        .filter_map(|(code, value)| Some((u8::try_from(*code).ok()?, value.to_vec().into())))
        .collect()
}

/// Returns codes, lengths and values.
fn encode(values: &SpaceValues<'_>, widths: Widths) -> Vec<u8> {
    let number = |number: u64, width: usize| number.to_be_bytes()[8 - width..].to_vec();
    let encoded = values.iter().flat_map(|(code, value)| {
        [
            number((*code).into(), widths.code),
            number(value.len() as u64, widths.length),
            value.to_vec(),
        ]
    });
    encoded.flatten().collect()
}
