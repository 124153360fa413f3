//! Pages of `docs/` that are made from the source: metrics, limits, events. Each is
//! written when `UPDATE_DOCS` is set and compared otherwise.
//!
//! The source is read as text, in tokens: strings, names, signs and doc comments. That is enough
//! to find what stands in tables and macro calls, and needs nothing of ours to be built.

use crate::samples::{assert_rejected, one_file};
use crate::sources::{SourceFile, has_old_names, read, root, rust_files, without_tests};
use anyhow::{Context, Result, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::Peekable;
use std::str::Chars;
use std::sync::LazyLock;

/// What source text is made of, as far as it matters here.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Token {
    Text(String),
    Name(String),
    Sign(char),
    /// A doc comment, all its lines together.
    Doc(String),
}

/// The tokens of a source file before its tests.
fn tokens(source: &str) -> Vec<Token> {
    let code = without_tests(source);
    let mut chars = code.chars().peekable();
    let mut tokens = Vec::new();
    while let Some(c) = chars.next() {
        match c {
            '/' if chars.peek() == Some(&'/') => comment(&mut chars, &mut tokens),
            '"' => tokens.push(Token::Text(text(&mut chars))),
            '\'' => character(&mut chars),
            c if c.is_alphanumeric() || c == '_' => {
                let mut name = String::from(c);
                while let Some(c) = chars.next_if(|c| c.is_alphanumeric() || *c == '_') {
                    name.push(c);
                }
                tokens.push(Token::Name(name));
            }
            c if c.is_whitespace() => (),
            c => tokens.push(Token::Sign(c)),
        }
    }
    tokens
}

/// After the first slash of a comment: keeps it if it is documentation.
fn comment(chars: &mut Peekable<Chars<'_>>, tokens: &mut Vec<Token>) {
    let mut line = String::new();
    while let Some(c) = chars.next_if(|c| *c != '\n') {
        line.push(c);
    }
    let Some(doc) = line.strip_prefix("//").filter(|doc| !doc.starts_with('/')) else { return };
    match tokens.last_mut() {
        Some(Token::Doc(before)) => *before = format!("{before} {}", doc.trim()),
        _ => tokens.push(Token::Doc(doc.trim().to_owned())),
    }
}

/// After the opening quote of a string: its value, as far as our texts use escapes.
fn text(chars: &mut Peekable<Chars<'_>>) -> String {
    let mut value = String::new();
    while let Some(c) = chars.next() {
        match c {
            '"' => break,
            '\\' => match chars.next() {
                Some('\n') => while chars.next_if(|c| c.is_whitespace()).is_some() {},
                Some('n') => value.push('\n'),
                Some(c) => value.push(c),
                None => break,
            },
            c => value.push(c),
        }
    }
    value
}

/// After a quote: passes over a character, which may be a quotation mark; a lifetime is a name.
fn character(chars: &mut Peekable<Chars<'_>>) {
    let mut ahead = chars.clone();
    let length = if ahead.next() == Some('\\') { 2 } else { 1 };
    let mut ahead = chars.clone().skip(length);
    if ahead.next() == Some('\'') {
        chars.nth(length);
    }
}

fn is(token: Option<&Token>, sign: char) -> bool {
    token == Some(&Token::Sign(sign))
}

/// The crate, the path and the tokens of a source file.
type ProgramFile = (String, String, Vec<Token>);
pub(crate) type Program = [ProgramFile];

/// The source files that are part of the program, with their crates.
pub(crate) fn program() -> &'static Program {
    static PROGRAM: LazyLock<Vec<ProgramFile>> = LazyLock::new(|| program_of(&rust_files()));
    &PROGRAM
}

/// Returns a program that consists of one file.
pub(crate) fn sample_program(path: &str, source: &str) -> Vec<ProgramFile> {
    program_of(&one_file(path, source))
}

/// Returns the real program, with more source text at the end of one file.
pub(crate) fn program_with(file: &str, addition: &str) -> Vec<ProgramFile> {
    let mut program = program().to_vec();
    let found = program.iter_mut().find(|(_, path, _)| path == file);
    found.expect("the file is part of the program").2.extend(tokens(addition));
    program
}

