//! Settings that dhcpd puts together when all statements have run: options that contain a space,
//! values with references to variables and other options, and options that a request list adds.

use super::options::{Carrier, OptionNames, Widths};
use super::scope::{Guarded, Values};
use super::variables::{FIXED_HOST, HOST, HOST_NAME, references, substitute};
use crate::cases::{Cases, Oracle, cases};
use crate::condition::Condition;
use crate::limits::VARIABLES_MAX;
use crate::options::{OptionData, OptionSetting, Sending, SubOptions, decode_sub_options};
use crate::parameters::Parameters;
use crate::term::Term;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

const VENDOR: u8 = 43;
const ENTERPRISES: u8 = 125;

/// The values of a space by their codes.
type SpaceValues = BTreeMap<u32, Term>;

/// An option, or a boot field by its key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Target {
    Option(u8),
    Boot(&'static str),
}

/// The settings that are put together.
#[derive(Default)]
pub(super) struct Composition {
    /// The options that contain a space.
    carriers: BTreeSet<u8>,
    /// The settings that have references in one of their values.
    pub(super) derived: BTreeSet<Target>,
    pub(super) has_derived_sub_options: bool,
    /// The options that request lists add for some clients, and those that they add for all.
    pub(super) forced: BTreeSet<u8>,
    pub(super) always_forced: BTreeSet<u8>,
    /// The values of variables in options.
    pub(super) startup: BTreeMap<String, Term>,
    /// True if a statement sets a whole block of option 125.
    pub(super) sets_enterprise_blocks: bool,
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Option(code) => write!(f, "option {code}"),
            Target::Boot(key) => write!(f, "the boot field `{key}`"),
        }
    }
}

impl Target {
    /// Returns settings in which only this one has a value. `None` suppresses it.
    pub(super) fn alone(self, value: Option<OptionSetting>) -> Parameters {
        let mut own = Parameters::default();
        match self {
            Target::Option(code) => {
                _ = own.options.insert(code, value.unwrap_or(OptionSetting::NEVER))
            }
            Target::Boot(key) => {
                own.boot.set(key, value.map_or(Term::Absent, |set| set.data.term()))
            }
        }
        own
    }
}

impl Composition {
    /// Completes it when all statements have been read.
    pub(super) fn finish(&mut self, names: &OptionNames) {
        let carriers = names.carriers.values().map(|carrier| match carrier {
            Carrier::Option(code) => *code,
            Carrier::Enterprise(_) => ENTERPRISES,
        });
        let of_sites = names.site_spaces.iter().flat_map(|space| names.codes_of(space));
        self.carriers = carriers.chain(of_sites.filter_map(|code| code.try_into().ok())).collect();
        self.carriers.extend((!names.vendor_spaces.is_empty()).then_some(VENDOR));
        self.carriers.extend(self.sets_enterprise_blocks.then_some(ENTERPRISES));
        if self.has_derived_sub_options {
            self.derived.extend(self.carriers.iter().copied().map(Target::Option));
        }
    }

    pub(super) fn targets(&self) -> BTreeSet<Target> {
        let options = self.carriers.union(&self.forced).copied().map(Target::Option);
        options.chain(self.derived.iter().copied()).collect()
    }

    /// True if these values may change a setting that is put together.
    pub(super) fn depends_on(&self, target: Target, values: &Values) -> bool {
        let sets_references = !values.variables.is_empty() || values.gives_host_names.is_some();
        let sets_spaces = !values.in_spaces.is_empty()
            || values.vendor_space.is_some()
            || values.site_space.is_some();
        sets_references && self.derived.contains(&target)
            || match target {
                Target::Boot(key) => values.parameters.boot.get(key).is_some(),
                Target::Option(code) => {
                    values.parameters.options.contains_key(&code)
                        || sets_spaces && self.carriers.contains(&code)
                        || values.forced.is_some() && self.forced.contains(&code)
                }
            }
    }

