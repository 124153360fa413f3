//! Expressions of dhcpd.conf (dhcp-eval), as conditions of our language.
//!
//! In dhcpd, `and` and `or` have the same precedence and group from the left. In our language they
//! do not. In both, a comparison with a missing option is false. But in dhcpd a condition may also
//! have no result, which `not` leaves as it is: see [`Truth`].

use super::Importer;
use super::computed::BOOT_FIELDS;
use super::encapsulation::Location;
use super::lexer::Token;
use super::operand::{Answer, Operand, call, hardware, is_nonempty, unsupported};
use super::options::{AGENT, DHCP, DHCP6, OptionNames};
use super::pattern;
use super::variables::{HOST, Variables, reference, references};
use crate::condition::{Condition, Kind};
use crate::limits::DEPTH_MAX;
use crate::names::relay_field;
use crate::options::{Definitions, written_by_server};
use crate::term::Term;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use server_wire::v6::OptionCode;

const READS_REPLY: &str = "In the value of a DHCPv6 option, dhcpd's `option` reads the reply, not \
    the client's message. Check what clients received.";
const TOO_COMPLEX: &str = "The condition is too complex for a single expression.";

/// The time at which dhcpd evaluates an expression.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    /// In `match` and `spawn`, before it has searched the hosts.
    Classification,
    /// In `if`, `switch` and `set`, while the statements run.
    Statement,
    /// In a parameter such as `filename`, after all statements have run.
    Parameter,
    /// In an option, while it writes the reply.
    Option,
}

/// The reader of one expression.
pub(super) struct ExpressionReader<'t> {
    tokens: &'t [Token<'t>],
    names: &'t OptionNames,
    definitions: &'t Definitions,
    variables: &'t Variables,
    moment: Moment,
    depth: usize,
    caveat: Option<&'static str>,
    /// True in the arguments of `v6relay`.
    is_in_relay: bool,
}

/// The result of a condition in dhcpd. An `and` whose first part is false has none, and neither has
/// a pattern for a missing value, or for a `substring` after its end.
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
    Value(Operand),
}

impl Importer<'_> {
    pub(super) fn reader<'t>(
        &'t self,
        tokens: &'t [Token<'t>],
        moment: Moment,
    ) -> ExpressionReader<'t> {
        let (names, definitions, variables) =
            (&self.names, &self.network.definitions, &self.variables);
        ExpressionReader {
            tokens,
            names,
            definitions,
            variables,
            moment,
            depth: 0,
            caveat: None,
            is_in_relay: false,
        }
    }
}