fn program_of(files: &[SourceFile]) -> Vec<ProgramFile> {
    let program = files.iter().filter_map(|(path, source)| {
        let (folder, file) = path.split_once("/src/")?;
        let is_test =
            path.starts_with("tests/") || file.ends_with("tests.rs") || file.contains("/tests/");
        (!is_test && !has_old_names(path))
            .then(|| (folder.replace('/', "-"), path.clone(), tokens(source)))
    });
    program.collect()
}

#[derive(Default)]
pub(crate) struct Metric {
    pub(crate) kind: &'static str,
    labels: BTreeSet<String>,
    meaning: String,
    home: String,
}

/// Every name that begins as our metrics do, with what stands around it.
pub(crate) fn metrics(program: &Program) -> BTreeMap<String, Metric> {
    let mut metrics: BTreeMap<String, Metric> = BTreeMap::new();
    for (home, _, tokens) in program {
        for (position, token) in tokens.iter().enumerate() {
            let Token::Text(name) = token else { continue };
            let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
            if !name.starts_with("leasehold_") || !name.chars().all(plain) {
                continue;
            }
            let metric = metrics.entry(name.clone()).or_default();
            if metric.home.is_empty() {
                metric.home = home.clone();
            }
            if let Some(kind) = kind_before(&tokens[..position]) {
                metric.kind = kind;
            }
            let (meaning, labels) = rest_of_call(&tokens[position + 1..]);
            metric.labels.extend(labels);
            if metric.meaning.is_empty() {
                metric.meaning = meaning;
            }
        }
    }
    metrics
}

/// The kind of a metric by the macro that its name stands in.
fn kind_before(tokens: &[Token]) -> Option<&'static str> {
    let [.., Token::Name(name), Token::Sign('!'), Token::Sign('(')] = tokens else { return None };
    let kinds = ["counter", "gauge", "histogram"];
    kinds.into_iter().find(|kind| name.ends_with(kind))
}

/// The help text that follows a metric's name, and the labels, up to the end of the call or row.
fn rest_of_call(tokens: &[Token]) -> (String, Vec<String>) {
    let (mut depth, mut meaning, mut labels) = (0, String::new(), Vec::new());
    for (position, token) in tokens.iter().enumerate() {
        match token {
            Token::Sign('(' | '[' | '{') => depth += 1,
            Token::Sign(')' | ']' | '}') if depth == 0 => break,
            Token::Sign(')' | ']' | '}') => depth -= 1,
            Token::Text(text) if depth == 0 => {
                let next = (tokens.get(position + 1), tokens.get(position + 2));
                if is(next.0, '=') && is(next.1, '>') {
                    labels.push(text.clone());
                } else if text.contains(' ') && meaning.is_empty() {
                    meaning = text.clone();
                }
            }
            _ => (),
        }
    }
    (meaning, labels)
}

fn metrics_page(program: &Program) -> Result<GeneratedPage> {
    let mut page = String::from(
        "This page lists the Prometheus metrics. `leasehold` serves its metrics at `/metrics` on \
         the [admin port](../operate/admin-port.md), and `leasehold-relay` serves its own at the \
         address set in `metrics.listen`.\n\
         Both programs also export the standard `process_*` metrics.\n\n\
         | name | kind | labels | meaning | crate |\n| --- | --- | --- | --- | --- |\n",
    );
    let mut silent = Vec::new();
    for (name, metric) in metrics(program) {
        if metric.meaning.is_empty() {
            silent.push(name.clone());
        }
        let labels: Vec<String> = metric.labels.iter().map(|label| format!("`{label}`")).collect();
        let meaning = metric.meaning.trim_end_matches('.');
        let Metric { kind, home, .. } = &metric;
        page += &format!("| `{name}` | {kind} | {} | {meaning} | {home} |\n", labels.join(" "));
    }
    ensure!(silent.is_empty(), "no help text for {silent:?}");
    Ok(GeneratedPage::new("reference/metrics", "Metrics", &page))
}