    /// Returns the values of a setting after these steps. `None` if they are too many or too complex.
    pub(super) fn compose(
        &self,
        target: Target,
        names: &OptionNames,
        steps: &[Guarded<'_>],
    ) -> Option<Cases<Option<OptionSetting>>> {
        let has_failed = Cell::new(false);
        let found = cases(&|oracle: &mut Oracle<'_>| {
            let mut run = Run {
                steps,
                oracle,
                names,
                composition: self,
                target,
                lookups: 0,
                has_absent_part: false,
                has_failed: &has_failed,
            };
            let data = match target {
                Target::Option(code) => run.option(code)?,
                Target::Boot(key) => {
                    let value = run.last(|values| values.parameters.boot.get(key))?;
                    run.resolve(&value).and_then(whole)?
                }
            };
            let is_forced = matches!(target, Target::Option(code) if self.always_forced.contains(&code)
                || self.forced.contains(&code)
                    && run.last(|values| values.forced.as_ref()).is_some_and(|list| list.contains(&code)));
            Some(OptionSetting {
                data,
                sending: if is_forced { Sending::Always } else { Sending::Usual },
            })
        });
        found.filter(|_| !has_failed.get()).map(without_leaks)
    }
}

/// Makes the cases mutually exclusive if a later one would affect the clients of an earlier one. The
/// server combines the sub-options of option 125, and `send = "always"`, of all that match.
fn without_leaks(mut cases: Cases<Option<OptionSetting>>) -> Cases<Option<OptionSetting>> {
    let codes = |(_, setting): &(Condition, Option<OptionSetting>)| {
        let OptionData::Enterprises(spaces) = &setting.as_ref()?.data else { return None };
        let each =
            spaces.iter().flat_map(|(number, space)| space.keys().map(|code| (*number, *code)));
        Some(each.collect::<BTreeSet<_>>())
    };
    let sets: Vec<_> = cases.iter().filter_map(codes).collect();
    let sendings = cases.iter().filter_map(|(_, setting)| Some(setting.as_ref()?.sending));
    let adds_always =
        sendings.skip_while(|own| *own == Sending::Always).any(|own| own == Sending::Always);
    if adds_always || sets.windows(2).any(|pair| !pair[1].is_subset(&pair[0])) {
        let mut none_before = Condition::ALWAYS;
        for (condition, _) in &mut cases {
            let own = std::mem::replace(condition, Condition::NEVER);
            *condition = none_before.clone().and(own.clone());
            none_before = none_before.and(own.not());
        }
    }
    cases
}

/// The steps for one kind of client.
struct Run<'s, 'o, 'a> {
    steps: &'s [Guarded<'s>],
    oracle: &'o mut Oracle<'a>,
    names: &'s OptionNames,
    composition: &'s Composition,
    target: Target,
    /// The number of references that have been followed. They may form a cycle.
    lookups: usize,
    /// True if a statement has set a sub-option to an absent value.
    has_absent_part: bool,
    has_failed: &'s Cell<bool>,
}

