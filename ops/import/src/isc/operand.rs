//! The values in dhcpd's expressions, and its functions on them.

use crate::condition::{Condition, Field, Kind, Relation};
use crate::option_type::hexadecimal;
use crate::term::{Case, Digits, Term};
use std::collections::BTreeMap;

pub(super) type Answer<T> = Result<T, String>;

const ETHERNET: u8 = 1;
const MAC_LEN: usize = 6;

/// The name, offset, length and kind of the header fields (RFC 2131 section 2). `chaddr` is cut to
/// the length of a MAC address, because our field has no padding.
const HEADER: [(&str, i64, i64, Kind); 9] = [
    ("htype", 1, 1, Kind::Number),
    ("hlen", 2, 1, Kind::Number),
    ("hops", 3, 1, Kind::Number),
    ("xid", 4, 4, Kind::Number),
    ("secs", 8, 2, Kind::Number),
    ("flags", 10, 2, Kind::Number),
    ("ciaddr", 12, 4, Kind::Address),
    ("giaddr", 24, 4, Kind::Address),
    ("chaddr", 28, 6, Kind::Octets),
];

/// A value in an expression.
#[derive(Clone, Debug)]
pub(super) enum Operand {
    Data(Term),
    /// Digits. Their context decides whether they are a decimal number or hexadecimal octets.
    Literal(String),
    /// The number in so many leading octets. A shorter value has none.
    Number(Term, u8),
}

impl Operand {
    pub(super) fn data(self) -> Answer<Term> {
        match self {
            Operand::Data(term) => Ok(term),
            Operand::Literal(digits) => {
                hexadecimal(&digits).map(Term::from).ok_or_else(|| unsupported(&digits))
            }
            Operand::Number(..) => Err("Expected octets or text, but found a number.".to_owned()),
        }
    }

    fn number<T: std::str::FromStr>(&self) -> Answer<T> {
        let Operand::Literal(digits) = self else {
            return Err("Leasehold expressions need a constant number here.".to_owned());
        };
        digits.parse().map_err(|_| format!("`{digits}` is not a valid number here."))
    }

    /// Returns the condition that dhcpd's `=` is true.
    pub(super) fn equals(self, other: Operand) -> Answer<Condition> {
        if let Operand::Number(..) = self {
            return self.among(&[other]);
        }
        let (left, right) = (self.data()?, other.data()?);
        Ok(match (left.constant(), right.constant()) {
            (_, Some(value)) => among(&left, vec![value.to_vec()]),
            (Some(value), _) => among(&right, vec![value.to_vec()]),
            // In dhcpd, two missing values are equal.
            _ => left
                .compare(Relation::Among, &right)
                .or(left.exists().not().and(right.exists().not())),
        })
    }

    /// Returns the octets that this value has if it equals a constant. `None` if it never does.
    pub(super) fn octets_for(&self, constant: &Operand) -> Answer<Option<Vec<u8>>> {
        let Operand::Number(_, len) = self else {
            let octets = constant.clone().data()?.constant().map(<[u8]>::to_vec);
            return octets.map(Some).ok_or_else(|| "Expected a constant.".to_owned());
        };
        let Ok(number) = i32::try_from(constant.number::<u64>()?) else {
            return Err("dhcpd reads numbers as signed 32-bit integers, so on a 64-bit system, \
                `extract-int` never equals this number. Check whether the condition ever matched."
                .to_owned());
        };
        let octets = number.to_be_bytes();
        let (excess, kept) = octets.split_at(octets.len() - usize::from(*len));
        Ok(excess.iter().all(|octet| *octet == 0).then(|| kept.to_vec()))
    }

    /// Returns the octets that are compared with those of [`Operand::octets_for`].
    pub(super) fn compared(self) -> Answer<Term> {
        match self {
            Operand::Number(term, len) => term.slice(0, Some(len.into())).bounded(),
            other => other.data(),
        }
    }

    fn among(self, constants: &[Operand]) -> Answer<Condition> {
        let values = constants.iter().map(|constant| self.octets_for(constant));
        let values: Vec<_> = values.collect::<Answer<_>>()?;
        Ok(among(&self.compared()?, values.into_iter().flatten().collect()))
    }
}

pub(super) fn unsupported(name: &str) -> String {
    format!("Leasehold expressions do not support `{name}`.")
}

fn chaddr() -> Term {
    Term::field("chaddr", Kind::Octets)
}

fn htype() -> Term {
    Term::field("htype", Kind::Number)
}

