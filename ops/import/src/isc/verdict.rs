//! Combines `allow` and `deny` statements into the condition under which a client is refused.

use super::levels::Resolver;
use super::scope::{BlockIndex, Guarded, Values};
use crate::condition::Condition;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Reads one kind of statement from a step.
type Setting = fn(&Values) -> Option<bool>;

/// Returns the condition under which the last of these steps that has a value says `true`.
pub(super) fn verdict(steps: &[Guarded<'_>], value: Setting) -> Condition {
    Rc::unwrap_or_clone(after(Rc::new(Condition::NEVER), steps, value))
}

/// Continues a verdict with further steps.
fn after(before: Rc<Condition>, steps: &[Guarded<'_>], value: Setting) -> Rc<Condition> {
    steps.iter().fold(before, |before, Guarded(condition, step)| {
        let Some(holds) = value(&step.values) else { return before };
        // A longer condition is reported as too complex, so it need not grow further.
        if *condition != Condition::ALWAYS && before.size().1 > EXPRESSION_QUESTIONS_MAX {
            return before;
        }
        let (before, condition) = (Rc::unwrap_or_clone(before), condition.clone());
        Rc::new(if holds { before.or(condition) } else { before.and(condition.not()) })
    })
}

/// The verdict at the end of each block, so that subnets do not repeat the steps around them.
pub(super) struct Verdicts<'r> {
    resolver: &'r Resolver<'r>,
    value: Setting,
    of_blocks: Vec<Rc<Condition>>,
    /// The verdict after the classes, for each verdict before them that has occurred.
    with_classes: BTreeMap<Rc<Condition>, Rc<Condition>>,
}

impl<'r> Verdicts<'r> {
    pub(super) fn new(resolver: &'r Resolver<'r>, value: Setting) -> Verdicts<'r> {
        let (never, mut of_blocks) = (Rc::new(Condition::NEVER), Vec::new());
        for (position, block) in resolver.blocks.0.iter().enumerate() {
            let before = Rc::clone(block.outer.map_or(&never, |outer| &of_blocks[outer]));
            of_blocks.push(after(before, &resolver.blocks.steps(&[position]), value));
        }
        Verdicts { resolver, value, of_blocks, with_classes: BTreeMap::new() }
    }

    /// Returns the verdict for a lease of this subnet and pool, before the steps of its host.
    pub(super) fn for_lease(
        &mut self,
        subnet: BlockIndex,
        pool: Option<BlockIndex>,
    ) -> Rc<Condition> {
        let of_pool = self.resolver.blocks.steps(pool.as_slice());
        let before = after(Rc::clone(&self.of_blocks[subnet]), &of_pool, self.value);
        let known = self.with_classes.entry(Rc::clone(&before));
        Rc::clone(known.or_insert_with(|| after(before, &self.resolver.of_classes, self.value)))
    }
}
