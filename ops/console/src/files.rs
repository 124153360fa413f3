//! The files of the console.
//!
//! They load nothing from other hosts, so the console works in a closed network. There is no build
//! step: the browser gets the files as they are in the repository.
//!
//! The page refers to the other files under a folder that is named after a hash of all of them.
//! Browsers can therefore cache them indefinitely, and never mix the modules of two releases.

use sha2::{Digest, Sha256};
use std::sync::LazyLock;

/// Permits only files of this port, and no code or style inside a page. Scripts cannot turn text
/// into HTML, so the host name of a client is never run.
pub const CONTENT_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' data:; connect-src 'self'; form-action 'self'; base-uri 'none'; \
    frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

/// A file of the console.
#[derive(Clone, Copy, Debug)]
pub struct File {
    /// Its media type.
    pub content_type: &'static str,
    /// Its text.
    pub text: &'static str,
    /// The value of the header `Cache-Control`.
    pub cache_control: &'static str,
}

/// The name of the page itself.
pub const PAGE: &str = "index.html";

/// The path and text of each file, as listed by build.rs.
const TEXTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

static VERSION: LazyLock<String> = LazyLock::new(|| {
    let parts = TEXTS.iter().flat_map(|(name, text)| [name, text]);
    let hash = parts.fold(Sha256::new(), Sha256::chain_update).finalize();
    hash.into_iter().take(8).map(|octet| format!("{octet:02x}")).collect()
});

static PAGE_TEXT: LazyLock<String> = LazyLock::new(|| {
    // Without preloads, the browser discovers imports one round trip at a time.
    let preloads: String = TEXTS
        .iter()
        .filter(|(name, _)| name.ends_with(".js") && !name.starts_with("screens/"))
        .map(|(name, _)| format!("<link rel=\"modulepreload\" href=\"console/{name}\" />"))
        .collect();
    include_str!("../files/index.html")
        .replace("<!-- preloads -->", &preloads)
        .replace("\"console/", &format!("\"console/{}/", *VERSION))
});

/// Returns the `ETag` that all files share, with its quotation marks.
pub fn etag() -> String {
    format!("\"{}\"", *VERSION)
}

/// Returns the file with this path, which may start with the folder of this version.
pub fn find(path: &str) -> Option<File> {
    let (name, cache_control) = match path.split_once('/') {
        Some((folder, name)) if folder == *VERSION => (name, "max-age=31536000, immutable"),
        _ => (path, "no-cache"),
    };
    let text = match name {
        PAGE => PAGE_TEXT.as_str(),
        _ => TEXTS.iter().find(|(embedded, _)| *embedded == name)?.1,
    };
    let content_type = match name.rsplit('.').next() {
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/html; charset=utf-8",
    };
    Some(File { content_type, text, cache_control })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_revalidated_and_its_files_are_cached() {
        let page = find(PAGE).expect("the page is embedded");
        assert_eq!(page.cache_control, "no-cache");
        let paths: Vec<_> =
            page.text.split('"').filter_map(|part| part.strip_prefix("console/")).collect();
        for path in &paths {
            assert!(find(path).expect(path).cache_control.contains("immutable"), "{path}");
        }
        for (name, _) in TEXTS.iter().filter(|(name, _)| name.ends_with(".css")) {
            assert!(paths.iter().any(|path| path.ends_with(name)), "{name} is not linked");
        }
    }

    #[test]
    fn other_versions_and_other_folders_are_not_served() {
        assert!(find("lib/dom.js").is_some());
        assert!(find("0123456789abcdef/lib/dom.js").is_none());
        assert!(find("../Cargo.toml").is_none());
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
}
