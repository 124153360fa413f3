//! Words, texts and signs of an expression.

use super::Fault;

/// The signs, longer ones first.
const SIGNS: &[&str] = &["!=", "<=", ">=", "..", "(", ")", "[", "]", ",", "=", "<", ">", "+"];

/// A token of an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token<'t> {
    /// A name, a number, an address or octets: letters, digits and the signs between them.
    Word(&'t str),
    /// A text in quotes, with its escapes resolved.
    Text(Vec<u8>),
    /// One of [`SIGNS`].
    Sign(&'static str),
    /// The end of the text.
    End,
}

/// Reads an expression token by token.
#[derive(Clone)]
pub(super) struct Lexer<'t> {
    text: &'t str,
    token: Token<'t>,
    /// The start and the end of the present token.
    at: usize,
    end: usize,
}

impl<'t> Lexer<'t> {
    /// Starts at the first token.
    pub(super) fn new(text: &'t str) -> Result<Lexer<'t>, Fault> {
        let mut lexer = Lexer { text, token: Token::End, at: 0, end: 0 };
        lexer.step()?;
        Ok(lexer)
    }

    /// Returns the present token.
    pub(super) fn token(&self) -> Token<'t> {
        self.token.clone()
    }

    /// Returns the token after the present one, or after its closing parenthesis if it opens one. A
    /// mistake on the way counts as the end, and is reported when the parser reaches it.
    pub(super) fn following(&self) -> Token<'t> {
        let (mut ahead, mut depth) = (self.clone(), 0_usize);
        loop {
            match ahead.token {
                Token::Sign("(") => depth += 1,
                Token::Sign(")") => depth = depth.saturating_sub(1),
                Token::End => return Token::End,
                _ => {}
            }
            if ahead.step().is_err() {
                return Token::End;
            }
            if depth == 0 {
                return ahead.token;
            }
        }
    }

    /// Returns a problem with the present token.
    pub(super) fn fault(&self, reason: &str) -> Fault {
        let found = match &self.token {
            Token::End => "unexpected end of the expression".to_owned(),
            _ => format!("unexpected `{}`", &self.text[self.at..self.end]),
        };
        Fault { at: self.at, reason: format!("{reason}; {found}") }
    }

    /// Returns a problem at the present position that is not about the token itself.
    pub(super) fn problem(&self, reason: String) -> Fault {
        Fault { at: self.at, reason }
    }

    /// Goes to the next token.
    pub(super) fn step(&mut self) -> Result<(), Fault> {
        let rest = &self.text[self.end..];
        let blanks = rest.len() - rest.trim_start().len();
        self.at = self.end + blanks;
        self.end = self.at;
        let rest = &self.text[self.at..];
        let Some(first) = rest.chars().next() else {
            self.token = Token::End;
            return Ok(());
        };
        if let Some(sign) = SIGNS.iter().find(|sign| rest.starts_with(**sign)) {
            self.end += sign.len();
            self.token = Token::Sign(sign);
            return Ok(());
        }
        if first == '"' || first == '\'' {
            return self.quoted(first);
        }
        let len = word_len(rest);
        if len == 0 {
            let reason = format!("unexpected character `{first}`");
            return Err(Fault { at: self.at, reason });
        }
        self.end += len;
        self.token = Token::Word(&rest[..len]);
        Ok(())
    }

    /// Goes to the next token if the present one is this word. Returns true if it is.
    pub(super) fn takes_word(&mut self, word: &str) -> Result<bool, Fault> {
        let takes = self.token == Token::Word(word);
        if takes {
            self.step()?;
        }
        Ok(takes)
    }

    /// Goes to the next token if the present one is this sign. Returns true if it is.
    pub(super) fn takes_sign(&mut self, sign: &'static str) -> Result<bool, Fault> {
        let takes = self.token == Token::Sign(sign);
        if takes {
            self.step()?;
        }
        Ok(takes)
    }

    /// Goes to the next token if the present one is this sign. Otherwise returns the problem, with
    /// the expected text.
    pub(super) fn need_sign(&mut self, sign: &'static str, expected: &str) -> Result<(), Fault> {
        match self.takes_sign(sign)? {
            true => Ok(()),
            false => Err(self.fault(expected)),
        }
    }

    /// Reads a text up to its closing quote. `\\`, `\"`, `\'` and `\xNN` are single octets.
    fn quoted(&mut self, quote: char) -> Result<(), Fault> {
        let octets = self.text.as_bytes();
        let mut value = Vec::new();
        let mut at = self.at + 1;
        loop {
            match octets.get(at..).unwrap_or_default() {
                [] => {
                    let reason = format!("unterminated string: missing {quote}");
                    return Err(Fault { at: self.at, reason });
                }
                [octet, ..] if *octet == quote as u8 => break,
                [b'\\', escaped @ (b'\\' | b'"' | b'\''), ..] => {
                    value.push(*escaped);
                    at += 2;
                }
                [b'\\', b'x', high, low, ..]
                    if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() =>
                {
                    value.push(digit(*high) << 4 | digit(*low));
                    at += 4;
                }
                [b'\\', ..] => {
                    let reason =
                        "expected a valid escape sequence: \\\\, \\\", \\' or \\xHH (two hex \
                         digits)"
                            .to_owned();
                    return Err(Fault { at, reason });
                }
                [octet, ..] => {
                    value.push(*octet);
                    at += 1;
                }
            }
        }
        self.end = at + 1;
        self.token = Token::Text(value);
        Ok(())
    }
}

/// Returns the value of a hexadecimal digit.
fn digit(octet: u8) -> u8 {
    match octet {
        b'0'..=b'9' => octet - b'0',
        // The caller has checked that it is a hexadecimal digit.
        _ => octet.to_ascii_lowercase().wrapping_sub(b'a').wrapping_add(10),
    }
}

/// Returns the length of the word at the start of a text. Two dots in a row are a sign.
fn word_len(text: &str) -> usize {
    let octets = text.as_bytes();
    let is_inside = |at: usize| match octets[at] {
        b'.' => octets.get(at + 1) != Some(&b'.'),
        octet => octet.is_ascii_alphanumeric() || b"-_:/".contains(&octet),
    };
    (0..octets.len()).take_while(|at| is_inside(*at)).count()
}
