//! Parses values (docs/reference/values.md) into operations in postfix order.

use super::lexer::Token;
use super::{Fault, Parser, names};
use crate::limits::{VALUE_DEPTH_MAX, VALUE_OPERATIONS_MAX};
use crate::value;
use replication_ledger::{Field, Octets, Operation, Slice, Value};
use std::net::IpAddr;

const FUNCTIONS: [&str; 5] = ["digits", "first", "hex", "lower", "upper"];
/// The field that only the values of a reply can use.
const ADDRESS: &str = "address";

impl Parser<'_, '_> {
    /// Parses a complete value.
    pub(super) fn value(&mut self) -> Result<Value, Fault> {
        let mut value = Value::default();
        self.concatenation(&mut value)?;
        Ok(value)
    }

    /// True if the right side of a comparison is a value, and not a single constant.
    pub(super) fn is_at_value(&self) -> bool {
        match self.lexer.token() {
            Token::Sign(sign) => sign == "(",
            Token::Word(word) if word == ADDRESS || names::is_field(word) => true,
            Token::Word(_) | Token::Text(_) => {
                matches!(self.lexer.following(), Token::Sign("+" | "[" | "("))
            }
            Token::End => false,
        }
    }

    fn concatenation(&mut self, value: &mut Value) -> Result<(), Fault> {
        self.term(value)?;
        while self.lexer.takes_sign("+")? {
            self.term(value)?;
            self.push(value, Operation::Concatenate)?;
        }
        Ok(())
    }

    fn term(&mut self, value: &mut Value) -> Result<(), Fault> {
        match self.lexer.token() {
            Token::Sign("(") => {
                self.lexer.step()?;
                self.deeper(|parser| parser.concatenation(value))?;
                self.lexer.need_sign(")", "expected `+` or `)`")?;
            }
            Token::Word(name) if self.lexer.following() == Token::Sign("(") => {
                self.deeper(|parser| parser.call(name, value))?;
            }
            Token::Text(octets) => self.constant(octets, value)?,
            Token::Word(word) => match constant_in(word) {
                Some(octets) => self.constant(octets, value)?,
                None => {
                    let field = self.field(word)?;
                    let slice = self.slice()?.unwrap_or_default();
                    self.push(value, Operation::Field(field, slice))?;
                }
            },
            Token::Sign(_) | Token::End => {
                return Err(self.lexer.fault(
                    "expected a field (such as chaddr, option.NAME or relay.NAME), text in quotes \
                     or a function",
                ));
            }
        }
        while let Some(slice) = self.slice()? {
            self.push(value, Operation::Slice(slice))?;
        }
        Ok(())
    }

    fn constant(&mut self, octets: Vec<u8>, value: &mut Value) -> Result<(), Fault> {
        if octets.len() > Value::LEN_MAX {
            let reason = format!("a value can have at most {} octets", Value::LEN_MAX);
            return Err(self.lexer.problem(reason));
        }
        self.push(value, Operation::Constant(octets.into()))?;
        self.lexer.step()
    }

    fn field(&mut self, word: &str) -> Result<Field, Fault> {
        let field = match word {
            ADDRESS if self.is_of_reply => Ok(Field::LeasedAddress),
            ADDRESS => Err("the leased address is not known yet when tests and keys are \
                evaluated, so only `compute` can use it"
                .to_owned()),
            _ if word.bytes().all(|digit| digit.is_ascii_digit()) => Err("a number has no fixed \
                length; expected a field, text in quotes or octets such as 0x0014"
                .to_owned()),
            _ => names::field(word, self.names.definitions)
                .and_then(|field| names::of_family(field, self.names.family)),
        };
        let field = field.map_err(|reason| self.lexer.fault(&reason))?;
        self.lexer.step()?;
        Ok(field)
    }

    /// Parses `[start..end]`, if it follows. Both offsets are optional.
    fn slice(&mut self) -> Result<Option<Slice>, Fault> {
        if !self.lexer.takes_sign("[")? {
            return Ok(None);
        }
        let start = self.offset()?.unwrap_or(0);
        self.lexer.need_sign("..", "expected `..` between the start and end offsets")?;
        let end = self.offset()?;
        self.lexer.need_sign("]", "expected `]`")?;
        Ok(Some(Slice { start, end }))
    }

