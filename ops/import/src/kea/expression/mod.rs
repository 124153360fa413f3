//! Parses Kea's expressions into conditions and values.

mod fields;
mod pattern;
mod value;

pub(super) use value::Value;

use super::object::Setting;
use super::options::Dictionary;
use super::{Family, Importer};
use crate::condition::{Condition, Field, Kind, Relation};
use crate::limits::DEPTH_MAX;
use crate::option_type::hexadecimal;
use crate::options::Definitions;
use crate::term::{Case, Digits, Term, Test};
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};

type Answer<T> = Result<T, String>;

/// The functions that write numbers: the bits of each number, and the octets of the argument.
const NUMBER_FUNCTIONS: [(&str, u8, i64); 4] =
    [("uint8totext", 8, 1), ("uint16totext", 16, 2), ("uint32totext", 32, 4), ("addrtotext", 8, 4)];

const WRONG_LENGTH: &str = "This expression converts octets to text. If they do not have the length \
    of that number or of an IPv4 address, the text is now empty. Kea abandoned the whole \
    expression instead, or wrote an IPv6 address. Check that clients always send this length.";
const NEAREST_RELAY: &str = "This expression, and any other with `relay6[0]`, reads an option that \
    relay agents add. If several relay agents add the option, Leasehold uses the value from the \
    relay agent closest to the client.";

/// The reader of one expression.
pub(super) struct ExpressionReader<'t> {
    rest: &'t str,
    definitions: &'t Definitions,
    dictionary: &'t Dictionary,
    depth: usize,
    is_ipv6: bool,
    /// True if Kea has not yet decoded option 43 and the site-specific options.
    is_early: bool,
    /// True if a function fails in Kea for an argument of another length.
    needs_length: bool,
}

impl Importer<'_> {
    /// Parses the expression of a setting, and reports how its meaning changes. `is_early` is true
    /// if Kea may evaluate it as soon as a message arrives.
    ///
    /// # Errors
    /// Our language has no equivalent. The text has the reason.
    pub(super) fn expression<T>(
        &mut self,
        setting: Setting<'_>,
        is_early: bool,
        parse: impl FnOnce(&mut ExpressionReader<'_>) -> Answer<T>,
    ) -> Answer<T> {
        let text = setting.read(Some).ok_or("Expected an expression.")?;
        let mut reader = ExpressionReader {
            rest: text,
            definitions: &self.out.network.definitions,
            dictionary: &self.dictionary,
            depth: 0,
            is_ipv6: self.family == Family::V6,
            is_early,
            needs_length: false,
        };
        let result = parse(&mut reader)?;
        if !reader.rest.trim().is_empty() {
            return Err(format!("Unexpected `{}`.", start(reader.rest.trim())));
        }
        let reads_relay = text.contains("relay6[0]");
        let notes = [
            (reader.needs_length, WRONG_LENGTH),
            (reads_relay && !self.has_relay_note, NEAREST_RELAY),
        ];
        for (_, advice) in notes.into_iter().filter(|(applies, _)| *applies) {
            self.report.changed(&setting.node.place, &setting.shown(), advice);
        }
        self.has_relay_note |= reads_relay;
        Ok(result)
    }
}

impl<'t> ExpressionReader<'t> {
    pub(super) fn condition(&mut self) -> Answer<Condition> {
        let mut row = vec![self.all()?];
        while self.takes_word("or") || self.takes_word("sor") {
            row.push(self.all()?);
        }
        let mut row = listed(row);
        Ok(if row.len() == 1 { row.remove(0) } else { Condition::Any(row) })
    }

    fn all(&mut self) -> Answer<Condition> {
        let mut row = vec![self.one()?];
        while self.takes_word("and") || self.takes_word("sand") {
            row.push(self.one()?);
        }
        Ok(if row.len() == 1 { row.remove(0) } else { Condition::All(row) })
    }

    fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Answer<T>) -> Answer<T> {
        if self.depth == DEPTH_MAX {
            return Err("The expression is nested too deeply.".to_owned());
        }
        self.depth += 1;
        let result = parse(self);
        self.depth -= 1;
        result
    }

    /// Parses an argument, and the sign after it.
    fn until<T>(&mut self, sign: &str, parse: impl FnOnce(&mut Self) -> Answer<T>) -> Answer<T> {
        let result = self.nested(parse)?;
        self.need(sign).map(|()| result)
    }

    fn one(&mut self) -> Answer<Condition> {
        if self.takes_word("not") {
            return Ok(self.nested(Self::one)?.not());
        }
        if !self.starts_with_grouped_value() && self.takes("(") {
            return self.until(")", Self::condition);
        }
        if self.takes_call("member") {
            return Ok(member(&self.until(")", Self::quoted)?));
        }
        if self.takes_call("match") {
            let pattern = self.until(",", Self::quoted)?;
            return pattern::matches(&pattern, &self.until(")", Self::value)?);
        }
        let before = self.rest;
        if let Some(option) = self.field()?.filter(|_| self.takes(".exists")) {
            return Ok(Condition::Exists(option.field));
        }
        self.rest = before;
        let condition = self.until("==", Self::value)?.equals(&self.value()?);
        let fits = condition.size().1 <= EXPRESSION_QUESTIONS_MAX;
        fits.then_some(condition).ok_or_else(|| value::TOO_COMPLEX.to_owned())
    }

    /// True if parentheses follow that enclose a value, and not a condition.
    fn starts_with_grouped_value(&self) -> bool {
        let Some(text) = self.rest.trim_start().strip_prefix('(') else { return false };
        let (mut depth, mut is_quoted) = (1, false);
        let end = text.find(|character| {
            match character {
                '\'' => is_quoted = !is_quoted,
                '(' if !is_quoted => depth += 1,
                ')' if !is_quoted => depth -= 1,
                _ => {}
            }
            depth == 0
        });
        end.is_some_and(|end| text[end + 1..].trim_start().starts_with(['=', '+']))
    }

    pub(super) fn value(&mut self) -> Answer<Value> {
        let mut value = self.single()?;
        while self.takes("+") {
            value = value.concat(&self.single()?)?;
        }
        Ok(value)
    }

    fn single(&mut self) -> Answer<Value> {
        if self.takes("(") {
            return self.until(")", Self::value);
        }
        if let Some(value) = self.call()? {
            return Ok(value);
        }
        match self.field_value()? {
            Some(term) => Value::of(term),
            None => Value::of(self.constant()?.into()),
        }
    }

    /// Parses a function call, if one follows.
    fn call(&mut self) -> Answer<Option<Value>> {
        let value = if self.takes_call("substring") {
            let (inner, start) = (self.until(",", Self::value)?, self.until(",", Self::integer)?);
            let len = self.until(")", |reader| {
                (!reader.takes_word("all")).then(|| reader.integer()).transpose()
            })?;
            inner.substring(start, len)
        } else if self.takes_call("concat") {
            self.until(",", Self::value)?.concat(&self.until(")", Self::value)?)
        } else if self.takes_call("ifelse") || self.takes_call("sifelse") {
            let condition = self.until(",", Self::condition)?;
            Value::if_else(condition, self.until(",", Self::value)?, self.until(")", Self::value)?)
        } else if self.takes_call("lcase") {
            self.until(")", Self::value)?.map(|term| term.cased(Case::Lower))
        } else if self.takes_call("ucase") {
            self.until(")", Self::value)?.map(|term| term.cased(Case::Upper))
        } else if self.takes_call("hexstring") {
            let (inner, separator) = (self.until(",", Self::value)?, self.until(")", Self::value)?);
            let separator = separator.constant().ok_or("The separator must be a constant.")?;
            inner.map(|term| term.hex(separator))
        } else if let Some((name, bits, len)) =
            NUMBER_FUNCTIONS.into_iter().find(|(name, ..)| self.takes_call(name))
        {
            if self.is_ipv6 && name == "addrtotext" {
                return Err("Leasehold expressions cannot write IPv6 addresses as text.".to_owned());
            }
            let separator = if name == "addrtotext" { "." } else { "" };
            let notation =
                Digits::new(10, bits, separator.as_bytes()).expect("the notation is valid");
            let (value, can_fail) = self.until(")", Self::value)?.digits(&notation, len)?;
            self.needs_length |= can_fail;
            Ok(value)
        } else {
            return Ok(None);
        };
        value.map(Some)
    }

    fn integer(&mut self) -> Answer<i32> {
        self.word().parse().map_err(|_| "Expected an integer.".to_owned())
    }

    fn constant(&mut self) -> Answer<Vec<u8>> {
        if self.rest.trim_start().starts_with('\'') {
            return self.quoted().map(String::into_bytes);
        }
        let word = self.word();
        let digits = word.strip_prefix("0x").or(word.strip_prefix("0X"));
        let octets =
            digits.and_then(|digits| hexadecimal(&("0".repeat(digits.len() % 2) + digits)));
        octets
            .or_else(|| Some(word.parse::<Ipv6Addr>().ok()?.octets().into()))
            .or_else(|| Some(word.parse::<Ipv4Addr>().ok()?.octets().into()))
            .or_else(|| Some(word.parse::<u32>().ok()?.to_be_bytes().into()))
            .ok_or_else(|| match word {
                "" => "Expected a value.".to_owned(),
                word => format!("Leasehold expressions do not support `{}`.", start(word)),
            })
    }

    fn index(&mut self) -> Answer<&'t str> {
        let (index, rest) = self.rest.split_once(']').ok_or("`]` is missing.")?;
        self.rest = rest;
        Ok(index.trim())
    }

    fn quoted(&mut self) -> Answer<String> {
        let rest = self.rest.trim_start().strip_prefix('\'').ok_or("Expected a quoted string.")?;
        let (text, rest) = rest.split_once('\'').ok_or("A string is missing its closing quote.")?;
        self.rest = rest;
        Ok(text.to_owned())
    }

    /// Parses letters, digits and the signs between them. The result may be empty.
    fn word(&mut self) -> &'t str {
        let text = self.rest.trim_start();
        let is_inside = |c: char| c.is_ascii_alphanumeric() || "._-:".contains(c);
        let (word, rest) = text.split_at(text.find(|c| !is_inside(c)).unwrap_or(text.len()));
        self.rest = rest;
        word
    }

    /// Skips the name of a function and its opening parenthesis.
    fn takes_call(&mut self, name: &str) -> bool {
        let before = self.rest;
        let is_call = self.takes(name) && self.takes("(");
        if !is_call {
            self.rest = before;
        }
        is_call
    }

    fn takes_word(&mut self, word: &str) -> bool {
        let text = self.rest.trim_start();
        let rest =
            text.strip_prefix(word).filter(|rest| !rest.starts_with(|c: char| c.is_alphanumeric()));
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn takes(&mut self, sign: &str) -> bool {
        let rest = self.rest.trim_start().strip_prefix(sign);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn need(&mut self, sign: &str) -> Answer<()> {
        if self.takes(sign) { Ok(()) } else { Err(format!("`{sign}` is missing.")) }
    }
}

/// Joins the alternatives that compare one value with constants, so that it is computed only once.
/// Those of plain fields are joined only if they would be too many.
fn listed(alternatives: Vec<Condition>) -> Vec<Condition> {
    let (mut row, mut lists) = (Vec::new(), BTreeMap::<Term, Vec<Vec<u8>>>::new());
    for alternative in alternatives {
        if let Condition::Value(test) = &alternative
            && let (term, Test::Constants(Relation::Among, values)) = &**test
        {
            lists.entry(term.clone()).or_default().extend_from_slice(values);
        } else {
            row.push(alternative);
        }
    }
    row.extend(lists.into_iter().map(|(term, values)| term.among(values)));
    if row.len() > EXPRESSION_QUESTIONS_MAX { Condition::listed(&row) } else { row }
}

/// Returns the condition that a client is in a class, which may be one of Kea's own.
pub(super) fn member(name: &str) -> Condition {
    match name {
        "ALL" => Condition::All(Vec::new()),
        // Kea has this class for the clients of one server of a pair. Here all members serve all
        // clients.
        _ if name.starts_with("HA_") => Condition::All(Vec::new()),
        "KNOWN" => Condition::Known,
        "UNKNOWN" => Condition::Known.not(),
        "BOOTP" => Condition::Exists(Field::new("option.53", Kind::Any)).not(),
        _ => match name.strip_prefix("VENDOR_CLASS_") {
            Some(identifier) => {
                let field = Field::new("option.vendor-class-identifier", Kind::Any).whole();
                Condition::Is(field, Relation::Among, vec![identifier.into()])
            }
            None => Condition::Member(name.to_owned()),
        },
    }
}

/// Returns the first characters.
fn start(text: &str) -> String {
    text.chars().take(20).collect()
}
