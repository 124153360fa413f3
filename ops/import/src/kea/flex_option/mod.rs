//! The hook `flex_option`, which changes the options of a finished reply.
//!
//! `supersede` and `remove` become the first `when` sections of every level that sets the option,
//! and `add` becomes the last ones of the global level. [`rules`] reads the hook's parameters.

mod rules;

use super::Family;
use super::layers::{Case, Code, Content, Layer, Parts};
use crate::cases::{Oracle, cases};
use crate::condition::Condition;
use crate::report::{FileLine, ImportReport};
use std::collections::{BTreeMap, BTreeSet};

const ALSO_SET: &str = "This option is also configured elsewhere, or taken from the client. In Kea, \
    `add` applied whenever the reply lacked the option, for example because the client had not \
    requested it. It now applies only to clients for which no other value is configured.";
const OUTRANKED: &str = "A reservation or class also sets this option, and now takes precedence over \
    `supersede` and `remove`. Delete the option there, or give it the same value.";
const MIXED_PARTS: &str = "These sub-options were left out, because their parent option is also set \
    elsewhere, or they have too many conditions. Add them to the parent option as `{ compute = … }` \
    (see docs/reference/values.md).";

/// One outcome of a rule. A `Case` whose settings are not yet in the form of a family.
type Effect = Case<Content>;

/// The combined effect of the rules for one option. In each list, the first match counts.
#[derive(Default)]
struct Effects {
    /// These replace the configured value.
    overrides: Vec<Effect>,
    /// These apply if there is none.
    fallbacks: Vec<Effect>,
}

#[derive(Default)]
pub(super) struct FlexOptions {
    whole: BTreeMap<u16, Effects>,
    /// The sub-options of each option.
    parts: BTreeMap<u16, BTreeMap<Code, Effects>>,
}

/// The levels of one family.
pub(super) struct Levels<'l, L> {
    pub(super) global: &'l mut L,
    /// Shared networks, subnets and pools.
    pub(super) links: Vec<&'l mut L>,
    /// The options that classes and hosts set.
    pub(super) stronger: BTreeSet<Code>,
}

impl Effects {
    fn add(&mut self, effect: Effect) {
        // It also fills the gaps that earlier `remove` rules have left.
        for old in std::mem::take(&mut self.overrides) {
            let condition = old.condition.clone().and(effect.condition.clone());
            if old.settings == Content::Removed {
                self.overrides.push(Effect { condition, ..effect.clone() });
            }
            self.overrides.push(old);
        }
        self.fallbacks.push(effect);
    }

    fn all(&self) -> impl Iterator<Item = &Effect> {
        self.overrides.iter().chain(&self.fallbacks)
    }
}

impl FlexOptions {
    pub(super) fn is_empty(&self) -> bool {
        self.whole.is_empty() && self.parts.is_empty()
    }

    /// Returns the options whose configured values the hook replaces.
    pub(super) fn overridden(&self) -> impl Iterator<Item = u16> {
        let replaced = self.whole.iter().filter(|(_, effects)| !effects.overrides.is_empty());
        replaced.map(|(code, _)| *code)
    }

    pub(super) fn apply<L: Layer>(
        self,
        family: Family,
        mut levels: Levels<'_, L>,
        report: &mut ImportReport,
    ) {
        if self.is_empty() {
            return;
        }
        let parents = |codes: BTreeSet<Code>| {
            BTreeSet::from_iter(
                codes
                    .into_iter()
                    .map(|(enterprise, code)| enterprise.map_or(code, |_| family.vendor_option())),
            )
        };
        let of_links = Vec::from_iter(levels.links.iter().map(|level| parents(level.all_codes())));
        let stronger = parents(levels.stronger);
        let mut configured = parents(levels.global.all_codes());
        configured.extend(of_links.iter().flatten().chain(&stronger));
        // Kea derives the subnet mask and the client's names itself.
        configured.extend(if family == Family::V4 { &[1, 12, 81][..] } else { &[39] });
        for (code, parts) in &self.parts {
            let Some(first) = parts.values().flat_map(Effects::all).next() else { continue };
            let is_free = !configured.contains(code) && !self.whole.contains_key(code);
            match is_free.then(|| combined(parts, &first.place)).flatten() {
                Some(effects) => levels.global.append(converted(*code, &effects, report)),
                None => report.missing(
                    &first.place,
                    &format!("sub-options of option {code}"),
                    MIXED_PARTS,
                ),
            }
        }
        for (code, effects) in self.whole {
            let shown = format!("option {code}");
            if let Some(first) = effects.fallbacks.first().filter(|_| configured.contains(&code)) {
                report.changed(&first.place, &shown, ALSO_SET);
            }
            if let Some(first) = effects.overrides.first().filter(|_| stronger.contains(&code)) {
                report.missing(&first.place, &shown, OUTRANKED);
            }
            levels.global.append(converted(code, &effects.fallbacks, report));
            let overrides = converted(code, &effects.overrides, report);
            levels.global.prepend(&overrides);
            for (level, _) in
                levels.links.iter_mut().zip(&of_links).filter(|(_, own)| own.contains(&code))
            {
                level.prepend(&overrides);
            }
        }
    }
}

/// Returns the values of an option that consists of these sub-options, unless they are too many.
fn combined(parts: &BTreeMap<Code, Effects>, place: &FileLine) -> Option<Vec<Effect>> {
    let decide = |oracle: &mut Oracle<'_>| {
        Parts::from_iter(parts.iter().filter_map(|(code, effects)| {
            match &effects.all().find(|effect| oracle.holds(&effect.condition))?.settings {
                Content::Whole(term) => Some((*code, term.clone())),
                _ => None,
            }
        }))
    };
    let (mut effects, mut has_parts) = (Vec::new(), Condition::ALWAYS);
    for (condition, parts) in cases(&decide)? {
        if parts.is_empty() {
            has_parts = has_parts.and(condition.not());
        } else {
            let condition = has_parts.clone().and(condition);
            effects.push(Effect {
                place: place.clone(),
                condition,
                settings: Content::Parts(parts),
            });
        }
    }
    Some(effects)
}

fn converted<L: Layer>(code: u16, effects: &[Effect], report: &mut ImportReport) -> Vec<Case<L>> {
    let possible = effects.iter().filter(|effect| effect.condition != Condition::NEVER);
    let each = possible.filter_map(|Effect { place, condition, settings }| {
        let settings = L::forcing(code, settings);
        let settings =
            settings.map_err(|advice| report.missing(place, &format!("option {code}"), advice));
        Some(Case { place: place.clone(), condition: condition.clone(), settings: settings.ok()? })
    });
    each.collect()
}
