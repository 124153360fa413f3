//! The texts of the configuration in storage and on the screen: compressed, and with a first line
//! that names the revision.

use replication_ledger::{ConfigChange, ConfigRevision, Octets};
use sha2::{Digest, Sha256};

/// The longest text in octets. Encryption makes secrets longer.
const TEXT_LEN_MAX: usize = 64 << 20;
/// The level of compression. A file with 100,000 reservations shrinks to a tenth in a fraction of a
/// second.
const LEVEL: u8 = 6;
/// The start of the line that names the revision.
const HEADING: &str = "# leasehold revision ";

/// Compresses a text for the log and the ledger.
pub fn compress(text: &str) -> Octets {
    miniz_oxide::deflate::compress_to_vec(text.as_bytes(), LEVEL).into()
}

/// Returns the text of a revision with encrypted secrets. `None` if it is damaged.
pub fn stored_text(source: &Octets) -> Option<String> {
    if source.is_empty() {
        return Some(String::new());
    }
    let text = miniz_oxide::inflate::decompress_to_vec_with_limit(source, TEXT_LEN_MAX).ok()?;
    String::from_utf8(text).ok()
}

/// Returns the tag of a revision: its number, and the start of the digest of its text. After a
/// partner-down or a restore, a number can be repeated with another text.
pub fn revision_tag(revision: &ConfigRevision) -> String {
    let digest = Sha256::digest(&revision.source[..]);
    match revision.number {
        0 => "0".to_owned(),
        number => {
            format!("{number}-{:02x}{:02x}{:02x}{:02x}", digest[0], digest[1], digest[2], digest[3])
        }
    }
}

/// Returns a text with the time, the author and the reason of a change.
pub fn describe_change(change: &ConfigChange) -> String {
    let at = i64::try_from(change.at_seconds).ok();
    let at = at.and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    let at = at.map_or_else(|| "at an unknown time".to_owned(), |at| at.to_string());
    match change.message.as_str() {
        "" => format!("{at}, by {}", change.caller),
        message => format!("{at}, by {}: {message}", change.caller),
    }
}

/// Returns the first line of a text that is shown. `config apply` reads the tag in it.
pub fn revision_heading(tag: &str, change: &ConfigChange) -> String {
    format!("{HEADING}{tag}, {}\n", describe_change(change))
}

/// Splits the line of [`revision_heading`] from a text, and returns the tag in it.
pub fn split_heading(text: &str) -> (Option<&str>, &str) {
    let Some(rest) = text.strip_prefix(HEADING) else { return (None, text) };
    let (heading, text) = rest.split_once('\n').unwrap_or((rest, ""));
    (heading.split([',', ' ', '\r']).next(), text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_come_back_from_their_compressed_form() {
        for text in ["", "a", &"[[subnet]]\n".repeat(10_000)] {
            let stored = compress(text);
            assert_eq!(stored_text(&stored).as_deref(), Some(text));
            assert!(text.len() < 100 || stored.len() < text.len() / 10);
        }
        assert_eq!(stored_text(&vec![0xff; 9].into()), None);
    }

    /// `config apply` recognizes an unchanged file by its compressed text. If an update of the
    /// library changes these bytes, it must compare the decompressed texts instead.
    #[test]
    fn a_text_compresses_to_the_same_bytes_as_in_earlier_releases() {
        let text: String = (0..4000).map(|id| format!("[[subnet]]\nid = {id}\n")).collect();
        let digest = Sha256::digest(&compress(&text)[..]);
        assert_eq!(digest[..4], 0x6099_acd5_u32.to_be_bytes());
    }

    #[test]
    fn the_tag_of_a_revision_is_in_its_first_line() {
        let revision = |number, text| {
            let change = ConfigChange {
                caller: "anna at 10.0.0.1:7".to_owned(),
                at_seconds: 1_766_220_000,
                message: "more pools, at last".to_owned(),
            };
            ConfigRevision { number, change, source: compress(text) }
        };
        let seven = revision(7, "a\n");
        let tag = revision_tag(&seven);
        assert!(tag.starts_with("7-") && tag.len() == 10, "{tag}");
        assert_ne!(tag, revision_tag(&revision(7, "b\n")), "of another lineage");
        assert_eq!(revision_tag(&ConfigRevision::default()), "0");
        let heading = revision_heading(&tag, &seven.change);
        let said = format!(
            "# leasehold revision {tag}, 2025-12-20T08:40:00Z, by anna at 10.0.0.1:7: more pools, \
             at last\n"
        );
        assert_eq!(heading, said);
        assert_eq!(split_heading(&format!("{heading}a\n")), (Some(&*tag), "a\n"));
        assert_eq!(split_heading("# leasehold revision 0"), (Some("0"), ""));
        assert_eq!(split_heading("a\n# leasehold revision 7"), (None, "a\n# leasehold revision 7"));
    }
}
