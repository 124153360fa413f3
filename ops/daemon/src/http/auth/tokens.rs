//! The tokens of the admin API and their permissions.
//!
//! tokens.toml has one `[[token]]` for each, with `name`, `role` (`read`, `operate` or `admin`) and
//! `sha256`, the SHA-256 hash of the secret in hexadecimal. Each role includes those before it.
//! Secrets are 256 random bits, so a plain hash is safe.

use crate::http::error::ApiError;
use axum::http::{HeaderMap, header};
use ops_api::tokens::Permission;
use replication_ledger::Octets;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::path::Path;

/// The name of the token in the file `authorization`. No other token can have it.
pub(crate) const LOCAL: &str = "local";
/// The most tokens of one member.
const TOKENS_MAX: usize = 1000;
const NAME_LEN_MAX: usize = 63;

/// The permission of the caller's token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CallerPermission(pub(crate) Permission);

/// The name of the caller's token and the address of the caller, for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CallerName(pub(crate) String);

/// A token without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Token {
    pub(crate) name: String,
    pub(crate) role: Permission,
    pub(crate) sha256: String,
}

impl Token {
    pub(crate) fn new(name: String, role: Permission, secret: &str) -> Token {
        Token { name, role, sha256: hash(secret) }
    }
}

/// The text of tokens.toml.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Tokens {
    #[serde(default)]
    token: Vec<Token>,
}

impl Tokens {
    /// Parses the text of tokens.toml.
    ///
    /// # Errors
    /// The problem, as a text for the operator.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<Tokens, String> {
        let path = path.display();
        let file: Tokens = toml::from_str(text).map_err(|error| {
            let octets = text.as_bytes().iter().take(error.span().map_or(0, |span| span.start));
            let line = 1 + octets.filter(|octet| **octet == b'\n').count();
            format!("{path}:{line}: {}", error.message())
        })?;
        let mut tokens = Tokens::default();
        for token in file.token {
            let digits = token.sha256.bytes().filter(u8::is_ascii_hexdigit).count();
            if digits != 2 * <Sha256 as Digest>::output_size() || digits != token.sha256.len() {
                return Err(format!(
                    "{path}: token.sha256: that of `{}` is not a SHA-256 hash of 64 hexadecimal \
                     digits; let `leasehold token new` make the token",
                    token.name
                ));
            }
            let sha256 = token.sha256.to_ascii_lowercase();
            let added = tokens.add(Token { sha256, ..token });
            added.map_err(|problem| format!("{path}: token.name: {problem}"))?;
        }
        Ok(tokens)
    }

    pub(crate) fn to_toml(&self) -> Result<String, toml::ser::Error> {
        toml::to_string(self)
    }

    /// Adds a token whose name is new.
    ///
    /// # Errors
    /// The problem, as a text for the operator.
    pub(crate) fn add(&mut self, token: Token) -> Result<(), String> {
        let name = &token.name;
        let is_good = |c: char| c.is_ascii_alphanumeric() || "-_.@".contains(c);
        if name.is_empty() || name.len() > NAME_LEN_MAX || !name.chars().all(is_good) {
            return Err(format!(
                "`{}` is not a name; write 1 to {NAME_LEN_MAX} letters, digits or -_.@",
                name.escape_debug()
            ));
        }
        if name == LOCAL {
            return Err(format!("`{LOCAL}` is the token in the file `authorization`"));
        }
        if self.token.iter().any(|token| token.name == *name) {
            return Err(format!("there is a token `{name}` already; remove it first"));
        }
        if self.token.len() >= TOKENS_MAX {
            return Err(format!("there are {TOKENS_MAX} tokens already; remove some"));
        }
        self.token.push(token);
        Ok(())
    }

    /// Removes a token. Returns false if there is none with this name.
    pub(crate) fn remove(&mut self, name: &str) -> bool {
        let count = self.token.len();
        self.token.retain(|token| token.name != name);
        self.token.len() < count
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Token> {
        self.token.iter()
    }
}

