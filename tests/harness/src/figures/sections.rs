//! The generated sections of a Markdown page. Each lies between `<!-- bench:NAME -->` and
//! `<!-- /bench -->`.

use std::fs;
use std::ops::Range;
use std::path::Path;

use anyhow::{Context, Result};

const BEGIN: &str = "<!-- bench:";
const END: &str = "<!-- /bench -->";

/// Returns the names of a page's sections, in order.
pub fn names(page: &str) -> impl Iterator<Item = &str> {
    page.split(BEGIN).skip(1).filter_map(|rest| rest.split_whitespace().next())
}

/// Returns the text of a section, or an error if one of its markers is missing.
pub fn get<'a>(page: &'a str, name: &str) -> Result<&'a str> {
    Ok(page[span(page, name)?].trim())
}

/// Reads a page.
pub fn read(path: &Path) -> Result<String> {
    fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Replaces the text of a section in a file.
pub fn rewrite(path: &Path, name: &str, text: &str) -> Result<()> {
    let mut page = read(path)?;
    let span = span(&page, name).with_context(|| path.display().to_string())?;
    page.replace_range(span, &format!("\n\n{}\n\n", text.trim()));
    fs::write(path, page).with_context(|| format!("cannot write {}", path.display()))
}

fn span(page: &str, name: &str) -> Result<Range<usize>> {
    let begin = format!("{BEGIN}{name} -->");
    let start = page.find(&begin).with_context(|| format!("{begin} is missing"))? + begin.len();
    let own = page[start..].split_once(END).filter(|(text, _)| !text.contains(BEGIN));
    let (text, _) = own.with_context(|| format!("{END} is missing after {begin}"))?;
    Ok(start..start + text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_section_is_rewritten() -> Result<()> {
        let page = |text| format!("{BEGIN}ab -->1{END} 2 {BEGIN}a -->\n\n{text}\n\n{END} 3");
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, page("old"))?;
        rewrite(file.path(), "a", "new\n")?;
        assert_eq!(read(file.path())?, page("new"));
        assert!(names(&page("new")).eq(["ab", "a"]));
        Ok(())
    }

    #[test]
    fn an_unterminated_section_does_not_swallow_the_next() {
        assert!(get(&format!("{BEGIN}a --> prose {BEGIN}b -->{END}"), "a").is_err());
    }
}
