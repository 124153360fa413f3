//! Variables, `config-option` and `host-decl-name`.
//!
//! dhcpd evaluates conditions and `set` where they stand, but options and parameters after all
//! statements have run. Options and classes do not see the variables of a lease, only those that the
//! global statements set when dhcpd started, without a message.
//!
//! A variable whose value is evident is inlined. Otherwise, a setting keeps a *reference*, a field
//! that [`super::composition`] replaces for each kind of client.

use super::Importer;
use super::expression::Moment;
use super::lexer::Token;
use super::operand::{Answer, Operand, unsupported};
use super::scope::{Step, Values};
use super::statement::Statement;
use crate::condition::{Condition, Kind};
use crate::limits::VARIABLES_MAX;
use crate::term::Term;
use std::collections::{BTreeMap, BTreeSet};

/// The name of the client's host, and the same if the host has a fixed address.
pub(super) const HOST: &str = "host-decl-name";
pub(super) const FIXED_HOST: &str = "host-decl-name of a fixed address";
/// The reference to option 12.
pub(super) const HOST_NAME: &str = "config-option host-name";

const REFERENCE: char = '$';
const UNUSED: &str = "No reply depends on this variable, so it was not imported. Leasehold does \
    not store variables with a lease.";

/// What the whole configuration does with variables, and their values at the current statement.
#[derive(Default)]
pub(super) struct Variables {
    /// The number of statements that assign each variable.
    assignments: BTreeMap<String, usize>,
    /// The variables that a global statement assigns unconditionally.
    global: BTreeSet<String>,
    /// The variables that matter for more than log messages.
    used: BTreeSet<String>,
    /// The arguments of `config-option`.
    pub(super) config_options: BTreeSet<String>,
    pub(super) uses_host: bool,
    /// The first word of each global statement that may be a parameter.
    pub(super) global_parameters: BTreeSet<String>,
    evident: BTreeMap<String, Operand>,
    /// The used variables that have been assigned since the enclosing branch began.
    changed: BTreeSet<String>,
}

pub(super) fn reference(name: &str) -> Term {
    Term::field(format!("{REFERENCE}{name}"), Kind::Any)
}

/// Returns the names of the references in a value.
pub(super) fn references(term: &Term) -> BTreeSet<&str> {
    term.fields().into_iter().filter_map(|field| field.name.strip_prefix(REFERENCE)).collect()
}

/// Replaces all references. Those without a value are absent.
pub(super) fn substitute(term: &Term, value: &dyn Fn(&str) -> Option<Term>) -> Term {
    term.replacing(&|field| {
        Some(value(field.name.strip_prefix(REFERENCE)?).unwrap_or(Term::Absent))
    })
}

pub(super) fn visit<'s, 't>(
    statements: &'s [Statement<'t>],
    each: &mut impl FnMut(&'s Statement<'t>),
) {
    for statement in statements {
        each(statement);
        visit(statement.block.as_deref().unwrap_or_default(), each);
    }
}

/// Returns the tokens of a statement without its `case` labels.
fn unlabeled<'s, 't>(statement: &'s Statement<'t>) -> &'s [Token<'t>] {
    &statement.tokens[super::switch::labels(&statement.tokens).1..]
}