#[test]
fn every_metric_has_a_meaning_and_the_page_is_current() -> Result<()> {
    metrics_page(program())?.update_or_compare()
}

#[test]
fn undocumented_metrics_are_rejected() -> Result<()> {
    let page = |source| metrics_page(&program_with("ops/src/main.rs", source));
    assert_rejected(page("gauge!(\"leasehold_new\")"), "no help text for [\"leasehold_new\"]");
    assert_rejected(page("describe_gauge!(\"leasehold_new\", \"A text\")")?.compare(), "is stale");
    Ok(())
}

/// Name and expression of every public constant in these tokens.
fn constants(tokens: &[Token]) -> Vec<(&str, &[Token])> {
    let mut constants = Vec::new();
    for (position, words) in tokens.windows(3).enumerate() {
        if let [Token::Name(visibility), Token::Name(keyword), Token::Name(name)] = words
            && visibility == "pub"
            && keyword == "const"
        {
            let value = tokens[position..].splitn(2, |token| is(Some(token), '=')).nth(1);
            let value = value.and_then(|rest| rest.split(|token| is(Some(token), ';')).next());
            constants.push((name.as_str(), value.unwrap_or_default()));
        }
    }
    constants
}

/// Evaluates integer literals joined by `<<`, `+`, `-` and `*`. `None` for any other expression.
pub(crate) fn integer(expression: &[Token]) -> Option<u64> {
    // The last of the operators that bind least is applied last.
    let last = |signs: &str| {
        expression.iter().rposition(|token| signs.chars().any(|sign| is(Some(token), sign)))
    };
    let Some(position) = last("<").or_else(|| last("+-")).or_else(|| last("*")) else {
        let [Token::Name(digits)] = expression else { return None };
        return digits.replace('_', "").parse().ok();
    };
    let right = integer(&expression[position + 1..])?;
    match &expression[..=position] {
        [left @ .., Token::Sign('<'), Token::Sign('<')] => {
            integer(left)?.checked_mul(1u64.checked_shl(right.try_into().ok()?)?)
        }
        [left @ .., Token::Sign('+')] => integer(left)?.checked_add(right),
        [left @ .., Token::Sign('-')] => integer(left)?.checked_sub(right),
        [left @ .., Token::Sign('*')] => integer(left)?.checked_mul(right),
        _ => None,
    }
}

/// A number with commas between its thousands.
fn grouped(number: u64) -> String {
    match number / 1000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", grouped(thousands), number % 1000),
    }
}

/// A value in the first of these units that divides it.
pub(crate) fn in_units(value: u64, units: &[(u64, &str)]) -> Option<String> {
    let (size, unit) = units.iter().find(|(size, _)| value.is_multiple_of(*size))?;
    Some(format!("{} {unit}", grouped(value / size)))
}

fn duration(millis: u64) -> Option<String> {
    in_units(millis, &[(3_600_000, "h"), (60_000, "min"), (1000, "s"), (1, "ms")])
}

/// The value of a limit with its unit. `None` if the expression cannot be evaluated.
///
/// An integer has its unit in its name.
pub(crate) fn quantity(name: &str, expression: &[Token]) -> Option<String> {
    use Token::{Name, Sign};
    match expression {
        [Sign('['), items @ .., Sign(']')] => {
            let items = items.split(|token| is(Some(token), ',')).filter(|item| !item.is_empty());
            let items: Option<Vec<_>> = items.map(|item| quantity(name, item)).collect();
            Some(items?.join(", "))
        }
        [Name(of), Sign(':'), Sign(':'), Name(function), Sign('('), value @ .., Sign(')')] => {
            match (of.as_str(), function.as_str()) {
                ("Duration", "from_millis") => duration(integer(value)?),
                ("Duration", "from_secs") => duration(integer(value)?.checked_mul(1000)?),
                _ => None,
            }
        }
        _ => {
            let value = integer(expression)?;
            let has = |word: &str| name.split('_').any(|part| part == word);
            if has("MILLIS") || has("MS") {
                duration(value)
            } else if has("SECONDS") {
                duration(value.checked_mul(1000)?)
            } else if has("BYTES") {
                in_units(value, &[(1 << 30, "GiB"), (1 << 20, "MiB"), (1024, "KiB"), (1, "bytes")])
            } else {
                Some(grouped(value))
            }
        }
    }
}

