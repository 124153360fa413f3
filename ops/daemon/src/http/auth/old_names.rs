//! The tokens.toml of 9961a72, which has each `secret` instead of its hash.

use super::tokens::Token;
use ops_api::tokens::Permission;
use serde::Deserialize;

/// Shorter secrets can be guessed.
const SECRET_LEN_MIN: usize = 16;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OldFile {
    token: Vec<OldToken>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OldToken {
    name: String,
    role: Permission,
    secret: String,
}

/// Returns the tokens of such a file, or the problem of one. `None` if the text has another form.
pub(super) fn tokens(text: &str) -> Option<Result<Vec<Token>, String>> {
    let hashed = |OldToken { name, role, secret }| match secret.len() {
        SECRET_LEN_MIN.. => Ok(Token::new(name, role, &secret)),
        _ => Err(format!(
            "token.secret: that of `{name}` has fewer than {SECRET_LEN_MIN} characters; take one \
             from `openssl rand -hex 32`"
        )),
    };
    Some(toml::from_str::<OldFile>(text).ok()?.token.into_iter().map(hashed).collect())
}

/// Returns the secret with the highest role in such a file, which `--token-file` may name.
pub fn strongest_secret(text: &str) -> Option<String> {
    let tokens = toml::from_str::<OldFile>(text).ok()?.token;
    tokens.into_iter().max_by_key(|token| token.role).map(|token| token.secret)
}