/// Returns dhcpd's `hardware`.
pub(super) fn hardware() -> Term {
    Term::concat([htype(), chaddr()])
}

/// Returns the MAC address for which a part of `hardware` has this value.
pub(super) fn mac_address<'v>(term: &Term, value: &'v [u8]) -> Option<&'v [u8]> {
    let (address, mac) = match term {
        Term::Concat(parts) if parts.len() == 2 && parts[0] == htype() => {
            (&parts[1], value.strip_prefix(&[ETHERNET])?)
        }
        _ => (term, value),
    };
    let part = address.part().filter(|part| part.field.name == "chaddr" && part.start == 0)?;
    (mac.len() == MAC_LEN && part.end.is_none_or(|end| end >= MAC_LEN)).then_some(mac)
}

/// Like [`Term::among`], but writes tests of `hardware` as an operator would.
pub(super) fn among(term: &Term, values: Vec<Vec<u8>>) -> Condition {
    let (mut macs, mut others) = (Vec::new(), Vec::new());
    for value in values {
        match mac_address(term, &value) {
            Some(mac) => macs.push(mac.to_vec()),
            None => others.push(value),
        }
    }
    let others = match term {
        Term::Concat(parts) if parts.len() == 2 && parts[0] == htype() => {
            let mut by_type: BTreeMap<u8, Vec<Vec<u8>>> = BTreeMap::new();
            for value in others.iter().filter(|value| value.len() > 1) {
                by_type.entry(value[0]).or_default().push(value[1..].to_vec());
            }
            let each = |(kind, rest)| htype().among(vec![vec![kind]]).and(parts[1].among(rest));
            Condition::any(by_type.into_iter().map(each))
        }
        _ => term.among(others),
    };
    chaddr().among(macs).or(others)
}

/// Returns the condition that a value exists and is not empty. Clients do not send empty fields.
pub(super) fn is_nonempty(value: &Term) -> Condition {
    fn may_be_empty(value: &Term) -> bool {
        match value {
            Term::Constant(octets) => octets.is_empty(),
            Term::Slice(inner, ..0, None) | Term::Slice(inner, 0, Some(1..)) => may_be_empty(inner),
            Term::Slice(..) => value.fixed_len().is_none_or(|len| len == 0),
            Term::Hex(inner, _) | Term::Digits(inner, _) | Term::Cased(inner, _) => {
                may_be_empty(inner)
            }
            Term::Concat(parts) => parts.iter().all(may_be_empty),
            Term::First(choices) => choices.iter().any(may_be_empty),
            Term::Absent | Term::Field(_) | Term::Address => false,
        }
    }
    let is_empty =
        if may_be_empty(value) { value.among(vec![Vec::new()]) } else { Condition::NEVER };
    value.exists().and(is_empty.not())
}

/// Applies one of dhcpd's functions.
pub(super) fn call(name: &str, arguments: Vec<Operand>) -> Answer<Operand> {
    let data = |argument: &Operand| argument.clone().data();
    let all = || arguments.iter().map(data).collect::<Answer<Vec<Term>>>();
    let offset = |argument: &Operand| argument.number::<u32>().map(i64::from);
    let term = match (name, &arguments[..]) {
        ("substring", [inner, start, len]) => {
            data(inner)?.slice(offset(start)?, Some(offset(start)? + offset(len)?))
        }
        ("suffix", [inner, len]) => suffix(data(inner)?, offset(len)?),
        ("extract-int", [inner, bits]) => return Ok(Operand::Number(data(inner)?, width(bits)?)),
        ("encode-int", [number, bits]) => encode(number, width(bits)?)?,
        ("binary-to-ascii", [base, bits, separator, inner]) => {
            let (base, bits, separator) = (base.number()?, bits.number()?, data(separator)?);
            let notation = separator.constant().and_then(|text| Digits::new(base, bits, text));
            let reason = "`binary-to-ascii` needs a constant separator, a base from 2 to 16 and a \
                width of 8, 16 or 32 bits.";
            data(inner)?.digits(notation.ok_or(reason)?)
        }
        ("packet", [start, len]) => packet(offset(start)?, offset(len)?)?,
        ("reverse", [width, inner]) => reverse(data(inner)?, width.number()?)?,
        ("pick-first-value" | "pick", _) => Term::first(all()?),
        ("concat", _) => joined(all()?),
        ("lcase", [inner]) => data(inner)?.cased(Case::Lower),
        ("ucase", [inner]) => data(inner)?.cased(Case::Upper),
        // The first relay agent is the one nearest to the client.
        ("v6relay", [relay, inner]) if relay.number() == Ok(1) => {
            let is_option = |field: &Field| field.name.starts_with("option6.");
            let inner = Some(data(inner)?).filter(|inner| inner.reads_only(&is_option));
            inner.ok_or_else(|| unsupported(name))?.replacing(&|field| {
                Some(Term::field(field.name.replace("option6.", "relay6."), Kind::Any))
            })
        }
        _ => return Err(unsupported(name)),
    };
    term.bounded().map(Operand::Data)
}

