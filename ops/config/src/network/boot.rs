//! `[boot]`: the server from which clients load their systems. Each level of the file can have it.

use super::computed;
use super::definitions::Definitions;
use crate::value;
use ops_config_file::Section;
use replication_ledger::{Boot, ClassFamily, Shape};

/// The names of the fields in `without`.
pub(crate) const FIELDS: [(&str, u8); 4] = [
    ("next_server", Boot::NEXT_SERVER),
    ("server_name", Boot::SERVER_NAME),
    ("file", Boot::FILE),
    ("script", Boot::SCRIPT),
];

/// The fields that a section sets.
#[derive(Default)]
pub(crate) struct BootKeys {
    pub(crate) values: Boot,
    /// The fields that it names, also with an empty value.
    pub(super) written: u8,
}

impl BootKeys {
    pub(crate) fn read(mut section: Section<'_>, definitions: &Definitions) -> BootKeys {
        let (mut values, mut computed, mut given) = (Boot::default(), Vec::new(), 0);
        for (key, field) in FIELDS {
            let Some(item) = section.take(key) else { continue };
            let is_valid = if item.is_table() {
                let shape = if field == Boot::NEXT_SERVER { Shape::Fixed(4) } else { Shape::Text };
                let part = computed::item_of(&item).and_then(|item| {
                    computed::whole(&item, Some(shape), definitions, ClassFamily::Ipv4)
                });
                part.map(|part| computed.push((field, part.value)))
            } else {
                item.parse(|text| set_constant(&mut values, field, text))
            };
            given |= is_valid.map_or(0, |()| field);
        }
        let field = |name: &str| match FIELDS.iter().find(|(known, _)| *known == name) {
            Some((_, field)) if given & field == 0 => Ok(*field),
            Some(_) => Err(format!(
                "`{name}` is set, but is also suppressed by the `without` list (the fields to \
                 omit from replies); remove either the setting or the list entry"
            )),
            None => Err(format!(
                "`{name}` is not a valid field; use {}",
                FIELDS.map(|(name, _)| name).join(", ")
            )),
        };
        let without = section.take("without").map(|item| item.parse_each(field));
        let without = without.into_iter().flatten().fold(0, |all, field| all | field);
        section.finish();
        let values = Boot { without, computed: computed.into(), ..values };
        BootKeys { values, written: given | without }
    }

    /// Returns these fields. Missing ones come from `outer`.
    pub(super) fn within(&self, outer: &Boot) -> Boot {
        outer.with_fields_of(&self.values, self.written)
    }
}

fn set_constant(boot: &mut Boot, field: u8, text: &str) -> Result<(), String> {
    let checked = |len_max: usize| match text.len() > len_max || text.contains('\0') {
        true => {
            Err(format!("must be at most {len_max} bytes long and must not contain NUL characters"))
        }
        false => Ok(text),
    };
    match field {
        Boot::NEXT_SERVER => boot.next_server = value::address(text)?,
        Boot::SERVER_NAME => boot.server_name = checked(Boot::SERVER_NAME_LEN_MAX)?.into(),
        Boot::FILE => boot.file = checked(Boot::FILE_LEN_MAX)?.into(),
        _ => boot.script = checked(Boot::FILE_LEN_MAX)?.into(),
    }
    Ok(())
}
