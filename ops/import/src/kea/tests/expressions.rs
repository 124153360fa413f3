//! Tests of class expressions. The expected results are those of Kea 2.2.

use super::check_test;

#[test]
fn long_concatenation_does_not_overflow_the_stack() {
    let chain = |len| format!("option[12].hex == {}'a'", "'a' + ".repeat(len));
    check_test(&chain(999), &format!("option.host-name = \"{}\"", "a".repeat(1000)));
    check_test(&chain(200_000), "");
}

#[test]
fn long_or_deep_conditions_are_reported() {
    for link in ["option[12].exists and ", "option[12].exists or ", "not ", "(", "lcase("] {
        check_test(&format!("{}option[12].exists", link.repeat(20_000)), "");
    }
}
