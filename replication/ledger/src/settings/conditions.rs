//! The compiled form of the expressions that select clients.
//!
//! Operators write expressions in `network.toml` (docs/reference/classes.md) that decide which
//! clients get which addresses and options. Every member must evaluate them alike, some ten
//! thousand times a second. So an expression is stored as a [`Condition`], which is a list of
//! questions. Each question has the position of the next one for yes and for no. `and`, `or` and
//! `not` are only such positions, so the evaluation needs no stack.
//!
//! Every position leads forward or to an end. If a damaged condition has another position, the
//! evaluation stops there and the condition does not hold. So an evaluation never has more steps
//! than there are questions.
//!
//! The caller supplies the value of each field, because this crate reads no messages. The text of
//! an expression is only in the source of the settings.

use crate::{FieldBuffer, Fields, Octets, Range6, Relation, Value};
use std::collections::BTreeSet;

/// A value that a condition tests: a field or an option of the message, or the client's subnet.
/// Values are octets as in the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Field {
    /// The first hlen octets of chaddr.
    HardwareAddress,
    /// htype.
    HardwareType,
    /// hlen.
    HardwareLength,
    /// hops.
    Hops,
    /// secs.
    Seconds,
    /// flags.
    Flags,
    /// xid.
    TransactionId,
    /// ciaddr.
    ClientAddress,
    /// giaddr. For a client that renews without its relay agent, the giaddr of its binding.
    RelayAddress,
    /// sname, up to the first NUL octet.
    ServerName,
    /// file, up to the first NUL octet.
    File,
    /// Option 53, which BOOTP messages do not have.
    MessageType,
    /// An option, by code.
    Option(u8),
    /// A sub-option of an option that consists of codes, lengths and values, such as option 43.
    SubOption(u8, u8),
    /// The data of one enterprise number in an option of RFC 3925 (124 or 125).
    Enterprise(u8, u32),
    /// A sub-option of the data of one enterprise number.
    EnterpriseSubOption(u8, u32, u8),
    /// A sub-option of option 82.
    RelaySubOption(u8),
    /// The address of the lowest subnet of the client's link.
    Subnet,
    /// The network name of that subnet.
    Network,
    /// A DHCPv6 option of the client, by code. Option 1 is its DUID.
    Option6(u16),
    /// A DHCPv6 option of the relay agent nearest to the client that sent one with this code.
    Relay6(u16),
    /// The innermost link-address that is not zero.
    LinkAddress,
    /// The first label of the name in the Client FQDN option.
    FqdnHostName,
    /// The address in the reply. Only the values of a reply can use it.
    LeasedAddress,
}

/// A part of a field's value: the octets from `start` to before `end`, or to the end of a shorter
/// value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The field.
    pub field: Field,
    /// The first octet, counted from 0.
    pub start: u16,
    /// The octet after the last one.
    pub end: u16,
    /// ASCII letters of the value count as lower case. The test has no others.
    pub ignores_case: bool,
}

impl Part {
    /// The whole value of a field.
    pub fn whole(field: Field) -> Part {
        Part { field, start: 0, end: u16::MAX, ignores_case: false }
    }

    /// Returns this part of `value`.
    pub fn of(self, value: &[u8]) -> &[u8] {
        let end = usize::from(self.end).min(value.len());
        value.get(usize::from(self.start)..end).unwrap_or_default()
    }

    /// True if this part of `value` passes the test.
    pub fn passes(self, test: &Test, value: &[u8]) -> bool {
        let part = self.of(value);
        match self.ignores_case && part.iter().any(u8::is_ascii_uppercase) {
            true => test.holds(&part.to_ascii_lowercase()),
            false => test.holds(part),
        }
    }
}

/// A test of a value. It fails if the message has no such value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Test {
    /// The value exists.
    Exists,
    /// The value is one of these, which are sorted.
    Among(Vec<Octets>),
    /// The value is a number of one to four octets in one of these ranges. Both ends belong to a
    /// range. Ranges are sorted and disjoint.
    Within(Vec<(u32, u32)>),
    /// The value begins with these octets.
    StartsWith(Octets),
    /// The value ends with these octets.
    EndsWith(Octets),
    /// The value contains these octets.
    Contains(Octets),
    /// The value is an IPv6 address in one of these ranges, which are sorted and disjoint.
    Within6(Vec<Range6>),
}