impl ExpressionReader<'_> {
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
    /// Our language has no equivalent. The text has the reason.
    pub(super) fn operand(mut self) -> Answer<Operand> {
        match (self.expression()?, self.tokens) {
            (Expression::Value(value), []) => Ok(value),
            _ => Err("Expected a value here.".to_owned()),
        }
    }

    /// Parses a value that consists of octets.
    pub(super) fn data(self) -> Answer<Term> {
        let is_ipv6 = self.names.is_ipv6;
        let value = self.operand()?.data()?;
        match references(&value).first().filter(|_| is_ipv6) {
            Some(name) => Err(format!("`{name}` cannot be imported here for DHCPv6.")),
            None => Ok(value),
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
        let left = match self.primary()? {
            Expression::Value(data) => data,
            condition => return Ok(condition),
        };
        let relation = match self.tokens {
            [Token::Sign('='), ..] => "=",
            [Token::Sign('!'), Token::Sign('='), ..] => "!=",
            [Token::Sign('~'), Token::Sign('='), ..] => "~=",
            [Token::Sign('~'), Token::Sign('~'), ..] => "~~",
            _ => return Ok(Expression::Value(left)),
        };
        self.tokens = &self.tokens[relation.len()..];
        let Expression::Value(right) = self.primary()? else {
            return Err("Expected a value, but found a condition.".to_owned());
        };
        if relation.starts_with('~') {
            let left = left.data()?;
            let (holds, caveat) = pattern::translate(&left, &right.data()?, relation == "~~")?;
            self.caveat = self.caveat.or(caveat);
            let is_substring = matches!(left, Term::Slice(_, 1.., _));
            let has_result = if is_substring { is_nonempty(&left) } else { left.exists() };
            return Ok(Expression::Condition(Truth { holds, has_result }));
        }
        let is_equal = left.equals(right)?;
        let holds = if relation == "=" { is_equal } else { is_equal.not() };
        Ok(Expression::Condition(holds.into()))
    }

    fn primary(&mut self) -> Answer<Expression> {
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
            Token::Text(text) => Ok(Expression::Value(Operand::Data(text.to_vec().into()))),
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
                let Expression::Condition(inner) = self.primary()? else {
                    return Err("`not` must be followed by a condition.".to_owned());
                };
                self.depth -= 1;
                let holds = inner.has_result.clone().and(inner.holds.not());
                return Truth { holds, ..inner }.bounded().map(Expression::Condition);
            }
            "known" if self.moment == Moment::Classification => Condition::NEVER,
            "known" => Condition::Known,
            "static" => {
                return Err(
                    "Leasehold has no built-in class for clients with a fixed address.".into()
                );
            }
            "exists" => self.field()?.exists(),
            "defined" => {
                self.need('(')?;
                let name = self.name()?.to_ascii_lowercase();
                self.need(')')?;
                self.variables.read(&name, self.moment)?.data()?.exists()
            }
            _ => return self.value(word).map(Expression::Value),
        };
        Ok(Expression::Condition(condition.into()))
    }

    fn value(&mut self, word: &str) -> Answer<Operand> {
        let is_late = matches!(self.moment, Moment::Parameter | Moment::Option);
        Ok(Operand::Data(match word {
            "option" => self.field()?,
            "config-option" if is_late => self.config_option()?,
            HOST if is_late => reference(HOST),
            "hardware" => hardware(),
            "null" => Term::Absent,
            "leased-address" if !self.names.is_ipv6 => Term::Address,
            _ if self.takes_sign('(') => return self.function(word),
            _ if word.bytes().all(|digit| digit.is_ascii_hexdigit())
                || word.starts_with(|first: char| first.is_ascii_digit() || first == '-') =>
            {
                let mut octets = word.to_owned();
                while let [Token::Sign(':'), Token::Word(next), rest @ ..] = self.tokens {
                    octets.push(':');
                    octets.push_str(next);
                    self.tokens = rest;
                }
                return Ok(Operand::Literal(octets));
            }
            // `dhcpd -6` runs the global statements in the scope that options see.
            _ if self.names.is_ipv6
                && self.moment == Moment::Option
                && self.variables.is_global(word) =>
            {
                return self.variables.read(word, Moment::Parameter);
            }
            _ => return self.variables.read(word, self.moment),
        }))
    }

    fn function(&mut self, name: &str) -> Answer<Operand> {
        let (mut arguments, was_in_relay) = (Vec::new(), self.is_in_relay);
        self.is_in_relay |= name == "v6relay";
        loop {
            let Expression::Value(argument) = self.expression()? else {
                return Err(format!("The arguments of `{name}` must be values, not conditions."));
            };
            arguments.push(argument);
            if self.takes_sign(')') {
                self.is_in_relay = was_in_relay;
                return call(name, arguments);
            }
            self.need(',')?;
        }
    }

    /// Parses the name of an option in the client's message.
    fn field(&mut self) -> Answer<Term> {
        let name = self.name()?;
        if name.eq_ignore_ascii_case("fqdn.hostname") {
            return Ok(Term::field("fqdn.hostname", Kind::Any));
        }
        let unsupported = || unsupported(&format!("option {name}"));
        let known = self.names.find(&name).ok_or_else(unsupported)?;
        if let (DHCP6, true, Ok(code)) =
            (&known.space[..], self.names.is_ipv6, known.code.try_into())
        {
            // The client's DUID is copied into the reply.
            if self.moment == Moment::Option && !self.is_in_relay && code != OptionCode::CLIENT_ID.0
            {
                return Err(READS_REPLY.to_owned());
            }
            return Ok(Term::Field(crate::v6::options::field("option6", code)));
        }
        let field = match (&known.space[..], u8::try_from(known.code)) {
            (DHCP, Ok(code)) => format!("option.{}", self.definitions.name(code)),
            (AGENT, Ok(code)) => relay_field(code),
            _ => match self.names.locate(&known, self.moment == Moment::Classification) {
                Location::Field(field) => field,
                Location::Nowhere => return Ok(Term::Absent),
                Location::Unsupported => return Err(unsupported()),
            },
        };
        Ok(Term::field(field, Kind::Any))
    }

    /// Parses the name of an option or parameter of the reply. Only those are supported whose value
    /// comes from a statement, not from dhcpd itself.
    fn config_option(&mut self) -> Answer<Term> {
        let name = self.name()?.to_ascii_lowercase();
        let is_configured = match name.strip_prefix("server.") {
            Some(parameter @ ("ddns-hostname" | "ddns-domainname")) => {
                self.variables.global_parameters.contains(parameter)
            }
            Some(parameter) => BOOT_FIELDS.iter().any(|(known, ..)| *known == parameter),
            None => self.names.find(&name).is_some_and(|known| {
                let code = u8::try_from(known.code).ok().filter(|_| known.space == DHCP);
                let is_implied =
                    |code| matches!(code, 1 | 43 | 81 | 125) || written_by_server(code).is_some();
                known.encapsulates.is_none()
                    && known.space != AGENT
                    && !code.is_some_and(is_implied)
            }),
        };
        let shown = format!("config-option {name}");
        match is_configured && self.variables.config_options.contains(&name) {
            true => Ok(reference(&shown)),
            false => Err(unsupported(&shown)),
        }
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
