//! Definitions of options in dhcpd.conf, and values of options.

use super::encapsulation::Encapsulation;
use super::lexer::Token;
use super::statement::Statement;
use crate::names::{option_code, relay_code};
use crate::option_type::{Atom, Given, Repeat, ValueType};
use crate::v6::options as options6;
use server_wire::{Format, OptionCode};
use std::collections::{BTreeMap, BTreeSet};

/// The space of standard options.
pub(super) const DHCP: &str = "dhcp";
/// The space of standard DHCPv6 options.
pub(super) const DHCP6: &str = "dhcp6";
/// The space of option 82.
pub(super) const AGENT: &str = "agent";
/// The space in which an enterprise number has a space of its own (option 125).
pub(super) const ENTERPRISES: &str = "vendor";
/// The same for option 17 of DHCPv6.
pub(super) const ENTERPRISES6: &str = "vsio";

/// An option that dhcpd.conf can name.
#[derive(Clone, Debug)]
pub(super) struct KnownOption {
    pub(super) space: String,
    pub(super) code: u32,
    pub(super) value_type: ValueType,
    /// The space whose options are its value.
    pub(super) encapsulates: Option<String>,
}

/// The place in which the options of a space are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Carrier {
    /// The value of an option.
    Option(u8),
    /// Option 125, for an enterprise number.
    Enterprise(u32),
}

/// The octets of a code and of a length in a space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Widths {
    pub(super) code: usize,
    pub(super) length: usize,
}

impl Widths {
    /// The widths of the blocks in option 125.
    pub(super) const ENTERPRISES: Widths = Widths { code: 4, length: 1 };
}

impl Default for Widths {
    fn default() -> Widths {
        Widths { code: 1, length: 1 }
    }
}

/// Every option by space and name.
#[derive(Default)]
pub(super) struct OptionNames {
    /// True for the configuration of `dhcpd -6`.
    pub(super) is_ipv6: bool,
    own: BTreeMap<(String, String), KnownOption>,
    pub(super) carriers: BTreeMap<String, Carrier>,
    pub(super) encapsulation: Encapsulation,
    pub(super) widths: BTreeMap<String, Widths>,
    /// Spaces that are sent in option 43.
    pub(super) vendor_spaces: BTreeSet<String>,
    /// Spaces whose options are sent by their own codes.
    pub(super) site_spaces: BTreeSet<String>,
}

impl OptionNames {
    /// Parses `option space NAME [code width N] [length width N]`.
    pub(super) fn define_space(&mut self, statement: &Statement<'_>) {
        let width = |of: &str| {
            let at = (3..statement.tokens.len()).find(|at| statement.word(*at) == of)?;
            statement.word(at + 2).parse().ok().filter(|width| *width <= 4)
        };
        let widths =
            Widths { code: width("code").unwrap_or(1), length: width("length").unwrap_or(1) };
        self.widths.insert(statement.word(2), widths);
    }

    /// Returns the codes that are defined in a space.
    pub(super) fn codes_of<'n>(&'n self, space: &'n str) -> impl Iterator<Item = u32> + 'n {
        let from = self.own.range((space.to_owned(), String::new())..);
        from.take_while(move |((known, _), _)| known == space).map(|(_, option)| option.code)
    }

    /// Returns the option with the name `space.name` or `name`.
    pub(super) fn find(&self, word: &str) -> Option<KnownOption> {
        let word = word.to_ascii_lowercase();
        let (space, name) = word.split_once('.').unwrap_or((DHCP, &word));
        if let Some(own) = self.own.get(&(space.to_owned(), name.to_owned())) {
            return Some(own.clone());
        }
        if space == DHCP6 && self.is_ipv6 {
            let code = options6::option_code(name)?;
            let (space, value_type) = (space.to_owned(), options6::value_type(code));
            return Some(KnownOption { space, code: code.into(), value_type, encapsulates: None });
        }
        let code = match space {
            DHCP => option_code(name)?,
            AGENT => match name {
                "agent-id" => 3,
                _ => relay_code(name)?,
            },
            _ => return None,
        };
        let format = OptionCode(code).definition().map(|known| known.format);
        // dhcpd has the type text for some options that clients send as a list.
        let format = format.filter(|_| space == DHCP).unwrap_or(Format::Opaque);
        Some(KnownOption {
            space: space.to_owned(),
            code: code.into(),
            value_type: ValueType::of_format(format),
            encapsulates: None,
        })
    }

