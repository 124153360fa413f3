//! Which option of a client's message contains the options of each space.
//!
//! dhcpd decodes a space only if an option is defined as `encapsulate SPACE`. `vendor-option-space`
//! and `site-option-space` affect only replies. A definition also applies to the conditions before
//! it, so all definitions are collected first.

use super::options::{DHCP, DHCP6, ENTERPRISES, ENTERPRISES6, KnownOption, OptionNames, Widths};
use super::statement::Statement;
use crate::report::{FileLine, ImportReport};
use std::collections::{BTreeMap, BTreeSet};

/// The space of option 124, whose codes are enterprise numbers.
const VENDOR_CLASSES: &str = "vendor-class";

/// The space and code of an option.
type OptionId = (String, u32);

/// The built-in spaces that can be translated, each after the option that contains it.
const BUILT_IN_CARRIERS: [(&str, u32, &str); 4] = [
    (DHCP, 63, "nwip"),
    (DHCP, 124, VENDOR_CLASSES),
    (DHCP, 125, ENTERPRISES),
    (DHCP6, 17, ENTERPRISES6),
];
const OTHER_BUILT_IN_SPACES: [&str; 4] = ["fqdn", "isc", "isc6", "server"];

/// True for the spaces that dhcpd sends or uses without an `encapsulate` statement.
pub(super) fn is_built_in(space: &str) -> bool {
    OTHER_BUILT_IN_SPACES.contains(&space)
        || BUILT_IN_CARRIERS.iter().any(|(.., inner)| *inner == space)
}

/// The `encapsulate` definitions of a whole configuration.
#[derive(Default)]
pub(super) struct Encapsulation {
    /// The options that contain each space. The list is empty if all of them were redefined.
    carriers: BTreeMap<String, Vec<OptionId>>,
    in_option_125: Option<String>,
    /// True if `parse-vendor-option` decodes option 43 after the classes are assigned.
    parses_vendor_option: bool,
}

/// Where a condition finds an option.
pub(super) enum Location {
    /// The name of the field in our expressions.
    Field(String),
    /// dhcpd never finds the option in a message.
    Nowhere,
    Unsupported,
}

/// The state while the definitions are collected.
#[derive(Default)]
struct Scan {
    /// The space in each option, and the line that defines it.
    contents: BTreeMap<OptionId, (String, Option<FileLine>)>,
    encapsulated: BTreeSet<String>,
    parses_vendor_option: bool,
}

