//! The difference of two texts of network.toml, line by line.

use similar::{ChangeTag, TextDiff};
use std::time::Duration;

/// The number of lines around a change.
const CONTEXT_LEN: usize = 3;
/// After this time, the difference may be longer than necessary.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(5);

/// Returns the changes from `old` to `new` with `-`, `+` and some lines around them. Empty if there
/// are none. If these lines do not identify the subnet, a line with `@` precedes them.
pub(crate) fn diff(old: &str, new: &str) -> String {
    diff_within(old, new, SEARCH_TIME_MAX)
}

fn diff_within(old: &str, new: &str, timeout: Duration) -> String {
    let old: Vec<&str> = old.lines().collect();
    let new: Vec<&str> = new.lines().collect();
    let difference = TextDiff::configure().timeout(timeout).diff_slices(&old, &new);
    let tables = top_level_tables(&old);
    let mut text = String::new();
    for group in difference.grouped_ops(CONTEXT_LEN) {
        if !text.is_empty() {
            text.push_str("…\n");
        }
        let first = group.first().map_or(0, |operation| operation.old_range().start);
        let changed = group.iter().find(|operation| operation.tag() != similar::DiffTag::Equal);
        let changed = changed.map_or(first, |operation| operation.old_range().start);
        if let Some(subnet) = subnet_of(&old, &tables, first, changed) {
            text.push_str(&format!("@ {subnet}\n"));
        }
        for change in group.iter().flat_map(|operation| difference.iter_changes(operation)) {
            let mark = match change.tag() {
                ChangeTag::Equal => ' ',
                ChangeTag::Delete => '-',
                ChangeTag::Insert => '+',
            };
            text.push_str(&format!("{mark}{}\n", change.value()));
        }
    }
    text
}

/// Returns the lines at which tables start, except those inside a subnet.
fn top_level_tables(lines: &[&str]) -> Vec<usize> {
    let begins = |line: &str| {
        let line = line.trim_start();
        let name = line.trim_start_matches('[');
        line.starts_with('[') && !name.starts_with("subnet.") && !name.starts_with("subnet6.")
    };
    let tables = lines.iter().enumerate().filter(|(_, line)| begins(line));
    tables.map(|(position, _)| position).collect()
}

/// Returns the keys that identify the subnet before line `changed`, if that subnet starts before
/// line `shown`.
fn subnet_of(lines: &[&str], tables: &[usize], shown: usize, changed: usize) -> Option<String> {
    let after = tables.partition_point(|begin| *begin < changed);
    let begin = *tables.get(after.checked_sub(1)?)?;
    let mut inside = lines[begin..].iter().map(|line| line.trim());
    let first = inside.next().filter(|_| begin < shown)?;
    let header = ["[[subnet]]", "[[subnet6]]", "[[prefix_pool]]"]
        .into_iter()
        .find(|it| first.starts_with(it))?;
    let own: Vec<&str> = inside.take_while(|text| !text.starts_with('[')).collect();
    let said = |key: &str| {
        own.iter().copied().find(|text| text.split('=').next().is_some_and(|n| n.trim() == key))
    };
    let named: Vec<&str> = ["prefix", "network", "vpn"].into_iter().filter_map(said).collect();
    Some(format!("{header} {}", named.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_are_shown_with_what_is_around_them() {
        let check = |old: &str, new: &str, expected: &str| {
            assert_eq!(diff(old, new), expected, "{old:?} to {new:?}");
        };
        check("", "", "");
        check("a\nb\n", "a\nb", "");
        check("", "a", "+a\n");
        check("a\nb\nc", "a\nc", " a\n-b\n c\n");
        check("a\nx\nc\ny", "a\nc\nz\ny", " a\n-x\n c\n+z\n y\n");
        let subnet = |vpn: &str, last: &str| {
            let reserved = "mac = \"02:00:00:00:00:01\"\naddress = \"10.0.0.9\"\n";
            format!(
                "[[subnet]]\nprefix = \"10.0.0.0/24\"\n{vpn}pools = []\n[[subnet.reservation]]\n\
                 {reserved}hostname = \"a\"\n[subnet.reservation.boot]\n# boot\nfile = \"{last}\"\n"
            )
        };
        let red = |last: &str| subnet("vpn = \"red\"\n", last);
        check(
            &[subnet("", "f"), red("f")].concat(),
            &[subnet("", "f"), red("g")].concat(),
            "@ [[subnet]] prefix = \"10.0.0.0/24\", vpn = \"red\"\n hostname = \"a\"\n \
             [subnet.reservation.boot]\n # boot\n-file = \"f\"\n+file = \"g\"\n",
        );
        check(
            &[subnet("", "f"), red("f")].concat(),
            &[subnet("", "g"), red("f")].concat(),
            "@ [[subnet]] prefix = \"10.0.0.0/24\"\n hostname = \"a\"\n \
             [subnet.reservation.boot]\n # boot\n-file = \"f\"\n+file = \"g\"\n [[subnet]]\n \
             prefix = \"10.0.0.0/24\"\n vpn = \"red\"\n",
        );
        let long = "1\n2\n3\n4\n5\n6\n7\n8\n9";
        let both_ends = long.replace('1', "one").replace('9', "nine");
        check(long, &both_ends, "-1\n+one\n 2\n 3\n 4\n…\n 6\n 7\n 8\n-9\n+nine\n");
    }

    #[test]
    fn two_changed_lines_among_many_are_two_lines() {
        let reservation = |number: u32| {
            let address = std::net::Ipv4Addr::from(0x0a00_0000 + number);
            format!("[[subnet.reservation]]\nmac = \"{number}\"\naddress = \"{address}\"\n")
        };
        let old: String = (0..100_000).map(reservation).collect();
        let new =
            old.replace("mac = \"7\"", "mac = \"x\"").replace("mac = \"99990\"", "mac = \"y\"");
        // An unoptimized build on a busy machine can exceed the normal timeout.
        let difference = diff_within(&old, &new, Duration::from_secs(300));
        let changed: Vec<&str> =
            difference.lines().filter(|line| line.starts_with(['-', '+'])).collect();
        let expected = ["-mac = \"7\"", "+mac = \"x\"", "-mac = \"99990\"", "+mac = \"y\""];
        assert_eq!(changed, expected);
    }
}