fn width(bits: &Operand) -> Answer<u8> {
    match bits.number()? {
        bits @ (8 | 16 | 32) => Ok(bits / 8),
        _ => Err("An integer must have 8, 16 or 32 bits.".to_owned()),
    }
}

fn encode(number: &Operand, len: u8) -> Answer<Term> {
    let octets = match number {
        Operand::Number(inner, own) if inner.fixed_len() >= Some(usize::from(*own)) => {
            Term::concat([vec![0; 4].into(), number.clone().compared()?])
        }
        Operand::Number(..) => {
            return Err(
                "Leasehold expressions support `encode-int` only for constants and header fields."
                    .to_owned(),
            );
        }
        _ => number.number::<i64>()?.to_be_bytes().to_vec().into(),
    };
    Ok(octets.slice(-i64::from(len), None))
}

fn packet(start: i64, len: i64) -> Answer<Term> {
    let field = HEADER.iter().find(|(_, from, own, _)| *from <= start && start + len <= from + own);
    let (name, from, _, kind) =
        field.ok_or("Leasehold expressions cannot read this part of `packet`.")?;
    Ok(Term::field(*name, *kind).slice(start - from, Some(start - from + len)))
}

fn reverse(inner: Term, width: u8) -> Answer<Term> {
    let len = if inner == Term::Address { Some(4) } else { inner.fixed_len() };
    let len = len.and_then(|len| u8::try_from(len).ok()).filter(|_| width > 0);
    let len = len.ok_or("Leasehold expressions can only reverse a value of a fixed length.")?;
    if !len.is_multiple_of(width) {
        return Ok(Term::Absent);
    }
    let starts = (0..len).step_by(width.into()).rev().map(i64::from);
    Ok(Term::concat(starts.map(|at| inner.clone().slice(at, Some(at + i64::from(width))))))
}

/// Also recognizes `suffix(concat("0", binary-to-ascii(16, 8, "", OCTET)), 2)` for an octet of the
/// MAC address, which is how dhcpd.conf pads it to two digits.
fn suffix(inner: Term, len: i64) -> Term {
    if let Term::Concat(parts) = &inner
        && let [Term::Constant(padding), Term::Digits(octet, notation)] = &parts[..]
        && len == 2
        && padding.ends_with(b"0")
        && notation.is_hexadecimal_octets()
        && mac_range(octet).is_some_and(|(start, end)| end == start + 1)
    {
        return octet.clone().hex(b"");
    }
    if len == 0 { inner.slice(0, Some(0)) } else { inner.slice(-len, None) }
}

fn mac_range(term: &Term) -> Option<(i64, i64)> {
    match term {
        Term::Slice(inner, start @ 0.., Some(end @ 0..=6)) if **inner == chaddr() => {
            Some((*start, *end))
        }
        _ => None,
    }
}

/// Concatenates values, and joins the padded digits of adjacent octets of the MAC address.
fn joined(arguments: Vec<Term>) -> Term {
    let parts = match Term::concat(arguments) {
        Term::Concat(parts) => parts,
        other => return other,
    };
    let mut row: Vec<Term> = Vec::new();
    for part in parts {
        let (taken, separator) =
            row.last().and_then(Term::constant).map_or((1, &[][..]), |text| (2, text));
        let range = |term: &Term| match term {
            Term::Hex(octets, own) => {
                mac_range(octets).filter(|(start, end)| *end == start + 1 || own == separator)
            }
            _ => None,
        };
        let kept = row.len().saturating_sub(taken);
        match row.get(kept).and_then(range).zip(range(&part)) {
            Some(((start, middle), (next, end))) if middle == next => {
                let both = chaddr().slice(start, Some(end)).hex(separator);
                row.splice(kept.., [both]);
            }
            _ => row.push(part),
        }
    }
    Term::concat(row)
}
