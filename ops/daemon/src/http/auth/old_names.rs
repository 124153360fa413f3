//! The tokens.toml of 9961a72, which has each `secret` instead of its hash. Scripts pass this file
//! to `--token-file`, so a member that changes it keeps the secrets in it.

use super::tokens::{Token, Tokens};
use ops_api::tokens::Permission;
use serde::{Deserialize, Serialize};

/// Shorter secrets can be guessed.
const SECRET_LEN_MIN: usize = 16;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct OldFile {
    token: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Entry {
    Old(OldToken),
    /// `token new` has added it.
    Hashed(Token),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct OldToken {
    name: String,
    role: Permission,
    secret: String,
}

/// Returns the tokens of such a file, or the problem of one. `None` if the text has another form.
pub(super) fn tokens(text: &str) -> Option<Result<Vec<Token>, String>> {
    let read = |entry| match entry {
        Entry::Hashed(token) => Ok(token),
        Entry::Old(OldToken { name, role, secret }) if secret.len() >= SECRET_LEN_MIN => {
            let token = Token::new(name, role, &secret);
            Ok(Token { plain_secret: Some(secret), ..token })
        }
        Entry::Old(OldToken { name, .. }) => Err(format!(
            "token.secret: the secret for `{name}` has fewer than {SECRET_LEN_MIN} characters; \
             generate one with `openssl rand -hex 32`"
        )),
    };
    Some(toml::from_str::<OldFile>(text).ok()?.token.into_iter().map(read).collect())
}

/// Returns the text of tokens.toml, with each token in the form in which it was read.
pub(super) fn file_text(tokens: &Tokens) -> Result<String, toml::ser::Error> {
    let entry = |token: Token| match token.plain_secret {
        Some(secret) => Entry::Old(OldToken { name: token.name, role: token.role, secret }),
        None => Entry::Hashed(token),
    };
    let token = tokens.iter().map(|(_, token)| entry(token.clone())).collect();
    toml::to_string(&OldFile { token })
}

/// Returns the secret with the highest role in such a file, which `--token-file` may name.
pub fn strongest_secret(text: &str) -> Option<String> {
    let entries = toml::from_str::<OldFile>(text).ok()?.token.into_iter();
    let old = entries.filter_map(|entry| match entry {
        Entry::Old(token) => Some(token),
        Entry::Hashed(_) => None,
    });
    old.max_by_key(|token| token.role).map(|token| token.secret)
}
