//! Suggests a known word for a misspelled one.

/// One mistake is permitted for every so many letters.
const LETTERS_PER_MISTAKE: usize = 4;
/// Shorter words are often similar by chance.
const LEN_MIN: usize = 3;

/// Returns the text "did you mean …? " if one of the known words is similar, and an empty text
/// otherwise.
pub fn suggestion<'k>(written: &str, known: impl IntoIterator<Item = &'k str>) -> String {
    // The words are short, so it does not matter that the smaller number of letters counts.
    let mistakes_max = (written.len() / LETTERS_PER_MISTAKE).max(1);
    let similar = known
        .into_iter()
        // The distance takes time and memory in proportion to both lengths.
        .filter(|word| word.len().abs_diff(written.len()) <= mistakes_max)
        .map(|word| (strsim::damerau_levenshtein(written, word), word))
        .filter(|(mistakes, _)| *mistakes <= mistakes_max && written.len() >= LEN_MIN);
    let nearest = similar.min_by_key(|(mistakes, _)| *mistakes);
    nearest.map(|(_, word)| format!("did you mean `{word}`? ")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_words_are_suggested_and_others_are_not() {
        let known = ["routers", "router-discovery", "insecure", "ip", "subnet"];
        let check = |written: &str, expected: &str| {
            let expected = match expected {
                "" => String::new(),
                word => format!("did you mean `{word}`? "),
            };
            assert_eq!(suggestion(written, known), expected, "{written}");
        };
        check("router", "routers");
        check("rotuers", "routers");
        check("subnets", "subnet");
        check("router_discovery", "router-discovery");
        check("secure", "");
        check("id", "");
        check("colour", "");
        check("", "");
    }
}