/// Returns the token with which a call was made.
///
/// # Errors
/// There is no such token, or its role does not permit the call.
pub(crate) fn admit<'a>(
    mut tokens: impl Iterator<Item = &'a Token>,
    headers: &HeaderMap,
    needed: Permission,
) -> Result<&'a Token, ApiError> {
    let given = headers
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.strip_prefix("Bearer "))
        .ok_or(ApiError::Unauthorized)?;
    // The time of this comparison depends only on hashes, which reveal nothing about a secret.
    let sha256 = hash(given.trim());
    let token = tokens.find(|token| token.sha256 == sha256).ok_or(ApiError::Unauthorized)?;
    match token.role >= needed {
        true => Ok(token),
        false => Err(ApiError::Forbidden { name: token.name.clone(), held: token.role, needed }),
    }
}

fn hash(secret: &str) -> String {
    Octets::from(&Sha256::digest(secret)[..]).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tokens() -> Tokens {
        let mut tokens = Tokens::default();
        for (name, role, secret) in
            [("prometheus", Permission::Read, "one"), ("anna", Permission::Admin, "two")]
        {
            let token = Token::new(name.to_owned(), role, secret);
            tokens.add(token).expect("the name is new");
        }
        tokens
    }

    #[test]
    fn a_token_may_do_what_its_role_says_and_no_more() {
        let tokens = tokens();
        let check = |value: &str, needed, expected: Result<&str, &str>| {
            let value = value.parse().expect("a header value");
            let headers = HeaderMap::from_iter([(header::AUTHORIZATION, value)]);
            let found = admit(tokens.iter(), &headers, needed);
            let found = found.map(|token| token.name.clone()).map_err(|error| error.to_string());
            assert_eq!(found.as_deref().map_err(String::as_str), expected, "{headers:?}");
        };
        let unknown = Err("a valid token is required");
        check("Bearer one", Permission::Read, Ok("prometheus"));
        check("Bearer two", Permission::Operate, Ok("anna"));
        check(
            "Bearer one",
            Permission::Operate,
            Err("the token `prometheus` may read, and this call needs operate"),
        );
        check("Bearer on", Permission::Read, unknown);
        check("Bearer one1", Permission::Read, unknown);
        check("Bearer ", Permission::Read, unknown);
        check("Basic one", Permission::Read, unknown);
        assert!(admit(tokens.iter(), &HeaderMap::new(), Permission::Read).is_err());
    }

    #[test]
    fn the_file_holds_no_secret_and_is_read_as_it_was_written() {
        let text = tokens().to_toml().expect("it can be written");
        assert!(text.contains("name = \"anna\"") && !text.contains("two"), "{text}");
        assert_eq!(Tokens::parse(Path::new("t.toml"), &text), Ok(tokens()));
        assert_eq!(Tokens::parse(Path::new("t.toml"), ""), Ok(Tokens::default()));
        let mut tokens = tokens();
        assert!(tokens.remove("anna") && !tokens.remove("anna"));
    }

    #[test]
    fn a_bad_file_is_refused() {
        let check = |name: &str, role: &str, sha256: &str, expected: &str| {
            let text =
                format!("[[token]]\nname = \"{name}\"\nrole = \"{role}\"\nsha256 = \"{sha256}\"\n");
            let error = Tokens::parse(Path::new("t.toml"), &text.repeat(2)).expect_err(&text);
            assert_eq!(error, expected);
        };
        let good = "0a".repeat(32);
        check(
            "a",
            "read",
            "secret",
            "t.toml: token.sha256: that of `a` is not a SHA-256 hash of 64 hexadecimal digits; let \
             `leasehold token new` make the token",
        );
        check(
            "a",
            "king",
            &good,
            "t.toml:3: unknown variant `king`, expected one of `read`, `operate`, `admin`",
        );
        check(
            "a",
            "read",
            &good,
            "t.toml: token.name: there is a token `a` already; remove it first",
        );
        check(
            "local",
            "read",
            &good,
            "t.toml: token.name: `local` is the token in the file `authorization`",
        );
        check(
            "a b",
            "read",
            &good,
            "t.toml: token.name: `a b` is not a name; write 1 to 63 letters, digits or -_.@",
        );
    }
}