#[test]
fn limits_are_printed_with_units_or_not_at_all() {
    let cases = [
        ("CONFIG_BYTES_MAX", "256 << 20", Some("256 MiB")),
        ("REPLY_BYTES_MAX", "1500 - 20 - 8", Some("1,472 bytes")),
        ("FRAME_BYTES_MAX", "1 + 1 << 2 * 5", Some("2 KiB")),
        ("BATCH_LEN_MAX", "1024", Some("1,024")),
        ("CLIENT_BUCKETS", "1 << 20", Some("1,048,576")),
        ("LATE_MILLIS", "1_750", Some("1,750 ms")),
        ("TIMEOUT_MS", "2_000", Some("2 s")),
        ("PAUSE_SECONDS_MAX", "300", Some("5 min")),
        ("LIFETIME", "Duration::from_secs(24 * 3600)", Some("24 h")),
        ("WAITS", "[Duration::from_millis(5), Duration::from_secs(2),]", Some("5 ms, 2 s")),
        ("ANOTHER", "OTHER_MAX * 2", None),
        ("FRACTION", "0.5", None),
        ("COMPARISON", "1 < 2", None),
        ("NEGATIVE", "1 - 2", None),
        ("OVERFLOW", "4 << 63", None),
        ("TICK", "Duration::from_micros(5)", None),
        ("WAITS", "[1, two()]", None),
    ];
    for (name, expression, expected) in cases {
        assert_eq!(quantity(name, &tokens(expression)).as_deref(), expected, "{expression}");
    }
}

/// The tokens of one source file.
pub(crate) fn tokens_of<'a>(program: &'a Program, file: &str) -> Result<&'a [Token]> {
    let found = program.iter().find(|(_, path, _)| path == file);
    Ok(&found.with_context(|| format!("{file} is not part of the program"))?.2)
}

/// A name of ours as words: `AddressList` is "address list".
fn words(name: &str) -> String {
    let mut words = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.push(c.to_ascii_lowercase());
    }
    words
}

/// Code, name, format and document of every option that the codec knows.
fn options(registry: &[Token]) -> Vec<(String, String, String, String)> {
    let rows = registry.windows(5).filter_map(|row| match row {
        [
            Token::Name(code),
            Token::Name(_),
            Token::Text(name),
            Token::Name(format),
            Token::Text(source),
        ] => Some((code.clone(), name.clone(), format.clone(), source.clone())),
        _ => None,
    });
    rows.collect()
}

/// Every format with what its documentation says.
fn formats(source: &[Token]) -> Vec<(String, String)> {
    let start = source.windows(2).position(|words| {
        words == [Token::Name("enum".to_owned()), Token::Name("Format".to_owned())]
    });
    let body = source[start.expect("formats are an enum")..].iter();
    let body: Vec<&Token> = body.take_while(|token| !is(Some(token), '}')).collect();
    let rows = body.windows(2).filter_map(|pair| match pair {
        [Token::Doc(doc), Token::Name(name)] => Some((name.clone(), doc.clone())),
        _ => None,
    });
    rows.collect()
}

fn options_page(program: &Program) -> Result<GeneratedPage> {
    let page = format!(
        "Use these option names in the `options` and `options6` sections of network.toml, in \
         class expressions, and in leasequeries. [Configuration](configuration.md#options) \
         describes the syntax.\n\n## DHCPv4\n\n{}\n## DHCPv6\n\n{}",
        tables_of_options(program, "v4", 140, 30)?,
        tables_of_options(program, "v6", 70, 20)?,
    );
    Ok(GeneratedPage::new("reference/options", "Options", &page))
}

