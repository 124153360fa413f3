//! Expressions of Kea (`test`), as conditions of our language.
//!
//! In Kea, a missing option is an empty text. Here it has no value.

use super::options::Dictionary;
use super::{Family, Importer};
use crate::condition::{Condition, Field, Kind, Part, Relation};
use crate::limits::DEPTH_MAX;
use crate::names::{option_code, relay_code, relay_field};
use crate::option_type::hexadecimal;
use crate::options::Definitions;
use crate::v6::options as options6;
use crate::v6::vendor::ENTERPRISE_LEN;
use server_wire::v6::OptionCode;

/// A value in an expression.
#[derive(Clone, Debug)]
pub(super) enum Data {
    Part(Part),
    Constant(Vec<u8>),
    /// A one-octet header field after some zero octets. Kea widens such fields to four octets.
    Widened {
        zeros: usize,
        octet: Part,
    },
    /// The result of `hexstring`. Its digits are in lower case, unless `ucase` converted them.
    Hexadecimal {
        inner: Box<Data>,
        separator: Vec<u8>,
        is_upper: bool,
    },
    /// The argument of `lcase` or `ucase`, and that conversion.
    Folded(Box<Data>, Fold),
}

type Fold = fn(&[u8]) -> Vec<u8>;
type Answer<T> = Result<T, String>;

/// The reader of one expression.
pub(super) struct ExpressionReader<'t> {
    rest: &'t str,
    definitions: &'t Definitions,
    dictionary: &'t Dictionary,
    depth: usize,
    is_ipv6: bool,
    /// True if Kea has not yet decoded option 43 and the site-specific options.
    is_early: bool,
}

/// An option or a sub-option in an expression.
struct OptionField {
    field: Field,
    /// True if `.text` returns its value.
    is_string: bool,
}

/// Fields of the header. The interface and the addresses of the datagram have no names here.
const FIELDS: &[(&str, &str, Kind)] = &[
    ("pkt4.mac", "chaddr", Kind::Octets),
    ("pkt4.ciaddr", "ciaddr", Kind::Address),
    ("pkt4.giaddr", "giaddr", Kind::Address),
    ("pkt4.transid", "xid", Kind::Number),
];

/// Header fields that have one octet on the wire.
const WIDENED_FIELDS: &[(&str, &str)] =
    &[("pkt4.hlen", "hlen"), ("pkt4.htype", "htype"), ("pkt4.msgtype", "message-type")];

/// The length of every number in a Kea expression, in octets.
const NUMBER_LEN: usize = 4;

const FOLDS: [(&str, Fold); 2] =
    [("lcase", <[u8]>::to_ascii_lowercase), ("ucase", <[u8]>::to_ascii_uppercase)];

const ONLY_CONSTANTS: &str = "Leasehold expressions can only compare a field with a constant.";

const NOT_A_STRING: &str = "Kea has not decoded this option as a string, so `.text` returned a \
    formatted description instead of its octets. Check whether the test ever matched, and use \
    `.hex` to compare the octets.";
const NO_SUB_OPTIONS: &str = "Kea either had not decoded the sub-options of this option when it \
    evaluated the test, or decodes them in a format that Leasehold expressions do not support. \
    Check whether the test ever matched.";

/// The option space of option 82.
const RELAY_SPACE: &str = "dhcp-agent-options-space";

impl Data {
    pub(super) fn equals(self, value: Vec<u8>) -> Answer<Condition> {
        match self {
            Data::Part(part) if is_whole_number(&part) && value.len() != NUMBER_LEN => {
                Ok(Condition::NEVER)
            }
            Data::Part(part) if value.is_empty() => {
                let absent = Condition::Exists(part.field.clone()).not();
                Ok(Condition::Any(vec![absent, part.among(vec![value])]))
            }
            Data::Part(part) => Ok(part.among(vec![value])),
            Data::Widened { zeros, octet } => Ok(match value.split_last() {
                Some((last, padding)) if padding == vec![0; zeros] => {
                    octet.among(vec![vec![*last]])
                }
                _ => Condition::NEVER,
            }),
            Data::Hexadecimal { inner, separator, is_upper } => {
                match from_hexstring(&value, &separator, is_upper) {
                    Some(octets) => inner.equals(octets),
                    None => Ok(Condition::NEVER),
                }
            }
            Data::Folded(_, fold) if fold(&value) != value => Ok(Condition::NEVER),
            Data::Folded(inner, _) => inner.equals(value),
            Data::Constant(_) => Err(ONLY_CONSTANTS.to_owned()),
        }
    }

