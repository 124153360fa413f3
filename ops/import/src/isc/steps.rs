//! Turns the statements of a block into steps. They run in their order, and the last one counts.

use super::Importer;
use super::advice;
use super::expression::Moment;
use super::omapi;
use super::scope::{Level, Step, Values};
use super::statement::Statement;
use crate::condition::Condition;
use crate::parameters::Parameters;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;

/// The first words of declarations.
const DECLARATIONS: [&str; 15] = [
    "class",
    "group",
    "host",
    "key",
    "pool",
    "pool6",
    "prefix6",
    "range",
    "range6",
    "server-duid",
    "shared-network",
    "subclass",
    "subnet",
    "subnet6",
    "zone",
];

pub(super) fn is_declaration(statement: &Statement<'_>) -> bool {
    statement
        .tokens
        .first()
        .is_some_and(|first| DECLARATIONS.iter().any(|word| first.is_word(word)))
}

impl Importer<'_> {
    /// Returns the steps of these statements.
    pub(super) fn steps<'b, 't: 'b>(
        &mut self,
        statements: impl Iterator<Item = &'b Statement<'t>>,
        level: Level,
    ) -> Vec<Step> {
        let mut steps: Vec<Step> = Vec::new();
        let mut statements = statements.filter(|it| !omapi::is_marker(it)).peekable();
        let mut is_open = false;
        while let Some(statement) = statements.next() {
            let word = statement.word(0);
            if word == "if" {
                let is_branch =
                    |next: &&Statement<'_>| matches!(&next.word(0)[..], "else" | "elsif");
                let others = std::iter::from_fn(|| statements.next_if(is_branch));
                let branches: Vec<_> = [statement].into_iter().chain(others).collect();
                if !self.skip_logging(&branches) {
                    steps.append(&mut self.branches(&branches));
                    is_open = false;
                }
                continue;
            }
            // `break` ends only the innermost block, even if that is an `if` inside a `case`.
            if word == "break" && level == Level::Branch {
                break;
            }
            if statement.block.is_some() && self.skip_logging(&[statement]) {
                continue;
            }
            if word == "switch" {
                steps.append(&mut self.switch(statement));
                is_open = false;
                continue;
            }
            if !std::mem::replace(&mut is_open, true) {
                let (place, values) = (statement.place.clone(), Values::default());
                steps.push(Step { place, condition: Condition::ALWAYS, values });
            }
            if let Some(step) = steps.last_mut() {
                self.parameter(statement, &mut step.values, level);
            }
        }
        steps.retain(|step| step.values != Values::default());
        steps.shrink_to_fit();
        steps
    }

    /// Reports blocks that do nothing but write log messages. False if they do anything else.
    fn skip_logging(&mut self, statements: &[&Statement<'_>]) -> bool {
        let has_body =
            |statement: &&Statement<'_>| statement.block.iter().any(|body| !body.is_empty());
        let only_log = statements.iter().any(has_body)
            && statements.iter().all(|statement| self.variables.only_logs(statement));
        if only_log {
            self.report.changed(&statements[0].place, &statements[0].shown(), advice::LOG_MESSAGE);
        }
        only_log
    }

    /// Returns the steps of an `if` and of the branches that follow it.
    fn branches(&mut self, statements: &[&Statement<'_>]) -> Vec<Step> {
        let mut branches: Vec<(Condition, Vec<Step>)> = Vec::new();
        for (position, statement) in statements.iter().enumerate() {
            match self.branch_condition(statement) {
                Ok(condition) => {
                    self.uses_known |= condition.uses_known();
                    let body = statement.block.iter().flatten();
                    let mut steps =
                        self.conditionally(|importer| importer.steps(body, Level::Branch));
                    if let Some(first) =
                        steps.first_mut().filter(|it| it.condition == Condition::ALWAYS)
                    {
                        first.place = statement.place.clone();
                    }
                    branches.push((condition, steps));
                }
                // Without it, the later branches would count for too many clients.
                Err(reason) => {
                    let advice = format!(
                        "{reason} Add a [[when]] section that applies this block's settings to \
                         the intended clients."
                    );
                    for left in &statements[position..] {
                        self.report.missing(&left.place, &left.shown(), &advice[..]);
                    }
                    self.variables.forget();
                    break;
                }
            }
        }
        let within = |guard: Condition, steps: Vec<Step>| {
            steps.into_iter().map(move |step| step.within(&guard))
        };
        if branches.windows(2).all(|pair| replaces(&pair[0].1, &pair[1].1)) {
            return branches
                .into_iter()
                .rev()
                .flat_map(|(own, steps)| within(own, steps))
                .collect();
        }
        let mut none_before = Condition::ALWAYS;
        let exclusive = branches.into_iter().flat_map(|(own, steps)| {
            let guard = none_before.clone().and(own.clone());
            // A longer condition is reported as too complex, so it need not grow further.
            if none_before.size().1 <= EXPRESSION_QUESTIONS_MAX {
                none_before = none_before.clone().and(own.not());
            }
            within(guard, steps)
        });
        exclusive.collect()
    }

    fn branch_condition(&mut self, statement: &Statement<'_>) -> Result<Condition, String> {
        // The condition follows `if`, `elsif` or `else if`. After a plain `else`, there is none.
        let is_else = statement.word(0) == "else";
        if is_else && statement.word(1) != "if" {
            return Ok(Condition::ALWAYS);
        }
        let tokens = statement.tokens.get(1 + usize::from(is_else)..).unwrap_or_default();
        let (condition, caveat) = self.reader(tokens, Moment::Statement).condition()?;
        if let Some(advice) = caveat {
            self.report.missing(&statement.place, &statement.shown(), advice);
        }
        Ok(condition)
    }
}

/// True if a branch sets all that a later one sets. Then the later one can run first, for everybody.
fn replaces(earlier: &[Step], later: &[Step]) -> bool {
    let parameters = |steps: &[Step]| match steps {
        [] => Some(Parameters::default()),
        [step] if step.condition == Condition::ALWAYS => {
            let only = Values { parameters: step.values.parameters.clone(), ..Values::default() };
            (only == step.values).then_some(only.parameters)
        }
        _ => None,
    };
    let both = parameters(earlier).zip(parameters(later));
    both.is_some_and(|(earlier, later)| later.beside(&earlier) == Parameters::default())
}
