//! Parses the expressions with which operators describe clients (docs/reference/classes.md).
//!
//! Every member evaluates expressions for every message. So a wrong expression must be refused, and
//! the operator needs the position of the mistake.
//!
//! [`lexer`] splits the text into words and signs. A recursive descent parser makes a tree of them.
//! The tree becomes a [`Condition`]: a list of comparisons, each with the next step for true and
//! for false. The list is built from the end, so that all steps lead forward.
//!
//! Depth and length come from the operator's text. Both are limited (`limits.rs`), and a tree is
//! never deeper than its parser was. There are no arithmetic, variables or regular expressions,
//! because their cost is unknown or they have no use here.

mod lexer;
mod literal;
mod names;
mod operand;
mod values;

use super::limits::{EXPRESSION_DEPTH_MAX, EXPRESSION_LEN_MAX, EXPRESSION_QUESTIONS_MAX};
use super::network::definitions::Definitions;
use lexer::{Lexer, Token};
use literal::Literal;
use names::Kind;
use operand::Operand;
use replication_ledger::{
    ClassFamily, Condition, FAILS, HOLDS, KeyDefinition, Octets, Operation, Question, Range6,
    Relation, Step, Test, Value,
};

/// A problem in an expression, and its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    /// The position in the text, in octets.
    pub(super) at: usize,
    /// The problem, as a text for the operator.
    pub(super) reason: String,
}

/// The names that the file defines for expressions.
#[derive(Clone, Copy)]
pub(super) struct Names<'n> {
    pub(super) definitions: &'n Definitions,
    /// The classes that an expression may use, in their order.
    pub(super) classes: &'n [String],
    /// The keys that limits and reservations may use.
    pub(super) keys: &'n [KeyDefinition],
    /// The clients that the expression is for.
    pub(super) family: ClassFamily,
}

impl<'n> Names<'n> {
    /// Returns the names for a value or expression that depends on neither classes nor keys.
    pub(super) fn of_fields(definitions: &'n Definitions, family: ClassFamily) -> Names<'n> {
        Names { definitions, classes: &[], keys: &[], family }
    }
}

/// Parses an expression.
///
/// # Errors
/// The first syntax error.
pub(super) fn parse(text: &str, names: Names<'_>) -> Result<Condition, Fault> {
    let mut parser = Parser::new(text, names)?;
    let tree = parser.any()?;
    match parser.lexer.token() {
        Token::End => Ok(compile(&tree)),
        _ => Err(parser.lexer.fault("expected `and`, `or` or the end of the expression")),
    }
}

/// Parses a value. Only the values of a reply can use the leased address.
///
/// # Errors
/// The first syntax error.
pub(super) fn parse_value(text: &str, names: Names<'_>, is_of_reply: bool) -> Result<Value, Fault> {
    let mut parser = Parser { is_of_reply, ..Parser::new(text, names)? };
    let value = parser.value()?;
    match parser.lexer.token() {
        Token::End => Ok(value),
        _ => {
            Err(parser.lexer.fault("expected `+` or the end of the value (a value is not a test)"))
        }
    }
}

/// Makes a test with some octets.
type TestOfOctets = fn(Octets) -> Test;

const TESTS_OF_OCTETS: [(&str, TestOfOctets, Relation); 3] = [
    ("starts-with", Test::StartsWith, Relation::StartsWith),
    ("ends-with", Test::EndsWith, Relation::EndsWith),
    ("contains", Test::Contains, Relation::Contains),
];

/// An expression as a tree.
enum Tree {
    Ask(Question),
    Not(Box<Tree>),
    All(Vec<Tree>),
    Any(Vec<Tree>),
}

struct Parser<'t, 'n> {
    lexer: Lexer<'t>,
    names: Names<'n>,
    depth: usize,
    questions: usize,
    /// True in the value of an option, boot field or name.
    is_of_reply: bool,
}

impl<'t, 'n> Parser<'t, 'n> {
    fn new(text: &'t str, names: Names<'n>) -> Result<Parser<'t, 'n>, Fault> {
        if text.len() > EXPRESSION_LEN_MAX {
            let reason = format!(
                "the expression is {} bytes long; the limit is {EXPRESSION_LEN_MAX}",
                text.len()
            );
            return Err(Fault { at: 0, reason });
        }
        Ok(Parser { lexer: Lexer::new(text)?, names, depth: 0, questions: 0, is_of_reply: false })
    }

    fn any(&mut self) -> Result<Tree, Fault> {
        self.row("or", Self::all, Tree::Any)
    }

    fn all(&mut self) -> Result<Tree, Fault> {
        self.row("and", Self::one, Tree::All)
    }