impl Scan {
    fn visit(&mut self, statements: &[Statement<'_>]) {
        for statement in statements {
            match &statement.tokens[..] {
                [first] if first.is_word("parse-vendor-option") => self.parses_vendor_option = true,
                [first, _, third, ..] if first.is_word("option") && third.is_word("code") => {
                    self.define(statement);
                }
                _ => self.visit(statement.block.as_deref().unwrap_or_default()),
            }
        }
    }

    /// Reads `option NAME code NUMBER = TYPE`. It replaces earlier definitions of that code.
    fn define(&mut self, statement: &Statement<'_>) {
        let Ok(code) = statement.word(3).parse() else { return };
        let name = statement.word(1);
        let id = (name.split_once('.').map_or(DHCP, |(space, _)| space).to_owned(), code);
        self.contents.remove(&id);
        let Some(position) = statement.tokens.iter().position(|token| token.is_word("encapsulate"))
        else {
            return;
        };
        let inner = statement.name(position + 1).unwrap_or_default().to_ascii_lowercase();
        self.encapsulated.insert(inner.clone());
        // In a record, other fields come before the sub-options.
        if position == 5 {
            self.contents.insert(id, (inner, Some(statement.place.clone())));
        }
    }
}

impl Encapsulation {
    /// Collects the definitions, and reports spaces that several options contain.
    pub(super) fn new(
        statements: &[Statement<'_>],
        is_ipv6: bool,
        report: &mut ImportReport,
    ) -> Encapsulation {
        let mut scan = Scan::default();
        for (outer, code, inner) in BUILT_IN_CARRIERS {
            scan.contents.insert((outer.to_owned(), code), (inner.to_owned(), None));
        }
        scan.visit(statements);
        let other_family = if is_ipv6 { [DHCP, ENTERPRISES] } else { [DHCP6, ENTERPRISES6] };
        scan.contents.retain(|(outer, _), _| !other_family.contains(&&outer[..]));
        let in_option_125 =
            scan.contents.get(&(DHCP.to_owned(), 125)).map(|(space, _)| space.clone());
        let mut carriers: BTreeMap<String, Vec<OptionId>> =
            scan.encapsulated.into_iter().map(|space| (space, Vec::new())).collect();
        for (id, (inner, place)) in scan.contents {
            let statement = format!("encapsulate {inner}");
            let options = carriers.entry(inner).or_default();
            if let Some(place) = place.filter(|_| !options.is_empty()) {
                let advice = "Several options encapsulate this option space, but clients now \
                    receive its values only in the option that was defined last. Set the other \
                    options in `options`.";
                report.missing(&place, &statement, advice);
            }
            options.push(id);
        }
        Encapsulation { carriers, in_option_125, parses_vendor_option: scan.parses_vendor_option }
    }
}

impl OptionNames {
    /// Returns where a condition finds an option that is neither a standard option nor part of
    /// option 82. For DHCPv6, [`crate::v6::vendor`] translates the field.
    pub(super) fn locate(&self, option: &KnownOption, is_in_class_match: bool) -> Location {
        let KnownOption { space, code, .. } = option;
        let is_sub_option = (1..=254).contains(code) && self.has_usual_widths(space);
        let name = match (self.is_ipv6, self.only_carrier(space)) {
            (false, Some((DHCP, outer @ (124 | 125)))) if self.is_intact(space) => {
                format!("option.{outer}.{code}")
            }
            (false, Some((DHCP, outer @ (1..=123 | 126..=254)))) if is_sub_option => {
                format!("option.{outer}.{code}")
            }
            (false, Some((outer @ ENTERPRISES, enterprise)))
            | (true, Some((outer @ ENTERPRISES6, enterprise)))
                if is_sub_option && self.is_intact(outer) =>
            {
                format!("option.125.{enterprise}.{code}")
            }
            _ if self.is_ipv6
                || is_built_in(space)
                || self.encapsulation.carriers.contains_key(space) =>
            {
                return Location::Unsupported;
            }
            _ if is_in_class_match || !self.encapsulation.parses_vendor_option => {
                return Location::Nowhere;
            }
            _ if is_sub_option => format!("option.43.{code}"),
            _ => return Location::Unsupported,
        };
        Location::Field(name)
    }

    /// True if the codes and lengths in a space are as wide as those of the family's own options.
    pub(super) fn has_usual_widths(&self, space: &str) -> bool {
        let width = if self.is_ipv6 { 2 } else { 1 };
        self.widths.get(space).copied().unwrap_or_default() == Widths { code: width, length: width }
    }

    /// Returns the space of option 125, if its codes are enterprise numbers.
    pub(super) fn enterprise_space(&self) -> Option<&str> {
        let space = self.encapsulation.in_option_125.as_deref()?;
        let widths = self.widths.get(space);
        widths.map_or(space == ENTERPRISES, |own| *own == Widths::ENTERPRISES).then_some(space)
    }

    fn only_carrier(&self, space: &str) -> Option<(&str, u32)> {
        match &self.encapsulation.carriers.get(space)?[..] {
            [(outer, code)] => Some((outer, *code)),
            _ => None,
        }
    }

    /// True for a built-in space if neither it nor its option has been redefined.
    fn is_intact(&self, space: &str) -> bool {
        !self.widths.contains_key(space)
            && self
                .only_carrier(space)
                .is_some_and(|(outer, code)| BUILT_IN_CARRIERS.contains(&(outer, code, space)))
    }
}