    fn slice(self, start: usize, len: Option<usize>) -> Answer<Data> {
        match self {
            Data::Part(part) => Ok(Data::Part(part.slice(start, len))),
            Data::Widened { zeros, octet } => {
                let end = len.map_or(usize::MAX, |len| start.saturating_add(len));
                let kept_zeros = end.min(zeros).saturating_sub(start);
                Ok(match (start..end).contains(&zeros) {
                    true => Data::Widened { zeros: kept_zeros, octet },
                    false => Data::Constant(vec![0; kept_zeros]),
                })
            }
            Data::Folded(inner, fold) => Ok(inner.slice(start, len)?.folded(fold)),
            _ => Err("Leasehold expressions support `substring` only on DHCP packet fields and \
                options."
                .to_owned()),
        }
    }

    fn folded(self, fold: Fold) -> Data {
        let inner = match self {
            Data::Constant(value) => return Data::Constant(fold(&value)),
            Data::Part(part) => Data::Part(Part { ignores_case: true, ..part }),
            Data::Widened { zeros, octet } => {
                Data::Widened { zeros, octet: Part { ignores_case: true, ..octet } }
            }
            Data::Folded(inner, _) => *inner,
            Data::Hexadecimal { inner, separator, .. } => {
                let is_upper = fold(b"a") == b"A";
                return Data::Hexadecimal { inner, separator: fold(&separator), is_upper };
            }
        };
        Data::Folded(Box::new(inner), fold)
    }
}

/// True for a part that Leasehold compares as a number, so that leading zeros would not count.
fn is_whole_number(part: &Part) -> bool {
    part.field.kind == Kind::Number && (part.start, part.end) == (0, None)
}

/// Returns the octets for which `hexstring` writes exactly this text, if there are any.
fn from_hexstring(text: &[u8], separator: &[u8], is_upper: bool) -> Option<Vec<u8>> {
    let digits = if is_upper { b"0123456789ABCDEF" } else { b"0123456789abcdef" };
    let value_of = |digit: &u8| (0u8..).zip(digits).find(|(_, known)| *known == digit);
    let mut octets = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        if !octets.is_empty() {
            rest = rest.strip_prefix(separator)?;
        }
        let [high, low, tail @ ..] = rest else { return None };
        octets.push(value_of(high)?.0 << 4 | value_of(low)?.0);
        rest = tail;
    }
    Some(octets)
}

impl<'t> ExpressionReader<'t> {
    pub(super) fn new(text: &'t str, importer: &'t Importer<'_>) -> Self {
        ExpressionReader {
            rest: text,
            definitions: &importer.out.network.definitions,
            dictionary: &importer.dictionary,
            depth: 0,
            is_ipv6: importer.family == Family::V6,
            is_early: false,
        }
    }

    /// Reads a test that Kea may evaluate as soon as a message arrives.
    pub(super) fn early(self, is_early: bool) -> Self {
        ExpressionReader { is_early, ..self }
    }

    /// Parses a condition.
    ///
    /// # Errors
    /// Our language has no equivalent. The text has the reason.
    pub(super) fn condition(mut self) -> Answer<Condition> {
        let condition = self.any()?;
        match self.rest.trim() {
            "" => Ok(condition),
            rest => Err(format!("Unexpected `{}`.", start(rest))),
        }
    }

    /// Parses a value.
    ///
    /// # Errors
    /// Our language has no equivalent. The text has the reason.
    pub(super) fn data(mut self) -> Answer<Data> {
        let data = self.operand()?;
        if self.rest.trim().is_empty() { Ok(data) } else { Err("Expected a single value.".into()) }
    }

    fn any(&mut self) -> Answer<Condition> {
        let mut row = vec![self.all()?];
        while self.takes_word("or") || self.takes_word("sor") {
            row.push(self.all()?);
        }
        Ok(if row.len() == 1 { row.remove(0) } else { Condition::Any(row) })
    }

    fn all(&mut self) -> Answer<Condition> {
        let mut row = vec![self.one()?];
        while self.takes_word("and") || self.takes_word("sand") {
            row.push(self.one()?);
        }
        Ok(if row.len() == 1 { row.remove(0) } else { Condition::All(row) })
    }