impl Test {
    /// True if `value` passes the test.
    pub fn holds(&self, value: &[u8]) -> bool {
        match self {
            Test::Exists => true,
            Test::Among(list) => list.binary_search_by(|known| known[..].cmp(value)).is_ok(),
            Test::Within(spans) => number(value).is_some_and(|number| is_within(spans, number)),
            Test::Within6(ranges) => <[u8; 16]>::try_from(value).is_ok_and(|octets| {
                let at = ranges.partition_point(|range| range.last.octets() < octets);
                ranges.get(at).is_some_and(|range| range.contains(octets.into()))
            }),
            Test::StartsWith(octets) => value.starts_with(octets),
            Test::EndsWith(octets) => value.ends_with(octets),
            Test::Contains(octets) => Relation::Contains.holds(value, octets),
        }
    }
}

fn number(value: &[u8]) -> Option<u32> {
    let fits = (1..=4).contains(&value.len());
    fits.then(|| value.iter().fold(0, |number, octet| number << 8 | u32::from(*octet)))
}

fn is_within(spans: &[(u32, u32)], number: u32) -> bool {
    let after = spans.partition_point(|(first, _)| *first <= number);
    after.checked_sub(1).and_then(|at| spans.get(at)).is_some_and(|(_, last)| number <= *last)
}

/// One question of a condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Question {
    /// Does this part of a value pass the test?
    Value(Part, Test),
    /// Is the client in the class at this position of [`crate::Settings::classes`]? It is always an
    /// earlier class.
    Member(u16),
    /// Is the client a host or in a reservation that counts on its link?
    Known,
    /// Does this computed value pass the test?
    Computed(Value, Test),
    /// Are both values present, and does the relation hold between them?
    Compare(Value, Relation, Value),
}

impl Question {
    /// Answers the question from fields alone, as for a client without classes and reservations.
    pub fn holds_for(&self, fields: &impl Fields) -> bool {
        match self {
            Question::Value(part, test) => {
                let mut buffer = FieldBuffer::default();
                fields.get(part.field, &mut buffer).is_some_and(|value| part.passes(test, value))
            }
            Question::Member(_) | Question::Known => false,
            Question::Computed(value, test) => {
                value.evaluate(fields).is_some_and(|value| test.holds(&value))
            }
            Question::Compare(left, relation, right) => left.evaluate(fields).is_some_and(|left| {
                right.evaluate(fields).is_some_and(|right| relation.holds(&left, &right))
            }),
        }
    }

    /// Returns the work that an answer takes: one comparison, and the operations of its values.
    pub fn cost(&self) -> usize {
        1 + self.values().map(|value| value.operations.len()).sum::<usize>()
    }

    /// Returns the fields that the question uses.
    pub fn fields(&self) -> impl Iterator<Item = Field> {
        let tested = match self {
            Question::Value(part, _) => Some(part.field),
            _ => None,
        };
        tested.into_iter().chain(self.values().flat_map(Value::fields))
    }

    fn values(&self) -> impl Iterator<Item = &Value> {
        let values = match self {
            Question::Computed(value, _) => [Some(value), None],
            Question::Compare(left, _, right) => [Some(left), Some(right)],
            Question::Value(..) | Question::Member(_) | Question::Known => [None, None],
        };
        values.into_iter().flatten()
    }
}

/// A question, and the next step for each answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The question.
    pub question: Question,
    /// The position of the next step if the answer is yes, or [`HOLDS`], or [`FAILS`].
    pub yes: u16,
    /// The same if the answer is no.
    pub no: u16,
}

/// The end at which the condition holds.
pub const HOLDS: u16 = u16::MAX;
/// The end at which the condition does not hold.
pub const FAILS: u16 = u16::MAX - 1;

/// An expression as a list of questions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Condition {
    /// The steps. The first one begins, and each leads only to later ones.
    pub steps: Vec<Step>,
}

/// Another member may have written the steps. A step that leads back would never end.
impl TryFrom<Vec<Step>> for Condition {
    type Error = &'static str;

    fn try_from(steps: Vec<Step>) -> Result<Condition, &'static str> {
        let mut nexts = (0..).zip(&steps).flat_map(|(at, step)| [(at, step.yes), (at, step.no)]);
        match nexts.all(|(at, next): (usize, u16)| usize::from(next) > at) {
            true => Ok(Condition { steps }),
            false => Err("a class's stored `match` expression is corrupt"),
        }
    }
}

impl Condition {
    /// True if the condition holds with the answers of `answer`, which is called at most once for
    /// each question.
    pub fn holds(&self, mut answer: impl FnMut(&Question) -> bool) -> bool {
        let mut at = 0;
        while let Some(step) = self.steps.get(usize::from(at)) {
            let next = if answer(&step.question) { step.yes } else { step.no };
            match next {
                HOLDS => return true,
                // The step does not lead forward, so the condition is damaged.
                next if next <= at => return false,
                next => at = next,
            }
        }
        // There is no step at [`FAILS`], nor at a position beyond the end of a damaged condition.
        false
    }

