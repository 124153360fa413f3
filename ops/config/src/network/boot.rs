//! `[boot]`: the server from which clients load their systems. Each level of the file can have it.

use crate::value;
use ops_config_file::Section;
use replication_ledger::Boot;

/// The lengths of the fields `sname` and `file` in octets, including the final NUL of a text (RFC
/// 2131 section 2).
const SNAME_LEN: usize = 64;
const FILE_LEN: usize = 128;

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
    pub(crate) fn read(mut section: Section<'_>) -> BootKeys {
        let next_server = section.take("next_server").and_then(|item| item.parse(value::address));
        let mut text = |key, field_len: usize| {
            let item = section.take(key)?;
            let text = item.text()?;
            if text.len() >= field_len || text.contains('\0') {
                item.fail(format!(
                    "must be at most {} bytes long and must not contain NUL characters",
                    field_len - 1
                ));
                return None;
            }
            Some(text.to_owned())
        };
        let (server_name, file) = (text("server_name", SNAME_LEN), text("file", FILE_LEN));
        let script = text("script", FILE_LEN);
        let given =
            [next_server.is_some(), server_name.is_some(), file.is_some(), script.is_some()];
        let given = FIELDS.iter().zip(given).filter(|(_, is_given)| *is_given);
        let given: u8 = given.map(|((_, field), _)| field).sum();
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
        let values = Boot {
            next_server: next_server.unwrap_or(Boot::default().next_server),
            server_name: server_name.unwrap_or_default(),
            file: file.unwrap_or_default(),
            script: script.unwrap_or_default().into(),
            without,
        };
        BootKeys { values, written: given | without }
    }

    /// Returns these fields. Missing ones come from `outer`.
    pub(super) fn within(&self, outer: &Boot) -> Boot {
        outer.with_fields_of(&self.values, self.written)
    }
}
