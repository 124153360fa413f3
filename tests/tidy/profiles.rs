//! What tests compile with little optimization is fully optimized in the packages.

use crate::sources::root;

#[test]
fn delivered_programs_are_fully_optimized() {
    let manifest = std::fs::read_to_string(root().join("Cargo.toml")).expect("Cargo.toml is read");
    let crates_at = |level: u8| -> Vec<&str> {
        let setting = format!(".opt-level = {level}");
        manifest.lines().filter_map(|line| line.strip_suffix(&setting)).collect()
    };
    assert!(crates_at(1).contains(&"ops"));
    assert_eq!(
        [crates_at(1), crates_at(0)].concat(),
        crates_at(3),
        "`delivery` inherits the levels of `release`"
    );
}
