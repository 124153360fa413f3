//! The README and the sizing guide agree with the performance page.

use anyhow::Result;
use tests::figures::{quotes, sections};

use crate::sources::root;

#[test]
fn quoted_figures_are_those_of_the_performance_page() -> Result<()> {
    if std::env::var_os("UPDATE_DOCS").is_some() {
        quotes::update(&root())?;
    }
    for (path, expected) in quotes::expected(&root())? {
        let page = sections::read(&root().join(path))?;
        let present = sections::get(&page, quotes::SECTION)?;
        assert_eq!(present, expected, "{path} is stale: run with UPDATE_DOCS=1");
    }
    Ok(())
}
