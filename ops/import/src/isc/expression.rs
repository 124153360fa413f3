//! Expressions of dhcpd.conf (dhcp-eval), as conditions of our language.
//!
//! In dhcpd, `and` and `or` have the same precedence and group from the left. In our language they
//! do not. In both, a comparison with a missing option is false. But in dhcpd a condition may also
//! have no result, which `not` leaves as it is: see [`Truth`].

use super::encapsulation::Location;
use super::lexer::Token;
use super::options::{AGENT, DHCP, DHCP6, OptionNames};
use super::pattern;
use crate::condition::{Condition, Field, Kind, Part, Relation};
use crate::limits::DEPTH_MAX;
use crate::names::relay_field;
use crate::option_type::hexadecimal;
use crate::options::Definitions;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;

const TOO_COMPLEX: &str = "The condition is too complex for a single expression.";

/// A value in an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Data {
    Part(Part),
    /// The hardware type, then the hardware address.
    Hardware {
        start: usize,
        len: Option<usize>,
    },
    Text(Vec<u8>),
    /// A word, or octets such as `0:16:3e`.
    Word(String),
    /// The last octets.
    Suffix(Box<Data>, usize),
    /// Numbers as text.
    Ascii {
        radix: u32,
        separator: Vec<u8>,
        inner: Box<Data>,
    },
    /// The number in the first octets. A shorter value has none.
    Number(Box<Data>, usize),
    /// The first value that exists.
    First(Vec<Data>),
    Concat(Vec<Data>),
    /// The value in lower or in upper case.
    Cased {
        inner: Box<Data>,
        is_upper: bool,
    },
    LeasedAddress,
    /// An option that dhcpd never finds in a message.
    Absent,
    /// A function that our language does not have.
    Unknown(String),
}

/// The reader of one expression.
pub(super) struct ExpressionReader<'t> {
    tokens: &'t [Token<'t>],
    names: &'t OptionNames,
    definitions: &'t Definitions,
    depth: usize,
    /// True for the `match` and `spawn` statements of a class.
    is_before_hosts: bool,
    caveat: Option<&'static str>,
}

/// The result of a condition in dhcpd. An `and` whose first part is false has none, and neither has
/// a pattern for a missing option.
#[derive(Clone)]
struct Truth {
    holds: Condition,
    has_result: Condition,
}

impl From<Condition> for Truth {
    fn from(holds: Condition) -> Truth {
        Truth { holds, has_result: Condition::ALWAYS }
    }
}

impl Truth {
    /// Fails if it has grown beyond what can be written, before it takes much memory.
    fn bounded(self) -> Answer<Truth> {
        let questions = self.holds.size().1.max(self.has_result.size().1);
        match questions <= EXPRESSION_QUESTIONS_MAX {
            true => Ok(self),
            false => Err(TOO_COMPLEX.to_owned()),
        }
    }
}

enum Expression {
    Condition(Truth),
    Data(Data),
}

type Answer<T> = Result<T, String>;

