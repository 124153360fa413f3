//! The statements of dhcpd.conf and of all files that it includes.

use super::lexer::Token;
use super::statement::{Statement, StatementReader};
use crate::ImportError;
use crate::limits::{CONFIG_LEN_MAX, INCLUDE_DEPTH_MAX, INCLUDES_MAX};
use crate::report::ImportReport;
use crate::sources::{Sources, read_text};
use std::collections::BTreeMap;
use std::io;

/// All files of a configuration by their names. Statements borrow from them.
pub(super) struct ConfigFiles(BTreeMap<String, io::Result<Vec<u8>>>);

/// Returns the path of `include "PATH"`.
fn included(statement: &Statement<'_>) -> Option<String> {
    match &statement.tokens[..] {
        [include, Token::Text(path)] if include.is_word("include") => {
            Some(String::from_utf8_lossy(path).into_owned())
        }
        _ => None,
    }
}

impl ConfigFiles {
    /// Reads a file with all files that it includes.
    ///
    /// # Errors
    /// A file is no dhcpd.conf, or there is too much of it.
    pub(super) fn read(
        config: &str,
        sources: &mut dyn Sources,
    ) -> Result<ConfigFiles, ImportError> {
        let mut files = BTreeMap::new();
        let mut waiting = vec![config.to_owned()];
        let mut octet_count = 0;
        while let Some(path) = waiting.pop() {
            if files.contains_key(&path) {
                continue;
            }
            let file = read_text(sources, &path);
            if let Ok(octets) = &file {
                octet_count += octets.len();
                let mut reader = StatementReader::new(&path, octets);
                while let Some(statement) = reader.next()? {
                    add_included(&statement, &mut waiting);
                }
            }
            if octet_count > CONFIG_LEN_MAX || files.len() >= INCLUDES_MAX {
                return Err(ImportError::TooLarge { file: path });
            }
            files.insert(path, file);
        }
        Ok(ConfigFiles(files))
    }

    /// Returns the statements of a file. Those of an included file replace its `include`.
    ///
    /// # Errors
    /// The file cannot be read, or files include one another too often.
    pub(super) fn statements(
        &self,
        config: &str,
        report: &mut ImportReport,
    ) -> Result<Vec<Statement<'_>>, ImportError> {
        if let Some(Err(error)) = self.0.get(config) {
            let source = io::Error::new(error.kind(), error.to_string());
            return Err(ImportError::Unreadable { file: config.to_owned(), source });
        }
        self.expand(config, report, 0, &mut 0)
    }

    fn expand(
        &self,
        path: &str,
        report: &mut ImportReport,
        depth: usize,
        count: &mut usize,
    ) -> Result<Vec<Statement<'_>>, ImportError> {
        *count += 1;
        if depth > INCLUDE_DEPTH_MAX || *count > INCLUDES_MAX {
            return Err(ImportError::TooLarge { file: path.to_owned() });
        }
        let Some(Ok(octets)) = self.0.get(path) else { return Ok(Vec::new()) };
        let mut reader = StatementReader::new(path, octets);
        let mut statements = Vec::new();
        while let Some(statement) = reader.next()? {
            self.add(statement, &mut statements, report, depth, count)?;
        }
        Ok(statements)
    }

    /// Adds a statement, or those of the file that it includes.
    fn add<'f>(
        &'f self,
        mut statement: Statement<'f>,
        statements: &mut Vec<Statement<'f>>,
        report: &mut ImportReport,
        depth: usize,
        count: &mut usize,
    ) -> Result<(), ImportError> {
        if let Some(path) = included(&statement) {
            if let Some(Err(error)) = self.0.get(&path) {
                let advice = format!(
                    "Cannot read this file ({error}). Copy it from the old server and import \
                     again."
                );
                report.missing(&statement.place, &statement.source, advice);
            }
            statements.append(&mut self.expand(&path, report, depth + 1, count)?);
            return Ok(());
        }
        if let Some(block) = statement.block.take() {
            let mut inner = Vec::with_capacity(block.len());
            for statement in block {
                self.add(statement, &mut inner, report, depth, count)?;
            }
            statement.block = Some(inner);
        }
        statements.push(statement);
        Ok(())
    }
}

/// Adds the paths that a statement and those inside it include.
fn add_included(statement: &Statement<'_>, paths: &mut Vec<String>) {
    paths.extend(included(statement));
    for inner in statement.block.iter().flatten() {
        add_included(inner, paths);
    }
}