    /// Like [`Condition::holds`], where an answer can be unknown. Returns `None` if the result
    /// depends on such an answer.
    pub fn outcome(&self, mut answer: impl FnMut(&Question) -> Option<bool>) -> Option<bool> {
        let mut reachable = BTreeSet::from([0]);
        let mut may_hold = false;
        let mut may_fail = false;
        while let Some(at) = reachable.pop_first() {
            let Some(step) = self.steps.get(usize::from(at)) else {
                may_hold |= at == HOLDS;
                may_fail |= at != HOLDS;
                continue;
            };
            let answered = answer(&step.question);
            for (given, next) in [(true, step.yes), (false, step.no)] {
                if answered.is_none_or(|answered| answered == given) {
                    reachable.insert(if next > at { next } else { FAILS });
                }
            }
        }
        (may_hold != may_fail).then_some(may_hold)
    }

    /// See [`Question::holds_for`].
    pub(crate) fn holds_for(&self, fields: &impl Fields) -> bool {
        self.holds(|question| question.holds_for(fields))
    }

    /// Returns the fields that the condition uses.
    pub fn fields(&self) -> impl Iterator<Item = Field> {
        self.steps.iter().flat_map(|step| step.question.fields())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn tests_answer_about_octets_and_numbers() {
        let octets = |texts: &[&str]| texts.iter().map(|t| t.as_bytes().into()).collect();
        let check = |test: Test, value: &[u8], expected: bool| {
            assert_eq!(test.holds(value), expected, "{test:?} {value:02x?}");
        };
        check(Test::Exists, b"", true);
        check(Test::Among(octets(&["a", "bc"])), b"bc", true);
        check(Test::Among(octets(&["a", "bc"])), b"b", false);
        check(Test::Among(Vec::new()), b"", false);
        check(Test::Within(vec![(1, 1), (5, 9)]), &[9], true);
        check(Test::Within(vec![(1, 1), (5, 9)]), &[0, 0, 0, 1], true);
        check(Test::Within(vec![(1, 1), (5, 9)]), &[4], false);
        check(Test::Within(vec![(0, u32::MAX)]), &[], false);
        check(Test::Within(vec![(0, u32::MAX)]), &[0, 0, 0, 0, 1], false);
        check(Test::StartsWith(b"PXE"[..].into()), b"PXEClient", true);
        check(Test::StartsWith(b"PXE"[..].into()), b"PX", false);
        check(Test::EndsWith(b"ent"[..].into()), b"PXEClient", true);
        check(Test::Contains(b"Cli"[..].into()), b"PXEClient", true);
        check(Test::Contains(b""[..].into()), b"", true);
        check(Test::Contains(b"x"[..].into()), b"", false);
    }

    #[test]
    fn a_part_is_what_is_there_of_it() {
        let part =
            |start, end| Part { field: Field::File, start, end, ignores_case: false }.of(b"abcd");
        assert_eq!(part(0, u16::MAX), b"abcd");
        assert_eq!(part(1, 3), b"bc");
        assert_eq!(part(2, 9), b"cd");
        assert_eq!(part(4, 9), b"");
        assert_eq!(part(9, 5), b"");
    }

    fn any_step() -> impl Strategy<Value = Step> {
        let next = prop_oneof![0u16..12, Just(HOLDS), Just(FAILS)];
        let question = any::<u16>().prop_map(Question::Member);
        (question, next.clone(), next).prop_map(|(question, yes, no)| Step { question, yes, no })
    }

    proptest! {
        /// The steps lead to random positions, which no expression produces.
        #[test]
        fn judging_ends_and_asks_each_question_at_most_once(
            steps in prop::collection::vec(any_step(), 0..10), answers: u16,
        ) {
            let condition = Condition { steps };
            let mut questions = 0;
            let _ = condition.holds(|_| {
                questions += 1;
                answers >> (questions % 16) & 1 == 1
            });
            prop_assert!(questions <= condition.steps.len());
        }

        #[test]
        fn outcome_is_known_exactly_if_no_unknown_answer_changes_it(
            mut steps in prop::collection::vec(any_step(), 0..6), answers: u8, known: u8,
        ) {
            for (position, step) in (0..).zip(&mut steps) {
                step.question = Question::Member(position);
            }
            let condition = Condition { steps };
            let bit = |bits: u8, question: &Question| {
                matches!(question, Question::Member(position) if bits >> position & 1 == 1)
            };
            let completions = (0..64).map(|guesses| answers & known | guesses & !known);
            let results = completions.map(|all| condition.holds(|question| bit(all, question)));
            let results = BTreeSet::from_iter(results);
            let outcome =
                condition.outcome(|question| bit(known, question).then(|| bit(answers, question)));
            prop_assert_eq!(outcome, results.first().copied().filter(|_| results.len() == 1));
        }
    }
}