impl<'t> ExpressionReader<'t> {
    pub(super) fn new(
        tokens: &'t [Token<'t>],
        names: &'t OptionNames,
        definitions: &'t Definitions,
    ) -> ExpressionReader<'t> {
        ExpressionReader {
            tokens,
            names,
            definitions,
            depth: 0,
            is_before_hosts: false,
            caveat: None,
        }
    }

    /// Reads the condition of a class. dhcpd checks it before it has searched the hosts.
    pub(super) fn before_hosts(self) -> ExpressionReader<'t> {
        ExpressionReader { is_before_hosts: true, ..self }
    }

    /// Parses a condition. If the result only approximates it, also returns the advice for that.
    ///
    /// # Errors
    /// Our language has no equivalent. The text has the reason.
    pub(super) fn condition(mut self) -> Answer<(Condition, Option<&'static str>)> {
        match (self.expression()?, self.tokens) {
            (Expression::Condition(Truth { holds, .. }), []) => {
                holds.text().map(|_| (holds, self.caveat))
            }
            _ => Err("Expected a condition here.".to_owned()),
        }
    }

    /// Parses a value.
    ///
    /// # Errors
    /// It is no value.
    pub(super) fn data(mut self) -> Answer<Data> {
        match (self.expression()?, self.tokens) {
            (Expression::Data(data), []) => Ok(data),
            _ => Err("Expected a value here.".to_owned()),
        }
    }

    fn expression(&mut self) -> Answer<Expression> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err("The expression is nested too deeply.".to_owned());
        }
        let mut left = self.comparison()?;
        loop {
            let is_and = self.takes_word("and");
            if !is_and && !self.takes_word("or") {
                self.depth -= 1;
                return Ok(left);
            }
            let (Expression::Condition(one), Expression::Condition(other)) =
                (left, self.comparison()?)
            else {
                return Err("Expected a condition, but found a value.".to_owned());
            };
            let both = match is_and {
                true => Truth {
                    has_result: one.holds.clone().and(other.has_result),
                    holds: one.holds.and(other.holds),
                },
                false => Truth {
                    has_result: one.has_result.or(other.has_result),
                    holds: one.holds.or(other.holds),
                },
            };
            left = Expression::Condition(both.bounded()?);
        }
    }

    fn comparison(&mut self) -> Answer<Expression> {
        let left = match self.operand()? {
            Expression::Data(data) => data,
            condition => return Ok(condition),
        };
        let relation = match self.tokens {
            [Token::Sign('='), ..] => "=",
            [Token::Sign('!'), Token::Sign('='), ..] => "!=",
            [Token::Sign('~'), Token::Sign('='), ..] => "~=",
            [Token::Sign('~'), Token::Sign('~'), ..] => "~~",
            _ => return Ok(Expression::Data(left)),
        };
        self.tokens = &self.tokens[relation.len()..];
        let Expression::Data(right) = self.operand()? else {
            return Err("Expected a value, but found a condition.".to_owned());
        };
        if relation.starts_with('~') {
            let (holds, caveat) = pattern::translate(&left, &right, relation == "~~")?;
            self.caveat = self.caveat.or(caveat);
            return Ok(Expression::Condition(Truth { holds, has_result: left.exists() }));
        }
        let (left, right) = if left.is_constant() { (right, left) } else { (left, right) };
        let is_equal = left.among(&[right])?;
        let holds = if relation == "=" { is_equal } else { is_equal.not() };
        Ok(Expression::Condition(holds.into()))
    }

    fn operand(&mut self) -> Answer<Expression> {
        let Some((first, rest)) = self.tokens.split_first() else {
            return Err("The expression ends unexpectedly.".to_owned());
        };
        self.tokens = rest;
        match first {
            Token::Sign('(') => {
                let inner = self.expression()?;
                self.need(')')?;
                Ok(inner)
            }
            Token::Text(text) => Ok(Expression::Data(Data::Text(text.clone().into_owned()))),
            Token::Word(word) => self.word(&word.to_ascii_lowercase()),
            Token::Sign(sign) => Err(format!("Unexpected `{sign}`.")),
        }
    }

    fn word(&mut self, word: &str) -> Answer<Expression> {
        let condition = match word {
            "not" => {
                self.depth += 1;
                if self.depth > DEPTH_MAX {
                    return Err("The expression is nested too deeply.".to_owned());
                }
                let Expression::Condition(inner) = self.operand()? else {
                    return Err("`not` must be followed by a condition.".to_owned());
                };
                self.depth -= 1;
                let holds = inner.has_result.clone().and(inner.holds.not());
                return Truth { holds, ..inner }.bounded().map(Expression::Condition);
            }
            "known" if self.is_before_hosts => Condition::NEVER,
            "known" => Condition::Known,
            "static" => {
                return Err(
                    "Leasehold has no built-in class for clients with a fixed address.".into()
                );
            }
            "exists" => match self.field()? {
                Data::Part(part) => Condition::Exists(part.field),
                Data::Absent => Condition::NEVER,
                Data::Unknown(name) => return Err(unsupported(&name)),
                _ => return Err("Leasehold expressions do not support this option.".to_owned()),
            },
            _ => return self.value(word).map(Expression::Data),
        };
        Ok(Expression::Condition(condition.into()))
    }

    fn value(&mut self, word: &str) -> Answer<Data> {
        Ok(match word {
            "option" => self.field()?,
            "hardware" => Data::Hardware { start: 0, len: None },
            "leased-address" => Data::LeasedAddress,
            "host-decl-name" | "lease-time" | "client-state" | "filename" | "server-name" => {
                Data::Unknown(word.to_owned())
            }
            _ if matches!(self.tokens, [Token::Sign('('), ..]) => self.function(word)?,
            _ => {
                let mut octets = word.to_owned();
                while let [Token::Sign(':'), Token::Word(next), rest @ ..] = self.tokens {
                    octets.push(':');
                    octets.push_str(next);
                    self.tokens = rest;
                }
                Data::Word(octets)
            }
        })
    }

    fn function(&mut self, name: &str) -> Answer<Data> {
        self.need('(')?;
        let mut arguments = Vec::new();
        loop {
            let Expression::Data(argument) = self.expression()? else {
                return Err(format!("The arguments of `{name}` must be values, not conditions."));
            };
            arguments.push(argument);
            if self.takes_sign(')') {
                break;
            }
            self.need(',')?;
        }
        let number = |argument: &Data| match argument {
            Data::Word(word) => word.parse::<usize>().ok(),
            _ => None,
        };
        let numbers: Vec<Option<usize>> = arguments.iter().map(number).collect();
        Ok(match (name, &arguments[..], &numbers[..]) {
            ("substring", [inner, _, _], [_, Some(start), Some(len)]) => inner.slice(*start, *len),
            ("suffix", [inner, _], [_, Some(len)]) => Data::Suffix(Box::new(inner.clone()), *len),
            ("extract-int", [inner, _], [_, Some(bits @ (8 | 16 | 32))]) => {
                Data::Number(Box::new(inner.clone()), bits / 8)
            }
            (
                "binary-to-ascii",
                [_, _, Data::Text(separator), inner],
                [Some(radix), Some(8), ..],
            ) => {
                let radix = u32::try_from(*radix).unwrap_or(0);
                let inner = Box::new(inner.clone());
                Data::Ascii { radix, separator: separator.clone(), inner }
            }
            ("packet", _, [Some(start), Some(len)]) => packet(*start, *len),
            ("pick-first-value" | "pick", _, _) => Data::First(arguments),
            ("lcase" | "ucase", [inner], _) => {
                Data::Cased { inner: Box::new(inner.clone()), is_upper: name == "ucase" }
            }
            // The first relay agent is the one nearest to the client.
            ("v6relay", [_, Data::Part(part)], [Some(1), _])
                if part.field.name.starts_with("option6.") =>
            {
                let field = Field::new(part.field.name.replace("option6.", "relay6."), Kind::Any);
                Data::Part(Part { field, ..part.clone() })
            }
            ("concat", _, _) => Data::Concat(arguments),
            _ => Data::Unknown(name.to_owned()),
        })
    }

    /// Parses an option by its name.
    fn field(&mut self) -> Answer<Data> {
        let name = self.name()?;
        let Some(known) = self.names.find(&name) else {
            return Ok(Data::Unknown(format!("option {name}")));
        };
        if let (DHCP6, true, Ok(code)) =
            (&known.space[..], self.names.is_ipv6, known.code.try_into())
        {
            return Ok(Data::Part(crate::v6::options::field("option6", code).whole()));
        }
        let field = match (&known.space[..], u8::try_from(known.code)) {
            (DHCP, Ok(code)) => format!("option.{}", self.definitions.name(code)),
            (AGENT, Ok(code)) => relay_field(code),
            _ => match self.names.locate(&known, self.is_before_hosts) {
                Location::Field(field) => field,
                Location::Nowhere => return Ok(Data::Absent),
                Location::Unsupported => return Ok(Data::Unknown(format!("option {name}"))),
            },
        };
        Ok(Data::Part(Field::new(field, Kind::Any).whole()))
    }

    fn name(&mut self) -> Answer<String> {
        let Some((name, rest)) = self.tokens.split_first() else {
            return Err("The expression ends unexpectedly.".to_owned());
        };
        self.tokens = rest;
        name.name().map(|name| name.into_owned()).ok_or_else(|| "Expected a name.".to_owned())
    }

    fn takes_word(&mut self, word: &str) -> bool {
        let takes = self.tokens.first().is_some_and(|token| token.is_word(word));
        self.tokens = &self.tokens[usize::from(takes)..];
        takes
    }

    fn takes_sign(&mut self, sign: char) -> bool {
        let takes = self.tokens.first() == Some(&Token::Sign(sign));
        self.tokens = &self.tokens[usize::from(takes)..];
        takes
    }

    fn need(&mut self, sign: char) -> Answer<()> {
        if self.takes_sign(sign) { Ok(()) } else { Err(format!("`{sign}` is missing.")) }
    }
}