    /// Parses one expression, or several with this word between them.
    fn row(
        &mut self,
        word: &str,
        element: fn(&mut Self) -> Result<Tree, Fault>,
        join: fn(Vec<Tree>) -> Tree,
    ) -> Result<Tree, Fault> {
        let first = element(self)?;
        let mut row = vec![first];
        while self.lexer.takes_word(word)? {
            row.push(element(self)?);
        }
        // A single expression needs no list.
        if row.len() > 1 { Ok(join(row)) } else { Ok(row.remove(0)) }
    }

    fn one(&mut self) -> Result<Tree, Fault> {
        self.deeper(Self::nested)
    }

    /// Runs a rule of the grammar that can recurse.
    fn deeper<T>(&mut self, rule: impl FnOnce(&mut Self) -> Result<T, Fault>) -> Result<T, Fault> {
        if self.depth >= EXPRESSION_DEPTH_MAX {
            let reason = format!(
                "the expression is nested too deeply; the limit is {EXPRESSION_DEPTH_MAX} levels"
            );
            return Err(self.lexer.fault(&reason));
        }
        self.depth += 1;
        let parsed = rule(self);
        self.depth -= 1;
        parsed
    }

    fn nested(&mut self) -> Result<Tree, Fault> {
        if self.lexer.takes_word("not")? {
            return Ok(Tree::Not(Box::new(self.one()?)));
        }
        if self.is_at_group() && self.lexer.takes_sign("(")? {
            let inner = self.any()?;
            self.lexer.need_sign(")", "expected `and`, `or` or `)`")?;
            return Ok(inner);
        }
        if self.lexer.takes_word("member")? {
            return self.member();
        }
        if self.lexer.takes_word("known")? {
            return self.ask(Question::Known);
        }
        if self.lexer.takes_word("exists")? {
            let operand = Operand { value: self.value()?, ignores_case: false };
            return self.ask(operand.question(Test::Exists));
        }
        if !matches!(self.lexer.token(), Token::Word(_) | Token::Text(_) | Token::Sign("(")) {
            return Err(self.lexer.fault(
                "expected a field (such as chaddr, option.NAME or relay.NAME), `not`, `exists`, \
                 `known`, `member` or `(`",
            ));
        }
        let value = self.value()?;
        let ignores_case = self.lexer.takes_word("ignoring-case")?;
        if ignores_case {
            // The conversion to lowercase must also fit.
            self.push(&mut value.clone(), Operation::Lower)?;
        }
        self.relation(&Operand { value, ignores_case })
    }

    /// True at a parenthesis around an expression. One around a value is followed by an operator.
    fn is_at_group(&self) -> bool {
        self.lexer.token() == Token::Sign("(")
            && match self.lexer.following() {
                Token::Sign(sign) => [")", "(", "]", ",", ".."].contains(&sign),
                Token::Word(word) => {
                    !["in", "ignoring-case"].contains(&word)
                        && TESTS_OF_OCTETS.iter().all(|(operator, ..)| *operator != word)
                }
                Token::Text(_) | Token::End => true,
            }
    }

    fn member(&mut self) -> Result<Tree, Fault> {
        let Token::Text(name) = self.lexer.token() else {
            return Err(self.lexer.fault("expected the name of a class in quotes"));
        };
        let known = self.names.classes.iter().position(|class| class.as_bytes() == name);
        let Some(place) = known.and_then(|place| u16::try_from(place).ok()) else {
            return Err(self.lexer.fault("expected the name of a class that is defined earlier"));
        };
        self.lexer.step()?;
        self.ask(Question::Member(place))
    }

    fn relation(&mut self, left: &Operand) -> Result<Tree, Fault> {
        let kind = left.kind(self.names.family);
        for (sign, span) in literal::ORDERS {
            if self.lexer.takes_sign(sign)? {
                let number = literal::number(&mut self.lexer, kind)?;
                let spans = span(number).into_iter().collect();
                return self.ask(left.question(Test::Within(spans)));
            }
        }
        for (word, test, relation) in TESTS_OF_OCTETS {
            if self.lexer.takes_word(word)? {
                if self.is_at_value() {
                    return self.compare(left, relation);
                }
                let octets = literal::octets(&mut self.lexer, kind)?;
                return self.ask(left.question(test(left.normalized(octets))));
            }
        }
        if self.lexer.takes_sign("=")? {
            return self.equality(left, kind);
        }
        if self.lexer.takes_sign("!=")? {
            return Ok(Tree::Not(Box::new(self.equality(left, kind)?)));
        }
        if self.lexer.takes_word("in")? {
            let list = self.list(kind)?;
            return self.among(left, list);
        }
        Err(self.lexer.fault(
            "expected `=`, `!=`, `<`, `<=`, `>`, `>=`, `in`, `starts-with`, `ends-with` or \
             `contains`",
        ))
    }

