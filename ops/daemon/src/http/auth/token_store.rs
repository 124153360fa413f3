//! The files with the tokens of a member, and the tokens in use.
//!
//! `authorization` in the data directory has the secret of the token `local`, an administrator. An
//! account that can read this file can already read everything that the member stores. All other
//! tokens are in tokens.toml, which the member writes itself.

use super::tokens::{self, LOCAL, Token, Tokens};
use crate::error::ServeError;
use crate::http::error::ApiError;
use crate::private_file;
use axum::http::HeaderMap;
use ops_api::tokens::Permission;
use ops_console::links::Links;
use ops_console::session::{self, Claim};
use replication_ledger::Octets;
use replication_raft::Entropy;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, RwLock};

/// The file in the data directory with the secret of the token `local`.
pub const AUTHORIZATION: &str = "authorization";
const TOKENS: &str = "tokens.toml";
/// The start of the file `authorization`, so that `curl -H @FILE` can use it.
const HEADER: &str = "Authorization: Bearer ";

/// The tokens of one member.
pub struct TokenStore {
    authorization: PathBuf,
    tokens: PathBuf,
    entropy: Arc<dyn Entropy>,
    in_force: RwLock<Arc<TokensInForce>>,
    /// Locked while the files are changed.
    changing: Mutex<()>,
    links: Mutex<Links>,
}

/// All tokens of a member, as they were read.
pub struct TokensInForce {
    local: Token,
    others: Tokens,
}

impl TokensInForce {
    fn find(&self, name: &str) -> Option<&Token> {
        std::iter::once(&self.local).chain(self.others.iter()).find(|token| token.name == name)
    }
}

impl TokenStore {
    /// Reads the tokens. At the first start it creates the token `local`. `token_file` replaces
    /// tokens.toml in the data directory.
    ///
    /// # Errors
    /// A file cannot be read, written or parsed.
    pub fn open(
        data_dir: &Path,
        token_file: Option<&Path>,
        entropy: Arc<dyn Entropy>,
    ) -> Result<TokenStore, ServeError> {
        let authorization = data_dir.join(AUTHORIZATION);
        let tokens = token_file.map_or_else(|| data_dir.join(TOKENS), Path::to_owned);
        let read = read_all(&authorization, &tokens, &*entropy)?;
        let in_force = RwLock::new(Arc::new(read));
        let (changing, links) = Default::default();
        Ok(TokenStore { authorization, tokens, entropy, in_force, changing, links })
    }

    /// Reads the files again. Nothing changes before [`TokenStore::replace`].
    ///
    /// # Errors
    /// Those of [`TokenStore::open`].
    pub fn read(&self) -> Result<TokensInForce, ServeError> {
        read_all(&self.authorization, &self.tokens, &*self.entropy)
    }

    /// Uses these tokens from now on.
    pub fn replace(&self, tokens: TokensInForce) {
        *self.in_force.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(tokens);
    }

    fn in_force(&self) -> Arc<TokensInForce> {
        self.in_force.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns name and permission of the token with which a call was made.
    pub(crate) fn admit(
        &self,
        headers: &HeaderMap,
        needed: Permission,
    ) -> Result<(String, Permission), ApiError> {
        let in_force = self.in_force();
        let all = std::iter::once(&in_force.local).chain(in_force.others.iter());
        tokens::admit(all, headers, needed).map(|token| (token.name.clone(), token.role))
    }

    /// Returns the value of the cookie with which the owner of this token is signed in until then.
    pub(crate) fn seal_session(&self, token: &str, until: u64) -> Result<String, ApiError> {
        let in_force = self.in_force();
        let token = in_force.find(token).ok_or(ApiError::Unauthorized)?;
        Ok(session::seal(&in_force.local.sha256, &token.name, &token.sha256, until))
    }

    /// Returns name and permission of the token in this value of a cookie, and the end of the
    /// session. `now` is in seconds since 1970.
    pub(crate) fn open_session(&self, value: &str, now: u64) -> Option<(String, Permission, u64)> {
        let in_force = self.in_force();
        let claim = Claim::parse(value)?;
        let token = in_force.find(claim.token)?;
        // The hash of the secret of `local` is not stored, so only this member knows it.
        let is_valid = claim.is_valid(&in_force.local.sha256, &token.sha256, now);
        is_valid.then(|| (token.name.clone(), token.role, claim.until))
    }

    /// Makes a link for the owner of this token and returns its secret.
    pub(crate) fn make_link(&self, token: String, now: u64) -> Result<String, ApiError> {
        let secret = draw(&*self.entropy).map_err(|source| self.not_written(&source))?;
        self.links.lock().unwrap_or_else(PoisonError::into_inner).add(&secret, token, now);
        Ok(secret)
    }

    /// Removes a link. Returns name and permission of its token, if both still exist.
    pub(crate) fn take_link(&self, secret: &str, now: u64) -> Option<(String, Permission)> {
        let mut links = self.links.lock().unwrap_or_else(PoisonError::into_inner);
        let name = links.take(secret, now)?;
        let role = self.in_force().find(&name)?.role;
        Some((name, role))
    }

    /// Makes a token and returns its secret, which is not stored.
    pub(crate) fn make(&self, name: String, role: Permission) -> Result<String, ApiError> {
        let secret = draw(&*self.entropy).map_err(|source| self.not_written(&source))?;
        let token = Token::new(name, role, &secret);
        self.change(|tokens| {
            tokens.add(token).map_err(|problem| ApiError::BadRequest { reason: problem })
        })?;
        Ok(secret)
    }

    pub(crate) fn remove(&self, name: &str) -> Result<(), ApiError> {
        self.change(|tokens| match tokens.remove(name) {
            true => Ok(()),
            false => Err(ApiError::NotFound { what: format!("token `{name}`") }),
        })
    }

    /// Returns names and roles, in the order of the file.
    pub(crate) fn list(&self) -> Vec<(String, Permission)> {
        let in_force = self.in_force();
        in_force.others.iter().map(|token| (token.name.clone(), token.role)).collect()
    }

    /// Changes the present tokens.toml on disk, then uses it.
    fn change(
        &self,
        change: impl FnOnce(&mut Tokens) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let _changing = self.changing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut read = self.read().map_err(|error| self.not_written(&error))?;
        change(&mut read.others)?;
        let text = read.others.to_toml().map_err(|error| self.not_written(&error))?;
        private_file::write(&self.tokens, &text).map_err(|error| self.not_written(&error))?;
        self.replace(read);
        Ok(())
    }

    fn not_written(&self, error: &dyn std::error::Error) -> ApiError {
        let (file, cause) = (self.tokens.display().to_string(), crate::error::chain(error));
        ApiError::TokensNotWritten { file, cause }
    }
}

fn read_all(
    authorization: &Path,
    tokens: &Path,
    entropy: &dyn Entropy,
) -> Result<TokensInForce, ServeError> {
    let failed = |source| ServeError::Authorization { path: authorization.to_owned(), source };
    let others = match std::fs::read_to_string(tokens) {
        Ok(text) => Tokens::parse(tokens, &text).map_err(|reason| ServeError::Tokens { reason })?,
        Err(error) if error.kind() == ErrorKind::NotFound => Tokens::default(),
        Err(source) => {
            let (key, path) = ("admin.token_file", tokens.to_owned());
            return Err(ServeError::Unreadable { key, path, source });
        }
    };
    let secret = match read_secret(authorization) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let secret = draw(entropy).map_err(failed)?;
            private_file::write(authorization, &format!("{HEADER}{secret}\n")).map_err(failed)?;
            secret
        }
        read => read.map_err(failed)?,
    };
    let local = Token::new(LOCAL.to_owned(), Permission::Admin, &secret);
    Ok(TokensInForce { local, others })
}

