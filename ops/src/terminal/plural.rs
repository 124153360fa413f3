//! Counts with their noun, such as "1 lease" and "2 addresses".

use std::fmt::Display;

/// Returns the count followed by `noun`, which is given in the singular and has a regular plural.
pub(crate) fn counted(count: impl Display, noun: &str) -> String {
    let count = count.to_string();
    match noun.strip_suffix("ry") {
        _ if count == "1" => format!("1 {noun}"),
        Some(stem) => format!("{count} {stem}ries"),
        None if noun.ends_with(['s', 'x']) => format!("{count} {noun}es"),
        None => format!("{count} {noun}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_count_of_one_takes_the_singular() {
        assert_eq!(counted(1, "IPv6 subnet"), "1 IPv6 subnet");
        assert_eq!(counted(0, "lease"), "0 leases");
        assert_eq!(counted(11, "address"), "11 addresses");
        assert_eq!(counted(2, "prefix"), "2 prefixes");
        assert_eq!(counted(2, "entry"), "2 entries");
    }
}
