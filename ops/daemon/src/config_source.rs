//! Reads the settings of a member from member.toml and the environment.

use crate::error::ServeError;
use ops_config::{InvalidFile, MemberConfig, MemberOverrides};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The origin of a member's settings.
#[derive(Clone, Debug)]
pub struct ConfigSource {
    file: Option<PathBuf>,
    overrides: MemberOverrides,
}

impl ConfigSource {
    /// Uses the environment of this process, and the file if there is one.
    pub fn new(file: Option<&Path>) -> ConfigSource {
        let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
        let variables = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
        ConfigSource { file: file.map(Path::to_owned), overrides: MemberOverrides::of(variables) }
    }

    /// True if there is neither a file nor a variable.
    pub fn is_empty(&self) -> bool {
        self.file.is_none() && self.overrides.is_empty()
    }

    /// Returns the current settings.
    ///
    /// # Errors
    /// The file cannot be read, or the settings have problems.
    pub fn read(&self) -> Result<MemberConfig, ServeError> {
        let Some(path) = self.file.clone() else { return self.parse("environment", "") };
        match ops_config::input::read_text(&path) {
            Ok(text) => self.parse(&path.display().to_string(), &text),
            Err(error) if error.kind() == ErrorKind::NotFound => Err(ServeError::NoConfig { path }),
            Err(source) => Err(ServeError::Unreadable { key: "--config", path, source }),
        }
    }

    /// Like [`ConfigSource::read`], for a caller that has read the file.
    ///
    /// # Errors
    /// The settings have problems.
    pub fn parse(&self, name: &str, text: &str) -> Result<MemberConfig, ServeError> {
        ops_config::member_with(name, text, &self.overrides).map_err(ServeError::InvalidConfig)
    }

    /// Like [`ConfigSource::parse`], but also fails for mistakes with which a member still starts.
    ///
    /// # Errors
    /// The settings have problems or mistakes.
    pub fn check(&self, name: &str, text: &str) -> Result<MemberConfig, ServeError> {
        match ops_config::member_with_warnings(name, text, &self.overrides) {
            Ok((config, problems)) if problems.is_empty() => Ok(config),
            Ok((_, problems)) => Err(InvalidFile { file: name.to_owned(), problems }),
            Err(invalid) => Err(invalid),
        }
        .map_err(ServeError::InvalidConfig)
    }
}