fn unsupported(name: &str) -> String {
    format!("Leasehold expressions do not support `{name}`.")
}

/// Returns octets of the message by their position (RFC 2131 section 2).
fn packet(start: usize, len: usize) -> Data {
    let field = |name, kind| Data::Part(Field::new(name, kind).whole());
    match (start, len) {
        (12, 4) => field("ciaddr", Kind::Address),
        (24, 4) => field("giaddr", Kind::Address),
        (28..44, _) => field("chaddr", Kind::Octets).slice(start - 28, len),
        _ => Data::Unknown("packet".to_owned()),
    }
}

impl Data {
    fn is_constant(&self) -> bool {
        matches!(self, Data::Text(_) | Data::Word(_))
    }

    fn slice(&self, start: usize, len: usize) -> Data {
        match self {
            Data::Part(part) => Data::Part(part.slice(start, Some(len))),
            Data::Hardware { start: outer, len: outer_len } => {
                let left = outer_len.map(|outer_len| outer_len.saturating_sub(start));
                let len = left.map_or(len, |left| left.min(len));
                Data::Hardware { start: outer.saturating_add(start), len: Some(len) }
            }
            Data::Cased { inner, is_upper } => {
                Data::Cased { inner: Box::new(inner.slice(start, len)), is_upper: *is_upper }
            }
            Data::Absent | Data::Unknown(_) => self.clone(),
            _ => Data::Unknown("substring() on a non-option value".to_owned()),
        }
    }

