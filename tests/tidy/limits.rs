//! docs/reference/limits.md is made from `limits.template`, with the values of the source.
//!
//! `{FILE NAME}` in the template stands for a constant of that file. Sizes and times get their unit.
//! A third word, `bytes` or `days`, says what a number is, if its name does not.

use crate::pages::{
    GeneratedPage, Program, Token, in_units, integer, program, quantity, sample_program,
};
use crate::samples::assert_rejected;
use anyhow::{Context, Result};

const TEMPLATE: &str = include_str!("limits.template");

/// The expression of the constant with this name.
fn expression<'a>(tokens: &'a [Token], name: &str) -> Option<&'a [Token]> {
    let start = [Token::Name("const".to_owned()), Token::Name(name.to_owned())];
    let declared = &tokens[tokens.windows(2).position(|words| words == start)?..];
    let declared = declared.split(|token| *token == Token::Sign(';')).next()?;
    declared.splitn(2, |token| *token == Token::Sign('=')).nth(1)
}

fn limits_page(template: &str, program: &Program) -> Result<GeneratedPage> {
    let value = |reference: &str| {
        let words: Vec<&str> = reference.split(' ').collect();
        let (_, _, tokens) = program.iter().find(|(_, path, _)| path == words[0])?;
        let expression = expression(tokens, words.get(1)?)?;
        let sizes = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1024, "KiB"), (1, "bytes")];
        match words[2..] {
            [] => quantity(words[1], expression),
            ["bytes"] => in_units(integer(expression)?, &sizes),
            ["days"] => in_units(integer(expression)?, &[(86_400, "days")]),
            _ => None,
        }
    };
    let mut parts = template.split(['{', '}']);
    let mut page = String::new();
    while let Some(text) = parts.next() {
        page += text;
        if let Some(reference) = parts.next() {
            page += &value(reference)
                .with_context(|| format!("limits.template: no value for {reference}"))?;
        }
    }
    Ok(GeneratedPage::new("reference/limits", "Limits", &page))
}

#[test]
fn the_page_of_limits_has_the_values_of_the_source() -> Result<()> {
    limits_page(TEMPLATE, program())?.update_or_compare()
}

#[test]
fn missing_and_changed_limits_are_rejected() -> Result<()> {
    let program = sample_program("a/src/a.rs", "const SIZE_MAX: usize = 7;");
    assert_rejected(limits_page("{a/src/a.rs GONE}", &program), "no value for a/src/a.rs GONE");
    assert_rejected(limits_page("{a/src/a.rs SIZE_MAX}", &program)?.compare(), "is stale");
    Ok(())
}