#[test]
fn the_page_of_options_is_current() -> Result<()> {
    options_page(program())?.update_or_compare()
}

#[test]
fn undocumented_options_and_formats_are_rejected() -> Result<()> {
    let page = |row| options_page(&program_with("server/wire/src/v4/options/registry.rs", row));
    assert_rejected(page("250 NEW \"new\" Odd \"RFC 1\""), "option 250: unknown format Odd");
    assert_rejected(page("250 NEW \"new\" AddressList \"RFC 1\"")?.compare(), "is stale");
    assert_rejected(tables_of_options(program(), "v4", 1000, 0), "too few");
    Ok(())
}

/// The tables of one family, which has more than so many options and formats.
fn tables_of_options(
    program: &Program,
    family: &str,
    options_min: usize,
    formats_min: usize,
) -> Result<String> {
    let folder = format!("server/wire/src/{family}/options");
    let options = options(tokens_of(program, &format!("{folder}/registry.rs"))?);
    let mut page = String::from("| code | name | format | document |\n| --- | --- | --- | --- |\n");
    for (code, name, format, source) in &options {
        page += &format!("| {code} | `{name}` | {} | {source} |\n", words(format));
    }
    page += "\nIn network.toml, an option's value is a string, a number or a list, depending on its format:\n\n";
    page += "| format | value |\n| --- | --- |\n";
    let formats = formats(tokens_of(program, &format!("{folder}/format.rs"))?);
    for (name, doc) in &formats {
        page += &format!("| {} | {} |\n", words(name), doc.trim_end_matches('.'));
    }
    ensure!(
        options.len() > options_min && formats.len() > formats_min,
        "too few options or formats were found in {folder}"
    );
    for (code, _, format, _) in &options {
        let is_known = formats.iter().any(|(name, _)| name == format);
        ensure!(is_known, "option {code}: unknown format {format}");
    }
    Ok(page)
}

struct Event {
    level: String,
    homes: BTreeSet<String>,
}

/// Every event that the programs write, and the texts in their files `events.rs`.
fn events(program: &Program) -> (BTreeMap<String, Event>, BTreeMap<String, String>) {
    // One table for each program.
    let tables = program.iter().filter(|(_, path, _)| path.ends_with("/events.rs"));
    let tables: Vec<_> = tables.map(|(_, _, tokens)| tokens).collect();
    let names: BTreeMap<String, String> = tables
        .iter()
        .flat_map(|table| constants(table))
        .filter_map(|(name, value)| match value {
            [Token::Text(value)] => Some((name.to_owned(), value.clone())),
            _ => None,
        })
        .collect();
    let mut texts = BTreeMap::new();
    for row in tables.iter().flat_map(|table| table.windows(4)) {
        let [Token::Sign('('), name, Token::Sign(','), Token::Text(text)] = row else { continue };
        let name = match name {
            Token::Name(name) => names.get(name).cloned(),
            Token::Text(name) => Some(name.clone()),
            _ => None,
        };
        texts.extend(name.map(|name| (name, text.clone())));
    }
    let mut events = BTreeMap::new();
    for (home, _, tokens) in program {
        for (position, words) in tokens.windows(3).enumerate() {
            let [Token::Name(word), Token::Sign('='), value] = words else { continue };
            if word != "event" {
                continue;
            }
            let name = match value {
                Token::Text(name) => Some(name.clone()),
                // events::NAME
                Token::Name(path) if path == "events" => match tokens.get(position + 5) {
                    Some(Token::Name(name)) => names.get(name).cloned(),
                    _ => None,
                },
                _ => None,
            };
            let Some(name) = name else { continue };
            let level = level_before(&tokens[..position]);
            let new = || Event { level, homes: BTreeSet::new() };
            events.entry(name).or_insert_with(new).homes.insert(home.clone());
        }
    }
    (events, texts)
}

