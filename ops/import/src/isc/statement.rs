//! Statements: some words and a semicolon, or some words and a block of statements.

use super::lexer::{Lexer, Token};
use super::options::given;
use crate::ImportError;
use crate::limits::DEPTH_MAX;
use crate::option_type::{Given, hexadecimal};
use crate::report::FileLine;
use std::borrow::Cow;
use std::sync::Arc;

/// A statement with its line.
#[derive(Clone, Debug)]
pub(super) struct Statement<'t> {
    pub(super) tokens: Vec<Token<'t>>,
    pub(super) block: Option<Vec<Statement<'t>>>,
    pub(super) place: FileLine,
    /// The words as they are written, without the block.
    pub(super) source: Cow<'t, str>,
    /// The operator's comment before or after it.
    pub(super) comment: Option<Box<str>>,
}

impl Statement<'_> {
    /// Returns the word at this position in lower case. Empty if there is none.
    pub(super) fn word(&self, position: usize) -> String {
        match self.tokens.get(position) {
            Some(Token::Word(word)) => word.to_ascii_lowercase(),
            _ => String::new(),
        }
    }

    /// Returns the word or text at this position.
    pub(super) fn name(&self, position: usize) -> Option<String> {
        self.tokens.get(position)?.name().map(Cow::into_owned)
    }

    /// Returns the text or the octets in hexadecimal that fill the statement from this position on.
    pub(super) fn octets(&self, position: usize) -> Option<Vec<u8>> {
        match &given(self.tokens.get(position..)?)[..] {
            [Given::Text(text)] => Some(text.clone()),
            [Given::Word(word)] => hexadecimal(word),
            _ => None,
        }
    }

    /// Returns all after the first word, as it is written.
    pub(super) fn arguments(&self) -> &str {
        self.source.split_once(char::is_whitespace).map_or("", |(_, rest)| rest.trim())
    }

    /// Returns the first statement in its block that begins with this word.
    pub(super) fn part(&self, word: &str) -> Option<&Self> {
        let mut parts = self.block.iter().flatten();
        parts.find(|part| part.tokens.first().is_some_and(|it| it.is_word(word)))
    }

    /// Returns the statement as a finding shows it.
    pub(super) fn shown(&self) -> String {
        match self.block {
            _ if self.word(0) == "ldap-password" => "ldap-password …".to_owned(),
            Some(_) => format!("{} {{ … }}", self.source),
            None => self.source.clone().into_owned(),
        }
    }

    pub(super) fn into_owned(self) -> Statement<'static> {
        let block = self.block.map(|block| block.into_iter().map(Statement::into_owned).collect());
        Statement {
            tokens: self.tokens.into_iter().map(Token::into_owned).collect(),
            block,
            place: self.place,
            source: self.source.into_owned().into(),
            comment: self.comment,
        }
    }
}

/// Reads the statements of a file.
pub(super) struct StatementReader<'t> {
    lexer: Lexer<'t>,
    file: Arc<str>,
}

/// The result of reading at the place of a statement.
enum Found<'t> {
    Statement(Statement<'t>),
    EndOfBlock,
    EndOfFile,
}

impl<'t> StatementReader<'t> {
    pub(super) fn new(file: &str, octets: &'t [u8]) -> StatementReader<'t> {
        StatementReader { lexer: Lexer::new(octets), file: file.into() }
    }

    /// Returns the next statement of the file. `None` at its end.
    ///
    /// # Errors
    /// A bracket is missing, or blocks are nested too deep.
    pub(super) fn next(&mut self) -> Result<Option<Statement<'t>>, ImportError> {
        match self.find(0)? {
            Found::Statement(statement) => Ok(Some(statement)),
            Found::EndOfFile => Ok(None),
            Found::EndOfBlock => Err(self.error("found `}` without a matching `{`")),
        }
    }

    /// Returns the number of bytes that were read.
    pub(super) fn position(&self) -> usize {
        self.lexer.at
    }

    /// True if the whole file was read.
    pub(super) fn is_at_end(&self) -> bool {
        self.lexer.is_at_end()
    }

    fn place(&self) -> FileLine {
        FileLine { file: Arc::clone(&self.file), line: self.lexer.line }
    }

    fn error(&self, reason: &str) -> ImportError {
        ImportError::Syntax { place: self.place(), reason: reason.to_owned() }
    }

    fn find(&mut self, depth: usize) -> Result<Found<'t>, ImportError> {
        if depth > DEPTH_MAX {
            return Err(self.error(&format!("blocks are nested more than {DEPTH_MAX} levels deep")));
        }
        let mut tokens: Vec<Token<'t>> = Vec::new();
        let (mut place, mut start, mut end) = (self.place(), 0, 0);
        let mut comment = None;
        // The number of open braces that belong to a record in the definition of an option.
        let mut braces = 0usize;
        loop {
            let Some(token) = self.lexer.next() else {
                return match tokens.is_empty() {
                    true => Ok(Found::EndOfFile),
                    false => {
                        Err(self
                            .error("the file ends in the middle of a statement; is a `;` missing?"))
                    }
                };
            };
            let is_record =
                braces > 0 || tokens.ends_with(&[Token::Sign('=')]) || is_array(&tokens);
            match token {
                // An empty statement.
                Token::Sign(';') if tokens.is_empty() => continue,
                Token::Sign('}') if tokens.is_empty() => return Ok(Found::EndOfBlock),
                Token::Sign('{') if is_record => braces += 1,
                Token::Sign('}') if braces > 0 => braces -= 1,
                // The last label of a `switch` needs no statement.
                Token::Sign('}') if super::switch::labels(&tokens).1 == tokens.len() => {
                    self.lexer.at = self.lexer.start;
                    let source = self.lexer.source(start, end);
                    return Ok(Found::Statement(Statement {
                        tokens,
                        block: None,
                        place,
                        source,
                        comment,
                    }));
                }
                Token::Sign('}') => return Err(self.error("a `;` is missing before this `}`")),
                Token::Sign(';') | Token::Sign('{') => {
                    // The block advances the lexer.
                    let source = self.lexer.source(start, end);
                    let block = match token {
                        Token::Sign('{') => Some(self.block(depth + 1)?),
                        _ => None,
                    };
                    let comment = comment.or_else(|| self.lexer.comment_behind());
                    let statement = Statement { tokens, block, place, source, comment };
                    return Ok(Found::Statement(statement));
                }
                _ => {}
            }
            if tokens.is_empty() {
                (place, start) = (self.place(), self.lexer.start);
                comment = self.lexer.comment_before();
            }
            end = self.lexer.at;
            tokens.push(token);
        }
    }

    fn block(&mut self, depth: usize) -> Result<Vec<Statement<'t>>, ImportError> {
        let mut statements = Vec::new();
        let opened = self.place();
        loop {
            match self.find(depth)? {
                Found::Statement(statement) => statements.push(statement),
                Found::EndOfBlock => return Ok(statements),
                Found::EndOfFile => {
                    let reason = "this block has no closing `}`".to_owned();
                    return Err(ImportError::Syntax { place: opened, reason });
                }
            }
        }
    }
}

/// True if the last words were `array of`.
fn is_array(tokens: &[Token<'_>]) -> bool {
    matches!(tokens, [.., array, of] if array.is_word("array") && of.is_word("of"))
}
