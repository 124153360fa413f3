//! The `switch` statement.

use super::Importer;
use super::expression::Moment;
use super::lexer::{Lexer, Token};
use super::operand::{Answer, Operand, among};
use super::scope::{Level, Step};
use super::statement::Statement;
use crate::condition::Condition;
use crate::limits::SWITCH_LABELS_MAX;
use crate::report::FileLine;
use crate::term::Term;
use std::collections::BTreeSet;

/// The value of a `case`, or nothing for `default`.
type Label<'s, 't> = &'s [Token<'t>];

/// Returns the labels at the start of a statement, and the number of their tokens.
pub(super) fn labels<'s, 't>(tokens: &'s [Token<'t>]) -> (Vec<Label<'s, 't>>, usize) {
    let (mut labels, mut rest) = (Vec::new(), tokens);
    while let [first, tail @ ..] = rest {
        let end = match tail {
            [Token::Sign(':'), ..] if first.is_word("default") => Some(0),
            _ if first.is_word("case") => tail.iter().position(|token| *token == Token::Sign(':')),
            _ => None,
        };
        let Some(end) = end else { break };
        labels.push(&tail[..end]);
        rest = &tail[end + 1..];
    }
    (labels, tokens.len() - rest.len())
}

pub(super) fn without_labels<'t>(statement: &Statement<'t>) -> Statement<'t> {
    let len = labels(&statement.tokens).1;
    let mut lexer = Lexer::new(statement.source.as_bytes());
    (0..len).for_each(|_| drop(lexer.next()));
    let source = statement.source.get(lexer.at..).unwrap_or_default().trim_start().to_owned();
    lexer.next();
    let line = statement.place.line.saturating_add(lexer.line - 1);
    Statement {
        place: FileLine { line, ..statement.place.clone() },
        tokens: statement.tokens[len..].to_vec(),
        source: source.into(),
        ..statement.clone()
    }
}

impl Importer<'_> {
    pub(super) fn switch(&mut self, statement: &Statement<'_>) -> Vec<Step> {
        let body = statement.block.as_deref().unwrap_or_default();
        let parts: Vec<_> = body.chunk_by(|_, next| labels(&next.tokens).1 == 0).collect();
        let guards = self.guards(statement, &parts).unwrap_or_else(|reason| {
            let advice = format!("{reason} Add a [[when]] section for each `case`.");
            self.report.missing(&statement.place, &statement.shown(), advice);
            self.variables.forget();
            Vec::new()
        });
        let mut steps = Vec::new();
        for (guard, part) in guards.into_iter().zip(parts) {
            let first = without_labels(&part[0]);
            let statements =
                [&first].into_iter().chain(&part[1..]).filter(|one| !one.tokens.is_empty());
            let own = self.conditionally(|importer| importer.steps(statements, Level::Branch));
            steps.extend(own.into_iter().map(|step| step.within(&guard)));
        }
        steps
    }

    /// Returns the condition under which each run of statements between labels is executed.
    fn guards(
        &self,
        statement: &Statement<'_>,
        parts: &[&[Statement<'_>]],
    ) -> Answer<Vec<Condition>> {
        let value = self.reader(&statement.tokens[1..], Moment::Statement).operand()?;
        // dhcpd takes a bare variable for a number, so one that holds octets selects `default`.
        let mut words =
            statement.tokens[1..].iter().filter(|token| !matches!(token, Token::Sign(_)));
        let value = match (value, words.next(), words.next()) {
            (Operand::Data(_), Some(Token::Word(word)), None)
                if self.variables.is_assigned(word) =>
            {
                Operand::Data(Term::Absent)
            }
            (value, ..) => value,
        };
        // For each part: the values that enter at it, and whether all others do.
        let (mut entries, mut all) = (Vec::new(), BTreeSet::new());
        let mut has_default = false;
        for part in parts {
            let (mut values, mut is_default) = (Vec::new(), false);
            for label in labels(&part[0].tokens).0 {
                if label.is_empty() {
                    is_default |= !std::mem::replace(&mut has_default, true);
                    continue;
                }
                let octets = value.octets_for(&self.reader(label, Moment::Statement).operand()?)?;
                values.extend(octets.filter(|octets| all.insert(octets.clone())));
            }
            entries.push((values, is_default));
        }
        if all.len().max(parts.len()) > SWITCH_LABELS_MAX {
            return Err("This `switch` has too many cases.".to_owned());
        }
        let value = value.compared()?;
        among(&value, all.iter().cloned().collect()).text()?;
        let (mut running, mut runs_default, mut guards) = (BTreeSet::new(), false, Vec::new());
        for ((values, is_default), part) in entries.into_iter().zip(parts) {
            running.extend(values);
            runs_default |= is_default;
            guards.push(match runs_default {
                true => among(&value, all.difference(&running).cloned().collect()).not(),
                false => among(&value, running.iter().cloned().collect()),
            });
            let is_break = |one: &Statement<'_>| matches!(&one.tokens[labels(&one.tokens).1..], [only] if only.is_word("break"));
            if part.iter().any(is_break) {
                (running, runs_default) = (BTreeSet::new(), false);
            }
        }
        Ok(guards)
    }
}
