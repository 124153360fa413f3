//! Values in expressions.

use super::Fault;
use super::lexer::{Lexer, Token};
use super::names::{Kind, MESSAGE_TYPES};
use crate::value;
use replication_ledger::Range6;

/// A value for a comparison.
pub(super) enum Literal {
    /// Octets.
    Octets(Vec<u8>),
    /// The numbers from the first to the last one.
    Span(u32, u32),
    /// IPv6 addresses.
    Range6(Range6),
}

/// Returns the numbers that are in an order relation with another one. `None` if there are none.
type Span = fn(u32) -> Option<(u32, u32)>;

/// The signs of order, with the numbers that they select.
pub(super) const ORDERS: [(&str, Span); 4] = [
    ("<", |number| Some((0, number.checked_sub(1)?))),
    ("<=", |number| Some((0, number))),
    (">", |number| Some((number.checked_add(1)?, u32::MAX))),
    (">=", |number| Some((number, u32::MAX))),
];

/// Parses a value for a comparison with a field of this kind.
pub(super) fn read(lexer: &mut Lexer<'_>, kind: Kind) -> Result<Literal, Fault> {
    let fault = || lexer.fault(wanted(kind));
    let literal = match lexer.token() {
        Token::Text(octets) => Literal::Octets(octets),
        Token::Word(word) => in_word(word, kind).ok_or_else(fault)?,
        Token::Sign(_) | Token::End => return Err(fault()),
    };
    let fits = match (&literal, kind) {
        (
            Literal::Octets(_),
            Kind::Number | Kind::MessageType | Kind::Address | Kind::Address6 | Kind::EitherAddress,
        ) => false,
        (Literal::Span(..), Kind::Octets | Kind::Text | Kind::Address6) => false,
        (_, _) => true,
    };
    if !fits {
        return Err(fault());
    }
    lexer.step()?;
    Ok(literal)
}

/// Parses octets.
pub(super) fn octets(lexer: &mut Lexer<'_>, kind: Kind) -> Result<Vec<u8>, Fault> {
    let fault = lexer.fault("expected a byte string, such as 0x0102ff, 01:02:ff or text in quotes");
    // Parts of any field are octets, even if the whole value is a number.
    let kind = if kind == Kind::Text { kind } else { Kind::Octets };
    match read(lexer, kind) {
        Ok(Literal::Octets(octets)) => Ok(octets),
        _ => Err(fault),
    }
}

/// Parses one number or address.
pub(super) fn number(lexer: &mut Lexer<'_>, kind: Kind) -> Result<u32, Fault> {
    let fault = lexer.fault("expected a number or an address");
    if matches!(kind, Kind::Octets | Kind::Text | Kind::Address6) {
        return Err(lexer.fault(
            "this field cannot be compared using `<` or `>`; expected `=`, `in` or `starts-with`",
        ));
    }
    match read(lexer, kind) {
        Ok(Literal::Span(first, last)) if first == last => Ok(first),
        _ => Err(fault),
    }
}

fn in_word(word: &str, kind: Kind) -> Option<Literal> {
    let by_name = MESSAGE_TYPES.iter().find(|(name, _)| *name == word);
    if let Some((_, number)) = by_name.filter(|_| kind == Kind::MessageType) {
        return Some(Literal::Span(*number, *number));
    }
    if let Some(digits) = word.strip_prefix("0x") {
        return match kind {
            Kind::Number | Kind::MessageType => {
                let number = digits.bytes().all(|digit| digit.is_ascii_hexdigit());
                let number = number.then(|| u32::from_str_radix(digits, 16).ok())??;
                Some(Literal::Span(number, number))
            }
            _ => value::hex(digits).ok().map(|octets| Literal::Octets(octets.to_vec())),
        };
    }
    if value::is_ipv6(word) && matches!(kind, Kind::Address6 | Kind::EitherAddress) {
        return value::range6(word).ok().map(Literal::Range6);
    }
    if word.contains(':') {
        let pairs = word.split(':').all(|pair| pair.len() == 2);
        return value::hex(word).ok().filter(|_| pairs).map(|o| Literal::Octets(o.to_vec()));
    }
    if word.bytes().all(|digit| digit.is_ascii_digit()) {
        let number = word.parse().ok()?;
        let is_address = matches!(kind, Kind::Address | Kind::EitherAddress);
        return (!is_address).then_some(Literal::Span(number, number));
    }
    let is_address = word.starts_with(|c: char| c.is_ascii_digit()) && kind != Kind::Number;
    let range = is_address.then(|| value::range(word).ok())??;
    Some(Literal::Span(range.first.into(), range.last.into()))
}

fn wanted(kind: Kind) -> &'static str {
    match kind {
        Kind::Number => "expected a number",
        Kind::MessageType => {
            "expected discover, request, decline, release, inform or a numeric message type"
        }
        Kind::Address6 => "expected an IPv6 address, a range of addresses or a prefix",
        Kind::Address | Kind::EitherAddress => {
            "expected an address, a range of addresses or a prefix"
        }
        Kind::Octets => "expected a byte string, such as 00:16:3e, 0x00163e or text in quotes",
        Kind::Text => "expected text in quotes",
        Kind::Any => {
            "expected text in quotes, a number, hex bytes (0x0102ff or 01:02:ff), an address or \
             a prefix"
        }
    }
}

/// Joins overlapping and adjacent spans. Returns them sorted.
pub(super) fn joined<T: Copy + Ord>(mut spans: Vec<(T, T)>) -> Vec<(T, T)> {
    spans.sort_unstable();
    let mut apart: Vec<(T, T)> = Vec::new();
    for (first, last) in spans {
        match apart.last_mut() {
            Some((_, end)) if first <= *end => *end = last.max(*end),
            _ => apart.push((first, last)),
        }
    }
    apart
}
