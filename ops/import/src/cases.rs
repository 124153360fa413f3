//! Turns a decision that asks about the client into a list of cases.
//!
//! An old server may put one option together from the values of several levels and classes, while
//! here one level has the whole value. So the decision is run for every combination of answers that
//! it really needs.

use crate::condition::{Condition, Relation};
use crate::limits::{CASES_MAX, TRIALS_MAX};
use crate::options::{OptionSetting, Options};
use crate::parameters::{Parameters, When};
use crate::report::FileLine;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::BTreeMap;

/// Classes with the numbers of their groups. No client is in two classes of one group.
pub(crate) type DisjointClasses = BTreeMap<String, usize>;

/// Gives the answers of one combination.
pub(crate) struct Oracle<'a> {
    answers: &'a [(Condition, bool)],
    disjoint: &'a DisjointClasses,
    /// The first question that has no answer yet.
    open: Option<Condition>,
}

impl Oracle<'_> {
    /// True if the client fulfils the condition.
    pub(crate) fn holds(&mut self, condition: &Condition) -> bool {
        match condition {
            Condition::All(row) => row.iter().all(|part| self.holds(part)),
            Condition::Any(row) => row.iter().any(|part| self.holds(part)),
            Condition::Not(inner) => !self.holds(inner),
            question => {
                match self.answers.iter().find_map(|known| follows(question, known, self.disjoint))
                {
                    Some(answer) => answer,
                    None => {
                        self.open.get_or_insert_with(|| question.clone());
                        true
                    }
                }
            }
        }
    }
}

/// Returns the answer to a question if it follows from that to another one.
fn follows(
    question: &Condition,
    (asked, answer): &(Condition, bool),
    disjoint: &DisjointClasses,
) -> Option<bool> {
    match (question, asked) {
        _ if question == asked => Some(*answer),
        (Condition::Member(one), Condition::Member(other)) if *answer => {
            (disjoint.get(one)? == disjoint.get(other)?).then_some(false)
        }
        // A field has one value.
        (
            Condition::Is(part, Relation::Among, values),
            Condition::Is(same, Relation::Among, had),
        ) if *answer && part == same && !part.ignores_case && had.len() == 1 => {
            Some(values.contains(&had[0]))
        }
        _ => None,
    }
}

/// The results of a decision. The first case whose condition holds counts, and the last one always
/// holds.
pub(crate) type Cases<T> = Vec<(Condition, T)>;

/// Returns the cases of a decision. `None` if they are too many.
pub(crate) fn cases<T: PartialEq>(decide: &impl Fn(&mut Oracle<'_>) -> T) -> Option<Cases<T>> {
    cases_among(&DisjointClasses::new(), decide)
}

/// Like [`cases`], but skips the combinations of classes that exclude each other.
pub(crate) fn cases_among<T: PartialEq>(
    disjoint: &DisjointClasses,
    decide: &impl Fn(&mut Oracle<'_>) -> T,
) -> Option<Cases<T>> {
    explore(decide, disjoint, &mut Vec::new(), &mut 0).filter(|cases| cases.len() <= CASES_MAX)
}

fn explore<T: PartialEq>(
    decide: &impl Fn(&mut Oracle<'_>) -> T,
    disjoint: &DisjointClasses,
    answers: &mut Vec<(Condition, bool)>,
    trials: &mut usize,
) -> Option<Cases<T>> {
    *trials += 1;
    let has_room = *trials <= TRIALS_MAX && answers.len() <= EXPRESSION_QUESTIONS_MAX;
    let mut oracle = Oracle { answers, disjoint, open: None };
    let result = has_room.then(|| decide(&mut oracle))?;
    let Some(question) = oracle.open else { return Some(vec![(Condition::ALWAYS, result)]) };
    let mut with = |answer| {
        answers.push((question.clone(), answer));
        let cases = explore(decide, disjoint, answers, trials);
        answers.pop();
        cases
    };
    let (mut if_so, if_not) = (with(true)?, with(false)?);
    // Cases that both end with need not ask this question.
    if if_so.ends_with(&if_not) {
        if_so.truncate(if_so.len() - if_not.len());
    }
    let if_so = if_so.into_iter().map(|(rest, result)| (question.clone().and(rest), result));
    Some(if_so.chain(if_not).collect())
}

impl Parameters {
    /// Sets an option by its cases. With `has_outer`, an outer level may have it, too.
    pub(crate) fn set_cases(
        &mut self,
        code: u8,
        cases: Cases<Option<OptionSetting>>,
        has_outer: bool,
        place: &FileLine,
    ) {
        for (condition, setting) in cases {
            if condition != Condition::ALWAYS {
                let options = Options::from([(code, setting.unwrap_or(OptionSetting::NEVER))]);
                let parameters = Parameters { options, ..Parameters::default() };
                self.when.push(When { place: place.clone(), condition, parameters });
            } else if let Some(setting) = setting.or(has_outer.then_some(OptionSetting::NEVER)) {
                self.options.insert(code, setting);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_questions_that_matter_are_asked() {
        let member = |name: &str| Condition::Member(name.to_owned());
        let found = cases(&|oracle: &mut Oracle<'_>| {
            oracle.holds(&member("idle"));
            [oracle.holds(&member("a")), oracle.holds(&member("b").not())]
        });
        let found: Vec<_> = found.expect("they are few").into_iter().collect();
        let expected = [
            (member("a").and(member("b")), [true, false]),
            (member("a"), [true, true]),
            (member("b"), [false, false]),
            (Condition::ALWAYS, [false, true]),
        ];
        assert_eq!(found, expected);
        let many = |oracle: &mut Oracle<'_>| -> Vec<bool> {
            (0..40).map(|number| oracle.holds(&member(&number.to_string()))).collect()
        };
        assert_eq!(cases(&many), None);
    }
}