fn assigned(tokens: &[Token<'_>]) -> Option<String> {
    match tokens {
        [verb, Token::Word(name), ..] if verb.is_word("set") || verb.is_word("unset") => {
            Some(name.to_ascii_lowercase())
        }
        [verb, Token::Sign('('), Token::Word(name), ..] if verb.is_word("unset") => {
            Some(name.to_ascii_lowercase())
        }
        _ => None,
    }
}

impl Variables {
    pub(super) fn new(statements: &[Statement<'_>]) -> Variables {
        let mut all = Variables::default();
        visit(statements, &mut |statement| {
            if let Some(name) = assigned(unlabeled(statement)) {
                *all.assignments.entry(name).or_default() += 1;
            }
        });
        let (mut pending, mut inputs) = (Vec::new(), BTreeMap::<String, Vec<String>>::new());
        visit(statements, &mut |statement| {
            let tokens = unlabeled(statement);
            if tokens.first().is_some_and(|first| first.is_word("log")) {
                return;
            }
            all.uses_host |= tokens.iter().any(|token| token.is_word(HOST));
            for pair in tokens.windows(2).filter(|pair| pair[0].is_word("config-option")) {
                if all.config_options.len() < VARIABLES_MAX {
                    all.config_options.extend(pair[1].name().map(|name| name.to_ascii_lowercase()));
                }
            }
            let arguments = tokens.iter().skip(1).filter(|_| !all.assignments.is_empty());
            let read = arguments.filter_map(|token| match token {
                Token::Word(word) => Some(word.to_ascii_lowercase()),
                _ => None,
            });
            let read = read.filter(|word| all.assignments.contains_key(word));
            match assigned(tokens) {
                Some(name) => inputs.entry(name).or_default().extend(read),
                None => pending.extend(read),
            }
        });
        while let Some(name) = pending.pop() {
            pending.extend(inputs.remove(&name).unwrap_or_default());
            all.used.insert(name);
        }
        all.global =
            statements.iter().filter_map(|statement| assigned(&statement.tokens)).collect();
        if !all.config_options.is_empty() {
            all.global_parameters = statements.iter().map(|statement| statement.word(0)).collect();
        }
        all
    }

    pub(super) fn is_global(&self, name: &str) -> bool {
        self.global.contains(name)
    }

    pub(super) fn is_assigned(&self, name: &str) -> bool {
        self.assignments.contains_key(&name.to_ascii_lowercase())
    }

    /// Returns the value of a variable.
    pub(super) fn read(&self, name: &str, moment: Moment) -> Answer<Operand> {
        let Some(count) = self.assignments.get(name) else { return Err(unsupported(name)) };
        let is_fixed = |value: &Operand| {
            matches!(value, Operand::Data(Term::Constant(_)))
                && *count == 1
                && self.global.contains(name)
        };
        // An option that reads a parameter evaluates it with other variables.
        let is_shared = self.config_options.iter().any(|name| name.starts_with("server."));
        match (self.evident.get(name), moment) {
            (Some(value), Moment::Statement) => Ok(value.clone()),
            (Some(value), _) if is_fixed(value) => Ok(value.clone()),
            (Some(value), Moment::Parameter) if *count == 1 && !is_shared => Ok(value.clone()),
            (_, Moment::Parameter | Moment::Option) => Ok(Operand::Data(reference(name))),
            _ => Err(format!("The value of `{name}` depends on which statements have run before.")),
        }
    }

    /// Returns the value that each variable has after the global steps have run without a message.
    pub(super) fn at_startup(&self, steps: &[Step]) -> BTreeMap<String, Term> {
        let mut values: BTreeMap<_, _> =
            self.used.iter().map(|name| (name.clone(), Term::Absent)).collect();
        let runs = |step: &&Step| {
            step.condition.rewritten(&|_| Some(Condition::NEVER)) == Condition::ALWAYS
        };
        for (name, value) in steps.iter().filter(runs).flat_map(|step| &step.values.variables) {
            if let Some(own) =
                values.get_mut(name).filter(|_| !value.contains(&|term| *term == Term::Address))
            {
                *own = value.replacing(&|_| Some(Term::Absent));
            }
        }
        values
    }

    /// Records that statements were skipped, which may have assigned variables.
    pub(super) fn forget(&mut self) {
        let reassigned = self.evident.keys().filter(|name| self.assignments[*name] > 1);
        self.changed.extend(reassigned.cloned());
        self.evident.retain(|name, _| self.assignments[name] == 1);
    }

    /// True if a statement, with those inside it, only writes log messages or unused variables.
    pub(super) fn only_logs(&self, statement: &Statement<'_>) -> bool {
        let tokens = unlabeled(statement);
        let starts_with = |words: &[&str]| {
            tokens.first().is_some_and(|first| words.iter().any(|word| first.is_word(word)))
        };
        match &statement.block {
            Some(block) => {
                starts_with(&["if", "elsif", "else", "switch", "on"])
                    && block.iter().all(|inner| self.only_logs(inner))
            }
            None => {
                tokens.is_empty()
                    || starts_with(&["log", "break"])
                    || assigned(tokens).is_some_and(|name| !self.used.contains(&name))
            }
        }
    }
}

impl Importer<'_> {
    /// Reads `set` or `unset`.
    pub(super) fn assign(&mut self, statement: &Statement<'_>, scope: &mut Values) -> Answer<()> {
        let name = assigned(&statement.tokens).ok_or("Expected the name of a variable.")?;
        if !self.variables.used.contains(&name) {
            self.report.changed(&statement.place, &statement.shown(), UNUSED);
            return Ok(());
        }
        if self.variables.used.len() > VARIABLES_MAX {
            return Err(format!(
                "Only {VARIABLES_MAX} variables can be imported. Replace some by their values."
            ));
        }
        let value = match &statement.tokens[..] {
            [_, _, Token::Sign('='), value @ ..] => self.reader(value, Moment::Statement).operand(),
            _ => Ok(Operand::Data(Term::Absent)),
        };
        // dhcpd reads a literal here as octets.
        let value = value.and_then(|value| match value {
            Operand::Literal(_) => value.data().map(Operand::Data),
            other => Ok(other),
        });
        let term = value.clone().and_then(Operand::data).unwrap_or(Term::Absent);
        scope.variables.insert(name.clone(), term);
        self.variables.evident.remove(&name);
        self.variables.changed.insert(name.clone());
        let value = value.map_err(|reason| {
            format!("{reason} Settings that use this variable now treat it as missing. Replace it by its value.")
        })?;
        self.variables.evident.insert(name, value);
        Ok(())
    }

    /// Reads statements that may not run. What they assign is not evident after them.
    pub(super) fn conditionally<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let before = (self.variables.evident.clone(), std::mem::take(&mut self.variables.changed));
        let result = read(self);
        let Variables { evident, changed, .. } = &mut self.variables;
        *evident = before.0;
        evident.retain(|name, _| !changed.contains(name));
        let mut outer = before.1;
        outer.extend(std::mem::take(changed));
        *changed = outer;
        result
    }

    /// Reads a declaration. Its statements run after all those of the enclosing blocks.
    pub(super) fn in_declaration(&mut self, read: impl FnOnce(&mut Self)) {
        let before = self.variables.evident.clone();
        let Variables { evident, assignments, .. } = &mut self.variables;
        evident.retain(|name, _| assignments.get(name) == Some(&1));
        read(self);
        self.variables.evident = before;
    }
}