    fn offset(&mut self) -> Result<Option<i32>, Fault> {
        let Token::Word(word) = self.lexer.token() else { return Ok(None) };
        let (sign, digits) = word.strip_prefix('-').map_or((1, word), |digits| (-1, digits));
        let distance: u16 =
            digits.parse().map_err(|_| self.lexer.fault("expected a byte offset"))?;
        self.lexer.step()?;
        Ok(Some(sign * i32::from(distance)))
    }

    fn call(&mut self, name: &str, value: &mut Value) -> Result<(), Fault> {
        if !FUNCTIONS.contains(&name) {
            let reason = format!("expected one of the functions {}", FUNCTIONS.join(", "));
            return Err(self.lexer.fault(&reason));
        }
        self.lexer.step()?;
        self.lexer.step()?;
        self.concatenation(value)?;
        match name {
            "hex" => {
                let separator = self.separator("hex(chaddr, \":\")")?;
                self.push(value, Operation::Hex { separator })?;
            }
            "digits" => {
                let base = self.number("a base from 2 to 16", |base| (2..=16).contains(base))?;
                let bits = self.number("8, 16 or 32 bits", |bits| [8, 16, 32].contains(bits))?;
                let separator = self.separator("digits(giaddr, 10, 8, \".\")")?;
                self.push(value, Operation::Digits { base, width: bits / 8, separator })?;
            }
            "lower" => self.push(value, Operation::Lower)?,
            "upper" => self.push(value, Operation::Upper)?,
            _ => {
                while self.lexer.takes_sign(",")? {
                    self.concatenation(value)?;
                    self.push(value, Operation::First)?;
                }
            }
        }
        self.lexer.need_sign(")", &format!("expected `)` after the arguments of `{name}`"))
    }

    /// Parses a comma and a numeric argument.
    fn number(&mut self, wanted: &str, is_valid: fn(&u8) -> bool) -> Result<u8, Fault> {
        self.lexer.need_sign(",", &format!("expected `,` and {wanted}"))?;
        let number = match self.lexer.token() {
            Token::Word(word) => word.parse().ok().filter(is_valid),
            _ => None,
        };
        let number = number.ok_or_else(|| self.lexer.fault(&format!("expected {wanted}")))?;
        self.lexer.step()?;
        Ok(number)
    }

    /// Parses a comma and a separator.
    fn separator(&mut self, example: &str) -> Result<Octets, Fault> {
        let expected = format!("expected a separator in quotes, which may be empty: {example}");
        self.lexer.need_sign(",", &expected)?;
        let Token::Text(separator) = self.lexer.token() else {
            return Err(self.lexer.fault(&expected));
        };
        self.lexer.step()?;
        Ok(separator.into())
    }

    pub(super) fn push(&self, value: &mut Value, operation: Operation) -> Result<(), Fault> {
        value.operations.push(operation);
        if value.operations.len() > VALUE_OPERATIONS_MAX {
            let reason = format!("the value has more than {VALUE_OPERATIONS_MAX} operations");
            return Err(self.lexer.problem(reason));
        }
        let taken: usize = value.operations.iter().map(Operation::argument_count).sum();
        if value.operations.len() - taken > VALUE_DEPTH_MAX {
            return Err(self.lexer.problem(format!(
                "the value is nested too deeply; at most {VALUE_DEPTH_MAX} intermediate results \
                 can wait for a `+` or `first`"
            )));
        }
        Ok(())
    }
}

/// Returns the octets of `0x0a0b`, `0a:0b` or an address.
fn constant_in(word: &str) -> Option<Vec<u8>> {
    if let Some(digits) = word.strip_prefix("0x") {
        return value::hex(digits).ok().map(|octets| octets.to_vec());
    }
    if word.contains(':') && word.split(':').all(|pair| pair.len() == 2) {
        return value::hex(word).ok().map(|octets| octets.to_vec());
    }
    match word.parse().ok()? {
        IpAddr::V4(address) => Some(address.octets().into()),
        IpAddr::V6(address) => Some(address.octets().into()),
    }
}
