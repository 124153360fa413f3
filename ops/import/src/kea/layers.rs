//! Uniform access to the options of a level in both families, for the features that rearrange them.

use crate::condition::Condition;
use crate::options::{OptionData, OptionSetting, Sending, SubOptions};
use crate::parameters::{Parameters, When};
use crate::report::FileLine;
use crate::term::Term;
use crate::v6::parameters::{Parameters6, When6};
use crate::v6::vendor;
use std::collections::{BTreeMap, BTreeSet};

/// An option's code, after its enterprise number if it is inside DHCPv6 option 17.
pub(super) type Code = (Option<u32>, u16);

/// Sub-options by their codes. Those of options 125 and 17 have an enterprise number.
pub(super) type Parts = BTreeMap<Code, Term>;

/// What an option is set to.
#[derive(Clone, PartialEq)]
pub(super) enum Content {
    Whole(Term),
    Parts(Parts),
    Removed,
}

/// A `when` section.
#[derive(Clone)]
pub(super) struct Case<L> {
    pub(super) place: FileLine,
    pub(super) condition: Condition,
    pub(super) settings: L,
}

pub(super) trait Layer: Clone + Default + PartialEq {
    /// Returns a level with one option, which is sent even if the client does not request it.
    ///
    /// # Errors
    /// network.toml cannot have it. The text is the advice.
    fn forcing(code: u16, content: &Content) -> Result<Self, String>;

    /// Returns the options that it sets for all clients.
    fn codes(&self) -> BTreeSet<Code>;

    /// Returns those of them that are sent even without a request.
    fn forced(&self) -> BTreeSet<Code>;

    /// Removes some of these options, and returns a level that has only them.
    fn extract(&mut self, select: &dyn Fn(&Code) -> bool) -> Self;

    fn cases(&self) -> Vec<Case<Self>>;

    fn set_cases(&mut self, cases: Vec<Case<Self>>);

    /// Adds the options that it lacks, and lets the boot fields of `other` replace its own.
    fn absorb(&mut self, other: &Self);

    /// Returns the options that it sets for any client.
    fn all_codes(&self) -> BTreeSet<Code> {
        let conditional = self.cases().into_iter().flat_map(|case| case.settings.codes());
        conditional.chain(self.codes()).collect()
    }

    /// Adds options that take precedence over all that the level has. The first case counts.
    fn prepend(&mut self, new: &[Case<Self>]) {
        let mut cases = self.cases();
        for case in new.iter().rev() {
            if case.condition != Condition::ALWAYS {
                cases.insert(0, case.clone());
                continue;
            }
            let codes = case.settings.codes();
            for level in cases.iter_mut().map(|case| &mut case.settings).chain([&mut *self]) {
                level.extract(&|code| codes.contains(code));
            }
            self.absorb(&case.settings);
        }
        cases.retain(|case| case.settings != Self::default());
        self.set_cases(cases);
    }

    /// Adds options for the clients to which the level gives no value. The first case counts.
    fn append(&mut self, new: Vec<Case<Self>>);
}

impl Layer for Parameters {
    fn forcing(code: u16, content: &Content) -> Result<Self, String> {
        let mut spaces: BTreeMap<_, SubOptions> = BTreeMap::new();
        let data = match content {
            Content::Whole(term) => OptionSetting::of_term(term.clone()).data,
            Content::Removed => OptionSetting::NEVER.data,
            Content::Parts(parts) => {
                for ((enterprise, code), term) in parts {
                    // The reader has checked the range of DHCPv4 codes.
                    spaces.entry(*enterprise).or_default().insert(*code as u8, term.clone());
                }
                match spaces.remove(&None) {
                    Some(space) => OptionData::Vendor(space),
                    None => OptionData::Enterprises(
                        spaces
                            .into_iter()
                            .filter_map(|(number, space)| Some((number?, space)))
                            .collect(),
                    ),
                }
            }
        };
        let sending = if *content == Content::Removed { Sending::Never } else { Sending::Always };
        Ok(Parameters {
            options: [(code as u8, OptionSetting { data, sending })].into(),
            ..Self::default()
        })
    }