    /// Parses `option NAME code NUMBER = TYPE`. Returns the option with its name.
    ///
    /// # Errors
    /// The definition is malformed. The text is for the operator.
    pub(super) fn define(
        &mut self,
        statement: &Statement<'_>,
    ) -> Result<(String, KnownOption), String> {
        let wrong = || {
            "This option definition cannot be parsed. Add an [[option_definition]] manually."
                .to_owned()
        };
        let word = statement.word(1);
        let (space, name) = word.split_once('.').unwrap_or((DHCP, &word));
        let code: u32 = statement.word(3).parse().map_err(|_| wrong())?;
        // The format follows `option NAME code NUMBER =`.
        let declared = statement.tokens.get(5..).filter(|tokens| !tokens.is_empty());
        let declared = declared.ok_or_else(wrong)?;
        let encapsulates = match declared {
            [encapsulate, inner] if encapsulate.is_word("encapsulate") => inner.name(),
            _ => None,
        };
        let encapsulates = encapsulates.map(|inner| inner.to_ascii_lowercase());
        // The last definition of a code counts.
        if let (DHCP, Ok(code)) = (space, u8::try_from(code)) {
            self.carriers.retain(|_, carrier| *carrier != Carrier::Option(code));
        }
        let is_of_other_family = self.is_ipv6 && matches!(space, DHCP | ENTERPRISES);
        let enterprises = self.enterprise_space();
        let is_carried = |inner: &&String| !is_of_other_family && enterprises != Some(inner);
        if let Some(inner) = encapsulates.as_ref().filter(is_carried) {
            let carrier = match (space, u8::try_from(code)) {
                _ if enterprises == Some(space) => Carrier::Enterprise(code),
                (DHCP, Ok(code)) => Carrier::Option(code),
                (ENTERPRISES6, _) if self.is_ipv6 => Carrier::Enterprise(code),
                (ENTERPRISES, _) => Carrier::Enterprise(code),
                _ => return Err("Nested option spaces are not supported.".to_owned()),
            };
            self.carriers.insert(inner.clone(), carrier);
        }
        let value_type = match encapsulates {
            Some(_) => ValueType::one(Atom::Octets),
            None => value_type(declared).ok_or_else(wrong)?,
        };
        let known = KnownOption { space: space.to_owned(), code, value_type, encapsulates };
        self.own.insert((space.to_owned(), name.to_owned()), known.clone());
        Ok((name.to_owned(), known))
    }
}

/// Parses a type such as `array of ip-address` or `{ integer 8, text }`.
fn value_type(tokens: &[Token<'_>]) -> Option<ValueType> {
    let (tokens, repeat) = match tokens {
        [array, of, rest @ ..] if array.is_word("array") && of.is_word("of") => (rest, Repeat::All),
        _ => (tokens, Repeat::Nothing),
    };
    if let [Token::Sign('{'), inner @ .., Token::Sign('}')] = tokens {
        let mut atoms = Vec::new();
        let mut repeat = repeat;
        for part in inner.split(|token| *token == Token::Sign(',')) {
            let part = match part {
                [array, of, rest @ ..] if array.is_word("array") && of.is_word("of") => {
                    repeat = Repeat::Last;
                    rest
                }
                _ => part,
            };
            atoms.push(atom(part)?);
        }
        return Some(ValueType { atoms, repeat });
    }
    match &tokens.iter().map(|token| token.name()).collect::<Option<Vec<_>>>()?[..] {
        [list, ..] if list == "domain-list" => {
            Some(ValueType { atoms: vec![Atom::DomainName], repeat: Repeat::All })
        }
        _ => Some(ValueType { atoms: vec![atom(tokens)?], repeat }),
    }
}

fn atom(tokens: &[Token<'_>]) -> Option<Atom> {
    let words: Vec<_> = tokens.iter().map(|token| token.name()).collect::<Option<_>>()?;
    let words: Vec<&str> = words.iter().map(|word| &word[..]).collect();
    let number = |bits: &str, signed| match bits {
        "8" => Some(Atom::Number { octets: 1, signed }),
        "16" => Some(Atom::Number { octets: 2, signed }),
        "32" => Some(Atom::Number { octets: 4, signed }),
        _ => None,
    };
    match &words[..] {
        ["boolean"] => Some(Atom::Boolean),
        ["integer", bits] | ["signed", "integer", bits] => number(bits, true),
        ["unsigned", "integer", bits] => number(bits, false),
        ["ip-address"] => Some(Atom::Address),
        ["ip6-address"] => Some(Atom::Address6),
        ["text"] => Some(Atom::Text),
        ["string"] => Some(Atom::Octets),
        ["domain-name"] => Some(Atom::DomainName),
        _ => None,
    }
}

/// Parses the values of an `option` statement: words, texts, and octets such as `0:16:3e`.
pub(super) fn given(tokens: &[Token<'_>]) -> Vec<Given> {
    tokens.split(|token| *token == Token::Sign(',')).flat_map(between_commas).collect()
}

fn between_commas(tokens: &[Token<'_>]) -> Vec<Given> {
    let mut given: Vec<Given> = Vec::new();
    let mut goes_on = false;
    for token in tokens {
        match (token, given.last_mut()) {
            (Token::Sign(':'), Some(Given::Word(word))) => {
                word.push(':');
                goes_on = true;
            }
            (Token::Word(next), Some(Given::Word(word))) if goes_on => {
                word.push_str(next);
                goes_on = false;
            }
            (Token::Word(word), _) => given.push(Given::Word(word.clone().into_owned())),
            (Token::Text(text), _) => given.push(Given::Text(text.clone().into_owned())),
            (Token::Sign(_), _) => goes_on = false,
        }
    }
    given
}