    fn equality(&mut self, left: &Operand, kind: Kind) -> Result<Tree, Fault> {
        if self.is_at_value() {
            return self.compare(left, Relation::Equals);
        }
        let literal = literal::read(&mut self.lexer, kind)?;
        self.among(left, vec![literal])
    }

    /// Parses the right side of a comparison of two values.
    fn compare(&mut self, left: &Operand, relation: Relation) -> Result<Tree, Fault> {
        let mut right = self.value()?;
        if left.ignores_case {
            self.push(&mut right, Operation::Lower)?;
        }
        self.ask(Question::Compare(left.folded(), relation, right))
    }

    fn list(&mut self, kind: Kind) -> Result<Vec<Literal>, Fault> {
        if !self.lexer.takes_sign("[")? {
            return Ok(vec![literal::read(&mut self.lexer, kind)?]);
        }
        let mut list = Vec::new();
        loop {
            if !list.is_empty() && self.lexer.takes_sign("]")? {
                return Ok(list);
            }
            list.push(literal::read(&mut self.lexer, kind)?);
            if !self.lexer.takes_sign(",")? {
                self.lexer.need_sign("]", "expected `,` or `]`")?;
                return Ok(list);
            }
        }
    }

    /// Returns the test that a value is one of these. Octets and numbers in one list need two
    /// comparisons.
    fn among(&mut self, left: &Operand, list: Vec<Literal>) -> Result<Tree, Fault> {
        let (mut octets, mut spans, mut spans6) = (Vec::new(), Vec::new(), Vec::new());
        for literal in list {
            match literal {
                Literal::Octets(value) => octets.push(left.normalized(value)),
                Literal::Span(first, last) => spans.push((first, last)),
                Literal::Range6(range) => spans6.push((range.first, range.last)),
            }
        }
        octets.sort();
        octets.dedup();
        let mut questions = Vec::new();
        if !octets.is_empty() {
            questions.push(self.ask(left.question(Test::Among(octets)))?);
        }
        if !spans.is_empty() {
            let spans = literal::joined(spans);
            questions.push(self.ask(left.question(Test::Within(spans)))?);
        }
        if !spans6.is_empty() {
            let ranges =
                literal::joined(spans6).into_iter().map(|(first, last)| Range6 { first, last });
            questions.push(self.ask(left.question(Test::Within6(ranges.collect())))?);
        }
        Ok(Tree::Any(questions))
    }

    fn ask(&mut self, question: Question) -> Result<Tree, Fault> {
        self.questions += question.cost();
        if self.questions > EXPRESSION_QUESTIONS_MAX {
            let reason = format!("too many comparisons; the limit is {EXPRESSION_QUESTIONS_MAX}");
            return Err(self.lexer.fault(&reason));
        }
        Ok(Tree::Ask(question))
    }
}

/// The step after a comparison: another comparison, counted from the last one, or the result.
#[derive(Clone, Copy)]
enum Branch {
    To(usize),
    Holds,
    Fails,
}

fn compile(tree: &Tree) -> Condition {
    let mut backwards = Vec::new();
    lay_out(tree, Branch::Holds, Branch::Fails, &mut backwards);
    let len = backwards.len();
    let place = |branch| match branch {
        // There are at most EXPRESSION_QUESTIONS_MAX, so 16 bits are enough.
        Branch::To(from_last) => (len - 1 - from_last) as u16,
        Branch::Holds => HOLDS,
        Branch::Fails => FAILS,
    };
    let steps = backwards.into_iter().rev();
    let steps = steps.map(|(question, yes, no)| Step { question, yes: place(yes), no: place(no) });
    Condition { steps: steps.collect() }
}

/// Puts the comparisons of a tree before the existing ones. Returns the first one.
fn lay_out(
    tree: &Tree,
    yes: Branch,
    no: Branch,
    backwards: &mut Vec<(Question, Branch, Branch)>,
) -> Branch {
    match tree {
        Tree::Ask(question) => {
            backwards.push((question.clone(), yes, no));
            Branch::To(backwards.len() - 1)
        }
        Tree::Not(inner) => lay_out(inner, no, yes, backwards),
        Tree::All(row) => {
            row.iter().rev().fold(yes, |next, inner| lay_out(inner, next, no, backwards))
        }
        Tree::Any(row) => {
            row.iter().rev().fold(no, |next, inner| lay_out(inner, yes, next, backwards))
        }
    }
}

#[cfg(test)]
mod tests;
