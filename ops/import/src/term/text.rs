//! The text of values, and the limits on their size.

use super::{Case, Digits, Term};
use crate::condition::{Kind, octets, quoted};
use crate::limits::CONSTANT_LEN_MAX;
use crate::toml_text::section;
use ops_config::limits::{VALUE_DEPTH_MAX, VALUE_OPERATIONS_MAX};
use serde_json::{Value, json};
use server_wire::PART_LEN_MAX;

const TOO_COMPLEX: &str = "The value is too complex for a single expression.";
const TOO_LONG: &str = "The value is too long for an expression.";

impl Term {
    /// Returns the term if network.toml has room for it. Parsers call this after each step, so that
    /// hostile input cannot build a large or deep tree.
    ///
    /// # Errors
    /// It is too large. The text is for the operator.
    pub(crate) fn bounded(self) -> Result<Term, String> {
        self.check().map(|()| self)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        let is_long = |term: &Term| match term {
            Term::Constant(text) | Term::Hex(_, text) => text.len() > PART_LEN_MAX,
            Term::Digits(_, notation) => notation.separator.len() > PART_LEN_MAX,
            _ => false,
        };
        match self {
            Term::Constant(octets) if octets.len() <= CONSTANT_LEN_MAX => Ok(()),
            _ if self.contains(&is_long) => Err(TOO_LONG.to_owned()),
            _ if self.operations() > VALUE_OPERATIONS_MAX || self.depth() > VALUE_DEPTH_MAX => {
                Err(TOO_COMPLEX.to_owned())
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn operations(&self) -> usize {
        let own = self.arguments().len().saturating_sub(1).max(1);
        own + self.arguments().iter().map(Term::operations).sum::<usize>()
    }

    /// Returns the most results that are pending while the server computes it.
    fn depth(&self) -> usize {
        let arguments = self.arguments().iter().enumerate();
        arguments.map(|(position, inner)| position.min(1) + inner.depth()).max().unwrap_or(1)
    }

    /// Returns the table that replaces a constant in options, boot fields and DNS names.
    pub(crate) fn compute(&self) -> Value {
        json!({"compute": self.text()})
    }

    /// Checks that `config check` accepts this value for a key in a table, such as `file` in `boot`.
    ///
    /// # Errors
    /// It does not. The text has the reason.
    pub(crate) fn check_setting(&self, table: &str, key: &str) -> Result<(), String> {
        // The names of options may need definitions, and make no difference here.
        let neutral = self.replacing(&|field| {
            (field.kind == Kind::Any).then(|| Term::field("network", Kind::Any))
        });
        let mut text = String::new();
        section(&mut text, &format!("[{table}]"), &[(key, neutral.compute())]);
        ops_config::network("", &text).map(drop).map_err(|error| {
            let error = error.to_string();
            let reason = error.split_once("compute: ").map_or(&error[..], |(_, reason)| reason);
            format!("Leasehold cannot compute this value: {}.", reason.trim_end())
        })
    }

    pub(crate) fn text(&self) -> String {
        let row = |terms: &[Term], separator| {
            terms.iter().map(Term::text).collect::<Vec<_>>().join(separator)
        };
        match self {
            // The language has no literal for this. One octet is not a 16-bit number.
            Term::Absent => r#"digits(0x00, 10, 16, "")"#.to_owned(),
            Term::Constant(value) => octets(value),
            Term::Field(field) => field.name.clone(),
            Term::Address => "address".to_owned(),
            Term::Slice(inner, start, end) => {
                let end = end.map(|end| end.to_string()).unwrap_or_default();
                match **inner {
                    Term::Concat(_) => format!("({})[{start}..{end}]", inner.text()),
                    _ => format!("{}[{start}..{end}]", inner.text()),
                }
            }
            Term::Concat(parts) => row(parts, " + "),
            Term::First(choices) => format!("first({})", row(choices, ", ")),
            Term::Hex(inner, separator) => format!("hex({}, {})", inner.text(), quoted(separator)),
            Term::Digits(inner, Digits { base, bits, separator }) => {
                format!("digits({}, {base}, {bits}, {})", inner.text(), quoted(separator))
            }
            Term::Cased(inner, Case::Lower) => format!("lower({})", inner.text()),
            Term::Cased(inner, Case::Upper) => format!("upper({})", inner.text()),
        }
    }
}