    /// Returns the octets that `extract-int` reads.
    fn leading(&self, len: usize) -> Data {
        match self {
            Data::First(choices) => {
                Data::First(choices.iter().map(|choice| choice.leading(len)).collect())
            }
            Data::Suffix(_, own_len) if *own_len == len => self.clone(),
            Data::Absent | Data::Unknown(_) => self.clone(),
            Data::Part(_) | Data::Hardware { .. } | Data::Cased { .. } => self.slice(0, len),
            _ => Data::Unknown("extract-int() on a computed value".to_owned()),
        }
    }

    /// Returns the condition that the message has this value.
    pub(super) fn exists(&self) -> Condition {
        match self {
            Data::Part(part) if part.field.kind == Kind::Any => {
                Condition::Exists(part.field.clone())
            }
            Data::Suffix(inner, _) | Data::Ascii { inner, .. } | Data::Cased { inner, .. } => {
                inner.exists()
            }
            Data::First(choices) => Condition::any(choices.iter().map(Data::exists)),
            Data::Concat(parts) => Condition::all(parts.iter().map(Data::exists)),
            Data::Absent => Condition::NEVER,
            _ => Condition::ALWAYS,
        }
    }

    /// Returns the octets of a constant.
    pub(super) fn octets(&self) -> Option<Vec<u8>> {
        match self {
            Data::Text(text) => Some(text.clone()),
            Data::Word(word) => hexadecimal(word),
            Data::Concat(parts) => {
                Some(parts.iter().map(Data::octets).collect::<Option<Vec<_>>>()?.concat())
            }
            _ => None,
        }
    }

    /// Returns the condition that this value is one of these constants.
    pub(super) fn among(&self, values: &[Data]) -> Answer<Condition> {
        let octets = || {
            let octets = values.iter().map(Data::octets).collect::<Option<Vec<_>>>();
            octets.ok_or_else(|| {
                "Leasehold expressions can only compare a field with a constant.".to_owned()
            })
        };
        match self {
            Data::Part(part) => Ok(part.clone().among(octets()?)),
            Data::Hardware { start, len } => Ok(hardware_among(*start, *len, octets()?)),
            Data::Cased { inner, is_upper } => {
                let Data::Part(part) = &**inner else {
                    return Err(
                        "Leasehold expressions support case-insensitive comparison only for \
                         option values."
                            .to_owned(),
                    );
                };
                let is_other_case =
                    if *is_upper { u8::is_ascii_lowercase } else { u8::is_ascii_uppercase };
                let mut values = octets()?;
                values.retain(|value| !value.iter().any(is_other_case));
                let part = Part { ignores_case: true, ..part.clone() };
                Ok(if values.is_empty() { Condition::NEVER } else { part.among(values) })
            }
            Data::Suffix(inner, len) => match (&**inner, &octets()?[..]) {
                (Data::Part(part), [value]) if value.len() == *len => {
                    Ok(Condition::Is(part.clone(), Relation::EndsWith, vec![value.clone()]))
                }
                _ => Err("This `suffix` comparison cannot be converted; rewrite it using \
                         `ends-with`."
                    .to_owned()),
            },
            Data::Number(inner, len) => {
                let mut numbers = Vec::new();
                for value in values {
                    numbers.extend(number_octets(value, *len)?.map(Data::Text));
                }
                if numbers.is_empty() {
                    return Ok(Condition::NEVER);
                }
                inner.leading(*len).among(&numbers)
            }
            Data::Ascii { radix, separator, inner } => {
                let parse = |text: Vec<u8>| from_ascii(&text, *radix, separator).map(Data::Text);
                let values: Option<Vec<_>> = octets()?.into_iter().map(parse).collect();
                inner.among(&values.ok_or_else(|| {
                    "This comparison can never match, because `binary-to-ascii` cannot produce \
                     the specified string."
                        .to_owned()
                })?)
            }
            Data::First(choices) => {
                let mut matches = Condition::NEVER;
                let mut earlier_absent = Condition::ALWAYS;
                for choice in choices {
                    matches = matches.or(earlier_absent.clone().and(choice.among(values)?));
                    if matches.size().1 > EXPRESSION_QUESTIONS_MAX {
                        return Err(TOO_COMPLEX.to_owned());
                    }
                    earlier_absent = earlier_absent.and(choice.exists().not());
                }
                Ok(matches)
            }
            Data::Absent => octets().map(|_| Condition::NEVER),
            Data::Unknown(name) => Err(unsupported(name)),
            _ => Err("Leasehold expressions can only compare a field with a constant.".to_owned()),
        }
    }
}