/// The level of the event that is being written: `warn!(event = …`, or named before, `warn!(name: …, event = …`.
fn level_before(tokens: &[Token]) -> String {
    let call = tokens.windows(3).rev().find_map(|words| match words {
        [Token::Name(level), Token::Sign('!'), Token::Sign('(')] => Some(level.clone()),
        _ => None,
    });
    call.unwrap_or_default()
}

fn events_page(program: &Program) -> Result<GeneratedPage> {
    let (events, texts) = events(program);
    // What only a developer asks for needs no text.
    let told = |event: &Event| !["debug", "trace"].contains(&event.level.as_str());
    let silent: Vec<&String> = events
        .iter()
        .filter(|(name, event)| told(event) && !texts.contains_key(*name))
        .map(|(name, _)| name)
        .collect();
    ensure!(silent.is_empty(), "events.rs has no text for {silent:?}");
    let gone: Vec<&String> = texts.keys().filter(|name| !events.contains_key(*name)).collect();
    ensure!(gone.is_empty(), "nobody writes {gone:?}, which events.rs explains");
    let mut page = String::from(
        "This page explains each log event. To find an event in the log, search for `event=NAME`. \
         For notifications of lease changes, which other programs can subscribe to, see \
         [Events](../operate/events.md).\n\n\
         | event | level | meaning | crate |\n| --- | --- | --- | --- |\n",
    );
    for (name, event) in events.iter().filter(|(_, event)| told(event)) {
        let homes = event.homes.iter().cloned().collect::<Vec<_>>().join(" ");
        page += &format!("| `{name}` | {} | {} | {homes} |\n", event.level, texts[name]);
    }
    Ok(GeneratedPage::new("reference/events", "Log events", &page))
}

#[test]
fn every_event_has_a_text_for_the_operator_and_the_page_is_current() -> Result<()> {
    events_page(program())?.update_or_compare()
}

#[test]
fn unexplained_and_unused_events_are_rejected() -> Result<()> {
    let page = |source: &str| events_page(&sample_program("a/src/events.rs", source));
    let call = "tracing::warn!(event = \"new\");";
    let text = "[(\"new\", \"A text\")]";
    assert_rejected(page(call), "no text for [\"new\"]");
    assert_rejected(page(text), "nobody writes [\"new\"]");
    assert_rejected(page(&format!("{call} {text}"))?.compare(), "is stale");
    Ok(())
}

/// The text that a page must have.
#[derive(Debug)]
pub(crate) struct GeneratedPage {
    path: String,
    text: String,
}

impl GeneratedPage {
    pub(crate) fn new(name: &str, title: &str, body: &str) -> Self {
        let text = format!(
            "# {title}\n\n{}\n\nThis page is generated from the source code. \
             To regenerate it, see [Tests](../develop/tests.md#pages-that-are-generated).\n",
            body.trim_end()
        );
        GeneratedPage { path: format!("docs/{name}.md"), text }
    }

    /// Never writes, so that a bad sample cannot replace the real page.
    pub(crate) fn compare(&self) -> Result<()> {
        let GeneratedPage { path, text } = self;
        ensure!(read(path)? == *text, "{path} is stale: run with UPDATE_DOCS=1");
        Ok(())
    }

    pub(crate) fn update_or_compare(&self) -> Result<()> {
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(root().join(&self.path), &self.text)?;
        }
        self.compare()
    }
}

#[test]
fn source_text_is_read_as_it_is_meant() {
    let source = "/// One\n/// doc.\npub const A: u8 = 8 << 2; // no doc\nlet q = ('\"', '\\'', &'a \"x \\\n   y\");";
    let name = |name: &str| Token::Name(name.to_owned());
    let read = tokens(source);
    assert_eq!(read[0], Token::Doc("One doc.".to_owned()));
    assert_eq!(read[1..4], [name("pub"), name("const"), name("A")]);
    assert_eq!(constants(&read), [("A", &tokens("8 << 2")[..])]);
    assert!(read.contains(&Token::Text("x y".to_owned())), "{read:?}");
    assert_eq!(read.iter().filter(|token| matches!(token, Token::Text(_))).count(), 1);
}
