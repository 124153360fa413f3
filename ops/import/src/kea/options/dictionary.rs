//! Option definitions: Kea's own, the global `option-def`, and that of the current class.

use super::values::Syntax;
use super::{builtin, enterprise};
use crate::kea::object::KeaObject;
use crate::kea::{Family, Importer};
use crate::option_type::{Atom, ValueType};
use crate::options::{self, Space};
use crate::report::Weight::Missing;
use crate::{names, v6};
use server_wire::OptionCode;
use std::collections::BTreeMap;

/// DHCPv4 options that are text in our registry, but have no definition in Kea.
const STRINGS_UNKNOWN_TO_KEA: [u16; 5] = [95, 161, 209, 210, 252];

#[derive(Clone)]
pub(super) struct Definition {
    pub(super) syntax: Syntax,
    /// The space of its sub-options.
    pub(super) encapsulates: Option<String>,
}

#[derive(Default)]
struct OptionSpace {
    codes: BTreeMap<String, u16>,
    definitions: BTreeMap<u16, Definition>,
    /// The top-level option that encapsulates this space.
    carrier: Option<u16>,
}

pub(in crate::kea) struct Dictionary {
    family: Family,
    /// The spaces by name. A later layer overrides an earlier one.
    layers: Vec<BTreeMap<String, OptionSpace>>,
}

impl Dictionary {
    pub(in crate::kea) fn new(family: Family) -> Dictionary {
        let mut dictionary = Dictionary { family, layers: vec![BTreeMap::new()] };
        let rows = if family == Family::V4 { builtin::IPV4 } else { builtin::IPV6 };
        for (space, name, code, notation, inner) in rows {
            let syntax = notation.syntax(family).expect("the built-in types are valid");
            let definition = Definition { syntax, encapsulates: inner.map(str::to_owned) };
            dictionary.insert(space, name, *code, definition);
        }
        dictionary
    }

    /// Forgets the definitions of the last `option-def` list.
    pub(in crate::kea) fn leave_scope(&mut self) {
        self.layers.pop();
    }

    fn insert(&mut self, space: &str, name: &str, code: u16, definition: Definition) {
        let Some(layer) = self.layers.last_mut() else { return };
        if let Some(inner) =
            definition.encapsulates.clone().filter(|_| space == self.family.space())
        {
            layer.entry(inner).or_default().carrier = Some(code);
        }
        let space = layer.entry(space.to_owned()).or_default();
        space.codes.insert(name.to_owned(), code);
        space.definitions.insert(code, definition);
    }

    fn find<T>(&self, space: &str, get: impl Fn(&OptionSpace) -> Option<T>) -> Option<T> {
        self.layers.iter().rev().find_map(|layer| get(layer.get(space)?))
    }

    pub(super) fn carrier(&self, space: &str) -> Option<u16> {
        self.find(space, |space| space.carrier)
    }

    pub(super) fn code(&self, space: &str, name: &str) -> Option<u16> {
        self.find(space, |space| space.codes.get(name).copied()).or_else(|| match space {
            "dhcp4" => names::option_code(name).map(u16::from),
            "dhcp6" => v6::options::option_code(name),
            _ => None,
        })
    }

    /// Returns the definition of an option. Unknown options are binary.
    pub(super) fn definition(&self, space: &str, code: u16) -> Definition {
        self.find(space, |space| space.definitions.get(&code).cloned()).unwrap_or_else(|| {
            let known4 = u8::try_from(code).ok().and_then(|code| OptionCode(code).definition());
            let value_type = match (space, known4) {
                ("dhcp4", Some(known)) => ValueType::of_format(known.format),
                ("dhcp6", _) => v6::options::value_type(code),
                _ => ValueType::one(Atom::Octets),
            };
            Definition { syntax: Syntax::Common(value_type), encapsulates: None }
        })
    }

    /// True if Kea decodes an option as a string. Only then does `.text` return its value.
    pub(in crate::kea) fn is_string(&self, space: &str, code: u16) -> bool {
        let is_defined = self.find(space, |space| space.definitions.get(&code).map(drop)).is_some();
        if !is_defined && space == "dhcp4" && STRINGS_UNKNOWN_TO_KEA.contains(&code) {
            return false;
        }
        let syntax = self.definition(space, code).syntax;
        matches!(syntax, Syntax::Common(known) if known.atoms == [Atom::Text])
    }

    /// Returns the space of a DHCPv4 option's sub-options, if they are all that it contains.
    pub(in crate::kea) fn sub_option_space(&self, code: u8) -> Option<String> {
        let Definition { syntax, encapsulates } = self.definition("dhcp4", code.into());
        encapsulates.filter(|_| syntax.is_empty())
    }

    /// Returns the `[[option_definition]]` for an option, if network.toml can have one.
    fn export(&self, space: &str, name: &str, code: u16) -> Option<options::Definition> {
        let Definition { syntax: Syntax::Common(value_type), encapsulates: None } =
            self.definition(space, code)
        else {
            return None;
        };
        let space = match space {
            _ if self.family == Family::V6 => return None,
            "dhcp4" => Space::Options,
            _ if self.carrier(space) == Some(43) => Space::Vendor,
            _ => Space::Enterprise(enterprise(space)?),
        };
        Some(options::Definition {
            name: name.to_owned(),
            space,
            code: code.try_into().ok()?,
            value_type,
        })
    }
}

impl Importer<'_> {
    /// Reads `option-def`. The definitions apply until [`Dictionary::leave_scope`].
    pub(in crate::kea) fn define_options(&mut self, level: KeaObject<'_>) {
        self.dictionary.layers.push(BTreeMap::new());
        for object in level.objects("option-def") {
            let name = object.text("name").unwrap_or_default();
            let space = object.text("space").unwrap_or(self.family.space());
            let shown = format!("the definition of {name}");
            let Some((code, definition)) =
                object.parse("code").zip(definition(object, self.family))
            else {
                let advice = "This option definition has an invalid code or type. Correct it, and \
                    import again.";
                object.skip(self.report, Missing, &shown, advice);
                continue;
            };
            self.dictionary.insert(space, name, code, definition);
            let exported = self.dictionary.export(space, name, code);
            if !exported.is_some_and(|it| self.out.network.definitions.add(it)) {
                let advice = "This definition is not needed: either the option is predefined in \
                    Leasehold, or the imported configuration refers to it by its numeric code.";
                self.report.unneeded(object.place, &shown, advice);
            }
        }
    }
}

fn definition(object: KeaObject<'_>, family: Family) -> Option<Definition> {
    let types = match (object.text("type").unwrap_or("empty"), object.text("record-types")) {
        ("record", fields) => fields?,
        (single, _) => single,
    };
    let syntax = Syntax::parse(types, object.is_on("array"), family)?;
    Some(Definition { syntax, encapsulates: object.text("encapsulate").map(str::to_owned) })
}
