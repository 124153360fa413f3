//! The files of the console.
//!
//! They load nothing from other hosts, so the console works in a closed network. There is no build
//! step: the browser gets the files as they are in the repository.

use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Permits only files of this port, and no code or style inside a page. Scripts cannot turn text
/// into HTML, so the host name of a client is never run.
pub const CONTENT_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' data:; connect-src 'self'; form-action 'self'; base-uri 'none'; \
    frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

/// A file of the console.
#[derive(Debug)]
pub struct File {
    /// Its media type.
    pub content_type: &'static str,
    /// Its text.
    pub text: &'static str,
    /// The value of the header `ETag`, with its quotation marks.
    pub tag: String,
}

/// The name of the page itself.
pub const PAGE: &str = "index.html";

macro_rules! texts {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("../files/", $name)))),*] };
}

const TEXTS: &[(&str, &str)] = texts![
    "index.html" "style.css" "api.js" "app.js" "chart.js" "cluster.js" "deeds.js" "diff.js" "dom.js"
    "find.js" "history.js" "hosts.js" "network.js" "now.js" "problems.js" "several.js" "words.js"
    "single-sign-on.js"
    "addresses.js" "columns.js" "csv.js" "list.js" "map.js" "options.js" "reserve.js"
    "subnet_form.js" "subnets.js" "types.js" "families.js" "lease6.js" "subnets6.js"
    "options6.js" "pools6.js" "prefix_pool.js" "settings_form.js"
];

static FILES: LazyLock<BTreeMap<&'static str, File>> =
    LazyLock::new(|| TEXTS.iter().map(|(name, text)| (*name, File::new(name, text))).collect());

/// Returns the file with this name.
pub fn find(name: &str) -> Option<&'static File> {
    FILES.get(name)
}

impl File {
    fn new(name: &str, text: &'static str) -> File {
        let content_type = match name.rsplit('.').next() {
            Some("js") => "text/javascript; charset=utf-8",
            Some("css") => "text/css; charset=utf-8",
            _ => "text/html; charset=utf-8",
        };
        let digits = Sha256::digest(text).into_iter().take(8).map(|octet| format!("{octet:02x}"));
        File { content_type, text, tag: format!("\"{}\"", digits.collect::<String>()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use std::path::Path;

    #[test]
    fn all_files_are_embedded() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("files");
        let entries = std::fs::read_dir(folder).expect("the folder is there").flatten();
        let present = entries.map(|entry| entry.file_name().into_string().expect("a name"));
        let embedded = TEXTS.iter().map(|(name, _)| (*name).to_owned());
        assert_eq!(embedded.collect::<BTreeSet<_>>(), present.collect::<BTreeSet<_>>());
    }

    #[test]
    fn each_file_that_another_one_names_exists() {
        let mut count = 0;
        for (name, text) in TEXTS {
            for named in
                text.split('"').filter(|part| part.ends_with(".js") || part.ends_with(".css"))
            {
                let named = named.trim_start_matches("./").trim_start_matches("console/");
                assert!(find(named).is_some(), "{name} names {named}");
                count += 1;
            }
        }
        assert!(count > TEXTS.len(), "{count}");
    }

    #[test]
    fn scripts_import_only_what_exists_and_what_they_need() {
        let mut count = 0;
        for (file, text) in TEXTS {
            for import in text.split("import { ").skip(1) {
                let (names, rest) = import.split_once(" } from \"./").expect("the usual form");
                let source = find(rest.split('"').next().expect("a name")).expect("a file").text;
                for name in names.split(", ") {
                    let (name, local) = name.split_once(" as ").unwrap_or((name, name));
                    let kinds = ["function", "async function", "const", "class"];
                    let is_exported = kinds.iter().any(|kind| {
                        let start = format!("export {kind} {name}");
                        let ends =
                            source.split(&start).skip(1).filter_map(|rest| rest.chars().next());
                        ends.into_iter().any(|next| " (".contains(next))
                    });
                    assert!(is_exported, "{file} imports {name}");
                    let is_word = |c: char| c.is_alphanumeric() || c == '_';
                    let uses = text.split(|c| !is_word(c)).filter(|word| *word == local);
                    assert!(uses.count() > 1, "{file} does not need {local}");
                    count += 1;
                }
            }
        }
        assert!(count > 20, "{count}");
    }

    #[test]
    fn the_page_needs_no_exception_from_the_policy() {
        let page = find(PAGE).expect("the page is embedded");
        assert!(!page.text.contains(" style=") && !page.text.contains("<style"));
        assert!(!page.text.contains(" onclick=") && !page.text.contains("<script>"));
        for (name, text) in TEXTS {
            assert!(!text.contains("innerHTML"), "{name}");
            let urls = text
                .split("http")
                .skip(1)
                .filter(|rest| rest.starts_with("://") || rest.starts_with("s://"));
            let foreign: Vec<_> =
                urls.filter(|rest| !rest.contains("www.w3.org/2000/svg")).collect();
            assert!(foreign.is_empty(), "{name} names another host");
        }
    }

    #[test]
    fn files_have_types_and_tags() {
        let types = ["index.html", "style.css", "app.js"]
            .map(|name| find(name).map(|file| file.content_type));
        let expected = [
            "text/html; charset=utf-8",
            "text/css; charset=utf-8",
            "text/javascript; charset=utf-8",
        ];
        assert_eq!(types, expected.map(Some));
        let tags: BTreeSet<_> = FILES.values().map(|file| &file.tag).collect();
        assert_eq!(tags.len(), TEXTS.len());
        assert!(find("../Cargo.toml").is_none());
    }
}