    fn one(&mut self) -> Answer<Condition> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err("The expression is nested too deeply.".to_owned());
        }
        let condition = if self.takes_word("not") {
            self.one()?.not()
        } else if self.takes("(") {
            let inner = self.any()?;
            self.need(")")?;
            inner
        } else if self.takes_call("member") {
            let name = self.quoted()?;
            self.need(")")?;
            member(&name)
        } else {
            self.comparison()?
        };
        self.depth -= 1;
        Ok(condition)
    }

    fn comparison(&mut self) -> Answer<Condition> {
        let left = match self.field_or_existence()? {
            Ok(condition) => return Ok(condition),
            Err(data) => data,
        };
        self.need("==")?;
        match (left, self.operand()?) {
            (Data::Constant(left), Data::Constant(right)) => {
                Ok(if left == right { Condition::ALWAYS } else { Condition::NEVER })
            }
            (data, Data::Constant(value)) | (Data::Constant(value), data) => data.equals(value),
            _ => Err(ONLY_CONSTANTS.to_owned()),
        }
    }

    /// Parses `option[60].exists`, or a value.
    fn field_or_existence(&mut self) -> Answer<Result<Condition, Data>> {
        self.rest = self.rest.trim_start();
        let before = self.rest;
        if let Some(OptionField { field, .. }) = self.field()? {
            if self.takes(".exists") {
                return Ok(Ok(Condition::Exists(field)));
            }
            self.rest = before;
        }
        self.operand().map(Err)
    }

    fn operand(&mut self) -> Answer<Data> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err("The expression is nested too deeply.".to_owned());
        }
        let mut data = self.single()?;
        while self.takes("+") {
            match (&mut data, self.single()?) {
                (Data::Constant(octets), Data::Constant(more)) => octets.extend(more),
                _ => return Err("Leasehold expressions cannot concatenate values.".to_owned()),
            }
        }
        self.depth -= 1;
        Ok(data)
    }

    fn single(&mut self) -> Answer<Data> {
        self.rest = self.rest.trim_start();
        if self.rest.starts_with('\'') {
            return self.quoted().map(|text| Data::Constant(text.into_bytes()));
        }
        if let Some(OptionField { field, is_string }) = self.field()? {
            let is_first_text = self.is_ipv6 && (self.takes(".data[0]") || self.takes(".data"));
            if is_first_text && self.takes("[") {
                return Err(
                    "Expressions can access only the first data item (index 0) of a vendor class \
                     option."
                        .to_owned(),
                );
            }
            if self.rest.starts_with(".text") && !is_string {
                return Err(NOT_A_STRING.to_owned());
            }
            if is_first_text || self.takes(".hex") || self.takes(".text") {
                return Ok(Data::Part(field.whole()));
            }
            return Err("Only the `.hex` or `.text` value of an option can be imported.".to_owned());
        }
        if self.takes_call("substring") {
            let inner = self.operand()?;
            self.need(",")?;
            let start = self.word().parse().map_err(|_| {
                "A substring with a negative offset cannot be imported in this \
                    expression."
            })?;
            self.need(",")?;
            let len = match self.word() {
                "all" => None,
                number => Some(number.parse().map_err(|_| {
                    "A substring with a negative length cannot be imported in this \
                            expression."
                })?),
            };
            self.need(")")?;
            return inner.slice(start, len);
        }
        if let Some((_, fold)) = FOLDS.into_iter().find(|(name, _)| self.takes_call(name)) {
            let inner = self.operand()?;
            self.need(")")?;
            return Ok(inner.folded(fold));
        }
        if self.takes_call("hexstring") {
            let inner = self.operand()?;
            self.need(",")?;
            let separator = self.quoted()?;
            self.need(")")?;
            return match inner {
                Data::Part(_) | Data::Widened { .. } => Ok(Data::Hexadecimal {
                    inner: Box::new(inner),
                    separator: separator.into_bytes(),
                    is_upper: false,
                }),
                _ => {
                    Err("`hexstring` can be imported only if its argument is a DHCP packet field \
                    or option."
                        .to_owned())
                }
            };
        }
        if self.is_ipv6
            && let Some(part) = self.part6()
        {
            return Ok(Data::Part(part));
        }
        let word = self.word();
        if let Ok(address) = word.parse::<std::net::Ipv6Addr>() {
            return Ok(Data::Constant(address.octets().to_vec()));
        }
        if let Some((_, name, kind)) = FIELDS.iter().find(|(old, ..)| *old == word) {
            return Ok(Data::Part(Field::new(*name, *kind).whole()));
        }
        if let Some((_, name)) = WIDENED_FIELDS.iter().find(|(old, _)| *old == word) {
            let octet = Field::new(*name, Kind::Number).whole();
            return Ok(Data::Widened { zeros: NUMBER_LEN - 1, octet });
        }
        if let Some(octets) = word.strip_prefix("0x").and_then(hexadecimal) {
            return Ok(Data::Constant(octets));
        }
        if let Ok(address) = word.parse::<std::net::Ipv4Addr>() {
            return Ok(Data::Constant(address.octets().to_vec()));
        }
        if let Ok(number) = word.parse::<u32>() {
            return Ok(Data::Constant(number.to_be_bytes().to_vec()));
        }
        Err(match word {
            "" => "Expected a value.".to_owned(),
            word => format!("Leasehold expressions do not support `{}`.", start(word)),
        })
    }

    /// Parses `option[60]`, `option[43].option[1]`, `relay4[1]`, `vendor[4491]` or
    /// `vendor[4491].option[1]`.
    fn field(&mut self) -> Answer<Option<OptionField>> {
        if self.is_ipv6 {
            return self.field6();
        }
        let dictionary = self.dictionary;
        let is_string = |space: &str, code: u8| dictionary.is_string(space, code.into());
        let found = |name: String, is_string| {
            Ok(Some(OptionField { field: Field::new(name, Kind::Any), is_string }))
        };
        if self.takes("relay4[") {
            let code = relay_code(self.index()?)
                .ok_or("The expression refers to an unknown sub-option.")?;
            return found(relay_field(code), is_string(RELAY_SPACE, code));
        }
        if self.takes("vendor[") {
            let enterprise: u32 =
                self.index()?.parse().map_err(|_| "Expected an enterprise number.")?;
            // In Kea, the enterprise number 0 stands for any.
            return match (enterprise, self.inner_option()?) {
                (0, None) => found("option.125".to_owned(), false),
                (0, Some(_)) => Err("A vendor sub-option needs an enterprise number.".to_owned()),
                (_, None) => found(format!("option.125.{enterprise}"), false),
                (_, Some(code)) => found(
                    format!("option.125.{enterprise}.{code}"),
                    is_string(&format!("vendor-{enterprise}"), code),
                ),
            };
        }
        if !self.takes("option[") {
            return Ok(None);
        }
        let name = self.index()?;
        let code: u8 = name
            .parse()
            .ok()
            .or_else(|| option_code(name))
            .ok_or("The expression refers to an unknown option.")?;
        // Kea defers decoding these options, because a class can redefine them.
        let is_decoded = !(self.is_early && matches!(code, 43 | 224..=254));
        match self.inner_option()? {
            Some(inner) if code == 82 => found(relay_field(inner), is_string(RELAY_SPACE, inner)),
            Some(inner) => match dictionary.sub_option_space(code) {
                Some(space) if is_decoded && !matches!(code, 124 | 125) => {
                    found(format!("option.{code}.{inner}"), is_string(&space, inner))
                }
                _ => Err(NO_SUB_OPTIONS.to_owned()),
            },
            None => found(
                format!("option.{}", self.definitions.name(code)),
                is_decoded && is_string("dhcp4", code),
            ),
        }
    }

    /// Parses a link-address or an enterprise number.
    fn part6(&mut self) -> Option<Part> {
        if self.takes("relay6[-1].linkaddr") || self.takes("relay6[0].linkaddr") {
            return Some(Field::new("link-address", Kind::Address6).whole());
        }
        let numbers = [
            ("vendor.enterprise", OptionCode::VENDOR_OPTS),
            ("vendor-class.enterprise", OptionCode::VENDOR_CLASS),
        ];
        let (_, code) = numbers.into_iter().find(|(old, _)| self.takes(old))?;
        Some(options6::field("option6", code.0).whole().slice(0, Some(ENTERPRISE_LEN)))
    }

    /// Parses `option[15]`, `relay6[0].option[37]`, or a field for [`crate::v6::vendor`]. The
    /// importer reports that our `relay6` is the relay agent nearest to the client.
    fn field6(&mut self) -> Answer<Option<OptionField>> {
        let vendors = [("vendor-class[", "option.124"), ("vendor[", "option.125")];
        if let Some((_, option)) = vendors.into_iter().find(|(old, _)| self.takes(old)) {
            let enterprise = self.index()?.replace('*', "0");
            let mut name = format!("{option}.{enterprise}");
            let mut is_string = false;
            if self.takes(".option[") {
                let code = self.index()?;
                let space = format!("vendor-{enterprise}");
                is_string = code.parse().is_ok_and(|code| self.dictionary.is_string(&space, code));
                name = format!("{name}.{code}");
            }
            return Ok(Some(OptionField { field: Field::new(name, Kind::Any), is_string }));
        }
        let layers = [
            ("option[", "option6"),
            ("relay6[-1].option[", "relay6"),
            ("relay6[0].option[", "relay6"),
        ];
        let Some((_, layer)) = layers.into_iter().find(|(old, _)| self.takes(old)) else {
            return Ok(None);
        };
        let name = self.index()?;
        let code = name.parse().ok().or_else(|| options6::option_code(name));
        let code = code.ok_or("The expression refers to an unknown option.")?;
        let is_string = self.dictionary.is_string("dhcp6", code);
        Ok(Some(OptionField { field: options6::field(layer, code), is_string }))
    }

    fn inner_option(&mut self) -> Answer<Option<u8>> {
        match self.takes(".option[") {
            true => self.index()?.parse().map(Some).map_err(|_| {
                "Sub-options in an expression must \
                    be specified by numeric code."
                    .into()
            }),
            false => Ok(None),
        }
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