/// Returns a constant as a number of `len` octets. `None` if it does not fit.
fn number_octets(value: &Data, len: usize) -> Answer<Option<Vec<u8>>> {
    let number = match value {
        Data::Word(word) => word.parse::<u64>().ok(),
        _ => None,
    };
    let Ok(number) = i32::try_from(number.ok_or("Expected a number.")?) else {
        return Err("dhcpd reads numbers as signed 32-bit integers, so on a 64-bit system, \
            `extract-int` never equals this number. Check whether the condition ever matched."
            .to_owned());
    };
    let octets = number.to_be_bytes();
    let (excess, kept) = octets.split_at(octets.len().saturating_sub(len));
    Ok(excess.iter().all(|octet| *octet == 0).then(|| kept.to_vec()))
}

/// Returns the condition for `hardware`, which has the hardware type and then the address. In our
/// language, these are two fields.
fn hardware_among(start: usize, len: Option<usize>, values: Vec<Vec<u8>>) -> Condition {
    const ETHERNET: u8 = 1;
    let address = Field::new("chaddr", Kind::Octets).whole();
    let Some(before) = start.checked_sub(1) else {
        let (own, other): (Vec<_>, Vec<_>) = values.into_iter().partition(|value| {
            value.len() == 7 && value[0] == ETHERNET && len.is_none_or(|l| l > 6)
        });
        let mut any = Vec::new();
        if !own.is_empty() {
            let own = own.into_iter().map(|value| value[1..].to_vec()).collect();
            any.push(Condition::Is(address.clone(), Relation::Among, own));
        }
        // An address with its type has seven octets, whatever the type is.
        for value in other.into_iter().filter(|value| len.is_some() || value.len() == 7) {
            let (first, rest) = value.split_at(value.len().min(1));
            let hardware_type = Field::new("htype", Kind::Number).whole();
            let hardware_type = Condition::Is(hardware_type, Relation::Among, vec![first.to_vec()]);
            any.push(match rest {
                [] if len == Some(first.len()) => hardware_type,
                [] => continue,
                _ => {
                    let part = address.slice(0, len.map(|len| len.saturating_sub(1)));
                    hardware_type.and(Condition::Is(part, Relation::Among, vec![rest.to_vec()]))
                }
            });
        }
        return if any.len() == 1 { any.remove(0) } else { Condition::Any(any) };
    };
    let part = if before == 0 && len.is_none_or(|len| len >= 6) {
        address
    } else {
        address.slice(before, len)
    };
    Condition::Is(part, Relation::Among, values)
}

/// Returns the octets whose numbers give this text.
fn from_ascii(text: &[u8], radix: u32, separator: &[u8]) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(text).ok()?;
    let separator =
        std::str::from_utf8(separator).ok().filter(|separator| !separator.is_empty())?;
    let octet = |digits: &str| {
        let number = match radix {
            8 | 10 | 16 => u8::from_str_radix(digits, radix).ok()?,
            _ => return None,
        };
        let written = match radix {
            8 => format!("{number:o}"),
            10 => number.to_string(),
            _ => format!("{number:x}"),
        };
        (written == digits).then_some(number)
    };
    text.split(separator).map(octet).collect()
}