/// Reads a file with one secret. It may have the form of the header `Authorization`, as in the file
/// of that name, or only the secret.
///
/// # Errors
/// The file cannot be read, or does not have exactly one secret.
pub fn read_secret(path: &Path) -> io::Result<String> {
    let text = std::fs::read_to_string(path)?;
    let secret = text.trim();
    let secret = secret.strip_prefix(HEADER).unwrap_or(secret).trim();
    match !secret.is_empty() && secret.bytes().all(|octet| octet.is_ascii_graphic()) {
        true => Ok(secret.to_owned()),
        false => Err(io::Error::new(
            ErrorKind::InvalidData,
            "it does not hold one secret in one line; delete it and make a new one",
        )),
    }
}

/// Returns a new secret of 256 random bits.
fn draw(entropy: &dyn Entropy) -> io::Result<String> {
    let halves = [entropy.draw()?.to_be_bytes(), entropy.draw()?.to_be_bytes()];
    Ok(Octets::from(halves.as_flattened()).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::header;
    use std::os::unix::fs::PermissionsExt;
    use std::sync::atomic::{AtomicU64, Ordering};

    #[derive(Default)]
    struct Counter(AtomicU64);

    impl Entropy for Counter {
        fn draw(&self) -> io::Result<u128> {
            Ok(self.0.fetch_add(1, Ordering::Relaxed).into())
        }
    }

    fn headers(secret: &str) -> HeaderMap {
        let value = format!("Bearer {secret}").parse().expect("a header value");
        HeaderMap::from_iter([(header::AUTHORIZATION, value)])
    }

    #[test]
    fn tokens_are_made_kept_and_taken_back() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let open = || {
            TokenStore::open(directory.path(), None, Arc::new(Counter::default()))
                .expect("the files are good")
        };
        let store = open();
        let file = directory.path().join(AUTHORIZATION);
        let mode = file.metadata().expect("it is there").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let local = read_secret(&file).expect("it is good");
        assert_eq!(local.len(), 64);
        let secret = store.make("anna".to_owned(), Permission::Operate).expect("it can be made");
        assert_ne!(secret, local);
        for store in [store, open()] {
            let admitted = store.admit(&headers(&local), Permission::Admin);
            assert_eq!(admitted.expect("it is an administrator").0, LOCAL);
            let admitted = store.admit(&headers(&secret), Permission::Operate);
            assert_eq!(admitted.expect("it may operate").0, "anna");
            assert!(store.admit(&headers(&secret), Permission::Admin).is_err());
        }
        let store = open();
        store.remove("anna").expect("it is there");
        assert!(store.admit(&headers(&secret), Permission::Read).is_err());
        assert!(store.remove("anna").is_err());
    }

    #[test]
    fn files_are_read_again_all_or_none() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let entropy = Arc::new(Counter::default());
        let store = TokenStore::open(directory.path(), None, entropy).expect("it is empty");
        let file = directory.path().join(AUTHORIZATION);
        let old = read_secret(&file).expect("it is good");
        std::fs::remove_file(&file).expect("it is there");
        std::fs::write(directory.path().join(TOKENS), "[[token]]").expect("it is writable");
        assert!(store.read().is_err());
        assert!(store.admit(&headers(&old), Permission::Admin).is_ok());
        std::fs::remove_file(directory.path().join(TOKENS)).expect("it is there");
        store.replace(store.read().expect("the files are good"));
        let new = read_secret(&file).expect("it was made again");
        assert!(store.admit(&headers(&old), Permission::Admin).is_err());
        assert!(store.admit(&headers(&new), Permission::Admin).is_ok());
    }
}
