//! The report about a file with very many or very long mistakes stays short.

use crate::{Problem, network, network_with_warnings};

const SUBNET: &str = "[[subnet]]\nprefix = \"10.0.0.0/8\"\n";

fn problems(text: &str) -> Vec<Problem> {
    network("network.toml", text).expect_err("it has mistakes").problems
}

fn lines(count: usize, line: impl Fn(usize) -> String) -> String {
    (0..count).map(|number| line(number) + "\n").collect()
}

#[test]
fn the_first_hundred_problems_are_listed_in_whatever_order_they_are_found() {
    for (heading, count) in [("", 101), ("", 5000), ("[options]", 5000), ("", 100_000)] {
        // Tables are read in the order of their keys.
        let keys = lines(count, |number| format!("k{:06} = 1", count - number));
        let found = problems(&format!("{heading}\n{keys}"));
        assert!(found.iter().map(|problem| problem.line).eq(2..=102), "{found:?}");
        assert!(found[99].reason.starts_with("unknown "), "{found:?}");
        let more = "102: further problems are omitted; only the first 100 are listed";
        assert_eq!(found[100].to_string(), more);
    }
    let all = problems(&lines(100, |number| format!("k{number} = 1")));
    assert!(all.len() == 100 && all.iter().all(|problem| !problem.key.is_empty()));
    assert_eq!(problems(&"=\n".repeat(1 << 20)).len(), 101);
}

#[test]
fn warnings_are_limited_too() {
    let subnet = |number| {
        let options = "options = { routers = [\"192.0.2.1\"] }";
        format!("[[subnet]]\nprefix = \"10.0.{number}.0/24\"\n{options}")
    };
    let (_, warnings) = network_with_warnings("", &lines(250, subnet)).expect("it is valid");
    assert_eq!(warnings.len(), 101);
    assert!(warnings[100].reason.starts_with("further warnings are omitted"), "{warnings:?}");
}

#[test]
fn long_keys_and_values_lose_their_middle_and_keep_the_advice() {
    let long = "é".repeat(200_000);
    for (text, advice) in [
        (format!("\"{long}\" = 1"), "valid keys: "),
        (format!("[options]\n\"{long}\" = 1"), "{ code = N, value ="),
        (format!("[lease]\ndefault = \"{long}\""), "is not a duration"),
    ] {
        let shown = problems(&text)[0].to_string();
        assert!(shown.len() < 2000 && shown.contains(advice), "{shown}");
    }
}

#[test]
fn a_long_file_may_define_at_its_end_what_its_beginning_uses() {
    let reservation = |number: usize| {
        let [.., high, low] = number.to_be_bytes();
        format!(
            "[[subnet.reservation]]\nmac = \"02:00:00:00:{high:02x}:{low:02x}\"\n\
             address = \"10.1.{high}.{low}\"\noptions = {{ own = \"x\" }}"
        )
    };
    let text = format!("{SUBNET}{}", lines(12_000, reservation));
    assert!(text.len() > 1 << 20);
    assert!(problems(&text)[0].reason.starts_with("unknown option"));
    let defined = text + "[[option_definition]]\nname = \"own\"\ncode = 224\nformat = \"text\"\n";
    network("", &defined).expect("it is valid");
}

#[test]
fn a_long_list_may_cross_the_end_of_the_beginning() {
    let item = |number: usize| format!("\"10.{}.{}.1-10.{0}.{1}.9\",", number / 256, number % 256);
    let text = format!("{SUBNET}pools = [\n{}]\n{}", lines(8000, item), "#".repeat(1 << 20));
    network("", &text).expect("it is valid");
}