impl<'s> Run<'s, '_, '_> {
    /// Returns the value of the last step that runs and has one.
    fn last<T>(&mut self, value: impl Fn(&'s Values) -> Option<T>) -> Option<T> {
        self.steps.iter().rev().find_map(|Guarded(condition, step)| {
            value(&step.values).filter(|_| self.oracle.holds(condition))
        })
    }

    /// Replaces the references in a value. `None` if the result is absent.
    fn resolve(&mut self, value: &Term) -> Option<Term> {
        let mut found = BTreeMap::new();
        for name in references(value) {
            self.lookups += 1;
            if self.lookups > VARIABLES_MAX {
                self.has_failed.set(true);
                return None;
            }
            found.extend(
                self.lookup(name).and_then(|own| self.resolve(&own)).map(|own| (name, own)),
            );
        }
        let resolved = substitute(value, &|name| found.get(name).cloned()).bounded();
        self.has_failed.set(self.has_failed.get() || resolved.is_err());
        resolved.ok().filter(|value| *value != Term::Absent)
    }

    fn lookup(&mut self, name: &str) -> Option<Term> {
        // dhcpd fills the boot fields before it links a dynamic lease to its host, and before it
        // applies `use-host-decl-names`.
        let is_early = matches!(self.target, Target::Boot(_));
        if let Some(value) = self.composition.startup.get(name).filter(|_| !is_early) {
            return Some(value.clone());
        }
        let name = if is_early && name == HOST { FIXED_HOST } else { name };
        self.last(|values| values.variables.get(name).cloned()).or_else(|| {
            let is_declared =
                name == HOST_NAME && !is_early && self.last(|values| values.gives_host_names)?;
            is_declared.then(|| self.lookup(HOST))?
        })
    }

    fn option(&mut self, code: u8) -> Option<OptionData> {
        let names = self.names;
        let has_code = |space: &String| names.codes_of(space).any(|own| own == u32::from(code));
        if names.site_spaces.iter().any(has_code)
            && let Some(space) = self.last(|values| values.site_space.as_ref())
        {
            let value = self.last(|values| values.in_spaces.get(&(space.clone(), code.into())))?;
            return self.resolve(value).and_then(whole);
        }
        if let Some(own) = self.last(|values| values.parameters.options.get(&code)) {
            let value = (own.sending != Sending::Never).then(|| own.data.term())?;
            return self.resolve(&value).and_then(whole);
        }
        let chosen = (code == VENDOR).then(|| self.last(|values| values.vendor_space.as_ref()));
        let mut carried = names.carriers.iter().filter(|(_, own)| **own == Carrier::Option(code));
        if let Some(space) = chosen.flatten().or(carried.next().map(|(space, _)| space)) {
            let values = Some(self.space(space)).filter(|values| !values.is_empty())?;
            let widths = names.widths.get(space).copied().unwrap_or_default();
            return Some(match code == VENDOR && widths == Widths::default() {
                true => OptionData::Vendor(sub_options(values)),
                false => OptionData::Octets(encode(&values, widths)),
            });
        }
        (code == ENTERPRISES).then(|| self.enterprises())?
    }

    /// Returns option 125. dhcpd sends it only if a statement sets one of its blocks directly.
    fn enterprises(&mut self) -> Option<OptionData> {
        let names = self.names;
        let mut blocks =
            names.enterprise_space().map(|space| self.space(space)).unwrap_or_default();
        if self.composition.sets_enterprise_blocks && blocks.is_empty() {
            return None;
        }
        let mut filled = BTreeMap::new();
        for (space, carrier) in &names.carriers {
            if let Carrier::Enterprise(number) = carrier {
                let values = Some(sub_options(self.space(space))).filter(|own| !own.is_empty());
                filled.extend(values.map(|values| (*number, values)));
            }
        }
        let decoded = blocks
            .iter()
            .map(|(number, block)| Some((*number, decode_sub_options(block.constant()?)?)));
        // Only raw octets keep the server from inheriting an absent sub-option from an outer level.
        let is_raw = self.has_absent_part
            && filled.values().flat_map(SubOptions::values).all(|value| value.constant().is_some())
            && !(filled.is_empty() && blocks.is_empty());
        match decoded.collect::<Option<Vec<_>>>().filter(|_| !is_raw) {
            Some(decoded) => filled.extend(decoded),
            None => {
                for (number, values) in filled {
                    let block = OptionData::Vendor(values).term();
                    blocks.entry(number).or_insert(block);
                }
                let is_constant = blocks.values().all(|block| block.constant().is_some());
                self.has_failed.set(self.has_failed.get() || !is_constant);
                return Some(OptionData::Octets(encode(&blocks, Widths::ENTERPRISES)));
            }
        }
        (!filled.is_empty()).then_some(OptionData::Enterprises(filled))
    }

    fn space(&mut self, space: &str) -> SpaceValues {
        let names = self.names;
        let value = |code| {
            let key = (space.to_owned(), code);
            let value = self.last(|values| values.in_spaces.get(&key))?;
            self.lookups = 0;
            let value = self.resolve(value);
            self.has_absent_part |= value.is_none();
            Some((code, value?))
        };
        names.codes_of(space).filter_map(value).collect()
    }
}

fn whole(value: Term) -> Option<OptionData> {
    (value != Term::Absent).then(|| OptionSetting::of_term(value).data)
}

fn sub_options(values: SpaceValues) -> SubOptions {
    values.into_iter().filter_map(|(code, value)| Some((code.try_into().ok()?, value))).collect()
}

/// Returns the codes, lengths and values of the constants. Other values have been reported.
fn encode(values: &SpaceValues, widths: Widths) -> Vec<u8> {
    let number = |number: u64, width: usize| number.to_be_bytes()[8 - width..].to_vec();
    let constants = values.iter().filter_map(|(code, value)| Some((*code, value.constant()?)));
    let encoded = constants.flat_map(|(code, value)| {
        [
            number(code.into(), widths.code),
            number(value.len() as u64, widths.length),
            value.to_vec(),
        ]
    });
    encoded.flatten().collect()
}