    fn codes(&self) -> BTreeSet<Code> {
        self.options.keys().map(|code| (None, u16::from(*code))).collect()
    }

    fn forced(&self) -> BTreeSet<Code> {
        let forced = self.options.iter().filter(|(_, option)| option.sending == Sending::Always);
        forced.map(|(code, _)| (None, u16::from(*code))).collect()
    }

    fn extract(&mut self, select: &dyn Fn(&Code) -> bool) -> Self {
        let options = self.options.extract_if(.., |code, _| select(&(None, u16::from(*code))));
        Parameters { options: options.collect(), ..Self::default() }
    }

    fn cases(&self) -> Vec<Case<Self>> {
        let case =
            |When { place, condition, parameters }| Case { place, condition, settings: parameters };
        self.when.iter().cloned().map(case).collect()
    }

    fn set_cases(&mut self, cases: Vec<Case<Self>>) {
        self.when = cases.into_iter().map(When::from).collect();
    }

    fn absorb(&mut self, other: &Self) {
        self.options.extend(other.beside(self).options);
        self.boot = other.boot.within(&self.boot);
    }

    fn append(&mut self, new: Vec<Case<Self>>) {
        let own = self.codes();
        let steps = new.into_iter().rev().map(|mut case| {
            case.settings.extract(&|code| own.contains(code));
            When::from(case)
        });
        let mut added = Parameters::of_steps(steps);
        self.when.append(&mut added.when);
        self.absorb(&added);
    }
}

impl From<Case<Parameters>> for When {
    fn from(Case { place, condition, settings }: Case<Parameters>) -> When {
        When { place, condition, parameters: settings }
    }
}

impl Layer for Parameters6 {
    fn forcing(code: u16, content: &Content) -> Result<Self, String> {
        let mut own = Parameters6::default();
        match content {
            Content::Whole(term) => own.options.set(None, code, term.clone(), Sending::Always)?,
            Content::Removed => own.options.set(None, code, Vec::new(), Sending::Never)?,
            Content::Parts(parts) => {
                for ((enterprise, code), term) in parts {
                    own.options.set(*enterprise, *code, term.clone(), Sending::Always)?;
                }
            }
        }
        Ok(own)
    }

    fn codes(&self) -> BTreeSet<Code> {
        self.options.keys().collect()
    }

    fn forced(&self) -> BTreeSet<Code> {
        self.options.clone().extract(|_, sending| sending == Sending::Always).keys().collect()
    }

    fn extract(&mut self, select: &dyn Fn(&Code) -> bool) -> Self {
        self.options.extract(|code, _| select(code)).into()
    }

    fn cases(&self) -> Vec<Case<Self>> {
        let case = |When6 { place, condition, parameters }| Case {
            place,
            condition,
            settings: parameters,
        };
        self.when.iter().cloned().map(case).collect()
    }

    fn set_cases(&mut self, cases: Vec<Case<Self>>) {
        self.when = cases.into_iter().map(When6::from).collect();
    }

    fn absorb(&mut self, other: &Self) {
        self.options = self.options.within(&other.options);
    }

    fn append(&mut self, new: Vec<Case<Self>>) {
        for case in new.into_iter().filter(|case| case.condition != Condition::NEVER) {
            match case.condition == Condition::ALWAYS {
                true => self.absorb(&case.settings),
                false => self.inherit_case(case.into()),
            }
        }
    }
}

impl From<Case<Parameters6>> for When6 {
    fn from(Case { place, condition, settings }: Case<Parameters6>) -> When6 {
        let condition = vendor::rewrite(&condition, vendor::by_class_name);
        When6 { place, condition, parameters: settings }
    }
}
