//! docs/reference/limits.md is made from `limits.template`, with the values of the source.
//!
//! `{FILE NAME}` in the template stands for a constant of that file. Sizes and times get their unit.
//! A third word, `bytes` or `days`, says what a number is, if its name does not.

use crate::pages::{Token, current, in_units, integer, program, quantity};

const TEMPLATE: &str = include_str!("limits.template");

/// The expression of the constant with this name.
fn expression<'a>(tokens: &'a [Token], name: &str) -> Option<&'a [Token]> {
    let start = [Token::Name("const".to_owned()), Token::Name(name.to_owned())];
    let declared = &tokens[tokens.windows(2).position(|words| words == start)?..];
    let declared = declared.split(|token| *token == Token::Sign(';')).next()?;
    declared.splitn(2, |token| *token == Token::Sign('=')).nth(1)
}

#[test]
fn the_page_of_limits_has_the_values_of_the_source() {
    let program = program();
    let value = |reference: &str| {
        let words: Vec<&str> = reference.split(' ').collect();
        let (_, _, tokens) = program.iter().find(|(_, path, _)| path == words[0])?;
        let expression = expression(tokens, words.get(1)?)?;
        let sizes = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1024, "KiB"), (1, "bytes")];
        match words[2..] {
            [] => quantity(words[1], expression, ""),
            ["bytes"] => in_units(integer(expression)?, &sizes),
            ["days"] => in_units(integer(expression)?, &[(86_400, "days")]),
            _ => None,
        }
    };
    let mut parts = TEMPLATE.split(['{', '}']);
    let mut page = String::new();
    while let Some(text) = parts.next() {
        page += text;
        page.extend(parts.next().map(|reference| {
            value(reference).unwrap_or_else(|| panic!("limits.template: no value for {reference}"))
        }));
    }
    current("reference/limits", "Limits", &page);
}
